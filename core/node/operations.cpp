#include "node/operations.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/dependents.hpp"
#include "cluster/log/waiting.hpp"
#include "cluster/service_warnings.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"

namespace mainstay::node {

namespace {

cluster::verdict verdict_on(const cluster::state& state, const cluster::command_body& asked, generation before,
                            node_id self, std::span<const std::string> followers = {}, node_id from = {}) {
    auto choose = [&state](const std::string& package) {
        auto next = policy::choose(state, package);
        return cluster::waiting::choice{next.node, std::move(next.reason)};
    };
    return cluster::verdict_on({state, before, self, choose, followers, from}, asked);
}

std::string subject(const cluster::command_body& asked) {
    return std::visit(
        [](const auto& body) -> std::string {
            if constexpr (requires { body.package; }) {
                return body.package;
            } else {
                return {};
            }
        },
        asked);
}

// A service without a ready command counts as running once it is started. If its command is wrong, it ends at once.
constexpr duration watched_after_start{500'000};

bool is_worth_watching(const cluster::state& state, const cluster::command_body& asked) {
    bool starts = std::holds_alternative<cluster::package_start_asked>(asked) ||
                  std::holds_alternative<cluster::package_move>(asked);
    const auto* config = starts ? state.find_package(subject(asked)) : nullptr;
    return config != nullptr && !config->everywhere() &&
           std::any_of(config->services.begin(), config->services.end(),
                       [](const auto& item) { return item.probes.ready_command.empty(); });
}

// The verdict on a watched start after this entry. `answer` is what was true at the end of the start.
cluster::verdict verdict_after_start(const std::string& package, const happened& what, const std::string& answer) {
    if (what.package != package || what.refused) return {};
    if (what.event == "service_restarted") return cluster::verdict::done(answer + "; but " + what.text);
    if (what.event == "package_failed" || what.event == "service_down")
        return cluster::verdict::failed("package " + package + " has started, but did not stay up (see hactl explain " +
                                        package + "): " + what.text);
    return what.event == "package_halting" ? cluster::verdict::done(answer + "; it is being halted again")
                                           : cluster::verdict{};
}

// The node that watches a package which is put into maintenance; or none. A node that is lost may still do that.
node_id maintained_on(const cluster::state& state, const cluster::command_body& asked) {
    const auto* body = std::get_if<cluster::package_maintenance>(&asked);
    const auto found = body != nullptr && body->on ? state.packages.find(body->package) : state.packages.end();
    if (found == state.packages.end() || !found->second.active()) return {};
    const auto owner = state.nodes.find(found->second.owner);
    if (owner == state.nodes.end()) return {};
    const bool rests = owner->second.status != cluster::node_status::up && state.is_detached(owner->first);
    return rests ? node_id{} : owner->first;
}

}  // namespace

std::string changes_since(const std::deque<happened>& history, log_index entry) {
    constexpr std::size_t shown_max = 3;
    // No decision depends on these events.
    static const std::set<std::string_view> idle{
        "refused",        "notified",       "notify_failed",   "feature_level",   "service_restarted", "restarts_reset",
        "voters_changed", "leader_changed", "parts_looked_at", "service_excused", "command_given_up"};
    std::string text;
    std::size_t found = 0;
    for (const auto& item : history) {
        if (item.index <= entry || item.refused || idle.contains(item.event)) continue;
        if (++found > shown_max) continue;
        text += (text.empty() ? "" : "; ") + item.text;
        if (!item.actor.empty() && item.actor != "policy" && item.actor != "cluster") text += " by " + item.actor;
    }
    if (found > shown_max) text += "; and " + std::to_string(found - shown_max) + " more, see hactl history";
    return text.empty() ? text : ": " + text;
}

std::string against_overtaken_move(const std::deque<happened>& history, const std::string& package, log_index entry,
                                   wall_time asked) {
    for (auto item = history.rbegin(); item != history.rend() && item->index > entry; ++item) {
        const bool is_request = item->event == "package_move_asked" || item->event == "package_start_asked";
        // An older request may reach this node late.
        if (is_request && !item->refused && item->package == package && item->when >= asked)
            return "another request came while the nodes looked at their files (" + item->text + " by " + item->actor +
                   "). This move is dropped; ask again if you still want it";
    }
    return {};
}

bool node_is_empty(const cluster::state& state, const std::string& node) {
    return verdict_on(state, cluster::node_admin{node, false}, {}, {}).over;
}

void operations::add(std::uint64_t id, std::uint64_t serial, cluster::command_body asked, time_point deadline,
                     node_id self) {
    operation item;
    item.self = self;
    item.serial = serial;
    item.asked = std::move(asked);
    item.deadline = deadline;
    waiting_[id] = std::move(item);
}

void operations::counted(std::uint64_t serial, const cluster::state& state, const cluster::applied& outcome,
                         effects& out) {
    for (auto& [id, item] : waiting_) {
        if (item.serial != serial || item.accepted) continue;
        if (!outcome.accepted && !outcome.refusal.ends_with(cluster::not_over)) {
            out.add(admin_done{id, admin_result::refused, outcome.refusal});
            waiting_.erase(id);
            return;
        }
        if (!outcome.accepted) out.add(admin_progress{id, "this halt has begun already; waits for its end"});
        item.accepted = true;
        item.deadline = never;
        auto found = state.packages.find(subject(item.asked));
        if (found != state.packages.end()) item.before = found->second.generation;
        if (found != state.packages.end() && found->second.active()) item.from = found->second.owner;
        if (const auto* move = std::get_if<cluster::package_move>(&item.asked))
            item.tied = cluster::tied_packages(state, move->package);
        check(id, item, state, out);
        break;
    }
    for (auto id : std::exchange(finished_, {})) waiting_.erase(id);
}

void operations::overtaken(std::uint64_t serial, effects& out) {
    for (const auto& [id, item] : waiting_) {
        if (item.accepted || item.serial > serial) continue;
        out.add(admin_done{id, admin_result::unconfirmed,
                           "it has been decided while this node was behind; what became of it: hactl history"});
        finished_.push_back(id);
    }
    for (auto id : std::exchange(finished_, {})) waiting_.erase(id);
}

void operations::check(std::uint64_t id, operation& item, const cluster::state& state, effects& out) {
    auto found = verdict_on(state, item.asked, item.before, item.self, item.followers, item.from);
    if (const auto owner = maintained_on(state, item.asked); found.is_done() && owner && owner != item.self) {
        unconfirmed_[id] = {owner, state.node_name(owner), state.applied, std::move(found.text)};
        finished_.push_back(id);
    } else if (found.is_done() && (is_worth_watching(state, item.asked) || !item.followers.empty())) {
        item.answer = std::move(found.text);
    } else {
        finish_if_over(id, found, out);
    }
}

void operations::finish_if_over(std::uint64_t id, const cluster::verdict& found, effects& out) {
    if (!found.over) return;
    out.add(admin_done{id, found.has_failed ? admin_result::failed : admin_result::done, found.text});
    finished_.push_back(id);
}

void operations::applied(const cluster::state& state, const happened& what, effects& out) {
    for (auto& [id, item] : waiting_) {
        if (!item.accepted) continue;
        auto name = subject(item.asked);
        if (what.event == "package_halting" && item.answer.empty() && item.tied.erase(what.package) > 0)
            item.followers.push_back(what.package);
        if (std::count(item.followers.begin(), item.followers.end(), what.package) > 0) name = what.package;
        if (!item.answer.empty()) {
            finish_if_over(id, verdict_after_start(name, what, item.answer), out);
            continue;
        }
        if (!what.text.empty() && (name.empty() || what.package == name || what.package.empty()))
            out.add(admin_progress{id, what.text});
        check(id, item, state, out);
    }
    for (auto id : std::exchange(finished_, {})) waiting_.erase(id);
}

void operations::confirm(time_point now, duration limit, effects& out,
                         const std::function<log_index(node_id)>& commit_of) {
    for (auto& [id, item] : std::exchange(unconfirmed_, {})) {
        item.deadline = std::min(item.deadline, now + limit);
        if (commit_of(item.owner) >= item.entry)
            out.add(admin_done{id, admin_result::done, item.answer});
        else if (now < item.deadline)
            unconfirmed_[id] = std::move(item);
        else
            out.add(
                admin_done{id, admin_result::unconfirmed,
                           "the maintenance is recorded, but node " + item.owner_name +
                               " has not confirmed it. "
                               "Until hactl status on that node shows it, the node halts the package if a part stops"});
    }
}

std::vector<std::uint64_t> operations::expire(time_point now, bool has_leader, effects& out) {
    std::vector<std::uint64_t> serials;
    for (auto& [id, item] : waiting_) {
        if (!item.answer.empty()) item.deadline = std::min(item.deadline, now + watched_after_start);
        if (item.deadline > now) continue;
        if (!item.answer.empty()) {
            finish_if_over(id, cluster::verdict::done(item.answer), out);
            continue;
        }
        out.add(admin_done{id, has_leader ? admin_result::unconfirmed : admin_result::no_leader,
                           has_leader
                               ? "not confirmed in time; it may still take effect: hactl history"
                               : "no leader: the cluster has no quorum; nothing was done unless history shows it"});
        serials.push_back(item.serial);
        finished_.push_back(id);
    }
    for (auto id : std::exchange(finished_, {})) waiting_.erase(id);
    return serials;
}

time_point operations::deadline() const {
    auto due = never;
    for (const auto& [id, item] : waiting_) due = std::min(due, item.deadline);
    for (const auto& [id, item] : unconfirmed_) due = std::min(due, item.deadline);
    return due;
}

}  // namespace mainstay::node
