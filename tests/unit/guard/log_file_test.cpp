#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "guard/log_file.hpp"
#include "guard/own_path.hpp"

using namespace mainstay::guard;

namespace {

struct directory {
    directory() {
        char name[] = "/tmp/mainstay-log-XXXXXX";
        REQUIRE(::mkdtemp(name) != nullptr);
        path = name;
    }
    ~directory() { std::filesystem::remove_all(path); }
    std::string file(const char* name) const { return path + '/' + name; }
    std::string path;
};

std::string read_file(const std::string& path) {
    std::ifstream in(path);
    std::ostringstream out;
    out << in.rdbuf();
    return out.str();
}

}  // namespace

TEST_CASE("a log never grows past its limit and keeps one old file") {
    directory d;
    log_file log(d.file("a.log"), 100);
    for (int i = 0; i < 50; ++i) log.write("0123456789\n");
    CHECK(std::filesystem::file_size(d.file("a.log")) <= 100);
    CHECK(std::filesystem::file_size(d.file("a.log.1")) == 100);
    CHECK(log.trouble().empty());
    log.write(std::string(1'000, 'x'));
    CHECK(std::filesystem::file_size(d.file("a.log")) <= 100);
}

TEST_CASE("a log goes on where it was, and anew when somebody moved it") {
    directory d;
    log_file(d.file("a.log")).write("one\n");
    log_file log(d.file("a.log"));
    log.write("two\n");
    CHECK(read_file(d.file("a.log")) == "one\ntwo\n");
    std::filesystem::rename(d.file("a.log"), d.file("moved"));
    log.write("three\n");
    CHECK(read_file(d.file("a.log")) == "three\n");
}

TEST_CASE("where nothing can be written, the text is lost and the reason kept") {
    directory d;
    log_file nowhere(d.file("no/such/a.log"));
    nowhere.write("text");
    CHECK(nowhere.trouble().find("No such file") != std::string::npos);
    CHECK(nowhere.new_trouble() == nowhere.trouble());
    CHECK(nowhere.new_trouble().empty());
    REQUIRE(::mkfifo(d.file("pipe").c_str(), 0600) == 0);
    log_file pipe(d.file("pipe"));
    pipe.write("text");
    CHECK_FALSE(pipe.trouble().empty());
}

TEST_CASE("a fifo in the place of a log is not even opened") {
    directory d;
    REQUIRE(::mkfifo(d.file("pipe").c_str(), 0600) == 0);
    const unique_fd reader(::open(d.file("pipe").c_str(), O_RDONLY | O_NONBLOCK));
    CHECK_FALSE(open_to_append(place_of(d.file("pipe")).value()));
    pollfd hangup{reader.get(), POLLIN, 0};  // comes when a writer has been there
    CHECK(::poll(&hangup, 1, 0) == 0);
}

TEST_CASE("all logs share one patience; without any, a text is written later") {
    directory d;
    log_patience shared{std::chrono::nanoseconds(1)};
    log_file(d.file("a.log"), 100, &shared).write("one\n");
    const auto used_up = shared.left;
    REQUIRE(used_up.count() <= 0);
    log_file(d.file("b.log"), 100, &shared).write("two\n");
    CHECK(shared.left == used_up);
    auto both = [&d] { return read_file(d.file("a.log")) + read_file(d.file("b.log")); };
    for (int i = 0; i < 6000 && both() != "one\ntwo\n"; ++i) ::poll(nullptr, 0, 10);  // pace: a log has no event
    CHECK(both() == "one\ntwo\n");
}

TEST_CASE("a log leads to no other file, whoever owns its directory") {
    if (::geteuid() != 0) return;  // nobody else has to be kept from anything here
    constexpr uid_t nobody = 65534;
    directory d;
    std::ofstream(d.file("victim")) << "root's\n";
    std::filesystem::create_directory(d.file("theirs"));
    auto give = [&](const std::string& path) { REQUIRE(::lchown(path.c_str(), nobody, nobody) == 0); };
    auto refused = [&d](const std::string& path, const char* why) {
        CAPTURE(path);
        log_file log(path);
        log.write("attacker's\n");
        CHECK(log.trouble().find(why) != std::string::npos);
        CHECK(read_file(d.file("victim")) == "root's\n");
    };
    std::filesystem::create_symlink(d.file("victim"), d.file("theirs/link.log"));
    std::filesystem::create_hard_link(d.file("victim"), d.file("theirs/second.log"));
    std::filesystem::create_directory_symlink(d.path, d.file("theirs/way"));
    std::ofstream(d.file("theirs/own.log")) << "";
    for (const char* name : {"theirs", "theirs/link.log", "theirs/way", "theirs/own.log"}) give(d.file(name));
    refused(d.file("theirs/link.log"), "a symbolic link");
    refused(d.file("theirs/second.log"), "another name");
    refused(d.file("theirs/way/victim"), "a symbolic link of another user");
    refused(d.file("theirs/own.log"), "another user");
    std::filesystem::create_directory_symlink(d.path, d.file("theirs/moved"));
    refused(d.file("theirs/moved/victim"), "others may write");
    std::filesystem::create_directory(d.file("sticky"));
    REQUIRE(::chmod(d.file("sticky").c_str(), 01777) == 0);
    std::filesystem::create_directory_symlink(d.path, d.file("sticky/moved"));
    refused(d.file("sticky/moved/victim"), "others may write");
    // setfacl -m u:nobody:rwx. After the version come the rights and the kind of each entry, and its user.
    const std::uint32_t acl[] = {2, 0x70001, ~0U, 0x70002, nobody, 0x50004, ~0U, 0x70010, ~0U, 0x50020, ~0U};
    REQUIRE(::chmod(d.file("sticky").c_str(), 0755) == 0);
    if (::setxattr(d.file("sticky").c_str(), "system.posix_acl_access", acl, sizeof acl, 0) == 0)
        refused(d.file("sticky/moved/victim"), "others may write");
    // A link that root made is the administrator's.
    std::filesystem::create_directory_symlink(d.file("theirs"), d.file("logs"));
    log_file good(d.file("logs/new.log"));
    good.write("text\n");
    CHECK(good.trouble().empty());
    CHECK(read_file(d.file("theirs/new.log")) == "text\n");
    // A directory of root's in that place may have got its group from the user.
    std::filesystem::create_directory(d.file("theirs/roots"));
    REQUIRE(open_to_append(place_of(d.file("theirs/roots/a.log")).value()));
    CHECK(std::filesystem::status(d.file("theirs/roots/a.log")).permissions() == std::filesystem::perms{0600});
}

TEST_CASE("a service gets no file of root's that it can rename, or that begins with its words") {
    directory d;
    std::filesystem::create_directory(d.file("open"));
    log_file log(d.file("open/a.log"), 10, nullptr, {"# log\n", d.file("safe.log")});
    auto becomes = [&d](const char* name, const std::string& text) {
        for (int i = 0; i < 6000 && read_file(d.file(name)) != text; ++i) ::poll(nullptr, 0, 10);  // pace: no event
        return read_file(d.file(name)) == text;
    };
    log.write("111\n222\n");
    CHECK(becomes("open/a.log", "# log\n222\n"));
    CHECK(becomes("open/a.log.1", "# log\n111\n"));
    REQUIRE(::chmod(d.file("open").c_str(), 0777) == 0);
    log.write("333\n");
    CHECK(becomes("safe.log", "# log\n333\n"));
    CHECK(becomes("open/a.log", "# log\n222\n"));
    log_file without_directory(d.file("missing/a.log"), 10, nullptr, {"", d.file("instead.log")});
    without_directory.write("444\n");
    CHECK(becomes("instead.log", "444\n"));
}

TEST_CASE("the tail is the last bytes, from a whole line on") {
    tail_buffer tail(20);
    tail.append("short\n");
    CHECK(tail.text() == "short\n");
    for (int i = 0; i < 100; ++i) tail.append("line " + std::to_string(i) + "\n");
    CHECK(tail.text() == "line 98\nline 99\n");
    tail.append(std::string(1'000, 'x'));
    CHECK(tail.text() == std::string(20, 'x'));
}

TEST_CASE("a set-id file in the place of a log is not written") {
    char folder[] = "/tmp/mainstay-log-XXXXXX";
    REQUIRE(::mkdtemp(folder) != nullptr);
    const auto path = std::string(folder) + "/app.log";
    std::ofstream(path) << "a program";
    for (mode_t mode : {04755U, 02755U, 0755U}) {
        CHECK(::chmod(path.c_str(), mode) == 0);
        CHECK(open_to_append(place_of(path).value()).has_value() == (mode == 0755U));
    }
    std::filesystem::remove_all(folder);
}
