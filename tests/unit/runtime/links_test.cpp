// The heartbeat thread and somebody on the wire who copies datagrams or holds them back.
#include <catch2/catch.hpp>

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
