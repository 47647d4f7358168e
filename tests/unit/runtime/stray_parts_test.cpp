// What a machine has of packages by itself. Each has 127.0.0.1, and a file system for its root directory.
#include "runtime/stray_parts.hpp"

#include <catch2/catch.hpp>
#include <fstream>

#include "temp_dir.hpp"

using namespace mainstay;
using namespace mainstay::runtime;

TEST_CASE("an address that the machine has is no package's, unless it is at work here") {
    configuration config;
    package_config web;
    web.name = "web";
    web.addresses.push_back({"127.0.0.1", "127.0.0.0/8", {}});
    config.packages.push_back(web);
    CHECK(stray_parts(config, {}, host_addresses(), {}) ==
          std::map<std::string, std::string>{{"web", "127.0.0.1, on lo"}});
    CHECK(stray_parts(config, {"web"}, host_addresses(), {}).empty());
    config.packages.front().type = package_config::kind::multi_node;
    CHECK(stray_parts(config, {}, host_addresses(), {}).empty());
    config.packages.front() = {};
    config.packages.front().addresses.push_back({"192.0.2.77", "192.0.2.0/24", {}});
    CHECK(stray_parts(config, {}, host_addresses(), {}).empty());
}

TEST_CASE("an address on lo for which the machine does not answer makes only that machine unfit") {
    configuration config;
    auto& web = config.packages.emplace_back();
    web.name = "web";
    web.addresses.push_back({"10.77.0.100", "10.77.0.0/24", {}});
    std::vector<host_address> here{{"eth0", *parse_address("10.77.0.1"), 24},
                                   {"lo", *parse_address("10.77.0.100"), 32}};
    const int arp_ignore = GENERATE(0, 1);
    mark_hidden(here, arp_ignore);
    CHECK(stray_parts(config, {}, here, {}).contains("web") == (arp_ignore == 0));
    CHECK(addresses_bound_to_fail(config, "n1", here).contains("web") == (arp_ignore == 1));
    web.nodes = {"n2"};
    CHECK(addresses_bound_to_fail(config, "n1", here).empty());
}

TEST_CASE("a standby notices a missing source of a bind mount, and another file system on its mount point") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    package.filesystems.push_back({.name = "/etc", .directory = "/nowhere/data", .type = "none"});
    CHECK(mounts_bound_to_fail(config, "n1", {}).empty());
    package.filesystems.push_back({.name = "/nowhere/data/part", .directory = "/nowhere/more", .type = "none"});
    CHECK(mounts_bound_to_fail(config, "n1", {}).empty());
    package.filesystems.front().name = "/nowhere/source";
    CHECK(mounts_bound_to_fail(config, "n1", {})["web"] == "/nowhere/source is missing on n1");
    CHECK(mounts_bound_to_fail(config, "n1", {"web"}).empty());
    package.filesystems = {{.name = "/etc", .directory = "/proc", .type = "none"}};
    CHECK(mounts_bound_to_fail(config, "n1", {})["web"] == "another file system is mounted on /proc on n1");
    temp_dir dir;
    std::filesystem::create_directory_symlink("/proc", dir.path + "/link");
    package.filesystems.front().directory = dir.path + "/link";
    CHECK_THAT(mounts_bound_to_fail(config, "n1", {})["web"], Catch::StartsWith("another file system is mounted"));
    std::filesystem::create_directory_symlink("/nowhere/x", dir.path + "/dangling");
    for (const auto& wrong : {dir.path + "/dangling", std::string("/etc/passwd")}) {
        package.filesystems.front().directory = wrong;
        CHECK(mounts_bound_to_fail(config, "n1", {})["web"] == wrong + " is no directory on n1");
    }
}

TEST_CASE("a mount is no finding if its package has begun during the look") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    package.filesystems = {{.name = "tmpfs", .directory = "/proc", .type = "tmpfs"}};
    auto found = mounts_bound_to_fail(config, "n1", {});
    found["db"] = "/opt/db is missing on n1";
    CHECK_FALSE(forget_own_mounts(found, {"db"}));
    CHECK(found.size() == 2);
    CHECK(forget_own_mounts(found, {"db", "web"}));
    CHECK_FALSE(found.contains("web"));
}

TEST_CASE("a standby notices a mount point that is not there, inside a file system of another package") {
    temp_dir dir;
    configuration config;
    config.packages.resize(2);
    config.packages[0].name = "outer";
    config.packages[0].filesystems = {{.name = "a", .directory = dir.path, .type = "tmpfs"}};
    config.packages[1].name = "inner";
    config.packages[1].filesystems = {{.name = "b", .directory = dir.path + "/in", .type = "tmpfs"}};
    CHECK_THAT(mounts_bound_to_fail(config, "n1", {"outer"})["inner"], Catch::Contains("package outer hides it"));
    std::filesystem::create_directory(dir.path + "/in");
    CHECK(mounts_bound_to_fail(config, "n1", {"outer"}).empty());
}

TEST_CASE("a service's program in $SGCONF is missed although the package has a script") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    package.nodes = {"n1"};
    package.run_script = "/bin/true";
    auto& service = package.services.emplace_back();
    service.command = "/nowhere/mon.sh";  // the script may mount it
    CHECK(runtime::missing_programs(config, "n1").empty());
    service.command = GENERATE("/etc/cmcluster/nowhere/mon.sh", "/usr/local/bin/mon.sh");
    CHECK_THAT(runtime::missing_programs(config, "n1")["web"], Catch::Contains("mon.sh is missing on n1"));
}

TEST_CASE("only the beginning of a very long mount point is kept, and the next line is read") {
    temp_dir dir;
    std::ofstream(dir.path + "/mounts") << "1 0 8:1 / /" << std::string(1'000'000, 'x') << " rw\n2 1 8:2 / /srv rw\n";
    auto mounted = read_mounted_devices(dir.path + "/mounts");
    CHECK(mounted["8:1"].size() < 10'000);
    CHECK(mounted["8:2"] == "/srv");
}

TEST_CASE("a program of the system is missed although the package needs another one") {
    configuration config;
    config.packages.resize(2);
    config.packages[1].name = "db";
    config.packages[1].run_script = "/bin/true";
    auto& package = config.packages[0];
    package.name = "web";
    package.nodes = {"n1"};
    package.dependencies.emplace_back().package = "db";
    auto& service = package.services.emplace_back();
    service.command = "/nowhere/server";  // db may mount it
    CHECK(runtime::missing_programs(config, "n1").empty());
    service.command = "/usr/local/bin/no-such-server";
    CHECK_THAT(runtime::missing_programs(config, "n1")["web"], Catch::Contains("no-such-server is missing on n1"));
}

TEST_CASE("any program is missed if no needed package has a script or a resource") {
    configuration config;
    for (const char* name : {"web", "app", "db"}) {
        if (!config.packages.empty()) config.packages.back().dependencies.emplace_back().package = name;
        config.packages.emplace_back().name = name;
        config.packages.back().nodes = {"n1"};
    }
    config.packages[0].services.emplace_back().command = "/nowhere/server";
    CHECK_THAT(runtime::missing_programs(config, "n1")["web"], Catch::Contains("server is missing on n1"));
    config.packages[2].run_script = "/bin/true";
    CHECK(runtime::missing_programs(config, "n1").empty());
}

TEST_CASE("nothing hides a script that the halt needs") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    package.nodes = {"n1"};
    package.run_script = "/nowhere/run";
    package.halt_script = "/nowhere/halt";
    CHECK_THAT(runtime::missing_programs(config, "n1")["web"], Catch::Contains("/nowhere/halt is missing on n1"));
}

TEST_CASE("the name of a mount point adds no fields to its line") {
    temp_dir dir;
    const std::string name = "/home/m\v-\vbtrfs\v/dev/sda\vrw";
    std::ofstream(dir.path + "/mounts") << "1 0 0:9 / " << name << " rw - fuse x rw\n";
    CHECK(read_mounted_devices(dir.path + "/mounts") == mounted_devices{{"0:9", name}});
}

TEST_CASE("a program behind cd is missed") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    package.nodes = {"n1"};
    auto& service = package.services.emplace_back();
    service.command = "cd /usr/bin && exec ./true";
    CHECK(runtime::missing_programs(config, "n1").empty());
    service.command = GENERATE("cd /nowhere && ./server", "cd /nowhere/; exec /bin/sh server");
    CHECK_THAT(runtime::missing_programs(config, "n1")["web"], Catch::Contains("server is missing on n1"));
}

TEST_CASE("a node says that an address of a package would find no interface") {
    configuration config;
    auto& package = config.packages.emplace_back();
    package.name = "web";
    const std::vector<host_address> here{{"eth0", *parse_address("10.77.0.1"), 24}};
    auto found = [&] { return addresses_bound_to_fail(config, "n1", here)["web"]; };
    SECTION("by its subnet") {
        auto& item = package.addresses.emplace_back();
        item.address = "10.77.0.100";
        item.subnet = "10.77.0.0/24";
        CHECK(found().empty());
        item.address = "10.88.0.100";
        item.subnet = "10.88.0.0/24";
        CHECK(found() == "10.88.0.100 has no interface on n1: the node has no address in 10.88.0.0/24");
        package.monitored_subnets.emplace_back().subnet = item.subnet;
        CHECK(found().empty());
    }
    SECTION("by its name") {
        auto& item = package.resources.emplace_back();
        item.plugin = "relocatable-ip";
        item.params = {{"address", "203.0.113.7"}, {"subnet", "203.0.113.7/32"}, {"interface", "lo"}};
        CHECK(found().empty());
        item.params.back().value = "nowhere0";
        CHECK(found() == "203.0.113.7 has no interface on n1: nowhere0 does not exist");
        package.external_pre_scripts = {"/make-it"};
        CHECK(found().empty());
    }
}
