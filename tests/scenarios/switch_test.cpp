// The switch of the clients restarts, and the heartbeats go on over another one. Meanwhile things happen that would
// harm no package on a good day. They must not do so now. The order and the times are drawn from many seeds.
#include <fmt/core.h>
#include <catch2/catch.hpp>

#include "cluster/configuration.hpp"
#include "model/syntax/print.hpp"
#include "node/packages/subnet_wait.hpp"
#include "sim/world.hpp"

using namespace mainstay;
using namespace std::chrono_literals;

namespace {

constexpr const char* clients = "10.1.0.0/24";

// web and app run on n1, db on n2, and nothing on n3.
std::string switched_cluster(const std::vector<std::string>& nodes, const std::string& description) {
    std::string text = "cluster_name lab\nmember_timeout 2s\n";
    for (const auto& name : nodes)
        text += fmt::format(
            "node_name n{0}\nnetwork_interface eth0\nheartbeat_ip 10.0.0.{0}/24\n"
            "network_interface eth1\nstationary_ip 10.1.0.{0}/24\n",
            name.back());
    text += "stonith_name power\nstonith_plugin stonith-exec\n";
    auto add = [&](const char* name, int number, const char* more) {
        text += fmt::format(
            "package_name {0}\npackage_description {4}\n{1}monitored_subnet {2}\nip_subnet {2}\nip_address 10.1.0.{3}\n"
            "service_name {0}_s\nservice_cmd /bin/serve\nservice_restart unlimited\n",
            name, more, clients, number, description);
    };
    add("web", 100, "");
    add("app", 101, "dependency_name d\ndependency_condition web = UP\n");
    add("db", 102, "node_name n2\nnode_name n1\nfailback_policy automatic\n");
    return print_configuration(cluster::parse_canonical(text).value());
}

struct switched {
    sim::world world;
    sim::dice random;
    std::string trace;
    std::set<std::size_t> kinds_done;  // of commands; some may be refused at a bad moment

    switched(std::uint64_t seed, const std::vector<std::string>& nodes)
        : world(seed, nodes, switched_cluster(nodes, "first")), random(seed) {
        for (const auto& name : nodes) world.power_on(name);
        wait(4s);
        world.admin(random.pick(nodes), node::form_cluster{switched_cluster(nodes, "first")});
        wait(6s);
        world.trace = [this](const std::string& line) { trace += line + '\n'; };
    }

    void wait(duration how_long) { world.run_until(world.now() + how_long); }

    void ask(const cluster::command_body& command) {
        const auto request = world.admin(random.pick(world.names()), command);
        wait(random.between(200ms, 3s));
        if (const auto answer = world.answer(request); answer && answer->result == node::admin_result::done)
            kinds_done.insert(command.index());
    }

    // The manual allows 2 s between the ports as they go, and 10 s as they come back.
    void restart_switch_soon() {
        const auto begin = random.between(0s, 6s);
        const auto end = begin + random.between(2s, 20s);
        for (const auto& name : world.names()) {
            world.after(begin + random.between(0s, 1500ms), [this, name] { world.subnet(name, clients, false); });
            world.after(end + random.between(0s, 8s), [this, name] { world.subnet(name, clients, true); });
        }
    }

    void restart_daemon(const std::string& name) {
        world.crash_daemon(name);
        wait(random.between(3s, 5s));
    }

    void do_something_harmless() {
        const auto name = random.pick(world.names());
        switch (random.below(7)) {
            case 0:
                return restart_daemon(name);
            case 1:
                ask(cluster::node_detach{name, "reload"});
                if (random.chance(0.5)) restart_daemon(name);
                return ask(cluster::node_attach{name});
            case 2:
                ask(cluster::node_detach{"", "new switch"});
                return ask(cluster::node_attach{});
            case 3:
                return ask(cluster::configure{switched_cluster(world.names(), std::to_string(random.next())), {}});
            case 4:
                ask(cluster::package_switching{"db", "", false});
                ask(cluster::package_maintenance{"db", "", true, "", {}});
                ask(cluster::package_maintenance{"db", "", false, "", {}});
                return ask(cluster::package_switching{"db", "", true});
            case 5:
                if (world.names().size() < 3) return;
                world.leave("n3");
                wait(random.between(3s, 6s));
                world.start_daemon("n3");
                return wait(2s);
            default:
                world.kill_service(name, "");
                return wait(random.between(0s, 3s));
        }
    }
};

}  // namespace

TEST_CASE("no package is halted while the switch of its clients restarts, whatever else is done") {
    const auto seed = GENERATE(range(1, 61), 1225, 1296, 1302, 1600, 1606);
    switched lab(seed,
                 seed % 2 == 0 ? std::vector<std::string>{"n1", "n2"} : std::vector<std::string>{"n1", "n2", "n3"});
    lab.restart_switch_soon();
    while (lab.world.now() < 40s) lab.do_something_harmless();
    lab.wait(20s);
    INFO("seed " << seed << '\n' << lab.trace);
    REQUIRE(lab.world.violation().empty());
    REQUIRE(lab.world.leader() != nullptr);
    for (const auto& [name, item] : lab.world.leader()->state().packages) {
        REQUIRE(item.generation.value == 1);
        REQUIRE(lab.world.active_on(name).size() == 1);
    }
}

TEST_CASE("each of the five harmless commands is really done") {
    switched lab(1, {"n1", "n2"});
    for (int i = 0; i < 40; ++i) lab.do_something_harmless();
    CHECK(lab.kinds_done.size() == 5);
}

TEST_CASE("the wait for a switch port grows when only an unfit node is left") {
    node::subnet_wait wait;
    wait.lacks(1s, time_point{100s});
    CHECK_FALSE(wait.goes_on(time_point{102s}));
    wait.lacks(10s, time_point{100s + 200ms});
    wait.lacks(10s, time_point{105s});
    CHECK(wait.deadline(time_point{105s}) == time_point{110s});
}

// The lease is three times member_timeout. The manual promises two of them; the last one is for the election.
TEST_CASE("three nodes keep their packages when all lose their carrier for twice member_timeout") {
    const auto seed = GENERATE(range(1, 41));
    switched lab(seed, {"n1", "n2", "n3"});
    lab.wait(lab.random.between(0s, 1s));
    for (const auto& name : lab.world.names()) lab.world.links(name, false);
    lab.wait(seed % 2 == 0 ? duration(4s) : lab.random.between(1s, 4s));
    for (const auto& name : lab.world.names()) lab.world.links(name, true);
    lab.wait(20s);
    INFO("seed " << seed << '\n' << lab.trace);
    REQUIRE(lab.world.violation().empty());
    REQUIRE(lab.world.leader() != nullptr);
    for (const auto& [name, item] : lab.world.leader()->state().packages) REQUIRE(item.generation.value == 1);
}
