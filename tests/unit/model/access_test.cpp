// Access policies: who may do what, and which policies are wrong.
#include "model/access.hpp"

#include <catch2/catch.hpp>

#include "model/rules/check.hpp"

using namespace mainstay;
using Catch::Contains;

namespace {

std::string policy_lines(const std::string& users, const std::string& host, const std::string& role) {
    return "user_name " + users + "\nuser_host " + host + "\nuser_role " + role + "\n";
}

parse_outcome with_policies(const std::string& of_cluster, const std::string& of_web = {}) {
    named_text file{"a.conf", "cluster_name c\nnode_name n1\nnode_name n2\n" + of_cluster + "package_name web\n" +
                                  of_web + "package_name db\n"};
    return parse_configuration(std::span(&file, 1));
}

std::string policy_problems(const std::string& lines, const std::string& of_web = {}) {
    auto parsed = with_policies(lines, of_web);
    checking::check_access(parsed.config, parsed.found);
    std::string out;
    for (const auto& item : parsed.found) out += to_text(item) + '\n';
    return out;
}

}  // namespace

TEST_CASE("a role counts for its users, on its host, and for its package") {
    using enum access_role;
    auto config = with_policies(policy_lines("ann bob", "n1", "FULL_ADMIN") + policy_lines("ANY_USER", "n1", "monitor"),
                                policy_lines("cy", "cluster_member_node", "package_admin"))
                      .config;
    CHECK(against_access(config, {"bob", "n1", "x", full_admin}).empty());
    CHECK(against_access(config, {"bob", "n1", "x", package_admin, "db"}).empty());
    CHECK(against_access(config, {"eve", "n1", "x", monitor}).empty());
    CHECK(against_access(config, {"cy", "n2", "x", package_admin, "web"}).empty());
    CHECK(against_access(config, {"cy", "n2", "x", monitor}).empty());
    CHECK_THAT(against_access(config, {"bob", "n1", "x", root}), Contains("root only"));
    CHECK_THAT(against_access(config, {"bob", "n2", "x", monitor}),
               Contains("`user_name bob`, `user_host n2` and `user_role monitor` to the cluster file"));
    CHECK_THAT(against_access(config, {"cy", "n2", "x", package_admin, "db"}), Contains("to package db"));
    CHECK_THAT(against_access(config, {"cy", "n2", "x", full_admin}), Contains("has the role monitor"));
    CHECK_THAT(against_access(config, {"cy", "removed", "x", monitor}), Contains("no role"));
}

TEST_CASE("policies that are incomplete or in conflict are errors") {
    auto ann = policy_lines("ann", "n1", "monitor");
    CHECK(policy_problems(ann + policy_lines("ANY_USER", "n1", "full_admin")).empty());
    CHECK_THAT(policy_problems(ann + policy_lines("bob ann", "n1", "full_admin")),
               Contains("error: user_name: ann on n1 has the role monitor already, in a.conf line 4"));
    CHECK_THAT(policy_problems("user_name ann\n"), Contains("no user_host") && Contains("no user_role"));
    CHECK_THAT(policy_problems(policy_lines("a b c d e f g h i", "n1", "monitor")), Contains("has 9 names"));
    CHECK_THAT(policy_problems(policy_lines("ann ANY_USER", "n1", "monitor")), Contains("together with names"));
    CHECK_THAT(policy_problems(policy_lines("ann", "desk", "monitor")),
               Contains("warning: user_host: desk is no node"));
}

TEST_CASE("a role in a package that can reset its node is a warning") {
    auto ann = policy_lines("ann", "n1", "package_admin");
    CHECK(policy_problems("", ann).empty());
    for (const auto* lines :
         {"node_fail_fast_enabled yes\n", "service_name s\nservice_cmd /bin/true\nservice_fail_fast_enabled yes\n"}) {
        CHECK(policy_problems("", lines).empty());
        CHECK_THAT(policy_problems("", lines + ann), Contains("warning: user_name: ") && Contains("can reset a node"));
    }
}
