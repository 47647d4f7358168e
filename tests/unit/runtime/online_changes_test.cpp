#include "runtime/admin/online_changes.hpp"

#include "cluster/configuration.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;

TEST_CASE("what a running package gives up does not go to another one unnoticed") {
    const auto head = small::configuration_text() + "package_name a\n";
    const std::string gone = head + "package_name b\n";
    small::cluster_lab lab(head +
                           "external_script /opt/s\nservice_name one\nservice_cmd /opt/server\npackage_name b\n");
    lab.run("a", small::n1);
    auto said_of = [&](const std::string& lines) {
        auto found = runtime::against_handing_over(lab.state, cluster::parse_canonical(gone + lines).value());
        return found.empty() ? "" : to_text(found.front());
    };
    CHECK(said_of("external_script /opt/other\n").empty());
    CHECK_THAT(said_of("external_script /opt//s\n"), Catch::Contains("two steps"));
    REQUIRE(lab.say(cluster::configure{gone, {}}).accepted);
    CHECK_THAT(said_of("external_script /opt/./s\n"), Catch::Contains("may still be there"));
    CHECK_THAT(said_of("service_name two\nservice_cmd /opt/server\n"),
               Catch::Contains("warning") && Catch::Contains("run twice"));
}

TEST_CASE("a script does not go together with a variable that its stop may need") {
    const auto head = small::configuration_text() + "package_name a\n";
    small::cluster_lab lab(head + "external_script /opt/s\npev_a 1\n");
    auto is_refused = [&](const std::string& lines) {
        return has_errors(runtime::against_handing_over(lab.state, cluster::parse_canonical(head + lines).value()));
    };
    CHECK_FALSE(is_refused(""));
    lab.run("a", small::n1);
    CHECK(is_refused(""));
    CHECK(is_refused("pev_a 2\n"));
    CHECK_FALSE(is_refused("pev_a 1\npev_b 2\n"));
}
