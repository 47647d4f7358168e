// hactl convert: what becomes of the files of Serviceguard, Heartbeat and keepalived.
#include "hactl/convert/convert.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "model/rules/check.hpp"
#include "model/syntax/print.hpp"
#include "runtime/own_files.hpp"
#include "scripted_server.hpp"

namespace converting {

using namespace mainstay;
using namespace mainstay::hactl::convert;
using Catch::Matchers::Contains;

namespace {

const std::string fencing =
    "stonith_name power\n  stonith_plugin stonith-exec\n  stonith_param command /sbin/fence %n %a\n";

old_node alpha() {
    auto own = *parse_subnet("10.1.0.1/24");
    return {"alpha", {own}, {{"eth0", own}}, {"/etc/ha.d/resource.d/spool", "/etc/init.d/spool", "/etc/init.d/exim"}};
}

struct converted {
    explicit converted(const std::vector<named_text>& given, const old_node& here = alpha()) {
        auto done = convert_files(given, here);
        REQUIRE(done.has_value());
        files = done->files;
        for (const auto& line : done->report) report += to_text(line) + '\n';
        for (const auto& file : given) check_each_line_is_reported(file);
    }
    void check_each_line_is_reported(const named_text& file) const {
        std::istringstream in(file.text);
        int number = 0;
        bool goes_on = false;
        for (std::string line; std::getline(in, line); goes_on = line.ends_with('\\')) {
            auto place = file.name + ':' + std::to_string(++number) + ": ";
            auto first = line.find_first_not_of(" {}");
            if (!goes_on && first != std::string::npos && line[first] != '#' && line[first] != '!')
                CHECK_THAT(report, Contains(place));
        }
    }
    std::string& text(const std::string& name) {
        auto file = std::find_if(files.begin(), files.end(), [&name](const auto& f) { return f.name == name; });
        REQUIRE(file != files.end());
        return file->text;
    }
    void fill_in(const std::string& gap, const std::string& value) {
        for (auto& file : files)
            for (auto at = file.text.find(gap); at != std::string::npos; at = file.text.find(gap))
                file.text.replace(at, gap.size(), value);
    }
    [[nodiscard]] std::string errors() const {
        std::string all;
        for (const auto& item : examine(parse_files(files)))
            if (item.severity == problem::level::error) all += mainstay::to_text(item) + '\n';
        return all;
    }
    [[nodiscard]] std::string everything() const {
        auto all = report;
        for (const auto& file : files) all += file.text;
        return all;
    }
    std::vector<named_text> files;
    std::string report;
};

const std::string ha_cf = R"(logfacility local0
keepalive 500ms
deadtime 10  # seconds
baud 38400
serial /dev/ttyS0
ucast eth0 10.1.0.1
ucast eth0 10.1.0.2
auto_failback off
node alpha beta
)";

const std::string keepalived = R"(! two addresses that move together
global_defs {
  router_id one
}
vrrp_script proxy_lives {
  script "/usr/bin/pgrep -x 'haproxy'"
  interval 2
  fall 4
  weight -20
}
vrrp_sync_group front {
  group {
    outer
    inner
  }
  notify_master /usr/local/bin/up
  notify_backup "/usr/local/bin/down"
  notify_fault /usr/local/bin/down
}
vrrp_instance outer
{
  state MASTER
  interface eth0
  priority 150
  advert_int 0.5
  unicast_src_ip 10.1.0.1
  unicast_peer { 10.1.0.2 }
  authentication {
    auth_type PASS
    auth_pass sesame77
  }
  virtual_ipaddress {
    10.1.0.50/24 dev eth0 label eth0:1
  }
  track_script { proxy_lives }
}
vrrp_instance inner {
  interface eth0
  virtual_ipaddress { 10.1.0.51 }
  track_script { proxy_lives }
}
vrrp_instance spare {
  state BACKUP
  nopreempt
  interface eth0
  track_interface { eth0 }
  virtual_ipaddress { 192.0.2.9 }
}
)";

}  // namespace

TEST_CASE("convert: Heartbeat's files become a cluster that lacks only its fencing") {
    converted c({{"haresources",
                  "beta 10.1.0.50/24/eth0 LVM::vgmail Filesystem::/dev/vgmail/spool::/srv/mail::ext4::noatime \\\n"
                  "  spool::in::out exim\n"
                  "alpha IPaddr2::10.1.0.51 spool::news\n"},
                 {"ha.cf", ha_cf},
                 {"authkeys", "auth 1\n1 sha1 sesame77\n"}});
    CHECK_THAT(c.text("cluster.conf"), Contains("heartbeat_interval 500ms\nmember_timeout 10s\n") &&
                                           Contains("beta\n  network_interface eth0\n    heartbeat_ip 10.1.0.2/24") &&
                                           Contains("heartbeat_param baud 38400"));
    CHECK_THAT(c.text("packages/exim.conf"),
               Contains("node_name beta\nnode_name alpha\nip_subnet 10.1.0.0/24") && Contains("vg vgmail") &&
                   Contains("fs_mount_opt -o noatime") &&
                   Contains("/etc/ha.d/resource.d/spool\n  resource_param arguments in out\n"
                            "  resource_param status_by output") &&
                   Catch::EndsWith("script /etc/init.d/exim\n"));
    CHECK_THAT(c.text("packages/ip-10.1.0.51.conf"), Contains("ip_subnet 10.1.0.0/24"));
    CHECK_THAT(c.report, Contains("haresources:1: beta: translated: the order of the start changes") &&
                             Contains("haresources:3: alpha: translated\n"));
    CHECK_THAT(c.everything(), !Contains("sesame77"));
    CHECK_THAT(c.errors(), Contains("no fencing device"));
    c.text("cluster.conf") += fencing;
    CHECK(c.errors() == "");
}

TEST_CASE("convert: Heartbeat's BMCs are taken over without their passwords") {
    converted c({{"ha.cf", ha_cf + "stonith_host * external/ipmi alpha 10.9.0.1 admin sesame77 lan\n"
                                   "stonith_host * external/ipmi beta 10.9.0.2 admin sesame77 lan\n"}});
    CHECK_THAT(c.everything(), Contains("stonith_node_param beta host 10.9.0.2") && !Contains("sesame77"));
    CHECK(c.errors() == "");
}

TEST_CASE("convert: on another machine, the addresses of Heartbeat's nodes are not guessed") {
    converted c({{"ha.cf", ha_cf}}, {});
    c.text("cluster.conf") += fencing;
    CHECK_THAT(c.text("cluster.conf"), Contains("heartbeat_ip <address/prefix>  # ucast: 10.1.0.1 10.1.0.2"));
    CHECK_THAT(c.errors(), Contains("heartbeat_ip"));
}

TEST_CASE("convert: a refused line keeps its file from passing the check") {
    auto [directive, group, keyword] = GENERATE(Catch::Generators::table<std::string, std::string, std::string>(
        {{"ping 10.1.0.254", "exim", "ping"},
         {"crm respawn", "exim", "crm"},
         {"stonith_host * baytech 10.9.0.1 admin sesame77", "exim", "stonith_host"},
         {"dedtime 3", "exim", "dedtime"},
         {"", "drbddisk::r0 Filesystem::/dev/drbd0::/srv::ext4", "drbddisk"},
         {"", "IPaddr::www exim", "IPaddr"}}));
    converted c({{"ha.cf", ha_cf + directive}, {"haresources", "alpha " + group}});
    c.text("cluster.conf") += fencing;
    CHECK_THAT(c.everything(), Contains(keyword + ": refused: ") && !Contains("sesame77"));
    CHECK_FALSE(c.errors().empty());
    c.fill_in("NOT_CONVERTED", "#");
    CHECK(c.errors() == "");
}

TEST_CASE("convert: keepalived's groups and instances become packages") {
    converted c({{"lb1.txt", keepalived}});
    CHECK(c.files.size() == 3);
    CHECK_THAT(c.text("cluster.conf"), Contains("member_timeout 1500ms") && Contains("heartbeat_ip 10.1.0.2/24"));
    CHECK_THAT(c.text("packages/front.conf"),
               Contains("node_name alpha\nnode_name <node2>\nfailback_policy automatic\n"
                        "run_script /usr/local/bin/up\nhalt_script /usr/local/bin/down\n") &&
                   Contains("ip_address 10.1.0.50\n") && Contains("ip_address 10.1.0.51\n") &&
                   Contains("service_check_cmd /usr/bin/pgrep -x 'haproxy'\n  service_check_interval 2\n"
                            "  service_check_tries 4\n"));
    CHECK_THAT(c.text("packages/spare.conf"),
               Contains("node_name <node2>\nnode_name alpha\nmonitored_subnet 10.1.0.0/24") &&
                   Contains("resource_param subnet 192.0.2.9/32"));
    CHECK_THAT(c.everything(), !Contains("sesame77") && !Contains("refused"));
    c.text("cluster.conf") += fencing;
    CHECK_THAT(c.errors(), Contains("<node2>"));
    c.fill_in("<node2>", "beta");
    CHECK(c.errors() == "");
}

TEST_CASE("convert: what keepalived does beyond VRRP is refused") {
    converted c({{"keepalived.conf", keepalived + "virtual_server 10.1.0.50 80 {\n real_server 10.2.0.1 80 {\n"
                                                  "  weight 1\n }\n}\n$PASS=sesame77\n}\nvrrp_instance open {\n"
                                                  "  notify_master \"/bin/tell master\"\n"}});
    for (const std::string keyword : {"virtual_server", "weight", "$PASS", "}", "vrrp_instance", "notify_master"})
        CHECK_THAT(c.report, Contains(keyword + ": refused: "));
    CHECK_THAT(c.everything(), !Contains("sesame77"));
}

TEST_CASE("convert: Serviceguard's files mean the same afterwards") {
    std::vector<named_text> old{
        {"cluster.ascii",
         "CLUSTER_NAME old\nQS_HOST judge\nNODE_NAME alpha\nNETWORK_INTERFACE eth0\nHEARTBEAT_IP 10.1.0.1\n"
         "NODE_NAME beta\nNETWORK_INTERFACE eth0\nHEARTBEAT_IP 10.1.0.2\nNODE_TIMEOUT 2000000\n" +
             fencing},
        {"db.ascii",
         "PACKAGE_NAME db\nRUN_SCRIPT /x\nHALT_SCRIPT /x\nPKG_SWITCHING_ENABLED NO\nPEV_PASSWORD sesame77\n"}};
    converted c(old);
    CHECK_THAT(c.report, Contains("cluster.ascii:1: CLUSTER_NAME: kept\n") &&
                             Contains("cluster.ascii:2: QS_HOST: not needed") &&
                             Contains("\n    member_timeout 2000000\n") && !Contains("sesame77"));
    CHECK_THAT(c.text("cluster.conf"), Contains("#     arbitrator_param host judge\n"));
    CHECK(c.errors() == "");
    CHECK(print_configuration(parse_files(c.files).config) ==
          print_configuration(parse_files(old, alpha().networks).config));
    CHECK_THAT(converted(std::vector<named_text>{{"p", "package_name ../p\nfrobnicate 1\n"}}).text("packages/p.conf"),
               Contains("NOT_CONVERTED frobnicate"));
}

TEST_CASE("convert: files that make no one cluster are an error") {
    auto error_of = [](const std::vector<named_text>& files) {
        auto done = convert_files(files, {});
        return done ? "" : done.error().message;
    };
    CHECK_THAT(error_of({{"pkg.cntl", "#!/bin/sh\nIP[0]=10.1.0.5\n"}}), Contains("no known kind"));
    CHECK_THAT(error_of({{"a", ha_cf}, {"b", keepalived}}), Contains("a and b both describe a cluster"));
    CHECK_THAT(error_of({{"groups", "alpha 10.1.0.5 exim\n"}}), Contains("give ha.cf too"));
}

TEST_CASE("convert: the command writes files, checks them, and overwrites nothing") {
    using hactl::exit_code;
    using hactl::testing::run_command;
    std::string dir = "/tmp/mainstay-convert-XXXXXX";
    REQUIRE(::mkdtemp(dir.data()) != nullptr);
    const std::string example = MAINSTAY_SOURCE_DIR "/examples/two-node/cluster.conf";
    CHECK(run_command({"convert", example, "--into", dir + "/good"}).code == exit_code::done);
    std::ofstream(dir + "/ha.cf") << ha_cf << "ping 10.1.0.254\n";
    auto run = run_command({"convert", dir + "/ha.cf", "--into", dir + "/new"});
    CHECK(run.code == exit_code::refused);
    CHECK_THAT(run.out, Contains("ha.cf:10: ping: refused") && Contains("wrote " + dir + "/new/cluster.conf"));
    CHECK_THAT(run.err,
               Contains("error: heartbeat_ip") && Contains("refused lines: 1") && !Contains("unknown keyword"));
    CHECK_THAT(run_command({"convert", dir + "/ha.cf", "--into", dir + "/good"}).err, Contains("is there already"));
    CHECK_THAT(runtime::read_text(dir + "/good/cluster.conf").text, Contains("cluster_name pair"));
    std::filesystem::remove_all(dir);
}

}  // namespace converting
