#include "node/peers/peers.hpp"

#include <algorithm>
#include <utility>

namespace mainstay::node {

bool peers::heard(node_id from, boot_id boot, const std::string& link, time_point now, duration gap) {
    auto& known = peers_[from];
    if (boot < known.boot) {
        known.outdated = now;
        return false;
    }
    if (known.boot < boot || known.since == time_point::min()) {
        known = peer{};
        known.since = now;
    }
    known.boot = boot;
    const bool was_silent = std::exchange(known.silent_for, {}).count() > 0;
    if (was_silent || known.heard == time_point::min() || now - known.heard > gap) known.steady = now;
    // A switch may restart in less than a long member_timeout. A busy machine may miss a few beats of a short one.
    constexpr duration outage_min{2'000'000};
    if (known.steady == now || now - known.heard > std::max(gap * 3 / 8, outage_min)) known.resumed = now;
    known.heard = now;
    known.links[link] = now;
    if (link != relay_link) known.heard_direct = now;
    return true;
}

bool peers::machine_lives(node_id from, boot_id boot, time_point now) {
    auto found = peers_.find(from);
    if (found == peers_.end() || found->second.boot != boot || found->second.heard == time_point::min()) return false;
    return std::exchange(found->second.machine_lived, now) <= found->second.heard;
}

void peers::note_kernel(node_id from, boot_id boot, bool is_another) {
    if (is_another)
        peers_[from].repeated = boot;
    else if (auto found = peers_.find(from); found != peers_.end() && found->second.repeated == boot)
        found->second.repeated = {};
}

bool peers::repeats_a_life(node_id from, boot_id boot, time_point now) {
    auto found = peers_.find(from);
    if (found == peers_.end() || !boot || found->second.repeated != boot) return false;
    found->second.outdated = now;
    return true;
}

sender_clock* peers::clock_of(node_id from, boot_id boot) {
    auto found = peers_.find(from);
    return found == peers_.end() || found->second.boot != boot ? nullptr : &found->second.clock;
}

void peers::measure_clocks_anew() {
    for (auto& [node, known] : peers_) known.clock.measure_anew();
}

void peers::told_lineage(node_id from, bool ours, time_point now) {
    auto found = peers_.find(from);
    if (found == peers_.end()) return;
    auto& since = found->second.parted;
    since = ours ? time_point::min() : since == time_point::min() ? now : since;
}

bool peers::beat_heard(node_id from, const beat& item, time_point sent, time_point now) {
    auto& known = peers_[from];
    if (sent <= known.echo) return false;
    known.watchdog.reset();
    if (item.life) {
        known.store = item.life->store;
        known.kernel = item.life->kernel;
        known.feature_level = item.life->feature_level;
        known.watchdog = item.life->watchdog;
    }
    known.echo = sent;
    known.echo_received = now;
    known.last = item;
    known.last_received = now;
    return true;
}

void peers::note_elsewhere(const std::string& name, time_point now, bool has_packages) {
    constexpr std::size_t names_max = 64;
    if (elsewhere_.size() >= names_max && !elsewhere_.contains(name)) return;
    auto& known = elsewhere_[name];
    known = {now, known.has_packages || has_packages, has_packages};
}

const peer* peers::find(node_id node) const {
    auto found = peers_.find(node);
    return found == peers_.end() ? nullptr : &found->second;
}

bool peers::silent(node_id node, boot_id boot, time_point now, duration limit) const {
    const auto* known = find(node);
    return known == nullptr || known->boot < boot || known->heard == time_point::min() ||
           known->silent_for.count() > 0 || now - known->heard > limit;
}

time_point peers::echoed(node_id node, node_id self, boot_id own) const {
    const auto* known = find(node);
    return known == nullptr ? time_point::min() : known->last.echo_for(self, own);
}

time_point peers::witnesses_until(node_id witness, node_id node, boot_id boot, duration limit) const {
    const auto* known = find(witness);
    if (known == nullptr || known->heard == time_point::min()) return time_point::min();
    for (const auto& entry : known->last.heard)
        if (entry.node == node && entry.boot >= boot)
            return std::min(known->heard, known->last_received - std::chrono::milliseconds(entry.age_ms)) + limit;
    return time_point::min();
}

bool peers::direct(node_id node, time_point now, duration limit) const {
    const auto* known = find(node);
    return known != nullptr && known->heard_direct != time_point::min() && now - known->heard_direct <= limit;
}

bool peers::direct_to(node_id witness, node_id node, duration limit) const {
    const auto* known = find(witness);
    if (known == nullptr) return false;
    for (const auto& entry : known->last.heard)
        if (entry.node == node) return entry.direct && std::chrono::milliseconds(entry.age_ms) <= limit;
    return false;
}

std::vector<heard_entry> peers::entries(time_point now, duration direct_limit) const {
    std::vector<heard_entry> list;
    list.reserve(peers_.size());
    for (const auto& [node, known] : peers_) {
        if (known.echo == time_point::min()) continue;
        auto age = std::chrono::duration_cast<std::chrono::milliseconds>(std::max(now - known.heard, known.silent_for))
                       .count();
        list.push_back({node, known.boot, known.echo,
                        static_cast<std::uint32_t>(std::clamp<std::int64_t>(age, 0, age_max_ms)),
                        direct(node, now, direct_limit)});
    }
    return list;
}

}  // namespace mainstay::node
