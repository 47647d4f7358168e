// A large message over a link with a rate and a queue, on virtual time.
#include "node/peers/shipments.hpp"

#include <catch2/catch.hpp>

#include "node/peers/fragment.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

struct shaped_link {
    std::int64_t bits_per_second = 0;
    duration queue{0};  // a datagram that would wait longer is dropped
    std::size_t largest = 1500;
    unsigned loses_every = 0;
    duration latency{0};
};

struct crossing {
    bytes arrived;
    duration took{0};
    duration longest_wait{0};
};

bytes parcel_of(std::size_t size) {
    bytes text;
    for (std::size_t i = 0; i < size; ++i) text.push_back(static_cast<char>(i * 7 + i / 251));
    return text;
}

crossing cross(const bytes& message, const shaped_link& link) {
    constexpr duration pace{125'000};
    constexpr node_id sender{1};
    constexpr node_id receiver{2};
    shipments out;
    reassembly in;
    out.add(receiver, {}, message);
    std::deque<std::pair<time_point, wire_body>> under_way;
    crossing seen;
    unsigned sent = 0;
    for (time_point now, free; now < time_point{duration{60'000'000}}; now += duration{1000}) {
        for (auto& body : out.take_due(receiver, now, pace, time_point::min())) {
            auto size = encode(body).size();
            free = std::max(free, now);
            bool lost = link.loses_every != 0 && ++sent % link.loses_every == 0;
            if (lost || size > link.largest || free - now > link.queue) continue;
            free += duration{static_cast<std::int64_t>(size) * 8'000'000 / link.bits_per_second};
            seen.longest_wait = std::max(seen.longest_wait, free - now);
            under_way.emplace_back(free + link.latency, std::move(body));
        }
        for (; !under_way.empty() && under_way.front().first <= now; under_way.pop_front()) {
            const auto& body = under_way.front().second;
            if (const auto* asked = std::get_if<pieces_question>(&body)) {
                out.answered(receiver, in.answer(sender, {}, *asked), now, pace);
            } else if (auto whole = in.add(sender, {}, std::get<fragment>(body))) {
                seen.arrived = *whole;
                seen.took = now.time_since_epoch();
            }
        }
    }
    CHECK(out.receivers().empty() == !seen.arrived.empty());
    return seen;
}

}  // namespace

TEST_CASE("a large message fills no deep queue, so that beats are not late behind it") {
    auto message = parcel_of(1'000'000);
    auto seen = cross(message, {1'000'000, duration{60'000'000}});
    CHECK(seen.arrived == message);
    CHECK(seen.longest_wait < duration{380'000});
    CHECK(seen.took < duration{10'000'000});  // the link alone needs 8 s
}

TEST_CASE("a large message passes a short queue, losses, a thin tunnel, and a long way") {
    auto message = parcel_of(250'000);
    auto link = GENERATE(shaped_link{10'000'000, duration{5'000}}, shaped_link{100'000'000, duration{50'000}, 1500, 7},
                         shaped_link{10'000'000, duration{50'000}, 450},
                         shaped_link{1'000'000'000, duration{50'000}, 1500, 0, duration{150'000}});
    auto seen = cross(message, link);
    CAPTURE(link.bits_per_second, link.largest, seen.took.count());
    CHECK(seen.arrived == message);
    CHECK(seen.took < duration{link.latency.count() > 0 ? 1'500'000 : 10'000'000});
}

TEST_CASE("a repetition is not sent beside the first copy, and another leader ends both") {
    shipments out;
    const topic entries{topic::kind::entries, 7};
    out.add(node_id{2}, entries, parcel_of(20'000));
    CHECK(out.has(node_id{2}, entries));
    CHECK(!out.has(node_id{3}, entries));
    out.add(node_id{3}, {}, parcel_of(20'000));
    out.give_up_the_log();
    CHECK(out.receivers() == std::vector{node_id{3}});
}

TEST_CASE("an answer that claims the impossible ends or repeats a round, and breaks nothing") {
    shipments out;
    out.add(node_id{2}, {}, parcel_of(20'000));
    auto asked = std::get<pieces_question>(out.take_due(node_id{2}, {}, duration{1}, {}).back());
    out.answered(node_id{2}, {asked.whole, asked.round, false, ~0U, "\xff"}, {}, duration{1});
    CHECK(out.receivers().empty());
}

TEST_CASE("a node is taken for an older version only if it confirms later beats and answers no question") {
    shipments out;
    constexpr node_id peer{2};
    out.add(peer, {}, parcel_of(20'000));
    bool confirms = GENERATE(true, false);
    for (time_point now; now < time_point{duration{10'000'000}}; now += duration{100'000})
        (void)out.take_due(peer, now, duration{125'000}, confirms ? now : time_point::min());
    CHECK(out.is_older(peer) == confirms);
    out.forget_answers_of(peer);
    CHECK(!out.is_older(peer));
}

TEST_CASE("only a few nodes get a round at the same time") {
    shipments out;
    for (std::uint32_t id = 1; id <= 15; ++id) out.add(node_id{id}, {}, parcel_of(20'000));
    auto served_at = [&out](time_point now) {
        auto all = out.receivers();
        return std::count_if(all.begin(), all.end(),
                             [&](node_id id) { return out.take_due(id, now, duration{125'000}, {}).size() > 1; });
    };
    CHECK(served_at(time_point{}) == 4);
    CHECK(out.deadline() > time_point{});
    CHECK(served_at(time_point{duration{2'000'000}}) == 4);  // the first four have not answered
}
