#include <arpa/inet.h>
#include <poll.h>

#include <array>
#include <catch2/catch.hpp>
#include <chrono>

#include "child.hpp"
#include "guard/reserved_port.hpp"
#include "net_namespace.hpp"
#include "runtime/plugin/heartbeat_link.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;
using plugin::heartbeat_link;
using test::now;

namespace {

result<heartbeat_link> make(const std::string& own, const std::string& a, const std::string& b,
                            plugin::field_map params = {}) {
    auto code = plugin::load(PLUGIN_DIR "/heartbeat-udp.so");
    REQUIRE(code.has_value());
    return heartbeat_link::create(
        *code, {{}, "ring0", own, std::move(params), {{"a", {{"address", a}}}, {"b", {{"address", b}}}}}, {});
}

std::string await(heartbeat_link& link) {
    std::array<char, 2048> buffer{};
    std::string got;
    (void)test::eventually([&] {
        link.tick(now());
        got = link.receive(now(), buffer);
        return !got.empty();
    });
    return got;
}

}  // namespace

TEST_CASE("heartbeat-udp: datagrams cross, for both IP versions") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    one.shell("ip addr add 10.99.0.1/24 dev ring0; ip addr add fd00:99::1/64 dev ring0 nodad");
    two.shell("ip addr add 10.99.0.2/24 dev ring0; ip addr add fd00:99::2/64 dev ring0 nodad");
    using pair = std::pair<std::string, std::string>;
    for (const auto& [a, b] : {pair{"10.99.0.1", "10.99.0.2"}, pair{"fd00:99::1", "fd00:99::2"}}) {
        auto left = make("a", a, b, {{"interface", "ring0"}});
        auto right = make("b", a, b);
        one.run([&] { REQUIRE(left->open(now()).has_value()); });
        two.run([&] { REQUIRE(right->open(now()).has_value()); });
        one.run([&] {
            CHECK(left->send(now(), heartbeat_link::all_peers, heartbeat_link::send_kind::beat, "hello"));
            CHECK(left->send(now(), 1, heartbeat_link::send_kind::log, "entry"));
            CHECK_FALSE(left->send(now(), 1, heartbeat_link::send_kind::log, std::string(1401, 'x')));
            CHECK_FALSE(left->send(now(), 5, heartbeat_link::send_kind::beat, "x"));
        });
        two.run([&] {
            CHECK(await(*right) == "hello");
            CHECK(await(*right) == "entry");
        });
        one.run([&] {
            left->tick(now());
            CHECK_FALSE(left->link_state().local_fault);
            CHECK(left->link_state().counters.at("sent") == "2");
        });
    }
}

TEST_CASE("heartbeat-udp: knows local faults and mends itself") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    auto link = make("a", "10.99.0.1", "10.99.0.2");
    one.run([&] {
        auto fault = [&](const std::string& text) {
            return test::eventually([&] {
                link->tick(now());
                (void)link->send(now(), 1, heartbeat_link::send_kind::beat, "x");
                return link->link_state().text.find(text) != std::string::npos;
            });
        };
        auto healthy = [&] {
            return test::eventually([&] {
                link->tick(now());
                (void)link->send(now(), 1, heartbeat_link::send_kind::beat, "x");
                return !link->link_state().local_fault;
            });
        };
        CHECK_FALSE(link->open(now()).has_value());
        CHECK(link->fd() == -1);
        CHECK_THAT(link->link_state().text, Contains("does not have its heartbeat address 10.99.0.1"));
        test::shell("ip addr add 10.99.0.1/24 dev ring0");
        CHECK(healthy());
        test::shell("ip link set ring0 down");
        link->tick(now());  // the very next one knows, before silence could be taken for a peer's death
        CHECK(link->link_state().text == "interface ring0 is set down");
        test::shell("ip link set ring0 up");
        CHECK(healthy());
        test::shell("ip neigh replace 10.99.0.2 lladdr 02:00:00:00:00:02 dev ring0 nud reachable");
        two.shell("ip link set ring0 down");
        CHECK(fault("interface ring0 has no carrier"));
        // The peer is not forgotten, so the first beat after the carrier is back needs no answer to ARP.
        test::shell(
            "test ! -w /proc/sys/net/ipv4/conf/ring0/arp_evict_nocarrier || ip neigh | grep -q 02:00:00:00:00:02");
        two.shell("ip link set ring0 up");
        CHECK(healthy());
        test::shell("ip link set ring0 mode dormant; ip link set ring0 state dormant");
        link->tick(now());
        CHECK_FALSE(link->link_state().local_fault);
        test::shell("ip link set ring0 mode default; ip link set ring0 state up");
        test::shell("ip addr del 10.99.0.1/24 dev ring0");
        CHECK(fault("does not have its heartbeat address"));
        test::shell("ip addr add 10.99.0.1/24 dev ring0");
        CHECK(healthy());
    });
}

// systemd-networkd and NetworkManager remove the addresses of an interface that has lost its carrier.
TEST_CASE("heartbeat-udp: on a direct cable, an address that goes with the carrier is no local fault") {
    using pair = std::pair<std::string, std::string>;
    const auto [own, peer] = GENERATE(pair{"10.99.0.1", "10.99.0.2"}, pair{"fd00:99::1", "fd00:99::2"});
    const auto address = own + (own.contains(':') ? "/64 dev ring0 nodad" : "/24 dev ring0");
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    one.shell("ip addr add " + address);
    auto link = make("a", own, peer, {{"direct_cable", "yes"}});
    one.run([&] {
        bool was_faulty = false;
        auto is_faulty = [&] {
            (void)link->send(now(), 1, heartbeat_link::send_kind::beat, "x");
            was_faulty = was_faulty || link->link_state().local_fault;
            link->tick(now());
            return link->link_state().local_fault;
        };
        auto count = [&](const char* name) { return std::stoi(link->link_state().counters.at(name)); };
        auto beat_for_two_looks = [&] {
            const auto end = now() + std::chrono::milliseconds{1200};
            return test::eventually([&] {
                was_faulty = is_faulty() || was_faulty;
                return now() > end;
            });
        };
        REQUIRE(link->open(now()).has_value());
        REQUIRE(beat_for_two_looks());
        two.shell("ip link set ring0 down");
        REQUIRE(test::eventually([] { return test::shell("ip link show ring0").contains("NO-CARRIER"); }));
        test::shell("ip addr flush dev ring0");
        was_faulty = false;
        REQUIRE(beat_for_two_looks());
        CHECK(count("send_errors") > 0);
        CHECK_FALSE(was_faulty);  // even a short fault would make the node wait long before it fences

        two.shell("ip link set ring0 up");
        CHECK(test::eventually(is_faulty));  // the carrier is back, and the address is not
        test::shell("ip addr add " + address);
        const auto sent = count("sent");
        CHECK(test::eventually([&] { return !is_faulty() && count("sent") > sent; }));
        test::shell("ip link set ring0 down; ip addr flush dev ring0");
        REQUIRE(beat_for_two_looks());
        CHECK(is_faulty());
    });
}

TEST_CASE("heartbeat-udp: its interface answers no ARP for the address of another link in the same VLAN") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    test::join(one, two, "ring1");
    one.shell("ip addr add 10.99.0.1/24 dev ring0; ip addr add 10.99.1.1/24 dev ring1");
    one.shell("cd /proc/sys/net/ipv4/conf; for each in all ring0; do echo 0 > $each/rp_filter; done");
    two.shell("ip addr add 10.99.0.2/24 dev ring0; ip addr add 10.99.1.2/24 dev ring1");
    auto is_answered = [&two](const std::string& network) {
        const auto ask = "arping -c 1 -w 1 -I ring0 -s " + network + ".2 " + network + ".1 || true";
        return two.shell(ask).find("Unicast reply") != std::string::npos;
    };
    REQUIRE(test::eventually([&] { return is_answered("10.99.1"); }));
    auto link = make("a", "10.99.0.1", "10.99.0.2");
    CHECK(test::eventually([&] {
        one.run([&] { link->tick(now()); });
        return !is_answered("10.99.1");
    }));
    CHECK(test::eventually([&] { return is_answered("10.99.0"); }));
}

TEST_CASE("heartbeat-udp: an interface that shares its subnet with another one keeps answering ARP") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    test::join(one, two, "ring1");
    const std::string share = GENERATE("ip addr add 10.99.0.3/24 dev ring1", "ip route add 10.99.0.9/32 dev ring1");
    one.shell(share + "; ip addr add 10.99.0.1/24 dev ring0");
    auto link = make("a", "10.99.0.1", "10.99.0.2", {{"interface", "ring0"}});
    auto setting = [&](const std::string& name) {
        one.run([&] { link->tick(now()); });
        return one.shell("cat /proc/sys/net/ipv4/conf/ring0/" + name + " || echo 0").substr(0, 1);
    };
    // The second change of this setting shows that a whole look has ended.
    for (int look = 0; look < 2; ++look) {
        one.shell("echo 1 > /proc/sys/net/ipv4/conf/ring0/arp_evict_nocarrier || true");
        REQUIRE(test::eventually([&] { return setting("arp_evict_nocarrier") == "0"; }));
    }
    CHECK(setting("arp_filter") == "0");
}

TEST_CASE("heartbeat-udp: the kernel lets in the peers, and of others a few") {
    const test::net_namespace one;
    bool old = GENERATE(true, false);
    auto link = old ? make("a", "127.0.0.1", "127.0.0.2") : make("a", "fd00::1", "fd00::2");
    one.run([&] {
        if (!old)
            test::shell(
                "ip -6 addr add fd00::1/64 dev lo nodad; ip -6 addr add fd00::2/64 dev lo nodad; "
                "ip -6 addr add fd00::9/64 dev lo nodad");
        REQUIRE(link->open(now()).has_value());
        // A datagram of 8 bytes for each word.
        auto say = [&](const std::string& words, const std::string& from, const char* port = ":405") {
            test::shell(
                "printf " + words + " | socat -u -b8 - " +
                (old ? "UDP:127.0.0.1:405,bind=127.0.0." + from : "UDP6:[fd00::1]:405,bind=[fd00::" + from + "]") +
                port);
        };
        constexpr int said = 256;
        std::string garbage;
        for (int i = 0; i < said; ++i) garbage += "garbage.";
        say(garbage, "9");
        say("its_user", "2", ":1024");
        say("the_beat", "2");
        int strangers = 0;
        CHECK(test::eventually([&] {
            std::array<char, 64> buffer{};
            auto text = std::string(link->receive(now(), buffer));
            CHECK(text != "its_user");
            bool stranger = text == "garbage.";
            strangers += stranger ? 1 : 0;
            if (stranger) CHECK(link->sender() == plugin::heartbeat_link::all_peers);
            return text == "the_beat";
        }));
        // One of eight, as the dice fall.
        CHECK(strangers > 0);
        CHECK(strangers < said / 3);
    });
}

TEST_CASE("heartbeat-udp: empty datagrams stand in nobody's way") {
    const test::net_namespace one;
    auto link = make("a", "127.0.0.1", "127.0.0.2");
    one.run([&] {
        REQUIRE(link->open(now()).has_value());
        test::shell(
            "perl -MIO::Socket -e '$s = IO::Socket::INET->new(Proto => q(udp), LocalPort => 406, PeerAddr => "
            "q(127.0.0.1:405));"
            "$s->send(q()) for 1..100; $s->send(q(beat))'");
        pollfd ready{link->fd(), POLLIN, 0};
        REQUIRE(::poll(&ready, 1, 30'000) == 1);
        std::array<char, 64> buffer{};
        CHECK(link->receive(now(), buffer) == "beat");
    });
}

TEST_CASE("heartbeat-udp: addresses that can't work are refused") {
    CHECK_THAT(make("a", "10.0.0.1", "ring0").error().message, Contains("node b: address 'ring0' is neither"));
    CHECK_THAT(make("a", "10.0.0.1", "fd00::1").error().message, Contains("one link has one version"));
    CHECK_THAT(make("c", "10.0.0.1", "10.0.0.2").error().message, Contains("does not serve the node c"));
}

TEST_CASE("heartbeat-udp: what waits for a machine that is off holds up nothing for the others") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    one.shell("ip addr add 10.99.0.1/24 dev ring0; ip addr add fd00:99::1/64 dev ring0 nodad");
    two.shell("ip addr add 10.99.0.2/24 dev ring0; ip addr add fd00:99::2/64 dev ring0 nodad");
    const std::string net = GENERATE("10.99.0.", "fd00:99::");
    std::vector<guard::unique_fd> reserved;
    if (GENERATE(false, true)) one.run([&] { reserved = guard::reserve_port(405); });
    plugin::instance_config four{{}, "ring0", "1", {{"interface", "ring0"}}, {}};
    for (const char* node : {"1", "2", "3", "4"}) four.nodes.push_back({node, {{"address", net + node}}});
    auto left = heartbeat_link::create(*plugin::load(PLUGIN_DIR "/heartbeat-udp.so"), four, {});
    auto right = make("b", net + "1", net + "2");
    two.run([&] { REQUIRE(right->open(now()).has_value()); });
    one.run([&] {
        REQUIRE(left->open(now()).has_value());
        for (std::uint32_t i = 0; i < 1000; ++i)
            (void)left->send(now(), 2 + i % 2, heartbeat_link::send_kind::log, std::string(1400, 'x'));
        REQUIRE(left->send(now(), 1, heartbeat_link::send_kind::beat, "hello"));
    });
    two.run([&] {
        CHECK(await(*right) == "hello");
        CHECK(right->send(now(), 0, heartbeat_link::send_kind::beat, "back"));
    });
    one.run([&] { CHECK(await(*left) == "back"); });
}

namespace {

// Tells 10.99.0.1 that a datagram from its port 405 to that same address and port was refused.
void forge_port_unreachable() {
    std::array<std::uint8_t, 36> message{3,  3,  0, 0,  0,  0,  0, 0,                 // ICMP
                                         69, 0,  0, 28, 0,  0,  0, 0, 64, 17,  0, 0,  // the quoted IP header
                                         10, 99, 0, 1,  10, 99, 0, 1, 1,  149, 1, 149,
                                         0,  8,  0, 0};  // the quoted UDP header
    unsigned sum = 0;
    for (std::size_t i = 0; i < message.size(); i += 2) sum += message.at(i) * 256U + message.at(i + 1);
    sum = ~((sum & 0xffffU) + (sum >> 16U));
    message[2] = static_cast<std::uint8_t>(sum >> 8U);
    message[3] = static_cast<std::uint8_t>(sum);
    const guard::unique_fd raw(::socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP));
    const sockaddr_in to{AF_INET, 0, {::inet_addr("10.99.0.1")}, {}};
    REQUIRE(::sendto(raw.get(), message.data(), message.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof to) >
            0);
}

}  // namespace

TEST_CASE("heartbeat-udp: a forged ICMP message is no fault of this node") {
    const test::net_namespace one;
    const test::net_namespace two;
    test::join(one, two, "ring0");
    one.shell("ip addr add 10.99.0.1/24 dev ring0");
    two.shell("ip addr add 10.99.0.3/24 dev ring0");
    auto left = make("a", "10.99.0.1", "10.99.0.2");
    one.run([&] {
        REQUIRE(left->open(now()).has_value());
        // The peer is off, so it gets a socket of its own.
        for (int i = 0; i < 1000; ++i)
            (void)left->send(now(), 1, heartbeat_link::send_kind::log, std::string(1400, 'x'));
    });
    for (int i = 0; i < 20; ++i) {
        two.run(forge_port_unreachable);
        one.run([&] {
            (void)left->send(now(), 1, heartbeat_link::send_kind::beat, "hello");
            CHECK(left->link_state().text.empty());
        });
    }
    two.shell("ip addr add 10.99.0.2/24 dev ring0");
    auto right = make("b", "10.99.0.1", "10.99.0.2");
    two.run([&] { REQUIRE(right->open(now()).has_value()); });
    std::array<char, 2048> buffer{};
    CHECK(test::eventually([&] {
        two.run(forge_port_unreachable);
        one.run([&] { (void)left->send(now(), 1, heartbeat_link::send_kind::beat, "through"); });
        auto got = right->receive(now(), buffer);
        while (!got.empty() && got != "through") got = right->receive(now(), buffer);
        return !got.empty();
    }));
}
