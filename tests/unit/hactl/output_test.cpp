// Output fits a terminal and a monitoring system, and a report has no passwords.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "hactl/render.hpp"
#include "model/secrets.hpp"
#include "model/syntax/lexer.hpp"

using namespace mainstay::hactl;
using Catch::Matchers::Contains;

TEST_CASE("long lines and wide tables are folded") {
    CHECK(fold_lines("one two three\nfour\n", 8) == "one two\n  three\nfour\n");
    CHECK(fold_lines("\033[32mone two\033[0m\n", 8) == "\033[32mone two\033[0m\n");
    CHECK(fold_lines("/a/very/long/path", 8) == "/a/very/long/path");
    table wide({"NODE", "STATE", "PACKAGES"});
    wide.add({{{"n1"}}, {{"up"}}, {{"web mail"}}});
    wide.add({{{"n2"}}, {{"up"}}, {{"-"}}});
    CHECK(wide.text({.columns = 20}) == "NODE  STATE\nn1    up\n  PACKAGES: web mail\nn2    up\n");
}

TEST_CASE("the same error is told once, with its other places") {
    auto list =
        nlohmann::json::parse(R"([{"file":"a","line":1,"message":"bad"},{"file":"b","line":2,"message":"bad"}])");
    CHECK(render_problems(list, {}) == "a:1: error: bad\n  the same in b:2\n");
}

TEST_CASE("the health of a cluster, and what it is busy with") {
    auto status = nlohmann::json::parse(R"({"quorum":{"have":true},"nodes":[{"name":"n1","state":"running"}],
        "packages":[{"name":"web","node":"n1","state":"running","switching":true,"start_took_us":4100000}]})");
    CHECK(health_of(status).level == health::ok);
    auto stuck = status;
    stuck["packages"][0]["no_standby"] = true;
    CHECK(health_of(stuck).level == health::warning);
    auto on_demand = status;
    on_demand["packages"][0].update({{"state", "halted"}, {"proof", "never_started"}});
    on_demand["packages"][0]["switching_by"]["reason"] = "auto_run no";
    CHECK(health_of(on_demand).level == health::ok);
    on_demand["packages"][0]["proof"] = "halted";  // with its node
    CHECK(health_of(on_demand).level == health::warning);
    auto waits = status;
    waits["packages"][0]["next_is_unfit"] = true;
    CHECK(health_of(waits).level == health::warning);
    auto exposed = status;
    exposed["protection"]["faults"] = {{{"kind", "node"}, {"name", "n1"}, {"survived", false}, {"why", "no fence"}}};
    CHECK(health_of(exposed).level == health::ok);  // it has no other node, and that is its configuration
    exposed["packages"][0]["next"] = "n2";
    CHECK(health_of(exposed).text == "no failover if node n1 dies: no fence");
    auto displacing = exposed;
    displacing["protection"]["faults"][0]["why"] = "test would have to make room, and has nowhere to go";
    CHECK_THAT(health_of(displacing).text, Catch::StartsWith("a package stays down if node n1 dies: test"));
    auto by_choice = exposed;
    by_choice["alarms"] = {{{"severity", "critical"}, {"configured", true}, {"text", "fencing none"}}};
    CHECK(health_of(by_choice).text == "fencing none; no failover if node n1 dies: no fence");
    exposed["packages"][0].update({{"switching", false}, {"maintenance", nlohmann::json::object()}});
    CHECK(health_of(exposed).text == "package web is in maintenance");
    auto halted = status;
    halted["nodes"].push_back({{"name", "n2"}, {"state", "halted"}});
    halted["packages"].push_back({{"name", "all@n2"}, {"state", "waiting"}, {"node_is_away", true}});
    CHECK(health_of(halted).level == health::warning);
    auto moves = status;
    moves["packages"].push_back({{"name", "app"}, {"state", "waiting"}, {"next", "n1"}});
    CHECK(health_of(moves).level == health::critical);
    moves["packages"][0]["state"] = "starting";
    CHECK(health_of(moves).level == health::warning);
    auto alone = status;
    alone["quorum"]["have"] = false;
    alone["hints"] = {"the key does not fit"};
    CHECK(health_of(alone).text == "no quorum; the key does not fit");
    alone["waiting"] = "node2. Is it off?";
    CHECK(health_of(alone).text == "no quorum (waits for: node2); the key does not fit");
    auto unfenced = status;
    unfenced["alarms"] = nlohmann::json::parse(R"([{"severity":"critical","configured":true,"text":"fencing none"}])");
    CHECK(health_of(unfenced).level == health::warning);
    status["packages"][0]["state"] = "starting";
    CHECK(health_of(status).level == health::warning);
    CHECK(things_under_way(status).at(0) == "web is still starting on n1; once before, that took 4.10 s");
    auto again = status;
    again["packages"][0]["since"] = 5;
    again["alarms"] = {{{"since", 4}, {"text", "package web failed"}}, {{"since", 6}, {"text", "package web is slow"}}};
    CHECK(things_under_way(again).at(1) == "from before: package web failed");
    CHECK(things_under_way(again).at(2) == "package web is slow");
    CHECK(without_figures("waits for: node2, 9.5 s more") == without_figures("waits for: node2, 12 s more"));
    CHECK(without_figures("waits for: node2") != without_figures("waits for: node3"));
    auto held_up = status;
    held_up["packages"][0]["not_added"] = {"address 10.0.0.9"};
    CHECK(health_of(held_up).level == health::critical);
    status["packages"][0]["state"] = "waiting";
    CHECK(health_of(status).level == health::critical);
}

TEST_CASE("passwords are hidden") {
    for (const char* line : {"  event_param password \"x s3cr3t\"",
                             "stonith_node_param n1 pin s3cr3t",
                             "#stonith_param passwd s3cr3t",
                             "pev_DB s3cr3t",
                             "service_cmd PGPASSWORD='x s3cr3t' psql",
                             "fence -p s3cr3t -o off",
                             "mysql -ps3cr3t",
                             "fence --password s3cr3t",
                             "fence --password=s3cr3t",
                             "curl https://me:s3cr3t@host/",
                             "curl -u me:s3cr3t",
                             "curl 'http://h/?a=1&token=s3cr3t'",
                             "pg://u:s3cr3t@h/passports?ssl=true",
                             "pg://u:s3cr3t@h/?password=other",
                             "pg://u:other@h/?password=s3cr3t",
                             "http://h:80/?password=a@s3cr3t",
                             "https://x-token:s3cr3t==@git/x",
                             R"({"user":"u","password": "s3cr3t"})",
                             "curl -H 'X-Auth-Token: s3cr3t'",
                             "password = s3cr3t",
                             "Uid=u;Pwd=s3cr3t",
                             "jdbc:sql://db:1433;user=sa;password=P@s3cr3t"})
        CHECK_THAT(mainstay::without_secrets(line, {"pin"}, {}), Contains("(hidden)") && !Contains("s3cr3t"));
    auto configured = mainstay::secrets_in("event_param pin s3cr3t", {"pin"});
    CHECK(mainstay::without_secrets("it said s3cr3t\n", {}, configured) == "it said (hidden)\n");
    CHECK(mainstay::without_secrets("token=node2\nnode2 is lost\n", {}, {}) == "token=(hidden)\nnode2 is lost\n");
    for (std::string value : {R"(#one\x9)", R"("two77)", R"(three "b\c)"})
        CHECK(mainstay::secrets_in("pev_password " + mainstay::quoted_whole(value)).contains(value));
    CHECK(mainstay::secrets_in(R"(service_cmd " /bin/a --password 'fo\\ur'")").contains(R"(fo\ur)"));
    CHECK(mainstay::without_values("a one-zulu-two b", {"one-zulu-two", "zulu", "two b"}) == "a (hidden)");
    CHECK(mainstay::without_secrets("key 4f0e7a19\n", {}, {"4f0e7a19"}) == "key (hidden)\n");
    CHECK(mainstay::without_secrets(std::string(30'000, '='), {}, {}) == std::string(4096, '=') + " (cut)\n");
    const std::string harmless = "  stonith_param password_file /etc/k\nthe time has passed now\n\n";
    CHECK(mainstay::without_secrets(harmless, {}, {}) == harmless);
}

TEST_CASE("a long error of a package is shown once, but an alarm that has no other words keeps them") {
    const std::string error = "start_exit_2: nginx: ngnix.service did not start: failed, exit-code";
    const std::string same = "the error that was already shown for web";
    nlohmann::json status;
    status["packages"][0]["name"] = "web";
    status["packages"][0]["disabled_by"][0]["reason"] = error;
    const auto first = "web: switching off on n1: " + error + '\n';
    CHECK(each_error_once(first + "off on n2: " + error, status) == first + "off on n2: " + same);
    CHECK(each_error_once(first + "down (" + error + ')', status) == first + "down (" + same + ')');
    CHECK(each_error_once(first + "ALARM    " + error, status) == first + "ALARM    " + error);
}
