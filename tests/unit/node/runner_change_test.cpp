// Services and addresses that come and go while the package runs (SG 3.11).
#include "node/packages/record.hpp"
#include "runner_lab.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

class change_lab : public runner_lab {
public:
    explicit change_lab(package_config config = web_package()) : runner_lab(std::move(config)) {}

    words takes(const package_config& config) {
        item.take_config(config, {{"SG_PACKAGE", "web"}, {"PEV_NEW", "1"}}, out);
        return asked();
    }
    // The node has made the store that was wanted, and it is durable.
    words recorded() {
        REQUIRE(asked().empty());
        store_record();
        return asked();
    }
    words addresses() const { return on_record({part_kind::address}); }
    words services() const { return on_record({part_kind::service}); }
};

package_config with_address(const char* address = "10.77.0.101") {
    auto config = web_package();
    config.addresses.push_back({address, "10.77.0.0/24", {}});
    return config;
}

package_config with_command(const char* command) {
    auto config = web_package();
    config.services[0].command = command;
    return config;
}

}  // namespace

TEST_CASE("another command is another service: the old one is halted in its time, then the new one is started") {
    change_lab lab;
    lab.run();
    CHECK(lab.takes(with_command("/bin/other")).empty());
    CHECK(lab.recorded() == words{"kill service:probe"});
    CHECK(lab.graces[lab.open["run service:probe"]] == 2'000 * ms);
    CHECK(lab.told() == "service_replaced: service probe");
    CHECK(lab.ends("run service:probe", 1) == words{"run service:probe"});
    CHECK(lab.processes["run service:probe"].argv.back() == "exec /bin/other");
    CHECK(lab.item.phase() == runner_phase::running);
    CHECK(lab.told() == "package_changed: service probe halted, service probe started");
    CHECK(lab.services() == words{"probe /bin/other", "feed /bin/feed"});
}

TEST_CASE("a client in the same package may end with the service that is replaced, but not long afterwards") {
    change_lab lab;
    lab.run();
    lab.takes(with_command("/bin/other"));
    lab.recorded();
    const bool client_first = GENERATE(true, false);
    if (client_first) CHECK(lab.ends("run service:feed", 1).empty());
    CHECK(lab.ends("run service:probe", -15) == words{"run service:probe"});
    if (!client_first) CHECK(lab.ends("run service:feed", 1).empty());
    CHECK_FALSE(lab.item.has_failed());
    lab.item.tick(lab.now += 1'000 * ms, lab.out);
    CHECK(lab.asked() == words{"run service:feed"});
    lab.now += restart_grace;
    lab.ends("run service:feed", 1);
    CHECK(lab.item.has_failed());
}

TEST_CASE("such a client may end for as long as the new service is not ready") {
    change_lab lab;
    lab.run();
    auto config = with_command("/bin/other");
    config.run_script_timeout.reset();
    config.services.front().probes.ready_command = "/bin/ask";
    lab.takes(config);
    lab.store_record();
    lab.asked();
    lab.ends("run service:probe", -15);
    const auto minutes = GENERATE(1, 11);
    lab.item.tick(lab.now += minutes * 60'000 * ms, lab.out);
    lab.ends("run service:feed", 1);
    CHECK(lab.item.has_failed() == (minutes > 10));
}

TEST_CASE("a service that is taken out is no failure, one that is added fails like any other") {
    change_lab lab;
    lab.run();
    auto config = web_package();
    config.services.erase(config.services.begin());
    config.services.push_back({.name = "late", .command = "/bin/late"});
    CHECK(lab.takes(config).empty());
    CHECK(lab.recorded() == words{"kill service:probe"});
    CHECK(lab.ends("run service:probe", -15) == words{"run service:late"});
    CHECK(lab.told() == "service_replaced: service probepackage_changed: service probe halted, service late started");
    CHECK(lab.ends("run service:late", 127) == words{"kill service:feed"});
    CHECK(lab.news() == words{"service_failed"});
    CHECK(lab.details.back().starts_with("service late"));
}

TEST_CASE("a service that is only added fails its package after it has stayed up once, and not before") {
    change_lab lab;
    lab.run();
    auto config = web_package();
    config.services.push_back({.name = "late", .command = "/bin/late"});
    CHECK(lab.takes(config) == words{"run service:late"});
    lab.told();
    CHECK(lab.ends("run service:late", 1).empty());
    CHECK(lab.told().starts_with("service_not_started: service late"));
    SECTION("it is tried again") {
        lab.item.tick(lab.now += 10'000 * ms, lab.out);
        CHECK(lab.asked() == words{"run service:late"});
        lab.item.tick(lab.now += 5'000 * ms, lab.out);
        CHECK(lab.told() == "step_over: service late stays up");
        lab.ends("run service:late", 1);
        CHECK(lab.news() == words{"service_failed"});
    }
    SECTION("it does not keep the package in maintenance") {
        lab.item.maintained(true);
        lab.item.tick(lab.now += 10'000 * ms, lab.out);
        CHECK(lab.asked() == words{"run service:late"});
        lab.ends("run service:late", 1);
        CHECK(lab.news().empty());
    }
    SECTION("a second typo is spared too") {
        config.services.back().command = "/bin/later";
        CHECK(lab.takes(config) == words{"run service:late"});
        CHECK(lab.told().starts_with("step_over: service late was removed"));
        CHECK(lab.ends("run service:late", 1).empty());
        CHECK(lab.told().starts_with("service_not_started"));
    }
}

TEST_CASE("an added service stays on trial through a restart of the daemon") {
    change_lab former;
    former.run();
    auto config = web_package();
    config.services.push_back({.name = "late", .command = "/bin/late"});
    former.takes(config);
    bool has_stayed_up = GENERATE(false, true);
    former.item.tick(former.now, former.out);
    if (has_stayed_up) former.item.tick(former.now += 5'000 * ms, former.out);
    local_record record;
    record.packages["web"].parts = former.item.recorded();

    change_lab lab(config);
    lab.item.recall(read_stored_form(stored_form(record))->packages.at("web").parts);
    lab.item.adopt({{request_id{11}, "web", "service:probe"}, {request_id{12}, "web", "service:feed"}},
                   runner_phase::running, lab.out);
    lab.item.resume_asking({});
    lab.item.caught_up(lab.now, lab.out);
    CHECK(lab.told().starts_with(has_stayed_up ? "service_failed" : "service_not_started"));
}

TEST_CASE("a script is stopped with the cluster name and the addresses of its start") {
    const string_pairs at_start{{"MAINSTAY_CLUSTER", "old"}, {"MAINSTAY_ADDRESSES", ""}, {"PEV_A", "1"}};
    const string_pairs later{{"MAINSTAY_CLUSTER", "new"}, {"MAINSTAY_ADDRESSES", "10.77.0.9"}, {"PEV_A", "2"}};
    runner_lab lab;
    lab.item.take_config(web_package(), at_start, lab.out);
    lab.run();
    lab.item.take_config(web_package(), later, lab.out);
    SECTION("by the same daemon") {}
    SECTION("after an upgrade from a version that has not recorded them") {
        const auto former = std::exchange(lab.item, runner(web_package(), generation{3}, "n1", at_start));
        lab.item.recall(former.recorded());
        lab.item.adopt(former.living(), runner_phase::running, lab.out);
        lab.item.caught_up(lab.now, lab.out);
        lab.item.take_config(web_package(), later, lab.out);
    }
    SECTION("by the next daemon") {
        local_record record;
        record.packages["web"].parts = lab.item.recorded();
        record.packages["web"].kept_variables = lab.item.kept_variables();
        const auto read = read_stored_form(stored_form(record))->packages.at("web");
        const auto living = lab.item.living();
        lab.item = runner(web_package(), generation{3}, "n1", later);
        lab.item.recall(read.parts, read.kept_variables);
        lab.item.adopt(living, runner_phase::running, lab.out);
    }
    lab.item.halt(lab.out);
    lab.go_on(lab.asked());
    auto given = lab.processes.at("run halt_script").environment;
    given.resize(3);
    CHECK(given == string_pairs{at_start[0], at_start[1], later[2]});
}

TEST_CASE("a service is started again when its user changes, and its checks get that user too") {
    change_lab lab;
    lab.run();
    auto config = web_package();
    config.services[0].user = "app";
    config.services[0].probes.ready_command = "/bin/ready";
    lab.takes(config);
    if (lab.item.take_record_wish()) lab.item.record_stored(lab.out);
    lab.asked();
    CHECK(lab.ends("run service:probe", -15) == words{"run service:probe"});
    lab.item.tick(lab.now, lab.out);
    lab.asked();
    CHECK(lab.processes.at("run service:probe").argv.back() == "exec /bin/probe");
    CHECK(lab.processes.at("run service:probe").user == "app");
    CHECK(lab.processes.at("run ready:probe").user == "app");
    CHECK(lab.processes.at("run service:feed").user.empty());
}

TEST_CASE("a check that fails after an address was taken out does not end its service") {
    auto config = with_address();
    config.services[0].probes.check_command = "/bin/check";
    config.services[0].probes.tries = 1;
    change_lab lab(config);
    lab.run();
    config.addresses.pop_back();
    CHECK(lab.go_on(lab.takes(config)) == words{"stop address"});
    lab.item.tick(lab.now, lab.out);
    lab.item.tick(lab.now += config.services[0].probes.interval, lab.out);
    lab.asked();
    CHECK(lab.ends("run check:probe", 1).empty());
    CHECK_THAT(lab.told(), Catch::Contains("is not ended for it"));
}

TEST_CASE("a service that waits for its restart is just forgotten") {
    auto config = web_package();
    config.services[0].restart_max = std::nullopt;
    change_lab lab(config);
    lab.run();
    for (int i = 0; i < 2; ++i) lab.ends("run service:probe", 1);
    CHECK(lab.asked().empty());
    config.services.erase(config.services.begin());
    CHECK(lab.takes(config).empty());
    CHECK(lab.services() == words{"feed /bin/feed"});
    lab.now = lab.now + 60'000 * ms;
    lab.item.tick(lab.now, lab.out);
    for (const auto& word : lab.asked()) CHECK_FALSE(word.starts_with("run "));
}

TEST_CASE("an address is on record before it is asked for, and asked for before it is added") {
    change_lab lab;
    lab.run();
    CHECK(lab.takes(with_address()).empty());
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101 not up"});
    CHECK(lab.recorded() == words{"prepare address"});
    CHECK(lab.answer("prepare address", call_outcome::unknown) == words{"start address"});
    CHECK(lab.answer("start address", call_outcome::ok).empty());
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101"});
    CHECK(lab.told() == "package_changed: address 10.77.0.101 added");
    // It ends with the package.
    lab.item.halt(lab.out);
    auto story = lab.go_on(lab.asked());
    CHECK(std::count(story.begin(), story.end(), "stop address") == 2);
}

TEST_CASE("an address that can't be added fails the package, and is taken away with it") {
    change_lab lab;
    lab.run();
    lab.takes(with_address());
    lab.recorded();
    lab.answer("prepare address", call_outcome::ok);
    CHECK(lab.answer("start address", call_outcome::unknown, "no device") ==
          words{"kill service:probe", "kill service:feed"});
    CHECK(lab.news() == words{"service_failed"});
    CHECK(lab.details.back() == "address 10.77.0.101: no device");
    auto story = lab.go_on({"kill service:probe", "kill service:feed"});
    CHECK(std::count(story.begin(), story.end(), "stop address") == 2);
    CHECK(lab.news() == words{"halted"});
}

TEST_CASE("an address that a station on the network has fails nothing, and is tried again") {
    change_lab lab;
    lab.run();
    lab.takes(with_address());
    lab.recorded();
    CHECK(lab.answer("prepare address", call_outcome::failed, "in use by 02:00").empty());
    CHECK(lab.told() == "address_not_added: in use by 02:00");
    CHECK(lab.item.phase() == runner_phase::running);
    lab.item.tick(lab.now, lab.out);
    REQUIRE(lab.item.deadline() != never);
    lab.now = lab.item.deadline();
    lab.item.tick(lab.now, lab.out);
    auto again = lab.asked();
    CHECK(std::count(again.begin(), again.end(), "prepare address") == 1);
    lab.answer("prepare address", call_outcome::ok);
    lab.answer("start address", call_outcome::ok);
    CHECK(lab.told().starts_with("resource_seen_again: address 10.77.0.101 is there now"));
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101"});
}

TEST_CASE("in maintenance, the alarm of an address that can't be added names its part, so that it can end") {
    change_lab lab;
    lab.run();
    lab.item.maintained(true);
    lab.takes(with_address());
    lab.recorded();
    lab.answer("prepare address", call_outcome::ok);
    CHECK(lab.answer("start address", call_outcome::unknown, "no device").empty());
    auto news = lab.item.take_news();
    REQUIRE(news.size() == 1);
    CHECK(news[0].event == "address_not_added");
    CHECK(news[0].part == "address 10.77.0.101");
}

TEST_CASE("an address that is taken out is removed, and tried again when that fails") {
    change_lab lab(with_address());
    lab.run();
    CHECK(lab.takes(web_package()) == words{"stop address"});
    CHECK(lab.answer("stop address", call_outcome::unknown, "no answer").empty());
    CHECK(lab.told() == "address_not_removed: 10.77.0.101: no answer");
    CHECK(lab.item.phase() == runner_phase::running);
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.asked().empty());
    lab.now = lab.item.deadline();
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.asked() == words{"stop address"});
    CHECK(lab.answer("stop address", call_outcome::failed).empty());
    CHECK(lab.told().empty());  // once
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101"});
    lab.item.tick(lab.now, lab.out);
    lab.now = lab.now + 10'000 * ms;
    lab.item.tick(lab.now, lab.out);
    CHECK(lab.asked() == words{"stop address"});
    lab.answer("stop address", call_outcome::ok);
    CHECK(lab.addresses() == words{"10.77.0.100"});
    CHECK(lab.told() == "package_changed: address 10.77.0.101 removed");
}

TEST_CASE("a halt in the middle waits for the call and halts whatever has begun") {
    change_lab lab(with_address());
    lab.run();
    auto config = with_address("10.77.0.102");
    CHECK(lab.takes(config) == words{"stop address"});
    lab.item.halt(lab.out);
    CHECK(lab.asked().empty());
    auto story = lab.go_on({"stop address"});
    CHECK(story == words{"stop address", "kill service:probe", "kill service:feed", "run halt_script", "stop disk",
                         "stop nginx", "stop address"});
    CHECK(lab.news() == words{"halted"});
}

TEST_CASE("a halt while an old service ends waits for it") {
    change_lab lab;
    lab.run();
    CHECK(lab.takes(with_command("/bin/other")).empty());
    CHECK(lab.recorded() == words{"kill service:probe"});
    lab.item.halt(lab.out);
    CHECK(lab.asked() == words{"kill service:feed"});
    CHECK(lab.ends("run service:feed", -15).empty());
    CHECK(lab.ends("run service:probe", -15) == words{"run halt_script"});
}

TEST_CASE("what is changed back in the middle is begun again") {
    change_lab lab(with_address());
    lab.run();
    CHECK(lab.takes(web_package()) == words{"stop address"});
    CHECK(lab.takes(with_address()).empty());
    CHECK(lab.answer("stop address", call_outcome::ok).empty());
    CHECK(lab.recorded() == words{"prepare address"});
    lab.answer("prepare address", call_outcome::ok);
    lab.answer("start address", call_outcome::ok);
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101"});
}

TEST_CASE("a configuration that comes while it halts changes nothing of what is halted") {
    change_lab lab(with_address());
    lab.run();
    lab.item.halt(lab.out);
    auto first = lab.asked();
    CHECK(lab.takes(web_package()).empty());
    auto story = lab.go_on(first);
    CHECK(std::count(story.begin(), story.end(), "stop address") == 2);
}

TEST_CASE("after a daemon restart exactly what is wanted is there") {
    // The record of the former daemon, and the configuration that it died in the middle of.
    std::vector<recorded_part> own{service_on_record("probe", 5'000 * ms), service_on_record("old", 3'000 * ms),
                                   address_on_record("10.77.0.100"), address_on_record("10.77.0.103"),
                                   address_on_record("10.77.0.101", false)};
    auto config = with_address();
    config.services[0].command = "/bin/other";
    change_lab lab(config);
    lab.item.recall(own);
    lab.processes["run service:probe"].request = request_id{11};
    lab.processes["run service:old"].request = request_id{12};
    lab.processes["run service:feed"].request = request_id{13};
    lab.open = {{"run service:probe", request_id{11}},
                {"run service:old", request_id{12}},
                {"run service:feed", request_id{13}}};
    lab.item.adopt({{request_id{11}, "web", "service:probe"},
                    {request_id{12}, "web", "service:old"},
                    {request_id{13}, "web", "service:feed"}},
                   runner_phase::running, lab.out);
    // Of feed nothing is on record: nobody knows with which command it was begun.
    CHECK(lab.asked() == words{"kill service:feed"});
    CHECK(lab.graces[request_id{13}] == 2'000 * ms);
    CHECK(lab.ends("run service:feed", -15).empty());
    lab.item.caught_up(lab.now, lab.out);
    CHECK(lab.asked().empty());
    CHECK(lab.recorded() == words{"kill service:probe", "kill service:old"});
    CHECK(lab.graces[request_id{11}] == 5'000 * ms);
    CHECK(lab.graces[request_id{12}] == 3'000 * ms);
    CHECK(lab.ends("run service:probe", -15).empty());
    CHECK(lab.ends("run service:old", -15) == words{"stop address"});
    CHECK(lab.answer("stop address", call_outcome::ok) == words{"prepare address"});
    CHECK(lab.answer("prepare address", call_outcome::ok) == words{"start address"});
    CHECK(lab.answer("start address", call_outcome::ok) == words{"run service:probe", "run service:feed"});
    CHECK(lab.addresses() == words{"10.77.0.100", "10.77.0.101"});
    CHECK(lab.services() == words{"probe /bin/other", "feed /bin/feed"});
    CHECK(lab.item.phase() == runner_phase::running);
}

TEST_CASE("after a daemon restart with an older configuration nothing is begun or judged by it") {
    std::vector<recorded_part> own{service_on_record("probe", 2'000 * ms, true), service_on_record("new", 2'000 * ms),
                                   address_on_record("10.77.0.101")};
    change_lab lab;
    lab.item.recall(own);
    lab.item.adopt({}, runner_phase::running, lab.out);
    CHECK(lab.asked().empty());
    auto config = with_address();
    config.addresses.erase(config.addresses.begin());
    config.services = {{.name = "new", .command = "/bin/new", .restart_max = 1}};
    CHECK(lab.takes(config).empty());
    CHECK(lab.told().empty());
    lab.item.caught_up(lab.now, lab.out);
    // The one that was being halted is gone for good, the other one has ended while the daemon was down.
    CHECK(lab.asked() == words{"run service:new"});
    CHECK(lab.news() == words{"again new 1", "again  0"});
    CHECK(lab.services() == words{"new /bin/new"});
    CHECK(lab.item.phase() == runner_phase::running);
}

TEST_CASE("after a daemon restart in a halt what had begun is halted") {
    std::vector<recorded_part> own{address_on_record("10.77.0.103")};
    change_lab lab;
    lab.item.recall(own);
    lab.item.adopt({}, runner_phase::halting, lab.out);
    auto effects = lab.out.take();
    std::vector<call_plugin> stops;
    REQUIRE(effects.size() == 1);
    REQUIRE(std::holds_alternative<run_process>(effects[0]));
    REQUIRE(lab.item.process_ended({std::get<run_process>(effects[0]).request, 0, false, ""}, lab.now, lab.out));
    for (int i = 0; i < 5; ++i) {  // the two resources are asked whether they have stopped
        effects = lab.out.take();
        REQUIRE(effects.size() == 1);
        stops.push_back(std::get<call_plugin>(effects[0]));
        auto outcome = stops.back().verb == "status" ? call_outcome::not_running : call_outcome::ok;
        lab.item.plugin_answered({stops.back().request, outcome, ""}, lab.out);
    }
    // The configuration has forgotten it: the call says what it is.
    CHECK(stops.back().instance == "web/address 10.77.0.103");
    auto has = [&](const char* name, const char* value) {
        return std::count(stops.back().arguments.begin(), stops.back().arguments.end(),
                          std::pair<std::string, std::string>{name, value}) == 1;
    };
    CHECK(has("address", "10.77.0.103"));
    CHECK(has("subnet", "10.77.0.0/24"));
    CHECK(lab.news() == words{"halted"});
}

TEST_CASE("the byte form holds a change under way") {
    change_lab lab(with_address());
    lab.run();
    CHECK(lab.takes(web_package()) == words{"stop address"});
    auto back = decode<runner>(encode(lab.item));
    REQUIRE(back);
    back->set_config(web_package());
    CHECK(encode(*back) == encode(lab.item));
    CHECK(back->recorded() == lab.item.recorded());
    REQUIRE(back->plugin_answered({lab.open.at("stop address"), call_outcome::ok, ""}, lab.out));
    CHECK(back->recorded().size() + 1 == lab.item.recorded().size());
}

namespace {

package_config without_probe() {
    auto config = web_package();
    config.services.erase(config.services.begin());
    return config;
}

}  // namespace

TEST_CASE("an unfinished change: a service that waits for its halt is still restarted") {
    change_lab lab;
    lab.run();
    auto config = GENERATE(with_command("/bin/other"), without_probe());
    config.filesystems.push_back({.name = "/dev/a", .directory = "/a"});
    lab.takes(config);
    REQUIRE(lab.recorded() == words{"start filesystem"});
    REQUIRE(lab.answer("start filesystem", call_outcome::failed).empty());
    CHECK(lab.ends("run service:probe", 1) == words{"run service:probe"});
    CHECK(lab.processes["run service:probe"].argv.back() == "exec /bin/probe");
}

TEST_CASE("an unfinished change: a service is removed, and takes long to end") {
    auto slow = web_package();
    slow.services[0].halt_timeout = 300'000 * ms;
    slow.resource_restart = 3;
    change_lab lab(slow);
    lab.run();
    auto config = without_probe();
    config.resource_restart = 3;
    lab.takes(config);
    REQUIRE(lab.recorded() == words{"kill service:probe"});
    auto after = [&lab](duration time) { return lab.item.tick(lab.now += time, lab.out), lab.asked(); };

    SECTION("a service of the next change does not stand in its place, and the status says that it waits") {
        config.services.push_back({.name = "late", .command = "/bin/late"});
        lab.takes(config);
        after(0 * ms);
        after(3'000 * ms);
        CHECK(lab.told() == "change_takes_long: it waits for service probe; service late does not run meanwhile");
        REQUIRE(lab.ends("run service:probe", -9) == words{"run service:late"});
        CHECK(lab.ends("run service:late", 1).empty());
        CHECK(lab.item.phase() == runner_phase::running);
    }
    SECTION("a failover does not wait for it") {
        lab.ends("run service:feed", 1);
        CHECK(lab.graces[lab.open["run service:probe"]] == 10'000 * ms);
    }
    SECTION("a resource that dies meanwhile is restarted") {
        after(0 * ms);
        for (int look = 0; look < 2; ++look) {
            after(30'000 * ms);
            lab.answer("status nginx", call_outcome::not_running);
        }
        CHECK_THAT(lab.told(), Catch::Contains("resource_restarted: nginx is gone"));
    }
}

TEST_CASE("a client may end with a service that gets another name") {
    change_lab lab;
    lab.run();
    auto config = web_package();
    config.services[0].name = "renamed";
    lab.takes(config);
    lab.recorded();
    lab.ends("run service:probe", -15);
    lab.ends("run service:feed", 1);
    CHECK_FALSE(lab.item.has_failed());
}

TEST_CASE("a client may end for as long as the package that it needs pauses, and a while longer") {
    change_lab lab;
    lab.run();
    lab.item.needed_pauses(true, lab.now);
    lab.now += 10 * restart_grace;
    for (int end = 0; end < 2; ++end) {
        lab.ends("run service:feed", 1);
        lab.item.tick(lab.now += 1'000 * ms, lab.out);
        CHECK_THAT(lab.asked(), Catch::VectorContains(std::string("run service:feed")));
        lab.item.needed_pauses(false, lab.now);
    }
    lab.now += restart_grace;
    lab.ends("run service:feed", 1);
    CHECK(lab.item.has_failed());
}

TEST_CASE("the correction of a new service that was never ready is on trial too") {
    change_lab lab;
    lab.run();
    auto config = web_package();
    config.services.push_back({.name = "late", .command = "/bin/late", .probes = {"/never"}});
    lab.takes(config);
    config.services.back().command = "/bin/typo";
    lab.takes(config);
    lab.recorded();
    lab.ends("run service:late", -15);
    lab.ends("run service:late", 127);
    CHECK_FALSE(lab.item.has_failed());
}

TEST_CASE("a pause of the needed package that never ends does not keep a broken client from failing") {
    change_lab lab;
    lab.run();
    for (int minute = 0; minute < 12; ++minute) lab.item.needed_pauses(true, lab.now += 60'000 * ms);
    lab.ends("run service:feed", 1);
    CHECK(lab.item.has_failed());
}
