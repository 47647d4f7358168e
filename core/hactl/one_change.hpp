// One change of the configuration in force. It starts from what the cluster has, never from this node's files, so an
// edit that lies there unapplied is not applied by accident. It is refused if somebody else was faster.
#pragma once

#include <string>
#include <vector>

#include "hactl/command.hpp"
#include "model/syntax/written.hpp"

namespace mainstay::hactl {

struct one_change {
    configuration before;
    std::string since;  // the id of `before`
    configuration wanted;
    std::vector<chapter> given;       // texts of the administrator: they replace those of `wanted`, or are added
    std::vector<std::string> remove;  // packages and nodes that go on purpose
};

// With `wanted` the same as `before`.
[[nodiscard]] reply<one_change> begin_change(const context& c);

// The parameters of cluster.check and cluster.apply.
[[nodiscard]] nlohmann::json request_of(const context& c, const one_change& change);

// Applies it and writes this node's files. The other nodes write their own.
[[nodiscard]] reply<nlohmann::json> apply_change(const context& c, const one_change& change);

// The same as a whole command: honours --plan, and ends with `done` as its last words.
exit_code finish_change(const context& c, const one_change& change, const std::string& done);

}  // namespace mainstay::hactl
