// When a switch restarts, all nodes lose their subnet. No node could serve the clients, so a halt would only add the
// restart of the servers to the outage. Serviceguard halts such packages; here they stay where they run.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::policy {

// The ports of a switch come back one after the other. A package waits so long for its own.
inline constexpr duration ports_return_within{10'000'000};
// After an outage of all links, the reports of the other nodes reach the log a moment after ours.
inline constexpr duration reports_differ{1'000'000};

// The subnets that a running or starting package lacks on its node, if it may wait for all of them. It waits only for a
// subnet of its own ip_address lines.
[[nodiscard]] std::vector<std::string> awaited_subnets(const cluster::state& state, const package_config& package);

// Would a change make a package fail that waits for its subnet now?
[[nodiscard]] bool ends_wait_for_subnet(const cluster::state& state, const package_config& before,
                                        const package_config& after);

// How long an active package stays after its node has reported the loss of its subnet. Nothing: it stays for good,
// because no other node may start it. Other packages are not considered.
[[nodiscard]] std::optional<duration> wait_before_halt(const cluster::state& state, const package_config& package,
                                                       wall_time now);

}  // namespace mainstay::policy
