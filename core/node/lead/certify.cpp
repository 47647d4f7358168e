// An administrator promises that nodes are off (R5, certify-down). This node refuses the promise when it hears one of
// them, when a fencing device says that one of them has power, or when a node that goes on has a newer log.
#include <algorithm>

#include "node/node.hpp"

namespace mainstay::node {

void node::certify(const admin_call& call, const certify_down& asked) {
    auto refuse = [&](std::string why) { out_.add(admin_done{call.id, admin_result::refused, std::move(why)}); };
    if (certification_) return refuse("another one certifies on this node just now");
    if (auto wrong = against_certifying(asked); !wrong.empty()) return refuse(std::move(wrong));
    certification_ = certification{call, asked, at_.now + call.patience, {}, {}, {}};
    // Half of the time is for the devices, half for the voters.
    for (const auto& device : state_.config.cluster.stonith)
        for (const auto& name : asked.nodes) {
            if (!device.covers(name)) continue;
            auto request = out_.new_request();
            certification_->open[request] = {device.name, name};
            out_.add(call_plugin{
                request, device.name, "status", {{"node", name}}, std::min(device.timeout, call.patience / 2)});
        }
    if (certification_->open.empty()) return believe_certificate();
    out_.add(admin_progress{call.id, "asks the fencing devices first"});
}

// With a leader the cluster needs no promise to go on, but packages may. They wait when their node is lost and no
// device can prove that it is off, or when it is detached (SG 7.4). The promise lets them start elsewhere.
bool node::certifies_for_packages() const {
    return raft_.leads() || (raft_.leader() && at_.now - raft_.leader_heard() < times_.member_timeout);
}

// Empty: what can be seen from here does not speak against it.
std::string node::against_certifying(const certify_down& asked) const {
    if (certifies_for_packages()) {
        for (const auto& name : asked.nodes) {
            auto found = state_.nodes.find(state_.find_node(name));
            bool waits = found != state_.nodes.end() &&
                         (found->second.status == cluster::node_status::lost || state_.is_detached(found->first));
            if (!waits) return "the cluster has a leader, and node " + name + " is not lost: nothing waits for a proof";
        }
        return "";
    }
    if (auto old = has_old_configuration(); !old.empty()) return old;
    if (raft_.active().empty()) return "this node knows no voter set";
    const auto& newest = raft_.active().back().set;
    const auto* own = newest.find(self_);
    if (own == nullptr || own->store != store_) {
        std::vector<node_id> members;
        for (const auto& item : newest.voters) members.push_back(item.node);
        return "this node has no vote in the newest voter set it knows: certify on one that has, of " +
               state_.node_names(members) +
               ". If none of them will ever come back, the cluster has to be made anew: on each node that is here "
               "systemctl stop mainstay, hactl node reset, systemctl start mainstay; then hactl cluster apply "
               "--certify-down NODE, for those that are off, on one";
    }
    consensus::certificate paper;
    for (const auto& name : asked.nodes) {
        auto id = state_.find_node(name);
        if (!id) return "there is no node " + name + " in the configuration";
        if (id == self_) return "a node can't certify itself";
        if (!peers_.silent(id, {}, at_.now, times_.member_timeout)) return "node " + name + " is heard: it is not off";
        paper.nodes.push_back(id);
    }
    for (const auto& [id, known] : peers_.all()) {
        if (peers_.silent(id, {}, at_.now, times_.member_timeout) || known.last.commit <= raft_.last_index()) continue;
        return "node " + state_.node_name(id) + " is heard and has committed more than this node knows: certify there";
    }
    for (const auto& item : raft_.active()) {
        auto certified = std::count_if(item.set.voters.begin(), item.set.voters.end(),
                                       [&paper](const auto& member) { return paper.names(member.node); });
        if (2 * static_cast<std::size_t>(certified) > item.set.voters.size() && !asked.abandon)
            return "these are more than half of the voters: --abandon, and wipe their stores (hactl node reset) "
                   "before they start";
    }
    return "";
}

bool node::certifier_answered(const plugin_answer& item) {
    if (!certification_) return false;
    auto found = certification_->open.find(item.request);
    if (found == certification_->open.end()) return false;
    auto [device, name] = found->second;
    certification_->open.erase(found);
    if (item.outcome == call_outcome::on) {
        end_certifying(admin_result::refused, device + " says that " + name + " is on: switch it off first, by hand");
        return true;
    }
    if (item.outcome == call_outcome::off) certification_->seen_off.insert(name);
    if (certification_->open.empty()) believe_certificate();
    return true;
}

// No device says otherwise.
void node::believe_certificate() {
    const auto& [call, asked, until, open, seen_off, version] = *certification_;
    if (auto wrong = against_certifying(asked); !wrong.empty()) return end_certifying(admin_result::refused, wrong);
    std::string promised;
    for (const auto& name : asked.nodes)
        if (!seen_off.contains(name)) promised += (promised.empty() ? "" : ", ") + name;
    if (!promised.empty())
        out_.add(admin_progress{call.id, "no device can say whether " + promised + " is off: your word stands for it"});
    if (certifies_for_packages()) return submit_certificates();
    consensus::certificate paper;
    paper.by = call.actor;
    paper.abandon = asked.abandon;
    for (const auto& name : asked.nodes) paper.nodes.push_back(state_.find_node(name));
    paper.lineage = (seed_ ^ (std::uint64_t{boot_.incarnation} << 32) ^ raft_.last_index().value) | 1U;
    certification_->version = raft_.active().back().set.version;
    raft_.certify(paper, at_.now);
    out_.add(admin_progress{call.id, "certified down: " + state_.node_names(paper.nodes) + "; forming a voter set"});
}

void node::submit_certificates() {
    const auto& [call, asked, until, open, seen_off, version] = *certification_;
    for (const auto& name : asked.nodes) {
        cluster::command_body body = cluster::certify_detached{name};
        auto serial = submit_command(body, call.actor);
        if (name == asked.nodes.back()) operations_.add(call.id, serial, std::move(body), until);
    }
    certification_.reset();
}

void node::end_certifying(admin_result result, std::string text) {
    out_.add(admin_done{certification_->call.id, result, std::move(text)});
    certification_.reset();
}

// Others went on because somebody promised that this node was off. They run its packages: who is not part of their
// history soon after it has heard of it will never be.
void node::follow_certified_history() {
    if (foreign_lineage_ != 0 && at_.now - foreign_since_ > 2 * times_.member_timeout) give_way();
}

// Whoever certified hears what came of it.
void node::answer_certifier() {
    if (!certification_ || !certification_->version) return;
    bool formed = !raft_.active().empty() && raft_.active().size() == 1 &&
                  raft_.active().front().set.version > *certification_->version && raft_.active().front().set.certified;
    if (formed) return end_certifying(admin_result::done, "certified: the cluster goes on without them");
    // Others lead: the nodes that were certified may be among them, and come and go as they like from here on.
    bool overtaken = raft_.leader() && !raft_.leads();
    if (!overtaken && at_.now < certification_->until) return;
    raft_.withdraw_certificate();
    end_certifying(admin_result::failed, overtaken
                                             ? "the cluster has found a leader without it"
                                             : "no voter set could be formed: every node that is not certified has "
                                               "to vote");
}

}  // namespace mainstay::node
