// Proofs of death: fence requests and their results, and promises of an administrator (D5).
#include <algorithm>

#include "cluster/fence_test.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/staying.hpp"

namespace mainstay::cluster {
namespace {

std::string fenced_by(const fold& at, node_id node) {
    auto found = at.state.fences.find(node);
    return found == at.state.fences.end() || found->second.result.device.empty() ? "a device"
                                                                                 : found->second.result.device;
}

std::string failures_before(const fence_result& result) {
    const auto at = result.detail.find(failed_before);
    if (at == std::string::npos) return {};
    return ". That was done by " + result.device + ", after a failure of " +
           result.detail.substr(at + std::string_view(failed_before).size());
}

}  // namespace

void distrust_device(fold& at, node_id lives, bool has_booted) {
    auto fence = at.state.fences.find(lives);
    auto node = at.state.nodes.find(lives);
    if (fence == at.state.fences.end() || node == at.state.nodes.end()) return;
    if (node->second.boot.machine != fence->second.request.boot.machine + (has_booted ? 1 : 0)) return;
    auto& result = fence->second.result;
    if (fence->second.done && result.outcome == fence_outcome::off_confirmed &&
        !result.detail.ends_with(fence_was_wrong))
        result.detail += fence_was_wrong;
    for (const auto& device : at.state.config.cluster.stonith)
        if (names_device(fence->second.result, device.name))
            distrust_device(at, device.name, at.state.node_name(lives));
}

void distrust_device(fold& at, const std::string& device, const std::string& lives) {
    at.raise(wrong_device_alarm(device, lives),
             "fencing device " + device + " said that " + lives +
                 " is off, and it was not: it fences nobody by itself until it has been tried. Are cables or outlets "
                 "swapped? Then " +
                 command_to_test(at.state, device, lives));
}

// The packages start elsewhere when the node has fallen silent. Their history must not thank the device for that.
void correct_proof(state& current, node_id lives) {
    auto node = current.nodes.find(lives);
    if (node == current.nodes.end() || node->second.status != node_status::fenced || ran_on(current, lives)) return;
    constexpr const char* wrong = ", which was wrong: the node ran on, and said that it ends its packages itself";
    auto& reason = node->second.status_by.reason;
    for (auto& [name, item] : current.packages)
        if (item.owner == lives && !item.active() && item.phase_by.reason.ends_with(reason))
            item.phase_by.reason += wrong;
    reason += wrong;
}

void died_with_node(state& current, const std::string& package, proof_kind proof, provenance why) {
    forget_parts(current, package);
    auto& item = current.packages.at(package);
    // The alarm names what the halt has left behind. Nobody should look for that any more.
    if (auto alarm = current.alarms.find(subject_of(alarm_kind::package_failed, package));
        alarm != current.alarms.end() && has_failed_to_halt(item))
        alarm->second.text = "package " + package + " had failed to halt on " + current.node_name(item.owner) +
                             ". Nothing of it is left there now: " + why.reason;
    end_wish(item);
    item.failed = true;
    item.failing = false;
    item.phase = package_phase::down;
    item.proof = proof;
    item.wish.halt_by.clear();
    item.phase_by = std::move(why);
}

// "A fence proof counts for a package if its boot is not older than the one in the PackageStart."
void proven_dead(state& current, applied& outcome, node_id target, boot_id boot, proof_kind proof,
                 const provenance& why) {
    auto found = current.nodes.find(target);
    if (found == current.nodes.end()) return;
    auto& node = found->second;
    if (node.boot.machine <= boot.machine) {
        node.status = node_status::fenced;
        node.status_by = why;
        if (proof == proof_kind::fenced) node.fenced_times.push_back(why.when);
        bool cycle = current.config.cluster.fence_action == cluster_config::after_off::cycle;
        if (proof == proof_kind::fenced && cycle) current.to_power_on.insert(target);
        current.detached.erase(target);
        end_maintenance_on(current, target);
        forget_words_of(current, node.name);
    }
    for (auto& [name, item] : current.packages) {
        if (!item.active() || item.owner != target || item.owner_boot.machine > boot.machine) continue;
        outcome.packages.push_back(name);
        died_with_node(current, name, proof, {why.actor, why.when, "node " + node.name + ": " + why.reason});
    }
}

// The package may still run on its node, and nobody can say for how long.
std::string why_unproven(const waiting& now, const std::string& package, const package_state& item) {
    if (!item.active() || !is_unproven(now.state, item.owner)) return {};
    auto owner = now.state.node_name(item.owner);
    return "node " + owner + " is lost, and no device can prove that it is off: package " + package +
           " counts as active there until then, and starts nowhere. If the machine is off for sure: hactl "
           "cluster run --certify-down " +
           owner;
}

// ---- fence_request ------------------------------------------------------------------------------

void apply(fold& at, const fence_request& body) {
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    keep_failed_tests(at.state, body.node);
    auto& fence = at.state.fences[body.node];
    fence = {body, false, {}, at.entry.when, {}};
    at.state.fence_ids = std::max(at.state.fence_ids, body.id);
    if (node->status == node_status::up) at.state.off_times.request = body.id;
    at.state.fence_times.push_back(at.entry.when);
    auto limit = at.state.config.cluster.fence_limit_time.count();
    std::erase_if(at.state.fence_times, [&](const auto& when) { return at.entry.when.us - when.us > limit; });
}

void describe(story& told, const fence_request& body) {
    told.say("fence_requested",
             "fence " + told.node(body.node) + " from " + told.state.node_name(body.executor) + ": " + body.reason);
}

// ---- fence_result -------------------------------------------------------------------------------

void apply(fold& at, const fence_result& body) {
    for (auto& [target, fence] : at.state.fences) {
        if (fence.request.id != body.id) continue;
        if (fence.done && !fence.request.executor) return;  // it has broken a tie meanwhile
        if (fence.done) return at.refuse("that fence request has its result already");
        fence.result = without_changed_devices(fence, body);
        fence.done = true;
        fence.confirmed = at.entry.when;
        at.state.nodes[target].fence_asked_by.clear();
        if (body.outcome != fence_outcome::off_confirmed) {
            if (body.outcome != fence_outcome::cancelled)
                at.raise(subject_of(alarm_kind::fence_failed, at.state.node_name(target)),
                         "fencing " + at.state.node_name(target) + " " + to_string(body.outcome) + ": " + body.detail);
            return;
        }
        at.state.alarms.erase(subject_of(alarm_kind::fence_failed, at.state.node_name(target)));
        at.state.alarms.erase(subject_of(alarm_kind::lived_on, at.state.node_name(target)));
        end_failed_tests(at.state, target);
        auto took = between(fence.requested, fence.confirmed);
        if (took && at.state.off_times.request == body.id)
            at.state.off_times.longest = std::max(at.state.off_times.longest, *took);
        proven_dead(at.state, at.outcome, target, fence.request.boot, proof_kind::fenced,
                    at.by("power off confirmed by " + body.device));
        return;
    }
    at.refuse("there is no such fence request");
}

void describe(story& told, const fence_result& body) {
    for (const auto& [target, fence] : told.state.fences)
        if (fence.request.id == body.id) told.node(target);
    bool good = body.outcome == fence_outcome::off_confirmed;
    told.say(good                                       ? "node_fenced"
             : body.outcome == fence_outcome::cancelled ? "fence_cancelled"
                                                        : "fence_failed",
             good || body.outcome == fence_outcome::cancelled ? "warning" : "alarm",
             "fence " + told.out.node + ": " + to_string(body.outcome) +
                 (body.device.empty() ? "" : " by " + body.device) +
                 (body.detail.empty() ? "" : " (" + body.detail + ")"));
}

// ---- proof_broken -------------------------------------------------------------------------------

// D5: a beat from a "dead" node blocks the takeover. What has been started already can't be undone.
void apply(fold& at, const proof_broken& body) {
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::fenced) return at.refuse("node " + node->name + " is not fenced");
    bool promised = node->status_by.reason.contains("certified");
    node->status = node_status::lost;
    node->status_by = at.by("heard although its power-off was confirmed");
    at.state.to_power_on.erase(body.node);
    at.raise(subject_of(alarm_kind::fence_failed, node->name),
             "node " + node->name + " is heard although " +
                 (promised ? "an administrator has certified that it is off: what it runs may run twice"
                           : fenced_by(at, body.node) +
                                 " confirmed that it is off: mend the device before anything is fenced"));
    if (!promised) distrust_device(at, body.node);
    for (auto& [name, item] : at.state.packages) {
        bool rests_on_it = item.phase == package_phase::down && item.proof == proof_kind::fenced &&
                           item.owner == body.node && item.owner_boot.machine <= body.boot.machine;
        if (!rests_on_it) continue;
        at.outcome.packages.push_back(name);
        item.phase = package_phase::halt_failed;
        item.phase_by = at.by("its node is heard although its power-off was confirmed");
    }
}

void describe(story& told, const proof_broken& body) {
    told.say("proof_broken",
             "node " + told.node(body.node) + " is heard although it was proven to be off: whoever said so was wrong");
}

// ---- fence_node ---------------------------------------------------------------------------------

void apply(fold& at, const fence_node& body) {
    auto id = at.state.find_node(body.node);
    if (!id) return at.refuse("there is no node " + body.node + " in the configuration");
    if (fence_levels(at.state.config.cluster, body.node).empty())
        return at.refuse("no fencing device can switch off node " + body.node);
    auto& node = at.state.nodes[id];
    if (node.status == node_status::fenced) return at.refuse("node " + body.node + " is fenced already");
    if (!node.boot) return at.refuse("node " + body.node + " has never been in the cluster");
    if (!is_another_up(at.state, id)) return at.refuse("no other node is up that could switch " + body.node + " off");
    node.fence_asked_by = at.entry.actor;
}

void describe(story& told, const fence_node& body) {
    told.out.node = body.node;
    told.say("fence_asked", "fence of node " + body.node + " asked for");
}

verdict done(const waiting& now, const fence_node& asked) {
    auto id = now.state.find_node(asked.node);
    auto found = now.state.nodes.find(id);
    if (found == now.state.nodes.end()) return verdict::failed("node " + asked.node + " was removed");
    auto fence = now.state.fences.find(id);
    auto is_off = fence != now.state.fences.end() && is_blind(fence->second.request)
                      ? "the fencing device says that node " + asked.node +
                            " is off. The node was silent or being stopped before, so this is no test of the device"
                      : "node " + asked.node + " was switched off";
    if (fence != now.state.fences.end()) is_off += failures_before(fence->second.result);
    auto end = overtaken_device(now.state, id).empty() ? verdict::done(is_off)
                                                       : verdict::failed(overtaken_text(now.state, id));
    if (found->second.status == node_status::fenced) return end;
    if (!found->second.fence_asked_by.empty()) return {};
    bool off = fence != now.state.fences.end() && fence->second.done &&
               fence->second.result.outcome == fence_outcome::off_confirmed;
    if (off) return end;
    if (fence != now.state.fences.end() && fence->second.request.boot.machine < found->second.boot.machine &&
        !fence->second.done)
        return verdict::done("node " + asked.node + " has booted again; hactl history shows what the device says");
    return verdict::failed(
        "node " + asked.node + " was not fenced: " +
        (fence == now.state.fences.end() ? std::string("it came back") : fence->second.result.detail));
}

// ---- certify_detached ---------------------------------------------------------------------------

// If no device and no boot will ever prove that the node is off, an administrator may promise it, as with certify-down
// (R5).
void apply(fold& at, const certify_detached& body) {
    auto id = at.state.find_node(body.node);
    if (!id) return at.refuse("there is no node " + body.node + " in the configuration");
    const auto& node = at.state.nodes.at(id);
    if (node.status == node_status::up) return at.refuse("node " + body.node + " is heard: it is not off");
    if (!at.state.is_detached(id) && node.status != node_status::lost)
        return at.refuse("node " + body.node + " is not lost: nothing waits for a proof");
    proven_dead(at.state, at.outcome, id, node.boot, proof_kind::certified,
                at.by("certified to be off by " + at.entry.actor));
}

void describe(story& told, const certify_detached& body) {
    told.out.node = body.node;
    told.say("certified_down", "node " + body.node + " certified down");
}

verdict done(const waiting&, const certify_detached& asked) {
    return verdict::done("node " + asked.node + " is certified to be off: what ran there may start elsewhere");
}

}  // namespace mainstay::cluster
