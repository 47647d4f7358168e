#include "model/rules/root_commands.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "base/command_line.hpp"
#include "base/doubt_kind.hpp"
#include "base/engines.hpp"
#include "base/mount_programs.hpp"
#include "base/named_paths.hpp"
#include "base/shell_words.hpp"
#include "base/unit_name.hpp"
#include "model/parts.hpp"
#include "model/rules/findings.hpp"
#include "model/rules/unit_lacks.hpp"
#include "model/rules/validations.hpp"
#include "model/serviceguard/translate.hpp"

namespace mainstay {

namespace {

std::set<std::string> paths_of_command(const package_config& package, const std::string& command) {
    const auto line = as_it_runs(package, command);
    auto paths = paths_named_by(line);
    paths.merge(names_used_by(line));
    // A variable that could not be put in its place may hold a whole line.
    for (const auto& [name, value] : package.variables)
        if (line.contains(environment_name(name))) paths.merge(paths_named_by(value));
    return paths;
}

// A script on the file system of a package need not be there. But where it is, root runs it.
void add_mounted_scripts(const configuration& config, const package_config& package,
                         const std::vector<std::string>& nodes, std::vector<named_program>& programs) {
    std::set<std::string> asked;
    auto add = [&](const std::string& path, const std::string& keyword, const source_position& where) {
        if (!path.starts_with('/')) return;
        for (const auto& owner : config.packages)
            for (const auto& mount : owner.filesystems)
                if (findings::lies_below(path, mount.directory) && asked.insert(path).second)
                    programs.push_back({std::string(named_prefix) + path, package.name, keyword, where, nodes, false});
    };
    auto line_of = [&package](const std::string& key) { return checking::position(package.lines, key, package.where); };
    add(package.run_script, "run_script", line_of("run_script"));
    add(package.halt_script, "halt_script", line_of("halt_script"));
    for (const auto& item : external_scripts_of(package))
        add(item.name, std::string(to_string(item.kind)), line_of(name_of(item)));
    for (const auto& item : package.resources)
        if (auto where = item.where; item.plugin == "init-script")
            add(init_script_of(item, where), "resource_param", where);
}

void add_named_paths(const configuration& config, const package_config& package, std::vector<named_program>& programs) {
    std::vector<std::string> nodes;
    for (const auto& node : config.cluster.nodes)
        if (package.may_run_on(node.name)) nodes.push_back(node.name);
    add_mounted_scripts(config, package, nodes, programs);
    std::set<std::string> asked;
    auto add = [&](const char* keyword, const std::string& command, const source_position& where) {
        const auto line = as_it_runs(package, command);
        if (!is_plain_command(line) && slips_in_command(command, true).empty())
            programs.push_back({std::string(line_of_code), package.name, keyword, where, {}, false});
        for (const auto& path : paths_of_command(package, command))
            if (asked.insert(path).second)
                programs.push_back({std::string(named_prefix) + path, package.name, keyword, where, nodes, false});
    };
    for (const auto& item : package.services)
        for (const auto& [keyword, command] :
             {std::pair{"service_cmd", &item.command}, std::pair{"service_ready_cmd", &item.probes.ready_command},
              std::pair{"service_check_cmd", &item.probes.check_command}})
            if (item.user.empty()) add(keyword, *command, checking::position(item.lines, keyword, item.where));
    for (const auto& item : package.filesystems)
        for (const auto& name : programs_of_mount(item.type, item.name, item.mount_options))
            if (asked.insert(name).second)
                programs.push_back(
                    {std::string(named_prefix) + name, package.name, "fs_type", item.where, nodes, false});
    for (const auto& item : package.resources)
        for (const auto& param : item.params)
            if (item.plugin == "init-script" && param.name == "arguments")
                add("resource_param", param.value, param.where);
}

// USER stands for a plain name other than root.
bool begins_with_form(const std::vector<std::string>& words, const char* form) {
    const auto wanted = bare_words_of(form);
    auto fits = [](const std::string& asked, const std::string& word) {
        if (asked != "USER") return word == asked;
        return word != "root" && word.find_first_of("-+#0") != 0 && word.find_first_of("$*?[`\\") == std::string::npos;
    };
    return words.size() > wanted.size() && std::equal(wanted.begin(), wanted.end(), words.begin(), fits) &&
           !words[wanted.size()].starts_with('-');
}

// There are too many ways to go wrong to list them. So this lists the forms that are right.
bool changes_user_plainly(const std::string& command) {
    const auto all = simple_commands_of(command);
    auto is_null = [](const std::string& file) { return file == "/dev/null"; };
    if (all.size() != 1 || !std::all_of(all[0].redirected.begin(), all[0].redirected.end(), is_null) ||
        !gives_up_root(all[0].words))
        return false;
    auto words = bare_words_of(command);
    std::erase_if(words, [](const auto& word) { return word == "--reset-env" || word == "--no-new-privs"; });
    // su takes options behind its command too.
    const auto count = all[0].words.size();
    return begins_with_form(words, "setpriv --reuid USER --regid USER --init-groups") ||
           begins_with_form(words, "setpriv --reuid USER --regid USER --clear-groups") ||
           begins_with_form(words, "runuser -u USER --") || (count == 4 && begins_with_form(words, "su USER -c")) ||
           (count == 5 && begins_with_form(words, "su - USER -c"));
}

// setpriv still has root's capabilities when it starts its program. `command` is in a plain form.
bool setpriv_starts_own_program(const std::string& command) {
    const auto words = simple_commands_of(command).front().words;
    auto groups = std::find_if(words.begin(), words.end(),
                               [](const auto& word) { return word == "--init-groups" || word == "--clear-groups"; });
    auto program = std::find_if(groups, words.end(), [](const auto& word) { return !word.starts_with('-'); });
    if (!words.front().ends_with("setpriv") || program == words.end()) return false;
    constexpr std::array of_the_system{"/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/", "/usr/lib/"};
    return *program != "env" && std::none_of(of_the_system.begin(), of_the_system.end(),
                                             [&](const char* folder) { return program->starts_with(folder); });
}

// A line that does more may only start what its own server needs, or may stop its unit in a trap.
bool leaves_a_unit_behind(const std::string& command) {
    bool starts = false;
    for (auto& each : simple_commands_of(command)) {
        auto& words = each.words;
        // The guard follows a process into a scope.
        const bool in_scope = std::count(words.begin(), words.end(), "--scope") > 0;
        std::erase_if(words, [](const auto& word) { return word.starts_with('-') || word == "exec"; });
        if (words.empty()) continue;
        const auto name = words[0].substr(words[0].rfind('/') + 1);
        if (name == "sleep" || name == "tail") continue;
        const std::size_t verb = name == "service" || name == "invoke-rc.d" ? 2 : 1;
        bool by_systemd = verb == 2 || name == "systemctl" || words[0].starts_with("/etc/init.d/");
        starts = (name == "systemd-run" && !in_scope) ||
                 (by_systemd && words.size() > verb && (words[verb] == "start" || words[verb] == "restart"));
        if (!starts) return false;
    }
    return starts;
}

// A line with other programs does not count, because its container may be only a job before the real server.
bool leaves_a_container_behind(const std::string& command) {
    bool starts = false;
    for (auto& each : simple_commands_of(command)) {
        auto& words = each.words;
        std::erase(words, "exec");
        if (words.empty()) continue;
        const auto name = words[0].substr(words[0].rfind('/') + 1);
        if (name == "sleep" || name == "tail" || name == "cd") continue;
        if (!is_engine(name)) return false;
        starts = starts || starts_in_an_engine(words);
    }
    return starts;
}

// Such a line may be quite right. So it gets its warning only while its package or the cluster is being changed.
void warn_of_code(const named_program& item, const std::string& subject, problems& found) {
    if (item.in_force) return;
    const char* other_way = item.keyword.starts_with("service_") ? ", or write service_user USER" : "";
    findings::report(
        found, item, false,
        subject + ", so Mainstay can't see all files that root uses there. Make sure that no user may change one" +
            other_way);
}

// These doubts name no file of a user. They are told only of what is new or changed.
void warn_of_vague_doubt(const named_program& item, doubt_kind kind, const std::string& text, problems& found) {
    if (kind == doubt_kind::code) return warn_of_code(item, text, found);
    if (item.in_force) return;
    const char* advice =
        kind == doubt_kind::later_owner
            ? ". Root is told to use it, so that user could become root. Make sure that its directories stay root's"
            : ". Make sure that it gives no user the rights of root, or power over the node";
    findings::report(found, item, false, text + advice);
}

}  // namespace

problems against_unit_starts(const configuration& in_force, const configuration& wanted) {
    problems found;
    for (const auto& package : wanted.packages)
        for (const auto& item : package.services) {
            const bool to_systemd = item.user.empty() && leaves_a_unit_behind(item.command);
            if (package.everywhere() || !(to_systemd || leaves_a_container_behind(item.command))) continue;
            const auto* known = find_package(in_force, package.name);
            auto is_same = [&item](const auto& other) { return other.command == item.command; };
            if (known != nullptr && std::any_of(known->services.begin(), known->services.end(), is_same)) continue;
            checking::add_error(
                found, checking::position(item.lines, "service_cmd", item.where), "service_cmd",
                to_systemd ? "this hands a server to systemd, and no halt would end it: it would run on several nodes"
                           : "a halt would end only this command, so its container could run on several nodes",
                to_systemd ? "a resource with the plugin systemd-unit or init-script"
                           : "a resource with the plugin systemd-unit, and a unit with an ExecStop=");
        }
    return found;
}

std::string as_it_runs(const package_config& package, const std::string& command) {
    shell_variables variables{{"SGCONF", std::string(serviceguard::conf_directory)}};
    for (const char* name : {"SG_PACKAGE", "SG_PACKAGE_NAME", "MAINSTAY_PACKAGE"})
        variables.emplace_back(name, package.name);
    for (const auto& [name, value] : package.variables) variables.emplace_back(environment_name(name), value);
    return with_variables(command, variables);
}

std::vector<std::string> slips_in_command(const std::string& command, bool by_root) {
    const auto list = bare_words_of(command);
    const std::set<std::string> words(list.begin(), list.end());
    std::vector<std::string> out;
    if (keeps_group_root(command))
        out.emplace_back(
            "without another group the program stays in the group root, and can read the logs of all packages; add "
            "--regid GROUP --init-groups");
    if (const auto group = std::find(list.begin(), list.end(), "--regid");
        out.empty() && list.end() - group > 1 && is_group_with_power(group[1]))
        out.push_back("the group " + group[1] +
                      " gives the program a part of root's rights; name the user's own group");
    constexpr std::array change_user{"su",        "runuser", "setpriv",    "sudo",      "gosu",       "chpst",
                                     "setuidgid", "--chuid", "--userspec", "daemonize", "systemd-run"};
    bool mixes = by_root && std::any_of(change_user.begin(), change_user.end(),
                                        [&words](const char* word) { return words.contains(word); });
    if (mixes && out.empty() && !changes_user_plainly(command))
        out.emplace_back(
            "root runs a part of this line and may hand the rest to a user. Mainstay can't tell whether that user "
            "could become root; write service_user USER, or the whole line as /usr/sbin/runuser -u USER -- PROGRAM "
            "ARGUMENTS");
    if (mixes && out.empty() && setpriv_starts_own_program(command))
        out.emplace_back(
            "setpriv also starts a program that its user may not run. A user who can put a link in its place could so "
            "reach a set-user-id program; write /usr/bin/env before the program, or use service_user USER");
    const bool asks_systemd = words.contains("systemctl") || words.contains("service") || words.contains("invoke-rc.d");
    if ((asks_systemd && (words.contains("start") || words.contains("restart"))) ||
        (words.contains("systemd-run") && !words.contains("--scope")))
        out.emplace_back(
            "if this starts a unit or an init script, nobody checks what that runs as root, and a halt may not end it; "
            "use a resource with the plugin systemd-unit or init-script");
    return out;
}

bool needs_root_to_change_user(const std::string& command) {
    for (const auto& each : simple_commands_of(command))
        for (std::span<const std::string> words = each.words; !words.empty(); words = words.subspan(1))
            if (!words.front().ends_with("sudo") && gives_up_root(words)) return true;
    return false;
}

void add_further_questions(const configuration& config, std::vector<named_program>& programs) {
    for (std::size_t i = 0, count = programs.size(); i < count; ++i) {
        auto item = programs[i];
        if (item.path.starts_with(unit_prefix)) {
            item.path.replace(0, unit_prefix.size(), commands_prefix);
            programs.push_back(item);
            item.path = question_for_lacks(config, programs[i]);
            if (!item.path.empty()) programs.push_back(std::move(item));
        } else if ((item.required || item.keyword == findings::plugin_keyword) && item.path.starts_with('/')) {
            item.path.insert(0, named_prefix);  // for the first line of a script, and what a binary loads
            programs.push_back(std::move(item));
        }
    }
    for (const auto& package : config.packages) add_named_paths(config, package, programs);
    for (const auto& node : config.cluster.nodes)
        programs.push_back({std::string(machine_question), "", "node_name", node.where, {node.name}, false});
}

void judge_root_commands(const named_program& item, const program_looks& looks, problems& found) {
    using namespace findings;
    if (item.path == line_of_code) return warn_of_code(item, "this command " + std::string(not_plain_text), found);
    nodes_by_text refusals;
    nodes_by_text doubts;
    std::map<doubt_kind, nodes_by_text> vague;
    std::vector<std::string> silent;
    for (const auto& node : item.nodes) {
        const auto* seen = seen_on(looks, node, item);
        if (seen == nullptr) continue;
        if (seen->error == ETIMEDOUT) silent.push_back(node);
        if (!seen->writer.empty()) refusals[seen->writer].push_back(node);
        if (seen->writer.empty() && !seen->digest.empty())
            (seen->error < 0 ? vague[doubt_kind{seen->error}] : doubts)[seen->digest].push_back(node);
    }
    if (item.path == machine_question) {
        for (const auto& [text, nodes] : doubts)
            report(found, item, false,
                   text + " on " + listed(nodes) +
                       ". That user could become root on all nodes; give it to root (namei -l shows the owners)");
        return;
    }
    for (const auto& [kind, texts] : vague)
        for (const auto& [text, nodes] : texts) warn_of_vague_doubt(item, kind, text + " on " + listed(nodes), found);
    auto says_more = [&item](const problem& known) {
        return known.message.starts_with(item.path.substr(named_prefix.size()) + " runs as root");
    };
    if (!doubts.empty() && std::any_of(found.begin(), found.end(), says_more)) return;
    const char* remedy =
        item.path.starts_with(commands_prefix)
            ? "give it to root, or leave it to a program that runs with User= (then systemctl daemon-reload)"
        : item.keyword.starts_with("service_")
            ? "give it to root, or run the whole line as that user: service_user USER"
            : "give it to root, or leave it to a program behind /usr/bin/setpriv --reuid USER --regid GROUP "
              "--init-groups /usr/bin/env";
    constexpr const char* remedy_for_link =
        "let root own the directory above it, or add NoNewPrivileges=yes (then systemctl daemon-reload)";
    for (const auto& [text, nodes] : refusals)
        report(found, item, !item.in_force,
               text + " on " + listed(nodes) + "; " + (!text.contains(swapped_link_text) ? remedy : remedy_for_link));
    for (const auto& [text, nodes] : doubts)
        report(found, item, false,
               text + " on " + listed(nodes) +
                   ", and root is told to use it or its directory. That user could become root; " + remedy);
    if (!silent.empty())
        report(found, item, false,
               "systemd did not answer on " + listed(silent) + ", so nobody has seen what " +
                   item.path.substr(commands_prefix.size()) + " runs as root; check again");
}

}  // namespace mainstay
