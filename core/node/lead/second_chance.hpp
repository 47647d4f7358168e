// A client may notice before Mainstay that its server is gone. It then fails on one node after the other, and is
// disabled on each. It must not stay down for that when the server is back.
#pragma once

#include "node/turn.hpp"

namespace mainstay::node {

// Enables a package that has no node left, on the nodes where it failed at about the same time as a package that it
// needs.
void give_second_chances(turn& now);

}  // namespace mainstay::node
