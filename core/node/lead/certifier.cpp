#include "node/lead/certifier.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "node/lead/arbitrators.hpp"
#include "node/peers/own_links.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

// With a leader the cluster needs no promise to go on, but packages may. They wait when their node is lost and no
// device can prove that it is off, or when it is detached (SG 7.4). The promise lets them start elsewhere.
bool certifies_for_packages(const view& now) {
    return now.raft.leads() || (now.raft.leader() && now.at - now.raft.leader_heard() < now.times.member_timeout);
}

}  // namespace

// Empty: this node sees nothing that speaks against the promise.
std::string against_certifying(const view& now, const certify_down& asked) {
    if (certifies_for_packages(now)) {
        for (const auto& name : asked.nodes) {
            auto found = now.state.nodes.find(now.state.find_node(name));
            bool waits = found != now.state.nodes.end() &&
                         (found->second.status == cluster::node_status::lost || now.state.is_detached(found->first));
            if (!waits) return "the cluster has a leader, and node " + name + " is not lost: nothing waits for a proof";
        }
        return "";
    }
    if (auto old = now.links.has_old_configuration(now); !old.empty()) return old;
    if (now.raft.active().empty()) return "this node knows no voter set";
    const auto& newest = now.raft.active().back().set;
    const auto* own = newest.find(now.self.id);
    if (own == nullptr || own->store != now.self.store) {
        std::vector<node_id> members;
        for (const auto& item : newest.voters) members.push_back(item.node);
        return "this node has no vote in the newest voter set it knows: certify on one that has, of " +
               now.state.node_names(members) +
               ". If none of them will ever come back, the cluster has to be made anew: on each node that is here "
               "systemctl stop mainstay, hactl node reset, systemctl start mainstay; then hactl cluster apply "
               "--certify-down NODE, for those that are off, on one";
    }
    consensus::certificate paper;
    for (const auto& name : asked.nodes) {
        auto id = now.state.find_node(name);
        if (!id) return "there is no node " + name + " in the configuration";
        if (id == now.self.id) return "a node can't certify itself";
        if (!now.is_silent(id)) return "node " + name + " is heard: it is not off";
        paper.nodes.push_back(id);
    }
    for (const auto& [id, known] : now.heard.all()) {
        if (now.is_silent(id) || known.last.commit <= now.raft.last_index()) continue;
        return "node " + now.state.node_name(id) +
               " is heard and has committed more than this node knows: certify there";
    }
    for (const auto& item : now.raft.active()) {
        auto certified = std::count_if(item.set.voters.begin(), item.set.voters.end(),
                                       [&paper](const auto& member) { return paper.names(member.node); });
        if (2 * static_cast<std::size_t>(certified) > item.set.voters.size() && !asked.abandon)
            return "these are more than half of the voters: --abandon, and wipe their stores (hactl node reset) "
                   "before they start";
    }
    return "";
}

void certifier::certify(turn& now, const admin_call& call, const certify_down& asked) {
    auto refuse = [&](std::string why) { now.out.add(admin_done{call.id, admin_result::refused, std::move(why)}); };
    if (certification_) return refuse("another one certifies on this node just now");
    if (auto wrong = against_certifying(now, asked); !wrong.empty()) return refuse(std::move(wrong));
    certification_ = certification{call, asked, now.at + call.patience, {}, {}, {}, certifies_for_packages(now)};
    // Half of the time is for the devices, half for the voters.
    for (const auto& device : now.state.config.cluster.stonith)
        for (const auto& name : asked.nodes) {
            if (!device.covers(name)) continue;
            auto request = now.out.call(asker::certifier, device.name, "status", {{"node", name}},
                                        std::min(device.timeout, call.patience / 2));
            certification_->open[request] = {device.name, name};
        }
    if (!certification_->open.empty()) now.out.add(admin_progress{call.id, "asks the fencing devices first"});
    ask_arbitrators(now);
    if (certification_->open.empty()) believe_certificate(now);
}

// The others may have gone on while this node was off. Only an arbitrator can still tell of that.
void certifier::ask_arbitrators(turn& now) {
    if (certification_->had_leader || certification_->asked.abandon) return;
    const auto& call = certification_->call;
    for (const auto& item : now.state.config.cluster.arbitrators) {
        const auto timeout = std::min(item.timeout, call.patience / 2);
        certification_->open[tell_voter_set(now, asker::certifier, item.name, timeout)] = {item.name, ""};
        now.out.add(admin_progress{call.id, "asks arbitrator " + item.name + " for the newest voter set"});
    }
}

// False if the answer has ended the certification.
bool certifier::arbitrator_agrees(turn& now, const std::string& name, const plugin_answer& item) {
    if (item.outcome != call_outcome::ok)
        now.out.add(admin_progress{certification_->call.id,
                                   "arbitrator " + name + " has not told whether the others have a newer log"});
    const auto later = later_voter_set(now, item);
    if (later == 0) return true;
    end_certifying(now, admin_result::refused,
                   fmt::format("the others have gone on without this node: arbitrator {} knows voter set {}, and this "
                               "node only {}. Their changes would be lost, so bring one of them back. If you can't: "
                               "--abandon, and wipe their stores (hactl node reset) before they start",
                               name, later, now.raft.active().back().set.version));
    return false;
}

void certifier::answered(turn& now, const plugin_answer& item) {
    if (!certification_) return;
    auto found = certification_->open.find(item.request);
    if (found == certification_->open.end()) return;
    auto [device, name] = found->second;
    certification_->open.erase(found);
    if (name.empty() && !arbitrator_agrees(now, device, item)) return;
    if (item.outcome == call_outcome::on) {
        end_certifying(now, admin_result::refused,
                       device + " says that " + name + " is on: switch it off first, by hand");
        return;
    }
    if (item.outcome == call_outcome::off) certification_->seen_off.insert(name);
    if (certification_->open.empty()) believe_certificate(now);
}

// No device contradicts the promise.
void certifier::believe_certificate(turn& now) {
    const auto& [call, asked, until, open, seen_off, version, had_leader] = *certification_;
    if (auto wrong = against_certifying(now, asked); !wrong.empty())
        return end_certifying(now, admin_result::refused, wrong);
    if (had_leader && !certifies_for_packages(now))
        return end_certifying(now, admin_result::refused,
                              "the leader has just been lost. See hactl status, then try again");
    std::string promised;
    for (const auto& name : asked.nodes)
        if (!seen_off.contains(name)) promised += (promised.empty() ? "" : ", ") + name;
    if (!promised.empty())
        now.out.add(admin_progress{
            call.id, "no device has told this node whether " + promised + " is off: your word stands for it"});
    if (certifies_for_packages(now)) return submit_certificates(now);
    consensus::certificate paper;
    paper.by = call.actor;
    paper.abandon = asked.abandon;
    for (const auto& name : asked.nodes) paper.nodes.push_back(now.state.find_node(name));
    paper.lineage =
        (now.self.seed ^ (std::uint64_t{now.self.boot.incarnation} << 32) ^ now.raft.last_index().value) | 1U;
    certification_->version = now.raft.active().back().set.version;
    now.log.certify(paper, now.at);
    now.out.add(
        admin_progress{call.id, "certified down: " + now.state.node_names(paper.nodes) + "; forming a voter set"});
}

void certifier::submit_certificates(turn& now) {
    const auto& [call, asked, until, open, seen_off, version, had_leader] = *certification_;
    for (const auto& name : asked.nodes) {
        cluster::command_body body = cluster::certify_detached{name};
        name == asked.nodes.back() ? now.ask.submit_for(now, call, std::move(body), until)
                                   : void(now.ask.submit(now, std::move(body), call.actor));
    }
    certification_.reset();
}

void certifier::end_certifying(turn& now, admin_result result, std::string text) {
    now.out.add(admin_done{certification_->call.id, result, std::move(text)});
    certification_.reset();
}

// Tells the administrator who certified what came of it.
void certifier::answer(turn& now) {
    if (!certification_ || !certification_->version) return;
    bool formed = !now.raft.active().empty() && now.raft.active().size() == 1 &&
                  now.raft.active().front().set.version > *certification_->version &&
                  now.raft.active().front().set.certified;
    if (formed) return end_certifying(now, admin_result::done, "certified: the cluster goes on without them");
    // Others lead: the nodes that were certified may be among them, and come and go as they like from here on.
    bool overtaken = now.raft.leader() && !now.raft.leads();
    if (!overtaken && now.at < certification_->until) return;
    now.log.withdraw_certificate();
    end_certifying(now, admin_result::failed,
                   overtaken ? "the cluster has found a leader without it"
                             : "no voter set could be formed: every node that is not certified has "
                               "to vote");
}

}  // namespace mainstay::node
