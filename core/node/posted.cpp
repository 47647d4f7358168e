#include "node/posted.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/limits.hpp"
#include "base/mutation.hpp"

namespace mainstay::node {

namespace {

constexpr std::size_t kinds_max = 16;
constexpr std::size_t details_max = 32;
constexpr duration first_word{1'000'000};
constexpr duration next_word{60'000'000};

// What the event is about, as the cluster's state keeps it.
std::string what_it_is_about(const plugin_event& item) {
    for (const auto& [name, value] : item.details)
        if (name == "target") return item.event + " " + value;
    return item.event;
}

}  // namespace

void posted_events::post(plugin_event item, time_point now) {
    if (item.details.size() > details_max) item.details.resize(details_max);
    auto& from = accounts_[item.instance];
    bool first = from.waiting.empty() && from.allowed.take(limits::events, now);
    if (first || mutated(mutation::events_without_end)) return ready_.push_back(std::move(item));
    auto same =
        std::find_if(from.waiting.begin(), from.waiting.end(),
                     [about = what_it_is_about(item)](const auto& other) { return what_it_is_about(other) == about; });
    if (same == from.waiting.end() && from.waiting.size() == kinds_max) same = from.waiting.begin();
    if (same != from.waiting.end()) {
        from.waiting.erase(same);
        ++from.left_out;
    }
    from.waiting.push_back(std::move(item));
    if (from.tell_at == never) from.tell_at = now + first_word;
}

std::vector<plugin_event> posted_events::take(time_point now) {
    auto list = std::exchange(ready_, {});
    for (auto next = accounts_.begin(); next != accounts_.end();) {
        auto& [instance, from] = *next;
        auto end = from.waiting.begin();
        while (end != from.waiting.end() && from.allowed.take(limits::events, now)) ++end;
        std::move(from.waiting.begin(), end, std::back_inserter(list));
        from.waiting.erase(from.waiting.begin(), end);
        if (from.tell_at <= now) {
            if (from.left_out > 0)
                list.push_back({instance, "too_many_events", "warning", {{"left_out", std::to_string(from.left_out)}}});
            from.tell_at = from.left_out > 0 ? now + next_word : never;
            from.left_out = 0;
        }
        bool over = from.waiting.empty() && from.tell_at == never && from.allowed.used_until <= now;
        next = over ? accounts_.erase(next) : std::next(next);
    }
    return list;
}

time_point posted_events::deadline() const {
    auto due = never;
    for (const auto& [instance, from] : accounts_) {
        due = std::min(due, from.tell_at);
        if (!from.waiting.empty()) due = std::min(due, from.allowed.again(limits::events));
    }
    return due;
}

}  // namespace mainstay::node
