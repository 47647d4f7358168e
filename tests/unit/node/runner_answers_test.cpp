// A service runs when it answers: its ready command and its checks.
#include "node/packages/exit_text.hpp"
#include "runner_lab.hpp"

using namespace mainstay;
using namespace mainstay::node;
using Catch::Contains;

namespace {

package_config db_package(std::uint32_t restarts = 0) {
    package_config db;
    db.name = "db";
    db.run_script_timeout = 600'000 * ms;
    db.services.push_back({.name = "s", .command = "/serve", .restart_max = restarts, .probes = {"/ready", "/check"}});
    return db;
}

struct answers_lab : runner_lab {
    explicit answers_lab(package_config config = db_package()) : runner_lab(std::move(config)) {}
    words pass(std::int64_t seconds) {
        now = now + seconds * 1'000 * ms;
        item.tick(now, out);
        REQUIRE(item.deadline() > now);
        return asked();
    }
    void begin() {
        item.start(out);
        REQUIRE(pass(0) == words{"run service:s", "run ready:s"});
    }
    void serve() {
        begin();
        ends("run ready:s", 0);
        REQUIRE(news() == words{"running"});
        pass(0);
    }
    words check(std::int32_t code, std::int64_t takes = 0) {
        REQUIRE(pass(10) == words{"run check:s"});
        pass(takes);
        return ends("run check:s", code, takes >= 30, "its words");
    }
    words take_over(runner_phase recorded, const std::string& warning = "") {
        cluster::state known;
        if (!warning.empty()) known.alarms["part db/answers of s"].text = warning;
        item.adopt({{request_id{7}, "db", "service:s"}, {request_id{8}, "db", "ready:s"}}, recorded, out, true);
        CHECK(pass(20).empty());
        CHECK(graces.contains(request_id{8}));
        item.resume_asking(known);
        item.caught_up(now, out);
        return pass(0);
    }
};

}  // namespace

TEST_CASE("a start waits for the ready command, and says so") {
    answers_lab lab;
    lab.begin();
    CHECK(lab.processes.at("run ready:s").timeout == 30'000 * ms);
    CHECK(lab.ends("run ready:s", 1, false, "recovering").empty());
    CHECK(lab.told().empty());
    CHECK(lab.pass(100) == words{"run ready:s"});
    CHECK(lab.told() == "service_not_ready: service s does not answer yet: service_ready_cmd exit 1, said: recovering");
    SECTION("until it succeeds") {
        lab.ends("run ready:s", 0);
        CHECK(lab.told() == "service_warning_over: service s is readyrunning: ");
    }
    SECTION("for run_script_timeout at most") {
        CHECK(lab.pass(500) == words{"kill ready:s", "kill service:s"});
        lab.ends("run service:s", 0);
        CHECK_THAT(lab.told(), Contains("start_timeout: service s was not ready") && Contains("recovering"));
    }
    SECTION("without a limit in maintenance") {
        lab.item.maintained(true);
        CHECK(lab.pass(5'000).empty());
        CHECK(lab.item.phase() == runner_phase::starting);
    }
    SECTION("until the service dies") {
        CHECK(lab.ends("run service:s", 1, false, "no data") == words{"kill ready:s"});
        CHECK(lab.told() == "start_exit_2: service s ended during the start: exit 1, said: no data");
    }
    SECTION("until it is halted") {
        lab.item.halt(lab.out);
        CHECK(lab.asked() == words{"kill ready:s", "kill service:s"});
        lab.ends("run service:s", 0);
        CHECK(lab.news() == words{"halted"});
    }
    SECTION("but not for a command that is missing") {
        for (int i = 0; i < 3; ++i) {
            lab.ends("run ready:s", 127);
            lab.pass(1);
        }
        lab.ends("run service:s", 0);
        CHECK_THAT(lab.told(), Contains("start_exit_2: service s can't be asked"));
    }
}

TEST_CASE("a new entry in the history does not show whether a command has printed a password") {
    answers_lab lab;
    lab.begin();
    auto prints = [&lab](const std::string& shown, const std::string& as_printed) {
        REQUIRE(lab.item.process_ended({lab.open.at("run ready:s"), 1, false, shown, as_printed}, lab.now, lab.out));
        lab.pass(100);
        return lab.told();
    };
    CHECK_THAT(prints("(hidden)", ""), Catch::EndsWith("said: (hidden)"));
    CHECK_THAT(prints("(hidden)", "right guess"), Catch::EndsWith("said: (hidden)"));
    CHECK(prints("(hidden)", "right guess").empty());
    CHECK_THAT(prints("wrong guess", ""), Catch::EndsWith("said: wrong guess"));
    CHECK(prints("wrong guess", "").empty());
}

TEST_CASE("a restart during the start gets no more time, and no answer of the former process") {
    answers_lab lab(db_package(1));
    lab.begin();
    lab.pass(400);
    CHECK(lab.ends("run service:s", 1) == words{"kill ready:s", "run service:s"});
    CHECK_FALSE(lab.item.process_ended({lab.open.at("run ready:s"), 0, false, ""}, lab.now, lab.out));
    CHECK(lab.pass(0) == words{"run ready:s"});
    CHECK(lab.pass(200) == words{"kill ready:s", "kill service:s"});
}

TEST_CASE("a service whose processes survive SIGKILL is not restarted beside them") {
    answers_lab lab(db_package(1));
    lab.serve();
    CHECK(lab.item.process_ended({lab.open.at("run service:s"), -9, true, ""}, lab.now, lab.out));
    CHECK_THAT(lab.told(), Contains("service_failed: service s has ended, but not all of its processes"));
}

TEST_CASE("a slow or busy service, or one that can't be checked, is one warning and no failure") {
    struct row {
        std::int32_t code;
        std::int64_t takes;
        const char* event;
    };
    for (auto each : {row{0, 16, "service_slow"}, row{75, 0, "service_busy"}, row{127, 0, "service_in_doubt"}}) {
        answers_lab lab;
        lab.serve();
        for (int i = 0; i < 5; ++i) CHECK(lab.check(each.code, each.takes).empty());
        auto news = lab.item.take_news();
        REQUIRE(news.size() == 1);
        CHECK(news[0].event == each.event);
        lab.check(0);
        CHECK(lab.told() == "service_warning_over: service s answers again");
    }
}

TEST_CASE("the warning of a service follows the words of its check, ever more slowly") {
    answers_lab lab;
    lab.serve();
    auto says = [&lab](std::int32_t code, const std::string& text) {
        REQUIRE(lab.pass(10) == words{"run check:s"});
        lab.ends("run check:s", code, false, text);
        return lab.told();
    };
    CHECK_THAT(says(75, "in recovery"), Contains("in recovery"));
    CHECK_THAT(says(75, "too many clients"), Contains("too many clients"));
    int told = 0;
    for (int i = 0; i < 360; ++i) told += says(75, std::to_string(i) + " clients").empty() ? 0 : 1;
    CHECK(told > 3);
    CHECK(told < 12);
    CHECK_THAT(says(127, "not found"), Contains("not found"));
    CHECK_THAT(says(126, "permission denied"), Contains("permission denied"));
}

TEST_CASE("failed checks in a row end a service: a restart first, then the package fails") {
    answers_lab lab(db_package(1));
    lab.serve();
    for (int code : {1, 1, 0, 1, 1, 75, 1}) CHECK(lab.check(code).empty());
    CHECK(lab.check(0, 30).empty());
    CHECK_THAT(lab.told(), Contains("failed check 2 of 3: did not end in time"));
    CHECK(lab.check(2) == words{"kill service:s"});
    CHECK(lab.graces.at(lab.open.at("run service:s")) == 10'000 * ms);
    CHECK(lab.ends("run service:s", 0) == words{"run service:s"});
    CHECK(lab.pass(0) == words{"run ready:s"});
    CHECK_THAT(lab.told(), Contains("service_not_ready"));
    CHECK(lab.pass(100).empty());
    SECTION("by checks again") {
        lab.ends("run ready:s", 0);
        for (int i = 0; i < 3; ++i) lab.check(1);
        lab.ends("run service:s", 0);
        CHECK_THAT(lab.told(), Contains("service_failed: service s failed check 3 of 3: exit 1, said: its words"));
    }
    SECTION("because it does not become ready") {
        CHECK(lab.pass(500) == words{"kill ready:s", "kill service:s"});
        lab.ends("run service:s", 0);
        CHECK_THAT(lab.told(), Contains("service_failed: service s was not ready"));
    }
}

TEST_CASE("a restart alone does not end the warning of a failed check") {
    auto config = db_package(1);
    config.services[0].probes.ready_command.clear();
    answers_lab lab(config);
    lab.item.start(lab.out);
    for (int i = 0; i < 2; ++i) lab.pass(i);
    for (int i = 0; i < 3; ++i) lab.check(1);
    (void)lab.told();
    CHECK(lab.ends("run service:s", 0) == words{"run service:s"});
    lab.pass(0);
    CHECK_THAT(lab.told(), Contains("has not passed a check since") && !Contains("service_warning_over"));
    lab.check(0);
    CHECK(lab.told() == "service_warning_over: service s answers again");
}

TEST_CASE("a check and a service that survive SIGKILL still fail") {
    auto config = db_package(5);
    config.services[0].fail_fast = true;
    answers_lab lab(config);
    lab.serve();
    CHECK(lab.pass(10) == words{"run check:s"});
    for (int i = 0; i < 2; ++i) CHECK(lab.pass(40).empty());
    CHECK(lab.pass(40) == words{"kill check:s", "kill service:s"});
    lab.pass(20);
    CHECK(lab.news().back() == "service_failed");
    CHECK(lab.fail_fast);
}

TEST_CASE("no check runs in maintenance, and afterwards the count begins anew") {
    answers_lab lab;
    lab.serve();
    for (int i = 0; i < 2; ++i) lab.check(1);
    lab.pass(10);
    lab.item.maintained(true);
    CHECK(lab.pass(0) == words{"kill check:s"});
    CHECK(lab.pass(1'000).empty());
    lab.item.maintained(false);
    lab.pass(0);
    CHECK(lab.check(1).empty());
}

TEST_CASE("a service that is added online is awaited, and its warning leaves with it") {
    auto without = db_package();
    without.services.clear();
    answers_lab lab(without);
    lab.run();
    lab.item.take_config(db_package(), {}, lab.out);
    CHECK(lab.pass(0) == words{"run service:s", "run ready:s"});
    CHECK_THAT(lab.told(), Contains("service_not_ready"));
    lab.item.take_config(without, {}, lab.out);
    lab.store_record();
    CHECK(lab.asked() == words{"kill ready:s", "kill service:s"});
    lab.ends("run service:s", 0);
    CHECK_THAT(lab.told(), Contains("service_warning_over"));
}

TEST_CASE("a new daemon goes on asking where the former one was") {
    answers_lab lab;
    SECTION("in the start") {
        CHECK(lab.take_over(runner_phase::starting) == words{"run ready:s"});
        lab.ends("run ready:s", 0);
        CHECK(lab.news() == words{"running"});
    }
    SECTION("after a restart in place") {
        CHECK(lab.take_over(runner_phase::running, "package db on n1: service not ready: ") == words{"run ready:s"});
    }
    SECTION("at the checks") {
        CHECK(lab.take_over(runner_phase::running, "package db on n1: service busy: ").empty());
        lab.check(0);
        CHECK_THAT(lab.told(), Contains("service_warning_over"));
    }
}

TEST_CASE("a check that is changed while the service runs ends nothing until it has passed once") {
    answers_lab lab;
    lab.serve();
    auto changed = db_package();
    SECTION("its command") {
        changed.services[0].probes.check_command = "/typo";
        lab.item.take_config(changed, {}, lab.out);
        CHECK(lab.pass(0) == words{"run check:s"});
    }
    SECTION("a variable that follows from the configuration") {
        lab.item.take_config(changed, {{GENERATE("MAINSTAY_ADDRESSES", "MAINSTAY_CLUSTER"), "other"}}, lab.out);
        REQUIRE(lab.pass(0) == words{"run ready:s"});
        CHECK(lab.ends("run ready:s", 0) == words{"run check:s"});
    }
    SECTION("its time limit, which is that of the ready command too") {
        changed.services[0].probes.timeout = 1'000 * ms;
        lab.item.take_config(changed, {}, lab.out);
        REQUIRE(lab.pass(0) == words{"run ready:s"});
        CHECK(lab.ends("run ready:s", 0) == words{"run check:s"});
    }
    CHECK_THAT(lab.told(), Contains("has not passed its check"));  // before any has ended: the daemon may end now
    lab.ends("run check:s", 2);
    for (int i = 0; i < 5; ++i) CHECK(lab.check(2).empty());
    CHECK_THAT(lab.told(), Contains("has not passed its check"));
    lab.item.maintained(true);
    lab.pass(0);
    CHECK_THAT(lab.told(), !Contains("service_warning_over"));
    lab.item.maintained(false);
    REQUIRE(lab.pass(0) == words{"run check:s"});
    lab.ends("run check:s", 0);
    for (int code : {1, 1}) CHECK(lab.check(code).empty());
    CHECK(lab.check(1) == words{"kill service:s"});
}

TEST_CASE("a check that is changed during the start ends nothing either") {
    answers_lab lab;
    lab.begin();
    auto changed = db_package();
    changed.services[0].probes.check_command = "/typo";
    lab.item.take_config(changed, {}, lab.out);
    lab.ends("run ready:s", 0);
    lab.pass(0);
    lab.ends("run check:s", 2);
    for (int i = 0; i < 5; ++i) CHECK(lab.check(2).empty());
    CHECK_THAT(lab.told(), Contains("is not ended for it"));
}

TEST_CASE("the next daemon can learn at any moment of a restart that a changed check has never passed") {
    auto config = db_package(1);
    answers_lab lab(config);
    lab.serve();
    config.services[0].probes.check_command = "/typo";
    lab.item.take_config(config, {}, lab.out);
    lab.pass(0);
    lab.ends("run check:s", 2);
    lab.ends("run service:s", 1);
    lab.pass(1);
    CHECK_THAT(lab.told(), Contains("has not since the package was changed"));
    lab.ends("run ready:s", 0);
    lab.pass(0);
    lab.ends("run check:s", 1);
    for (int i = 0; i < 5; ++i) CHECK(lab.check(1).empty());
}

TEST_CASE("a ready command that is changed while the service runs is tried at once, and ends nothing") {
    answers_lab lab;
    lab.serve();
    auto changed = db_package();
    changed.services[0].probes.ready_command = "/typo";
    bool has_check = GENERATE(true, false);
    if (!has_check) changed.services[0].probes.check_command.clear();
    lab.item.take_config(changed, {}, lab.out);
    CHECK(lab.pass(0) == words{"run ready:s"});
    for (int i = 0; i < 5; ++i) {
        CHECK(lab.ends("run ready:s", 7).empty());
        CHECK(lab.pass(10) == words{"run ready:s"});
    }
    CHECK_THAT(lab.told(), Contains("before its next start: service_ready_cmd exit 7"));
    lab.ends("run ready:s", 0);
    if (has_check) {
        lab.pass(0);
        CHECK_THAT(lab.told(), !Contains("service_warning_over"));
        lab.ends("run check:s", 0);
    }
    CHECK_THAT(lab.told(), Contains("service_warning_over"));
}

TEST_CASE("a check that keeps changing its answer is one warning, and still ends a dead service") {
    answers_lab lab;
    lab.serve();
    for (int i = 0; i < 8; ++i) lab.check(1 - i % 2);
    CHECK_THAT(lab.told(), Contains("well at some checks and not at others"));
    for (int code : {1, 0, 75, 0, 1, 1, 0, 127, 0}) lab.check(code);
    CHECK(lab.told().empty());
    SECTION("steady again") {
        for (int i = 0; i < 10; ++i) lab.check(0);
        CHECK_THAT(lab.told(), Contains("answers again"));
    }
    SECTION("dead") {
        for (int i = 0; i < 2; ++i) lab.check(1);
        CHECK(lab.check(1) == words{"kill service:s"});
    }
}

TEST_CASE("the wrong check of a service that is added online does not end the package") {
    auto without = db_package();
    without.services.clear();
    answers_lab lab(without);
    lab.run();
    lab.item.take_config(db_package(), {}, lab.out);
    lab.pass(0);
    REQUIRE(lab.ends("run ready:s", 0) == words{"run check:s"});
    lab.ends("run check:s", 1);
    for (int i = 0; i < 5; ++i) CHECK(lab.check(1).empty());
}

TEST_CASE("a shorter run_script_timeout does not end a service that is recovering") {
    auto config = db_package(1);
    answers_lab lab(config);
    lab.serve();
    lab.ends("run service:s", 1);
    lab.pass(20);
    config.run_script_timeout = 5'000 * ms;
    lab.item.take_config(config, {}, lab.out);
    CHECK_THAT(lab.pass(1), !Catch::VectorContains<std::string>("kill service:s"));
    CHECK_THAT(lab.pass(600), Catch::VectorContains<std::string>("kill service:s"));
}

TEST_CASE("a service that is added and never gets ready does not fail its package") {
    auto config = db_package();
    config.services[0].probes.check_command.clear();
    answers_lab lab(config);
    lab.serve();
    config.services.push_back({.name = "late", .command = "/late", .probes = {"/typo"}});
    lab.item.take_config(config, {}, lab.out);
    lab.pass(0);
    lab.pass(10);
    CHECK_THAT(lab.told(), Contains("has not since the package was changed: "));
    CHECK_THAT(lab.pass(600), Catch::VectorContains<std::string>("kill service:late"));
    CHECK_THAT(lab.ends("run service:late", -15), !Catch::VectorContains<std::string>("kill service:s"));
    CHECK_THAT(lab.told(), Contains("service_not_started"));
}

TEST_CASE("the end of a maintenance waits for a check, and is told of one that fails") {
    answers_lab lab;
    lab.serve();
    lab.item.maintained(true);
    lab.item.check_all_parts({7});
    lab.item.check_services({7}, lab.out);
    CHECK(lab.pass(0) == words{"run check:s"});
    CHECK_FALSE(lab.item.finished_check());
    lab.ends("run check:s", 1);
    CHECK(lab.item.finished_check());
    for (int i = 0; i < 4; ++i) CHECK(lab.check(1).empty());
    CHECK(lab.told() == "resource_down: what service s checks: exit 1");
    lab.check(0);
    CHECK(lab.told().starts_with("step_over: service s was checked"));
    lab.pass(10);
    CHECK(lab.pass(40).empty());
    CHECK_THAT(lab.told(), Contains("resource_down") && Contains("hangs"));
}

TEST_CASE("a service with no restart left waits a moment for the restart of what it needs") {
    answers_lab lab;
    lab.serve();
    lab.item.rests_on_restarts(true);
    lab.pass(2);
    lab.ends("run service:s", 1);
    CHECK(lab.item.take_suspicion());
    CHECK(lab.told().empty());
    const bool restarts = GENERATE(true, false);
    lab.item.needed_repairs(restarts ? repair::likely : repair::none, lab.now);
    lab.pass(2);
    CHECK(lab.item.has_failed() != restarts);
    CHECK(lab.pass(1).empty() != restarts);
}

TEST_CASE("a new daemon takes back the warning about a service that has stayed up since") {
    answers_lab lab;
    cluster::state known;
    known.alarms["part db/service s"].text = "package db on n1: service unsteady: service s ends again and again";
    lab.item.adopt({{request_id{7}, "db", "service:s"}}, runner_phase::running, lab.out);
    lab.item.resume_asking(known);
    lab.item.caught_up(lab.now, lab.out);
    lab.pass(30);
    CHECK(lab.told() == "step_over: service s stays up");
}

TEST_CASE("a worker that systemd restarts again and again holds up neither a failover nor an upgrade for ever") {
    answers_lab lab;
    lab.serve();
    int ends = 0;
    while (!lab.item.has_failed() && ++ends < 100) {
        for (auto how_far : {repair::under_way, repair::none}) lab.item.needed_repairs(how_far, lab.now);
        lab.ends("run service:s", 1);
        CHECK(lab.item.is_unsettled(lab.now) == (ends < 30));
        lab.pass(1);
    }
    CHECK(ends == 62);
}

TEST_CASE("a service that ends right after its first start fails at once, so that the command sees it") {
    answers_lab lab;
    lab.serve();
    lab.item.rests_on_restarts(true);
    lab.ends("run service:s", 1);
    CHECK(lab.item.has_failed());
}

TEST_CASE("a restart of a service is given back if what it needs turns out to have restarted") {
    answers_lab lab(db_package(1));
    lab.serve();
    lab.item.rests_on_restarts(true);
    lab.pass(2);
    CHECK_THAT(lab.ends("run service:s", 1), Catch::VectorContains<std::string>("run service:s"));
    CHECK(lab.item.take_suspicion());
    const bool restarts = GENERATE(true, false);
    lab.item.needed_repairs(restarts ? repair::likely : repair::none, lab.now);
    lab.pass(2);
    lab.item.needed_repairs(repair::none, lab.now);
    lab.ends("run service:s", 1);
    lab.pass(2);
    CHECK(lab.item.has_failed() != restarts);
}

TEST_CASE("a syntax error in a check ends no server") {
    answers_lab lab;
    lab.serve();
    for (int i = 0; i < 5; ++i) {
        REQUIRE(lab.pass(10) == words{"run check:s"});
        CHECK(lab.ends("run check:s", 2, false, "/ask: 7: Syntax error: \"fi\" unexpected").empty());
    }
    CHECK_THAT(lab.told(), Contains("can't be checked"));
    lab.pass(10);
    lab.ends("run check:s", 2, false, "/ask: 7: arithmetic expression: expecting primary");
    CHECK_THAT(lab.told(), Contains("failed check 1"));
}

TEST_CASE("a check whose first program is missing ends no server, also if its line ends with 1") {
    struct row {
        std::string line;
        std::string said;
        bool fails;
    };
    const auto each = GENERATE(row{"/bin/curl URL || [ $? = 52 ]", "/bin/sh: 1: /bin/curl: not found\n", false},
                               row{"/bin/curl URL || [ $? = 52 ]", "/bin/sh: 1: /bin/curl: Permission denied", false},
                               row{"curl URL | grep -q ok", "/bin/sh: line 1: curl: command not found", false},
                               row{"curl URL | grep -q ok", "curl: not found", true},
                               row{"source /etc/d; pgrep d", "/bin/sh: 1: source: not found", true},
                               row{"pgrep d || notify || false", "/bin/sh: 1: notify: not found", true},
                               row{"kill -0 7", "/bin/sh: 1: kill: No such process", true});
    auto config = db_package();
    config.services.front().probes.check_command = each.line;
    answers_lab lab(config);
    lab.serve();
    REQUIRE(lab.pass(10) == words{"run check:s"});
    lab.ends("run check:s", 1, false, each.said);
    CHECK_THAT(lab.told(), Contains(each.fails ? "failed check 1" : "can't be checked"));
}

TEST_CASE("a check that fails while an address is away does not count") {
    auto config = db_package();
    config.addresses = web_package().addresses;
    config.services.front().probes.ready_command.clear();
    config.services.front().probes.tries = 2;
    answers_lab lab(config);
    lab.run();
    lab.pass(0);
    lab.check(1);
    REQUIRE(lab.pass(0) == words{"status address"});
    const bool is_away = GENERATE(true, false);
    lab.answer("status address", is_away ? call_outcome::not_running : call_outcome::ok);
    lab.pass(10);
    lab.ends("run check:s", 1);
    lab.pass(0);
    CHECK((lab.told().find("does not count") != std::string::npos) == is_away);
}

TEST_CASE("a check may rely on the former command of another service") {
    auto config = db_package();
    config.services.front().probes.ready_command.clear();
    config.services.front().probes.tries = 1;
    config.services.push_back({.name = "helper", .command = "/help 1"});
    answers_lab lab(config);
    lab.run();
    lab.pass(0);
    config.services.back().command = "/help 2";
    lab.item.take_config(config, {}, lab.out);
    if (lab.item.take_record_wish()) lab.item.record_stored(lab.out);
    REQUIRE(lab.asked() == words{"kill service:helper"});
    if (GENERATE(true, false)) CHECK(lab.check(1).empty());  // while the former one is ending
    lab.ends("run service:helper", -15);
    if (lab.item.take_record_wish()) lab.item.record_stored(lab.out);
    lab.pass(10);
    CHECK(lab.ends("run check:s", 1).empty());
    CHECK(lab.check(1).empty());
    CHECK_THAT(lab.told(), Contains("has not passed its check"));
    lab.check(0);
    CHECK(lab.check(1) == words{"kill service:s"});
}

TEST_CASE("a second change in the middle of a trial begins it again at once") {
    answers_lab lab;
    lab.serve();
    auto changed = db_package();
    for (const char* command : {"/one", "/two"}) {
        changed.services[0].probes.check_command = command;
        lab.item.take_config(changed, {}, lab.out);
        const auto asked = lab.pass(0);
        CHECK(std::count(asked.begin(), asked.end(), "run check:s") == 1);
    }
}

TEST_CASE("an output is not cut in the middle of a character") {
    std::string euros;
    for (int i = 0; i < 100; ++i) euros += "€";
    CHECK(last_line(euros.substr(1)) == euros.substr(0, 159));
}
