#include "runtime/program_files.hpp"

#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/controls.hpp"
#include "base/script_text.hpp"
#include "base/system_folders.hpp"
#include "guard/as_user.hpp"
#include "guard/own_path.hpp"
#include "guard/script_start.hpp"
#include "guard/writers.hpp"
#include "model/mount_path.hpp"
#include "model/rules/boot_start.hpp"
#include "model/rules/root_commands.hpp"
#include "model/rules/service_copies.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/rules/unit_lacks.hpp"
#include "node/survey.hpp"
#include "runtime/host_addresses.hpp"
#include "runtime/options.hpp"
#include "runtime/plugin_catalog.hpp"
#include "runtime/ports.hpp"
#include "runtime/stray_parts.hpp"
#include "runtime/stray_services.hpp"
#include "runtime/subnet_watch.hpp"
#include "runtime/unit_files.hpp"
#include "units/lacks.hpp"
#include "units/parts.hpp"
#include "units/rights.hpp"

namespace mainstay::runtime {

namespace {

// False for a mount point, because the package may take that mount over.
bool has_own_files(const std::string& directory) {
    struct stat own{};
    struct stat above{};
    std::error_code unreadable;
    return ::stat(directory.c_str(), &own) == 0 && ::stat((directory + "/..").c_str(), &above) == 0 &&
           own.st_dev == above.st_dev &&
           std::filesystem::directory_iterator(directory, unreadable) != std::filesystem::directory_iterator();
}

// "yes" if it has files. Else the real path, if a link leads there. Else empty.
std::string about_mount_point(const std::string& directory) {
    if (has_own_files(directory)) return "yes";
    std::error_code none;
    const auto real = std::filesystem::weakly_canonical(plain_path(directory), none).string();
    return real == plain_path(directory) ? "" : without_controls(real);
}

program_seen unreadable(int error) {
    bool gone = error == ENOENT || error == ENOTDIR;
    return {gone ? program_seen::kind::missing : program_seen::kind::unreadable, gone ? 0 : error, false, {}};
}

// 0, or errno.
int read_contents(int fd, std::size_t size, program_seen& out) {
    crypto_hash_sha256_state hash;
    crypto_hash_sha256_init(&hash);
    std::array<char, 65536> buffer{};
    std::size_t total = 0;
    while (total <= program_digest_max) {
        auto got = ::read(fd, buffer.data(), buffer.size());
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return errno;
        if (got == 0) break;
        if (total == 0) out.script = got > 2 && buffer[0] == '#' && buffer[1] == '!';
        total += static_cast<std::size_t>(got);
        if (size > program_digest_max) return 0;
        crypto_hash_sha256_update(&hash, reinterpret_cast<const unsigned char*>(buffer.data()),
                                  static_cast<unsigned long long>(got));
    }
    if (total > program_digest_max) return 0;
    std::array<unsigned char, crypto_hash_sha256_BYTES> digest{};
    crypto_hash_sha256_final(&hash, digest.data());
    out.digest.assign(digest.begin(), digest.end());
    return 0;
}

// The links that update-rc.d and chkconfig make; systemd enables a unit of the same name together with them.
bool starts_at_boot(const std::string& path) {
    constexpr std::string_view scripts = "/etc/init.d/";
    if (!path.starts_with(scripts)) return false;
    for (const char* levels : {"/etc/rc2.d", "/etc/rc3.d", "/etc/rc4.d", "/etc/rc5.d"}) {
        std::error_code none;
        for (const auto& link : std::filesystem::directory_iterator(levels, none)) {
            auto name = link.path().filename().string();
            if (name.size() > 3 && name[0] == 'S' && name.substr(3) == path.substr(scripts.size())) return true;
        }
    }
    return false;
}

// The guard chooses the shell of some scripts itself, so their first line does not matter.
program_seen as_script(const std::string& text, program_seen seen) {
    auto shell = shell_for(text);
    if (auto line = first_foreign_line(text))
        return {program_seen::kind::foreign_line, static_cast<std::int32_t>(line->number), true, line->why};
    if (shell == script_shell::hpux && ::access("/bin/mksh", X_OK) != 0)
        return {program_seen::kind::needs_mksh, 0, true, {}};
    if (shell != script_shell::as_named) seen.what = program_seen::kind::good, seen.script = true;
    return seen;
}

// A file of another user is not read: that user could make the look slow, and so switch off the check of all packages.
program_seen look_at_file(const std::string& path, bool is_roots) {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return unreadable(errno);
    if (S_ISDIR(info.st_mode)) return {program_seen::kind::no_file, EISDIR, false, {}};
    if (!S_ISREG(info.st_mode))
        return {program_seen::kind::no_file, 0, false, S_ISBLK(info.st_mode) ? std::to_string(info.st_rdev) : ""};
    // Refused for root as well where nobody may execute it, or where the mount is noexec.
    if (::access(path.c_str(), X_OK) != 0)
        return {program_seen::kind::not_executable, 0, false,
                std::to_string(info.st_dev) + ':' + std::to_string(info.st_ino)};
    // An empty script would succeed at everything. A full disk or a broken copy leaves such files.
    if (is_roots && info.st_size == 0) return {program_seen::kind::no_file, ENODATA, false, {}};
    if (!is_roots) return {.what = program_seen::kind::good, .at_boot = starts_at_boot(path)};
    auto fd = guard::open_regular(path);
    if (!fd) return unreadable(errno);
    program_seen out;
    out.what = program_seen::kind::good;
    out.at_boot = starts_at_boot(path);
    int error = read_contents(fd.get(), static_cast<std::size_t>(info.st_size), out);
    if (out.script && !guard::missing_interpreter(path, true).empty()) out.what = program_seen::kind::no_interpreter;
    return error == 0 ? as_script(guard::script_text(path), std::move(out)) : unreadable(error);
}

// Returns the directory of ours that lies above or below `path`, or is the same. Empty = none.
std::string own_directory_at(const std::string& path) {
    auto real = [](const std::string& written) {
        return (std::filesystem::path(guard::real_path(written)) / "").string();
    };
    const options own;
    const auto place = real(path);
    for (const auto& directory : {own.state_dir, own.config_dir, own.run_dir})
        if (auto ours = real(directory);
            !place.empty() && !ours.empty() && (ours.starts_with(place) || place.starts_with(ours)))
            return directory;
    return {};
}

// The answers for several paths have to fit into one message.
program_seen as_answer(const units::objections& found) {
    constexpr std::size_t bytes_max = 600;
    return {.what = program_seen::kind::good,
            .error = static_cast<std::int32_t>(found.kind),
            .digest = without_controls(found.doubt.substr(0, bytes_max)),
            .writer = without_controls(found.refusal.substr(0, bytes_max))};
}

// A build that is not installed lies in the directory of its developer, who needs no warning of that.
program_seen look_at_machine() {
    std::error_code none;
    const auto program = std::filesystem::read_symlink("/proc/self/exe", none).string();
    if (!program.starts_with("/usr/")) return as_answer({});
    const options own;
    auto doubt =
        guard::against_trusting_machine({program, own.config_dir, own.state_dir, own.run_dir, "/etc/cmcluster.conf",
                                         "/lib/systemd/system/mainstay.service", "/etc/systemd/system",
                                         "/run/systemd/system", "/usr/local/lib/systemd/system"});
    if (doubt.empty()) doubt = guard::against_trusting(std::filesystem::path(usual_plugin_dir()).parent_path());
    for (const char* name : {"mainstayd", "mainstay-guard", "mainstay-plugin-host", "hactl"})
        if (doubt.empty()) doubt = guard::against_trusting(std::filesystem::path(program).replace_filename(name));
    if (doubt.empty()) doubt = guard::against_trusting(own.state_dir);
    if (doubt.empty()) doubt = guard::against_trusting("/lib/systemd/system/mainstay.service.d");
    if (auto unit = doubt.empty() ? any_unit_of_a_user() : ""; !unit.empty()) doubt = guard::against_trusting(unit);
    return as_answer({.doubt = doubt});
}

program_seen look_at_named(const std::string& path) {
    if (auto doubt = guard::against_trusting(path); !doubt.empty()) return as_answer({.doubt = std::move(doubt)});
    return as_answer({.doubt = guard::against_later_owner(path), .kind = doubt_kind::later_owner});
}

program_seen look_at_user(const std::string& asked) {
    if (asked.empty()) return {program_seen::kind::good};
    auto name = asked.substr(0, asked.find('/'));
    auto found = guard::unprivileged_account(name);
    if (name != asked) {
        auto program = asked.substr(name.size());
        if (!found || !guard::is_closed_to(*found, program)) return {program_seen::kind::good};
        return {program_seen::kind::no_file, 0, false,
                "user " + name + " may not run " + program + " (namei -l shows why)"};
    }
    if (!found) return {program_seen::kind::no_file, 0, false, found.error().message};
    return {program_seen::kind::good, 0, false, std::to_string(found->uid) + ':' + std::to_string(found->gid)};
}

// The guard adds its own directory to the PATH. A link there may lead to a file system that is mounted later.
program_seen look_for_shell(const std::string& need) {
    struct stat info{};
    bool is_there = false;
    if (need.starts_with('/')) {
        is_there = ::stat(need.c_str(), &info) == 0 ? S_ISDIR(info.st_mode) : errno != ENOENT;
    } else {
        std::error_code none;
        auto folders = system_folders();
        folders.insert(std::filesystem::read_symlink("/proc/self/exe", none).parent_path());
        is_there = std::any_of(folders.begin(), folders.end(), [&](const auto& folder) {
            return ::lstat((folder + '/' + need).c_str(), &info) == 0 && (info.st_mode & 0111U) != 0;
        });
    }
    return {is_there ? program_seen::kind::good : program_seen::kind::no_file};
}

program_seen look_at_commands(const std::string& unit, units::timely_systemd& systemd) {
    auto found = units::objections_to(unit, [&systemd](const auto& name) { return systemd.settings_of(name); });
    return systemd.is_silent() ? unreadable(ETIMEDOUT) : as_answer(found);
}

program_seen ask_about_unit(const std::string& unit, units::timely_systemd& systemd) {
    const auto known = units::others_of_family(systemd, unit);
    auto seen = look_at_unit(unit, known);
    if (!seen.digest.contains(" Part=")) return seen;
    auto is_unread = [&](const std::string& name) {
        return name != unit && !known.contains(name) && !systemd.settings_of(name).one("NeedDaemonReload").empty();
    };
    // It goes behind the unit's own name, because the last word may be a path with blanks.
    if (const auto in_files = family_of_unit(unit); std::any_of(in_files.begin(), in_files.end(), is_unread))
        seen.digest.insert(seen.digest.find(' '), " UnreadPart=yes");
    return seen;
}

}  // namespace

std::string lack_asked_for(const std::string& question, units::timely_systemd& systemd) {
    std::istringstream lines(question.substr(lacks_prefix.size()));
    std::string unit;
    std::getline(lines, unit);
    units::word_list coming;
    for (std::string line; std::getline(lines, line);) coming.insert(coming.end(), {line, guard::real_path(line)});
    auto lack =
        units::lack_of(unit, std::move(coming), [&systemd](const auto& name) { return systemd.settings_of(name); });
    return systemd.is_silent() ? "" : lack;
}

std::vector<std::string> scripts_at_boot(const configuration& config, const std::string& node) {
    std::vector<std::string> out;
    source_position unused;
    for (const auto& package : config.packages)
        for (const auto& item : package.resources)
            if (auto path =
                    item.plugin == "init-script" ? init_script_of(item, unused) : init_script_behind_agent(item);
                !package.everywhere() && package.may_run_on(node) && starts_at_boot(path))
                out.push_back(boot_start_text(path, node));
    return out;
}

program_seen look_at_program(const std::string& path) {
    if (path.starts_with(place_prefix))
        return {program_seen::kind::good, 0, false, own_directory_at(path.substr(place_prefix.size()))};
    if (path.starts_with(mounted_prefix))
        return as_answer({.doubt = mount_point_of(path.substr(mounted_prefix.size()))});
    if (path.starts_with(filled_prefix))
        return as_answer({.doubt = about_mount_point(path.substr(filled_prefix.size()))});
    if (path.starts_with(shell_prefix)) return look_for_shell(without_shell_prefix(path));
    if (path == machine_question) return look_at_machine();
    if (path.starts_with(named_prefix)) return look_at_named(path.substr(named_prefix.size()));
    if (path.starts_with(unit_prefix)) return look_at_unit(path.substr(unit_prefix.size()));
    if (path.starts_with(user_prefix)) return look_at_user(path.substr(user_prefix.size()));
    if (path.starts_with(subnet_prefix)) {
        auto seen = look_at_subnets({path.substr(subnet_prefix.size())});
        if (!seen) return unreadable(errno);
        return {seen->front().second ? program_seen::kind::good : program_seen::kind::no_file, 0, false, {}};
    }
    if (auto address = parse_address(path)) {
        auto here = host_addresses();
        // The address of a package goes with its package.
        auto found = std::find_if(here.begin(), here.end(),
                                  [&](const auto& item) { return item.address == *address && !is_of_package(item); });
        if (found == here.end()) return {program_seen::kind::missing, 0, false, {}};
        return {program_seen::kind::good, static_cast<std::int32_t>(found->prefix), false,
                found->label.substr(0, found->label.find(':'))};
    }
    const std::string file = plugin::real_file(path);
    auto writer = guard::other_writer(file);
    auto seen = look_at_file(file, writer.empty());
    seen.writer = without_controls(std::move(writer));
    return seen;
}

std::vector<program_seen> look_at_programs(const std::vector<std::string>& paths) {
    units::timely_systemd systemd;
    std::vector<program_seen> seen;
    seen.reserve(paths.size());
    std::set<std::string> lines;
    for (const auto& path : paths)
        if (path.starts_with(copy_prefix)) lines.insert(path.substr(copy_prefix.size()));
    auto copies = running_copies(lines);
    const auto listeners = node::is_of_a_check(paths) ? std::vector<listener>() : listeners_here();
    auto look = [&](const std::string& path) {
        if (path.starts_with(node::ports_prefix))
            return as_answer({.doubt = ports_answer(path, listeners, family_of_unit)});
        if (path.starts_with(copy_prefix)) return as_answer({.doubt = copies[path.substr(copy_prefix.size())]});
        if (path.starts_with(commands_prefix)) return look_at_commands(path.substr(commands_prefix.size()), systemd);
        if (path.starts_with(lacks_prefix)) return as_answer({.doubt = lack_asked_for(path, systemd)});
        if (!path.starts_with(unit_prefix)) return look_at_program(path);
        return ask_about_unit(path.substr(unit_prefix.size()), systemd);
    };
    for (const auto& path : paths) seen.push_back(look(path));
    return seen;
}

bool program_files::look(std::vector<std::string> paths, handler done) {
    auto seen = std::make_shared<std::vector<program_seen>>();
    return beside_.run([seen, paths = std::move(paths)] { *seen = look_at_programs(paths); },
                       [seen, done = std::move(done)] { done(std::move(*seen)); });
}

}  // namespace mainstay::runtime
