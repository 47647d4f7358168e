#include "node/fencing/fencing.hpp"

#include <algorithm>

#include "cluster/fence_test.hpp"
#include "cluster/late_fence.hpp"
#include "cluster/staying.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

// The log also calls a node up until it has the result of the fence, and `on` may fail before that.
bool is_up_again(const cluster::state& state, const fence_news& news) {
    const auto node = state.nodes.find(news.node);
    if (node == state.nodes.end() || node->second.status != cluster::node_status::up) return false;
    const auto fence = state.fences.find(news.node);
    return node->second.boot.machine > news.boot.machine ||
           (fence != state.fences.end() && fence->second.done && fence->second.request.boot == news.boot &&
            fence->second.result.outcome == cluster::fence_outcome::off_confirmed);
}

}  // namespace

std::vector<cluster::fence_request> fencing::pursue_ties(turn& now, const conditions& seen) {
    auto fences = ties_.pursue(now, devices_, seen);
    for (const auto& request : fences) fencer_.begin(now.state, request, now.out, lease_is_endless(now));
    return fences;
}

void fencing::fencer_answered(turn& now, const plugin_answer& answer) {
    fencer_.answered(
        now.state, answer, [&](const auto& request) { return still_to_fence(now, request); }, now.at, now.out);
}

// A device that says "off" is asked again after twice T. Only a node that has lived since the first answer shows that
// the device is wrong. Beats that somebody has held back don't show that.
void fencing::device_answered(const view& now, const plugin_answer& answer) {
    auto alive = heard_nodes(now);
    std::erase_if(alive, [&now](const std::string& name) {
        const auto id = now.state.find_node(name);
        const auto* known = now.heard.find(id);
        // The probes know boots only from the log, which may not have the newest one yet.
        if (known == nullptr || known->boot.machine != now.state.nodes.at(id).boot.machine) return true;
        return known->clock.lived_until() <= now.at - 2 * now.times.member_timeout;
    });
    devices_.answered(now.state, answer, alive, {now.at, now.wall});
}

void fencing::finish_turn(turn& now) {
    // While this node may not declare others lost, it does not retry fences either.
    if (now.at >= now.clock.judge_after)
        fencer_.tick(now.state, [&](const auto& request) { return still_to_fence(now, request); }, now.at, now.out);
    fencer_.break_off([&](const auto& request) { return is_back(now, request); }, now.out);
    warn_of_late_fences(now);
    tell_of_failed_tests(now);
    look_at_devices(now);
}

void fencing::tell_of_failed_tests(turn& now) {
    for (auto& event : failed_tests_.take_events(now.state, now.self.id, devices_)) now.submit(std::move(event));
}

// Takes up the fence requests that name this node. That needs a fresh acknowledgement and the whole known log: a node
// that was paused must not fence by a request that others settled long ago. For the same reason a node that is not
// settled executes no request from its log (R5).
void fencing::begin_requested(turn& now) {
    if (!now.settled() || now.replicated.stopped_applying() || !now.may_start()) return;
    for (const auto& [target, fence] : now.state.fences) {
        const auto& request = fence.request;
        if (fence.done || request.executor != now.self.id || request.executor_boot != now.self.boot) continue;
        auto& begun = fences_begun_[target];
        if (begun >= request.id) continue;
        const auto& victim = now.state.nodes.at(target);
        if (now.links.cut_off() && victim.fence_asked_by.empty()) continue;
        begun = request.id;
        // A late request may be out of date. Only a node that the log still calls lost is fenced (invariant 5). A new
        // leader commits the requests of a former term before it knows what the other voters hear.
        bool heard = victim.status != cluster::node_status::lost || cluster::has_left(now.state, target) ||
                     is_spared(now, target, who_hears(now, target, {})) || is_about_to_return(now, target);
        if (heard && victim.fence_asked_by.empty()) {
            now.submit(cluster::fence_result{request.id, cluster::fence_outcome::cancelled, "", "heard again"});
        } else {
            fencer_.begin(now.state, request, now.out);
        }
    }
}

bool fencing::still_to_fence(const view& now, const cluster::fence_request& request) const {
    auto victim = now.state.nodes.find(request.node);
    if (victim == now.state.nodes.end()) return false;
    // Check as before the first try: a node that was paused or is out of reach does not know what became of the
    // request.
    if (request.id != 0 && !now.may_start()) return false;
    if (!victim->second.fence_asked_by.empty()) return true;
    if (now.links.cut_off() || now.state.is_detached(request.node)) return false;
    if (request.id == 0) return ties_.still_wants(now, request.node);
    if (is_spared(now, request.node, who_hears(now, request.node, {})) || is_about_to_return(now, request.node))
        return false;
    // The node may have come back, ended its packages and left in good order while a slow device was at work.
    return victim->second.status == cluster::node_status::lost && !cluster::has_left(now.state, request.node);
}

bool fencing::is_back(const view& now, const cluster::fence_request& request) const {
    auto victim = now.state.nodes.find(request.node);
    bool asked = victim != now.state.nodes.end() && !victim->second.fence_asked_by.empty();
    bool heard = !now.heard.silent(request.node, {}, now.at, now.times.heartbeat_interval);
    return !asked && heard && !still_to_fence(now, request);
}

// A device gets one alarm if it fails for all nodes, else one for each node that it could not switch off.
std::map<std::string, std::string> fencing::device_troubles(const view& now) const {
    std::map<std::string, std::string> list;
    for (const auto& [name, seen] : devices_.all()) {
        if (seen.fails_for_all()) {
            list[cluster::device_alarm(name, now.self.name)] = seen.failing.begin()->second;
            continue;
        }
        for (const auto& [about, said] : seen.failing) list[cluster::device_alarm(name, now.self.name, about)] = said;
    }
    return list;
}

// A node is heard again. The same repair of the network may have brought a failing device back.
void fencing::ask_again_after_outage(const view& now) {
    const auto& devices = devices_.all();
    if (std::none_of(devices.begin(), devices.end(), [](const auto& item) { return item.second.works == false; }))
        return;
    auto newest = time_point::min();
    for (const auto& [id, known] : now.heard.all())
        if (known.steady > known.since) newest = std::max(newest, known.steady);
    if (std::exchange(heard_again_at_, newest) < newest) devices_.ask_again();
}

void fencing::look_at_devices(turn& now) {
    if (!probes_devices_ || !now.settled() || now.self.leaves || now.replicated.stopped_applying()) return;
    // The guard starts nothing while it resets the node, so every question would fail.
    if (now.out.resets_node()) return;
    ask_again_after_outage(now);
    devices_.tick(now.state, now.self.name, fencer_.is_busy(), now.at, now.out);
    auto troubles = device_troubles(now);
    for (const auto& [device, seen] : devices_.all()) {
        if (!seen.works) continue;
        // In nearly all turns nothing is wrong and nothing was, and a large cluster has many nodes to ask that of.
        auto about_it = device + " " + cluster::device_event;
        auto standing = now.state.alarms.lower_bound(about_it);
        bool has_alarm = standing != now.state.alarms.end() && standing->first.starts_with(about_it);
        if (!has_alarm && troubles.empty() && devices_told_.empty()) continue;
        tell_of_device(now, device, "", troubles);
        for (const auto& item : now.state.config.cluster.nodes)
            if (item.name != now.self.name) tell_of_device(now, device, item.name, troubles);
    }
}

// `about` empty: the device fails for every node.
void fencing::tell_of_device(turn& now, const std::string& device, const std::string& about,
                             const std::map<std::string, std::string>& troubles) {
    auto alarm = cluster::device_alarm(device, now.self.name, about);
    auto found = troubles.find(alarm);
    bool fails = found != troubles.end();
    // A wrong "off" is told once, also when the alarm stands already for another reason.
    const auto& lives = devices_.all().at(device).lives;
    const bool wrong_device = fails && !lives.empty() && (about.empty() || about == lives);
    if (!fails) devices_told_.erase(alarm + " lives");
    const bool is_newly_wrong = wrong_device && devices_told_.emplace(alarm + " lives", true).second;
    const auto logged = now.state.alarms.find(alarm);
    const bool is_logged = (logged != now.state.alarms.end()) == fails && !is_newly_wrong;
    if (is_logged) devices_told_.erase(alarm);
    if (is_logged && (!fails || wrong_device || !reasons_.is_due(alarm, logged->second.text, found->second, now.at)))
        return;
    // The report is on its way already.
    auto told = devices_told_.find(alarm);
    if (told != devices_told_.end() && told->second == fails && !is_newly_wrong) return;
    devices_told_[alarm] = fails;
    if (!is_logged) reasons_.begin_anew(alarm, fails ? found->second : "");
    string_pairs details{{"target", cluster::asked_by(now.self.name, about)},
                         {"said", fails ? found->second : std::string()}};
    if (!fails && !about.empty() && devices_.all().at(device).fails_for_all()) details.emplace_back("now", "for all");
    if (!fails && about.empty() && devices_.all().at(device).works == false) details.emplace_back("now", "for some");
    if (wrong_device) details.emplace_back("lives", lives);
    now.submit(cluster::cluster_event{now.self.id, device, cluster::device_event, fails ? "alarm" : "info",
                                      std::move(details)});
}

void fencing::note_late_fence(turn& now, const fence_news& news) {
    const auto target = now.state.nodes.find(news.node);
    if (target == now.state.nodes.end() || news.power_on) return;
    const auto outcome = news.result.outcome;
    const bool is_unknown = outcome == cluster::fence_outcome::unknown;
    const bool is_up = news.result.id != 0 && target->second.status == cluster::node_status::up;
    if (news.device_was_asked || (is_unknown && is_up))
        now.submit(cluster::late_fence_warning(now.self.id, target->second.name, outcome));
    else if (is_unknown)
        unknown_since_[news.node] = now.at;
    else if (outcome == cluster::fence_outcome::off_confirmed)
        unknown_since_.erase(news.node);
}

// The fence of a silent node is tried again and again. So the warning waits until the node is back, in whatever life.
void fencing::warn_of_late_fences(turn& now) {
    std::erase_if(unknown_since_, [&now](const auto& item) {
        const auto target = now.state.nodes.find(item.first);
        if (target == now.state.nodes.end() || now.at >= item.second + cluster::late_fence_time) return true;
        if (target->second.status != cluster::node_status::up ||
            now.heard.silent(item.first, {}, now.at, now.times.heartbeat_interval))
            return false;
        // A warning about an earlier fence would end too soon for this one.
        const auto told =
            now.state.alarms.find(cluster::subject_of(cluster::alarm_kind::fence_given_up, target->second.name));
        if (told == now.state.alarms.end() || duration{now.wall.us - told->second.since.us} > now.at - item.second)
            now.submit(cluster::late_fence_warning(now.self.id, target->second.name, cluster::fence_outcome::unknown));
        return true;
    });
}

void fencing::collect_results(turn& now) {
    for (auto& news : fencer_.take_news()) {
        note_late_fence(now, news);
        if (news.result.id == 0 && !news.power_on) {
            // A device that has failed is asked for its status anew.
            bool failed = news.result.outcome != cluster::fence_outcome::cancelled &&
                          news.result.outcome != cluster::fence_outcome::off_confirmed;
            if (failed) devices_.ask_again();
            ties_.fence_ended(now, news);
        } else if (!news.power_on) {
            // The fenced node may have been the other half of the voters. Then no leader can write the proof down
            // (R4b).
            if (news.result.outcome == cluster::fence_outcome::off_confirmed)
                now.log.proven({news.node, news.boot, news.result.device, news.result.detail}, now.at);
            // These go first, because hactl returns at the result.
            failed_tests_.note(now.state, news, devices_);
            tell_of_failed_tests(now);
            now.submit(std::move(news.result));
        } else {
            bool on = news.result.outcome != cluster::fence_outcome::failed;
            if (!on && is_up_again(now.state, news)) continue;  // somebody else has done it
            const auto wrong_device = cluster::wrong_device_alarm(news.result.device, now.state.node_name(news.node));
            if (on && cluster::ran_on(now.state, news.node) && now.state.alarms.contains(wrong_device))
                news.result.detail = "so says the device, but that was most likely another machine";
            cluster::cluster_event event;
            event.node = now.self.id;
            event.event = on ? cluster::power_on_event : cluster::power_on_failed_event;
            event.severity = on ? "info" : "alarm";
            event.details = {{"target", now.state.node_name(news.node)},
                             {"device", news.result.device},
                             {"said", news.result.detail}};
            now.submit(std::move(event));
        }
    }
}

}  // namespace mainstay::node
