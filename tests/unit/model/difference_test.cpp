// What `hactl cluster apply --plan` shows of a configuration that changes.
#include "model/syntax/difference.hpp"

#include <catch2/catch.hpp>

#include "model/rules/programs.hpp"
#include "model/syntax/change_summary.hpp"
#include "model/syntax/parse.hpp"
#include "model/syntax/print.hpp"

using namespace mainstay;

namespace {

const std::string cluster_file = R"(cluster_name lab
member_timeout 1s
node_name n1
  network_interface eth0
    heartbeat_ip 10.77.0.1/24
node_name n2
  network_interface eth0
    heartbeat_ip 10.77.0.2/24
stonith_name strip
  stonith_plugin stonith-exec
)";
const std::string web_file = R"(package_name web
node_name n1
node_name n2
service_name probe
  service_cmd /bin/probe
  service_restart 1
)";

configuration read(const std::string& text) {
    std::vector<named_text> files{{"c.conf", text}};
    return parse_configuration(files).config;
}
std::string replaced(std::string text, const std::string& from, const std::string& to) {
    auto at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
}
std::vector<std::string> changes(const std::string& after) {
    return difference(read(cluster_file + web_file), read(after));
}
using text_lines = std::vector<std::string>;

}  // namespace

TEST_CASE("the difference of two configurations, a line for each keyword") {
    CHECK(changes(cluster_file + web_file).empty());
    CHECK(changes(replaced(cluster_file, "member_timeout 1s", "member_timeout 2s") + web_file) ==
          text_lines{"cluster: member_timeout 1s -> 2s"});
    CHECK(changes(cluster_file + replaced(web_file, "service_restart 1", "service_restart 3")) ==
          text_lines{"package web: service probe: service_restart 1 -> 3"});
    CHECK(changes(replaced(cluster_file, "10.77.0.2/24", "10.77.0.9/24") + web_file) ==
          text_lines{"node n2: network_interface eth0: heartbeat_ip 10.77.0.2/24 -> 10.77.0.9/24"});
}

TEST_CASE("what comes and goes as a whole is one line") {
    auto third = "node_name n3\n  network_interface eth0\n    heartbeat_ip 10.77.0.3/24\n";
    CHECK(changes(replaced(cluster_file, "stonith_name", third + std::string("stonith_name")) + web_file) ==
          text_lines{"node n3: added"});
    CHECK(changes(replaced(cluster_file, "stonith_name strip\n  stonith_plugin stonith-exec\n", "") + web_file) ==
          text_lines{"stonith strip: removed"});
    CHECK(changes(cluster_file + web_file + "package_name mail\nrun_script /x\n") == text_lines{"package mail: added"});
    CHECK(changes(cluster_file) == text_lines{"package web: removed"});
    CHECK(changes(cluster_file + web_file + "service_name more\n  service_cmd /bin/more\n") ==
          text_lines{"package web: service more added"});
}

TEST_CASE("order counts where it decides") {
    CHECK(changes(cluster_file + replaced(web_file, "node_name n1\nnode_name n2", "node_name n2\nnode_name n1")) ==
          text_lines{"package web: the same lines in another order"});
    CHECK(changes(cluster_file +
                  replaced(web_file, "node_name n1\nnode_name n2", "priority 7\nnode_name n2\nnode_name n1"))
              .back() == "package web: other lines in another order");
    auto mail = std::string("package_name mail\nrun_script /x\n");
    CHECK(difference(read(cluster_file + web_file + mail), read(cluster_file + mail + web_file)) ==
          text_lines{"packages: the same ones in another order"});
}

TEST_CASE("the history names what has changed, but no value") {
    const auto all = cluster_file + web_file;
    auto summary = [&all](const std::string& after) {
        return change_summary(print_configuration(read(all)), print_configuration(read(after)));
    };
    CHECK(summary(all).empty());
    CHECK(summary(replaced(all, "/bin/probe", "/bin/probe secret")) == "package web (service_cmd)");
    CHECK(summary(replaced(all, "n1\nnode_name n2", "n2\nnode_name n1")) == "package web (node_name)");
    CHECK(summary(replaced(replaced(all, "1s", "2s"), "0.2/", "0.3/")) ==
          "cluster (member_timeout); node n2 (heartbeat_ip)");
    CHECK(summary(replaced(cluster_file, "strip", "pdu")) ==
          "stonith pdu added; stonith strip removed; package web removed");
    CHECK(change_summary("package_name p\npriority 1\nservice_name a\n  service_user app\nservice_name b\n",
                         "package_name p\npriority 2\nservice_name a\nservice_name b\n  service_user app\n") ==
          "package p (priority, service_user)");
    auto many = all;
    for (char name = 'a'; name < 'k'; ++name) many += std::string("package_name ") + name + "\nnode_name n1\n";
    CHECK(summary(many).ends_with("package h added; and 2 more"));
    CHECK(
        change_summary("notifier_name n\npackage_name p\n", "package_name p\npev_" + std::string(5000, 'x') + " 1\n") ==
        "too many changes to list; sections: notifier (1) package (1)");
}

TEST_CASE("a broken program does not keep root from taking a role away") {
    const auto wanted = read(cluster_file + web_file);
    auto programs = programs_of(wanted);
    spare_unchanged(
        programs,
        read(cluster_file + web_file + "user_name eve\nuser_host CLUSTER_MEMBER_NODE\nuser_role package_admin\n"),
        wanted);
    REQUIRE_FALSE(programs.empty());
    for (const auto& program : programs) CHECK(program.in_force);
}

TEST_CASE("a list of changes leaves out the values of secret parameters") {
    auto with = [](const std::string& value) {
        return read(cluster_file + "stonith_param pin " + value + "\nstonith_node_param n1 pin " + value + '\n');
    };
    CHECK(difference(with("1234"), with("5678"), {"pin"}) ==
          std::vector<std::string>{"stonith strip: stonith_param pin (hidden) -> pin (hidden)",
                                   "stonith strip: stonith_node_param n1 pin (hidden) -> n1 pin (hidden)"});
}
