// A package that is said to be down, under the real guard and by itself.
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "guard/brand.hpp"
#include "guard/clearing.hpp"
#include "guard/package_groups.hpp"
#include "real_guard.hpp"

using namespace mainstay;
using namespace mainstay::guard;
using namespace mainstay::guard::testing;

namespace {

constexpr std::int64_t second = 1'000'000;
constexpr pid_t nobody = 1 << 29;  // above what the kernel gives away: no signal reaches anybody

std::string whole(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("a package of which nothing is left is cleared at once") {
    real_guard g;
    g.connect();
    g.send(clear_package{request_id{70}, "web"});
    auto told = g.expect<package_cleared>();
    CHECK(told.request == request_id{70});
    CHECK(told.ended.empty());
    CHECK(told.living.empty());
}

TEST_CASE("what a package's script has left is ended, another package's is not") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    start_process web{.label = "run_script", .package = "web"};
    g.run(leaves_server(pids), web);
    auto left = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    start_process other{.label = "run_script", .package = "web2"};
    g.run(leaves_server(pids), other);
    auto others = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);

    g.send(clear_package{request_id{70}, "web"});
    auto told = g.expect<package_cleared>();
    CHECK(told.ended == std::vector<std::string>{std::to_string(left) + " sleep"});
    CHECK(told.living.empty());
    CHECK_FALSE(is_alive(left));
    CHECK(is_alive(others));
    ::kill(others, SIGKILL);
}

TEST_CASE("when the servers are killed, a halt script that waits for one goes on") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run(leaves_server(pids), {.label = "run_script", .package = "web"});
    const auto server = pids.read_line();
    CHECK(g.expect<exited>().exit_code == 0);
    const auto waits = "(echo >" + g.path("pids") + "; while kill -0 " + server + "; do sleep 0.05; done)";
    g.run(waits + " && echo saw its end", {.label = "halt_script", .package = "web"});
    pids.read_line();
    g.send(kill_servers{"web"});
    const auto halt = g.expect<exited>();
    CHECK(halt.exit_code == 0);
    CHECK(halt.tail.ends_with("saw its end\n"));
}

TEST_CASE("a stranger's process with the package's mark and brand is none of the package's") {
    real_guard g;
    g.connect();
    start_process web{.label = "run_script", .package = "web"};
    g.run("echo $MAINSTAY_PROCESS", web);
    auto mark = g.expect<exited>().tail;
    mark.pop_back();
    auto variable = "MAINSTAY_PROCESS=" + mark;
    auto stranger = ::fork();
    if (stranger == 0) {
        take_brand(brand_of(mark));
        ::putenv(variable.data());
        ::execlp("sleep", "sleep", "1000", nullptr);
        ::_exit(127);
    }
    while (whole("/proc/" + std::to_string(stranger) + "/environ").find(variable) == std::string::npos) ::sched_yield();

    g.send(clear_package{request_id{70}, "web"});
    auto told = g.expect<package_cleared>();
    CHECK(told.ended.empty());
    CHECK(told.living.empty());
    CHECK(is_alive(stranger));
    ::kill(stranger, SIGKILL);
    ::waitpid(stranger, nullptr, 0);
}

TEST_CASE("the end of a check kills no process of a service, whatever their request numbers are") {
    constexpr std::uint64_t first = (std::uint64_t{1} << 32U) + 6;
    auto second = GENERATE_COPY(first + 2066, first + brand_slots);  // the same hash; the same first choice of a slot
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    auto start = [&g](std::uint64_t number, const char* label, const std::string& line) {
        start_process what{.label = label, .package = "web", .ends_whole = true};
        what.request = request_id{number};
        what.argv = {"/bin/sh", "-c", line};
        g.send(what);
        return g.expect<started>().pid;
    };
    auto service = start(first, "service:s", "exec env -i sh -c 'echo $$ >" + pids.path() + "; exec sleep 1000'");
    REQUIRE(std::stol(pids.read_line()) == service);
    start(second, "check:s", "true");
    CHECK(g.expect<exited>().request == request_id{second});
    CHECK(is_alive(service));
}

TEST_CASE("a group finds what hides its mark") {
    std::vector<process_info> all{{.pid = 10, .parent = 1, .name = "hidden"},
                                  {.pid = 11, .parent = 10, .name = "child"},
                                  {.pid = 12, .parent = 1, .name = "strange"}};
    CHECK(marked_members_of(all, "g/web/", {10, 99}).size() == 2);
    CHECK(marked_members_of(all, "g/web/", {}).empty());

    const std::string mounts = "proc /proc proc rw 0 0\ncgroup2 /sys/fs/cgroup cgroup2 rw 0 0\n";
    CHECK(own_group("9:name=systemd:/\n0::/system.slice/mainstay.service\n", mounts) ==
          "/sys/fs/cgroup/system.slice/mainstay.service");
    CHECK(own_group("0::/\n", mounts) == "/sys/fs/cgroup");
    CHECK(own_group("9:name=systemd:/\n", mounts).empty());
    CHECK(own_group("0::/\n", "proc /proc proc rw 0 0\n").empty());
}

TEST_CASE("the end of one package leaves the group that a new process of another is about to join") {
    auto own = own_group(whole("/proc/self/cgroup"), whole("/proc/self/mounts"));
    if (own.empty() || ::access((own + "/cgroup.procs").c_str(), W_OK) != 0) return;  // this machine has no groups
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run("echo $$ > " + pids.path() + "; exec sleep 1000", {.label = "service:s", .package = "web"});
    auto pid = pids.read_line();
    auto group = own_group(whole("/proc/" + pid + "/cgroup"), whole("/proc/self/mounts"));
    REQUIRE(group != own);
    // The process is put back to where it was between its fork and its joining.
    REQUIRE(std::ofstream(own + "/cgroup.procs") << pid << std::flush);
    g.send(clear_package{request_id{70}, "db"});
    g.expect<package_cleared>();
    g.send(clear_package{request_id{71}, "db"});  // the guard tidies after it has answered
    g.expect<package_cleared>();
    CHECK(::access(group.c_str(), F_OK) == 0);
}

TEST_CASE("the answer about very many processes fits into one message") {
    std::vector<process_info> all;
    std::set<pid_t> group;
    for (pid_t pid = nobody; pid < nobody + 6'000; ++pid) {
        all.push_back({.pid = pid, .parent = 1, .name = "worker"});
        group.insert(pid);
    }
    clearing one("g", {request_id{1}, "web"}, 0);
    CHECK_FALSE(one.step(0, all, group, true));
    CHECK(one.result().living.size() == 5'000);
}

TEST_CASE("a server without mark, session and parent of its package is ended") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    start_process web{.label = "run_script", .package = "web"};
    g.run("(setsid env -i /bin/sh -c 'echo $$ > " + pids.path() + "; exec sleep 1000' > /dev/null 2>&1 &)", web);
    auto left = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    g.send(clear_package{request_id{70}, "web"});
    CHECK(g.expect<package_cleared>().ended == std::vector<std::string>{std::to_string(left) + " sleep"});
    CHECK_FALSE(is_alive(left));
}

TEST_CASE("a server that su -l has started is ended, although it has left its control group") {
    if (::geteuid() != 0) {
        WARN("su needs root: not tested here");
        return;
    }
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    // pam_systemd moves the session out of the package's group. That is the same as a machine without groups.
    auto outside = own_group(whole("/proc/self/cgroup"), whole("/proc/self/mounts"));
    auto leaves_group = outside.empty() ? "" : "echo $$ > " + outside + "/cgroup.procs; ";
    // pam_limits sets every limit anew. It may not raise one in a container, so the script lowers this one as well.
    auto sets_limit = "prlimit --pid $$ --locks=1000:1000; ";
    auto server = "setsid -f sh -c 'echo \\$\\$ > " + pids.path() + "; exec sleep 1000' > /dev/null 2>&1";
    g.run(leaves_group + sets_limit + "su -l root -s /bin/sh -c \"" + server + '"',
          {.label = "run_script", .package = "web"});
    auto left = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    g.send(clear_package{request_id{70}, "other"});
    CHECK(g.expect<package_cleared>().ended.empty());
    g.send(clear_package{request_id{71}, "web"});
    CHECK(g.expect<package_cleared>().ended == std::vector<std::string>{std::to_string(left) + " sleep"});
    CHECK_FALSE(is_alive(left));
    if (is_alive(left)) ::kill(left, SIGKILL);
}

TEST_CASE("outside its control group, a process can't pass for another package's") {
    if (::geteuid() != 0) {
        WARN("a seal needs root: not tested here");
        return;
    }
    // One of the two packages has the higher brand, and the other the higher seal.
    const auto liar = GENERATE(
        start_process{.label = "run_script", .package = "web"}, start_process{.label = "run_script", .package = "db"},
        start_process{.label = "validate:web", .package = "web"}, start_process{.label = "plugin:mail"});
    const std::string victim = liar.package == "db" ? "web" : "db";
    const std::string mark = GENERATE("env -i", "env MAINSTAY_PROCESS=${MAINSTAY_PROCESS%%/*}/$victim/1");
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    const auto own = own_group(whole("/proc/self/cgroup"), whole("/proc/self/mounts"));
    auto leave_server = [&](const std::string& before, const start_process& what) {
        g.run((own.empty() ? "" : "echo $$ > " + own + "/cgroup.procs; ") + "victim=" + victim + "; " + before +
                  " setsid -f sh -c 'echo $$ > " + pids.path() + "; exec sleep 1000' > /dev/null 2>&1",
              what);
        auto pid = static_cast<pid_t>(std::stol(pids.read_line()));
        (void)g.expect<exited>();
        return pid;
    };
    const auto real = leave_server(mark, {.label = "run_script", .package = victim});
    const auto forged = leave_server(mark, liar);
    for (auto resource : {RLIMIT_LOCKS, RLIMIT_RTTIME}) {  // a user can lower a limit, but not raise it
        rlimit wanted{};
        rlimit has{};
        REQUIRE(::prlimit(real, resource, nullptr, &wanted) + ::prlimit(forged, resource, nullptr, &has) == 0);
        if (wanted.rlim_max < has.rlim_max) REQUIRE(::prlimit(forged, resource, &wanted, nullptr) == 0);
    }
    g.send(clear_package{request_id{70}, victim});
    (void)g.expect<package_cleared>();
    CHECK_FALSE(is_alive(real));
    CHECK(is_alive(forged));
    if (is_alive(forged)) ::kill(forged, SIGKILL);
}

TEST_CASE("the halt of a package does not end the validation of its script") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run("echo $$ > " + pids.path() + "; exec sleep 1000",
          {.label = "validate:web", .package = "web", .ends_whole = true});
    auto script = static_cast<pid_t>(std::stol(pids.read_line()));
    g.send(clear_package{request_id{70}, "web"});
    CHECK(g.expect<package_cleared>().ended.empty());
    CHECK(is_alive(script));
}

TEST_CASE("a package reads its brand as a limit, and sets its other limits as usual") {
    real_guard g;
    g.connect();
    g.run("ulimit -n 99 && ulimit -n && prlimit --locks --raw --noheadings -o SOFT && echo $MAINSTAY_PROCESS",
          {.label = "run_script", .package = "web"});
    std::istringstream said(g.expect<exited>().tail);
    std::uint64_t files = 0;
    std::uint64_t locks = 0;
    std::string mark;
    REQUIRE(said >> files >> locks >> mark);
    CHECK(files == 99);
    CHECK(locks == brand_of(mark));
}

TEST_CASE("what a plugin has started belongs to its package, its host does not") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    auto host = [&](const std::string& part) {
        start_process base{.label = "plugin:web/" + part, .serves = "web/" + part};
        auto request = g.run(leaves_server(pids) + " exec sleep 1000", base);
        return std::pair{request, static_cast<pid_t>(std::stol(pids.read_line()))};
    };
    auto [nginx_host, nginx] = host("nginx");
    auto [nginx2_host, nginx2] = host("nginx2");
    g.send(clear_package{request_id{70}, "web", "nginx"});
    CHECK(g.expect<package_cleared>().ended == std::vector<std::string>{std::to_string(nginx) + " sleep"});
    CHECK_FALSE(is_alive(nginx));
    CHECK(is_alive(nginx2));
    g.send(clear_package{request_id{71}, "web"});
    CHECK(g.expect<package_cleared>().ended == std::vector<std::string>{std::to_string(nginx2) + " sleep"});
    for (auto request : {nginx_host, nginx2_host}) {
        g.send(kill_process{request, duration{0}, false});
        CHECK(g.expect<exited>().signal == SIGKILL);
    }
}

TEST_CASE("a line of the daemon's goes into the log of a package, with its date") {
    real_guard g;
    g.connect();
    start_process script{.label = "run_script", .package = "web"};
    script.log_file = g.path("web.log");
    g.send(write_log{g.path("web.log"), "starting package web"});
    g.run("cat " + script.log_file, script);
    auto end = g.expect<exited>();
    CHECK(end.tail.find("  starting package web\n") ==
          std::string("# This is a log of Mainstay.\n2026-11-30 07:59:23").size());
}

TEST_CASE("whoever leaves by itself in time is not told to, and not told of") {
    clearing item("g", {request_id{7}, "web"}, 0);
    std::vector<process_info> all{{.pid = nobody, .name = "nginx", .mark = "g/web/3"}};
    CHECK_FALSE(item.step(0, all, {}));
    CHECK_FALSE(item.step(second / 2, all, {}));
    CHECK(item.step(second * 3 / 4, {}, {}));
    CHECK(item.result().ended.empty());
    CHECK(item.result().living.empty());
}

TEST_CASE("what does not end by SIGKILL is named") {
    clearing item("g", {request_id{7}, "web"}, 0);
    std::vector<process_info> all{
        {.pid = nobody, .name = "stuck", .mark = "g/web/3"},
        {.pid = nobody + 1, .parent = nobody, .name = "child"},                    // without a mark
        {.pid = nobody + 2, .parent = nobody, .name = "other", .mark = "g/db/4"},  // another package's
        {.pid = nobody + 3, .zombie = true, .name = "dead", .mark = "g/web/3"},
        {.pid = nobody + 4, .name = "elsewhere", .mark = "h/web/3"},  // another guard's
    };
    bool over = false;
    for (std::int64_t now = 0; now <= 30 * second && !over; now += second / 10) over = item.step(now, all, {});
    CHECK(over);
    CHECK(item.result().ended.empty());
    auto stuck = std::to_string(nobody) + " stuck";
    CHECK(item.result().living == std::vector<std::string>{stuck, std::to_string(nobody + 1) + " child"});
}

TEST_CASE("slow looks leave the time to obey each signal") {
    clearing item("g", {request_id{7}, "web"}, 0);
    const std::vector<process_info> all{{.pid = nobody, .name = "server", .mark = "g/web/3"}};
    CHECK_FALSE(item.step(20 * second, all, {}));
    CHECK_FALSE(item.step(40 * second, all, {}));  // SIGTERM
    CHECK_FALSE(item.kills());
    CHECK_FALSE(item.step(60 * second, all, {}));
    CHECK_FALSE(item.step(80 * second, all, {}));   // SIGKILL
    CHECK_FALSE(item.step(100 * second, all, {}));  // this look began just after it
    CHECK(item.step(120 * second, {}, {}));
    CHECK(item.result().living.empty());
}

TEST_CASE("a long chain of processes is followed, in whatever order their numbers are") {
    constexpr pid_t length = 50'000;
    std::vector<process_info> all;
    for (pid_t pid = nobody; pid < nobody + length; ++pid) all.push_back({.pid = pid, .parent = pid + 1});
    all.back().mark = "g/web/3";
    CHECK(members_of(all, 0, "g/web/3").size() == length);
    CHECK(marked_members_of(all, "g/web/", {}).size() == length);
    CHECK(call_members_of(all, nobody + length, {}).size() == length);
}

TEST_CASE("what loses its mark in dying and does not end is named") {
    clearing work("g", clear_package{request_id{1}, "web"}, 0);
    process_info held{.pid = nobody, .session = nobody, .name = "held", .mark = "g/web/7"};
    REQUIRE_FALSE(work.step(0, {held}, {}));
    held.mark.clear();
    for (std::int64_t now = second; !work.step(now, {held}, {}); now += second) REQUIRE(now < 60 * second);
    CHECK(work.result().living == std::vector<std::string>{std::to_string(nobody) + " held"});
}

TEST_CASE("what ends when it is told to is told of") {
    clearing item("g", {request_id{7}, "web"}, 0);
    std::vector<process_info> all{{.pid = nobody, .name = "nginx", .mark = "g/web/3"}};
    for (std::int64_t now = 0; now <= 2 * second; now += second / 10) CHECK_FALSE(item.step(now, all, {}));
    CHECK(item.step(3 * second, {}, {}));
    CHECK(item.result().ended == std::vector<std::string>{std::to_string(nobody) + " nginx"});
    CHECK(item.result().living.empty());
}

TEST_CASE("a worker that starts its successor and exits does not survive the halt") {
    real_guard g;
    g.connect();
    // The workers share a lock, which is free when the last one has gone. `stop` ends them if the test fails.
    auto worker = g.path("worker");
    auto stop = g.path("stop");
    std::ofstream(worker) << "[ -e " << stop << " ] || [ ! -e $0 ] || sh $0 &\n";
    line_pipe pids(g.path("pids"));
    start_process web{.label = "run_script", .package = "web"};
    // Out of the package's control group, as on a machine that has none.
    g.run(
        "for root in /sys/fs/cgroup /sys/fs/cgroup/unified; do echo $$ > $root/cgroup.procs; done 2> /dev/null; exec "
        "9> " +
            g.path("lock") + "; flock 9; echo $$ > " + pids.path() + "; sh " + worker + " > /dev/null 2>&1",
        web);
    (void)pids.read_line();
    CHECK(g.expect<exited>().exit_code == 0);
    g.send(clear_package{request_id{70}, "web"});
    CHECK(g.expect<package_cleared>().living.empty());
    const unique_fd lock(::open(g.path("lock").c_str(), O_RDONLY | O_CLOEXEC));
    CHECK(::flock(lock.get(), LOCK_EX | LOCK_NB) == 0);
    std::ofstream(stop).flush();
}
