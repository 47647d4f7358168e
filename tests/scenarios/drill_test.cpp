#include <catch2/catch.hpp>

#include "sim/seed.hpp"

TEST_CASE("the drills that have once shown an untrue word") {
    const std::uint64_t seed = GENERATE(111,      // the forecast ended the lease of a detached node
                                        601,      // Protection: left out a package that was halting for a move
                                        723,      // the forecast gave a tie to the node that can't reach the arbitrator
                                        7000588,  // Protection: left out a move to a node that can't be fenced
                                        7000786,  // a node with a lost subnet asked the arbitrator after its lease
                                        8400000705,   // a package was taken along to a node behind a firewall
                                        8800000622,   // the forecast gave a tie to a node that had lost a subnet before
                                        8800000781,   // NEXT left out a failback that the loss releases
                                        8800001454,   // the forecast left a starting package on its dead node
                                        9900000332);  // Protection: counted on a vote that was not committed yet
    CAPTURE(seed);
    CHECK(mainstay::sim::run({.seed = seed, .drills = true}).violation == "");
}
