// Which step comes next for the parts of a generation, and which steps may be under way together.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "node/packages/situation.hpp"

namespace mainstay::node {

enum class verb : std::uint8_t {
    check,  // fsck, or a probe whether another machine has the address
    start,
    ask_if_up,  // the status of a resource after its start
    stop,
    ask_if_down,  // the status of a resource after its stop
    end_rest,     // ends the processes that it has left
    count_
};

struct step {
    verb to = verb::start;
    part what;
    request_id request = {};  // the call or process whose end is the end of this step
    bool online = false;      // it began while the package ran, or belongs to a restart in place
    MAINSTAY_FIELDS(to, what, request, online)
};

// Parts that could not be added or removed, by name. True: the part waits. False: it is tried again just now.
using stuck_parts = std::map<std::string, bool>;
[[nodiscard]] bool is_stuck(const stuck_parts& stuck, const part& item);

// The first step that is due and not under way. A start goes forwards, and a halt or an undoing goes backwards. While
// the package runs, parts that are not wanted end backwards, then new ones start forwards.
[[nodiscard]] std::optional<step> next_step(const situation& now, const std::vector<step>& under_way,
                                            const stuck_parts& stuck);

// Only steps of one kind go side by side: services, and storage as far as the package allows (SG 3.9).
[[nodiscard]] bool goes_beside(const situation& now, const step& next, const std::vector<step>& under_way);

}  // namespace mainstay::node
