// Writes the output of processes to disk, with a limit: FILE and FILE.1 together never hold more than twice
// `bytes_max`, whatever a script prints. If the disk takes no data, the text is lost but the process runs on.
//
// A write to a disk that hangs (its NFS server is away, say) does not return until the disk is back. The guard must not
// wait for that, because it looks after all services of the node: so each file is written by a thread of its own. The
// file is open only while something is written, because a package may want to unmount the file system that it is on.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace mainstay::guard {

// How long the guard may still wait for logs in this turn. All logs share it, so many slow writes don't add up.
struct log_patience {
    static constexpr std::chrono::milliseconds whole{100};
    std::chrono::nanoseconds left = whole;
};

// A service chooses what its log says, and programs trust a file because root owns it. So the user of a service must
// get no file of root's that they can rename, and none that begins with their own words, as a pid file would.
struct log_rules {
    std::string first_line;  // of each new file
    std::string safe_path;   // gets the text if the log's directory is missing, or is a user's; empty = there is none
};

class log_file {
public:
    static constexpr std::uint64_t bytes_max_default = 10U << 20U;

    // Without `shared`, each write has the whole patience.
    explicit log_file(std::string path, std::uint64_t bytes_max = bytes_max_default, log_patience* shared = nullptr,
                      log_rules rules = {});

    // Returns when the text is written. If the patience ends before, the text is written later or lost.
    void write(std::string_view text);

    [[nodiscard]] const std::string& path() const { return path_; }
    // Returns why the file can't be written at present, or an empty string.
    [[nodiscard]] std::string trouble() const;
    // The same, but empty if the last call has returned this reason already.
    [[nodiscard]] std::string new_trouble();

    class writer;

private:
    std::string path_;
    std::string told_;
    log_patience* shared_;
    std::shared_ptr<writer> writer_;  // outlives this object if a write hangs
};

// The last bytes of a stream.
class tail_buffer {
public:
    explicit tail_buffer(std::size_t bytes_max) : bytes_max_(bytes_max) {}
    void append(std::string_view text);
    // If the beginning was cut off, the text starts at the first whole line.
    [[nodiscard]] std::string text() const;

private:
    std::size_t bytes_max_;
    std::string kept_;
    bool cut_ = false;
};

}  // namespace mainstay::guard
