// What a node without a leader waits for, as a person would want to hear it at 3 a.m.
#include <algorithm>

#include "node/node.hpp"
#include "node/peers/fork.hpp"

namespace mainstay::node {

namespace {

std::string seconds(duration passed) {
    auto s = std::chrono::duration_cast<std::chrono::seconds>(passed).count();
    return " (for " + std::to_string(std::max<std::int64_t>(s, 0)) + " s)";
}

}  // namespace

// R1: an id is given once. The others are heard and have gone on, and none of them answers anybody of this id: they
// know another one of this name, or do not hear it.
bool node::is_ignored(time_point now) const {
    auto patience = 3 * times_.member_timeout;
    if (now - started_at_ <= patience) return false;
    bool ahead = false;
    for (const auto& [id, known] : peers_.all()) {
        if (id == self_ || peers_.silent(id, {}, now, times_.member_timeout)) continue;
        if (known.last.commit <= raft_.commit()) continue;  // may have been taken out as well
        auto answered = peers_.echoed(id, self_, boot_);
        if (answered != time_point::min() && now - answered <= patience) return false;
        ahead = true;
    }
    return ahead;
}

bool node::is_led(time_point now) const {
    if (foreign_lineage_ != 0) return false;  // others have gone on without it, whoever leads here
    if (raft_.leads()) return raft_.quorate(now);
    return raft_.leader() && now - raft_.leader_heard() < 2 * times_.member_timeout && !is_ignored(now);
}

// Nothing can be written down then, and who sends what stands in the log is not settled: each node tells for itself.
void node::tell_no_leader() {
    constexpr duration patience{30'000'000};
    if (is_led(at_.now) || !state_.formed() || leaving_ || led_at_ == time_point::min()) {
        led_at_ = at_.now;
        told_no_leader_ = false;
        return;
    }
    if (told_no_leader_ || at_.now - led_at_ < patience) return;
    told_no_leader_ = true;
    const std::string event = "no_leader";
    for (const auto& item : state_.config.cluster.notifiers) {
        bool wanted = item.events.empty() || std::count(item.events.begin(), item.events.end(), event) > 0;
        if (!wanted) continue;
        string_pairs details{{"node", name_},
                             {"event", event},
                             {"text", "no leader is heard by " + name_ +
                                          ", which runs no packages without one: " + waiting_for(at_.now)},
                             {"cluster", state_.config.cluster.name}};
        out_.add(call_plugin{out_.new_request(), item.name, "notify", std::move(details), duration{60'000'000}});
    }
}

std::string node::waiting_for(time_point now) const {
    if (!join_refused_.empty()) return join_refused_;
    if (!state_.formed() && !store_trouble_.empty())
        return store_trouble_ + ": it waits for its cluster, which gives it everything anew";
    constexpr const char* reset_it =
        "It was taken out of the configuration and put in again, and comes as a new one: systemctl stop mainstay, "
        "hactl node reset, systemctl start mainstay";
    if (is_ignored(now) && settled())
        return std::string(
                   "an answer: the others are heard and go on without this node. Either they do not hear it: "
                   "look at HEARTBEAT there. Or: ") +
               reset_it;
    if (is_ignored(now)) return std::string("nothing: the others have gone on and do not know this node. ") + reset_it;
    if (!state_.formed()) return local_.joined ? "the cluster's state from its leader" : "";
    if (!self_)
        return "nothing: the configuration has no node " + name_ +
               ". If this machine's host name has changed, change it back and start the service again. If the node was "
               "taken out and is to come back: hactl node reset here, with the service stopped, and its section into "
               "the configuration";
    if (auto known = state_.nodes.find(self_); known != state_.nodes.end() && known->second.name != name_)
        return "its name: this machine is called " + name_ + ", and in the cluster it is " + known->second.name +
               ". Change its host name back (hostnamectl set-hostname " + known->second.name +
               ") and start the service again";
    if (is_outlived()) {
        std::string others;
        for (const auto& [name, when] : elsewhere_) others += (others.empty() ? "" : ", ") + name;
        return "an administrator: " + others +
               " made another cluster after this one was stopped, and its packages run there. To take this node into "
               "that cluster: its node_name section into the configuration there, and here systemctl stop mainstay, "
               "hactl node reset, systemctl start mainstay";
    }
    if (stopped_applying_) return "a newer version of Mainstay: the log has entries that this one can't read";
    if (foreign_lineage_ == lineage_of_a_fork) return std::string("an administrator: ") + fork_text;
    if (foreign_lineage_ != 0)
        return "an administrator: others go on with a history that was certified without this node. Where hactl status "
               "there shows a leader, its packages run there. To take this node in again, here: systemctl stop "
               "mainstay, hactl node reset, and restart this machine";
    if (is_led(now)) return "";
    auto since = std::max({raft_.leader_heard(), started_at_, led_until_});
    if (cut_off()) return "its own links, and fences nobody meanwhile: " + local_reasons() + seconds(now - since);
    for (const auto& attempt : ties_) {
        std::string others;
        for (auto item : attempt.wanted.silent) others += (others.empty() ? "" : ", ") + state_.node_name(item);
        bool arbitrator = attempt.wanted.kind == consensus::tie_break::arbitrator;
        auto failed = attempt.said.empty() ? std::string() : "; the last try failed: " + attempt.said;
        if (attempt.fence_failed)
            failed.append(". If ").append(others).append(" is off for sure: hactl cluster run --certify-down ") +=
                others;
        auto so_far = seconds(now - attempt.since).append(failed);
        if (attempt.fencing) return ("a fencing device to switch off " + others).append(so_far);
        if (!attempt.open.empty()) return "the arbitrator's answer" + seconds(now - attempt.since);
        bool detached = std::any_of(attempt.wanted.silent.begin(), attempt.wanted.silent.end(),
                                    [this](auto item) { return state_.is_detached(item); });
        if (detached || state_.is_detached(self_))
            return others.append(" to be heard; nobody is fenced while nodes are detached").append(so_far);
        if (now < attempt.again)
            return std::string("its turn to ")
                .append(arbitrator ? "ask the arbitrator" : "fence " + others)
                .append(so_far);
    }
    if (auto old = has_old_configuration(); !old.empty()) return "its configuration: " + old + seconds(now - since);
    std::string missing;
    std::size_t here = 0;
    const auto& set = raft_.active().back().set;
    for (const auto& member : set.voters) {
        if (member.node == self_ || !peers_.silent(member.node, {}, now, times_.member_timeout)) {
            ++here;
        } else {
            missing += (missing.empty() ? "" : ", ") + state_.node_name(member.node);
        }
    }
    auto text = std::to_string(here) + " of " + std::to_string(set.voters.size()) + " voters are here";
    text += (missing.empty() ? ", an election is under way" : ": waiting for " + missing) + seconds(now - since);
    if (!missing.empty() && !settled() && 2 * here == set.voters.size())
        text +=
            "; a node whose service has just started fences nobody. If they stay off: hactl cluster run --certify-down "
            "NODE";
    for (const auto& [id, known] : peers_.all()) {
        if (peers_.silent(id, {}, now, times_.member_timeout) || known.last.commit <= raft_.last_index()) continue;
        return text + "; " + state_.node_name(id) +
               " has seen more of the cluster than this node: hactl status there says what it waits for";
    }
    if (missing.empty()) return text;
    // They do not answer who is not in their configuration, and nobody can tell it.
    bool alone = here == 1 && set.voters.size() > 1 && now - since > 10 * times_.member_timeout;
    if (alone)
        text +=
            ". Nothing comes from them: are they off, is a cable out, does a firewall here close the heartbeat port "
            "(UDP 405)? If hactl status there does not list this node any more, it was taken out: "
            "hactl node reset";
    return text;
}

}  // namespace mainstay::node
