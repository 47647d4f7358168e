#include "node/packages/active_twice.hpp"

#include "cluster/fence_test.hpp"
#include "node/journal.hpp"
#include "node/packages/lease.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

void say_active_twice(turn& now, const std::string& name) {
    if (!now.settled() || now.state.packages.at(name).owner == now.self.id) return;
    if (now.disk.record().paused.erase(name) > 0) now.disk.write_record();
    now.submit(cluster::active_twice(now.state, now.self.id, name));
}

// The wall clock has stood still too. The lease lasts for one more member_timeout.
void note_pause(turn& now, const std::map<std::string, runner>& runners, duration pause) {
    const wall_time until{now.wall.us + (pause + now.times.member_timeout).count()};
    for (const auto& [name, runner] : runners) {
        if (runner.phase() == runner_phase::over) continue;
        now.disk.record().paused[name] = {runner.generation(), until};
        now.disk.write_record();
    }
}

void look_back_at_pause(turn& now) {
    if (!now.settled()) return;
    auto is_answered = [&](const auto& each) {
        const auto& [name, here] = each;
        auto found = now.state.packages.find(name);
        if (found == now.state.packages.end()) return true;
        const auto& item = found->second;
        // A leader has acknowledged this node since its pause, so the log has every start that was decided before.
        if (item.generation <= here.generation) return now.may_start();
        bool rests_on_time =
            item.proof == cluster::proof_kind::assumed || item.proof == cluster::proof_kind::lease_expired;
        if (rests_on_time && item.owner != now.self.id && item.start_by.when < here.ran_until)
            now.submit(cluster::active_twice(now.state, now.self.id, name));
        return true;
    };
    if (std::erase_if(now.disk.record().paused, is_answered) > 0) now.disk.write_record();
}

}  // namespace mainstay::node
