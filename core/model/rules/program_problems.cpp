// What is wrong with the programs, files, disks and addresses that the nodes have looked at.
#include <fmt/core.h>

#include <algorithm>
#include <system_error>

#include "base/limits.hpp"
#include "base/safe_log.hpp"
#include "model/mount_path.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/rules/boot_start.hpp"
#include "model/rules/findings.hpp"
#include "model/rules/root_commands.hpp"
#include "model/rules/service_copies.hpp"
#include "model/rules/shared_units.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/rules/unit_lacks.hpp"
#include "model/serviceguard/translate.hpp"

namespace mainstay {

namespace {

using namespace findings;

std::string wrong_text(const program_seen& seen) {
    switch (seen.what) {
        case program_seen::kind::missing:
            return "is missing";
        case program_seen::kind::no_file:
            return seen.error == ENODATA ? "is empty" : "is not a regular file";
        case program_seen::kind::not_executable:
            return "is not executable";
        case program_seen::kind::no_interpreter:
            return "names an interpreter in its first line that is not there,";
        case program_seen::kind::needs_mksh:
            return "is written for the shell of HP-UX, and mksh is missing";
        case program_seen::kind::foreign_line:
            return "has line " + std::to_string(seen.error) + " that can't work";
        default:
            return std::string("can't be looked at (") + std::generic_category().message(seen.error) + ")";
    }
}

std::string remedy(const program_seen& seen, const named_program& program, const std::vector<std::string>& good) {
    bool one = program.keyword.starts_with("service_") && !program.required;
    switch (seen.what) {
        case program_seen::kind::missing:
            if (program.goes) return ", and this change has to call it with stop; put it back until then";
            if (program.keyword == plugin_keyword && !good.empty())
                return "; copy it from " + good.front() +
                       ". A plugin of your own lies in /usr/local/lib/mainstay/plugins";
            if (program.keyword == "fs_name") return ": the package could not start there";
            if (program.keyword == "fs_type") return "; install the tools of that file system there";
            if (program.keyword == "fs_directory") return "; mkdir -p " + program.path + " there";
            if (program.data && program.path.starts_with("/dev/")) return "";
            if (program.of_system)
                return "; install the LVM tools there (lvm2), or name the vgchange to use in vgchange_cmd";
            if (good.empty() && program.path.starts_with(serviceguard::conf_directory))
                return "; put it there. That is $SGCONF here: if you have these files in /usr/local/cmcluster/conf or "
                       "/opt/cmcluster/conf, make /etc/cmcluster a link to it";
            return (good.empty() ? "; put it there" : "; copy it there from " + good.front()) +
                   (one ? ", unless a script or resource of the package brings it" : "");
        case program_seen::kind::no_file:
            return "; a program or a script is expected";
        case program_seen::kind::not_executable:
            return "; chmod 755 it there, on a file system that is not mounted noexec";
        case program_seen::kind::no_interpreter:
            return "; sed -n 1l " + program.path + " shows it: \\r at its end is a line end of Windows";
        case program_seen::kind::needs_mksh:
            return "; install the package mksh there";
        case program_seen::kind::foreign_line:
            return ": " + seen.digest;
        default:
            return "";
    }
}

void judge_address(const named_program& item, const program_looks& looks, problems& found) {
    const auto& node = item.nodes.front();
    const auto* seen = seen_on(looks, node, item);
    if (seen == nullptr || seen->what == program_seen::kind::good) return;
    auto text = "no interface of " + node + " has the address " + item.path +
                " as its own: the others would not reach it there; give it the address first, or mend the line";
    report(found, item, item.required, std::move(text));
}

// The status and its alarms name a link by its interface. A wrong name would send somebody to the wrong cable.
void judge_interface(const cluster_config& cluster, const named_program& item, const program_looks& looks,
                     problems& found) {
    const auto& node = item.nodes.front();
    const auto* configured = node_named(cluster, node);
    const auto* seen = seen_on(looks, node, item);
    if (configured == nullptr || seen == nullptr || seen->digest.empty()) return;
    auto is_it = [&item](const std::string& written) { return written.substr(0, written.find('/')) == item.path; };
    for (const auto& interface : configured->interfaces) {
        const auto written = std::find_if(interface.heartbeat_ip.begin(), interface.heartbeat_ip.end(), is_it);
        if (written == interface.heartbeat_ip.end()) continue;
        if (interface.name.substr(0, interface.name.find(':')) != seen->digest)
            checking::add_warning(found, item.where, "network_interface",
                                  node + " has " + item.path + " on " + seen->digest + ", and not on " +
                                      interface.name + ". The status would name the wrong cable");
        if (const auto real = item.path + '/' + std::to_string(seen->error);
            seen->error != 0 && *written != item.path && *written != real)
            checking::add_warning(found, item.where, "heartbeat_ip",
                                  fmt::format("{} has {} on {}, and not {}. The cluster takes its subnets from this "
                                              "line, so write the real prefix",
                                              node, real, seen->digest, *written));
    }
}

void judge_place(const named_program& item, const program_looks& looks, problems& found) {
    nodes_by_text touched;
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && !seen->digest.empty())
            touched[seen->digest].push_back(node);
    for (const auto& [directory, nodes] : touched)
        report(found, item, item.required,
               item.path.substr(place_prefix.size()) + " leads to " + directory + " on " + listed(nodes) +
                   ", which has the node's own files: choose another place (namei shows the links)");
}

void judge_disk(const named_program& item, const program_looks& looks, problems& found) {
    for (const auto& node : item.nodes) {
        const auto* seen = seen_on(looks, node, item);
        if (seen == nullptr || seen->digest.empty()) continue;
        const bool is_new = std::count(item.new_on.begin(), item.new_on.end(), node) > 0;
        auto disk = item.path.substr(mounted_prefix.size());
        if (seen->digest == disk_in_fstab)
            report(found, item, is_new, fstab_text(disk, node) + ". If that is another disk, write UUID=...");
        else if (is_new)
            report(found, item, true,
                   disk.append(" is mounted on ").append(seen->digest).append(" on ").append(node) +=
                   ", and a second mount would destroy its data; unmount it there. If that is another disk, write "
                   "UUID=...");
    }
}

void judge_new_mount_point(const named_program& item, const program_looks& looks, problems& found) {
    std::vector<std::string> at_once;
    std::vector<std::string> at_start;
    nodes_by_text linked;
    for (const auto& node : item.nodes) {
        const auto* seen = seen_on(looks, node, item);
        if (seen == nullptr || seen->what != program_seen::kind::good || seen->digest.empty()) continue;
        const bool is_active = std::count(item.active_on.begin(), item.active_on.end(), node) > 0;
        (seen->digest.starts_with('/') ? linked[seen->digest] : is_active ? at_once : at_start).push_back(node);
    }
    for (const auto& [real, nodes] : linked)
        report(found, item, false,
               item.path.substr(filled_prefix.size()) + " leads to " + real + " on " + listed(nodes) +
                   ". Write that path, or Mainstay can't notice another package with the same mount point");
    const auto head = item.path.substr(filled_prefix.size()) + " is not empty on ";
    if (!at_once.empty())
        report(found, item, true,
               head + listed(at_once) +
                   ", and the mount would hide its files from the running package: halt the package for this change, "
                   "or empty the directory");
    else if (!at_start.empty())
        report(found, item, false,
               head + listed(at_start) + ". A start of package " + item.package +
                   " hides these files, so a package that uses them would fail: move them away first");
}

void judge_subnet(const named_program& item, const program_looks& looks, problems& found) {
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->what == program_seen::kind::no_file)
            report(found, item, true,
                   "subnet " + item.path.substr(subnet_prefix.size()) + " is down on " + node + ", so package " +
                       item.package +
                       " would fail there: give the node a working interface with an address in that subnet first");
}

void judge_user(const named_program& item, const program_looks& looks, problems& found) {
    nodes_by_text wrong;
    nodes_by_text ids;
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item))
            (seen->what == program_seen::kind::good ? ids : wrong)[seen->digest].push_back(node);
    for (const auto& [why, nodes] : wrong) {
        if (!why.empty())
            report(found, item, item.required, why + " on " + listed(nodes) + ", so the service can't start there");
        if (item.path == user_prefix)
            report(found, item, item.required, "this keyword needs a newer Mainstay on " + listed(nodes));
    }
    if (ids.size() < 2) return;
    auto text = "user " + item.path.substr(user_prefix.size()) + " has different ids";
    for (const auto& [id, nodes] : ids) text += ", " + id + " on " + listed(nodes);
    report(found, item, false, text + ": files on a shared disk would belong to somebody else after a failover");
}

// A log or a key does not run, so another writer is only a warning. Devices may be anybody's, except serial ports.
void judge_writers_of_data(const named_program& item, const program_looks& looks, problems& found) {
    // Elsewhere a user could put a pipe in the file's place, and so avoid the warning.
    const bool is_device = lies_in(plain_path(item.path), "/dev") && !lies_in(plain_path(item.path), "/dev/shm");
    const bool is_port =
        is_device && item.path != "/dev/null" && (item.keyword == "heartbeat_param" || item.keyword == "stonith_param");
    nodes_by_text writers;
    for (const auto& node : item.nodes) {
        const auto* seen = seen_on(looks, node, item);
        if (seen == nullptr || (seen->what == program_seen::kind::no_file && is_device && !is_port)) continue;
        if (!seen->writer.empty()) writers[seen->writer].push_back(node);
    }
    std::string remedy = is_port ? ", and so put it out of service; give the port mode 0600 with a udev rule "
                                   "(see heartbeat-serial in plugins.md)"
                                 : "; use a file and directories that only root can write (namei -l shows them)";
    if (item.keyword == log_keyword && item.path.substr(0, item.path.rfind('/')) != "/var/log/mainstay")
        remedy +=
            ". While a user may change the directory, the output goes to /var/log/mainstay/" + safe_log_name(item.path);
    for (const auto& [who, nodes] : writers)
        checking::add_warning(
            found, item.where, item.keyword,
            (who + (is_port ? " may use " : " may change ")).append(item.path).append(" on ").append(listed(nodes)) +=
            remedy);
}

// Root appends to a log and shortens it, which would ruin a file of the system.
void judge_log(const named_program& item, const program_looks& looks, problems& found) {
    auto path = plain_path(item.path);
    for (const char* folder : {"/etc", "/boot", "/bin", "/sbin", "/lib", "/usr/bin", "/usr/sbin", "/usr/lib",
                               "/root/.ssh", "/run/mainstay", "/var/run/mainstay"})
        if (!item.in_force && lies_below(path, folder) && !lies_below(path, std::string(serviceguard::conf_directory)))
            return checking::add_error(found, item.where, item.keyword,
                                       std::string(folder) + " has this node's own files",
                                       "a file elsewhere, such as in /var/log");
    // The Debian package makes the second directory a link to the first.
    for (const char* own : {"/var/log/mainstay/mainstayd.log", "/var/lib/cmcluster/log/mainstayd.log"})
        if (path.starts_with(own))
            return report(found, item, !item.in_force,
                          item.path + " is the log of this node's service; name another file");
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->error == EISDIR)
            report(found, item, !item.in_force, item.path + " is a directory on " + node + "; name a file in it");
    judge_writers_of_data(item, looks, found);
}

void judge_logs_in_programs(const std::vector<named_program>& programs, problems& found) {
    std::map<std::string, bool> paths;  // true if it is new
    for (const auto& item : programs)
        if (item.keyword != log_keyword && (!item.data || item.code)) paths[plain_path(item.path)] |= !item.in_force;
    for (const auto& item : programs)
        if (item.keyword == log_keyword && paths.contains(plain_path(item.path)))
            report(found, item, !item.in_force || paths.at(plain_path(item.path)),
                   item.path + " is a program that the cluster runs; the log would ruin it");
}

// The nodes, by what they have found at the path of one program.
struct sorted_nodes {
    std::map<std::tuple<program_seen::kind, std::int32_t, bytes>, std::vector<std::string>> wrong;
    std::vector<std::pair<bytes, std::vector<std::string>>> versions;  // in the order of the nodes
    std::vector<std::string> good;
    std::vector<std::string> at_boot;
    nodes_by_text writers;
};

sorted_nodes sort_nodes(const named_program& program, const program_looks& looks) {
    sorted_nodes out;
    auto& [wrong, versions, good, at_boot, writers] = out;
    for (const auto& node : program.nodes) {
        const auto* seen = seen_on(looks, node, program);
        if (seen == nullptr) continue;
        const auto& file = *seen;
        if (program.data && file.what != program_seen::kind::missing) {
            good.push_back(node);
            if (program.code && !file.writer.empty()) writers[file.writer].push_back(node);
            continue;
        }
        // An unreadable file is only a warning, and its owner can make it so.
        if (file.what == program_seen::kind::unreadable && !file.writer.empty()) writers[file.writer].push_back(node);
        if (file.what != program_seen::kind::good &&
            !(program.own_path && file.what == program_seen::kind::no_interpreter)) {
            wrong[{file.what, file.error, file.what == program_seen::kind::foreign_line ? file.digest : ""}].push_back(
                node);
            continue;
        }
        good.push_back(node);
        if (file.at_boot) at_boot.push_back(node);
        if (!file.writer.empty()) writers[file.writer].push_back(node);
        // Binaries of a distribution differ between its releases, and rightly so.
        if (file.digest.empty() || program.of_system || (!program.required && !file.script)) continue;
        auto same = std::find_if(versions.begin(), versions.end(),
                                 [&file](const auto& version) { return version.first == file.digest; });
        if (same == versions.end()) same = versions.insert(versions.end(), {file.digest, {}});
        same->second.push_back(node);
    }
    if (program.by_user) writers.clear();
    return out;
}

void judge(const named_program& program, const program_looks& looks, problems& found) {
    if (program.path.starts_with(unit_prefix)) return judge_unit(program, looks, found);
    if (program.path.starts_with(lacks_prefix)) return judge_lacks(program, looks, found);
    if (program.path.starts_with(shell_prefix)) return judge_shell_need(program, looks, found);
    if (program.path.starts_with(copy_prefix)) return judge_copies(program, looks, found);
    if (is_about_root_commands(program.path)) return judge_root_commands(program, looks, found);
    if (program.path.starts_with(place_prefix)) return judge_place(program, looks, found);
    if (program.path.starts_with(mounted_prefix)) return judge_disk(program, looks, found);
    if (program.path.starts_with(filled_prefix)) return judge_new_mount_point(program, looks, found);
    if (program.path.starts_with(subnet_prefix)) return judge_subnet(program, looks, found);
    if (program.path.starts_with(user_prefix)) return judge_user(program, looks, found);
    if (program.keyword == heartbeat_address) return judge_address(program, looks, found);
    if (program.keyword == log_keyword) return judge_log(program, looks, found);
    if (program.data && !program.code && program.package.empty()) judge_writers_of_data(program, looks, found);
    const auto [wrong, versions, good, at_boot, writers] = sort_nodes(program, looks);
    for (const auto& [how, nodes] : wrong) {
        program_seen seen{.what = std::get<0>(how), .error = std::get<1>(how), .digest = std::get<2>(how)};
        auto text = program.path + ' ' + wrong_text(seen) + " on " + listed(nodes);
        // Root would follow that user's link, and might open the key to everybody.
        auto is_a_users = [&](const std::string& node) { return !seen_on(looks, node, program)->writer.empty(); };
        text += std::any_of(nodes.begin(), nodes.end(), is_a_users) && !program.path.starts_with("/dev/")
                    ? "; a user may change that path, and may have put a link there (namei -l shows it). So repair it "
                      "as that user, not as root"
                    : remedy(seen, program, good);
        bool on_no_node = program.alone && nodes.size() == program.nodes.size();
        report(found, program, (program.required || on_no_node) && seen.what != program_seen::kind::unreadable,
               std::move(text));
    }
    if (!at_boot.empty())
        checking::add_warning(found, program.where, program.keyword, boot_start_text(program.path, listed(at_boot)));
    for (const auto& [who, nodes] : writers) {
        auto text = program.path + " runs as root, and " + who + " may change it on " + listed(nodes) +
                    "; replace it by a copy that root has made, in directories that only root may write (namei -l " +
                    program.path + " shows them)";
        if (who.starts_with("a pev_ value"))
            text = program.path + " runs as root, and " + who + " hides what it starts on " + listed(nodes) +
                   "; write the value itself into that line";
        if (program.keyword.starts_with("service_")) text += ", or run it as that user: service_user USER";
        report(found, program, !program.in_force, std::move(text));
    }
    if (versions.size() < 2) return;
    std::string text = program.path + " is not the same on all nodes:";
    for (std::size_t i = 0; i < versions.size(); ++i)
        text += (i == 0 ? " one on " : ", another on ") + listed(versions[i].second);
    checking::add_warning(found, program.where, program.keyword, text + "; copy the right one to the others");
}

// The configuration shows only names. But a node knows that UUID=... and /dev/disk/by-id/... are one disk.
void judge_shared_devices(const configuration& config, const std::vector<named_program>& programs,
                          const program_looks& looks, problems& found) {
    std::map<std::pair<std::string, bytes>, const named_program*> owners;  // by node and device number
    for (const auto& item : programs) {
        if (item.keyword != "fs_name") continue;
        const auto& mounts = find_package(config, item.package)->filesystems;
        auto is_it = [&](const auto& one) { return device_path(one.name) == item.path && checking::is_local(one); };
        if (std::none_of(mounts.begin(), mounts.end(), is_it)) continue;
        for (const auto& [node, look] : looks) {
            auto seen = look.seen.find(item.path);
            if (seen == look.seen.end() || seen->second.what == program_seen::kind::good) continue;
            if (seen->second.digest.empty() || std::count(item.nodes.begin(), item.nodes.end(), node) == 0) continue;
            const auto& other = *owners.try_emplace({node, seen->second.digest}, &item).first->second;
            if (other.package == item.package || other.path == item.path) continue;
            auto text = item.path + " and " + other.path + " of package " + other.package + " are one device on " +
                        node + ": on two nodes at once its data would be destroyed. Give it to one package only";
            // An error that is in force already must not block the change that mends another one.
            report(found, item, !item.in_force || !other.in_force, std::move(text));
            break;
        }
    }
}

// programs_of() has left out the files on the package's own mounts, and on those of the packages that it needs.
void judge_foreign_mounts(const configuration& config, const named_program& item, problems& found) {
    if (item.package.empty() || item.keyword.starts_with("fs_") || item.keyword == plugin_keyword) return;
    if (item.keyword == log_keyword) return;  // such a log is written elsewhere
    for (const auto& other : config.packages)
        for (const auto& mount : other.filesystems)
            if (lies_below(item.path, mount.directory) &&
                std::any_of(item.nodes.begin(), item.nodes.end(),
                            [&other](const auto& node) { return other.may_run_on(node); }))
                return report(found, item, false,
                              item.path + " lies in " + mount.directory + " of package " + other.name +
                                  ", whose start or halt on the same node can fail package " + item.package +
                                  "; move the file, or depend on that package (dependency_location same_node)");
}

}  // namespace

std::string fstab_text(const std::string& disk, const std::string& node) {
    return disk + " is in /etc/fstab on " + node +
           ". Even with noauto, systemd may mount it there, and a second mount would destroy its data. Take that line "
           "out, then run systemctl daemon-reload";
}

problems judge_programs(const configuration& config, const std::vector<named_program>& programs,
                        const program_looks& looks) {
    problems found;
    for (const auto& node : config.cluster.nodes) {
        auto look = looks.find(node.name);
        bool asked = std::any_of(programs.begin(), programs.end(), [&node](const auto& item) {
            return item.keyword != heartbeat_address && item.keyword != plugin_keyword &&
                   item.path != machine_question && std::ranges::contains(item.nodes, node.name);
        });
        if (!asked || look == looks.end() || look->second.silence.empty()) continue;
        const bool gets_unit = std::any_of(programs.begin(), programs.end(), [&node](const auto& item) {
            return item.path.starts_with(unit_prefix) && !item.of_init_script &&
                   std::count(item.new_on.begin(), item.new_on.end(), node.name) > 0;
        });
        checking::add_warning(
            found, node.where, "node_name",
            "could not look at the programs of packages on " + node.name + ": " + look->second.silence +
                (gets_unit ? ". If a new unit is enabled there, it runs twice after the next boot of that node" : ""));
    }
    for (const auto& program : programs) judge(program, looks, found);
    for (const auto& program : programs)
        if (program.keyword == heartbeat_address) judge_interface(config.cluster, program, looks, found);
    for (const auto& program : programs) judge_foreign_mounts(config, program, found);
    judge_logs_in_programs(programs, found);
    judge_shared_units(config, programs, looks, found);
    judge_shared_devices(config, programs, looks, found);
    if (found.size() > limits::problems) {
        auto more = found.size() - limits::problems;
        std::stable_partition(found.begin(), found.end(),
                              [](const problem& item) { return item.severity == problem::level::error; });
        found.resize(limits::problems);
        checking::add_warning(found, {}, "", std::to_string(more) + " more problems of programs are not shown");
    }
    return found;
}

}  // namespace mainstay
