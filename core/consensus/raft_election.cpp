// Elects the leader: ranked patience, pre-vote, votes, tie-breaks, check-quorum, transfer (architecture.md section 4;
// R1 to R6).
#include <algorithm>

#include "base/assert.hpp"
#include "base/mutation.hpp"
#include "consensus/raft.hpp"

namespace mainstay::consensus {

void raft::become_follower(const mainstay::term& term, node_id leader, time_point now) {
    MAINSTAY_ASSERT(term >= term_);
    bool newer = term > term_;
    term_ = term;
    role_ = role::follower;
    leader_ = leader;
    if (leader) leader_heard_ = now;
    votes_.clear();
    wanted_.clear();
    progress_.clear();
    contact_.clear();
    limited_ = false;
    limited_voters_.clear();
    resend_at_ = never;
    if (newer) {
        verified_ = commit_;
        note_write();
    }
    rearm(now);
}

// How many voters may stand before this one; the present leader is no candidate.
std::int64_t raft::rank() const {
    auto peers = voter_peers();
    return std::count_if(peers.begin(), peers.end(),
                         [this](node_id peer) { return peer < self_.node && peer != leader_; });
}

// The first node in line waits T, and each next one rank_step more. Each failed try adds a random share of T/2, so that
// two candidates that collide once do not collide for ever.
duration raft::patience() {
    auto wait = times_.member_timeout + rank() * times_.rank_step;
    // A new term would throw away the votes that wait in the queue of a serial cable.
    if (role_ == role::candidate && !narrow_.empty()) wait += times_.member_timeout;
    if (failed_tries_ > 0) {
        auto span = (times_.member_timeout / 2 * std::min(failed_tries_, 4U)).count();
        wait +=
            duration{static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(std::max<std::int64_t>(span, 1)))};
    }
    return wait;
}

void raft::rearm(time_point now) { stand_at_ = now + patience(); }

bool raft::up_to_date(log_index index, const mainstay::term& term) const {
    if (mutated(mutation::vote_for_shorter_log)) return true;
    // A node that is in no active set is asked only by nodes that don't know yet that it has left (R3). Its vote need
    // not protect its uncommitted entries, because the other nodes that stored them vote in the sets without it. If it
    // compared those entries, it could block the election in its former set for ever.
    bool left = !active_.empty() && std::none_of(active_.begin(), active_.end(), [this](const active_set& item) {
        return item.set.contains(self_.node);
    });
    auto known = left ? commit_ : last_index();
    return std::pair{term, index} >= std::pair{log_.term_at(known).value_or(log_.last_term()), known};
}

// A member of any active set may stand, because the only node that holds a pending set may be one that the set leaves
// out. A node never stands while a snapshot is being written.
bool raft::may_stand() const {
    if (mute_ || barred_ || (incoming_ && incoming_->write > 0)) return false;
    return std::any_of(active_.begin(), active_.end(), [this](const auto& item) {
        const auto* own = item.set.find(self_.node);
        return own != nullptr && own->store == self_.store;
    });
}

// A voter that hears its leader does not help to replace it. The limit is a little less than T, so that voters that got
// the last beat a moment after the candidate don't cost it a round.
bool raft::hears_leader(time_point now) const {
    if (role_ == role::leader) return now - elected_at_ <= times_.member_timeout || hears_quorum(now);
    return leader_ && now - leader_heard_ < times_.member_timeout - times_.member_timeout / 8;
}

// A leader without a quorum steps down (R6). After any pause, this check comes before everything else.
bool raft::check_quorum(time_point now) {
    if (role_ != role::leader || now - elected_at_ <= times_.member_timeout) return true;
    if (mutated(mutation::lead_without_quorum) || hears_quorum(now)) return true;
    bool tied = half_answers(now);
    step_down(now);
    // The other half sees the tie by now. Stand at once, so that the half that should win does not see it later.
    if (tied) stand_at_ = now;
    return false;
}

bool raft::half_answers(time_point now) const {
    if (active_.empty()) return false;
    const auto& voters = active_.back().set.voters;
    auto here = std::count_if(voters.begin(), voters.end(), [&](const voter& item) {
        auto last = item == self_ ? now : contact(item);
        return last != time_point::min() && now - last <= times_.member_timeout;
    });
    return 2 * static_cast<std::size_t>(here) == voters.size();
}

// The leader's own beats say that it leads no more. So its followers need not wait until it has been silent for T.
void raft::leader_gave_up(time_point now) {
    leader_ = node_id{};
    stand_at_ = std::min(stand_at_, now + (rank() + 1) * times_.rank_step);
}

// Another node knows of a decision that this log lacks. Normally we can't win a majority without it. But our own vote
// may be the majority, if the disk went back to a time when no other node had a vote (seed 4025189379843).
void raft::leave_it_to_others(time_point now) {
    if (role_ == role::leader) return;
    if (role_ != role::follower) become_follower(term_, node_id{}, now);
    stand_at_ = std::max(stand_at_, now + times_.member_timeout);
}

void raft::step_down(time_point now) {
    if (role_ != role::leader) return;
    become_follower(term_, node_id{}, now);
    ++failed_tries_;  // let somebody else try first
    rearm(now);
}

void raft::stand(bool pre, bool transfer, time_point now) {
    // Waiting for a tie-break is not a failure: the half stays as it is.
    if (role_ != role::follower && wanted_.empty()) ++failed_tries_;
    standing_for_ = mainstay::term{term_.round + 1, self_.node};
    transferred_ = transfer;
    votes_.clear();
    wanted_.clear();
    contact_.clear();
    progress_.clear();
    leader_ = node_id{};
    limited_ = false;
    if (pre) {
        role_ = role::pre_candidate;
        votes_[self_.node] = {self_.store, settled_};
    } else {
        role_ = role::candidate;
        term_ = standing_for_;  // send() holds the first request until this term is stored (R1)
        verified_ = commit_;
        note_write();
    }
    rearm(now);
    ask_for_votes(now);
    if (pre) count_votes(now);
}

// Quick repetitions would fill the queue of a serial cable. Then each answer would come after the candidate has given
// up, and no election would ever end.
void raft::ask_for_votes(time_point now) {
    resend_at_ = now + (narrow_.empty() ? times_.resend : std::max(times_.resend, times_.narrow_resend));
    vote_request request{standing_for_, role_ == role::pre_candidate, last_index(), log_.last_term(), now,
                         transferred_};
    for (node_id peer : voter_peers())
        if (!votes_.contains(peer)) send(peer, request);
}

// R2 and R3: every active set needs its majority, or exactly half of it and a tie-break.
void raft::count_votes(time_point now) {
    if (role_ != role::pre_candidate && role_ != role::candidate) return;
    wanted_.clear();
    if (active_.empty()) return;
    bool limited = false;
    bool by_certificate = false;
    std::optional<death_proof> used;
    std::vector<tie_wanted> missing;
    for (const auto& item : active_) {
        auto found =
            weigh(item, votes_, means_, standing_for_, [this](node_id node) { return log_.newest_boot(node); });
        if (found.value == weight::lost) return;
        if (found.value == weight::tie) missing.push_back(found.wanted);
        limited = limited || found.value == weight::broken || found.value == weight::certified;
        by_certificate = by_certificate || found.value == weight::certified;
        if (found.used) used = found.used;
    }
    // R3: the one entry names a subset of the newest set that contains the leader itself.
    bool tied = limited || !missing.empty();
    if (tied && !active_.back().set.contains(self_.node)) return;
    wanted_ = std::move(missing);
    if (!wanted_.empty()) return;
    if (role_ == role::pre_candidate) {
        stand(false, transferred_, now);
    } else {
        lead(limited, std::move(used), by_certificate, now);
    }
}

void raft::lead(bool limited, std::optional<death_proof> proof, bool by_certificate, time_point now) {
    role_ = role::leader;
    leader_ = self_.node;
    elected_at_ = now;
    failed_tries_ = 0;
    yielding_to_ = node_id{};
    transfer_again_ = time_point::min();
    stand_at_ = never;
    resend_at_ = never;
    progress_.clear();
    for (node_id peer : peers()) assume_caught_up(peer);
    limited_ = limited;
    limited_voters_.clear();
    if (limited) append_tie_set(std::move(proof), by_certificate, now);
    if (mutated(mutation::limited_leader_unlimited)) limited_ = false;
}

// Appends the one entry that a limited leader may append (R3). The new voters are those members of the newest set that
// elected this leader. All nodes that elected it must store the entry.
void raft::append_tie_set(std::optional<death_proof> proof, bool by_certificate, time_point now) {
    const auto& newest = active_.back().set;
    voter_set next;
    next.version = newest.version + 1;
    next.kind = newest.kind;  // a tie-break never changes its own kind (R3, R4)
    next.arbitrator = newest.arbitrator;
    next.proof = std::move(proof);
    next.when = wall_;
    if (by_certificate) next.certified = means_.certificate;
    for (const auto& member : newest.voters) {
        auto vote = votes_.find(member.node);
        if (vote != votes_.end() && vote->second.store == member.store) next.voters.push_back(member);
    }
    for (const auto& item : active_)
        for (const auto& member : item.set.voters) {
            auto vote = votes_.find(member.node);
            bool voted = vote != votes_.end() && vote->second.store == member.store;
            bool known = std::ranges::contains(limited_voters_, member);
            if (voted && !known) limited_voters_.push_back(member);
        }
    MAINSTAY_ASSERT(next.contains(self_.node));
    limited_index_ = log_index{last_index().value + 1};
    append(std::move(next), now);
}

// A voter leaves a tie to a candidate before it in line while that candidate is trying. It does not wait for ever,
// because the candidate may not reach its device.
void raft::yield(node_id candidate, time_point now) {
    if (!(candidate < self_.node) || role_ == role::candidate || role_ == role::leader) return;
    if (yielding_to_ != candidate) {
        yielding_to_ = candidate;
        yielding_since_ = now;
    }
    if (now - yielding_since_ >= times_.tie_patience) return;
    if (role_ == role::pre_candidate) {
        role_ = role::follower;
        votes_.clear();
        wanted_.clear();
        resend_at_ = never;
    }
    stand_at_ = std::max(stand_at_, now + times_.member_timeout);
}

void raft::handle(node_id from, const vote_request& request, time_point now) {
    vote_answer answer{request.term, term_, request.pre, false, request.sent, self_.store, settled_};
    bool own_candidate = request.term.node == from;  // R1: only terms with the candidate's own id
    bool loyal = !request.transfer && hears_leader(now);
    if (request.pre) {
        answer.granted = !mute_ && own_candidate && request.term > term_ && !loyal &&
                         up_to_date(request.last_index, request.last_term);
        if (answer.granted) yield(from, now);
        send(from, answer);
        return;
    }
    if (mute_ || !own_candidate || request.term < term_ || loyal) {
        send(from, answer);
        return;
    }
    if (request.term > term_) become_follower(request.term, node_id{}, now);
    answer.own_term = term_;
    answer.granted = up_to_date(request.last_index, request.last_term);
    if (answer.granted) rearm(now);
    send(from, answer);  // sent only when the term is durable; the stored term is the vote
}

void raft::handle(node_id from, const vote_answer& answer, time_point now) {
    if (answer.own_term > term_ && answer.own_term != standing_for_) {
        if (role_ == role::leader && answer.pre) return;
        ++failed_tries_;
        become_follower(answer.own_term, node_id{}, now);
        return;
    }
    bool asked = answer.term == standing_for_ && answer.pre == (role_ == role::pre_candidate) &&
                 (role_ == role::pre_candidate || role_ == role::candidate);
    if (!asked) {
        // A late vote of our own term is a contact all the same.
        if (role_ == role::leader && !answer.pre && answer.granted && answer.term == term_)
            touched(from, answer.store, answer.sent, now);
        return;
    }
    if (!answer.granted) return;
    if (!answer.pre) touched(from, answer.store, answer.sent, now);
    votes_[from] = {answer.store, answer.settled};
    count_votes(now);
}

// ---- tie-breaks ------------------------------------------------------------------------------------

void raft::granted(const tie_grant& grant, time_point now) {
    if (!std::ranges::contains(means_.grants, grant)) means_.grants.push_back(grant);
    count_votes(now);
}

void raft::proven(const death_proof& proof, time_point now) {
    if (!settled_ && !mutated(mutation::unsettled_half)) return;  // R5
    std::erase_if(means_.proofs, [&proof](const auto& item) { return item.proof.node == proof.node; });
    means_.proofs.push_back({proof, term_});
    count_votes(now);
}

void raft::refuted(node_id node) {
    std::erase_if(means_.proofs, [node](const auto& item) { return item.proof.node == node; });
}

void raft::certify(const certificate& paper, time_point now) {
    means_.certificate = paper;
    if (role_ == role::leader) return;
    failed_tries_ = 0;
    if (may_stand()) stand(true, false, now);
}

// ---- transfer ----------------------------------------------------------------------------------------

void raft::transfer(const std::vector<node_id>& to, time_point now) {
    if (!may_decide() || now < transfer_again_) return;
    for (const auto& member : active_.back().set.voters) {
        auto known = progress_.find(member.node);
        bool asked = std::ranges::contains(to, member.node);
        if (!asked || !caught_up(member, now) || known->second.match != last_index()) continue;
        transfer_again_ = now + times_.member_timeout;
        send(member.node, stand_now{term_});
        return;
    }
}

// Nobody has checked that this log is long enough to win. So the pre-vote comes first, which deposes no leader.
void raft::relieve_leader(time_point now) {
    if (role_ != role::follower || now < transfer_again_ || !may_stand()) return;
    transfer_again_ = now + times_.member_timeout / 2;
    stand(true, true, now);
}

void raft::handle(node_id from, const stand_now& request, time_point now) {
    if (request.term != term_ || from != leader_ || role_ != role::follower || !may_stand()) return;
    stand(false, true, now);
}

}  // namespace mainstay::consensus
