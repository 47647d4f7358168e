#include "node/packages/steps.hpp"

#include <algorithm>

#include "model/mount_path.hpp"
#include "model/relocatable_addresses.hpp"

namespace mainstay::node {
namespace {

bool is_under_way(const std::vector<step>& under_way, const part& item) {
    return std::any_of(under_way.begin(), under_way.end(), [&item](const step& each) { return each.what == item; });
}

step start_of(const held_part& held) { return {held.check_first ? verb::check : verb::start, held.what}; }

step stop_of(const held_part& held) {
    if (held.stage == part_stage::left_over) return {verb::end_rest, held.what};
    bool asks = held.stage == part_stage::stopped || held.stage == part_stage::cleared;
    return {asks ? verb::ask_if_down : verb::stop, held.what};
}

std::optional<step> next_of_start(const situation& now, const std::vector<step>& under_way) {
    for (const auto& held : now.parts) {
        if (held.stage == part_stage::started) return step{verb::ask_if_up, held.what};
        if (held.stage != part_stage::idle || is_begun_by_script(held.what.kind)) continue;
        // All file systems are checked before the first one is mounted.
        for (const auto& other : now.parts)
            if (held.what.kind == part_kind::file_system && other.what.kind == part_kind::file_system &&
                other.check_first && !is_under_way(under_way, other.what))
                return start_of(other);
        return start_of(held);
    }
    return std::nullopt;
}

std::optional<step> next_of_halt(const situation& now, const std::vector<step>& under_way) {
    for (auto held = now.parts.end(); held != now.parts.begin();) {
        --held;
        if (held->stage != part_stage::idle && !is_under_way(under_way, held->what)) return stop_of(*held);
    }
    return std::nullopt;
}

// The step that brings a wanted part up; none if it is up, or if another part of its name has to go first.
std::optional<step> step_to_add(const situation& now, const part& wanted) {
    if (about(wanted.kind).changes == while_running::fixed || is_begun_by_script(wanted.kind)) return std::nullopt;
    const auto* held = now.parts.find(wanted.kind, wanted.name);
    if (held == nullptr) return step{verb::start, wanted};
    if (held->what != wanted || held->stage == part_stage::up) return std::nullopt;
    return held->has_rest ? step{verb::end_rest, wanted} : start_of(*held);
}

// Storage is added before anything ends, so that nothing ends for a change that can't be made. But it may rest on a
// pre-script that comes with it; then it waits for its usual turn.
std::optional<step> storage_to_add(const situation& now) {
    for (const auto& wanted : now.parts.wanted()) {
        auto next = step_to_add(now, wanted);
        if (next && wanted.kind == part_kind::pre_script) break;
        if (next && about(wanted.kind).changes == while_running::may_come) return next;
    }
    return std::nullopt;
}

std::optional<step> next_of_restart(const situation& now) {
    for (const auto& held : now.parts) {
        if (!held.restarting) continue;
        bool is_down = held.stage == part_stage::idle || !address_of(now.config, held.what).empty();
        return is_down ? start_of(held) : stop_of(held);
    }
    return std::nullopt;
}

std::optional<step> next_of_change(const situation& now, const stuck_parts& stuck) {
    if (auto storage = storage_to_add(now)) return storage;
    for (auto held = now.parts.end(); held != now.parts.begin();) {
        --held;
        bool goes = (!held->wanted || held->leaving) && held->changes() == while_running::may_come_and_go;
        if (goes && !is_stuck(stuck, held->what)) return stop_of(*held);
    }
    for (const auto& wanted : now.parts.wanted()) {
        // The package goes on without a stuck script or address. What follows stuck storage may lie in it, and waits.
        if (is_stuck(stuck, wanted) && about(wanted.kind).changes == while_running::may_come_and_go) continue;
        if (auto next = step_to_add(now, wanted)) return next;
    }
    return std::nullopt;
}

// The layers of an overlay are in its options.
bool rests_on(const filesystem_config& one, const filesystem_config& other) {
    return one.type == "overlay" || one.mount_options.contains(plain_path(other.directory));
}

// Neither is mounted in the other, or comes out of it as a bind mount or an image does.
bool are_apart(const filesystem_config& one, const filesystem_config& other) {
    if (rests_on(one, other) || rests_on(other, one)) return false;
    for (const auto& a : {plain_path(one.directory), plain_path(one.name)})
        for (const auto& b : {plain_path(other.directory), plain_path(other.name)})
            if (a == b || lies_in(a, b) || lies_in(b, a)) return false;
    return true;
}

bool are_apart(const package_config& package, const part& one, const part& other) {
    auto mount_of = [&all = package.filesystems](const part& item) {
        return std::find_if(all.begin(), all.end(),
                            [&item](const auto& mount) { return mount.directory == item.name; });
    };
    auto none = package.filesystems.end();
    return mount_of(one) != none && mount_of(other) != none && are_apart(*mount_of(one), *mount_of(other));
}

std::size_t most_at_once(const situation& now, const step& next) {
    const auto& storage = now.config.storage;
    if (now.phase == runner_phase::running) return 1;
    if (about(next.what.kind).how == run_as::process) return SIZE_MAX;
    if (next.what.kind == part_kind::volume_group) return storage.concurrent_activation;
    if (next.what.kind != part_kind::file_system) return 1;
    return next.to == verb::check ? storage.concurrent_fsck : storage.concurrent_mount;
}

}  // namespace

bool is_stuck(const stuck_parts& stuck, const part& item) {
    if (stuck.empty()) return false;
    auto found = stuck.find(name_of(item));
    return found != stuck.end() && found->second;
}

std::optional<step> next_step(const situation& now, const std::vector<step>& under_way, const stuck_parts& stuck) {
    if (now.phase != runner_phase::starting && now.phase != runner_phase::running) return next_of_halt(now, under_way);
    if (auto restart = next_of_restart(now)) return restart;
    return now.phase == runner_phase::starting ? next_of_start(now, under_way) : next_of_change(now, stuck);
}

bool goes_beside(const situation& now, const step& next, const std::vector<step>& under_way) {
    // A restart in place does not wait for a change, whose script may run for hours.
    auto is_restart = [&now](const step& each) {
        const auto* held = now.parts.find(each.what.kind, each.what.name);
        return !now.is_ending() && held != nullptr && held->restarting;
    };
    // The start of a resource may need the address that is put back.
    auto is_in_the_way = [&](const step& each) { return is_restart(each) && each.what.kind == next.what.kind; };
    if (is_restart(next)) return std::none_of(under_way.begin(), under_way.end(), is_in_the_way);
    if (under_way.size() >= most_at_once(now, next)) return false;
    return std::all_of(under_way.begin(), under_way.end(), [&](const step& other) {
        if (other.what.kind != next.what.kind || other.to != next.to || other.what == next.what) return false;
        return next.what.kind != part_kind::file_system || next.to == verb::check ||
               are_apart(now.config, next.what, other.what);
    });
}

}  // namespace mainstay::node
