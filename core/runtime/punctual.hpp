// A busy machine must not look like a dead one.
#pragma once

namespace mainstay::runtime {

// Gives this thread priority over all processes of packages. Of two such threads, the one with the higher number runs
// first. Threads that it starts don't inherit the priority. This is best effort: a container may not allow it.
void be_punctual(int priority = 1);

}  // namespace mainstay::runtime
