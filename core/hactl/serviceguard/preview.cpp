// -t and cmeval. Both show a forecast of the cluster's own policy.
#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <nlohmann/json.hpp>
#include <sstream>

#include "hactl/fields.hpp"
#include "hactl/serviceguard/errands.hpp"
#include "model/address.hpp"
#include "model/rules/check.hpp"
#include "model/syntax/lexer.hpp"
#include "model/syntax/parse.hpp"
#include "model/syntax/print.hpp"
#include "model/value.hpp"
#include "runtime/admin/forecast.hpp"

namespace mainstay::hactl::cm {

using json = nlohmann::json;

namespace {

// An object of the line format, with the objects below it in the order of the file.
struct described_object {
    std::string kind;
    std::string name;
    std::map<std::string, std::string> attributes;
    std::vector<described_object> below;

    [[nodiscard]] std::string value(const std::string& attribute) const {
        return attributes.contains(attribute) ? attributes.at(attribute) : "";
    }
    [[nodiscard]] std::vector<const described_object*> all(std::string_view wanted) const {
        std::vector<const described_object*> out;
        for (const auto& item : below)
            if (item.kind == wanted) out.push_back(&item);
        return out;
    }
    described_object& inner(const std::string& of_kind, const std::string& of_name) {
        for (auto& item : below)
            if (item.kind == of_kind && item.name == of_name) return item;
        return below.emplace_back(described_object{of_kind, of_name, {}, {}});
    }
};

// These decide what is evaluated, so a slip in them must not count as one of their values.
bool is_known_value(const std::string& attribute, const std::string& value) {
    static const std::map<std::string, std::string> known{
        {"autorun", " enabled disabled "},
        {"switching", " enabled disabled "},
        {"available", " yes no "},
        {"status", " up down unknown starting halting failing changing detached "}};
    return !known.contains(attribute) || known.at(attribute).contains(' ' + value + ' ');
}

result<described_object> read_description(const std::string& file, const std::string& text) {
    described_object top;
    std::istringstream in(text);
    std::size_t number = 0;
    for (std::string line; std::getline(in, line);) {
        ++number;
        if (line.empty() || line.front() == '#') continue;
        auto wrong = [&](const char* why) { return fail(fmt::format("{}:{}: {}: {}", file, number, why, line)); };
        auto equals = line.find('=');
        if (equals == std::string::npos) return wrong("expected [KIND:NAME|]...attribute=value");
        auto* object = &top;
        std::size_t at = 0;
        for (auto bar = line.find('|'); bar < equals; at = bar + 1, bar = line.find('|', at)) {
            auto colon = std::min(line.find(':', at), bar);
            object = &object->inner(line.substr(at, colon - at),
                                    colon == bar ? "" : line.substr(colon + 1, bar - colon - 1));
        }
        auto attribute = line.substr(at, equals - at);
        auto value = whole_value(line.substr(equals + 1));
        if (!is_known_value(attribute, value)) return wrong("this value can't be evaluated");
        object->attributes[attribute] = value;
    }
    return top;
}

std::string keyword_line(std::string_view keyword, const std::string& value) {
    return value.empty() ? "" : fmt::format("{} {}\n", keyword, value);
}

// The prefix of an address, from a netmask such as 255.255.255.0 or ffff:ffff::.
std::string with_prefix(const described_object& address) {
    int bits = 0;
    for (auto octet : parse_address(address.value("netmask")).value_or(ip_address{}).octets)
        bits += std::popcount(octet);
    return fmt::format("{}/{}", address.name, bits);
}

// Only what decides where packages run. That goes for packages too.
std::string cluster_keywords_of(const described_object& cluster) {
    auto out = keyword_line("cluster_name", cluster.value("name"));
    for (const auto* site : cluster.all("site")) out += keyword_line("site_name", site->name);
    for (const auto* weight : cluster.all("weight"))
        out += keyword_line("weight_name", weight->name) + keyword_line("weight_default", weight->value("default"));
    for (const auto* node : cluster.all("node")) {
        out += keyword_line("node_name", node->name) + keyword_line("site", node->value("site"));
        for (const auto* capacity : node->all("capacity"))
            out += keyword_line("capacity_name", capacity->name) +
                   keyword_line("capacity_value", capacity->value("limit"));
        for (const auto* interface : node->all("interface")) {
            out += keyword_line("network_interface", interface->name);
            for (const auto* address : interface->all("ip_address"))
                out += keyword_line(address->value("heartbeat") == "true" ? "heartbeat_ip" : "stationary_ip",
                                    with_prefix(*address));
        }
    }
    return out;
}

std::string package_keywords_of(const described_object& package) {
    auto out = keyword_line("package_name", package.name) + keyword_line("package_type", package.value("type"));
    for (const char* keyword : {"failover_policy", "failback_policy", "priority"})
        out += keyword_line(keyword, package.value(keyword));
    auto nodes = package.all("node");
    auto order_of = [](const described_object* node) { return parse_count(node->value("order")).value_or(UINT64_MAX); };
    std::stable_sort(nodes.begin(), nodes.end(), [&](auto* a, auto* b) { return order_of(a) < order_of(b); });
    for (const auto* node : nodes) out += keyword_line("node_name", node->name);
    for (const auto* item : package.all("weight"))
        out += keyword_line("weight_name", item->name) + keyword_line("weight_value", item->value("value"));
    for (const auto* item : package.all("subnet"))
        out += keyword_line("monitored_subnet", item->name) +
               keyword_line("monitored_subnet_access", item->value("access"));
    for (const auto* item : package.all("dependency"))
        out += keyword_line("dependency_name", item->name) +
               keyword_line("dependency_condition", item->value("condition")) +
               keyword_line("dependency_location", item->value("location"));
    for (const auto* item : package.all("generic_resource"))
        out += keyword_line("generic_resource_name", item->name) +
               keyword_line("generic_resource_evaluation_type", item->value("evaluation_type"));
    return out;
}

void describe_package(policy::described& told, const described_object& package, bool everywhere) {
    bool runs = package.value("status") != "down";
    for (const auto* node : package.all("node")) {
        auto& instance = told.packages[package.name + (everywhere ? '@' + node->name : "")];
        instance.switching = package.value("autorun") == "enabled";
        if (runs && (everywhere ? node->value("status") != "down" : package.value("owner") == node->name))
            instance.node = node->name;
        if (node->value("switching") == "disabled" || node->value("available") == "no")
            instance.disabled_on.push_back(node->name);
    }
    for (const auto* resource : package.all("generic_resource"))
        for (const auto* node : resource->all("node"))
            if (node->value("status") != "unknown")
                told.resources.push_back({resource->name, node->name, node->value("status") == "up"});
}

// The status of a subnet stands below the node and below each package. It is down if one of these says so.
void describe_subnets(policy::described& told, const described_object& cluster, const cluster_config& config) {
    auto add = [&](const std::string& name, const std::string& node, bool up) {
        for (const auto& subnet : config.subnets)
            if (subnet_name(subnet) == name) told.subnets.push_back({subnet, node, up});
    };
    for (const auto* node : cluster.all("node"))
        for (const auto* subnet : node->all("subnet")) add(subnet->name, node->name, subnet->value("status") != "down");
    for (const auto* package : cluster.all("package"))
        for (const auto* subnet : package->all("subnet"))
            for (const auto* node : subnet->all("node"))
                if (node->value("status") == "down") add(subnet->name, node->name, false);
}

}  // namespace

result<json> happenings_of(const errand& asked) {
    json out = json::array();
    for (const auto& item : asked.steps) {
        if (item.method == "node.attach") return fail("-t can't show what follows for a detached node");
        // package.start is start_package.
        auto dot = item.method.find('.');
        out.push_back({{"kind", item.method.substr(dot + 1) + '_' + item.method.substr(0, dot)},
                       {"package", item.package},
                       {"node", item.node}});
    }
    return out;
}

std::string preview_lines(const json& forecast, const errand& asked) {
    std::string out;
    for (const auto& entry : member(forecast, "entries")) {
        auto kind = text_of(entry, "kind");
        if (kind != "package_starting" && kind != "package_halting") continue;
        auto instance = text_of(entry, "package");
        auto name = instance.substr(0, instance.find('@'));
        bool named = std::any_of(asked.steps.begin(), asked.steps.end(), [&name](const step& item) {
            return item.method == "package.halt" && item.package == name;
        });
        out += fmt::format("package:{}|node:{}|action:{}\n", name, text_of(entry, "node"),
                           kind == "package_starting" ? "starting"
                           : named                    ? "halting"
                                                      : "failing");
    }
    return out;
}

result<std::string> evaluated(const std::string& file, const std::string& text) {
    auto cluster = read_description(file, text);
    if (!cluster) return std::unexpected(cluster.error());
    auto packages = cluster->all("package");
    auto lacks_nodes = [](const auto* item) { return item->all("node").empty() || item->value("autorun").empty(); };
    if (cluster->value("name").empty() || cluster->value("status").empty() ||
        std::any_of(packages.begin(), packages.end(), lacks_nodes))
        return fail(file + ": expected the whole output of cmviewcl -v -f line");
    auto keywords = cluster_keywords_of(*cluster);
    for (const auto* package : packages) keywords += package_keywords_of(*package);
    auto parsed = parse_configuration(std::vector<named_text>{{file, keywords}});
    if (parsed.ok()) checking::check_placement(parsed.config, parsed.found);
    for (auto item : parsed.found) {
        if (item.severity != problem::level::error) continue;
        item.where.line = 0;  // it is a line of `keywords`
        return fail(to_text(item));
    }
    policy::described told;
    told.canonical = print_configuration(parsed.config);
    for (const auto* node : cluster->all("node"))
        if (node->value("status") != "up") told.nodes_down.insert(node->name);
    describe_subnets(told, *cluster, parsed.config.cluster);
    for (const auto* package : packages)
        describe_package(told, *package, package->value("type").ends_with("multi_node"));
    return runtime::described_forecast_json(told).transform(
        [](const std::string& seen) { return preview_lines(json::parse(seen), {}); });
}

}  // namespace mainstay::hactl::cm
