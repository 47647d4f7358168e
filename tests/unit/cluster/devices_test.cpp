// What the cluster knows about its fencing devices, and when it forgets that.
#include "cluster/change_refusals.hpp"
#include "cluster/configuration.hpp"
#include "cluster/fence_test.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::small;

namespace {

std::string with_outlets(const char* of_n1, const char* of_n3) {
    auto text = configuration_text();
    return text.insert(text.find("event_name"), std::string("  stonith_node_param n1 outlet ") + of_n1 +
                                                    "\n  stonith_node_param n2 outlet 2"
                                                    "\n  stonith_node_param n3 outlet " +
                                                    of_n3 + '\n');
}

struct device_lab : cluster_lab {
    device_lab() : cluster_lab(with_outlets("1", "3")) {}

    void configure(std::string text) {
        cluster::configure change;
        change.text = std::move(text);
        change.ids = {{"n1", n1}, {"n2", n2}};
        if (change.text.find("node_name n3") != std::string::npos) change.ids.insert(change.ids.end(), {"n3", n3});
        say(change, "root@n1");
        INFO(last_outcome.refusal);
        REQUIRE(last_outcome.accepted);
    }
    void fail_over_from(node_id node) {
        lose(node);
        ask_fence(node);
        say(cluster::fence_result{state.fence_ids, cluster::fence_outcome::off_confirmed, "strip", ""});
    }
};

}  // namespace

TEST_CASE_METHOD(device_lab, "the alarm of a device about a node goes with that node") {
    for (const char* from : {"n1 for n3", "n1 for n2"})
        say(cluster::cluster_event{n1, "strip", cluster::device_event, "alarm", {{"target", from}}});
    lose(n3);
    auto text = with_outlets("1", "3");
    text.erase(text.find("node_name n3"), text.find("stonith_name") - text.find("node_name n3"));
    configure(text.erase(text.find("  stonith_node_param n3"), 33));
    CHECK_FALSE(state.alarms.contains(cluster::device_alarm("strip", "n1", "n3")));
    CHECK(state.alarms.contains(cluster::device_alarm("strip", "n1", "n2")));
}

TEST_CASE_METHOD(device_lab,
                 "an outlet that was seen to switch another node off is not trusted until it is corrected") {
    fail_over_from(n1);
    boot(n1, {2, 2});
    REQUIRE(cluster::has_hit(state, n1));
    configure(with_outlets("3", "1"));
    CHECK(cluster::is_distrusted(state, "strip"));
    CHECK_THAT(state.alarms.at(cluster::wrong_device_alarm("strip", "n3")).text,
               Catch::Matchers::StartsWith("these settings of n3 were seen to switch n1 off"));
    configure(with_outlets("1", "3"));
    CHECK_FALSE(cluster::is_distrusted(state, "strip"));
}

TEST_CASE_METHOD(device_lab, "a notifier is told of a change that swaps outlets, and not of its correction") {
    const std::string notifier = "notifier_name pager\nnotifier_plugin notifier-exec\nnotifier_param command x\n";
    auto apply_outlets = [&](const char* of_n1, const char* of_n3) {
        auto text = with_outlets(of_n1, of_n3);
        state.notices.clear();
        configure(text.insert(text.find("event_name"), notifier));
        return state.notices;
    };
    fail_over_from(n1);
    boot(n1, {2, 2});
    CHECK_THAT(apply_outlets("3", "1").at(0).text, Catch::Contains("were seen to switch n1 off"));
    CHECK(apply_outlets("1", "3").empty());
}

TEST_CASE_METHOD(device_lab, "a new time limit or account does not hide swapped outlets") {
    fail_over_from(n1);
    boot(n1, {2, 2});
    auto text = with_outlets("3", "1");
    configure(text.insert(text.find("event_name"), GENERATE("stonith_param timeout 14s\n", "stonith_param user x\n")));
    CHECK(cluster::is_distrusted(state, "strip"));
}

TEST_CASE_METHOD(device_lab, "a fence verifies no settings that were applied while it was under way") {
    lose(n1);
    ask_fence(n1);
    const std::string outlet = GENERATE("1", "7");
    configure(with_outlets(outlet.c_str(), "8"));
    say(cluster::fence_result{state.fence_ids, cluster::fence_outcome::off_confirmed, "strip", ""});
    boot(n1, {2, 2});
    CHECK(cluster::has_hit(state, n1) == (outlet == "1"));
}

TEST_CASE_METHOD(device_lab, "a failover that left its node off does not verify the device after a new fence_action") {
    auto leaves_off = with_outlets("1", "3");
    configure(leaves_off.insert(leaves_off.find('\n') + 1, "fence_action off\n"));
    fail_over_from(n1);
    boot(n1, {2, 2});
    REQUIRE_FALSE(cluster::has_hit(state, n1));
    configure(with_outlets("1", "3"));
    CHECK_FALSE(cluster::has_hit(state, n1));
    fail_over_from(n1);
    boot(n1, {3, 3});
    CHECK(cluster::has_hit(state, n1));
}

TEST_CASE_METHOD(device_lab, "a device can't be changed during its test, but it can while it fences a lost node") {
    const auto wanted = cluster::parse_canonical(with_outlets("1", "8")).value();
    lose(n1);
    REQUIRE(say(cluster::fence_request{1, n1, {1, 1}, n2, {1, 1}, "lost"}).accepted);
    CHECK(cluster::against_now(state, wanted).empty());
    REQUIRE(say(cluster::fence_node{"n3"}, "root@n2").accepted);
    REQUIRE(say(cluster::fence_request{2, n3, {1, 1}, n2, {1, 1}, "asked"}).accepted);
    CHECK_THAT(cluster::against_now(state, wanted).at(0).message, Catch::Contains("node fence n3 is under way"));
    CHECK(cluster::against_now(state, state.config).empty());
}

TEST_CASE_METHOD(device_lab, "a fence still counts if another device is changed meanwhile") {
    auto with_spare = [](const std::string& command) {
        auto text = with_outlets("1", "3");
        return text.insert(text.find("event_name"),
                           "stonith_name spare\nstonith_plugin stonith-exec\nstonith_param command " + command + '\n');
    };
    configure(with_spare("a"));
    lose(n1);
    ask_fence(n1);
    configure(with_spare("b"));
    say(cluster::fence_result{state.fence_ids, cluster::fence_outcome::off_confirmed, "strip", ""});
    CHECK(state.fences.at(n1).result.device == "strip");
}

TEST_CASE_METHOD(device_lab, "a failed test is forgotten when the same settings have passed one") {
    ask_fence(n3);
    state.fences.at(n3).request.reason = cluster::reason_of_asked_fence("root@n1", true);
    say(cluster::fence_result{state.fence_ids, cluster::fence_outcome::unknown, "strip", "still on"});
    for (const char* outlet : {"4", "3"}) configure(with_outlets("1", outlet));
    fail_over_from(n3);
    auto text = with_outlets("1", "3");
    configure(text.replace(text.find("stonith_name strip"), 18, "stonith_name pdu"));
    CHECK_FALSE(cluster::has_failed_its_test(state, "pdu", n3));
}

TEST_CASE_METHOD(device_lab, "outlets that change places get a warning, also if no fence of them is known") {
    auto warnings = [this](const char* of_n1, const char* of_n3) {
        return cluster::against_swapped_targets(state, cluster::parse_canonical(with_outlets(of_n1, of_n3))->cluster);
    };
    CHECK(warnings("1", "3").empty());
    CHECK(warnings("7", "8").empty());
    REQUIRE(warnings("3", "1").size() == 2);
    CHECK_THAT(to_text(warnings("3", "1").front()), Catch::Contains("a fence of n1 will switch n3 off"));
    SECTION("so does any other outlet in the place of a verified one") {
        fail_over_from(n1);
        boot(n1, {2, 2});
        CHECK(warnings("1", "8").empty());
        REQUIRE(warnings("7", "3").size() == 1);
        CHECK_THAT(to_text(warnings("7", "3").front()), Catch::Contains("Is the file an old one?"));
    }
}

TEST_CASE_METHOD(device_lab, "a wrong correction of swapped settings raises the alarm again") {
    for (auto node : {n1, n2}) {
        fail_over_from(node);
        boot(node, {2, 2});
    }
    configure(with_outlets("3", "1"));
    auto text = with_outlets("1", "2");
    configure(text.replace(text.find("n2 outlet 2"), 11, "n2 outlet 3"));
    CHECK(state.alarms.contains(cluster::wrong_device_alarm("strip", "n3")));
}

TEST_CASE_METHOD(device_lab, "the correction of cables that were swapped after a test raises no new alarm") {
    fail_over_from(n1);
    boot(n1, {2, 2});
    state.alarms[cluster::wrong_device_alarm("strip", "n3")] = {"n1 went down while it was to switch n3 off", {}};
    configure(with_outlets("3", "1"));
    CHECK_FALSE(cluster::is_distrusted(state, "strip"));
}

TEST_CASE_METHOD(device_lab, "a new name does not correct a device that has switched the wrong machine") {
    const bool is_corrected = GENERATE(false, true);
    state.alarms[cluster::wrong_device_alarm("strip", "n3")] = {"it said that n3 is off, and it was not", {}};
    auto text = with_outlets("1", is_corrected ? "4" : "3");
    configure(text.replace(text.find("stonith_name strip"), 18, "stonith_name pdu"));
    CHECK_FALSE(cluster::is_distrusted(state, "strip"));
    CHECK(cluster::is_distrusted(state, "pdu") != is_corrected);
}

TEST_CASE_METHOD(device_lab, "two failovers side by side verify no outlet, because the two may be swapped") {
    fail_over_from(n1);
    fail_over_from(n3);
    boot(n3, {2, 2});
    boot(n1, {2, 2});
    CHECK_FALSE(cluster::has_hit(state, n1));
    CHECK_FALSE(cluster::has_hit(state, n3));
}

TEST_CASE_METHOD(device_lab, "the alarm of a failed test ends when the settings that have failed are gone") {
    REQUIRE(say(cluster::fence_node{"n3"}, "root@n1").accepted);
    ask_fence(n3);
    state.fences.at(n3).request.reason = cluster::reason_of_asked_fence("root@n1", true);
    say(cluster::fence_result{state.fence_ids, cluster::fence_outcome::unknown, "strip", "still on"});
    configure(with_outlets("7", "3"));
    CHECK(state.alarms.contains("fence n3"));
    configure(with_outlets("7", "8"));
    CHECK_FALSE(state.alarms.contains("fence n3"));
}

TEST_CASE_METHOD(device_lab, "an old file does not make a wrong outlet trusted again") {
    state.alarms[cluster::wrong_device_alarm("strip", "n3")] = {"it said that n3 is off, and it was not", {}};
    auto named = [](std::string text, const std::string& name) {
        return text.replace(text.find("stonith_name strip"), 18, "stonith_name " + name);
    };
    const std::string corrected = GENERATE("strip", "pdu");
    const std::string restored = GENERATE("strip", "pdu");
    configure(named(with_outlets("1", "4"), corrected));
    REQUIRE_FALSE(cluster::is_distrusted(state, corrected));
    const auto old_file = named(with_outlets("1", "3"), restored);
    CHECK(cluster::against_swapped_targets(state, cluster::parse_canonical(old_file)->cluster).size() == 1);
    configure(old_file);
    CHECK(cluster::is_distrusted(state, restored));
}

TEST_CASE_METHOD(device_lab, "settings that were wrong are forgiven when they have switched their node off") {
    state.alarms[cluster::wrong_device_alarm("strip", "n3")] = {"it said that n3 is off, and it was not", {}};
    for (const char* outlet : {"4", "3"}) configure(with_outlets("1", outlet));
    REQUIRE(cluster::is_distrusted(state, "strip"));
    fail_over_from(n3);
    boot(n3, {2, 2});
    for (const char* outlet : {"4", "3"}) configure(with_outlets("1", outlet));
    CHECK(state.alarms.empty());
}

TEST_CASE_METHOD(device_lab, "the address of the wrong power strip is remembered, whatever the time limit") {
    auto with = [](const std::string& lines) {
        auto text = with_outlets("1", "3");
        return text.insert(text.find("event_name"), lines);
    };
    configure(with("stonith_param host wrong\n"));
    state.alarms[cluster::wrong_device_alarm("strip", "n3")] = {"it said that n3 is off, and it was not", {}};
    configure(with("stonith_param host right\n"));
    fail_over_from(n3);
    boot(n3, {2, 2});
    REQUIRE_FALSE(cluster::is_distrusted(state, "strip"));
    configure(with("stonith_param host wrong\nstonith_param timeout 9s\n"));
    CHECK(cluster::is_distrusted(state, "strip"));
}

TEST_CASE_METHOD(device_lab, "a test of either swapped outlet could hit the package on the other node") {
    fail_over_from(n1);
    boot(n1, {2, 2});
    configure(with_outlets("3", "1") + "package_name extra\n");
    run("extra", n3);
    CHECK_THAT(cluster::against_swapped_test(state, "n1"), Catch::Contains("package extra runs on n3"));
    CHECK(cluster::against_swapped_test(state, "n2").empty());
}
