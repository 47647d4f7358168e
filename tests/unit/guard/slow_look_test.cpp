// The real guard while its looks at the processes are slow, as any user can make them.
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <thread>

#include "real_guard.hpp"

using namespace mainstay;
using namespace mainstay::guard;
using namespace mainstay::guard::testing;
using namespace std::chrono_literals;

namespace {

// Call it before the guard starts. No other process must see our mounts.
bool has_own_mounts() {
    bool own = ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
    if (!own) WARN("mounting needs root: not tested here");
    return own;
}

// Each look reads the guard's own limits. This puts a named pipe there, so that a look waits until it is let through.
class look_gate {
public:
    explicit look_gate(const real_guard& g)
        : pipe_(g.path("gate")), file_("/proc/" + std::to_string(g.pid()) + "/limits") {
        REQUIRE(::mkfifo(pipe_.c_str(), 0600) == 0);
        REQUIRE(::mount(pipe_.c_str(), file_.c_str(), nullptr, MS_BIND, nullptr) == 0);
    }
    ~look_gate() {
        opener_ = {};
        const unique_fd lets_through(::open(pipe_.c_str(), O_RDWR | O_CLOEXEC));
        ::umount2(file_.c_str(), MNT_DETACH);
    }
    look_gate(const look_gate&) = delete;
    look_gate& operator=(const look_gate&) = delete;

    // From now on a look takes longer than the guard waits for it.
    void let_through_slowly() {
        opener_ = std::jthread([this](const std::stop_token& stop) {
            while (!stop.stop_requested()) {
                std::this_thread::sleep_for(400ms);  // pace: the slowness that is tested
                const unique_fd writer(::open(pipe_.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
            }
        });
    }

private:
    std::string pipe_;
    std::string file_;
    std::jthread opener_;
};

start_process a_check() { return {.label = "check:db", .package = "db", .ends_whole = true}; }

pid_t pid_from(line_pipe& pids) { return static_cast<pid_t>(std::stol(pids.read_line())); }

}  // namespace

TEST_CASE("the guard has no command line by which a user could hold the lock of its memory") {
    real_guard g;
    g.connect();
    std::ifstream line("/proc/" + std::to_string(g.pid()) + "/cmdline");
    REQUIRE(line);
    CHECK(line.get() == EOF);
}

TEST_CASE("while a look is under way the guard answers and runs checks, and the halt goes on when it comes") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run(leaves_server(pids), {.label = "run_script", .package = "web"});
    auto left = pid_from(pids);
    CHECK(g.expect<exited>().exit_code == 0);
    look_gate gate(g);
    g.send(clear_package{request_id{70}, "web"});
    for (int i = 0; i < 3; ++i) {
        g.run("echo well", a_check());
        CHECK(g.expect<exited>().tail == "well\n");
        g.send(are_you_there{});
        g.expect<here>();
    }
    gate.let_through_slowly();
    auto told = g.expect<package_cleared>();
    CHECK(told.ended == std::vector<std::string>{std::to_string(left) + " sleep"});
    CHECK(told.living.empty());
    CHECK(::kill(left, 0) != 0);  // reaped too
}

TEST_CASE("a check is told of without a look, and what it has left is ended when one comes") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    look_gate gate(g);
    line_pipe more(g.path("more"));
    const auto deaf = " (trap '' TERM; exec sh -c 'echo $$ > " + more.path() + "; exec sleep 1000') &";
    auto check = g.run(leaves_server(pids) + deaf + " exec sleep 1000", a_check());
    auto left = pid_from(pids);
    auto in_group = pid_from(more);
    g.send(kill_process{check, 1h, true});
    CHECK(g.expect<exited>().request == check);
    CHECK(is_dead_soon(in_group));
    CHECK(is_alive(left));
    gate.let_through_slowly();
    CHECK(is_dead_soon(left));
}

TEST_CASE("the end of a script is told only when the server that it has stopped is reaped") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run(leaves_server(pids), {.label = "run_script", .package = "web"});
    auto server = pid_from(pids);
    CHECK(g.expect<exited>().exit_code == 0);
    look_gate gate(g);
    g.run("true", a_check());  // it begins a look
    CHECK(g.expect<exited>().exit_code == 0);
    REQUIRE(::kill(server, SIGKILL) == 0);
    REQUIRE(is_dead_soon(server));
    g.run("true", {.label = "halt_script", .package = "web"});
    gate.let_through_slowly();
    CHECK(g.expect<exited>().exit_code == 0);
    CHECK(::kill(server, 0) != 0);
}

TEST_CASE("a look that does not come does not hold up the reset at the end of the lease") {
    if (!has_own_mounts()) return;
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    g.run("exec sleep 1000", {.label = "service", .package = "web", .ends_whole = true});
    const look_gate gate(g);
    g.send(clear_package{request_id{70}, "db"});
    g.send(set_lease{boot_now() + 200ms, true});
    CHECK(reset.called->read_line() == "the lease ended and nobody renewed it");
}

TEST_CASE("a service gets SIGTERM before SIGKILL, although the look takes longer than its time to end") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe said(g.path("said"));
    auto service =
        g.run("trap 'echo told > " + said.path() + "' TERM; echo > " + said.path() + "; while :; do sleep 1; done",
              {.label = "service", .package = "web", .ends_whole = true});
    (void)said.read_line();
    look_gate gate(g);
    g.send(kill_process{service, 3s, true});
    g.run("sleep 4", a_check());  // its end tells that the 3 s have passed
    CHECK(g.expect<exited>().exit_code == 0);
    gate.let_through_slowly();
    CHECK(said.read_line() == "told");
    CHECK(g.expect<exited>().signal == SIGKILL);
}

TEST_CASE("a plugin host ends with the processes of its call, although the look is late") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    auto host = g.run(leaves_server(pids) + " exec sleep 1000", {.label = "plugin:web/disk", .serves = "web/disk"});
    auto of_call = pid_from(pids);
    look_gate gate(g);
    gate.let_through_slowly();
    g.send(kill_process{host, duration{0}, false});
    CHECK(g.expect<exited>().signal == SIGKILL);
    CHECK_FALSE(is_alive(of_call));
}

TEST_CASE("the servers are killed although the look is slow") {
    if (!has_own_mounts()) return;
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run(leaves_server(pids), {.label = "run_script", .package = "web"});
    const auto server = pid_from(pids);
    CHECK(g.expect<exited>().exit_code == 0);
    look_gate gate(g);
    gate.let_through_slowly();
    g.send(kill_servers{"web"});
    CHECK(is_dead_soon(server));
}
