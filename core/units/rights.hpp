// Would the start of a unit let a user become root? The usual cause is a forgotten User=.
#pragma once

#include <string>

#include "base/doubt_kind.hpp"
#include "units/settings.hpp"

namespace mainstay::units {

// Each is the first one that was found, or empty. It begins with the name of a unit.
struct objections {
    std::string refusal{};  // root would run a file that a user may change
    std::string doubt{};    // a command of root's gets such a file, and we can't know what it does with it
    doubt_kind kind = doubt_kind::of_a_user;
};

// It also looks at the units that systemd starts with this one, or because of it.
[[nodiscard]] objections objections_to(const std::string& unit, const settings_source& settings_of);

// Returns only the refusal. It leaves the other paths alone, so a start does not wait for a file server behind one.
[[nodiscard]] std::string against_starting(const std::string& unit, const settings_source& settings_of);

}  // namespace mainstay::units
