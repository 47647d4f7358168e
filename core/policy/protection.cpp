#include "policy/protection.hpp"

#include <algorithm>

#include "cluster/apply.hpp"
#include "cluster/staying.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/syntax/print.hpp"
#include "model/timing.hpp"
#include "policy/examiner.hpp"

namespace mainstay::policy {

namespace {

bool has_address_in(const plugin_instance& item, const ip_subnet& subnet) {
    auto any = [&subnet](const std::vector<parameter>& params) {
        return std::any_of(params.begin(), params.end(), [&subnet](const parameter& param) {
            auto address = parse_address(param.value);
            return address && mainstay::contains(subnet, *address);
        });
    };
    return any(item.params) || std::any_of(item.node_params.begin(), item.node_params.end(),
                                           [&](const auto& own) { return any(own.second); });
}

// Links are named after interfaces, so a change may swap their names. The addresses tell which link it was before.
std::string former_name(const fault& one, const cluster_config& before, const cluster_config& after) {
    if (one.what != fault::kind::link) return one.name;
    auto links = effective_links(after);
    auto link = std::ranges::find(links, one.name, &plugin_instance::name);
    if (link == links.end()) return one.name;
    auto addresses = [](const plugin_instance& item) {
        std::set<std::string> all;
        for (const auto& [node, params] : item.node_params)
            for (const auto& param : params)
                if (param.name == "address") all.insert(param.value);
        return all;
    };
    std::set<std::string> names;
    for (const auto& former : effective_links(before))
        for (const auto& address : addresses(former))
            if (addresses(*link).contains(address)) names.insert(former.name);
    return names.size() == 1 ? *names.begin() : one.name;
}

}  // namespace

bool taken_away::takes(const plugin_instance& item, const std::string& by_name) const {
    auto is = [](const std::string& gone, const std::string& name) { return !gone.empty() && gone == name; };
    return is(by_name, item.name) || is(network_switch, item.network_switch) || is(power_source, item.power_source) ||
           (network && has_address_in(item, *network));
}

std::vector<fault> examiner::run() {
    nodes();
    links();
    subnets();
    switches();
    devices();
    arbitrators();
    power();
    return std::move(out_);
}

void examiner::add(fault::kind what, const std::string& name, std::string why) {
    out_.push_back({what, name, std::move(why)});
}

void examiner::nodes() {
    for (const auto& item : state_.config.cluster.nodes) {
        auto id = state_.find_node(item.name);
        if (auto runs = unmissed(id); !runs.empty()) {
            add(fault::kind::node, item.name, runs);
            continue;
        }
        if (!now_.present.contains(id)) continue;
        auto left = now_.present;
        left.erase(id);
        auto why = why_not_with(left);
        add(fault::kind::node, item.name, why.empty() ? why_apart(left) : why);
    }
}

void examiner::links() {
    if (state_.config.cluster.nodes.size() < 2) return;
    auto all = effective_links(state_.config.cluster);
    for (const auto& link : all) {
        if (is_down(link)) continue;
        // The whole network may fail, and with it the way to a device or an arbitrator in it.
        std::string unserved;
        for (const auto& text : state_.config.cluster.subnets) {
            auto subnet = parse_subnet(text);
            if (!subnet || !has_address_in(link, *subnet)) continue;
            without_.network = subnet;
            of_links_.insert(text);
            if (unserved.empty()) unserved = why_unserved(text);
        }
        auto why = why_not_without(link.name, all);
        add(fault::kind::link, link.name, why.empty() ? unserved : why);
        without_ = {};
    }
}

// The networks that packages need, unless a heartbeat link stands for them already.
void examiner::subnets() {
    std::set<std::string> all(state_.config.cluster.subnets.begin(), state_.config.cluster.subnets.end());
    for (const auto& package : state_.config.packages)
        for (const auto& address : relocatable_addresses(state_.config.cluster, package)) all.insert(address.subnet);
    for (const auto& text : all)
        if (auto why = of_links_.contains(text) ? "" : why_unserved(text); !why.empty())
            add(fault::kind::subnet, text, why);
}

void examiner::switches() {
    std::set<std::string> declared;
    for (const auto& node : state_.config.cluster.nodes)
        for (const auto& interface : node.interfaces) declared.insert(interface.network_switch);
    for (const auto& item : state_.config.cluster.heartbeats) declared.insert(item.network_switch);
    for (const auto& item : state_.config.cluster.stonith) declared.insert(item.network_switch);
    for (const auto& item : state_.config.cluster.arbitrators) declared.insert(item.network_switch);
    declared.erase("");
    for (const auto& name : declared) {
        without_ = {{}, {}, name, {}};
        auto why = why_split(counting(effective_links(state_.config.cluster)));
        add(fault::kind::network_switch, name, why.empty() ? why_unguarded(now_.present) : why);
        without_ = {};
    }
}

void examiner::devices() {
    const auto& cluster = state_.config.cluster;
    if (cluster.fencing == cluster_config::fencing_mode::none) return;
    for (const auto& device : cluster.stonith) {
        std::string alone;
        bool has_spare = false;
        without_ = {device.name, {}, {}, {}};
        for (const auto& node : cluster.nodes) {
            if (!device.covers(node.name) || provable(node.name, now_.present)) continue;
            alone += (alone.empty() ? "" : ", ") + node.name;
            has_spare = has_spare || fence_levels(cluster, node.name).size() > 1;
        }
        without_ = {};
        // A spare device that is broken already is no fault that the cluster may still survive.
        bool works = std::any_of(state_.ids.begin(), state_.ids.end(), [&](const auto& node) {
            return device.covers(node.first) && works_against(device, node.second, now_.present);
        });
        if (alone.empty() && !works) continue;
        const auto* head = has_spare ? "no other one could fence " : "the only one of ";
        add(fault::kind::stonith, device.name, alone.empty() ? "" : head + alone);
    }
}

void examiner::arbitrators() {
    if (now_.tie != cluster_config::tie::arbitrator) return;
    bool even = now_.voters.size() % 2 == 0;
    for (const auto& item : state_.config.cluster.arbitrators) {
        without_ = {};
        if (!answers(item, now_.present)) continue;  // it is lost already, or its node is away
        without_ = {{}, item.name, {}, {}};
        add(fault::kind::arbitrator, item.name,
            even && !arbitrator_works(now_.present) ? "no other could break a tie" : "");
        without_ = {};
    }
}

void examiner::power() {
    for (const auto& source : state_.config.cluster.event_sources) {
        auto left = now_.present;
        bool feeds = feeds_something(source.name);
        std::string runs;
        for (const auto& node : state_.config.cluster.nodes) {
            if (node.power_source != source.name) continue;
            feeds = true;
            left.erase(state_.find_node(node.name));
            if (runs.empty()) runs = unmissed(state_.find_node(node.name));
        }
        if (!feeds) continue;
        without_ = {{}, {}, {}, source.name};
        auto why = runs.empty() ? why_not_with(left) : runs;
        add(fault::kind::power, source.name, why.empty() ? why_unguarded(left) : why);
        without_ = {};
    }
}

bool examiner::feeds_something(const std::string& source) const {
    auto fed = [&source](const auto& item) { return item.power_source == source; };
    const auto& cluster = state_.config.cluster;
    return std::any_of(cluster.stonith.begin(), cluster.stonith.end(), fed) ||
           std::any_of(cluster.arbitrators.begin(), cluster.arbitrators.end(), fed);
}

std::string examiner::why_not_with(const std::set<node_id>& left) const {
    if (left.empty()) return "no node would be left";
    if (std::all_of(left.begin(), left.end(), [this](node_id id) { return cluster::is_shutting_down(state_, id); }))
        return "the service of the other nodes is stopped, or is stopping";
    auto why = why_no_quorum(left);
    if (why.empty()) why = why_a_lease_ends(left);
    return why.empty() ? why_packages_stay(left) : why;
}

const char* to_string(fault::kind what) {
    switch (what) {
        case fault::kind::node:
            return "node";
        case fault::kind::link:
            return "link";
        case fault::kind::subnet:
            return "subnet";
        case fault::kind::network_switch:
            return "switch";
        case fault::kind::stonith:
            return "stonith";
        case fault::kind::arbitrator:
            return "arbitrator";
        default:
            return "power";
    }
}

std::vector<fault> single_faults(const cluster::state& state, const standing& now) {
    if (!state.formed()) return {};
    return examiner(state, now).run();
}

namespace {

std::set<std::pair<fault::kind, std::string>> survived_faults(const cluster::state& state, const standing& now) {
    std::set<std::pair<fault::kind, std::string>> survived;
    for (const auto& one : single_faults(state, now))
        if (one.why.empty()) survived.emplace(one.what, one.name);
    return survived;
}

// A device that was not in use has not been probed yet.
bool ends_when_devices_answer(const cluster::state& state, standing now, const fault& lost) {
    if (now.devices_unseen.empty()) return false;
    now.devices_unseen.clear();
    return survived_faults(state, now).contains({lost.what, lost.name});
}

}  // namespace

std::vector<std::string> protection_lost(const cluster::state& state, const standing& now,
                                         const configuration& wanted) {
    // A halted cluster fences no node for a tie, so a change of its fencing would seem to take nothing away.
    // We therefore judge the cluster as if it ran.
    if (state.halted) {
        auto running = state;
        running.halted = false;
        return protection_lost(running, now, wanted);
    }
    auto after = state;
    cluster::command item;
    item.body = cluster::configure{print_configuration(wanted), {}};
    auto outcome = cluster::apply(after, log_index{state.applied.value + 1}, {{}, consensus::payload{encode(item)}});
    if (!outcome.accepted) return {};
    // The nodes will report the subnets that are new.
    for (const auto& subnet : after.monitored_subnets())
        for (node_id node : now.present) after.subnets[node].try_emplace(subnet, cluster::subnet_status{true, {}});
    // So will the monitors of new generic resources.
    for (auto& package : after.config.packages)
        std::erase_if(package.generic_resources, [&state](const auto& each) {
            return !each.before_start && state.find_resource(each.name) == nullptr;
        });
    auto then = now;
    then.tie = after.times().tie_break;
    then.apart.clear();
    then.crossed.clear();
    then.heard_on.clear();  // the links may change, so their present state says nothing
    for (auto* list : {&then.present, &then.voters, &then.without_store})
        std::erase_if(*list, [&after](node_id node) { return !after.nodes.contains(node); });
    const auto survived = survived_faults(state, now);
    std::vector<std::string> lost;
    for (const auto& one : single_faults(after, then)) {
        if (one.why.empty() ||
            !survived.contains({one.what, former_name(one, state.config.cluster, after.config.cluster)}))
            continue;
        lost.push_back("PROTECTION gets worse: the loss of " + std::string(to_string(one.what)) + " " + one.name +
                       " would not be survived any more: " + one.why);
        if (ends_when_devices_answer(after, then, one))
            lost.back() += ". That ends when the fencing device is seen to work";
    }
    return lost;
}

}  // namespace mainstay::policy
