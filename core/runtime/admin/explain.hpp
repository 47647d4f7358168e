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
    std::string node;             // only what stands for or against this one; empty = all
    std::optional<wall_time> at;  // nothing = now
    bool past = false;            // no leader is heard: it may have changed since
};

// Of a package that runs on several nodes at once: of each instance. An error: no such package or node (then).
[[nodiscard]] result<std::string> explain_json(const cluster::state& state, const explain_question& asked);
// By the log of `node` up to `applied`. Another error: it does not reach back so far.
[[nodiscard]] result<std::string> explain_past_json(const consensus::entry_log& log, log_index applied,
                                                    const std::string& node, const explain_question& asked);

}  // namespace mainstay::runtime
