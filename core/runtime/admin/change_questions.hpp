// What the nodes are asked before a running package changes, because its new parts count at once.
#pragma once

#include <vector>

#include "cluster/state.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::runtime {

// A server that runs there may be the package's own. No advice may tell the administrator to stop it by hand.
void note_active_nodes(const cluster::state& now, std::vector<named_program>& programs);

// Makes such a program required on the nodes that run the package, unless a new script may bring it.
void require_added_services(const cluster::state& now, std::vector<named_program>& programs);

// The node that runs a package must have answered the questions about its new parts. They were chosen by `asked_in`.
[[nodiscard]] problems against_unseen_owner(const cluster::state& asked_in, const cluster::state& now,
                                            const configuration& wanted, const program_looks& looks);

// The scripts that the change takes out of active packages. Their nodes have to run them once more, with `stop`.
[[nodiscard]] std::vector<named_program> scripts_to_stop(const cluster::state& now, const configuration& wanted);

// The directories on which packages would begin to mount something. A mount hides the files that are there.
[[nodiscard]] std::vector<named_program> added_mount_points(const cluster::state& now, const configuration& wanted);

// The subnets that running packages would begin to monitor or to use, to be looked for on the nodes that run them.
[[nodiscard]] std::vector<named_program> added_subnets(const cluster::state& now, const configuration& wanted);

}  // namespace mainstay::runtime
