// What can't be applied as things are, told with its place in the files.
#include "cluster/change_refusals.hpp"

#include <array>
#include <catch2/catch.hpp>

#include "cluster/change_effects.hpp"
#include "cluster/configuration.hpp"
#include "cluster/log/commands.hpp"
#include "model/syntax/parse.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;
using namespace mainstay::cluster;

namespace {

struct web_lab : cluster_lab {
    // A package web with `more` that starts on n1 (proven to start: it has never run).
    explicit web_lab(const std::string& more) : cluster_lab(cluster_part() + web(more)) {
        for (node_id node : {n1, n2, n3}) boot(node, {2, 2});
        package_start start;
        start.package = "web";
        start.node = n1;
        start.boot = {2, 2};
        start.generation = generation{1};
        start.proof = proof_kind::never_started;
        auto outcome = say(start);
        INFO(outcome.refusal);
        REQUIRE(outcome.accepted);
    }
    // ... and is up by now.
    void runs() {
        package_report up;
        up.package = "web";
        up.generation = generation{1};
        up.node = n1;
        up.what = report::running;
        auto outcome = say(up);
        INFO(outcome.refusal);
        REQUIRE(outcome.accepted);
    }
    static std::string cluster_part() {
        auto text = configuration_text();
        return text.substr(0, text.find("package_name"));
    }
    static std::string web(const std::string& more) {
        return "package_name web\nrun_script /bin/true\nhalt_script /bin/true\n" + more;
    }
    std::string told(const std::string& package) {
        std::array<named_text, 2> files{named_text{"cluster.conf", cluster_part()}, named_text{"web.conf", package}};
        auto parsed = parse_configuration(files);
        REQUIRE(parsed.ok());
        std::string all;
        for (const auto& item : against_now(state, parsed.config)) all += to_text(item) + '\n';
        return all;
    }
};

constexpr const char* first_halt =
    ": can't be applied now: package web is starting on n1: hactl package halt web first\n";
constexpr const char* halt_or_wait =
    ": can't be applied now: package web is starting on n1: hactl package halt web first, or wait until it runs\n";
constexpr const char* first_halt_running =
    ": can't be applied now: package web is running on n1: hactl package halt web first\n";

std::string mount(const std::string& device, const std::string& directory) {
    return "fs_name /dev/" + device + "\n fs_directory " + directory + "\n fs_type ext4\n";
}

}  // namespace

TEST_CASE("nothing stands against what changes nothing, or what may change while it runs") {
    web_lab lab("");
    CHECK(lab.told(web_lab::web("")).empty());
    CHECK(lab.told(web_lab::web("priority 4\n")).empty());
}

TEST_CASE("a file system that comes to a running package: its own line, and only keywords that the file has") {
    web_lab lab("");
    CHECK(lab.told(web_lab::web("fs_name tmpfs\n fs_directory /mnt\n fs_type tmpfs\n")) ==
          std::string("web.conf:4: error: fs_name") + halt_or_wait);
}

TEST_CASE("of several file systems the one that differs is named, and volume groups by theirs") {
    std::string two =
        "fs_name /dev/a\n fs_directory /a\n fs_type ext4\nfs_name /dev/b\n fs_directory /b\n fs_type ext4\n";
    web_lab lab("vg vg01\n" + two);
    auto moved = two;
    moved.replace(moved.find("/b\n fs_type"), 2, "/c");
    CHECK(lab.told(web_lab::web("vg vg01\n" + moved)) == std::string("web.conf:9: error: fs_directory") + first_halt);
    CHECK(lab.told(web_lab::web("vg vg01\nvg vg02\n" + two)) == std::string("web.conf:5: error: vg") + halt_or_wait);
    CHECK(lab.told(web_lab::web("vg vg01\nfs_mount_retry_count 2\n" + two)).empty());
}

TEST_CASE("the cluster keeps its name while a package has a volume group that is marked with it") {
    auto told = [](const std::string& package) {
        web_lab lab(package);
        auto wanted = lab.state.config;
        wanted.cluster.name = "another";
        auto found = against_now(lab.state, wanted);
        return found.empty() ? std::string() : found.front().message;
    };
    CHECK(told("").empty());
    CHECK(told("vg vg01\n")
              .ends_with("halt it before cluster_name is changed: its volume groups are marked with the name"));
}

TEST_CASE("storage comes to a package that runs") {
    web_lab lab(mount("a", "/a"));
    auto more = web_lab::web("vg vg01\n" + mount("b", "/b") + mount("a", "/a") + mount("c", "/a/c"));
    lab.runs();
    CHECK(lab.told(more).empty());
}

TEST_CASE("what is changed beside storage that comes is refused at its own line") {
    web_lab lab(mount("a", "/a"));
    lab.runs();
    CHECK(lab.told(web_lab::web(mount("b", "/b") + "fs_name /dev/a\n fs_directory /a\n fs_type xfs\n")) ==
          std::string("web.conf:9: error: fs_type") + first_halt_running);
    CHECK(lab.told(web_lab::web(mount("b", "/b"))) == std::string("web.conf:4: error: fs_name") + first_halt_running);
}

TEST_CASE("a directory that would hide one that is mounted comes with the package down") {
    web_lab lab(mount("a", "/srv/a"));
    lab.runs();
    CHECK(lab.told(web_lab::web(mount("b", "/srv") + mount("a", "/srv/a"))) ==
          "web.conf:5: error: fs_directory: can't be applied now: package web is active: halt it before fs_directory "
          "/srv is added: it would hide /srv/a, which is mounted already\n");
    CHECK(lab.told(web_lab::web(mount("a", "/srv/a") + mount("b", "/srv/a/b"))).empty());
}

TEST_CASE("packages that are in no file are told one by one, and by name they may go") {
    web_lab lab("package_name db\nrun_script /bin/true\nhalt_script /bin/true\n");
    std::array<named_text, 1> files{named_text{"cluster.conf", web_lab::cluster_part()}};
    auto parsed = parse_configuration(files);
    auto said = [&](const std::vector<std::string>& meant) {
        std::string all;
        for (const auto& item : left_out(lab.state, parsed.config, meant)) all += to_text(item) + '\n';
        return all;
    };
    CHECK(said({}) ==
          "warning: package web (starting on n1) is in no file and would be removed; if that is meant: --remove web\n"
          "warning: package db (down) is in no file and would be removed; if that is meant: --remove db\n");
    CHECK(said({"web"}) ==
          "warning: package db (down) is in no file and would be removed; if that is meant: --remove db\n");
    CHECK(said({"db", "web"}).empty());
    CHECK(said({"all"}).empty());
    CHECK(said({"all", "bd"}) == "error: --remove bd: there is no such package or node\n");
    lab.state.config.packages.back().name = "n1";  // as a node that stays
    CHECK(said({"n1", "web"}).empty());
    lab.state.config.packages.back().name = "db";
    // The nodes as well, by name alone.
    auto name = lab.state.config.cluster.nodes.back().name;
    parsed.config.cluster.nodes.pop_back();
    CHECK(said({"all"}) ==
          "warning: node " + name + " is in no file and would be removed; if that is meant: --remove " + name + "\n");
    CHECK(said({"all", name}).empty());
    files[0].text += web_lab::web("");
    parsed = parse_configuration(files);
    CHECK(said({"db", "web"}) == "error: --remove web: it is in the files; take it out of them to remove it\n");
}

TEST_CASE("a removed package, and a node of whose list it leaves") {
    web_lab lab("");
    auto gone = lab.told("package_name other\nrun_script /r\nhalt_script /r\n");
    CHECK(gone == "error: can't be applied now: package web is active: halt it before it is removed\n");
    CHECK(lab.told(web_lab::web("node_name n2\n")) ==
          "web.conf:1: error: package_name: can't be applied now: package web is active: move it before node n1 leaves "
          "its node list\n");
}

TEST_CASE("a node is taken out of the configuration when its service has ended") {
    cluster_lab lab;
    for (node_id node : {n1, n2, n3}) lab.boot(node, {2, 2});
    auto text = configuration_text();
    std::string section = "node_name n3\n  network_interface eth0\n    heartbeat_ip 10.77.0.3/24\n";
    text.erase(text.find(section), section.size());
    auto wanted = parse_canonical(text);
    REQUIRE(wanted);
    auto refused = lab.say(configure{text, {}});
    CHECK(refused.refusal ==
          "node n3 runs: stop the service there first (systemctl stop mainstay), then take n3 out of "
          "the configuration");
    CHECK(against_nodes_going(lab.state, wanted->cluster) == refused.refusal);
    CHECK(leaving_just_now(lab.state, wanted->cluster).empty());
    // It is stopping: whoever submits changes waits for it, the log itself can't.
    REQUIRE(lab.say(node_admin{"n3", false}, "shutdown@n3").accepted);
    CHECK(against_nodes_going(lab.state, wanted->cluster).empty());
    CHECK(leaving_just_now(lab.state, wanted->cluster) == "n3");
    CHECK(lab.say(configure{text, {}}).refusal ==
          "node n3 is stopping: take it out of the configuration when it has left");
    lab.lose(n3);
    CHECK(leaving_just_now(lab.state, wanted->cluster).empty());
    CHECK(lab.say(configure{text, {}}).accepted);
    CHECK_FALSE(lab.state.ids.contains("n3"));
}

TEST_CASE("a detached node that is silent is not called lost when it is to be removed") {
    web_lab lab("");
    lab.runs();
    lab.state.detached[n1];
    lab.state.nodes[n1].status = node_status::lost;
    auto wanted = lab.state.config;
    wanted.cluster.nodes.erase(wanted.cluster.nodes.begin());
    for (const auto& item : against_now(lab.state, wanted)) CHECK_THAT(item.message, !Catch::Contains("is lost"));
    CHECK_THAT(against_now(lab.state, wanted).at(0).message, Catch::Contains("n1 is detached"));
}

TEST_CASE("only a change that takes an address away warns of the servers that may still use it") {
    auto web = [](const std::string& subnet, const std::string& address) {
        return "ip_subnet " + subnet + "\n ip_address " + address + "\nservice_name s\n service_cmd /bin/serve\n";
    };
    web_lab lab(web("10.0.0.0/24", "10.0.0.100"));
    auto warnings = [&lab](const std::string& more) {
        auto wanted = parse_canonical(web_lab::cluster_part() + web_lab::web(more));
        REQUIRE(wanted);
        return warnings_of_change(lab.state, *wanted).size();
    };
    CHECK(warnings(web("10.0.0.0/24", "10.0.0.101")) == 1);
    CHECK(warnings(web("10.0.0.0/16", "10.0.0.100")) == 0);
}
