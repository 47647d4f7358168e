#include "node/waiting.hpp"

#include <algorithm>

#include "cluster/staying.hpp"
#include "node/peers/fork.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

std::string seconds(duration passed) {
    auto s = std::chrono::duration_cast<std::chrono::seconds>(passed).count();
    return " (for " + std::to_string(std::max<std::int64_t>(s, 0)) + " s)";
}

// Nothing: this node is in its cluster, and in order.
std::optional<std::string> waits_for_admin(const view& now, const std::string& join_refused,
                                           const std::string& store_trouble) {
    if (!join_refused.empty()) return join_refused;
    if (!now.state.formed() && !store_trouble.empty())
        return store_trouble + ": it waits for its cluster, which gives it everything anew";
    constexpr const char* reset_it =
        "It was taken out of the configuration, or its store is an old copy. It can only come back as a new "
        "node: systemctl stop mainstay, hactl node reset, systemctl start mainstay";
    if (is_ignored(now) && now.settled())
        return std::string(
                   "an answer: the others are heard and go on without this node. Either they do not hear it: "
                   "look at HEARTBEAT there. Or: ") +
               reset_it;
    if (is_ignored(now))
        return std::string("nothing: the others have gone on and do not answer this node. ") + reset_it;
    if (!now.state.formed()) return now.self.joined ? "the cluster's state from its leader" : "";
    if (!now.self.id)
        return "nothing: the configuration has no node " + now.self.name +
               ". If this machine's host name has changed, change it back and start the service again. If the node was "
               "taken out and is to come back: hactl node reset here, with the service stopped, and its section into "
               "the configuration";
    if (auto known = now.state.nodes.find(now.self.id);
        known != now.state.nodes.end() && known->second.name != now.self.name)
        return "its name: this machine is called " + now.self.name + ", and in the cluster it is " +
               known->second.name + ". Change its host name back (hostnamectl set-hostname " + known->second.name +
               ") and start the service again";
    if (is_outlived(now)) {
        std::string others;
        for (const auto& [name, item] : now.heard.elsewhere()) others += (others.empty() ? "" : ", ") + name;
        return "an administrator: " + others +
               " made another cluster after this one was stopped, and its packages run there. To take this node into "
               "that cluster: its node_name section into the configuration there, and here systemctl stop mainstay, "
               "hactl node reset, systemctl start mainstay";
    }
    if (now.replicated.stopped_applying())
        return "a newer version of Mainstay: the log has entries that this one can't read";
    if (now.replicated.foreign_lineage() == lineage_of_a_fork) return std::string("an administrator: ") + fork_text;
    if (now.replicated.foreign_lineage() != 0)
        return "an administrator: others go on with a history that was certified without this node. Where hactl status "
               "there shows a leader, its packages run there. To take this node in again, here: systemctl stop "
               "mainstay, hactl node reset, and restart this machine";
    return std::nullopt;
}

// A short time is left out, because it may be only the pause before the next look.
std::string turn_comes(const view& now, const tie_attempt& attempt) {
    if (attempt.again == never || attempt.again - now.at <= now.times.member_timeout) return {};
    const auto left = std::chrono::ceil<std::chrono::seconds>(attempt.again - now.at);
    return ", which comes in " + std::to_string(left.count()) + " s";
}

std::string waits_in_tie(const view& now, const std::vector<tie_attempt>& attempts) {
    for (const auto& attempt : attempts) {
        std::string others;
        for (auto item : attempt.wanted.silent) others += (others.empty() ? "" : ", ") + now.state.node_name(item);
        bool arbitrator = attempt.wanted.kind == consensus::tie_break::arbitrator;
        auto failed = attempt.said.empty() ? std::string() : "; the last try failed: " + attempt.said;
        bool detached = now.state.is_detached(now.self.id) ||
                        std::any_of(attempt.wanted.silent.begin(), attempt.wanted.silent.end(),
                                    [&](auto item) { return now.state.is_detached(item); });
        if (attempt.fence_failed || (detached && !arbitrator))
            failed.append(". If ").append(others).append(" is off for sure: hactl cluster run --certify-down ") +=
                others;
        auto so_far = seconds(now.at - attempt.since).append(failed);
        if (attempt.fencing) return ("a fencing device to switch off " + others).append(so_far);
        if (!attempt.open.empty()) return "the arbitrator's answer" + seconds(now.at - attempt.since);
        if (detached) return others.append(" to be heard; nobody is fenced while nodes are detached").append(so_far);
        if (arbitrator && !attempt.said.empty()) return "the arbitrator's grant; it asks again and again" + so_far;
        if (now.at < attempt.again)
            return std::string("its turn to ")
                .append(arbitrator ? "ask the arbitrator" : "fence " + others)
                .append(attempt.said.empty() ? turn_comes(now, attempt) : "")
                .append(so_far);
    }
    return {};
}

std::string waits_for_voters(const view& now, time_point since, const not_off& senders) {
    std::string missing;
    std::string without_store;
    bool may_be_off = true;
    bool are_spared = now.state.halted;
    std::size_t here = 0;
    const auto& set = now.raft.active().back().set;
    for (const auto& member : set.voters) {
        if (member.node == now.self.id || !now.is_silent(member.node)) {
            ++here;
        } else {
            const auto name = now.state.node_name(member.node);
            missing += (missing.empty() ? "" : ", ") + name;
            if (std::ranges::contains(senders.empty_store, name)) without_store = name;
            may_be_off = may_be_off && !senders.other_key.contains(name) && without_store.empty();
            are_spared = are_spared && cluster::is_spared_in_tie(now.state, set.voters.size() / 2, member.node);
        }
    }
    auto text = std::to_string(here) + " of " + std::to_string(set.voters.size()) + " voters are here";
    text += (missing.empty() ? ", an election is under way" : ": waiting for " + missing) + seconds(now.at - since);
    are_spared = are_spared && set.kind == consensus::tie_break::proof;
    if (!missing.empty() && (are_spared || !now.settled()) && 2 * here == set.voters.size())
        text.append(are_spared ? "; a halted cluster fences nobody"
                               : "; a node whose service has just started fences nobody")
            .append(may_be_off ? ". If they stay off: hactl cluster run --certify-down NODE" : "");
    for (const auto& [id, known] : now.heard.all()) {
        if (now.is_silent(id) || known.last.commit <= now.raft.last_index()) continue;
        return text + "; " + now.state.node_name(id) +
               " has seen more of the cluster than this node: hactl status there says what it waits for";
    }
    if (missing.empty()) return text;
    // The others do not answer a node that is not in their configuration, so nobody can tell it that it was taken out.
    const bool alone = here <= 1 && may_be_off && now.at - since > 10 * now.times.member_timeout;
    const std::string taken_out =
        "If hactl status there does not list this node any more, it was taken out: hactl node reset";
    if (set.voters.size() == 1)
        return text + ". It has the only vote, so nothing goes on without it. " + (alone ? taken_out + ". " : "") +
               "If " + missing +
               " is gone for good, see \"The machine that was stopped last does not come back\" in the manual";
    if (!without_store.empty())
        text += ". A machine with an empty store asks to join as " + without_store + ", and has no vote";
    if (without_store == missing && 2 * here <= set.voters.size())
        text += ". If it is " + missing + " itself: switch it off, run hactl cluster run --certify-down " + missing +
                ", and switch it on again";
    if (alone)
        text +=
            ". Nothing comes from them: are they off, is a cable out, does a firewall here close the heartbeat port "
            "(UDP " +
            std::to_string(now.state.config.cluster.heartbeat_port) + ")? " + taken_out;
    return text;
}

}  // namespace

std::string waiting_for(const view& now, const ties& tied, const std::string& join_refused,
                        const std::string& store_trouble, const not_off& senders) {
    if (auto text = waits_for_admin(now, join_refused, store_trouble)) return *text;
    if (is_led(now)) return "";
    auto since = std::max({now.raft.leader_heard(), now.clock.started_at, now.replicated.led_until()});
    if (now.links.cut_off())
        return "its own links, and fences nobody meanwhile: " + now.links.reasons() + seconds(now.at - since);
    if (auto text = waits_in_tie(now, tied.all()); !text.empty()) return text;
    auto old = now.links.has_old_configuration(now);
    return waits_for_voters(now, since, senders) + (old.empty() ? "" : ". Also, " + old);
}

}  // namespace mainstay::node
