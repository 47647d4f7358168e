// Looks at the processes for the guard's loop. Any user can make a look slow, by many processes or by busy loops. The
// loop must go on meanwhile, or the node is reset. So a thread makes the look, and the loop waits for it only a moment.
// A look that needs longer is not given up, because then that user could blind the guard. It comes in a later turn.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "guard/process_table.hpp"

namespace mainstay::guard {

class lookout {
public:
    // Orders looks and events. A look that began before a process was started would show its tree as gone.
    using moment = std::uint64_t;
    struct sight {
        std::shared_ptr<const std::vector<process_info>> all;  // null if the look has failed, or is awaited
        bool is_awaited = false;                               // ask again, at the latest in the turn of came_late()
    };

    // The loop waits for looks at most `patience` in each turn.
    explicit lookout(process_table table = process_table(),
                     std::chrono::milliseconds patience = std::chrono::milliseconds(100));
    ~lookout();
    lookout(const lookout&) = delete;
    lookout& operator=(const lookout&) = delete;

    // See process_table. Call it before the first look.
    void take_over();
    // Starts the thread. Call it early: later a user may have used up all pids. Returns false if that has failed.
    [[nodiscard]] bool start();

    void begin_turn();
    // Readable when a late look has come.
    [[nodiscard]] int fd() const;
    // True in the one turn that gets a late look. No other look begins in that turn.
    [[nodiscard]] bool came_late() const { return late_; }
    // No child may be reaped meanwhile: see process_table::keep_ended_alive.
    [[nodiscard]] bool is_under_way() const { return under_way_; }
    // True while a look is under way, and after a late one. Checks then ask for no look, because it would delay them.
    [[nodiscard]] bool is_slow() const { return under_way_ || was_late_; }
    // After a late look the thread pauses, to leave the processor to the services. This ends those pauses for good.
    void stop_resting() { rests_ = false; }
    // How long the last late look took.
    [[nodiscard]] std::int64_t took_us() const { return took_us_; }

    [[nodiscard]] moment now() const { return now_; }
    // Called after an event that no earlier look can know of. Returns the new now().
    moment advance() { return ++now_; }
    // Returns a look that has begun at `since` or later. Hundreds of services may end at once, so all who ask at the
    // same moment share one look.
    [[nodiscard]] sight look(moment since);

private:
    struct worker;
    [[nodiscard]] bool take_result(std::chrono::milliseconds wait);

    std::shared_ptr<worker> worker_;
    std::chrono::milliseconds patience_;
    std::chrono::milliseconds patience_left_;
    moment now_ = 0;
    moment begun_ = 0;           // of the last look
    std::optional<sight> seen_;  // its result, until the turn ends
    bool under_way_ = false;
    bool late_ = false;
    bool was_late_ = false;
    bool rests_ = true;
    std::int64_t begun_us_ = 0;
    std::int64_t took_us_ = 0;
    std::int64_t rest_until_us_ = 0;
};

}  // namespace mainstay::guard
