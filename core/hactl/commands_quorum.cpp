// proof, timing, node fence, cluster run (with --certify-down): who may go on, and why.
#include <fmt/core.h>

#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>

#include "hactl/command.hpp"
#include "hactl/fields.hpp"
#include "hactl/one_change.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

std::string whole_millis(std::int64_t us) { return fmt::format("{} ms", us / 1000); }

exit_code show_proof(const context& c, const json& told, bool is_stale) {
    if (const auto& instances = member(told, "instances"); !instances.empty()) {
        for (const auto& item : instances) show_proof(c, item, is_stale);
        return exit_code::done;
    }
    auto package = text_of(told, "package");
    // What it waits for, it waits for because its node is lost.
    bool waits = !member(told, "waiting").empty();
    auto proof = text_of(told, "proof", "-") + (is_set(told, "weak") ? " (WEAK: nothing was proven)" : "");
    c.to.line(fmt::format("{} {} {} on {}, generation {}: {}", package, waits || is_stale ? "was last known as" : "is",
                          text_of(told, "phase", "-"), text_of(told, "node", "-"),
                          number_of(told, "generation").value_or(0),
                          waits ? "nothing proves yet that it has ended there" : "proof " + proof));
    auto reason = text_of(told, "reason");
    if (!reason.empty()) c.to.line("  " + reason);
    for (const auto& item : member(told, "waiting"))
        if (item.is_string()) c.to.line("  waits until " + item.get<std::string>());
    for (const auto& item : member(told, "fences"))
        // A fence that broke a tie began without a leader: no entry says which node asked for it.
        c.to.line(fmt::format(
            "  fence of {} (boot {}) {}: {} {} {}", text_of(item, "node", "-"), number_of(item, "boot").value_or(0),
            text_of(item, "asked_from").empty() ? "to break a tie" : "from " + text_of(item, "asked_from"),
            text_of(item, "outcome", "under way"), text_of(item, "device"), text_of(item, "detail")));
    for (const auto& item : member(told, "history")) {
        auto when = number_of(item, "time").value_or(0);
        c.to.line("  " + (when > 0 ? timestamp_text(when) : "-") + "  " + text_of(item, "text"));
    }
    return exit_code::done;
}

// R5: shows what this node knows, says what is promised, and wants every name typed.
bool promised(const context& c, const json& facts, const std::vector<std::string>& names) {
    std::string voters;
    for (const auto& item : member(facts, "voters"))
        if (item.is_string()) voters += (voters.empty() ? "" : ", ") + item.get<std::string>();
    c.to.err(fmt::format("This node, {}, knows the log up to entry {}; voter set {} is {}.\n",
                         text_of(facts, "node", "-"), number_of(facts, "last_index").value_or(0),
                         number_of(facts, "voter_set").value_or(0), voters));
    for (const auto& item : member(facts, "heard")) {
        auto name = text_of(item, "name", "-");
        auto commit = number_of(item, "commit").value_or(0);
        c.to.err(fmt::format("It hears {}, which has committed up to entry {}.\n", name, commit));
        if (commit <= number_of(facts, "last_index").value_or(0)) continue;
        c.to.err(fmt::format("hactl: that is more than this node knows: certify on {}\n", name));
        return false;
    }
    if (const auto other = text_of(facts, "being_fenced_by"); !other.empty())
        c.to.err(fmt::format(
            "WARNING: the last news here is that {0} was to switch this node off. So {0} has most likely gone on "
            "alone, and knows more. Bring {0} back if you can.\n",
            other));
    c.to.err(
        "You promise that each node you certify is switched off NOW, stays off until this command reports\n"
        "`certified`, and took part in nothing newer than what this node knows. The fencing devices are asked whether\n"
        "it has power; where none can tell, nothing can check it for you: if it is wrong, packages can run twice and\n"
        "data be lost. It is logged with your name.\n"
        "A node that has gone on alone starts its packages again at its next boot, until it hears this one. So let it\n"
        "boot only with working heartbeat links, or without its shared disks and its clients.\n");
    for (const auto& name : names) {
        c.to.err(fmt::format("Type the name of the node that is off ({}): ", name));
        std::string typed;
        if (!std::getline(std::cin, typed) || typed != name) {
            c.to.err(fmt::format("hactl: '{}' is not {}; nothing was changed\n", typed, name));
            return false;
        }
    }
    return true;
}

bool would_use(const context& c, const json& status, const std::string& node, const std::string& device) {
    if (!c.given.device.empty()) return device == c.given.device;
    for (const auto& item : member(status, "nodes"))
        for (const auto& each : member(item, "stonith"))
            if (text_of(item, "name") == node && text_of(each, "name") == device) return true;
    return false;
}

// Empty unless a device has been wrong, and packages run on a machine that it may hit in the node's place.
std::string risk_of_wrong_device(const context& c, const std::string& node) {
    const auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
    std::string others;
    for (const auto& item : member(status, "packages"))
        if (auto place = text_of(item, "node"); !place.empty() && place != node)
            others += (others.empty() ? "" : ", ") + text_of(item, "name") + " on " + place;
    for (const auto& alarm : member(status, "alarms"))
        if (!others.empty() && would_use(c, status, node, text_of(alarm, "wrong_device")))
            return fmt::format(
                "ALARM  {}\nThe device may switch off another machine. Then {} would lose the power without a halt.\n",
                text_of(alarm, "text"), others);
    return {};
}

// A person at a terminal is asked. A script is not.
bool may_cut_packages(const context& c, const std::string& node, const json& plan) {
    std::string names;
    for (const auto& item : member(plan, "packages"))
        if (text_of(item, "before") == node) names += (names.empty() ? "" : ", ") + text_of(item, "name");
    if (!may_ask(c)) return true;
    auto risk = risk_of_wrong_device(c, node);
    if (!names.empty())
        risk += node + " runs " + names + ", which would lose the power without a halt. For a test, move them first.\n";
    if (risk.empty()) return true;
    c.to.err(risk);
    return c.around.ask("Switch " + node + " off? [y/N] ", false).starts_with('y');
}

// A forecast that can't be made holds nothing up: the command itself then says what is wrong.
json plan_of_fence(const context& c, const std::string& node) {
    return c.given.force ? json() : ask_daemon(c, "node.fence", {{"node", node}, {"plan", true}}).value_or(json());
}

std::string against_fence(const std::string& node, const json& plan) {
    if (auto stopped = text_of(plan, "stopped"); !stopped.empty())
        return "the cluster would stop without " + node + " (" + stopped +
               "). Bring back what is missing first: a node, an arbitrator or a fencing device. "
               "To switch it off all "
               "the same: --force";
    const auto why = text_of(plan, "relays");
    return why.empty() ? why : why + ". Repair the network first. To switch it off all the same: --force";
}

// Somebody may fence another node at the same moment, so the fence counts only while its plan holds. But a cluster that
// changes all the time must not keep it off: the last try has no such condition.
reply<json> fence_as_planned(const context& c, const std::string& node, const json& asked) {
    constexpr int last_try = 4;
    for (int tries = 1;; ++tries) {
        const auto plan = plan_of_fence(c, node);
        auto wrong = against_fence(node, plan);
        if (wrong.empty() && tries == 1 && !may_cut_packages(c, node, plan)) wrong = "nothing was changed";
        if (!wrong.empty()) return std::unexpected(call_error{exit_code::refused, wrong, {}});
        auto params = asked;
        const auto id = tries < last_try && c.given.plan_id.empty() ? text_of(plan, "plan_id") : "";
        if (!id.empty()) params["plan_id"] = id;
        auto fenced = perform(c, "node.fence", std::move(params));
        if (fenced || id.empty() || !fenced.error().message.contains(id)) return fenced;
    }
}

}  // namespace

exit_code proof(context& c) {
    return read(c, "proof", {{"package", c.given.words.at(0)}},
                [&c](const json& told) { return show_proof(c, told, !text_of(told, "stale").empty()); });
}

exit_code timing(context& c) {
    return read(c, "timing", json::object(), [&c](const json& told) {
        c.to.out(text_of(told, "text"));
        for (const auto& item : member(told, "nodes")) {
            auto watchdog = number_of(item, "watchdog_us").value_or(0);
            if (watchdog == 0) continue;
            c.to.line(fmt::format("{}: watchdog {}; its packages have surely ended after {}",
                                  text_of(item, "name", "-"), whole_millis(watchdog),
                                  whole_millis(number_of(item, "lease_proof_us").value_or(0))));
        }
        if (!is_set(told, "daemon_restart_is_harmless"))
            c.to.line(
                "a daemon that crashes may count as a failed node here: member_timeout is not longer than "
                "daemon_restart_time");
        return exit_code::done;
    });
}

// This command is how a device is tested, so its word alone is not enough: the node has to stay silent for a moment.
exit_code node_fence(context& c) {
    using namespace std::chrono_literals;
    const auto& node = c.given.words.at(0);
    json asked{{"node", node}};
    if (!c.given.device.empty()) asked["device"] = c.given.device;
    if (c.given.plan) {
        const auto wrong = against_fence(node, plan_of_fence(c, node));
        return wrong.empty() ? act(c, "node.fence", asked) : refuse(c, wrong);
    }
    auto fenced = fence_as_planned(c, node, asked);
    // The leader calls a proof broken when it still hears the node after twice the member_timeout.
    auto known = fenced ? begin_change(c) : std::unexpected(fenced.error());
    auto watched = known ? 2 * known->before.cluster.member_timeout + 2s : 0us;
    if (known && !c.to.json) c.to.line("listening for " + age_text(watched.count()) + " whether it is really silent");
    for (auto end = std::chrono::steady_clock::now() + watched; fenced && std::chrono::steady_clock::now() < end;) {
        auto history = ask_daemon(c, "history", {{"node", node}});
        if (!history) break;
        bool lives = false;
        for (const auto& entry : member(*history, "entries")) {
            auto kind = text_of(entry, "kind");
            lives = kind == "lived_on" || kind == "proof_broken" || (lives && kind != "node_fenced");
        }
        if (lives)
            return refuse(c, fmt::format("the fencing device said that {0} is off, but it is still heard. Another "
                                         "machine may have been switched off. If {0} has run packages, it ends them "
                                         "and may reset itself. Correct the device's address or outlet: hactl edit",
                                         node));
        std::this_thread::sleep_for(100ms);  // pace: silence is no event
    }
    return show_result(c, fenced);
}

exit_code cluster_run(context& c) {
    if (c.given.certify_down.empty()) return act(c, "cluster.run", json::object());
    if (c.given.plan || !c.given.plan_id.empty())
        return report(c, {exit_code::usage, "--certify-down shows what it does and asks: there is no plan of it", {}});
    auto names = names_in(c.given.certify_down);
    json facts;
    if (!c.to.json) {
        json asked{{"nodes", names}, {"abandon", c.given.abandon}};
        auto seen = read(c, "cluster.certify", asked, [&](const json& told) {
            facts = told;
            return exit_code::done;
        });
        if (seen != exit_code::done) return seen;
    }
    if (!promised(c, facts, names)) return exit_code::refused;
    return act(c, "cluster.certify", {{"nodes", names}, {"abandon", c.given.abandon}, {"confirm", true}});
}

}  // namespace mainstay::hactl
