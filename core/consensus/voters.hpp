// Chooses a voter set that survives more losses than the present one (R7, R8). The set shrinks after a loss and grows
// after a return, and a learner replaces a lost voter. A change that gains nothing is not made.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "consensus/types.hpp"

namespace mainstay::consensus {

inline constexpr std::size_t voters_max = 7;

struct candidate_voter {
    voter who;               // the node, with the store that it has now
    bool alive = false;      // its present life is in the log, and it is heard
    bool caught_up = false;  // it also has all committed entries, and answers within T
    bool leaving = false;    // an administrator has halted it, so it will leave soon
};

struct voter_wish {
    tie_break kind = tie_break::none;  // as the configuration wants it
    store_id arbitrator;               // the store of the arbitrator that answers now
    bool tie_works = false;            // the tie-break would work now
    bool renew = false;                // the grant for the present set is used up, so a new set is needed (R4a)
    node_id leader;                    // the leader always stays a voter
    std::vector<candidate_voter> members;
};

// Returns how many of the `alive` members may be lost while `size` voters still have a quorum.
[[nodiscard]] int losses_survived(std::size_t size, std::size_t alive, bool tie_works);

// Returns the next set, with the version after `base`, or nothing if the present set is as good.
[[nodiscard]] std::optional<voter_set> next_voters(const voter_set& base, const voter_wish& wish);

}  // namespace mainstay::consensus
