#include "node/packages/conditions.hpp"

#include <algorithm>

#include "base/disk_words.hpp"
#include "base/unit_name.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"
#include "model/relocatable_addresses.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/hearing.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

// A start takes a stray unit over, but it runs beside the copy of a service.
bool is_copy(const std::string& stray) { return stray.contains(cluster::stray_service); }

log_index newest_boot_on(const cluster::state& state, const std::string& source) {
    log_index newest;
    for (const auto& node : state.config.cluster.nodes)
        if (node.power_source == source) newest = std::max(newest, state.boot_of(state.find_node(node.name)));
    return newest;
}

// When no node reaches the source, they all keep trying. Nobody knows which of them will reach it again.
bool has_to_read(const cluster::state& state, const event_source& source, node_id self) {
    const auto reader = state.reader_of(source);
    const auto blind = state.blind.find(source.name);
    return reader == self ||
           (blind != state.blind.end() && blind->second.contains(reader) && blind->second.contains(self));
}

bool is_running_on_self(const view& now, const std::string& package) {
    const auto item = now.state.packages.find(package);
    return item != now.state.packages.end() && item->second.phase == cluster::package_phase::running &&
           item->second.owner == now.self.id;
}

// A node whose lease ends does not wait for a leader, because a halt is better than its reset.
bool is_alone_of_two(const view& now) {
    return lease_is_endless(now) && (!is_led(now) || (!now.raft.leads() && now.is_silent(now.raft.leader())));
}

}  // namespace

void conditions::seen(const view& now, const plugin_event& item) {
    if (item.event == "ups_on_battery" || item.event == "ups_low_battery")
        batteries_[item.instance] = {item, newest_boot_on(now.state, item.instance)};
    else if (item.event.starts_with("ups_"))
        batteries_.erase(item.instance);
}

// The log takes a boot for the return of mains, because nobody may be left to say so. But a machine also boots on
// battery, and a source tells only of changes.
void conditions::repeat_batteries(turn& now) {
    std::erase_if(batteries_, [this](const auto& item) {
        return std::count(event_sources_.begin(), event_sources_.end(), item.first) == 0;
    });
    for (auto& [source, known] : batteries_)
        if (auto boot = newest_boot_on(now.state, source); std::exchange(known.told_at, boot) < boot) {
            now.ask.post(known.last, now.at);
            now.ask.write_events(now);
        }
}

bool conditions::seen(const subnets_seen& item, time_point at) {
    auto former = std::exchange(subnets_, {});
    bool changed = false;
    for (const auto& [subnet, up] : item.subnets) {
        changed = changed || up != former[subnet].is_up();
        (subnets_[subnet] = former[subnet]).seen(up, at);
    }
    return changed;
}

void conditions::report(turn& now, const std::map<std::string, runner>& runners) {
    keep_event_sources(now);
    repeat_batteries(now);
    report_subnets(now);
    report_strays(now, runners);
}

void conditions::follow_log(const view& now, const std::map<std::string, runner>& runners) {
    std::erase_if(waits_, [&runners](const auto& item) { return !runners.contains(item.first); });
    if (!now.settled()) return;
    for (const auto& [name, item] : runners) {
        if (!policy::awaited_subnets(now.state, item.config()).empty()) {
            waits_[name].lacks(policy::wait_before_halt(now.state, item.config(), now.wall), now.at);
            waits_[name].note_leader(is_alone_of_two(now), now.at);
        } else if (const auto known = waits_.find(name); known != waits_.end()) {
            known->second.has_subnet(now.at);
        }
    }
}

// A new daemon may not have read the reports of the other nodes yet.
bool conditions::waits_for_subnet(const view& now, const package_config& config) const {
    const auto wait = waits_.find(config.name);
    return (!now.settled() || (wait != waits_.end() && wait->second.goes_on(now.at))) &&
           !policy::awaited_subnets(now.state, config).empty();
}

std::vector<cluster::lacking> conditions::lacking(const view& now, const package_config& config) const {
    auto list = now.state.lacks(config, now.self.id);
    // The log has our word "down" during the grace time already. After an outage of the network it may even get
    // that word when the subnet is up again.
    auto is_up = [&](const auto& each) {
        const auto own = subnets_.find(each.subnet);
        return own != subnets_.end() && (own->second.is_up() || own->second.is_in_grace(now.at));
    };
    if (!list.empty() && (std::all_of(config.monitored_subnets.begin(), config.monitored_subnets.end(), is_up) ||
                          waits_for_subnet(now, config)))
        std::erase_if(list, [](const auto& each) { return each.what == cluster::report::subnet_down; });
    return list;
}

std::set<std::string> conditions::subnets_down() const {
    std::set<std::string> down;
    for (const auto& [subnet, own] : subnets_)
        if (!own.is_up()) down.insert(subnet);
    return down;
}

time_point conditions::deadline(time_point at) const {
    auto due = never;
    for (const auto& [subnet, own] : subnets_) due = std::min(due, own.deadline(at));
    for (const auto& [package, wait] : waits_) due = std::min(due, wait.deadline(at));
    return due;
}

// Reports only what differs from the log, and only one change of a subnet at a time. A loss is reported at once, so
// that no package is sent here.
void conditions::report_subnets(turn& now) {
    if (subnets_.empty() || !now.settled() || now.replicated.stopped_applying()) return;
    auto known = now.state.subnets.find(now.self.id);
    for (const auto& subnet : now.state.monitored_subnets()) {
        auto seen = subnets_.find(subnet);
        if (seen == subnets_.end() || now.ask.is_open(subnet)) continue;
        auto logged =
            known == now.state.subnets.end() ? decltype(known->second.find(subnet)){} : known->second.find(subnet);
        bool up = seen->second.is_up();
        if (known != now.state.subnets.end() && logged != known->second.end() && logged->second.up == up) continue;
        now.ask.submit_about(now, subnet, cluster::subnet_seen{now.self.id, now.self.boot, subnet, up});
    }
}

void conditions::report_strays(turn& now, const std::map<std::string, runner>& runners) {
    if (!now.settled() || now.replicated.stopped_applying() || now.self.leaves) return;
    // Mostly there is nothing to raise and nothing to take back, and this runs in many turns.
    bool has_alarm = std::any_of(now.state.alarms.begin(), now.state.alarms.end(),
                                 [&now](const auto& item) { return item.first.ends_with(now.self.name); });
    if (!has_alarm && strays_.parts.empty() && strays_.missing.empty() && strays_.unlocked.empty()) return;
    auto said = [](const auto& all, const std::string& package) {
        auto found = all.find(package);
        return found == all.end() ? std::string() : found->second;
    };
    for (const auto& package : now.state.config.packages) {
        // A start says nothing about what the node has by itself, until the start has succeeded.
        auto here = runners.find(package.name);
        const auto stray = said(strays_.parts, package.name);
        if (here == runners.end() || is_copy(stray))
            report_of_package(now, package.name, cluster::stray_event, stray);
        else if (here->second.phase() == runner_phase::running)
            report_of_package(now, package.name, cluster::stray_event, "");
        report_of_package(now, package.name, cluster::program_event, said(strays_.missing, package.name));
        report_of_package(now, package.name, cluster::unlocked_event, said(strays_.unlocked, package.name));
    }
}

bool conditions::is_unfit_for(const view& now, const std::string& package) const {
    return strays_.missing.contains(package) || !cluster::reported_lack(now.state, package, now.self.id).empty();
}

bool conditions::is_first_look_told(const view& now) const {
    return strays_.first_look_over && std::ranges::none_of(strays_.missing, [&now](const auto& item) {
               return cluster::reported_lack(now.state, item.first, now.self.id).empty();
           });
}

// Reports only what differs from the log. `said` empty: nothing is wrong with the package here.
void conditions::report_of_package(turn& now, const std::string& package, const char* event, const std::string& said) {
    bool is_known = strays_.complete || (strays_.programs_seen && std::string_view(event) == cluster::program_event);
    if (said.empty() && !is_known) return;
    auto subject = package + ' ' + event + ' ' + now.self.name;
    auto alarm = now.state.alarms.find(subject);
    bool stands = alarm != now.state.alarms.end();
    if (stands && said.empty() && !strays_.ports_seen && alarm->second.text.contains(cluster::needs_port)) return;
    // After a repair the next lack may show. The log may alter a text, so we also compare with what we last sent.
    bool is_outdated = stands && std::string_view(event) == cluster::program_event &&
                       !alarm->second.text.ends_with(said) && lacks_said_[package] != said;
    // A disk keeps the package from starting, so it must not hide behind an address or a server.
    if (stands && std::string_view(event) == cluster::stray_event) {
        const bool is_server = said.starts_with("resource ");
        const bool is_disk = !is_server && said.contains(stray_mount);
        // A new daemon, or a resource with a new name, may still wait for the status of that server.
        if (said.empty() && strays_.not_seen_down.contains(package) && !is_copy(alarm->second.text) &&
            cluster::tells_of_stray_server(alarm->second.text) && !is_running_on_self(now, package))
            return;
        is_outdated = is_copy(said) != is_copy(alarm->second.text) ||
                      (cluster::tells_of_server_too(said)
                           ? !cluster::tells_of_server_too(alarm->second.text)
                           : strays_.complete && cluster::tells_of_server_too(alarm->second.text)) ||
                      is_disk != cluster::tells_of_stray_disk(alarm->second.text) ||
                      (is_server && alarm->second.text.ends_with(cluster::stray_blocks_start));
    }
    if ((said.empty() && !stands) || now.ask.is_open(subject)) return;
    if (!stands || said.empty() || is_outdated)
        reasons_.begin_anew(subject, said);
    else if (!strays_.complete || !reasons_.is_due(subject, alarm->second.text, said, now.at))
        return;
    if (std::string_view(event) == cluster::program_event) lacks_said_[package] = said;
    // A new daemon has read the programs before systemd has answered.
    if (said.empty() && !strays_.complete && now.state.alarms.at(subject).text.contains(unit_not_loaded)) return;
    string_pairs details{{"target", now.self.name}};
    if (!said.empty()) details.emplace_back("said", said);
    now.ask.submit_about(
        now, subject,
        cluster::cluster_event{now.self.id, package, event, said.empty() ? "info" : "alarm", std::move(details)});
}

// Each event source has one reader: the first node, in the order of its list, that is up. When the
// reader is lost the reading moves (mission U1).
void conditions::keep_event_sources(turn& now) {
    std::vector<std::string> mine;
    for (const auto& source : now.state.config.cluster.event_sources)
        if (has_to_read(now.state, source, now.self.id)) mine.push_back(source.name);
    if (!now.settled()) mine.clear();
    if (mine == event_sources_) return;
    event_sources_ = mine;
    now.out.add(run_event_sources{std::move(mine)});
}

namespace {

// If the package does not monitor the subnet, only its failure keeps it away from this node.
std::vector<relocatable_address> monitored_addresses(const view& now, const package_config& config) {
    auto all = relocatable_addresses(now.state.config.cluster, config);
    std::erase_if(all, [&watched = config.monitored_subnets](const auto& item) {
        return std::none_of(watched.begin(), watched.end(),
                            [&item](const auto& one) { return one.subnet == item.subnet; });
    });
    return all;
}

}  // namespace

bool conditions::has_subnet_down(const view& now, const package_config& config) const {
    const auto all = monitored_addresses(now, config);
    return std::any_of(all.begin(), all.end(), [&](const auto& item) {
        auto seen = subnets_.find(item.subnet);
        return seen != subnets_.end() && !seen->second.is_up();
    });
}

bool conditions::went_with_subnet(const view& now, const package_config& config, const std::string& failure) const {
    if (has_subnet_down(now, config)) return true;
    const auto all = monitored_addresses(now, config);
    return std::any_of(all.begin(), all.end(), [&](const auto& item) {
        auto seen = subnets_.find(item.subnet);
        return failure.starts_with(item.part_name + ' ') && seen != subnets_.end() &&
               seen->second.was_down_lately(now.at);
    });
}

}  // namespace mainstay::node
