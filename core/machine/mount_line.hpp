// One line of the kernel's table of mounts. A user can choose the paths in it.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace mainstay::machine {

// Only a blank separates the fields. The kernel does not escape \v, \f and \r, at which `>>` would cut too.
[[nodiscard]] inline std::vector<std::string> fields_of_mount(std::string_view line) {
    std::vector<std::string> fields;
    for (std::size_t at = 0, end = 0; at < line.size(); at = end + 1) {
        end = std::min(line.find(' ', at), line.size());
        fields.emplace_back(line.substr(at, end - at));
    }
    return fields;
}

// The kernel writes blanks and the like as \040.
[[nodiscard]] inline std::string without_escapes(const std::string& text) {
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        bool escape = text[i] == '\\' && i + 3 < text.size() && text[i + 1] >= '0' && text[i + 1] <= '3';
        if (!escape) {
            out += text[i];
            continue;
        }
        out += static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + (text[i + 3] - '0'));
        i += 3;
    }
    return out;
}

// The paths still have their escapes, such as \040. A field is empty if the line ends before it.
struct mount_line {
    std::string id, device, root, directory, type, source, options;
};

// 36 35 98:0 /root /mount/point rw,noatime master:1 - ext3 /dev/root rw
[[nodiscard]] inline mount_line read_mountinfo_line(std::string_view line) {
    auto fields = fields_of_mount(line);
    std::size_t dash = 6;
    while (dash < fields.size() && fields[dash] != "-") ++dash;
    fields.resize(dash + 4);
    return {fields[0], fields[2], fields[3], fields[4], fields[dash + 1], fields[dash + 2], fields[dash + 3]};
}

}  // namespace mainstay::machine
