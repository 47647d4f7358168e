// SG 7.4: what is detached outlives the guard, and the next one takes it over.
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <thread>

#include "guard/keeper.hpp"
#include "guard/record.hpp"
#include "real_guard.hpp"

using namespace mainstay;
using namespace mainstay::guard;
using namespace mainstay::guard::testing;

namespace {

// Prints what it is told, so that a broken pipe would end it.
struct detached_service {
    explicit detached_service(real_guard& g) : words(g.path("words")), heard(g.path("heard")) {
        g.connect();
        request = g.run("while read word; do echo said $word && echo $$ > " + heard.path() + "; done < " +
                            words.path() + "; exit 7",
                        {.label = "service:web", .package = "web", .log_file = g.path("web.log"), .ends_whole = true});
        g.send(set_lease{boot_now(), false, true});
        pid = say("first");
    }
    // It has printed the word then.
    pid_t say(const std::string& word) {
        std::ofstream(words.path()) << word << '\n';
        return static_cast<pid_t>(std::stol(heard.read_line()));
    }
    line_pipe words;  // both ends are ours: it never ends by itself
    line_pipe heard;
    request_id request;
    pid_t pid = 0;
};

void end_guard(real_guard& g) {
    g.send(shut_down{});
    g.crash_daemon();
    REQUIRE(g.wait_for_end() == 0);
}

std::string text_of(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("a detached service goes on, and prints, while no guard is there; the next one takes it over") {
    real_guard g;
    detached_service service(g);
    end_guard(g);
    CHECK(is_alive(service.pid));
    CHECK(service.say("second") == service.pid);
    g.start();
    auto hello = g.connect();
    CHECK(hello.detached);
    CHECK(hello.lease_end == time_point::min());
    REQUIRE(hello.living.size() == 1);
    CHECK(hello.living[0].request == service.request);
    CHECK(hello.living[0].label == "service:web");
    CHECK(hello.living[0].package == "web");
    CHECK(hello.living[0].pid == service.pid);
    CHECK(service.say("third") == service.pid);
    CHECK_FALSE(std::filesystem::exists(g.path("keeper.sock")));

    SECTION("its end is told, if not how") {
        ::kill(service.pid, SIGKILL);
        auto ended = g.expect<exited>();
        CHECK(ended.request == service.request);
        CHECK(ended.exit_code == 255);
        CHECK(ended.tail.find("nobody saw how it ended") != std::string::npos);
        CHECK(text_of(g.path("web.log")) == "# This is a log of Mainstay.\nsaid first\nsaid second\nsaid third\n");
    }
    SECTION("it is ended like any other") {
        g.send(kill_process{service.request, duration{0}, true});
        CHECK(g.expect<exited>().request == service.request);
        CHECK(is_dead_soon(service.pid));
    }
    SECTION("the lease binds it again") {
        g.send(set_lease{boot_now(), true, false});
        CHECK(is_dead_soon(service.pid));
        CHECK(g.wait_for_end() == 1);
    }
    SECTION("and it may be left to a keeper once more") {
        g.send(set_lease{boot_now(), false, true});
        end_guard(g);
        CHECK(service.say("fourth") == service.pid);
        g.start();
        CHECK(g.connect().living.size() == 1);
        CHECK(service.say("fifth") == service.pid);
    }
}

TEST_CASE("what ended while no guard was there is told when one comes") {
    real_guard g;
    detached_service service(g);
    end_guard(g);
    ::kill(service.pid, SIGKILL);
    REQUIRE(is_dead_soon(service.pid));
    g.start();
    g.connect();
    CHECK(g.expect<exited>().exit_code == 255);
}

TEST_CASE("told to end at once, the guard leaves what is detached alone, and nothing else") {
    real_guard g;
    detached_service service(g);
    line_pipe pids(g.path("pids"));
    g.run("echo $$ > " + pids.path() + "; exec sleep 1000", {.label = "plugin:strip"});
    auto host = static_cast<pid_t>(std::stol(pids.read_line()));
    ::kill(g.pid(), SIGQUIT);
    CHECK(g.wait_for_end() == 0);
    CHECK(is_dead_soon(host));
    CHECK(service.say("on") == service.pid);
    g.start();
    CHECK(g.connect().living.size() == 1);
}

TEST_CASE(
    "a guard or a keeper that is killed: what it had detached is known to the next guard, and nothing runs twice") {
    real_guard g;
    detached_service service(g);
    SECTION("the guard") {
        g.run("true");  // it has read that its packages are detached
        g.kill();
    }
    SECTION("the keeper") {
        end_guard(g);
        std::ifstream log(g.path("guard.out"));
        const std::string said{std::istreambuf_iterator<char>(log), {}};
        const std::string before = "packages to process ";
        REQUIRE(said.find(before) != std::string::npos);
        const pid_t left_to = std::stoi(said.substr(said.find(before) + before.size()));
        REQUIRE(::kill(left_to, SIGKILL) == 0);
        REQUIRE(is_dead_soon(left_to));
    }
    g.start();
    auto hello = g.connect();
    CHECK(hello.detached);
    REQUIRE(hello.living.size() == 1);
    CHECK(hello.living[0].pid == service.pid);
    CHECK(hello.living[0].request == service.request);
    ::kill(service.pid, SIGKILL);
    CHECK(g.expect<exited>().request == service.request);
}

TEST_CASE("the next guard knows a service that began after the detach") {
    real_guard g;
    detached_service first(g);
    auto second = g.run("exec sleep 1000", {.label = "service:new", .package = "web", .ends_whole = true});
    ::kill(first.pid, SIGKILL);
    CHECK(g.expect<exited>().request == first.request);
    g.run("true");  // it has written its record
    g.kill();
    g.start();
    auto hello = g.connect();
    REQUIRE(hello.living.size() == 1);
    CHECK(hello.living[0].request == second);
    ::kill(hello.living[0].pid, SIGKILL);
    CHECK(g.expect<exited>().request == second);
}

TEST_CASE("what a killed guard left and was not detached ends before the next one starts anything") {
    real_guard g;
    detached_service service(g);
    g.send(set_lease{boot_now() + std::chrono::hours(1), true, false});
    g.run("true");  // it has read the lease
    g.kill();
    CHECK(is_alive(service.pid));
    g.start();
    auto hello = g.connect();
    CHECK_FALSE(hello.detached);
    CHECK(hello.living.empty());
    CHECK_FALSE(is_alive(service.pid));
}

TEST_CASE("a keeper that is being killed while the next guard asks it does not keep that guard from starting") {
    real_guard g;
    detached_service service(g);
    g.run("true");  // it has read that its packages are detached
    g.kill();
    int ready[2] = {-1, -1};
    REQUIRE(::pipe2(ready, O_CLOEXEC) == 0);
    unique_fd reads(ready[0]);
    unique_fd writes(ready[1]);
    auto dying = ::fork();
    if (dying == 0) {
        // As the kernel does: the call is closed first, then the door.
        auto door = keeper::open(std::filesystem::path(g.path("x")).parent_path());
        (void)!::write(writes.get(), "", 1);
        pollfd called{door->fd(), POLLIN, 0};
        (void)::poll(&called, 1, -1);
        (void)::close(::accept(door->fd(), nullptr, nullptr));
        ::_exit(0);
    }
    char nothing = 0;
    REQUIRE(::read(reads.get(), &nothing, 1) == 1);
    g.start();
    auto hello = g.connect();
    CHECK(hello.detached);
    CHECK(hello.living.size() == 1);
    ::waitpid(dying, nullptr, 0);
}

TEST_CASE("a keeper that can't be understood is not passed over") {
    real_guard g;
    g.connect();
    end_guard(g);
    auto stranger = keeper::open(std::filesystem::path(g.path("x")).parent_path());
    REQUIRE(stranger);
    auto held = ::fork();
    if (held == 0) {
        // Takes each call and hangs up.
        while (true) {
            pollfd called{stranger->fd(), POLLIN, 0};
            (void)::poll(&called, 1, -1);
            unique_fd call(::accept(stranger->fd(), nullptr, nullptr));
        }
    }
    g.start();
    CHECK(g.wait_for_end() == 1);
    ::kill(held, SIGKILL);
    ::waitpid(held, nullptr, 0);
}

// In a thread with a mount namespace of its own: 0 = it holds.
static int record_on_a_full_disk(const std::string& directory) {
    bool ready = ::unshare(CLONE_FS | CLONE_NEWNS) == 0 &&
                 ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                 ::mount("small", directory.c_str(), "tmpfs", 0, "size=1m") == 0;
    if (!ready) return 2;
    guard_record record{"identity", false, {}};
    if (!write_record(directory, record)) return 3;
    std::ofstream fill(directory + "/fill");
    std::string block(4096, 'x');
    while (fill.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) continue;
    fill.close();
    record.detached = true;
    record.identity = std::string(50'000, 'i');  // as many processes would make it
    if (!write_record(directory, record)) return 4;
    auto read = read_record(directory);
    if (!read || !read->detached || read->identity != record.identity) return 5;
    // The reserve has become smaller. It grows again when there is room.
    std::filesystem::remove(directory + "/fill");
    if (!write_record(directory, record)) return 6;
    return std::filesystem::file_size(directory + "/guard.record.room") == 256U << 10U ? 0 : 7;
}

TEST_CASE("detached is put on record though others have filled the disk") {
    std::string directory = "/tmp/mainstay-record-XXXXXX";
    REQUIRE(::mkdtemp(directory.data()) != nullptr);
    int found = -1;
    std::thread([&] { found = record_on_a_full_disk(directory); }).join();
    CHECK(found == 0);
    ::rmdir(directory.c_str());
}

TEST_CASE("a service that holds the lock of its output does not keep a guard from ending") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    line_pipe go(g.path("go"));
    g.run(
        "exec perl -MSocket -e 'alarm 200; socketpair(A, B, AF_UNIX, SOCK_STREAM, 0);"
        " open(T, q(>" +
            told.path() + ")); syswrite(T, qq($$\\n)); open(G, q(" + go.path() +
            ")); <G>; syswrite(STDOUT, q(x)); syscall(" + std::to_string(SYS_splice) + ", fileno(A), 0, 1, 0, 10, 0)'",
        {.label = "service:web", .package = "web", .ends_whole = true});
    auto service = static_cast<pid_t>(std::stol(told.read_line()));
    auto is_in_call = [call = "/proc/" + std::to_string(service) + "/syscall"](long number) {
        return text_of(call).starts_with(std::to_string(number) + ' ');
    };
    // The guard is paused until the service has written and has taken the lock, so its read has to wait.
    ::kill(g.pid(), SIGSTOP);
    std::ofstream(go.path()) << "now" << '\n';
    for (auto end = std::chrono::steady_clock::now() + limit; !is_in_call(SYS_splice);) {
        REQUIRE(std::chrono::steady_clock::now() < end);
        std::this_thread::yield();
    }
    ::kill(g.pid(), SIGCONT);
    g.send(set_lease{boot_now(), false, true});
    end_guard(g);
    CHECK(is_in_call(SYS_splice));
    ::kill(service, SIGKILL);
}

TEST_CASE("a stranger who holds the lock of a dead script's output does not keep a guard from ending") {
    real_guard g;
    g.connect();
    line_pipe told(g.path("told"));
    auto script = g.run("echo $$ > " + told.path() + "; exec sleep 100", {.package = "web"});
    const unique_fd output(::open(("/proc/" + told.read_line() + "/fd/1").c_str(), O_WRONLY));
    g.send(kill_process{script});
    (void)g.expect<exited>();
    auto stranger = ::fork();
    if (stranger == 0) {
        int ends[2];
        ::alarm(200);
        ::socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
        ::splice(ends[0], nullptr, output.get(), nullptr, 10, 0);
        ::_exit(0);
    }
    auto holds = [call = "/proc/" + std::to_string(stranger) + "/syscall"] {
        return text_of(call).starts_with(std::to_string(SYS_splice) + ' ');
    };
    for (auto end = std::chrono::steady_clock::now() + limit; !holds(); std::this_thread::yield())
        REQUIRE(std::chrono::steady_clock::now() < end);
    end_guard(g);
    CHECK(holds());
    ::kill(stranger, SIGKILL);
    ::waitpid(stranger, nullptr, 0);
}

TEST_CASE("a plugin host that survives SIGKILL holds up neither an upgrade nor a reload") {
    real_guard g;
    detached_service service(g);
    line_pipe pids(g.path("pids"));
    const auto host = g.run("echo $$ > " + pids.path() + "; exec sleep 1000");
    auto held = static_cast<pid_t>(std::stol(pids.read_line()));
    REQUIRE(::ptrace(PTRACE_SEIZE, held, nullptr, PTRACE_O_TRACEEXIT) == 0);
    SECTION("upgrade") {
        end_guard(g);
        g.start();
        CHECK(g.connect().living.size() == 1);
    }
    SECTION("reload") {
        REQUIRE(::kill(g.pid(), SIGRTMIN) == 0);
        g.connect();
        g.send(kill_process{host, duration{0}, false});
        CHECK(g.expect<exited>().request == host);
    }
    CHECK(service.say("second") == service.pid);
    ::ptrace(PTRACE_DETACH, held, nullptr, nullptr);
}

TEST_CASE("the next guard starts, although a child of the last one still has its lock file open") {
    real_guard g;
    detached_service service(g);
    const unique_fd guard(static_cast<int>(::syscall(SYS_pidfd_open, g.pid(), 0)));
    unique_fd copy;
    std::error_code closed;
    for (const auto& file : std::filesystem::directory_iterator("/proc/" + std::to_string(g.pid()) + "/fd"))
        if (std::filesystem::read_symlink(file, closed).filename() == "guard.lock")
            copy.reset(static_cast<int>(::syscall(SYS_pidfd_getfd, guard.get(), std::stoi(file.path().filename()), 0)));
    REQUIRE(copy);
    end_guard(g);
    g.start();
    CHECK(g.connect().living.size() == 1);
}
