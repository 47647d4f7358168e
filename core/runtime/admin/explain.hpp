// `explain` of the administration API: why a package is where it is, now or at a moment the log still knows. JSON
// stays in the .cpp: this returns its text.
#pragma once

#include <optional>
#include <string>

#include "base/result.hpp"
#include "cluster/state.hpp"
#include "consensus/entry_log.hpp"

namespace mainstay::runtime {

struct explain_question {
    std::string package;
    std::string node;             // only the reasons for or against this node; empty = all
    std::optional<wall_time> at;  // nothing = now
    bool past = false;            // no leader is heard, so the state may be out of date
};

// Explains each instance of a package that runs on several nodes. It is an error if the package or the node does not
// exist at that time.
[[nodiscard]] result<std::string> explain_json(const cluster::state& state, const explain_question& asked);
// The same from the log of `node` up to `applied`. It is also an error if the log does not reach back so far.
[[nodiscard]] result<std::string> explain_past_json(const consensus::entry_log& log, log_index applied,
                                                    const std::string& node, const explain_question& asked);

}  // namespace mainstay::runtime
