// Hands each entry to the functions of its command in log/.
#include "cluster/apply.hpp"

#include <algorithm>
#include <array>

#include "base/codec.hpp"
#include "base/mutation.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/plan_id.hpp"
#include "cluster/refusal_words.hpp"

namespace mainstay::cluster {
namespace {

// Each node reports for itself that a fencing device or an arbitrator does not answer it. People are notified only of
// the first report, and when the trouble is over for all nodes.
bool is_told_already(const state& current, const consensus::entry& item, const description& what) {
    bool counts = what.event == device_event || what.event == arbitrator_event;
    const auto* data = std::get_if<consensus::payload>(&item.body);
    if (!counts || data == nullptr) return false;
    auto said = decode<command>(data->data);
    const auto* event = said ? std::get_if<cluster_event>(&said->body) : nullptr;
    if (event == nullptr) return false;
    auto begin = event->source + ' ' + event->event + ' ';
    auto first = current.alarms.lower_bound(begin);
    bool stands = first != current.alarms.end() && first->first.starts_with(begin);
    if (what.severity != "alarm") return stands;
    return stands && std::next(first) != current.alarms.end() && std::next(first)->first.starts_with(begin);
}

// Each notifier has its own limit, so that one that hangs takes no room from the others.
bool has_room_for_notice(const state& current, const std::string& notifier) {
    constexpr std::ptrdiff_t notices_max = 1000;
    return std::count_if(current.notices.begin(), current.notices.end(), [&notifier](const auto& notice) {
               return std::count(notice.notifiers.begin(), notice.notifiers.end(), notifier) > 0;
           }) < notices_max;
}

// Notes in the state which notifiers want to hear of an entry. So exactly one sender delivers each notice, and a new
// leader knows which ones are still owed.
void queue_notices(state& current, log_index index, const consensus::entry& item, const applied& outcome) {
    if (current.config.cluster.notifiers.empty() || outcome.duplicate) return;
    auto what = describe(current, item, outcome);
    // A notice about a notice would cause another one, without end.
    bool about_itself = what.event == "notified" || what.event == "notify_failed";
    if (about_itself) return;
    pending_notice notice{index, what.event, what.text, what.details, {}};
    for (const auto& notifier : current.config.cluster.notifiers) {
        auto names = [&notifier](const std::string& event) {
            return std::count(notifier.events.begin(), notifier.events.end(), event) > 0;
        };
        // A node that is switched off to break a tie was fenced like any other.
        bool fenced = what.event == "tie_broken" && std::holds_alternative<consensus::voter_set>(item.body);
        bool wanted =
            notifier.events.empty() ? what.severity == "alarm" : names(what.event) || (fenced && names("node_fenced"));
        if (wanted && has_room_for_notice(current, notifier.name)) notice.notifiers.push_back(notifier.name);
    }
    // Each try fails in the same way, so one notice is enough until a fence succeeds.
    auto alarm = current.alarms.find(subject_of(alarm_kind::fence_failed, what.node));
    auto fence = current.fences.find(current.find_node(what.node));
    bool repeated = what.event == "fence_failed" && alarm != current.alarms.end() && fence != current.fences.end() &&
                    alarm->second.since != fence->second.confirmed;
    if (repeated || is_told_already(current, item, what)) return;
    if (notice.notifiers.empty()) return;
    if (!what.node.empty()) notice.details.emplace_back("node", what.node);
    if (!what.package.empty()) notice.details.emplace_back("package", what.package);
    current.notices.push_back(std::move(notice));
}

applied apply_command(state& current, log_index index, const command& item) {
    fold at{current, index, item};
    if (at.entry.origin) {
        auto& mark = at.state.submissions[at.entry.origin];
        bool seen = std::pair{at.entry.origin_boot, at.entry.serial} <= std::pair{mark.boot, mark.serial} &&
                    !mutated(mutation::count_submission_twice);
        if (seen) {
            at.outcome.accepted = false;
            at.outcome.duplicate = true;
            return at.outcome;
        }
        mark = {at.entry.origin_boot, at.entry.serial};
    }
    if (is_package_entry(at.entry)) at.state.newest_package_entry = at.index;
    std::visit([&](const auto& body) { apply(at, body); }, at.entry.body);
    return at.outcome;
}

}  // namespace

applied apply(state& current, log_index index, const consensus::entry& item) {
    applied outcome;
    if (const auto* boot = std::get_if<consensus::boot_entry>(&item.body)) {
        apply_boot(current, *boot, index, outcome);
    } else if (const auto* voters = std::get_if<consensus::voter_set>(&item.body)) {
        apply_voters(current, *voters, index, outcome);
    } else if (const auto* payload = std::get_if<consensus::payload>(&item.body)) {
        auto decoded = decode<command>(payload->data);
        if (decoded && readable(decoded->body)) {
            outcome = apply_command(current, index, *decoded);
        } else {
            // An unknown entry is never skipped (D2). The node stops applying here and says so; a newer version goes
            // on.
            outcome.accepted = false;
            outcome.unknown = true;
            outcome.refusal = "entry " + std::to_string(index.value) + " is of a kind this version does not know";
            return outcome;
        }
    }
    prune_partial_starts(current);
    end_replaced_links(current, outcome);
    current.applied = index;
    queue_notices(current, index, item, outcome);
    return outcome;
}

description describe(const state& after, const consensus::entry& item, const applied& outcome) {
    story told{after, outcome};
    std::string was_so;
    if (const auto* life = std::get_if<consensus::boot_entry>(&item.body)) {
        describe_boot(told, *life);
    } else if (const auto* set = std::get_if<consensus::voter_set>(&item.body)) {
        describe_voters(told, *set);
    } else if (const auto* data = std::get_if<consensus::payload>(&item.body)) {
        auto decoded = decode<command>(data->data);
        // A command that asks for what is so already is shown as "no change", not as refused.
        if (decoded && !outcome.refusal.empty()) was_so = is_so_already(told.state, decoded->body);
        const bool is_report = decoded && (std::holds_alternative<package_report>(decoded->body) ||
                                           std::holds_alternative<package_halt>(decoded->body));
        if (is_report && outcome.refusal.ends_with(is_over_already)) was_so = "this was told late";
        if (decoded) std::visit([&told](const auto& body) { describe(told, body); }, decoded->body);
        if (!decoded) told.say("unknown_entry", "an entry of a kind this version does not know");
    }
    if (!outcome.refusal.empty())
        told.say("refused",
                 told.out.text + (was_so.empty() ? refused_because + outcome.refusal : no_change_because + was_so));
    constexpr std::array ends{"node_fenced", "node_joined", "certified_down", "tie_broken"};
    std::string ended;
    if (std::ranges::contains(ends, told.out.event))
        for (const auto& name : outcome.packages) ended += (ended.empty() ? "" : " ") + name;
    if (!ended.empty()) told.out.details.emplace_back(ended_detail, ended);
    return told.out;
}

verdict verdict_on(const waiting& now, const command_body& asked) {
    return std::visit([&now](const auto& body) { return done(now, body); }, asked);
}

std::string is_so_already(const state& current, const command_body& asked) {
    return std::visit(
        [&current](const auto& body) -> std::string {
            if constexpr (requires { already_so(current, body); }) return already_so(current, body);
            return {};
        },
        asked);
}

}  // namespace mainstay::cluster
