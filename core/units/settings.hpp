// Asks systemd for the settings of a unit. Only systemd knows which drop-ins count, and what a specifier stands for.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "units/bus.hpp"
#include "units/holding.hpp"

namespace mainstay::units {

using word_list = std::vector<std::string>;

struct command {
    std::string program;
    word_list arguments;
    std::optional<word_list> flags;  // "privileged" for +, "no-setuid" for !. systemd does not tell those of a socket
};

// The keys are the names that `systemctl show` prints. DefaultEnvironment has the variables that all units get.
struct settings {
    std::map<std::string, word_list> values;  // a flag that is set has the word "yes"
    std::map<std::string, std::vector<command>> commands;
    std::string error;  // systemd has answered with an error, so nothing is known of the unit

    [[nodiscard]] word_list all(const std::string& name) const;
    [[nodiscard]] word_list all_of(std::initializer_list<const char*> names) const;
    [[nodiscard]] std::string one(const std::string& name) const;
};

using settings_source = std::function<settings(const std::string& unit)>;

// A look at the units around one unit ends after so many.
inline constexpr std::size_t units_max = 256;

[[nodiscard]] bool has_word(const word_list& list, const std::string& word);
// The file of a unit that has come with a software package.
[[nodiscard]] bool is_shipped(const std::string& file);
// Such a unit runs nothing, or belongs to the boot of the machine.
[[nodiscard]] bool is_of_the_machine(const std::string& unit);

// The lines NAME=VALUE of DefaultEnvironment= and Environment=, without the search path that systemd sets by itself.
[[nodiscard]] word_list variables_of(const settings& unit);

// Returns nothing if systemd did not answer. A unit that it does not know has no commands.
[[nodiscard]] std::optional<settings> ask_for_settings(sd_bus* bus, const std::string& unit);

// Any user can stall systemd. So this gives up when an answer takes 2 s, and asks nothing after that.
class timely_systemd {
public:
    // Empty if systemd is silent, or does not run on this machine.
    [[nodiscard]] settings settings_of(const std::string& unit);
    [[nodiscard]] bool is_silent() const { return silent_; }

private:
    bus_connection bus_ = no_connection();
    unit_holder holder_;
    std::map<std::string, settings> known_;
    bool silent_ = false;
};

// systemd makes these directories at each start, and gives them to the unit's user.
struct directory_kind {
    const char* key;
    const char* place;
    const char* variable;
};
inline constexpr std::array directory_kinds{directory_kind{"RuntimeDirectory", "/run/", "RUNTIME_DIRECTORY"},
                                            directory_kind{"StateDirectory", "/var/lib/", "STATE_DIRECTORY"},
                                            directory_kind{"CacheDirectory", "/var/cache/", "CACHE_DIRECTORY"},
                                            directory_kind{"LogsDirectory", "/var/log/", "LOGS_DIRECTORY"}};

}  // namespace mainstay::units
