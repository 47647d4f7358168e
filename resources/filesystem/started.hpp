// Which mount has a package made? Root may change a link or rename a directory later, so the configured directory
// does not tell. The notes are files, because the plugin's process ends with the daemon.
#pragma once

#include <optional>
#include <string>

#include "mounts.hpp"

namespace mainstay::filesystem {

// `key` names the source and the directory as they are configured.
void note_start(const std::string& key, const mount_entry& made);
void forget_start(const std::string& key);

// Returns that mount, wherever it is now.
[[nodiscard]] std::optional<mount_entry> started_for(const std::string& key);
// True if the mount was made with another key, and so by another package.
[[nodiscard]] bool is_started_for_another(const std::string& key, const mount_entry& item);

}  // namespace mainstay::filesystem
