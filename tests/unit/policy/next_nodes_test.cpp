// Which commands are refused because they would leave a package down, or run it twice.
#include "policy/next_nodes.hpp"
#include "policy/start_in_doubt.hpp"
#include "policy/subnet_outage.hpp"
#include "protection_lab.hpp"

using namespace mainstay;
using namespace mainstay::small;

TEST_CASE("a package is not moved away from one that needs it and can't follow") {
    situation s(text(two_strips) + "package_name app\n  dependency_name d\n  dependency_condition web = UP\n");
    s.lab.run("app", n1);
    s.lab.state.packages.at("web").switching = GENERATE(true, false);
    const cluster::package_move move{.package = "web", .node = GENERATE(as<std::string>{}, "n2", "")};
    CHECK(policy::against_sending(s.lab.state, move).empty());
    SECTION("switched off") { s.lab.say(cluster::package_switching{"app", "n2", false}); }
    SECTION("unfit") { s.lab.state.alarms["app program_missing n2"].text = "nginx is masked"; }
    CHECK_THAT(policy::against_sending(s.lab.state, move), Catch::StartsWith("package app could not follow web"));
}

TEST_CASE("what holds for a moved package also holds for one that it takes along") {
    const std::string needs_web = "  dependency_name d\n  dependency_condition web = UP\n";
    situation s(text(two_strips) + "package_name app\n" + needs_web + "package_name top\n  priority 1\n" + needs_web);
    for (const char* name : {"app", "top"}) s.lab.run(name, n1);
    auto refusal = [&s] { return policy::against_sending(s.lab.state, cluster::package_move{"top", "n2"}); };
    REQUIRE(refusal().empty());
    REQUIRE_FALSE(policy::is_likely_to_fail_on(s.lab.state, "top", n2));
    SECTION("the move itself starts the moved one") {
        s.lab.state.packages.at("top").switching = false;
        CHECK(refusal().empty());
    }
    SECTION("another user of it has its switching off") {
        s.lab.state.packages.at("app").switching = false;
        CHECK_THAT(refusal(), Catch::StartsWith("package app needs web"));
    }
    SECTION("another user of it can't follow") {
        s.lab.say(cluster::package_switching{"app", "n2", false});
        CHECK_THAT(refusal(), Catch::StartsWith("package app could not follow web"));
    }
    SECTION("its start is in doubt") {
        s.lab.state.alarms["part web/service x"].text = "package web on n1: service not started: exit 1";
        CHECK_THAT(refusal(), Catch::StartsWith("package web did not take"));
        CHECK(policy::is_likely_to_fail_on(s.lab.state, "top", n2));
    }
}

TEST_CASE("a halted cluster is not started beside a stray server") {
    situation s(text(two_strips));
    REQUIRE(s.lab.say(cluster::cluster_admin{.run = false}).accepted);
    REQUIRE(s.lab.report("web", cluster::report::halted).accepted);
    const cluster::cluster_admin run{.run = true};
    CHECK(policy::against_sending(s.lab.state, run).empty());
    s.lab.state.alarms["web stray_part n2"].text = "resource r (systemd-unit nginx) is running";
    CHECK_THAT(policy::against_sending(s.lab.state, run), Catch::StartsWith("a start would make a second copy"));
}

TEST_CASE("neither a failback nor the move of another package halts one that could not start again") {
    situation s(text(two_strips) +
                "package_name db\n  node_name n2\n  node_name n1\n  failback_policy automatic\n  priority 1\n  "
                "external_script /x\n"
                "package_name app\n  node_name n1\n  node_name n2\n  external_script /x\n  dependency_name d\n  "
                "dependency_condition db = UP\n");
    s.lab.run("db", n1);
    s.lab.run("app", n1);
    REQUIRE(policy::plan(s.lab.state).find("db")->where == n2);
    const std::string name = GENERATE("db", "app");
    s.lab.state.alarms["part " + name + "/service s"].text = "package " + name + " on n1: service not started: exit 1";
    CHECK(policy::plan(s.lab.state).find("db")->where == n1);
    CHECK(policy::against_sending(s.lab.state, cluster::package_move{.package = "db", .node = "n2"})
              .starts_with("package " + name));
}

TEST_CASE("a package is not moved while its node lacks a script that the halt would call") {
    const std::string part =
        GENERATE("  external_script /p/ext\n",
                 "  resource_name r\n  resource_plugin init-script\n  resource_param script /p/ext\n",
                 "  resource_name r\n  resource_plugin ocf\n  resource_param agent /p/ext\n");
    situation s(text(two_strips) + part);
    const cluster::package_move move{.package = "web", .node = "n2"};
    auto& alarm = s.lab.state.alarms["web program_missing n1"].text;
    alarm = "node n1 could not run package web: /p/server is missing on n1";
    CHECK(policy::against_sending(s.lab.state, move).empty());
    alarm = "node n1 could not run package web: /p/ext is missing on n1";
    CHECK(policy::against_sending(s.lab.state, move).ends_with("the package can start nowhere"));
    CHECK(policy::is_likely_to_fail_on(s.lab.state, "web", n2));  // so no failback goes there either
}

TEST_CASE("a halt does not release a failback that would leave another package down") {
    const std::string needs_db = "  dependency_name d\n  dependency_condition db = UP\n";
    situation s(text(two_strips) +
                "package_name db\n  node_name n2\n  node_name n1\n  failback_policy automatic\n  priority 2\n"
                "package_name top\n  priority 1\n" +
                needs_db + "package_name app\n" + needs_db);
    for (const char* name : {"db", "top", "app"}) s.lab.run(name, n1);
    const cluster::package_halt_asked halt{"top"};
    CHECK(policy::against_sending(s.lab.state, halt).empty());
    CHECK(policy::side_effects(s.lab.state, halt).size() == 2);
    s.lab.say(cluster::package_switching{"app", "n2", false});
    CHECK_THAT(policy::against_sending(s.lab.state, halt), Catch::StartsWith("package db would go to n2 at once"));
    CHECK_THAT(policy::against_sending(s.lab.state, cluster::package_halt_asked_on{"top", "n1"}),
               Catch::EndsWith("hactl package pin db n1"));
    CHECK(policy::against_sending(s.lab.state, cluster::package_halt_asked{"app"}).empty());
}

TEST_CASE("an enable tells of the package that has to make room") {
    const std::string heavy = "  node_name n2\n  weight_name load\n  weight_value 5\n";
    auto all = text(two_strips) + "package_name batch\n" + heavy + "package_name db\n  priority 1\n" + heavy;
    all.insert(all.find("node_name n3\n"), "  capacity_name load\n  capacity_value 5\n");
    situation s(all);
    s.lab.say(cluster::package_switching{"db", "", false});
    s.lab.run("batch", n2);
    const auto lines = policy::side_effects(s.lab.state, cluster::package_switching{"db", "", true});
    REQUIRE(lines.size() == 1);
    CHECK_THAT(lines.front(), Catch::StartsWith("package batch is halted"));
}

TEST_CASE("a package is not moved if one that needs it from another node would not start again") {
    situation s(text(two_strips) +
                "package_name app\n  node_name n3\n  dependency_name d\n  dependency_condition web = UP\n"
                "  dependency_location any_node\n");
    s.lab.run("app", n3);
    const cluster::package_move move{"web", "n2"};
    CHECK(policy::against_sending(s.lab.state, move).empty());
    s.lab.state.alarms["app program_missing n3"].text = "nginx is masked";
    CHECK_THAT(policy::against_sending(s.lab.state, move), Catch::Contains("would not start again"));
}

TEST_CASE("cluster run names a package that was switched off, and may now start") {
    situation s(text(two_strips) + "package_name old\npackage_name manual\n  auto_run no\n");
    s.lab.say(cluster::package_switching{"old", "", false}, "alice@n1");
    CHECK(policy::side_effects(s.lab.state, cluster::cluster_admin{true}).empty());  // the cluster runs already
    REQUIRE(s.lab.say(cluster::cluster_admin{false}).accepted);
    const auto lines = policy::side_effects(s.lab.state, cluster::cluster_admin{true});
    REQUIRE(lines.size() == 1);
    CHECK_THAT(lines.front(), Catch::StartsWith("package old was switched off by alice@n1"));
}

TEST_CASE("no package is halted for a move that a failback would take back") {
    situation s(
        text(two_strips) +
        "  failback_policy automatic\npackage_name app\n  dependency_name d\n  dependency_condition web = UP\n");
    s.lab.run("app", n1);
    const cluster::package_move move{.package = "web", .node = GENERATE(as<std::string>{}, "n2", "")};
    CHECK_THAT(policy::against_sending(s.lab.state, move), Catch::StartsWith("package web would go back from n2"));
}

TEST_CASE("a package without an address does not take its client to a dead switch port") {
    situation s(text(two_strips) +
                "  node_name n3\npackage_name app\n  ip_subnet 10.77.0.0/24\n  ip_address 10.77.0.100\n"
                "  dependency_name d\n  dependency_condition web = UP\n");
    for (node_id node : {n1, n2, n3}) s.lab.state.subnets[node]["10.77.0.0/24"].up = true;
    s.lab.run("app", n1);
    auto next = [&s] { return policy::plan(s.lab.state).without(n1).find("web")->where; };
    CHECK(next() == n2);
    s.lab.state.alarms[cluster::link_alarm("eth0", "n2")].text = "down";
    CHECK(next() == n3);
    // A short loss of the carrier does not lead there either.
    s.lab.state.alarms[cluster::link_alarm("eth0", "n3")].text = "down";
    CHECK(policy::wait_before_halt(s.lab.state, *s.lab.state.find_package("app"), {}) == policy::ports_return_within);
    // The client may be halted only for a moment.
    s.lab.state.alarms.erase(cluster::link_alarm("eth0", "n3"));
    s.lab.state.packages.at("app").phase = cluster::package_phase::down;
    s.lab.state.packages.at("app").switching = false;
    CHECK(next() == n3);
}
