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

}  // namespace

bool is_su(const process_info& process) { return process.name == "su" || process.name == "runuser"; }

std::string package_mark(std::string_view guard, std::string_view package) {
    return std::string(guard) + '/' + std::string(package) + '/';
}

std::string part_mark(std::string_view guard, std::string_view package, std::string_view part) {
    // The name of a script has its path, which may be too long for a mark.
    bool has_path = part.find('/') != std::string_view::npos;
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

std::vector<process_info> members_of(const std::vector<process_info>& all, pid_t root, std::string_view mark) {
    std::set<pid_t> members;
    auto brand = brand_of(mark);
    for (bool grew = true; grew;) {
        grew = false;
        for (const auto& process : all) {
            bool led = root != 0 && (process.pid == root || process.group == root || process.session == root);
            bool marked = (!mark.empty() && process.mark == mark) || brand_fits(process.brand, brand);
            bool own = led || marked || members.count(process.parent) != 0;
            if (own && members.insert(process.pid).second) grew = true;
        }
    }
    std::vector<process_info> out;
    for (const auto& process : all) {
        if (members.count(process.pid) != 0 && !process.zombie) out.push_back(process);
    }
    return out;
}

std::vector<process_info> marked_members_of(const std::vector<process_info>& all, std::string_view mark_begin,
                                            const std::set<pid_t>& group) {
    std::set<pid_t> members;
    auto brand = brand_of(mark_begin);
    for (bool grew = true; grew;) {
        grew = false;
        for (const auto& process : all) {
            bool marked = process.mark.substr(0, mark_begin.size()) == mark_begin || group.count(process.pid) != 0 ||
                          brand_fits(process.brand, brand);
            // Another mark is another one's, whoever started it.
            bool inherits = process.mark.empty() && process.brand == 0 && members.count(process.parent) != 0;
            if (!process.zombie && (marked || inherits) && members.insert(process.pid).second) grew = true;
        }
    }
    std::vector<process_info> out;
    for (const auto& process : all)
        if (members.count(process.pid) != 0) out.push_back(process);
    return out;
}

std::vector<process_info> call_members_of(const std::vector<process_info>& all, pid_t root,
                                          const std::set<std::string>& calls) {
    std::set<pid_t> members;
    for (bool grew = true; grew;) {
        grew = false;
        for (const auto& process : all) {
            bool own = (root != 0 && process.parent == root) || calls.count(process.call) != 0 ||
                       members.count(process.parent) != 0 || members.count(process.group) != 0;
            if (own && process.pid != root && members.insert(process.pid).second) grew = true;
        }
    }
    std::vector<process_info> out;
    for (const auto& process : all) {
        if (members.count(process.pid) != 0 && !process.zombie) out.push_back(process);
    }
    return out;
}

void kill_groups(const std::vector<process_info>& all, const std::vector<process_info>& members) {
    std::set<pid_t> pids;
    std::map<pid_t, pid_t> child_in;
    for (const auto& member : members) {
        pids.insert(member.pid);
        if (member.parent == ::getpid() && member.group > 1) child_in[member.group] = member.pid;
    }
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
    for (const auto& other : all) {
        auto same = [&other](const process_info& member) {
            return member.pid == other.pid && member.session == other.session;
        };
        bool known = std::any_of(members_.begin(), members_.end(), same);
        bool listed = std::any_of(now.begin(), now.end(), same);
        if (known && !listed && !other.zombie) now.push_back(other);
    }
    members_ = std::move(now);
    missed_some_ = false;
    for (const auto& member : members_) {
        // It ends with its child. Told to end, it would kill that child after 2 s, whatever time the halt allows.
        auto is_its_child = [&member](const process_info& other) { return other.parent == member.pid; };
        if (signal != SIGKILL && is_su(member) && std::any_of(members_.begin(), members_.end(), is_its_child)) continue;
        // SIGTERM once: some take a second one for impatience.
        bool wanted = signal == SIGKILL || (signal != 0 && !told_.contains(member.pid));
        if (!wanted) continue;
        // A process that has made a session of its own since the look gets no signal. It is told at the next look.
        if (signal_process(member, signal))
            told_.insert(member.pid);
        else
            missed_some_ = true;
    }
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
