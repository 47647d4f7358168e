// A command that counts only if things are as its plan has seen them.

#include "base/codec.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/plan_id.hpp"

namespace mainstay::cluster {

void apply(fold& at, const planned& body) {
    auto asked = decode<command_body>(body.asked);
    if (!asked) return at.refuse("what was planned can't be read");
    auto checked = check_plan(at.state, body.plan, *asked);
    if (!checked.wrong.empty()) {
        at.outcome.planned_at = checked.changed_since;
        return at.refuse(std::move(checked.wrong));
    }
    std::visit(
        [&](const auto& item) {
            if constexpr (!std::is_same_v<std::decay_t<decltype(item)>, planned>) apply(at, item);
        },
        *asked);
}

void describe(story& told, const planned& body) {
    auto asked = asked_of(body);
    if (std::holds_alternative<planned>(asked)) return told.say("unknown_entry", "a plan of something unknown");
    std::visit([&](const auto& item) { describe(told, item); }, asked);
    if (!is_while_in_force(body.plan)) told.out.text += " (plan " + body.plan + ")";
}

}  // namespace mainstay::cluster
