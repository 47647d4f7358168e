// Keeps idle units in systemd's memory for a while. Else systemd loads a target with all its parts again for each
// question about one part, and a look at 25 parts takes as long as the loading of 625 units.
#pragma once

#include "units/bus.hpp"

namespace mainstay::units {

struct settings;

// This only saves time. Without a system bus, or if a user stalls that bus, nothing is held and the answers are the
// same. systemd lets the units go when this object or its process ends.
class unit_holder {
public:
    void hold_if_large(const settings& unit);

private:
    bus_connection bus_ = no_connection();
    bool has_failed_ = false;
};

}  // namespace mainstay::units
