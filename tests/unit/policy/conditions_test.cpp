// Placement with monitored subnets, generic resources and maintenance.
#include "policy/next_nodes.hpp"
#include "policy/subnet_outage.hpp"
#include "policy_lab.hpp"

using namespace mainstay;
using namespace mainstay::small;
using cluster::report;

namespace {

struct needy_lab : policy_lab {
    needy_lab()
        : policy_lab(configuration_text() +
                     "package_name mail\n  node_name n1\n  node_name n2\n  run_script /bin/true\n"
                     "  monitored_subnet 10.77.0.0/24\n  generic_resource_name lun\n"
                     "    generic_resource_evaluation_type before_package_start\n"
                     "  generic_resource_name own\n") {}
    void subnet(node_id node, bool up) {
        REQUIRE(say(cluster::subnet_seen{node, state.nodes.at(node).boot, "10.77.0.0/24", up}).accepted);
    }
    void set(const std::string& name, const std::string& node, const std::string& value) {
        REQUIRE(say(cluster::resource_set{name, node, value}).accepted);
    }
    void all_up(node_id node, const std::string& name) {
        subnet(node, true);
        set("lun", name, "up");
    }
    void maintain(const std::string& package) {
        REQUIRE(say(cluster::package_switching{package, "", false}).accepted);
        REQUIRE(say(cluster::package_maintenance{package, "", true, "", {}}, "alice@n1").accepted);
    }
};

}  // namespace

TEST_CASE("it starts on the first node that lacks nothing; during_package_start is not asked yet") {
    needy_lab lab;
    CHECK(lab.starts("mail").empty());
    lab.subnet(n1, true);
    CHECK(lab.starts("mail").empty());
    lab.all_up(n2, "n2");
    CHECK(lab.starts("mail") == "n2");
    lab.set("lun", "n1", "up");
    CHECK(lab.starts("mail") == "n1");
    lab.set("own", "n1", "down");
    CHECK(lab.starts("mail") == "n1");
}

TEST_CASE("the first node to say what its subnets are like is not the first of the list") {
    needy_lab lab;
    for (auto node : {n1, n2}) lab.set("lun", node == n1 ? "n1" : "n2", "up");
    lab.subnet(n2, true);
    CHECK(lab.starts("mail").empty());
    CHECK(policy::explain(lab.state, "mail").headline ==
          "mail is down: waits until n1 has said what its subnets are like");
    lab.view.silent[n1] = true;
    CHECK(lab.starts("mail") == "n2");
    lab.view.silent[n1] = false;
    lab.subnet(n1, true);
    CHECK(lab.starts("mail") == "n1");
}

TEST_CASE("what a running package lacks is its node's word to give, not the leader's") {
    needy_lab lab;
    lab.all_up(n1, "n1");
    lab.all_up(n2, "n2");
    lab.run("mail", n1);
    lab.subnet(n1, false);
    CHECK(lab.halts("mail").empty());
    lab.report("mail", report::subnet_down, "subnet 10.77.0.0/24 is down on n1");
    lab.report("mail", report::halted);
    CHECK(lab.starts("mail") == "n2");
    CHECK(policy::explain(lab.state, "mail").nodes.at(0).line() == "cannot: subnet 10.77.0.0/24 is down on n1");
    lab.subnet(n2, false);
    CHECK(lab.starts("mail").empty());
    lab.subnet(n1, true);
    CHECK(lab.starts("mail") == "n1");
}

TEST_CASE("where it would go if its node were lost") {
    needy_lab lab;
    lab.all_up(n1, "n1");
    lab.run("mail", n1);
    CHECK_FALSE(policy::next_node(lab.state, "mail"));
    lab.all_up(n2, "n2");
    CHECK(policy::next_node(lab.state, "mail") == n2);
}

TEST_CASE("in maintenance nothing but a command moves it") {
    needy_lab lab;
    lab.all_up(n1, "n1");
    lab.run("mail", n1);
    lab.maintain("mail");
    lab.subnet(n1, false);
    lab.say(cluster::power_action{n1, true, "ups"});
    lab.say(cluster::package_switching{"mail", "n1", false});
    CHECK(lab.halts("mail").empty());
    lab.say(cluster::package_halt_asked{"mail"}, "bob@n1");
    CHECK(lab.halts("mail") == "package halt by bob@n1");
    lab.report("mail", report::halted);
    CHECK(lab.starts("mail").empty());
    auto told = policy::explain(lab.state, "mail");
    CHECK(told.headline.find("only hactl package start mail starts it, on n1") != std::string::npos);
    CHECK(told.headline.find("in maintenance by alice@n1") != std::string::npos);
    lab.say(cluster::power_action{n1, false, "ups"});
    lab.say(cluster::package_switching{"mail", "n1", true});
    REQUIRE(lab.say(cluster::package_start_asked{"mail", ""}).accepted);
    CHECK(lab.starts("mail") == "n1");  // whatever the subnet is
}

TEST_CASE("a cluster halt and a node halt are commands too") {
    for (bool node : {true, false}) {
        needy_lab lab;
        lab.run("web", n1);
        lab.maintain("web");
        if (node) {
            lab.say(cluster::node_admin{"n1", false}, "bob@n1");
        } else {
            lab.say(cluster::cluster_admin{false}, "bob@n1");
        }
        CHECK(lab.halts("web").find("halt by bob@n1") != std::string::npos);
    }
}

TEST_CASE("an end of maintenance is kept, unless something is wrong") {
    needy_lab lab;
    lab.run("web", n1);
    REQUIRE(lab.say(cluster::package_switching{"web", "", false}).accepted);
    auto until = wall_time{lab.view.wall.us + 5'000'000};
    REQUIRE(lab.say(cluster::package_maintenance{"web", "", true, "", until}, "alice@n1").accepted);
    CHECK(lab.all<cluster::package_maintenance>().empty());
    CHECK(lab.decide().look_again == lab.view.now + 5 * second);
    lab.view.wall = until;
    lab.say(lab.all<cluster::parts_look>().at(0));
    CHECK(lab.all<cluster::package_maintenance>().empty());
    lab.say(cluster::parts_look{"web", lab.state.applied});
    REQUIRE(lab.all<cluster::package_maintenance>().size() == 1);
    CHECK_FALSE(lab.all<cluster::package_maintenance>().front().on);
    lab.say(cluster::service_down{"web", {1}, "probe", ""});
    CHECK(lab.all<cluster::package_maintenance>().empty());
    auto alarms = lab.all<cluster::cluster_event>();
    std::erase_if(alarms, [](const auto& item) { return item.event == "package_down"; });
    REQUIRE(alarms.size() == 1);
    CHECK(alarms.front().event == "maintenance_overdue");
    for (const auto& item : lab.all<cluster::cluster_event>()) lab.say(item);
    CHECK(lab.all<cluster::cluster_event>().empty());  // said once
    lab.say(cluster::package_halt_asked{"web"});
    lab.report("web", report::halted);
    CHECK(lab.all<cluster::package_maintenance>().empty());  // somebody is still at work
    lab.say(cluster::package_maintenance{"web", "", false, "", {}});
    CHECK_FALSE(lab.state.alarms.contains("web maintenance_overdue"));
}

TEST_CASE("a package leaves maintenance at its time after the one that it needs") {
    policy_lab lab(configuration_text() +
                   "package_name app\n node_name n1\n dependency_name d\n dependency_condition web = UP\n");
    const auto web_is_later_by = GENERATE(0, 2, 3600);
    const auto until = wall_time{lab.view.wall.us + 5'000'000};
    const auto end_of_web = wall_time{until.us + web_is_later_by * 1'000'000LL};
    for (const char* name : {"web", "app"}) lab.run(name, n1);
    for (const char* name : {"app", "web"}) REQUIRE(lab.say(cluster::package_switching{name, "", false}).accepted);
    REQUIRE(lab.say(cluster::package_maintenance{"app", "", true, "", until}, "alice@n1").accepted);
    REQUIRE(lab.say(cluster::package_maintenance{"web", "", true, "", end_of_web}, "alice@n1").accepted);
    CHECK_THAT(lab.say(cluster::package_maintenance{"app", "", false, "", {}}).refusal,
               Catch::EndsWith("first hactl package maintenance off web"));
    for (const auto now : {until, end_of_web, end_of_web}) {
        lab.view.wall = now;
        for (const auto& look : lab.all<cluster::parts_look>()) {
            lab.say(look);
            lab.say(cluster::parts_look{look.package, lab.state.applied});
        }
        for (const auto& alarm : lab.all<cluster::cluster_event>()) lab.say(alarm);
        for (const auto& end : lab.all<cluster::package_maintenance>()) lab.say(end);
    }
    CHECK_FALSE(lab.package("web").maintained);
    CHECK(lab.package("app").maintained.has_value() == (web_is_later_by == 3600));
    CHECK(lab.state.alarms.contains("app maintenance_overdue") == (web_is_later_by == 3600));
}

TEST_CASE("the alarm about a package that is down is raised once, whatever a user's reason says") {
    needy_lab lab;
    auto reason = GENERATE("nothing proves yet that n1 is dead", "package web is on n1, which is lost: ");
    REQUIRE(lab.say(cluster::package_pin{"web", "n1", reason, {}}, "alice@n1").accepted);
    REQUIRE(lab.say(cluster::package_switching{"web", "n1", false}).accepted);
    lab.view.wall.us += 60'000'000;
    auto alarms = lab.all<cluster::cluster_event>();
    REQUIRE_FALSE(alarms.empty());
    for (const auto& item : alarms) lab.say(item);
    CHECK_THAT(lab.state.alarms.at("web package_down").text, Catch::Contains(reason));
    CHECK(lab.all<cluster::cluster_event>().empty());
}

TEST_CASE("a move whose start fails leaves the package running, also with switching off") {
    policy_lab lab;
    lab.run("web", n1);
    REQUIRE(lab.say(cluster::package_switching{"web", "", false}).accepted);
    REQUIRE(lab.say(cluster::package_move{"web", "n2"}).accepted);
    lab.say(lab.all<cluster::package_halt>().at(0));
    lab.report("web", report::halted);
    REQUIRE(lab.starts("web") == "n2");
    lab.start("web", n2);
    lab.report("web", report::start_exit_2);
    REQUIRE(lab.starts("web") == "n1");
    lab.run("web", n1);
    CHECK_FALSE(lab.package("web").wish.to_run());
}

TEST_CASE("a move that was under way does not get a stopped node fenced") {
    policy_lab lab;
    lab.run("web", n2);
    REQUIRE(lab.say(cluster::package_move{"web", "n1"}, "alice@n1").accepted);
    REQUIRE(lab.say(cluster::node_admin{"n2", false}, "shutdown@n2").accepted);
    lab.report("web", report::halt_exit_1);
    lab.lose(n2);
    CHECK(lab.all<cluster::fence_request>().empty());
    REQUIRE(lab.say(cluster::package_switching{"web", "", true}).accepted);
    CHECK(lab.all<cluster::fence_request>().size() == 1);
}

TEST_CASE("no command starts a second copy of a server that runs outside of Mainstay") {
    policy_lab lab;
    cluster::cluster_event stray{n2, "web", cluster::stray_event, "alarm", {{"target", "n2"}, {"said", "resource r"}}};
    lab.say(stray);
    auto refusal = [&lab](const cluster::command_body& asked) { return policy::against_sending(lab.state, asked); };
    CHECK_THAT(refusal(cluster::package_start_asked{"web", ""}), Catch::Contains("second copy"));
    CHECK_THAT(refusal(cluster::package_switching{"web", "", true}), Catch::Contains("second copy"));
    CHECK(refusal(cluster::package_start_asked{"web", "n2"}).empty());
    stray.severity = "info";
    lab.say(stray);
    CHECK(refusal(cluster::package_start_asked{"web", ""}).empty());
}

TEST_CASE("a failed halt that is repeated while its node leaves does not get that node fenced") {
    policy_lab lab;
    lab.run("web", n2);
    REQUIRE(lab.say(cluster::node_admin{"n2", false}, "shutdown@n2").accepted);
    lab.report("web", report::halt_exit_1);
    REQUIRE(lab.say(cluster::package_halt_asked{"web"}, "alice@n1").accepted);
    lab.view.silent[n2] = true;
    REQUIRE(lab.all<cluster::node_lost>().size() == 1);
    CHECK(lab.all<cluster::fence_request>().empty());
}

TEST_CASE("a package waits for its own switch port while the other nodes are unfit") {
    needy_lab lab;
    lab.all_up(n1, "n1");
    lab.all_up(n2, "n2");
    lab.run("mail", n1);
    auto wait = [&lab] { return policy::wait_before_halt(lab.state, *lab.state.find_package("mail"), lab.view.wall); };
    CHECK(wait() == second);
    lab.state.alarms["mail program_missing n2"].text = "/bin/true is missing";
    CHECK(wait() == policy::ports_return_within);
    lab.subnet(n2, false);
    CHECK_FALSE(wait());
}

TEST_CASE("a taken port does not keep a package that is down from getting its place") {
    policy_lab lab(configuration_text() +
                   "package_name test\n node_name n2\n dependency_name d\n dependency_condition prod = DOWN\n"
                   "package_name prod\n node_name n2\n priority 1\n dependency_name d\n"
                   " dependency_condition test = DOWN\n");
    lab.run("test", n2);
    auto& alarm = lab.state.alarms["prod program_missing n2"].text;
    alarm = "/opt/server is missing";
    CHECK(lab.halts("test").empty());
    alarm = "it needs TCP port 80, and a program of uid 0 has that port there";
    CHECK_FALSE(lab.halts("test").empty());
}
