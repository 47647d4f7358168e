// The configuration inside the log: canonical text in, parsed value out.
#pragma once

#include <string>

#include "base/result.hpp"
#include "cluster/state.hpp"
#include "consensus/types.hpp"
#include "model/config.hpp"

namespace mainstay::cluster {

[[nodiscard]] result<configuration> parse_canonical(const std::string& text);

// Translates the tie-break for consensus. `automatic` is resolved before (model/timing.hpp).
[[nodiscard]] constexpr consensus::tie_break kind_of(cluster_config::tie kind) {
    if (kind == cluster_config::tie::arbitrator) return consensus::tie_break::arbitrator;
    return kind == cluster_config::tie::proof ? consensus::tie_break::proof : consensus::tie_break::none;
}

// Parses the configuration, which the byte form of a state leaves out, and checks that the state is coherent, as
// decode_state() does. If `former` has the same text, its configuration is copied to save the parsing.
[[nodiscard]] bool complete(state& value, const state* former);

}  // namespace mainstay::cluster
