// The heartbeat thread and somebody on the wire who copies datagrams or holds them back.
#include <catch2/catch.hpp>

#include <atomic>
#include <future>

#include "runtime/admin/link_hints.hpp"
#include "runtime/link_share.hpp"
#include "support/link_peer.hpp"

using namespace mainstay;

TEST_CASE("copies of a ping are not answered") {
    test::link_peer peer(PLUGIN_DIR);
    auto ping = peer.sealed(runtime::frame_kind::ping, "");
    for (int i = 0; i < 20; ++i) peer.send(ping);
    CHECK(peer.pongs() == 1);
    peer.send(ping);
    CHECK(peer.pongs() == 0);
}

TEST_CASE("data that comes late reaches the core once, and a late ping never does") {
    test::link_peer peer(PLUGIN_DIR);
    auto ping = peer.sealed(runtime::frame_kind::ping, "ping");
    auto data = peer.sealed(runtime::frame_kind::data, "late");
    peer.pongs();
    for (const auto& late : {ping, data, data}) peer.send(late);
    CHECK(peer.delivered() == std::vector<bytes>{"late"});
}

TEST_CASE("a copy of a beat does not keep a link alive") {
    test::link_peer peer(PLUGIN_DIR);
    auto beat = peer.sealed(runtime::frame_kind::beat, "beat");
    peer.send(beat);
    peer.pongs();
    const auto silent_since = runtime::boot_now();
    // Once the status knows of this, it knows of the copies too.
    const bytes unreadable_greeting(200, '\2');
    runtime::peer_status n2;
    while (n2.unreadable < silent_since && runtime::boot_now() < silent_since + std::chrono::seconds(60)) {
        for (const auto& datagram : {beat, unreadable_greeting}) peer.send(datagram);
        ::poll(nullptr, 0, 20);  // pace: the status has no event
        for (const auto& link : peer.status())
            for (const auto& each : link.peers) n2 = each;
    }
    REQUIRE(n2.unreadable >= silent_since);
    CHECK(n2.heard <= silent_since);
}

TEST_CASE("the hints name the node with another key, and the port of a node that was never heard") {
    const time_point now{std::chrono::seconds(100)};
    const runtime::link_status link{
        .name = "eth0", .peers = {{"n2", time_point::min(), now}, {"n3"}, {"n4", now, now}}, .udp_port = "405"};
    auto hints = runtime::link_hints({link}, {"n2", "n3", "n4"}, "", now);
    REQUIRE(hints.size() == 2);
    CHECK(hints[0].starts_with("datagrams come from n2 that the key of this node does not fit"));
    CHECK_THAT(hints[1], Catch::StartsWith("nothing has come from n3") && Catch::Contains("(UDP 405) open"));
    const runtime::link_status both{.peers = {{"n2", time_point::min(), now}, {"n3", time_point::min(), now}}};
    hints = runtime::link_hints({both}, {"n2", "n3"}, "", now);
    REQUIRE(hints.size() == 1);
    CHECK(hints[0].starts_with("datagrams come from n2, n3 that"));
}

TEST_CASE("a heartbeat thread that hangs is a fault of this node, until it goes on") {
    std::atomic<bool> cut_off = false;
    std::promise<void> go_on;
    runtime::link_handlers tell;
    tell.keys = [until = go_on.get_future().share()](const auto&) { until.wait(); };
    tell.seen = [&](const node::links_seen& seen) { cut_off = !seen.links.empty(); };
    runtime::links links("n1", {}, PLUGIN_DIR, std::move(tell));
    auto comes_to = [&](bool wanted) {
        const auto end = runtime::boot_now() + std::chrono::seconds(60);
        while (cut_off != wanted && runtime::boot_now() < end) {
            links.publish({.data = bytes(64, 'x'), .period = duration{125'000}, .stale_after = duration{500'000}});
            ::poll(nullptr, 0, 20);  // the pace of the core's turns
        }
        return cut_off == wanted;
    };
    links.spread_key({}, {});
    CHECK(comes_to(true));
    go_on.set_value();
    CHECK(comes_to(false));
}

TEST_CASE("a flood on all links leaves time for the rest of the daemon, and an only link never rests") {
    using namespace std::chrono_literals;
    std::vector<std::pair<runtime::link_share, time_point>> links(GENERATE(1U, 2U, 4U));
    duration idle{};
    for (time_point now{}; now < time_point{1s}; now += 1ms) {
        auto next = std::min_element(links.begin(), links.end(), [](auto& a, auto& b) { return a.second < b.second; });
        if (next->second > now) idle += 1ms;
        if (next->second <= now) next->second = next->first.spend(now, now + 1ms, links.size());
    }
    CHECK((links.size() == 1 ? idle == 0ms : idle >= 900ms / static_cast<int>(links.size() + 1)));
}

TEST_CASE("a node has another key if nothing readable has come from it lately") {
    using namespace std::chrono_literals;
    const time_point now{100s};
    const auto none = time_point::min();
    const runtime::link_status one{.peers = {{"n2", none, now}, {"n3", none, now}, {"n4", none, now - 11s}}};
    const runtime::link_status two{.peers = {{"n2", now - 11s, none}, {"n3", now - 1s, none}, {"n5", none, none}}};
    CHECK(runtime::nodes_with_other_key({one, two}, now) == std::set<std::string>{"n2"});
}
