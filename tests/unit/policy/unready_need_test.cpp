// A package needs another one whose service was restarted, or has its file system inside that of another one.
#include "cluster/service_warnings.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"
#include "policy/next_nodes.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;

TEST_CASE("a start waits while a service that it needs does not answer, and a move is refused") {
    small::cluster_lab lab(small::configuration_text() +
                           "package_name server\nservice_name s\nservice_cmd /opt/s\nservice_ready_cmd /opt/ask\n"
                           "package_name client\nrun_script /opt/c\ndependency_name d\n"
                           "dependency_condition server = UP\ndependency_location any_node\n");
    lab.run("server", small::n1);
    auto tell = [&lab](const char* event, const char* severity) {
        REQUIRE(lab.say(cluster::cluster_event{
                            small::n1,
                            "",
                            event,
                            severity,
                            {{"package", "server"}, {"part", cluster::answers_part("s")}, {"said", "service s"}}})
                    .accepted);
    };
    tell("service_not_ready", "warning");
    policy::view seen;
    seen.wall = cluster::unready_since(lab.state, "server").value();
    auto starts = [&] {
        for (const auto& item : policy::decide(lab.state, seen).decisions)
            if (const auto* start = std::get_if<cluster::package_start>(&item.body);
                start != nullptr && start->package == "client")
                return true;
        return false;
    };
    REQUIRE(lab.say(cluster::package_start_asked{"client", ""}).accepted);
    CHECK_FALSE(starts());
    CHECK_THAT(policy::explain(lab.state, "client").headline, Catch::Contains("a service of server answers"));
    SECTION("until it answers") {
        tell("service_warning_over", "info");
        CHECK(starts());
    }
    SECTION("but not for ever") {
        seen.wall.us += cluster::longest_pause.count();
        CHECK(starts());
    }
    SECTION("a move") {
        lab.run("client", small::n1);
        CHECK_THAT(policy::against_sending(lab.state, cluster::package_move{"client", "n2"}),
                   Catch::Contains("does not answer yet"));
    }
}

TEST_CASE("a package is not moved away from under the file system of another one") {
    small::cluster_lab lab(small::configuration_text() +
                           "package_name outer\nfs_name /dev/sdb\nfs_directory /srv/a\nfs_type ext4\n"
                           "package_name inner\nfs_name /dev/sdc\nfs_directory /srv/a/b\nfs_type ext4\n");
    lab.run("outer", small::n1);
    CHECK(policy::against_sending(lab.state, cluster::package_move{"outer", "n2"}).empty());
    lab.run("inner", small::n1);
    CHECK_THAT(policy::against_sending(lab.state, cluster::package_move{"outer", "n2"}),
               Catch::Contains("Halt inner first"));
    CHECK(policy::against_sending(lab.state, cluster::package_move{"inner", "n2"}).empty());
    CHECK_THAT(policy::against_sending(lab.state, cluster::package_halt_asked{"outer"}),
               Catch::Contains("Halt inner first"));
    CHECK(policy::against_sending(lab.state, cluster::package_halt_asked{"inner"}).empty());
}

TEST_CASE("a package does not fail back from under the file system of another one") {
    small::cluster_lab lab(small::configuration_text() +
                           "package_name outer\nnode_name n2\nnode_name n1\nfailback_policy automatic\n"
                           "fs_name /dev/sdb\nfs_directory /srv/a\nfs_type ext4\n"
                           "package_name inner\nfs_name /dev/sdc\nfs_directory /srv/a/b\nfs_type ext4\n");
    lab.run("outer", small::n1);
    CHECK(policy::plan(lab.state).find("outer")->where == small::n2);
    lab.run("inner", small::n1);
    CHECK(policy::plan(lab.state).find("outer")->where == small::n1);
    CHECK_THAT(policy::explain(lab.state, "outer").nodes.front().text,
               Catch::Contains("no failback, because inner has a file system"));
}
