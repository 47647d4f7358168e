// Which units are locked on a node, and the files that do it.
#include "runtime/unit_locks.hpp"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "runtime/own_files.hpp"
#include "temp_dir.hpp"

using namespace mainstay;

namespace {

package_config& add_unit_package(configuration& config, const char* name, const char* unit) {
    auto& package = config.packages.emplace_back();
    package.name = name;
    auto& resource = package.resources.emplace_back();
    resource.plugin = "systemd-unit";
    resource.params.push_back({"unit", unit, {}});
    return package;
}

}  // namespace

TEST_CASE("only the units of failover packages that may run on this node are locked") {
    configuration config;
    add_unit_package(config, "web", "nginx");
    add_unit_package(config, "own", "apache2").resources[0].node_params["n1"].push_back({"unit", "httpd", {}});
    add_unit_package(config, "elsewhere", "redis").nodes = {"n2"};
    add_unit_package(config, "many", "rpcbind").type = package_config::kind::multi_node;
    for (const char* wrong : {"../x", "a\nb", "a%i", "getty@", "mainstay"}) add_unit_package(config, "wrong", wrong);
    CHECK(runtime::units_to_lock(config, "n1") ==
          std::map<std::string, std::set<std::string>>{{"nginx.service", {"web"}}, {"httpd.service", {"own"}}});
}

TEST_CASE("a part opens with its unit, unless it has a permit of its own or belongs to two units") {
    auto locks =
        runtime::locks_for({{"a", {"a", "part", "named", "both"}}, {"named", {"named"}}, {"b", {"b", "both"}}});
    CHECK(locks == std::map<std::string, std::string>{{"a", "a"}, {"b", "b"}, {"named", "named"}, {"part", "a"}});
}

TEST_CASE("locks are written once, and their removal leaves an administrator's drop-ins alone") {
    temp_dir dir;
    const runtime::lock_places places{dir.path, dir.path + "/permits"};
    const std::map<std::string, std::string> locks{{"a.service", "a.service"}, {"b.service", "a.service"}};
    std::map<std::string, std::string> trouble;
    CHECK(runtime::write_locks(places, locks, trouble));
    CHECK_FALSE(runtime::write_locks(places, locks, trouble));
    CHECK_THAT(runtime::read_text(dir.path + "/b.service.d/zz-mainstay-lock.conf").text,
               Catch::EndsWith("ConditionPathExists=" + places.permits + "/a.service\n"));
    std::ofstream(dir.path + "/b.service.d/override.conf") << "[Unit]\n";
    CHECK(runtime::write_locks(places, {}, trouble));
    CHECK_FALSE(std::filesystem::exists(dir.path + "/a.service.d"));
    CHECK_FALSE(std::filesystem::exists(dir.path + "/b.service.d/zz-mainstay-lock.conf"));
    CHECK(std::filesystem::exists(dir.path + "/b.service.d/override.conf"));
    CHECK(trouble.empty());

    std::ofstream(dir.path + "/a.service.d") << "in the way";
    CHECK(runtime::write_locks(places, locks, trouble));
    CHECK_THAT(trouble["a.service"], Catch::Contains("a.service.d/zz-mainstay-lock.conf can't be written"));
}
