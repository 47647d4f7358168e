// Some commands mean "be so". The log refuses one that would change nothing, but for the administrator it is done.
#pragma once

#include <string>

#include "cluster/state.hpp"
#include "node/io.hpp"

namespace mainstay::runtime {

// A sentence if things are at rest as the command wants them; else empty.
[[nodiscard]] std::string already_so(const cluster::state& state, const node::admin_body& asked);

}  // namespace mainstay::runtime
