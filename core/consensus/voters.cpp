#include "consensus/voters.hpp"

#include <algorithm>
#include <tuple>

namespace mainstay::consensus {

int losses_survived(std::size_t size, std::size_t alive, bool tie_works) {
    bool half_will_do = tie_works && size % 2 == 0;
    auto needed = half_will_do ? size / 2 : size / 2 + 1;
    return static_cast<int>(alive) - static_cast<int>(needed);
}

namespace {

const candidate_voter* find(const voter_wish& wish, node_id node) {
    for (const auto& item : wish.members)
        if (item.who.node == node) return &item;
    return nullptr;
}

bool stays(const voter_wish& wish, const voter& member) {
    const auto* known = find(wish, member.node);
    return known != nullptr && known->who == member && known->alive && !known->leaving;
}

// A member that will be there for the next failure. A leader that is leaving hands its leadership over first.
bool counts(const voter_wish& wish, const voter& member) {
    const auto* known = find(wish, member.node);
    return stays(wish, member) || (known != nullptr && known->who == member && member.node == wish.leader);
}

// Rates a set, by these criteria in order: it has no member that was removed from the configuration; some member stays;
// the losses that it survives with the tie-break; those without it; it can't be split into two halves.
std::tuple<bool, bool, int, int, bool> worth(const std::vector<voter>& set, const voter_wish& wish) {
    auto alive = static_cast<std::size_t>(
        std::count_if(set.begin(), set.end(), [&](const auto& item) { return counts(wish, item); }));
    bool any = std::any_of(set.begin(), set.end(), [&](const auto& item) { return stays(wish, item); });
    bool known =
        std::all_of(set.begin(), set.end(), [&](const auto& item) { return find(wish, item.node) != nullptr; });
    return {known, any, losses_survived(set.size(), alive, wish.tie_works), losses_survived(set.size(), alive, false),
            set.size() % 2 == 1 || wish.tie_works};
}

// True if more than half of the set would store it now. A set in the log can't be taken back. If it waits for a node
// that never returns, the present set is blocked too.
bool would_commit(const std::vector<voter>& set, const voter_wish& wish) {
    auto there = std::count_if(set.begin(), set.end(), [&](const auto& item) {
        const auto* known = find(wish, item.node);
        return known != nullptr && known->who == item && known->caught_up;
    });
    return 2 * static_cast<std::size_t>(there) > set.size();
}

// Learners take the free places, the lowest number first.
void fill(std::vector<voter>& set, const voter_wish& wish) {
    for (const auto& item : wish.members) {
        if (set.size() >= voters_max) break;
        bool there =
            std::any_of(set.begin(), set.end(), [&](const auto& known) { return known.node == item.who.node; });
        if (!there && item.alive && item.caught_up && !item.leaving) set.push_back(item.who);
    }
    std::sort(set.begin(), set.end());
}

// Drops the last voter that is not needed, because without a tie-break an even number survives no more than one voter
// less. A set of two is never reduced: the other node would have no vote that an administrator could certify.
std::vector<voter> made_odd(std::vector<voter> set, const voter_wish& wish) {
    if (set.size() % 2 == 1 || set.size() <= 2) return set;
    for (auto i = set.size(); i-- > 0;)
        if (set[i].node != wish.leader) {
            set.erase(set.begin() + static_cast<std::ptrdiff_t>(i));
            break;
        }
    return set;
}

}  // namespace

std::optional<voter_set> next_voters(const voter_set& base, const voter_wish& wish) {
    std::vector<voter> grown;
    std::vector<voter> living;
    for (const auto& member : base.voters) {
        const auto* known = find(wish, member.node);
        if (known == nullptr) continue;  // taken out of the configuration
        bool lost_store = known->who.store != member.store;
        if (!lost_store || !known->alive) grown.push_back(member);
        if (counts(wish, member)) living.push_back(member);
    }
    fill(grown, wish);
    fill(living, wish);
    auto best = base.voters;
    auto consider = [&](const std::vector<voter>& option) {
        bool leads =
            std::any_of(option.begin(), option.end(), [&](const auto& item) { return item.node == wish.leader; });
        if (leads && option != best && would_commit(option, wish) && worth(option, wish) > worth(best, wish))
            best = option;
    };
    consider(grown);
    consider(living);
    if (grown.size() % 2 == 0) consider(made_odd(grown, wish));
    if (living.size() % 2 == 0) consider(made_odd(living, wish));
    bool other_kind = wish.kind != base.kind;
    bool other_arbitrator = wish.kind == tie_break::arbitrator && wish.arbitrator && wish.arbitrator != base.arbitrator;
    if (best == base.voters && !wish.renew && !other_kind && !other_arbitrator) return std::nullopt;
    voter_set next;
    next.version = base.version + 1;
    next.voters = std::move(best);
    next.kind = wish.kind;
    if (wish.kind == tie_break::arbitrator) next.arbitrator = wish.arbitrator ? wish.arbitrator : base.arbitrator;
    return next;
}

}  // namespace mainstay::consensus
