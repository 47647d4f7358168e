// The commands that administrators gave through this node and wait for. After the log has accepted a command, it is
// watched until it is done or has become impossible.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/apply.hpp"
#include "cluster/state.hpp"
#include "node/effects.hpp"

namespace mainstay::node {

// The packages that ran on `node` are halted and run elsewhere, or can't.
[[nodiscard]] bool node_is_empty(const cluster::state& state, const std::string& node);

// Tells the administrator the first entries after `entry` that may have spoilt a plan made then.
[[nodiscard]] std::string changes_since(const std::deque<happened>& history, log_index entry);
// A move has waited since `asked`, when the log ended with `entry`. Returns a refusal if it would undo a newer request.
[[nodiscard]] std::string against_overtaken_move(const std::deque<happened>& history, const std::string& package,
                                                 log_index entry, wall_time asked);

class operations {
public:
    // Submitted under `serial`; refused as unconfirmed when not in the log by `deadline`. `self` is this node.
    void add(std::uint64_t id, std::uint64_t serial, cluster::command_body asked, time_point deadline,
             node_id self = {});
    // Our submission was applied.
    void counted(std::uint64_t serial, const cluster::state& state, const cluster::applied& outcome, effects& out);
    // Our submissions up to `serial` were applied, but a snapshot has replaced those entries, so the outcome is
    // unknown.
    void overtaken(std::uint64_t serial, effects& out);
    // Another entry was applied; `what` is its text, for the progress of those it concerns.
    void applied(const cluster::state& state, const happened& what, effects& out);
    // Answers the commands that wait until another node has their entry. `commit_of` says how far a node is.
    void confirm(time_point now, duration limit, effects& out, const std::function<log_index(node_id)>& commit_of);
    // Serials given up because nobody wrote them down in time.
    [[nodiscard]] std::vector<std::uint64_t> expire(time_point now, bool has_leader, effects& out);
    [[nodiscard]] time_point deadline() const;

    MAINSTAY_FIELDS(waiting_, unconfirmed_)

private:
    struct operation {
        std::uint64_t serial = 0;
        cluster::command_body asked;
        time_point deadline;
        bool accepted = false;
        generation before;  // of the package when accepted
        node_id from;       // its node then, if it was active
        node_id self;
        std::string answer;  // of a start that is done. It is held back until the deadline, and the package is watched
        std::set<std::string> tied;          // to a moved package, and not halted so far
        std::vector<std::string> followers;  // those that were halted
        MAINSTAY_FIELDS(serial, asked, deadline, accepted, before, from, self, answer, tied, followers)
    };
    // The administrator stops a server as soon as `maintenance on` is done. So its node has to know by then.
    struct confirmation {
        node_id owner;
        std::string owner_name;
        log_index entry;
        std::string answer;
        time_point deadline = never;
        MAINSTAY_FIELDS(owner, owner_name, entry, answer, deadline)
    };
    void check(std::uint64_t id, operation& item, const cluster::state& state, effects& out);
    void finish_if_over(std::uint64_t id, const cluster::verdict& found, effects& out);

    std::map<std::uint64_t, operation> waiting_;
    std::map<std::uint64_t, confirmation> unconfirmed_;
    std::vector<std::uint64_t> finished_;  // within one call
};

}  // namespace mainstay::node
