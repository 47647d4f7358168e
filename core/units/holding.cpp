#include "units/holding.hpp"

#include <systemd/sd-bus.h>
#include <unistd.h>

#include "units/settings.hpp"

namespace mainstay::units {

// systemd takes this request only over the system bus, and only from root.
void unit_holder::hold_if_large(const settings& unit) {
    constexpr std::size_t few_parts = 3;
    if (has_failed_ || ::geteuid() != 0 || unit.one("ActiveState") != "inactive" ||
        unit.all_of({"ConsistsOf", "BoundBy"}).size() <= few_parts)
        return;
    if (!bus_) bus_ = connect_in_time(bus_kind::system);
    // We read nothing from this connection, so a user's signals can't fill our memory.
    has_failed_ = !bus_ || sd_bus_call_method_async(bus_.get(), nullptr, systemd_name, systemd_path, systemd_manager,
                                                    "RefUnit", nullptr, nullptr, "s", unit.one("Id").c_str()) < 0;
}

}  // namespace mainstay::units
