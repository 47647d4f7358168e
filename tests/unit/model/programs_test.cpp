// The files that packages run: which are looked at where, and what is said of what was seen.
#include "model/rules/programs.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

#include "base/command_line.hpp"
#include "base/doubt_kind.hpp"
#include "model/rules/check.hpp"
#include "model/rules/root_commands.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/syntax/parse.hpp"

using namespace mainstay;

namespace {

configuration parsed(const std::string& packages) {
    std::string cluster = "cluster_name c\n";
    for (const char* node : {"n1", "n2", "n3"})
        cluster += std::string("node_name ") + node + "\n  network_interface eth0\n    heartbeat_ip 10.77.0." +
                   std::string(1, node[1]) + "/24\n";
    std::vector<named_text> files{{"cluster.conf", cluster}, {"p.conf", packages}};
    auto out = parse_configuration(files);
    for (const auto& item : out.found) UNSCOPED_INFO(to_text(item));
    REQUIRE(out.ok());
    return out.config;
}

program_seen good(const bytes& digest, bool script = true) {
    return {program_seen::kind::good, 0, script, digest, false, {}};
}

program_seen wrong(program_seen::kind what, int error = 0) { return {.what = what, .error = error}; }

// What is said when all nodes tell `everywhere` of every path, but for `except`.
struct lab {
    explicit lab(const std::string& packages)
        : config(parsed(packages)), programs(programs_of(config)), where(where_to_look(programs)) {
        for (const auto& [node, paths] : where)
            for (const auto& path : paths) looks[node].seen[path] = good("one");
    }
    std::vector<std::string> judged() const {
        std::vector<std::string> out;
        for (const auto& item : judge_programs(config, programs, looks)) out.push_back(to_text(item));
        return out;
    }
    configuration config;
    std::vector<named_program> programs;
    std::map<std::string, std::vector<std::string>> where;
    program_looks looks;
};

using texts = std::vector<std::string>;
using kind = program_seen::kind;

const std::string web_scripts =
    "package_name web\nnode_name n1\nnode_name n2\nrun_script /s/run\nhalt_script /s/halt\n";

}  // namespace

TEST_CASE("every file that a package names is looked at where the package may run, and once") {
    lab all(
        "package_name web\nnode_name n2\nnode_name n1\nrun_script /s/main\nhalt_script /s/main\n"
        "external_pre_script /s/pre\nexternal_script /s/ext\n"
        "resource_name nginx\n  resource_plugin init-script\n  resource_param script nginx\n"
        "resource_name own\n  resource_plugin init-script\n  resource_param script /s/own\n"
        "resource_name address\n  resource_plugin relocatable-ip\n  resource_param address 10.77.0.9\n"
        "service_name probe\n  service_cmd /s/probe --fast \"a b\"\n"
        "service_name line\n  service_cmd exec sleep 5\n"
        "service_name guess\n  service_cmd /opt/$VERSION/run\n"
        "package_name everywhere\nrun_script /s/main\n");
    texts paths{"/etc/init.d/nginx", "/opt", "/s/ext", "/s/main", "/s/own", "/s/pre", "/s/probe", "shell:sleep"};
    CHECK(all.where == std::map<std::string, texts>{{"n1", paths}, {"n2", paths}, {"n3", {"/s/main"}}});
    std::map<std::string, std::uint32_t> lines;
    for (const auto& item : all.programs) lines.emplace(item.path, item.where.line);
    CHECK(lines == std::map<std::string, std::uint32_t>{{"/s/pre", 6},
                                                        {"/s/main", 4},
                                                        {"/s/ext", 7},
                                                        {"/etc/init.d/nginx", 10},
                                                        {"/s/own", 13},
                                                        {"/s/probe", 18},
                                                        {"shell:sleep", 20},
                                                        {"/opt", 22}});
    CHECK(all.judged().empty());
}

TEST_CASE("a script or program that others than root may change is an error") {
    lab all(web_scripts + "service_name probe\n  service_cmd /s/probe\n");
    for (const char* path : {"/s/run", "/s/probe"}) all.looks["n2"].seen[path].writer = "uid 1001";
    auto found = all.judged();
    REQUIRE(found.size() == 2);
    CHECK(found[0] ==
          "p.conf:4: error: run_script: /s/run runs as root, and uid 1001 may change it on n2; replace it by a copy "
          "that root has made, in directories that only root may write (namei -l /s/run shows them)");
    CHECK(found[1].find("error: service_cmd: /s/probe runs as root") != std::string::npos);
    spare_unchanged(all.programs, all.config, all.config);
    CHECK(all.judged().at(1).find("warning") != std::string::npos);
}

TEST_CASE("an init script that a machine starts by itself could run twice") {
    lab all("package_name web\nresource_name nginx\n  resource_plugin init-script\n  resource_param script nginx\n");
    all.looks["n2"].seen["/etc/init.d/nginx"].at_boot = true;
    auto said = all.judged();
    REQUIRE(said.size() == 1);
    CHECK(said[0].find("is also started at boot, outside the cluster, on n2: ") != std::string::npos);
    CHECK(said[0].ends_with("systemctl disable nginx there"));
}

TEST_CASE("what lies on a file system of a package is there only while that runs") {
    lab all(
        "package_name db\nnode_name n1\nrun_script /data/db/run\n"
        "fs_name /dev/vg/db\n  fs_directory /data/db\n  fs_type ext4\n"
        "service_name db\n  service_cmd /data/db/bin/server\n"
        "package_name near\nnode_name n1\nrun_script /data/dbx/run\nexternal_script /data/db/near\n"
        "dependency_name d\n  dependency_condition db = UP\n");
    CHECK(all.where ==
          std::map<std::string, texts>{{"n1", {"/data/db", "/data/dbx/run", "/dev/vg/db", "/sbin/fsck.ext4"}}});
}

TEST_CASE("a mount over the program of an unrelated package is a warning, and that program is still looked at") {
    lab all(
        "package_name db\nfs_name tmpfs\n  fs_directory /opt\n  fs_type tmpfs\npackage_name web\nrun_script "
        "/opt/run\n");
    CHECK(all.where.at("n1") == texts{"/opt", "/opt/run"});
    CHECK_THAT(all.judged().at(0), Catch::Contains("warning: run_script: /opt/run lies in /opt of package db"));
    all.looks["n2"].seen["/opt/run"] = wrong(kind::missing);
    for (const auto& line : all.judged()) CHECK_THAT(line, Catch::Contains("warning: "));
}

TEST_CASE("a disk that a package mounts has to be there, unless something else may bring it") {
    lab all(
        "package_name db\nnode_name n1\nnode_name n2\n"
        "fs_name UUID=12ab\n  fs_directory /data/db\n  fs_type ext4\n"
        "fs_name server:/export\n  fs_directory /data/far\n  fs_type nfs\n  fs_server server\n");
    texts disk{"/dev/disk/by-uuid/12ab"};
    texts paths{"/data/db", "/data/far", disk.front(), "/sbin/fsck.ext4", "/sbin/mount.nfs"};
    CHECK(all.where == std::map<std::string, texts>{{"n1", paths}, {"n2", paths}});
    CHECK(all.judged().empty());
    all.looks["n2"].seen[disk.front()] = wrong(kind::missing);
    CHECK(all.judged() ==
          texts{"p.conf:4: warning: fs_name: /dev/disk/by-uuid/12ab is missing on n2: the package could "
                "not start there"});
    all.looks["n1"].seen[disk.front()] = wrong(kind::missing);
    CHECK(all.judged() == texts{"p.conf:4: error: fs_name: /dev/disk/by-uuid/12ab is missing on n1 and n2: the package "
                                "could not start there"});
    lab group(
        "package_name db\nnode_name n1\nvg vg01\n"
        "fs_name /dev/vg01/data\n  fs_directory /data/db\n  fs_type ext4\n");
    CHECK(group.where.at("n1").at(2) == "/sbin/lvs");
}

TEST_CASE("a mount point has to be there, unless it comes with another file system") {
    lab all(
        "package_name db\nnode_name n1\nnode_name n2\n"
        "fs_name tmpfs\n  fs_directory /data\n  fs_type tmpfs\n"
        "fs_name tmpfs\n  fs_directory /data/log\n  fs_type tmpfs\n");
    CHECK(all.where == std::map<std::string, texts>{{"n1", {"/data"}}, {"n2", {"/data"}}});
    all.looks["n2"].seen["/data"] = wrong(kind::missing);
    CHECK(all.judged() == texts{"p.conf:5: warning: fs_directory: /data is missing on n2; mkdir -p /data there"});
}

TEST_CASE("the LVM tools of a package with volume groups are looked at; they are installed, not copied") {
    lab all("package_name db\nnode_name n1\nnode_name n2\nvg vg01\nvg vg02\n");
    texts paths{"/sbin/lvs", "/sbin/vgchange", "/sbin/vgs"};
    CHECK(all.where == std::map<std::string, texts>{{"n1", paths}, {"n2", paths}});
    all.looks["n1"].seen["/sbin/vgs"] = good("another release");
    CHECK(all.judged().empty());
    all.looks["n2"].seen["/sbin/vgchange"] = wrong(kind::missing);
    CHECK(all.judged() == texts{"p.conf:4: error: vg: /sbin/vgchange is missing on n2; install the LVM tools there "
                                "(lvm2), or name the vgchange to use in vgchange_cmd"});
    lab own("package_name db\nnode_name n3\nvg vg01\nvgchange_cmd /opt/lvm/vgchange -a y\n");
    CHECK(own.where == std::map<std::string, texts>{{"n3", {"/opt/lvm/lvs", "/opt/lvm/vgchange", "/opt/lvm/vgs"}}});
}

TEST_CASE("a script that can't run is an error with its line, the nodes and a remedy") {
    lab all(web_scripts);
    all.looks["n2"].seen["/s/run"] = wrong(kind::missing);
    all.looks["n1"].seen["/s/halt"] = wrong(kind::not_executable);
    all.looks["n2"].seen["/s/halt"] = wrong(kind::not_executable);
    CHECK(all.judged() == texts{"p.conf:4: error: run_script: /s/run is missing on n2; copy it there from n1",
                                "p.conf:5: error: halt_script: /s/halt is not executable on n1 and n2; chmod 755 it "
                                "there, on a file system that is not mounted noexec"});
    all.looks["n1"].seen["/s/run"] = wrong(kind::missing);
    all.looks["n1"].seen["/s/halt"] = wrong(kind::no_file);
    all.looks["n2"].seen["/s/halt"] = good("one");
    CHECK(
        all.judged() ==
        texts{"p.conf:4: error: run_script: /s/run is missing on n1 and n2; put it there",
              "p.conf:5: error: halt_script: /s/halt is not a regular file on n1; a program or a script is expected"});
}

TEST_CASE("what could not be read, and the program of a service that is not there yet, are warnings") {
    lab all(web_scripts + "service_name probe\n  service_cmd /s/probe\n");
    all.looks["n1"].seen["/s/run"] = wrong(kind::unreadable, EACCES);
    all.looks["n2"].seen["/s/probe"] = wrong(kind::missing);
    CHECK(all.judged() ==
          texts{"p.conf:4: warning: run_script: /s/run can't be looked at (Permission denied) on n1",
                "p.conf:7: warning: service_cmd: /s/probe is missing on n2; copy it there from n1, unless a script or "
                "resource of the package brings it"});
}

TEST_CASE("contents that differ are a warning that names the nodes; binaries of services and large files may differ") {
    lab all(
        "package_name web\nrun_script /s/run\nhalt_script /s/large\nservice_name probe\n  service_cmd /s/probe\n"
        "service_name sh\n  service_cmd /bin/sh -c 'exec /s/x'\n");
    all.looks["n2"].seen["/s/run"] = good("two");
    all.looks["n3"].seen["/s/probe"] = good("three");
    all.looks["n3"].seen["/bin/sh"] = good("three", false);
    all.looks["n3"].seen["/s/large"] = good("");
    CHECK(all.judged() ==
          texts{"p.conf:2: warning: run_script: /s/run is not the same on all nodes: one on n1 and n3, another on n2; "
                "copy the right one to the others",
                "p.conf:5: warning: service_cmd: /s/probe is not the same on all nodes: one on n1 and n2, another on "
                "n3; copy the right one to the others"});
}

TEST_CASE("a node that told nothing is one warning; one that was not asked is none") {
    lab all(web_scripts);
    all.looks["n2"] = {"it is not heard", {}};
    CHECK(all.judged() == texts{"cluster.conf:5: warning: node_name: could not look at the programs of packages on n2: "
                                "it is not heard"});
    all.looks.erase("n2");
    CHECK(all.judged().empty());
}

TEST_CASE("more problems than anybody reads are counted, errors come first") {
    std::string text;
    for (int i = 0; i < 150; ++i) {
        auto number = std::to_string(i);
        for (const char* line : {"package_name p", "\nrun_script /s/r", "\nhalt_script /s/h"})
            text.append(line).append(number);
        text += '\n';
    }
    lab all(text);
    for (int i = 0; i < 150; ++i) {
        auto number = std::to_string(i);
        all.looks["n2"].seen["/s/r" + number] = good("two");
        all.looks["n2"].seen["/s/h" + number] = wrong(kind::missing);
    }
    auto found = judge_programs(all.config, all.programs, all.looks);
    REQUIRE(found.size() == 201);
    CHECK(found[149].severity == problem::level::error);
    CHECK(found[150].severity == problem::level::warning);
    CHECK(found.back().message == "100 more problems of programs are not shown");
}

TEST_CASE("what has gone from a package that stays as it is holds up no other's change") {
    const std::string db = "package_name db\nnode_name n1\nrun_script /s/db\nhalt_script /s/db\n";
    lab all(web_scripts + db);
    all.looks["n1"].seen["/s/run"] = wrong(kind::missing);
    all.looks["n1"].seen["/s/db"] = wrong(kind::missing);
    auto errors = [&] {
        auto found = judge_programs(all.config, all.programs, all.looks);
        return std::count_if(found.begin(), found.end(),
                             [](const auto& item) { return item.severity == problem::level::error; });
    };
    CHECK(errors() == 2);
    spare_unchanged(all.programs, parsed(web_scripts), all.config);
    CHECK(errors() == 1);
    CHECK(all.judged().size() == 2);  // said all the same
    spare_unchanged(all.programs, parsed(web_scripts + db), all.config);
    CHECK(errors() == 0);
}

TEST_CASE("the key of an arbitrator has to be on every node, and need not be a program") {
    lab all(web_scripts);
    arbitrator_config tie;
    tie.name = "tie";
    tie.plugin = "arbitrator-server";
    tie.where = {"cluster.conf", 9};
    all.config.cluster.arbitrators = {tie};
    param_schema key;
    key.name = "key";
    key.type = value_type::path;
    key.default_value = "/etc/key";
    std::vector schemas{plugin_schema{tie.plugin, plugin_kind::arbitrator, {key}}};
    all.programs = files_of_plugins(all.config.cluster, schemas);
    all.looks["n1"].seen["/etc/key"] = all.looks["n3"].seen["/etc/key"] = wrong(kind::not_executable);
    all.looks["n2"].seen["/etc/key"] = wrong(kind::missing);
    CHECK(all.judged() ==
          texts{"cluster.conf:9: error: arbitrator_param: /etc/key is missing on n2; copy it there from n1"});
    // Whoever has the arbitrator in force is not held up by it.
    spare_unchanged(all.programs, all.config, all.config);
    CHECK(all.judged().front().starts_with("cluster.conf:9: warning: "));
}

TEST_CASE("a program that no node has is an error where nothing in the package could bring it") {
    const std::string service = "service_name s\n  service_cmd /bin/slepe 1000\n";
    lab bare("package_name web\n" + service);
    for (auto& [node, look] : bare.looks) look.seen["/bin/slepe"] = wrong(kind::missing);
    REQUIRE(bare.judged().size() == 1);
    CHECK(bare.judged().front().find("error: service_cmd: /bin/slepe is missing on ") != std::string::npos);
    bare.looks["n2"].seen["/bin/slepe"] = good("one");
    CHECK(bare.judged().front().find("warning: service_cmd: ") != std::string::npos);
    lab brought(web_scripts + service);
    for (auto& [node, look] : brought.looks)
        if (look.seen.contains("/bin/slepe")) look.seen["/bin/slepe"] = wrong(kind::missing);
    CHECK(brought.judged().front().find("warning: service_cmd: ") != std::string::npos);
}

TEST_CASE("two packages can't have the same init script: the halt of one would stop the other's server") {
    const std::string server = "resource_name nginx\n  resource_plugin init-script\n  resource_param script ";
    std::vector<named_text> files{
        {"cluster.conf",
         "cluster_name c\nnode_name n1\n  network_interface eth0\n    heartbeat_ip "
         "10.77.0.1/24\nnode_name n2\n  network_interface eth0\n    heartbeat_ip 10.77.0.2/24\n"},
        {"a.conf", "package_name a\n" + server + "nginx\n"},
        {"b.conf", "package_name b\n" + server + "/etc/init.d/nginx\n"}};
    auto out = parse_configuration(files);
    auto found = check_configuration(out.config, {});
    bool told = std::any_of(found.begin(), found.end(), [](const auto& item) {
        return to_text(item).find("/etc/init.d/nginx is run by package a too") != std::string::npos;
    });
    for (const auto& item : found) UNSCOPED_INFO(to_text(item));
    CHECK(told);
}

namespace {

std::string with_unit(const std::string& name, const std::string& more = "") {
    return "package_name " + name + "\n" + more +
           "resource_name r\n  resource_plugin systemd-unit\n  resource_param unit " + name + "\n";
}

}  // namespace

TEST_CASE("a unit that no node of its package has is an error, unless a script could bring it") {
    auto told = [](lab all, const texts& lacking) {
        for (auto& [node, look] : all.looks) look.seen["unit:web.service"] = {.what = kind::good};
        for (const auto& node : lacking) all.looks[node].seen["unit:web.service"] = wrong(kind::missing);
        return all.judged().back();
    };
    lab bare(with_unit("web", "node_name n1\nnode_name n2\n"));
    const std::string missing = ": resource_param: web.service is missing";
    CHECK_THAT(told(bare, {"n1", "n2"}), Catch::Contains("error" + missing));
    CHECK_THAT(told(bare, {"n2"}), Catch::Contains("warning" + missing));
    CHECK_THAT(told(lab(with_unit("web", "external_pre_script /s/pre\n")), {"n1", "n2", "n3"}),
               Catch::Contains("warning" + missing));
    spare_unchanged(bare.programs, bare.config, bare.config);
    CHECK_THAT(told(bare, {"n1", "n2"}), Catch::Contains("warning" + missing));
}

TEST_CASE("a unit of the machine itself is refused, also under another name") {
    auto told = [](const std::string& real_name) {
        lab all(with_unit("web", ""));
        for (auto& [node, look] : all.looks) look.seen["unit:web.service"] = good(real_name + " ", false);
        auto said = all.judged();
        return said.empty() ? "" : said.front();
    };
    for (const char* unit : {"systemd-networkd.service", "NetworkManager.service", "networking.service",
                             "mainstay.service", "multi-user.target"})
        CHECK_THAT(told(unit), Catch::Contains("error: resource_param: web.service belongs to the machine itself"));
    CHECK_THAT(told("network.service"), !Catch::Contains("belongs to the machine"));
}

TEST_CASE("a unit that would end with the unit of another package is named") {
    auto told = [](const std::string& tie, const std::string& web, const std::string& db = "") {
        lab all(with_unit("web", web) + with_unit("db", db));
        for (auto& [node, look] : all.looks) {
            look.seen["unit:web.service"] = good("web.service " + tie + "=db.service ", false);
            look.seen["unit:db.service"] = good("db.service Conflicts=shutdown.target ", false);
        }
        auto said = all.judged();
        return said.empty() ? "" : said.front();
    };
    const std::string needs = "dependency_name d\n  dependency_condition db = UP\n";
    CHECK_THAT(told("PartOf", ""), Catch::Contains("warning: resource_param: web.service has PartOf=db.service"));
    CHECK(told("PartOf", needs).empty());
    CHECK_THAT(told("Requisite", ""), Catch::Contains("a halt of package db on the same node fails package web"));
    CHECK(told("Requisite", needs).empty());
    CHECK_THAT(told("PropagatesStopTo", needs),
               Catch::Contains("a halt of package web on the same node fails package db"));
    CHECK_THAT(told("Conflicts", needs), Catch::Contains("web.service has Conflicts=db.service"));
    CHECK(told("Conflicts", "dependency_name d\n  dependency_condition db = DOWN\n").empty());
    CHECK(told("Conflicts", "", "dependency_name d\n  dependency_condition web = DOWN\n").empty());
    CHECK(told("Conflicts", "node_name n1\n", "node_name n2\n").empty());
}

TEST_CASE("a fault that a package has already does not hold up the removal of one of its nodes") {
    auto in_force = parsed(with_unit("web", "node_name n1\nnode_name n2\nnode_name n3\n"));
    lab all(with_unit("web", "node_name n1\nnode_name n2\n"));
    all.config.cluster.nodes.pop_back();
    for (auto& [node, look] : all.looks)
        look.seen["unit:web.service"] = {.what = kind::good, .at_boot = true, .writer = "web.service"};
    spare_unchanged(all.programs, in_force, all.config);
    CHECK_THAT(all.judged().at(0), Catch::Contains("warning: resource_param: web.service is enabled on"));
}

TEST_CASE("a new log may not be a file of the system") {
    lab system("package_name web\nscript_log_file /etc//passwd\n");
    CHECK(system.judged() == texts{"p.conf:2: error: script_log_file: /etc has this node's own files; expected a file "
                                   "elsewhere, such as in /var/log"});
    system.programs.back().in_force = true;
    CHECK(system.judged().empty());
    CHECK(lab("package_name web\nscript_log_file /etc/cmcluster/web/log\n").judged().empty());
    CHECK(lab("package_name web\nscript_log_file /root/.ssh/authorized_keys\n").judged().size() == 1);
}

TEST_CASE("no other name leads a package's output into the daemon's log") {
    const std::string path = GENERATE("/var/lib/cmcluster/log/mainstayd.log", "/var/log/mainstay/mainstayd.log.1");
    CHECK_THAT(lab("package_name web\nscript_log_file " + path + "\n").judged().at(0),
               Catch::Contains("error: script_log_file: " + path + " is the log of this node's service"));
}

TEST_CASE("a log may not be a script") {
    CHECK_THAT(lab("package_name web\nscript_log_file /opt//s\nexternal_script /opt/s\n").judged().at(0),
               Catch::Contains("error: script_log_file: /opt//s is a program"));
}

TEST_CASE("one disk under two names may not be in two packages") {
    lab two(
        "package_name a\nfs_name UUID=1\nfs_type ext4\nfs_directory /a\n"
        "package_name b\nfs_name /dev/disk/by-id/x\nfs_type ext4\nfs_directory /b\n");
    auto what = GENERATE(kind::no_file, kind::not_executable);  // a block device, or an image
    auto device = [&](const char* path, const char* number) {
        two.looks["n2"].seen[path] = {.what = what, .digest = number};
    };
    device("/dev/disk/by-uuid/1", "2049");
    device("/dev/disk/by-id/x", "2050");
    CHECK(two.judged().empty());
    device("/dev/disk/by-id/x", "2049");
    REQUIRE(two.judged().size() == 1);
    CHECK(two.judged()[0].starts_with(
        "p.conf:6: error: fs_name: /dev/disk/by-id/x and /dev/disk/by-uuid/1 of package a are one device on n2"));
}

TEST_CASE("the owner of a program can neither block a change, nor get it past the check") {
    auto is_refused = [](lab& item) {
        const auto lines = item.judged();
        return std::any_of(lines.begin(), lines.end(),
                           [](const auto& line) { return line.find(": error: ") != std::string::npos; });
    };
    const std::string head = "package_name app\nnode_name n1\n";
    const std::string service = "service_name s\nservice_cmd /srv/run\nservice_user app\n";
    lab changed(head + "halt_script_timeout 3000\n" + service);
    for (auto& [path, seen] : changed.looks["n1"].seen)
        if (path.ends_with("/srv/run")) seen = {.what = program_seen::kind::not_executable, .digest = "may not run"};
    CHECK(is_refused(changed));
    spare_unchanged(changed.programs, parsed(head + service), changed.config);
    CHECK_FALSE(is_refused(changed));

    const std::string log = "script_log_file /srv/app.log\n";
    lab shorter(head + log + service);
    for (auto& item : places_of(shorter.programs)) shorter.programs.push_back(std::move(item));
    auto& there = shorter.looks["n1"].seen;
    there["/srv/run"].what = program_seen::kind::not_executable;
    there["/srv/app.log"].error = EISDIR;
    there[std::string(place_prefix) + "/srv/app.log"].digest = "/etc/mainstay";
    CHECK(is_refused(shorter));
    spare_unchanged(shorter.programs, parsed(head + "node_name n2\n" + log + service), shorter.config);
    CHECK_FALSE(is_refused(shorter));

    lab looped(head + "external_script /srv/ext\n");
    looped.looks["n1"].seen["/srv/ext"] = {.what = program_seen::kind::unreadable, .error = ELOOP, .writer = "uid 7"};
    CHECK(is_refused(looped));
}

TEST_CASE("a unit may not run already on a node that is added to its package") {
    const std::string unit = "resource_name r\nresource_plugin systemd-unit\nresource_param unit x\n";
    lab more("package_name web\nnode_name n1\nnode_name n2\n" + unit);
    spare_unchanged(more.programs, parsed("package_name web\nnode_name n1\n" + unit), more.config);
    for (auto& [node, look] : more.looks) look.seen[std::string(unit_prefix) + "x.service"].digest = "x.service";
    REQUIRE(more.judged().size() == 1);
    CHECK_THAT(more.judged()[0], Catch::Contains("x.service runs already on n2,"));
}

TEST_CASE("a new init script may not run already as a unit, nor start the unit of another package") {
    const std::string script =
        "package_name t\nresource_name r\nresource_plugin init-script\nresource_param script pg\n";
    const std::string unit =
        "package_name db\nresource_name r\nresource_plugin systemd-unit\nresource_param unit pg@a\n";
    auto judged = [](const std::string& in_force, const std::string& wanted, bool runs) {
        lab all(wanted);
        for (auto& item : units_of_init_scripts(parsed(in_force), all.config)) all.programs.push_back(item);
        for (auto& [node, look] : all.looks) {
            look.seen["unit:pg@a.service"] = {.what = kind::good, .digest = "pg@a.service "};
            look.seen["unit:pg.service"] = {
                .what = kind::good, .script = runs && node == "n2", .digest = "pg.service Part=pg@a.service "};
        }
        return all.judged();
    };
    CHECK(judged("", script, false).empty());
    CHECK_THAT(judged("", script, true).at(0), Catch::Contains("error") && Catch::Contains("runs already on n2"));
    CHECK(judged(script, script, true).empty());
    CHECK_THAT(judged(unit, script + unit, false).at(0),
               Catch::Contains("pg@a.service of package db are the same server"));
}

TEST_CASE("a service_user may own its program, unless root runs that too") {
    const std::string by_user = "package_name p\nservice_name a\nservice_user app\nservice_cmd /s/his\n";
    bool root_too = GENERATE(false, true);
    lab all(by_user + (root_too ? "service_name b\nservice_cmd /s/his\n" : ""));
    all.looks["n1"].seen["/s/his"].writer = "uid 1001";
    CHECK(all.judged().size() == (root_too ? 1 : 0));
}

TEST_CASE("root is not advised to change a path of a user") {
    lab all("package_name p\nservice_name a\nservice_user app\nservice_cmd /s/his\n");
    all.looks["n1"].seen["/s/his"] = {.what = kind::not_executable, .writer = "uid 1001"};
    CHECK_THAT(all.judged().at(0), Catch::Contains("as that user") && !Catch::Contains("chmod"));
}

TEST_CASE("each node is asked for a service_user") {
    lab all("package_name p\nservice_name a\nservice_user app\nservice_cmd /s/his\n");
    all.looks["n1"].seen["user:app"] = all.looks["n1"].seen["user:"] = wrong(kind::missing);
    all.looks["n2"].seen["user:app"] = good("two");
    auto said = all.judged();
    REQUIRE(said.size() == 2);
    CHECK(said[0] == "p.conf:3: error: service_user: this keyword needs a newer Mainstay on n1");
    CHECK_THAT(said[1], Catch::Contains("warning: service_user: user app has different ids, one on n3, two on n2"));
}

TEST_CASE("one init script under two names is a warning") {
    const std::string script = "resource_name r\nresource_plugin init-script\nresource_param script ";
    lab all("package_name a\n" + script + "nginx\npackage_name b\n" + script + "/s/link\n");
    REQUIRE(all.judged().size() == 1);
    CHECK_THAT(all.judged()[0], Catch::Contains("/s/link has the same text as /etc/init.d/nginx of package a"));
    for (auto& [node, look] : all.looks) look.seen["/s/link"] = good("two");
    CHECK(all.judged().empty());
}

TEST_CASE("a new unit is refused while a node that is heard has not said whether it runs there") {
    lab all(with_unit("web"));
    all.looks = {{"n2", {"it does not answer", {}}}, {"n3", {"it is not heard", {}}}};
    SECTION("new") {
        spare_unchanged(all.programs, parsed(with_unit("db")), all.config);
        CHECK_THAT(all.judged().back(), Catch::Contains("error: resource_param: web.service may run already on n2,"));
    }
    SECTION("in force") {
        spare_unchanged(all.programs, all.config, all.config);
        for (const auto& line : all.judged()) CHECK_THAT(line, Catch::Contains("warning: node_name"));
    }
}

TEST_CASE("a part that a unit has on some nodes only is a warning") {
    lab all(with_unit("web"));
    for (auto& [node, look] : all.looks)
        look.seen["unit:web.service"] =
            good(node == "n2" ? "web.service " : "web.service a.service Part=a.service ", false);
    CHECK_THAT(all.judged().at(0), Catch::Contains("starts its part a.service on n1 and n3, but not on n2"));
}

TEST_CASE("the libraries of a script are looked at on the file system of a package too") {
    const std::string disk = "package_name a\nfs_name /dev/sdb\nfs_directory /d\nfs_type ext4\n";
    const std::string init = "resource_name r\nresource_plugin init-script\nresource_param script /d/hook\n";
    for (const auto& lines : {init, std::string("external_script /d/hook\n")}) {
        lab one(disk + lines);
        add_further_questions(one.config, one.programs);
        one.looks["n1"].seen[std::string(named_prefix) + "/d/hook"] = good("uid 7 may change /home/lib");
        CHECK_THAT(Catch::Detail::stringify(one.judged()), Catch::Contains("That user could become root"));
    }
}

TEST_CASE("a line of code that root runs gets a warning while its package is changed") {
    const std::string service = "package_name a\nservice_name s\nservice_cmd /bin/sh -c 'a | b'\n";
    const std::string unit = "package_name a\nresource_name r\nresource_plugin systemd-unit\nresource_param unit u\n";
    auto warning = Catch::Contains("can't see all files that root uses");
    for (const auto& text : {service, unit}) {
        lab one(text);
        add_further_questions(one.config, one.programs);
        one.looks["n1"].seen["commands:u.service"] = good("ExecStop= " + std::string(not_plain_text));
        one.looks["n1"].seen["commands:u.service"].error = static_cast<std::int32_t>(doubt_kind::code);
        CHECK_THAT(Catch::Detail::stringify(one.judged()), warning && !Catch::Contains("That user"));
        spare_unchanged(one.programs, one.config, one.config);
        CHECK_THAT(Catch::Detail::stringify(one.judged()), !warning);
    }
    lab by_user(service + "service_user app\n");
    add_further_questions(by_user.config, by_user.programs);
    CHECK(by_user.judged().empty());
}

TEST_CASE("a new unit that would end with the unit of another package is refused") {
    lab all(with_unit("web", "") + with_unit("db", ""));
    for (auto& [node, look] : all.looks) {
        look.seen["unit:web.service"] = good("web.service PartOf=db.service ", false);
        look.seen["unit:db.service"] = good("db.service ", false);
    }
    spare_unchanged(all.programs, parsed(with_unit("db", "")), all.config);
    CHECK_THAT(all.judged().at(0), Catch::Contains("error: resource_param: web.service has PartOf=db.service"));
}

TEST_CASE("a unit that stops the helper of another package is named") {
    const std::string key = GENERATE("Conflicts", "PropagatesStopTo");
    lab all(with_unit("web", "") + with_unit("db", ""));
    for (auto& [node, look] : all.looks) {
        look.seen["unit:web.service"] = good("web.service " + key + "=helper.service ", false);
        look.seen["unit:db.service"] = good("db.service helper.service ", false);
    }
    CHECK_THAT(all.judged().at(0), Catch::Contains("package db uses that unit"));
}

TEST_CASE("the shell needs the names and directories of a simple line") {
    using words = std::vector<std::string>;
    CHECK(needs_of_shell("exec nice -n 5 serve a >>/var/app/log 2>&1") == words{"/var/app", "nice", "serve"});
    CHECK(needs_of_shell("cd /opt/a && bash start </dev/null") == words{"/opt/a", "bash"});
    CHECK(needs_of_shell("A=b timeout -k 1 5 serve >/log") == words{"timeout", "serve"});
    for (const char* line :
         {"/opt/serve a", "mkdir /a; serve >/a/log", "PATH=/opt serve", "$SERVER >/a/$B/log", "exit 0", "[ -e /a ]",
          "cd /a || mkdir /a && serve", "/bin/sh -c 'a || b'", "/bin/sh start"})
        CHECK(needs_of_shell(line).empty());
}

TEST_CASE("an OCF agent stands for Debian's own instance of its server, unless it names files of its own") {
    auto script = [](const char* agent, const char* parameters) {
        plugin_instance item;
        item.plugin = "ocf";
        item.params = {{"agent", agent, {}}, {"parameters", parameters, {}}};
        return init_script_behind_agent(item);
    };
    CHECK(script("nginx", "port=80") == "/etc/init.d/nginx");
    CHECK(script("ocf:heartbeat:pgsql", "config=/etc/postgresql/15/main/postgresql.conf") == "/etc/init.d/postgresql");
    CHECK(script("docker", "image=web").empty());
    CHECK(script("nginx", "configfile=/srv/shop/nginx.conf").empty());
}
