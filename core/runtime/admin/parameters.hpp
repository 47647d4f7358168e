// Which parameters each method of the administration API takes. A misspelt parameter must be refused: if it counted as
// not given, `package.halt` for one node would halt the package on all nodes.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>

namespace mainstay::runtime {

struct admin_parameter {
    enum class type { text, flag, number, list };
    std::string_view name;
    type is;
};

struct admin_method {
    std::string_view name;
    bool changes;  // so it takes wait_ms, plan and plan_id as well
    std::span<const admin_parameter> parameters;
};

// The script.* methods look at theirs by themselves.
[[nodiscard]] std::span<const admin_method> all_admin_methods();

// What is wrong with `given`, an object, or empty. Null counts as not given. A method that is not known takes anything.
[[nodiscard]] std::string wrong_parameter(std::string_view method, const nlohmann::ordered_json& given);

}  // namespace mainstay::runtime
