// What a node says of parts of its packages, and what stays of it.
#include "base/unit_name.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/service_warnings.hpp"
#include "model/secrets.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;

namespace {

struct parts_lab : cluster_lab {
    using cluster_lab::cluster_lab;
    parts_lab() { run("web", n1); }
    void says(const char* event, const char* severity, const char* part = "nginx", node_id node = n1) {
        say(
            cluster::cluster_event{
                node, "", event, severity, {{"package", "web"}, {"said", "nginx: exit 3"}, {"part", part}}},
            "n1");
    }
    std::string alarms() {
        std::string text;
        for (const auto& [subject, item] : state.alarms) text += item.text + "\n";
        return text;
    }
};

}  // namespace

TEST_CASE("a part in doubt is an alarm until it is seen again or the package ends") {
    parts_lab lab;
    lab.says("resource_in_doubt", "warning");
    CHECK(lab.alarms() == "package web on n1: resource in doubt: nginx: exit 3\n");
    CHECK_FALSE(cluster::is_critical(lab.state.alarms.begin()->first, lab.state.alarms.begin()->second));
    lab.says("resource_in_doubt", "warning", "nginx", n2);  // of a node that has lost it meanwhile
    lab.says("resource_seen_again", "info", "disk");
    CHECK(lab.state.alarms.size() == 1);
    lab.says("resource_seen_again", "info");
    CHECK(lab.alarms().empty());
    lab.says("resource_in_doubt", "warning");
    lab.say(cluster::package_halt_asked{"web"});
    lab.report("web", cluster::report::halted);
    CHECK(lab.alarms().empty());
}

TEST_CASE("a resource counts as starting while Mainstay or systemd restarts it") {
    cluster_lab lab(configuration_text() +
                    "package_name sql\nresource_name pg\nresource_plugin systemd-unit\nresource_param unit pg\n");
    lab.run("sql", n1);
    auto starts_after = [&lab](const char* event, const char* part, const std::string& said) {
        REQUIRE(lab.say(
                       cluster::cluster_event{
                           n1, "", event, "warning", {{"package", "sql"}, {"said", said}, {"part", part}}},
                       "n1")
                    .accepted);
        const auto parts = cluster::starting_parts(lab.state, "sql");
        return parts.size() == 1 && parts.front().name == "pg";
    };
    SECTION("Mainstay") {
        CHECK_FALSE(starts_after("change_takes_long", "step", "it waits for pg"));
        for (const char* event : {"start_takes_long", "change_takes_long"})
            CHECK(starts_after(event, "step", std::string("it waits for pg") + cluster::is_being_restarted));
    }
    SECTION("systemd") {
        CHECK_FALSE(starts_after("resource_in_doubt", "pg", "pg: pg.service is frozen"));
        CHECK(starts_after("resource_in_doubt", "pg", std::string("pg: pg.service is activating") + unit_on_its_way));
        // A user may choose the output of a program.
        CHECK_FALSE(
            starts_after("resource_in_doubt", "pg", std::string("pg: exit 4") + before_output + unit_on_its_way));
    }
}

TEST_CASE("the warnings about a package end when it dies with its node") {
    parts_lab lab;
    lab.says("address_not_added", "warning", "address 10.0.0.9");
    REQUIRE_FALSE(lab.alarms().empty());
    REQUIRE(lab.boot(n1, {2, 1}).accepted);
    CHECK(lab.alarms().empty());
}

TEST_CASE("a resource that was started again is no alarm, and is counted until the package starts anew") {
    parts_lab lab;
    lab.says("resource_restarted", "warning");
    lab.says("resource_restarted", "warning");
    CHECK(lab.alarms().empty());
    CHECK(lab.package("web").restarts.at("resource nginx") == 2);
    REQUIRE(lab.report("web", cluster::report::halted).accepted);
    lab.run("web", n2);
    CHECK(lab.package("web").restarts.empty());
}

TEST_CASE("maintenance does not end while a part of the package is down") {
    parts_lab lab;
    REQUIRE(lab.say(cluster::package_switching{"web", "", false}).accepted);
    REQUIRE(lab.say(cluster::package_maintenance{"web", "", true, "", {}}).accepted);
    lab.says("resource_down", "warning");
    auto refused = lab.say(cluster::package_maintenance{"web", "", false, "", {}});
    CHECK(refused.refusal ==
          "package web can't leave maintenance: service nginx has ended; hactl package halt web, then hactl package "
          "start. Stop a copy that you have started by hand");
    lab.says("resource_seen_again", "info");
    CHECK(lab.say(cluster::package_maintenance{"web", "", false, "", {}}).accepted);
}

TEST_CASE("an event source that goes takes along what it said, not what stands about a package of its name") {
    auto text = configuration_text("", "event_name web\n  event_plugin ups-nut\n");
    parts_lab lab;
    lab.state.alarms["web failover_limit"] = {"web failover_limit", {}};
    lab.state.alarms["ups unreachable"] = {"ups unreachable", {}};
    cluster::configure with;
    with.text = text;
    with.ids = {lab.state.ids.begin(), lab.state.ids.end()};
    auto taken = lab.say(with);
    INFO(taken.refusal);
    REQUIRE(taken.accepted);
    with.text = configuration_text();
    with.text.erase(with.text.find("event_name ups"),
                    with.text.find("package_name web") - with.text.find("event_name ups"));
    with.text.erase(with.text.find("  power_source ups\n"), std::string("  power_source ups\n").size());
    taken = lab.say(with);
    INFO(taken.refusal);
    REQUIRE(taken.accepted);
    CHECK(lab.state.alarms.contains("web failover_limit"));
    CHECK_FALSE(lab.state.alarms.contains("ups unreachable"));
}
