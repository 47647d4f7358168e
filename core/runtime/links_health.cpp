// Which links work? The heartbeat thread tells that to the core and to the status.
#include <algorithm>
#include <utility>

#include "base/controls.hpp"
#include "runtime/links_worker.hpp"

namespace mainstay::runtime {

time_point last_heard(const std::vector<link_status>& links, const std::string& name) {
    auto heard = time_point::min();
    for (const auto& link : links)
        for (const auto& peer : link.peers)
            if (peer.name == name) heard = std::max(heard, peer.heard);
    return heard;
}

std::set<std::string> nodes_with_other_key(const std::vector<link_status>& links, time_point now) {
    constexpr duration lately{10'000'000};
    std::map<std::string, time_point> unreadable;
    for (const auto& link : links)
        for (const auto& peer : link.peers)
            if (peer.unreadable > now - lately) {
                auto& newest = unreadable.emplace(peer.name, peer.unreadable).first->second;
                newest = std::max(newest, peer.unreadable);
            }
    std::set<std::string> names;
    for (const auto& [name, newest] : unreadable)
        if (last_heard(links, name) < newest - lately) names.insert(name);  // else it has the right key on some link
    return names;
}

bool links::worker::has_brought(const link& on, const std::string& peer, time_point now,
                                time_point peer_record::* what) {
    auto found = on.peers.find(peer);
    return found != on.peers.end() && found->second.*what >= now - 4 * on.beat_period - duration{1'000'000};
}

// A link that passes only pings would not keep the peer alive. So while some link brings its beats, only beats count.
time_point peer_record::* links::worker::sign_of_life(const std::string& peer, time_point now) const {
    auto beats = [&](const auto& on) { return has_brought(*on, peer, now, &peer_record::beat); };
    return std::any_of(list.begin(), list.end(), beats) ? &peer_record::beat : &peer_record::heard;
}

// Nothing fails while another link works; the next fault would cut the node off. Of who is heard nowhere a link says
// nothing.
bool links::worker::is_dead(link& item, time_point now) const {
    constexpr duration patience{10'000'000};
    bool here = false;
    bool elsewhere = false;
    for (const auto& peer : item.names) {
        if (peer == name) continue;
        // A dead link works again only when beats come over it.
        auto sign = item.dead && is_in_audience(item, peer) ? &peer_record::beat : sign_of_life(peer, now);
        // A link over which this node can't send is dead too, although it brings the beats of the others.
        auto answers = [&](const peer_record& known) {
            if (item.slow || !is_in_audience(item, peer)) return true;
            return item.dead ? known.works_both_ways() : !known.gives_no_answer(now);
        };
        here = here || (has_brought(item, peer, now, sign) && answers(item.peers.at(peer)));
        elsewhere = elsewhere || std::any_of(list.begin(), list.end(), [&](const auto& on) {
                        return &*on != &item && has_brought(*on, peer, now) &&
                               (on->slow || !on->peers.at(peer).gives_no_answer(now));
                    });
    }
    if (here || (!elsewhere && !item.dead)) item.quiet_since = never;
    if (!here && elsewhere) item.quiet_since = std::min(item.quiet_since, now);
    // It works again when something comes over it, not when the others are silent as well.
    item.dead = !here && (item.dead || (item.quiet_since != never && now - item.quiet_since > patience));
    return item.dead;
}

bool links::worker::comes_only_by_new_links(const std::string& peer, time_point now) const {
    auto comes_by = [&](bool is_new) {
        return std::any_of(list.begin(), list.end(),
                           [&](const auto& on) { return on->is_new == is_new && has_brought(*on, peer, now); });
    };
    return comes_by(true) && !comes_by(false);
}

// A link that works must not be replaced by one that does not, even if another link stays. A former link may have been
// opened anew with the change, so it gets a moment to show that it works.
bool links::worker::loses_no_link_to(const std::string& peer, time_point now) const {
    int changed = 0;
    int answering = 0;
    int going = 0;
    duration moment{1'000'000};
    for (const auto& on : list) {
        const auto ends = ends_of(*on, peer);
        const auto current = std::count_if(ends.begin(), ends.end(), [&on](auto end) { return on->current[end]; });
        const bool has_former_end = current < std::ssize(ends);
        const bool is_heard = has_brought(*on, peer, now);
        if (has_former_end) moment = std::max(moment, 2 * on->beat_period);
        if (has_former_end && is_heard && (on->slow || on->peers.at(peer).has_answered_lately())) ++going;
        if (current == 0 || !(on->is_new || has_former_end)) continue;
        ++changed;
        // On a slow line a probe may be dropped for the log.
        if (is_heard && (on->slow || on->peers.at(peer).probed == since)) ++answering;
    }
    return answering == changed || (now >= probes_began + moment && answering >= going);
}

// Faults of our own links are reported at once, or this node would think that the others are dead (D5).
void links::worker::tell_faults(time_point at) {
    node::links_seen now;
    now.links.assign(unusable.begin(), unusable.end());
    for (const auto& item : list) {
        auto state = item->transport.link_state();
        auto text = state.text.empty() ? std::string("down") : without_controls(std::move(state.text));
        now.links.emplace_back(item->config.name, state.local_fault ? std::move(text) : std::string());
        auto is_heard = [&](const std::string& peer) { return has_brought(*item, peer, at); };
        if (item->names.size() > 1 && std::none_of(item->names.begin(), item->names.end(), is_heard))
            now.quiet.insert(item->config.name);
        // On a slow line a ping may be dropped for the log.
        auto answers = [&](const std::string& peer) { return item->slow || item->peers.at(peer).works_both_ways(); };
        for (const auto& peer : item->names)
            if (peer != name && is_in_audience(*item, peer) && !(is_heard(peer) && answers(peer)))
                now.missed.insert(peer);
    }
    now.since = since;
    now.needs_new_ones = std::any_of(reached.begin(), reached.end(),
                                     [&](const auto& peer) { return comes_only_by_new_links(peer, at); });
    now.reached.assign(reached.begin(), reached.end());
    for (auto& item : list)
        if (is_dead(*item, at)) now.dead.push_back(item->config.name);
    // Without any link, the node says that it is cut off.
    for (const auto& [link_name, why] : unusable)
        if (!list.empty()) now.dead.push_back(link_name);
    constexpr duration lately{60'000'000};  // few of their datagrams come through
    std::erase_if(unlisted, [&](const auto& item) { return at - item.second > lately; });
    for (const auto& [node, when] : unlisted) now.unlisted.push_back(node);
    now.other_key = nodes_with_other_key(status(at), at);
    if (now.other_key == told.other_key && now.links == told.links && now.since == told.since &&
        now.reached == told.reached && now.dead == told.dead && now.unlisted == told.unlisted &&
        now.quiet == told.quiet && now.missed == told.missed && now.needs_new_ones == told.needs_new_ones)
        return;
    told = now;
    tell.seen(std::move(now));
}

std::vector<link_status> links::worker::status(time_point now) const {
    auto out_list = status_of_unusable;
    for (const auto& item : list) {
        auto state = item->transport.link_state();
        link_status one{item->config.name, item->config.plugin,
                        state.local_fault, without_controls(state.text),
                        item->beat_period, {}};
        for (const auto& param : item->config.params)
            if (param.name == "port" && one.plugin == "heartbeat-udp") one.udp_port = param.value;
        for (const auto& peer : std::set<std::string>(item->names.begin(), item->names.end())) {
            // No beats are expected of a learner that gets none from us. Without a cluster all are of interest.
            if (peer == name || (!says_hello && !is_in_audience(*item, peer))) continue;
            auto found = item->peers.find(peer);
            peer_status status;
            status.name = peer;
            status.loss_percent = 100;
            if (found != item->peers.end()) {
                const auto sign = sign_of_life(peer, now);
                status.heard = found->second.*sign;
                status.unreadable = found->second.unreadable;
                status.round_trip = found->second.round_trip;
                status.gives_no_answer = found->second.gives_no_answer(now);
                if (has_brought(*item, peer, now, &peer_record::beat) || (sign == &peer_record::heard && !item->dead))
                    status.loss_percent = found->second.beats.percent(now, item->beat_period);
            }
            one.peers.push_back(std::move(status));
        }
        out_list.push_back(std::move(one));
    }
    return out_list;
}

}  // namespace mainstay::runtime
