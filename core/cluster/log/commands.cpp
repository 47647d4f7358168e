// The byte forms of commands, made once for all who read and write them.
#include "cluster/log/commands.hpp"

#include <algorithm>

namespace mainstay::cluster {

std::optional<command> by_clock_of(duration ahead, const command& item) {
    constexpr duration alike{1'000'000};
    if (ahead > -alike && ahead < alike) return std::nullopt;
    auto moved = item;
    auto move = [ahead](wall_time& when) {
        when.us = std::clamp<std::int64_t>(when.us + ahead.count(), 1, codec::longest_span);
    };
    move(moved.when);
    auto* pin = std::get_if<package_pin>(&moved.body);
    auto* maintenance = std::get_if<package_maintenance>(&moved.body);
    auto* until = pin != nullptr && !pin->node.empty() ? &pin->until
                  : maintenance != nullptr             ? &maintenance->until
                                                       : nullptr;
    if (until != nullptr && *until) move(**until);
    return moved;
}

}  // namespace mainstay::cluster

namespace mainstay {

template bytes encode(const cluster::command&);
template bytes encode(const cluster::command_body&);
template std::optional<cluster::command> decode(std::string_view);
template std::optional<cluster::command_body> decode(std::string_view);

}  // namespace mainstay
