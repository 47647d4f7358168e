#include "node/packages/situation.hpp"

#include <algorithm>
#include "base/assert.hpp"
#include "base/controls.hpp"
#include "base/mutation.hpp"
#include "cluster/state.hpp"
#include "model/events.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/toolkit.hpp"

namespace mainstay::node {
namespace {

// For calls without a limit: longer than any fsck.
constexpr duration no_timeout{std::int64_t{7} * 24 * 3600 * 1'000'000};

// Maintenance lifts the time limits (SG 7.2). But the administrator of one package must not be able to hold up the halt
// of its node for ever.
bool has_time_limit(const situation& now, bool stops) {
    return !now.maintained || (stops && !now.config.access.empty());
}

duration limit_of(const situation& now, part_kind kind, std::string_view verb) {
    if (verb == "status") return look_patience;
    bool online = now.phase == runner_phase::running;
    if (kind == part_kind::script_address || (kind == part_kind::address && online)) return address_timeout;
    const auto& configured = verb == "stop" ? now.config.halt_script_timeout : now.config.run_script_timeout;
    if (configured && has_time_limit(now, verb == "stop")) return *configured;
    return kind == part_kind::address || mutated(mutation::slow_start_fails) ? address_timeout : no_timeout;
}

const char* reason_for_scripts(const situation& now) {
    if (now.phase == runner_phase::running) return "user_halt";  // the script is taken out of the package
    if (now.failed || now.reason == halt_reason::failure) return "failure";
    return now.reason == halt_reason::user_halt ? "user_halt" : "automatic_halt";
}

}  // namespace

void situation::tell(std::string event, std::string detail, std::string about_part) {
    // Only an event about the same part takes an alarm back, so an alarm without a part would stand for ever.
    MAINSTAY_ASSERT(!about_part.empty() || severity_of(event) != "alarm");
    news.push_back({.event = std::move(event), .detail = std::move(detail), .part = std::move(about_part)});
}

void situation::log_frame(const std::string& text, effects& out) const {
    out.add(write_log{config.name, config.script_log_file,
                      "######## Node \"" + own_node + "\": " + without_controls(text) + ", generation " +
                          std::to_string(generation.value) + " ########"});
}

void situation::log_step(const std::string& text, effects& out) const {
    if (config.log_level > 0) out.add(write_log{config.name, config.script_log_file, without_controls(text)});
}

std::string situation::plugin_instance_of(const part& item) const { return config.name + "/" + name_of(item); }

variable_values situation::variables_to_keep(const part& item) const {
    variable_values values;
    if (!is_script(item.kind) && item.kind != part_kind::resource) return values;
    for (const auto& variable : environment)
        if (is_kept_until_stop(variable.first)) values.insert(variable);
    return values;
}

string_pairs situation::environment_of(const held_part& held) const {
    auto list = environment;
    for (auto& [name, value] : list)
        if (auto kept = held.started_with.find(name); kept != held.started_with.end()) value = kept->second;
    return list;
}

request_id situation::call(const held_part& held, std::string_view verb, effects& out) const {
    const auto& what = held.what;
    auto arguments = environment_of(held);
    // The configuration may not have this address, so the call says what it is.
    if (what.kind == part_kind::script_address ||
        (what.kind == part_kind::address && (!held.wanted || !held.confirmed))) {
        arguments.emplace_back("address", what.name);
        arguments.emplace_back("subnet", what.detail);
    }
    return out.call(asker::package, plugin_instance_of(what), std::string(verb), std::move(arguments),
                    limit_of(*this, address_of(config, what).empty() ? what.kind : part_kind::address, verb));
}

const std::string& situation::path_of(const part& script, bool start) const {
    if (script.kind != part_kind::control_script) return script.name;
    return start ? config.run_script : config.halt_script;
}

bool situation::watches_parts() const {
    if (phase != runner_phase::starting || halt_asked) return runs();
    return std::any_of(parts.begin(), parts.end(), [](const auto& held) {
        return !starts_before(held.what.kind, part_kind::service) && held.stage != part_stage::idle;
    });
}

bool situation::has_service(const std::string& name) const {
    return std::any_of(config.services.begin(), config.services.end(),
                       [&name](const auto& item) { return item.name == name; });
}

bool situation::has_successor(const part& going) const {
    auto is_new = [this](const part& item) {
        return (item.kind == part_kind::service || is_script(item.kind)) && parts.find(item.kind, item.name) == nullptr;
    };
    return has_service(going.name) || std::any_of(parts.wanted().begin(), parts.wanted().end(), is_new);
}

void situation::add_attributes(string_pairs& variables) const {
    if (external_scripts_of(config).empty()) return;
    auto package = config;
    package.name = cluster::package_of(config.name);
    for (auto& item : attribute_environment(package)) {
        auto is_same = [&item](const auto& other) { return other.first == item.first; };
        if (std::none_of(variables.begin(), variables.end(), is_same)) variables.push_back(std::move(item));
    }
}

request_id situation::run_script(const held_part& script, bool start, effects& out) const {
    auto request = out.new_request();
    run_process run;
    run.request = request;
    run.package = config.name;
    run.label = label_of(script.what, start);
    run.argv = {path_of(script.what, start), start ? "start" : "stop"};
    run.environment = environment_of(script);
    // Control scripts know these two names from before the prefix SG_. A service does not get them: NODE steers
    // Node.js.
    run.environment.emplace_back("PACKAGE", cluster::package_of(config.name));
    run.environment.emplace_back("NODE", own_node);
    if (!start) run.environment.emplace_back("SG_HALT_REASON", reason_for_scripts(*this));
    add_attributes(run.environment);
    run.log_file = config.script_log_file;
    if (has_time_limit(*this, !start)) run.timeout = start ? config.run_script_timeout : config.halt_script_timeout;
    out.add(std::move(run));
    return request;
}

bool is_kept_until_stop(std::string_view variable) {
    return variable == "SG_CLUSTER" || variable == "MAINSTAY_CLUSTER" || variable == "MAINSTAY_ADDRESSES";
}

bool may_restart_a_resource(const package_config& package) {
    return std::any_of(package.resources.begin(), package.resources.end(), [&package](const auto& item) {
        return package.resource_restart != 0U || item.plugin == "systemd-unit";
    });
}

std::string label_of(const part& script, bool start) {
    if (script.kind == part_kind::control_script) return start ? "run_script" : "halt_script";
    return name_of(script) + (start ? "" : " stop");
}

std::string said_by(const plugin_answer& answer) {
    return answer.text.empty() ? to_string(answer.outcome) : answer.text;
}

}  // namespace mainstay::node
