// How refusals, and entries that are no command, read in the history. The commands are in commands_test.cpp.
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;

TEST_CASE("entries that are no command read as sentences too") {
    cluster_lab lab;
    auto joined = cluster::describe(lab.state, {term{}, consensus::boot_entry{n2, {3, 4}}}, {});
    CHECK(joined.event == "node_joined");
    CHECK(joined.node == "n2");
    CHECK(joined.text.find("3.4") != std::string::npos);
    cluster::applied again;
    again.leads = true;
    CHECK(cluster::describe(lab.state, {term{}, consensus::boot_entry{n2, {3, 4}}}, again).text ==
          "node n2 leads the cluster");
    consensus::voter_set set;
    set.version = 4;
    CHECK(cluster::describe(lab.state, {term{}, set}, {}).text.find("voter set 4") != std::string::npos);
    CHECK(cluster::describe(lab.state, {term{}, consensus::payload{"\x7f"}}, {}).event == "unknown_entry");
}

TEST_CASE("a refused request says so, as information") {
    cluster_lab lab;
    auto outcome = lab.say(cluster::package_start_asked{"web", "n9"}, "alice@n1");
    auto found = cluster::describe(lab.state, lab.last, outcome);
    CHECK(found.event == "refused");
    CHECK(found.severity == "info");
    CHECK(found.text.find(outcome.refusal) != std::string::npos);
    CHECK(found.package == "web");
}
