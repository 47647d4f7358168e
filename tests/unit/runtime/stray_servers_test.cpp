// Which resources are asked on a node where their package does not run, and which answers raise an alarm.
#include "runtime/stray_servers.hpp"

#include <catch2/catch.hpp>

using namespace mainstay;

namespace {

struct stray_lab {
    stray_lab() { add("web", "init-script", "script", "/etc/init.d/nginx"); }
    void add(const char* name, const char* plugin, const char* key, const char* value) {
        auto& package = config.packages.emplace_back();
        package.name = name;
        auto& resource = package.resources.emplace_back();
        resource.name = "r";
        resource.plugin = plugin;
        resource.params.push_back({key, value, {}});
    }
    std::size_t look(const std::set<std::string>& begun = {}) {
        return servers.look(config, "n1", begun, [this] { return request_id{++last}; }).size();
    }
    // Answers the next call. True: the alarm stands.
    bool says(node::call_outcome outcome) {
        for (int i = 1; look() == 0; ++i) REQUIRE(i < runtime::stray_servers::looks_between);
        REQUIRE(servers.answered({request_id{last}, outcome, ""}));
        return servers.found().contains("web");
    }
    configuration config;
    runtime::stray_servers servers;
    std::uint64_t last = 0;
};

}  // namespace

TEST_CASE("a stray server is seen twice in a row, and stays until it is seen to be down") {
    using node::call_outcome;
    stray_lab lab;
    CHECK_FALSE(lab.says(call_outcome::ok));
    CHECK_FALSE(lab.says(call_outcome::unknown));
    CHECK_FALSE(lab.says(call_outcome::ok));
    CHECK(lab.says(call_outcome::ok));
    CHECK(lab.says(call_outcome::unknown));
    CHECK_FALSE(lab.says(call_outcome::not_running));
    CHECK(lab.look() == 0);
}

TEST_CASE("a hurried look asks only until the first answers are sure") {
    stray_lab lab;
    const auto outcome = GENERATE(node::call_outcome::ok, node::call_outcome::not_running);
    for (int i = 0; i < 20; ++i) {
        lab.servers.hurry();
        if (lab.look() == 1) lab.servers.answered({request_id{lab.last}, outcome, ""});
    }
    const bool runs = outcome == node::call_outcome::ok;
    CHECK(lab.last == (runs ? 2 : 1));
    CHECK(lab.servers.found().contains("web") == runs);
    CHECK(lab.look() == (runs ? 1 : 0));
}

TEST_CASE("an answer does not count when the package has come meanwhile") {
    stray_lab lab;
    lab.says(node::call_outcome::ok);
    CHECK(lab.look() == 1);
    CHECK(lab.look() == 0);
    CHECK(lab.look({"web"}) == 0);
    CHECK_FALSE(lab.servers.answered({request_id{lab.last}, node::call_outcome::ok, ""}));
    CHECK_FALSE(lab.says(node::call_outcome::ok));
}

TEST_CASE("servers that may rightly run here are not asked, and other plugins are not asked for a status") {
    stray_lab lab;
    lab.add("same", "systemd-unit", "unit", "nginx.service");
    lab.add("cloud", "their-own", "script", "x");
    lab.add("elsewhere", "init-script", "script", "exim");
    lab.config.packages.back().nodes = {"n2"};
    CHECK(lab.look({"same", "cloud"}) == 0);
    const auto calls = lab.servers.look(lab.config, "n1", {}, [&lab] { return request_id{++lab.last}; });
    REQUIRE(calls.size() == 3);
    for (const auto& call : calls) CHECK((call.verb == "status") == (call.instance != "cloud/r"));
}

TEST_CASE("one script with other arguments is another server") {
    stray_lab lab;
    lab.add("shop", "init-script", "script", "/etc/init.d/nginx");
    lab.config.packages.back().resources.back().params.push_back({"arguments", "shop.conf", {}});
    CHECK(lab.look({"shop"}) == 1);
    CHECK(lab.look({"web"}) == 1);
    CHECK(lab.look({"web", "shop"}) == 0);
}

TEST_CASE("a standby says that it does not see a volume group") {
    stray_lab lab;
    lab.config.packages[0].resources.clear();
    lab.config.packages[0].volume_groups.push_back({.name = "vg1"});
    REQUIRE(lab.look() == 1);
    lab.servers.answered({request_id{lab.last}, node::call_outcome::not_running, "there is no volume group vg1"});
    CHECK(lab.servers.unloadable().contains("web"));
    for (int i = 0; i < 2; ++i) CHECK_FALSE(lab.says(node::call_outcome::failed));
    CHECK(lab.servers.unloadable().empty());
    lab.config.packages[0].external_pre_scripts.emplace_back("/log-in");
    for (int i = 0; i < 10; ++i) CHECK(lab.look() == 0);
}

TEST_CASE("a server may run until it has denied that, or could not tell twice; also under a new name") {
    const auto second = GENERATE(node::call_outcome::not_running, node::call_outcome::unknown);
    stray_lab lab;
    for (const char* name : {"r", "renamed"}) {
        lab.config.packages.front().resources.front().name = name;
        lab.says(node::call_outcome::unknown);
        CHECK(lab.servers.not_seen_down().contains("web"));
        lab.says(second);
        CHECK(lab.servers.not_seen_down().empty());
    }
}

TEST_CASE("scripts with one name in two directories are two servers") {
    stray_lab lab;
    lab.add("shop", "init-script", "script", "/opt/shop/nginx");
    CHECK(lab.look({"shop"}) == 1);
}

TEST_CASE("a standby is unfit while a plugin refuses its parameters, or an agent can't work") {
    using node::call_outcome;
    const auto [plugin, said, well] = GENERATE(table<const char*, std::string, call_outcome>(
        {{"lamp", "web/r: no answer to 'told': web/r (lamp): password hush is too short", call_outcome::failed},
         {"ocf", "the agent can't work: hush", call_outcome::unknown}}));
    stray_lab lab;
    lab.config.packages.clear();
    lab.add("web", plugin, "agent", "x");
    auto answer = [&lab](call_outcome outcome, const std::string& text) {
        for (int i = 1; lab.look() == 0; ++i) REQUIRE(i < runtime::stray_servers::looks_between);
        REQUIRE(lab.servers.answered({request_id{lab.last}, outcome, text}));
        return lab.servers.unloadable();
    };
    CHECK(answer(call_outcome::unknown, "web/r: no answer to 'told' in time").empty());
    CHECK(answer(call_outcome::unknown, "web/r: no answer to 'told' in time").empty() ==
          (plugin == std::string("ocf")));
    CHECK_THAT(answer(call_outcome::unknown, said)["web"], Catch::Contains("resource r") && !Catch::Contains("hush"));
    for (int i = 0; i < 3; ++i) CHECK(answer(well, "").empty());
    CHECK(lab.servers.found().empty());
}
