// Who may come in with an empty store.
#include <catch2/catch.hpp>
#include <optional>

#include "lone_node.hpp"
#include "node/peers/wire.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

// n1 has founded the cluster alone and leads it. n2 is a name in the configuration.
struct founded {
    founded() {
        tell(guard_hello{});
        tell(admin_call{1, "test", duration{30'000'000},
                        form_cluster{"cluster_name c\nfencing none\nnode_name n1\nnetwork_interface eth0\nheartbeat_ip "
                                     "10.0.0.1/24\nnode_name n2\nnetwork_interface eth0\nheartbeat_ip 10.0.0.2/24\n",
                                     {"n2"}}});
        pass(3'000);
        REQUIRE(first.log().leads());
    }
    void tell(const input& item) {
        first.step(item, {at(now), wall_time{now * 1'000}});
        collect();
    }
    void collect() {
        for (auto& item : first.take_outputs()) {
            if (std::holds_alternative<store>(item)) ++stores;
            auto* out = std::get_if<send>(&item);
            auto opened = out == nullptr ? std::nullopt : open_datagram(out->data);
            if (opened && std::holds_alternative<join_offer>(opened->message.body))
                offer = std::get<join_offer>(opened->message.body);
        }
    }
    void pass(std::int64_t milliseconds) {
        for (auto end = now + milliseconds; now < end; now += 50) {
            if (told < stores) tell(stored{told = stores});
            tell(tick{});
        }
    }
    void hears(const envelope& item) {
        auto data = encode(item);
        if (std::holds_alternative<beat>(item.body) || std::holds_alternative<form_hello>(item.body))
            append_send_time(data, at(now));
        tell(datagram{"eth0", data, "n2"});
    }
    // An empty store, on a machine of its own.
    std::string answer_to(std::uint64_t machine) {
        offer.reset();
        hears({{}, {}, {1, 1}, 0, form_hello{"n2", store_id{machine}, machine, own_feature_level}});
        REQUIRE(offer);
        return offer->refusal;
    }
    void beat_of(std::uint64_t machine, boot_id boot) {
        beat item;
        item.life = own_life{store_id{machine}, machine, duration{0}, own_feature_level};
        hears({first.state().cluster, first.state().find_node("n2"), boot, 0, item});
    }

    std::int64_t now = 1;
    std::uint64_t stores = 0;
    std::uint64_t told = 0;
    std::optional<join_offer> offer;
    mainstay::node::node first = lone("n1");
};

}  // namespace

TEST_CASE("a machine under the name of one that is heard is another machine") {
    founded lab;
    CHECK(lab.answer_to(100).empty());
    boot_id life{lab.offer->machine, 1};
    for (int i = 0; i < 20; ++i, lab.pass(100)) lab.beat_of(100, life);
    REQUIRE(lab.first.state().nodes.at(lab.first.state().find_node("n2")).boot == life);
    CHECK(lab.answer_to(200).find("another machine is in the cluster under the name n2") == 0);
    // A machine that has booted was silent for a while.
    lab.pass(1'500);
    CHECK(lab.answer_to(200).empty());
}
