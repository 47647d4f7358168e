// Before there is a cluster: nodes with empty stores say hello; one founds the cluster when every
// node of the configuration has answered with its store's name, and hands the founding entries to
// exactly those stores. A node that lost its store later is not let in this way (R7).
//
// Administrators may ask several nodes at once. So a founder needs a promise from each other node that it founds no
// cluster. A node that is founding gives this promise only by giving way to the other. With two founders, each would
// have promised before its own attempt began and after the other's began. That is impossible.
//
// An empty store comes into a cluster that exists as a learner, until a voter set names it (R7, "Two lives").
#pragma once

#include <map>
#include <optional>
#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

// A cluster being founded from here: the stores heard so far, 0 = not yet.
struct forming_cluster {
    std::uint64_t admin = 0;
    std::string text;
    time_point deadline = never;
    std::map<std::string, store_id> stores;  // of those that are there
    std::uint64_t attempt = 0;
    std::set<std::string> promised;  // the nodes that have promised to found no cluster
    time_point ask_at{};
    std::string founder;  // another node founds a cluster too, and this node gives way to it
    time_point founder_heard{};
    MAINSTAY_FIELDS(admin, text, deadline, stores, attempt, promised, ask_at, founder, founder_heard)
};

// The first entries of a cluster that this node belongs to.
struct first_entries {
    std::vector<consensus::entry> entries;
    bool is_own = false;  // this node has founded it
};

class formation {
public:
    // The node asks after each input, and begins its log with these entries.
    [[nodiscard]] std::optional<first_entries> take_founding() { return std::exchange(founding_, std::nullopt); }
    void finish_turn(turn& now);
    [[nodiscard]] time_point deadline() const {
        return forming_ ? std::min(forming_->deadline, forming_->ask_at) : never;
    }
    // Why this node is not taken in; empty = it was not refused.
    [[nodiscard]] const std::string& refusal() const { return join_refused_; }
    void form(turn& now, const admin_call& call, const form_cluster& asked);
    // `written`: the newest life of that node that this leader has written anything about.
    void on_hello(turn& now, const form_hello& item, boot_id boot, boot_id written);
    void on_founding_question(turn& now, const founding_question& item);
    void on_founding_promise(turn& now, const founding_promise& item);
    void on_form_log(turn& now, const form_log& item);
    // The nodes that a founder still waits for.
    [[nodiscard]] std::vector<std::string> not_heard() const;
    // Nodes under whose name a machine with an empty store is kept out, because their packages may still run.
    [[nodiscard]] std::vector<std::string> kept_out(const view& now) const;
    // `has_processes`: the guard has processes of packages, which this empty store knows nothing of.
    void on_offer(turn& now, const join_offer& item, bool has_processes);

    MAINSTAY_FIELDS(forming_, founding_attempts_, founding_admin_, founding_until_, hellos_, empty_stores_,
                    join_refused_, send_log_at_)

private:
    [[nodiscard]] bool has_founded(const turn& now) const;
    void begin_attempt(const view& now);
    void keep_forming(turn& now);
    void end_forming(turn& now);
    void answer_founder(turn& now);
    void form_if_complete(turn& now);

    std::optional<forming_cluster> forming_;
    std::optional<first_entries> founding_;  // derived: it lasts for one input
    std::uint32_t founding_attempts_ = 0;    // in this life
    std::uint64_t founding_admin_ = 0;       // this call is answered when the cluster has a leader
    time_point founding_until_ = never;
    std::map<std::string, store_id> hellos_;      // nodes without a cluster that were heard
    std::map<node_id, time_point> empty_stores_;  // when an empty store has last asked to come in as that node
    std::string join_refused_;
    std::map<node_id, time_point> send_log_at_;  // the founding entries are not sent to that node before
};

}  // namespace mainstay::node
