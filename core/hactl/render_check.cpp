// The status in few words: for a monitoring system, and for somebody who waits for a command.
#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "hactl/fields.hpp"
#include "hactl/render.hpp"
#include "runtime/admin/hint_words.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

// The alarm about a link may take 45 s. The table shows the silence at once.
std::vector<std::string> silent_links(const json& status) {
    std::vector<std::string> found;
    const auto& alarms = member(status, "alarms");
    // A link that has failed on this node is down for all peers, although their datagrams may still come.
    std::set<std::string> failed_here;
    for (const auto& node : member(status, "nodes"))
        for (const auto& link : member(node, "links"))
            if (!text_of(link, "text").empty()) failed_here.insert(text_of(link, "name"));
    for (const auto& node : member(status, "nodes"))
        for (const auto& link : member(node, "links")) {
            auto name = "heartbeat link " + text_of(link, "name");
            auto tells = [&name](const json& alarm) { return text_of(alarm, "text").starts_with(name + ' '); };
            bool is_peer = text_of(node, "state") == "running" && text_of(node, "name") != text_of(status, "node");
            if (is_peer && !is_set(link, "up") && !is_set(link, "too_early") &&
                !failed_here.contains(text_of(link, "name")) && std::none_of(alarms.begin(), alarms.end(), tells))
                found.push_back("nothing comes from " + text_of(node, "name") + " over " + name);
            // Only the node itself knows such a cause.
            if (auto cause = text_of(link, "text"); !cause.empty()) found.push_back(name.append(": ").append(cause));
        }
    return found;
}

// No alarm tells of these.
std::vector<std::string> ended_in_maintenance(const json& package) {
    std::vector<std::string> names;
    if (text_of(package, "state") != "running" || !member(package, "maintenance").is_object()) return names;
    for (const auto& service : member(package, "services"))
        if (text_of(service, "state") == "failed") names.push_back(text_of(service, "name"));
    return names;
}

// The restart of a part in a running package is shown as `starting` too.
bool starts_as_a_whole(const json& package) {
    return text_of(package, "state") == "starting" && !is_set(package, "awaits_part");
}

bool has_package_in_transition(const json& status) {
    const auto& all = member(status, "packages");
    return std::any_of(all.begin(), all.end(), [](const json& package) {
        return starts_as_a_whole(package) || text_of(package, "state") == "halting";
    });
}

// Says why the packages of a node would stay down if it died, although each has a next node. Or is empty.
std::string lack_of_protection(const json& status) {
    for (const auto& fault : member(member(status, "protection"), "faults")) {
        if (text_of(fault, "kind") != "node" || is_set(fault, "survived")) continue;
        std::size_t packages = 0;
        std::size_t with_next = 0;
        for (const auto& package : member(status, "packages")) {
            if (text_of(package, "node") != text_of(fault, "name") || text_of(package, "state") != "running") continue;
            if (text_of(package, "name").contains('@')) continue;  // it belongs to its node
            ++packages;
            with_next += text_of(package, "next").empty() ? 0 : 1;
        }
        if (packages == 0 || with_next != packages) continue;
        // The packages of that node may fail over, and take the place of another one.
        const auto why = text_of(fault, "why");
        const bool displaces = why.contains(" would have to ");
        return fmt::format("{} if node {} dies: {}", displaces ? "a package stays down" : "no failover",
                           text_of(fault, "name"), why);
    }
    return {};
}

// A monitoring system takes all after a bar for figures.
std::string one_line(std::string text) {
    std::replace_if(text.begin(), text.end(), [](char c) { return c == '\n' || c == '|'; }, ' ');
    return text;
}

// Without a quorum any hint may know the cause. With one, most hints only repeat the other lines.
std::vector<std::string> causes_in(const json& status) {
    const bool has_quorum = is_set(member(status, "quorum"), "have");
    std::vector<std::string> found;
    for (const auto& hint : member(status, "hints"))
        if (hint.is_string() && (!has_quorum || hint.get<std::string>().starts_with(runtime::wrong_key_hint)))
            found.push_back(hint.get<std::string>());
    if (auto troubles = joined(member(status, "machine_troubles"), "; "); has_quorum && !troubles.empty())
        found.push_back(std::move(troubles));
    return found;
}

}  // namespace

health health_of(const json& status) {
    if (const auto why = text_of(status, "waiting"); !is_set(status, "formed", true))
        return {health::critical, "this node is in no cluster" + (why.empty() ? "" : ": " + one_line(why))};
    std::vector<std::string> critical;
    auto warnings = silent_links(status);
    if (const auto waiting = text_of(status, "waiting"); !is_set(member(status, "quorum"), "have"))
        critical.push_back("no quorum" +
                           (waiting.empty() ? "" : " (waits for: " + waiting.substr(0, waiting.find(". ")) + ')'));
    std::size_t running = 0;
    const bool moves = has_package_in_transition(status);
    for (const auto& package : member(status, "packages")) {
        auto state = text_of(package, "state", "unknown");
        auto name = "package " + text_of(package, "name");
        bool on_demand = text_of(member(package, "switching_by"), "reason") == "auto_run no";
        // The instance of a multi-node package waits for its own node, which has a line of its own.
        if (state == "waiting" && is_set(package, "node_is_away")) continue;
        // During a move, a package that has a node waits for its turn.
        bool is_stuck = state == "waiting" && (!moves || text_of(package, "next").empty());
        is_stuck = is_stuck || (starts_as_a_whole(package) && !member(package, "not_added").empty());
        bool bad = state == "failed" || state == "lost" || is_stuck || state == "unknown";
        running += state == "running" ? 1 : 0;
        for (const auto& service : ended_in_maintenance(package))
            warnings.push_back(fmt::format("service {} of {} has ended in maintenance", service, name));
        if (state == "running" && !is_set(package, "switching") && !on_demand)
            warnings.push_back(
                name + (member(package, "maintenance").is_object() ? " is in maintenance" : " has its switching off"));
        if (state == "running" && !member(package, "disabled_on").empty())
            warnings.push_back(name + " is switched off on " + joined(member(package, "disabled_on"), ", "));
        if (state == "running" && is_set(package, "no_standby"))
            warnings.push_back(name + " has no node to fail over to");
        if (is_set(package, "next_is_unfit") && member(status, "alarms").empty())  // else an alarm says more
            warnings.push_back(name + " would not come up on " + text_of(package, "next") + ": see hactl status");
        if (is_set(package, "ended_by_failure")) {
            critical.push_back(name + " has failed, and stays down because its switching is off");
            continue;
        }
        const bool was_never_wanted = on_demand && text_of(package, "proof") == "never_started";
        if (state == "running" || (state == "halted" && was_never_wanted)) continue;
        (bad ? critical : warnings).push_back(fmt::format("{} is {}", name, state));
    }
    for (const auto& node : member(status, "nodes"))
        if (auto state = text_of(node, "state", "unknown"); state != "running")
            warnings.push_back(fmt::format("node {}: {}", text_of(node, "name"), state));
    std::size_t chosen_risks = 0;
    for (const auto& alarm : member(status, "alarms")) {
        // A check that is critical all the time could not tell of a failure any more.
        bool chosen = is_set(alarm, "configured");
        chosen_risks += chosen ? 1 : 0;
        (text_of(alarm, "severity") == "critical" && !chosen ? critical : warnings).push_back(text_of(alarm, "text"));
    }
    if (auto devices = joined(member(member(status, "fencing"), "changed"), ", "); !devices.empty())
        warnings.push_back("fencing device " + devices + " was changed, and has not answered yet");
    for (auto& text : causes_in(status)) warnings.push_back(std::move(text));
    // Any other line tells the cause better.
    if (auto lack = lack_of_protection(status); !lack.empty() && critical.empty() && warnings.size() == chosen_risks)
        warnings.push_back(std::move(lack));
    auto level = !critical.empty() ? health::critical : !warnings.empty() ? health::warning : health::ok;
    if (level == health::ok)
        return {level, fmt::format("nodes up: {}, packages running: {}", member(status, "nodes").size(), running)};
    critical.insert(critical.end(), warnings.begin(), warnings.end());
    return {level, one_line(fmt::format("{}", fmt::join(critical, "; ")))};
}

std::string without_figures(const std::string& line) {
    std::string out;
    for (const char c : line)
        if (!out.ends_with(' ') || (c != '.' && (c < '0' || c > '9'))) out += c;
    return out;
}

std::vector<std::string> things_under_way(const json& status) {
    std::vector<std::string> out;
    const auto now = number_of(status, "now").value_or(0);
    if (auto waiting = text_of(status, "waiting"); !waiting.empty()) out.push_back("waits for: " + waiting);
    for (const auto& package : member(status, "packages")) {
        auto state = text_of(package, "state");
        if (state != "starting" && state != "halting") continue;
        auto name = text_of(package, "name");
        auto took = number_of(package, state == "starting" ? "start_took_us" : "halt_took_us");
        out.push_back(fmt::format(
            "{} is still {} on {}{}", name, state, text_of(package, "node", "-"),
            took ? fmt::format("; once before, that took {:.2f} s", static_cast<double>(*took) / 1e6) : ""));
        for (const auto& alarm : member(status, "alarms"))
            if (auto text = text_of(alarm, "text"); text.contains("package " + name + ' '))
                out.push_back(
                    (number_of(alarm, "since").value_or(now) < number_of(package, "since") ? "from before: " : "") +
                    text);
    }
    return out;
}

}  // namespace mainstay::hactl
