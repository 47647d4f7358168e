// The guard tells packages apart by a number that it makes of their names.
#include "runtime/alike_names.hpp"

#include <catch2/catch.hpp>

TEST_CASE("a new package may not have the brand of another one") {
    mainstay::configuration in_force;
    for (const char* name : {"db18118", "web"}) in_force.packages.emplace_back().name = name;
    auto wanted = in_force;
    CHECK(mainstay::runtime::against_alike_names({}, wanted).empty());
    wanted.packages.emplace_back().name = "db23981";
    CHECK(mainstay::runtime::against_alike_names(in_force, wanted).at(0).severity == mainstay::problem::level::error);
    CHECK(mainstay::runtime::against_alike_names(wanted, wanted).at(0).severity == mainstay::problem::level::warning);
}
