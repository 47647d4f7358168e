#include "runtime/seal.hpp"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "model/value.hpp"

namespace mainstay::runtime {

namespace {

constexpr char long_mark = 0;
constexpr char short_mark = 1;
constexpr char greeting_mark = 2;
constexpr std::size_t short_counter_bytes = 4;
constexpr std::size_t random_bytes = 8;
// Anybody can replay the hello of each daemon that ever ran with this key. All of these must fit, or they would push
// out the challenge for a node that really starts.
constexpr std::size_t challenged_max = 65536;
constexpr std::size_t answered_max = 16384;
constexpr duration echo_patience_min{1'000'000};
constexpr duration echo_patience_max{5'000'000};
constexpr duration asked_again{50'000};
constexpr duration slow_answer_pause{5'000'000};
constexpr std::string_view of_greetings = "greeting";
constexpr std::string_view for_one = "for one node";
// The end of a session's id says that its daemon opens frames with an addressee, and reads the counter in an echo.
// Older ones do neither.
constexpr std::string_view newer_session = "to:1";
constexpr duration overtaken_patience{500'000};
// A serial line needs seconds to carry what introduces a session.
constexpr duration both_sessions{10'000'000};
constexpr duration former_key{20'000'000};
constexpr duration last_frames = former_key - both_sessions - echo_patience_max;  // may still be on their way

std::string_view view_of(const session_id& id) { return {reinterpret_cast<const char*>(id.data()), id.size()}; }

bytes as_little(std::uint64_t counter) {
    bytes out;
    for (std::size_t i = 0; i < counter_bytes; ++i) out.push_back(static_cast<char>(counter >> (8 * i)));
    return out;
}

// What a frame's seal holds for as well.
bytes place_of(const session_id& id, std::uint64_t counter) { return bytes(view_of(id)) + as_little(counter); }

std::uint64_t read_little(std::string_view data) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < data.size(); ++i)
        value |= static_cast<std::uint64_t>(static_cast<unsigned char>(data[i])) << (8 * i);
    return value;
}

std::optional<session_id> session_from(std::string_view data) {
    session_id out{};
    if (data.size() != out.size()) return std::nullopt;
    std::copy(data.begin(), data.end(), out.begin());
    return out;
}

// The counter nearest to the newest one known that ends in these 32 bits.
std::uint64_t whole_counter(std::uint64_t newest, std::uint64_t low) {
    constexpr std::uint64_t whole = std::uint64_t{1} << 32;
    auto counter = (newest & ~(whole - 1)) | low;
    if (counter + whole / 2 < newest) return counter + whole;
    return counter >= newest + whole / 2 && counter >= whole ? counter - whole : counter;
}

}  // namespace

enum class says : std::uint8_t { hello, challenge, echo, count_ };

struct seals::greeting {
    says kind = says::hello;
    std::string sender;
    bytes session;  // of the sender
    bytes asked;    // challenge: whose echo is wanted
    bytes random;   // challenge and echo: the same
    bytes half;     // challenge and echo: the sender's end of the agreement
    bytes key;      // echo: of the session, and its counter, sealed with what both agree on
    static void fields(auto& self, auto&& visit) {
        visit("kind", self.kind);
        visit("sender", self.sender);
        visit("session", self.session);
        if (self.kind == says::hello) return;
        visit("asked", self.asked);
        visit("random", self.random);
        visit("half", self.half);
        visit("key", self.key);
    }
};

session new_session() {
    session made;
    randombytes_buf(made.id.data(), made.id.size());
    std::copy(newer_session.rbegin(), newer_session.rend(), made.id.rbegin());
    made.key = secret::new_key();
    return made;
}

bytes long_form(std::string_view sealed) {
    bytes out(1, long_mark);
    out += sealed;
    return out;
}

bytes short_form(std::string_view sealed) {
    bytes out(1, short_mark);
    out += sealed.substr(session_bytes, short_counter_bytes);
    out += sealed.substr(session_bytes + counter_bytes);
    return out;
}

bool is_greeting(std::string_view datagram) { return !datagram.empty() && datagram.front() == greeting_mark; }

seals::seals(const cluster_keys& keys, const session& own, std::string name)
    : keys_(keys), own_(own), own_made_under_(keys.key), half_(secret::new_half()), name_(std::move(name)) {
    expect_echoes_within({});
}

void seals::expect_echoes_within(duration time) {
    echo_patience_ = std::clamp(time, echo_patience_min, echo_patience_max);
}

bytes seals::seal(frame_kind kind, bytes body, const std::string& to) {
    bool older = std::any_of(known_.begin(), known_.end(), [&to](const auto& item) {
        return item.second.sender == to && !view_of(item.first).ends_with(newer_session);
    });
    auto place = place_of(own_.id, ++own_.counter);
    return place + secret::seal(own_.key, older ? place : place + to, encode(frame{kind, std::move(body)}));
}

void seals::time_passes(time_point now) {
    if (now < ages_) return;
    ages_ = now + overtaken_patience;
    std::erase_if(challenged_, [&](const auto& item) { return now - item.second.made > echo_patience_; });
    for (auto& [id, item] : known_) item.overdue_below = std::exchange(item.soon_overdue_below, item.newest);
}

bool seals::window::accept(std::uint64_t counter) {
    auto bit = [this](std::uint64_t at) -> std::pair<std::uint64_t&, std::uint64_t> {
        return {seen[(at % span) / 64], std::uint64_t{1} << (at % 64)};
    };
    if (counter > newest) {
        auto from = counter - newest > span ? counter - span : newest;
        for (auto at = counter; at > from; --at) {
            auto [word, mask] = bit(at);
            word &= ~mask;
        }
        newest = counter;
    } else if (newest - counter >= span) {
        return false;
    }
    auto [word, mask] = bit(counter);
    if ((word & mask) != 0) return false;
    word |= mask;
    return true;
}

std::optional<seals::opened> seals::open(std::string_view datagram, std::optional<session_id>& link_session,
                                         bool by_slow_link, const std::vector<std::string>& on_link) {
    constexpr std::size_t long_head = 1 + session_bytes + counter_bytes;
    constexpr std::size_t short_head = 1 + short_counter_bytes;
    bool whole = datagram.size() >= long_head && datagram[0] == long_mark;
    bool cut = datagram.size() >= short_head && datagram[0] == short_mark && link_session;
    auto id = whole ? *session_from(datagram.substr(1, session_bytes)) : cut ? *link_session : session_id{};
    auto known = whole || cut ? known_.find(id) : known_.end();
    if (known == known_.end()) return std::nullopt;
    auto& from = known->second;
    if (!on_link.empty() && std::count(on_link.begin(), on_link.end(), from.sender) == 0) return std::nullopt;
    opened out;
    out.counter = whole ? read_little(datagram.substr(1 + session_bytes, counter_bytes))
                        : whole_counter(from.newest, read_little(datagram.substr(1, short_counter_bytes)));
    auto place = place_of(id, out.counter);
    auto sealed = datagram.substr(whole ? long_head : short_head);
    auto text = secret::open(from.key, place, sealed);
    if (!text) text = secret::open(from.key, place + name_, sealed);
    auto content = text ? decode<frame>(*text) : std::nullopt;
    if (!content) {
        ++failures_;
        return std::nullopt;
    }
    // Also by a frame that is too old: a serial line names the session in every 16th frame only.
    if (whole) link_session = id;
    if (out.counter <= from.introduced_at) return std::nullopt;
    out.kind = content->kind;
    out.body = std::move(content->body);
    out.sender = from.sender;
    out.session = id;
    out.overdue = out.counter < from.overdue_below;
    out.first_copy = (by_slow_link || !out.overdue) && from.accept(out.counter);
    out.far_behind = from.newest - out.counter >= window::span;
    // A node has one session. The former one counts until the new one speaks.
    if (!std::exchange(from.spoke, true))
        std::erase_if(known_, [&](const auto& item) { return item.first != id && item.second.sender == out.sender; });
    return out;
}

// ---- greetings -----------------------------------------------------------------------------------------

bytes seals::write(const seal_key& with, greeting item) const {
    item.sender = name_;
    return bytes(1, greeting_mark) + secret::seal(with, of_greetings, encode(item));
}

std::vector<bytes> seals::hello() const {
    std::vector<bytes> out;
    for (const auto* item : {&own_, coming_ ? &*coming_ : nullptr}) {
        if (item == nullptr) continue;
        greeting word;
        word.session = view_of(item->id);
        out.push_back(write(keys_.key, std::move(word)));
    }
    return out;
}

std::optional<seals::greeted> seals::hear(std::string_view datagram, time_point now, bool by_slow_link,
                                          const std::vector<std::string>& on_link) {
    auto sealed = datagram.substr(std::min<std::size_t>(datagram.size(), 1));
    const auto* with = &keys_.key;
    auto text = secret::open(*with, of_greetings, sealed);
    if (!text && keys_.next) {
        with = &*keys_.next;
        text = secret::open(*with, of_greetings, sealed);
    }
    auto item = text ? decode<greeting>(*text) : std::nullopt;
    auto session = item ? session_from(item->session) : std::nullopt;
    if (!session || !is_valid_name(item->sender)) {
        ++failures_;
        return std::nullopt;
    }
    greeted out{item->sender, {}, with != &keys_.key};
    out.is_hello = item->kind == says::hello;
    if (!on_link.empty() && std::count(on_link.begin(), on_link.end(), item->sender) == 0) return out;
    if (!out.by_next && shut_out_.contains(item->sender)) return out;
    if (item->sender == name_ || *session == own_.id || (coming_ && *session == coming_->id)) return out;
    auto add = [&out](std::optional<bytes> answer) {
        if (answer) out.answers.push_back(std::move(*answer));
    };
    // A slow link limits itself. Copies on another link must not use up the turn of what comes over it.
    auto pause = by_slow_link ? duration{0} : asked_again;
    if (item->kind == says::challenge && is_to_answer(*item, now, pause / 2)) add(answer(*with, *item, now));
    if (key_holders_.size() >= answered_max) key_holders_.clear();
    out.is_new_holder = !out.answers.empty() && key_holders_.insert(item->asked + item->half + item->sender).second;
    if (item->kind == says::echo) {
        const bool was_known = known_.contains(*session);
        trust(*with, *item, now);
        out.is_new_session = !was_known && known_.contains(*session);
    }
    if (!known_.contains(*session)) add(ask(*with, *session, now, item->kind == says::hello ? pause : asked_again));
    out.for_slow_links = by_slow_link || now >= slow_links_free_;
    if (out.for_slow_links && !by_slow_link && !out.answers.empty()) slow_links_free_ = now + slow_answer_pause;
    return out;
}

std::optional<bytes> seals::ask(const seal_key& with, const session_id& who, time_point now, duration pause) {
    if (!challenged_.contains(who) && challenged_.size() >= challenged_max) challenged_.erase(challenged_.begin());
    auto& asked = challenged_[who];
    if (asked.random.empty() || now - asked.made > echo_patience_) {
        asked.random.resize(random_bytes);
        randombytes_buf(asked.random.data(), asked.random.size());
        asked.made = now;
    } else if (now - asked.sent < pause) {
        return std::nullopt;
    }
    asked.sent = now;
    greeting item;
    item.kind = says::challenge;
    item.session = view_of(own_.id);
    item.asked = view_of(who);
    item.random = asked.random;
    item.half = secret::view_of(half_.open);
    return write(with, std::move(item));
}

// An answer costs a key agreement, and anybody can send copies of a challenge. Its real sender repeats it slowly, and
// only for echo_patience_max.
bool seals::is_to_answer(const greeting& asked, time_point now, duration pause) {
    if (asked.asked != view_of(own_.id) && !(coming_ && asked.asked == view_of(coming_->id))) return false;
    if (answered_.size() >= answered_max && !answered_.contains(asked.random)) answered_.erase(answered_.begin());
    auto& known = answered_.try_emplace(asked.random, challenge{{}, now}).first->second;
    if (now - known.made > echo_patience_max || known.sent > now - pause) return false;
    known.sent = now;
    return true;
}

std::optional<bytes> seals::answer(const seal_key& with, const greeting& asked, time_point now) const {
    auto other = secret::key_from(asked.half);
    const auto* own = asked.asked == view_of(own_.id)                  ? &own_
                      : coming_ && asked.asked == view_of(coming_->id) ? &*coming_
                                                                       : nullptr;
    auto agreed = own != nullptr && other ? secret::agree(with, half_, *other) : std::nullopt;
    if (!agreed) return std::nullopt;
    greeting item;
    item.kind = says::echo;
    item.session = asked.asked;
    item.random = asked.random;
    item.half = secret::view_of(half_.open);
    bytes told(secret::view_of(own->key));
    if (asked.session.ends_with(newer_session)) {
        told += as_little(own->counter);
        // A new key must not vouch for an older session without end. So the echo says for how long it is still used.
        if (with != (own == &own_ ? own_made_under_ : keys_.key)) {
            const auto left = with == keys_.key ? std::max(goes_over_ - now, duration{0}) : both_sessions;
            told += as_little(static_cast<std::uint64_t>(left.count()));
        }
    }
    item.key = secret::seal(*agreed, asked.asked + asked.random, told);
    return write(with, std::move(item));
}

void seals::trust(const seal_key& with, const greeting& echo, time_point now) {
    auto id = session_from(echo.session);
    auto asked = challenged_.find(*id);
    if (asked == challenged_.end() || now - asked->second.made > echo_patience_) return;
    if (echo.random != asked->second.random) return;
    auto other = secret::key_from(echo.half);
    auto agreed = other ? secret::agree(with, half_, *other) : std::nullopt;
    auto raw = agreed ? secret::open(*agreed, echo.session + echo.random, echo.key) : std::nullopt;
    auto key = raw ? secret::key_from(raw->substr(0, sizeof(seal_key))) : std::nullopt;
    if (!key) return;
    if (auto known = known_.find(*id); known != known_.end()) {
        auto& item = known->second;
        if (item.sender == echo.sender && item.key == *key && std::exchange(item.half_in_doubt, false))
            item.half = *other;
        challenged_.erase(asked);
        return;
    }
    std::erase_if(known_, [&](const auto& item) { return !item.second.spoke && item.second.sender == echo.sender; });
    window fresh;
    fresh.sender = echo.sender;
    fresh.key = *key;
    fresh.half = *other;
    fresh.introduced_by = with;
    fresh.newest = fresh.introduced_at = read_little(raw->substr(sizeof(seal_key), counter_bytes));
    if (constexpr auto usual = sizeof(seal_key) + counter_bytes; raw->size() > usual) {
        const auto left =
            std::min<std::uint64_t>(read_little(raw->substr(usual, counter_bytes)), both_sessions.count());
        const auto end = now + duration{left} + last_frames;
        forgets_ = forgets_ == never ? end : std::max(forgets_, end);
        fresh.introduced_by = {};
    }
    known_.emplace(*id, fresh);
    // An earlier session of the same sender may be among those that were asked before: its echo, held back by somebody,
    // must not bring it back. Others are asked again with their next hello.
    auto made = asked->second.made;
    std::erase_if(challenged_, [made](const auto& item) { return item.second.made <= made; });
}

// ---- another key -----------------------------------------------------------------------------------------

void seals::doubt_halves() {
    for (auto& [id, item] : known_) item.half_in_doubt = true;
}

void seals::doubt_half_of(const session_id& sender) {
    if (auto found = known_.find(sender); found != known_.end()) found->second.half_in_doubt = true;
}

std::vector<bytes> seals::challenges_for(const std::string& node, time_point now) {
    std::vector<bytes> out;
    for (const auto& [id, item] : known_)
        if (item.sender == node && item.half_in_doubt && item.introduced_by == keys_.key)
            if (auto word = ask(keys_.key, id, now, asked_again)) out.push_back(std::move(*word));
    return out;
}

std::optional<bytes> seals::seal_for(const std::string& node, std::string_view text) const {
    // Anybody who has had a key may have left a silent session under that name. But in a large cluster the node's own
    // session may be silent too, so such a one counts if there is no other.
    const window* chosen = nullptr;
    for (const auto& [id, item] : known_)
        if (item.sender == node && item.introduced_by == keys_.key && !item.half_in_doubt &&
            (chosen == nullptr || item.spoke))
            chosen = &item;
    auto agreed = chosen != nullptr ? secret::agree({}, half_, chosen->half) : std::nullopt;
    return agreed ? std::optional(secret::seal(*agreed, for_one, text)) : std::nullopt;
}

std::optional<bytes> seals::open_from(const session_id& sender, std::string_view sealed) const {
    auto found = known_.find(sender);
    // A node that a new key is shutting out is heard for some seconds more. It must not offer a key of its own then.
    bool counts = found != known_.end() && found->second.introduced_by == keys_.key;
    auto agreed = counts ? secret::agree({}, half_, found->second.half) : std::nullopt;
    return agreed ? secret::open(*agreed, for_one, sealed) : std::nullopt;
}

void seals::use_next(const session& own, time_point now) {
    if (!keys_.next) return;
    keys_ = {*keys_.next, {}};
    coming_ = own;
    challenged_.clear();
    shut_out_.clear();
    goes_over_ = now + both_sessions;
    forgets_ = now + former_key;
}

bool seals::goes_over(time_point now) {
    if (now < goes_over_ || !coming_) return false;
    goes_over_ = never;
    own_ = *coming_;
    own_made_under_ = keys_.key;
    coming_.reset();
    return true;
}

void seals::shut_out(const std::string& key, const std::set<std::string>& nodes) {
    const auto& newest = keys_.next ? *keys_.next : keys_.key;
    if (secret::name_of(newest) != key) return;
    if (keys_.next) shut_out_ = nodes;
    std::erase_if(known_, [&](const auto& item) {
        return nodes.contains(item.second.sender) && item.second.introduced_by != newest;
    });
}

bool seals::forgets(time_point now) {
    if (now < forgets_) return false;
    forgets_ = never;
    std::erase_if(known_, [this](const auto& item) { return item.second.introduced_by != keys_.key; });
    return true;
}

}  // namespace mainstay::runtime
