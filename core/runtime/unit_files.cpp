#include "runtime/unit_files.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

namespace mainstay::runtime {

namespace {

constexpr std::size_t unit_names_max = 1024;  // bytes, in the answer about one unit

// The first one that has a unit wins. `systemctl enable` writes to the first.
constexpr std::array<std::string_view, 7> unit_folders{
    "/etc/systemd/system", "/run/systemd/system",     "/run/systemd/generator",     "/usr/local/lib/systemd/system",
    "/lib/systemd/system", "/usr/lib/systemd/system", "/run/systemd/generator.late"};

// Links are followed: an alias leads to the real unit, a masked unit to /dev/null.
std::filesystem::path file_of_unit(const std::string& unit) {
    std::error_code none;
    for (auto folder : unit_folders)
        if (auto file = std::filesystem::canonical(std::filesystem::path(folder) / unit, none); !none) return file;
    auto at = unit.find('@');
    auto pattern = unit.substr(0, at + 1) + std::filesystem::path(unit).extension().string();
    return at == std::string::npos || pattern == unit ? std::filesystem::path() : file_of_unit(pattern);
}

std::string real_name(const std::string& unit) {
    auto file = file_of_unit(unit);
    return file.has_extension() && unit.find('@') == std::string::npos ? file.filename().string() : unit;
}

// The entries of "nginx.service.d" and the like, from all of systemd's folders.
std::vector<std::filesystem::path> entries_in(const std::string& directory) {
    std::vector<std::filesystem::path> out;
    for (std::filesystem::path folder : unit_folders) {
        std::error_code wrong;
        for (std::filesystem::directory_iterator at(folder / directory, wrong), end; !wrong && at != end;
             at.increment(wrong))
            out.push_back(at->path());
    }
    return out;
}

// The units that a file names behind one of these keys.
void read_units(const std::filesystem::path& file, const std::set<std::string>& keys, std::vector<std::string>& out) {
    std::error_code none;
    if (!std::filesystem::is_regular_file(file, none)) return;
    std::ifstream in(file);
    for (std::string line, word; std::getline(in, line);) {
        std::replace(line.begin(), line.end(), '=', ' ');
        std::istringstream words(line);
        if (words >> word && keys.contains(word))
            while (words >> word) out.push_back(word);
    }
}

// From the unit's file and its drop-ins.
std::vector<std::string> named_by(const std::string& unit, const std::set<std::string>& keys) {
    std::vector<std::string> out;
    read_units(file_of_unit(unit), keys, out);
    for (const auto& file : entries_in(unit + ".d"))
        if (file.extension() == ".conf") read_units(file, keys, out);
    return out;
}

// The real name of the unit, then those of the units that systemd starts with it; with a blank after each.
std::string started_with(const std::string& unit) {
    std::string text;
    std::set<std::string> seen;
    std::vector<std::string> units{unit};
    for (std::size_t i = 0; i < units.size() && text.size() < unit_names_max; ++i) {
        auto name = real_name(units[i]);
        if (!seen.insert(name).second || name == "sysinit.target") continue;
        text += name + ' ';
        for (auto& other : named_by(name, {"Wants", "Requires", "BindsTo", "Upholds"}))
            units.push_back(std::move(other));
        if (name.ends_with(".socket") || name.ends_with(".timer") || name.ends_with(".path"))
            units.push_back(std::filesystem::path(name).replace_extension(".service"));
        for (const char* list : {".wants", ".requires"})
            for (const auto& link : entries_in(name + list)) units.push_back(link.filename());
    }
    return text;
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

// `apt remove` leaves some units behind. Only the system's own folders count: a package may mount any other.
bool lacks_its_program(const std::string& unit) {
    std::vector<std::string> command;
    read_units(file_of_unit(unit), {"ExecStart"}, command);
    // A drop-in may replace the command, or the root that it is found in.
    if (command.empty() || command != named_by(unit, {"ExecStart", "RootDirectory", "RootImage"})) return false;
    const std::filesystem::path program(command.front());
    const std::set<std::filesystem::path> folders{"/usr/sbin", "/usr/bin", "/sbin", "/bin"};
    std::error_code unknown;
    return folders.contains(program.parent_path()) && command.front().find_first_of("%$") == std::string::npos &&
           !std::filesystem::exists(program, unknown) && !unknown;
}

}  // namespace

program_seen look_at_unit(const std::string& unit) {
    program_seen out;
    if (unit.find('/') != std::string::npos) return out;
    auto file = file_of_unit(unit);
    if (file.empty() || file == "/dev/null" || lacks_its_program(real_name(unit))) return out;
    out.what = program_seen::kind::good;
    out.digest = started_with(unit);
    // Its parts count as the unit does: Debian's postgresql.service is nothing but its parts.
    const auto own = real_name(unit);
    std::istringstream names(out.digest);
    for (std::string name; names >> name;) {
        auto wholes = named_by(name, {"PartOf", "BindsTo"});
        if (name != own && std::count(wholes.begin(), wholes.end(), own) == 0) continue;
        std::set<std::string> visited;
        if (out.writer.empty()) out.writer = enabled_starter(name, visited);
        // systemd keeps this link for as long as the unit is active.
        std::error_code none;
        out.script = out.script || std::filesystem::is_symlink("/run/systemd/units/invocation:" + name, none);
    }
    out.at_boot = !out.writer.empty();
    // A former build takes these words for the names of units that no package has.
    for (const char* key : {"PartOf", "Conflicts"})
        for (const auto& other : named_by(own, {key}))
            if (out.digest.size() < unit_names_max) out.digest.append(key).append("=").append(real_name(other)) += ' ';
    return out;
}

}  // namespace mainstay::runtime
