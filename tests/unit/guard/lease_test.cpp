// What the guard does when the lease ends (D6), with a command in the place of a reset.
#include <sys/stat.h>
#include <sys/wait.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "guard/reset.hpp"
#include "real_guard.hpp"

using namespace mainstay;
using namespace mainstay::guard;
using namespace mainstay::guard::testing;

TEST_CASE("a lease that ends with packages ends the packages and the node") {
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    line_pipe pids(g.path("pids"));
    start_process package{.package = "web"};
    g.run("setsid sh -c 'echo $$ > " + pids.path() + "; exec sleep 1000' & exit 0", package);
    auto left_behind = static_cast<pid_t>(std::stol(pids.read_line()));
    CHECK(g.expect<exited>().exit_code == 0);
    g.run("trap '' TERM; while :; do sleep 1000; done", package);
    bool with_daemon = GENERATE(true, false);
    g.send(set_lease{boot_now() + std::chrono::milliseconds(200), true});
    if (!with_daemon) g.crash_daemon();
    CHECK(reset.called->read_line() == "the lease ended and nobody renewed it");
    CHECK(is_dead_soon(left_behind));
    // It would tell the others that the package failed.
    if (with_daemon) CHECK(g.hangs_up());
    // As long as the node lives, it is tried again.
    CHECK(reset.called->read_line() == "the lease ended and nobody renewed it");
}

TEST_CASE("a renewed lease, or one without packages, ends nothing") {
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    g.send(set_lease{boot_now() + std::chrono::milliseconds(200), true});
    SECTION("renewed") { g.send(set_lease{boot_now() + std::chrono::hours(1), true}); }
    SECTION("no packages") { g.send(set_lease{boot_now() + std::chrono::milliseconds(200), false}); }
    g.run("sleep 0.5");
    CHECK(g.expect<exited>().exit_code == 0);
    CHECK(reset.called->is_empty());
    g.send(set_lease{});
}

TEST_CASE("a renewal of the lease does not wait behind hundreds of starts") {
    constexpr std::uint64_t starts = 300;
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    // The guard is stopped, so that it finds all these messages at once.
    REQUIRE(::kill(g.pid(), SIGSTOP) == 0);
    REQUIRE(::waitpid(g.pid(), nullptr, WUNTRACED) == g.pid());
    g.send(set_lease{boot_now(), true});
    for (std::uint64_t number = 1; number <= starts; ++number) {
        start_process one{.request = request_id{number}};
        one.argv = {"/bin/sleep", "1000"};
        g.send(one);
    }
    g.send(set_lease{boot_now() + std::chrono::hours(1), true});
    g.send_raw('\xfd' + encode(from_guard{here{}}));
    g.expect<here>();
    REQUIRE(::kill(g.pid(), SIGCONT) == 0);
    for (std::uint64_t number = 1; number <= starts; ++number) g.expect<started>();
    CHECK(reset.called->is_empty());
    g.send(set_lease{});
}

TEST_CASE("the daemon may ask for the reset") {
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    g.send(reset_node{"service probe failed fast"});
    CHECK(reset.called->read_line() == "mainstayd asked: service probe failed fast");
    start_process late{.request = request_id{99}};
    late.argv = {"/bin/true"};
    g.send(late);
    CHECK(g.expect<start_failed>().reason.find("being reset") != std::string::npos);
}

TEST_CASE("a machine that nobody allowed to be reset is not reset; the guard ends its packages and itself") {
    // Only where the refusal protects something: in a container's own namespace reboot(2) is allowed.
    if (!in_initial_pid_namespace()) {
        SUCCEED("not the initial pid namespace");
        return;
    }
    real_guard g;
    g.connect();
    line_pipe pids(g.path("pids"));
    g.run("echo $$ > " + pids.path() + "; exec sleep 1000", {.package = "web"});
    auto service = static_cast<pid_t>(std::stol(pids.read_line()));
    g.send(set_lease{boot_now(), true});
    CHECK(g.wait_for_end() == 1);
    CHECK_FALSE(is_alive(service));
}

TEST_CASE("a guard that has to end before the packages are halted resets the node") {
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    g.send(set_lease{boot_now() + std::chrono::hours(1), true});
    g.run("true");
    (void)g.expect<exited>();
    ::kill(g.pid(), SIGQUIT);
    CHECK(reset.called->read_line() == "the service ends, and its packages were not halted");
}

TEST_CASE("a daemon that leaves in good order resets nothing, even if the guard reads that late") {
    reset_script reset;
    real_guard g({"--reset-command", reset.path()});
    g.connect();
    g.send(set_lease{boot_now() + std::chrono::hours(1), true});
    g.send_raw("\xfc");
    CHECK(g.wait_for_end() == 0);
}

TEST_CASE("a disk that hangs does not hold a reset back") {
    reset_script reset;
    REQUIRE(::mkfifo((reset.directory + "/last-reset").c_str(), 0600) == 0);  // nobody reads it, so open() waits
    real_guard g({"--reset-command", reset.path(), "--state-dir", reset.directory});
    g.connect();
    g.send(reset_node{"service probe failed fast"});
    CHECK(reset.called->read_line() == "mainstayd asked: service probe failed fast");
}
