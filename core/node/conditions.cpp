// Monitored subnets and generic resources, as they concern this node: what it has to say about them, and what
// its packages have to know (SG 3.5, 3.7).
#include <algorithm>
#include <utility>

#include "node/node.hpp"

namespace mainstay::node {

void node::handle(const subnets_seen& item) {
    auto former = std::exchange(subnets_, {});
    for (const auto& [subnet, up] : item.subnets) {
        // The way to a fencing device may lead through it. With one link the loss is a tie, and the device is needed.
        if (up != former[subnet].is_up() && links_.size() > 1) devices_.ask_again();
        (subnets_[subnet] = former[subnet]).seen(up, at_.now);
    }
}

// Only what differs from the log; one word about a subnet at a time.
void node::report_subnets() {
    if (subnets_.empty() || !settled() || stopped_applying_) return;
    auto known = state_.subnets.find(self_);
    for (const auto& subnet : state_.monitored_subnets()) {
        auto seen = subnets_.find(subnet);
        if (seen == subnets_.end() || words_open_.contains(subnet)) continue;
        auto logged =
            known == state_.subnets.end() ? decltype(known->second.find(subnet)){} : known->second.find(subnet);
        bool up = seen->second.is_up();
        if (known != state_.subnets.end() && logged != known->second.end() && logged->second.up == up) continue;
        if (seen->second.is_in_grace(at_.now) && state_.has_subnet_grace(self_, subnet)) continue;
        words_open_[subnet] = submit_command(cluster::subnet_seen{self_, boot_, subnet, up}, name_);
    }
}

// One heartbeat link that is dead while others work: somebody has to hear of it before the next fault.
void node::report_links() {
    bool ready = settled() && !stopped_applying_ && !leaving_ && !state_.former_links;
    if (!ready) return;
    const auto configured = effective_links(state_.config.cluster);
    for (const auto& [link, reason] : links_) {
        auto subject = cluster::link_alarm(link, name_);
        // One of former times, which the own file still has, is nobody's loss.
        bool counts = std::any_of(configured.begin(), configured.end(),
                                  [&link = link](const auto& item) { return item.name == link; });
        bool dead = counts && dead_links_.contains(link);
        if (dead == state_.alarms.contains(subject) || words_open_.contains(subject)) continue;
        words_open_[subject] = submit_command(
            cluster::cluster_event{self_, link, cluster::link_event, dead ? "alarm" : "info", {{"target", name_}}},
            name_);
    }
}

void node::handle(const strays_seen& item) { strays_ = item; }

void node::report_strays() {
    if (!settled() || stopped_applying_ || leaving_) return;
    auto said = [](const auto& all, const std::string& package) {
        auto found = all.find(package);
        return found == all.end() ? std::string() : found->second;
    };
    for (const auto& package : state_.config.packages) {
        bool here = runners_.contains(package.name);
        report_of_package(package.name, cluster::stray_event, here ? "" : said(strays_.parts, package.name));
        report_of_package(package.name, cluster::program_event, said(strays_.missing, package.name));
    }
}

// Only what differs from the log. `said` empty: nothing is wrong with it here.
void node::report_of_package(const std::string& package, const char* event, const std::string& said) {
    if (said.empty() && !strays_.complete) return;
    auto subject = package + ' ' + event + ' ' + name_;
    if (said.empty() != state_.alarms.contains(subject) || words_open_.contains(subject)) return;
    string_pairs details{{"target", name_}};
    if (!said.empty()) details.emplace_back("said", said);
    words_open_[subject] = submit_command(
        cluster::cluster_event{self_, package, event, said.empty() ? "info" : "alarm", std::move(details)}, name_);
}

// The leader compares them, and everybody has to know: the others can't see it.
void node::report_clocks() {
    if (!raft_.leads() || !settled() || stopped_applying_) return;
    for (const auto& [id, item] : state_.nodes) {
        auto subject = cluster::clock_alarm(item.name);
        auto found = clocks_ahead_.find(id);
        if (found == clocks_ahead_.end()) continue;  // it has said nothing yet since this node leads
        bool off = found->second.count() != 0 && item.status == cluster::node_status::up;
        if (off == state_.alarms.contains(subject) || words_open_.contains(subject)) continue;
        string_pairs details{{"target", item.name}};
        if (off) details.emplace_back("ahead", std::to_string(found->second.count() / 1'000'000));
        words_open_[subject] = submit_command(
            cluster::cluster_event{self_, "", cluster::clock_event, off ? "alarm" : "info", std::move(details)}, name_);
    }
}

void node::tell_conditions() {
    for (auto& [name, item] : runners_) {
        auto found = state_.packages.find(name);
        if (found == state_.packages.end()) continue;
        const auto& maintained = found->second.maintained;
        item.maintained(maintained.has_value());
        if (maintained && maintained->awaits_look() && settled()) item.look_for(maintained->look);
        item.ask_services(at_.now, out_);
        auto lacks = state_.lacks(item.config(), self_);
        // After an outage of the network, the log gets our word "down" when the subnet is up again.
        const auto& watched = item.config().monitored_subnets;
        auto is_up = [this](const auto& each) {
            return subnets_.contains(each.subnet) && subnets_.at(each.subnet).is_up();
        };
        if (!lacks.empty() && std::all_of(watched.begin(), watched.end(), is_up))
            std::erase_if(lacks, [](const auto& each) { return each.what == cluster::report::subnet_down; });
        item.lacks(lacks, at_.now, out_);
    }
}

// Monitors set the value of their own node again and again. A value that somebody else has just changed is set
// again by the monitor's next word.
bool node::says_nothing_new(const admin_call& item) {
    const auto& body = std::get<cluster::command_body>(item.body);
    const auto* asked = std::get_if<cluster::resource_set>(&body);
    if (asked == nullptr || asked->node != name_ || !raft_.leader() || !settled()) return false;
    if (asked->value == "unknown" || state_.resource_text(asked->resource, self_) != asked->value) return false;
    out_.add(admin_done{item.id, admin_result::done,
                        "generic resource " + asked->resource + " on " + name_ + " is " + asked->value + " already"});
    return true;
}

}  // namespace mainstay::node
