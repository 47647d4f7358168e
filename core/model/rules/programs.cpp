#include "model/rules/programs.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/command_line.hpp"
#include "base/named_paths.hpp"
#include "base/ocf_agent.hpp"
#include "base/system_folders.hpp"
#include "base/unit_name.hpp"
#include "model/mount_path.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/rules/check.hpp"
#include "model/rules/findings.hpp"
#include "model/rules/root_commands.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/rules/unit_lacks.hpp"
#include "model/serviceguard/translate.hpp"
#include "model/syntax/lexer.hpp"
#include "model/syntax/print.hpp"

namespace mainstay {

namespace {

// A script, a resource or a needed package may mount a program, but hardly in one of these directories.
bool is_program_of_the_system(const std::string& path) {
    return system_folders().contains(path.substr(0, path.rfind('/')));
}

using checking::position;
using namespace findings;

// The package itself, and then those that it needs on its node, directly or not.
std::vector<std::string> needed_on_its_node(const configuration& config, const std::string& package) {
    std::vector<std::string> beside{package};
    for (std::size_t i = 0; i < beside.size(); ++i)
        for (const auto& item : config.packages) {
            if (item.name != beside[i]) continue;
            for (const auto& need : item.dependencies)
                if (need.up && need.location == dependency_config::place::same_node &&
                    std::count(beside.begin(), beside.end(), need.package) == 0)
                    beside.push_back(need.package);
        }
    return beside;
}

bool comes_with_a_mount(const configuration& config, const std::string& user, const std::string& path) {
    for (const auto& package : config.packages)
        for (const auto& item : package.filesystems)
            if (lies_below(path, item.directory) && always_runs_beside(config, user, package.name)) return true;
    return false;
}

// A script or a resource of a package that this one needs on its node may mount anything.
bool may_get_files_from_others(const configuration& config, const package_config& package) {
    if (!needs_one_on_its_node(package)) return false;
    const auto beside = needed_on_its_node(config, package.name);
    return std::any_of(beside.begin() + 1, beside.end(), [&config](const std::string& name) {
        const auto* other = find_package(config, name);
        return other == nullptr || !other->run_script.empty() || !external_scripts_of(*other).empty() ||
               !other->resources.empty();
    });
}

// In `cd /opt/app && ./server`, the second command is the one that has to work.
files_run files_run_behind_cd(const std::string& line) {
    const auto end = line.find_first_of("&;");
    const auto next = line.find_first_not_of("&;", end);
    if (!line.starts_with("cd /") || next == std::string::npos) return files_run_by(line);
    auto directory = line.substr(3, end - 3);
    directory.erase(directory.find_last_not_of(" /") + 1);
    if (directory.find_first_of(" $`'\"\\*?[|<>") != std::string::npos ||
        line.find_first_of(";|", next) != std::string::npos)
        return files_run_by(line);
    return files_run_by(line.substr(next), {directory + '/'});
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
            helper(item);
        }
        for (const auto& item : package.resources) {
            if (item.plugin == "systemd-unit") unit(item);
            auto where = item.where;
            if (auto path = program_of_resource(item, where); !path.empty()) add(path, "resource_param", where, true);
        }
        // Each file is listed once, and the rules for root are the stricter ones. So root's services come first.
        for (bool by_root : {true, false})
            for (const auto& item : package.services)
                if (item.user.empty() == by_root) service(package, item);
        seen_.erase(package.script_log_file);  // a log that is also a program must be listed as both
        add(package.script_log_file, log_keyword, position(package.lines, log_keyword, package.where), false);
    }

    std::vector<named_program> take() { return std::move(out_); }

private:
    void service(const package_config& package, const service_config& item) {
        bool no_scripts = package.run_script.empty() && external_scripts_of(package).empty();
        bool bare = no_scripts && package.resources.empty() && package.filesystems.empty();
        const bool stands_alone = package.resources.empty() && !may_get_files_from_others(config_, package);
        auto command = [&](const std::string& text, const char* keyword) {
            auto file = [&](const std::string& path, bool executable, bool needed) {
                auto before = out_.size();
                add(path, keyword, position(item.lines, keyword, item.where), false);
                if (out_.size() == before) return;
                out_.back().own_path = (' ' + text).contains(" PATH=");
                out_.back().by_user = !item.user.empty();
                out_.back().data = out_.back().code = !executable;
                out_.back().alone = bare && needed;
                // No script brings a file in $SGCONF: every node has its own copy of those.
                bool is_local = (no_scripts && stands_alone) || is_program_of_the_system(path) ||
                                lies_below(path, std::string(serviceguard::conf_directory));
                out_.back().needed = needed && is_local && std::string_view(keyword) != "service_check_cmd";
            };
            auto files = files_run_behind_cd(text);
            file(files.program, true, true);
            file(files.script, false, true);
            shell_needs(item, text, keyword);
            if (!item.user.empty()) return;
            files = files_run_by(as_it_runs(package, text));
            files.more.insert(files.more.end(), {files.program, files.script});
            for (const auto& path : files.more) file(path, false, false);
        };
        if (!item.user.empty()) user_of(item);
        command(item.command, "service_cmd");
        command(item.probes.ready_command, "service_ready_cmd");
        command(item.probes.check_command, "service_check_cmd");
    }

    void shell_needs(const service_config& item, const std::string& line, const std::string& keyword) {
        const auto& package = *package_;
        const bool is_first_step = package.run_script.empty() && external_scripts_of(package).empty() &&
                                   package.resources.empty() && !needs_one_on_its_node(package) &&
                                   &item == &package.services.front();
        for (const auto& need : needs_of_shell(as_it_runs(package, line))) {
            const bool is_directory = need.starts_with('/');
            // The service may make a directory for its checks.
            if (is_directory && (keyword != "service_cmd" || comes_with_a_mount(config_, package.name, need))) continue;
            auto path = std::string(shell_prefix) + need;
            if (!seen_.insert(path).second) continue;
            out_.push_back({path, package.name, keyword, position(item.lines, keyword, item.where), nodes_, false});
            out_.back().by_user = !item.user.empty();
            out_.back().alone = is_first_step && (!is_directory || package.filesystems.empty());
            out_.back().needed = (is_first_step || !is_directory) && keyword != "service_check_cmd";
        }
    }

    void user_of(const service_config& item) {
        auto ask = [&](const std::string& what, const std::vector<std::string>& nodes) {
            auto path = std::string(user_prefix) + what;
            if (seen_.insert(path).second)
                out_.push_back(
                    {path, package_->name, "service_user", position(item.lines, "service_user", item.where), nodes});
        };
        // Each node has to read the keyword, also one that never runs the package.
        std::vector<std::string> all;
        for (const auto& node : config_.cluster.nodes) all.push_back(node.name);
        ask("", all);
        ask(item.user, nodes_);
        for (const auto* line : {&item.command, &item.probes.ready_command, &item.probes.check_command})
            if (auto program = files_run_by(*line).program; !comes_with_a_mount(config_, package_->name, program))
                ask(item.user + program, nodes_);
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

    // These programs come in packages of their own, which are easily forgotten on a standby.
    void helper(const filesystem_config& item) {
        bool is_checked = item.type.starts_with("ext") || item.type == "vfat";
        bool is_nfs = item.type.starts_with("nfs") && !item.mount_options.contains("addr=");
        auto before = out_.size();
        if (is_checked || is_nfs)
            add((is_nfs ? "/sbin/mount." : "/sbin/fsck.") + item.type, "fs_type", item.where, false);
        if (out_.size() > before) out_.back().of_system = out_.back().needed = true;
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
        bool plain = !path.empty() && path.front() == '/' && !path.contains('\0');
        if (!plain || comes_with_a_mount(config_, package_->name, path) || !seen_.insert(path).second) return;
        out_.push_back({path, package_->name, std::string(keyword), std::move(where), nodes_, required});
    }

    const configuration& config_;
    const package_config* package_ = nullptr;
    std::vector<std::string> nodes_;
    std::set<std::string> seen_;
    std::vector<named_program> out_;
};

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

bool findings::always_runs_beside(const configuration& config, const std::string& package, const std::string& other) {
    auto is_everywhere = [&other](const auto& item) { return item.name == other && item.everywhere(); };
    if (std::any_of(config.packages.begin(), config.packages.end(), is_everywhere)) return true;
    const auto beside = needed_on_its_node(config, package);
    return std::count(beside.begin(), beside.end(), other) > 0;
}

std::string init_script_of(const plugin_instance& item, source_position& where) {
    for (const auto& param : item.params) {
        if (param.name != "script" || param.value.empty()) continue;
        where = param.where;
        return !param.value.contains('/') ? "/etc/init.d/" + param.value : param.value;
    }
    return {};
}

std::string program_of_resource(const plugin_instance& item, source_position& where) {
    if (item.plugin == "init-script") return init_script_of(item, where);
    for (const auto& param : item.params) {
        if (item.plugin != "ocf" || param.name != "agent") continue;
        where = param.where;
        return ocf_agent_path(param.value);
    }
    return {};
}

std::string init_script_behind_agent(const plugin_instance& item) {
    if (item.plugin != "ocf") return {};
    std::string type;
    std::string parameters;
    for (const auto& param : item.params) {
        if (param.name == "agent") type = param.value.substr(param.value.find_last_of(":/") + 1);
        if (param.name == "parameters") parameters = param.value;
    }
    const std::map<std::string, std::string> scripts{
        {"apache", "apache2"},   {"mysql", "mariadb"},   {"named", "named"},        {"nginx", "nginx"},
        {"pgsql", "postgresql"}, {"postfix", "postfix"}, {"redis", "redis-server"}, {"slapd", "slapd"}};
    if (!scripts.contains(type)) return {};
    const auto& script = scripts.at(type);
    // Files in other places show an instance of its own.
    auto names = [&parameters](const std::string& text) { return parameters.contains(text); };
    const bool is_usual = !names("/") || names("/etc/" + script + '/') || names("/etc/" + type + '/');
    return is_usual ? "/etc/init.d/" + script : "";
}

std::vector<named_program> programs_of(const configuration& config) {
    collector all(config);
    for (const auto& package : config.packages) all.collect(package);
    auto programs = all.take();
    // The administrator may keep two packages together without a dependency. That gets a warning, and no error.
    for (const auto& package : config.packages)
        for (const auto& mount : package.filesystems)
            for (auto& item : programs)
                if (lies_below(without_shell_prefix(item.path), mount.directory)) item.required = item.alone = false;
    return programs;
}

std::vector<named_program> places_of(const std::vector<named_program>& programs) {
    std::vector<named_program> out;
    for (const auto& item : programs)
        if (item.keyword == log_keyword || item.keyword == "fs_directory")
            out.push_back({std::string(place_prefix) + item.path, item.package, item.keyword, item.where, item.nodes});
    return out;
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
            out.back().code = true;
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
                if (runs && !is_plain_command(value)) nodes.try_emplace({std::string(line_of_code), true});
                auto named = paths_named_by(runs ? value : "");
                named.merge(names_used_by(runs ? value : ""));
                for (const auto& path : named) nodes[{std::string(named_prefix) + path, true}].push_back(node.name);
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
    for (const auto& package : kept.packages) printed[package.name] = print_without_policies(package);
    std::set<std::string> unchanged;
    for (const auto& package : wanted.packages) {
        auto known = printed.find(package.name);
        if (known != printed.end() && known->second == print_without_policies(package)) unchanged.insert(package.name);
    }
    const auto& before = kept.cluster.arbitrators;
    const auto& after = wanted.cluster.arbitrators;
    bool same_arbitrators = std::equal(before.begin(), before.end(), after.begin(), after.end(), same_values);
    bool same_cluster = print_cluster(kept.cluster) == print_cluster(wanted.cluster);
    std::set<std::pair<std::string, std::string>> known;
    // A user can spoil their own program, log or mount point. That must not block other changes of the package.
    std::map<std::pair<std::string, std::string>, std::set<std::string>> of_users;  // the nodes, by package and path
    auto is_place = [](const named_program& item) {
        return item.keyword == log_keyword || item.keyword == "fs_directory";
    };
    auto is_of_user = [&](const named_program& item) {
        return item.by_user || item.path.starts_with(user_prefix) || is_place(item);
    };
    auto key_of = [&](const named_program& item) {
        return std::pair{item.package, (is_place(item) ? item.keyword : "") + item.path};
    };
    auto former = programs_of(in_force);
    for (auto& item : places_of(former)) former.push_back(std::move(item));
    for (const auto& item : former) {
        if (is_of_user(item)) of_users[key_of(item)].insert(item.nodes.begin(), item.nodes.end());
        if (item.path.starts_with(unit_prefix))
            for (const auto& node : item.nodes) known.emplace(item.path, node);
    }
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
        auto had_it = [&](const auto& node) { return of_users[key_of(program)].contains(node); };
        const bool is_as_before =
            is_of_user(program) && std::all_of(program.nodes.begin(), program.nodes.end(), had_it);
        if (is_as_before && program.keyword == log_keyword) program.in_force = true;
        if (in_use || is_as_before || unchanged.contains(program.package)) program.required = program.alone = false;
    }
}

std::vector<named_program> disks_of(const configuration& in_force, const configuration& wanted) {
    // A disk may get another name, or go to another package, while Mainstay has it mounted.
    auto is_known = [&in_force](const package_config& package, const filesystem_config& item, const std::string& node) {
        for (const auto& former : in_force.packages)
            for (const auto& other : former.filesystems)
                if ((former.may_run_on(node) || !package.may_run_on(node)) &&
                    (other.name == item.name || (former.name == package.name && other.directory == item.directory)))
                    return true;
        return false;
    };
    std::vector<named_program> out;
    for (const auto& package : wanted.packages)
        for (const auto& item : package.filesystems) {
            if (package.everywhere() || !checking::has_whole_disk(item)) continue;
            named_program asked{std::string(mounted_prefix) + item.name, package.name, "fs_name", item.where, {}};
            for (const auto& node : wanted.cluster.nodes) {
                const bool is_new = !is_known(package, item, node.name);
                if (is_new) asked.new_on.push_back(node.name);
                if (is_new || package.may_run_on(node.name)) asked.nodes.push_back(node.name);
            }
            out.push_back(std::move(asked));
        }
    return out;
}

std::vector<named_program> units_left_behind(const configuration& in_force, const configuration& wanted) {
    auto units = programs_of(wanted);
    std::erase_if(units, [](const auto& item) { return !item.path.starts_with(unit_prefix); });
    std::map<std::string, std::set<std::string>> left;
    for (const auto& item : units.empty() ? units : programs_of(in_force))
        left[item.path].insert(item.nodes.begin(), item.nodes.end());
    for (const auto& item : units)
        for (const auto& node : item.nodes) left[item.path].erase(node);
    for (auto& item : units) {
        item.goes = true;
        item.nodes.clear();
        for (const auto& node : wanted.cluster.nodes)
            if (left[item.path].erase(node.name) > 0) item.nodes.push_back(node.name);
    }
    std::erase_if(units, [&](const auto& item) {
        return item.nodes.empty() || find_package(wanted, item.package)->everywhere();
    });
    return units;
}

std::vector<named_program> units_of_init_scripts(const configuration& in_force, const configuration& wanted) {
    // One script may serve several servers, and then its arguments say which.
    auto unit_of = [](const plugin_instance& item, source_position& where) {
        constexpr std::string_view folder = "/etc/init.d/";
        const auto path = item.plugin == "init-script" ? plain_path(init_script_of(item, where)) : "";
        auto is_arguments = [](const auto& param) { return param.name == "arguments"; };
        if (!path.starts_with(folder) || std::any_of(item.params.begin(), item.params.end(), is_arguments))
            return std::string();
        return std::string(unit_prefix) + path.substr(folder.size()) + ".service";
    };
    auto is_known = [&](const std::string& unit, const std::string& node) {
        source_position ignored;
        for (const auto& package : in_force.packages)
            for (const auto& item : package.resources)
                if (package.may_run_on(node) && unit_of(item, ignored) == unit) return true;
        return false;
    };
    std::vector<named_program> out;
    for (const auto& package : wanted.packages)
        for (const auto& item : package.resources) {
            named_program asked{"", package.name, "resource_param", item.where, {}};
            asked.path = unit_of(item, asked.where);
            if (asked.path.empty() || package.everywhere()) continue;
            for (const auto& node : wanted.cluster.nodes) {
                if (!package.may_run_on(node.name)) continue;
                asked.nodes.push_back(node.name);
                if (!is_known(asked.path, node.name)) asked.new_on.push_back(node.name);
            }
            asked.required = !asked.new_on.empty();
            asked.of_init_script = true;
            out.push_back(std::move(asked));
        }
    return out;
}

std::map<std::string, std::vector<std::string>> where_to_look(const std::vector<named_program>& programs) {
    std::map<std::string, std::set<std::string>> wanted;
    for (const auto& program : programs)
        for (const auto& node : program.nodes) wanted[node].insert(program.path);
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& [node, paths] : wanted) out[node].assign(paths.begin(), paths.end());
    return out;
}

}  // namespace mainstay
