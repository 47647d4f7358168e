// A part that a change took out of a running package (SG 3.11) may still be there: its node has to halt it first, or is
// out of reach. No other package may have the part until that node says that it is gone, or the package is over.
#pragma once

#include <optional>
#include <string>

#include "cluster/state.hpp"
#include "model/problem.hpp"

namespace mainstay::cluster {

// No two packages may have the same part of this kind at once.
[[nodiscard]] inline bool is_exclusive(part_kind kind) {
    return kind == part_kind::address || kind == part_kind::service;
}

// The names of parts, as alarms write them.
[[nodiscard]] inline std::string service_part(const std::string& name) { return "service " + name; }
[[nodiscard]] inline std::string address_part(const std::string& address) { return "address " + address; }

// Called when `entry` has just replaced `former` with the configuration in `current`.
void note_leaving_parts(state& current, const configuration& former, log_index entry);

// The first service or address of `wanted` that is still leaving another package.
struct part_in_use {
    source_position where;
    std::string keyword;
    std::string text;
};
[[nodiscard]] std::optional<part_in_use> find_part_in_use(const state& now, const configuration& wanted);

// Says that this part was taken out of another package than `package`, and may still be active. Else empty.
[[nodiscard]] std::string still_there(const state& now, const std::string& package, const std::string& part);

}  // namespace mainstay::cluster
