#include "guard/process_tree.hpp"

#include <unistd.h>

#include <signal.h>

#include <algorithm>
#include <map>
#include <set>

#include "guard/brand.hpp"
#include "guard/process_table.hpp"

namespace mainstay::guard {

namespace {

constexpr int looks_max = 2;
constexpr int kills_enough = 25;
constexpr int looks_after_signal = 3;  // the first of them may have begun before the signal

// The processes that belong to a tree if the first one does: pairs of (first, other).
using ties = std::multimap<pid_t, pid_t>;

// A user can make a chain of many thousand processes, so no process may be visited once for each generation.
void follow(const ties& next, std::set<pid_t>& members) {
    for (std::vector<pid_t> open(members.begin(), members.end()); !open.empty();) {
        auto [tie, end] = next.equal_range(open.back());
        for (open.pop_back(); tie != end; ++tie)
            if (members.insert(tie->second).second) open.push_back(tie->second);
    }
}

std::vector<process_info> living_of(const std::vector<process_info>& all, const std::set<pid_t>& members) {
    std::vector<process_info> out;
    for (const auto& process : all)
        if (!process.zombie && members.contains(process.pid)) out.push_back(process);
    return out;
}

}  // namespace

bool is_su(const process_info& process) { return process.name == "su" || process.name == "runuser"; }

std::string package_mark(std::string_view guard, std::string_view package) {
    return std::string(guard) + '/' + std::string(package) + '/';
}

std::string part_mark(std::string_view guard, std::string_view package, std::string_view part) {
    // The name of a script has its path, which may be too long for a mark.
    bool has_path = part.contains('/');
    return package_mark(guard, package) + (has_path ? short_name_of(part) : std::string(part)) + '/';
}

std::string process_mark(std::string_view guard, std::string_view package, std::uint64_t request) {
    return package_mark(guard, package) + std::to_string(request);
}

std::string call_mark(std::string_view guard, std::string_view call) {
    return std::string(guard) + "/call/" + std::string(call);
}

bool is_package_mark(std::string_view guard, std::string_view mark) {
    auto head = std::string(guard) + '/';
    return mark.substr(0, head.size()) == head && mark.size() > head.size() && mark[head.size()] != '/';
}

bool is_of_a_package(std::string_view guard, const process_info& process) {
    return is_package_mark(guard, process.mark) || brand_fits(process.brand, brand_of(std::string(guard) + '/'));
}

void add_descendants(const std::vector<process_info>& all, std::set<pid_t>& members) {
    if (members.empty()) return;
    ties children;
    for (const auto& process : all) children.emplace(process.parent, process.pid);
    follow(children, members);
}

std::vector<process_info> members_of(const std::vector<process_info>& all, pid_t root, std::string_view mark) {
    std::set<pid_t> members;
    auto brand = brand_of(mark);
    for (const auto& process : all) {
        bool led = root != 0 && (process.pid == root || process.group == root || process.session == root);
        if (led || (!mark.empty() && process.mark == mark) || brand_fits(process.brand, brand))
            members.insert(process.pid);
    }
    add_descendants(all, members);
    return living_of(all, members);
}

std::vector<process_info> marked_members_of(const std::vector<process_info>& all, std::string_view mark_begin,
                                            const std::set<pid_t>& group) {
    std::set<pid_t> members;
    auto brand = brand_of(mark_begin);
    for (const auto& process : all) {
        bool marked =
            process.mark.starts_with(mark_begin) || group.contains(process.pid) || brand_fits(process.brand, brand);
        if (marked && !process.zombie) members.insert(process.pid);
    }
    if (members.empty()) return {};
    ties heirs;
    // Another mark is another one's, whoever started it.
    for (const auto& process : all)
        if (!process.zombie && process.mark.empty() && process.brand == 0) heirs.emplace(process.parent, process.pid);
    follow(heirs, members);
    return living_of(all, members);
}

std::vector<process_info> call_members_of(const std::vector<process_info>& all, pid_t root,
                                          const std::set<std::string>& calls) {
    std::set<pid_t> members;
    ties next;
    for (const auto& process : all) {
        if (process.pid == root) continue;
        if ((root != 0 && process.parent == root) || calls.contains(process.call)) members.insert(process.pid);
        next.emplace(process.parent, process.pid);
        next.emplace(process.group, process.pid);
    }
    follow(next, members);
    return living_of(all, members);
}

void kill_groups(const std::vector<process_info>& all, const std::vector<process_info>& members) {
    std::set<pid_t> pids;
    std::map<pid_t, pid_t> child_in;
    for (const auto& member : members) {
        pids.insert(member.pid);
        if (member.parent == ::getpid() && member.group > 1) child_in[member.group] = member.pid;
    }
    if (child_in.empty()) return;
    std::set<pid_t> seen;
    for (const auto& other : all) {
        seen.insert(other.pid);
        if (!other.zombie && !pids.contains(other.pid)) child_in.erase(other.group);
    }
    for (auto [group, child] : child_in) {
        bool has_unseen_leader = !seen.contains(group) && ::kill(group, 0) == 0;  // a plugin host
        if (!has_unseen_leader && ::getpgid(child) == group) ::kill(-group, SIGKILL);
    }
}

bool is_newer(pid_t pid, pid_t then, pid_t now) {
    return then <= now ? then < pid && pid <= now : then < pid || pid <= now;
}

// A look takes time, so it misses children that were forked between it and the first signal. They are no helpers. From
// then on, any member may have heard of the halt from another one, even before its own signal.
void ending_tree::sort_new_children() {
    for (const auto& member : members_)
        if (!spares_doubtful_ &&
            (forked_meanwhile_.contains(member.pid) || late_workers_.contains({member.pid, member.name})))
            missed_.insert(member.pid);
    if (looks_left_ == 0) return;
    const auto newest = newest_pid();
    for (const auto& member : members_) {
        const auto parent = just_told_.find(member.parent);
        if (parent == just_told_.end() || told_.contains(member.pid)) continue;
        const auto& then = parent->second;
        auto is_before = [&](pid_t last) { return last != 0 && newest != 0 && !is_newer(member.pid, last, newest); };
        if (is_before(newest_at_first_))
            missed_.insert(member.pid);
        else if (is_before(then.newest))
            forked_meanwhile_.insert(member.pid);
        else if (then.has_workers && member.name == then.name)
            late_workers_.emplace(member.pid, member.name);
    }
    if (--looks_left_ == 0) just_told_.clear();
}

void ending_tree::stop_sparing() {
    spares_doubtful_ = false;
    missed_some_ = missed_some_ || !late_workers_.empty() || !forked_meanwhile_.empty();
}

// A server that was told to end may start programs to save its data. They are its own business while it lives.
std::set<pid_t> ending_tree::helpers_of_told() const {
    std::set<pid_t> found;
    for (const auto& member : members_)
        if (told_.contains(member.pid)) found.insert(member.pid);
    add_descendants(members_, found);
    return found;
}

void ending_tree::send(int signal) {
    std::set<pid_t> parents;
    std::set<std::pair<pid_t, std::string_view>> names_of_children;
    for (const auto& member : members_) {
        parents.insert(member.parent);
        names_of_children.emplace(member.parent, member.name);
    }
    if (signal == SIGTERM) sort_new_children();
    const auto helpers = signal == SIGTERM ? helpers_of_told() : std::set<pid_t>();
    missed_some_ = false;
    for (const auto& member : members_) {
        // It ends with its child. Told to end, it would kill that child after 2 s, whatever time the halt allows.
        if (signal != SIGKILL && is_su(member) && parents.contains(member.pid)) continue;
        // SIGTERM once: some take a second one for impatience.
        bool wanted = signal == SIGKILL || (signal != 0 && !told_.contains(member.pid));
        if (!wanted || (helpers.contains(member.pid) && !missed_.contains(member.pid))) continue;
        const auto newest = signal == SIGTERM ? newest_pid() : 0;
        if (told_.empty()) newest_at_first_ = newest;
        // A process that has made a session of its own since the look gets no signal. It is told at the next look.
        const bool is_told = signal_process(member, signal);
        (is_told ? told_ : missed_).insert(member.pid);
        missed_some_ = missed_some_ || !is_told;
        if (!is_told || signal != SIGTERM) continue;
        just_told_[member.pid] = {newest, member.name, names_of_children.contains({member.pid, member.name})};
        looks_left_ = looks_after_signal;
    }
}

bool ending_tree::is_gone(const std::vector<process_info>& all, std::vector<process_info> now, int signal) {
    // What a package has left below a user's systemd is killed with all that it starts. If new processes with its mark
    // still appear there, somebody else makes them. They are killed too, but the halt does not wait for them.
    if (signal == SIGKILL && ++kills_ > kills_enough) {
        std::erase_if(now, [](const process_info& each) {
            if (each.below_user) signal_process(each, SIGKILL);
            return each.below_user;
        });
    }
    // A dying process loses its environment and its parent before its files: who was a member stays
    // one until it is a zombie or gone.
    std::map<pid_t, pid_t> former;  // with their sessions
    for (const auto& member : members_) former[member.pid] = member.session;
    for (const auto& member : now) former.erase(member.pid);
    for (const auto& other : all)
        if (auto found = former.find(other.pid);
            found != former.end() && found->second == other.session && !other.zombie)
            now.push_back(other);
    members_ = std::move(now);
    send(signal);
    if (signal == SIGKILL) kill_groups(all, members_);
    if (!members_.empty()) return false;
    // In the middle of an exec a process shows no environment: an orphan without any mark gets a
    // second and third look before it counts as somebody else's.
    bool nameless = std::any_of(all.begin(), all.end(), [](const process_info& other) {
        return other.parent == ::getpid() && other.mark.empty() && other.brand == 0 && !other.zombie;
    });
    return !nameless || ++looks_ > looks_max;
}

}  // namespace mainstay::guard
