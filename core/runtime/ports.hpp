// Would a package find its TCP ports free on this node? No configuration names them, so the node that runs the package
// is asked which ones it has open.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"
#include "runtime/listeners.hpp"

namespace mainstay::runtime {

// Returns a unit and the units that start and stop with it.
using unit_family = std::function<std::set<std::string>(const std::string& unit)>;
struct unit_ties {
    unit_family family_of;
    // Returns the units whose start makes systemd stop this one.
    std::function<std::vector<std::string>(const std::string& unit)> conflicts_of;
};

[[nodiscard]] std::string ports_question(const package_config& package);
[[nodiscard]] std::string ports_answer(const std::string& question, const std::vector<listener>& here,
                                       const unit_family& family_of);
[[nodiscard]] std::vector<tcp_port> ports_in(const std::string& answer);

struct taken_port {
    std::string text;    // for the alarm program_missing
    std::string holder;  // the package that has the port here; empty if it is another program
};

// Returns the first of the `needed` ports that `package` could not open. `begun` has the packages that are active here.
[[nodiscard]] std::optional<taken_port> first_taken_port(const configuration& config, const package_config& package,
                                                         const std::vector<tcp_port>& needed,
                                                         const std::vector<listener>& here,
                                                         const std::set<std::string>& begun, const unit_ties& ties);

}  // namespace mainstay::runtime
