#include "runtime/stray_services.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "cluster/unfit_node.hpp"
#include "guard/brand.hpp"
#include "guard/timely_reader.hpp"
#include "model/rules/service_copies.hpp"

namespace mainstay::runtime {

namespace {

std::string process_file(const std::filesystem::path& file) {
    return guard::timely_reader::read_whole(file, 8U << 10U).text;
}

// The kernel names a process after its program or its script, with 15 bytes at most.
std::string process_name_of(const std::string& line) {
    return std::filesystem::path(line.substr(0, line.find(' '))).filename().string().substr(0, 15);
}

// With `#!/usr/bin/env perl` the process is named after the interpreter. Returns the name of its script, or empty.
std::string script_behind(const std::filesystem::path& process, const std::string& name) {
    const auto program = ' ' + name.substr(0, name.find_first_of("0123456789\n")) + ' ';
    if (std::string_view(" sh bash perl python ruby node php ").find(program) == std::string_view::npos) return {};
    auto words = process_file(process / "cmdline");
    std::replace(words.begin(), words.end(), '\0', ' ');
    return process_name_of(words.substr(words.find(' ') + 1)) + '\n';
}

bool runs_as_root(const std::filesystem::path& process) {
    struct stat info{};
    return ::stat(process.c_str(), &info) == 0 && info.st_uid == 0;
}

// A user chooses the name and the arguments of a set-user-id program, but that keeps the user's group. A process with
// a second pid is in a container, which has its own servers. The daemon has no right to read the links in /proc/PID.
bool is_roots_own(const std::filesystem::path& process) {
    const auto status = process_file(process / "status");
    auto has = [&status](const std::string& text) { return status.contains('\n' + text); };
    return has("Uid:\t0\t0\t") && has("Gid:\t0\t0\t") && !has("NSpid:\t" + process.filename().string() + '\t');
}

// An interpreter or a title may stand before the line: "nginx: master process /usr/sbin/nginx". Somebody who starts a
// program by hand may leave its directory out. Then only arguments can show that it is the same server.
bool shows_line(const std::filesystem::path& process, const std::string& line) {
    auto shown = ' ' + process_file(process / "cmdline");
    std::replace(shown.begin(), shown.end(), '\0', ' ');
    shown.erase(shown.find_last_not_of(' ') + 1);
    const auto arguments = line.find(' ');
    const auto bare = line.substr(line.rfind('/', arguments) + 1);
    return shown.ends_with(' ' + line) ||
           (arguments != std::string::npos && (shown.ends_with(' ' + bare) || shown.ends_with(" ./" + bare)));
}

}  // namespace

std::map<std::string, std::string> running_copies(const std::set<std::string>& lines) {
    std::map<std::string, std::string> found;
    if (lines.empty()) return found;
    std::map<std::string, std::vector<std::string>> by_name;
    for (const auto& line : lines) by_name[process_name_of(line) + '\n'].push_back(line);
    std::error_code wrong;
    for (std::filesystem::directory_iterator at("/proc", wrong), end; !wrong && at != end; at.increment(wrong)) {
        const auto& process = at->path();
        const std::string pid = process.filename();
        if (pid.find_first_not_of("0123456789") != std::string::npos || !runs_as_root(process)) continue;
        const auto name = process_file(process / "comm");
        auto sought = by_name[name];
        for (const auto& line : by_name[script_behind(process, name)]) sought.push_back(line);
        if (sought.empty()) continue;
        const guard::brand_limits marks(process_file(process / "limits"));
        if (marks.brand() != 0 || marks.has_seal() || !is_roots_own(process)) continue;
        for (const auto& line : sought)
            if (shows_line(process, line)) found.emplace(line, pid);
    }
    return found;
}

std::vector<sought_service> services_to_seek(const configuration& config, const std::string& node,
                                             const std::set<std::string>& begun) {
    std::vector<sought_service> out;
    for (const auto& package : config.packages) {
        if (begun.contains(package.name) || !package.may_run_on(node)) continue;
        for (const auto& service : package.services)
            if (auto line = line_to_recognise(package, service); !line.empty())
                out.push_back({package.name, service.name, std::move(line)});
    }
    return out;
}

std::map<std::string, std::string> stray_services(const std::vector<sought_service>& sought) {
    std::set<std::string> lines;
    for (const auto& item : sought) lines.insert(item.line);
    const auto running = running_copies(lines);
    std::map<std::string, std::string> found;
    // Every build tells a server from an address or a disk by the word "resource".
    for (const auto& item : sought)
        if (auto copy = running.find(item.line); copy != running.end())
            found.emplace(item.package,
                          "resource " + item.name + cluster::stray_service + copy->second + ") is running");
    return found;
}

}  // namespace mainstay::runtime
