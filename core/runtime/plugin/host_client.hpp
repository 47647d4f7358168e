// The daemon's end of one mainstay-plugin-host process, without its socket. The owner moves the bytes, starts the
// process, and kills it when it hangs. Use it from one thread.
//
// Start the process with its socket. Write take_output() to it, feed() its answers, and call next() until that is
// empty. Call closed() when the process has ended. If a call has no answer at its deadline, hung() becomes true. Calls
// run one after another, so the process must then be killed and restarted with a new host_client. Only closed() answers
// the open calls with `unknown`, because their processes may still be working until then.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.hpp"
#include "runtime/plugin/wire.hpp"

namespace mainstay::plugin {

class host_client {
public:
    enum class state {
        starting,  // no `ready` yet; calls wait here
        ready,
        refused,  // final: restarting does not help, the configuration has to change
        ended,    // socket closed or stream broken: start a new process
    };

    explicit host_client(instance_config config);

    // Asks for a call; its answer comes out of next(), always, exactly once. `id` must be new.
    void request(call asked, time_point deadline);

    [[nodiscard]] bytes take_output();
    void feed(std::string_view data);
    void expire(time_point now);
    void closed(
        std::string_view why);  // answers all open calls with `unknown`; a start that was never sent began nothing

    // Returns the host's messages in order, and the answers that this class makes itself.
    [[nodiscard]] std::optional<from_host> next();

    [[nodiscard]] time_point next_deadline() const;  // `never` without open calls
    [[nodiscard]] bool hung() const { return hung_; }
    [[nodiscard]] bool idle() const { return open_.empty(); }
    // True if all open calls are status calls, which change nothing.
    [[nodiscard]] bool looks() const {
        return !open_.empty() && std::all_of(open_.begin(), open_.end(),
                                             [](const auto& item) { return item.second.verb == verb::status; });
    }
    // Returns the call that the host is working on, if any.
    [[nodiscard]] std::optional<request_id> under_way() const;
    [[nodiscard]] state current() const { return state_; }
    [[nodiscard]] const std::string& instance_name() const { return name_; }

private:
    struct open_call {
        plugin::verb verb;
        time_point deadline;
        bool late = false;
    };
    void take(from_host message);
    void no_answer(std::uint64_t id, const open_call& asked, std::string_view why);
    void give_up(std::string_view why);

    std::string name_;
    bytes output_;
    bytes held_;  // calls that are sent when the host is ready
    frame_reader<from_host> reader_;
    std::deque<from_host> messages_;
    std::map<std::uint64_t, open_call> open_;
    state state_ = state::starting;
    bool hung_ = false;
    bool was_ready_ = false;
    std::string refusal_;
    std::string broken_;  // why the host's bytes are not valid
};

}  // namespace mainstay::plugin
