// Completes the name of a systemd unit as systemctl does.
#pragma once

#include <string>

namespace mainstay {

// These words mark the refusal of ReadWritePaths= and the like, which has a remedy of its own.
inline constexpr const char* swapped_link_text = "a user can become root by a link in place of a path of ";

// The unit of a package starts only while this directory has a file with its name.
inline constexpr const char* unit_permits = "/run/mainstay/package-runs-here";

// This file holds a time of CLOCK_BOOTTIME, in microseconds. Until then, the stop of a unit kills its server.
inline constexpr const char* units_are_killed = "/run/mainstay/kill-units-until";

// In a node's answer about a unit, this stands before each server that starts with the unit and does not stop with it.
inline constexpr const char* loose_unit = "Loose/";

// "nginx" and "php8.2-fpm" are services.
[[nodiscard]] inline std::string full_unit_name(const std::string& name) {
    for (const char* kind :
         {".service", ".socket", ".target", ".mount", ".automount", ".swap", ".timer", ".path", ".slice"})
        if (name.ends_with(kind)) return name;
    return name + ".service";
}

// The status of the plugin systemd-unit begins so if the unit is down and has an error in its files.
inline constexpr const char* unit_not_loaded = "systemd can't load ";
// In the alarm program_missing, after a program without which the halt of a unit fails.
inline constexpr const char* for_unit_stop = " for its ExecStop=";

// The status of a unit has these words while systemd starts or stops it, or one of its parts. A doubt may follow.
inline constexpr const char* unit_on_its_way = "; systemd is at work on it";
// It has these at the first look after such a restart.
inline constexpr const char* unit_was_restarted = " was restarted by systemd";

// The plugin has this drop-in for a moment, while it runs the stop command of a failed unit. It sorts after the lock.
inline constexpr const char* empty_start_drop_in = "zzz-mainstay-empty-start.conf";

}  // namespace mainstay
