#include "runtime/admin/quorum.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "model/timing.hpp"
#include "model/value.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;

json fence_json(const cluster::state& state, const cluster::fence_state& fence) {
    json out{{"node", state.node_name(fence.request.node)},
             {"boot", fence.request.boot.machine},
             {"asked_from", fence.request.executor ? json(state.node_name(fence.request.executor)) : json(nullptr)},
             {"reason", fence.request.reason},
             {"requested", fence.requested.us}};
    if (!fence.done) return out;
    out["outcome"] = to_string(fence.result.outcome);
    out["device"] = fence.result.device;
    out["detail"] = fence.result.detail;
    out["confirmed"] = fence.confirmed.us;
    return out;
}

// Of its lost owner, or the one that its newest start rests on: others prove nothing of this package.
const cluster::fence_state* fence_behind(const cluster::state& state, const cluster::package_state& item,
                                         bool waiting) {
    const cluster::fence_state* found = nullptr;
    for (const auto& [target, fence] : state.fences) {
        if (waiting && target == item.owner && fence.request.boot.machine >= item.owner_boot.machine) return &fence;
        bool before = !waiting && item.proof == cluster::proof_kind::fenced && fence.done &&
                      fence.confirmed.us <= item.start_by.when.us;
        if (before && (found == nullptr || fence.confirmed.us > found->confirmed.us)) found = &fence;
    }
    return found;
}

json proven(const node::node& core, const std::string& package) {
    const auto& state = core.state();
    const auto& item = state.packages.at(package);
    json out{{"package", package},
             {"phase", to_string(item.phase)},
             {"generation", item.generation.value},
             {"node", state.node_name(item.owner)},
             {"boot", item.owner_boot.machine},
             {"proof", to_string(item.proof)},
             {"since", item.phase_by.when.us},
             {"reason", item.phase_by.reason}};
    bool weak = item.proof == cluster::proof_kind::assumed;
    out["weak"] = weak;
    // Which of D5's proofs are being waited for while the owner is lost.
    auto owner = state.nodes.find(item.owner);
    // Without a leader nobody writes the loss down.
    const auto now = core.look(boot_now());
    const bool should_be_heard = item.owner != core.self() && beat_to_each_other(now, core.self(), item.owner) &&
                                 now.at >= now.clock.started_at + now.times.member_timeout;
    const bool is_missed = !is_led(now) && should_be_heard && now.is_silent(item.owner);
    bool waiting =
        item.active() && owner != state.nodes.end() && (owner->second.status != cluster::node_status::up || is_missed);
    out["waiting"] = json::array();
    if (waiting) {
        out["waiting"].push_back("node " + owner->second.name + " says that it halted the package");
        out["waiting"].push_back("node " + owner->second.name + " comes back with a new boot");
        bool detached = state.is_detached(item.owner);
        if (state.config.cluster.fencing == cluster_config::fencing_mode::required)
            out["waiting"].push_back("a fencing device confirms that " + owner->second.name + " is off" +
                                     (detached ? ", asked for by hactl node fence" : ""));
        if (owner->second.watchdog.count() > 0 && !detached)
            out["waiting"].push_back("its lease and its watchdog run out");
        else if (state.config.cluster.fencing == cluster_config::fencing_mode::none && !detached &&
                 item.phase != cluster::package_phase::halt_failed)
            out["waiting"].push_back("its lease runs out: with fencing none its end is assumed then");
        out["waiting"].push_back("an administrator certifies it (hactl cluster run --certify-down " +
                                 owner->second.name + ")");
    }
    out["fences"] = json::array();
    if (const auto* fence = fence_behind(state, item, waiting)) out["fences"].push_back(fence_json(state, *fence));
    out["history"] = json::array();
    for (const auto& entry : core.history()) {
        bool tells = entry.package == package || entry.event == "tie_broken" || entry.event == "certified_down" ||
                     entry.event == "node_fenced" || entry.event == cluster::lived_on_event ||
                     entry.event == "proof_broken";
        if (tells && !entry.refused) out["history"].push_back({{"time", entry.when.us}, {"text", entry.text}});
    }
    constexpr std::size_t shown = 20;
    while (out["history"].size() > shown) out["history"].erase(out["history"].begin());
    return out;
}

// The node that was to fence this one, if this machine has booted since and knows no result. A node is often switched
// off before it learns that the request was committed. So entries that are not applied count too.
node_id executor_of_own_fence(const node::node& core) {
    auto if_booted_since = [&core](const cluster::fence_request& request) {
        return request.boot.machine < core.boot().machine ? request.executor : node_id{};
    };
    const auto& log = core.log().log();
    for (auto index = log.last(); index > core.state().applied && log.holds(index); --index.value) {
        const auto* data = std::get_if<consensus::payload>(&log.at(index).body);
        const auto item = data != nullptr ? decode<cluster::command>(data->data) : std::nullopt;
        const auto* request = item ? std::get_if<cluster::fence_request>(&item->body) : nullptr;
        if (request != nullptr && request->node == core.self()) return if_booted_since(*request);
    }
    const auto fence = core.state().fences.find(core.self());
    const bool is_open = fence != core.state().fences.end() && !fence->second.done &&
                         fence->second.request.boot == core.state().nodes.at(core.self()).boot;
    return is_open ? if_booted_since(fence->second.request) : node_id{};
}

}  // namespace

std::string proof_json(const node::node& core, const std::string& package) {
    const auto& state = core.state();
    if (state.packages.contains(package)) return dump(proven(core, package));
    const auto* config = state.find_package(package);
    if (config == nullptr) return {};
    json out{{"package", package}, {"instances", json::array()}};
    for (const auto& instance : state.instances(*config))
        if (state.packages.contains(instance)) out["instances"].push_back(proven(core, instance));
    return dump(out);
}

std::string longer_lease_text(const node::node& core) {
    auto wait = wait_for_lease(core.look(), boot_now(), {});
    if (wait <= lease_proof_of(core.times(), {}).total()) return {};
    return fmt::format("lease proof now {:>9}  a node may still go by a former, longer lease or halt timeout\n",
                       duration_text(duration{wait.count() / 1'000 * 1'000}));
}

std::string timing_json(const node::node& core) {
    const auto& state = core.state();
    auto text = mainstay::explain(core.times()) + longer_lease_text(core);
    const auto& sets = core.log().active();
    if (core.times().voters > 2 && !sets.empty() && sets.back().set.voters.size() == 2 &&
        sets.back().set.kind == consensus::tie_break::proof)
        text += "Only two nodes vote now. So no lease ends: each keeps its packages until it is switched off.\n";
    if (auto wait = tie_delay(core.look(), core.devices(), consensus::tie_break::proof);
        core.times().tie_break == cluster_config::tie::proof && wait != core.times().tie_break_delay)
        text += "With the present voters and fencing devices, this node waits " +
                duration_text(std::chrono::ceil<std::chrono::milliseconds>(wait)) +
                " in a tie, if it is not preferred.\n";
    auto now = boot_now();
    json out{{"text", std::move(text)}};
    out["nodes"] = json::array();
    for (const auto& [id, item] : state.nodes) {
        json one{{"name", item.name}, {"watchdog_us", item.watchdog.count()}};
        // Proof (3) exists only with an armed watchdog.
        if (item.watchdog.count() > 0) one["lease_proof_us"] = wait_for_lease(core.look(), now, item.watchdog).count();
        out["nodes"].push_back(std::move(one));
    }
    out["daemon_restart_is_harmless"] = core.times().daemon_restart_time < core.times().member_timeout;
    return dump(out);
}

std::string certify_json(const node::node& core, time_point now) {
    const auto& state = core.state();
    json out{{"node", core.name()}, {"last_index", core.log().last_index().value}};
    if (!core.log().active().empty()) {
        const auto& set = core.log().active().back().set;
        out["voter_set"] = set.version;
        out["voters"] = json::array();
        for (const auto& item : set.voters) out["voters"].push_back(state.node_name(item.node));
    }
    out["newest_entry"] = core.history().empty() ? json(nullptr) : json(core.history().back().when.us);
    if (const auto executor = executor_of_own_fence(core)) out["being_fenced_by"] = state.node_name(executor);
    out["heard"] = json::array();
    for (const auto& [id, item] : core.heard().all())
        if (!core.heard().silent(id, {}, now, core.times().member_timeout))
            out["heard"].push_back({{"name", state.node_name(id)}, {"commit", item.last.commit.value}});
    out["waiting_for"] = core.waiting_for(now);
    return dump(out);
}

}  // namespace mainstay::runtime
