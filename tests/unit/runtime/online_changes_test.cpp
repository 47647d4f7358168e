#include "runtime/admin/change_copies.hpp"
#include "runtime/admin/change_of_links.hpp"
#include "runtime/admin/change_questions.hpp"
#include "runtime/admin/change_trials.hpp"

#include "base/limits.hpp"
#include "cluster/configuration.hpp"
#include "cluster/stray_words.hpp"
#include "model/rules/link_places.hpp"
#include "model/syntax/print.hpp"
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
    for (const char* lines :
         {"external_script /opt/./s\n", "external_pre_script /opt/s\n", "run_script /opt/s\nhalt_script /opt/s\n"})
        CHECK_THAT(said_of(lines), Catch::Contains("may still be there"));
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
    const auto stays = cluster::parse_canonical(head + "external_script /opt/s\npev_a 2\n").value();
    CHECK_THAT(to_text(runtime::against_handing_over(lab.state, stays).at(0)),
               Catch::Contains("warning") && Catch::Contains("pev_a"));
    REQUIRE(lab.say(cluster::configure{head + "pev_a 1\n", {}}).accepted);
    CHECK(is_refused("pev_a 2\n"));
}

TEST_CASE("a check is not changed in the middle of a move, and a limit below the last start gets a warning") {
    const auto head = small::configuration_text() + "package_name a\n";
    const std::string service = "service_name one\nservice_cmd /opt/server\n";
    small::cluster_lab lab(head + service);
    lab.run("a", small::n1);
    auto said_of = [&](const std::string& lines) {
        auto found = runtime::against_untried_settings(lab.state, cluster::parse_canonical(head + lines).value());
        return found.empty() ? "" : to_text(found.front());
    };
    auto& item = lab.state.packages.at("a");
    item.start_took = duration{2'100'000};
    CHECK(said_of("run_script_timeout 3\n" + service).empty());
    CHECK_THAT(said_of("run_script_timeout 2\n" + service), Catch::Contains("needed 2.1 s"));
    const auto with_check = service + "service_check_cmd /bin/false\n";
    CHECK(said_of(with_check).empty());
    REQUIRE(lab.say(cluster::package_switching{"a", "", true}).accepted);
    const std::string goes_back = "node_name n2\nnode_name n1\nfailback_policy automatic\n";
    CHECK(said_of(goes_back + service).empty());
    CHECK_THAT(said_of(goes_back + with_check), Catch::Contains("is about to move"));
    REQUIRE(lab.say(cluster::package_move{"a", "n2"}).accepted);
    CHECK_THAT(said_of(with_check), Catch::Contains("is about to move"));
    item.phase = cluster::package_phase::halting;
    CHECK_THAT(said_of(with_check), Catch::Contains("is halting"));
    item.phase = cluster::package_phase::down;
    CHECK_THAT(said_of(with_check), Catch::Contains("is about to start"));
    REQUIRE(lab.say(cluster::package_halt_asked{"a"}).accepted);
    CHECK(said_of(with_check).empty());
}

TEST_CASE("a new command of a multi-node package gets the warning too, with the packages that need it") {
    const auto head = small::configuration_text() +
                      "package_name front\ndependency_name d\ndependency_condition agent = UP\n"
                      "package_name agent\npackage_type multi_node\nservice_name one\n";
    small::cluster_lab lab(head + "service_cmd /opt/server\n");
    auto said_of = [&](const std::string& lines) {
        auto found = runtime::against_untried_settings(lab.state, cluster::parse_canonical(head + lines).value());
        return found.empty() ? "" : to_text(found.front());
    };
    CHECK(said_of("service_cmd /opt/typo\n").empty());
    lab.run("agent@n2", small::n2);
    lab.run("front", small::n2);
    CHECK_THAT(said_of("service_cmd /opt/typo\n"),
               Catch::Contains("agent may fail on all nodes at once, and take front down"));
    CHECK_THAT(said_of("service_cmd /opt/typo\nexternal_script /opt/new\n"), Catch::Contains("two steps"));
    const std::string fails_fast = "service_cmd /opt/typo\nservice_fail_fast_enabled yes\n";
    CHECK_THAT(said_of(fails_fast), Catch::Contains("warning") && Catch::Contains("may reset its node"));
    lab.run("agent@n1", small::n1);
    CHECK_THAT(said_of(fails_fast), Catch::Contains("error") && Catch::Contains("may be reset at once"));
    lab.state.packages.at("agent@n3").start_took = duration{2'100'000};
    CHECK_THAT(said_of("service_cmd /opt/server\nrun_script_timeout 2\n"), Catch::Contains("needed 2.1 s"));
}

TEST_CASE("a failed part is not replaced while it holds a failback back") {
    const auto head = small::configuration_text() +
                      "package_name a\nnode_name n2\nnode_name n1\nfailback_policy automatic\n"
                      "service_name one\nservice_cmd /opt/server\n";
    small::cluster_lab lab(head + "service_name two\nservice_cmd /opt/typo\n");
    lab.run("a", small::n1);
    (void)lab.say(cluster::package_switching{"a", "", true});
    REQUIRE(lab.say(cluster::cluster_event{small::n1,
                                           "",
                                           "service_not_started",
                                           "alarm",
                                           {{"package", "a"}, {"part", "service two"}, {"said", "exit 1"}}})
                .accepted);
    auto is_refused = [&](const std::string& lines) {
        return has_errors(runtime::against_untried_settings(lab.state, cluster::parse_canonical(head + lines).value()));
    };
    CHECK(is_refused("service_name two\nservice_cmd /opt/other\n"));
    CHECK_FALSE(is_refused(""));
    REQUIRE(lab.say(cluster::package_pin{"a", "n1", "test", {}}).accepted);
    const auto repaired = cluster::parse_canonical(head + "service_name two\nservice_cmd /opt/other\n").value();
    CHECK(runtime::against_untried_settings(lab.state, repaired).empty());  // nor a warning: it gets a trial too
}

TEST_CASE("the cluster is not renamed while a package with a check moves") {
    small::cluster_lab lab(small::configuration_text() +
                           "package_name a\nservice_name one\nservice_cmd /opt/server\nservice_check_cmd /opt/ask\n");
    lab.run("a", small::n1);
    auto renamed = lab.state.config;
    renamed.cluster.name = "other";
    CHECK(runtime::against_untried_settings(lab.state, renamed).empty());
    lab.state.packages.at("a").phase = cluster::package_phase::halting;
    CHECK(has_errors(runtime::against_untried_settings(lab.state, renamed)));
}

TEST_CASE("a service is not replaced before a new script has started") {
    const auto head = small::configuration_text() + "package_name a\n";
    const std::string script = "external_script /opt/s\n";
    const std::string former = "service_name one\nservice_cmd /opt/server 1\n";
    const std::string newer = "service_name one\nservice_cmd /opt/server 2\n";
    small::cluster_lab lab(head + former);
    auto is_refused = [&](const std::string& lines) {
        return has_errors(runtime::against_untried_settings(lab.state, cluster::parse_canonical(head + lines).value()));
    };
    CHECK_FALSE(is_refused(script + newer));
    lab.run("a", small::n1);
    CHECK(is_refused(script + newer));
    CHECK_FALSE(is_refused(script + former));
    REQUIRE(lab.say(cluster::configure{head + script + former, {}}).accepted);
    CHECK_FALSE(is_refused(script + newer));
    auto slow_step = [&lab](const char* event, const char* severity) {
        const cluster::cluster_event told{
            small::n1,
            "",
            event,
            severity,
            {{"package", "a"}, {"part", "step"}, {"said", "it waits for /opt/s, which is new"}}};
        REQUIRE(lab.say(told).accepted);
    };
    slow_step("change_takes_long", "warning");
    CHECK(is_refused(script + newer));
    slow_step("step_over", "info");
    CHECK_FALSE(is_refused(script + newer));
    REQUIRE(lab.say(cluster::cluster_event{small::n1,
                                           "",
                                           "script_not_started",
                                           "warning",
                                           {{"package", "a"}, {"part", "external_script /opt/s"}, {"said", "exit 1"}}})
                .accepted);
    CHECK(is_refused(script + newer));
    CHECK_FALSE(is_refused(newer));
}

TEST_CASE("a change warns if it may remove the monitor of a generic resource") {
    const auto without = small::configuration_text() + "package_name a\ngeneric_resource_name lun\n";
    small::cluster_lab lab(without + "service_name one\nservice_cmd /opt/monitor\n");
    lab.run("a", small::n1);
    CHECK(runtime::against_untried_settings(lab.state, lab.state.config).empty());
    const auto found = runtime::against_untried_settings(lab.state, cluster::parse_canonical(without).value());
    REQUIRE(found.size() == 1);
    CHECK_THAT(to_text(found.front()), Catch::Contains("If nothing sets generic resource lun"));
}

TEST_CASE("nothing is accepted that the return to the former links would lose or make wrong") {
    small::cluster_lab lab(small::configuration_text() +
                           "package_name a\nip_subnet 10.77.0.0/24\nip_address 10.77.0.50\n");
    auto wanted = lab.state.config;
    auto said = [&] {
        auto found = runtime::against_change_beside_links(lab.state, wanted);
        return found.empty() ? "" : to_text(found.back());
    };
    auto& interface = wanted.cluster.nodes.front().interfaces.front();
    interface.heartbeat_ip = {"10.77.0.99/24"};
    CHECK(said().empty());
    REQUIRE(lab.say(cluster::configure{print_configuration(wanted), {}}).accepted);
    CHECK(said().empty());
    SECTION("a line of an interface") {
        interface.network_switch = "left";
        CHECK_THAT(said(), Catch::Contains("would be lost"));
    }
    SECTION("the former links have to fit in again") {
        wanted.packages.front().variables.emplace("x", std::string(limits::file_bytes, 'x'));
        CHECK_THAT(said(), Catch::Contains("could not be taken back"));
    }
    SECTION("a package that needs the new lines") {
        lab.state.former_links.reset();
        lab.state.config.cluster.nodes.front().interfaces.front().stationary_ip = {"10.77.0.50/24"};
        interface.heartbeat_ip = {"10.77.0.98/24"};
        CHECK_THAT(said(), Catch::Contains("must then mend this: 10.77.0.50 is also an address of node"));
    }
    SECTION("the former address") {
        for (auto& package : wanted.packages)
            if (package.name == "a") package.addresses.front().address = "10.77.0.1";
        CHECK_THAT(said(), Catch::Contains("is a heartbeat address until"));
    }
}

TEST_CASE("a service whose replacement waits for storage may still run its former command") {
    const auto text = small::configuration_text() + "package_name a\npackage_name b\n";
    small::cluster_lab lab(text);
    lab.run("a", small::n1);
    const auto wanted = cluster::parse_canonical(text + "service_name db\nservice_cmd /opt/db\n").value();
    CHECK(runtime::against_handing_over(lab.state, wanted).empty());
    REQUIRE(lab.say(cluster::cluster_event{small::n1,
                                           "",
                                           "storage_not_added",
                                           "alarm",
                                           {{"package", "a"}, {"part", "filesystem /a"}, {"said", "no"}}})
                .accepted);
    CHECK(runtime::against_handing_over(lab.state, wanted).size() == 1);
}

TEST_CASE("a new command must stay in the foreground, and gets a warning if another package has it") {
    const auto head = small::configuration_text() + "package_name a\nservice_name one\nservice_cmd /opt/job\n";
    auto said_of = [&](const std::string& command) {
        const auto wanted =
            cluster::parse_canonical(head + "package_name b\nservice_name two\nservice_cmd " + command + '\n').value();
        CHECK(runtime::about_new_commands(wanted, wanted).empty());
        const auto found = runtime::about_new_commands(cluster::parse_canonical(head).value(), wanted);
        return found.empty() ? "" : to_text(found.front());
    };
    CHECK(said_of("/opt/job 2").empty());
    CHECK_THAT(said_of("/opt/job 2 &"), Catch::Contains("error: service_cmd: with &"));
    CHECK_THAT(said_of("/opt/job&"), Catch::Contains("error: service_cmd: with &"));
    CHECK_THAT(said_of("/opt/job"), Catch::Contains("warning: service_cmd: package a has the same command"));
}

TEST_CASE("a part does not get around these rules as a resource") {
    const auto head = small::configuration_text() + "package_name a\n";
    const std::string parts = "external_script /opt/s\nip_subnet 10.77.0.0/24\nip_address 10.77.0.103\n";
    const std::string other = "package_name b\nresource_name r\nresource_plugin ";
    const auto script = other + "init-script\nresource_param script /opt/s\n";
    const auto address =
        other + "relocatable-ip\nresource_param address 10.77.0.103\nresource_param subnet 10.77.0.0/24\n";
    small::cluster_lab lab(head + parts);
    lab.run("a", small::n1);
    auto with = [&head](const std::string& lines) { return cluster::parse_canonical(head + lines).value(); };
    CHECK_THAT(to_text(runtime::about_new_commands(lab.state.config, with(parts + script)).at(0)),
               Catch::Contains("both run /opt/s"));
    for (const auto& lines : {script, address})
        CHECK(has_errors(runtime::against_handing_over(lab.state, with(lines))));
    REQUIRE(lab.say(cluster::configure{head, {}}).accepted);
    for (const auto& lines : {script, address})
        CHECK_THAT(to_text(runtime::against_handing_over(lab.state, with(lines)).at(0)),
                   Catch::Contains("may still be there"));
}

TEST_CASE("a new link does not take the port of a link that has to stay open") {
    small::cluster_lab lab(small::configuration_text());
    auto wanted = lab.state.config;
    wanted.cluster.heartbeats = effective_links(wanted.cluster);
    problems twice;
    refuse_shared_link_places({wanted.cluster}, twice);
    CHECK_THAT(to_text(twice.at(0)), Catch::Contains("would both need port 405 of 10.77.0.1"));
    for (auto& node : wanted.cluster.nodes)
        for (auto& interface : node.interfaces) std::swap(interface.heartbeat_ip, interface.stationary_ip);
    CHECK(runtime::against_change_beside_links(lab.state, wanted).empty());
    auto& params = wanted.cluster.heartbeats.front().params;
    params = {{"interface", "lo", {}}};
    CHECK_THAT(to_text(runtime::against_change_beside_links(lab.state, wanted).at(0)), Catch::Contains("stays open"));
    params.push_back({"port", "406", {}});
    CHECK(runtime::against_change_beside_links(lab.state, wanted).empty());
}

TEST_CASE("a running package does not lose an address that one of its commands still names") {
    auto text = [](const std::string& address, const std::string& asked) {
        return small::configuration_text() + "package_name a\nip_subnet 10.77.0.0/24\nip_address " + address +
               "\nservice_name one\nservice_cmd /opt/probe http://" + asked + "/\n";
    };
    small::cluster_lab lab(text("10.77.0.10", "10.77.0.10"));
    auto is_refused = [&](const std::string& wanted) {
        return has_errors(runtime::against_untried_settings(lab.state, cluster::parse_canonical(wanted).value()));
    };
    CHECK_FALSE(is_refused(text("10.77.0.100", "10.77.0.10")));
    lab.run("a", small::n1);
    CHECK(is_refused(text("10.77.0.100", "10.77.0.10")));
    CHECK_FALSE(is_refused(text("10.77.0.100", "10.77.0.100")));
}

TEST_CASE("new parts need an answer of the node that runs their package now") {
    const auto head = small::configuration_text() + "package_name a\n";
    small::cluster_lab lab(head);
    const auto while_down = lab.state;
    lab.run("a", small::n1);
    const auto wanted = cluster::parse_canonical(head + "service_name one\nservice_cmd /opt/server\n").value();
    const program_look mute{"it does not answer", {}};
    CHECK(runtime::against_unseen_owner(lab.state, lab.state, wanted, {{"n2", mute}}).empty());
    CHECK(has_errors(runtime::against_unseen_owner(lab.state, lab.state, wanted, {{"n1", mute}})));
    CHECK(has_errors(runtime::against_unseen_owner(while_down, lab.state, wanted, {})));
    CHECK(runtime::against_unseen_owner(while_down, lab.state, lab.state.config, {{"n1", mute}}).empty());
}

TEST_CASE("a package that waits for its subnet takes no change that would make it fail") {
    const auto head = small::configuration_text() + "package_name a\nmonitored_subnet 10.77.0.0/24\n";
    const std::string address = "ip_subnet 10.77.0.0/24\nip_address 10.77.0.103\n";
    small::cluster_lab lab(head + address);
    auto said_of = [&](const std::string& lines) {
        const auto found = runtime::against_untried_settings(lab.state, cluster::parse_canonical(head + lines).value());
        return has_errors(found) ? to_text(found.at(0)) : "";
    };
    auto& subnet = lab.state.subnets[small::n1]["10.77.0.0/24"];
    subnet.up = true;
    lab.run("a", small::n1);
    CHECK(said_of("node_fail_fast_enabled yes\n" + address).empty());
    subnet.up = false;
    CHECK_THAT(said_of("node_fail_fast_enabled yes\n" + address), Catch::Contains("would reset its node"));
    CHECK_THAT(said_of(""), Catch::Contains("would fail"));
    CHECK(said_of("log_level 1\n" + address).empty());
}

TEST_CASE("a change warns of a stray part only if it takes that node out of the list") {
    const auto head = small::configuration_text() + "package_name a\nnode_name n1\n";
    small::cluster_lab lab(head + "node_name n2\n");
    auto warnings = [&](const std::string& lines) {
        return runtime::about_strays_left_behind(lab.state, cluster::parse_canonical(head + lines).value()).size();
    };
    lab.state.alarms[cluster::stray_alarm("a", "n3")].text = "n3 was never in the list";
    CHECK(warnings("") == 0);
    lab.state.alarms[cluster::stray_alarm("a", "n2")].text = "n2 is in the list";
    CHECK(warnings("node_name n2\n") == 0);
    CHECK(warnings("") == 1);
}
