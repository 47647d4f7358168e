// D2: nodes of different versions side by side.
#include <catch2/catch.hpp>

#include "cluster/newer_keywords.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;

TEST_CASE("the common feature level is the lowest that any node's newest life has announced") {
    cluster_lab lab;
    CHECK(lab.state.common_feature_level() == 4);
    lab.boot(n1, {1, 2}, 6);
    lab.boot(n2, {1, 2}, 5);
    CHECK(lab.state.common_feature_level() == 4);
    lab.boot(n3, {1, 2}, 7);
    CHECK(lab.state.common_feature_level() == 5);
    lab.boot(n1, {1, 3}, 4);
    CHECK(lab.state.common_feature_level() == 4);
    lab.lose(n1);  // off, it may come back as it was
    CHECK(lab.state.common_feature_level() == 4);
}

TEST_CASE("a node that has never been in the cluster has announced nothing") {
    cluster_lab lab;
    lab.state.nodes.at(n3) = cluster::node_state{};
    CHECK(lab.state.common_feature_level() == 0);
    CHECK_FALSE(lab.state.too_old(n3));
}

TEST_CASE("a node too old for the cluster's level hosts nothing, what runs there stays, and the log says so") {
    cluster_lab lab;
    lab.run("web", n1);
    for (auto node : {n1, n2, n3}) lab.boot(node, {1, 2}, 5);
    REQUIRE(lab.say(cluster::feature_level{5}).accepted);
    CHECK(lab.state.may_host(n1));
    REQUIRE(lab.boot(n1, {1, 3}, 4).accepted);
    CHECK(lab.state.too_old(n1));
    CHECK_FALSE(lab.state.may_host(n1));
    CHECK(lab.package("web").phase == cluster::package_phase::running);
    auto told = cluster::describe(lab.state, lab.last, lab.last_outcome);
    CHECK(told.severity == "alarm");
    CHECK(told.text.find("too old: it reads feature level 4, the cluster is at 5") != std::string::npos);
    REQUIRE(lab.boot(n2, {1, 3}, 4).accepted);
    CHECK(lab.say(cluster::package_move{"web", "n2"}).refusal.find("too old") != std::string::npos);
    REQUIRE(lab.boot(n1, {1, 4}, 5).accepted);
    CHECK(lab.state.may_host(n1));
}

TEST_CASE("the level never goes back") {
    cluster_lab lab;
    lab.say(cluster::feature_level{6});
    lab.say(cluster::feature_level{5});
    CHECK(lab.state.feature_level == 6);
}

TEST_CASE("a keyword or a command waits until every node reads the level that it came with") {
    cluster_lab lab;
    CHECK(against_newer_keywords(lab.state, lab.state.config).empty());
    CHECK(against_newer_command(lab.state, cluster::package_move{}).empty());
    lab.state.feature_level = lab.state.nodes.at(n2).feature_level = first_feature_level - 1;
    const std::string waits = "node n2 runs a version that does not know this, upgrade it first";
    CHECK(against_newer_keywords(lab.state, lab.state.config) == "cluster_name: " + waits);
    CHECK(against_newer_command(lab.state, cluster::package_move{}) == waits);
    CHECK(against_newer_command(lab.state, cluster::planned{"x", encode(cluster::command_body{})}) == waits);
}
