// What the answers of fencing devices are good for besides a status.
#include "node/fencing/device_probes.hpp"

#include <catch2/catch.hpp>

#include "moments.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

// ipmi1 switches off n1, ipmi2 switches off n2.
struct devices_lab {
    devices_lab() {
        auto& cluster = state.config.cluster;
        for (const char* number : {"1", "2"}) {
            node_config machine;
            machine.name = std::string("n") + number;
            cluster.nodes.push_back(machine);
            stonith_device device;
            device.name = std::string("ipmi") + number;
            device.plugin = "stonith-exec";
            device.nodes = {machine.name};
            cluster.stonith.push_back(device);
        }
    }
    std::vector<call_plugin> asked(time_point now) {
        effects out;
        probes.tick(state, "n1", false, now, out);
        std::vector<call_plugin> list;
        for (const auto& item : out.take())
            if (const auto* call = std::get_if<call_plugin>(&item)) list.push_back(*call);
        return list;
    }
    cluster::state state;
    device_probes probes;
};

}  // namespace

TEST_CASE("how long a fence takes is told by the answers of a device of the same kind") {
    devices_lab lab;
    CHECK_FALSE(lab.probes.time_to_fence(lab.state, lab.state.config.cluster, "n1"));
    auto calls = lab.asked(at(1'000));
    REQUIRE(calls.size() == 1);  // nobody asks about itself
    CHECK(calls[0].instance == "ipmi2");
    REQUIRE(lab.probes.answered(lab.state, {calls[0].request, call_outcome::on, ""}, {}, {at(1'400), wall_time{1}}));
    // 3 x 400 ms and the reserve; what it really takes is known after the first fence.
    CHECK(lab.probes.time_to_fence(lab.state, lab.state.config.cluster, "n1") == 11'200 * ms);
    lab.state.off_times.longest = 1'500 * ms;
    CHECK(lab.probes.time_to_fence(lab.state, lab.state.config.cluster, "n1") == 3'500 * ms);
    lab.state.config.cluster.stonith[0].plugin = "serial-strip";
    CHECK_FALSE(lab.probes.time_to_fence(lab.state, lab.state.config.cluster, "n1"));
}

TEST_CASE("a device that was called broken and switches a node off is looked at again at once") {
    devices_lab lab;
    auto calls = lab.asked(at(1'000));
    REQUIRE(lab.probes.answered(lab.state, {calls.at(0).request, call_outcome::failed, "no"}, {},
                                {at(1'100), wall_time{1}}));
    CHECK(lab.asked(at(1'200)).empty());
    cluster::fence_state fence;
    fence.done = true;
    fence.result = {1, cluster::fence_outcome::off_confirmed, "ipmi2", ""};
    lab.state.fences[node_id{2}] = fence;
    CHECK(lab.asked(at(1'300)).size() == 1);
}

TEST_CASE("what fails has all its tries before the next level switches off") {
    devices_lab lab;
    auto& cluster = lab.state.config.cluster;
    cluster.stonith.push_back(cluster.stonith[0]);
    cluster.stonith[2].name = "strip";
    lab.state.ids = {{"n1", node_id{1}}, {"n2", node_id{2}}};
    lab.state.alarms[cluster::device_alarm("ipmi1", "n2")] = {};
    auto begin = at(1'000);
    for (auto calls = lab.asked(begin); !calls.empty(); calls = lab.asked(begin))
        for (const auto& call : calls)
            REQUIRE(lab.probes.answered(lab.state, {call.request, call_outcome::on, ""}, {}, {begin, wall_time{1}}));
    auto tries = cluster.stonith[0].timeout * cluster.stonith[0].tries;
    CHECK(lab.probes.time_to_fence(lab.state, cluster, "n1") == tries + 10'000 * ms);
    lab.state.alarms.clear();
    CHECK(lab.probes.time_to_fence(lab.state, cluster, "n1") == 10'000 * ms);
    cluster.stonith[0].timeout = 5'000 * ms;  // it has no more
    CHECK(lab.probes.time_to_fence(lab.state, cluster, "n1") == 5'000 * ms);
}

TEST_CASE("a device that does not answer says nothing about the time of a fence") {
    devices_lab lab;
    auto calls = lab.asked(at(1'000));
    REQUIRE(calls.size() == 1);
    REQUIRE(lab.probes.answered(lab.state, {calls[0].request, call_outcome::failed, "no route"}, {},
                                {at(1'100), wall_time{1}}));
    CHECK_FALSE(lab.probes.time_to_fence(lab.state, lab.state.config.cluster, "n1"));
}

TEST_CASE("a device that calls a node off that is heard, and goes on doing so, switches something else") {
    devices_lab lab;
    auto calls = lab.asked(at(1'000));
    REQUIRE(calls.size() == 1);
    REQUIRE(
        lab.probes.answered(lab.state, {calls[0].request, call_outcome::off, ""}, {"n2"}, {at(1'100), wall_time{1}}));
    const auto& look = lab.probes.all().at("ipmi2");
    // Its power may have gone a moment ago.
    CHECK_FALSE(look.works);
    CHECK(lab.asked(at(1'200)).empty());
    auto silent_by = at(1'100) + 2 * lab.state.times().member_timeout;
    calls = lab.asked(silent_by);
    REQUIRE(calls.size() == 1);
    SECTION("it is heard still") {
        REQUIRE(lab.probes.answered(lab.state, {calls[0].request, call_outcome::off, ""}, {"n2"},
                                    {silent_by, wall_time{1}}));
        CHECK(look.works == false);
        CHECK(look.lives == "n2");
        CHECK(look.failing.at("n2").starts_with("it says that n2 is off, and n2 is heard: it switches something else"));
    }
    SECTION("it has booted while the answer was on its way") {
        ++lab.state.nodes[lab.state.ids["n2"] = node_id{2}].boot.machine;
        REQUIRE(lab.probes.answered(lab.state, {calls[0].request, call_outcome::off, ""}, {"n2"},
                                    {silent_by, wall_time{1}}));
        CHECK(look.lives.empty());
    }
    SECTION("it is silent now") {
        REQUIRE(
            lab.probes.answered(lab.state, {calls[0].request, call_outcome::off, ""}, {}, {silent_by, wall_time{1}}));
        CHECK(look.works == true);
    }
}

TEST_CASE("a device that fails for one node is known to work for the others") {
    devices_lab lab;
    auto& cluster = lab.state.config.cluster;
    cluster.nodes.push_back(cluster.nodes.back());
    cluster.nodes.back().name = "n3";
    cluster.stonith.resize(1);
    cluster.stonith[0].nodes.clear();
    bool both = GENERATE(false, true);
    for (const char* name : {"n2", "n3"}) {
        auto calls = lab.asked(at(1'000));
        REQUIRE(calls.size() == 1);  // one after the other
        CHECK(calls[0].arguments.front().second == name);
        bool fails = both || name == std::string("n3");
        REQUIRE(lab.probes.answered(lab.state,
                                    {calls[0].request, fails ? call_outcome::failed : call_outcome::on, "no route"}, {},
                                    {at(1'000), wall_time{1}}));
    }
    const auto& look = lab.probes.all().at("ipmi1");
    CHECK(look.works == false);
    CHECK(look.failing.at("n3") == "status of n3: no route");
    CHECK(look.fails_for_all() == both);
}

TEST_CASE("the nodes of a large cluster begin to ask a device one after the other") {
    devices_lab lab;
    auto& nodes = lab.state.config.cluster.nodes;
    for (int number = 3; number <= 10; ++number) nodes.emplace(nodes.begin())->name = "n" + std::to_string(number);
    CHECK(lab.asked(at(1'000)).empty());
    CHECK(lab.asked(at(2'900)).empty());
    CHECK(lab.asked(at(3'000)).size() == 1);  // eight nodes come before n1
}

TEST_CASE("a device that works is asked again after stonith_probe_interval") {
    devices_lab lab;
    lab.state.config.cluster.stonith[1].probe_interval = 90'000 * ms;
    auto calls = lab.asked(at(1'000));
    REQUIRE(lab.probes.answered(lab.state, {calls.at(0).request, call_outcome::on, ""}, {}, {at(2'000), wall_time{1}}));
    CHECK(lab.asked(at(91'999)).empty());
    CHECK(lab.asked(at(92'000)).size() == 1);
}

TEST_CASE("a device is not blamed for a node that was removed while it was asked") {
    devices_lab lab;
    auto calls = lab.asked(at(1'000));
    lab.state.config.cluster.nodes.pop_back();
    REQUIRE(lab.probes.answered(lab.state, {calls.at(0).request, call_outcome::failed, "no such node"}, {},
                                {at(1'100), wall_time{1}}));
    CHECK(lab.probes.all().at("ipmi2").failing.empty());
    CHECK_FALSE(lab.probes.all().at("ipmi2").works.has_value());
}

TEST_CASE("a device with other parameters has not answered yet") {
    devices_lab lab;
    auto calls = lab.asked(at(1'000));
    REQUIRE(lab.probes.answered(lab.state, {calls.at(0).request, call_outcome::on, ""}, {}, {at(1'100), wall_time{1}}));
    auto& device = lab.state.config.cluster.stonith[1];
    const bool is_for_new_node = GENERATE(false, true);
    (is_for_new_node ? device.node_params["n3"] : device.params).push_back({"user", "admni", {}});
    lab.probes.ask_again();
    CHECK(lab.asked(at(1'200)).size() == 1);
    CHECK(lab.probes.all().at("ipmi2").works.has_value() == is_for_new_node);
}
