// Two voters have leases without end, and a third voter gives them one again. It comes at about the time at which a
// daemon of the two starts anew. That daemon is back within T, and then no machine may reset itself. The times and the
// losses are drawn from many seeds, because only one run in 200 brings the new set before the first lease.
#include <fmt/core.h>
#include <catch2/catch.hpp>

#include "cluster/configuration.hpp"
#include "model/syntax/print.hpp"
#include "sim/world.hpp"

using namespace mainstay;
using namespace std::chrono_literals;

namespace {

// Each of n1 and n2 runs a package.
std::string three_nodes() {
    std::string text = "cluster_name lab\nmember_timeout 2s\n";
    for (int node = 1; node <= 3; ++node)
        text += fmt::format("node_name n{0}\nnetwork_interface eth0\nheartbeat_ip 10.0.0.{0}/24\n", node);
    text += "stonith_name power\nstonith_plugin stonith-exec\n";
    for (int node = 1; node <= 2; ++node)
        text += fmt::format("package_name p{0}\nnode_name n{0}\nservice_name s{0}\nservice_cmd /bin/serve\n", node);
    return print_configuration(cluster::parse_canonical(text).value());
}

}  // namespace

TEST_CASE("a third voter comes back while a daemon of the other two starts anew") {
    const std::vector<std::string> nodes{"n1", "n2", "n3"};
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        sim::world world(seed, nodes, three_nodes());
        sim::dice random(seed);
        auto wait = [&](duration how_long) { world.run_until(world.now() + how_long); };
        for (const auto& name : nodes) world.power_on(name);
        wait(4s);
        world.admin("n1", node::form_cluster{three_nodes()});
        wait(6s);
        world.leave("n3");
        wait(6s);
        REQUIRE(world.committed_voters().voters.size() == 2);

        std::string trace;
        world.trace = [&](const std::string& line) { trace += line + '\n'; };
        world.conditions().loss = 0.1 * static_cast<double>(random.below(4));
        world.after(random.between(0s, 2s), [&] { world.start_daemon("n3"); });
        world.after(random.between(0s, 2s), [&] { world.crash_daemon(random.chance(0.5) ? "n1" : "n2"); });
        wait(4s);
        world.conditions().loss = 0;
        wait(10s);
        INFO("seed " << seed << '\n' << trace);
        CHECK(world.violation().empty());
        CHECK_FALSE(trace.contains("POWER OFF"));
        CHECK(world.committed_voters().voters.size() == 3);
    }
}
