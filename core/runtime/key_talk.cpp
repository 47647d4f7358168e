#include "runtime/key_talk.hpp"

namespace mainstay::runtime {

void key_talk::resume(const cluster_keys& keys, time_point now) {
    if (keys.next) (void)coming_.takes("another node", *keys.next, now - keys.next_age);
}

void key_talk::spread(const seal_key& item, const std::vector<std::string>& nodes, time_point now) {
    if (!coming_.takes(name_, item, now)) return out_.tell(key_spread_end{{}, coming_.holder()});
    sealing_.accept(item);
    sealing_.doubt_halves();
    spreading_.begin(item, nodes, now);
}

void key_talk::use_spread_key(const std::vector<std::string>& nodes, time_point now) {
    use_next(now);
    watching_.begin(spreading_.key(), nodes, now);
}

void key_talk::stored(const seal_key& item) {
    if (coming_.is_named(secret::name_of(item))) sealing_.accept(item);
}

void key_talk::follow(time_point now) {
    use_next(now);
    out_.tell(next_key_used{});
    // The node that has offered the key waits for a hello. In a large cluster its turn may be far off.
    for (const auto& word : sealing_.hello()) out_.greet(coming_.holder(), word);
}

void key_talk::use_next(time_point now) {
    coming_.free();
    sealing_.use_next(new_session(), now);
    out_.session_began(now);
}

void key_talk::drop_next() {
    coming_.free();
    sealing_.drop_next();
    out_.tell(next_key_given_up{});
}

void key_talk::tick(time_point now) {
    for (const auto& node : spreading_.due(now)) {
        for (const auto& word : sealing_.challenges_for(node, now)) out_.greet(node, word);
        if (auto sealed = sealing_.seal_for(node, secret::view_of(spreading_.key())))
            out_.send(node, frame_kind::key_offered, std::move(*sealed));
    }
    if (auto end = spreading_.ended(now)) {
        if (!end->missing.empty() || !end->busy.empty()) {
            drop_next();
            out_.send("", frame_kind::key_given_up, secret::name_of(spreading_.key()));
        }
        out_.tell(std::move(*end));
    }
    if (auto end = watching_.ended(now)) out_.tell(key_use_end{std::move(end->missing)});
}

void key_talk::greeted_by(const seals::greeted& word, time_point now) {
    // After a change that was broken off, the greeting may be a recording. A new session has answered a fresh
    // challenge.
    if (word.by_next && (coming_.is_awaited(now) || word.is_new_session)) follow(now);
    if (word.is_hello) watching_.answered(word.sender);
    // A session may be learned a second time. Somebody with the key may have pushed its counter ahead before.
    if (word.is_new_session) coming_.forget_counter(word.sender);
}

void key_talk::pong_heard(const seals::opened& pong, time_point asked) {
    auto& known = dates_[pong.sender];
    if (asked > known.at) known = {pong.session, pong.counter, asked};
}

// Somebody may keep the offer of a failed change, and deliver it after a later change. It would replace the key in use.
bool key_talk::is_fresh(const seals::opened& offer, time_point now) const {
    auto known = dates_.find(offer.sender);
    return known != dates_.end() && known->second.session == offer.session && known->second.counter < offer.counter &&
           known->second.at >= now - offer_age_max;
}

bool key_talk::take(const seals::opened& item, time_point now) {
    if (item.kind == frame_kind::key_taken) spreading_.taken(item.sender, item.body);
    if (item.kind == frame_kind::key_refused) spreading_.refused(item.body);
    if (item.kind != frame_kind::key_offered && item.kind != frame_kind::key_given_up) return true;
    if (!coming_.is_newest(item.sender, bytes(item.session.begin(), item.session.end()), item.counter)) return true;
    if (item.kind == frame_kind::key_given_up) {
        // An earlier build names no key. Any other key may be the one that the sender uses already.
        if (item.sender == coming_.holder() && (item.body.empty() || coming_.is_named(item.body))) drop_next();
        return true;
    }
    auto raw = sealing_.open_from(item.session, item.body);
    if (!raw) {  // somebody with the key may have left a wrong half under the sender's name
        sealing_.doubt_half_of(item.session);
        for (const auto& word : sealing_.challenges_for(item.sender, now)) out_.greet(item.sender, word);
    }
    auto key = raw ? secret::key_from(*raw) : std::nullopt;
    if (!key || !is_fresh(item, now)) return false;
    if (!coming_.takes(item.sender, *key, now)) {
        out_.send(item.sender, frame_kind::key_refused, coming_.holder());
        return true;
    }
    // key.next is about to be replaced. Its former key must not come into use, or the disk would have another one.
    if (!sealing_.is_next(secret::name_of(*key))) sealing_.drop_next();
    out_.tell(key_offered{item.sender, *key});
    return true;
}

}  // namespace mainstay::runtime
