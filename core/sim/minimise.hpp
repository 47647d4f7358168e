// Finds the shortest run that still fails like a given seed. It leaves out faults, kinds of weather, nodes and time,
// one after another, as long as the same invariant is broken.
#pragma once

#include "sim/seed.hpp"

namespace mainstay::sim {

struct shorter {
    run_plan plan;
    seed_result result;
    unsigned runs = 0;
};

// `plan` must be known to fail as `found` says. Makes at most `runs_max` runs.
[[nodiscard]] shorter minimise(run_plan plan, const seed_result& found, unsigned runs_max = 200);

}  // namespace mainstay::sim
