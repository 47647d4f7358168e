// The warnings that stand for parts in doubt, and for services that are not ready.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The subjects of the warnings about the parts of a package begin with this.
[[nodiscard]] inline std::string part_alarm(const std::string& package) { return "part " + package + "/"; }

// The `part` of such an event. It differs from "service NAME", which is about restarts.
[[nodiscard]] inline std::string answers_part(const std::string& service) { return "answers of " + service; }

// In the warning about a check that was changed while its service ran.
inline constexpr const char* never_passed = "has not passed its check since the package was changed";
// Follows it when that check has failed.
inline constexpr const char* and_has_failed = ", and is not ended for it. Mend that before its next start";
// The same for a service that was started after the change, and is not ready.
inline constexpr const char* never_answered = "does not answer yet, and has not since the package was changed";

// The text of the warning, or empty. Without `service`: the first one of any service of the package.
[[nodiscard]] std::string service_warning(const state& current, const std::string& instance,
                                          const std::string& service = {});

// The warning that a step of the package takes long, or empty.
[[nodiscard]] std::string slow_step_warning(const state& current, const std::string& instance);

// The parts of the package for which this event stands as a warning.
[[nodiscard]] std::vector<std::string> parts_warned_of(const state& current, const std::string& instance,
                                                       std::string event);

// A part that restarts may never come back. The parts and packages that need it have patience for so long.
inline constexpr duration longest_pause{600'000'000};

// The package runs, but a service that was started since does not answer yet. Returns since when the status says so.
[[nodiscard]] std::optional<wall_time> unready_since(const state& current, const std::string& instance);

// The package runs, but a step of a change is slow, or a service that was started since does not answer yet.
[[nodiscard]] bool awaits_a_part(const state& current, const std::string& instance);

// In the warning about a slow step, this follows the name of a resource.
inline constexpr const char* is_being_restarted = ", which has failed and is being restarted";

// The log says `running` for the package of such a part, but clients may not be served.
struct starting_part {
    part_kind kind;
    std::string name;
    std::string text;  // a sentence that begins with the kind and the name
};
// The resources and services of a running package that are being started on its node, by Mainstay or by systemd.
[[nodiscard]] std::vector<starting_part> starting_parts(const state& current, const std::string& instance);

// ", but service web has ended", if that happened in maintenance; or empty.
[[nodiscard]] std::string lack_in_maintenance(const state& current, const std::string& instance);

// The warning that another machine has an address of the running package; or empty.
[[nodiscard]] std::string address_conflict(const state& current, const std::string& instance);

// The warning of a resource of the package that its halt would fail; or empty.
[[nodiscard]] std::string failing_halt_warning(const state& current, const std::string& instance);

// The service of this warning has started, and has not answered since.
[[nodiscard]] bool says_not_ready(const std::string& warning);
// The warning says `never_passed` in Mainstay's own words.
[[nodiscard]] bool says_never_passed(const std::string& warning);
// A service of the package has such a warning. Its check may still be under way.
[[nodiscard]] bool has_unproven_check(const state& current, const std::string& instance);
// The same, and its check has failed.
[[nodiscard]] bool fails_changed_check(const state& current, const std::string& instance);

// Says that this part of a package in maintenance does not work, and what was seen of it.
[[nodiscard]] std::string why_part_is_down(const state& current, const std::string& instance, const std::string& part);

}  // namespace mainstay::cluster
