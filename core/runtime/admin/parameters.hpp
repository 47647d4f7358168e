// What a row of method_table.cpp says, and how a request is checked against it. A misspelt parameter must be refused:
// if it counted as not given, `package.halt` for one node would halt the package on all nodes.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/config_access.hpp"

namespace mainstay::runtime {

class admin_request;

struct admin_parameter {
    enum class type { text, flag, number, list };
    // It answers with an error when it returns false. It is also called when the parameter is not given.
    using checker = bool (*)(admin_request&);

    std::string_view name;
    type is;

    // The functions below set these.
    bool is_required = false;
    std::string_view expected = {};
    checker check = nullptr;

    // A request without it is refused. The error shows `example` as what was expected, or else the name.
    [[nodiscard]] constexpr admin_parameter required(std::string_view example = {}) const {
        return {name, is, true, example.empty() ? name : example, check};
    }
    [[nodiscard]] constexpr admin_parameter checked_by(checker by) const {
        return {name, is, is_required, expected, by};
    }
};

struct admin_method {
    std::string_view name;
    bool changes;       // so it takes wait_ms, plan and plan_id as well
    access_role needs;  // the least role that may call it
    std::vector<admin_parameter> parameters;
    void (*handle)(admin_request&);
};

// The script.* methods are not among them: script_calls.cpp reads their parameters.
[[nodiscard]] std::span<const admin_method> all_admin_methods();
// Null if there is no such method.
[[nodiscard]] const admin_method* find_admin_method(std::string_view name);

// What is wrong with `given`, an object, or empty. Null counts as not given. A method that is not known takes anything.
[[nodiscard]] std::string wrong_parameter(std::string_view method, const nlohmann::ordered_json& given);
// Runs the checks of the parameters, in the order of the row. It answers with an error when it returns false.
[[nodiscard]] bool needs_parameters(admin_request& request, std::span<const admin_parameter> parameters);

}  // namespace mainstay::runtime
