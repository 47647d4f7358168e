#include "runtime/admin/parameters.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "model/problem.hpp"
#include "runtime/admin/request.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::array of_each_change{admin_parameter{"wait_ms", admin_parameter::type::number},
                                    admin_parameter{"plan", admin_parameter::type::flag},
                                    admin_parameter{"plan_id", admin_parameter::type::text}};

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

const admin_method* find_admin_method(std::string_view name) {
    for (const auto& item : all_admin_methods())
        if (item.name == name) return &item;
    return nullptr;
}

bool needs_parameters(admin_request& request, std::span<const admin_parameter> parameters) {
    for (const auto& item : parameters) {
        if (item.check != nullptr && !item.check(request)) return false;
        if (!item.is_required || request.has(item.name)) continue;
        request.error(admin_error::bad_params, std::string(item.name) + " is missing", {{"expected", item.expected}});
        return false;
    }
    return true;
}

std::string wrong_parameter(std::string_view method, const nlohmann::ordered_json& given) {
    const auto* known = find_admin_method(method);
    if (known == nullptr) return {};
    auto all = known->parameters;
    if (known->changes) all.insert(all.end(), of_each_change.begin(), of_each_change.end());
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
