#include "runtime/stray_parts.hpp"

#include <fmt/core.h>
#include <net/if.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <vector>

#include "base/disk_words.hpp"
#include "base/unit_name.hpp"
#include "guard/own_path.hpp"
#include "guard/writers.hpp"
#include "machine/mount_line.hpp"
#include "model/mount_path.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/rules/programs.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/rules/unit_lacks.hpp"
#include "model/serviceguard/translate.hpp"
#include "runtime/host_addresses.hpp"
#include "runtime/plugin/loader.hpp"
#include "runtime/program_files.hpp"
#include "units/rights.hpp"

namespace mainstay::runtime {

namespace {

// Empty when it is no device. Nothing outside of /dev is touched: it may lie on a server that does not answer.
std::string number_of(const std::string& name) {
    auto path = device_path(name);
    struct stat info{};
    if (!path.starts_with("/dev/") || ::stat(path.c_str(), &info) != 0 || !S_ISBLK(info.st_mode)) return {};
    return std::to_string(major(info.st_rdev)) + ':' + std::to_string(minor(info.st_rdev));
}

bool is_in_fstab(const std::string& number) {
    std::ifstream table("/etc/fstab");
    for (std::string line; !number.empty() && std::getline(table, line);) {
        std::erase(line, '"');
        if (std::string source; std::istringstream(line) >> source && number_of(source) == number) return true;
    }
    return false;
}

// Those that come before its resources: they may bring a unit.
bool has_scripts(const configuration& config, const std::string& package) {
    return std::any_of(config.packages.begin(), config.packages.end(), [&package](const auto& item) {
        return item.name == package && !item.external_pre_scripts.empty();
    });
}

// The link may lead into a file system that the package mounts.
bool is_behind_a_link(std::filesystem::path path) {
    std::error_code none;
    for (; path.has_relative_path(); path = path.parent_path())
        if (std::filesystem::is_symlink(path, none) && path != "/bin" && path != "/sbin" &&
            path != serviceguard::conf_directory)
            return true;
    return false;
}

// True for a file, and for a link that leads nowhere.
bool is_no_directory(const std::string& path) {
    using std::filesystem::file_type;
    std::error_code none;
    const auto type = std::filesystem::status(path, none).type();
    return type == file_type::regular || (type == file_type::not_found && std::filesystem::is_symlink(path, none));
}

// The directory of a bind mount, or an image. Empty if the source is something else, or may come with another mount.
std::string local_source_of(const configuration& config, const package_config& package, const filesystem_config& item) {
    auto path = plain_path(item.name);
    if (!item.name.starts_with('/') || item.name.starts_with("//") || !item.server.empty() || lies_in(path, "/dev") ||
        !package.dependencies.empty() || is_behind_a_link(path))
        return {};
    for (const auto& other : config.packages)
        for (const auto& mount : other.filesystems)
            if (const auto above = plain_path(mount.directory); path == above || lies_in(path, above)) return {};
    return path;
}

// The other package in whose file system that directory lies, if `package` does not wait for it. Else empty.
std::string package_around(const configuration& config, const package_config& package, const std::string& directory) {
    std::string name;
    for (const auto& other : config.packages)
        for (const auto& mount : other.filesystems) {
            const auto above = plain_path(mount.directory);
            if (above == directory || !lies_in(directory, above)) continue;
            if (&other == &package || !package.dependencies.empty()) return {};
            name = other.name;
        }
    return name;
}

constexpr const char* another_mount = "another file system is mounted on ";

// `device` is mounted on the item's directory. False if that may be the item itself, which a start takes over.
bool is_another_mount(const filesystem_config& item, const std::string& source, const std::string& device) {
    std::error_code unknown;
    if (item.type == "tmpfs") return true;
    if (std::filesystem::is_directory(source, unknown))
        return !std::filesystem::equivalent(source, item.directory, unknown) && !unknown;
    const auto own = number_of(item.name);
    return !own.empty() && own != device;
}

// The start of a unit writes a file there, and may need a reload of systemd. systemd refuses that below 16 MiB.
bool is_run_too_full() {
    constexpr std::uint64_t for_a_reload = 16U << 20U;
    struct statvfs room{};
    return ::statvfs("/run", &room) == 0 && ((room.f_blocks > 0 && room.f_bfree * room.f_bsize < for_a_reload) ||
                                             (room.f_files > 0 && room.f_ffree == 0));
}

std::string against_address(const package_config& package, const std::string& subnet, const std::string& interface,
                            const std::vector<host_address>& here) {
    if (!interface.empty())
        return ::if_nametoindex(interface.c_str()) == 0 && errno == ENODEV ? interface + " does not exist" : "";
    const auto parsed = parse_subnet(subnet);
    if (!parsed || here.empty()) return {};
    const auto network = to_string(network_of(*parsed));
    auto is_it = [&network](const auto& item) { return item.subnet == network; };
    auto is_on_it = [&parsed](const auto& item) { return contains(*parsed, item.address); };
    const auto& monitored = package.monitored_subnets;
    if (std::any_of(monitored.begin(), monitored.end(), is_it) || std::any_of(here.begin(), here.end(), is_on_it))
        return {};
    return "the node has no address in " + network;
}

}  // namespace

mounted_devices read_mounted_devices(const std::string& mountinfo) {
    mounted_devices out;
    std::ifstream in(mountinfo);
    std::array<char, 8192> line{};
    while (in.get(line.data(), line.size())) {
        in.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
        const auto item = machine::read_mountinfo_line(line.data());
        // btrfs has a number of its own, which is not that of its disk. In a line that was cut, /dev/sda1 may be the
        // rest of /dev/sda12.
        const bool by_source = item.type == "btrfs" && !item.options.empty();
        out[by_source ? number_of(item.source) : item.device] = item.directory;
    }
    out.erase("");
    return out;
}

std::string mount_point_of(const std::string& device) {
    const auto number = number_of(device);
    if (number.empty()) return {};
    return is_in_fstab(number) ? std::string(disk_in_fstab) : read_mounted_devices()[number];
}

std::vector<std::string> disks_in_fstab(const configuration& config, const std::string& node) {
    std::vector<std::string> out;
    for (const auto& package : config.packages)
        for (const auto& item : package.filesystems)
            if (!package.everywhere() && package.may_run_on(node) && checking::has_whole_disk(item) &&
                is_in_fstab(number_of(item.name)))
                out.push_back(fstab_text(item.name, node));
    return out;
}

std::map<std::string, std::string> stray_parts(const configuration& config, const std::set<std::string>& begun,
                                               const std::vector<host_address>& addresses,
                                               const mounted_devices& mounted) {
    std::map<std::string, std::string> found;
    for (const auto& package : config.packages) {
        if (package.everywhere() || begun.contains(package.name)) continue;
        for (const auto& item : relocatable_addresses(config.cluster, package)) {
            auto wanted = parse_address(item.address);
            auto here = std::find_if(addresses.begin(), addresses.end(), [&](const auto& each) {
                return wanted && each.address == *wanted && !is_of_package(each) && !each.is_hidden;
            });
            if (here != addresses.end()) found[package.name] = item.address + ", on " + here->label;
        }
        for (const auto& item : package.filesystems)
            if (auto where = mounted.find(number_of(item.name));
                where != mounted.end() && checking::has_whole_disk(item))
                found[package.name] = item.name + std::string(stray_mount) + where->second;
    }
    return found;
}

namespace {

// The machine's own address in that subnet has gone to another interface. A look makes relocatable-ip follow it.
bool is_left_behind(const host_address& item, const std::vector<host_address>& all) {
    if (!is_of_package(item)) return false;
    auto interface_of = [](const host_address& one) { return one.label.substr(0, one.label.find(':')); };
    bool is_elsewhere = false;
    for (const auto& own : all) {
        if (is_of_package(own) || !contains(ip_subnet{item.address, item.prefix}, own.address)) continue;
        if (interface_of(own) == interface_of(item)) return false;
        is_elsewhere = true;
    }
    return is_elsewhere;
}

}  // namespace

std::vector<std::string> lost_addresses(const configuration& config, const std::set<std::string>& running,
                                        const std::vector<host_address>& addresses) {
    std::set<ip_address> here;
    for (const auto& item : addresses)
        if (!is_left_behind(item, addresses)) here.insert(item.address);
    std::vector<std::string> lost;
    for (const auto& package : config.packages)
        for (const auto& item : relocatable_addresses(config.cluster, package)) {
            auto wanted = parse_address(item.address);
            if (running.contains(package.name) && wanted && !here.contains(*wanted))
                lost.push_back(package.name + '/' + item.part_name);
        }
    return lost;
}

std::map<std::string, std::string> missing_programs(const configuration& config, const std::string& node,
                                                    const std::map<std::string, std::string>& former,
                                                    const std::set<std::string>& only) {
    std::map<std::string, std::string> found;
    std::map<std::string, std::string> lacks_for_stop;
    std::map<std::string, std::vector<named_program>> by_package;
    units::timely_systemd systemd;
    auto settings_of = [&systemd](const std::string& unit) { return systemd.settings_of(unit); };
    for (auto& item : programs_of(config)) {
        bool here = std::ranges::contains(item.nodes, node);
        bool runs = item.required || item.keyword.starts_with("service_") || item.keyword.starts_with("fs_");
        if (!here || !runs || (!only.empty() && !only.contains(item.package))) continue;
        if (item.path.starts_with(unit_prefix)) {
            if (is_run_too_full())
                found[item.package] = "/run is too full on " + node + ": systemd needs 16 MiB there to load a unit";
            if (!has_scripts(config, item.package) && look_at_program(item.path).what != program_seen::kind::good)
                found[item.package] =
                    item.path.substr(unit_prefix.size()) + " is missing or masked on " + node + ", or its program is";
            if (auto wrong = units::against_starting(item.path.substr(unit_prefix.size()), settings_of); !wrong.empty())
                found.emplace(item.package, wrong.append(" on ").append(node));
            auto question = question_for_lacks(config, item);
            const auto lack = question.empty() ? "" : lack_asked_for(question, systemd);
            if (!lack.empty()) found.emplace(item.package, lack_text(lack, node));
            if (lack.contains(for_unit_stop)) lacks_for_stop.emplace(item.package, lack);
            if (systemd.is_silent() && former.contains(item.package)) found.insert(*former.find(item.package));
            continue;
        }
        item.alone = item.needed && !is_behind_a_link(without_shell_prefix(item.path));
        item.nodes = {node};
        by_package[item.package].push_back(std::move(item));
    }
    for (const auto& [package, programs] : by_package) {
        program_looks looks;
        for (const auto& item : programs) looks[node].seen[item.path] = look_at_program(item.path);
        for (const auto& wrong : judge_programs(config, programs, looks)) {
            if (wrong.severity != problem::level::error) continue;
            found.emplace(package, wrong.message);
            // A package has one finding. No other may hide that its halt would fail.
            const auto& keyword = wrong.keyword;
            if (keyword != "halt_script" && keyword != "resource_param" && !keyword.starts_with("external_")) continue;
            found[package] = wrong.message;
            break;
        }
    }
    // The other finding stays at the end, because the plan reads there whether a start is sure to fail.
    for (const auto& [package, lack] : lacks_for_stop)
        if (auto& text = found[package]; !text.contains(for_unit_stop)) text.insert(0, lack + ", and: ");
    return found;
}

std::map<std::string, std::string> addresses_bound_to_fail(const configuration& config, const std::string& node,
                                                           const std::vector<host_address>& here) {
    std::map<std::string, std::string> found;
    for (const auto& package : config.packages) {
        if (!package.may_run_on(node)) continue;
        for (const auto& own : here) {
            if (!own.is_hidden) continue;
            for (const auto& item : relocatable_addresses(config.cluster, package))
                if (parse_address(item.address) == own.address)
                    found.emplace(package.name,
                                  fmt::format("{} has {} by itself, on {}", node, item.address, own.label));
        }
        // A script or a needed package may make the interface.
        if (!package.external_pre_scripts.empty() || !package.dependencies.empty()) continue;
        auto look = [&](const std::string& address, const std::string& subnet, const std::string& interface) {
            if (const auto why = against_address(package, subnet, interface, here); !why.empty())
                found.emplace(package.name, fmt::format("{} has no interface on {}: {}", address, node, why));
        };
        for (const auto& item : package.addresses) look(item.address, item.subnet, {});
        for (const auto& item : package.resources) {
            if (address_of(item).empty()) break;  // any other resource may make the interface too
            look(address_of(item), subnet_named_by(item), interface_named_for(item, node));
        }
    }
    return found;
}

std::map<std::string, std::string> mounts_bound_to_fail(const configuration& config, const std::string& node,
                                                        const std::set<std::string>& begun) {
    // Packages that exclude each other may share a directory.
    std::multiset<std::string> directories;
    for (const auto& package : config.packages)
        for (const auto& item : package.filesystems) directories.insert(plain_path(item.directory));
    if (directories.empty()) return {};
    std::map<std::string, std::string> device_at;
    for (const auto& [device, directory] : read_mounted_devices()) device_at[directory] = device;
    std::map<std::string, std::string> found;
    for (const auto& package : config.packages) {
        if (begun.contains(package.name) || !package.may_run_on(node) || !package.external_pre_scripts.empty())
            continue;
        for (const auto& item : package.filesystems) {
            const auto directory = plain_path(item.directory);
            const auto source = local_source_of(config, package, item);
            if (!source.empty() && ::access(source.c_str(), F_OK) != 0 && errno == ENOENT)
                (found[package.name] = source).append(" is missing on ") += node;
            if (const auto outer = package_around(config, package, directory);
                !outer.empty() && ::access(directory.c_str(), F_OK) != 0 && errno == ENOENT)
                found[package.name] =
                    fmt::format("{} is missing on {}, or a mount of package {} hides it", directory, node, outer);
            // An earlier mount may bring the directory, or what a link there leads to.
            if (&item == &package.filesystems.front() && package.dependencies.empty() && is_no_directory(directory))
                (found[package.name] = directory).append(" is no directory on ") += node;
            // A package with dependencies may exclude the one that uses the directory behind a link.
            const auto mounted = device_at.find(package.dependencies.empty() ? guard::real_path(directory) : directory);
            if (mounted == device_at.end() || directories.count(directory) > 1) continue;
            if (is_another_mount(item, source, mounted->second))
                (found[package.name] = another_mount).append(directory).append(" on ") += node;
        }
    }
    return found;
}

bool forget_own_mounts(std::map<std::string, std::string>& found, const std::set<std::string>& begun) {
    auto may_be_own = [&begun](const auto& item) {
        return begun.contains(item.first) && item.second.starts_with(another_mount);
    };
    return std::erase_if(found, may_be_own) > 0;
}

std::map<std::string, std::string> missing_plugins(const configuration& config, const std::string& node,
                                                   const std::string& plugin_dir, const load_troubles& tried) {
    std::map<std::string, std::string> found;
    const bool has_local = !plugin::local_directory_of(plugin_dir).empty();
    for (auto& item : plugins_of(config, plugin_dir)) {
        if (!std::ranges::contains(item.nodes, node)) continue;
        item.path = plugin::real_file(item.path);
        if (auto who = guard::other_writer_of_file(item.path); !who.empty())
            found[item.package] = who.append(" may change the plugin ").append(item.path).append(" on ").append(node) +=
                ", so it is not loaded";
        else if (::access(item.path.c_str(), F_OK) != 0 && errno == ENOENT)
            found[item.package] =
                "the plugin " + item.path + " is missing on " + node + (has_local ? ", also below /usr/local" : "");
        else if (auto why = plugin::file_problem(item.path); !why.empty())
            found[item.package] = fmt::format("the plugin {} on {} {}", item.path, node, why);
        else if (auto bad = tried.of_files.find(item.path); bad != tried.of_files.end())
            found[item.package] = fmt::format("the plugin {} on {} does not load ({})", item.path, node, bad->second);
        else if (!tried.of_host.empty())
            found[item.package] = fmt::format("the plugin {} can't be run: {}", item.path, tried.of_host);
    }
    // A package without plugins could not come here after a failure, because this node can't fence.
    for (const auto& package : config.packages)
        if (!tried.of_host.empty() && package.may_run_on(node)) found.try_emplace(package.name, tried.of_host);
    return found;
}

}  // namespace mainstay::runtime
