// Ends the processes of a halted package, of a plugin call that was given up, and of all packages when this node ends.
#include <signal.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "guard/guard.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

void guard::handle(const clear_package& message) {
    clearings_.try_emplace(message.request, identity_, message, now_us_, looks_.advance());
}

void guard::handle(const kill_servers& message) {
    if (servers_ending_.empty()) servers_end_since_ = looks_.advance();
    servers_ending_.emplace(message.package, message.part);
}

// On a busy machine the look comes in a later turn.
void guard::end_servers() {
    const auto all = servers_ending_.empty() ? nullptr : look_at_processes(servers_end_since_);
    if (!all) return;
    std::set<pid_t> at_work;
    for (const auto& [request, process] : processes_)
        if (!process->what().ends_whole && process->pid() != 0) at_work.insert(process->pid());
    add_descendants(*all, at_work);
    for (const auto& [package, part] : std::exchange(servers_ending_, {})) {
        const auto members = part.empty()
                                 ? marked_members_of(*all, package_mark(identity_, package), groups_.members(package))
                                 : marked_members_of(*all, part_mark(identity_, package, part), {});
        for (const auto& process : members)
            if (!at_work.contains(process.pid)) signal_process(process, SIGKILL);
    }
}

void guard::handle(const end_call& message) {
    calls_ending_.try_emplace(message.call, ending_tree{}, looks_.advance());
    calls_due_us_ = now_us_;
}

// A late look is there for this turn only, so everything that may wait for it is due.
void guard::use_late_look() {
    child_changed_ = true;
    calls_due_us_ = collect_us_ = now_us_;
    for (auto& [request, item] : clearings_) item.look_later(now_us_);
    const auto seconds = looks_.took_us() / second_us;
    const auto all = looks_.look(0).all;
    if (!all || seconds == 0 || now_us_ < tell_slow_look_us_) return;
    tell_slow_look_us_ = now_us_ + 600 * second_us;
    log("a look at the " + std::to_string(all->size()) + " processes of this machine took " + std::to_string(seconds) +
        " s. A halt needs several looks, so it is slow now");
}

// Nothing is said to be gone that could not be looked for.
std::shared_ptr<const std::vector<process_info>> guard::look_at_processes(lookout::moment since) {
    auto [all, is_awaited] = looks_.look(since);
    if (!all && !is_awaited && !std::exchange(blind_, true))
        log("can't see which processes live, and takes none for ended: /proc is slow, or descriptors or memory are "
            "short");
    if (all && std::exchange(blind_, false)) log("sees again which processes live");
    return all;
}

void guard::end_calls() {
    if (calls_ending_.empty() || now_us_ < calls_due_us_) return;
    calls_due_us_ = now_us_ + look_again_us;
    for (auto entry = calls_ending_.begin(); entry != calls_ending_.end();) {
        auto& [tree, since] = entry->second;
        auto all = look_at_processes(since);
        auto mark = call_mark(identity_, std::to_string(entry->first.value));
        bool gone = all && tree.is_gone(*all, call_members_of(*all, 0, {mark}), SIGKILL);
        if (gone) {
            // A script that asks with kill -0 takes a zombie for alive.
            collect_orphans();
            tell(call_ended{entry->first});
        }
        entry = gone ? calls_ending_.erase(entry) : std::next(entry);
    }
}

void guard::clear_packages() {
    bool due = std::any_of(clearings_.begin(), clearings_.end(),
                           [this](const auto& item) { return now_us_ >= item.second.next_due_us(); });
    if (!due) return;
    auto seen = look_at_processes(0);
    if (!seen) {
        for (auto& [request, item] : clearings_) item.look_later(now_us_ + look_again_us);
        return;
    }
    auto all = *seen;
    // Plugin hosts stay, for the next start.
    std::set<pid_t> hosts;
    for (const auto& [request, process] : processes_)
        if (!process->what().serves.empty()) hosts.insert(process->pid());
    std::erase_if(all, [&](const auto& process) { return hosts.contains(process.pid); });
    for (auto entry = clearings_.begin(); entry != clearings_.end();) {
        if (looks_.look(entry->second.since()).is_awaited) {
            (entry++)->second.look_later(now_us_ + look_again_us);
            continue;
        }
        const auto& asked = entry->second.asked();
        auto group = asked.part.empty() ? groups_.members(asked.package) : std::set<pid_t>();
        bool populated = asked.part.empty() && groups_.is_populated(asked.package);
        if (populated && entry->second.kills()) groups_.kill(asked.package);
        bool over = entry->second.step(now_us_, all, group, populated);
        if (over) collect_orphans();
        if (over) tell(entry->second.result());
        entry = over ? clearings_.erase(entry) : std::next(entry);
    }
    // A new process joins its group only after the fork, so an empty group may still be needed.
    std::set<std::string> needed;
    for (const auto& [request, process] : processes_)
        needed.insert({process->what().package, served_package(process->what())});
    groups_.tidy(needed);
}

bool guard::kill_packages() {
    bool alive = groups_.kill_all();
    for (auto& [request, process] : processes_) {
        if (process->what().package.empty()) continue;
        process->kill_now(now_us_);
        alive = true;
    }
    // Servers that scripts left behind carry the mark, or are in a group, although no entry of ours names them.
    auto grouped = groups_.members();
    const auto now = looks_.advance();
    if (all_end_since_ == 0) all_end_since_ = now;
    auto all = look_at_processes(all_end_since_);
    kill_again_us_ = all ? never_us : now_us_ + look_again_us;
    if (!all) return true;
    std::vector<process_info> members;
    for (const auto& process : *all) {
        bool ours = is_of_a_package(identity_, process) || grouped.count(process.pid) != 0;
        if (process.zombie || !ours) continue;
        signal_process(process, SIGKILL);
        members.push_back(process);
    }
    kill_groups(*all, members);
    return alive || !members.empty();
}

}  // namespace mainstay::guard
