// package add, change, remove; edit; cluster get: one part of the configuration at a time.
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/switching_words.hpp"
#include "hactl/fields.hpp"
#include "hactl/one_change.hpp"
#include "hactl/own_machine.hpp"
#include "model/syntax/print.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

reply<one_change> change_by_package_file(const context& c) {
    auto file = runtime::read_text(c.given.words.front());
    if (!file.unreadable.empty()) return refusal(file.name + " " + file.unreadable);
    auto change = begin_change(c);
    if (!change) return change;
    change->given = chapters_of(file);
    if (change->given.empty()) return refusal(file.name + " has no package: a line `package_name NAME` was expected");
    for (const auto& item : change->given)
        if (item.name.empty())
            return refusal(file.name + " has a cluster_name. Use hactl cluster apply for a whole configuration");
    return change;
}

bool is_in_force(const one_change& change, const chapter& item) {
    auto parsed =
        runtime::parse_here(std::vector<named_text>{{"", print_cluster(change.before.cluster)}, {"", item.text}});
    return parsed.ok() && !changed_chapters(change.before, parsed.config).contains(item.name);
}

// Empty if no package has a similar name.
std::string meant_package(const configuration& config, const std::string& name) {
    std::vector<std::string_view> names;
    for (const auto& package : config.packages) names.push_back(package.name);
    auto nearest = nearest_word(name, names);
    return nearest.empty() ? "" : "; did you mean " + nearest + "?";
}

// What the status says of each instance of this package. Empty if the daemon does not answer.
std::vector<json> instances_of(const context& c, const std::string& name) {
    auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
    std::vector<json> found;
    for (const auto& package : member(status, "packages"))
        if (auto instance = text_of(package, "name"); instance == name || instance.starts_with(name + '@'))
            found.push_back(package);
    return found;
}

// A plan can't enable nodes too. So it is advised only if the package is seen to be disabled on no node.
std::string effect_on_others(const context& c, const package_config& package) {
    if (package.dependencies.empty() && !package.priority) return {};
    std::string warning = ". That may move or halt other packages";
    const auto instances = instances_of(c, package.name);
    auto is_disabled = [](const json& instance) { return !member(instance, "disabled_on").empty(); };
    if (instances.empty() || std::any_of(instances.begin(), instances.end(), is_disabled)) return warning;
    return warning + ": hactl package enable " + package.name + " --plan shows which";
}

bool is_off_as_new(const json& instance) {
    return !is_set(instance, "switching") &&
           text_of(member(instance, "switching_by"), "reason") == new_in_running_cluster;
}

// Says who has halted or disabled the new package, or is empty.
std::string order_against(const context& c, const std::string& name) {
    for (const auto& instance : instances_of(c, name))
        if (const auto& by = member(instance, "switching_by");
            !is_set(instance, "switching") && !is_off_as_new(instance))
            return '"' + text_of(by, "reason") + "\" by " + text_of(by, "by");
    return {};
}

// In a cluster that runs, a new package is off until somebody names it.
reply<std::string> switch_on(const context& c, const package_config& package) {
    auto head = "package " + package.name;
    if (!package.auto_run) return head + " is added. It has auto_run no: hactl package start " + package.name;
    if (package.type == package_config::kind::system_multi_node) return head + " is added, and starts on every node";
    // The start of a former package of the same file may have taken minutes.
    if (auto order = order_against(c, package.name); !order.empty())
        return refusal(head + " is added, but not started, because of " + order);
    auto started = perform(c, "package.start", {{"package", package.name}});
    if (!started) {
        auto error = started.error();
        // A start that waits is active, so its package can't be changed yet.
        const auto halt = "hactl package halt " + package.name + " ends that wait. Then ";
        const bool waits = error.message.contains("its start waits");
        error.message = head + " is added, and switched off: " + error.message + ". " + (waits ? halt : "") +
                        "hactl edit " + package.name + " changes it; hactl package enable " + package.name +
                        " --all-nodes lets it try again" + effect_on_others(c, package);
        return std::unexpected(error);
    }
    if (auto enabled = perform(c, "package.enable", {{"package", package.name}, {"if_new", true}}); !enabled) {
        auto error = enabled.error();
        error.message = head + " is added and was started, but not enabled: " + error.message +
                        ". hactl status shows whether it runs; hactl package enable " + package.name +
                        " turns its switching on" + effect_on_others(c, package);
        return std::unexpected(error);
    }
    auto text = text_of(*started, "text");
    if (!is_set(*started, "changed", true)) return text + "; its switching was off, and is on now";
    if (auto at = text.find("; its switching is off"); at != std::string::npos)
        text.erase(at, text.find("; but ", at) - at);
    return text;
}

// An add that was interrupted, or whose start was refused, has left the package switched off.
bool was_never_switched_on(const context& c, const std::string& name) {
    const auto instances = instances_of(c, name);
    return !instances.empty() && is_off_as_new(instances.front());
}

// cluster.apply says that a new package does not start by itself. This command starts it.
json without_word_of_start(json answer) {
    json changes = json::array();
    for (const auto& line : member(answer, "changes"))
        if (line.is_string() && line.get<std::string>().find(": does not start by itself") == std::string::npos)
            changes.push_back(line);
    return {{"problems", answer["problems"]}, {"changes", changes}, {"changed", true}};
}

exit_code plan_add(const context& c, const one_change& change) {
    auto request = request_of(c, change);
    request["plan"] = true;
    auto plan = ask_daemon(c, "cluster.apply", request).transform(without_word_of_start);
    if (plan)
        plan->update(
            {{"changed", false},
             {"text",
              "Nothing was changed. Without --plan it is also started and switched on, unless it has auto_run no."}});
    return show_result(c, plan);
}

// Shows the errors of the edited text, or what would come of it.
exit_code plan_edit(const context& c, one_change& change, const std::string& name, const std::string& path) {
    change.given = chapters_of(runtime::read_text(path));
    if (change.given.size() != 1 || change.given.front().name != name)
        return refuse(c, (name.empty() ? "the cluster" : "package " + name) +
                             " alone was expected in this text. Packages come and go by hactl package add and remove");
    if (c.given.yes) return exit_code::done;
    auto request = request_of(c, change);
    request["plan"] = true;
    return read(c, "cluster.apply", request, [&c](json plan) {
        plan.erase("plan_id");
        return show_plan(c, plan);
    });
}

exit_code edit_and_apply(const context& c, one_change& change, const chapter& part, const std::string& path) {
    for (;;) {
        if (auto edited = run_editor(path); !edited) return refuse(c, edited.error().message);
        if (runtime::read_text(path).text == part.text) return say_done(c, "nothing was changed", false);
        if (auto now = begin_change(c); now && now->since != change.since)
            return refuse(c, "somebody else has changed the configuration meanwhile, so nothing was applied");
        auto planned = plan_edit(c, change, part.name, path);
        if (planned == exit_code::done) break;
        if (c.given.yes || !says_yes(c, "Edit it again?")) return planned;
    }
    if (!c.given.yes && !says_yes(c, "Apply this?")) return refuse(c, "nothing was changed");
    return finish_change(c, change, "the change is in force");
}

exit_code write_all_files(const context& c) {
    auto now = begin_change(c);
    if (!now) return report(c, now.error());
    auto lock = runtime::lock_own_files(run_dir(c), true);
    auto files = runtime::read_own_files(c.around.config_dir);
    if (auto wrong = runtime::against_following(files); !wrong.empty()) return refuse(c, wrong);
    // Every chapter is looked at, also one that is only here.
    std::vector<chapter> here;
    for (const auto& file : files)
        for (auto& item : chapters_of(file)) here.push_back(std::move(item));
    auto changes = follow_change(files, {}, now->before, c.around.config_dir, here);
    for (const auto& item : changes)
        if (auto written = runtime::change_file(item); !written) return refuse(c, written.error().message);
    return say_done(c,
                    c.around.config_dir + " has what is in force" +
                        (changes.empty() ? "" : "; a file that differed is kept as NAME.conf.unapplied*"),
                    !changes.empty());
}

}  // namespace

std::vector<package_config> needed_ones_first(std::vector<package_config> list) {
    for (auto next = list.begin(); next != list.end(); ++next) {
        auto free = std::find_if(next, list.end(), [&](const auto& item) {
            return std::none_of(next, list.end(), [&item](const auto& other) { return item.needs(other.name); });
        });
        if (free != list.end()) std::rotate(next, free, free + 1);
    }
    return list;
}

exit_code cluster_get(context& c) {
    if (c.given.write) return write_all_files(c);
    return read(c, "cluster.get", json::object(), [&c](const json& answer) {
        c.around.to.out(text_of(answer, "text"));  // never folded: it has to be read back
        return exit_code::done;
    });
}

exit_code package_add(context& c) {
    auto change = change_by_package_file(c);
    if (!change) return report(c, change.error());
    std::vector<named_text> added;
    for (const auto& item : change->given) {
        bool known = find_package(change->before, item.name) != nullptr;
        if (known && !is_in_force(*change, item))
            return refuse(c, "there is a package " + item.name + " already: hactl package change " + item.file);
        if (!known || was_never_switched_on(c, item.name)) added.push_back({item.file, item.text});
    }
    if (added.empty()) return say_nothing_to_do(c, "it was added before; hactl status shows whether it runs");
    if (c.given.plan) return plan_add(c, *change);
    auto applied = apply_change(c, *change).transform(without_word_of_start);
    if (!applied) return report(c, applied.error());
    if (!c.to.json) show_changes(c, std::exchange(*applied, json::object()));
    std::string text;
    auto code = exit_code::done;
    bool starts_service = false;
    for (const auto& package : needed_ones_first(runtime::parse_here(added).config.packages)) {
        starts_service = starts_service || (package.auto_run && !package.services.empty());
        auto said = switch_on(c, package);
        if (!said) code = report(c, said.error());
        if (said) text += (text.empty() ? "" : "\n") + *said;
    }
    if (code == exit_code::done && starts_service)
        if (auto failed = failed_packages(c, *change, true, generations_now(c)); !failed.empty())
            return refuse(c, "the change is in force" + failed);
    (*applied)["text"] = text;
    return code == exit_code::done ? show_result(c, applied) : code;
}

exit_code package_change(context& c) {
    auto change = change_by_package_file(c);
    if (!change) return report(c, change.error());
    for (const auto& item : change->given)
        if (find_package(change->before, item.name) == nullptr)
            return refuse(c, "there is no package " + item.name + " yet: hactl package add " + item.file);
    return finish_change(c, *change, "the change is in force");
}

exit_code package_remove(context& c) {
    const auto& name = c.given.words.front();
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    if (std::erase_if(change->wanted.packages, [&name](const auto& item) { return item.name == name; }) == 0)
        return say_nothing_to_do(c, "there is no package " + name + ", so nothing was changed");
    for (const auto& other : change->wanted.packages)
        for (const auto& item : other.dependencies)
            if (item.package == name)
                return refuse(c, "package " + other.name + " has a dependency on " + name +
                                     ": first take that out, or remove " + other.name);
    change->remove = {name};
    return finish_change(c, *change, "package " + name + " is removed");
}

exit_code edit(context& c) {
    if (!c.given.yes && (!c.around.ask || c.to.json))
        return report(c,
                      {exit_code::usage, "hactl edit asks before it applies. Without a terminal it needs --yes", {}});
    auto name = c.given.words.empty() ? "" : c.given.words.front();
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    const auto& dir = c.around.config_dir;
    for (const auto& part : as_written(change->before, runtime::read_own_files(dir), dir)) {
        if (part.name != name) continue;
        auto path = run_dir(c) + "/" + (name.empty() ? "cluster" : name) + "-" + std::to_string(::getpid()) + ".conf";
        if (auto written = runtime::write_private_file(path, part.text); !written)
            return refuse(c, written.error().message);
        auto code = edit_and_apply(c, *change, part, path);
        if (code == exit_code::done) ::unlink(path.c_str());
        if (code != exit_code::done) c.to.err("hactl: your text is kept in " + path + '\n');
        return code;
    }
    return refuse(c, "there is no package " + name + meant_package(change->before, name));
}

}  // namespace mainstay::hactl
