// foresee(): what it says happens, when, for how long, and what it does not know.
#include "policy/forecast.hpp"

#include "cluster/silent_subnet.hpp"
#include "model/timing.hpp"
#include "policy_lab.hpp"

using namespace mainstay;
using namespace mainstay::small;
using policy::span;

namespace {

struct forecast_lab : policy_lab {
    using policy_lab::policy_lab;
    policy::outset from{view.now, view.wall, n1, voters({n1, n2, n3}, consensus::tie_break::none)};

    static consensus::voter_set voters(const std::vector<node_id>& nodes, consensus::tie_break kind) {
        consensus::voter_set set;
        set.version = 5;
        set.kind = kind;
        for (node_id node : nodes) set.voters.push_back({node, store_id{100 + node.value}});
        return set;
    }

    [[nodiscard]] result<policy::forecast> ask(const std::vector<policy::happening>& what) const {
        return policy::foresee(state, from, what);
    }
    [[nodiscard]] policy::forecast see(const std::vector<policy::happening>& what) const {
        auto found = ask(what);
        INFO((found ? std::string() : found.error().message));
        REQUIRE(found);
        return std::move(*found);
    }
    [[nodiscard]] std::string refusal(const std::vector<policy::happening>& what) const {
        auto found = ask(what);
        return found ? std::string() : found.error().message;
    }
};

const policy::forecast_package& package(const policy::forecast& seen, std::string_view name) {
    for (const auto& item : seen.packages)
        if (item.name == name) return item;
    FAIL("no package " + std::string(name));
    return seen.packages.front();
}

std::string timeline(const policy::forecast& seen) {
    std::string out;
    for (const auto& item : seen.entries) out += policy::to_text(item.when) + ": " + item.text + "\n";
    return out;
}

policy::happening command(cluster::command_body body) { return policy::asked{"alice@n1", std::move(body)}; }

}  // namespace

TEST_CASE("a node that fails: detection, fence, start elsewhere, and what nobody knows is a term") {
    forecast_lab lab;
    lab.run("web", n1);
    lab.run("db", n2);
    lab.state.packages.at("web").start_took.reset();
    lab.from.leader = n2;
    auto before = encode(lab.state);
    auto seen = lab.see({policy::node_fails{n1}});
    CHECK(encode(lab.state) == before);
    CHECK(seen.happenings == std::vector<std::string>{"node n1 fails"});
    CHECK(timeline(seen) ==
          "0.00 s: node n1 is gone\n"
          "1.00 s: node n1 lost: not heard for member_timeout\n"
          "1.00 s: fence n1 from n2: lost while it runs packages\n"
          "1.00 s + fence n1: fence n1: off_confirmed by strip\n"
          "1.00 s + fence n1: start web on n2: first of its node list that can run it (configured_node); "
          "n1: fenced: power off confirmed by strip (proof: fenced)\n"
          "1.00 s + fence n1 + start web: package web on n2: running\n");
    const auto& web = package(seen, "web");
    CHECK(web.before == n1);
    CHECK(web.after == n2);
    CHECK(web.interrupted);
    CHECK(web.outage == span{second, {"fence n1", "start web"}});
    CHECK(web.reason == policy::explain(seen.after, "web").headline);
    CHECK_FALSE(package(seen, "db").interrupted);
}

TEST_CASE("how long the last start and halt took is known; the halt of a moved package is part of its outage") {
    forecast_lab lab;
    lab.run("web", n1);
    CHECK(lab.package("web").start_took == second);
    lab.say(cluster::package_halt{"web", {1}, "test"});
    lab.index.value += 2;
    lab.report("web", cluster::report::halted);
    CHECK(lab.package("web").halt_took == 3 * second);
    lab.run("web", n1);
    auto seen = lab.see({command(cluster::package_move{"web", "n2"})});
    CHECK(seen.happenings == std::vector<std::string>{"package move web on n2"});
    CHECK(package(seen, "web").after == n2);
    CHECK(package(seen, "web").outage == span{4 * second, {}});
}

TEST_CASE("a link that is down already counts when another one fails") {
    auto text = configuration_text();
    for (int i = 1; i <= 3; ++i) {
        auto first = "heartbeat_ip 10.77.0." + std::to_string(i) + "/24\n";
        text.insert(text.find(first) + first.size(),
                    "  network_interface eth1\n    heartbeat_ip 10.78.0." + std::to_string(i) + "/24\n");
    }
    forecast_lab lab(text);
    policy::happening fails = policy::link_fails{n2, "eth0"};
    CHECK(timeline(lab.see({fails})).find("node n2 is heard over eth1 alone") != std::string::npos);
    lab.from.links_gone[n2] = {"eth1"};
    CHECK(timeline(lab.see({fails})).find("node n2 is heard no more") != std::string::npos);
    lab.from.links_gone = {{n1, {"eth1"}}, {n3, {"eth1"}}};  // it is down at the other ends
    CHECK(timeline(lab.see({fails})).find("node n2 is heard no more") != std::string::npos);
}

TEST_CASE("a refusal is that of the command itself") {
    forecast_lab lab;
    lab.run("web", n1);
    auto move = cluster::package_move{"web", "n1"};
    CHECK(lab.refusal({command(move)}) == "package web runs on n1 already");
    CHECK(lab.refusal({policy::node_fails{n3}, command(move)}) ==
          "package move web on n1: package web runs on n1 already");
    CHECK(lab.refusal({policy::node_returns{n1}}) == "node n1 is in the cluster already");
    lab.state.nodes.at(n3).halted = true;
    CHECK(lab.refusal({policy::node_returns{n3}}).ends_with("hactl node run n3 --plan"));
    lab.state.nodes.at(n3).halted = false;
    CHECK(lab.refusal({policy::package_fails{"db"}}) == "package db does not run: it is down");
    CHECK(lab.refusal({policy::package_fails{"mail"}}) == "there is no package mail in the configuration");
    lab.lose(n1);
    CHECK(lab.refusal({policy::node_fails{n1}}) ==
          "nobody leads the cluster now, so nothing would be decided: hactl status");
    lab.from.leader = n2;
    CHECK(lab.refusal({policy::node_fails{n1}}) == "node n1 is not in the cluster");
}

TEST_CASE("several happenings, each when all is at rest; the leader may be among them") {
    forecast_lab lab;
    lab.run("web", n1);
    lab.run("db", n1);
    auto seen =
        lab.see({policy::node_fails{n1}, policy::node_returns{n1}, command(cluster::package_move{"web", "n1"})});
    CHECK(package(seen, "web").after == n1);
    CHECK(package(seen, "db").after == n2);
    CHECK(timeline(seen).find("1.00 s + election: node n1 lost") != std::string::npos);
    CHECK(seen.entries.back().happening == 2);
    // The time that passes between two of them is nobody's guess.
    auto moved = lab.see({policy::node_fails{n3}, command(cluster::node_admin{"n1", false})});
    CHECK(package(moved, "web").after == n2);
    // A start that nobody has timed takes as unknown a time when it comes again.
    lab.state.packages.at("web").start_took.reset();
    lab.state.packages.at("web").halt_took.reset();
    auto twice = lab.see({command(cluster::package_move{"web", "n2"}), command(cluster::package_move{"web", "n1"})});
    CHECK(package(twice, "web").outage == span{duration{0}, {"halt web", "start web", "halt web", "start web"}});
    CHECK(package(moved, "web").reason.find("web runs on n2") == 0);
}

TEST_CASE("what ends nowhere says why, and for how long is not asked") {
    forecast_lab lab;
    lab.run("web", n1);
    auto seen = lab.see({command(cluster::package_switching{"web", "n2", false}), policy::package_fails{"web"}});
    const auto& web = package(seen, "web");
    CHECK_FALSE(web.after);
    CHECK(web.interrupted);
    CHECK_FALSE(web.outage);
    CHECK(web.reason.find("web is down: no node of its list can run it") == 0);
}

TEST_CASE("a subnet or a resource that nobody has reported yet ends no running package") {
    forecast_lab lab;
    lab.run("db", n1);
    auto text = configuration_text() + "monitored_subnet 10.77.0.0/24\ngeneric_resource_name lun\n";
    auto seen = lab.see({command(cluster::configure{text, {}})});
    INFO(timeline(seen));
    CHECK(package(seen, "db").after == n1);
    CHECK_FALSE(package(seen, "db").interrupted);
    CHECK(seen.after.subnets.at(n2).at("10.77.0.0/24").up);
}

TEST_CASE("without a quorum nobody decides, and the leases end what runs") {
    forecast_lab lab(configuration_text("tie_break none"));
    lab.run("web", n1);
    lab.from.voters = lab.voters({n1, n2}, consensus::tie_break::none);
    auto seen = lab.see({policy::node_fails{n2}});
    CHECK(seen.stopped == "no quorum: 1 of 2 voters are left, and nothing breaks the tie");
    CHECK_FALSE(package(seen, "web").after);
    CHECK(package(seen, "web").reason == seen.stopped);
    CHECK(timeline(seen).find("once longer") == std::string::npos);
    lab.state.lease_max = lab.state.times().lease + 28 * second;
    CHECK_THAT(timeline(lab.see({policy::node_fails{n2}})), Catch::Contains("may be up to 28 s later"));
    lab.state.lease_max = {};
    // Three voters without a tie-break stay three: the second loss is one too many.
    lab.from.voters = lab.voters({n1, n2, n3}, consensus::tie_break::none);
    CHECK(lab.see({policy::node_fails{n3}}).stopped.empty());
    CHECK(lab.see({policy::node_fails{n3}, policy::node_fails{n2}}).stopped == "no quorum: 1 of 3 voters are left");
    CHECK(lab.see({policy::node_fails{n3}, policy::node_returns{n3}, policy::node_fails{n2}}).stopped.empty());
    lab.from.voters = lab.voters({n1, n2}, consensus::tie_break::none);
    CHECK(lab.refusal({policy::node_fails{n2}, policy::node_returns{n2}}).find("nobody decides any more") !=
          std::string::npos);
}

TEST_CASE("exactly half of the voters: the tie-break of the cluster decides") {
    forecast_lab lab;
    lab.run("web", n1);
    lab.from.voters = lab.voters({n1, n2}, consensus::tie_break::arbitrator);
    lab.state.config.cluster.arbitrators.emplace_back().name = "disk";
    auto granted = lab.see({policy::node_fails{n1}});
    CHECK(package(granted, "web").after == n2);
    CHECK(timeline(granted).find("tie-break by the arbitrator: n2 is granted") != std::string::npos);
    lab.state.alarms["disk arbitrator_lost n2"] = {};
    CHECK_FALSE(lab.see({policy::node_fails{n1}}).stopped.empty());
    lab.from.voters.kind = consensus::tie_break::proof;
    lab.from.tie_wait = 3 * second;
    auto proven = lab.see({policy::node_fails{n1}});
    CHECK(package(proven, "web").after == n2);
    CHECK(package(proven, "web").outage->known == 5 * second);
    CHECK(timeline(proven).find("voter set 6: n2, by a tie-break: n1 switched off by strip") != std::string::npos);
    // An administrator's fence is the proof already, so nobody waits for a turn.
    auto fenced = lab.see({command(cluster::fence_node{"n1"})});
    REQUIRE(package(fenced, "web").after == n2);
    CHECK(package(fenced, "web").outage->known < *lab.from.tie_wait);
    CHECK_THAT(to_text(*package(fenced, "web").outage), Catch::Contains("fence n1"));
}

TEST_CASE("one of two voters that can't fence keeps its packages, and loses a tie") {
    forecast_lab lab;
    lab.run("web", n1);
    if (GENERATE(false, true))
        lab.lose(n3);
    else
        lab.say(cluster::node_admin{"n3", false});
    lab.from.voters = lab.voters({n1, n2}, consensus::tie_break::proof);
    lab.state.alarms[cluster::device_alarm("strip", "n1")] = {};
    const auto alone = lab.see({policy::node_fails{n2}});
    CHECK_FALSE(alone.stopped.empty());
    CHECK(package(alone, "web").after == n1);
    CHECK_FALSE(package(alone, "web").interrupted);
    CHECK(timeline(alone).find("reset") == std::string::npos);
    CHECK(package(lab.see({policy::link_fails{n1, ""}}), "web").after == n2);
}

TEST_CASE("without a device the lease and the watchdog are waited for, to the microsecond") {
    auto text = configuration_text("fencing none");
    forecast_lab lab(text);
    lab.run("web", n1);
    lab.from.leader = n2;
    auto seen = lab.see({policy::node_fails{n1}});
    auto proof = lease_proof_of(timings_of(lab.state.config.cluster), duration{0}).total();
    REQUIRE(package(seen, "web").outage);
    CHECK(package(seen, "web").outage->known == proof + proof / 100 + second);
    CHECK(timeline(seen).find("ASSUMED") != std::string::npos);
}

TEST_CASE("a start that is only expected to fail may strand the package that needs it") {
    forecast_lab lab(configuration_text() + "package_name app\ndependency_name d\ndependency_condition db = UP\n");
    lab.run("db", n1);
    lab.run("app", n1);
    REQUIRE(lab.say(cluster::package_switching{"app", "", true}).accepted);
    REQUIRE(lab.say(cluster::package_switching{"app", "n2", false}).accepted);
    lab.state.alarms["db stray_part n2"].text = "db.service runs outside of systemd";
    CHECK_THAT(timeline(lab.see({command(cluster::node_admin{"n1", false})})),
               Catch::Contains("package app may stay down, because db may stay on n2"));
}

TEST_CASE("no forecast promises a failover after the loss of a node that others need to hear each other") {
    forecast_lab lab;
    lab.from.relays[n3] = "n1 and n2 hear each other only through n3";
    CHECK_THAT(lab.refusal({policy::node_fails{n3}}), Catch::Contains("only through n3"));
    CHECK_THAT(lab.refusal({policy::link_fails{n3, ""}}), Catch::Contains("only through n3"));
    CHECK(lab.refusal({policy::node_fails{n2}}).empty());
}

TEST_CASE("a failover tries a node that lacks something last") {
    forecast_lab lab(configuration_text() + "package_name app\n");
    lab.run("app", n1);
    lab.state.alarms["app program_missing n2"].text = "it is masked";
    auto seen = lab.see({command(cluster::node_admin{"n1", false})});
    CHECK(package(seen, "app").after == n3);
    CHECK_THAT(timeline(seen), Catch::Contains("n2: unfit") && !Catch::Contains("start app on n2"));
    lab.state.alarms["app program_missing n3"].text = "it is masked";
    CHECK_THAT(timeline(lab.see({command(cluster::node_admin{"n1", false})})), Catch::Contains("start app on n2"));
}

TEST_CASE("failback does not lead a failover to a first node that lacks something") {
    forecast_lab lab(configuration_text() + "package_name app\nfailback_policy automatic\n");
    lab.state.alarms["app program_missing n1"].text = "it is masked";
    lab.run("app", n2);
    auto seen = lab.see({command(cluster::node_admin{"n2", false})});
    CHECK(package(seen, "app").after == n3);
    CHECK_THAT(timeline(seen), !Catch::Contains("start app on n1"));
}

TEST_CASE("a missing halt script resets a node that fails fast") {
    forecast_lab lab(configuration_text() +
                     "package_name app\nnode_fail_fast_enabled yes\nrun_script /run\nhalt_script /halt\n");
    lab.run("app", n1);
    lab.state.alarms["app program_missing n1"].text = "node n1 could not run package app: /halt is missing on n1";
    CHECK_THAT(timeline(lab.see({command(cluster::node_admin{"n1", false})})),
               Catch::Contains("node n1 resets itself"));
}

TEST_CASE("on battery: what time alone brings is waited for") {
    forecast_lab lab;
    lab.run("web", n1);
    auto seen = lab.see({command(cluster::cluster_event{n2, "ups", "ups_on_battery", "alarm", {}})});
    CHECK(package(seen, "web").after == n2);
    CHECK(timeline(seen).find("10.00 s: node n1 gives its packages away: ups on battery") != std::string::npos);
}

TEST_CASE("a new configuration, and the first one of a cluster that nobody has formed") {
    forecast_lab lab;
    lab.run("web", n1);
    auto more = configuration_text() + "package_name mail\n  run_script /bin/true\n";
    auto seen = lab.see({command(cluster::configure{more, {}}), command(cluster::package_start_asked{"mail", ""})});
    CHECK(package(seen, "mail").after == n1);
    CHECK(lab.refusal({command(cluster::configure{"cluster_name x\n", {}})}).find("web") != std::string::npos);
    auto first = policy::foresee_first(configuration_text());
    REQUIRE(first);
    CHECK(package(*first, "web").after == n1);
    CHECK(package(*first, "db").after == n1);
    CHECK_FALSE(package(*first, "db").interrupted);
    CHECK_FALSE(policy::foresee_first("nonsense"));
}

TEST_CASE("a start waits for an address that another node has by itself") {
    forecast_lab lab;
    lab.run("web", n1);
    REQUIRE(lab.say(cluster::cluster_event{
                        n3, "web", cluster::stray_event, "alarm", {{"target", "n3"}, {"said", "10.77.0.100, on eth0"}}})
                .accepted);
    auto seen = lab.see({policy::node_fails{n1}});
    CHECK_THAT(timeline(seen), Catch::Contains("the start of web waits while n3 has its address"));
    CHECK(seen.after.packages.at("web").phase == cluster::package_phase::starting);
}

TEST_CASE("the plan of an attach shows that a package has lost its subnet meanwhile") {
    forecast_lab lab(configuration_text() + "monitored_subnet 10.77.0.0/24\n");
    auto subnet = [&](node_id node, bool up) {
        return cluster::subnet_seen{node, lab.state.nodes.at(node).boot, "10.77.0.0/24", up};
    };
    for (node_id node : {n1, n2, n3}) REQUIRE(lab.say(subnet(node, true)).accepted);
    lab.run("web", n1);
    lab.run("db", n1);
    auto seen = lab.see(
        {command(cluster::node_detach{"n1", ""}), command(subnet(n1, false)), command(cluster::node_attach{"n1"})});
    INFO(timeline(seen));
    CHECK(package(seen, "db").after != n1);
}

TEST_CASE("the plan of a move warns if the clients may not reach the new node") {
    forecast_lab lab(configuration_text() + "  ip_subnet 10.77.0.0/24\n  ip_address 10.77.0.100\n");
    for (node_id node : {n1, n2, n3}) lab.state.subnets[node]["10.77.0.0/24"].up = true;
    lab.run("db", n1);
    lab.state.alarms[cluster::link_alarm("eth0", "n2")].text = "down";
    auto plan_to = [&lab](const char* node) { return timeline(lab.see({command(cluster::package_move{"db", node})})); };
    CHECK_THAT(plan_to("n2"), Catch::Contains("clients of db on n2 may not reach it"));
    CHECK_THAT(plan_to("n3"), !Catch::Contains("may not reach it"));
    auto db = *lab.state.find_package("db");
    CHECK(cluster::has_address_beside(lab.state, db, "eth0", n2));
    db.addresses.front().subnet = "10.78.0.0/24";
    db.addresses.front().address = "10.78.0.100";
    CHECK_FALSE(cluster::has_address_beside(lab.state, db, "eth0", n2));
}

TEST_CASE("a forecast warns of a time limit that the last start or halt would have missed") {
    forecast_lab lab(configuration_text() +
                     "package_name slow\nexternal_script /opt/s\nrun_script_timeout 2\nhalt_script_timeout 2\n");
    lab.run("slow", n1);
    auto& slow = lab.state.packages.at("slow");
    auto of_move = [&] { return timeline(lab.see({command(cluster::package_move{"slow", "n2"})})); };
    slow.start_took = slow.halt_took = duration{1'000'000};
    CHECK_THAT(of_move(), !Catch::Contains("may fail"));
    slow.start_took = slow.halt_took = duration{3'000'000};
    CHECK_THAT(of_move(), Catch::Contains("the last halt of slow took 3.0 s") &&
                              Catch::Contains("the last start of slow took 3.0 s"));
}
