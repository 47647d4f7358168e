// The datagrams that wait for the loop.
#include "runtime/datagram_inbox.hpp"

#include <catch2/catch.hpp>

TEST_CASE("the loop is told once, takes all that waits, and looks at the packages after the last datagram") {
    mainstay::runtime::datagram_inbox inbox;
    CHECK(inbox.put({{"eth0", "a"}, {"eth0", "b"}}));
    CHECK_FALSE(inbox.put({{"eth1", "c"}}));
    std::string seen;
    for (const auto& item : inbox.take()) seen += item.data + (item.more_follow ? "+" : ".");
    CHECK(seen == "a+b+c.");
    CHECK(inbox.put({{"eth0", "d"}}));
}
