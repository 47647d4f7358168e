// The entries of consensus that are no commands: a new life of a node, and a voter set.
#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/staying.hpp"
#include "cluster/wrong_settings.hpp"

namespace mainstay::cluster {
namespace {

// The fence that broke a tie is a proof for the packages of the silent node too (R3, R5). It is stored with the other
// fences, so that the status knows that the device works, and `hactl proof` knows the time.
void note_tie_fence(state& current, const consensus::voter_set& body) {
    const auto& proof = *body.proof;
    if (!current.nodes.contains(proof.node)) return;
    fence_state off;
    off.request.node = proof.node;
    off.request.boot = proof.boot;
    off.request.reason = "tie-break";
    off.done = true;
    off.result.outcome = fence_outcome::off_confirmed;
    off.result.device = proof.device;
    off.result.detail = proof.detail;
    off.requested = off.confirmed = body.when;
    // An administrator has fenced the leader of two. The proof comes before the result, and shows the same time.
    auto& asked = current.fences[proof.node];
    if (asked.request.id != 0 && !asked.done && asked.request.boot == proof.boot) {
        off.request.id = asked.request.id;
        off.result = without_changed_devices(asked, off.result);
        current.alarms.erase(subject_of(alarm_kind::lived_on, current.node_name(proof.node)));
        auto took = between(asked.requested, body.when);
        if (took && current.off_times.request == asked.request.id)
            current.off_times.longest = std::max(current.off_times.longest, *took);
    }
    // The reason says whether the fence was a test.
    bool hit = !asked.done || asked.result.outcome == fence_outcome::off_confirmed;
    if (hit && asked.request.boot == proof.boot) off.request.reason = asked.request.reason;
    if (asked.request.boot == proof.boot && asked.result.device == proof.device &&
        asked.result.detail.ends_with(fence_was_wrong))
        off.result.detail += fence_was_wrong;
    keep_failed_tests(current, proof.node);
    asked = std::move(off);
    end_failed_tests(current, proof.node);
}

std::string correction_of(const state& current, node_id fenced) {
    auto fence = current.fences.find(fenced);
    if (fence == current.fences.end() || !fence->second.result.detail.ends_with(fence_was_wrong)) return {};
    return std::string(fence_was_wrong) + ", and has fallen silent since";
}

// A machine that boots has power again, so earlier reports of its power source are out of date.
void forget_power(state& current, node_id node, log_index index) {
    current.machine_boots[node] = index;
    for (const auto& source : current.config.cluster.event_sources) {
        auto known = current.power.find(source.name);
        if (known == current.power.end() || !known->second.on_battery) continue;
        const auto& all = current.config.cluster.nodes;
        bool counts = std::any_of(all.begin(), all.end(), [&](const auto& item) {
            auto id = current.find_node(item.name);
            return item.power_source == source.name && current.nodes.contains(id) &&
                   current.boot_of(id) < known->second.entry;
        });
        if (counts) continue;
        current.power.erase(known);
        current.alarms.erase(subject_of(alarm_kind::on_battery, source.name));
    }
}

void trust_devices_again(state& current, const fence_result& result, const std::string& node) {
    for (const auto& device : current.config.cluster.stonith) {
        if (!names_device(result, device.name)) continue;
        for (const auto& about : {node, std::string()}) current.alarms.erase(wrong_device_alarm(device.name, about));
        forget_wrong_settings(current, device, node);
    }
}

}  // namespace

bool runs_something(const state& current, node_id node) {
    return std::any_of(current.packages.begin(), current.packages.end(),
                       [node](const auto& item) { return item.second.active() && item.second.owner == node; });
}

void apply_voters(state& current, const consensus::voter_set& body, log_index index, applied& outcome) {
    if (body.proof) fail_fence_test_of(current, body.proof->node, body.when);
    if (body.proof) note_tie_fence(current, body);
    if (body.proof)
        proven_dead(current, outcome, body.proof->node, body.proof->boot, proof_kind::fenced,
                    {"tie-break", body.when,
                     "power off confirmed by " + body.proof->device + correction_of(current, body.proof->node)});
    if (!body.certified) return;
    current.lineages.insert(current.lineages.begin(), {body.certified->lineage, index});
    for (node_id node : body.certified->nodes) {
        auto found = current.nodes.find(node);
        if (found == current.nodes.end() || !found->second.boot) continue;
        proven_dead(current, outcome, node, found->second.boot, proof_kind::certified,
                    {body.certified->by, body.when, "certified to be off by " + body.certified->by});
    }
}

void apply_boot(state& current, const consensus::boot_entry& body, log_index index, applied& outcome) {
    if (current.formed() && !current.nodes.contains(body.node)) {
        outcome.accepted = false;
        outcome.refusal = "a node that was taken out of the configuration";
        return;
    }
    auto& node = current.nodes[body.node];
    if (body.boot < node.boot) {
        outcome.accepted = false;
        outcome.refusal = "an older life than the one known";
        return;
    }
    // A node has never left if its new daemon finds packages to take over, or if it is detached, as in an upgrade.
    bool had_left = node.status == node_status::lost && body.boot > node.boot && !runs_something(current, body.node) &&
                    !current.is_detached(body.node);
    bool new_machine = body.boot.machine > node.boot.machine || mutated(mutation::reboot_of_daemon_is_proof);
    outcome.watchdog_changed =
        body.boot == node.boot && node.status == node_status::up && body.watchdog != node.watchdog;
    outcome.leads = body.boot == node.boot && !outcome.watchdog_changed;
    // The others have not reached this life yet.
    if (current.former_links && body.boot > node.boot) current.former_links->reached_by.clear();
    // The node was switched off, was silent, and has booted. So the device that did it works. But a node that ran on
    // has reset itself.
    auto fence = current.fences.find(body.node);
    if (new_machine && node.status == node_status::fenced && !ran_on(current, body.node) &&
        fence != current.fences.end())
        trust_devices_again(current, fence->second.result, node.name);
    if (new_machine) fail_fence_test_of(current, body.node, body.when);
    // Nobody was left to carry out an administrator's fence. It must not strike now, long after he has asked.
    for (auto& [id, other] : current.nodes)
        if (id != body.node && other.status == node_status::up && !is_another_up(current, id))
            other.fence_asked_by.clear();
    if (new_machine) doubt_fences_side_by_side(current, body.node);
    bool first = !node.boot;
    node.boot = body.boot;
    node.store = body.store;
    node.feature_level = body.feature_level;
    node.watchdog = body.watchdog;
    node.kernel = body.kernel;
    if (first) current.remember_times();
    node.status = node_status::up;
    node.status_by = {"cluster", body.when, new_machine ? "booted" : "daemon restarted"};
    // A node that was halted by its own orderly shutdown runs again when its daemon is back, as with cmrunnode at boot.
    bool orderly = node.halted && is_shutdown(node.halted_by.actor);
    if (orderly) node.halted = false;
    // SG 5.3: node flags are enabled again when the node rejoins.
    bool rejoins = new_machine || orderly || had_left;
    if (rejoins) enable_rejoined_node(current, body.node);
    if (!new_machine) return;
    forget_power(current, body.node, index);
    // What was set and seen in the former life says nothing about this one.
    current.subnets.erase(body.node);
    for (auto& [name, values] : current.resources) values.erase(body.node);
    // SG 7.4: what was detached there is gone with the machine.
    current.detached.erase(body.node);
    end_maintenance_on(current, body.node);
    node.fence_asked_by.clear();
    // The machine has begun anew: nothing is left to be proven, and it has power.
    current.alarms.erase(subject_of(alarm_kind::fence_failed, node.name));
    current.alarms.erase(subject_of(alarm_kind::power_on_failed, node.name));
    current.to_power_on.erase(body.node);
    auto span = current.config.cluster.fence_limit_time.count();
    std::erase_if(node.fenced_times, [&](const auto& when) { return body.when.us - when.us > span; });
    // "came back with a new boot id" proves something only when the machine half is new.
    for (auto& [name, item] : current.packages) {
        if (!item.active() || item.owner != body.node || item.owner_boot >= body.boot) continue;
        outcome.packages.push_back(name);
        died_with_node(current, name, proof_kind::rebooted,
                       {"cluster", body.when, "node " + node.name + " came back with a new boot"});
    }
}

void describe_boot(story& told, const consensus::boot_entry& life) {
    told.node(life.node);
    auto fires = "fires after " + std::to_string(life.watchdog.count() / 1000) + " ms";
    bool armed = life.watchdog.count() > 0;
    if (told.outcome.watchdog_changed) {
        told.say("node_watchdog", armed ? "info" : "warning",
                 "watchdog of node " + told.out.node + (armed ? " is armed, it " + fires : " is not armed any more"));
    } else if (told.outcome.leads) {
        told.say("leader_changed", "node " + told.out.node + " leads the cluster");
    } else {
        told.say("node_joined", "node " + told.out.node + " joined (boot " + std::to_string(life.boot.machine) + "." +
                                    std::to_string(life.boot.incarnation) + ")" +
                                    (armed ? ", its watchdog " + fires : ""));
        if (told.outcome.accepted && told.state.too_old(life.node)) {
            told.out.severity = "alarm";
            told.out.text += ", too old: it reads feature level " + std::to_string(life.feature_level) +
                             ", the cluster is at " + std::to_string(told.state.feature_level);
        }
    }
}

void describe_voters(story& told, const consensus::voter_set& set) {
    std::string names;
    for (const auto& item : set.voters) names += (names.empty() ? "" : ", ") + told.state.node_name(item.node);
    // The founding set stands before the entry that names the nodes.
    if (!told.state.formed()) names = std::to_string(set.voters.size()) + " voters";
    auto text = "voter set " + std::to_string(set.version) + ": " + names;
    if (set.proof) text += ", by a tie-break: " + told.node(set.proof->node) + " switched off by " + set.proof->device;
    if (set.proof) text += correction_of(told.state, set.proof->node);
    if (set.certified) {
        for (auto item : set.certified->nodes)
            text += "; " + told.node(item) + " certified down by " + set.certified->by;
        return told.say("certified_down", text);
    }
    told.say(set.proof ? "tie_broken" : "voters_changed", text);
}

}  // namespace mainstay::cluster
