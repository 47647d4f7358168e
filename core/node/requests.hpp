// The commands that this node asks the leader to write down, and the administrators who wait for them.
#pragma once

#include <functional>
#include <map>

#include "node/operations.hpp"
#include "node/posted.hpp"
#include "node/replica.hpp"
#include "node/submissions.hpp"

namespace mainstay::node {

// A command that would be refused now, but not in a moment. It is not submitted yet.
struct held_call {
    admin_call call;
    std::string leaving;  // a change waits until this node has left; empty: the command waits for news of other nodes
    time_point since;
    time_point until;
    MAINSTAY_FIELDS(call, leaving, since, until)
};

class requests {
public:
    // The same as submit(). Until it is in the log, is_open(subject) keeps the owner from saying it twice.
    void submit_about(const view& now, const std::string& subject, cluster::command_body body) {
        open_[subject] = submit(now, std::move(body), now.self.name);
    }
    [[nodiscard]] bool is_open(const std::string& subject) const { return open_.contains(subject); }
    // The same as submit(), and `call` is answered when the command is done.
    void submit_for(const view& now, const admin_call& call, cluster::command_body body, time_point until);
    // An event of a plugin, or of this node in the manner of one. write_events() submits those that the budget allows.
    void post(plugin_event event, time_point at) { posted_.post(std::move(event), at); }
    // For a leader, which writes them down itself: the oldest ones after that serial.
    [[nodiscard]] std::vector<cluster::command> take_after(std::uint64_t serial);
    void applied(turn& now, const applied_entry& done);
    void snapshot_loaded(turn& now);
    void expire(turn& now);
    [[nodiscard]] bool empty() const { return submissions_.empty(); }
    // The leader is heard, but none of the commands that it was sent has shown in the log for a long time.
    [[nodiscard]] bool are_overdue(const view& now) const;
    [[nodiscard]] time_point deadline() const;
    // Returns its serial. It is sent again and again until it shows in our own log.
    std::uint64_t submit(const view& now, cluster::command_body body, std::string actor);
    // Sends the open commands to the leader, if that is another node.
    void send(turn& now);
    void write_events(turn& now);
    // An administrator's command for the log. It is answered when it is done, or can't be any more.
    void take(turn& now, const admin_call& item, const std::string& waits_for);
    // Submits the commands that were held back and need not wait any more.
    void release_held(turn& now, const std::function<std::string()>& waits_for);

    MAINSTAY_FIELDS(submissions_, submit_again_, submitted_to_, waits_since_, open_, operations_, held_, posted_,
                    given_up_, trial_told_by_)

private:
    void close_up_to(std::uint64_t serial);
    void hand_in(turn& now, const admin_call& item, const std::string& waits_for);
    [[nodiscard]] bool is_too_early(const view& now, const admin_call& item) const;
    bool held_for_leaving(const view& now, const admin_call& item, const cluster::configure& change);

    submissions submissions_;
    time_point submit_again_ = never;
    node_id submitted_to_;
    time_point waits_since_ = never;             // for that leader to write the oldest submission down
    std::map<std::string, std::uint64_t> open_;  // subjects, and the serials of what was said of them
    operations operations_;
    std::vector<held_call> held_;
    posted_events posted_;
    std::uint64_t given_up_ = 0;                    // the serial of the last `command_given_up`
    time_point trial_told_by_ = time_point::min();  // by then the log shows whether the last change is in doubt
};

}  // namespace mainstay::node
