#include "node/peers/own_links.hpp"

#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "node/peers/audience.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

bool own_links::seen(turn& now, const links_seen& item) {
    bool was = cut_off();
    auto former = std::exchange(links_, {item.links.begin(), item.links.end()});
    auto dead_before = std::exchange(dead_links_, {item.dead.begin(), item.dead.end()});
    reached_since_ = item.since;
    reached_ = {item.reached.begin(), item.reached.end()};
    unlisted_ = item.unlisted;
    quiet_links_ = item.quiet;
    missed_ = item.missed;
    other_key_ = item.other_key;
    needs_new_ones_ = item.needs_new_ones;
    tell_cut_off(now, was);
    return !cut_off() && !former.empty() && (former != links_ || dead_before != dead_links_);
}

bool own_links::cut_off() const {
    if (links_.empty() || mutated(mutation::fence_while_cut_off)) return false;
    return std::none_of(links_.begin(), links_.end(), [](const auto& item) { return item.second.empty(); });
}

std::string own_links::reasons() const {
    std::string text;
    for (const auto& [link, reason] : links_)
        if (!reason.empty()) text.append(text.empty() ? "" : "; ").append(link).append(": ").append(reason);
    return text;
}

// A node that was off while nodes were added or renumbered hears none of them by its own file, and takes them for dead.
// Empty: there is no sign of that.
std::string own_links::has_old_configuration(const view& now) const {
    if (unlisted_.empty()) return {};
    const auto& other = unlisted_.front();
    return other +
           " has the key of this cluster, and the configuration here does not know it. If it was taken out: stop the "
           "service on " +
           other + " and try again a minute later, or use a new key here. If it was added while " + now.self.name +
           " was off: copy cluster.conf from " + other + " and restart the service here";
}

// The cluster gets this alarm only when this node is back. Until then the node's own journal and status show it.
void own_links::tell_cut_off(turn& now, bool was) {
    if (cut_off() && !was)
        now.out.say("error",
                    "every heartbeat link is down for a reason on this node, which fences nobody: " + reasons());
    if (!cut_off() && was) now.out.say("info", "a heartbeat link works again on this node");
    if (!now.settled() || now.self.leaves) return;
    std::string alarm = "links of " + now.self.name;
    bool stands = was || now.state.alarms.contains(cluster::subject_of(cluster::alarm_kind::cut_off, now.self.name));
    if (cut_off() == stands) return;
    now.ask.post(
        plugin_event{
            alarm, "cut_off", cut_off() ? "alarm" : "info", {{"text", cut_off() ? reasons() : "a link works again"}}},
        now.at);
    now.ask.write_events(now);
}

// A node that works through an old log reads outdated configurations. So it keeps the links of its own file until it
// finds its present life in the log. After that it keeps them until the links of the log reach all nodes that it hears:
// machines may have booted without the addresses that they were given since. While those links reach nobody, silence
// says nothing about them.
void own_links::keep_file_links(const view& now) {
    if (!now.settled()) {
        by_file_since_ = log_index{};
        by_file_ = true;
    } else if (by_file_ && !by_file_since_) {
        by_file_since_ = now.state.applied;
    }
    if (!by_file_since_ || !by_file_ || reached_since_ != links_told_.since || !links_told_.since) return;
    if (reached_.empty() && now.state.nodes.size() > 1) return;
    by_file_ = std::any_of(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& item) {
        return item.first != now.self.id && !reached_.contains(item.second.name) &&
               beat_to_each_other(now, now.self.id, item.first) && !now.is_silent(item.first);
    });
}

void own_links::follow(turn& now) {
    if (!now.state.formed()) return;
    keep_file_links(now);
    // After a change was taken back, the name of a dead new link belongs to a former one again.
    if (!now.state.former_links && std::exchange(links_changed_, never) != never) dead_links_.clear();
    if (now.state.former_links && (links_changed_ == never || links_told_.since != now.state.former_links->since))
        links_changed_ = now.at;
    auto asked = by_file_ ? by_file_since_ : log_index{};
    links_wanted wanted{now.state.former_links ? now.state.former_links->since : asked, by_file_};
    bool same = wanted.since == links_told_.since && wanted.own_file == links_told_.own_file;
    if (same && !links_news_) return;
    links_news_ = false;
    links_told_ = wanted;
    now.out.add(wanted);
}

// A node that lost its power right after a change of addresses has the change in its log, but does not know that it is
// in force. So entries that are not applied count too.
std::vector<cluster_config> own_links::configurations(const view& now) const {
    auto list = now.state.link_configurations();
    if (now.settled()) return list;
    for (auto at = log_index{now.state.applied.value + 1}; at <= now.raft.last_index(); ++at.value) {
        const auto* data = std::get_if<consensus::payload>(&now.raft.at(at).body);
        auto item = data != nullptr ? decode<cluster::command>(data->data) : std::nullopt;
        const auto* changed = item ? std::get_if<cluster::configure>(&item->body) : nullptr;
        auto parsed = changed != nullptr ? cluster::parse_canonical(changed->text) : result<configuration>(fail(""));
        if (parsed) list.push_back(std::move(parsed->cluster));
    }
    return list;
}

std::set<node_id> own_links::unreached(const view& now) const {
    std::set<node_id> list;
    if (!now.state.former_links || reached_since_ != now.state.former_links->since) return list;
    for (const auto& [id, item] : now.state.nodes) {
        // A node that was stopped during the change has to find its way back too.
        const bool counts = item.status == cluster::node_status::up ||
                            (item.status == cluster::node_status::lost && now.state.former_links->there.contains(id));
        if (id != now.self.id && counts && beat_to_each_other(now, now.self.id, id) && !reached_.contains(item.name))
            list.insert(id);
    }
    return list;
}

// This node knows that its own datagrams get out if any other node answers over all links.
bool own_links::misses_a_link(const view& now, node_id id) const {
    if (id != now.self.id) return missed_.contains(now.state.nodes.at(id).name);
    return !quiet_links_.empty() ||
           (!missed_.empty() && std::all_of(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& item) {
               return item.first == id || missed_.contains(item.second.name);
           }));
}

std::set<node_id> own_links::untried(const view& now) const {
    // A node that can't send raises its alarm later than one that hears nothing.
    constexpr duration until_first_alarm{50'000'000};
    constexpr duration until_further_alarm{20'000'000};
    std::set<node_id> list;
    for (const auto& [id, item] : now.state.nodes) {
        if (item.status != cluster::node_status::up || !misses_a_link(now, id)) continue;
        auto is_told = [&, &name = item.name](const auto& link) {
            return now.state.alarms.contains(cluster::link_alarm(link.first, name));
        };
        const duration until_alarm{std::any_of(links_.begin(), links_.end(), is_told) ? until_further_alarm
                                                                                      : until_first_alarm};
        auto is_recent = [&](wall_time when) {
            return std::chrono::abs(duration{now.wall.us - when.us}) < until_alarm;
        };
        // With spanning tree, a port has its carrier long before it passes anything.
        auto has_come_back = [&](const auto& subnet) { return subnet.second.up && is_recent(subnet.second.since); };
        const auto subnets = now.state.subnets.find(id);
        if (is_recent(item.status_by.when) || is_recent(item.halted_by.when) ||
            (subnets != now.state.subnets.end() &&
             std::any_of(subnets->second.begin(), subnets->second.end(), has_come_back)))
            list.insert(id);
    }
    return list;
}

void own_links::tell_reached(turn& now) {
    if (!now.state.former_links || !now.settled() || now.replicated.stopped_applying() ||
        now.ask.is_open("links reached"))
        return;
    const auto& change = *now.state.former_links;
    if (reached_since_ != change.since || change.reached_by.contains(now.self.id) || !unreached(now).empty()) return;
    now.ask.submit_about(now, "links reached", cluster::links_reached{now.self.id, now.self.boot, change.since});
}

// Reports a heartbeat link that is dead while others work. Somebody has to know before the next fault.
void own_links::tell_dead(turn& now) {
    bool ready = now.settled() && !now.replicated.stopped_applying() && !now.self.leaves && !now.state.former_links;
    if (!ready) return;
    const auto configured =
        dead_links_.empty() ? std::vector<plugin_instance>() : effective_links(now.state.config.cluster);
    for (const auto& [link, reason] : links_) {
        auto subject = cluster::link_alarm(link, now.self.name);
        // An old link that only the node's own file still has is no loss.
        bool counts = std::any_of(configured.begin(), configured.end(),
                                  [&link = link](const auto& item) { return item.name == link; });
        bool dead = counts && dead_links_.contains(link);
        if (dead == now.state.alarms.contains(subject) || now.ask.is_open(subject)) continue;
        if (!dead && quiet_links_.contains(link)) continue;  // a new daemon has not seen it work yet
        string_pairs details{{"target", now.self.name}};
        if (dead && !reason.empty()) details.emplace_back("said", reason);
        now.ask.submit_about(now, subject,
                             cluster::cluster_event{now.self.id, link, cluster::link_event, dead ? "alarm" : "info",
                                                    std::move(details)});
    }
}

}  // namespace mainstay::node
