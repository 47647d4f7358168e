#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "hactl/fields.hpp"
#include "hactl/render.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

tone tone_of_state(const std::string& state) {
    if (state == "running") return tone::good;
    if (state == "lost" || state == "fenced" || state == "failed") return tone::bad;
    return state == "halted" || state == "left" ? tone::dim : tone::warn;
}

std::string millis(std::int64_t us) {
    if (us < 10'000) return fmt::format("{}.{}ms", us / 1000, us / 100 % 10);
    return fmt::format("{}ms", us / 1000);
}

table::cell links_cell(const json& node) {
    table::cell out;
    for (const auto& link : member(node, "links")) {
        if (!out.empty()) out.push_back({"  "});
        auto name = text_of(link, "name", "-");
        if (!is_set(link, "up")) {
            // Nothing is known of the links of a node whose service was stopped.
            if (text_of(node, "state") == "left") {
                out.push_back({name + " silent", tone::dim});
                continue;
            }
            if (is_set(link, "too_early")) {
                out.push_back({name + " not heard yet", tone::warn});
                continue;
            }
            bool alone = is_set(link, "alone");
            out.push_back({name + (alone ? " hears nobody" : " DOWN"), alone ? tone::warn : tone::bad});
            continue;
        }
        auto rtt = number_of(link, "rtt_us");
        out.push_back({name + ' ' + (rtt ? millis(*rtt) : "up")});
        if (auto loss = number_of(link, "loss_percent"); loss && *loss >= 1) {
            out.push_back({fmt::format(" {}% lost", *loss), tone::warn});
        }
        if (!is_set(link, "counts", true)) out.push_back({" (slow)", tone::dim});
    }
    if (out.empty()) out.push_back({"-"});
    return out;
}

table::cell stonith_cell(const json& node, std::int64_t now, bool has_quorum) {
    table::cell out;
    const auto& fencing = member(node, "fencing");
    if (fencing.is_object()) {
        auto since = number_of(fencing, "since").value_or(now);
        out.push_back(
            {fmt::format("being switched off from {} for {}", text_of(fencing, "from", "-"), age_text(now - since)),
             tone::warn});
    }
    for (const auto& device : member(node, "stonith")) {
        if (!out.empty()) out.push_back({"  "});
        auto state = text_of(device, "state", "unknown");
        auto how = state == "failed" ? tone::bad : tone::plain;
        if (auto from = joined(member(device, "only_from"), ","); !from.empty()) state = "fails from " + from;
        if (is_set(device, "in_doubt")) {
            state = "in doubt";
            how = tone::warn;
        }
        out.push_back(
            {text_of(device, "name", "-") + ' ' + (state == "unknown" && has_quorum ? "untried" : state), how});
        // Devices are asked only now and then.
        constexpr std::int64_t worth_a_word_us = 60'000'000;
        auto age = now - number_of(device, "checked_at").value_or(now);
        if (state == "ok" && age >= worth_a_word_us) out.push_back({' ' + age_text(age) + " ago", tone::dim});
    }
    const auto& watchdog = member(node, "watchdog");
    if (watchdog.is_object()) {
        auto timeout = number_of(watchdog, "timeout_us").value_or(0);
        if (!out.empty()) out.push_back({"  "});
        out.push_back({timeout > 0 ? fmt::format("watchdog {}s", timeout / 1'000'000) : "watchdog NOT ARMED",
                       timeout > 0 ? tone::plain : tone::bad});
        if (text_of(watchdog, "device").empty()) out.push_back({" (removed, but armed until a stop)", tone::warn});
    }
    if (out.empty()) out.push_back({"-"});
    return out;
}

std::string load_text(const json& node) {
    const auto& load = member(node, "load");
    auto used = number_of(load, "used");
    if (!used) return "-";
    auto capacity = number_of(load, "capacity");
    return capacity ? fmt::format("{}/{}", *used, *capacity) : std::to_string(*used);
}

std::string or_dash(const std::string& text) { return text.empty() ? std::string("-") : text; }

std::string node_table(const json& status, const console& to) {
    const auto& nodes = member(status, "nodes");
    auto now = number_of(status, "now").value_or(0);
    bool sites = std::any_of(nodes.begin(), nodes.end(), [](const json& node) { return node.contains("site"); });
    std::vector<std::string> heads{"NODE", "STATE", "HEARTBEAT", "STONITH", "LOAD", "PACKAGES"};
    if (sites) heads.insert(heads.begin() + 1, "SITE");
    table out(std::move(heads));
    for (const auto& node : nodes) {
        auto state = text_of(node, "state", "unknown");
        std::vector<table::cell> row{{{text_of(node, "name", "-")}},
                                     {{state, tone_of_state(state)}},
                                     links_cell(node),
                                     stonith_cell(node, now, is_set(member(status, "quorum"), "have")),
                                     {{load_text(node)}},
                                     {{or_dash(joined(member(node, "packages"), " "))}}};
        if (sites) row.insert(row.begin() + 1, {{text_of(node, "site", "-")}});
        out.add(std::move(row));
    }
    return out.empty() ? std::string() : '\n' + out.text(to);
}

// Who has halted or detached a node. The next administrator must know that before they undo it.
std::string halted_nodes(const json& status) {
    std::string out;
    for (const auto& node : member(status, "nodes")) {
        const auto state = text_of(node, "state");
        if (state != "detached" && (state != "halted" || is_set(status, "halted"))) continue;
        auto age = number_of(status, "now").value_or(0) - number_of(node, "since").value_or(0);
        out +=
            fmt::format("{}: {} {} ago ({})\n", text_of(node, "name"), state, age_text(age), text_of(node, "reason"));
    }
    return out.empty() ? out : '\n' + out;
}

// A package runs on without a part in maintenance, or when a new service has failed.
table::cell state_cell(const json& package) {
    const auto state = text_of(package, "state", "unknown");
    auto has_failed = [](const json& part) { return text_of(part, "state") == "failed"; };
    const bool lacks_part = std::ranges::any_of(member(package, "services"), has_failed) ||
                            std::ranges::any_of(member(package, "resources"), has_failed);
    if (state == "running" && lacks_part) return {{"running (part down)", tone::warn}};
    return {{state, tone_of_state(state)}};
}

table::cell switching_cell(const json& package) {
    if (!is_set(package, "switching")) return {{"off", tone::warn}};
    auto off = joined(member(package, "disabled_on"), ",");
    if (off.empty()) return {{"on"}};
    return {{"on"}, {" not " + off, tone::warn}};
}

std::string package_table(const json& status, const console& to) {
    auto now = number_of(status, "now").value_or(0);
    table out({"PACKAGE", "STATE", "NODE", "SINCE", "SWITCHING", "NEXT", "ADDRESSES"});
    std::string notes;
    for (const auto& package : member(status, "packages")) {
        auto state = text_of(package, "state", "unknown");
        auto since = number_of(package, "since");
        auto name = text_of(package, "name", "-");
        out.add({{{name}},
                 state_cell(package),
                 {{text_of(package, "node", "-")}},
                 {{since && *since > 0 ? age_text(now - *since) : "-"}},
                 switching_cell(package),
                 {{text_of(package, "next", "-") + (is_set(package, "next_is_unfit") ? " (unfit)" : "")}},
                 {{or_dash(joined(member(package, "addresses"), " "))}}});
        auto reason = text_of(package, "reason");
        for (const auto& kept : {maintenance_text(package, now), pin_text(package, now)})
            if (!kept.empty()) notes += fmt::format("{}: {}\n", name, kept);
        for (const auto& off : switching_texts(package, now)) notes += fmt::format("{}: {}\n", name, off);
        const auto& partial = member(package, "partial");
        if (partial.is_object())
            notes += fmt::format("{}: started partly: {}; without {}\n", name, joined(member(partial, "steps"), ", "),
                                 joined(member(partial, "left_out"), ", "));
        if (state != "running" && !reason.empty()) notes += fmt::format("{}: {}\n", name, reason);
        for (const auto& service : member(package, "services")) {
            if (state == "running" && text_of(service, "state") == "failed")
                notes += fmt::format("{}: service {} {}\n", name, text_of(service, "name", "-"),
                                     member(package, "maintenance").is_object()
                                         ? "has ended; nothing follows from it in maintenance"
                                         : "does not stay up");
            auto restarts = number_of(service, "restarts").value_or(0);
            if (restarts == 0) continue;
            auto most = number_of(service, "restart_max");
            notes +=
                fmt::format("{}: service {} was restarted {} time{}{}\n", name, text_of(service, "name", "-"), restarts,
                            restarts == 1 ? "" : "s", most ? fmt::format(" of {}", *most) : std::string());
        }
        for (const auto& resource : member(package, "resources"))
            if (auto restarts = number_of(resource, "restarts").value_or(0); restarts > 0)
                notes +=
                    fmt::format("{}: restarts of resource {}: {}\n", name, text_of(resource, "name", "-"), restarts);
    }
    if (out.empty()) return "\nNo packages.\n";
    return '\n' + out.text(to) + (notes.empty() ? "" : '\n' + notes);
}

std::string fencing_text(const json& status, const console& to, std::int64_t now) {
    const auto& fencing = member(status, "fencing");
    auto state = text_of(fencing, "state");
    if (state == "none") return to.paint("FENCING NONE", tone::bad);
    if (auto from = joined(member(fencing, "only_from"), ","); !from.empty())
        return to.paint("fencing FAILS from " + from, tone::bad);
    if (auto devices = joined(member(fencing, "only_devices"), ","); !devices.empty())
        return to.paint("fencing FAILS with " + devices, tone::bad);
    if (state == "failed") return to.paint("fencing FAILED", tone::bad);
    auto at = number_of(fencing, "verified_at");
    auto nodes = member(status, "nodes").size();
    if (auto untested = member(fencing, "untested").size(); state == "verified" && untested > 0)
        return fmt::format("fencing verified for {} of {}", nodes - untested, nodes);
    if (auto devices = joined(member(fencing, "verified_with"), ","); state == "verified" && !devices.empty())
        return "fencing verified by " + devices;
    if (state == "verified" && at) return "fencing verified " + age_text(now - *at) + " ago";
    if (state == "answers") return "fencing answers";
    if (!member(fencing, "changed").empty()) return "fencing changed, no answer yet";
    // After a boot a node asks no device until it has a quorum, and it may not have read the former tests yet.
    return is_set(member(status, "quorum"), "have") ? "fencing not tried yet" : "fencing unknown";
}

// A halted cluster runs nothing, so it has nothing to protect.
bool tells_protection(const json& status) {
    const auto& faults = member(member(status, "protection"), "faults");
    return faults.is_array() && !faults.empty() && is_set(member(status, "quorum"), "have") &&
           !is_set(status, "halted");
}

std::string protection_text(const json& status, const console& to) {
    if (!tells_protection(status)) return {};
    const auto& protection = member(status, "protection");
    const auto& faults = member(protection, "faults");
    auto survived = number_of(protection, "survived").value_or(0);
    auto all = static_cast<std::int64_t>(faults.size());
    auto text = survived == all ? std::string("survives any one fault")
                                : fmt::format("survives {} of {} faults", survived, all);
    return "   " + (survived == all ? text : to.paint(text, tone::warn));
}

std::string headline(const json& status, const console& to) {
    std::size_t running = 0;
    const auto& nodes = member(status, "nodes");
    for (const auto& node : nodes) running += text_of(node, "state") == "running" ? 1 : 0;
    const auto& quorum = member(status, "quorum");
    auto needed = number_of(quorum, "needed").value_or(0);
    auto present = number_of(quorum, "present").value_or(0);
    auto quorum_text = is_set(quorum, "have") ? fmt::format("quorum {}", needed)
                       : present >= needed
                           ? to.paint("NO QUORUM yet", tone::bad)
                           : to.paint(fmt::format("NO QUORUM (has {}, needs {})", present, needed), tone::bad);
    auto leader = text_of(status, "leader");
    auto leader_text = leader.empty() ? to.paint("no leader", tone::bad) : "leader " + leader;
    auto fencing = fencing_text(status, to, number_of(status, "now").value_or(0));
    auto nodes_text = fmt::format("{}/{} nodes", running, nodes.size());
    auto is_detached = [](const json& node) { return text_of(node, "state") == "detached"; };
    if (const auto detached = std::ranges::count_if(nodes, is_detached); detached > 0)
        nodes_text += fmt::format(", {} detached", detached);
    return fmt::format("{}   {}   {}   {}   {}{}\n", text_of(status, "cluster", "-"),
                       running == nodes.size() ? nodes_text : to.paint(nodes_text, tone::warn), quorum_text,
                       leader_text, fencing, protection_text(status, to));
}

// The first line does not count a halted node either.
json without_halted_nodes(const json& status, json faults) {
    for (const auto& node : member(status, "nodes"))
        if (text_of(node, "state") == "halted")
            for (auto& item : faults)
                if (text_of(item, "kind") == "node" && text_of(item, "name") == text_of(node, "name"))
                    item = json::object();
    return faults;
}

// "3 nodes, 2 heartbeat links": of each kind how many are survived.
std::string survived_text(const json& faults) {
    struct kind_words {
        const char* kind;
        const char* one;
        const char* many;
    };
    constexpr std::array kinds{kind_words{"node", "node", "nodes"},
                               kind_words{"link", "heartbeat link", "heartbeat links"},
                               kind_words{"switch", "switch", "switches"},
                               kind_words{"stonith", "stonith", "stonith devices"},
                               kind_words{"arbitrator", "arbitrator", "arbitrators"},
                               kind_words{"power", "power source", "power sources"}};
    std::string out;
    for (const auto& words : kinds) {
        std::size_t count = 0;
        std::string first;
        for (const auto& item : faults) {
            if (text_of(item, "kind") != words.kind || !is_set(item, "survived")) continue;
            first = count++ == 0 ? text_of(item, "name") : first;
        }
        if (count > 0) out += out.empty() ? "" : ", ";
        if (count == 1) out += fmt::format("{} {}", words.one, first);
        if (count > 1) out += fmt::format("{} {}", count, words.many);
    }
    return out;
}

std::string hints_of(const json& status) {
    std::string out;
    for (const auto& hint : member(status, "hints"))
        if (hint.is_string()) out += "  " + hint.get<std::string>() + '\n';
    return out;
}

std::string unformed(const json& status) {
    if (auto waiting = text_of(status, "waiting"); !waiting.empty())
        return fmt::format("{} is not in its cluster yet.\nWaits for: {}\n", text_of(status, "node", "This node"),
                           waiting);
    auto out = fmt::format("{} belongs to no cluster yet.\n", text_of(status, "node", "This node"));
    if (auto problem = text_of(status, "problem"); !problem.empty()) out += problem + '\n';
    out += hints_of(status);
    if (is_set(status, "waiting_for")) {
        out +=
            "It looks for the others, and comes in by itself if they have a cluster with a leader.\nOnly if there is "
            "none yet: hactl "
            "cluster apply, on one node.\n";
    } else {
        out +=
            "If the others have a cluster with a leader, it comes in by itself. If it does not, hactl status on them "
            "says why.\nOnly if there is none yet: hactl "
            "cluster apply, on one node.\nWithout files of your own: hactl cluster init NAME, or hactl cluster join.\n";
    }
    return out;
}

std::string freshness_note(const json& status) {
    const auto& freshness = member(status, "freshness");
    auto node = text_of(status, "node", "this node");
    if (!freshness.is_object()) return fmt::format("{} hears no leader; this is what it knew last.\n", node);
    constexpr std::int64_t worth_a_word_ms = 2'000;
    auto heard = number_of(freshness, "leader_heard_ms").value_or(0);
    if (heard < worth_a_word_ms) return {};
    return fmt::format("{} heard the leader {} ago.\n", node, age_text(heard * 1000));
}

// Only what the cluster lacks in its equipment. A part that is broken has its alarm.
std::string more_protection(const json& status, bool gaps) {
    const auto& nodes = member(status, "nodes");
    if (nodes.size() == 1) return "For more: a second node (hactl cluster invite)\n";
    std::vector<std::string> missing;
    if (gaps &&
        std::all_of(nodes.begin(), nodes.end(), [](const json& node) { return member(node, "links").size() == 1; }))
        missing.emplace_back("a second heartbeat link (hactl edit)");
    if (text_of(member(status, "fencing"), "state") == "answers")
        missing.emplace_back("a test of the fencing (hactl node fence NODE)");
    auto untested = joined(member(member(status, "fencing"), "untested"), ", ");
    if (text_of(member(status, "fencing"), "state") == "verified" && !untested.empty())
        missing.push_back("a test of the fencing of " + untested + " (hactl node fence NODE)");
    else if (text_of(member(status, "fencing"), "state") != "failed" && is_set(member(status, "fencing"), "untimed"))
        missing.emplace_back("a test of the fencing, for a faster failover (hactl node fence NODE)");
    if (gaps && std::any_of(nodes.begin(), nodes.end(), [](const json& node) {
            const auto& devices = member(node, "stonith");
            return devices.size() == 1 && text_of(devices.front(), "state") != "failed" &&
                   !member(node, "watchdog").is_object();
        }))
        missing.emplace_back("a second fencing device (hactl stonith add)");
    return missing.empty() ? "" : fmt::format("For more: {}\n", fmt::join(missing, ", "));
}

}  // namespace

std::string protection_note(const json& status, const console& to) {
    if (!tells_protection(status)) return {};
    const auto& faults = member(member(status, "protection"), "faults");
    constexpr std::size_t shown = 3;
    std::size_t open = 0;
    std::string without;
    for (const auto& item : faults) {
        if (is_set(item, "survived")) continue;
        if (++open > shown) continue;
        without += fmt::format("{}{} {} ({})", without.empty() ? "" : ", ", text_of(item, "kind"),
                               text_of(item, "name"), text_of(item, "why", "-"));
    }
    if (open > shown) without += fmt::format(", and {} more (hactl status --json)", open - shown);
    auto survived = survived_text(without_halted_nodes(status, faults));
    // The text is like "node node3", "2 nodes", or "node node3, 2 heartbeat links".
    bool counts_first = survived.find_first_of("0123456789") == 0;
    const char* any = counts_first                              ? "any one of "
                      : survived.find(',') == std::string::npos ? ""
                                                                : "any one of these: ";
    auto out = survived.empty() ? std::string("Protection: ")
                                : std::string("Protection: survives the loss of ") + any + survived;
    if (!without.empty())
        out += (survived.empty() ? "" : "; ") +
               to.paint((survived.empty() ? "does not survive the loss of " : "not of ") + without, tone::warn);
    return out + '\n' + more_protection(status, open > 0);
}

std::string render_status(const json& status, const console& to) {
    if (!is_set(status, "formed", true)) return unformed(status);
    auto out = headline(status, to) + protection_note(status, to) + freshness_note(status);
    auto waiting = text_of(status, "waiting");
    if (!waiting.empty()) out += to.paint("Waits for: " + waiting + '\n', tone::warn);
    out += hints_of(status);
    if (is_set(status, "halted")) out += to.paint("The cluster is halted; hactl cluster run starts it.\n", tone::warn);
    out += node_table(status, to) + halted_nodes(status) + subnet_lines(status, to) + package_table(status, to) +
           failover_lines(status, to);
    auto now = number_of(status, "now").value_or(0);
    std::string alarms;
    for (const auto& alarm : member(status, "alarms")) {
        auto since = number_of(alarm, "since");
        bool critical = text_of(alarm, "severity") == "critical";
        alarms += to.paint(critical ? "ALARM    " : "warning  ", critical ? tone::bad : tone::warn);
        alarms +=
            text_of(alarm, "text", "-") + (since ? " (for " + age_text(now - *since) + ")" : std::string()) + '\n';
    }
    // An alarm keeps its cause, because people read or copy that line alone.
    return each_error_once(std::move(out), status) + (alarms.empty() ? "" : '\n' + alarms);
}

}  // namespace mainstay::hactl
