#include "node/machine_alarms.hpp"

#include <algorithm>
#include <charconv>

#include "cluster/fence_test.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

// The alarm is raised once, and cleared when no voter set counts on the former store any more.
void machine_alarms::tell_of_store(turn& now) {
    if (now.raft.lost_end() && !std::exchange(store_distrusted_, true)) {
        now.out.say("error", "the store of this node has less than it had acknowledged: it begins anew as a learner");
        now.out.add(distrust_store{});
    }
    if (!now.settled() || (store_trouble_.empty() && store_cramped_.empty() && now.state.alarms.empty())) return;
    auto tell = [&](const char* severity, std::string text, const char* event = "store_damaged") {
        now.submit(cluster::cluster_event{
            now.self.id, "", event, severity, {{"target", now.self.name}, {"said", std::move(text)}}});
    };
    bool cramped = !store_cramped_.empty();
    if (!std::exchange(room_told_, true) &&
        cramped != now.state.alarms.contains(cluster::subject_of(cluster::alarm_kind::store_cramped, now.self.name)))
        tell(cramped ? "alarm" : "info", cramped ? store_cramped_ : "there is room now", "store_cramped");
    if (!store_trouble_.empty()) {
        store_well_told_ = false;
        return tell("alarm", std::exchange(store_trouble_, {}) + ": it has no vote until it has caught up");
    }
    if (store_well_told_ ||
        !now.state.alarms.contains(cluster::subject_of(cluster::alarm_kind::store_damaged, now.self.name)))
        return;
    const auto& active = now.raft.active();
    bool counted_on = std::any_of(active.begin(), active.end(), [&](const auto& item) {
        const auto* own = item.set.find(now.self.id);
        return own != nullptr && own->store != now.self.store;
    });
    if (counted_on) return;
    store_well_told_ = true;
    tell("info", "it has caught up");
}

void machine_alarms::tell_of_false_proof(turn& now) {
    if (!now.settled()) return;
    if (!std::exchange(proof_checked_, true))
        for (auto& alarm : cluster::alarms_without_boot(now.state, now.self.id)) now.submit(std::move(alarm));
    if (auto reset = std::exchange(reset_at_, std::nullopt))
        for (auto& alarm : cluster::alarms_after_reset(now.state, now.self.id, *reset, now.wall))
            now.submit(std::move(alarm));
}

void machine_alarms::note_reset(const plugin_event& event) {
    if (event.event != "self_reset" || !event.instance.empty()) return;
    for (const auto& [name, text] : event.details)
        if (wall_time at;
            name == "at_us" && std::from_chars(text.data(), text.data() + text.size(), at.us).ec == std::errc{})
            reset_at_ = at;
}

void machine_alarms::tell_of_watchdog(turn& now, const watchdog_armed& item) {
    bool configured =
        std::any_of(now.state.config.cluster.nodes.begin(), now.state.config.cluster.nodes.end(),
                    [&](const auto& each) { return each.name == now.self.name && !each.watchdog_device.empty(); });
    if (!configured) return watchdog_said_.reset();
    // This is an alarm of the cluster: without a watchdog, the packages of a lost node wait for another proof.
    std::string alarm = "watchdog of " + now.self.name;
    // A watchdog that gets its new timeout only at the next start is still armed and fed.
    bool works = now.self.watchdog.count() > 0;
    // Our last report may not be in the log yet. By the log alone, a device that answers a moment later would keep its
    // alarm for ever.
    bool failed =
        watchdog_said_
            ? !*watchdog_said_
            : now.state.alarms.contains(cluster::subject_of(cluster::alarm_kind::watchdog_failed, now.self.name));
    if (works != failed) return;
    watchdog_said_ = works;
    auto said = works                  ? "it works again"
                : item.trouble.empty() ? "it is not armed; the log of the guard says why"
                                       : item.trouble;
    now.ask.post(plugin_event{alarm, "failed", works ? "info" : "alarm", {{"said", said}}}, now.at);
    now.ask.write_events(now);
}

}  // namespace mainstay::node
