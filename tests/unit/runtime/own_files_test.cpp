// Files that root writes into places that other users can prepare.
#include "runtime/own_files.hpp"

#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "temp_dir.hpp"

TEST_CASE("whoever holds the former file open does not read the new one") {
    mainstay::temp_dir dir;
    auto path = dir.path + "/web.conf";
    std::ofstream(path) << "template";
    std::ifstream held(path);
    REQUIRE(mainstay::runtime::replace_file(path, "password", 0600));
    std::string word;
    held >> word;
    CHECK(word == "template");
    CHECK(mainstay::runtime::read_text(path).text == "password");
}

TEST_CASE("a file is written through a link of root, and not through one of another user") {
    mainstay::temp_dir dir;
    std::filesystem::create_directories(dir.path + "/real/below");
    std::filesystem::create_directory_symlink("real", dir.path + "/link");
    REQUIRE(mainstay::runtime::replace_file(dir.path + "/link/below/a", "text", 0600));
    CHECK(std::filesystem::exists(dir.path + "/real/below/a"));
    if (::lchown((dir.path + "/link").c_str(), 65534, 65534) != 0) return;  // only root can give a link away
    auto written = mainstay::runtime::replace_file(dir.path + "/link/below/b", "text", 0600);
    REQUIRE_FALSE(written);
    CHECK_THAT(written.error().message, Catch::Contains("link is a symbolic link of another user"));
}

TEST_CASE("the lock of an editor is no package file") {
    mainstay::temp_dir dir;
    std::filesystem::create_directory(dir.path + "/packages");
    std::filesystem::create_symlink("root@node1.4711", dir.path + "/packages/.#web.conf");
    CHECK(mainstay::runtime::read_own_files(dir.path).size() == 1);
}

TEST_CASE("a configuration file that anybody may write is not read, and keeps the files from being updated") {
    mainstay::temp_dir dir;
    auto path = dir.path + "/cluster.conf";
    REQUIRE(mainstay::runtime::replace_file(path, "evil", 0666));
    auto file = mainstay::runtime::read_own_files(dir.path).at(0);
    CHECK(file.text.empty());
    CHECK_THAT(file.unreadable, Catch::Contains("anybody may change it"));
    CHECK(mainstay::runtime::against_following(std::vector{file}).starts_with(path));
    std::filesystem::remove(path);
    CHECK(mainstay::runtime::against_following(mainstay::runtime::read_own_files(dir.path)).empty());
}
