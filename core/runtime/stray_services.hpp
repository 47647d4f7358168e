// Finds copies of services that root has started outside of Mainstay. It reads all of /proc, so not from the loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"

namespace mainstay::runtime {

// `lines` are results of line_to_recognise(). Returns a pid for each of them that runs.
[[nodiscard]] std::map<std::string, std::string> running_copies(const std::set<std::string>& lines);

struct sought_service {
    std::string package;
    std::string name;
    std::string line;
};

// The services of the packages that this node may run, and has not begun.
[[nodiscard]] std::vector<sought_service> services_to_seek(const configuration& config, const std::string& node,
                                                           const std::set<std::string>& begun);

// By package: the words for the alarm stray_part.
[[nodiscard]] std::map<std::string, std::string> stray_services(const std::vector<sought_service>& sought);

}  // namespace mainstay::runtime
