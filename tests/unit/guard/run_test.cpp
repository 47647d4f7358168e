// Processes under the real guard.
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "guard/as_user.hpp"
#include "guard/log_file.hpp"
#include "guard/process.hpp"
#include "real_guard.hpp"

using namespace mainstay;
using namespace mainstay::guard;
using namespace mainstay::guard::testing;

TEST_CASE("a process runs with its environment and directory, and its end is told") {
    real_guard g;
    CHECK(g.connect().living.empty());
    start_process base{.package = "web"};
    base.environment = {{"SG_PACKAGE", "web"}};
    base.directory = "/usr";
    auto request = g.run("echo $SG_PACKAGE $PWD ${HOME-none} ${MAINSTAY_PROCESS#*/}; ls /proc/self/fd; exit 3", base);
    auto end = g.expect<exited>();
    CHECK(end.request == request);
    CHECK(end.exit_code == 3);
    CHECK(end.signal == 0);
    CHECK_FALSE(end.timed_out);
    // 3 is the directory ls reads: nothing of the guard's is open in it.
    CHECK(end.tail == "web /usr none web/1\n0\n1\n2\n3\n");
    std::ifstream log(g.path("test.log"));
    std::string line;
    std::getline(log, line);  // the first line is ours
    std::getline(log, line);
    CHECK(line == "web /usr none web/1");
}

TEST_CASE("a signal is told as a signal") {
    real_guard g;
    g.connect();
    g.run("kill -USR1 $$");
    CHECK(g.expect<exited>().signal == SIGUSR1);
}

TEST_CASE("a signal for a reload reaches the server, and does not end the shell above it") {
    real_guard g;
    g.connect();
    const std::string name = GENERATE("HUP", "USR1", "USR2");
    // A shell can't trap a signal that it has inherited as ignored.
    start_process service{.request = request_id{70}, .label = "service:s"};
    service.argv = {"/bin/sh", "-c",
                    "cd / && sh -c 'trap \"echo reloads\" " + name + "; kill -" + name + " $PPID $$; exit 7'"};
    if (GENERATE(false, true)) service.argv = command_as_user("nobody", service.argv);
    g.send(service);
    g.expect<started>();
    const auto end = g.expect<exited>();
    CHECK(end.exit_code == 7);
    CHECK(end.tail == "reloads\n");
}

TEST_CASE("the end of a server is told although a pause has stopped its runuser") {
    real_guard g;
    g.connect();
    // The helper waits until runuser has stopped itself, and ends the server then.
    g.run(R"x(exec /sbin/runuser -u root -- sh -c '(until grep -q "^State:.T" /proc/$PPID/status; do :; done;)x"
          R"x( kill -KILL $$) & kill -STOP $$')x",
          {.package = "web"});
    CHECK(g.expect<exited>().exit_code == 128 + SIGKILL);
}

TEST_CASE("a script that is being written starts when that is over") {
    real_guard g;
    g.connect();
    const auto script = g.path("script");
    std::ofstream writer(script);
    std::filesystem::permissions(script, std::filesystem::perms::owner_all);
    const unique_fd looks(::inotify_init1(IN_CLOEXEC));
    REQUIRE(::inotify_add_watch(looks.get(), script.c_str(), IN_CLOSE_NOWRITE) >= 0);
    start_process busy{.request = request_id{77}, .label = "halt_script"};
    busy.argv = {script};
    g.send(busy);
    // The guard has looked at the script while it was empty.
    pollfd looked{looks.get(), POLLIN, 0};
    REQUIRE(::poll(&looked, 1, 60'000) == 1);
    writer << "#!/bin/sh\nexit 7\n";
    writer.close();
    g.expect<started>();
    CHECK(g.expect<exited>().exit_code == 7);
}

TEST_CASE("what cannot be started is said, with the reason") {
    real_guard g;
    g.connect();
    start_process missing{.request = request_id{77}, .label = "run_script"};
    missing.argv = {"/no/such/script", "start"};
    g.send(missing);
    auto failed = g.expect<start_failed>();
    CHECK(failed.request == request_id{77});
    CHECK(failed.reason == "/no/such/script: No such file or directory");
    missing.argv = {"/etc/passwd"};
    g.send(missing);
    CHECK(g.expect<start_failed>().reason == "/etc/passwd: Permission denied");
    missing.argv = {"/bin/true"};
    missing.directory = "/no/such";
    g.send(missing);
    CHECK(g.expect<start_failed>().reason.find("No such file") != std::string::npos);
    missing.argv = {};
    g.send(missing);
    CHECK(g.expect<start_failed>().reason == "no command was given");
}

TEST_CASE("a script that never ends is ended at its timeout, with everything it started") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    start_process base;
    base.timeout = duration{300'000};
    base.grace = duration{100'000};
    // One child ignores SIGTERM, one leaves session and parent, one leaves even its environment.
    g.run(
        "trap '' TERM\n"
        "(setsid sh -c 'trap \"\" TERM; echo $$ > " +
            pids.path() +
            "; while :; do sleep 1000; done' &)\n"
            "setsid env -i sh -c 'echo $$ > " +
            pids.path() +
            "; while :; do sleep 1000; done' &\n"
            "while :; do sleep 1000; done",
        base);
    auto first = static_cast<pid_t>(std::stol(pids.read_line()));
    auto second = static_cast<pid_t>(std::stol(pids.read_line()));
    auto end = g.expect<exited>();
    CHECK(end.timed_out);
    CHECK(end.signal == SIGKILL);
    CHECK_FALSE(is_alive(first));
    CHECK_FALSE(is_alive(second));
}

TEST_CASE("SIGTERM first, and what obeys is not killed") {
    real_guard g;
    g.connect();
    line_pipe ready(g.path("ready"));
    auto request = g.run("trap 'exit 5' TERM; echo up > " + ready.path() + "; while :; do sleep 0.1; done");
    CHECK(ready.read_line() == "up");
    g.send(kill_process{request, duration{60'000'000}});
    CHECK(g.expect<exited>().exit_code == 5);
    // Of a process that is gone, nothing comes.
    g.send(kill_process{request, duration{0}});
    g.run("true");
    CHECK(g.expect<exited>().exit_code == 0);
}

TEST_CASE("a process that is stopped can obey SIGTERM too") {
    real_guard g;
    g.connect();
    line_pipe ready(g.path("ready"));
    auto request =
        g.run("trap 'exit 5' TERM; tail -f /dev/null & (kill -STOP $$; echo stopped > " + ready.path() + ") & wait");
    CHECK(ready.read_line() == "stopped");
    g.send(kill_process{request, duration{20'000'000}});
    CHECK(g.expect<exited>().exit_code == 5);
}

TEST_CASE("100 MB of output fill no disk and stop nobody") {
    real_guard g;
    g.connect();
    auto request = g.run("head -c 100000000 /dev/zero | tr '\\0' x; echo; echo the end");
    auto end = g.expect<exited>();
    CHECK(end.request == request);
    CHECK(end.exit_code == 0);
    CHECK(end.tail == "the end\n");
    auto size = std::filesystem::file_size(g.path("test.log")) + std::filesystem::file_size(g.path("test.log.1"));
    CHECK(size <= 2 * log_file::bytes_max_default);
}

TEST_CASE("a script may leave a server behind, a service may not") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    line_pipe up(g.path("up"));
    auto server = "setsid sh -c 'echo $$ > " + pids.path() + "; echo up > " + up.path() +
                  "; exec sleep 1000' & read x < " + up.path() + "; exit 0";
    start_process script{.label = "run_script"};
    g.run(server, script);
    auto left = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    CHECK(is_alive(left));
    ::kill(left, SIGKILL);

    start_process service{.label = "service:probe"};
    service.ends_whole = true;
    g.run(server, service);
    auto gone = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    CHECK_FALSE(is_alive(gone));
}

// As PostgreSQL's backends are: sessions of their own, and nothing left in their environment.
TEST_CASE(
    "a service is over when all that it started is gone and collected, also what shows no mark and has no parent") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    line_pipe up(g.path("up"));
    start_process service{.label = "service:db", .package = "db"};
    service.ends_whole = true;
    g.run("(setsid env -i sh -c 'echo $$ > " + pids.path() + "; echo up > " + up.path() +
              "; exec sleep 1000' > /dev/null 2>&1 &); read x < " + up.path() + "; exit 0",
          service);
    auto backend = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    // Not even a zombie is left, which a server that starts again would take for a living one.
    CHECK(::kill(backend, 0) != 0);
}

namespace {

// A plugin host in the middle of its second call: `server` is what the first has left behind, `script`
// is under way, `helper` belongs to it although it has left its session and its parent.
struct busy_host {
    pid_t server = 0;
    pid_t script = 0;
    pid_t helper = 0;
    unique_fd socket;

    busy_host(real_guard& g, request_id request) {
        line_pipe pids(g.path("pids"));
        start_process host{.request = request, .label = "plugin:strip"};
        auto tell = " & echo $! > " + pids.path();
        host.argv = {"/bin/sh", "-c",
                     "MAINSTAY_CALL=1 sh -c 'setsid sleep 1000" + tell +
                         "'; MAINSTAY_CALL=2 sh -c '(setsid sleep 1000" + tell + "); sleep 1000" + tell +
                         "; wait' & exec cat <&3 >&3"};
        host.wants_socket = true;
        g.send(host);
        g.expect<started>(&socket);
        server = static_cast<pid_t>(std::stol(pids.read_line()));
        helper = static_cast<pid_t>(std::stol(pids.read_line()));
        script = static_cast<pid_t>(std::stol(pids.read_line()));
    }
};

}  // namespace

TEST_CASE("a plugin host gets a socket, and ends with its call under way, without the servers of earlier ones") {
    real_guard g;
    g.connect();
    busy_host host(g, request_id{50});
    REQUIRE(host.socket);
    REQUIRE(::write(host.socket.get(), "ping", 4) == 4);
    char buffer[16] = {};
    REQUIRE(::read(host.socket.get(), buffer, sizeof buffer) == 4);
    CHECK(std::string(buffer) == "ping");
    g.send(kill_process{request_id{50}, duration{0}, false});
    CHECK(g.expect<exited>().request == request_id{50});
    CHECK_FALSE(is_alive(host.script));
    CHECK_FALSE(is_alive(host.helper));
    CHECK(is_alive(host.server));
    ::kill(host.server, SIGKILL);
}

TEST_CASE("when a plugin host has died by itself, what its call has started is ended by the call's number") {
    real_guard g;
    g.connect();
    busy_host host(g, request_id{60});
    host.socket.reset();
    CHECK(g.expect<exited>().request == request_id{60});
    CHECK(is_alive(host.script));
    g.send(end_call{request_id{2}});
    CHECK(g.expect<call_ended>().call == request_id{2});
    CHECK_FALSE(is_alive(host.script));
    CHECK_FALSE(is_alive(host.helper));
    CHECK(is_alive(host.server));
    ::kill(host.server, SIGKILL);
    g.send(end_call{request_id{3}});  // of a call that started nothing
    CHECK(g.expect<call_ended>().call == request_id{3});
}

TEST_CASE("what there is no room for just now begins when there is") {
    auto group = std::filesystem::path("/sys/fs/cgroup/pids/mainstay-test-" + std::to_string(::getpid()));
    std::error_code wrong;
    if (!std::filesystem::create_directory(group, wrong)) {
        WARN("no control group for a number of processes: not tested here");
        return;
    }
    {
        real_guard g;
        g.connect();
        std::ofstream(group / "cgroup.procs") << g.pid();
        std::ofstream(group / "pids.max") << 1;
        g.send(start_process{.request = request_id{5}, .label = "halt_script", .argv = {"/bin/true"}});
        g.send(arm_watchdog{});
        g.expect<watchdog_is>();  // the guard has read both
        std::ofstream(group / "pids.max") << "max";
        CHECK(g.expect<started>().request == request_id{5});
        CHECK(g.expect<exited>().exit_code == 0);
    }
    std::filesystem::remove(group, wrong);
}

TEST_CASE("whoever is told to end just after it has begun hears of it") {
    real_guard g;
    g.connect();
    start_process service{.package = "web"};
    constexpr duration grace{3'600'000'000};  // who misses the signal lives for ever
    for (int i = 0; i < 30; ++i) {
        auto request = g.run("/bin/sleep 1000", service);
        g.send(kill_process{request, grace, true});
        auto end = g.expect<exited>();
        CAPTURE(i);
        REQUIRE(end.signal == SIGTERM);
    }
}

TEST_CASE("a server behind a shell may start a program to save its data") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    // pace: the save has to outlast some looks of the guard
    std::ofstream(g.path("server")) << "trap 'sleep 1; echo $? >" << g.path("saved") << "; exit' TERM\n"
                                    << "echo ready >" << g.path("told") << "\nwhile :; do sleep 1000 & wait; done\n";
    const auto request =
        g.run("/bin/sh " + g.path("server") + " >/dev/null; true", {.package = "web", .ends_whole = true});
    (void)told.read_line();
    g.send(kill_process{request, duration{60'000'000}, true});
    g.expect<exited>();
    std::string code;
    std::ifstream(g.path("saved")) >> code;
    CHECK(code == "0");
}

TEST_CASE("a server that outlasts its time is told as killed, although its shell has ended at once") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    const auto request = g.run("(trap '' TERM; echo ready >" + g.path("told") + "; exec sleep 1000); true",
                               {.package = "web", .ends_whole = true});
    (void)told.read_line();
    g.send(kill_process{request, duration{200'000}, true});
    CHECK(g.expect<exited>().signal == SIGKILL);
}

TEST_CASE("a process that holds the lock of its output does not hold up the guard") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    auto holder = g.run("exec perl -MSocket -e 'alarm 100; socketpair(A, B, AF_UNIX, SOCK_STREAM, 0); open(T, q(>" +
                            told.path() + ")); syswrite(T, qq(now\\n)); syswrite(STDOUT, q(x)); syscall(" +
                            std::to_string(SYS_splice) + ", fileno(A), 0, 1, 0, 10, 0)'",
                        {.package = "web"});
    (void)told.read_line();
    for (int i = 0; i < 20; ++i) {
        g.run("echo other", {.package = "db"});
        REQUIRE(g.expect<exited>().tail == "other\n");
    }
    g.send(kill_process{holder});
    CHECK(g.expect<exited>().request == holder);
}

TEST_CASE("the end of a service is told although it has made the guard the tracer of one of its threads") {
    real_guard g;
    g.connect();
    g.run("exec perl -Mthreads -e 'threads->create(sub { syscall(" + std::to_string(SYS_ptrace) +
              ", 0, 0, 0, 0) })->join; exit 7'",
          {.package = "web"});
    CHECK(g.expect<exited>().exit_code == 7);
}

TEST_CASE("a service ends although a debugger keeps its dead threads") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    auto service = g.run("exec perl -Mthreads -e 'alarm 100; open(T, q(>" + told.path() +
                             ")); threads->create(sub { syswrite(T, qq($$\\n) . syscall(" + std::to_string(SYS_gettid) +
                             ") . qq(\\n)); sleep 100 })->join'",
                         {.package = "web"});
    auto first = static_cast<pid_t>(std::stol(told.read_line()));
    auto second = static_cast<pid_t>(std::stol(told.read_line()));
    auto traced = GENERATE(true, false) ? first : second;
    REQUIRE(::ptrace(PTRACE_SEIZE, traced, nullptr, nullptr) == 0);
    g.send(kill_process{service});
    CHECK(g.expect<exited>().tail == "nobody saw how it ended: a debugger keeps its exit code\n");
    ::waitpid(traced, nullptr, __WALL);
}

TEST_CASE("a journal that takes nothing does not hold up the guard") {
    int ends[2] = {-1, -1};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
    const unique_fd stream(ends[0]);
    unique_fd journal(ends[1]);
    while (::send(stream.get(), "x", 1, MSG_DONTWAIT) == 1) {
    }
    real_guard g({}, stream.get());
    g.connect();
    g.run("exit 3");
    CHECK(g.expect<exited>().exit_code == 3);
}

TEST_CASE("a service that survives SIGKILL is told as timed out after a minute") {
    real_guard g;
    lookout looks(process_table(), limit);
    REQUIRE(looks.start());
    start_process what{.package = "web", .argv = {"/bin/sleep", "100"}, .ends_whole = true};
    auto child = launch({.argv = what.argv});
    REQUIRE(child);
    auto pid = child->pid;
    pollfd exec{child->exec_error.get(), POLLIN, 0};
    REQUIRE(::poll(&exec, 1, 60'000) == 1);
    process service(what, std::move(*child), "mark", std::make_shared<log_file>(g.path("log")), looks, 0);
    REQUIRE(service.step(0) == process::news::started);
    REQUIRE(::ptrace(PTRACE_SEIZE, pid, nullptr, PTRACE_O_TRACEEXIT) == 0);
    service.kill_now(0);
    int status = 0;
    REQUIRE(::waitpid(pid, &status, __WALL) == pid);
    REQUIRE(WIFSTOPPED(status));
    for (std::int64_t second : {1, 30, 60, 61, 62, 63}) CHECK(service.step(second * second_us) == process::news::none);
    CHECK(service.step(64 * second_us) == process::news::exited);
    CHECK(service.result().timed_out);
    ::ptrace(PTRACE_CONT, pid, nullptr, nullptr);
    ::waitpid(pid, nullptr, __WALL);
}

TEST_CASE("a call can't have the server of another plugin host killed by claiming its number") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    g.run("MAINSTAY_CALL=2 setsid sleep 1000 & echo $! > " + told.path(), {.package = "db"});
    auto victim = static_cast<pid_t>(std::stol(told.read_line()));
    (void)g.expect<exited>();
    busy_host host(g, request_id{50});
    g.send(kill_process{request_id{50}, duration{0}, false});
    CHECK(g.expect<exited>().request == request_id{50});
    CHECK(is_alive(victim));
    ::kill(victim, SIGKILL);
    ::kill(host.server, SIGKILL);
}

TEST_CASE("many validations that leave their output locked neither stop the guard nor use up its files") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    const start_process validation{.label = "validate:web"};
    const auto splice = std::to_string(SYS_splice);
    const auto command =
        "exec perl -e 'alarm 200; exit wait if fork; alarm 200; socketpair(A, B, 1, 1, 0); $SIG{USR1} = sub { "
        "syswrite(STDOUT, q(x)); syscall(" +
        splice + ", fileno(A), 0, 1, 0, 1, 0) }; open(T, q(>" + told.path() +
        ")); syswrite(T, getppid() . qq(\\n$$\\n)); sleep 1 while 1'";
    std::vector<pid_t> scripts;
    std::vector<pid_t> holders;
    for (int i = 0; i < 150; ++i) {
        g.run(command, validation);
        scripts.push_back(std::stoi(told.read_line()));
        holders.push_back(std::stoi(told.read_line()));
    }
    ::kill(g.pid(), SIGSTOP);
    ::waitpid(g.pid(), nullptr, WUNTRACED);
    for (auto holder : holders) ::kill(holder, SIGUSR1);
    for (auto holder : holders)
        for (std::string call; call != splice && std::ifstream("/proc/" + std::to_string(holder) + "/syscall") >> call;)
            ::sched_yield();
    ::kill(g.pid(), SIGCONT);
    for (auto script : scripts) ::kill(script, SIGKILL);
    for (std::size_t i = 0; i < scripts.size(); ++i) (void)g.expect<exited>();
    g.run("echo more", validation);
    CHECK(g.expect<exited>().tail.empty());
    g.run("echo other", {.package = "db"});
    CHECK(g.expect<exited>().tail == "other\n");
    for (auto holder : holders) ::kill(holder, SIGKILL);
}

// Whoever closes it last would wait for its lock. That can be the reader of another package's output.
TEST_CASE("the guard closes no output that still has a writer, and gives no more of them to that package") {
    real_guard g;
    g.connect();
    std::vector<pid_t> holders;
    line_pipe told(g.path("told"));
    const start_process validation{.label = "validate:web"};
    for (int i = 0; i < 130; ++i) {
        g.run("sleep 200 & echo $! >" + told.path(), validation);
        holders.push_back(std::stoi(told.read_line()));
        (void)g.expect<exited>();
    }
    auto output_of = [](pid_t pid) { return std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/fd/1"); };
    CHECK(output_of(holders[127]).string().starts_with("pipe:"));
    CHECK(output_of(holders[128]) == "/dev/null");
    for (auto holder : holders) ::kill(holder, SIGKILL);
}

TEST_CASE("the answer of a check counts although a process with its mark survives SIGKILL") {
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    line_pipe go(g.path("go"));
    g.run("sleep 1000 & echo $! > " + pids.path() + "; read word < " + go.path(),
          {.label = "check:web", .package = "web", .ends_whole = true});
    auto held = static_cast<pid_t>(std::stol(pids.read_line()));
    REQUIRE(::ptrace(PTRACE_SEIZE, held, nullptr, PTRACE_O_TRACEEXIT) == 0);
    std::ofstream(go.path()) << "go" << '\n';
    const auto end = g.expect<exited>();
    CHECK(end.exit_code == 0);
    CHECK_FALSE(end.timed_out);
    ::ptrace(PTRACE_DETACH, held, nullptr, nullptr);
}

TEST_CASE("a plugin host that a signal has stopped goes on") {
    real_guard g;
    g.connect();
    g.run("kill -STOP $$; echo on", {.label = "plugin:strip"});
    CHECK(g.expect<exited>().tail == "on\n");
}
