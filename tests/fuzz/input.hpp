// Small tools that several fuzzers use.
#pragma once

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "guard/unique_fd.hpp"

namespace mainstay::fuzz {

inline void must(bool holds) {
    if (!holds) std::abort();
}

inline std::string_view text_of(const std::uint8_t* data, std::size_t size) {
    return {reinterpret_cast<const char*>(data), size};
}

// One input holds up to 16 messages, with this between them.
inline constexpr std::string_view separator = "~~~";

inline std::vector<std::string> messages_of(std::string_view text) {
    std::vector<std::string> out;
    while (!text.empty() && out.size() < 16) {
        out.emplace_back(text.substr(0, text.find(separator)));
        text.remove_prefix(std::min(text.size(), out.back().size() + separator.size()));
    }
    return out;
}

inline std::array<guard::unique_fd, 2> socket_pair(int type) {
    std::array<int, 2> ends{};
    must(::socketpair(AF_UNIX, type, 0, ends.data()) == 0);
    return {guard::unique_fd(ends[0]), guard::unique_fd(ends[1])};
}

// A directory for one input, below TMPDIR.
struct folder {
    folder() { must(::mkdtemp(path.data()) != nullptr); }
    ~folder() { std::filesystem::remove_all(path); }
    folder(const folder&) = delete;
    folder& operator=(const folder&) = delete;
    void write(const std::string& name, std::string_view text) const { std::ofstream(path + "/" + name) << text; }

    std::string path = std::filesystem::temp_directory_path() / "fuzz-XXXXXX";
};

}  // namespace mainstay::fuzz
