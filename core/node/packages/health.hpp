// While a package runs or waits for its services, the plugins of its parts are asked for their status now and then. A
// resource that is gone is restarted in place as often as resource_restart allows, and an address is put back a few
// times. After that, or with any other part, the package has failed.
#pragma once

#include <map>
#include <utility>

#include "cluster/state.hpp"
#include "node/packages/situation.hpp"

namespace mainstay::node {

class health {
public:
    void tick(situation& now, time_point at, effects& out);
    [[nodiscard]] time_point deadline() const { return std::min(look_at_, look_at_addresses_); }
    [[nodiscard]] bool has_asked(request_id call) const { return looks_.contains(call); }
    // Returns why the package has failed, or nothing. It may mark a part as `restarting` instead, unless the runner
    // is `busy` with another change.
    [[nodiscard]] std::optional<std::string> answered(situation& now, const plugin_answer& answer, bool busy,
                                                      effects& out);

    [[nodiscard]] repair seen_repair(const situation& now) const;

    // True once after a resource has ended: the packages that this one needs should be looked at now.
    [[nodiscard]] bool take_suspicion() { return std::exchange(suspects_, false); }

    void start_is_over();
    void look_soon() { look_soon_ = true; }
    void look_now(time_point at);
    void look_at_addresses_soon(time_point at);
    void look_at_addresses_now(time_point at) { look_at_addresses_ = at; }
    // The plugin of this resource has seen it end.
    void resource_ended(situation& now, const std::string& name, time_point at);
    // An address could not be put back. False if that has happened too often.
    [[nodiscard]] bool tries_address_again(const std::string& name);
    // The start of a restart has failed. True if it is tried again, because what the resource may need is not back yet.
    [[nodiscard]] bool tries_resource_again(situation& now, const held_part& held, const std::string& said);
    // The part is not looked at any more. True if a warning about it stands.
    bool forget(const std::string& name);

    // Looks at all parts at once, because that log entry asks for it.
    void check_all_parts(log_index asked);
    // Returns the entry that has asked for the check, once, when all answers have come.
    [[nodiscard]] std::optional<log_index> finished_check();

    // After a daemon restart.
    void adopted() { unwatched_ = true; }
    void resume(const situation& now, const cluster::state& known);
    void reset_restarts(const situation& now);
    void restarts_counted(const situation& now, const std::map<std::string, std::uint32_t>& counts);

    MAINSTAY_FIELDS(looks_, seen_, look_at_, look_at_resources_, look_at_all_, look_soon_, unwatched_, check_asked_by_,
                    look_told_, looked_unsteady_, look_at_addresses_, looked_at_, suspects_)

private:
    struct seen_part {
        bool gone = false;              // at the last look
        time_point on_its_way = never;  // since this look, systemd has been starting or stopping it
        std::string doubt;              // the event that was told last; empty = all is well
        int broken = 0;                 // looks in a row
        time_point counted_at;          // the last of them
        time_point judged_at = never;   // until then, the packages that it needs are looked at
        std::uint32_t restarts = 0;     // since the package was started; for an address, since its last calm time
        time_point put_back;            // an address, for the last time
        int failed_tries = 0;           // to put it back, since it was seen
        bool tries_again = false;       // the next try is for the same loss
        bool is_taken = false;          // another machine has the address too
        std::string said;               // the words of the doubt that was told last
        time_point said_at;
        duration quiet{};                               // other words for the same doubt are not told sooner
        time_point unsteady_until = time_point::min();  // a resource: its restart may end the later ones until then
        time_point unsteady_since;                      // without a pause
        bool was_excused = false;                       // its newest restart
        bool start_failed = false;                      // in that restart
        bool was_unwatched = false;                     // no look has seen it work since it was adopted
        void note_restart(time_point at);
        [[nodiscard]] bool is_news(const char* event, const std::string& text, time_point at);
        MAINSTAY_FIELDS(said, said_at, quiet, is_taken, gone, on_its_way, doubt, broken, counted_at, judged_at,
                        restarts, put_back, failed_tries, tries_again, unsteady_until, unsteady_since, was_excused,
                        start_failed, was_unwatched)
    };

    void look_at_addresses(situation& now, effects& out);
    [[nodiscard]] bool may_look(const held_part& held) const;
    bool restart(situation& now, held_part& held, const std::string& why, bool busy, effects& out);
    bool awaits_look_at_needed(const situation& now, const held_part& held);
    [[nodiscard]] repair earlier_repair(const situation& now, const held_part& held);
    [[nodiscard]] bool is_unsteady_for_long(const seen_part& seen) const;
    bool put_back(const situation& now, held_part& held);

    std::map<request_id, std::string> looks_;  // calls of `status` under way, and their parts
    std::map<std::string, seen_part> seen_;
    time_point look_at_ = never;  // the next look at any part
    time_point look_at_resources_ = never;
    time_point look_at_all_ = never;        // at addresses and storage too
    time_point look_at_addresses_ = never;  // an extra look at them alone
    time_point looked_at_;
    bool look_soon_ = false;
    bool suspects_ = false;
    bool unwatched_ = false;  // adopted, and not looked at since
    log_index check_asked_by_;
    bool look_told_ = true;
    bool looked_unsteady_ = false;  // the last look began before situation::unsteady_until
};

}  // namespace mainstay::node
