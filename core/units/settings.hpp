// Asks systemd for the settings of a unit. Only systemd knows which drop-ins count, and what a specifier stands for.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

struct sd_bus;

namespace mainstay::units {

using word_list = std::vector<std::string>;

struct command {
    std::string program;
    word_list arguments;
    std::optional<word_list> flags;  // "privileged" for +, "no-setuid" for !. systemd does not tell those of a socket
};

// The keys are the names that `systemctl show` prints.
struct settings {
    std::map<std::string, word_list> values;  // a flag that is set has the word "yes"
    std::map<std::string, std::vector<command>> commands;

    [[nodiscard]] word_list all(const std::string& name) const;
    [[nodiscard]] std::string one(const std::string& name) const;
};

// Returns nothing if systemd did not answer. A unit that it does not know has no commands.
[[nodiscard]] std::optional<settings> ask_for_settings(sd_bus* bus, const std::string& unit);

// Any user can stall systemd. So this gives up when an answer takes 2 s, and asks nothing after that.
class timely_systemd {
public:
    timely_systemd();
    // Empty if systemd is silent, or does not run on this machine.
    [[nodiscard]] settings settings_of(const std::string& unit);
    [[nodiscard]] bool is_silent() const { return silent_; }

private:
    [[nodiscard]] bool connect();

    std::unique_ptr<sd_bus, sd_bus* (*)(sd_bus*)> bus_;
    std::map<std::string, settings> known_;
    bool silent_ = false;
};

}  // namespace mainstay::units
