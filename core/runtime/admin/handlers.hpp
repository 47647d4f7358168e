// The handlers that the rows of method_table.cpp call. Each answers its request, at once or later. By then the
// parameters have the right types, and the required ones are there.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/syntax/parse.hpp"
#include "runtime/admin/parameters.hpp"
#include "runtime/admin/request.hpp"

namespace mainstay::runtime::handlers {

using json = nlohmann::ordered_json;
using enum admin_error;

// In handlers_access.cpp. Both answer with an error when they return false.
// Whether a user other than root may make this request now. `row` is null for a method that is not in the table.
[[nodiscard]] bool admit_user(admin_request& r, const admin_method* row);
[[nodiscard]] bool needs_root(const admin_request& r, const std::string& action);

// In handlers_submit.cpp.
// Puts the command into the log and answers when it is done. It honours `wait_ms`, `plan` and `plan_id`.
void submit(admin_request& r, cluster::command_body body);
// The same for all that a node can be asked. `more` goes into a good answer, and `if_refused` into a refusal.
void ask_node(admin_request& r, node::admin_body body, const json& more, const json& if_refused);

// In handlers_commands.cpp. The first two answer with an error when they return false.
[[nodiscard]] bool look_up_package(admin_request& r);
[[nodiscard]] bool look_up_resource(admin_request& r);
// A request that names no node means this one, because a monitor runs where its resource is.
[[nodiscard]] std::string node_of_resource(const admin_request& r);
void package_start(admin_request& r);
void package_halt(admin_request& r);
void package_move(admin_request& r);
void package_enable(admin_request& r);
void package_disable(admin_request& r);
void package_maintenance(admin_request& r);
void node_run(admin_request& r);
void node_halt(admin_request& r);
void node_detach(admin_request& r);
void node_fence(admin_request& r);
void cluster_certify(admin_request& r);
void script_call(admin_request& r, std::string_view verb);

// In handlers_configuration.cpp.
inline constexpr std::string_view files_example = R"([{"name":..., "text":...}])";
// Returns the `files` of an object. It answers with an error when it returns none.
[[nodiscard]] std::vector<named_text> files_in(const admin_request& r, const json& from);
void cluster_check(admin_request& r);
void cluster_apply(admin_request& r);

// In handlers_forecast.cpp.
// Answers with what would come of `body`, and changes nothing. A refusal is the one that the command would get.
void plan(admin_request& r, const node::admin_body& body, json more, const json& if_refused);
void simulate(admin_request& r);

// In handlers_key.cpp.
void cluster_key(admin_request& r);
void cluster_key_given(admin_request& r);

// In handlers_reading.cpp.
void status(admin_request& r);
void timing(admin_request& r);
void proof(admin_request& r);
void explain(admin_request& r);
void history(admin_request& r);
void watch(admin_request& r);
void cluster_get(admin_request& r);
void node_report(admin_request& r);
void resource_get(admin_request& r);
void resource_list(admin_request& r);
void plugins_list(admin_request& r);
void plugins_info(admin_request& r);

}  // namespace mainstay::runtime::handlers
