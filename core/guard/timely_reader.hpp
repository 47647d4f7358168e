// Reads files that somebody else can hold up for ever. The kernel tells the environment of a process only while no exec
// of it is under way, and whoever owns a file system (FUSE) that the exec waits for can let it wait.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mainstay::guard {

class timely_reader {
public:
    struct answer {
        std::string text;
        int error = 0;  // errno
    };
    // Returns the part of a file's text that is kept.
    using excerpt = std::string (*)(std::string_view);
    // One for each path; an empty text for what was held up before and still is. Nothing when too many were held up
    // just now: the next call knows them.
    [[nodiscard]] std::optional<std::vector<answer>> read(const std::vector<std::string>& paths, std::size_t bytes_max,
                                                          excerpt keep = nullptr);

private:
    class errand;

    std::vector<std::shared_ptr<errand>> left_;  // their threads did not come back yet
};

}  // namespace mainstay::guard
