// Reads files that another user can block for ever. The kernel shows the environment of a process only while that
// process is not in exec, and the owner of a FUSE file system can make an exec wait without end.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mainstay::guard {

// True for an errno that says that we are short of something. Other errors are about the process that we look at.
[[nodiscard]] bool is_our_trouble(int code);

class timely_reader {
public:
    struct answer {
        std::string text;
        int error = 0;  // errno
    };
    // A user can also make each of many files a little slow. So read() gives up after `walk_time`, and leaves the other
    // answers empty. The daemon resets the node if the guard is silent for some seconds.
    explicit timely_reader(std::chrono::milliseconds walk_time = std::chrono::seconds(1)) : walk_time_(walk_time) {}

    // Returns the part of a file's text that is kept.
    using excerpt = std::string (*)(std::string_view);
    // Returns one answer for each path. Its text is empty if the file is blocked, or if other files have used up the
    // time. It never fails as a whole, because then one user could blind the guard for all packages.
    [[nodiscard]] std::vector<answer> read(const std::vector<std::string>& paths, std::size_t bytes_max,
                                           excerpt keep = nullptr);
    // For files that hold up one reader, but not the next: such a file is read again. Returns nothing if that happens
    // too often.
    // `read_one` runs in other threads, which may outlive the call.
    using file_reader = std::function<answer(const std::string& path)>;
    [[nodiscard]] static std::optional<std::vector<answer>> read_all(std::vector<std::string> paths,
                                                                     const file_reader& read_one);
    // Has no time limit.
    [[nodiscard]] static answer read_whole(const std::string& path, std::size_t bytes_max);

private:
    class errand;

    std::chrono::milliseconds walk_time_;
    std::vector<std::shared_ptr<errand>> left_;  // reads whose threads have not returned yet
};

}  // namespace mainstay::guard
