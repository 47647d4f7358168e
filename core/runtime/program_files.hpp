// Inspects the programs of packages on this machine's disk.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "model/rules/programs.hpp"
#include "runtime/beside.hpp"
#include "units/settings.hpp"

namespace mainstay::runtime {

// Answers a question with lacks_prefix.
[[nodiscard]] std::string lack_asked_for(const std::string& question, units::timely_systemd& systemd);

// Returns a sentence for each init script of a package that this machine would start at its next boot.
[[nodiscard]] std::vector<std::string> scripts_at_boot(const configuration& config, const std::string& node);

// Larger files are not scripts, and are not compared.
inline constexpr std::size_t program_digest_max = 4U << 20;

// Waits for the disk, however long that takes. Given an address instead of a path, it checks whether an interface has
// it.
[[nodiscard]] program_seen look_at_program(const std::string& path);
// This also asks systemd for the commands of units. If systemd is silent, it waits only once.
[[nodiscard]] std::vector<program_seen> look_at_programs(const std::vector<std::string>& paths);

// Does the same in a separate thread, one request after the other. So a file server that hangs blocks only these
// requests, and not even the daemon's end.
class program_files {
public:
    using handler = std::function<void(std::vector<program_seen>)>;

    explicit program_files(boost::asio::io_context& loop) : beside_(loop) {}

    // `done` is called on the loop, unless this object is gone by then. False when too much is under way already.
    bool look(std::vector<std::string> paths, handler done);

private:
    beside beside_;
};

}  // namespace mainstay::runtime
