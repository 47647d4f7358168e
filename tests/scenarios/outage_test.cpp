// All heartbeats fail for longer than a lease, and each node halts its packages. The node of a server comes back a
// little later than the others. The times are drawn from many seeds.
#include <fmt/core.h>
#include <catch2/catch.hpp>

#include "cluster/configuration.hpp"
#include "model/syntax/print.hpp"
#include "sim/world.hpp"

using namespace mainstay;
using namespace std::chrono_literals;

namespace {

std::string server_and_client() {
    std::string text = "cluster_name lab\nmember_timeout 1s\non_quorum_loss halt\n";
    for (int node = 1; node <= 3; ++node)
        text += fmt::format("node_name n{0}\nnetwork_interface eth0\nheartbeat_ip 10.0.0.{0}/24\n", node);
    text +=
        "stonith_name power\nstonith_plugin stonith-exec\n"
        "package_name server\nnode_name n1\nservice_name s\nservice_cmd /bin/serve\n"
        "package_name client\nnode_name n2\nservice_name c\nservice_cmd /bin/ask\n"
        "dependency_name d\ndependency_condition server = UP\ndependency_location any_node\n";
    return print_configuration(cluster::parse_canonical(text).value());
}

}  // namespace

TEST_CASE("after an outage of the network no client starts before its server") {
    const std::vector<std::string> nodes{"n1", "n2", "n3"};
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        sim::world world(seed, nodes, server_and_client());
        sim::dice random(seed);
        auto wait = [&](duration how_long) { world.run_until(world.now() + how_long); };
        auto cut = [&](const char* one, const char* other, bool is_cut) {
            world.cut(one, other, is_cut);
            world.cut(other, one, is_cut);
        };
        for (const auto& name : nodes) world.power_on(name);
        wait(4s);
        world.admin("n1", node::form_cluster{server_and_client()});
        wait(6s);

        std::string trace;
        world.trace = [&](const std::string& line) { trace += line + '\n'; };
        world.fences_take(20s);
        cut("n2", "n3", true);
        for (const auto* other : {"n2", "n3"}) cut("n1", other, true);
        wait(random.between(7s, 8s));
        cut("n2", "n3", false);
        wait(random.between(0s, 2500ms));
        for (const auto* other : {"n2", "n3"}) cut("n1", other, false);
        wait(60s);
        INFO("seed " << seed << '\n' << trace);
        CHECK(world.violation().empty());
        REQUIRE(trace.contains("start client on"));
        CHECK(trace.find("start server on") < trace.find("start client on"));
    }
}
