// The edge of the commands: they ask mainstayd, read and write files, and print.
#pragma once

#include <string>

#include "hactl/one_change.hpp"
#include "hactl/serviceguard/command_line.hpp"
#include "hactl/serviceguard/errands.hpp"

namespace mainstay::hactl::cm {

struct call {
    const std::string& name;
    const command_line& line;
    const context& hactl;  // its console prints hactl's own steps, and only with -v
    const console& to;
};

using outcome = reply<void>;

// ---- actions_cluster.cpp ----

// The configuration in force. Without a mainstayd it is the last one that this node has seen, and `since` is empty.
// If -c names another cluster, that is an error.
[[nodiscard]] reply<one_change> known_configuration(const call& c);
// Prints the problems and the message of an error.
void complain(const call& c, const call_error& error);

[[nodiscard]] outcome view_cluster(const call& c);
[[nodiscard]] outcome run_errand(const call& c, result<errand> (*errand_of)(const command_line&, const cluster_view&));

// ---- actions_files.cpp ----

[[nodiscard]] outcome get_configuration(const call& c);
[[nodiscard]] outcome check_configuration(const call& c);
[[nodiscard]] outcome apply_configuration(const call& c);
[[nodiscard]] outcome delete_configuration(const call& c);
[[nodiscard]] outcome make_package(const call& c);
[[nodiscard]] outcome query_cluster(const call& c);
[[nodiscard]] outcome evaluate(const call& c);

}  // namespace mainstay::hactl::cm
