// Where file systems are mounted, and which of two lies in the other.
#pragma once

#include <string>
#include <string_view>

namespace mainstay {

// Removes `//`, `/./` and a slash at the end, so that one path has one spelling.
[[nodiscard]] std::string plain_path(std::string_view path);

// True if a mount on `outer` would hide `inner`. Both are plain paths.
[[nodiscard]] bool lies_in(const std::string& inner, const std::string& outer);

// The path of the device of an fs_name: UUID=... and the like are links in /dev/disk. Other names stay as they are.
[[nodiscard]] std::string device_path(const std::string& name);

}  // namespace mainstay
