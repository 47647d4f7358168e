// External scripts that come and go while the package runs (SG 3.11).
#include "runner_lab.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

package_config with_scripts(std::vector<std::string> pre, std::vector<std::string> later) {
    auto config = web_package();
    config.external_pre_scripts = std::move(pre);
    config.external_scripts = std::move(later);
    return config;
}

class scripts_lab : public runner_lab {
public:
    explicit scripts_lab(package_config config = web_package()) : runner_lab(std::move(config)) { run(); }

    words takes(const package_config& config) {
        item.take_config(config, {{"SG_PACKAGE", "web"}}, out);
        return asked();
    }
    words recorded() {
        store_record();
        return asked();
    }
    words scripts() const { return on_record({part_kind::pre_script, part_kind::external_script}); }
};

}  // namespace

TEST_CASE("an added script is on record before it runs, one after the other, pre-scripts first") {
    scripts_lab lab;
    CHECK(lab.takes(with_scripts({"/p/pre"}, {"/p/a"})).empty());
    CHECK(lab.scripts() == words{"pre /p/pre not up"});
    CHECK(lab.recorded() == words{"run external_pre_script /p/pre"});
    CHECK(lab.processes["run external_pre_script /p/pre"].argv == words{"/p/pre", "start"});
    CHECK(lab.processes["run external_pre_script /p/pre"].timeout == 60'000 * ms);
    CHECK(lab.ends("run external_pre_script /p/pre", 0).empty());
    CHECK(lab.recorded() == words{"run external_script /p/a"});
    CHECK(lab.ends("run external_script /p/a", 0).empty());
    CHECK(lab.told() == "package_changed: external_pre_script /p/pre started, external_script /p/a started");
    lab.item.halt(lab.out);
    CHECK(lab.go_on(lab.asked()) == words{"kill service:probe", "kill service:feed", "run external_script /p/a stop",
                                          "run halt_script", "stop disk", "stop nginx", "stop address",
                                          "run external_pre_script /p/pre stop"});
}

TEST_CASE("what is taken out is stopped, the last first; what can't be is told and forgotten") {
    scripts_lab lab(with_scripts({"/p/pre"}, {"/p/a", "/p/b", "/p/c"}));
    CHECK(lab.takes(with_scripts({}, {"/p/b"})).empty());
    CHECK(lab.recorded() == words{"run external_script /p/c stop"});
    lab.ends("run external_script /p/c stop", 0);
    CHECK(lab.recorded() == words{"run external_script /p/a stop"});
    lab.ends("run external_script /p/a stop", 1, false, "busy\n");
    CHECK(lab.recorded() == words{"run external_pre_script /p/pre stop"});
    CHECK(lab.ends("run external_pre_script /p/pre stop", 0).empty());
    CHECK(lab.told() ==
          "script_not_stopped: external_script /p/a exit 1, said: busy"
          "package_changed: external_script /p/c stopped, external_pre_script /p/pre stopped");
    CHECK(lab.scripts() == words{"/p/b"});
}

TEST_CASE("the order of the configuration is that of the halt, whenever a script was added") {
    scripts_lab lab(with_scripts({}, {"/p/b"}));
    CHECK(lab.takes(with_scripts({}, {"/p/a", "/p/b"})).empty());
    CHECK(lab.recorded() == words{"run external_script /p/a"});
    CHECK(lab.ends("run external_script /p/a", 0).empty());
    CHECK(lab.scripts() == words{"/p/a", "/p/b"});
}

TEST_CASE("an added script that fails leaves the package as it is, is tried again, and is told to stop when it goes") {
    scripts_lab lab;
    lab.takes(with_scripts({}, {"/p/a", "/p/b"}));
    lab.recorded();
    bool late = GENERATE(false, true);
    CHECK(lab.ends("run external_script /p/a", late ? -15 : 1, late, "no table\n").empty());
    CHECK(lab.told() == std::string("script_not_started: external_script /p/a ") +
                            (late ? "did not end in time" : "exit 1") +
                            ", said: no table; the package runs on without it, and its next start would fail");
    CHECK(lab.recorded() == words{"run external_script /p/b"});
    CHECK(lab.ends("run external_script /p/b", 0).empty());
    CHECK(lab.told() == "package_changed: external_script /p/b started");
    CHECK(lab.scripts() == words{"/p/a not up", "/p/b"});
    lab.item.tick(lab.now, lab.out);
    lab.now = lab.item.deadline();
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.asked() == words{"run external_script /p/a"});
    SECTION("and may start then") {
        CHECK(lab.ends("run external_script /p/a", 0).empty());
        CHECK(lab.told() == "step_over: external_script /p/a has startedpackage_changed: external_script /p/a started");
    }
    SECTION("or is taken out") {
        CHECK(lab.ends("run external_script /p/a", 1).empty());
        CHECK(lab.told().empty());
        CHECK(lab.go_on(lab.takes(with_scripts({}, {"/p/b"}))) == words{"run external_script /p/a stop"});
        CHECK(lab.scripts() == words{"/p/b"});
    }
}

TEST_CASE("a halt forgets a script of which nothing has begun") {
    scripts_lab lab;
    lab.takes(with_scripts({}, {"/p/a"}));
    lab.item.halt(lab.out);
    CHECK(lab.scripts().empty());
    auto story = lab.go_on(lab.asked());
    CHECK(std::count(story.begin(), story.end(), "run external_script /p/a stop") == 0);
}

TEST_CASE("a halt breaks off a script that is being started, and has it told to stop") {
    scripts_lab lab;
    lab.takes(with_scripts({}, {"/p/a"}));
    lab.recorded();
    lab.item.halt(lab.out);
    CHECK(lab.asked() == words{"kill external_script /p/a"});
    auto story = lab.go_on(lab.ends("run external_script /p/a", -15));
    CHECK(std::count(story.begin(), story.end(), "run external_script /p/a stop") == 1);
    CHECK(lab.told() == "halted: ");
}

TEST_CASE("a daemon that died while a script was being started: the next one ends it and starts it again") {
    scripts_lab before;
    before.takes(with_scripts({}, {"/p/a"}));
    before.recorded();
    runner_lab lab(with_scripts({}, {"/p/a"}));
    lab.item.recall(before.item.recorded());
    std::vector<living_process> living{{request_id{5}, "web", "external_script /p/a"},
                                       {request_id{6}, "web", "service:probe"},
                                       {request_id{7}, "web", "service:feed"}};
    lab.item.adopt(living, runner_phase::running, lab.out);
    (void)lab.asked();
    lab.item.caught_up(lab.now, lab.out);
    CHECK(lab.asked().empty());
    CHECK(lab.item.process_ended({request_id{5}, -15, false, ""}, lab.now, lab.out));
    CHECK(lab.asked() == words{"run external_script /p/a"});
    CHECK(lab.ends("run external_script /p/a", 0).empty());
    CHECK(lab.on_record({part_kind::external_script}) == words{"/p/a"});
}

TEST_CASE("a script that is taken out before it ran is not told to stop") {
    scripts_lab lab;
    CHECK(lab.takes(with_scripts({}, {"/p/a"})).empty());
    CHECK(lab.takes(with_scripts({}, {})).empty());
    CHECK(lab.recorded().empty());
    CHECK(lab.on_record({part_kind::external_script}).empty());
    lab.item.halt(lab.out);
    CHECK(lab.go_on(lab.asked()).back() == "stop address");
    CHECK(lab.item.phase() == runner_phase::over);
}

TEST_CASE("a script that is put back during its failing stop has to stop before the package is halted") {
    scripts_lab lab(with_scripts({}, {"/p/a"}));
    lab.takes(with_scripts({}, {}));
    CHECK(lab.recorded() == words{"run external_script /p/a stop"});
    lab.takes(with_scripts({}, {"/p/a"}));
    lab.item.halt(lab.out);
    auto story = lab.go_on(lab.ends("run external_script /p/a stop", 1), "run external_script /p/a stop");
    REQUIRE(story.back() == "run external_script /p/a stop");
    lab.go_on(lab.ends("run external_script /p/a stop", 1));
    CHECK(lab.news().back() == "halt_exit_1");
}

TEST_CASE("a dead resource is restarted while an added script hangs") {
    auto config = web_package();
    config.resource_restart = 1;
    scripts_lab lab(config);
    config.external_scripts = {"/p/a"};
    lab.takes(config);
    CHECK(lab.recorded() == words{"run external_script /p/a"});
    lab.item.tick(lab.now, lab.out);
    lab.item.resource_ended("nginx", lab.now);
    lab.item.tick(lab.now, lab.out);
    lab.asked();
    CHECK(lab.go_on(lab.answer("status nginx", call_outcome::not_running)) == words{"stop nginx", "start nginx"});
    lab.told();
    lab.ends("run external_script /p/a", 0);
    CHECK(lab.told() == "package_changed: external_script /p/a started");
}

TEST_CASE("in a flood of events, the failed looks at a resource count only once a second") {
    scripts_lab lab(web_package());
    lab.item.tick(lab.now, lab.out);
    auto fails_a_look_after = [&lab](duration pause) {
        lab.now += pause;
        lab.item.resource_ended("nginx", lab.now);
        lab.item.tick(lab.now, lab.out);
        lab.asked();
        lab.answer("status nginx", call_outcome::failed);
    };
    for (int i = 0; i < 10; ++i) fails_a_look_after(duration{5'000});
    fails_a_look_after(duration{1'000'000});
    REQUIRE_FALSE(lab.item.has_failed());
    fails_a_look_after(duration{1'000'000});
    CHECK(lab.item.has_failed());
}

TEST_CASE("a warning stands without a gap until each added script has been tried") {
    scripts_lab lab(with_scripts({}, {"/p/old"}));
    auto told_after = [&lab](duration time) {
        lab.item.tick(lab.now, lab.out);
        lab.item.tick(lab.now += time, lab.out);
        return lab.told();
    };
    lab.takes(with_scripts({}, {"/p/a"}));
    lab.recorded();
    CHECK(told_after(2'000 * ms) ==
          "change_takes_long: it waits for /p/old; then comes external_script /p/a, which is new");
    lab.ends("run external_script /p/old stop", 0);
    CHECK(told_after(0 * ms).empty());  // the record is being written
    lab.recorded();
    CHECK(told_after(0 * ms) == "change_takes_long: it waits for /p/a, which is new");
    lab.ends("run external_script /p/a", 0);
    CHECK_THAT(told_after(0 * ms), Catch::Contains("step_over"));
}

TEST_CASE("a halt can be repeated after it has unmounted its script, unless that script had failed") {
    auto config = with_scripts({"/p/pre"}, {});
    config.filesystems.emplace_back().directory = "/data";
    config.halt_script = "/data/halt";
    scripts_lab lab(config);
    const int first = GENERATE(0, 1);
    lab.item.halt(lab.out);
    lab.go_on(lab.asked(), "run halt_script");
    lab.go_on(lab.ends("run halt_script", first), "run external_pre_script /p/pre stop");
    lab.ends("run external_pre_script /p/pre stop", 1);
    REQUIRE(lab.news().back() == "halt_exit_1");
    lab.item.halt(lab.out);
    lab.go_on(lab.asked(), "run halt_script");
    lab.go_on(lab.ends("run halt_script", 127));
    CHECK_THAT(lab.told(), Catch::Contains(first == 0 ? "halted: " : "if /data is unmounted, mount it by hand"));
}

TEST_CASE("a script whose stop hangs is no excuse for a service that fails") {
    scripts_lab lab(with_scripts({}, {"/p/a"}));
    lab.takes(with_scripts({}, {"/p/b"}));
    lab.recorded();
    lab.ends("run service:feed", 1);
    CHECK(lab.item.has_failed());
}

TEST_CASE("a script that is put back after its failed stop has to stop before the package is halted") {
    scripts_lab lab(with_scripts({}, {"/p/a"}));
    lab.takes(with_scripts({}, {}));
    lab.recorded();
    lab.ends("run external_script /p/a stop", 1);
    lab.takes(with_scripts({}, {"/p/a"}));
    CHECK(lab.recorded() == words{"run external_script /p/a"});
    lab.ends("run external_script /p/a", 1);
    lab.item.halt(lab.out);
    lab.go_on(lab.asked(), "run external_script /p/a stop");
    lab.go_on(lab.ends("run external_script /p/a stop", 1));
    CHECK(lab.news().back() == "halt_exit_1");
}

TEST_CASE("a change repairs an added script: what it has left is ended, and its warning is taken back") {
    scripts_lab lab;
    auto config = with_scripts({}, {"/p/a"});
    lab.takes(config);
    lab.recorded();
    lab.ends("run external_script /p/a", 1);
    lab.told();
    lab.left = {"server"};
    config.variables.insert(config.variables.end(), {"x", "good"});
    CHECK(lab.takes(config) == words{"run external_script /p/a"});
    CHECK(lab.parts == words{"external_script /p/a"});
    lab.ends("run external_script /p/a", 0);
    CHECK_THAT(lab.told(), Catch::StartsWith("step_over: external_script /p/a has started"));
}
