// These tests cut the network and leave only a serial cable between n1 and n2. The cable has the lowest speed that
// counts at this member_timeout. The result depends on milliseconds, so each test runs with many seeds.
#include <catch2/catch.hpp>

#include "cluster/configuration.hpp"
#include "model/syntax/print.hpp"
#include "sim/world.hpp"

using namespace mainstay;
using namespace std::chrono_literals;

namespace {

std::string configuration_text() {
    std::string text = "cluster_name lab\nmember_timeout 1s\n";
    for (const char* number : {"1", "2", "3"})
        text +=
            std::string("node_name n") + number + "\nnetwork_interface eth0\nheartbeat_ip 10.0.0." + number + "/24\n";
    text +=
        "heartbeat_name cable\nheartbeat_plugin heartbeat-serial\nheartbeat_param device /dev/ttyS0\n"
        "heartbeat_param baud 9600\nheartbeat_node n1\nheartbeat_node n2\n"
        "stonith_name power\nstonith_plugin stonith-exec\n";
    for (const char* node : {"n1", "n2", "n3"})
        text += std::string("package_name on_") + node + "\nnode_name " + node + "\nservice_name s_" + node +
                "\nservice_cmd /bin/serve\n";
    return text;
}

struct cabled {
    sim::world world;
    std::string trace;

    cabled(std::uint64_t seed, const std::string& leader) : world(seed, {"n1", "n2", "n3"}, configuration_text()) {
        world.conditions().sync_max = 30ms;
        world.lay_cable("n1", "n2");
        for (const auto& name : world.names()) world.power_on(name);
        wait(4s);
        world.admin(leader, node::form_cluster{print_configuration(*cluster::parse_canonical(configuration_text()))});
        wait(world.random().between(7s, 11s));
        REQUIRE(world.leader() == world.daemon(leader));
        world.trace = [this](const std::string& line) { trace += line + '\n'; };
    }

    void wait(duration how_long) { world.run_until(world.now() + how_long); }

    void cut(const std::string& one, const std::string& other) {
        world.cut(one, other, true);
        world.cut(other, one, true);
        wait(world.random().between(0ms, 100ms));
    }

    std::uint64_t pin(const std::string& node, const std::string& reason) {
        return world.admin(node, cluster::command_body{cluster::package_pin{"on_" + node, node, reason}});
    }

    void make_changes() {
        for (int i = 0; i < 10; ++i) {
            pin("n2", "change " + std::to_string(i));
            wait(world.random().between(0ms, 100ms));
        }
    }

    // Only `beside_third` keeps its network to n3.
    void network_fails(const std::string& beside_third) {
        if (world.random().chance(0.5)) cut("n1", "n2");
        for (const char* end : {"n1", "n2"})
            if (end != beside_third) cut(end, "n3");
        cut("n1", "n2");
    }

    // The cluster still decides, and none of these nodes is reset or fenced.
    void goes_on_with(const std::vector<std::string>& nodes) {
        wait(world.random().between(500ms, 3s));
        const auto request = pin("n1", "after the cut");
        wait(20s);
        INFO(trace);
        REQUIRE(world.violation().empty());
        for (const auto& name : nodes) REQUIRE(trace.find(name + "  POWER OFF") == std::string::npos);
        const auto answer = world.answer(request);
        REQUIRE((answer && answer->result == node::admin_result::done));
    }
};

}  // namespace

TEST_CASE("the ends of a slow cable elect a leader before their leases end") {
    const auto seed = GENERATE(range(1, 101));
    CAPTURE(seed);
    cabled lab(seed, "n3");
    lab.network_fails("nobody");
    lab.goes_on_with({"n1", "n2"});
}

TEST_CASE("a node that has only a slow cable stays in the cluster, whoever leads") {
    const std::string leader = GENERATE("n1", "n2", "n3");
    const std::string beside_third = GENERATE("n1", "n2");
    const auto seed = GENERATE(range(1, 7));
    CAPTURE(leader, beside_third, seed);
    cabled lab(seed, leader);
    if (seed % 2 == 0) lab.make_changes();
    lab.network_fails(beside_third);
    lab.goes_on_with({"n1", "n2", "n3"});
}

TEST_CASE("an election over a slow cable does not wait behind copies of earlier changes") {
    const auto seed = GENERATE(range(1, 31));
    CAPTURE(seed);
    cabled lab(seed, "n1");
    lab.make_changes();
    lab.network_fails("nobody");
    lab.wait(lab.world.random().between(0ms, 6s));
    lab.world.crash_daemon("n1");
    lab.wait(2s);
    lab.goes_on_with({"n1", "n2"});
}
