#include "runtime/unit_files.hpp"

#include <array>
#include <filesystem>
#include <set>
#include <string_view>

namespace mainstay::runtime {

namespace {

// The first one that has a unit wins. `systemctl enable` writes to the first.
constexpr std::array<std::string_view, 7> unit_folders{
    "/etc/systemd/system", "/run/systemd/system",     "/run/systemd/generator",     "/usr/local/lib/systemd/system",
    "/lib/systemd/system", "/usr/lib/systemd/system", "/run/systemd/generator.late"};

// Links are followed: an alias leads to the real unit, a masked unit to /dev/null.
std::filesystem::path file_of_unit(const std::string& unit) {
    std::error_code none;
    for (auto folder : unit_folders)
        if (auto file = std::filesystem::canonical(std::filesystem::path(folder) / unit, none); !none) return file;
    return {};
}

// The unit to disable so that `unit` does not start at boot, or empty. It may be another one: Debian's
// postgresql.service starts postgresql@15-main.service.
std::string enabled_starter(const std::string& unit, std::set<std::string>& visited) {
    if (!visited.insert(unit).second) return {};
    for (auto folder : unit_folders) {
        std::error_code wrong;
        for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong)) {
            const auto& list = at->path();
            std::error_code none;
            if (list.extension() != ".wants" && list.extension() != ".requires") continue;
            if (!std::filesystem::is_symlink(list / unit, none)) continue;
            if (folder == unit_folders.front() || list.stem() == "multi-user.target") return unit;
            if (auto other = enabled_starter(list.stem(), visited); !other.empty()) return other;
        }
    }
    return {};
}

}  // namespace

program_seen look_at_unit(const std::string& unit) {
    program_seen out;
    if (unit.find('/') != std::string::npos) return out;
    auto file = file_of_unit(unit);
    auto at = unit.find('@');
    bool is_instance = at != std::string::npos;
    if (file.empty() && is_instance)
        file = file_of_unit(unit.substr(0, at + 1) + std::filesystem::path(unit).extension().string());
    if (file.empty() || file == "/dev/null") return out;
    std::set<std::string> visited;
    out.what = program_seen::kind::good;
    out.writer = enabled_starter(is_instance ? unit : file.filename().string(), visited);
    out.at_boot = !out.writer.empty();
    return out;
}

}  // namespace mainstay::runtime
