// A connection to systemd that waits 2 s at most for each answer, because any user can stall systemd and D-Bus.
#pragma once

#include <cstdint>
#include <memory>

struct sd_bus;

namespace mainstay::units {

inline constexpr const char* systemd_name = "org.freedesktop.systemd1";
inline constexpr const char* systemd_path = "/org/freedesktop/systemd1";
inline constexpr const char* systemd_manager = "org.freedesktop.systemd1.Manager";

using bus_connection = std::unique_ptr<sd_bus, sd_bus* (*)(sd_bus*)>;

// Only root can use the private socket of systemd.
enum class bus_kind : std::uint8_t { private_socket, system };

[[nodiscard]] bus_connection no_connection();
// Null if nobody answers in time.
[[nodiscard]] bus_connection connect_in_time(bus_kind kind);

}  // namespace mainstay::units
