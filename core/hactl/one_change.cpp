#include "hactl/one_change.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>
#include <utility>

#include "hactl/fields.hpp"
#include "model/parts.hpp"
#include "model/syntax/print.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

// A new package goes where `cluster apply` would find its file, so that a later apply has nothing to reorder.
std::vector<named_text> texts_to_apply(const context& c, const one_change& change) {
    auto all = as_written(change.wanted, runtime::read_own_files(c.around.config_dir), c.around.config_dir);
    for (const auto& own : change.given) {
        if (std::any_of(all.begin(), all.end(), [&own](const auto& item) { return item.name == own.name; })) continue;
        auto file = c.around.config_dir + "/packages/" + own.name + ".conf";
        auto next = std::find_if(all.begin() + 1, all.end(), [&file](const auto& item) { return item.file > file; });
        all.insert(next, {own.name, file, {}});
    }
    std::vector<named_text> out;
    for (const auto& item : all) {
        auto before = out.size();
        std::map<std::string, std::size_t> above;  // keeps the line numbers of a file with several packages
        for (const auto& own : change.given) {
            auto& lines_above = above[own.file];
            if (own.name == item.name) out.push_back({own.file, std::string(lines_above, '\n') + own.text});
            lines_above += static_cast<std::size_t>(std::count(own.text.begin(), own.text.end(), '\n'));
        }
        if (out.size() == before) out.push_back({item.file, item.text});
    }
    return out;
}

// The daemon has to know what the files hold now. Else it would miss the next change, if that takes this one back.
void write_own_files(const context& c, const one_change& change, bool changed) {
    auto followed = runtime::read_text(runtime::followed_file(c.given.state_dir));
    auto before = followed.text.empty() ? change.before : parse_configuration(std::vector{followed}).config;
    auto after = runtime::parse_here(texts_to_apply(c, change), change.wanted).config;
    const auto& dir = c.around.config_dir;
    auto files = runtime::read_own_files(dir);
    if (auto wrong = runtime::against_following(files); !wrong.empty())
        return c.to.err("hactl: the change is in force, but this node's files are not updated: " + wrong + '\n');
    bool records = changed && !followed.text.empty();
    if (auto begun = records ? runtime::write_private_file(runtime::following_file(c.given.state_dir),
                                                           print_configuration(after))
                             : result<void>();
        !begun)
        return c.to.err("hactl: the change is in force, but " + begun.error().message + '\n');
    bool whole = true;
    for (const auto& item : follow_change(files, before, after, dir, change.given)) {
        auto written = runtime::change_file(item);
        whole = whole && written;
        if (!written) c.to.err("hactl: the change is in force, but " + written.error().message + '\n');
        if (written && item.unapplied)
            c.to.err("hactl: an edit that was not applied is kept as " + item.file + ".unapplied*\n");
    }
    if (records && whole) (void)runtime::finish_following(c.given.state_dir);
}

// "agent" for the instance "agent@node1".
std::string without_node(const std::string& instance) { return instance.substr(0, instance.find('@')); }

// These are the words of cluster::effects_on_packages().
bool starts_a_part(const json& change) {
    const auto line = change.is_string() ? change.get<std::string>() : "";
    auto has = [&line](const char* words) { return line.contains(words); };
    return has(": starts service ") || has(": mounts file system ") || has(": activates ") || has(": adds address ") ||
           (has(": runs ") && line.ends_with(" start"));
}

bool stops_a_script(const json& change) {
    const auto line = change.is_string() ? change.get<std::string>() : "";
    return line.contains(": runs ") && line.ends_with(" stop");
}

// Such a service counts its restarts from 0.
bool is_new_service(const one_change& change, const std::string& package, const std::string& service) {
    const auto* before = find_package(change.before, package);
    if (before == nullptr) return true;
    for (const auto& item : change.given)
        for (const auto& after :
             runtime::parse_here(std::vector<named_text>{{item.file, item.text}}, change.before).config.packages)
            for (const auto& coming : after.name == package ? parts_only_in(after, *before) : std::vector<part>())
                if (coming.kind == part_kind::service && coming.name == service) return true;
    return false;
}

bool is_given(const one_change& change, const json& package) {
    const auto name = without_node(text_of(package, "name"));
    return std::any_of(change.given.begin(), change.given.end(),
                       [&name](const auto& item) { return item.name == name; });
}

// A service with a wrong command line ends at once. No event says that it will stay, so it gets a moment. That moment
// begins when the former service has ended.
void await_new_parts(const context& c, const one_change& change) {
    constexpr int moments_max = 35;  // more than the default of service_halt_timeout
    bool waited = false;
    for (int moment = 0; moment < moments_max; ++moment) {
        std::this_thread::sleep_for(std::chrono::seconds(2));
        const auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
        const auto& all = member(status, "packages");
        const bool waits = std::any_of(all.begin(), all.end(), [&change](const json& package) {
            return is_given(change, package) && is_set(package, "awaits_part");
        });
        if (!std::exchange(waited, waits) && !waits) return;
        if (moment == 0 && !c.to.json) c.to.err("the change is in force; waiting for its scripts and services\n");
    }
}

// Says why the package was disabled on a node, and on which one.
std::string newest_failure(const json& package) {
    const auto& all = member(package, "disabled_by");
    const auto newest = std::max_element(all.begin(), all.end(), [](const json& one, const json& other) {
        return number_of(one, "since") < number_of(other, "since");
    });
    return newest == all.end() ? text_of(package, "state")
                               : text_of(*newest, "node") + ": " + text_of(*newest, "reason");
}

// A package also counts as running while one of its parts starts again.
bool is_up(const json& package) { return text_of(package, "state") == "running" || is_set(package, "awaits_part"); }

// Most likely they need a package of the change.
std::string others_that_have_ended(const json& status, const one_change& change, const running_generations& ran) {
    std::string names;
    for (const auto& package : member(status, "packages"))
        if (const auto name = text_of(package, "name"); !is_given(change, package) && ran.contains(name) &&
                                                        !is_up(package) && text_of(package, "state") != "detached")
            names += (names.empty() ? "" : ", ") + name;
    return names.empty() ? names : ". These ran before the change too, and don't run now: " + names;
}

// The former text of the given packages. Empty if one of them did not run, because that text may be as wrong.
std::string former_text(const context& c, const one_change& change, const running_generations& running) {
    std::string text;
    const auto& dir = c.around.config_dir;
    const auto chapters = as_written(change.before, runtime::read_own_files(dir), dir);
    for (const auto& own : change.given) {
        auto is_of_it = [&own](const auto& item) { return without_node(item.first) == own.name; };
        if (std::none_of(running.begin(), running.end(), is_of_it)) return {};
        for (const auto& item : chapters)
            if (item.name == own.name) text += item.text + (item.text.ends_with('\n') ? "" : "\n");
    }
    return text;
}

// The command that enables the packages again after a failure. Empty if it would also undo an earlier `disable`.
std::string enabling_command(const context& c, const one_change& change) {
    const auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
    for (const auto& package : member(status, "packages"))
        if (is_given(change, package) && (!is_set(package, "switching") || !member(package, "disabled_on").empty()))
            return {};
    std::string text;
    for (const auto& item : change.given) text += " && hactl package enable " + item.name + " --all-nodes";
    return text;
}

// Mainstay does not go back by itself, because the new server may have changed the data already.
std::string way_back(const context& c, const one_change& change, const std::string& former,
                     const std::string& enabling) {
    const auto path = run_dir(c) + '/' + change.given.front().name + "-former-" + std::to_string(::getpid()) + ".conf";
    if (former.empty() || !runtime::write_private_file(path, former)) return {};
    const char* advice =
        enabling.empty()
            ? ". The way back enables nothing, because the package was disabled somewhere before this change"
            : "";
    return advice + (". To go back: hactl package change " + path) + enabling;
}

}  // namespace

running_generations generations_now(const context& c) {
    running_generations all;
    const auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
    for (const auto& package : member(status, "packages"))
        if (is_up(package)) all[text_of(package, "name")] = number_of(package, "generation").value_or(0);
    return all;
}

std::string failed_packages(const context& c, const one_change& change, bool starts_parts,
                            const running_generations& generations) {
    if (starts_parts) await_new_parts(c, change);
    auto status = ask_daemon(c, "status", json::object());
    if (!status) return ". Nobody has seen what runs now: " + status.error().message;
    std::string out;
    std::set<std::string> explained;
    for (const auto& package : member(*status, "packages")) {
        auto instance = text_of(package, "name");
        auto name = without_node(instance);
        if (!is_given(change, package)) continue;
        auto state = text_of(package, "state");
        auto ran = starts_parts ? generations.find(instance) : generations.end();
        if (ran != generations.end() && ran->second == number_of(package, "generation") &&
            is_set(package, "awaits_part")) {
            out += fmt::format(". Package {} is not through with the change yet: see hactl status", instance);
        } else if (!is_up(package) && state != "detached" && is_set(package, "switching") &&
                   !member(package, "disabled_on").empty()) {
            out += !explained.insert(name).second ? ". Package " + instance + " does not run either"
                                                  : fmt::format(
                                                        ". Package {0} does not run now ({2}): see hactl explain {1}. "
                                                        "After a repair: hactl package enable {1} "
                                                        "--all-nodes",
                                                        instance, name, newest_failure(package));
        } else if (ran != generations.end() && state == "detached") {
            out += fmt::format(". Nobody has seen how package {} takes the change, because its node is detached now",
                               instance);
        } else if (ran != generations.end() &&
                   (state != "running" || ran->second != number_of(package, "generation"))) {
            out += fmt::format(". Package {} has not kept running: see hactl explain {}", instance, name);
        }
        for (const auto& part : member(package, "not_added"))
            out += fmt::format(". Package {} runs without {}: see hactl status", instance,
                               part.is_string() ? part.get<std::string>() : "");
        for (const auto& part : member(package, "not_stopped"))
            out += fmt::format(". The stop of {} has failed, so what it has started may still run: see hactl status",
                               part.is_string() ? part.get<std::string>() : "");
        for (const auto& service : member(package, "services"))
            if (starts_parts && text_of(service, "state") == "failed")
                out += fmt::format(". Service {} does not stay up, and {} runs without it: see hactl status",
                                   text_of(service, "name"), instance);
            else if (number_of(service, "restarts") > 0 && is_new_service(change, name, text_of(service, "name")))
                out += fmt::format(". Service {} has ended already, and was restarted: see hactl history",
                                   text_of(service, "name"));
    }
    return out.empty() ? out : out + others_that_have_ended(*status, change, generations);
}

reply<one_change> begin_change(const context& c) {
    auto got = ask_daemon(c, "cluster.get", json::object());
    if (!got) return std::unexpected(got.error());
    if (is_set(*got, "hidden"))
        return std::unexpected(call_error{exit_code::denied, "only root may change the configuration", {}});
    auto parsed = parse_configuration(std::vector<named_text>{{"in force", text_of(*got, "text")}});
    if (!parsed.ok()) return refusal("this hactl can't read the configuration in force: " + to_text(parsed.found[0]));
    return one_change{parsed.config, text_of(*got, "id"), parsed.config};
}

exit_code say_nothing_to_do(const context& c, const std::string& text) {
    const auto status = ask_daemon(c, "status", json::object());
    if (!status) return report(c, status.error());
    if (is_set(member(*status, "quorum"), "have")) return say_done(c, text, false);
    return report(c, {exit_code::no_leader,
                      "nothing was changed. This node has no quorum, so its configuration may be out of date",
                      {}});
}

json request_of(const context& c, const one_change& change) {
    return {{"files", files_json(texts_to_apply(c, change))}, {"since", change.since}, {"remove", change.remove}};
}

reply<json> apply_change(const context& c, const one_change& change) {
    // The daemon would write the same files at the same time, without the administrator's comments.
    auto lock = runtime::lock_own_files(run_dir(c), true);
    if (!lock) return refusal(lock.error().message);
    auto applied = perform(c, "cluster.apply", request_of(c, change));
    if (!applied) return applied;
    write_own_files(c, change, is_set(*applied, "changed", true));
    return applied;
}

exit_code finish_change(const context& c, const one_change& change, const std::string& done) {
    if (c.given.plan) return act(c, "cluster.apply", request_of(c, change));
    const auto running = change.given.empty() ? running_generations() : generations_now(c);
    const auto former = former_text(c, change, running);
    const auto enabling = former.empty() ? std::string() : enabling_command(c, change);
    auto applied = apply_change(c, change);
    if (!applied || !is_set(*applied, "changed", true)) return show_result(c, applied);
    const auto& changes = member(*applied, "changes");
    bool starts = std::any_of(changes.begin(), changes.end(), starts_a_part);
    bool waits = starts || std::any_of(changes.begin(), changes.end(), stops_a_script);
    auto failed = change.given.empty() ? std::string() : failed_packages(c, change, waits, running);
    if (waits && !failed.empty()) {
        if (!c.to.json) show_changes(c, *applied);
        return refuse(c, done + failed + (starts ? way_back(c, change, former, enabling) : ""));
    }
    (*applied)["text"] = done + failed;
    return show_result(c, applied);
}

}  // namespace mainstay::hactl
