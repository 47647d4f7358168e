// Collects what the plugins of a directory say about themselves. Loading a library runs its code, so the daemon and
// hactl don't load it for this, but ask a mainstay-plugin-host in describe mode (D8).
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/codec.hpp"
#include "runtime/plugin/loader.hpp"

namespace mainstay::plugin {

// Returns the bytes that a describing host writes before it closes its socket or pipe.
[[nodiscard]] bytes encode_descriptions(const std::vector<listed_plugin>& list);
// Returns nothing if the bytes are incomplete: the host died or sent something else.
[[nodiscard]] std::optional<std::vector<listed_plugin>> decode_descriptions(std::string_view data);

// Loads each library in its own child process. A library that crashes, or hangs longer than `limit`, is listed with
// that error. The files in `have_hung` get only a small part of that time. The caller must have only one thread.
// Defined in in_children.cpp, which is not part of the daemon.
[[nodiscard]] std::vector<listed_plugin> describe_directory(const std::string& directory,
                                                            std::chrono::milliseconds limit,
                                                            const std::set<std::string>& have_hung = {});

[[nodiscard]] inline bool has_hung(const listed_plugin& item) {
    return !item.info && item.info.error().message.ends_with(": hangs when it is loaded");
}

}  // namespace mainstay::plugin
