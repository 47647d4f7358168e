#include "model/rules/programs.hpp"

#include <algorithm>
#include <set>
#include <system_error>

#include "base/command_line.hpp"
#include "base/limits.hpp"
#include "base/unit_name.hpp"
#include "model/mount_path.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/rules/check.hpp"
#include "model/rules/shared_units.hpp"
#include "model/serviceguard/translate.hpp"
#include "model/syntax/lexer.hpp"
#include "model/syntax/print.hpp"

namespace mainstay {

namespace {

using checking::position;

constexpr const char* heartbeat_address = "heartbeat_ip";
constexpr const char* plugin_keyword = "package_name";  // its addresses and disks need plugins too
constexpr const char* log_keyword = "script_log_file";

bool lies_below(const std::string& path, const std::string& folder) {
    return !folder.empty() && path.starts_with(folder) &&
           (folder.back() == '/' || path.size() == folder.size() || path[folder.size()] == '/');
}

bool is_mounted_by_a_package(const configuration& config, const std::string& path) {
    for (const auto& package : config.packages)
        for (const auto& item : package.filesystems)
            if (lies_below(path, item.directory)) return true;
    return false;
}

class collector {
public:
    explicit collector(const configuration& config) : config_(config) {}

    void collect(const package_config& package) {
        package_ = &package;
        nodes_ = package.nodes;
        if (nodes_.empty())
            for (const auto& node : config_.cluster.nodes) nodes_.push_back(node.name);
        seen_.clear();
        auto script = [&](const std::string& path, std::string_view keyword, const std::string& key) {
            add(path, keyword, position(package.lines, key, package.where), true);
        };
        for (const auto& item : external_scripts_of(package)) script(item.name, to_string(item.kind), name_of(item));
        script(package.run_script, "run_script", "run_script");
        script(package.halt_script, "halt_script", "halt_script");
        if (!package.volume_groups.empty())
            for (const auto& path : volume_group_tools(package)) tool(path, package.volume_groups.front().where);
        for (const auto& item : package.filesystems) {
            device(package, item);
            mount_point(item);
        }
        for (const auto& item : package.resources) {
            if (item.plugin == "systemd-unit") unit(item);
            if (item.plugin != "init-script") continue;
            auto where = item.where;
            auto path = init_script_of(item, where);
            add(path, "resource_param", where, true);
        }
        for (const auto& item : package.services) service(package, item);
        add(package.script_log_file, log_keyword, position(package.lines, log_keyword, package.where), false);
    }

    std::vector<named_program> take() { return std::move(out_); }

private:
    void service(const package_config& package, const service_config& item) {
        bool no_scripts = package.run_script.empty() && external_scripts_of(package).empty();
        bool bare = no_scripts && package.resources.empty() && package.filesystems.empty();
        auto command = [&](const std::string& text, const char* keyword) {
            auto file = [&](const std::string& path, bool executable, bool needed) {
                auto before = out_.size();
                add(path, keyword, position(item.lines, keyword, item.where), false);
                if (out_.size() == before) return;
                out_.back().data = out_.back().code = !executable;
                out_.back().alone = bare && needed;
                // No script brings a file in $SGCONF: every node has its own copy of those.
                bool is_local = (no_scripts && package.resources.empty() && package.dependencies.empty()) ||
                                lies_below(path, std::string(serviceguard::conf_directory));
                out_.back().needed = needed && is_local && std::string_view(keyword) != "service_check_cmd";
            };
            auto files = files_run_by(text);
            file(files.program, true, true);
            file(files.script, false, true);
            for (const auto& path : files.more) file(path, false, false);
        };
        command(item.command, "service_cmd");
        command(item.probes.ready_command, "service_ready_cmd");
        command(item.probes.check_command, "service_check_cmd");
    }

    // A logical volume of the package is there while its group is active; a pre-script may bring any other.
    void device(const package_config& package, const filesystem_config& item) {
        auto path = device_path(item.name);
        bool of_group = path.starts_with("/dev/mapper/");
        for (const auto& group : package.volume_groups)
            of_group = of_group || path.starts_with("/dev/" + group.name + '/');
        if (!path.starts_with("/dev/") || (of_group && !package.volume_groups.empty())) return;
        auto before = out_.size();
        add(path, "fs_name", item.where, false);
        if (out_.size() == before) return;
        out_.back().data = true;
        out_.back().needed = out_.back().alone = package.external_pre_scripts.empty() && package.dependencies.empty();
    }

    // One below another file system of a package comes with that.
    void mount_point(const filesystem_config& item) {
        for (const auto& package : config_.packages)
            for (const auto& other : package.filesystems)
                if (other.directory != item.directory && lies_below(item.directory, other.directory)) return;
        auto where = position(item.lines, "fs_directory", item.where);
        bool is_new = item.directory.starts_with("/") && seen_.insert(item.directory).second;
        if (!is_new) return;
        out_.push_back({item.directory, package_->name, "fs_directory", where, nodes_, false, false, true});
        out_.back().needed = package_->external_pre_scripts.empty() && package_->dependencies.empty();
    }

    void unit(const plugin_instance& item) {
        for (const auto& param : item.params) {
            if (param.name != "unit") continue;
            auto path = std::string(unit_prefix) + full_unit_name(param.value);
            if (!seen_.insert(path).second) continue;
            out_.push_back({path, package_->name, "resource_param", param.where, nodes_});
            out_.back().alone = package_->run_script.empty() && external_scripts_of(*package_).empty();
        }
    }

    void tool(const std::string& path, source_position where) {
        auto before = out_.size();
        add(path, "vg", std::move(where), true);
        if (out_.size() > before) out_.back().of_system = true;
    }

    void add(const std::string& path, std::string_view keyword, source_position where, bool required) {
        bool plain = !path.empty() && path.front() == '/' && path.find('\0') == std::string::npos;
        if (!plain || is_mounted_by_a_package(config_, path) || !seen_.insert(path).second) return;
        out_.push_back({path, package_->name, std::string(keyword), std::move(where), nodes_, required});
    }

    const configuration& config_;
    const package_config* package_ = nullptr;
    std::vector<std::string> nodes_;
    std::set<std::string> seen_;
    std::vector<named_program> out_;
};

// node1 | node1 and node2 | node1, node2 and node3
std::string listed(const std::vector<std::string>& names) {
    std::string out;
    for (std::size_t i = 0; i < names.size(); ++i)
        out += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
    return out;
}

std::string wrong_text(const program_seen& seen) {
    switch (seen.what) {
        case program_seen::kind::missing:
            return "is missing";
        case program_seen::kind::no_file:
            return "is not a regular file";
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
            if (program.keyword == "fs_name") return ": the package could not start there";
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
            return "; head -1 " + program.path + " | cat -A shows it: ^M at its end is a line end of Windows";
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
    auto look = looks.find(node);
    if (look == looks.end()) return;
    auto seen = look->second.seen.find(item.path);
    if (seen == look->second.seen.end() || seen->second.what == program_seen::kind::good) return;
    auto text = "no interface of " + node + " has the address " + item.path +
                " as its own: the others would not reach it there; give it the address first, or mend the line";
    if (item.required) return checking::add_error(found, item.where, item.keyword, std::move(text));
    checking::add_warning(found, item.where, item.keyword, std::move(text));
}

// The halt of such a unit would stop the machine's other services, or the machine.
bool is_unit_of_the_machine(const std::string& unit) {
    constexpr std::string_view targets =
        " basic cryptsetup default emergency exit final getty graphical halt hibernate kexec local-fs local-fs-pre "
        "mainstay-resources multi-user network network-online network-pre nss-lookup nss-user-lookup paths poweroff "
        "reboot remote-fs remote-fs-pre rescue shutdown sleep slices sockets suspend swap sysinit time-set time-sync "
        "timers umount ";
    constexpr std::string_view others =
        " mainstay.service dbus.service dbus.socket systemd-journald.service systemd-reboot.service "
        "systemd-halt.service "
        "systemd-poweroff.service systemd-kexec.service systemd-exit.service systemd-suspend.service "
        "systemd-hibernate.service emergency.service rescue.service -.mount -.slice system.slice user.slice ";
    bool is_target = unit.ends_with(".target");
    auto word = ' ' + (is_target ? unit.substr(0, unit.rfind('.')) : unit) + ' ';
    return (is_target ? targets : others).find(word) != std::string_view::npos;
}

// Its name as written, or the real name behind it on some node.
bool names_unit_of_the_machine(const named_program& item, const program_looks& looks) {
    return is_unit_of_the_machine(item.path.substr(unit_prefix.size())) ||
           std::any_of(looks.begin(), looks.end(), [&item](const auto& look) {
               auto seen = look.second.seen.find(item.path);
               return seen != look.second.seen.end() && !seen->second.digest.empty() &&
                      is_unit_of_the_machine(seen->second.digest.substr(0, seen->second.digest.find(' ')));
           });
}

void judge_refusals_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    for (const std::string line : {"RefuseManualStart=yes", "RefuseManualStop=yes"}) {
        std::vector<std::string> nodes;
        for (const auto& node : item.nodes)
            if (auto look = looks.find(node); look != looks.end() && look->second.seen.contains(item.path) &&
                                              look->second.seen.at(item.path).digest.find(line) != std::string::npos)
                nodes.push_back(node);
        if (nodes.empty()) continue;
        auto text = item.path.substr(unit_prefix.size()) + " has " + line + " on " + listed(nodes) +
                    ", so systemd would refuse what the package asks; switch that off with systemctl edit";
        if (item.required) return checking::add_error(found, item.where, item.keyword, std::move(text));
        checking::add_warning(found, item.where, item.keyword, std::move(text));
    }
}

void judge_unit(const named_program& item, const program_looks& looks, problems& found) {
    if (names_unit_of_the_machine(item, looks))
        return checking::add_error(found, item.where, item.keyword,
                                   item.path.substr(unit_prefix.size()) +
                                       " belongs to the machine itself, so no package may start and stop it: name the "
                                       "unit of your server");
    judge_refusals_of_unit(item, looks, found);
    std::vector<std::string> missing;
    std::map<std::string, std::vector<std::string>> active;   // nodes, by the part that runs; empty = the unit
    std::map<std::string, std::vector<std::string>> enabled;  // nodes, by the unit to disable
    for (const auto& node : item.nodes) {
        auto look = looks.find(node);
        if (look == looks.end() || !look->second.seen.contains(item.path)) continue;
        const auto& seen = look->second.seen.at(item.path);
        if (seen.what != program_seen::kind::good) missing.push_back(node);
        if (seen.at_boot) enabled[seen.writer].push_back(node);
        bool is_new = std::count(item.new_on.begin(), item.new_on.end(), node) > 0;
        if (seen.script && !seen.at_boot && is_new) active[seen.writer].push_back(node);
    }
    auto unit = item.path.substr(unit_prefix.size());
    if (!missing.empty()) {
        auto text =
            unit + " is missing or masked on " + listed(missing) + ", or its program is; install or unmask it there";
        if (item.alone && missing.size() == item.nodes.size()) {
            checking::add_error(found, item.where, item.keyword, std::move(text));
        } else {
            checking::add_warning(found, item.where, item.keyword, std::move(text));
        }
    }
    for (const auto& [part, nodes] : active) {
        auto text = part.empty() ? unit : std::string(part).append(", a part of ").append(unit).append(",");
        text.append(" runs already on ").append(listed(nodes)).append(", so it could run on two nodes at once; ");
        text.append(part.empty() ? "run there: " : "if no package has it, run there: ").append("systemctl stop ") +=
            unit;
        checking::add_error(found, item.where, item.keyword, std::move(text));
    }
    for (const auto& [starter, nodes] : enabled) {
        auto text = unit + " starts at boot on " + listed(nodes);
        // With --now the command would also stop a package that the cluster runs already.
        text.append(", so it could run on two nodes at once; run there: systemctl disable ")
            .append(item.required ? "--now " : "")
            .append(starter);
        if (item.required) {
            checking::add_error(found, item.where, item.keyword, std::move(text));
        } else {
            text += ", and stop it on each node where the package does not run";
            checking::add_warning(found, item.where, item.keyword, std::move(text));
        }
    }
}

// A log or a key does not run, so another writer is only a warning. Devices and mount points may be anybody's.
void judge_writers_of_data(const named_program& item, const program_looks& looks, problems& found) {
    std::map<std::string, std::vector<std::string>> writers;
    for (const auto& node : item.nodes) {
        auto look = looks.find(node);
        if (look == looks.end()) continue;
        auto seen = look->second.seen.find(item.path);
        if (seen == look->second.seen.end() || seen->second.what == program_seen::kind::no_file) continue;
        if (!seen->second.writer.empty()) writers[seen->second.writer].push_back(node);
    }
    for (const auto& [who, nodes] : writers)
        checking::add_warning(found, item.where, item.keyword,
                              who + " may change " + item.path + " on " + listed(nodes) +
                                  "; use a file and directories that only root can write (namei -l shows them)");
}

// Root appends to a log and shortens it, which would ruin a file of the system.
void judge_log(const named_program& item, const program_looks& looks, problems& found) {
    auto path = plain_path(item.path);
    for (const char* folder : {"/etc", "/boot", "/bin", "/sbin", "/lib", "/usr/bin", "/usr/sbin", "/usr/lib",
                               "/run/mainstay", "/var/run/mainstay"})
        if (!item.in_force && lies_below(path, folder) && !lies_below(path, std::string(serviceguard::conf_directory)))
            return checking::add_error(found, item.where, item.keyword,
                                       std::string(folder) + " has this node's own files",
                                       "a file elsewhere, such as in /var/log");
    judge_writers_of_data(item, looks, found);
}

void judge(const named_program& program, const program_looks& looks, problems& found) {
    if (program.path.starts_with(unit_prefix)) return judge_unit(program, looks, found);
    if (program.keyword == heartbeat_address) return judge_address(program, looks, found);
    if (program.keyword == log_keyword) return judge_log(program, looks, found);
    if (program.data && !program.code && program.package.empty()) judge_writers_of_data(program, looks, found);
    std::map<std::tuple<program_seen::kind, std::int32_t, bytes>, std::vector<std::string>> wrong;
    std::vector<std::pair<bytes, std::vector<std::string>>> versions;  // in the order of the nodes
    std::vector<std::string> good;
    std::vector<std::string> at_boot;
    std::map<std::string, std::vector<std::string>> writers;
    for (const auto& node : program.nodes) {
        auto look = looks.find(node);
        if (look == looks.end()) continue;
        auto seen = look->second.seen.find(program.path);
        if (seen == look->second.seen.end()) continue;
        const auto& file = seen->second;
        if (program.data && file.what != program_seen::kind::missing) {
            good.push_back(node);
            if (program.code && !file.writer.empty()) writers[file.writer].push_back(node);
            continue;
        }
        if (file.what != program_seen::kind::good) {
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
    for (const auto& [how, nodes] : wrong) {
        program_seen seen{.what = std::get<0>(how), .error = std::get<1>(how), .digest = std::get<2>(how)};
        auto text = program.path + ' ' + wrong_text(seen) + " on " + listed(nodes) + remedy(seen, program, good);
        bool nowhere = program.alone && nodes.size() == program.nodes.size();
        if ((program.required || nowhere) && seen.what != program_seen::kind::unreadable) {
            checking::add_error(found, program.where, program.keyword, std::move(text));
        } else {
            checking::add_warning(found, program.where, program.keyword, std::move(text));
        }
    }
    if (!at_boot.empty())
        checking::add_warning(found, program.where, program.keyword,
                              program.path + " is also started at boot, outside the cluster, on " + listed(at_boot) +
                                  ": it could run on two nodes; systemctl disable " +
                                  program.path.substr(program.path.rfind('/') + 1) + " there");
    for (const auto& [who, nodes] : writers) {
        auto text = program.path + " runs as root, and " + who + " may change it on " + listed(nodes) +
                    "; replace it by a copy that root has made, in directories that only root may write (namei -l " +
                    program.path + " shows them)";
        if (program.keyword.starts_with("service_"))
            text += ", or run it as that user: /usr/bin/setpriv --reuid USER --regid GROUP --init-groups PROGRAM";
        if (!program.in_force) {
            checking::add_error(found, program.where, program.keyword, std::move(text));
        } else {
            checking::add_warning(found, program.where, program.keyword, std::move(text));
        }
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
            item.in_force&& other.in_force ? checking::add_warning(found, item.where, item.keyword, std::move(text))
                                           : checking::add_error(found, item.where, item.keyword, std::move(text));
            break;
        }
    }
}

std::string value_of(const plugin_instance& from, const std::string& node, const param_schema& param) {
    auto own = from.node_params.find(node);
    for (const auto* list : {own == from.node_params.end() ? nullptr : &own->second, &from.params})
        for (const auto& item : list == nullptr ? std::vector<parameter>() : *list)
            if (item.name == param.name) return item.value;
    return param.default_value;
}

// The removal of a node changes all that names it, but asks nothing new of the nodes that stay.
configuration with_nodes_that_stay(const configuration& in_force, const cluster_config& wanted) {
    auto out = in_force;
    for (const auto& node : in_force.cluster.nodes)
        if (node_named(wanted, node.name) == nullptr) out = without_node(out, node.name).value_or(out);
    return out;
}

}  // namespace

std::string init_script_of(const plugin_instance& item, source_position& where) {
    for (const auto& param : item.params) {
        if (param.name != "script" || param.value.empty()) continue;
        where = param.where;
        return param.value.find('/') == std::string::npos ? "/etc/init.d/" + param.value : param.value;
    }
    return {};
}

std::vector<named_program> programs_of(const configuration& config) {
    collector all(config);
    for (const auto& package : config.packages) all.collect(package);
    return all.take();
}

std::vector<named_program> plugins_of(const configuration& config, const std::string& plugin_dir) {
    std::vector<named_program> out;
    for (const auto& package : config.packages) {
        std::vector<std::string> nodes;
        for (const auto& node : config.cluster.nodes)
            if (package.may_run_on(node.name)) nodes.push_back(node.name);
        std::set<std::string> seen;
        for (const auto& item : parts_of(package)) {
            if (about(item.kind).how != run_as::plugin) continue;
            auto plugin = instance_of(config.cluster, package, item).plugin;
            if (!seen.insert(plugin).second) continue;
            auto path = std::string(plugin_dir).append("/").append(plugin).append(".so");
            out.push_back({std::move(path), package.name, plugin_keyword, package.where, nodes, false, false, true});
        }
    }
    return out;
}

std::vector<named_program> files_of_plugins(const cluster_config& cluster, std::span<const plugin_schema> schemas) {
    std::vector<named_program> out;
    auto add = [&](const plugin_instance& from, const char* keyword, bool required) {
        auto schema = std::find_if(schemas.begin(), schemas.end(),
                                   [&from](const auto& item) { return item.plugin == from.plugin; });
        if (schema == schemas.end()) return;
        for (const auto& param : schema->params) {
            bool runs = param.type == value_type::command;
            if (param.type != value_type::path && !runs) continue;
            std::map<std::pair<std::string, bool>, std::vector<std::string>> nodes;  // by path, and whether it is data
            for (const auto& node : cluster.nodes) {
                if (!from.nodes.empty() && std::count(from.nodes.begin(), from.nodes.end(), node.name) == 0) continue;
                auto value = value_of(from, node.name, param);
                auto files = runs ? files_run_by(value) : files_run{.more = {value}};
                files.more.insert(files.more.end(), {files.program, files.script});
                for (const auto& path : std::set(files.more.begin(), files.more.end()))
                    if (path.starts_with("/")) nodes[{path, path != files.program}].push_back(node.name);
            }
            for (auto& [file, names] : nodes) {
                out.push_back({file.first, "", keyword, from.where, std::move(names), required, false, file.second});
                out.back().code = runs;
            }
        }
    };
    for (const auto& item : cluster.heartbeats) add(item, "heartbeat_param", false);
    for (const auto& item : cluster.arbitrators) add(item, "arbitrator_param", true);
    for (const auto& item : cluster.notifiers) add(item, "notifier_param", false);
    for (auto item : cluster.stonith) {
        item.nodes.clear();  // those that it can switch off; any node may have to ask it
        add(item, "stonith_param", false);
    }
    return out;
}

std::vector<named_program> addresses_of(const cluster_config& cluster) {
    std::vector<named_program> out;
    for (const auto& link : effective_links(cluster)) {
        if (link.plugin != "heartbeat-udp") continue;
        for (const auto& [node, params] : link.node_params)
            for (const auto& item : params)
                if (item.name == "address")
                    out.push_back({item.value, "", heartbeat_address, item.where, {node}, true, false});
    }
    return out;
}

void spare_unchanged(std::vector<named_program>& programs, const configuration& in_force, const configuration& wanted) {
    const auto kept = with_nodes_that_stay(in_force, wanted.cluster);
    std::set<std::pair<std::string, std::string>> addresses;
    for (const auto& item : addresses_of(in_force.cluster)) addresses.emplace(item.nodes.front(), item.path);
    std::map<std::string, std::string> printed;
    for (const auto& package : kept.packages) printed[package.name] = print_package(package);
    std::set<std::string> unchanged;
    for (const auto& package : wanted.packages) {
        auto known = printed.find(package.name);
        if (known != printed.end() && known->second == print_package(package)) unchanged.insert(package.name);
    }
    const auto& before = kept.cluster.arbitrators;
    const auto& after = wanted.cluster.arbitrators;
    bool same_arbitrators = std::equal(before.begin(), before.end(), after.begin(), after.end(), same_values);
    bool same_cluster = print_cluster(kept.cluster) == print_cluster(wanted.cluster);
    std::set<std::pair<std::string, std::string>> known;
    for (const auto& item : programs_of(in_force))
        if (item.path.starts_with(unit_prefix))
            for (const auto& node : item.nodes) known.emplace(item.path, node);
    std::set<std::string> failover;
    for (const auto& package : wanted.packages)
        if (!package.everywhere()) failover.insert(package.name);
    for (auto& program : programs) {
        if (failover.contains(program.package) && program.path.starts_with(unit_prefix))
            for (const auto& node : program.nodes)
                if (!known.contains({program.path, node})) program.new_on.push_back(node);
        program.in_force = program.package.empty() ? same_cluster : unchanged.contains(program.package);
        if (program.data && same_arbitrators) program.required = false;
        bool in_use = program.keyword == heartbeat_address && addresses.contains({program.nodes.front(), program.path});
        if (in_use || unchanged.contains(program.package)) program.required = program.alone = false;
    }
}

std::map<std::string, std::vector<std::string>> where_to_look(const std::vector<named_program>& programs) {
    std::map<std::string, std::set<std::string>> wanted;
    for (const auto& program : programs)
        for (const auto& node : program.nodes) wanted[node].insert(program.path);
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& [node, paths] : wanted) out[node].assign(paths.begin(), paths.end());
    return out;
}

problems judge_programs(const configuration& config, const std::vector<named_program>& programs,
                        const program_looks& looks) {
    problems found;
    for (const auto& node : config.cluster.nodes) {
        auto look = looks.find(node.name);
        bool asked = std::any_of(programs.begin(), programs.end(), [&node](const auto& item) {
            return item.keyword != heartbeat_address && item.keyword != plugin_keyword &&
                   std::find(item.nodes.begin(), item.nodes.end(), node.name) != item.nodes.end();
        });
        if (!asked || look == looks.end() || look->second.silence.empty()) continue;
        checking::add_warning(
            found, node.where, "node_name",
            "could not look at the programs of packages on " + node.name + ": " + look->second.silence);
    }
    for (const auto& program : programs) judge(program, looks, found);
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
