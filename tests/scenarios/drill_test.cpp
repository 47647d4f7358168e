#include <catch2/catch.hpp>

#include "sim/seed.hpp"

TEST_CASE("the drills that have once shown an untrue word") {
    const std::uint64_t seed = GENERATE(111,   // the forecast ended the lease of a detached node
                                        601,   // Protection: left out a package that was halting for a move
                                        723);  // the forecast gave a tie to the node that can't reach the arbitrator
    CAPTURE(seed);
    CHECK(mainstay::sim::run({.seed = seed, .drills = true}).violation == "");
}
