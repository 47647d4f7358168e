// The memory of an arbitrator for one cluster, and its answers (R4a). The code is pure: the caller must store the
// record durably before it sends an answer. The disk arbitrator, the server and the simulator all use this code.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/codec.hpp"
#include "base/ids.hpp"

namespace mainstay::consensus {

// One half of the voter set (version, set_term) asks for the right to act as the majority.
struct tie_request {
    cluster_id cluster;
    store_id store;  // the arbitrator's store, as the voter set names it
    std::uint64_t version = 0;
    mainstay::term set_term;  // of the voter set's entry
    std::vector<node_id> half;
    MAINSTAY_FIELDS(cluster, store, version, set_term, half)
};

struct arbiter_grant {
    std::uint64_t version = 0;
    mainstay::term set_term;    // of the first request
    std::vector<node_id> half;  // ascending
    auto operator<=>(const arbiter_grant&) const = default;
    MAINSTAY_FIELDS(version, set_term, half)
};

// The data that must survive a restart. Grants are sorted by version, and none is below the floor.
struct arbiter_record {
    // A cluster never has this many open versions, because a leader reports each version that it commits.
    static constexpr std::size_t grants_max = 8;
    static constexpr std::size_t half_max = 16;

    cluster_id cluster;
    store_id store;           // random, made with the record; a different id means that the grants were lost
    std::uint64_t floor = 0;  // the highest version that a leader has reported; no lower version is granted again
    std::vector<arbiter_grant> grants;
    auto operator<=>(const arbiter_record&) const = default;
    MAINSTAY_FIELDS(cluster, store, floor, grants)
};

// Returns false for a record that no arbiter would write. Use it to check a record that was read from a disk.
[[nodiscard]] bool is_sound(const arbiter_record& record);

struct tie_answer {
    bool granted = false;
    bool changed = false;  // store the record before you send this answer
    std::string reason;    // why the request was refused
    MAINSTAY_FIELDS(granted, changed, reason)
};

// The first half that asks for a version gets the grant, also when it asks again. Every other half is refused for that
// version. A request below the floor or for another store is refused too.
[[nodiscard]] tie_answer grant(arbiter_record& record, const tie_request& request);

struct tie_told {
    store_id store;           // the arbitrator's own store, even if the request named another
    std::uint64_t floor = 0;  // a tie of an earlier voter set would be refused
    bool granted = false;     // a grant of exactly this version exists, so the leader must renew the voter set
    bool changed = false;     // store the record before you send this answer
    auto operator<=>(const tie_told&) const = default;
    MAINSTAY_FIELDS(store, floor, granted, changed)
};

// Notes that a leader has committed this version. If `store` is not the record's store, nothing is noted.
[[nodiscard]] tie_told told(arbiter_record& record, std::uint64_t version, store_id store);

}  // namespace mainstay::consensus
