// Which single faults a small cluster survives, in one situation after the other.
#include "policy/protection.hpp"
#include "base/address_words.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/staying.hpp"
#include "cluster/unfit_node.hpp"
#include "model/rules/unit_lacks.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"
#include "policy/next_nodes.hpp"
#include "policy/start_in_doubt.hpp"
#include "protection_lab.hpp"

using namespace mainstay;
using namespace mainstay::small;

TEST_CASE("all is well: every node and link may fail, a device that nothing stands in for may not") {
    CHECK(situation(text(two_strips)).told() ==
          "n1 ok\nn2 ok\nn3 ok\neth0 ok\neth1 ok\nstrip ok\nother ok\n"
          "ups: 1 of 3 voters would be left\n");
    CHECK(situation(text(strip)).told().find("strip: the only one of n1, n2, n3\n") != std::string::npos);
    auto partly = text(two_strips + "  stonith_node n1\n");
    CHECK(situation(partly).told().find("strip: the only one of n2, n3\nother ok\n") != std::string::npos);
}

TEST_CASE("the packages of a third node without a vote may not outlast a tie-break") {
    situation s(text(strip));
    s.now.tie = cluster_config::tie::proof;
    s.now.voters = {n2, n3};
    CHECK_THAT(s.told(), Catch::StartsWith("n1 ok\nn2: n1 has no vote now"));
}

TEST_CASE("a device that could not switch off one node is no protection against the others") {
    situation s(text(strip));
    s.lab.lose(n3);
    s.gone(n3);
    s.now.tie = cluster_config::tie::proof;
    s.now.voters = {n1, n2};
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
    s.fence_came_to(n3, cluster::fence_outcome::failed);
    CHECK(s.told().find("n1 ok") == std::string::npos);
    s.now.devices_seen["strip"] = wall_time{1'000'000'000};  // it was repaired
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
}

TEST_CASE("a fence that nobody has seen fail is said to be in doubt, not to be impossible") {
    situation s(text(strip));
    SECTION("the only node that could fence has just joined") {
        s.lab.say(cluster::cluster_event{n3, "strip", cluster::device_event, "alarm", {{"target", "n3"}}});
        s.now.at = s.lab.state.nodes.at(n2).status_by.when;
        CHECK_THAT(s.told(),
                   Catch::StartsWith("n1: a node that has just joined may not have tried its fencing device"));
        s.lab.say(cluster::cluster_event{n2, "strip", cluster::device_event, "alarm", {{"target", "n2"}}});
        CHECK_THAT(s.told(), Catch::StartsWith("n1: nothing could prove that n1 is dead"));
    }
    SECTION("the device has failed for a lost node whose package waits") {
        s.lab.lose(n1);
        s.gone(n1);
        s.now.self = n2;
        s.now.tie = cluster_config::tie::proof;
        s.now.voters = {n2, n3};
        s.fence_came_to(n1, cluster::fence_outcome::failed);
        CHECK_THAT(s.told(), Catch::Contains("the fence of n3 is in doubt: its fencing device has just failed for"));
    }
}

TEST_CASE("a device that fails for one node protects the others") {
    situation s(text(strip));
    for (const char* from : {"n1 for n3", "n2 for n3"})
        s.lab.say(cluster::cluster_event{n1, "strip", cluster::device_event, "alarm", {{"target", from}}});
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
    for (const char* from : {"n2 for n1", "n3"})
        s.lab.say(cluster::cluster_event{n1, "strip", cluster::device_event, "alarm", {{"target", from}}});
    CHECK(s.told().find("n1: nothing could prove that n1 is dead") == 0);
    s.lab.say(cluster::cluster_event{n1, "strip", cluster::device_event, "info", {{"target", "n2 for n1"}}});
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
}

TEST_CASE("before a change is applied, what it takes away is said") {
    situation s(text(two_strips));
    auto wanted = cluster::parse_canonical(text(strip));
    auto same = cluster::parse_canonical(text(two_strips, "member_timeout 2s"));
    REQUIRE((wanted && same));
    CHECK(policy::protection_lost(s.lab.state, s.now, *wanted) ==
          std::vector<std::string>{"PROTECTION gets worse: the loss of stonith strip would not be survived any more: "
                                   "the only one of n1, n2, n3"});
    CHECK(policy::protection_lost(s.lab.state, s.now, *same).empty());
}

TEST_CASE("a change to a halted cluster is judged by what the cluster survives when it runs again") {
    situation s(text(strip));
    s.now.tie = cluster_config::tie::proof;
    s.lab.lose(n3);
    s.gone(n3);
    s.now.voters = {n1, n2};
    s.lab.say(cluster::package_halt{"web", {1}, "test"});
    s.lab.report("web", cluster::report::halted);
    REQUIRE_FALSE(s.lab.state.packages.at("web").active());
    auto wanted = cluster::parse_canonical(text(strip + "  stonith_node n1\n  stonith_node n3\n"));
    REQUIRE(wanted);
    const auto while_it_runs = policy::protection_lost(s.lab.state, s.now, *wanted);
    REQUIRE_FALSE(while_it_runs.empty());
    s.lab.state.halted = true;
    CHECK(policy::protection_lost(s.lab.state, s.now, *wanted) == while_it_runs);
}

TEST_CASE("a change that begins to rely on a device says that it only has to be seen working") {
    const std::string on_n2 = "package_name db\n  node_name n2\n  node_name n1\n";
    situation s(text(strip, "fencing none") + on_n2);
    s.lab.run("db", n2);
    // Only n1 itself could fence n2, and it has not heard from the device yet.
    s.lab.say(cluster::cluster_event{n3, "strip", cluster::device_event, "alarm", {{"target", "n3"}}});
    s.now.devices_unseen = {"strip"};
    auto wanted = cluster::parse_canonical(text(strip) + on_n2);
    REQUIRE(wanted);
    const auto lost = policy::protection_lost(s.lab.state, s.now, *wanted);
    auto ends = [](const std::string& line) { return line.ends_with("when the fencing device is seen to work"); };
    CAPTURE(lost);
    CHECK(std::ranges::any_of(lost, ends));
}

TEST_CASE("links that only swap their names take no protection away") {
    auto all = text(two_strips) + "  ip_subnet 10.77.0.0/24\n    ip_address 10.77.0.100\n";
    situation s(all);
    for (auto at = all.find(" eth"); at != std::string::npos; at = all.find(" eth", at + 1))
        all[at + 4] = all[at + 4] == '0' ? '1' : '0';
    all.insert(all.find('\n'), GENERATE("", "\nheartbeat_port 5500"));
    auto swapped = cluster::parse_canonical(all);
    REQUIRE(swapped);
    CHECK(policy::protection_lost(s.lab.state, s.now, *swapped) == std::vector<std::string>{});
}

TEST_CASE("a node that is taken out is not missed") {
    auto with = text(two_strips);
    situation s(with);
    s.lab.lose(n3);
    s.gone(n3);
    s.now.tie = cluster_config::tie::proof;
    auto begin = with.find("node_name n3");
    auto wanted = cluster::parse_canonical(with.substr(0, begin) + with.substr(with.find("stonith_name", begin)));
    REQUIRE(wanted);
    CHECK(policy::protection_lost(s.lab.state, s.now, *wanted).empty());
}

TEST_CASE("two devices that act together are one") {
    auto levels = strip + "  stonith_level 1\nstonith_name other\n  stonith_plugin stonith-exec\n  stonith_level 1\n";
    auto told = situation(text(levels)).told();
    CHECK(told.find("strip: the only one of n1, n2, n3\nother: the only one of n1, n2, n3\n") != std::string::npos);
}

TEST_CASE("two devices with the same BMC are one") {
    const std::string host = "  stonith_node_param n2 host 10.9.0.2\n";
    auto told = situation(text(strip + host + "stonith_name other\n  stonith_plugin stonith-exec\n" + host)).told();
    CHECK(told.find("strip: no other one could fence n2\nother: no other one could fence n2\n") != std::string::npos);
}

TEST_CASE("one node is off already") {
    situation s(text(two_strips));
    s.gone(n3);
    CHECK(s.told().find("n1: 1 of 3 voters would be left\nn2: 1 of 3 voters would be left\neth0 ok\neth1 ok\n") == 0);
    // Shrunk to two, each can be passed by.
    s.now.voters = {n1, n2};
    s.now.tie = cluster_config::tie::proof;
    CHECK(s.told().find("n1 ok\nn2 ok\neth0 ok\neth1 ok\n") == 0);
    s.now.tie = cluster_config::tie::none;
    CHECK(s.told().find("n1: 1 of 2 voters would be left\n") == 0);
}

TEST_CASE("a link is down for one node: the other link must hold") {
    situation s(text(two_strips));
    s.now.heard_on["eth1"].erase(n3);
    // Without eth0 n3 is alone and fenced; the other two go on.
    CHECK(s.told().find("eth0 ok\neth1 ok\n") != std::string::npos);
    s.now.heard_on["eth1"] = {n1};
    // Only n1 is heard on eth1, so that link is down already. It is left out: nothing is promised about its loss.
    CHECK(s.told().find("eth1") == std::string::npos);
    CHECK(s.told().find("eth0: n1 hears nobody over the other links, and can't tell whether the others do\n") !=
          std::string::npos);
}

TEST_CASE("a package that has nowhere to go names the one that it needs") {
    situation s(text(two_strips) + "package_name app\ndependency_name d\ndependency_condition web = UP\n");
    s.lab.run("app", n1);
    REQUIRE(s.lab.say(cluster::package_switching{"app", "", true}).accepted);
    REQUIRE(s.lab.say(cluster::package_switching{"web", "n2", false}).accepted);
    CHECK_THAT(s.told(), Catch::StartsWith("n1: app has nowhere to go, and neither has web, which it needs"));
}

TEST_CASE("a package that has nowhere to go, or whose node can't be proven dead") {
    situation s(text(two_strips));
    CHECK(s.lab.say(cluster::package_switching{"web", "n2", false}, "alice@n1").accepted);
    CHECK(s.told().find("n1: web has nowhere to go\nn2 ok\n") == 0);
    situation failed(text(strip));
    failed.fence_came_to(n1, cluster::fence_outcome::failed);
    CHECK(failed.told().find("n1: nothing could prove that n1 is dead, web would wait\nn2 ok\n") == 0);
    // An armed watchdog can.
    failed.lab.state.nodes.at(n1).watchdog = duration{5'000'000};
    CHECK(failed.told().find("n1 ok\nn2 ok\n") == 0);
    CHECK(failed.told().find("strip: the only one of n2, n3\n") != std::string::npos);
}

TEST_CASE("a fence that failed because one node can't reach the device leaves the other nodes able to fence") {
    situation s(text(strip));
    s.fence_came_to(n1, cluster::fence_outcome::failed);
    s.lab.state.fences.at(n1).request.executor = n2;
    s.lab.state.alarms[cluster::device_alarm("strip", "n2", "n1")] = {};
    CHECK(s.told().find("n1 ok\nn2 ok\nn3 ok\n") == 0);
    s.lab.state.alarms[cluster::device_alarm("strip", "n3", "n1")] = {};
    CHECK(s.told().find("n1: nothing could prove") == 0);
}

TEST_CASE("a node without a vote does not break the tie for a voter that can't fence") {
    situation s(text(strip));
    s.lab.state.alarms[cluster::device_alarm("strip", "n2")] = {};
    s.now.tie = cluster_config::tie::proof;
    CHECK(s.told().starts_with("n1 ok\n"));
    s.now.voters.erase(n3);
    CHECK_THAT(s.told(), Catch::StartsWith("n1: 1 of 2 voters would be left, and no fence would break the tie\nn2 ok"));
}

TEST_CASE("two devices of one level are of no use if no node reaches both") {
    situation s(
        text(strip + "  stonith_level 1\nstonith_name other\n  stonith_plugin stonith-exec\n  stonith_level 1\n"));
    s.lab.state.alarms[cluster::device_alarm("strip", "n2")] = {};
    CHECK(s.told().starts_with("n1 ok\n"));
    s.lab.state.alarms[cluster::device_alarm("other", "n3")] = {};
    CHECK_THAT(s.told(), Catch::StartsWith("n1: nothing could prove"));
}

TEST_CASE("two nodes that do not hear each other depend on the third, whichever node is asked") {
    situation s(text(two_strips));
    s.now.apart = {{n1, n3}};
    SECTION("the third") { s.now.self = n2; }
    SECTION("the third has no vote, so the two would break a tie") {
        s.now.voters.erase(n2);
        s.now.tie = cluster_config::tie::proof;
    }
    SECTION("one of the two") {
        for (auto& [link, heard] : s.now.heard_on) heard.erase(n3);
    }
    CHECK(s.told().find("n1 ok\nn2: the others would not hear each other\nn3 ok\n") == 0);
}

TEST_CASE("two links that each work in one direction join two nodes, and both are needed") {
    situation s(text(two_strips));
    for (auto& [link, heard] : s.now.heard_on) heard = {n1};
    s.now.crossed = {n2, n3};
    CHECK_THAT(s.told(), Catch::StartsWith("n1 ok\nn2 ok\nn3 ok\neth0: ") && Catch::Contains("\neth1: "));
}

TEST_CASE("a node that is being stopped stands in for nobody") {
    situation s(text(two_strips));
    CHECK(s.lab.say(cluster::node_admin{"n1", false}, "shutdown@n1").accepted);
    s.lab.state.packages.at("web").phase = cluster::package_phase::halting;
    CHECK(s.told().find("n1 ok\nn2: web has nowhere to go\nn3 ok\n") == 0);
    s.gone(n3);
    CHECK(s.told().find("n2: the service of the other nodes is stopped, or is stopping\n") != std::string::npos);
}

TEST_CASE("a package that may not fail over once more would stay down") {
    situation s(text(two_strips, "", "") + "  failover_limit 1\n  failover_limit_time 10m\n");
    s.now.at = wall_time{700'000'000};
    CHECK(s.told().find("n1 ok\n") == 0);
    s.lab.state.packages["web"].failovers = {wall_time{200'000'000}};
    CHECK(s.told().find("n1: web has used up its failover_limit and would stay down\n") == 0);
    const policy::plan made(s.lab.state);
    CHECK(policy::next_nodes(s.lab.state, made, s.now.at).of("web") == node_id{});
    s.now.at = wall_time{900'000'000};
    CHECK(s.told().find("n1 ok\n") == 0);
    CHECK(policy::next_nodes(s.lab.state, made, s.now.at).of("web") == n2);
}

TEST_CASE("NEXT does not count a client that is halted first and then goes to another node") {
    auto package = [](const std::string& name, const std::string& more) {
        return "package_name " + name + "\nrun_script /bin/true\nhalt_script /bin/true\n" + more;
    };
    const std::string needs = "dependency_name d\ndependency_condition db = UP\ndependency_location ";
    situation s(text(two_strips) +
                package("db", "failover_policy min_package_node\nnode_name n1\nnode_name n2\nnode_name n3\n") +
                package("idle", "node_name n2\n") +
                package("moves", needs + "different_node\nnode_name n1\nnode_name n2\n") +
                package("stays", needs + "any_node\nnode_name n2\n"));
    s.lab.run("db", n3);
    s.lab.run("idle", n2);
    s.lab.run("moves", n1);
    s.lab.run("stays", n2);
    const policy::plan made(s.lab.state);
    CHECK(policy::next_nodes(s.lab.state, made, s.now.at).of("db") == n1);
}

TEST_CASE("while fence_limit is used up, the packages of a lost node would wait") {
    situation s(text(two_strips, "fence_limit 1"));
    s.now.at = wall_time{700'000'000};
    s.lab.state.fence_times = {wall_time{200'000'000}};
    CHECK(s.told().find("n1: fence_limit is used up, web would wait\n") == 0);
    SECTION("until its time has passed") { s.now.at = wall_time{900'000'000}; }
    SECTION("but not for a tie-break") {
        s.gone(n3);
        s.now.voters.erase(n3);
        s.now.tie = cluster_config::tie::proof;
    }
    CHECK(s.told().find("n1 ok\n") == 0);
}

TEST_CASE("a fence verifies its device only if nothing else explains the silence and the boot") {
    situation s(text(strip));
    auto& state = s.lab.state;
    s.fence_came_to(n1, cluster::fence_outcome::off_confirmed);
    auto& fence = state.fences.at(n1);
    fence.result.device = "strip";
    CHECK_FALSE(cluster::has_hit(state, n1));
    ++state.nodes.at(n1).boot.machine;
    CHECK(cluster::has_hit(state, n1));
    SECTION("after a failure, the device has to switch the machine on") {
        fence.request.reason = "tie-break";
        state.config.cluster.fence_action = cluster_config::after_off::off;
    }
    SECTION("a node that has left is silent anyway") {
        fence.request.reason = cluster::reason_of_asked_fence("alice@n2", false);
    }
    SECTION("it has reset itself after its package was started elsewhere") {
        s.lab.run("web", n2);
        state.packages.at("web").proof = cluster::proof_kind::fenced;
        const bool is_clock_ahead = GENERATE(false, true);
        const wall_time present{state.nodes.at(n1).status_by.when.us + (is_clock_ahead ? 81'000'000 : 0)};
        CHECK(cluster::alarms_after_reset(state, n1, wall_time{fence.confirmed.us + 100'000}, present).empty());
        for (const auto& alarm :
             cluster::alarms_after_reset(state, n1, wall_time{fence.confirmed.us + 80'000'000}, present))
            CHECK(s.lab.say(alarm).accepted);
        CHECK(state.alarms.contains("web active_twice"));
        CHECK(cluster::is_distrusted(state, "strip") == !is_clock_ahead);
    }
    SECTION("it has reset itself before the fence, and would have booted anyway") {
        fence.request.reason = "lost while it runs packages";
        CHECK(s.lab.say(cluster::cluster_event{n1, "", "self_reset", "warning", {}}).accepted);
        CHECK_FALSE(cluster::is_distrusted(state, "strip"));
    }
    CHECK_FALSE(cluster::has_hit(state, n1));
}

TEST_CASE("arbitrators are asked about only where they break ties") {
    auto arbitrator = "arbitrator_name tie\n  arbitrator_plugin arbitrator-server\n";
    situation s(text(two_strips, "tie_break arbitrator", arbitrator));
    CHECK(s.told().find("tie") == std::string::npos);
    s.now.tie = cluster_config::tie::arbitrator;
    CHECK(s.told().find("tie ok\n") != std::string::npos);  // three voters need none
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
    CHECK(s.told().find("tie: no other could break a tie\n") != std::string::npos);
    CHECK(s.lab.say(cluster::cluster_event{n2, "tie", "arbitrator_lost", "alarm", {{"target", "n2"}}}).accepted);
    CHECK(s.told().find("n1: 1 of 2 voters would be left\nn2 ok\n") == 0);
    CHECK(s.lab.say(cluster::cluster_event{n1, "tie", "arbitrator_lost", "alarm", {{"target", "n1"}}}).accepted);
    CHECK(s.told().find("tie") == std::string::npos);  // what is lost already is no loss to survive
}

TEST_CASE("a node that has just started does not vouch for an arbitrator that another node misses") {
    situation s(
        text(two_strips, "tie_break arbitrator", "arbitrator_name tie\n  arbitrator_plugin arbitrator-server\n"));
    s.now.tie = cluster_config::tie::arbitrator;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.lab.say(cluster::cluster_event{n1, "tie", "arbitrator_lost", "alarm", {{"target", "n1"}}}).accepted);
    s.now.at = s.lab.state.nodes.at(n2).status_by.when;
    CHECK(s.told().starts_with("n1: 1 of 2 voters would be left\n"));
    s.now.at.us += 60'000'000;
    CHECK(s.told().starts_with("n1 ok\n"));
}

TEST_CASE("a spare arbitrator breaks no tie until a voter set names it") {
    auto two =
        "arbitrator_name tie\n  arbitrator_plugin arbitrator-server\n"
        "arbitrator_name spare\n  arbitrator_plugin arbitrator-server\n";
    situation s(text(two_strips, "tie_break arbitrator", two));
    s.now.tie = cluster_config::tie::arbitrator;
    s.now.arbitrator = "tie";
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
    CHECK(s.lab.say(cluster::cluster_event{n2, "tie", "arbitrator_lost", "alarm", {{"target", "n2"}}}).accepted);
    CHECK(s.told().find("n1: 1 of 2 voters would be left\nn2 ok\n") == 0);
}

TEST_CASE("an armed watchdog is a proof for packages, and breaks no tie") {
    situation s(text(two_strips, "tie_break proof"));
    s.now.tie = cluster_config::tie::proof;
    s.gone(n3);
    s.now.voters = {n1, n2};
    for (auto& [id, node] : s.lab.state.nodes) node.watchdog = duration{2'000'000};
    CHECK(s.told().find("n1 ok\n") == 0);
    s.fence_came_to(n1, cluster::fence_outcome::unknown);
    CHECK(s.told().find("n1: 1 of 2 voters would be left, and no fence would break the tie\n") == 0);
}

namespace {

// Each interface of every node on the switch of that name.
std::string with_switches(std::string configuration, const std::string& eth0, const std::string& eth1) {
    for (auto [subnet, name] : {std::pair{"heartbeat_ip 10.77", &eth0}, std::pair{"heartbeat_ip 10.78", &eth1}})
        for (auto at = configuration.find(subnet); at != std::string::npos; at = configuration.find(subnet, at + 1))
            configuration.insert(configuration.find('\n', at) + 1, "    network_switch " + *name + "\n");
    return configuration;
}

}  // namespace

TEST_CASE("a declared switch takes all links with it that hang on it") {
    CHECK(situation(with_switches(text(two_strips), "left", "right")).told().find("eth1 ok\nleft ok\nright ok\n") !=
          std::string::npos);
    CHECK(situation(with_switches(text(two_strips), "one", "one")).told().find("one: 1 of 3 voters would be left\n") !=
          std::string::npos);
}

TEST_CASE("a declared switch takes the devices with it that are reached over it") {
    auto same =
        strip + "  stonith_switch left\nstonith_name other\n  stonith_plugin stonith-exec\n  stonith_switch left\n";
    auto told = situation(with_switches(text(same), "left", "right")).told();
    CHECK(told.find("left: no fencing device would be left for n1, n2, n3\nright ok\n") != std::string::npos);
    // The serial strip stays.
    auto mixed = strip + "  stonith_switch left\nstonith_name other\n  stonith_plugin stonith-exec\n";
    CHECK(situation(with_switches(text(mixed), "left", "right")).told().find("left ok\nright ok\n") !=
          std::string::npos);
}

TEST_CASE("a package whose address hangs on the switch: watched it moves, if it can, else it could not be reached") {
    const std::string address = "  ip_subnet 10.77.0.0/24\n    ip_address 10.77.0.100\n";
    const std::string watched = "  monitored_subnet 10.77.0.0/24\n";
    auto made = [&](const std::string& package) {
        situation s(with_switches(text(two_strips), "left", "right") + package);
        for (node_id node : {n1, n2, n3})
            CHECK(s.lab.say(cluster::subnet_seen{node, {1, 1}, "10.77.0.0/24", true}).accepted);
        return s;
    };
    CHECK(made(address).told().find(
              "left: web could not be reached at 10.77.0.100: subnet 10.77.0.0/24 is not monitored\n") !=
          std::string::npos);
    CHECK(made(address + watched).told().find("left: web has nowhere to go\nright ok\n") != std::string::npos);
}

TEST_CASE("a management controller on the power source of its node proves nothing when that fails") {
    auto other_source = "event_name other\n  event_plugin ups-nut\n";
    auto fed = [&](const std::string& source) {
        auto configuration = text(strip + "  stonith_power_source " + source + "\n", "", other_source);
        // n3 alone hangs on ups: two of three voters stay.
        auto place = configuration.find("  power_source ups\n");
        return configuration.erase(place, std::string("  power_source ups\n").size());
    };
    situation same(fed("ups"));
    CHECK(same.told().find("ups: no fencing device would be left for n1, n2\n") != std::string::npos);
    situation apart(fed("other"));
    CHECK(apart.told().find("ups ok\nother: no fencing device would be left for n1, n2, n3\n") != std::string::npos);
}

TEST_CASE("a voter whose store is another one now is there and has no vote") {
    situation now(text(two_strips));
    now.now.without_store = {n3};
    auto told = now.told();
    CHECK(told.find("n1: 1 of 3 voters would be left\n") != std::string::npos);
    CHECK(told.find("n3 ok\n") != std::string::npos);
}

TEST_CASE("a package that has to make room for another is not survived, unless it starts elsewhere") {
    bool elsewhere = GENERATE(false, true);
    auto small = text(two_strips) + "  priority 10\n  weight_name load\n  weight_value 3\n" +
                 "package_name batch\n  node_name n2\n" + (elsewhere ? "  node_name n3\n" : "") +
                 "  run_script /bin/true\n  halt_script /bin/true\n"
                 "  priority 20\n  weight_name load\n  weight_value 3\n";
    auto begin = small.find("node_name n2");
    small.insert(begin + std::string("node_name n2\n").size(), "  capacity_name load\n  capacity_value 5\n");
    situation s(small);
    s.lab.run("batch", n2);
    CHECK(s.told().starts_with("n1 ok\n") == elsewhere);
    s.lab.say(cluster::package_switching{"batch", "", false});
    CHECK(s.told().starts_with("n1: batch would have to make room, and has nowhere to go\n"));
}

TEST_CASE("what runs on a detached node is missed by nobody, whether its service runs or not") {
    situation s(text(two_strips));
    for (node_id node : {n1, n2, n3}) s.lab.boot(node, {1, 2});
    s.lab.say(cluster::package_halt_asked{"web"});
    s.lab.report("web", cluster::report::halted);
    s.lab.run("web", n2);
    REQUIRE(s.lab.say(cluster::node_detach{"n2", "upgrade"}).accepted);
    CHECK(s.told().find("n2: n2 is detached, web would not fail over\n") != std::string::npos);
    s.gone(n2);
    CHECK(s.told().find("n2: n2 is detached, web would not fail over\n") != std::string::npos);
    CHECK(s.told().find("ups: n2 is detached, web would not fail over\n") != std::string::npos);
}

TEST_CASE("no fence breaks a tie while one of the two voters is detached") {
    situation s(text(two_strips));
    s.now.tie = cluster_config::tie::proof;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK_THAT(s.told(), Catch::Contains("n2 ok"));
    s.lab.state.detached[GENERATE(n1, n2)] = {};
    CHECK_THAT(s.told(), Catch::Contains("n2: 1 of 2 voters would be left"));
}

TEST_CASE("an arbitrator that no voter set names yet breaks no tie") {
    situation s(
        text(two_strips, "tie_break arbitrator", "arbitrator_name tie\n  arbitrator_plugin arbitrator-server\n"));
    s.now.tie = cluster_config::tie::arbitrator;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.told().find("n1 ok\nn2 ok\n") == 0);
    s.now.no_arbitrator_named = true;
    CHECK(s.told().find("n1: 1 of 2 voters would be left\n") == 0);
}

TEST_CASE("a standby that lacks a program of the package is no protection") {
    situation s(text(two_strips));
    s.lab.state.alarms["web program_missing n2"].text = "nginx.service is masked";
    CHECK(s.told().starts_with("n1: "));
}

TEST_CASE("a needed package avoids a node that is unfit for its follower, and no alarm makes a promise") {
    situation s(text(two_strips) +
                "  node_name n3\npackage_name app\ndependency_name d\ndependency_condition web = UP\n");
    s.lab.run("app", n1);
    REQUIRE(s.lab.say(cluster::package_switching{"app", "", true}).accepted);
    auto& alarms = s.lab.state.alarms;
    CHECK(policy::next_node(s.lab.state, "web") == n2);
    alarms["app program_missing n2"].text = "/bin/app is missing";
    CHECK(policy::next_node(s.lab.state, "web") == n3);
    CHECK(s.told().starts_with("n1 ok"));
    // An alarm may be out of date, so that node is better than one where the follower may not start at all.
    REQUIRE(s.lab.say(cluster::package_switching{"app", "n3", false}).accepted);
    CHECK(policy::next_node(s.lab.state, "web") == n2);
    REQUIRE(s.lab.say(cluster::package_switching{"app", "n3", true}).accepted);
    alarms.clear();
    REQUIRE(s.lab.say(cluster::package_switching{"app", "n2", false}).accepted);
    CHECK(s.told().starts_with("n1: app has nowhere to go"));
    alarms["web program_missing n2"].text = "nginx.service is masked";
    CHECK(s.told().starts_with("n1 ok"));  // such a node is tried last
    alarms.clear();
    alarms["web stray_part n2"].text = "nginx runs outside of systemd";
    CHECK(s.told().starts_with("n1: web would try n2 first, where app could not follow"));
    REQUIRE(s.lab.say(cluster::node_admin{"n2", false}).accepted);
    CHECK(s.told().find("would try") == std::string::npos);
}

// With the former search, this held the turn of a node up for seconds.
TEST_CASE("the move of a long chain is refused for a package in its middle") {
    auto chain = text(two_strips);
    for (int i = 1; i <= 200; ++i) {
        chain += "package_name p" + std::to_string(i) + "\npriority " + std::to_string(1000 - i) + "\n";
        for (int j = std::max(1, i - 8); j < i; ++j)
            chain +=
                "dependency_name d" + std::to_string(j) + "\ndependency_condition p" + std::to_string(j) + " = UP\n";
    }
    cluster_lab lab(chain);
    for (int i = 1; i <= 200; ++i) {
        REQUIRE(lab.say(cluster::package_switching{"p" + std::to_string(i), "", true}).accepted);
        lab.run("p" + std::to_string(i), n1);
    }
    const cluster::package_move move{"p200", "n3"};
    CHECK(policy::against_sending(lab.state, move).empty());
    lab.state.alarms["p100 program_missing n3"].text = "/bin/p100 is missing";
    CHECK_THAT(policy::against_sending(lab.state, move), Catch::Contains("p100"));
    // The reason of a package that is down names only the ends of the chain.
    for (auto& [name, item] : lab.state.packages) item.phase = cluster::package_phase::down;
    REQUIRE(lab.say(cluster::package_switching{"p1", "", false}).accepted);
    const auto told = policy::explain(lab.state, "p200").headline;
    CHECK_THAT(told, Catch::Contains("there: ...: needs p1 there"));
}

TEST_CASE("a needed package does not fail back to a node that is unfit for its follower") {
    cluster_lab lab(text(two_strips) +
                    "  node_name n3\n  failback_policy automatic\n"
                    "package_name app\ndependency_name d\ndependency_condition web = UP\n");
    lab.run("web", n2);
    REQUIRE(lab.say(cluster::package_switching{"app", "", true}).accepted);
    CHECK(policy::plan(lab.state).find("web")->where == n1);
    lab.state.alarms["app program_missing n1"].text = "/bin/app is missing";
    CHECK(policy::plan(lab.state).find("web")->where == n2);
    CHECK(policy::next_node(lab.state, "web") == n3);
}

TEST_CASE("a unit that lacks only a part still takes the place of a less important package") {
    situation s(text(two_strips) +
                "  priority 1\n  dependency_name d\n  dependency_condition test = DOWN\n"
                "package_name test\n  node_name n2\n  dependency_name d\n  dependency_condition web = DOWN\n");
    s.lab.run("test", n2);
    auto& alarm = s.lab.state.alarms["web program_missing n2"].text;
    alarm = "nginx.service is masked";
    CHECK_FALSE(policy::next_node(s.lab.state, "web"));
    alarm = lack_text("all.target needs metrics.service, which is masked", "n2");
    CHECK(policy::next_node(s.lab.state, "web") == n2);
}

TEST_CASE("a standby with a stray server is no protection for a package that mounts") {
    const bool mounts = GENERATE(false, true);
    situation s(text(two_strips) + (mounts ? "  fs_name /dev/sdb\n  fs_directory /srv\n  fs_type ext4\n" : ""));
    s.lab.state.alarms["web stray_part n2"].text = "resource r (systemd-unit nginx) is running";
    CHECK(s.told().starts_with(mounts ? "n1: web would go to n2, where its stray server" : "n1 ok"));
}

TEST_CASE("a package that a failback is going to halt is not blamed on the loss of a node") {
    const std::string packages =
        "package_name app\n  dependency_name d\n  dependency_condition db = UP\n"
        "package_name db\n  node_name n3\n  node_name n2\n  priority 1\n";
    situation s(text(two_strips) + packages);
    s.lab.run("db", n2);
    s.lab.run("app", n2);
    s.lab.state.packages.at("app").switching = false;
    auto wanted = cluster::parse_canonical(text(two_strips) + packages + "  failback_policy automatic\n");
    REQUIRE(wanted);
    CHECK(policy::protection_lost(s.lab.state, s.now, *wanted).empty());
}

TEST_CASE("a node that hears nobody in the network of the clients comes last, and is no protection") {
    const std::string address = "  ip_subnet 10.77.0.0/24\n  ip_address 10.77.0.100\n";
    auto fail_link_of_n2 = [](situation& s, const char* link) {
        for (node_id node : {n1, n2, n3}) s.lab.state.subnets[node]["10.77.0.0/24"].up = true;
        s.lab.state.alarms[cluster::link_alarm(link, "n2")].text = "down";
    };
    situation two(text(two_strips) + address);
    fail_link_of_n2(two, "eth1");
    CHECK(two.told().starts_with("n1 ok"));
    fail_link_of_n2(two, "eth0");
    CHECK(two.told().starts_with("n1: web would go to n2, where heartbeat link eth0"));
    auto refusal_of = [&two](const char* node) {
        return policy::against_sending(two.lab.state, cluster::package_move{"web", node});
    };
    CHECK_THAT(refusal_of(""), Catch::Contains("would go to n2, where heartbeat link eth0"));
    CHECK(refusal_of("n2").empty());
    two.lab.state.alarms[cluster::link_alarm("eth0", "n1")].text = "down";
    CHECK_FALSE(refusal_of("").empty());
    two.lab.state.alarms.erase(cluster::link_alarm("eth0", "n2"));
    CHECK(refusal_of("").empty());  // n3 hears n2
    two.lab.state.nodes.at(n3).status = cluster::node_status::fenced;
    CHECK_FALSE(refusal_of("").empty());
    situation three(text(two_strips) + "  node_name n3\n" + address);
    fail_link_of_n2(three, "eth0");
    CHECK(three.told().starts_with("n1 ok"));
}

TEST_CASE("a package that could not mount its directory over that of another one is not protected") {
    auto mount = [](const std::string& place) {
        return "  fs_name tmpfs\n  fs_type tmpfs\n  fs_directory " + place + "\n";
    };
    situation s(text(two_strips) + mount("/srv/a") + "package_name inner\n  node_name n2\n" + mount("/srv/a/b"));
    CHECK(s.told().starts_with("n1 ok"));
    s.lab.run("inner", n2);
    CHECK(s.told().starts_with("n1: web would go to n2, and could not mount /srv/a"));
}

TEST_CASE("a package whose changed check has never passed is not protected") {
    situation s(text(two_strips));
    s.lab.state.alarms["part web/" + cluster::answers_part("s")].text =
        std::string("package web on n1: service in doubt: ") + cluster::never_passed;
    CHECK(s.told().starts_with("n1: web has a check that has never passed"));
    const cluster::package_move move{.package = "web", .node = "n2"};
    CHECK(policy::against_sending(s.lab.state, move).starts_with("package web has not passed"));  // it may hang
    s.lab.state.alarms.begin()->second.text += std::string(cluster::and_has_failed) + ": exit 7";
    CHECK(policy::against_sending(s.lab.state, move).starts_with("package web fails a check"));
}

TEST_CASE("a package that has got a generic resource which nobody sets is not protected") {
    situation s(text(two_strips) + "  generic_resource_name lun\n");
    CHECK(s.told().starts_with("n1: web would go to n2, and its start would wait: generic resource lun"));
    CHECK(policy::against_sending(s.lab.state, cluster::package_move{"web", ""})
              .starts_with("the start on n2 would wait"));
    CHECK(policy::is_likely_to_fail_on(s.lab.state, "web", n2));
    CHECK_THAT(policy::explain(s.lab.state, "web").nodes.at(1).line(), Catch::Contains("a start would wait, because"));
    s.lab.state.resources["lun"][n1].value = 1;
    CHECK(s.told().starts_with("n1 ok"));
}

TEST_CASE("a package whose address some node has by itself is not protected") {
    situation s(text(two_strips));
    REQUIRE(s.lab
                .say(cluster::cluster_event{
                    n3, "web", cluster::stray_event, "alarm", {{"target", "n3"}, {"said", "10.77.0.100, on eth0"}}})
                .accepted);
    CHECK(s.told().starts_with("n1: "));
    CHECK_THAT(policy::against_sending(s.lab.state, cluster::package_move{"web", "n2"}),
               Catch::Contains("n3 has a part"));
}

TEST_CASE("a device in the only network can't break the tie when that network fails") {
    auto two_nodes = [](const std::string& device) {
        situation s(text(strip + "  stonith_param host " + device + "\n"));
        s.lab.lose(n3);
        s.gone(n3);
        s.now.tie = cluster_config::tie::proof;
        s.now.voters = {n1, n2};
        s.now.heard_on["eth1"] = {n1};
        return s.told();
    };
    CHECK_THAT(two_nodes("10.99.0.9"), Catch::Contains("eth0 ok"));
    CHECK_THAT(two_nodes("10.77.0.9"), Catch::Contains("eth0: the only one that joins the nodes"));
}

TEST_CASE("the clients' network is one of the faults, and is counted once") {
    auto told = [](const std::string& package) {
        auto all = text(two_strips);
        all.insert(all.find("node_name n2"), "  network_interface eth2\n    stationary_ip 10.79.0.1/24\n");
        situation s(all + package);
        return s.told();
    };
    CHECK_THAT(told("  ip_subnet 10.77.0.0/24\n    ip_address 10.77.0.100\n"),
               Catch::Contains("eth0: clients could not reach web at 10.77.0.100\neth1 ok\nstrip ok\n"));
    const std::string apart = "eth0 ok\neth1 ok\n10.79.0.0/24: clients could not reach web at 10.79.0.100\nstrip ok\n";
    CHECK_THAT(told("  ip_subnet 10.79.0.0/24\n    ip_address 10.79.0.100\n"), Catch::Contains(apart));
    CHECK_THAT(told("  resource_name ip\n    resource_plugin relocatable-ip\n    resource_param address 10.79.0.100\n"),
               Catch::Contains(apart));
    CHECK_THAT(told("  monitored_subnet 10.78.0.0/24\n"),
               Catch::Contains("eth0 ok\neth1: web monitors 10.78.0.0/24 and would be halted\n"));
    // Nobody is served by a package that does not run.
    CHECK_THAT(told("package_name idle\n  ip_subnet 10.79.0.0/24\n    ip_address 10.79.0.100\n"),
               Catch::Contains("eth0 ok\neth1 ok\nstrip ok\n"));
}

TEST_CASE("a device that has failed its test is no protection, although its node has booted since") {
    situation s(text(strip));
    s.lab.ask_fence(n1);
    auto& fence = s.lab.state.fences.at(n1);
    fence.request.reason = cluster::reason_of_asked_fence("alice@n2", true);
    auto outcome = GENERATE(cluster::fence_outcome::unknown, cluster::fence_outcome::failed);
    REQUIRE(s.lab.say(cluster::fence_result{fence.request.id, outcome, "strip", "read back: on"}).accepted);
    s.lab.boot(n1, {2, 2});
    s.lab.run("web", n1);
    s.now.devices_seen["strip"] = wall_time{1'000'000'000};
    // A device that has refused the command, and answers now, may have been repaired.
    CHECK(s.told().starts_with("n1 ok\n") == (outcome == cluster::fence_outcome::failed));
    // A new name changes nothing about that.
    auto renamed = s.lab.state.configuration_text;
    const std::string name = "stonith_name strip";
    renamed.replace(renamed.find(name), name.size(), "stonith_name pdu");
    REQUIRE(s.lab.say(cluster::configure{renamed, {}}).accepted);
    CHECK(cluster::has_failed_its_test(s.lab.state, "pdu", n1) == (outcome == cluster::fence_outcome::unknown));
    // Nor does it help to remove the device and add it again. Another device starts without that history.
    REQUIRE(s.lab.say(cluster::configure{text("stonith_name other\nstonith_plugin stonith-ipmi\n"), {}}).accepted);
    CHECK_FALSE(cluster::has_failed_its_test(s.lab.state, "other", n1));
    REQUIRE(s.lab.say(cluster::configure{renamed, {}}).accepted);
    CHECK(cluster::has_failed_its_test(s.lab.state, "pdu", n1) == (outcome == cluster::fence_outcome::unknown));
}

TEST_CASE("a device that was changed is no protection until it has answered") {
    situation s(text(strip));
    REQUIRE(s.told().starts_with("n1 ok\n"));
    s.now.devices_changed = {"strip"};
    CHECK(s.told().starts_with("n1: "));
}

TEST_CASE("what a check prints is not taken for the words of Mainstay") {
    situation s(text(two_strips));
    auto before = s.told();
    auto printed = std::string("exit 127, said: x: storage not added: service not ready: ") + cluster::never_passed;
    REQUIRE(
        s.lab
            .say(cluster::cluster_event{
                n1,
                "",
                "service_in_doubt",
                "warning",
                {{"package", "web"}, {"part", cluster::answers_part("s")}, {"said", "can't be checked: " + printed}}})
            .accepted);
    auto warning = cluster::service_warning(s.lab.state, "web");
    REQUIRE(warning.ends_with(printed));
    CHECK_FALSE(cluster::says_not_ready(warning));
    CHECK_FALSE(cluster::says_never_passed(warning));
    CHECK(cluster::failed_to_add(s.lab.state, "web").empty());
    CHECK(s.told() == before);
}

TEST_CASE("a package that runs without an added address is not said to survive, and is not moved") {
    situation s(text(two_strips));
    const auto before = s.told();
    const cluster::cluster_event conflict{
        n1, "", "address_not_added", "alarm", {{"package", "web"}, {"part", "address 10.0.0.9"}, {"said", "in use"}}};
    REQUIRE(s.lab.say(conflict).accepted);
    CHECK(s.told() != before);
    CHECK(policy::start_in_doubt(s.lab.state, "web") == "web");
}

TEST_CASE("a device that was never seen to work is no protection") {
    situation s(text(strip));
    s.gone(n3);
    s.now.self = n2;
    s.now.tie = cluster_config::tie::proof;
    s.now.voters = {n1, n2};
    CHECK(s.told().starts_with("n1 ok\n"));
    s.now.devices_unseen = {"strip"};
    CHECK(s.told().starts_with("n1: "));
}

TEST_CASE("a boot does not repair a start that has failed") {
    situation s(text(strip));
    s.lab.report("web", cluster::report::halted);
    s.lab.start("web", n2);
    s.lab.report("web", cluster::report::start_exit_2, "bad file");
    s.lab.run("web", n1);
    s.lab.boot(n2, {2, 2});
    CHECK(s.told().starts_with("n1: web would go to n2, where its last start has failed\n"));
    REQUIRE(s.lab.state.alarms.size() == 1);
    CHECK(s.lab.state.alarms.begin()->second.text.ends_with("bad file"));
    SECTION("until it is enabled there") { s.lab.say(cluster::package_switching{"web", "n2", true}); }
    SECTION("until it has run there") {
        s.lab.report("web", cluster::report::halted);
        s.lab.run("web", n2);
    }
    SECTION("until that node leaves its list") {
        auto changed = text(strip);
        s.lab.say(cluster::configure{changed.replace(changed.rfind("n2"), 2, "n3"), {}});
    }
    CHECK(s.lab.state.alarms.empty());
}

TEST_CASE("an arbitrator that runs on a node is lost with that node") {
    const std::string host = GENERATE("10.78.0.1", "n1", "n1.example.org");
    situation s(text(two_strips, "tie_break arbitrator",
                     "arbitrator_name tie\narbitrator_plugin arbitrator-server\narbitrator_param host " + host + '\n'));
    s.now.tie = cluster_config::tie::arbitrator;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.told().starts_with("n1: 1 of 2 voters would be left, and arbitrator tie runs on n1\nn2 ok\n"));
}

TEST_CASE("an arbitrator on a node that is away breaks no tie, even before its alarm") {
    situation s(text(two_strips, "tie_break arbitrator",
                     "arbitrator_name tie\narbitrator_plugin arbitrator-server\narbitrator_param host n3\n"));
    s.now.tie = cluster_config::tie::arbitrator;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK(s.told().starts_with("n1: 1 of 2 voters would be left, and arbitrator tie runs on n3\nn2: 1 of 2"));
}

TEST_CASE("the vote of a node whose service stops is no protection") {
    situation s(text(two_strips));
    s.lab.state.nodes.at(n3).halted = true;
    CHECK(s.told().starts_with("n1 ok\nn2 ok\n"));
    s.lab.state.nodes.at(n3).halted_by.actor = cluster::shutdown_of("n3");
    CHECK(s.told().starts_with("n1: 1 of 3 voters would be left\nn2: 1 of 3 voters would be left\nn3 ok\n"));
}

TEST_CASE("when the only switch fails, the winner of the arbitrator can't fence") {
    auto all = text(two_strips, "tie_break arbitrator", "arbitrator_name tie\narbitrator_plugin arbitrator-server\n");
    for (auto at = all.find("/24\n"); at != std::string::npos; at = all.find("/24\n", at + 1))
        all.insert(at + 4, "network_switch sw\n");
    situation s(all + "package_name db\nnode_name n2\nnode_name n1\nrun_script /bin/true\nhalt_script /bin/true\n");
    s.now.tie = cluster_config::tie::arbitrator;
    s.gone(n3);
    s.now.voters = {n1, n2};
    CHECK_THAT(s.told(), Catch::Contains("sw ok"));
    s.lab.run("db", n2);
    CHECK_THAT(s.told(), Catch::Contains("sw: a node without any heartbeat link fences nobody"));
}

TEST_CASE("a new service that has never been ready takes the protection of its package away") {
    situation s(text(two_strips));
    const auto said = std::string("service s ") + cluster::never_answered + ": exit 1";
    CHECK(s.lab
              .say(cluster::cluster_event{n1,
                                          "",
                                          "service_not_ready",
                                          "warning",
                                          {{"package", "web"}, {"part", cluster::answers_part("s")}, {"said", said}}})
              .accepted);
    CHECK(s.told().starts_with("n1: web has a check that has never passed"));
    CHECK(cluster::fails_changed_check(s.lab.state, "web"));
}

TEST_CASE("a service that is busy may not get ready on the next node") {
    situation s(text(two_strips));
    CHECK(s.lab
              .say(cluster::cluster_event{
                  n1, "", "service_busy", "warning", {{"package", "web"}, {"part", cluster::answers_part("s")}}})
              .accepted);
    CHECK(s.told().starts_with("n1: web does not serve"));
}

TEST_CASE("an address conflict counts only while the node that has seen it is up") {
    situation s(text(two_strips));
    const decltype(cluster::cluster_event::details) details{
        {"package", "web"}, {"part", "address 10.0.0.9"}, {"said", std::string("x") + has_address_too}};
    CHECK(s.lab.say(cluster::cluster_event{n1, "", "resource_in_doubt", "warning", details}).accepted);
    CHECK(s.told().starts_with("n1: another machine has an address of web"));
    CHECK(cluster::is_unfit(s.lab.state, "web", n2));
    s.lab.state.nodes.at(n1).status = cluster::node_status::lost;
    CHECK_FALSE(cluster::is_unfit(s.lab.state, "web", n2));
}

TEST_CASE("a package whose new script has not ended yet is not protected") {
    situation s(text(two_strips));
    auto& warning = s.lab.state.alarms["part web/step"].text;
    warning = "package web on n1: change takes long: it waits for /p/a";
    CHECK(s.told().starts_with("n1 ok"));
    warning += policy::which_is_new;
    CHECK(s.told().starts_with("n1: web has a new part that has never started"));
}

TEST_CASE("a package whose last start took longer than its limit allows now is not protected") {
    situation s(text(two_strips) + "  run_script_timeout 2\n  halt_script_timeout 2\n");
    auto& web = s.lab.state.packages.at("web");
    const cluster::package_move move{"web", "n2"};
    web.start_took = web.halt_took = duration{2'000'000};
    CHECK(s.told().starts_with("n1 ok"));
    CHECK(policy::side_effects(s.lab.state, move).empty());
    web.start_took = web.halt_took = duration{3'000'000};
    CHECK(s.told().starts_with("n1: the last start of web took 3.0 s"));
    CHECK(policy::side_effects(s.lab.state, move).size() == 2);
}

TEST_CASE("the limit of a start holds for each step, so the sum of the steps may be above it") {
    situation s(text(two_strips) + "  run_script_timeout 2\n  external_script /opt/second\n");
    s.lab.state.packages.at("web").start_took = duration{3'000'000};
    CHECK(s.told().starts_with("n1 ok"));
    s.lab.state.packages.at("web").start_took = duration{5'000'000};
    CHECK(s.told().starts_with("n1: the last start of web took 5.0 s"));
}

TEST_CASE("a package on another node that needs a lost one has to be able to start again") {
    situation s(text(two_strips) +
                "package_name app\n  node_name n3\n  dependency_name web\n"
                "  dependency_condition web = UP\n  dependency_location any_node\n");
    s.lab.run("app", n3);
    CHECK_THAT(s.told(), Catch::StartsWith("n1 ok\n"));
    REQUIRE(s.lab.say(cluster::package_switching{"app", GENERATE("", "n3"), false}).accepted);
    CHECK_THAT(s.told(), Catch::StartsWith("n1: app would be halted too, and stay down\nn2 ok\n"));
}

TEST_CASE("the loss of the last link is judged by the half that wins the tie") {
    situation s(text(two_strips) + "package_name bound\n  node_name n2\n  run_script /bin/true\n");
    s.gone(n3);
    s.now.voters = {n1, n2};
    s.now.tie = cluster_config::tie::proof;
    s.now.heard_on["eth1"].erase(n2);
    s.lab.run("bound", n2);
    for (auto& [name, item] : s.lab.state.packages)
        if (name != "bound") item.owner = n1;
    CHECK_THAT(s.told(), Catch::Contains("eth0: the only one that joins the nodes: bound has nowhere to go"));
}

TEST_CASE("while new links are tried, nothing is said about the loss of a link") {
    situation s(text(two_strips));
    s.now.heard_on["eth1"] = {n1};
    CHECK_THAT(s.told(), Catch::Contains("eth0: n1 hears nobody over the other links"));
    s.lab.state.former_links.emplace();
    CHECK_THAT(s.told(), Catch::Contains("eth0: not known while the new links are tried"));
}

TEST_CASE("while a third voter is added, the loss of one of the former two is not survived") {
    situation s(text(two_strips));
    s.now.former_voters = {n1, n3};
    CHECK_THAT(s.told(), Catch::StartsWith("n1: the change of the voters is not confirmed yet\nn2 ok\n"));
}

TEST_CASE("a node that has lost the subnet of its package loses a tie") {
    situation s(text(two_strips) + "  monitored_subnet 10.77.0.0/24\n");
    s.gone(n3);
    s.now.voters = {n1, n2};
    s.now.tie = cluster_config::tie::proof;
    s.now.heard_on["eth0"] = {n1};
    s.lab.state.packages.at("web").switching = false;
    for (node_id node : {n1, n2}) s.lab.state.subnets[node]["10.77.0.0/24"].up = true;
    CHECK_THAT(s.told(), Catch::Contains("eth1 ok"));
    s.lab.state.subnets[n1]["10.77.0.0/24"].up = false;
    CHECK_THAT(s.told(), Catch::Contains("eth1: "));
}

TEST_CASE("a package whose switching is off does not survive the loss of the node that it moves to") {
    situation s(text(two_strips));
    REQUIRE(s.lab.say(cluster::package_switching{"web", "", false}).accepted);
    CHECK_THAT(s.told(), Catch::Contains("n2 ok"));
    REQUIRE(s.lab.say(cluster::package_move{"web", "n2"}).accepted);
    CHECK_THAT(s.told(), Catch::Contains("n2: web is on its way to n2, and its switching is off"));
}
