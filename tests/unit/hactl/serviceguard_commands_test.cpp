// cmviewcl and the other commands of Serviceguard's administrators, without a daemon.
#include <algorithm>
#include <catch2/catch.hpp>
#include <list>
#include <nlohmann/json.hpp>
#include <sstream>

#include "hactl/serviceguard/commands.hpp"
#include "hactl/serviceguard/errands.hpp"
#include "hactl/serviceguard/files.hpp"
#include "hactl/serviceguard/viewing.hpp"
#include "model/rules/check.hpp"
#include "model/syntax/print.hpp"
#include "runtime/own_files.hpp"
#include "scripted_server.hpp"

namespace serviceguard_commands {

using namespace mainstay;
using namespace mainstay::hactl::cm;
using Catch::Contains;
using Catch::StartsWith;
using nlohmann::json;

const std::string two_nodes = R"(cluster_name lab
member_timeout 2s
fencing none
node_name n1
  network_interface eth0
    heartbeat_ip 10.77.0.1/24
node_name n2
  network_interface eth0
    heartbeat_ip 10.77.0.2/24
)";
const std::string four_packages = R"(package_name db
node_name n1
node_name n2
ip_subnet 10.77.0.0/24
  ip_address 10.77.0.100
generic_resource_name load
  generic_resource_up_criteria < 5
service_name server
  service_cmd /bin/sleep 100
  service_restart 2
package_name web
priority 10
dependency_name on_db
  dependency_condition db = UP
pev_Color deep blue
package_name old
node_name n2
run_script /etc/old.cntl
halt_script /etc/old.cntl
halt_script_timeout 5m
subnet 10.77.0.0/24
package_name logs
package_type multi_node
)";

configuration config_of(const std::string& text) {
    auto parsed = parse_files(std::vector<named_text>{{"test", text}});
    INFO((parsed.found.empty() ? "" : to_text(parsed.found.front())));
    REQUIRE(parsed.ok());
    return parsed.config;
}

// As n1 tells it: db and web run there, old was halted, and logs runs on both nodes.
json usual_status() {
    return json::parse(R"({"node":"n1","leader":"n2","halted":false,"quorum":{"have":true},
      "nodes":[
        {"name":"n1","id":1,"state":"running","links":[{"name":"eth0","up":true}],"subnets":[]},
        {"name":"n2","id":2,"state":"running","links":[{"name":"eth0","up":true}],"subnets":[]}],
      "packages":[
        {"name":"db","state":"running","node":"n1","switching":true,"disabled_on":[],
         "services":[{"name":"server","state":"running","restarts":1}]},
        {"name":"web","state":"running","node":"n1","switching":true,"disabled_on":[]},
        {"name":"old","state":"halted","node":null,"switching":false,"switching_by":{"by":"root@n1"},"disabled_on":[]},
        {"name":"logs@n1","state":"running","node":"n1","switching":true,"disabled_on":[]},
        {"name":"logs@n2","state":"running","node":"n2","switching":true,"disabled_on":[]}]})");
}

cluster_view viewed(const json& status = usual_status()) {
    return view_of(config_of(two_nodes + four_packages), status, json::parse(R"({"resources":[
        {"name":"load","nodes":[{"node":"n1","value":"3"},{"node":"n2","value":"4"}]}]})"));
}

std::vector<std::string> words_in(const std::string& text) { return split_words(text).value(); }

// Any letter may stand here: a value belongs to the option before it, and words come first.
command_line typed(const std::string& text) {
    command_line out;
    auto* list = &out.words;
    for (const auto& word : words_in(text)) {
        if (word.front() == '-') list = &out.options[word.at(1)];
        if (word.front() != '-') list->push_back(word);
    }
    return out;
}

std::string shown(const std::string& options, const json& status = usual_status()) {
    auto view = viewed(status);
    auto line = typed(options);
    auto part = selected(view, line);
    if (!part) return part.error().message;
    return '\n' + (line.has('f') ? view_lines(view, *part) : view_table(view, *part));
}

// Single blanks between words, and none at the ends of lines.
std::string squeezed(const std::string& text) {
    std::string out;
    for (char letter : text) {
        if (!out.empty() && out.back() == ' ' && (letter == ' ' || letter == '\n')) out.pop_back();
        if (letter != ' ' || (!out.empty() && out.back() != '\n')) out += letter;
    }
    return out;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
    auto at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
}

std::string steps_of(result<errand> (*command)(const command_line&, const cluster_view&), const std::string& line,
                     const json& status = usual_status()) {
    auto asked = command(typed(line), viewed(status));
    if (!asked) return asked.error().message;
    std::string out;
    for (const auto& item : asked->steps) out += squeezed(item.method + ' ' + item.package + ' ' + item.node + '\n');
    return out;
}

struct ending {
    int code = -1;
    std::string out;
    std::string err;
};

ending without_daemon(const std::string& name, const std::string& line) {
    ending end;
    hactl::surroundings around;
    around.to.out = [&end](std::string_view text) { end.out += text; };
    around.to.err = [&end](std::string_view text) { end.err += text; };
    around.state_dir = around.config_dir = "/nonexistent";
    around.connect = [](const std::string&) -> std::expected<hactl::connection, hactl::call_error> {
        return std::unexpected(hactl::call_error{hactl::exit_code::unreachable, "nobody is there", {}});
    };
    REQUIRE(is_command(name));
    end.code = run_command(name, words_in(line), around);
    return end;
}

TEST_CASE("cm: letters may be joined, and options may follow words") {
    using takes = option::takes;
    const syntax rules{"", {{'v', takes::level}, {'t'}, {'f', takes::value}, {'p', takes::values}}, 0, 1};
    auto line = read_command_line(rules, words_in("-fline -vtp a file -pb"));
    REQUIRE(line);
    CHECK(line->options == typed("-f line -v 2 -t -p a b").options);
    CHECK(line->words == std::vector<std::string>{"file"});
    CHECK(read_command_line(rules, words_in("-p a -v 0"))->value('v') == "0");
    CHECK(read_command_line(rules, words_in("-v file"))->words.size() == 1);
}

TEST_CASE("cm: an option that is not honoured is refused in words, before anybody is asked") {
    for (const auto& [name, line, said] : std::vector<std::array<std::string, 3>>{
             {"cmviewcl", "-x", "illegal option -- x"},
             {"cmviewcl", "-r A.11.09", "option -r is not supported. Only the format"},
             {"cmviewcl", "-l group", "-l group is not supported"},
             {"cmviewcl", "-f", "option -f needs a value"},
             {"cmviewcl", "-f line -f table", "option -f may be given only once"},
             {"cmviewcl", "-n a -p b", "options -n and -p exclude each other"},
             {"cmviewcl", "web", "'web' was not expected"},
             {"cmrunpkg", "-v", "a name is missing"},
             {"cmhaltnode", "-f -d", "options -f and -d exclude each other"},
             {"cmquerycl", "-w full", "-w full is not supported"}}) {
        auto end = without_daemon(name, line);
        CHECK(end.code == 1);
        // NOLINTNEXTLINE(performance-inefficient-string-concatenation)
        CHECK_THAT(end.err, StartsWith(name + ": " + said) && Contains("\nusage: " + name));
    }
    auto alone = without_daemon("cmviewcl", "");
    CHECK(alone.code == 1);
    CHECK(alone.err == "cmviewcl: nobody is there\n");
}

// The making of a new cluster ends with its halt.
TEST_CASE("cm: cmapplyconf does not take a cluster for new because its configuration can't be read") {
    using script = std::vector<hactl::testing::exchange>;
    std::list<hactl::testing::scripted_server> servers;
    std::string err;
    hactl::surroundings around;
    around.to.out = around.to.err = [&err](std::string_view text) { err += text; };
    around.state_dir = around.config_dir = "/nonexistent";
    int calls = 0;
    around.connect = [&](const std::string&) -> std::expected<hactl::connection, hactl::call_error> {
        if (++calls == 1) return std::unexpected(hactl::call_error{hactl::exit_code::unreachable, "busy", {}});
        return servers.emplace_back(script{{"status", {"{\"id\":@ID,\"result\":{\"formed\":true}}\n"}}}).connect();
    };
    CHECK(run_command("cmapplyconf", {"-C", MAINSTAY_SOURCE_DIR "/examples/two-node/cluster.conf"}, around) == 1);
    CHECK_THAT(err, Contains("Nothing was changed: the configuration in force could not be read"));
    CHECK(calls == 2);
}

TEST_CASE("cm: the reference and the manual page have the usage line of each command") {
    auto page = runtime::read_text(MAINSTAY_SOURCE_DIR "/docs/reference/serviceguard-commands.md").text;
    auto manual = runtime::read_text(MAINSTAY_SOURCE_DIR "/cmake/man/cmviewcl.8").text;
    std::erase(manual, '\\');
    for (const auto& name :
         words_in("cmviewcl cmgetconf cmeval cmrunpkg cmhaltpkg cmmodpkg cmrunnode cmhaltnode cmruncl "
                  "cmhaltcl cmquerycl cmmakepkg cmcheckconf cmapplyconf cmdeleteconf")) {
        auto said = without_daemon(name, "-?").err;
        auto usage = said.substr(said.find("usage: ") + std::string("usage: ").size());
        CHECK(page.find(usage) != std::string::npos);
        CHECK(manual.find(usage) != std::string::npos);
    }
}

TEST_CASE("cm: the plain table has Serviceguard's indentation and padding") {
    CHECK(shown("") ==
          "\n\n"
          "CLUSTER        STATUS       \n"
          "lab            up           \n\n"
          "  NODE           STATUS       STATE        \n"
          "  n1             up           running      \n\n"
          "    PACKAGE        STATUS           STATE            AUTO_RUN    NODE        \n"
          "    db             up               running          enabled     n1          \n"
          "    web            up               running          enabled     n1          \n\n"
          "  NODE           STATUS       STATE        \n"
          "  n2             up           running      \n\n"
          "MULTI_NODE_PACKAGES\n\n"
          "  PACKAGE        STATUS           STATE            AUTO_RUN    SYSTEM      \n"
          "  logs           up               running          enabled     no          \n\n"
          "UNOWNED_PACKAGES\n\n"
          "    PACKAGE        STATUS           STATE            AUTO_RUN    NODE        \n"
          "    old            down             halted           disabled    unowned     \n");
}

TEST_CASE("cm: the verbose table shows interfaces, services, conditions and switching") {
    CHECK_THAT(squeezed(shown("-v -p db")),
               Contains("\nITEM STATUS MAX_RESTARTS RESTARTS NAME\nService up 2 1 server\nSubnet up 10.77.0.0\n"
                        "Generic Resource up load\n") &&
                   Contains("\nPrimary up enabled n1 (current)\nAlternate up enabled n2\n"));
    CHECK_THAT(squeezed(shown("-v -p old")), Contains("\nITEM STATUS NODE_NAME NAME\nSubnet up n2 10.77.0.0\n"));
    CHECK_THAT(squeezed(shown("-v -p web")), Contains("\nDEPENDENCY_NAME SATISFIED\non_db yes\n"));
    CHECK_THAT(squeezed(shown("-v -p logs")), Contains("\nNODE_NAME STATUS STATE SWITCHING\nn2 up running enabled\n"));
    CHECK(squeezed(shown("-v -l node -n n2")) ==
          "\n\nNODE STATUS STATE\nn2 up running\n\nNetwork_Parameters:\nINTERFACE STATUS NAME\nPRIMARY up eth0\n");
    CHECK(squeezed(shown("-l cluster")) == "\n\nCLUSTER STATUS\nlab up\n");
    CHECK(squeezed(shown("-s config -p old")) == "\n\nPACKAGE\nold\n");
}

TEST_CASE("cm: an arbitrator is shown as the quorum server or the lock LUN, as each node finds it") {
    auto status = usual_status();
    status["nodes"][0]["arbitrators"] = json::parse(R"([{"name":"tie","state":"ok"}])");
    status["nodes"][1]["arbitrators"] = json::parse(R"([{"name":"tie","state":"failed"}])");
    auto table = [&status](const std::string& plugin, const std::string& node) {
        auto view = view_of(config_of(two_nodes + "arbitrator_name tie\narbitrator_plugin " + plugin), status, {});
        return squeezed(view_table(view, *selected(view, typed("-v -l node -n " + node))));
    };
    const std::string server = "arbitrator-server\narbitrator_param host \"witness 10.78.0.9\"\n";
    CHECK_THAT(table(server, "n1"), Contains("\nQuorum_Server_Status:\nNAME STATUS STATE\nwitness up running\n"));
    CHECK_THAT(table(server, "n2"), Contains("\nwitness down unknown\n"));
    CHECK_THAT(table("arbitrator-disk\narbitrator_param device /dev/a\narbitrator_node_param n2 device /dev/b\n", "n2"),
               Contains("\nCluster_Lock_LUN:\nDEVICE STATUS\n/dev/b down\n"));
}

TEST_CASE("cm: a file system has the lines that scripts mount it by") {
    auto config = config_of(two_nodes + "package_name db\nfs_name /dev/sdb\nfs_directory /srv\nfs_type xfs\n");
    auto view = view_of(config, usual_status(), {});
    CHECK_THAT(view_lines(view, *selected(view, typed("-v -p db"))),
               Contains("\nfilesystem:/dev/sdb|fs_directory=/srv\nfilesystem:/dev/sdb|fs_type=\"xfs\"\n"
                        "filesystem:/dev/sdb|fs_mount_opt=\"\"\n"));
}

TEST_CASE("cm: lines have a prefix for all that the command line does not name") {
    auto all = shown("-f line -v");
    for (const char* line :
         {"name=lab", "status=up", "coordinator=n2", "member_timeout=2000000", "node:n2|state=running",
          "node:n1|interface:eth0|ip_address:10.77.0.1|netmask=255.255.255.0", "package:db|owner=n1",
          "package:db|summary=ok", "package:db|node:n2|status=down", "package:db|node:n2|type=Alternate",
          "package:db|service:server|command=\"/bin/sleep 100\"", "package:db|service:server|node:n1|restart_count=1",
          "package:old|owner=unowned", "package:old|style=legacy", "package:old|halt_script_timeout=300",
          "package:old|run_script=/etc/old.cntl", "package:logs|node:n2|status=up"})
        CHECK_THAT(all, Contains('\n' + std::string(line) + '\n'));
    CHECK_THAT(all, !Contains("deep blue"));
    CHECK_THAT(shown("-f line -p db"), StartsWith("\nname=db\ntype=failover\nstatus=up\n") && !Contains("|status="));
    CHECK_THAT(shown("-f line -p db web"), Contains("\npackage:web|name=web\n"));
    CHECK_THAT(shown("-f line -n n2"),
               StartsWith("\nname=n2\n") && Contains("package:logs|") && !Contains("package:db|"));
    CHECK_THAT(shown("-f line -l node"), StartsWith("\nnode:n1|name=n1\n") && !Contains("package"));
    CHECK_THAT(shown("-f line -v -s config"),
               Contains("|initial_autorun=") && !Contains("status=") && !Contains("owner="));
    CHECK(shown("-p nope") == "nope is not a configured package name");
}

TEST_CASE("cm: what the node can't know is unknown") {
    auto status = usual_status();
    SECTION("without a quorum, even a package that the log has as halted may run") {
        status["quorum"]["have"] = false;
        CHECK_THAT(shown("-f line -v", status),
                   Contains("\nstatus=unknown\n") && Contains("\nnode:n2|status=unknown\n") &&
                       Contains("old|status=unknown\n") && Contains("old|autorun=unknown\n") &&
                       Contains("package:db|status=up\n") && !Contains("coordinator"));
    }
    SECTION("a package on a lost node may still run") {
        status["nodes"][1]["state"] = "lost";
        status["packages"][0].update({{"state", "lost"}, {"node", "n2"}});
        CHECK_THAT(squeezed(shown("-v", status)),
                   Contains("\nn2 down failed\n") && Contains("\nPRIMARY unknown eth0\n") &&
                       Contains("\ndb unknown unknown enabled n2\n") && Contains("\nService unknown "));
    }
    SECTION("a silent link is the fault of the other end only if ours works") {
        status["nodes"][1]["links"][0]["up"] = false;
        CHECK_THAT(shown("-f line -v", status), Contains("\nnode:n2|interface:eth0|status=down\n"));
        status["nodes"][0]["links"][0]["up"] = false;
        CHECK_THAT(shown("-f line -v", status), Contains("\nnode:n2|interface:eth0|status=unknown\n"));
    }
    SECTION("without a daemon") { CHECK_THAT(shown("-v", nullptr), !Contains(" up ") && !Contains(" down ")); }
}

TEST_CASE("cm: a package that is down by a failure is failed, not halted") {
    auto status = usual_status();
    status["packages"][2]["switching_by"]["by"] = "n2";
    CHECK_THAT(shown("-f line -p old", status), Contains("\nstatus=down\nstate=failed\n"));
}

TEST_CASE("cm: packages start and halt in the order of their dependencies, and only if Serviceguard would") {
    CHECK(steps_of(cmhaltpkg, "db logs web") == "package.halt web\npackage.halt db\npackage.halt logs\n");
    CHECK(steps_of(cmhaltpkg, "logs -n n1 n2") == "package.halt logs n1\npackage.halt logs n2\n");
    CHECK_THAT(steps_of(cmhaltpkg, "logs db"), Contains("package web depends on it"));
    CHECK_THAT(steps_of(cmhaltpkg, "web old"), Contains("package old: it is not currently running"));
    CHECK_THAT(steps_of(cmrunpkg, "db"), Contains("already running on node n1"));
    CHECK_THAT(steps_of(cmrunpkg, "old"), Contains("not configured to run on node n1"));
    CHECK(steps_of(cmrunpkg, "old -a") == "package.start old\n");
    auto down = usual_status();
    for (auto& item : down["packages"]) item.update({{"state", "halted"}, {"node", nullptr}});
    CHECK(steps_of(cmrunpkg, "web db logs", down) == "package.start db n1\npackage.start web n1\npackage.start logs\n");
    CHECK_THAT(steps_of(cmrunpkg, "db -n n1 n2", down), Contains("only one node"));
    CHECK(steps_of(cmmodpkg, "db -d -n n1 n2") == "package.disable db n1\npackage.disable db n2\n");
    CHECK_THAT(steps_of(cmmodpkg, "db"), Contains("one of -e, -d, -R and -m"));
    CHECK_THAT(steps_of(cmmodpkg, "db -d -t"), Contains("-t goes only with -e"));
}

TEST_CASE("cm: nodes and the cluster halt under packages only with -f, and cmruncl starts all nodes at once") {
    CHECK_THAT(steps_of(cmhaltnode, ""), Contains("db is still running on node n1"));
    CHECK_THAT(steps_of(cmhaltcl, ""), Contains("Use the -f option"));
    CHECK(steps_of(cmhaltnode, "-f") == "node.halt n1\n");
    CHECK(steps_of(cmhaltcl, "-d") == "cluster.detach\n");
    CHECK_THAT(steps_of(cmruncl, ""), Contains("already running"));
    auto status = usual_status();
    for (auto& item : status["nodes"]) item.update({{"state", "halted"}, {"reason", "root@n1: node halt"}});
    CHECK(steps_of(cmruncl, "", status) == "cluster.halt\nnode.run n1\nnode.run n2\ncluster.run\n");
    status["halted"] = true;
    for (auto& item : status["nodes"]) item["reason"] = "the cluster is halted";
    CHECK(steps_of(cmruncl, "-n n2", status) == "node.halt n1\ncluster.run\n");
    CHECK_THAT(steps_of(cmrunnode, "", status), Contains("Use cmruncl"));
    status["nodes"][1]["state"] = "left";
    CHECK_THAT(steps_of(cmruncl, "", status), Contains("Unable to reach node n2"));
}

TEST_CASE("cm: cmgetconf writes Serviceguard's spelling, and its files mean the same again") {
    auto config = config_of(two_nodes + four_packages);
    auto cluster = configuration_file(config, "", 0);
    CHECK_THAT(squeezed(cluster),
               StartsWith("CLUSTER_NAME lab\nMEMBER_TIMEOUT 2000000\n") && Contains("\nHEARTBEAT_IP 10.77.0.2\n"));
    CHECK_THAT(cluster, !Contains("\n ") && !Contains("#"));
    CHECK_THAT(squeezed(configuration_file(config, "db", 1)),
               Contains("\nip_subnet 10.77.0.0\nip_address 10.77.0.100\n"));
    CHECK_THAT(squeezed(configuration_file(config, "old", 1)), Contains("\nAUTO_RUN YES\n") &&
                                                                   Contains("\nHALT_SCRIPT_TIMEOUT 300\n") &&
                                                                   Contains("\nSUBNET 10.77.0.0\n"));
    for (int level : {0, 2}) {
        auto all = configuration_file(config, "", level);
        for (const auto& item : config.packages) all += configuration_file(config, item.name, level);
        CHECK(print_configuration(config_of(all)) == print_configuration(config));
    }
}

TEST_CASE("cm: cmgetconf keeps the prefixes where a bare address would mean something else") {
    auto config = config_of(replaced(two_nodes, "10.77.0.2/24", "10.77.0.2/16"));
    CHECK(print_configuration(config_of(configuration_file(config, "", 0))) == print_configuration(config));
}

TEST_CASE("cm: the templates of cmmakepkg load, and have the modules that were asked for") {
    for (const char* line :
         {"-n a", "-n a -m sg/multi_node_all", "-n a -m sg/system_multi_node", "-n a -v 0 -m sg/pev"})
        CHECK(config_of(two_nodes + without_daemon("cmmakepkg", line).out).packages.at(0).name == "a");
    CHECK_THAT(without_daemon("cmmakepkg", "-m sg/service").out,
               Contains("\n#service_cmd\n") && !Contains("ip_address"));
    CHECK_THAT(without_daemon("cmmakepkg", "-l").out, Contains("sg/package_ip "));
    CHECK_THAT(without_daemon("cmmakepkg", "-m ecmt/oracle/oracle").err,
               Contains("there is no module ecmt/oracle/oracle"));
    CHECK_THAT(without_daemon("cmmakepkg", "-m sg/all -m sg/multi_node").err, Contains("only one of"));
    CHECK_THAT(package_template(typed("-i f -m sg/pev"), "package_name a\n").value(),
               StartsWith("package_name a\n") && Contains("#pev_"));
    auto legacy = replaced(without_daemon("cmmakepkg", "-p -n a").out, "\nRUN_SCRIPT\n", "\nRUN_SCRIPT /a\n");
    CHECK(config_of(two_nodes + replaced(legacy, "\nHALT_SCRIPT\n", "\nHALT_SCRIPT /a\n")).packages.at(0).run_script ==
          "/a");
    CHECK_THAT(without_daemon("cmmakepkg", "-s").out,
               StartsWith("#!") && Contains("\n#IP[0]=\"\"\n") && !Contains("10.77."));
}

TEST_CASE("cm: cmquerycl writes what it knows, and says what it doesn't") {
    const discovery here{{}, "n1", {{"eth0", "10.77.0.1", 24, false}, {"eth0", "10.77.0.100", 24, false}}};
    auto text = cluster_template(typed("-n n1 n2 -q qs"), here).value();
    CHECK_THAT(squeezed(text), Contains("\nNODE_NAME n1\nNETWORK_INTERFACE eth0\nHEARTBEAT_IP 10.77.0.1\n\n") &&
                                   Contains("\nNODE_NAME n2\n# The interfaces of n2 are not known here") &&
                                   Contains("\n#STONITH_NAME"));
    CHECK(config_of(text).cluster.arbitrators.at(0).params.at(0).value == "qs");
    CHECK(has_errors(check_configuration(config_of(text))));
    const discovery member{config_of(two_nodes).cluster, "n1", {}};
    CHECK(print_cluster(config_of(cluster_template(typed("-c lab"), member).value()).cluster) ==
          print_cluster(member.cluster));
    CHECK(squeezed(discovery_text(typed(""), member).value()) == "\nCluster Name Node Name\nlab\nn1\nn2\n");
}

TEST_CASE("cm: cmeval shows what would follow from an edited description") {
    auto now = shown("-f line -v");
    auto after = [&now](const std::string& from, const std::string& to) {
        auto seen = evaluated("state", replaced(now, from, to));
        return seen ? *seen : seen.error().message;
    };
    const std::string starts = "package:db|node:n2|action:starting\npackage:web|node:n2|action:starting\n";
    const std::string halts = "package:web|node:n1|action:failing\npackage:db|node:n1|action:failing\n";
    CHECK(evaluated("state", now).value().empty());
    CHECK(after("old|autorun=disabled", "old|autorun=enabled") == "package:old|node:n2|action:starting\n");
    CHECK(after("\nnode:n1|status=up", "\nnode:n1|status=down") == starts);
    CHECK(after("n1|subnet:10.77.0.0|status=up", "n1|subnet:10.77.0.0|status=down") == halts + starts);
    CHECK(after("db|subnet:10.77.0.0|node:n1|status=up", "db|subnet:10.77.0.0|node:n1|status=down") == halts + starts);
    CHECK(after("load|node:n1|status=up", "load|node:n1|status=down") == halts + starts);
    CHECK_THAT(after("old|autorun=disabled", "old|autorun=enabeld"),
               StartsWith("state:") && Contains("can't be evaluated"));
    CHECK_THAT(after("db = UP", "dbx = UP"), Contains("dbx"));
    CHECK_THAT(evaluated("state", shown("-f line")).error().message, Contains("cmviewcl -v -f line"));
}

}  // namespace serviceguard_commands
