#include "guard/process_table.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <map>
#include <memory>
#include <set>

#include "guard/brand.hpp"
#include "guard/strangers.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

constexpr pid_t kernel_threads = 2;  // the parent of all of them

// A short file that nobody can hold up. Empty for a process that is gone. `blind`: it may live, and could not be looked
// at.
std::string read_short(const std::string& path, bool& blind) {
    unique_fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file && is_our_trouble(errno)) blind = true;
    char buffer[16384];  // the record of a session may have a path of 4096 bytes, which its user chooses
    auto got = file ? ::read(file.get(), buffer, sizeof buffer) : 0;
    if (got < 0 && is_our_trouble(errno)) blind = true;
    return {buffer, static_cast<std::size_t>(std::max<ssize_t>(got, 0))};
}

// A user can end a session of their own, and keep a killed process there until logind drops its record. But a record is
// also missing if /run was full. So this asks for the link that systemd has for each active unit, which needs no room.
bool is_given_up(const std::string& sessions, const std::string& session) {
    auto is_gone = [&sessions](const std::string& unit) {
        const auto link = sessions.substr(0, sessions.rfind('/')) + "/units/invocation:" + unit;
        struct stat found{};
        return ::lstat(link.c_str(), &found) != 0 && errno == ENOENT;
    };
    return is_gone("session-" + session + ".scope") && !is_gone("systemd-logind.service");
}

std::string path_of(const std::string& proc, pid_t pid, const char* file) {
    return proc + '/' + std::to_string(pid) + '/' + file;
}

// The processes in /proc, or the threads in /proc/PID/task.
std::optional<std::vector<pid_t>> numbers_in(const std::string& directory) {
    std::unique_ptr<DIR, int (*)(DIR*)> list(::opendir(directory.c_str()), ::closedir);
    if (!list) return std::nullopt;
    std::vector<pid_t> out;
    while (const auto* entry = ::readdir(list.get())) {
        std::string_view name = entry->d_name;
        pid_t pid = 0;
        auto [end, code] = std::from_chars(name.data(), name.data() + name.size(), pid);
        if (code == std::errc{} && end == name.data() + name.size()) out.push_back(pid);
    }
    return out;
}

// The guard's memory is locked, and there may be many thousands of processes.
std::string only_state(std::string_view status) {
    std::string kept;
    // A user with many groups chooses where the text is cut. Half a number would be the session of somebody else.
    status = status.substr(0, status.rfind('\n') + 1);
    while (!status.empty()) {
        auto line = status.substr(0, status.find('\n'));
        status.remove_prefix(std::min(line.size() + 1, status.size()));
        for (const char* name : {"Name:", "State:", "Threads:", "Pid:", "PPid:", "Uid:", "NSpid:", "NSpgid:", "NSsid:"})
            if (line.starts_with(name)) kept.append(line).push_back('\n');
    }
    return kept;
}

using strangers = std::shared_ptr<slow_strangers>;

strangers strangers_of(const std::string& proc, pid_t guard) {
    return std::make_shared<slow_strangers>(path_of(proc, guard, "."));
}

timely_reader::answer read_state(const std::string& process, slow_strangers& crowds) {
    constexpr std::size_t bytes_max = 8192;
    if (crowds.leaves_out(process)) return {};
    auto found = timely_reader::read_whole(process + "/status", bytes_max);
    if (found.text.size() >= bytes_max) crowds.count(process);
    only_state(found.text).swap(found.text);
    return found;
}

// Reads `status` of these processes or threads, and leaves out those that are gone. Not `stat`: since Linux 6.18 that
// waits for an exec that somebody holds up. And not in our own thread: the reader holds the memory of the process. If
// that ends meanwhile, the reader closes the files that it had mapped, and a user can make such a close wait.
std::vector<process_info> read_states(const std::string& directory, const std::vector<pid_t>& pids,
                                      const strangers& crowds, bool& blind) {
    std::vector<std::string> paths;
    paths.reserve(pids.size());
    for (auto pid : pids) paths.push_back(path_of(directory, pid, "."));
    auto files =
        timely_reader::read_all(std::move(paths), [crowds](const auto& path) { return read_state(path, *crowds); });
    blind = blind || !files;
    std::vector<process_info> out;
    for (const auto& file : std::move(files).value_or(std::vector<timely_reader::answer>{})) {
        blind = blind || is_our_trouble(file.error);
        process_info info;
        if (!parse_status(file.text, info)) continue;
        // A user with hundreds of groups has a long line before these fields, so they were not read.
        if (!file.text.contains("\nNSsid:") || (info.first_thread_ended && !file.text.contains("\nThreads:"))) {
            info.group = ::getpgid(info.pid);
            info.session = ::getsid(info.pid);
            info.has_threads = true;
            info.zombie = false;  // until its threads are looked at
        }
        out.push_back(std::move(info));
    }
    return out;
}

// A thread that is missing now may have started another one that is not in the list, so it counts as alive.
bool all_threads_ended(const std::string& proc, pid_t pid, const strangers& crowds, bool& blind) {
    constexpr std::size_t threads_max = 256;  // more would take too long to read, and count as alive
    auto tasks = path_of(proc, pid, "task");
    auto threads = numbers_in(tasks);
    if (!threads || threads->size() > threads_max) return false;
    auto seen = read_states(tasks, *threads, crowds, blind);
    auto is_dead = [](const process_info& thread) { return thread.first_thread_ended; };
    return seen.size() == threads->size() && std::all_of(seen.begin(), seen.end(), is_dead) &&
           threads == numbers_in(tasks);
}

std::vector<process_info> read_processes(const std::string& proc, const std::vector<pid_t>& pids,
                                         const strangers& crowds, bool& blind) {
    auto all = read_states(proc, pids, crowds, blind);
    // Any user can make thousands of such processes, and each costs five times as much as another. The rest count as
    // alive, which is nearly always true, and safe.
    int checks_left = 128;
    for (auto& each : all)
        if (!blind && each.first_thread_ended && each.has_threads && checks_left-- > 0)
            each.zombie = all_threads_ended(proc, each.pid, crowds, blind);
    return all;
}

bool read_process(const std::string& proc, pid_t pid, process_info& out, const strangers& crowds, bool& blind) {
    auto found = read_processes(proc, {pid}, crowds, blind);
    if (!found.empty()) out = std::move(found.front());
    return !found.empty();
}

// Reads the missing parents. A process whose parent has gone is read again, and so are its children if it has gone too.
std::map<pid_t, process_info> with_parents(const std::string& proc, pid_t root, std::vector<process_info> all,
                                           bool& blind) {
    constexpr int tries_max = 4;  // for each process
    std::map<pid_t, process_info> known;
    std::multimap<pid_t, pid_t> children;
    std::map<pid_t, int> tries;
    std::vector<pid_t> open;
    const auto crowds = strangers_of(proc, root);
    auto note = [&](process_info process) {
        auto pid = process.pid;
        children.emplace(process.parent, pid);
        open.push_back(pid);
        known[pid] = std::move(process);
    };
    for (auto& process : all) note(std::move(process));
    while (!open.empty() && !blind) {
        auto pid = open.back();
        open.pop_back();
        auto parent = known.contains(pid) ? known[pid].parent : 0;
        if (parent == 0 || pid == root || known.contains(parent) || ++tries[pid] > tries_max) continue;
        if (process_info found;
            read_process(proc, parent, found, crowds, blind) || read_process(proc, pid, found, crowds, blind)) {
            note(std::move(found));
            continue;
        }
        known.erase(pid);
        for (auto [child, end] = children.equal_range(pid); child != end; ++child) open.push_back(child->second);
    }
    return known;
}

// Our children that have ended and are not collected yet.
std::set<pid_t> ended_children(const std::string& proc) {
    std::set<pid_t> found;
    auto has_one = [](idtype_t kind, pid_t pid) {
        siginfo_t info{};
        return ::waitid(kind, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
    };
    if (!has_one(P_ALL, 0)) return found;
    for (pid_t pid : numbers_in(proc).value_or(std::vector<pid_t>{}))
        if (has_one(P_PID, pid)) found.insert(pid);
    return found;
}

// The user of a service can give processes the marks of another package. In the control group of a package only its own
// marks count. `group` is "GUARD-PACKAGE", and either name may hold a hyphen.
void drop_foreign_marks(std::string_view group, process_info& process) {
    bool mark_fits = false;
    bool its_brand_fits = false;
    for (auto at = group.find('-'); at != std::string_view::npos; at = group.find('-', at + 1)) {
        auto own = package_mark(group.substr(0, at), group.substr(at + 1));
        mark_fits = mark_fits || process.mark.starts_with(own);
        its_brand_fits = its_brand_fits || brand_fits(process.brand, brand_of(own));
    }
    if (!mark_fits) process.mark.clear();
    if (!its_brand_fits) process.brand = 0;
}

// A user can leave that group with su or systemd-run. Then the seal decides.
void drop_foreign_marks(const brand_limits& limits, process_info& process) {
    if (!limits.allow(brand_of(process.mark))) process.mark.clear();
    if (!limits.allow(process.brand)) process.brand = 0;
}

// A service has no calls. The marks of plugin hosts are GUARD/PACKAGE/RESOURCE/NUMBER and GUARD//NUMBER.
bool may_have_calls(const std::string& mark) {
    return std::count(mark.begin(), mark.end(), '/') >= 3 || mark.contains("//");
}

// The control group and the limits of a process. They decide whether its marks count.
struct origin {
    bool unknown = false;  // the group or the limits could not be read, because the process has gone
    bool below_user = false;
    std::string package_group;  // "GUARD-PACKAGE", or empty
    brand_limits limits{""};
};

origin origin_of(std::string_view group, const std::string& own, std::string_view limits) {
    auto of_packages = own + (own.ends_with('/') ? "mainstay-" : "/mainstay-");
    origin out;
    out.unknown = (group.empty() && !own.empty()) || limits.empty();
    out.limits = brand_limits(limits);
    out.below_user = !group.starts_with(of_packages) && group.contains("/user@");
    // Only root makes groups further down, and nobody lists their members.
    if (group.starts_with(of_packages) && group.find('/', of_packages.size()) == std::string_view::npos)
        out.package_group = group.substr(of_packages.size());
    return out;
}

// A failed read must never give a process more trust than a successful one: any user can make it fail.
void keep_marks_that_fit(const origin& where, bool gives_seals, process_info& process) {
    process.below_user = where.below_user;
    if (where.unknown || !where.package_group.empty())
        drop_foreign_marks(where.package_group, process);
    else if (gives_seals)
        drop_foreign_marks(where.limits, process);
    if (!may_have_calls(process.mark)) process.call.clear();
    // Another mark is another one's, whatever brand it has inherited.
    if (!process.mark.empty()) process.brand = 0;
}

}  // namespace

bool parse_status(std::string_view text, process_info& out) {
    auto number = [](std::string_view value) {
        pid_t found = 0;
        std::from_chars(value.data(), value.data() + value.size(), found);
        return found;
    };
    while (!text.empty()) {
        auto line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        auto colon = line.find(":\t");
        if (colon == std::string_view::npos) continue;
        auto name = line.substr(0, colon);
        auto value = line.substr(colon + 2);
        if (name == "Name") out.name = value;
        if (name == "State") out.first_thread_ended = value.starts_with('Z') || value.starts_with('X');
        if (name == "Threads") out.has_threads = number(value) > 1;
        if (name == "Pid") out.pid = number(value);
        if (name == "PPid") out.parent = number(value);
        if (name == "Uid") std::from_chars(value.data(), value.data() + value.size(), out.user);
        // The first number is the one in our own process namespace.
        if (name == "NSpgid") out.group = number(value);
        if (name == "NSpid") out.in_container = value.contains('\t');
        if (name == "NSsid") out.session = number(value);
    }
    out.zombie = out.first_thread_ended && !out.has_threads;
    return out.pid != 0;
}

void collect_threads(pid_t child) {
    for (auto thread : numbers_in(path_of("/proc", child, "task")).value_or(std::vector<pid_t>{}))
        if (thread != child) ::waitpid(thread, nullptr, WNOHANG | __WALL);
}

bool has_ended(pid_t pid) {
    process_info info;
    bool blind = false;
    return read_process("/proc", pid, info, strangers_of("/proc", ::getpid()), blind) && info.zombie;
}

std::uint64_t start_of(pid_t pid) {
    constexpr std::size_t line_max = 4096;
    return parse_start(timely_reader().read({path_of("/proc", pid, "stat")}, line_max).front().text);
}

pid_t newest_pid() {
    bool blind = false;
    // Not /proc/loadavg: in a container that may show the pids of the host.
    const auto line = read_short("/proc/sys/kernel/ns_last_pid", blind);
    pid_t pid = 0;
    std::from_chars(line.data(), line.data() + line.size(), pid);
    return pid;
}

bool is_our_descendant(pid_t pid) {
    constexpr std::size_t text_max = 4096;
    constexpr int depth_max = 64;
    for (int depth = 0; pid > 1 && depth < depth_max; ++depth) {
        process_info info;
        if (!parse_status(timely_reader().read({path_of("/proc", pid, "status")}, text_max).front().text, info)) break;
        if (info.parent == ::getpid()) return true;
        pid = info.parent;
    }
    return false;
}

std::uint64_t parse_start(std::string_view line) {
    // The command in parentheses may hold anything, parentheses and blanks included. Start time is field 22, the
    // one after it is field 3.
    auto close = line.rfind(')');
    if (close == std::string_view::npos) return 0;
    line.remove_prefix(close);
    for (int field = 2; field < 22; ++field) line.remove_prefix(std::min(line.find(' ') + 1, line.size()));
    std::uint64_t start = 0;
    std::from_chars(line.data(), line.data() + line.size(), start);
    return start;
}

std::optional<std::vector<process_info>> process_table::look_at_states() const {
    auto pids = numbers_in(proc_);
    bool blind = !pids;
    auto all = read_processes(proc_, pids.value_or(std::vector<pid_t>{}), strangers_of(proc_, root_), blind);
    return blind ? std::nullopt : std::optional(std::move(all));
}

bool process_table::is_of_a_stranger(pid_t pid, std::string_view group, std::string_view own_group, bool& blind) const {
    auto login_of = [&](pid_t of) { return read_short(path_of(proc_, of, "loginuid"), blind); };
    if (is_of_somebody_else(group, own_group, login_of(pid) != login_of(root_))) return true;
    const auto session = group == own_group ? "" : session_of(group);
    if (session.empty()) return false;
    const auto record = read_short(sessions_ + '/' + session, blind);
    return record.empty() ? is_given_up(sessions_, session) : is_su_to_oneself(record);
}

// A process whose parent is not among `all` lost it while we looked, or came since: both are looked at once more. If
// its parent stays unknown, it counts as ours, because one that is overlooked may run twice. But any user can bring
// that about, so it does not count if its control group is somebody else's.
std::vector<process_info*> process_table::ours(std::vector<process_info>& all, bool& blind) const {
    auto known = with_parents(proc_, root_, std::move(all), blind);
    if (blind) return {};
    all.clear();
    for (auto& [pid, process] : known) all.push_back(std::move(process));
    std::set<pid_t> own{root_};
    auto read = [&](pid_t pid, const char* file) { return read_short(path_of(proc_, pid, file), blind); };
    auto may_be_ours = [&](pid_t pid) {
        return !is_of_a_stranger(pid, unified_group(read(pid, "cgroup")), unified_group(read(root_, "cgroup")), blind);
    };
    for (const auto& process : all)
        if (process.parent != 0 && !known.contains(process.parent) && may_be_ours(process.pid)) own.insert(process.pid);
    add_descendants(all, own);
    std::vector<process_info*> out;
    for (auto& process : all)
        if (own.count(process.pid) != 0) out.push_back(&process);
    return out;
}

// A look takes time. A worker can start its successor after /proc was listed, and exit before it is read. Then the look
// shows neither. But the first of them was our child, and stays a zombie until we collect it. It keeps its brand. If it
// counts as living, its package is looked at again.
void process_table::keep_ended_alive(std::vector<process_info>& all, const std::set<pid_t>& ended_before) {
    std::set<pid_t> zombies;
    for (auto& process : all) {
        if (!process.zombie || process.parent != root_) continue;
        zombies.insert(process.pid);
        // waitid does not report a zombie that a tracer holds, so the last look counts too.
        process.zombie = ended_before.contains(process.pid) || zombies_.contains(process.pid);
    }
    zombies_ = std::move(zombies);
}

std::optional<std::vector<process_info>> process_table::look() {
    auto ended_before = ended_children(proc_);
    auto all = look_at_states();
    if (!all) return std::nullopt;
    bool blind = false;
    auto own = ours(*all, blind);
    if (blind) return std::nullopt;
    keep_ended_alive(*all, ended_before);
    auto read = [&](pid_t pid, const char* file) { return read_short(path_of(proc_, pid, file), blind); };
    const std::string own_group(unified_group(read(root_, "cgroup")));
    std::map<pid_t, origin> origins;
    // The group is read before the marks. A process that ends in between then loses its marks, and not its group.
    for (auto* process : own) {
        const auto groups = read(process->pid, "cgroup");
        const auto limits = process->zombie ? "" : read(process->pid, "limits");
        const auto& found = origins[process->pid] = origin_of(unified_group(groups), own_group, limits);
        process->in_package_group = !found.package_group.empty();
        process->brand = found.limits.brand();
    }
    for (auto& process : *all) {
        if (!took_over_ || origins.contains(process.pid) || process.zombie || process.parent == kernel_threads)
            continue;
        const auto limits = read(process.pid, "limits");
        if (brand_limits(limits).brand() == 0) continue;
        const std::string group(unified_group(read(process.pid, "cgroup")));
        // A package may have moved a process there. In a container, a stranger can be root.
        const bool may_be_moved = (is_filled_by_root(group) || is_scope_of_a_user(group)) && !process.in_container &&
                                  read(process.pid, "loginuid") == read(root_, "loginuid");
        if (!may_be_moved && is_of_a_stranger(process.pid, group, own_group, blind)) continue;
        origins[process.pid] = origin_of(group, own_group, limits);
        process.brand = origins[process.pid].limits.brand();
    }
    const bool gives_seals = !origins[root_].limits.has_seal();  // see take_brand
    if (blind || !environments_.read(proc_, own)) return std::nullopt;
    for (auto& process : *all)
        if (auto found = origins.find(process.pid); found != origins.end())
            keep_marks_that_fit(found->second, gives_seals, process);
    return all;
}

bool signal_process(const process_info& process, int signal) {
    unique_fd handle(static_cast<int>(::syscall(SYS_pidfd_open, process.pid, 0)));
    if (!handle || ::getsid(process.pid) != process.session) return false;
    auto send = [&handle](int number) {
        return ::syscall(SYS_pidfd_send_signal, handle.get(), number, nullptr, 0) == 0;
    };
    if (!send(signal)) return false;
    if (signal == SIGTERM) send(SIGCONT);  // a stopped process could not obey, and would be killed in the end
    return true;
}

}  // namespace mainstay::guard
