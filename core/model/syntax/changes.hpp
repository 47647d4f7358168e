// Says which settings of a package may change while it runs (SG 3.11).
#pragma once

#include <string>
#include <vector>

#include "model/parts.hpp"

namespace mainstay {

// The keywords that differ and may change only while the package is down, each once, the first difference first. Empty:
// the change can be made while it runs. `parts_may_change`: it runs in good order, so parts may come and go.
[[nodiscard]] std::vector<std::string> needs_down(const package_config& from, const package_config& to,
                                                  bool parts_may_change);

// "its next start": from when a change of the keyword counts for a package that runs. Empty: at once.
[[nodiscard]] std::string_view counts_from(const std::string& keyword);

// True if both services have the same process. A service with another command is another service.
[[nodiscard]] bool same_process(const service_config& one, const service_config& other);

// The commands of a running service that may fail after a change of its package, although they passed before.
struct untried_commands {
    bool check = false;
    bool ready = false;
};
[[nodiscard]] untried_commands untried_after(const service_config& from, const service_config& to,
                                             bool other_variables);

// True for a change that a running package tries without harm, while a mistake in it would fail a start.
[[nodiscard]] bool needs_a_trial(const package_config& from, const package_config& to);

// Returns `to` without the volume groups and file systems that `from` lacks. If `to` lacks some of `from`, it is
// returned as it is.
[[nodiscard]] package_config without_added_storage(package_config to, const package_config& from);

// An added file system whose directory would hide the one of another that is mounted already; nulls = there is none.
struct hiding_mount {
    const filesystem_config* added = nullptr;
    const filesystem_config* mounted = nullptr;
};
[[nodiscard]] hiding_mount hides_mounted(const package_config& from, const package_config& to);

// Keywords that differ, each once, the first difference first.
[[nodiscard]] std::vector<std::string> differing(const package_config& from, const package_config& to);

}  // namespace mainstay
