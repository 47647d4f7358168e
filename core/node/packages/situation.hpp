// The runner of a generation shares this with its helpers (services, script_requests, health): the package, its parts,
// its phase, and the functions to report and to log.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/log/commands.hpp"
#include "node/effects.hpp"
#include "node/packages/part_list.hpp"

namespace mainstay::node {

// The time limit for one call about an address.
inline constexpr duration address_timeout{120'000'000};
// The time limit for one `status` of a part. It may wait for a script, or for a server that is gone.
inline constexpr duration look_patience{30'000'000};
// After a restart in a package that this one needs, its own services may die for so long without that being counted.
inline constexpr duration restart_grace{30'000'000};

// What a runner has to tell the cluster: a report, an event, or the end of a service.
struct runner_news {
    std::optional<cluster::report> report = {};
    std::string event = {};
    std::string detail = {};
    std::string service = {};  // with `restarts`: this service was started again
    std::uint32_t restarts = 0;
    bool fail_fast = false;  // the node has to be reset (service_fail_fast_enabled, node_fail_fast_enabled)
    bool ignored = false;    // in maintenance: this service has ended, and nothing follows
    std::string part = {};   // the part that the event is about
    MAINSTAY_FIELDS(report, event, detail, service, restarts, fail_fast, ignored, part)
};

enum class runner_phase : std::uint8_t { starting, running, undoing, halting, over, count_ };
[[nodiscard]] constexpr const char* to_string(runner_phase value) {
    switch (value) {
        case runner_phase::starting:
            return "starting";
        case runner_phase::running:
            return "running";
        case runner_phase::undoing:
            return "undoing";
        case runner_phase::halting:
            return "halting";
        default:
            return "over";
    }
}

// Why a package halts. Its scripts find the name in SG_HALT_REASON.
enum class halt_reason : std::uint8_t { failure, user_halt, automatic_halt, count_ };

// How far the restart of a part has come. `likely`: a resource has failed a look, and has a restart left.
enum class repair : std::uint8_t { none, likely, under_way, count_ };

struct situation {
    package_config config;  // the newest one that was taken; it is not saved, the owner puts it back
    mainstay::generation generation;
    std::string own_node;
    string_pairs environment;
    part_list parts;
    runner_phase phase = runner_phase::over;
    bool halt_asked = false;
    halt_reason reason = halt_reason::failure;
    bool failed = false;      // while it ran; it may wait for the leader's word to halt
    bool hurried = false;     // something hangs or has died, so services get little time to end
    bool maintained = false;  // SG 7.2: what ends or takes too long is no failure
    bool behind = false;      // after a daemon restart: the log is not applied as far as before, so nothing is judged
    time_point unsteady_until = time_point::min();
    repair own_repair = repair::none;
    repair needed_repair = repair::none;              // in a package that it needs on this node
    time_point own_repair_grace = time_point::min();  // until then the end of a service may still follow from it
    bool rests_on_restarts = false;                   // a package that it needs may restart a part in place
    bool unfit = false;                               // this node has seen that it lacks something for the package
    std::vector<runner_news> news;

    [[nodiscard]] bool runs() const { return phase == runner_phase::running && !halt_asked; }
    // It runs, or its start has come as far as the services. The wait for them may take hours.
    [[nodiscard]] bool watches_parts() const;
    [[nodiscard]] bool awaits_repair() const { return own_repair != repair::none || needed_repair != repair::none; }
    [[nodiscard]] bool has_service(const std::string& name) const;  // in its configuration
    // For a service or script that goes: one with its name or a new one is wanted, and may be the same server.
    [[nodiscard]] bool has_successor(const part& going) const;
    [[nodiscard]] bool is_ending() const { return phase == runner_phase::undoing || phase == runner_phase::halting; }

    void tell(std::string event, std::string detail, std::string about_part = {});
    // The log of the package (SG 3.12). A frame is always written, a step from log_level 1 on.
    void log_frame(const std::string& text, effects& out) const;
    void log_step(const std::string& text, effects& out) const;

    // The present values of the variables that this part keeps from its start. Empty if it runs no script.
    [[nodiscard]] variable_values variables_to_keep(const part& item) const;
    [[nodiscard]] string_pairs environment_of(const held_part& held) const;
    // Calls the plugin of a part: start, stop, status or prepare.
    request_id call(const held_part& held, std::string_view verb, effects& out) const;
    // Adds what a script or the monitor of a toolkit reads of the package's file.
    void add_attributes(string_pairs& variables) const;
    request_id run_script(const held_part& script, bool start, effects& out) const;
    // Empty if the package has no run_script, or no halt_script.
    [[nodiscard]] const std::string& path_of(const part& script, bool start) const;
    [[nodiscard]] std::string plugin_instance_of(const part& item) const;

    MAINSTAY_FIELDS(generation, own_node, environment, parts, phase, halt_asked, reason, failed, hurried, maintained,
                    behind, unsteady_until, own_repair, needed_repair, own_repair_grace, rests_on_restarts, news, unfit)
};

// When a part has ended, the resources that it may rest on are looked at. Their answers are awaited so long.
inline constexpr duration time_to_look{2'000'000};

// These variables change as a side effect of other changes. A script may name its server after them, so its stop gets
// the values of its start.
[[nodiscard]] bool is_kept_until_stop(std::string_view variable);
// Mainstay or systemd may restart a resource of the package in place.
[[nodiscard]] bool may_restart_a_resource(const package_config& package);
// The name by which the guard knows the process of a script.
[[nodiscard]] std::string label_of(const part& script, bool start);
// The plugin's own words, or else the outcome.
[[nodiscard]] std::string said_by(const plugin_answer& answer);

}  // namespace mainstay::node
