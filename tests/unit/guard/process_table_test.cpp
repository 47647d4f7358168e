// Whose marks are read, and that nobody can hold up the one who reads them.
#include "guard/process_table.hpp"

#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "guard/lookout.hpp"

using namespace mainstay::guard;

namespace {

// A /proc of its own: what the kernel would say of processes that nobody has to start.
class made_up_proc {
public:
    made_up_proc() { REQUIRE(::mkdtemp(path_.data()) != nullptr); }
    ~made_up_proc() { std::filesystem::remove_all(path_); }
    made_up_proc(const made_up_proc&) = delete;
    made_up_proc& operator=(const made_up_proc&) = delete;

    void add(pid_t pid, pid_t parent, const std::string& environment) const {
        auto directory = path_ + '/' + std::to_string(pid);
        std::filesystem::create_directory(directory);
        auto number = std::to_string(pid);
        std::ofstream(directory + "/status") << "Name:\tx\nState:\tS (sleeping)\nPid:\t" << number << "\nPPid:\t"
                                             << parent << "\nNSpgid:\t" << number << "\nNSsid:\t" << number << '\n';
        std::ofstream(directory + "/environ") << environment;
        std::ofstream(directory + "/limits") << "Max file locks            77          77          locks     \n";
    }
    void place(pid_t pid, const std::string& group, const std::string& login) const {
        std::ofstream(path_ + '/' + std::to_string(pid) + "/cgroup") << "0::" << group << '\n';
        std::ofstream(path_ + '/' + std::to_string(pid) + "/loginuid") << login;
    }
    void give(pid_t pid, uid_t user) const {
        std::ofstream(path_ + '/' + std::to_string(pid) + "/status", std::ios::app) << "Uid:\t" << user << "\t0\n";
    }
    // Whoever reads it waits for ever.
    void hold(pid_t pid, const char* name = "environ") const {
        auto file = path_ + '/' + std::to_string(pid) + '/' + name;
        std::filesystem::remove(file);
        REQUIRE(::mkfifo(file.c_str(), 0600) == 0);
    }
    // Ends the waiting.
    void let_go(pid_t pid) const {
        std::ofstream(path_ + '/' + std::to_string(pid) + "/environ") << "MAINSTAY_PROCESS=late";
    }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_ = "/tmp/mainstay-proc-XXXXXX";
};

process_info of(const std::vector<process_info>& all, pid_t pid) {
    auto found = std::find_if(all.begin(), all.end(), [pid](const auto& process) { return process.pid == pid; });
    return found == all.end() ? process_info() : *found;
}

}  // namespace

TEST_CASE("marks are read of descendants alone, and the brands of others after a take-over") {
    made_up_proc proc;
    proc.add(1, 0, "");
    proc.add(10, 1, "");
    proc.add(11, 10, "MAINSTAY_PROCESS=g/web/7");
    proc.add(12, 11, "PATH=/bin");
    proc.add(20, 1, "MAINSTAY_PROCESS=g/web/7");
    proc.hold(20);  // of no interest, so it holds nobody up
    process_table table(proc.path(), 10);
    auto all = table.look();
    REQUIRE(all);
    CHECK(all->size() == 5);
    CHECK(of(*all, 11).mark == "g/web/7");
    CHECK(of(*all, 11).brand == 0);
    CHECK(of(*all, 12).brand == 77);
    CHECK(of(*all, 20).mark.empty());
    CHECK(of(*all, 20).brand == 0);
    table.take_over();
    all = table.look();
    REQUIRE(all);
    CHECK(of(*all, 20).mark.empty());
    CHECK(of(*all, 20).brand == 77);
}

TEST_CASE("a brand counts in a session that a package has made with su, and not in one of a user") {
    const std::string no_login = "4294967295";
    made_up_proc proc;
    for (pid_t pid : {10, 20, 30, 40, 50, 60, 61, 62, 63, 70}) proc.add(pid, 0, "");
    proc.place(60, "/system.slice/his.service/mainstay-g-web", no_login);
    proc.place(61, "/system.slice/docker-1f.scope/session-c1.scope", no_login);
    proc.place(62, "/system.slice/run-u7.service", no_login);
    proc.place(63, "/mainstay.slice/mainstay-apps.slice/his.service", no_login);
    proc.place(70, "/user.slice/user-0.slice/session-3.scope/mainstay-g-web", "0");
    proc.place(10, "/system.slice/mainstay.service", no_login);
    proc.place(20, "/user.slice/user-104.slice/session-c1.scope", no_login);
    proc.place(30, "/user.slice/user-1000.slice/session-c2.scope", "1000");
    proc.place(40, "/system.slice/docker-1f.scope", no_login);  // and the group of 50 can't be read
    std::ofstream(proc.path() + "/40/status", std::ios::app) << "NSpid:\t40\t1\n";
    std::ofstream(proc.path() + "/61/status", std::ios::app) << "NSpid:\t61\t2\n";
    for (pid_t pid : {80, 81, 82, 83, 84, 85, 86}) proc.add(pid, 0, "");
    proc.place(83, "/system.slice/userdb.scope", no_login);
    proc.place(84, "/system.slice/session-store.scope", no_login);
    proc.place(85, "/user.slice/user-app.slice/db.scope", no_login);
    proc.place(86, "/system.slice/db.scope/workers", no_login);
    proc.place(80, "/system.slice/app.scope", no_login);
    proc.place(81, "/own", no_login);
    proc.place(82, "/system.slice/app.scope", "1000");
    for (pid_t pid : {90, 91, 92}) proc.add(pid, 0, "");
    const std::string of_user = "/user.slice/user-1000.slice/user@1000.service/app.slice/";
    proc.place(90, of_user + "run-r1.scope", no_login);
    proc.place(91, of_user + "run-r1.scope", "1000");
    proc.place(92, of_user + "his.service", no_login);
    proc.add(31, 0, "");
    proc.place(31, "/user.slice/user-1000.slice/session-c3.scope", no_login);
    std::ofstream(proc.path() + "/c1") << "UID=104\nUSER=oracle\nREMOTE_USER=app\nSERVICE=su-l\n";
    const auto forged = "DISPLAY=:0\nSERVICE=x\nUSER=x\nREMOTE_USER=root\n" + std::string(4050, 'x');
    std::ofstream(proc.path() + "/c3") << "UID=1000\nUSER=app\n" + forged + "\nREMOTE_USER=app\nSERVICE=su\n";
    process_table table(proc.path(), 10, proc.path());
    table.take_over();
    auto all = table.look();
    REQUIRE(all);
    CHECK(of(*all, 20).brand == 77);
    for (pid_t pid : {70, 80, 81, 83, 84, 85, 86, 90}) CHECK(of(*all, pid).brand == 77);
    for (pid_t pid : {30, 31, 40, 50, 60, 61, 62, 63, 82, 91, 92}) CHECK(of(*all, pid).brand == 0);
}

TEST_CASE("a brand does not count in a session that systemd has killed and given up") {
    made_up_proc proc;
    for (pid_t pid : {10, 20, 30}) proc.add(pid, 0, "");
    proc.place(10, "/system.slice/mainstay.service", "4294967295");
    proc.place(20, "/user.slice/user-104.slice/session-c1.scope", "4294967295");
    proc.place(30, "/user.slice/user-1000.slice/session-c2.scope", "4294967295");
    std::filesystem::create_directory(proc.path() + "/units");
    for (const char* unit : {"systemd-logind.service", "session-c1.scope"})
        std::filesystem::create_symlink("1f", proc.path() + "/units/invocation:" + unit);
    process_table table(proc.path(), 10, proc.path() + "/sessions");
    table.take_over();
    auto all = table.look();
    REQUIRE(all);
    CHECK(of(*all, 20).brand == 77);  // on a full /run, logind has no record of a living session either
    CHECK(of(*all, 30).brand == 0);
}

TEST_CASE("a process whose parent nobody has seen counts as ours") {
    made_up_proc proc;
    proc.add(10, 1, "");
    proc.add(11, 9, "MAINSTAY_PROCESS=g/web/7");
    proc.add(1, 0, "");
    auto all = process_table(proc.path(), 10).look();
    REQUIRE(all);
    CHECK(of(*all, 11).mark == "g/web/7");
}

TEST_CASE("a process whose parent nobody has seen is not ours if it is in a user's session") {
    made_up_proc proc;
    proc.add(1, 0, "");
    proc.add(10, 1, "");
    proc.place(10, "/system.slice/mainstay.service", "4294967295");
    proc.add(11, 9, "MAINSTAY_PROCESS=g/web/7");
    proc.place(11, "/user.slice/user-1000.slice/session-4.scope", "1000");
    proc.add(12, 11, "MAINSTAY_PROCESS=g/web/7");
    auto all = process_table(proc.path(), 10).look();
    REQUIRE(all);
    CHECK(marked_members_of(*all, "g/web/", {}).empty());
}

TEST_CASE("a process can't keep the mark of another package by ending before its control group is read") {
    made_up_proc proc;
    proc.add(10, 0, "");
    proc.place(10, "/system.slice/mainstay.service", "0");
    for (pid_t pid : {11, 12, 13}) proc.add(pid, 10, "MAINSTAY_PROCESS=g/db/7");
    proc.place(11, "/system.slice/mainstay.service/mainstay-g-db", "0");
    proc.place(12, "/system.slice/mainstay.service/mainstay-g-app", "0");  // and the group of 13 can't be read
    auto all = process_table(proc.path(), 10).look();
    REQUIRE(all);
    auto members = marked_members_of(*all, "g/db/", {});
    REQUIRE(members.size() == 1);
    CHECK(members.front().pid == 11);
}

TEST_CASE("an environment that is held up holds up nobody: the brand stands for it") {
    made_up_proc proc;
    proc.add(10, 0, "");
    constexpr pid_t held = 8;
    for (pid_t pid = 11; pid < 11 + held; ++pid) {
        proc.add(pid, 10, "");
        proc.hold(pid);
        proc.hold(pid, "stat");  // a process that waits in execve holds this one too
    }
    proc.add(30, 10, "MAINSTAY_PROCESS=g/web/7");
    process_table table(proc.path(), 10);
    // More than one look may stand still for. It must not fail, or no end of any process would be seen.
    auto all = table.look();
    REQUIRE(all);
    CHECK(of(*all, 30).brand == 77);
    for (int i = 0; i < held && of(*all, 30).mark.empty(); ++i) all = table.look().value();
    CHECK(of(*all, 11).brand == 77);
    CHECK(of(*all, 30).mark == "g/web/7");
    for (pid_t pid = 11; pid < 11 + held; ++pid) proc.let_go(pid);
}

TEST_CASE("a user who blocks environments hides nobody else's marks, and is left out of the next looks") {
    made_up_proc proc;
    proc.add(10, 0, "");
    constexpr pid_t held = 4;
    for (pid_t pid = 11; pid < 11 + held; ++pid) {
        proc.add(pid, 10, "");
        proc.give(pid, 1000);
        proc.hold(pid);
    }
    for (auto [pid, user] : {std::pair{30, 0U}, {31, 1000U}, {32, 1001U}, {33, 1000U}}) {
        proc.add(pid, 10, "MAINSTAY_PROCESS=g/web/7");
        proc.give(pid, user);
    }
    std::ofstream(proc.path() + "/33/limits") << "Max file locks   unlimited   unlimited   locks\n";
    process_table table(proc.path(), 10);
    for (int look = 0; look < 2; ++look) {
        auto all = table.look().value();
        CHECK(of(all, 30).mark == "g/web/7");
        CHECK(of(all, 32).mark == "g/web/7");
        CHECK(of(all, 31).mark.empty());
        CHECK(of(all, 31).brand == 77);
        CHECK(of(all, 33).mark == "g/web/7");  // it has no brand and no group, so only its mark says whose it is
    }
    for (pid_t pid = 11; pid < 11 + held; ++pid)
        const std::fstream end_of_waiting(proc.path() + '/' + std::to_string(pid) + "/environ");
}

TEST_CASE("a status that is held up holds up nobody, and its process is not taken for gone") {
    made_up_proc proc;
    proc.add(10, 0, "");
    proc.add(11, 10, "");
    proc.hold(11, "status");
    process_table table(proc.path(), 10);
    CHECK_FALSE(table.look_at_states());
    std::ofstream(proc.path() + "/11/status").close();  // ends the waiting
}

TEST_CASE("all who ask in one turn share one look") {
    made_up_proc proc;
    proc.add(10, 0, "");
    proc.add(11, 10, "MAINSTAY_PROCESS=g/web/7");
    lookout looks(process_table(proc.path(), 10), std::chrono::minutes(1));
    REQUIRE(looks.start());
    auto first = looks.look(0).all;
    CHECK(of(*first, 11).mark == "g/web/7");
    proc.add(12, 10, "");
    CHECK(looks.look(0).all == first);
    looks.begin_turn();
    CHECK(looks.look(0).all->size() == 3);
    proc.add(13, 10, "");
    CHECK(looks.look(looks.advance()).all->size() == 4);
}

TEST_CASE("a late look serves only those who asked before it began") {
    made_up_proc proc;
    proc.add(10, 0, "");
    proc.hold(10, "limits");
    lookout looks(process_table(proc.path(), 10), std::chrono::milliseconds(1));
    REQUIRE(looks.start());
    const auto before = looks.now();
    CHECK(looks.look(before).is_awaited);
    const auto after = looks.advance();
    looks.begin_turn();
    CHECK(looks.is_under_way());
    std::ofstream(proc.path() + "/10/limits").close();  // ends the waiting
    pollfd answer{looks.fd(), POLLIN, 0};
    REQUIRE(::poll(&answer, 1, 60'000) == 1);
    looks.begin_turn();
    CHECK(looks.came_late());
    CHECK(looks.look(after).is_awaited);
    CHECK(looks.look(before).all->size() == 1);
    CHECK_FALSE(looks.is_under_way());
}

TEST_CASE("a process whose first thread has ended is alive while another thread runs") {
    mainstay::guard::process_info info;
    REQUIRE(mainstay::guard::parse_status("State:\tZ (zombie)\nPid:\t7\nThreads:\t2\n", info));
    CHECK_FALSE(info.zombie);
    REQUIRE(mainstay::guard::parse_status("State:\tZ (zombie)\nPid:\t7\nThreads:\t1\n", info));
    CHECK(info.zombie);
}

TEST_CASE("one look reads the threads of only so many processes whose first thread has ended") {
    made_up_proc proc;
    for (int pid = 100; pid < 400; ++pid) {
        const auto directory = proc.path() + '/' + std::to_string(pid);
        std::filesystem::create_directories(directory + "/task/1");
        for (const char* file : {"/status", "/task/1/status"})
            std::ofstream(directory + file) << "State:\tZ (zombie)\nPid:\t" << pid << "\nNSsid:\t1\nThreads:\t2\n";
    }
    const auto all = process_table(proc.path(), 10).look_at_states().value();
    CHECK(all.size() == 300);
    CHECK(std::count_if(all.begin(), all.end(), [](const auto& each) { return each.zombie; }) == 128);
}

TEST_CASE("new processes with a copied mark below a user's systemd do not hold a halt up; one that stays does") {
    constexpr pid_t unused = 1 << 24;  // above all real pids
    auto ends_with = [](const std::string& group, bool new_ones) {
        ending_tree tree;
        for (pid_t round = 0; round < 40; ++round) {
            made_up_proc proc;
            auto pid = unused + (new_ones ? round : 0);
            proc.add(10, 0, "");
            proc.place(10, "/system.slice/mainstay.service", "");
            proc.add(pid, 10, "MAINSTAY_PROCESS=g/web/1");
            proc.place(pid, group, "");
            auto all = process_table(proc.path(), 10).look().value();
            if (tree.is_gone(all, marked_members_of(all, "g/web/", {}), SIGKILL)) return true;
        }
        return false;
    };
    const std::string of_user = "/user.slice/user-7.slice/user@7.service/app.slice/run-1.scope";
    CHECK(ends_with(of_user, true));
    CHECK_FALSE(ends_with(of_user, false));
    CHECK_FALSE(ends_with("/system.slice/mainstay.service/mainstay-g-web", true));
}

TEST_CASE("many slow files together hold a look up only for its own time") {
    made_up_proc proc;
    std::vector<std::string> paths;
    for (pid_t pid = 10; pid < 20; ++pid) {
        proc.add(pid, 0, "MAINSTAY_PROCESS=g/web/7");
        paths.push_back(proc.path() + '/' + std::to_string(pid) + "/environ");
    }
    proc.hold(10);
    auto found = timely_reader(std::chrono::milliseconds(100)).read(paths, 100);
    CHECK(found.back().text.empty());  // the time was over before its turn
    const std::fstream end_of_waiting(paths.front(), std::ios::in | std::ios::out);
}

TEST_CASE("a look leaves out the crowd of a user with thousands of groups, and nobody else") {
    made_up_proc proc;
    auto add = [&proc](pid_t pid, pid_t parent, const std::string& group) {
        proc.add(pid, parent, "");
        proc.place(pid, group, "7");
        std::ofstream(proc.path() + '/' + std::to_string(pid) + "/status", std::ios::app)
            << "Groups:\t" << std::string(20000, '1');
    };
    add(10, 0, "/system.slice/mainstay.service");
    add(11, 10, "/user.slice/user-8.slice/user@8.service/own.scope");
    for (pid_t pid = 20; pid < 30; ++pid) add(pid, 10, "/system.slice/mainstay.service/mainstay-g-web");
    for (pid_t pid = 30; pid < 40; ++pid) add(pid, 10, "/user.slice/user-7.slice/session-c1.scope");
    for (pid_t pid = 100; pid < 200; ++pid)
        add(pid, pid - 1, "/user.slice/user-7.slice/session-" + std::to_string(pid) + ".scope");
    auto all = process_table(proc.path(), 10).look();
    REQUIRE(all);
    CHECK(std::count_if(all->begin(), all->end(), [](const auto& each) { return each.pid < 100; }) == 22);
    CHECK(all->size() <= 30);
}
