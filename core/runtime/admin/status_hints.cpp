#include "runtime/admin/status_hints.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

#include "cluster/alarms.hpp"
#include "cluster/staying.hpp"
#include "model/value.hpp"
#include "node/peers/audience.hpp"
#include "policy/decide.hpp"
#include "runtime/admin/link_hints.hpp"
#include "runtime/admin/standing.hpp"

namespace mainstay::runtime {

namespace {

using cluster::node_status;

class hint_finder {
public:
    hint_finder(const admin_backend& backend, const std::vector<link_status>& links, time_point now)
        : backend_(backend), core_(backend.core()), state_(core_.state()), links_(links), now_(now) {}

    [[nodiscard]] std::vector<std::string> run(std::string_view waiting) const {
        auto out = link_hints(links_, expected(), waiting, now_);
        for (const auto& [id, ahead] : core_.clock().ahead)
            if (ahead.count() != 0 && state_.nodes.contains(id)) out.push_back(clock_hint(state_.node_name(id), ahead));
        const auto foreign = foreign_nodes(core_.look(now_));
        for (const auto& name : heard_outside())
            if (!std::ranges::contains(foreign, name)) out.push_back(outside_hint(name));
        for (const auto& [id, item] : state_.nodes)
            if (item.status == node_status::unseen && was_certified(id)) out.push_back(certified_hint(item.name));
        for (const auto& name : is_fresh() ? core_.links().unlisted() : std::vector<std::string>{})
            if (!state_.find_node(name)) out.push_back(unlisted_hint(name));
        for (const auto& name : core_.forming().kept_out(core_.look(now_))) out.push_back(kept_out_hint(name));
        for (const auto& name : deaf()) out.push_back(deaf_hint(name));
        for (const auto& name : foreign) out.push_back(elsewhere_hint(name));
        for (const auto& [id, item] : state_.nodes)
            if (has_other_history(core_.look(now_), id))
                out.push_back(is_fresh() ? parted_hint(item.name) : left_hint(item.name));
        for (const auto& [id, item] : state_.nodes)
            if (is_fresh() && cluster::has_unproven_packages(state_, id)) out.push_back(unproven_hint(item.name));
        for (const auto& [id, item] : state_.nodes)
            if (auto hint = late_node_hint(id, item); !hint.empty()) out.push_back(std::move(hint));
        if (auto hint = vote_hint(); !hint.empty()) out.push_back(std::move(hint));
        if (auto hint = lease_hint(); !hint.empty()) out.push_back(std::move(hint));
        for (auto& trouble : backend_.machine_troubles()) out.push_back(std::move(trouble));
        return out;
    }

private:
    [[nodiscard]] bool is_fresh() const { return is_led(core_.look(now_)); }

    // Of a node that was stopped or halted nothing is missed. Without a cluster it is those of the own cluster file.
    [[nodiscard]] std::vector<std::string> expected() const {
        std::vector<std::string> names;
        for (const auto& link : links_)
            for (const auto& peer : link.peers) {
                auto found = state_.nodes.find(state_.find_node(peer.name));
                bool gone = found != state_.nodes.end() && (found->second.halted || state_.halted);
                // Its service was stopped, and runs again with another key.
                bool speaks = peer.unreadable > peer.heard;
                if ((!gone || speaks) && std::count(names.begin(), names.end(), peer.name) == 0)
                    names.push_back(peer.name);
            }
        return names;
    }

    [[nodiscard]] bool speaks_as_older(node_id id, const cluster::node_state& node) const {
        const auto* known = core_.heard().find(id);
        if (known == nullptr) return false;
        auto last = known->boot < node.boot ? known->heard : known->outdated;
        return last != time_point::min() && now_ - last < core_.times().member_timeout;
    }

    // Configured nodes whose datagrams arrive although they are not in the cluster. Either they are joining just now,
    // or they can't: a node with an old copy of its store numbers its datagrams as before, and the others ignore them.
    [[nodiscard]] std::set<std::string> heard_outside() const {
        constexpr duration lately{10'000'000};
        std::set<std::string> names;
        for (const auto& link : links_)
            for (const auto& peer : link.peers) {
                auto found = state_.nodes.find(state_.find_node(peer.name));
                if (found == state_.nodes.end()) continue;
                bool older = found->second.status != node_status::up && speaks_as_older(found->first, found->second);
                bool outside = found->second.status == node_status::unseen || older;
                if (outside && peer.heard != time_point::min() && now_ - peer.heard < lately) names.insert(peer.name);
            }
        return names;
    }
    [[nodiscard]] std::string clock_hint(const std::string& name, duration ahead) const {
        bool behind = ahead.count() < 0;
        auto by = std::chrono::duration_cast<std::chrono::seconds>(behind ? -ahead : ahead);
        return "the clock of " + name + " is " + duration_text(by) + (behind ? " behind" : " ahead of") + " that of " +
               core_.name() +
               ": one of them is wrong, and with it the times in history and the ends of pins and maintenance. Let all "
               "nodes keep time by NTP";
    }
    [[nodiscard]] std::string late_node_hint(node_id id, const cluster::node_state& node) const {
        auto is_there = [id](const auto& each) { return each.second.active() && each.second.owner == id; };
        if (!is_fresh() || node.status != node_status::lost || !node.fence_asked_by.empty() ||
            state_.being_fenced(id) || std::none_of(state_.packages.begin(), state_.packages.end(), is_there))
            return {};
        const auto& cluster = state_.config.cluster;
        if (cluster.fencing == cluster_config::fencing_mode::none || fence_levels(cluster, node.name).empty() ||
            state_.is_detached(id))
            return {};
        if (const auto boot = boot_is_awaited_until(core_.look(now_), id); boot > now_)
            return node.name + " may still be booting, so its fence waits for about " +
                   duration_text(std::chrono::ceil<std::chrono::seconds>(boot - now_)) +
                   ". If it will not come back: hactl node fence " + node.name;
        const auto until = port_is_awaited_until(core_.look(now_), id);
        if (until <= now_) return {};
        return node.name +
               " has not been heard steadily since the others found each other again. Its switch port may be late, "
               "so its fence waits for up to " +
               duration_text(std::chrono::ceil<std::chrono::seconds>(until - now_));
    }
    [[nodiscard]] std::string vote_hint() const {
        const auto waiting = is_fresh() ? node_without_vote(core_) : node_id{};
        if (!waiting) return {};
        return state_.node_name(waiting) + " has no vote until an arbitrator answers again. If " +
               state_.node_name(core_.log().leader()) + " dies before that, the packages stay down until it is back";
    }

    [[nodiscard]] std::string lease_hint() const {
        const auto& cluster = state_.config.cluster;
        bool by_lease = cluster.stonith.empty() || cluster.fencing == cluster_config::fencing_mode::none;
        if (!is_fresh() || !by_lease || cluster.nodes.size() < 2) return {};
        auto more = wait_for_lease(core_.look(), now_, {}) - lease_proof_of(core_.times(), {}).total();
        auto seconds = std::chrono::duration_cast<std::chrono::seconds>(more);
        if (seconds.count() < 2) return {};
        const auto head = "a failover may take " + duration_text(seconds) + " longer than configured, because ";
        const auto by_halt = state_.longest(core_.times()).halt_timeout - core_.times().halt_timeout;
        constexpr auto of_halt =
            "lease_halt_timeout was once longer. hactl cluster halt and hactl cluster run end that";
        if (by_halt.count() > 0 && more - by_halt < std::chrono::seconds(2)) return head + of_halt;
        return head + "the lease was once longer. That runs out. Until then it begins again when a daemon starts" +
               (by_halt.count() > 0 ? ". But " + duration_text(by_halt) + " will stay, because " + of_halt : "");
    }

    static std::string unlisted_hint(const std::string& name) {
        return name +
               " was heard in the last minute. It is not a node of this cluster, but had its key then. If it was "
               "removed, there: systemctl stop mainstay, hactl node reset. Until then --certify-down is refused";
    }
    [[nodiscard]] std::string kept_out_hint(const std::string& name) const {
        bool has_device = !fence_levels(state_.config.cluster, name).empty();
        const auto& sets = core_.log().active();
        if (!sets.empty() && sets.back().set.voters.size() == 1 && sets.back().set.contains(state_.find_node(name)))
            return "a machine with an empty store wants to join as " + name + ", which had the only vote. If it is " +
                   name + " itself, see \"The machine that was stopped last does not come back\" in the manual";
        if (!is_fresh())
            return "a machine with an empty store wants to join as " + name + ". Only a leader can let it in. If " +
                   name +
                   " was the last node that ran, see \"The machine that was stopped last does not come back\" in the "
                   "manual";
        auto is_there = [id = state_.find_node(name)](const auto& each) {
            return each.second.active() && each.second.owner == id;
        };
        if (std::none_of(state_.packages.begin(), state_.packages.end(), is_there))
            return "a machine with an empty store wants to join as " + name +
                   ". If that stays so, hactl status there says why; after hactl node reset it needs a reboot";
        return "a machine with an empty store wants to join as " + name + ". It is kept out, because the packages of " +
               name + " may still run. If it is a second machine, switch it off. If it is " + name +
               " itself: " + (has_device ? "hactl node fence " : "hactl cluster run --certify-down ") + name;
    }
    // A node that was taken out and added again has a new id.
    [[nodiscard]] bool was_certified(node_id id) const {
        const std::pair<std::string, std::string> detail{"id", std::to_string(id.value)};
        return std::ranges::any_of(core_.history(), [&detail](const auto& entry) {
            return entry.event == "certified_down" && std::ranges::contains(entry.details, detail);
        });
    }
    static std::string certified_hint(const std::string& name) {
        return name +
               " was certified to be off, and has not joined since. Keep it off the networks until you have run hactl "
               "node reset there, or it may run packages twice";
    }
    static std::string outside_hint(const std::string& name) {
        return name +
               " is heard and has not come in yet. If that stays so, it has the cluster.conf or the store of an "
               "earlier " +
               "time: copy /etc/mainstay/cluster.conf there, stop its service, hactl node reset there, and reboot it";
    }

    // A node that was once in this cluster has been reset since, so its cluster is the newer one.
    [[nodiscard]] std::string elsewhere_hint(const std::string& name) const {
        auto known = state_.nodes.find(state_.find_node(name));
        bool newer = known != state_.nodes.end() && known->second.status != node_status::unseen;
        return name + " is heard and belongs to another cluster: it may run the same packages. " +
               (newer ? "That cluster is the newer one: look at hactl status there, and decide which of the two is to "
                        "stay. On each node of the other: "
                      : "To take it into this one: its node_name section into the configuration, and there ") +
               "systemctl stop mainstay, hactl node reset, systemctl start mainstay";
    }
    static std::string parted_hint(const std::string& name) {
        return name +
               " is heard and has another history than this cluster, which was certified to go on without it. If it "
               "still runs packages, they run twice. There: systemctl stop mainstay, hactl node reset, and restart the "
               "machine";
    }

    // Seen from the other side: this node may be the one that was left behind, and who serves must not be reset.
    static std::string left_hint(const std::string& name) {
        return name +
               " is heard and has another history than this node. If hactl status there shows a leader, it went on "
               "without this node: here systemctl stop mainstay, hactl node reset, and restart this machine";
    }

    static std::string unproven_hint(const std::string& name) {
        return name +
               " is lost, and no device can prove that it is off: its packages wait. Mend the device; or, if the "
               "machine "
               "is off for sure: hactl cluster run --certify-down " +
               name;
    }

    // They are heard, and their beats say that they have not heard this node for long.
    [[nodiscard]] std::vector<std::string> deaf() const {
        std::vector<std::string> names;
        for (const auto& [id, item] : state_.nodes)
            if (item.status != node_status::unseen && is_deaf(core_.look(now_), id)) names.push_back(item.name);
        return names;
    }
    [[nodiscard]] std::string deaf_hint(const std::string& name) const {
        return name + " is heard and does not hear this node: can this node send, and is " +
               heartbeat_port_text(links_) +
               " open there? The side without a quorum ends its packages when its lease ends (hactl timing)";
    }

    const admin_backend& backend_;
    const node::node& core_;
    const cluster::state& state_;
    const std::vector<link_status>& links_;
    time_point now_;
};

}  // namespace

std::vector<std::string> status_hints(const admin_backend& backend, const std::vector<link_status>& links,
                                      std::string_view waiting, time_point now) {
    return hint_finder(backend, links, now).run(waiting);
}

std::string upgrade_hint() {
    std::error_code unknown;
    if (!std::filesystem::read_symlink("/proc/self/exe", unknown).string().ends_with(" (deleted)")) return {};
    return "mainstayd was replaced on this node, and the former one still runs. Install the package again with "
           "--reinstall, or see "
           "\"Upgrading\" in the manual";
}

// A node that was left behind must not tell those who serve to begin anew.
std::vector<std::string> foreign_nodes(const node::view& now) {
    return is_outlived(now) ? std::vector<std::string>() : heard_elsewhere(now);
}

}  // namespace mainstay::runtime
