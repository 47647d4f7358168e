// D15: heartbeat links that a configuration replaces stay in use until every node has reached the others by the new
// ones.
#include <algorithm>

#include "cluster/change_effects.hpp"
#include "cluster/staying.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;

namespace {

std::string renumbered(const std::string& subnet) {
    auto text = configuration_text();
    for (auto at = text.find("10.77.0."); at != std::string::npos; at = text.find("10.77.0."))
        text.replace(at, 8, subnet);
    return text;
}

cluster_lab newest() {
    cluster_lab lab;
    return lab;
}

cluster::applied reached(cluster_lab& lab, node_id node) {
    return lab.say(cluster::links_reached{node, lab.state.nodes.at(node).boot, lab.state.former_links->since});
}

}  // namespace

TEST_CASE("former heartbeat links go when all nodes that are up can do without") {
    auto lab = newest();
    lab.lose(n3);
    REQUIRE(lab.say(cluster::configure{renumbered("10.99.0."), {}}).accepted);
    REQUIRE(lab.state.former_links);
    CHECK(lab.state.link_configurations().size() == 2);
    CHECK(lab.say(cluster::configure{renumbered("10.98.0."), {}}).refusal.find("still changing") != std::string::npos);
    CHECK(lab.say(cluster::configure{renumbered("10.99.0."), {}}).accepted);
    REQUIRE(reached(lab, n1).accepted);
    // Another life of a node has to be reached as well.
    lab.boot(n1, {1, 2}, 4);
    REQUIRE(reached(lab, n2).accepted);
    CHECK(lab.state.former_links);
    CHECK(reached(lab, n1).links_changed);
    CHECK_FALSE(lab.state.former_links);
    CHECK(lab.state.link_configurations().size() == 1);
}

TEST_CASE("a change of the heartbeat links is taken back") {
    auto lab = newest();
    REQUIRE(lab.say(cluster::configure{renumbered("10.99.0."), {}}).accepted);
    auto since = lab.state.former_links->since;
    REQUIRE(lab.say(cluster::links_back{since, configuration_text(), "n2 was not reached"}).accepted);
    CHECK_FALSE(lab.state.former_links);
    CHECK(lab.state.configuration_text == configuration_text());
    CHECK(lab.state.alarms.contains("heartbeat links"));
    CHECK_FALSE(lab.say(cluster::links_back{since, renumbered("10.99.0."), "again"}).accepted);
    REQUIRE(lab.say(cluster::configure{configuration_text(), {}}).accepted);
    CHECK(lab.state.alarms.empty());
}

TEST_CASE("who stays the longest has the votes") {
    auto lab = newest();
    auto givers = [&lab] {
        std::string text;
        for (node_id node : {n1, n2, n3}) text += lab.state.gives_vote_up(node) ? "-" : "v";
        return text;
    };
    CHECK(givers() == "vvv");
    lab.run("web", n1);
    REQUIRE(lab.say(cluster::node_admin{"n3", false}, "shutdown@n3").accepted);
    CHECK(givers() == "vv-");
    REQUIRE(lab.say(cluster::node_admin{"n1", false}, "shutdown@n1").accepted);
    CHECK(givers() == "vv-");  // n1 keeps its vote while web halts there
    // All stop: the one whose package is not over yet needs its lease.
    REQUIRE(lab.say(cluster::node_admin{"n2", false}, "shutdown@n2").accepted);
    CHECK(givers() == "v--");
    REQUIRE(lab.report("web", cluster::report::halted).accepted);
    CHECK(givers() == "vvv");
    lab.lose(n3);
    CHECK(cluster::has_left(lab.state, n3));
    CHECK(cluster::describe(lab.state, lab.last, lab.last_outcome).event == "node_left");
    CHECK_FALSE(cluster::has_left(lab.state, n1));
}

TEST_CASE("a change of the heartbeat links names the node that needs the new file") {
    auto lab = newest();
    auto wanted = lab.state.config;
    wanted.cluster.heartbeat_port = 406;
    CHECK(cluster::warnings_of_change(lab.state, wanted).empty());
    lab.lose(n3);
    CHECK(cluster::warnings_of_change(lab.state, lab.state.config).empty());
    CHECK(cluster::warnings_of_change(lab.state, wanted).at(0).message.starts_with("n3 is not up"));
}
