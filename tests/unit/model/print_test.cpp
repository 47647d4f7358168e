// Canonical text: every member comes back from it, and printing again gives the same bytes.
#include <catch2/catch.hpp>
#include <set>
#include <sstream>

#include "model/syntax/builder.hpp"
#include "model/syntax/parse.hpp"
#include "model/syntax/print.hpp"

using namespace mainstay;

namespace {

// All that any plugin instance may have.
void dress(plugin_instance& item) {
    item.params = {{"some", "value", {}}};
    item.nodes = {"a"};
    item.node_params["a"] = {{"own", "value", {}}};
    item.network_switch = "sw";
    item.power_source = "ups";
}

configuration full() {
    configuration c;
    c.cluster.name = "portal";
    c.cluster.member_timeout = duration{1'234'567};
    c.cluster.heartbeat_interval = duration{100'000};
    c.cluster.daemon_restart_time = duration{2'500'000};
    c.cluster.on_quorum_loss = cluster_config::quorum_loss::halt;
    c.cluster.lease_halt_timeout = duration{7'000'000};
    c.cluster.fencing = cluster_config::fencing_mode::none;
    c.cluster.fence_action = cluster_config::after_off::off;
    c.cluster.tie_break = cluster_config::tie::proof;
    c.cluster.fence_limit = 3;
    c.cluster.fence_limit_time = duration{90'000'000};
    c.cluster.heartbeat_port = 6000;
    c.cluster.subnets = {"10.0.0.0/24", "10.1.0.0/24"};  // the first would follow from the nodes
    c.cluster.sites = {"east", "west"};
    c.cluster.nodes = {{.name = "a",
                        .interfaces = {{"eth0", {"10.0.0.1/24"}, {"10.0.0.9/24"}, "sw-a"}},
                        .site = "west",
                        .power_source = "ups",
                        .watchdog_device = "/dev/watchdog",
                        .capacities = {{"cpu", 2'500}, {"memory", 64'000}}}};
    c.cluster.nodes[0].watchdog_timeout = duration{20'000'000};
    c.cluster.weight_defaults = {{"cpu", 1}};
    plugin_instance link;
    link.name = "cable";
    link.plugin = "heartbeat-serial";
    link.params = {{"device", "/dev/tty S0", {}}, {"empty", "", {}}, {"hash", "a # \"b\" \\", {}}};
    link.nodes = {"a", "b"};
    link.node_params["b"] = {{"device", "/dev/ttyS1", {}}};
    link.network_switch = "sw1";
    c.cluster.heartbeats = {link};
    stonith_device device;
    device.name = "strip";
    device.plugin = "stonith-exec";
    device.timeout = duration{3'000'000};
    device.tries = 7;
    device.probe_interval = duration{60'000'000};
    device.level = 2;
    device.network_switch = "sw2";
    device.power_source = "ups";
    dress(device);
    c.cluster.stonith = {device};
    arbitrator_config tie;
    tie.name = "tie";
    tie.plugin = "arbitrator-server";
    tie.timeout = duration{4'000'000};
    dress(tie);
    tie.nodes.clear();  // every node asks it
    c.cluster.arbitrators = {tie};
    c.cluster.tie_break_delay = duration{2'000'000};
    c.cluster.tie_break_timeout = duration{9'000'000};
    event_source source;
    source.name = "ups";
    source.plugin = "event-ups-nut";
    source.on_battery_after = duration{120'000'000};
    source.on_battery_action = event_source::action::halt;
    dress(source);
    source.network_switch = source.power_source = "";
    c.cluster.event_sources = {source};
    notifier mail;
    mail.name = "mail";
    mail.plugin = "notify-exec";
    mail.events = {"node_lost", "package_failed"};
    dress(mail);
    mail.network_switch = mail.power_source = "";
    c.cluster.notifiers = {mail};
    c.cluster.access = {{.users = {"ann", "bob"}, .host = "a", .role = access_role::full_admin}};
    package_config web;
    web.access = {{.users = {"cy"}, .host = "b", .role = access_role::package_admin}};
    web.name = "web";
    web.description = "Joe's \"shop\" # one";
    web.nodes = {"b", "a"};
    web.auto_run = false;
    web.run_script = "/opt/a b/run";
    web.run_script_timeout = duration{60'000'000};
    web.halt_script = "/opt/halt";
    web.script_log_file = "/var/log/web.log";
    web.type = package_config::kind::failover;
    web.node_fail_fast = true;
    web.failover_policy = package_config::failover::min_package_node;
    web.failback_policy = package_config::failback::automatic;
    web.failover_limit = 2;
    web.failover_limit_time = duration{600'000'000};
    web.priority = 17;
    web.successor_halt_timeout = duration{0};
    web.variables = {{"Level", "high \"water\""}, {"x_1", "7"}};
    web.external_pre_scripts = {"/opt/pre"};
    web.external_storage_scripts = {"/opt/tkit/export"};
    web.external_scripts = {"/opt/one", "/opt/two"};
    web.attributes = {{"tkit/nfs/nfs/XFS", "-o rw *:/a"},
                      {"tkit/nfs/nfs/XFS", ""},
                      {"ecmt/a/B", "1"},
                      {"nfs/a/B", "2"},
                      {"sgesap/a/b", "3"}};
    web.dependencies = {{.name = "db", .package = "db", .location = dependency_config::place::any_node},
                        {.name = "no", .package = "test", .up = false}};
    web.weight = {{"cpu", 1'250}, {"memory", 4'000}};
    web.monitored_subnets = {{"10.0.0.0/24", true}};
    web.generic_resources = {
        {.name = "disk",
         .before_start = true,
         .up_when = generic_resource_config::criterion{generic_resource_config::comparison::greater_equal, 5}},
        {.name = "cpu"}};
    web.storage = {.mount_retries = 2,
                   .umount_retries = 3,
                   .concurrent_fsck = 4,
                   .concurrent_mount = 5,
                   .activation = "/opt/lvm/vgchange -a y",
                   .deactivation_retries = 4,
                   .kill_openers = true,
                   .concurrent_activation = 6};
    web.volume_groups = {{.name = "vg01"}, {.name = "vg-b"}};
    web.filesystems = {{.name = "/export/a b",
                        .server = "nas",
                        .directory = "/mnt/a",
                        .type = "nfs",
                        .mount_options = "-o ro,soft",
                        .umount_options = "-f",
                        .fsck_options = "-n"}};
    web.addresses = {{"10.0.0.100", "10.0.0.0/24", {}}, {"10.0.0.101", "10.0.0.0/24", {}}};
    plugin_instance nginx;
    nginx.name = "nginx";
    nginx.plugin = "init-script";
    nginx.params = {{"script", "/etc/init.d/nginx", {}}};
    nginx.node_params["a"] = {{"own", "value", {}}};
    web.resources = {nginx};
    web.resource_check_interval = duration{7'000'000};
    web.resource_restart = 3;
    service_config service;
    service.name = "probe";
    service.command = "\"/opt/x\" -c 'a # b' \"y\"";
    service.restart_max = std::nullopt;
    service.fail_fast = true;
    service.restart_heal = duration{60'000'000};
    service.halt_timeout = duration{5'000'000};
    service.probes = {"/opt/ready 'a # b'", "/opt/check -q", duration{500'000}, duration{7'000'000}, 5};
    service_config other;
    other.name = "other";
    other.command = "/bin/other";
    other.restart_max = 3;
    web.services = {service, other};
    // A second package has the values that don't go together with those of the first.
    package_config everywhere;
    everywhere.name = "everywhere";
    everywhere.type = package_config::kind::multi_node;
    everywhere.halt_script_timeout = duration{30'000'000};
    c.packages = {web, everywhere};
    return c;
}

std::string without_lines_of(const parsing::keyword& row, const std::string& text) {
    std::string out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::string word;
        std::istringstream(line) >> word;
        if (parsing::find_keyword(std::span(&row, 1), word) == nullptr) out += line + '\n';
    }
    return out;
}

std::string read_and_printed(const std::string& text) {
    named_text file{"canonical", text};
    return print_configuration(parse_configuration(std::span(&file, 1)).config);
}

// Puts the line into the first section of the row's kind, in place of the row's own lines.
std::string with_line(const parsing::keyword& row, const std::string& value, const std::string& text) {
    auto out = '\n' + without_lines_of(row, text);
    auto opener = out.find(std::string(parsing::opener_of(row.of)) + ' ');
    auto end = opener == std::string::npos ? 0 : out.find('\n', opener);
    return out.insert(end, '\n' + std::string(row.name) + ' ' + value);
}

// The row's line is in the canonical text of `text`, is read back from it, and is not the default.
bool comes_back(const parsing::keyword& row, const std::string& text, bool of_package) {
    auto printed = read_and_printed(text);
    auto packages = printed.find("\npackage_name ");
    auto shorter = of_package ? printed.substr(0, packages) + without_lines_of(row, printed.substr(packages))
                              : without_lines_of(row, printed.substr(0, packages)) + printed.substr(packages);
    return read_and_printed(printed) == printed && read_and_printed(shorter) != printed;
}

}  // namespace

TEST_CASE("canonical text carries everything") {
    auto text = print_configuration(full());
    named_text file{"canonical", text};
    auto outcome = parse_configuration(std::span(&file, 1));
    for (const auto& item : outcome.found) UNSCOPED_INFO(to_text(item));
    REQUIRE(outcome.found.empty());
    CHECK(print_configuration(outcome.config) == text);
    const auto& c = outcome.config.cluster;
    CHECK(c.member_timeout == duration{1'234'567});
    CHECK(c.on_quorum_loss == cluster_config::quorum_loss::halt);
    CHECK(c.fence_action == cluster_config::after_off::off);
    REQUIRE(c.heartbeats.size() == 1);
    CHECK(c.heartbeats[0].params.at(1).value.empty());
    CHECK(c.heartbeats[0].params.at(2).value == "a # \"b\" \\");
    CHECK(c.heartbeats[0].node_params.at("b").at(0).value == "/dev/ttyS1");
    CHECK(c.event_sources.at(0).on_battery_after == duration{120'000'000});
    CHECK(c.notifiers.at(0).events.size() == 2);
    const auto& web = outcome.config.packages.at(0);
    CHECK(web.description == "Joe's \"shop\" # one");
    CHECK(web.run_script == "/opt/a b/run");
    CHECK_FALSE(web.halt_script_timeout);
    CHECK(web.addresses.at(1).subnet == "10.0.0.0/24");
    CHECK_FALSE(web.services.at(0).restart_max);
    CHECK(web.services.at(0).command == "\"/opt/x\" -c 'a # b' \"y\"");
    CHECK(web.services.at(0).probes == full().packages.at(0).services.at(0).probes);
    CHECK(web.services.at(1).restart_max == 3U);
    CHECK(web.node_fail_fast);
    CHECK(web.priority == 17U);
    CHECK(web.successor_halt_timeout == duration{0});
    CHECK(web.variables.at("Level") == "high \"water\"");
    CHECK(web.dependencies.at(0).location == dependency_config::place::any_node);
    CHECK_FALSE(web.dependencies.at(1).up);
    CHECK(web.weight.at("cpu") == 1'250U);
    CHECK(web.generic_resources.at(0).up_when->value == 5);
    CHECK_FALSE(web.generic_resources.at(1).up_when);
    CHECK(web.storage.umount_retries == 3U);
    CHECK(web.storage.activation == "/opt/lvm/vgchange -a y");
    CHECK(web.storage.deactivation_retries == 4U);
    CHECK(web.storage.kill_openers);
    CHECK(web.volume_groups.at(1).name == "vg-b");
    CHECK(web.filesystems.at(0).mount_options == "-o ro,soft");
    CHECK(c.nodes.at(0).capacities.at("cpu") == 2'500U);
}

// A keyword that is read and not printed has no effect: only the canonical text reaches the log.
TEST_CASE("a keyword that does not write its own line is written by another") {
    auto text = "\n" + print_configuration(full());
    // Other words for what is printed, and what says nothing.
    const std::set<std::string_view> printed_otherwise{"package_description", "local_lan_failover_allowed", "subnet"};
    for (auto table : {parsing::cluster_keywords(), parsing::package_keywords()}) {
        for (const auto& keyword : table) {
            std::string name(keyword.name);
            CAPTURE(name);
            if (keyword.write != nullptr || printed_otherwise.contains(keyword.name)) continue;
            if (name.ends_with('*')) name.pop_back();
            bool found = text.find("\n" + name) != std::string::npos || text.find(" " + name) != std::string::npos;
            CHECK(found);
        }
    }
}

TEST_CASE("every keyword has a help text") {
    for (auto table : {parsing::cluster_keywords(), parsing::package_keywords()}) {
        for (const auto& row : table) {
            CAPTURE(row.name);
            CHECK_FALSE(row.help.empty());
        }
    }
}

// A new row of a usual kind is tried with these values. Any other row fails here until full() gives it a value.
TEST_CASE("every row that writes has a value that is not its default, and that value is read back") {
    auto whole = print_configuration(full());
    REQUIRE(read_and_printed(whole) == whole);
    // Some words are keywords in both tables, so each table is tried on its own part of the text.
    auto cluster = print_cluster(full().cluster);
    auto packages = whole.substr(cluster.size());
    auto check = [&](const parsing::keyword& row, bool of_package) {
        if (row.write == nullptr) return;
        bool found = comes_back(row, whole, of_package);
        for (const char* value : {"yes", "no", "3", "3s", "/opt/x"}) {
            if (found) break;
            auto text =
                of_package ? cluster + with_line(row, value, packages) : with_line(row, value, cluster) + packages;
            found = comes_back(row, text, of_package);
        }
        INFO("full() has to give " << row.name << " a value that is not its default");
        CHECK(found);
    };
    for (const auto& row : parsing::cluster_keywords()) check(row, false);
    for (const auto& row : parsing::package_keywords()) check(row, true);
}

TEST_CASE("a package prints the same from its own file and from the whole") {
    auto whole = print_configuration(full());
    CHECK(whole.find(print_package(full().packages[0])) != std::string::npos);
    CHECK(whole.rfind(print_cluster(full().cluster), 0) == 0);
}

// A new row that brings its own functions fails here until it says never_secret(), unless it takes any text.
TEST_CASE("the text for other users hides all free text, and can still be read") {
    named_text file{"shown", print_without_secrets(full())};
    for (const char* secret : {" value", "ttyS1", "water", "/opt/x", "/opt/ready", "/opt/check", "ro,soft"})
        CHECK_THAT(file.text, !Catch::Contains(secret));
    auto outcome = parse_configuration(std::span(&file, 1));
    for (const auto& item : outcome.found) UNSCOPED_INFO(to_text(item));
    REQUIRE(outcome.found.empty());
    CHECK(print_configuration(outcome.config) == file.text);
    CHECK(outcome.config.packages.at(0).nodes == full().packages.at(0).nodes);
}
