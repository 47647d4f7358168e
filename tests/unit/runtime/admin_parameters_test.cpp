// What counts as not given would make a command do more than was asked.
#include "runtime/admin/parameters.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

using namespace mainstay::runtime;
using ordered = nlohmann::ordered_json;

TEST_CASE("every parameter of every method is refused with every wrong type") {
    const std::pair<admin_parameter::type, ordered> good[] = {{admin_parameter::type::text, "web"},
                                                              {admin_parameter::type::flag, true},
                                                              {admin_parameter::type::number, 7},
                                                              {admin_parameter::type::list, ordered::array()}};
    const ordered more_of_wrong[] = {"", 1.5, ordered::object()};
    std::size_t refused = 0;
    for (const auto& method : all_admin_methods()) {
        for (const auto& item : method.parameters) {
            std::string name(item.name);
            INFO(method.name << ' ' << name);
            for (const auto& [is, value] : good)
                CHECK(wrong_parameter(method.name, {{name, value}}).empty() == (is == item.is));
            for (const auto& value : more_of_wrong) CHECK_FALSE(wrong_parameter(method.name, {{name, value}}).empty());
            CHECK(wrong_parameter(method.name, {{name, nullptr}}).empty());
            ++refused;
        }
        CHECK(wrong_parameter(method.name, {{"plan", true}}).empty() == method.changes);
    }
    CHECK(refused > 40);
}

TEST_CASE("a name that a method does not know is refused, and the nearest named") {
    CHECK(wrong_parameter("package.halt", {{"package", "web"}, {"nod", "node2"}}) ==
          "package.halt has no parameter nod; did you mean node?");
    CHECK_FALSE(wrong_parameter("cluster.halt", {{"node", "node2"}}).empty());
    CHECK(wrong_parameter("no.such", {{"node", 1}}).empty());
}

TEST_CASE("every method has one row, and a handler") {
    for (const auto& method : all_admin_methods()) {
        INFO(method.name);
        CHECK(find_admin_method(method.name) == &method);
        CHECK(method.handle != nullptr);
    }
}
