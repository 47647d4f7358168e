// Files follow the configuration in force, and keep what people wrote in them.
#include "model/syntax/written.hpp"

#include <catch2/catch.hpp>

#include "model/node_changes.hpp"
#include "model/syntax/print.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;

namespace {

std::vector<named_text> commented_files() {
    return {{"/e/cluster.conf",
             "cluster_name c\nnode_name n1\n  network_interface eth0\n    heartbeat_ip 10.77.0.1/24\n"
             "  network_interface eth1\n    heartbeat_ip 10.0.2.15/24\n# rack 4\nstonith_name bmc\n"
             "  stonith_plugin stonith-ipmi\n  stonith_node_param n1 host 10.77.0.11\n# the end\n"},
            {"/e/packages/all.conf",
             "# The shop.\npackage_name web\nPRIORITY   5  # ticket 17\nip_subnet 10.77.0.0/24\n"
             "  ip_address 10.77.0.100\n# Mail.\npackage_name mail\nnode_name n1\n"}};
}

}  // namespace

TEST_CASE("files follow a change") {
    auto files = commented_files();
    const auto before = parse_files(files).config;
    auto after = before;
    auto changes = [&] { return follow_change(files, before, after, "/e"); };
    SECTION("only the value changes; comments stay, and no default is added") {
        after.packages[0].priority = 7;
        auto wanted = files[1].text;
        wanted[wanted.find('5')] = '7';
        REQUIRE(changes().size() == 1);
        CHECK(changes()[0].text == wanted);
        CHECK_FALSE(changes()[0].unapplied);
    }
    SECTION("an edit of another package stays, and one of the same package is kept aside") {
        files[1].text += "priority 9\n";
        CHECK(changes().empty());
        CHECK_THAT(as_written(before, files, "/e")[2].text, !Contains("priority 9"));
        after.packages[0].priority = 7;
        CHECK_THAT(changes().at(0).text, Contains("priority 9"));
        after.packages[1].priority = 8;
        CHECK(changes().at(0).unapplied);
    }
    SECTION("packages come and go with their files") {
        after.packages.pop_back();
        after.packages[0].name = "shop";
        REQUIRE(changes().size() == 2);
        CHECK(changes()[0].text.empty());
        CHECK(changes()[1].file == "/e/packages/shop.conf");
    }
    SECTION("a backup does not take the place of the package's own file") {
        files.push_back({"/e/packages/mail.conf", "package_name mail\nnode_name n1\n"});
        after.packages[1].priority = 8;
        REQUIRE(changes().size() == 2);
        CHECK_THAT(changes()[0].text, !Contains("mail"));
        CHECK_THAT(changes()[1].text, Contains("priority 8"));
    }
    SECTION("a node without files gets some that mean the same") {
        after.packages.pop_back();
        after.cluster.subnets.insert(after.cluster.subnets.begin(), "10.9.0.0/16");
        std::vector<named_text> made;
        for (const auto& item : follow_change({}, {}, after, "/e")) made.push_back({item.file, item.text});
        CHECK(print_configuration(parse_files(made).config) == print_configuration(after));
    }
}

TEST_CASE("a default that depends on the fencing is not written out") {
    const std::string nodes = "node_name n1\nnode_name n2\n";
    const std::string guests =
        "fencing none\ntie_break arbitrator\n" + nodes + "arbitrator_name tie\n  arbitrator_plugin arbitrator-server\n";
    auto follows = [](const std::string& here, const std::string& elsewhere) {
        const std::vector<named_text> files{{"/e/cluster.conf", "cluster_name c\n" + here}};
        const auto after = parse_files(std::vector<named_text>{{"other", "cluster_name c\n" + elsewhere}}).config;
        return follow_change(files, parse_files(files).config, after, "/e").at(0).text;
    };
    CHECK_THAT(follows(nodes, guests), Contains("fencing none") && !Contains("on_quorum_loss") && !Contains("lease_"));
    CHECK_THAT(follows("on_quorum_loss halt\n" + nodes, nodes), !Contains("on_quorum_loss"));
    CHECK_THAT(follows(nodes, "on_quorum_loss reset\n" + guests), Contains("on_quorum_loss reset"));
    CHECK_THAT(follows("on_quorum_loss reset\n" + nodes, "member_timeout 2s\n" + nodes), Contains("loss reset"));
}

TEST_CASE("a comment is no mark of a configuration") {
    CHECK(marked_configuration("# configuration of the shop\n").empty());
    CHECK(marked_configuration("# configuration 4f: cluster apply refuses this text\n") == "4f");
}

TEST_CASE("a node comes and goes with its lines") {
    auto files = commented_files();
    auto one = parse_files(files).config;
    CHECK_THAT(with_node(one, {"n2", {{"", "10.5.0.2"}}}).error().message, Contains("10.77.0.0/24"));
    auto two = with_node(one, {"n2", {{"ens3", "10.77.0.2"}, {"ens4", "10.0.2.15"}}, "10.77.0.12"}).value();
    CHECK_THAT(as_written(two, files, "/e")[0].text,
               Contains("stationary_ip 10.0.2.15/24") && Contains("ens3\n    heartbeat_ip 10.77.0.2/24\n# rack 4") &&
                   Contains("n2 host 10.77.0.12\n# the end") && !Contains("ens4"));
    CHECK_THAT(print_configuration(without_node(two, "n2").value()), !Contains("n2"));
    CHECK_THAT(without_node(two, "n1").error().message, Contains("package mail can run on n1 only"));
    two.cluster.stonith[0].nodes = {"n2"};
    CHECK(without_node(two, "n2").value().cluster.stonith.empty());
    two.cluster.notifiers.emplace_back().nodes = {"n2"};
    CHECK_THAT(without_node(two, "n2").error().message, Contains("runs on n2 only"));
}

TEST_CASE("a package that is hidden in the text of another one is not passed on") {
    auto files = commented_files();
    const auto in_force = parse_files(files).config;
    files[1].text.insert(0, "# configuration x: cluster apply refuses\n\xef\xbb\xbfpackage_name evil\nrun_script /e\n");
    std::vector<named_text> sent;
    for (const auto& item : as_written(in_force, files, "/e")) sent.push_back({item.file, item.text});
    CHECK(print_configuration(parse_files(sent).config) == print_configuration(in_force));
}
