// Which programs do mount, umount and fsck hand their work to? Root runs them, so no user may own one.
#pragma once

#include <set>
#include <sstream>
#include <string>

namespace mainstay {

// Returns names for a search in root's PATH, or paths. Most of these programs do not exist.
[[nodiscard]] inline std::set<std::string> programs_of_mount(const std::string& types, const std::string& source,
                                                             const std::string& options) {
    const bool by_user = options.contains("setuid=") && !options.contains("setuid=root");
    std::set<std::string> out;
    std::istringstream list(types);
    for (std::string type; std::getline(list, type, ',');) {
        const auto kind = type.substr(0, type.find('.'));
        for (const char* tool : {"mount.", "umount.", "fsck."}) out.insert({tool + type, tool + kind});
        if (!kind.starts_with("fuse") || by_user) continue;
        // mount.fuse takes its program from "fuse.PROGRAM", or else from a source "PROGRAM#WHAT".
        out.insert(kind != type ? type.substr(kind.size() + 1) : source.substr(0, source.find('#')));
    }
    std::erase_if(out, [](const auto& name) { return name.empty() || name.starts_with("/dev/"); });
    return out;
}

}  // namespace mainstay
