#include "units/bus.hpp"

#include <systemd/sd-bus.h>

namespace mainstay::units {

bus_connection no_connection() { return {nullptr, sd_bus_close_unref}; }

bus_connection connect_in_time(bus_kind kind) {
    constexpr std::uint64_t patience_us = 2'000'000;
    sd_bus* bus = nullptr;
    int code = kind == bus_kind::system ? sd_bus_open_system(&bus) : sd_bus_new(&bus);
    bus_connection owner(bus, sd_bus_close_unref);
    if (code < 0 || sd_bus_set_method_call_timeout(bus, patience_us) < 0) return no_connection();
    if (kind == bus_kind::private_socket &&
        (sd_bus_set_address(bus, "unix:path=/run/systemd/private") < 0 || sd_bus_start(bus) < 0))
        return no_connection();
    // The first call would wait 90 s for this, whatever its own time limit.
    while (sd_bus_is_ready(bus) <= 0) {
        code = sd_bus_process(bus, nullptr);
        if (code < 0 || (code == 0 && sd_bus_wait(bus, patience_us) <= 0)) return no_connection();
    }
    return owner;
}

}  // namespace mainstay::units
