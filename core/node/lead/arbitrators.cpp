#include "node/lead/arbitrators.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "node/peers/hearing.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

constexpr duration arbitrator_period{5'000'000};
constexpr duration arbitrator_again{1'000'000};
constexpr int periods_to_lost = 3;

// The value after `key=`; empty when it is not there.
std::string field_of(const std::string& text, const std::string& key) {
    auto at = (" " + text).find(" " + key + "=");
    if (at == std::string::npos) return {};
    auto begin = at + key.size() + 1;
    return text.substr(begin, text.find(' ', begin) - begin);
}

// Earlier answers say nothing about an arbitrator at another address. So it is asked again at once.
void note_settings(const arbitrator_config& item, arbitrator_view& known) {
    auto settings = item.plugin;
    for (const auto& param : item.params) settings.append("\n").append(param.name).append(" ").append(param.value);
    auto former = std::exchange(known.settings, settings);
    if (former.empty() || former == settings) return;
    known.changed = true;
    known.open = {};
    known.asked = time_point::min();
}

void say_of_arbitrator(turn& now, const std::string& name, arbitrator_view& known, bool lost) {
    known.is_lost = lost;
    // The log forgets the alarm when this node is lost, so it may have to be raised once more.
    const auto subject = cluster::arbitrator_alarm(name, now.self.name);
    if (now.state.alarms.contains(subject) == lost || now.ask.is_open(subject)) return;
    cluster::cluster_event event{
        now.self.id, name, cluster::arbitrator_event, lost ? "alarm" : "info", {{"target", now.self.name}}};
    if (lost && known.ahead != 0) event.details.emplace_back("ahead", std::to_string(known.ahead));
    if (lost && !known.trouble.empty()) event.details.emplace_back("said", known.trouble);
    if (lost && known.refuses) event.details.emplace_back("answers", "yes");
    now.ask.submit_about(now, subject, std::move(event));
}

}  // namespace

request_id tell_voter_set(turn& now, asker who, const std::string& arbitrator, duration timeout) {
    const auto& base = now.raft.active().front();
    return now.out.call(who, arbitrator, "told",
                        {{"cluster", fmt::format("{:x}", now.state.cluster.value)},
                         {"store", fmt::format("{:x}", base.set.arbitrator.value)},
                         {"version", std::to_string(base.set.version)},
                         {"term_round", std::to_string(base.term.round)},
                         {"term_node", std::to_string(base.term.node.value)},
                         {"node", std::to_string(now.self.id.value)}},
                        timeout);
}

std::uint64_t later_voter_set(const view& now, const plugin_answer& item) {
    if (item.outcome != call_outcome::ok || now.raft.active().empty()) return 0;
    const auto floor = std::strtoull(field_of(item.text, "floor").c_str(), nullptr, 10);
    return floor > now.raft.active().back().set.version ? floor : 0;
}

bool arbitrator_view::has_just_answered(time_point at) const {
    return answered != time_point::min() && at - answered <= 2 * arbitrator_again;
}

void arbitrators::forget() {
    for (auto& [name, item] : arbitrators_) item = arbitrator_view{};
    arbitrators_asked_.clear();
}

// Nobody asks those any more, so they would never count as lost. The voter set would name their store for ever.
void arbitrators::forget_removed(const cluster_config& cluster) {
    auto is_gone = [&list = cluster.arbitrators](const std::string& name) {
        return std::none_of(list.begin(), list.end(), [&name](const auto& item) { return item.name == name; });
    };
    std::erase_if(arbitrators_, [&](const auto& item) { return is_gone(item.first); });
    std::erase_if(arbitrators_asked_, [&](const auto& item) { return is_gone(item.second.first); });
}

// An arbitrator is told a version only once that is committed (R4a). Its answer shows whether it is there, whether it
// still has its store, and whether the present grant is used up.
void arbitrators::ask(turn& now) {
    look_at_arbitrators_ = never;
    forget_removed(now.state.config.cluster);
    if (now.times.tie_break != cluster_config::tie::arbitrator || now.raft.active().size() != 1) return;
    const auto& base = now.raft.active().front();
    for (const auto& item : now.state.config.cluster.arbitrators) {
        auto& known = arbitrators_[item.name];
        note_settings(item, known);
        // A new version is told at once, but repeated only after a pause: a call to a broken arbitrator fails without
        // delay.
        bool news = std::max(known.told, known.tried) < base.set.version;
        // The only voter needs a fresh answer before it shares its vote.
        bool again = known.told < base.set.version || (now.raft.leads() && base.set.voters.size() == 1);
        auto due = known.asked == time_point::min() || (news && !known.open) ? now.at
                   : again                                                   ? known.asked + arbitrator_again
                                                                             : known.asked + arbitrator_period;
        // Nobody has asked the arbitrator for a while. Its time to answer counts from now.
        if (known.asked == time_point::min() || now.at - known.asked > 2 * arbitrator_period) known.since = now.at;
        if (now.at - std::max(known.answered, known.since) > periods_to_lost * arbitrator_period)
            say_of_arbitrator(now, item.name, known, true);
        if (due > now.at || (known.open && now.at < known.asked + item.timeout)) {
            look_at_arbitrators_ = std::min(look_at_arbitrators_, std::max(due, now.at + duration{1'000}));
            continue;
        }
        known.asked = now.at;
        known.tried = base.set.version;
        known.open = tell_voter_set(now, asker::arbitrators, item.name, item.timeout);
        arbitrators_asked_[known.open] = {item.name, base.set.version};
        look_at_arbitrators_ = std::min(look_at_arbitrators_, now.at + (again ? arbitrator_again : arbitrator_period));
    }
}

bool arbitrators::misses_named_store(const view& now) const {
    if (now.raft.leads() || !is_led(now) || now.raft.active().empty()) return false;
    const auto named = now.raft.active().back().set.arbitrator;
    const auto& list = now.state.config.cluster.arbitrators;
    return named && std::all_of(list.begin(), list.end(), [&](const auto& item) {
               auto known = arbitrators_.find(item.name);
               return known != arbitrators_.end() && known->second.store && known->second.store != named;
           });
}

// Two names may lead to one arbitrator: by a mistake, or because somebody redirects the requests for a dead one.
std::string arbitrators::other_with_store(const view& now, const std::string& name, store_id store) const {
    for (const auto& item : now.state.config.cluster.arbitrators) {
        auto other = arbitrators_.find(item.name);
        if (!store || item.name == name || other == arbitrators_.end()) continue;
        const auto& known = other->second;
        if (known.store == store && known.trouble.empty() && !known.changed) return item.name;
    }
    return {};
}

void arbitrators::answered(turn& now, const plugin_answer& item) {
    auto asked = arbitrators_asked_.find(item.request);
    if (asked == arbitrators_asked_.end()) return;
    auto [name, version] = asked->second;
    arbitrators_asked_.erase(asked);
    auto& known = arbitrators_[name];
    if (known.open == item.request && item.outcome == call_outcome::ok) known.changed = false;
    if (known.open == item.request) known.open = {};
    known.ahead = 0;
    known.trouble = item.outcome == call_outcome::ok ? "" : item.text;
    known.refuses = item.outcome == call_outcome::failed;
    if (item.outcome != call_outcome::ok) return;
    // It knows a later voter set than this node, and so would refuse its tie. If that lasts, it counts as lost.
    if (const auto later = later_voter_set(now, item); later != 0) {
        // A node that is cut off from the leader is only behind.
        if (is_led(now))
            known.ahead = later;
        else
            known.since = now.at;
        return;
    }
    const store_id store{std::strtoull(field_of(item.text, "store").c_str(), nullptr, 16)};
    if (auto twin = other_with_store(now, name, store); !twin.empty()) {
        known.trouble = "it and " + twin + " lead to the same disk or machine, so there is no spare. Check both";
        known.refuses = true;
        return;
    }
    // A new leader knows no stores yet. An alarm ends only when this answer can be compared with the others.
    auto is_unknown = [&known](const auto& other) {
        return &other.second != &known && other.second.open && !other.second.store && other.second.trouble.empty();
    };
    if (now.state.alarms.contains(cluster::arbitrator_alarm(name, now.self.name)) &&
        std::any_of(arbitrators_.begin(), arbitrators_.end(), is_unknown))
        return;
    known.store = store;
    known.told = std::max(known.told, version);
    // After a replacement the leader names the new store within seconds. If it does not, it sees another one.
    if (misses_named_store(now)) {
        known.trouble = "this node and the leader reach different disks or machines under that name";
        known.refuses = true;
        return;
    }
    known.answered = now.at;
    known.used_up = known.told == version && field_of(item.text, "granted") == "1";
    say_of_arbitrator(now, name, known, false);
}

}  // namespace mainstay::node
