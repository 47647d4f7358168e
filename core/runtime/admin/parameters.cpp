#include "runtime/admin/parameters.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "model/problem.hpp"

namespace mainstay::runtime {

namespace {

namespace takes {

using type = admin_parameter::type;

constexpr admin_parameter package{"package", type::text};
constexpr admin_parameter node{"node", type::text};
constexpr admin_parameter reason{"reason", type::text};
constexpr admin_parameter until{"until", type::number};
constexpr admin_parameter files{"files", type::list};
constexpr admin_parameter to_remove{"remove", type::list};
constexpr admin_parameter absent{"absent", type::list};

constexpr std::array of_start{package, node, admin_parameter{"to", type::text}, admin_parameter{"without", type::list}};
constexpr std::array of_halt{package, node, admin_parameter{"partial", type::flag}};
constexpr std::array on_package{package, node};
constexpr std::array only_package{package};
constexpr std::array of_restarts{package, node, admin_parameter{"service", type::text}};
constexpr std::array of_maintenance{package, node, admin_parameter{"on", type::flag}, reason, until};
constexpr std::array of_pin{package, node, reason, until};
constexpr std::array of_resource{admin_parameter{"resource", type::text}, node};
constexpr std::array of_setting{admin_parameter{"resource", type::text}, node, admin_parameter{"value", type::text}};
constexpr std::array only_node{node};
constexpr std::array of_report{node, admin_parameter{"log", type::text}, admin_parameter{"offset", type::number}};
constexpr std::array of_detach{node, reason};
constexpr std::array only_reason{reason};
constexpr std::array of_certify{admin_parameter{"nodes", type::list}, admin_parameter{"abandon", type::flag},
                                admin_parameter{"confirm", type::flag}};
constexpr std::array of_key{admin_parameter{"without", type::list}, admin_parameter{"wait_ms", type::number}};
constexpr std::array of_files{files, to_remove, absent, admin_parameter{"since", type::text}};
constexpr std::array of_simulate{admin_parameter{"happenings", type::list}};
constexpr std::array of_explain{package, node, admin_parameter{"at", type::number}};
constexpr std::array of_history{package, node, admin_parameter{"limit", type::number},
                                admin_parameter{"before", type::number}};
constexpr std::array of_watch{package, node, admin_parameter{"since", type::number}};
constexpr std::array only_name{admin_parameter{"name", type::text}};
constexpr std::span<const admin_parameter> nothing;

constexpr std::array each_change{admin_parameter{"wait_ms", type::number}, admin_parameter{"plan", type::flag},
                                 admin_parameter{"plan_id", type::text}};

}  // namespace takes

constexpr std::array admin_method_table{
    admin_method{"status", false, takes::nothing},
    admin_method{"package.start", true, takes::of_start},
    admin_method{"package.halt", true, takes::of_halt},
    admin_method{"package.move", true, takes::on_package},
    admin_method{"package.reset_restarts", true, takes::of_restarts},
    admin_method{"package.enable", true, takes::on_package},
    admin_method{"package.disable", true, takes::on_package},
    admin_method{"package.maintenance", true, takes::of_maintenance},
    admin_method{"package.pin", true, takes::of_pin},
    admin_method{"package.unpin", true, takes::only_package},
    admin_method{"resource.set", true, takes::of_setting},
    admin_method{"resource.get", false, takes::of_resource},
    admin_method{"resource.list", false, takes::nothing},
    admin_method{"node.run", true, takes::only_node},
    admin_method{"node.halt", true, takes::only_node},
    admin_method{"node.detach", true, takes::of_detach},
    admin_method{"node.attach", true, takes::only_node},
    admin_method{"node.fence", true, takes::only_node},
    admin_method{"node.report", false, takes::of_report},
    admin_method{"cluster.run", true, takes::nothing},
    admin_method{"cluster.halt", true, takes::nothing},
    admin_method{"cluster.detach", true, takes::only_reason},
    admin_method{"cluster.attach", true, takes::only_reason},
    admin_method{"cluster.certify", true, takes::of_certify},
    admin_method{"cluster.key", false, takes::of_key},
    admin_method{"cluster.key_given", true, takes::only_name},
    admin_method{"cluster.check", false, takes::of_files},
    admin_method{"cluster.apply", true, takes::of_files},
    admin_method{"cluster.get", false, takes::nothing},
    admin_method{"simulate", false, takes::of_simulate},
    admin_method{"explain", false, takes::of_explain},
    admin_method{"proof", false, takes::only_package},
    admin_method{"timing", false, takes::nothing},
    admin_method{"history", false, takes::of_history},
    admin_method{"watch", false, takes::of_watch},
    admin_method{"plugins.list", false, takes::nothing},
    admin_method{"plugins.info", false, takes::only_name},
};

bool fits_type(const nlohmann::ordered_json& value, admin_parameter::type wanted) {
    switch (wanted) {
        case admin_parameter::type::text:
            return value.is_string() && !value.get_ref<const std::string&>().empty();
        case admin_parameter::type::flag:
            return value.is_boolean();
        case admin_parameter::type::number:
            return value.is_number_integer();
        case admin_parameter::type::list:
            return value.is_array();
    }
    return false;
}

std::string_view words_for(admin_parameter::type wanted) {
    switch (wanted) {
        case admin_parameter::type::text:
            return "a text that is not empty";
        case admin_parameter::type::flag:
            return "true or false";
        case admin_parameter::type::number:
            return "a whole number";
        case admin_parameter::type::list:
            return "a list";
    }
    return "";
}

}  // namespace

std::span<const admin_method> all_admin_methods() { return admin_method_table; }

std::string wrong_parameter(std::string_view method, const nlohmann::ordered_json& given) {
    const auto* known = std::find_if(admin_method_table.begin(), admin_method_table.end(),
                                     [&](const auto& item) { return item.name == method; });
    if (known == admin_method_table.end()) return {};
    std::vector<admin_parameter> all(known->parameters.begin(), known->parameters.end());
    if (known->changes) all.insert(all.end(), takes::each_change.begin(), takes::each_change.end());
    for (const auto& [name, value] : given.items()) {
        if (value.is_null()) continue;
        auto found =
            std::find_if(all.begin(), all.end(), [&name = name](const auto& item) { return item.name == name; });
        if (found != all.end() && fits_type(value, found->is)) continue;
        if (found != all.end()) return name + " has to be " + std::string(words_for(found->is));
        std::vector<std::string_view> words;
        words.reserve(all.size());
        for (const auto& item : all) words.push_back(item.name);
        auto nearest = nearest_word(name, words);
        return std::string(method) + " has no parameter " + name +
               (nearest.empty() ? "" : "; did you mean " + nearest + "?");
    }
    return {};
}

}  // namespace mainstay::runtime
