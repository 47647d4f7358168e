// What is looked at while a package runs, and what comes of it.
#include "base/unit_name.hpp"
#include "runner_lab.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

class status_lab : public runner_lab {
public:
    using runner_lab::runner_lab;
    words look() {
        now = item.deadline();
        item.tick(now, out);
        return asked();
    }
    // All that is looked at is there, but for one.
    void look_with(const std::string& odd, call_outcome outcome, const std::string& text = "") {
        for (const auto& word : look()) answer(word, word == odd ? outcome : call_outcome::ok, word == odd ? text : "");
        item.tick(now, out);
    }
    // All of it is there.
    void seen() {
        for (const char* word : {"status address", "status nginx", "status disk"})
            CHECK(answer(word, call_outcome::ok).empty());
    }
    void up() {
        run();
        item.tick(now, out);
        REQUIRE(asked().empty());
        REQUIRE(item.deadline() == now + 30'000 * ms);
        REQUIRE(look() == words{"status address", "status nginx", "status disk"});
        seen();
    }
};

}  // namespace

TEST_CASE("what is gone twice in a row, and can't be put back, fails the package") {
    status_lab lab;
    lab.up();
    auto before = lab.now;
    lab.look();
    CHECK(lab.now == before + 30'000 * ms);
    CHECK(lab.answer("status address", call_outcome::not_running).empty());
    CHECK(lab.answer("status nginx", call_outcome::ok).empty());
    CHECK(lab.answer("status disk", call_outcome::ok).empty());
    CHECK(lab.news().empty());
    lab.item.tick(lab.now, lab.out);
    before = lab.now;
    CHECK(lab.look() == words{"status address", "status nginx", "status disk"});
    CHECK(lab.now == before + 1'000 * ms);
    CHECK(lab.answer("status address", call_outcome::not_running) == words{"prepare address"});
    std::string last = "prepare address";
    SECTION("another machine has the address") {}
    SECTION("it can't be added") {
        for (const char* other : {"status nginx", "status disk"}) lab.answer(other, call_outcome::ok);
        for (int tries = 1; tries < 3; ++tries) {
            lab.answer("prepare address", call_outcome::unknown);
            CHECK(lab.answer("start address", call_outcome::failed).empty());
            lab.item.tick(lab.now, lab.out);
            lab.look();
            lab.answer("status address", call_outcome::not_running);
        }
        last = lab.answer(last, call_outcome::unknown).at(0);
    }
    CHECK(lab.answer(last, call_outcome::failed, "no") == words{"kill service:probe", "kill service:feed"});
    CHECK(lab.news() == words{"service_failed"});
    CHECK(lab.details.back().starts_with("address 10.77.0.100 is gone and can't be put back"));
    // The answers that are still on their way are nobody's business any more.
    CHECK(lab.answer("status nginx", call_outcome::not_running).empty());
}

TEST_CASE("an address is put back, unless it goes again and again") {
    status_lab lab;
    lab.up();
    auto lose = [&lab] {
        for (int look = 0; look < 2; ++look) lab.look_with("status address", call_outcome::not_running);
    };
    for (int loss = 1; loss <= 6; ++loss) {
        lose();
        CHECK(lab.answer("prepare address", call_outcome::ok) == words{"start address"});
        CHECK(lab.answer("start address", call_outcome::ok).empty());
        CHECK(lab.told().starts_with("address_put_back"));
        for (int look = 0; loss == 3 && look < 4; ++look) lab.look_with("", call_outcome::ok);
    }
    lose();
    CHECK(lab.news() == words{"service_failed"});
}

TEST_CASE("an address resource is put back as often as resource_restart allows") {
    auto config = web_package();
    config.resources[0].plugin = "relocatable-ip";
    config.resources[0].params = {{"address", "10.77.0.101"}};
    config.resource_restart = 5;
    status_lab lab(config);
    lab.up();
    for (int loss = 1; loss <= 6; ++loss) {
        for (int look = 0; look < 2; ++look) lab.look_with("status nginx", call_outcome::not_running);
        if (loss == 6) break;
        CHECK(lab.answer("prepare nginx", call_outcome::ok) == words{"start nginx"});
        lab.answer("start nginx", call_outcome::ok);
        CHECK(lab.told().starts_with("address_put_back"));
    }
    CHECK(lab.news() == words{"service_failed"});
}

TEST_CASE("a single not_running does not fail the package") {
    status_lab lab;
    lab.up();
    for (int i = 0; i < 3; ++i) lab.look_with("status nginx", i == 1 ? call_outcome::ok : call_outcome::not_running);
    CHECK(lab.item.phase() == runner_phase::running);
    CHECK(lab.told().empty());
}

TEST_CASE("a new daemon takes back the doubt of the former one") {
    status_lab lab;
    cluster::state known;
    known.alarms["part " + lab.item.config().name + "/disk"].text = "package web on n1: resource in doubt: disk: slow";
    lab.item.adopt({}, runner_phase::running, lab.out, true);
    lab.item.resume_asking(known);
    lab.item.tick(lab.now, lab.out);
    lab.look();
    lab.answer("status disk", call_outcome::ok);
    CHECK(lab.told() == "resource_seen_again: disk");
}

TEST_CASE("a new daemon takes back the warning of a slow change that is over") {
    status_lab lab;
    cluster::state known;
    known.alarms["part " + lab.item.config().name + "/step"].text = "package web on n1: change takes long: it waits";
    lab.item.adopt({}, runner_phase::running, lab.out, true);
    lab.item.resume_asking(known);
    CHECK(lab.item.is_changing());  // a detach would leave the warning behind
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "step_over: it goes on");
    CHECK_FALSE(lab.item.is_changing());
}

TEST_CASE("who can't tell fails nothing, and is told of once") {
    status_lab lab;
    lab.up();
    for (int i = 0; i < 3; ++i) {
        lab.look();
        lab.answer("status address", call_outcome::ok);
        lab.answer("status nginx", call_outcome::ok);
        lab.answer("status disk", call_outcome::unknown, "no answer");
    }
    CHECK(lab.told() == "resource_in_doubt: disk: no answer");
    lab.look();
    lab.answer("status disk", call_outcome::ok);
    CHECK(lab.told() == "resource_seen_again: disk");
    CHECK(lab.item.phase() == runner_phase::running);
}

TEST_CASE("a doubt is told again when its cause has changed, but less and less often") {
    status_lab lab;
    lab.up();
    lab.look_with("status nginx", call_outcome::unknown, "a part has ended");
    CHECK(lab.told() == "resource_in_doubt: nginx: a part has ended");
    lab.look_with("status nginx", call_outcome::unknown, "it is frozen");
    CHECK(lab.told() == "resource_in_doubt: nginx: it is frozen");
    int reports = 0;
    for (int look = 0; look < 100; ++look) {
        lab.look_with("status nginx", call_outcome::unknown, "late by " + std::to_string(look));
        reports += lab.told().empty() ? 0 : 1;
    }
    CHECK(reports == 6);
}

TEST_CASE("the history does not show whether a script has printed a password") {
    status_lab lab;
    lab.up();
    lab.look_with("status nginx", call_outcome::unknown, "exit code 4, said: (hidden)");
    CHECK_FALSE(lab.told().empty());
    for (const std::string guess : {"(hidden)", "wrong"}) {
        lab.look_with("status nginx", call_outcome::unknown, "exit code 4, said: " + guess);
        CHECK(lab.told().empty());
    }
}

TEST_CASE("what dies before the first look at it fails the package: its start has seen it running") {
    auto config = web_package();
    config.resource_check_interval = package_config{}.resource_check_interval;
    runner_lab lab(config);
    lab.run();
    lab.item.tick(lab.now, lab.out);
    for (int i = 0; i < 2; ++i) {
        lab.now = lab.item.deadline();
        lab.item.tick(lab.now, lab.out);
        REQUIRE(lab.asked() == words{"status nginx", "status disk"});
        lab.answer("status disk", call_outcome::ok);
        lab.answer("status nginx", call_outcome::not_running, "exit 3");
        lab.item.tick(lab.now, lab.out);
    }
    CHECK(lab.now == time_point{1'000'000 * ms} + 6'000 * ms);
    CHECK(lab.news() == words{"service_failed"});
    CHECK(lab.details.back() == "nginx is gone: exit 3");
}

TEST_CASE("an address in doubt is asked again within seconds") {
    status_lab lab;
    lab.up();
    lab.look_with("status address", call_outcome::failed, "no carrier");
    CHECK(lab.told().starts_with("resource_in_doubt"));
    CHECK(lab.item.deadline() <= lab.now + 3'000 * ms);
    lab.look_with("", call_outcome::ok);
    CHECK(lab.told().starts_with("resource_seen_again"));
}

TEST_CASE("a long resource_check_interval holds, while the address is still asked every 30 s") {
    auto config = web_package();
    config.resource_check_interval = 100'000 * ms;
    runner_lab lab(config);
    lab.run();
    lab.item.tick(lab.now, lab.out);
    auto begin = lab.now;
    for (int i = 0; i < 3; ++i) {
        lab.now = lab.item.deadline();
        lab.item.tick(lab.now, lab.out);
        REQUIRE(lab.asked() == words{"status address"});
        lab.answer("status address", call_outcome::ok);
    }
    lab.now = lab.item.deadline();
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.now == begin + 100'000 * ms);
    CHECK(lab.asked() == words{"status nginx", "status disk"});
}

TEST_CASE("what runs and does not work three times in a row fails the package") {
    status_lab lab;
    lab.up();
    for (int i = 0; i < 3; ++i) {
        CHECK(lab.item.phase() == runner_phase::running);
        lab.look();
        lab.answer("status address", call_outcome::ok);
        lab.answer("status disk", call_outcome::ok);
        lab.answer("status nginx", call_outcome::failed, "no answer");
    }
    CHECK(lab.item.phase() == runner_phase::halting);
    CHECK(lab.told() == "resource_in_doubt: nginx: no answerservice_failed: nginx runs and does not work: no answer");
}

TEST_CASE("a part that is down in maintenance is told of, and fails the package when that is over") {
    status_lab lab;
    lab.up();
    lab.item.maintained(true);
    for (int i = 0; i < 4; ++i) lab.look_with("status nginx", call_outcome::not_running, "exit 3");
    CHECK(lab.told() == "resource_down: nginx: exit 3");
    lab.look_with("", call_outcome::ok);
    CHECK(lab.told() == "resource_seen_again: nginx");
    lab.look_with("status nginx", call_outcome::not_running, "exit 3");
    CHECK(lab.told() == "resource_down: nginx: exit 3");  // nothing fails of it: one look is enough
    lab.item.maintained(false);
    lab.look_with("status nginx", call_outcome::not_running, "exit 3");
    CHECK(lab.told() == "service_failed: nginx is gone: exit 3");
}

TEST_CASE("a resource that does not work in maintenance counts as down, so the maintenance can't end") {
    status_lab lab;
    lab.up();
    lab.item.maintained(true);
    lab.look_with("status nginx", call_outcome::failed, "its part has ended");
    CHECK(lab.told() == "resource_down: nginx: its part has ended");
}

TEST_CASE("whoever wants to end maintenance has all parts looked at, once for each question") {
    status_lab lab;
    lab.up();
    lab.item.maintained(true);
    CHECK_FALSE(lab.item.finished_check());
    lab.item.check_all_parts({7});
    CHECK(lab.item.deadline() < lab.now);
    CHECK_FALSE(lab.item.finished_check());
    lab.item.tick(lab.now, lab.out);
    lab.asked();
    lab.answer("status address", call_outcome::ok);
    lab.answer("status disk", call_outcome::ok);
    CHECK_FALSE(lab.item.finished_check());
    lab.answer("status nginx", call_outcome::not_running, "exit 3");
    CHECK(lab.item.finished_check() == log_index{7});
    CHECK(lab.told() == "resource_down: nginx: exit 3");
    lab.item.check_all_parts({7});
    CHECK_FALSE(lab.item.finished_check());
    SECTION("a package that halts has nothing to be looked at") {
        lab.item.check_all_parts({9});
        lab.item.halt(lab.out);
        lab.item.tick(lab.now, lab.out);
        CHECK(lab.item.finished_check() == log_index{9});
    }
}

TEST_CASE("one call at most is under way for each, and none in a halt") {
    status_lab lab;
    lab.up();
    lab.look();
    lab.answer("status nginx", call_outcome::ok);
    CHECK(lab.look() == words{"status nginx"});
    lab.item.halt(lab.out);
    lab.asked();
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.item.deadline() == never);
}

TEST_CASE("with others that need it the failed package waits for the decision") {
    status_lab lab;
    lab.up();
    lab.item.needed_by_others(true);
    for (int i = 0; i < 2; ++i) lab.look_with("status disk", call_outcome::not_running, "not mounted");
    CHECK(lab.news() == words{"service_failed"});
    CHECK(lab.details.back() == "disk is gone: not mounted");
    CHECK(lab.item.phase() == runner_phase::running);
}

TEST_CASE("a step that takes long says what the start waits for, and when it goes on") {
    runner_lab lab;
    lab.item.start(lab.out);
    lab.go_on(lab.asked(), "start nginx");
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.item.deadline() == lab.now + 30'000 * ms);
    lab.now = lab.item.deadline();
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "start_takes_long: it waits for nginx");
    lab.answer("start nginx", call_outcome::ok);
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "step_over: it goes on");
}

namespace {

package_config repaired_once() {
    auto config = web_package();
    config.resource_restart = 1;
    return config;
}

}  // namespace

TEST_CASE("a resource that is gone is started again in place, once it surely has ended") {
    status_lab lab(repaired_once());
    lab.up();
    lab.look_with("status nginx", call_outcome::not_running, "exit 3");
    for (const auto& word : lab.look())
        if (word != "status nginx") lab.answer(word, call_outcome::ok);
    CHECK(lab.answer("status nginx", call_outcome::not_running, "exit 3") == words{"stop nginx"});
    CHECK(lab.told() == "resource_restarted: nginx is gone: exit 3; restart 1");
    CHECK(lab.answer("stop nginx", call_outcome::ok) == words{"start nginx"});  // its status was asked between them
    CHECK(lab.answer("start nginx", call_outcome::ok).empty());
    CHECK(lab.item.phase() == runner_phase::running);
    for (int i = 0; i < 2; ++i) lab.look_with("status nginx", call_outcome::not_running);
    CHECK(lab.told() == "service_failed: nginx is gone");
    CHECK(lab.item.phase() == runner_phase::halting);
}

TEST_CASE("a restart in place that hangs says what it waits for") {
    status_lab lab(repaired_once());
    lab.up();
    for (int i = 0; i < 2; ++i) lab.look_with("status nginx", call_outcome::not_running);
    CHECK(lab.told().starts_with("resource_restarted"));
    CHECK(lab.answer("stop nginx", call_outcome::ok) == words{"start nginx"});
    lab.item.tick(lab.now, lab.out);
    lab.now += 1'500 * ms;
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "start_takes_long: it waits for nginx, which has failed and is being restarted");
    lab.now += 30'000 * ms;
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "change_takes_long: it waits for nginx, which has failed and is being restarted");
    lab.answer("start nginx", call_outcome::ok);
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.told() == "step_over: it goes on");
}

TEST_CASE("restarts of a resource count on after the daemon has") {
    status_lab lab(repaired_once());
    lab.up();
    lab.item.restarts_counted({{"resource nginx", 1}});
    for (int i = 0; i < 2; ++i) lab.look_with("status nginx", call_outcome::not_running);
    CHECK(lab.told() == "service_failed: nginx is gone");
}

TEST_CASE("nothing is started beside a resource that does not end") {
    status_lab lab(repaired_once());
    lab.stays = true;
    lab.up();
    for (int i = 0; i < 3; ++i) lab.look_with("status nginx", call_outcome::failed, "no answer");
    lab.told();
    CHECK(lab.answer("stop nginx", call_outcome::ok) == words{"status nginx"});
    lab.answer("status nginx", call_outcome::ok);
    CHECK(lab.told() == "service_failed: nginx did not end: ok");
}

TEST_CASE("a status that hangs between the stop and the start holds nothing up for ever") {
    auto config = repaired_once();
    config.run_script_timeout.reset();
    status_lab lab(config);
    lab.stays = true;
    lab.up();
    for (int i = 0; i < 2; ++i) lab.look_with("status nginx", call_outcome::not_running);
    REQUIRE(lab.answer("stop nginx", call_outcome::ok) == words{"status nginx"});
    CHECK(lab.limit == look_patience);
}

TEST_CASE("a halt that comes while a resource is started again waits for that call, and ends all") {
    status_lab lab(repaired_once());
    lab.up();
    for (int i = 0; i < 2; ++i) lab.look_with("status nginx", call_outcome::not_running);
    lab.item.halt(lab.out);
    CHECK(lab.asked().empty());
    lab.go_on(lab.answer("stop nginx", call_outcome::ok));
    CHECK(lab.item.phase() == runner_phase::over);
}

TEST_CASE("a resource that is never restarted does not excuse its services for ever") {
    auto config = web_package();
    config.resource_restart = 1;
    status_lab lab(config);
    lab.up();
    SECTION("its status fails now and then") {
        lab.look_with("status nginx", call_outcome::failed);
        CHECK(lab.item.seen_repair() == repair::likely);
        lab.look_with("", call_outcome::ok);
    }
    SECTION("a script prints the words of a restart") {
        lab.look_with("status nginx", call_outcome::unknown, std::string("exit code 4, said: x") + unit_on_its_way);
        CHECK(lab.item.seen_repair() == repair::none);
    }
    SECTION("its unit hangs in a start") {
        for (int look = 0; look < 13; ++look) {
            lab.look_with("status nginx", call_outcome::unknown, unit_on_its_way);
            CHECK((lab.item.seen_repair() == repair::under_way) == (look < 10));
        }
    }
    lab.ends("run service:probe", 1);
    lab.look();
    CHECK(lab.item.has_failed());
}

TEST_CASE("a resource that can't start while its server restarts is tried again, but not for ever") {
    auto config = web_package();
    config.resource_restart = 0;
    config.resource_check_interval = 5'000 * ms;
    status_lab lab(config);
    lab.run();
    lab.item.tick(lab.now, lab.out);
    const bool is_own_server = GENERATE(false, true);
    int tries = 0;
    // `disk` is the client. While it is stopped, the lab answers its status.
    auto pass = [&](duration time, bool restarts) {
        for (const auto end = lab.now + time; lab.now < end && !lab.item.has_failed();) {
            if (restarts && !is_own_server) lab.item.needed_restarts(lab.now);
            auto open = lab.look();
            for (std::size_t i = 0; i < open.size() && !lab.item.has_failed(); ++i) {
                const auto word = open[i];
                const bool is_away = word == "status nginx" && restarts && is_own_server;
                tries += word == "start disk" ? 1 : 0;
                const auto outcome = is_away                 ? call_outcome::unknown
                                     : word == "status disk" ? call_outcome::not_running
                                     : word == "start disk"  ? call_outcome::failed
                                                             : call_outcome::ok;
                for (auto& next : lab.answer(word, outcome, is_away ? unit_on_its_way : ""))
                    open.push_back(std::move(next));
            }
            lab.item.tick(lab.now, lab.out);
        }
    };
    pass(60'000 * ms, true);
    CHECK_FALSE(lab.item.has_failed());
    CHECK(tries > 10);
    CHECK_THAT(lab.told(), Catch::Contains("disk did not start again"));
    SECTION("the server is back, and that does not help") { pass(40'000 * ms, false); }
    SECTION("the server never comes back") { pass(600'000 * ms, true); }
    CHECK(lab.item.has_failed());
}

TEST_CASE("a warning that a unit is on its way does not outlast that for long") {
    auto config = web_package();
    config.resource_check_interval = 1'000 * ms;
    status_lab lab(config);
    lab.run();
    lab.item.tick(lab.now, lab.out);
    // Words that keep changing are told less and less often.
    for (int second = 0; second < 110; ++second) {
        lab.look_with("status nginx", call_outcome::unknown, "step " + std::to_string(second) + unit_on_its_way);
        (void)lab.told();
    }
    lab.look_with("status nginx", call_outcome::unknown, "systemd does not answer");
    CHECK_THAT(lab.told(), Catch::Contains("systemd does not answer"));
}

TEST_CASE("extra looks do not shorten the time that systemd has for a restart") {
    status_lab lab;
    lab.up();
    for (int extra = 0; extra < 5; ++extra) {
        lab.item.look_at_resources(lab.now);
        lab.look_with("status nginx", call_outcome::failed, unit_on_its_way);
    }
    for (int regular = 0; regular < 2; ++regular) {
        CHECK(lab.item.phase() == runner_phase::running);
        lab.look_with("status nginx", call_outcome::failed, unit_on_its_way);
    }
    CHECK(lab.item.phase() == runner_phase::halting);
}
