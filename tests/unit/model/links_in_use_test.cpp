#include "model/links_in_use.hpp"

#include <catch2/catch.hpp>

#include "model/syntax/parse.hpp"

using namespace mainstay;

namespace {

// `a 10.0.0.1 b 10.0.0.2`; `extra` goes before the nodes.
cluster_config cluster_of(const std::vector<std::pair<std::string, std::string>>& nodes,
                          const std::string& extra = "") {
    named_text file{"cluster.conf", "cluster_name c\n" + extra};
    for (const auto& [name, address] : nodes)
        // NOLINTNEXTLINE(performance-inefficient-string-concatenation)
        file.text += "node_name " + name + "\nnetwork_interface eth0\nheartbeat_ip " + address + "/24\n";
    auto outcome = parse_configuration(std::span(&file, 1));
    REQUIRE(outcome.ok());
    return outcome.config.cluster;
}

std::string text_of(const std::vector<link_in_use>& links) {
    std::string text;
    for (const auto& link : links) {
        text += link.config.name + (link.current ? ":" : "?");
        for (const auto& end : link.ends)
            text += " " + end.node + "=" + end.params.at(0).value + (end.current ? "" : "?");
        text += "; ";
    }
    return text;
}

cluster_config three() { return cluster_of({{"a", "10.0.0.1"}, {"b", "10.0.0.2"}, {"d", "10.0.0.3"}}); }

}  // namespace

TEST_CASE("one configuration: its links, as ever") {
    auto before = three();
    CHECK(text_of(links_in_use({before}, "a")) == "eth0: a=10.0.0.1 b=10.0.0.2 d=10.0.0.3; ");
    CHECK(links_in_use({before}, "stranger").empty());
    CHECK_FALSE(links_are_replaced(before, before));
}

TEST_CASE("all addresses change: both links are in use") {
    auto before = three();
    auto after = cluster_of({{"a", "10.9.0.1"}, {"b", "10.9.0.2"}, {"d", "10.9.0.3"}});
    CHECK(links_are_replaced(before, after));
    CHECK(text_of(links_in_use({after, before}, "b")) ==
          "eth0: a=10.9.0.1 b=10.9.0.2 d=10.9.0.3; eth0 (former)? a=10.0.0.1? b=10.0.0.2? d=10.0.0.3?; ");
    CHECK(text_of(links_in_use({with_links_of(before, after)}, "b")) == text_of(links_in_use({before}, "b")));
}

TEST_CASE("one address changes: the others have one socket for both, that node has two") {
    auto before = three();
    auto after = cluster_of({{"a", "10.0.0.7"}, {"b", "10.0.0.2"}, {"d", "10.0.0.3"}});
    CHECK(links_are_replaced(before, after));
    CHECK(text_of(links_in_use({after, before}, "b")) == "eth0: a=10.0.0.7 b=10.0.0.2 d=10.0.0.3 a=10.0.0.1?; ");
    CHECK(text_of(links_in_use({after, before}, "a")) ==
          "eth0: a=10.0.0.7 b=10.0.0.2 d=10.0.0.3; eth0 (former)? a=10.0.0.1? b=10.0.0.2? d=10.0.0.3?; ");
}

TEST_CASE("a node more or less replaces no link, another port does") {
    auto before = three();
    auto two = cluster_of({{"a", "10.0.0.1"}, {"b", "10.0.0.2"}});
    CHECK_FALSE(links_are_replaced(two, before));
    CHECK_FALSE(links_are_replaced(before, two));
    CHECK(text_of(links_in_use({before, two}, "a")) == text_of(links_in_use({before}, "a")));
    CHECK(links_are_replaced(
        before, cluster_of({{"a", "10.0.0.1"}, {"b", "10.0.0.2"}, {"d", "10.0.0.3"}}, "heartbeat_port 5500\n")));
}
