// What a machine has of packages by itself. Each has 127.0.0.1, and a file system for its root directory.
#include "runtime/stray_parts.hpp"

#include <catch2/catch.hpp>

using namespace mainstay;
using namespace mainstay::runtime;

TEST_CASE("an address that the machine has is no package's, unless it is at work here") {
    configuration config;
    package_config web;
    web.name = "web";
    web.addresses.push_back({"127.0.0.1", "127.0.0.0/8", {}});
    config.packages.push_back(web);
    CHECK(stray_parts(config, {}, host_addresses()) == std::map<std::string, std::string>{{"web", "127.0.0.1, on lo"}});
    CHECK(stray_parts(config, {"web"}, host_addresses()).empty());
    config.packages.front().type = package_config::kind::multi_node;
    CHECK(stray_parts(config, {}, host_addresses()).empty());
    config.packages.front() = {};
    config.packages.front().addresses.push_back({"192.0.2.77", "192.0.2.0/24", {}});
    CHECK(stray_parts(config, {}, host_addresses()).empty());
}
