// Weighs a candidate's votes in one active set, and says what may break a tie (R3 to R5).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "consensus/types.hpp"

namespace mainstay::consensus {

// A vote that came in.
struct ballot {
    store_id store;
    bool settled = false;
    MAINSTAY_FIELDS(store, settled)
};
using ballots = std::map<node_id, ballot>;

// An arbitrator's grant. It is valid only for this half of this voter set (R4a).
struct tie_grant {
    std::uint64_t version = 0;
    mainstay::term set_term;
    std::vector<node_id> half;  // ascending
    auto operator<=>(const tie_grant&) const = default;
    MAINSTAY_FIELDS(version, set_term, half)
};

// A proof of death that this candidate obtained in its present life (R4b). It is valid only for a term that began after
// the proof, that is, a term later than `obtained_in`.
struct tie_proof {
    death_proof proof;
    mainstay::term obtained_in;
    MAINSTAY_FIELDS(proof, obtained_in)
};

// The grants, proofs and certificate that a candidate holds besides its votes. They are kept in memory only.
struct tie_means {
    std::vector<tie_grant> grants;
    std::vector<tie_proof> proofs;  // the newest proof for each node
    std::optional<consensus::certificate> certificate;
    MAINSTAY_FIELDS(grants, proofs, certificate)
};

// Exactly half of a set votes for the candidate, and all of these voters are settled. Only a tie-break is missing.
struct tie_wanted {
    std::uint64_t version = 0;
    mainstay::term set_term;
    tie_break kind = tie_break::none;
    store_id arbitrator;
    std::vector<node_id> half;    // ascending
    std::vector<node_id> silent;  // the other half
    auto operator<=>(const tie_wanted&) const = default;
    MAINSTAY_FIELDS(version, set_term, kind, arbitrator, half, silent)
};

enum class weight : std::uint8_t {
    lost,       // less than needed
    tie,        // exactly half, and nothing to break the tie with
    broken,     // exactly half with a tie-break
    certified,  // the votes of all voters that are not certified down
    majority,
    count_
};

struct weighed {
    weight value = weight::lost;
    tie_wanted wanted;                  // with weight::tie
    std::optional<death_proof> used{};  // with weight::broken, kind proof
};

// `standing` is the term of the election. `newest_boot` returns the newest life of a node in the candidate's log.
[[nodiscard]] weighed weigh(const active_set& active, const ballots& votes, const tie_means& means,
                            const mainstay::term& standing, const std::function<boot_id(node_id)>& newest_boot);

}  // namespace mainstay::consensus
