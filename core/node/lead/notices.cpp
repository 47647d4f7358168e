#include "node/lead/notices.hpp"

#include <algorithm>

#include "node/peers/hearing.hpp"

namespace mainstay::node {

namespace {

constexpr duration notice_timeout{60'000'000};

// The sender is the first node of the notifier_node list that is there; without a list it is the leader.
bool sends_for(const view& now, const notifier& item) {
    bool by_leader = item.nodes.empty();
    if (by_leader) return now.raft.leads() && !now.raft.limited() && now.raft.may_decide();
    for (const auto& name : item.nodes) {
        auto found = now.state.nodes.find(now.state.find_node(name));
        if (found == now.state.nodes.end() || now.state.too_old(found->first)) continue;
        if (found->second.status == cluster::node_status::up) return found->first == now.self.id;
    }
    return false;
}

}  // namespace

void notices::answered(turn& now, const plugin_answer& answer) {
    auto open = notices_open_.extract(answer.request);
    if (open.empty()) return;
    const auto& [entry, name] = open.mapped();
    now.submit(cluster::notified{name, entry, answer.outcome == call_outcome::ok, answer.text});
}

bool notices::misses_leader(const view& now) {
    constexpr duration patience{30'000'000};
    if (is_led(now) || !now.state.formed() || now.self.leaves || led_at_ == time_point::min()) {
        led_at_ = now.at;
        return told_no_leader_ = false;
    }
    return now.at - led_at_ >= patience && !std::exchange(told_no_leader_, true);
}

void tell_no_leader(turn& now, const std::string& waits_for) {
    const std::string event = "no_leader";
    const auto& config = now.state.config.cluster;
    auto text = "no leader is heard by " + now.self.name +
                ", which starts no packages without one, but may still run some: " + waits_for;
    for (const auto& item : config.notifiers)
        if (item.events.empty() || std::count(item.events.begin(), item.events.end(), event) > 0)
            now.out.call(asker::notices, item.name, "notify",
                         {{"node", now.self.name}, {"event", event}, {"text", text}, {"cluster", config.name}},
                         notice_timeout);
}

// Exactly one sender cluster-wide. Delivery is logged, so a new one knows what is owed.
void notices::send(turn& now) {
    if (now.state.notices.empty() || !now.settled()) return;
    std::set<std::string> mine;
    for (const auto& item : now.state.config.cluster.notifiers)
        if (sends_for(now, item)) mine.insert(item.name);
    for (const auto& notice : now.state.notices) {
        for (const auto& notifier : notice.notifiers) {
            if (!mine.contains(notifier)) continue;
            // Send one notice at a time. Else those behind a hanging one would run out of time without having been
            // tried.
            bool busy = std::any_of(notices_open_.begin(), notices_open_.end(),
                                    [&notifier](const auto& item) { return item.second.second == notifier; });
            if (busy) continue;
            if (!notices_sent_.emplace(notice.entry, notifier).second) continue;
            auto details = notice.details;
            details.emplace_back("event", notice.event);
            details.emplace_back("text", notice.text);
            details.emplace_back("cluster", now.state.config.cluster.name);
            details.emplace_back("entry", std::to_string(notice.entry.value));
            notices_open_[now.out.call(asker::notices, notifier, "notify", std::move(details), notice_timeout)] = {
                notice.entry, notifier};
        }
    }
}

}  // namespace mainstay::node
