// Which units start and stop with a unit? The plugin stops and watches these, and the daemon locks them.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "units/settings.hpp"

namespace mainstay::units {

// Returns the units in these lists of a unit's properties: "Wants", "ConsistsOf".
using relations_source = std::function<word_list(const std::string& unit, std::initializer_list<const char*> lists)>;

// A part is wanted by the unit or by another part, and it stops with one of them.
[[nodiscard]] word_list parts_among(const relations_source& related, const std::string& unit);

// The unit, its parts, and the wanted services that require one of them. Then the same for what their sockets and
// timers start.
[[nodiscard]] word_list family_among(const relations_source& related, const std::string& unit);

// The same without the unit itself.
[[nodiscard]] std::set<std::string> others_of_family(timely_systemd& systemd, const std::string& unit);

[[nodiscard]] relations_source relations_in(settings_source settings_of);

// True if `unit` stops with a unit of `family`.
[[nodiscard]] bool is_part_of(const settings& unit, const word_list& family);

}  // namespace mainstay::units
