// The past that a node's log still holds: from its first entry, or from its snapshot on.
#include "lone_node.hpp"
#include "node/history.hpp"
#include "node/snapshots.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
namespace nodes = mainstay::node;
using namespace mainstay::small;
using cluster::package_phase;

namespace {

consensus::raft raft_of(const consensus::durable_state& kept) {
    return {{}, kept, {duration{1'000'000}, duration{50'000}, duration{125'000}, duration{1'000'000}}, 1, time_point{}};
}

// When the newest entry was made.
wall_time newest(const cluster_lab& lab) { return {(static_cast<std::int64_t>(lab.index.value) - 1) * 1'000'000}; }

struct story {
    cluster_lab lab;
    wall_time before, started, moved;
    story() {
        before = newest(lab);
        lab.run("web", n1);
        started = newest(lab);
    }
    void move() {
        lab.report("web", cluster::report::halted);
        lab.run("web", n2);
        moved = newest(lab);
    }
    [[nodiscard]] std::expected<cluster::state, wall_time> at(const consensus::durable_state& kept,
                                                              wall_time when) const {
        auto log = raft_of(kept);
        return nodes::state_at(log.log(), lab.state.applied, when);
    }
};

}  // namespace

TEST_CASE("a state of the past is folded from the log") {
    story told;
    told.move();
    consensus::durable_state kept;
    kept.log = told.lab.log;
    kept.commit = told.lab.index;
    CHECK(told.at(kept, told.before)->packages.at("web").phase == package_phase::down);
    CHECK(told.at(kept, told.started)->packages.at("web").owner == n1);
    CHECK(told.at(kept, told.moved)->packages.at("web").owner == n2);
    CHECK(encode(*told.at(kept, {INT64_MAX})) == encode(told.lab.state));
}

// The voter set that ends a tie carries the proof, so it puts the packages of the other node down.
TEST_CASE("a voter set does not count before its time") {
    story told;
    const auto before = encode(told.lab.state);
    const wall_time later{told.started.us + 60'000'000};
    told.lab.apply({term{1, n1}, consensus::voter_set{.version = 2, .voters = {{n2, store_id{102}}}, .when = later}});
    consensus::durable_state kept;
    kept.log = told.lab.log;
    kept.commit = told.lab.index;
    CHECK(encode(*told.at(kept, {later.us - 1})) == before);
    CHECK(encode(*told.at(kept, later)) != before);
}

TEST_CASE("it begins with the snapshot; what is older is refused, with the time from which on it is known") {
    story told;
    consensus::durable_state kept;
    nodes::snapshot_body body{told.lab.state, {}};
    body.history.push_back(
        {told.lab.index, told.started, "policy", "package_running", "info", "", "web", "n1", false, {}});
    kept.snapshot.index = told.lab.index;
    kept.snapshot.data = encode(body);
    kept.before = told.lab.index;
    auto known = told.lab.log.size();
    told.move();
    kept.log.assign(told.lab.log.begin() + static_cast<std::ptrdiff_t>(known), told.lab.log.end());
    kept.commit = told.lab.index;
    CHECK(told.at(kept, told.started)->packages.at("web").owner == n1);
    CHECK(told.at(kept, told.moved)->packages.at("web").owner == n2);
    auto older = told.at(kept, told.before);
    REQUIRE_FALSE(older.has_value());
    CHECK(older.error() == told.started);
}

// An old copy of the store was put back while packages ran.
TEST_CASE("a service that runs and is on no record resets the node; a script that is only validated does not") {
    cluster_lab lab;
    nodes::start_info info;
    info.name = "n1";
    info.boot = {1, 2};
    info.store = store_id{1};
    info.log.log = lab.log;
    bool service = GENERATE(true, false);
    auto label = service ? "service:echo" : "validate:fresh";
    nodes::node one(info, {nodes::at(1), wall_time{1}});
    one.step(nodes::guard_hello{{{request_id{5}, "fresh", label}}}, {nodes::at(2), wall_time{2}});
    CHECK(nodes::outputs<nodes::reset_node>(one).size() == (service ? 1 : 0));
}

TEST_CASE("a machine that goes by another name than in the log says so") {
    cluster_lab lab;
    nodes::start_info info;
    info.boot = {2, 1};
    info.store = store_id{7};
    info.log.log = lab.log;
    info.log.commit = lab.index;
    nodes::local_record record;
    record.joined = nodes::cluster_membership{lab.state.cluster, n1, {{n1, "n1"}}};
    info.local = nodes::stored_form(record);
    for (const auto* name : {"N1", "localhost"}) {
        info.name = name;
        const nodes::node machine(info, {nodes::at(1), wall_time{1}});
        CHECK(machine.waiting_for(nodes::at(2)).find("in the cluster it is n1") != std::string::npos);
    }
}

TEST_CASE("a node does not guess that a voter is off whose datagrams have another key") {
    cluster_lab lab;
    lab.apply({term{1, n1}, consensus::voter_set{.version = 2, .voters = {{n1, store_id{101}}, {n2, store_id{102}}}}});
    nodes::start_info info;
    info.name = "n1";
    info.boot = {2, 1};
    info.store = store_id{101};
    info.log.log = lab.log;
    info.log.commit = lab.index;
    nodes::node machine(info, {nodes::at(1), wall_time{1}});
    auto guesses = [&machine](const char* other_key) {
        machine.step(nodes::links_seen{.other_key = {other_key}}, {nodes::at(2), wall_time{2}});
        const auto text = machine.waiting_for(nodes::at(60'000));
        INFO(text);
        CHECK(text.find("waiting for n2") != std::string::npos);
        return std::pair{text.find("--certify-down") != std::string::npos,
                         text.find("node reset") != std::string::npos};
    };
    CHECK(guesses("n2") == std::pair{false, false});
    CHECK(guesses("n3") == std::pair{true, true});  // it has no vote
}

TEST_CASE("no flood pushes a change of the key, a call of a script or a command out of the history") {
    nodes::kept_history history;
    std::uint64_t index = 0;
    auto add = [&](int count, const char* actor, const char* event, bool posted = false) {
        while (count-- > 0) history.add({log_index{++index}, {}, actor, event}, posted);
    };
    auto count = [](const auto& records, const char* event) {
        return std::count_if(records.begin(), records.end(), [event](const auto& item) { return item.event == event; });
    };
    add(1, "n2", "key_offered");
    add(1, "n2", "scripts_validated");
    add(1, "root@n1", "configuration_applied");
    add(1, "n2", "node_fenced");
    add(5'000, "alice@n1", "package_move_asked");
    for (int round = 0; round < 3; ++round) {
        add(1'500, "n1", "service_restarted", true);
        add(1'500, "root@n1", "resource_set", true);
        add(3'000, "policy", "node_lost");
    }
    const auto snapshot = history.for_snapshot(log_index{index});
    for (const char* event : {"key_offered", "scripts_validated", "configuration_applied", "node_fenced"}) {
        CHECK(count(history.all(), event) == 1);
        CHECK(count(snapshot, event) == 1);
    }
    CHECK(count(history.all(), "package_move_asked") == 200);
    CHECK(history.all().size() <= 4'000);
    CHECK(snapshot.size() == 4 + 200 + 300);
    CHECK(snapshot.back().index == log_index{index});
}

TEST_CASE("posted events that look like a trace can't take its place and then vanish") {
    nodes::kept_history history;
    std::uint64_t index = 0;
    auto add = [&](int count, const char* actor, const char* event) {
        while (count-- > 0) history.add({log_index{++index}, {}, actor, event}, true);
    };
    add(100, "n2", "scripts_validated");
    add(200, "root@n2", "anything");
    add(5'000, "n2", "service_restarted");
    CHECK(std::count_if(history.all().begin(), history.all().end(),
                        [](const auto& item) { return item.event != "service_restarted"; }) == 300);
}
