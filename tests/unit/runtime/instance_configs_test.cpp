// Each new instance is made once before a configuration is applied, in a real plugin host.
#include "runtime/instance_configs.hpp"

#include <array>
#include <catch2/catch.hpp>

#include "model/syntax/parse.hpp"
#include "runtime/plugin_catalog.hpp"

using namespace mainstay;
using namespace mainstay::runtime;

namespace {

const host_setup on_n1{"n1", PLUGIN_DIR, {}, {}};

configuration with_device(const std::string& lines) {
    std::array files{named_text{"cluster.conf",
                                "cluster_name lab\nnode_name n1\n  network_interface eth0\n    "
                                "heartbeat_ip 10.77.0.1/24\nnode_name n2\n  network_interface eth0\n"
                                "    heartbeat_ip 10.77.0.2/24\n" +
                                    lines}};
    auto parsed = parse_files(files);
    REQUIRE(parsed.ok());
    return parsed.config;
}

problems tried(const configuration& wanted, const configuration& in_force = {}, const host_setup& setup = on_n1) {
    auto list = instances_to_try(setup, in_force, wanted);
    std::vector<plugin::instance_config> configs;
    for (const auto& item : list) configs.push_back(item.config);
    auto trials = try_plugins(HOST_PROGRAM, configs);
    REQUIRE(trials);
    return judge_trials(list, *trials);
}

const std::string strip = "stonith_name strip\n  stonith_plugin stonith-exec\n";

}  // namespace

TEST_CASE("parameters that a plugin refuses are an error before anything is applied") {
    auto wanted = with_device(strip);
    auto found = tried(wanted);
    REQUIRE(found.size() == 1);
    CHECK(to_text(found[0]) ==
          "cluster.conf:8: error: stonith_plugin: strip (stonith-exec): node n1: neither command nor off_command is "
          "given");
    CHECK(tried(wanted, wanted).empty());                              // no news
    CHECK(tried(wanted, {}, {"laptop", PLUGIN_DIR, {}, {}}).empty());  // not one of its machines
}

TEST_CASE("a fencing device that can't be asked is a warning in its own words") {
    auto found = tried(with_device(strip + "  stonith_param command /nowhere/fence\n"));
    REQUIRE(found.size() == 1);
    CHECK(found[0].severity == problem::level::warning);
    CHECK(found[0].message.starts_with("strip does not answer on n1, so a fence may fail: status of n2: "));
    CHECK(found[0].message.find("/nowhere/fence: not found") != std::string::npos);
    CHECK(tried(with_device(strip + "  stonith_param command \"echo on\"\n")).empty());
}

TEST_CASE("a device that hangs is told of, and nothing of it lives on") {
    auto found = tried(with_device(strip + "  stonith_param command \"/bin/sh -c 'sleep 1000; :'; :\"\n"));
    REQUIRE(found.size() == 1);
    CHECK(found[0].message == "strip does not answer on n1, so a fence may fail: hangs when it is asked for a status");
}

TEST_CASE("a plugin that crashes or takes too long costs nobody else his answer") {
    std::vector<plugin::instance_config> both{
        {"/nowhere.so", "a", "n1", {}, {}},
        {std::string(PLUGIN_DIR) + "/stonith-exec.so", "b", "n1", {{"command", "kill -9 $PPID"}}, {{"n2", {}}}}};
    auto trials = try_plugins(HOST_PROGRAM, both);
    REQUIRE(trials);
    CHECK(trials->at(0).refused.find("/nowhere.so") != std::string::npos);
    CHECK(trials->at(1).refused.empty());
    CHECK(trials->at(1).silent.starts_with("crashes when it is asked for a status"));
}

TEST_CASE("a fencing device is given only the nodes that it switches") {
    const std::string bmc =
        "stonith_name bmc\n stonith_plugin stonith-ipmi\n stonith_param user admin\n"
        " stonith_param password_file /nowhere\n stonith_param host 127.0.0.1\n";
    CHECK(has_errors(tried(with_device(bmc))));
    CHECK_FALSE(has_errors(tried(with_device(bmc + " stonith_node n2\n"))));
}

TEST_CASE("a device is asked about the node whose parameters have changed, also if that is not the first") {
    auto with_third = [](const std::string& command) {
        return with_device("node_name n3\n  network_interface eth0\n    heartbeat_ip 10.77.0.3/24\n" + strip +
                           "  stonith_param command \"echo on\"\n  stonith_node_param n3 command " + command + "\n");
    };
    auto found = tried(with_third("/nowhere/fence"), with_third("\"echo on\""));
    REQUIRE(found.size() == 1);
    CHECK(found[0].message.starts_with("strip does not answer on n1, so a fence may fail: status of n3: "));
}
