#include "units/bus.hpp"

#include <systemd/sd-bus.h>

namespace mainstay::units {

bus_connection no_connection() { return {nullptr, sd_bus_close_unref}; }

bus_connection connect_in_time(bus_kind kind) {
    constexpr std::uint64_t patience_us = 2'000'000;
    sd_bus* bus = nullptr;
    int code = sd_bus_new(&bus);
    bus_connection owner(bus, sd_bus_close_unref);
    const bool is_system = kind == bus_kind::system;
    const char* address = is_system ? "unix:path=/run/dbus/system_bus_socket" : "unix:path=/run/systemd/private";
    // On the system bus any user could send us a file descriptor whose close() waits.
    if (code < 0 || sd_bus_negotiate_fds(bus, 0) < 0 || sd_bus_set_bus_client(bus, is_system ? 1 : 0) < 0 ||
        sd_bus_set_method_call_timeout(bus, patience_us) < 0 || sd_bus_set_address(bus, address) < 0 ||
        sd_bus_start(bus) < 0)
        return no_connection();
    // The first call would wait 90 s for this, whatever its own time limit.
    while (sd_bus_is_ready(bus) <= 0) {
        code = sd_bus_process(bus, nullptr);
        if (code < 0 || (code == 0 && sd_bus_wait(bus, patience_us) <= 0)) return no_connection();
    }
    return owner;
}

}  // namespace mainstay::units
