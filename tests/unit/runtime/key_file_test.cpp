// A key stays root's: in its file, and when a process that has read it crashes.
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <fstream>

#include "model/syntax/parse.hpp"
#include "runtime/key_change.hpp"
#include "runtime/own_files.hpp"
#include "runtime/program_files.hpp"
#include "secret/key.hpp"
#include "temp_dir.hpp"

using namespace mainstay;

TEST_CASE("a key file that others own or may read is refused") {
    temp_dir dir;
    const auto path = dir.path + "/key";
    auto refusal = [&path] {
        auto key = secret::read_key_file(path);
        return key ? std::string() : key.error().message;
    };
    REQUIRE(secret::write_key_file(path, {1}));
    CHECK(refusal().empty());
    REQUIRE(::chmod(path.c_str(), 0640) == 0);
    CHECK_THAT(refusal(), Catch::Contains("chmod 600"));
    REQUIRE(::chown(path.c_str(), 65534, 0) == 0);
    CHECK_THAT(refusal(), Catch::Contains("chown root"));
}

TEST_CASE("a process that has read a key leaves no memory in a core dump") {
    temp_dir dir;
    std::ofstream("/proc/self/coredump_filter") << "0x33";
    REQUIRE(secret::write_key_file(dir.path + "/key", {1}));
    REQUIRE(secret::read_key_file(dir.path + "/key"));
    rlimit core{};
    REQUIRE(::getrlimit(RLIMIT_CORE, &core) == 0);
    CHECK(core.rlim_max == 0);
    std::string filter;
    std::ifstream("/proc/self/coredump_filter") >> filter;
    CHECK(filter == "00000000");
}

TEST_CASE("a look at a key or at a log that is not there yet tells who may change it") {
    temp_dir dir;
    REQUIRE(secret::write_key_file(dir.path + "/key", {1}));
    CHECK(runtime::look_at_program(dir.path + "/key").writer.empty());
    REQUIRE(::chown(dir.path.c_str(), 65534, 0) == 0);
    CHECK(runtime::look_at_program(dir.path + "/key").writer == "uid 65534");
    CHECK(runtime::look_at_program(dir.path + "/new.log").writer == "uid 65534");
}

TEST_CASE("the check warns of logs and keys that others may change") {
    std::vector<named_text> files{
        {"a.conf", "cluster_name c\nnode_name n1\npackage_name web\nscript_log_file /app/log\n"}};
    auto config = parse_configuration(files).config;
    auto named = programs_of(config);
    named.push_back({.path = "/app/key", .keyword = "arbitrator_param", .nodes = {"n1"}, .data = true});
    program_looks looks;
    auto& seen = looks["n1"].seen;
    seen["/app/log"].what = program_seen::kind::missing;
    seen["/app/key"].what = program_seen::kind::not_executable;
    CHECK(judge_programs(config, named, looks).empty());
    seen["/app/log"].writer = seen["/app/key"].writer = "anybody";
    auto found = judge_programs(config, named, looks);
    REQUIRE(found.size() == 2);
    CHECK(to_text(found[0]).starts_with("a.conf:4: warning: script_log_file: anybody may change /app/log on n1"));
    CHECK(found[1].message.starts_with("anybody may change /app/key on n1"));
}

TEST_CASE("a next key that was left behind counts no more when the key is replaced by hand") {
    temp_dir dir;
    REQUIRE(secret::write_key_file(dir.path + "/key", {1}));
    runtime::links links("n1", {}, "", {});
    auto unheard = [](const auto&, const auto&) {};
    runtime::key_change(dir.path, secret::name_of({1}), links, unheard, unheard).heard(runtime::key_offered{"n2", {2}});
    CHECK(runtime::read_cluster_keys(dir.path).value().next == secret::key{2});
    REQUIRE(secret::write_key_file(dir.path + "/key", {3}));
    CHECK_FALSE(runtime::read_cluster_keys(dir.path).value().next);
    CHECK(::access((dir.path + "/key.next").c_str(), F_OK) != 0);
}

TEST_CASE("a key file that could not be replaced counts neither for a daemon nor for an invitation") {
    temp_dir dir;
    REQUIRE(secret::write_key_file(dir.path + "/key", {1}));
    REQUIRE(secret::write_key_file(dir.path + "/key.next", {2}));
    const auto before = runtime::present_key_text(dir.path);
    REQUIRE(runtime::write_private_file(dir.path + "/key.next.used", secret::name_of({2})));
    CHECK(runtime::present_key_text(dir.path) != before);
    CHECK(runtime::read_cluster_keys(dir.path).value().key == secret::key{2});
}

TEST_CASE("a node warns if it uses a key that was to be replaced") {
    std::deque<node::happened> history{
        {.when = wall_time{0}, .actor = "root@n1", .event = "key_change_begun", .details = {{"key", "0a0a"}}}};
    CHECK(runtime::outdated_key(history, "0a0a", wall_time{5'000'000}).empty());
    CHECK(runtime::outdated_key(history, "0b0b", wall_time{60'000'000}).empty());
    CHECK_THAT(runtime::outdated_key(history, "0a0a", wall_time{60'000'000}),
               Catch::Contains("which root@n1 wanted to replace"));
    // The change has succeeded, and somebody has put the former file back. Another change would not reach this node.
    history.push_back({.event = "key_changed", .details = {{"key", "0b0b"}}});
    CHECK_THAT(runtime::outdated_key(history, "0a0a", wall_time{60'000'000}),
               Catch::Contains("Copy /etc/mainstay/key"));
}
