// cluster check, apply: configuration files from this node's disk.
#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "hactl/command.hpp"
#include "hactl/fields.hpp"
#include "hactl/render.hpp"
#include "model/rules/check.hpp"
#include "model/rules/root_commands.hpp"
#include "model/syntax/parse.hpp"
#include "model/timing.hpp"
#include "runtime/admin/problem.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/instance_configs.hpp"
#include "runtime/own_files.hpp"
#include "runtime/plugin_catalog.hpp"
#include "runtime/program_files.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

std::string counted(std::size_t count, const char* word) {
    return fmt::format("{} {}{}", count, word, count == 1 ? "" : "s");
}

exit_code show_checked(const context& c, const json& checked, std::size_t files) {
    const auto& problems = member(checked, "problems");
    c.to.err(render_problems(problems, c.to));
    std::size_t errors = 0;
    for (const auto& item : problems) errors += text_of(item, "severity") == "error" ? 1 : 0;
    if (!is_set(checked, "ok") || errors != 0) {
        c.to.err(
            fmt::format("hactl: {} in {}; nothing was changed\n", counted(errors, "error"), counted(files, "file")));
        return exit_code::refused;
    }
    c.to.out(text_of(checked, "timing"));
    for (const auto& change : member(checked, "changes")) {
        if (change.is_string()) c.to.line("would change  " + change.get<std::string>());
    }
    auto warnings = problems.size();
    c.to.line(fmt::format("{} good{}", counted(files, "file"),
                          warnings == 0 ? "" : ", with " + counted(warnings, "warning")));
    return exit_code::done;
}

// Of the programs of packages, those that this machine may have to run.
void look_here(const context& c, const std::vector<named_text>& files, runtime::checked_files& checked) {
    auto programs = programs_of(checked.config);
    add_further_questions(checked.config, programs);
    auto where = where_to_look(programs);
    auto here = where.find(c.around.node);
    if (here != where.end()) {
        program_looks looks;
        auto seen = runtime::look_at_programs(here->second);
        for (std::size_t i = 0; i < seen.size(); ++i) looks[here->first].seen[here->second[i]] = seen[i];
        runtime::add_programs(checked, files, programs, looks);
    }
    auto elsewhere = where_to_look(programs_of(checked.config));
    elsewhere.erase(c.around.node);
    if (!elsewhere.empty() && !c.to.json)
        c.to.err("hactl: the scripts and programs of packages were not looked at on other nodes\n");
}

void try_plugins_here(const context& c, const std::vector<named_text>& files, runtime::checked_files& checked) {
    if (!checked.ok()) return;
    auto instances = runtime::instances_to_try({c.around.node, c.given.plugin_dir, {}, {}}, {}, checked.config);
    if (instances.empty()) return;
    std::vector<plugin::instance_config> configs;
    configs.reserve(instances.size());
    for (const auto& item : instances) configs.push_back(item.config);
    auto trials = runtime::try_plugins(c.around.plugin_host, configs);
    if (!trials) {
        if (!c.to.json) c.to.err("hactl: " + trials.error().message + '\n');
        return;
    }
    auto found = runtime::judge_trials(instances, *trials);
    for (auto& item : found)
        if (item.message.ends_with(runtime::while_address_is_taken))
            item.message += ". That is no fault if the package runs there: without mainstayd this check can't know";
    runtime::add_problems(checked, files, found);
}

}  // namespace

// Without mainstayd: the same checks, with the plugins that are installed where hactl runs.
json check_without_daemon(const context& c, const std::vector<named_text>& files) {
    json out{{"ok", false}, {"problems", json::array()}, {"changes", json::array()}, {"timing", ""}};
    runtime::checked_files checked;
    std::error_code problem;
    bool there = std::filesystem::is_directory(c.given.plugin_dir, problem);
    auto installed = there ? runtime::describe_plugins(c.around.plugin_host, c.given.plugin_dir)
                           : result<runtime::plugin_list>(fail("there are no plugins in '" + c.given.plugin_dir + "'"));
    if (installed) {
        checked = runtime::check_files(files, *installed, c.given.plugin_dir);
    } else {
        auto parsed = runtime::parse_here(files);
        checked.found = examine(parsed);
        checked.config = std::move(parsed.config);
        if (!c.to.json) {
            c.to.err("hactl: " + installed.error().message + "; the parameters of plugins were not checked\n");
        }
    }
    if (installed) try_plugins_here(c, files, checked);
    look_here(c, files, checked);
    out["problems"] = json::parse(runtime::problems_json(checked.found));
    out["ok"] = !has_errors(checked.found);
    if (out["ok"] == true) out["timing"] = mainstay::explain(timings_of(checked.config.cluster));
    return out;
}

std::vector<named_text> read_files(const context& c, const std::vector<std::string>& names) {
    for (const auto& file : names.empty() ? runtime::misnamed_files(c.around.config_dir) : std::vector<std::string>())
        c.to.err("hactl: " + file + " is not read, because its name does not end in .conf\n");
    auto out = names.empty() ? runtime::read_own_files(c.around.config_dir) : std::vector<named_text>();
    std::transform(names.begin(), names.end(), std::back_inserter(out), runtime::read_text);
    return out;
}

json files_json(const std::vector<named_text>& files) {
    json out = json::array();
    for (const auto& file : files) {
        // A mainstayd that does not know `unreadable` must not take it for an empty file.
        out.push_back({{"name", file.name}, {"text", file.unreadable.empty() ? file.text : "unreadable"}});
        if (!file.unreadable.empty()) out.back()["unreadable"] = file.unreadable;
    }
    return out;
}

namespace {

// The id of the configuration in force, once this node's files have followed it: until then they would take the newest
// change back. Empty where files have never followed one.
reply<std::string> followed_configuration(const context& c, std::int64_t wait_ms) {
    using namespace std::chrono_literals;
    auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(wait_ms);
    for (;; std::this_thread::sleep_for(50ms)) {  // pace: the daemon does not tell when it has written them
        auto followed = runtime::read_text(runtime::followed_file(c.given.state_dir)).text;
        auto now = followed.empty() ? json() : ask_daemon(c, "cluster.get", json::object()).value_or(json());
        if (now.is_null() || text_of(now, "text").ends_with(followed)) return text_of(now, "id");
        if (std::chrono::steady_clock::now() >= end)
            return refusal("the files in " + c.around.config_dir +
                           " may lack the newest change, so nothing was applied. "
                           "mainstayd.log says why they can't be written. To apply them all the same, name them");
    }
}

// The edits that were set aside by the last change of the configuration, or since then.
std::set<std::string> edits_set_aside(const context& c) {
    struct stat followed{};
    if (::stat(runtime::followed_file(c.given.state_dir).c_str(), &followed) != 0) return {};
    auto is_new = [&followed](const std::filesystem::path& file) {
        struct stat info{};
        return ::lstat(file.c_str(), &info) == 0 && info.st_ctime >= followed.st_mtime;
    };
    std::set<std::string> names;
    for (const auto& folder : {c.around.config_dir, c.around.config_dir + "/packages"}) {
        std::error_code wrong;
        for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong))
            if (at->path().filename().string().contains(".unapplied") && is_new(at->path())) names.insert(at->path());
    }
    return names;
}

json asked_of(const context& c, const std::vector<named_text>& files) {
    json asked{{"files", files_json(files)}};
    for (const auto& list : c.given.remove)
        for (const auto& name : names_in(list)) asked["remove"].push_back(name);
    if (!c.given.certify_down.empty()) asked["absent"] = names_in(c.given.certify_down);
    return asked;
}

}  // namespace

exit_code cluster_check(context& c) {
    auto files = read_files(c, c.given.words);
    json checked;
    if (!c.given.offline) {
        auto connected = c.around.connect(c.given.socket);
        if (connected) {
            auto answer = connected->call("cluster.check", asked_of(c, files), {}, c.given.wait_ms);
            if (!answer) return report(c, answer.error());
            checked = std::move(*answer);
        } else if (!c.to.json) {
            c.to.err("hactl: checked without mainstayd, which does not answer on " + c.given.socket + '\n');
        }
    }
    if (checked.is_null()) checked = check_without_daemon(c, files);
    if (!c.to.json) return show_checked(c, checked, files.size());
    c.to.line(checked.dump(2, ' ', false, json::error_handler_t::replace));
    return is_set(checked, "ok") ? exit_code::done : exit_code::refused;
}

exit_code cluster_apply(context& c) {
    const auto aside_before = edits_set_aside(c);
    auto since = c.given.words.empty() ? followed_configuration(c, c.given.wait_ms) : reply<std::string>();
    if (!since) return report(c, since.error());
    auto asked = asked_of(c, read_files(c, c.given.words));
    const auto aside = c.given.words.empty() ? edits_set_aside(c) : std::set<std::string>();
    for (const auto& file : aside)
        if (!aside_before.contains(file))
            return refuse(
                c, "nothing was applied, because an earlier change has just replaced your edit. The edit is kept as " +
                       file + ". Make it again, then apply");
    for (const auto& file : aside)
        c.to.err("hactl: warning: this leaves out the edit in " + file + ". Remove that file if you don't need it\n");
    if (!since->empty()) asked["since"] = *since;
    if (c.given.plan) return act(c, "cluster.apply", std::move(asked));
    auto applied = perform(c, "cluster.apply", std::move(asked));
    // A script may edit the files next. If they can't be updated, the status says so.
    constexpr std::int64_t usual_wait_ms = 5000;
    if (applied) (void)followed_configuration(c, std::min<std::int64_t>(c.given.wait_ms, usual_wait_ms));
    return show_result(c, applied);
}

}  // namespace mainstay::hactl
