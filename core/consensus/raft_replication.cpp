// Fills the log: appending, matching, committing (R2, R3).
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/mutation.hpp"
#include "consensus/raft.hpp"

namespace mainstay::consensus {

namespace {

// One append carries at most this much, so that a far-behind follower is fed in pieces that fit
// the transport's fragments and one lost piece costs little.
constexpr std::size_t append_entries_max = 64;
constexpr std::size_t append_bytes_max = 32 * 1024;

std::size_t weight_of(const entry& item) {
    const auto* data = std::get_if<payload>(&item.body);
    return 32 + (data != nullptr ? data->data.size() : 0);
}

// Each request brings an answer, a notice of the commit, and an answer to that. With hundreds of entries in one turn,
// the beats would wait behind these for so long that the leader steps down. So a request is added to the one before it,
// if that has not left yet and both fit into one datagram. Returns false if it has to go alone.
bool add_to_unsent(std::vector<outgoing>& unsent, node_id to, const append_request& next) {
    constexpr std::size_t burst = 16;  // fewer messages delay nothing
    constexpr std::size_t datagram_bytes = 1024;
    if (unsent.size() < burst) return false;
    auto last = std::find_if(unsent.rbegin(), unsent.rend(), [to](const auto& item) { return item.to == to; });
    auto* before = last == unsent.rend() ? nullptr : std::get_if<append_request>(&last->body);
    if (before == nullptr || before->term != next.term ||
        before->previous_index.value + before->entries.size() != next.previous_index.value)
        return false;
    std::size_t size = 0;
    for (const auto& item : before->entries) size += weight_of(item);
    for (const auto& item : next.entries) size += weight_of(item);
    if (size > datagram_bytes) return false;
    before->entries.insert(before->entries.end(), next.entries.begin(), next.entries.end());
    before->commit = next.commit;
    return true;
}

}  // namespace

void raft::append(entry_body body, time_point now) {
    std::vector<entry> added;
    added.push_back(entry{term_, std::move(body)});
    record(last_index(), std::move(added));
    tell_all(now);
    advance_commit(now);
}

// There is a new entry, or more is committed. A bystander that is still being fed does not wait.
void raft::tell_all(time_point now) {
    for (node_id peer : peers()) {
        auto& known = progress_[peer];
        bool stands_by = std::binary_search(bystanders_.begin(), bystanders_.end(), peer) && !is_voter(peer);
        if (!stands_by || (known.gathered == never && known.next < last_index())) {
            replicate(peer, now);
        } else if (known.next <= last_index()) {
            known.gathered = std::min(known.gathered, now + gather_time);
        }
    }
}

void raft::set_bystanders(std::vector<node_id> nodes, time_point now) {
    auto former = std::exchange(bystanders_, std::move(nodes));
    if (role_ != role::leader || former == bystanders_) return;
    for (node_id node : former)
        if (!std::binary_search(bystanders_.begin(), bystanders_.end(), node) && progress_.contains(node))
            replicate(node, now);
}

// Each repetition waits twice as long as the one before: a serial line that needs a second for an
// append would otherwise be filled with copies of it and never carry a whole one.
time_point raft::repeat_at(const progress& known) const {
    constexpr std::uint32_t doublings_max = 4;
    if (known.gathered != never) return known.gathered;
    if (known.sent == time_point::min()) return known.sent;
    return std::max(known.sent + times_.resend * (1U << std::min(known.tries, doublings_max)), known.large_until);
}

// Sends everything the follower is not known to have been sent; sends an empty append too, which
// tells the commit index.
void raft::replicate(node_id to, time_point now) {
    auto& known = progress_[to];
    known.gathered = never;
    if (known.had.value > 0) {
        known.sent = now;
        return send_now(to, store_went_back{term_, known.store, known.had});
    }
    if (known.next <= log_.before()) return send_snapshot(to, known, now);
    append_request request;
    request.term = term_;
    request.previous_index = log_index{known.next.value - 1};
    request.previous_term = log_.term_at(request.previous_index).value_or(mainstay::term{});
    std::size_t size = 0;
    bool narrow = is_narrow(to);
    bool again = narrow && known.large >= known.next && known.large_from == known.next;
    if (again && now < known.large_until) return;  // the last copy is still on its way
    for (auto i = known.next; i <= (again ? known.large : last_index()); i.value += 1) {
        const auto& item = at(i);
        auto room = narrow ? narrow_bytes_max : append_bytes_max;
        if (!again && !request.entries.empty() && size + weight_of(item) > room) break;
        if (request.entries.size() == append_entries_max) break;
        size += weight_of(item);
        request.entries.push_back(item);
    }
    request.commit = commit_;
    request.sent = now;
    known.sent = now;
    if (narrow && !request.entries.empty()) {
        auto last = log_index{request.previous_index.value + request.entries.size()};
        if (!again) known.large_first = now;
        if (!again) known.large_commit = commit_;
        known.large = last;
        known.large_from = known.next;
        known.large_until = now + times_.narrow_resend;
        request.sent = known.large_first;
        request.commit = known.large_commit;
        return send_now(to, std::move(request));
    }
    known.next = log_index{known.next.value + request.entries.size()};
    if (size > 2 * append_bytes_max) {
        // Repeat the same bytes, so that the repetition can fill the gaps of lost fragments (node/peers/fragment.hpp).
        auto last = log_index{known.next.value - 1};
        if (known.large != last) known.large_first = now;
        request.sent = known.large_first;
        // At a megabyte per second the request has arrived by then. Earlier copies would only block both ends.
        known.large = last;
        known.large_until = now + times_.resend + duration{static_cast<std::int64_t>(size)};
    }
    // Our own copy may still be on its way to the disk: the follower's answer counts on its own.
    if (narrow || !add_to_unsent(messages_out_, to, request)) send_now(to, std::move(request));
}

bool raft::stored_by_all_limited(log_index index) const {
    if (mutated(mutation::part_of_half_commits)) return stable_index_ >= index;
    return std::all_of(limited_voters_.begin(), limited_voters_.end(), [&](const auto& member) {
        if (member == self_) return stable_index_ >= index;
        auto found = progress_.find(member.node);
        return found != progress_.end() && found->second.store == member.store && found->second.match >= index;
    });
}

void raft::advance_commit(time_point now) {
    if (role_ != role::leader) return;
    auto has = [&](log_index index) {
        return [this, index](const voter& member) {
            if (member == self_) return stable_index_ >= index;
            auto found = progress_.find(member.node);
            bool same = found != progress_.end() &&
                        (found->second.store == member.store || mutated(mutation::lost_store_votes));
            return same && found->second.match >= index;
        };
    };
    auto target = commit_;
    if (limited_) {
        // The entry is committed only when all nodes that elected us have stored it (R3).
        if (stored_by_all_limited(limited_index_)) target = limited_index_;
    } else {
        for (auto i = last_index(); i > commit_ && (at(i).term == term_ || mutated(mutation::commit_former_term));
             i.value -= 1) {
            if (quorum(active_, has(i))) {
                target = i;
                break;
            }
        }
    }
    auto before = commit_;
    if (target > commit_) set_commit(target);
    if (limited_ && commit_ >= limited_index_) {
        limited_ = false;  // then R2 applies
        elected_at_ = now;
    }
    if (commit_ > before) tell_all(now);
    bool removed = active_.size() == 1 && !active_.front().set.contains(self_.node);
    if (removed && may_decide()) step_down(now);
}

void raft::follow(node_id leader, const mainstay::term& term, time_point now) {
    if (term > term_ || role_ != role::follower) become_follower(term, leader, now);
    leader_ = leader;
    leader_heard_ = now;
    failed_tries_ = 0;
    yielding_to_ = node_id{};
    rearm(now);
}

void raft::handle(node_id from, const append_request& request, time_point now) {
    if (request.term.node != from) return;  // R1: only a term's own node leads in it
    if (request.term < term_) {
        send(from, append_answer{term_, false, last_index(), request.sent, self_.store});
        return;
    }
    MAINSTAY_ASSERT(!(request.term == term_ && role_ == role::leader));
    follow(from, request.term, now);
    if (incoming_ && incoming_->write > 0) return;  // the leader asks again after the snapshot is stored
    auto previous = request.previous_index;
    if (previous > last_index()) {
        send(from, append_answer{term_, false, last_index(), request.sent, self_.store});
        return;
    }
    auto here = log_.term_at(previous);
    bool differs = here && *here != request.previous_term;
    if (differs && previous <= commit_) return;  // no valid leader contradicts a committed entry
    if (differs) {
        log_index retry{std::max(commit_.value, previous.value - 1)};
        send(from, append_answer{term_, false, retry, request.sent, self_.store});
        return;
    }
    std::size_t known = 0;  // entries we already hold, or held before a snapshot
    for (; known < request.entries.size(); ++known) {
        log_index index{previous.value + known + 1};
        if (index <= log_.before()) continue;
        if (!log_.holds(index) || at(index).term != request.entries[known].term) break;
    }
    if (known < request.entries.size()) {
        log_index keep{previous.value + known};
        if (keep < commit_) return;
        record(keep, {request.entries.begin() + static_cast<std::ptrdiff_t>(known), request.entries.end()});
    }
    log_index match{previous.value + request.entries.size()};
    verified_ = std::max(verified_, match);
    set_commit(std::min(request.commit, verified_));
    send(from, append_answer{term_, true, match, request.sent, self_.store});
}

void raft::handle(node_id from, const append_answer& answer, time_point now) {
    if (answer.term > term_) {
        become_follower(answer.term, node_id{}, now);
        return;
    }
    if (role_ != role::leader || answer.term != term_) return;
    touched(from, answer.store, answer.sent, now);
    auto& known = progress_[from];
    if (known.store != answer.store) {  // a new store is a new voter, of which we know nothing (R7)
        auto next = known.store ? log_index{1} : known.next;
        auto first = known.store ? log_index{1} : known.first;
        known = progress{};
        known.store = answer.store;
        known.next = next;
        known.first = first;
    }
    if (known.had.value > 0) return;
    // Count the answer only if its request was sent after the follower confirmed `match`. A late answer proves nothing.
    bool lost = !answer.ok && answer.match < known.match && answer.sent > known.match_since;
    if (lost && !mutated(mutation::voter_with_less)) {
        auto had = known.match;
        known = progress{};
        known.store = answer.store;
        known.had = had;
        return replicate(from, now);
    }
    if (answer.ok && answer.match >= known.large) known.large_until = time_point::min();
    if (!answer.ok) {
        // The logs may differ before a large entry. Then its repetition has to begin earlier.
        if (answer.match < known.first) known.first = log_index{answer.match.value + 1};
        // A later request has overtaken a large entry that is still on its way.
        if (now < known.large_until && answer.match < known.large && !is_narrow(from)) return;
        known.next = log_index{std::max(known.match.value + 1, std::min(answer.match, last_index()).value + 1)};
        known.first = known.next;
        replicate(from, now);
        return;
    }
    if (answer.match > last_index() || answer.match <= known.match) return;
    known.match = answer.match;
    known.match_since = now;
    known.tries = 0;
    known.next = std::max(known.next, log_index{known.match.value + 1});
    advance_commit(now);
    if (role_ == role::leader && known.next <= last_index() && known.gathered == never) replicate(from, now);
}

void raft::handle(node_id from, const store_went_back& word, time_point now) {
    if (word.term.node != from || word.term < term_) return;  // R1, as with what is appended
    // A store that starts anew gets no other message from its leader. So follow it now, to answer in its term.
    follow(from, word.term, now);
    if (word.store == self_.store) {
        lost_end_ = true;
        return;
    }
    // Our store already has a new id, so the leader may send entries again.
    send(from, append_answer{term_, false, last_index(), time_point::min(), self_.store});
}

}  // namespace mainstay::consensus
