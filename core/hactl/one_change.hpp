// One change of the configuration in force. It starts from the cluster's configuration, never from this node's files,
// so that an unapplied edit in them is not applied by accident. It is refused if another change came first.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "hactl/command.hpp"
#include "model/syntax/written.hpp"

namespace mainstay::hactl {

struct one_change {
    configuration before;
    std::string since;  // the id of `before`
    configuration wanted;
    std::vector<chapter> given;       // the administrator's texts; they replace those of `wanted`, or are added
    std::vector<std::string> remove;  // packages and nodes that are removed on purpose
};

// Returns a change in which `wanted` still equals `before`.
[[nodiscard]] reply<one_change> begin_change(const context& c);

// Ends a command that finds its work done in `before`. Only a node with a quorum can know that.
exit_code say_nothing_to_do(const context& c, const std::string& text);

// The parameters of cluster.check and cluster.apply.
[[nodiscard]] nlohmann::json request_of(const context& c, const one_change& change);

// Applies the change and writes this node's files. The other nodes write their own.
[[nodiscard]] reply<nlohmann::json> apply_change(const context& c, const one_change& change);

// Does the same as a whole command: it honours --plan, and prints `done` at the end.
exit_code finish_change(const context& c, const one_change& change, const std::string& done);

using running_generations = std::map<std::string, std::int64_t>;  // by package
[[nodiscard]] running_generations generations_now(const context& c);

// Says in sentences which of the given packages run nowhere because they have failed; or nothing.
[[nodiscard]] std::string failed_packages(const context& c, const one_change& change, bool starts_parts,
                                          const running_generations& generations);

// Keeps the order, except that each package comes after those that it needs. In commands_files.cpp.
[[nodiscard]] std::vector<package_config> needed_ones_first(std::vector<package_config> list);

}  // namespace mainstay::hactl
