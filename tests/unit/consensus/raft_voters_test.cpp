// R2: changes of the voter set. Nothing ever uses the newest set alone.
#include <catch2/catch.hpp>

#include "network.hpp"

using namespace mainstay;
using namespace mainstay::consensus;

TEST_CASE("a pending voter set: commit needs a majority of each active set") {
    struct row {
        const char* what;
        std::vector<std::uint32_t> lost;
        bool commits;
    };
    for (const auto& item :
         {row{"all there", {}, true}, row{"one of the old", {2}, true}, row{"one of the new", {4}, true},
          row{"one of each", {3, 5}, true}, row{"both others of the new", {4, 5}, false},
          row{"both others of the old", {2, 3}, false}}) {
        CAPTURE(item.what);
        network net({1, 2, 3}, {1, 2, 3, 4, 5});
        net.elect();
        net.run(50 * ms);
        for (auto id : item.lost) net.isolate(id);
        auto set = net.propose(1, set_of(2, {1, 4, 5}));
        REQUIRE(set);
        auto after = net.propose(1, "behind it");
        net.run(90 * ms);
        CHECK((net.at(1).commit() >= *after) == item.commits);
        CHECK((net.at(1).commit() >= *set) == item.commits);
        CHECK(net.at(1).active().size() == (item.commits ? 1 : 2));
        CHECK(net.at(1).active().back().set.version == 2);
    }
}

TEST_CASE("a pending voter set: votes and check-quorum need a majority of each as well") {
    network net({1, 2, 3}, {1, 2, 3, 4, 5});
    net.elect();
    net.run(50 * ms);
    net.isolate(4);
    net.isolate(5);
    REQUIRE(net.propose(1, set_of(2, {1, 4, 5})));
    net.run(1'000 * ms);
    // Without the new set's majority nobody who has it in the log can lead on.
    CHECK_FALSE(net.at(1).leads());
    CHECK(net.leader() == 0);
    net.heal();
    net.isolate(5);
    REQUIRE(net.run_until([&] { return net.leader() != 0; }));
}

TEST_CASE("a voter set that is truncated takes its set with it") {
    network net({1, 2, 3});
    net.elect();
    net.run(50 * ms);
    net.isolate(1);
    REQUIRE(net.propose(1, set_of(2, {1})));
    CHECK(net.at(1).active().size() == 2);
    net.run(500 * ms);
    CHECK(net.at(1).commit().value < net.at(1).last_index().value);  // its own majority of the new set is not enough
    net.propose(net.leader(), "other");
    net.heal();
    REQUIRE(net.run_until([&] { return net.at(1).commit() == net.at(net.leader()).last_index(); }));
    CHECK(net.at(1).active().size() == 1);
    CHECK(net.at(1).active().front().set.version == 1);
}

TEST_CASE("a voter set is proposed only on a settled base") {
    network net({1, 2, 3});
    REQUIRE(net.run_until([&] { return net.leader() == 1; }));
    CHECK_FALSE(net.propose(1, set_of(2, {1, 2})));  // no entry of its own term committed
    net.propose(1, "took over");
    REQUIRE(net.run_until([&] { return net.at(1).may_decide(); }));
    net.isolate(2);
    net.isolate(3);
    REQUIRE(net.propose(1, set_of(2, {1, 2})));
    CHECK_FALSE(net.propose(1, set_of(3, {1, 2, 3})));  // another is pending
    CHECK(net.propose(1, "anything else may"));
    net.heal();
    REQUIRE(net.run_until([&] { return net.at(1).active().size() == 1; }));
    CHECK(net.propose(1, set_of(3, {1, 2, 3})));
}

TEST_CASE("a voter set's mark is durable before the set is acted on") {
    network net({1, 2, 3}, {1, 2, 3, 4});
    net.elect();
    net.run(50 * ms);
    SECTION("on the leader") {
        auto set = net.propose(1, set_of(2, {1, 2, 4}));
        REQUIRE(set);
        net.of(1).hold_disk = true;  // its entry is stored already, the mark will not be
        net.run(30 * ms);
        CHECK(net.at(1).commit() < *set);
        CHECK(net.at(1).active().size() == 2);
        for (const auto& item : net.sent)
            if (const auto* append = std::get_if<append_request>(&item.body)) CHECK(append->commit < *set);
        net.release_disk(1);
        REQUIRE(net.run_until([&] { return net.at(1).commit() >= *set; }, 30 * ms));
        CHECK(net.of(1).disk.commit >= *set);
        CHECK(net.at(1).active().size() == 1);
    }
    SECTION("on a follower") {
        net.cut(1, 2);
        auto set = net.propose(1, set_of(2, {1, 2, 4}));
        REQUIRE(net.run_until([&] { return net.at(1).commit() >= *set; }, 60 * ms));
        net.heal();
        REQUIRE(net.run_until([&] { return net.at(2).last_index() >= *set && net.of(2).unsynced.empty(); }, 60 * ms));
        bool waited = false;
        net.run_until(
            [&] {
                waited = waited || net.at(2).active().size() == 2;
                CHECK((net.at(2).active().size() == 2 || net.of(2).disk.commit >= *set));
                return net.at(2).commit() >= *set;
            },
            60 * ms);
        CHECK(net.of(2).disk.commit >= *set);
    }
}

TEST_CASE("a member that the committed set no longer names neither counts nor stands") {
    network net({1, 2, 3});
    net.elect();
    net.run(50 * ms);
    auto set = net.propose(1, set_of(2, {1, 2}));
    REQUIRE(net.run_until([&] { return net.at(1).commit() >= *set && net.at(3).commit() >= *set; }));
    CHECK_FALSE(net.at(3).is_voter(node_id{3}));
    net.isolate(2);
    auto index = net.propose(1, "x");
    net.run(60 * ms);
    CHECK(net.at(1).commit() < *index);  // 1 and 3 are not two of {1, 2}
    net.run(500 * ms);
    CHECK(net.at(3).current_role() == role::follower);
    CHECK(net.leader() == 0);
}

TEST_CASE("R3: who left all voter sets holds what is committed against a candidate, not its own tail") {
    // Node 2 led when the set without it was committed, and has an entry that nobody else ever got.
    term before{1, node_id{1}};
    term own{2, node_id{2}};
    auto entries = founding({1, 2});
    entries.push_back({before, set_of(2, {1})});
    entries.push_back({own, payload{"committed"}});
    entries.push_back({own, payload{"only here"}});
    struct row {
        const char* what;
        log_index commit;
        log_index last;
        bool granted;
    };
    for (const auto& item : {row{"what is committed", log_index{4}, log_index{4}, true},
                             row{"less than what is committed", log_index{4}, log_index{3}, false},
                             row{"still in the set it knows", log_index{2}, log_index{4}, false},
                             row{"still in the set it knows, all of it", log_index{2}, log_index{5}, true}}) {
        CAPTURE(item.what);
        for (bool pre : {true, false}) {
            raft left(voter_of(2), durable(own, item.commit, entries), test_timing, 1, time_point{});
            left.receive(node_id{1},
                         vote_request{term{3, node_id{1}}, pre, item.last, item.last.value > 3 ? own : before,
                                      time_point{}, false},
                         time_point{ms});
            left.stored(left.take_writes().size(), time_point{ms});
            auto said = answers<vote_answer>(left);
            REQUIRE(said.size() == 1);
            CHECK(said[0].granted == item.granted);
        }
    }
}

TEST_CASE("R2: any node's beat tells that a voter set is committed, if the entry is of the beat's term") {
    // Node 2 has handed the vote of node 3 on to node 1. Node 3 has left, and node 2 leads no more.
    const term led{2, node_id{2}};
    auto entries = founding({2, 3});
    entries.push_back({led, set_of(2, {1, 2})});
    struct row {
        const char* what;
        beat_view beat;
        bool wins;
    };
    const auto store = voter_of(2).store;
    for (const auto& item :
         {row{"committed", {led, false, log_index{3}, {}, store}, true},
          row{"not committed", {led, false, log_index{2}, {}, store}, false},
          row{"a later leader may have replaced it", {{3, node_id{3}}, false, log_index{3}, {}, store}, false},
          row{"another history", {led, false, log_index{3}, {}, store, true}, false}}) {
        CAPTURE(item.what);
        raft fresh(voter_of(1), durable(led, log_index{2}, entries), test_timing, 1, time_point{});
        const time_point now{1'000 * ms};
        fresh.tick(now);
        fresh.receive(node_id{2}, vote_answer{{3, node_id{1}}, led, true, true, now, store, true}, now);
        REQUIRE(fresh.current_role() == role::pre_candidate);
        fresh.beat_heard(node_id{2}, item.beat, now);
        fresh.stored(fresh.take_writes().size(), now);
        CHECK((fresh.active().size() == 1) == item.wins);
        CHECK((fresh.current_role() == role::candidate) == item.wins);
        if (item.wins) CHECK(fresh.ties_wanted().empty());
    }
}

TEST_CASE("R2: a beat tells no commit that was learned in a term which is not durable yet") {
    const term former{1, node_id{1}};
    const term next{2, node_id{2}};
    raft third(voter_of(3), durable(former, log_index{2}, founding({1, 2, 3})), test_timing, 1, time_point{});
    append_request request;
    request.term = next;
    request.previous_index = log_index{2};
    request.entries = {{next, payload{"replaces what node 1 has"}}};
    request.commit = log_index{3};
    third.receive(node_id{2}, request, time_point{ms});
    CHECK(third.commit() == log_index{3});
    CHECK(third.stable_term() == former);
    CHECK(third.told_commit() == log_index{2});
    third.stored(third.take_writes().size(), time_point{ms});
    CHECK(third.stable_term() == next);
    CHECK(third.told_commit() == log_index{3});
}

TEST_CASE("R2: a candidate that learns from a beat that it has no vote any more gives up") {
    const term led{2, node_id{2}};
    auto entries = founding({1, 3, 4});
    entries.push_back({led, set_of(2, {2})});
    raft removed(voter_of(1), durable(led, log_index{2}, entries), test_timing, 1, time_point{});
    const time_point now{1'000 * ms};
    removed.tick(now);
    removed.receive(node_id{2}, vote_answer{{3, node_id{1}}, led, true, true, now, voter_of(2).store, true}, now);
    removed.beat_heard(node_id{2}, {led, false, log_index{3}, {}, voter_of(2).store}, now);
    removed.stored(removed.take_writes().size(), now);
    CHECK(removed.current_role() == role::follower);
}
