#include "runtime/instance_configs.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "model/address.hpp"

namespace mainstay::runtime {

namespace {

std::vector<new_instance> named_instances(const host_setup& setup, const configuration& config) {
    std::vector<new_instance> out;
    std::vector<node_config> nodes;
    auto add = [&](const plugin_instance& from, const std::string& name, const char* keyword) {
        if (!from.plugin.empty()) out.push_back({config_of_instance(setup, from, name, nodes), from.where, keyword});
    };
    for (const auto& item : config.cluster.stonith) {
        nodes = switched_by(item, config.cluster.nodes);
        add(item, item.name, "stonith_plugin");
    }
    nodes = config.cluster.nodes;
    for (const auto& item : config.cluster.arbitrators) add(item, item.name, "arbitrator_plugin");
    for (const auto& item : config.cluster.event_sources) add(item, item.name, "event_plugin");
    for (const auto& item : config.cluster.notifiers) add(item, item.name, "notifier_plugin");
    std::erase_if(nodes, [&](const auto& node) { return node.name != setup.own_node; });
    for (const auto& package : config.packages)
        for (const auto& item : package.resources)
            if (package.may_run_on(setup.own_node)) add(item, package.name + "/" + item.name, "resource_plugin");
    return out;
}

std::set<std::string> addresses_of_packages(const configuration& config) {
    std::set<std::string> out;
    for (const auto& package : config.packages) {
        for (const auto& item : package.addresses) out.insert(item.address);
        for (const auto& item : package.resources) out.insert(address_of(item));
    }
    return out;
}

// Those that no package has so far: the others are in use by their packages.
void add_new_addresses(const host_setup& setup, const std::set<std::string>& known, const configuration& wanted,
                       std::vector<new_instance>& out) {
    for (const auto& package : wanted.packages)
        for (const auto& item : package.addresses)
            if (!known.contains(item.address))
                out.push_back(
                    {config_of_instance(
                         setup, instance_of(wanted.cluster, package, {part_kind::address, item.address, item.subnet}),
                         package.name + std::string(plugin::address_part) + item.address, {}),
                     item.where, "ip_address"});
}

// A trial asks a device about one node only. So each further node whose own parameters have changed gets a trial.
void add_changed_targets(const std::vector<new_instance>& former, std::vector<new_instance>& out) {
    for (auto device : std::vector(out)) {
        auto is_same = [&](const auto& item) { return item.config.instance == device.config.instance; };
        auto before = std::find_if(former.begin(), former.end(), is_same);
        if (device.keyword != "stonith_plugin" || before == former.end()) continue;
        auto targets = std::exchange(device.config.nodes, {});
        std::erase_if(targets, [&](const auto& node) { return node.name == device.config.own_node; });
        for (std::size_t i = 1; i < targets.size(); ++i) {
            const auto& node = targets[i];
            auto differs = [&](const auto& old) { return old.name == node.name && old.params != node.params; };
            if (std::none_of(before->config.nodes.begin(), before->config.nodes.end(), differs)) continue;
            out.push_back(device);
            out.back().config.nodes = {node};
        }
    }
}

}  // namespace

std::vector<node_config> switched_by(const plugin_instance& device, std::vector<node_config> nodes) {
    const auto& named = device.nodes;
    if (!named.empty())
        std::erase_if(nodes, [&](const auto& node) { return std::count(named.begin(), named.end(), node.name) == 0; });
    return nodes;
}

plugin::instance_config config_of_instance(const host_setup& setup, const plugin_instance& from,
                                           const std::string& name, const std::vector<node_config>& nodes) {
    plugin::instance_config out;
    out.file = setup.plugin_dir + "/" + from.plugin + ".so";
    out.instance = name;
    out.own_node = setup.own_node;
    for (const auto& param : from.params) out.params[param.name] = param.value;
    for (const auto& node : nodes) {
        bool serves = from.nodes.empty() || std::count(from.nodes.begin(), from.nodes.end(), node.name) > 0;
        if (!serves && node.name != setup.own_node) continue;
        plugin::node_values values{node.name, {}};
        auto found = from.node_params.find(node.name);
        if (found != from.node_params.end())
            for (const auto& param : found->second) values.params[param.name] = param.value;
        out.nodes.push_back(std::move(values));
    }
    return out;
}

std::vector<new_instance> instances_to_try(const host_setup& setup, const configuration& in_force,
                                           const configuration& wanted) {
    const auto& nodes = wanted.cluster.nodes;
    // An administrator's own machine has not what the nodes have.
    if (std::none_of(nodes.begin(), nodes.end(), [&](const auto& node) { return node.name == setup.own_node; }))
        return {};
    std::set<bytes> known;
    auto former = named_instances(setup, in_force);
    for (const auto& item : former) known.insert(encode(item.config));
    auto out = named_instances(setup, wanted);
    std::erase_if(out, [&known](const auto& item) { return known.contains(encode(item.config)); });
    add_changed_targets(former, out);
    auto addresses = addresses_of_packages(in_force);
    for (auto& item : out) {
        auto address = item.config.params.find("address");
        auto plain = address == item.config.params.end() ? std::nullopt : parse_address(address->second);
        item.has_address = plain && addresses.contains(to_string(*plain));
    }
    add_new_addresses(setup, addresses, wanted, out);
    return out;
}

void ask_about(const std::vector<std::string>& absent, std::vector<new_instance>& instances) {
    auto all = instances.size();
    for (std::size_t i = 0; i < all; ++i) {
        if (instances[i].keyword != "stonith_plugin") continue;
        for (const auto& name : absent) {
            auto one = instances[i];
            std::erase_if(one.config.nodes, [&](const auto& node) { return node.name != name; });
            if (!one.config.nodes.empty()) instances.push_back(std::move(one));
        }
    }
}

problems judge_trials(const std::vector<new_instance>& instances, const std::vector<plugin::trial>& trials,
                      const std::set<std::string>& heard, const std::set<std::string>& running,
                      const std::vector<std::string>& absent) {
    problems found;
    for (std::size_t i = 0; i < std::min(instances.size(), trials.size()); ++i) {
        const auto& [config, where, keyword, has_address] = instances[i];
        if (!trials[i].refused.empty())
            found.push_back({problem::level::error, where, keyword, trials[i].refused, {}, {}});
        if (std::ranges::contains(absent, trials[i].on))
            found.push_back({problem::level::error,
                             where,
                             keyword,
                             config.instance + " says that " + trials[i].on + " is on: switch it off first, by hand",
                             {},
                             {}});
        if (heard.contains(trials[i].off))
            found.push_back({problem::level::error,
                             where,
                             keyword,
                             config.instance + " says that " + trials[i].off + " is off, and " + trials[i].off +
                                 " is heard: it would switch something else",
                             {},
                             {}});
        if (!trials[i].taken.empty() && !has_address) {
            auto package = config.instance.substr(0, config.instance.find('/'));
            bool runs = running.contains(package);
            found.push_back({runs ? problem::level::error : problem::level::warning,
                             where,
                             keyword,
                             trials[i].taken + (runs ? ": package " + package + " runs, and this change would fail it"
                                                     : ": package " + package + while_address_is_taken),
                             {},
                             {}});
        }
        // This one names no keyword: the line is right, and the device works.
        if (!trials[i].warning.empty())
            found.push_back({problem::level::warning, where, {}, trials[i].warning, {}, {}});
        // Many machines can't reach their own BMC. That does not matter where other nodes ask it.
        bool only_own = keyword == "stonith_plugin" && config.nodes.size() == 1 &&
                        config.nodes[0].name == config.own_node && !heard.empty();
        if (!trials[i].silent.empty() && !only_own)
            found.push_back(
                {problem::level::warning,
                 where,
                 keyword,
                 config.instance + " does not answer on " + config.own_node +
                     (keyword == "arbitrator_plugin" ? ", so it can't break a tie: " : ", so a fence may fail: ") +
                     trials[i].silent,
                 {},
                 {}});
    }
    return found;
}

}  // namespace mainstay::runtime
