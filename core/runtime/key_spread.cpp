#include "runtime/key_spread.hpp"

namespace mainstay::runtime {

namespace {

constexpr duration asks_again{500'000};
constexpr duration patience{15'000'000};  // a serial cable, and a disk that is busy
// Longer than the other end's patience, so that it does not count on an answer that no longer holds. The last
// offer of an earlier change must be too old by then, too.
constexpr duration holds{30'000'000};
static_assert(holds > patience + offer_age_max);

}  // namespace

void key_spread::begin(const secret::key& item, const std::vector<std::string>& nodes, time_point now) {
    key_ = item;
    runs_ = true;
    open_ = {nodes.begin(), nodes.end()};
    busy_.clear();
    again_ = now;
    gives_up_ = now + patience;
}

std::vector<std::string> key_spread::due(time_point now) {
    if (!runs_ || now < again_) return {};
    again_ = now + asks_again;
    return {open_.begin(), open_.end()};
}

void key_spread::taken(const std::string& node, std::string_view key_name) {
    if (runs_ && key_name == secret::name_of(key_)) open_.erase(node);
}

void key_spread::refused(const std::string& holder) {
    if (runs_) busy_ = holder;
}

std::optional<key_spread_end> key_spread::ended(time_point now) {
    if (!runs_ || (!open_.empty() && busy_.empty() && now < gives_up_)) return std::nullopt;
    runs_ = false;
    again_ = never;
    return key_spread_end{{open_.begin(), open_.end()}, busy_};
}

bool next_key::is_newest(const std::string& from, const std::string& session, std::uint64_t counter) {
    auto& known = newest_[from];
    if (known.first == session && counter < known.second) return false;
    known = {session, counter};
    return true;
}

bool next_key::is_awaited(time_point now) const { return last_ && now - asked_ < holds; }

bool next_key::takes(const std::string& from, const secret::key& item, time_point now) {
    bool other = is_awaited(now) && *last_ != item && from_ != from;
    if (other) return false;
    from_ = from;
    last_ = item;
    asked_ = now;
    return true;
}

}  // namespace mainstay::runtime
