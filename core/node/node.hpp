// One node of the cluster (D1): inputs come in with the time, outputs go out. The daemon and the simulator drive this
// very class. Its whole state is a plain value, so save() and load() are exact. It is not thread-safe.
//
// The node does little itself. It holds the owners (see turn.hpp), hands each input to the one that it is for, and
// gives each of them its part of the turn.
#pragma once

#include "node/fencing/fencing.hpp"
#include "node/formation.hpp"
#include "node/journal.hpp"
#include "node/lead/certifier.hpp"
#include "node/lead/leader.hpp"
#include "node/lead/notices.hpp"
#include "node/machine_alarms.hpp"
#include "node/packages/lease.hpp"
#include "node/packages/leaving.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/peers/stall_watch.hpp"
#include "node/peers/transport.hpp"
#include "node/questions.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

class node {
public:
    node(const start_info& info, moment at);

    void step(const input& item, moment at);
    [[nodiscard]] std::vector<output> take_outputs() { return out_.take(); }
    // A tick is due then, if nothing else comes before.
    [[nodiscard]] time_point deadline() const;

    // ---- reading: for the status, tests and the simulator's checks ----
    // For the questions of hearing.hpp and their like: as of that moment, or of the last turn.
    [[nodiscard]] view look(time_point at) const;
    [[nodiscard]] view look() const { return look(clock_.at.now); }

    [[nodiscard]] node_id self() const { return self_.id; }
    [[nodiscard]] const std::string& name() const { return self_.name; }
    [[nodiscard]] boot_id boot() const { return self_.boot; }
    [[nodiscard]] bool settled() const { return look().settled(); }
    [[nodiscard]] const node_clock& clock() const { return clock_; }
    [[nodiscard]] const timings& times() const { return clock_.times; }
    [[nodiscard]] const cluster::state& state() const { return replica_.state(); }
    [[nodiscard]] const consensus::raft& log() const { return replica_.raft(); }
    [[nodiscard]] const std::deque<happened>& history() const { return replica_.history(); }
    [[nodiscard]] const peers& heard() const { return peers_; }
    [[nodiscard]] log_stall stall(time_point at) const { return stalls_.known(look(at)); }
    // That node has something to report, and it does not show in the log. So its packages may have failed.
    [[nodiscard]] bool reports_wait(node_id id, time_point at) const {
        return id == self_.id ? requests_.are_overdue(look(at)) : says_that_reports_wait(look(at), id);
    }
    [[nodiscard]] const own_links& links() const { return links_; }
    [[nodiscard]] const node_lease& lease() const { return lease_; }
    [[nodiscard]] const packages& here() const { return packages_; }
    [[nodiscard]] const formation& forming() const { return formation_; }
    [[nodiscard]] const std::vector<tie_attempt>& tie_attempts() const { return fencing_.tied().all(); }
    [[nodiscard]] const device_probes& devices() const { return fencing_.devices(); }
    // A command of this node, or an entry of its log, may still take effect.
    [[nodiscard]] bool has_pending_entries() const {
        return !requests_.empty() || log().last_index() > state().applied;
    }
    [[nodiscard]] const std::map<std::string, arbitrator_view>& arbiters() const { return arbitrators_.all(); }
    [[nodiscard]] std::vector<std::string> active_packages() const { return packages_.active(journal_.record()); }
    [[nodiscard]] std::uint64_t dropped() const { return out_.dropped(); }
    // When it last heard a leader, or led with a quorum itself.
    [[nodiscard]] time_point last_led() const { return std::max(log().leader_heard(), replica_.led_until()); }
    // Why it has no leader or no vote; empty = it waits for nothing.
    [[nodiscard]] std::string waiting_for(time_point at) const;

    [[nodiscard]] bytes save() const;
    // `former`: the state of a node at hand. A configuration that is the same is not parsed again.
    [[nodiscard]] static std::optional<node> load(std::string_view saved, const cluster::state* former = nullptr);
    MAINSTAY_FIELDS(self_, clock_, replica_, journal_, requests_, out_, peers_, transport_, stalls_, links_, formation_,
                    questions_, alarms_, lease_, packages_, leaving_, fencing_, arbitrators_, certifier_, notices_,
                    leader_)

private:
    node() = default;

    // node.cpp: the turn
    [[nodiscard]] turn begin_turn();
    void finish_turn(turn& now, bool with_packages = true);
    bool apply_committed(turn& now, bool replay);
    void applied(turn& now, const applied_entry& done, bool replay);
    void configuration_is_new(turn& now);
    void keep_lost_nodes_lost(duration longer);
    void times_are_new();
    void slow_down(const view& now);
    void begin_log(const consensus::durable_state& stored);
    [[nodiscard]] bool note_outlived(turn& now);
    void check_lease(turn& now);
    void lead(turn& now);
    [[nodiscard]] leader* as_leader();
    void collect_results(turn& now, bool with_packages);
    void send_requests(turn& now);
    void publish(turn& now);

    // inputs.cpp: which owner gets which input
    void take(turn& now, const input& item);
    void on(turn& now, const datagram& item);
    void on(turn& now, const stored& item);
    void on(turn& now, const plugin_answer& item);
    void on(turn& now, const admin_call& item);
    void on(turn& now, const links_seen& item);
    void on_message(turn& now, const opened& item);
    void on_beat(turn& now, node_id from, const beat& item, time_point sent);
    void on_events(turn& now, std::span<const plugin_event> events);
    void found(const first_entries& first);

    identity self_;
    node_clock clock_;
    replica replica_;
    journal journal_;
    requests requests_;
    effects out_;
    peers peers_;
    transport transport_;
    stall_watch stalls_;
    own_links links_;
    formation formation_;
    questions questions_;
    machine_alarms alarms_;
    node_lease lease_;
    packages packages_;
    std::optional<leaving> leaving_;
    fencing fencing_;
    arbitrators arbitrators_;
    certifier certifier_;
    notices notices_;
    std::optional<leader> leader_;
};

}  // namespace mainstay::node
