#include <fcntl.h>
#include <grp.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <catch2/catch.hpp>
#include <csignal>
#include <fstream>
#include <numeric>

#include "guard/brand.hpp"
#include "guard/launch.hpp"
#include "guard/process_table.hpp"

using namespace mainstay::guard;

TEST_CASE("what a process says of itself is read, whatever it is called") {
    process_info p;
    const std::string rest = "Tgid:\t42\nPid:\t42\nPPid:\t7\nNSpgid:\t41\t1\nNSsid:\t40\t1\n";
    REQUIRE(parse_status("Name:\ta) b\nUmask:\t0022\nState:\tR (running)\n" + rest, p));
    CHECK(p.name == "a) b");
    CHECK(p.pid == 42);
    CHECK(p.parent == 7);
    CHECK(p.group == 41);
    CHECK(p.session == 40);
    CHECK_FALSE(p.zombie);
    REQUIRE(parse_status("Name:\tx\nState:\tZ (zombie)\n" + rest, p));
    CHECK(p.zombie);
    for (const char* bad : {"", "Pid", "Pid:", "Pid:\tx\n", "Name:\tx\n"}) {
        process_info none;
        CHECK_FALSE(parse_status(bad, none));
    }
    CHECK(start_of(::getpid()) != 0);
    CHECK(start_of(1 << 29) == 0);
}

TEST_CASE("the tree: session, group, descendants, and who carries the mark") {
    std::vector<process_info> all{
        {.pid = 1, .parent = 0, .group = 1, .session = 1},
        {.pid = 10, .parent = 5, .group = 10, .session = 10, .zombie = true},     // the first process
        {.pid = 11, .parent = 10, .group = 11, .session = 10},                    // own group
        {.pid = 12, .parent = 11, .group = 12, .session = 12},                    // own session, known parent
        {.pid = 13, .parent = 5, .group = 13, .session = 13, .mark = "g/web/7"},  // lost its parent
        {.pid = 14, .parent = 13, .group = 14, .session = 14},                    // child of that
        {.pid = 20, .parent = 5, .group = 20, .session = 20, .mark = "g/web/8"},  // of another one
        {.pid = 21, .parent = 20, .group = 21, .session = 21},
    };
    std::vector<pid_t> pids;
    for (const auto& member : members_of(all, 10, "g/web/7")) pids.push_back(member.pid);
    CHECK(pids == std::vector<pid_t>{11, 12, 13, 14});
    CHECK(members_of(all, 99, "").empty());
}

TEST_CASE("a plugin call: what it has started and not let go") {
    std::vector<process_info> all{
        {.pid = 10, .parent = 5, .group = 10, .session = 10},                // the plugin host
        {.pid = 11, .parent = 10, .group = 11, .session = 10, .call = "7"},  // its script
        {.pid = 12, .parent = 5, .group = 11, .session = 10},                // lost its parent, same group
        {.pid = 13, .parent = 12, .group = 13, .session = 13},
        {.pid = 14, .parent = 5, .group = 14, .session = 14, .call = "7"},  // on its own, but of this call
        {.pid = 20, .parent = 5, .group = 20, .session = 10, .call = "6"},  // a server of an earlier call
        {.pid = 21, .parent = 20, .group = 20, .session = 10, .call = "6"},
    };
    auto pids = [&](pid_t root, const std::set<std::string>& calls) {
        std::vector<pid_t> list;
        for (const auto& member : call_members_of(all, root, calls)) list.push_back(member.pid);
        return list;
    };
    CHECK(pids(10, {}) == std::vector<pid_t>{11, 12, 13});
    CHECK(pids(10, {"7"}) == std::vector<pid_t>{11, 12, 13, 14});
    CHECK(pids(0, {"7"}) == std::vector<pid_t>{11, 12, 13, 14});
    CHECK(pids(0, {}).empty());
}

TEST_CASE("marks name guard, package and request") {
    CHECK(process_mark("12.34", "web", 7) == "12.34/web/7");
    CHECK(is_package_mark("12.34", "12.34/web/7"));
    CHECK_FALSE(is_package_mark("12.34", "12.34//7"));  // belongs to no package
    CHECK_FALSE(is_package_mark("12.3", "12.34/web/7"));
    CHECK_FALSE(is_package_mark("12.34", ""));
}

TEST_CASE("a brand names guard, package and process, where there is no mark") {
    auto web = brand_of("12.34/web/7");
    CHECK(brand_fits(web, brand_of("12.34/web/7")));
    CHECK(brand_fits(web, brand_of("12.34/web/")));
    CHECK(brand_fits(web, brand_of("12.34/")));
    CHECK_FALSE(brand_fits(web, brand_of("12.34/web/8")));
    CHECK_FALSE(brand_fits(web, brand_of("12.34/web2/")));
    CHECK_FALSE(brand_fits(web, brand_of("12.35/")));
    CHECK(brand_fits(brand_of("12.34/web/nginx/9"), brand_of("12.34/web/nginx/")));
    CHECK(brand_of("12.34//7") == 0);  // belongs to no package
    CHECK_FALSE(brand_fits(0, web));
    CHECK_FALSE(brand_fits(web, 0));

    const std::string title = "Limit                     Soft Limit           Hard Limit           Units     \n";
    CHECK(brand_limits(title + "Max file locks            12345678901          12345678901          locks     \n")
              .brand() == 12'345'678'901);
    CHECK(brand_limits(title + "Max file locks            unlimited            unlimited            locks     \n")
              .brand() == 0);
    CHECK(brand_limits(title).brand() == 0);
    CHECK(brand_limits("Max file locks").brand() == 0);
}

TEST_CASE("who wrote over its environment is a member by its brand, unless it is another one's") {
    auto brand = brand_of("g/db/7");
    std::vector<process_info> all{{.pid = 10, .parent = 5, .session = 10, .brand = brand},
                                  {.pid = 11, .parent = 10, .session = 11, .brand = brand_of("g/web/8")},
                                  {.pid = 12, .parent = 5, .session = 12, .brand = brand_of("g/db/8")}};
    CHECK(marked_members_of(all, "g/db/", {}).size() == 2);
    CHECK(marked_members_of(all, "g/web/", {}).size() == 1);
    auto service = members_of(all, 0, "g/db/7");
    CHECK(service.front().pid == 10);
    CHECK(is_of_a_package("g", all.front()));
    CHECK_FALSE(is_of_a_package("h", all.front()));
}

TEST_CASE("this process stands in the snapshot, and is not signalled under a wrong session") {
    auto all = process_table().look();
    REQUIRE(all);
    auto self = std::find_if(all->begin(), all->end(), [](const auto& p) { return p.pid == ::getpid(); });
    REQUIRE(self != all->end());
    CHECK(signal_process(*self, 0));
    auto other = *self;
    other.session += 1;
    CHECK_FALSE(signal_process(other, 0));
}

TEST_CASE("a process that has changed its session since the look is told at the next one") {
    auto all = process_table().look();
    REQUIRE(all);
    auto self = std::find_if(all->begin(), all->end(), [](const auto& p) { return p.pid == ::getpid(); });
    REQUIRE(self != all->end());
    auto before = *self;
    before.session += 1;
    ending_tree tree;
    CHECK_FALSE(tree.is_gone({before}, {before}, SIGCONT));
    CHECK(tree.missed_some());
    CHECK_FALSE(tree.is_gone({*self}, {*self}, SIGCONT));
    CHECK_FALSE(tree.missed_some());
}

namespace {

// A process that forks a child whenever it is asked to.
class forking_server {
public:
    forking_server() {
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends_.data()) == 0);
        pid_ = ::fork();
        REQUIRE(pid_ >= 0);
        if (pid_ == 0) serve();
        ::close(ends_[1]);
        (void)answer();
    }
    ~forking_server() {
        ::kill(-pid_, SIGKILL);
        ::waitpid(pid_, nullptr, 0);
        ::close(ends_[0]);
    }
    forking_server(const forking_server&) = delete;
    forking_server& operator=(const forking_server&) = delete;

    [[nodiscard]] pid_t fork_one() const {
        REQUIRE(::write(ends_[0], "f", 1) == 1);
        return answer();
    }
    [[nodiscard]] std::vector<process_info> look() const {
        return members_of(process_table().look_at_states().value(), pid_, "");
    }
    void tell(ending_tree& tree) const {
        const auto members = look();
        CHECK_FALSE(tree.is_gone(members, members, SIGTERM));
    }

private:
    [[nodiscard]] pid_t answer() const {
        pid_t said = 0;
        REQUIRE(::read(ends_[0], &said, sizeof said) == sizeof said);
        return said;
    }
    // All block the signal, so it stays pending and can be seen at once.
    [[noreturn]] void serve() const {
        ::setsid();
        sigset_t term;
        sigemptyset(&term);
        sigaddset(&term, SIGTERM);
        ::sigprocmask(SIG_BLOCK, &term, nullptr);
        ::close(ends_[0]);
        char asked = 0;
        for (pid_t child = -1; ::write(ends_[1], &child, sizeof child) > 0 && ::read(ends_[1], &asked, 1) == 1;)
            if (child = ::fork(); child == 0) ::alarm(100), ::pause();
        ::_exit(0);
    }

    std::array<int, 2> ends_{};
    pid_t pid_ = 0;
};

bool has_got_sigterm(pid_t pid) {
    std::ifstream status("/proc/" + std::to_string(pid) + "/status");
    for (std::string word; status >> word;)
        if (word == "ShdPnd:" && status >> word) return (std::stoull(word, nullptr, 16) >> (SIGTERM - 1U) & 1U) != 0;
    return false;
}

}  // namespace

TEST_CASE("a child that is forked between the look and the signal gets SIGTERM, and a later one does not") {
    const forking_server server;
    const auto seen = server.look();
    const auto early = server.fork_one();
    ending_tree tree;
    CHECK_FALSE(tree.is_gone(seen, seen, SIGTERM));
    const auto late = server.fork_one();
    while (tree.wants_another_look()) server.tell(tree);
    CHECK(has_got_sigterm(early));
    tree.stop_sparing();
    server.tell(tree);
    CHECK_FALSE(has_got_sigterm(late));
}

TEST_CASE("a worker that is forked just after the signal is spared only for a time") {
    const forking_server server;
    const auto worker = server.fork_one();
    ending_tree tree;
    server.tell(tree);
    CHECK(has_got_sigterm(worker));
    const auto late = server.fork_one();
    while (tree.wants_another_look()) server.tell(tree);
    CHECK_FALSE(has_got_sigterm(late));
    const auto saver = server.fork_one();
    tree.stop_sparing();
    while (tree.wants_another_look()) server.tell(tree);
    CHECK(has_got_sigterm(late));
    CHECK_FALSE(has_got_sigterm(saver));
}

TEST_CASE("a child that is forked after the signal to another member may be saving data") {
    const forking_server master;
    const forking_server worker;
    ending_tree tree;
    master.tell(tree);
    const auto seen = worker.look();
    const auto saver = worker.fork_one();
    CHECK_FALSE(tree.is_gone(seen, seen, SIGTERM));
    while (tree.wants_another_look()) worker.tell(tree);
    CHECK_FALSE(has_got_sigterm(saver));
    tree.stop_sparing();
    while (tree.wants_another_look()) worker.tell(tree);
    CHECK(has_got_sigterm(saver));
}

TEST_CASE("pids wrap around") {
    CHECK(is_newer(11, 10, 12));
    CHECK_FALSE(is_newer(10, 10, 12));
    CHECK_FALSE(is_newer(32'000, 10, 12));
    CHECK(is_newer(301, 32'700, 305));
    CHECK_FALSE(is_newer(32'699, 32'700, 305));
}

TEST_CASE("a process with thousands of groups is signalled, and its end is seen") {
    std::vector<gid_t> groups(3000);
    std::iota(groups.begin(), groups.end(), 1'000'000'000);
    auto child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) ::_exit(::setgroups(groups.size(), groups.data()) == 0 ? ::raise(SIGSTOP) : 1);
    int status = 0;
    REQUIRE((::waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)));
    auto all = process_table().look_at_states().value();
    auto seen = std::find_if(all.begin(), all.end(), [child](const auto& p) { return p.pid == child; });
    CHECK((seen != all.end() && signal_process(*seen, SIGKILL)));
    ::kill(child, SIGKILL);
    siginfo_t info{};
    ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOWAIT);
    CHECK(has_ended(child));
    ::waitpid(child, nullptr, 0);
}

TEST_CASE("no number of groups makes a process seem to be in another session") {
    // Each further group moves the end of what is read by two bytes.
    for (std::size_t count = 3850; count < 4050; ++count) {
        const std::vector<gid_t> groups(count, 1);
        auto child = ::fork();
        REQUIRE(child >= 0);
        if (child == 0) ::_exit(::setsid() > 0 && ::setgroups(count, groups.data()) == 0 ? ::raise(SIGSTOP) : 1);
        int status = 0;
        REQUIRE((::waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)));
        const auto all = process_table().look_at_states().value_or(std::vector<process_info>{});
        ::kill(child, SIGKILL);
        ::waitpid(child, nullptr, 0);
        for (const auto& seen : all)
            if (seen.pid == child) CHECK(seen.session == child);
    }
}

TEST_CASE("who can't look says so, and takes nobody for ended") {
    std::vector<unique_fd> files;
    auto former = limit_open_files(64);
    while (files.empty() || files.back()) files.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    auto with_none = process_table().look();
    bool none_left = has_files_left(0);
    files.clear();
    bool many_left = has_files_left(32);
    (void)limit_open_files(former);
    CHECK_FALSE(with_none);
    CHECK_FALSE(none_left);
    CHECK(many_left);
    CHECK(process_table().look());
}
