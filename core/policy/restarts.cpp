#include "policy/restarts.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace mainstay::policy {

namespace {

// Both return whether they have changed anything.
bool play_halts(cluster::state& state, const plan& made) {
    auto names = restarted_in(made);
    for (const auto& item : made.all())
        if (item.here && item.where != item.here) names.insert(item.name());
    for (const auto& name : names) take_as_halted(state.packages.at(name));
    return !names.empty();
}

bool play_starts(cluster::state& state, const plan& made) {
    std::vector<const subject*> ready;
    for (const auto& item : made.all()) {
        if (!item.where || made.stays(item) || item.now->phase == cluster::package_phase::halt_failed) continue;
        const auto& needs = item.of->needs;
        if (std::all_of(needs.begin(), needs.end(), [&](const auto& link) { return made.met_now(link, item.where); }))
            ready.push_back(&item);
    }
    for (const auto* planned : ready) {
        auto& item = state.packages.at(planned->name());
        item.phase = cluster::package_phase::running;
        item.owner = planned->where;
        item.wish = {};
        item.failing = item.failed = false;
    }
    return !ready.empty();
}

}  // namespace

void take_as_halted(cluster::package_state& item) {
    item.phase = cluster::package_phase::down;
    item.phase_by.when.us = std::numeric_limits<std::int64_t>::max();  // after every start: plan::prepared_node()
}

std::set<std::string> restarted_in(plan made) {
    std::set<std::string> names;
    for (bool found = true; std::exchange(found, false);)
        for (std::size_t i = 0; i < made.all().size(); ++i) {
            const auto& item = made.all()[i];
            if (!item.here || item.where != item.here || item.why == subject::choice::maintained ||
                item.why == subject::choice::detached)
                continue;
            for (const auto& link : item.of->needs)
                if (!made.met_now(link, item.here) && names.insert(item.name()).second) {
                    made.mark_leaving(i);
                    found = true;
                }
        }
    return names;
}

std::set<std::string> restarted_in(const plan& after, const plan& before) {
    auto names = restarted_in(after);
    if (!names.empty())
        for (const auto& name : restarted_in(before)) names.erase(name);
    return names;
}

cluster::state played_out(cluster::state state) {
    constexpr int rounds_max = 16;  // the node's turn waits for this
    planner plans;
    for (int round = 0; round < rounds_max; ++round)
        if (const auto made = plans.look(state); !play_halts(state, made) && !play_starts(state, made)) break;
    return state;
}

}  // namespace mainstay::policy
