// What a change of a running package must meet. Its new parts count at once, and its former parts end only later.
#pragma once

#include <vector>

#include "cluster/state.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::runtime {

// A server that runs there may be the package's own. No advice may tell the administrator to stop it by hand.
void note_active_nodes(const cluster::state& now, std::vector<named_program>& programs);

// Makes such a program required on the nodes that run the package, unless a new script may bring it.
void require_added_services(const cluster::state& now, std::vector<named_program>& programs);

// Returns an error for each script or command that one change takes from an active package and gives to another one.
// Also for a script that goes together with a variable. Warns of a new service while one of another package is still
// ending.
[[nodiscard]] problems against_handing_over(const cluster::state& now, const configuration& wanted);

// Only a package that runs can try a changed check without harm, so that change is refused in the middle of a move.
// Warns of a new time limit that the last start or halt would have missed.
[[nodiscard]] problems against_untried_settings(const cluster::state& now, const configuration& wanted);

// The node that runs a package must have answered the questions about its new parts. They were chosen by `asked_in`.
[[nodiscard]] problems against_unseen_owner(const cluster::state& asked_in, const cluster::state& now,
                                            const configuration& wanted, const program_looks& looks);

// A change of the heartbeat links may take itself back. Returns an error for what would be lost or wrong then.
[[nodiscard]] problems against_change_beside_links(const cluster::state& now, const configuration& wanted);

// A node looks for the stray parts of only those packages that it may run.
[[nodiscard]] problems about_strays_left_behind(const cluster::state& now, const configuration& wanted);

// The scripts that the change takes out of active packages. Their nodes have to run them once more, with `stop`.
[[nodiscard]] std::vector<named_program> scripts_to_stop(const cluster::state& now, const configuration& wanted);

// The directories on which packages would begin to mount something. A mount hides the files that are there.
[[nodiscard]] std::vector<named_program> added_mount_points(const cluster::state& now, const configuration& wanted);

// Refuses a new service_cmd that ends with &. Warns of one that another package has already.
[[nodiscard]] problems about_new_commands(const configuration& in_force, const configuration& wanted);

// The subnets that running packages would begin to monitor or to use, to be looked for on the nodes that run them.
[[nodiscard]] std::vector<named_program> added_subnets(const cluster::state& now, const configuration& wanted);

}  // namespace mainstay::runtime
