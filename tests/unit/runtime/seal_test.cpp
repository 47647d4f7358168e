// Sealing: who gets in, what is a copy, what a restarted receiver believes.
#include <sodium.h>

#include <catch2/catch.hpp>

#include "model/timing.hpp"
#include "node/peers/wire.hpp"
#include "runtime/key_spread.hpp"
#include "runtime/key_talk.hpp"
#include "runtime/seal.hpp"

using namespace mainstay;
using namespace mainstay::runtime;
using secret::parse_key;

namespace {

seal_key key_of(unsigned char first) {
    seal_key key{};
    key[0] = first;
    return key;
}
constexpr time_point now{duration{1'000'000}};

session session_of(unsigned char first) {
    session made;
    made.id[0] = first;
    made.key = key_of(static_cast<unsigned char>(first + 100));
    return made;
}

struct node_at {
    seals sealing;
    std::optional<session_id> link;  // of the link from the other one

    explicit node_at(const std::string& name, unsigned char session, cluster_keys keys = {key_of(1), {}})
        : sealing(keys, session_of(session), name) {}
    std::optional<seals::opened> open(const bytes& datagram) { return sealing.open(datagram, link); }
    bytes say(const bytes& body) { return long_form(sealing.seal(frame_kind::data, body)); }
};

// Carries a greeting over, and all that is answered, until nobody has anything to say.
bool greets(node_at& from, node_at& to, const bytes& word, time_point at = now) {
    auto heard = to.sealing.hear(word, at);
    if (!heard) return false;
    for (const auto& answer : heard->answers) greets(to, from, answer, at);
    return true;
}

struct pair_of {
    node_at n1{"n1", 9};
    node_at n2{"n2", 10};

    void meet() {
        REQUIRE(greets(n2, n1, n2.sealing.hello().front()));
        REQUIRE(n1.open(n2.say("hello")));
        REQUIRE(n2.open(n1.say("hello")));
    }
};

// A sealed datagram with any counter, as the sender would make it after so many others.
bytes sealed_at(const session& from, std::uint64_t counter, const std::string& body) {
    auto earlier = from;
    earlier.counter = counter - 1;
    return seals({}, earlier, "n2").seal(frame_kind::data, body);
}

}  // namespace

TEST_CASE("keys: 64 hexadecimal digits or base64 of 32 bytes, and nothing else") {
    std::string hex(62, '0');
    CHECK(parse_key(hex + "fF"));
    CHECK(parse_key(hex + "ff")->back() == 0xff);
    CHECK(parse_key(hex + "ff\n"));
    CHECK(parse_key(hex + "ff \r\n"));
    CHECK(parse_key("AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=")->front() == 1);
    for (const std::string& bad :
         {std::string(), std::string("\n"), hex, hex + "f", hex + "fff", hex + "fg", hex + "ff0",
          std::string("AQEBAQE="), std::string(64, 'z'), std::string(10'000, 'a')}) {
        CAPTURE(bad);
        auto found = parse_key(bad);
        REQUIRE_FALSE(found);
        CHECK(found.error().message.find("hactl key new") != std::string::npos);
    }
}

TEST_CASE("one hello, and both know each other; frames count once") {
    pair_of line;
    CHECK_FALSE(line.n1.open(line.n2.say("too early")));
    line.meet();
    auto data = long_form(line.n2.sealing.seal(frame_kind::beat, "one"));
    auto first = line.n1.open(data);
    REQUIRE(first);
    CHECK(first->body == "one");
    CHECK(first->sender == "n2");
    CHECK(first->kind == frame_kind::beat);
    CHECK(first->first_copy);
    auto again = line.n1.open(data);
    REQUIRE(again);
    CHECK_FALSE(again->first_copy);
    CHECK(line.n1.sealing.failures() == 0);
    CHECK(line.n1.sealing.hear(line.n2.sealing.hello().front(), now)->answers.empty());
}

TEST_CASE("without the key nobody is greeted, and it is counted") {
    pair_of line;
    line.meet();
    node_at stranger("n2", 11, {key_of(2), {}});
    CHECK_FALSE(greets(stranger, line.n1, stranger.sealing.hello().front()));
    CHECK_FALSE(line.n1.open(stranger.say("x")));
    CHECK(line.n1.sealing.failures() == 1);
}

TEST_CASE("every byte matters: changed, cut or longer, nothing opens") {
    pair_of line;
    line.meet();
    auto data = line.n2.say("payload");
    node_at n3("n3", 12);
    auto greeting = n3.sealing.hello().front();
    auto refused = [&](const bytes& item) {
        return is_greeting(item) ? !line.n1.sealing.hear(item, now) : !line.n1.open(item);
    };
    for (const auto& good : {data, greeting}) {
        for (std::size_t i = 0; i < good.size(); ++i)
            for (unsigned char change : {0x01, 0x80}) {
                auto bad = good;
                bad[i] = static_cast<char>(bad[i] ^ change);
                CHECK(refused(bad));
            }
        for (std::size_t size = 0; size < good.size(); ++size) CHECK(refused(good.substr(0, size)));
        CHECK(refused(good + "x"));
    }
    CHECK(line.n1.open(data)->first_copy);  // none of it used up its counter
    CHECK(line.n1.sealing.hear(greeting, now));
}

TEST_CASE("order does not matter within a window, copies and what is far behind do") {
    pair_of line;
    line.meet();
    std::vector<bytes> sent;
    sent.reserve(1'500);
    for (int i = 0; i < 1'500; ++i) sent.push_back(line.n2.say(std::to_string(i)));
    for (int i : {5, 3, 4, 1'000, 999, 0}) CHECK(line.n1.open(sent[static_cast<std::size_t>(i)])->first_copy);
    for (int i : {5, 3, 4, 1'000, 999, 0}) CHECK_FALSE(line.n1.open(sent[static_cast<std::size_t>(i)])->first_copy);
    CHECK(line.n1.open(sent[1'499])->first_copy);
    CHECK_FALSE(line.n1.open(sent[6])->first_copy);  // never seen, but too old to know
    CHECK(line.n1.open(sent[1'498])->first_copy);
}

TEST_CASE("an old session replayed to a fresh receiver is refused") {
    pair_of line;
    // Everything that an eavesdropper could keep.
    std::vector<bytes> greetings{line.n2.sealing.hello().front()};
    auto challenge = line.n1.sealing.hear(greetings[0], now)->answers.front();
    auto echo = line.n2.sealing.hear(challenge, now);
    for (const auto& item : echo->answers) greetings.push_back(item);
    for (const auto& item : greetings) REQUIRE(line.n1.sealing.hear(item, now));
    auto order = line.n2.say("old order");
    REQUIRE(line.n1.open(order));

    node_at restarted("n1", 13);
    for (const auto& item : greetings) CHECK(restarted.sealing.hear(item, now));  // the key is right ...
    CHECK_FALSE(restarted.open(order));  // ... the echo is of another challenge
}

TEST_CASE("who has the cluster's key and a recording can't open it") {
    pair_of line;
    auto hello = line.n2.sealing.hello().front();
    auto challenge = line.n1.sealing.hear(hello, now)->answers.front();
    auto echo = line.n2.sealing.hear(challenge, now)->answers.front();
    REQUIRE(line.n1.sealing.hear(echo, now));
    auto order = line.n2.say("secret order");
    REQUIRE(line.n1.open(order));
    // The same session number and the same key as the one that it was said to, and even the same questions.
    node_at thief("n1", 9);
    for (const auto& item : {hello, challenge, echo}) (void)thief.sealing.hear(item, now);
    CHECK_FALSE(thief.open(order));
}

TEST_CASE("neither the cluster's key nor the public halves lead to the key of a session") {
    const auto own = new_session();
    CHECK(own.key != new_session().key);
    const auto frame = seals({key_of(1), {}}, own, "n2").seal(frame_kind::data, "secret order");
    auto opens_with = [&frame](const seal_key& key) {
        constexpr auto head = session_bytes + counter_bytes;
        return secret::open(key, frame.substr(0, head), frame.substr(head)).has_value();
    };
    CHECK(opens_with(own.key));
    CHECK_FALSE(opens_with(key_of(1)));

    const auto one = secret::new_half();
    const auto other = secret::new_half();
    const secret::half recorded{.secret = secret::new_key(), .open = one.open};
    CHECK(secret::agree(key_of(1), one, other.open) == secret::agree(key_of(1), other, one.open));
    CHECK(secret::agree(key_of(1), one, other.open) != secret::agree(key_of(1), recorded, other.open));
}

TEST_CASE("a new session replaces the former one when it speaks") {
    pair_of line;
    line.meet();
    node_at reborn("n2", 11);
    REQUIRE(greets(reborn, line.n1, reborn.sealing.hello().front()));
    CHECK(line.n1.open(line.n2.say("last word")));
    CHECK(line.n1.open(reborn.say("x")));
    CHECK_FALSE(line.n1.open(line.n2.say("x")));
}

TEST_CASE("an echo that was held back brings no former session back") {
    pair_of line;
    auto challenge = line.n1.sealing.hear(line.n2.sealing.hello().front(), now)->answers.front();
    auto held = line.n2.sealing.hear(challenge, now)->answers.front();
    SECTION("after the next session is known") {
        auto later = now + duration{1'000};
        node_at next("n2", 11);
        REQUIRE(greets(next, line.n1, next.sealing.hello().front(), later));
        REQUIRE(line.n1.open(next.say("x")));
        REQUIRE(line.n1.sealing.hear(held, later));
        CHECK_FALSE(line.n1.open(line.n2.say("x")));
        CHECK(line.n1.open(next.say("x")));
    }
    SECTION("after a second, or after five with a serial line") {
        bool is_serial = GENERATE(false, true);
        bool is_late = GENERATE(false, true);
        if (is_serial) line.n1.sealing.expect_echoes_within(duration::max());
        REQUIRE(line.n1.sealing.hear(held, now + duration{(is_serial ? 5'000'000 : 1'000'000) + (is_late ? 1 : 0)}));
        CHECK(line.n1.open(line.n2.say("x")).has_value() == !is_late);
    }
}

TEST_CASE("a machine that is put back to an earlier moment gives nothing away") {
    // Both go on from the same session and counter: the same place, and two texts.
    seals first({}, session_of(10), "n2");
    seals second({}, session_of(10), "n2");
    std::string one(40, 'a');
    std::string two(40, 'b');
    auto a = first.seal(frame_kind::data, one);
    auto b = second.seal(frame_kind::data, two);
    REQUIRE(a.size() == b.size());
    // With one key stream for both, this would be the difference of the texts.
    std::size_t alike = 0;
    for (std::size_t i = a.size() - one.size(); i < a.size(); ++i) alike += (a[i] ^ b[i]) == ('a' ^ 'b') ? 1 : 0;
    CHECK(alike < 10);
}

TEST_CASE("another key: who takes it goes on without a pause, who has only the former one is out") {
    node_at n1("n1", 9);
    node_at n2("n2", 10);
    node_at n3("n3", 11);
    for (auto* other : {&n2, &n3}) {
        REQUIRE(greets(*other, n1, other->sealing.hello().front()));
        REQUIRE(n1.open(other->say("x")));
        REQUIRE(other->open(n1.say("x")));
    }
    auto offered = n1.sealing.seal_for("n2", secret::view_of(key_of(2)));
    REQUIRE(offered);
    CHECK(n2.sealing.open_from(session_of(9).id, *offered) == bytes(secret::view_of(key_of(2))));
    CHECK_FALSE(n3.sealing.open_from(session_of(9).id, *offered));  // it is for one node, though all have the session

    n1.sealing.accept(key_of(2));
    n2.sealing.accept(key_of(2));
    n1.sealing.use_next(session_of(20), now);
    CHECK(n2.open(n1.say("between the two")));
    REQUIRE(n1.sealing.hello().size() == 2);
    CHECK_FALSE(n3.sealing.hear(n1.sealing.hello().back(), now));
    CHECK(n2.sealing.hear(n1.sealing.hello().front(), now)->by_next);
    n2.sealing.use_next(session_of(21), now);
    for (const auto& word : n1.sealing.hello()) REQUIRE(greets(n1, n2, word));
    for (const auto& word : n2.sealing.hello()) REQUIRE(greets(n2, n1, word));

    auto later = now + duration{10'000'000};
    CHECK_FALSE(n1.sealing.goes_over(later - duration{1}));
    REQUIRE(n1.sealing.goes_over(later));
    CHECK(n1.sealing.session_now() == session_of(20).id);
    CHECK(n2.open(n1.say("the new session")));
    CHECK_FALSE(n3.open(n1.say("the new session")));
    REQUIRE(n2.sealing.goes_over(later));
    CHECK(n1.open(n2.say("the new session")));

    CHECK(n1.open(n3.say("still known")));
    REQUIRE(n1.sealing.forgets(later + duration{10'000'000}));
    CHECK_FALSE(n1.open(n3.say("with the former key")));
    CHECK_FALSE(greets(n3, n1, n3.sealing.hello().front(), later));
    CHECK(n1.open(n2.say("goes on")));
}

TEST_CASE("a key is given out until all have it, or for 15 s") {
    key_spread spread;
    CHECK(spread.due(now).empty());
    CHECK_FALSE(spread.ended(now));
    spread.begin(key_of(2), {"n2", "n3"}, now);
    CHECK(spread.due(now) == std::vector<std::string>{"n2", "n3"});
    CHECK(spread.due(now).empty());
    spread.taken("n2", secret::name_of(key_of(3)));  // of another change
    spread.taken("n3", secret::name_of(key_of(2)));
    auto later = now + duration{600'000};
    CHECK(spread.due(later) == std::vector<std::string>{"n2"});
    CHECK_FALSE(spread.ended(later));
    SECTION("the last one takes it") {
        spread.taken("n2", secret::name_of(key_of(2)));
        CHECK(spread.ended(later)->missing.empty());
        CHECK_FALSE(spread.ended(later));
    }
    SECTION("one has another's") {
        spread.refused("n9");
        CHECK(spread.ended(later)->busy == "n9");
    }
    SECTION("one never does") {
        CHECK(spread.ended(now + duration{15'000'000})->missing == std::vector<std::string>{"n2"});
        CHECK(spread.due(now + duration{16'000'000}).empty());
    }
}

TEST_CASE("of keys that two nodes give out at once a node takes the first") {
    next_key taker;
    CHECK(taker.takes("n1", key_of(2), now));
    CHECK_FALSE(taker.takes("n2", key_of(3), now));
    CHECK(taker.takes("n1", key_of(2), now));  // asked again: the answer was lost
    CHECK(taker.takes("n1", key_of(4), now));  // the first did not come about
    CHECK(taker.holder() == "n1");
    CHECK(next_key(taker).takes("n2", key_of(3), now + duration{30'000'000}));
    taker.free();
    CHECK(taker.takes("n2", key_of(3), now));
}

TEST_CASE("a withdrawal that was held back does not undo a later offer") {
    mainstay::runtime::next_key place;
    CHECK(place.is_newest("n1", "session", 9));
    CHECK_FALSE(place.is_newest("n1", "session", 7));
    CHECK(place.is_newest("n2", "session", 7));
    CHECK(place.is_newest("n1", "its next session", 1));
}

TEST_CASE("an offer of a key that was held back is not taken") {
    pair_of both;
    both.meet();
    int offers = 0;
    key_talk talk("n1", both.n1.sealing, {.tell = [&offers](const key_news&) { ++offers; }});
    auto from_n2 = [&both](frame_kind what) {
        auto key = both.n2.sealing.seal_for("n1", secret::view_of(key_of(2))).value();
        return both.n1.open(long_form(both.n2.sealing.seal(what, key))).value();
    };
    CHECK_FALSE(talk.take(from_n2(frame_kind::key_offered), now));
    talk.pong_heard(from_n2(frame_kind::pong), now);
    const auto held_back = from_n2(frame_kind::key_offered);
    const auto later = now + std::chrono::seconds(31);
    CHECK_FALSE(talk.take(held_back, later));
    talk.pong_heard(from_n2(frame_kind::pong), later);
    CHECK_FALSE(talk.take(held_back, later));
    CHECK(offers == 0);
    CHECK(talk.take(from_n2(frame_kind::key_offered), later));
    CHECK(offers == 1);
}

TEST_CASE("questions to sessions that never answer do not grow for ever") {
    node_at receiver("n1", 9);
    for (int i = 0; i < 10'000; ++i) {
        session other;
        other.id[2] = 1, other.id[0] = static_cast<unsigned char>(i), other.id[1] = static_cast<unsigned char>(i >> 8);
        auto heard = receiver.sealing.hear(seals({key_of(1), {}}, other, "n2").hello().front(), now);
        REQUIRE(heard);
        CHECK(heard->answers.size() == 1);
    }
}

TEST_CASE("short forms need a session known on the link") {
    pair_of line;
    REQUIRE(greets(line.n2, line.n1, line.n2.sealing.hello().front()));
    CHECK_FALSE(line.n1.open(short_form(line.n2.sealing.seal(frame_kind::data, "x"))));
    REQUIRE(line.n1.open(line.n2.say("whole")));
    auto next = line.n2.sealing.seal(frame_kind::data, "short");
    CHECK(short_form(next).size() + session_bytes + 4 == long_form(next).size());
    auto found = line.n1.open(short_form(next));
    REQUIRE(found);
    CHECK(found->body == "short");
    CHECK(found->first_copy);
    CHECK_FALSE(line.n1.open(long_form(next))->first_copy);  // the same counter
    line.n1.link = session_of(99).id;
    CHECK_FALSE(line.n1.open(short_form(line.n2.sealing.seal(frame_kind::data, "y"))));
}

TEST_CASE("a short counter goes on across 32 bits, in either order") {
    pair_of line;
    line.meet();
    constexpr std::uint64_t wrap = std::uint64_t{1} << 32;
    auto at = [&](std::uint64_t counter) { return sealed_at(session_of(10), counter, "x"); };
    REQUIRE(line.n1.open(long_form(at(wrap - 10)))->first_copy);
    for (std::uint64_t counter : {wrap - 5, wrap - 1, wrap + 3, wrap, wrap - 2, wrap + 4}) {
        CAPTURE(counter);
        auto found = line.n1.open(short_form(at(counter)));
        REQUIRE(found);
        CHECK(found->counter == counter);
        CHECK(found->first_copy);
    }
    CHECK(line.n1.sealing.failures() == 0);
}

TEST_CASE("a beat on a serial line is about as long as the timing says") {
    for (std::uint32_t nodes = 2; nodes <= 7; ++nodes) {
        // A year after boot, a thousand elections and a million entries later.
        node::beat item;
        item.term = {1'000, node_id{nodes}};
        item.commit = item.newest_package_entry = log_index{1'000'000};
        item.lease = duration{3'000'000};
        constexpr std::int64_t year_us = 31'536'000'000'000;
        for (std::uint32_t other = 2; other <= nodes; ++other)
            item.heard.push_back({node_id{other}, {200, 3}, time_point{duration{year_us}}, 130, true});
        node::envelope whole;
        whole.cluster = cluster_id{~std::uint64_t{0}};
        whole.from = node_id{1};
        whole.boot = {200, 3};
        whole.body = item;
        auto data = encode(whole);
        node::append_send_time(data, time_point{duration{year_us}});
        seals sender({}, session_of(10), "n1");
        constexpr std::size_t serial_frame = 8;
        auto size = short_form(sender.seal(frame_kind::beat, data)).size() + serial_frame;
        INFO(nodes << " nodes: " << size);
        CHECK(size <= serial_beat_bytes(nodes));
        CHECK(size + 10 >= serial_beat_bytes(nodes));
    }
}

TEST_CASE("copies of a recorded challenge get few answers, and soon none") {
    pair_of line;
    auto recorded = line.n1.sealing.hear(line.n2.sealing.hello().front(), now)->answers.at(0);
    REQUIRE(greets(line.n1, line.n2, recorded));
    auto answers_in_a_second = [&](time_point from) {
        std::size_t count = 0;
        for (int i = 0; i < 1000; ++i)
            count += line.n2.sealing.hear(recorded, from + duration{1000 * i})->answers.size();
        return count;
    };
    auto at_first = answers_in_a_second(now);
    CHECK(at_first > 0);  // the first answer may have been lost
    CHECK(at_first <= 40);
    CHECK(answers_in_a_second(now + duration{6'000'000}) == 0);
}

TEST_CASE("replays on a network neither fill a serial line nor keep a greeting on it from its answer") {
    pair_of line;
    auto hello = line.n2.sealing.hello().front();
    std::size_t on_the_line = 0;
    for (int i = 0; i <= 1000; ++i) {
        auto heard = line.n1.sealing.hear(hello, now + duration{1000 * i});
        on_the_line += heard->for_slow_links ? heard->answers.size() : 0;
    }
    CHECK(on_the_line == 1);
    const auto later = now + duration{1'001'000};
    auto challenge = line.n1.sealing.hear(hello, later, true);
    REQUIRE((challenge->for_slow_links && challenge->answers.size() == 1));
    REQUIRE(line.n2.sealing.hear(challenge->answers[0], later));
    auto echo = line.n2.sealing.hear(challenge->answers[0], later, true);
    REQUIRE(echo->for_slow_links);
    REQUIRE(line.n1.sealing.hear(echo->answers.at(0), later, true));
    CHECK(line.n1.open(line.n2.say("here")));
}

TEST_CASE("recorded hellos of former daemons do not push out the challenge for a daemon that starts") {
    pair_of line;
    auto challenge = line.n1.sealing.hear(line.n2.sealing.hello().front(), now)->answers.at(0);
    for (int i = 0; i < 1000; ++i) {
        auto former = new_session();
        former.id[0] = 200;
        REQUIRE(line.n1.sealing.hear(seals({key_of(1), {}}, former, "n2").hello().front(), now));
    }
    auto echo = line.n2.sealing.hear(challenge, now)->answers.at(0);
    REQUIRE(line.n1.sealing.hear(echo, now));
    CHECK(line.n1.open(line.n2.say("here")));
}

TEST_CASE("a frame for one node does not open on another; an older daemon gets it without an addressee") {
    pair_of line;
    line.meet();
    node_at n3{"n3", 11};
    n3.sealing = seals({key_of(1), {}}, new_session(), "n3");
    REQUIRE(greets(n3, line.n2, n3.sealing.hello().front()));
    auto for_n3 = long_form(line.n2.sealing.seal(frame_kind::data, "vote", "n3"));
    CHECK_FALSE(line.n1.open(for_n3));
    CHECK(n3.open(for_n3));
    CHECK(n3.open(long_form(line.n2.sealing.seal(frame_kind::data, "vote", "n1"))));
}

TEST_CASE("a frame that was missed is overdue a second after a newer one came") {
    pair_of line;
    line.meet();
    auto missed = line.n2.say("one");
    REQUIRE(line.n1.open(line.n2.say("two")));
    line.n1.sealing.time_passes(now);
    CHECK_FALSE(line.n1.open(missed)->overdue);
    line.n1.sealing.time_passes(now + duration{1'000'000});
    CHECK(line.n1.open(missed)->overdue);
    CHECK_FALSE(line.n1.open(line.n2.say("three"))->overdue);
}

TEST_CASE("a daemon that starts opens no frame that is older than itself") {
    node_at n2{"n2", 10};
    auto recorded = n2.say("validate");
    node_at n1{"n1", 9};
    n1.sealing = seals({key_of(1), {}}, new_session(), "n1");
    REQUIRE(greets(n1, n2, n1.sealing.hello().front()));
    CHECK_FALSE(n1.open(recorded));
    CHECK(n1.open(short_form(n2.sealing.seal(frame_kind::beat, "new"))));
    CHECK_FALSE(n1.open(recorded));
}

TEST_CASE("a node that has only the former key can offer no key") {
    pair_of line;
    line.meet();
    auto offer = line.n2.sealing.seal_for("n1", "his key");
    REQUIRE(offer);
    CHECK(line.n1.sealing.open_from(line.n2.sealing.session_now(), *offer));
    line.n1.sealing.accept(key_of(2));
    line.n1.sealing.use_next(session_of(20), now);
    CHECK_FALSE(line.n1.sealing.open_from(line.n2.sealing.session_now(), *offer));
}

TEST_CASE("a new key is not sealed for a silent session that somebody has left under a node's name") {
    for (int id : {1, 200}) {  // before and behind the real one
        pair_of line;
        line.meet();
        node_at rogue{"n2", static_cast<unsigned char>(id)};
        REQUIRE(greets(rogue, line.n1, rogue.sealing.hello().front()));
        auto offer = line.n1.sealing.seal_for("n2", "the new key");
        REQUIRE(offer);
        CHECK(line.n2.sealing.open_from(line.n1.sealing.session_now(), *offer));
        CHECK_FALSE(rogue.sealing.open_from(line.n1.sealing.session_now(), *offer));
    }
}

TEST_CASE("the key after the next is not sealed for a session that only the former key has introduced") {
    pair_of line;
    line.meet();
    line.n1.sealing.accept(key_of(2));
    line.n1.sealing.use_next(session_of(20), now);
    CHECK_FALSE(line.n1.sealing.seal_for("n2", "the third key"));
}

TEST_CASE("a node that is left out of a new key counts no more at once, also where the former key is still in use") {
    pair_of line;
    line.meet();
    line.n1.sealing.accept(key_of(2));
    line.n1.sealing.shut_out(secret::name_of(key_of(7)), {"n2"});  // an entry about an earlier change
    CHECK(line.n1.open(line.n2.say("a")));
    line.n1.sealing.shut_out(secret::name_of(key_of(2)), {"n2"});
    CHECK_FALSE(line.n1.open(line.n2.say("b")));
    node_at restarted{"n2", 11};
    greets(restarted, line.n1, restarted.sealing.hello().front());
    CHECK_FALSE(line.n1.open(restarted.say("c")));
    node_at with_the_key{"n2", 12, {key_of(2), {}}};
    greets(with_the_key, line.n1, with_the_key.sealing.hello().front());
    CHECK(line.n1.open(with_the_key.say("d")));
}

TEST_CASE("each daemon that gets the session's key is told of, also under the name and session of a known one") {
    node_at n1("n1", 9);
    for (int daemon = 0; daemon < 2; ++daemon) {
        node_at n2("n2", 10);
        const auto challenge = n2.sealing.hear(n1.sealing.hello().front(), now)->answers.front();
        CHECK(n1.sealing.hear(challenge, now)->is_new_holder);
        CHECK_FALSE(n1.sealing.hear(challenge, now + duration{100'000})->is_new_holder);
    }
}

TEST_CASE("a daemon that gets the key of a later session is told of again") {
    pair_of two;
    two.meet();
    for (auto* each : {&two.n1, &two.n2}) each->sealing.accept(key_of(2));
    two.n1.sealing.use_next(session_of(11), now);
    const auto challenge = two.n2.sealing.hear(two.n1.sealing.hello().back(), now)->answers.front();
    CHECK(two.n1.sealing.hear(challenge, now)->is_new_holder);
}

TEST_CASE("a greeting on a link that lacks its sender uses nothing up, and each new session is told") {
    pair_of two;
    const std::vector<std::string> others{"n0", "n3"};
    auto after_replay = [&others](node_at& to, const bytes& word) {
        CHECK(to.sealing.hear(word, now, false, others)->answers.empty());
        return to.sealing.hear(word, now, false, {"n1", "n2"}).value();
    };
    const auto asked = after_replay(two.n1, two.n2.sealing.hello().front());
    const auto answered = after_replay(two.n2, asked.answers.at(0));
    CHECK(answered.is_new_holder);
    CHECK(after_replay(two.n1, answered.answers.at(0)).is_new_session);
    CHECK_FALSE(after_replay(two.n1, answered.answers.at(0)).is_new_session);
}

TEST_CASE("it shows when somebody has pushed the counter of a session ahead") {
    pair_of two;
    two.meet();
    CHECK_FALSE(two.n1.open(long_form(sealed_at(session_of(10), 1ULL << 40U, "forged")))->far_behind);
    CHECK(two.n1.open(two.n2.say("real"))->far_behind);
}

TEST_CASE("the largest counter hangs nobody, and no session counts under the node's own name") {
    pair_of two;
    two.meet();
    CHECK(two.n1.open(long_form(sealed_at(session_of(10), ~0ULL, "forged"))));
    node_at rogue{"n1", 77};
    greets(rogue, two.n1, rogue.sealing.hello().front());
    CHECK_FALSE(two.n1.open(rogue.say("a")));
}

TEST_CASE("a new key is sealed only for a daemon that answers during the change") {
    pair_of two;
    // Somebody has spoken as n2, with its real session or with another one, and has left.
    node_at rogue{"n2", static_cast<unsigned char>(GENERATE(10, 77))};
    greets(rogue, two.n1, rogue.sealing.hello().front());
    REQUIRE(two.n1.open(rogue.say("a")));
    greets(two.n2, two.n1, two.n2.sealing.hello().front());
    std::vector<bytes> offers;
    auto at = now + std::chrono::seconds(9);
    key_talk talk("n1", two.n1.sealing,
                  {.send = [&](const auto&, frame_kind, bytes body) { offers.push_back(std::move(body)); },
                   .greet = [&](const auto&, const bytes& word) { greets(two.n1, two.n2, word, at); }});
    talk.spread(key_of(2), {"n2"}, at);
    for (int round = 0; round < 2; ++round) talk.tick(at += std::chrono::seconds(1));
    REQUIRE_FALSE(offers.empty());
    for (const auto& offer : offers) {
        CHECK(two.n2.sealing.open_from(two.n1.sealing.session_now(), offer));
        CHECK_FALSE(rogue.sealing.open_from(two.n1.sealing.session_now(), offer));
    }
}

TEST_CASE("a session from before a new key ends, also on a node that has learned it by the new key") {
    using namespace std::chrono_literals;
    const auto met_after = GENERATE(-1s, 0s, 9s);  // -1: that greeting is the first that n1 hears with the new key
    const auto stolen = new_session();
    node_at n1("n1", 0);
    node_at n2("n2", 0);
    n1.sealing = seals({key_of(1), key_of(2)}, stolen, "n1");
    n2.sealing = seals({key_of(2), {}}, new_session(), "n2");
    if (met_after >= 0s) n1.sealing.use_next(new_session(), now);
    REQUIRE(greets(n2, n1, n2.sealing.hello().front(), now + std::max(met_after, 0s)));

    CHECK_FALSE(n2.sealing.forgets(now + 12s));
    CHECK(n2.open(n1.say("it counts until n1 has gone over to its new session")));
    CHECK(n2.sealing.forgets(now + 20s));
    CHECK_FALSE(n2.open(long_form(sealed_at(stolen, 5000, "by whoever had the former key"))));
}

TEST_CASE("a copy of a frame that its link does not deliver leaves the real one its turn") {
    pair_of two;
    two.meet();
    const auto frame = two.n2.say("a beat");
    CHECK_FALSE(two.n1.sealing.open(frame, two.n1.link, false, {"n1", "n3"}));
    REQUIRE(two.n1.open(two.n2.say("a later one")));
    for (int second : {1, 2}) two.n1.sealing.time_passes(now + std::chrono::seconds(second));
    CHECK(two.n1.sealing.open(frame, two.n1.link, false, {"n1", "n2"}).value().overdue);
    CHECK(two.n1.sealing.open(frame, two.n1.link, true, {"n1", "n2"}).value().first_copy);
}

TEST_CASE("a wrong half that somebody has left under a node's name does not keep its offer of a key closed") {
    pair_of two;
    node_at rogue{"n2", 10};
    greets(rogue, two.n1, rogue.sealing.hello().front());
    greets(two.n1, two.n2, two.n1.sealing.hello().front());
    const auto at = now + std::chrono::seconds(9);
    key_talk talk("n1", two.n1.sealing,
                  {.greet = [&](const auto&, const bytes& word) { greets(two.n1, two.n2, word, at); }});
    const auto key = two.n2.sealing.seal_for("n1", secret::view_of(key_of(2))).value();
    const auto offer = two.n1.open(long_form(two.n2.sealing.seal(frame_kind::key_offered, key))).value();
    REQUIRE_FALSE(two.n1.sealing.open_from(offer.session, key));
    CHECK_FALSE(talk.take(offer, at));
    CHECK(two.n1.sealing.open_from(offer.session, key));
}

TEST_CASE("a greeting under a name that no node can have is not heard") {
    pair_of two;
    CHECK_FALSE(two.n1.sealing.hear(node_at("\x1b[2J\nALARM", 11).sealing.hello().front(), now));
}

TEST_CASE("a counter that was pushed ahead hides no offer of a key once its session is learned again") {
    pair_of two;
    two.meet();
    int offers = 0;
    key_talk talk("n1", two.n1.sealing, {.tell = [&offers](const key_news&) { ++offers; }});
    const auto session = two.n2.sealing.session_now();
    REQUIRE(talk.take({frame_kind::key_given_up, {}, "n2", session, std::uint64_t{1} << 60}, now));
    talk.greeted_by({.sender = "n2", .is_new_session = true}, now);
    talk.pong_heard({frame_kind::pong, {}, "n2", session, 5}, now);
    const auto key = two.n2.sealing.seal_for("n1", secret::view_of(key_of(2))).value();
    CHECK(talk.take({frame_kind::key_offered, key, "n2", session, 6}, now));
    CHECK(offers == 1);
}

TEST_CASE("the key of a change that was broken off is used when a node proves it, not for a recorded greeting") {
    const cluster_keys keys{key_of(1), key_of(2), std::chrono::seconds(80)};
    seals n1(keys, new_session(), "n1");
    seals n2({key_of(2), {}}, new_session(), "n2");
    bool has_followed = false;
    key_talk talk("n1", n1,
                  {.tell = [&](const key_news&) { has_followed = true; },
                   .session_began = [](time_point) {},
                   .greet = [](const auto&, const auto&) {}});
    talk.resume(keys, now);
    const auto hello = n1.hear(n2.hello().front(), now).value();
    talk.greeted_by(hello, now);
    CHECK_FALSE(has_followed);
    const auto echo = n2.hear(hello.answers.at(0), now).value().answers.at(0);
    talk.greeted_by(n1.hear(echo, now).value(), now);
    CHECK(has_followed);
}

TEST_CASE("only the newest offer can come into use, and only once, however late the disk answers") {
    pair_of both;
    both.meet();
    auto& n1 = both.n1.sealing;
    key_talk talk(
        "n1", n1,
        {.tell = [](const key_news&) {}, .session_began = [](time_point) {}, .greet = [](const auto&, const auto&) {}});
    auto from_n2 = [&both](frame_kind what) {
        auto key = both.n2.sealing.seal_for("n1", secret::view_of(key_of(3))).value();
        return both.n1.open(long_form(both.n2.sealing.seal(what, key))).value();
    };
    n1.accept(key_of(2));
    talk.pong_heard(from_n2(frame_kind::pong), now);
    REQUIRE(talk.take(from_n2(frame_kind::key_offered), now));
    talk.stored(key_of(2));
    CHECK_FALSE(n1.is_next(secret::name_of(key_of(2))));
    talk.stored(key_of(3));
    CHECK(n1.is_next(secret::name_of(key_of(3))));
    talk.follow(now);
    talk.stored(key_of(3));
    CHECK_FALSE(n1.is_next(secret::name_of(key_of(3))));
}

TEST_CASE("a node that only answers under the new key does not count as using it") {
    seals n1({key_of(1), {}}, new_session(), "n1");
    seals n2({key_of(1), key_of(2)}, new_session(), "n2");
    bool has_ended = false;
    key_talk talk("n1", n1,
                  {.tell = [&](const key_news& news) { has_ended = std::holds_alternative<key_use_end>(news); },
                   .session_began = [](time_point) {}});
    auto hear = [&](const bytes& word) {
        talk.greeted_by(n1.hear(word, now).value(), now);
        talk.tick(now);
    };
    talk.spread(key_of(2), {}, now);
    talk.use_spread_key({"n2"}, now);
    hear(n2.hear(n1.hello().front(), now).value().answers.at(0));
    CHECK_FALSE(has_ended);
    n2.use_next(new_session(), now);
    hear(n2.hello().front());
    CHECK(has_ended);
}
