#include "runtime/ports.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "base/unit_name.hpp"
#include "cluster/unfit_node.hpp"
#include "model/parts.hpp"
#include "model/rules/programs.hpp"
#include "node/survey.hpp"

namespace mainstay::runtime {

namespace {

// From here on Linux chooses ports at random. A server that has got one of them would get another one next time.
constexpr std::uint16_t first_random_port = 32768;

// The listeners that a question is about.
class port_owner {
public:
    port_owner(const std::string& question, const unit_family& family_of) {
        std::istringstream words(question.substr(node::ports_prefix.size()));
        words >> package_;
        for (std::string unit; words >> unit;)
            if (!unit.contains('/')) units_.merge(family_of(unit));
    }
    [[nodiscard]] bool has(const listener& item) const {
        return item.package.empty() ? units_.contains(item.unit) : item.package == package_;
    }
    [[nodiscard]] bool has_any(const std::vector<std::string>& units) const {
        return std::any_of(units.begin(), units.end(), [this](const auto& unit) { return units_.contains(unit); });
    }

private:
    std::string package_;
    std::set<std::string> units_;
};

// Nothing if no node has that address in the configuration.
std::optional<ip_subnet> subnet_of_node_address(const cluster_config& cluster, const ip_address& address) {
    for (const auto& node : cluster.nodes)
        for (const auto& interface : node.interfaces)
            for (const auto* list : {&interface.heartbeat_ip, &interface.stationary_ip})
                for (const auto& text : *list)
                    if (const auto own = parse_subnet(text); own && own->network == address) return network_of(*own);
    return std::nullopt;
}

// A server that listens on the address of its node would listen on ours here.
bool ports_collide(const cluster_config& cluster, const tcp_port& needed, const tcp_port& open) {
    if (needed.number != open.number || needed.address.v6 != open.address.v6) return false;
    const ip_address any{.v6 = needed.address.v6};
    if (needed.address == open.address || needed.address == any || open.address == any) return true;
    const auto subnet = subnet_of_node_address(cluster, needed.address);
    return subnet && subnet == subnet_of_node_address(cluster, open.address);
}

// A script or a plugin may stop the other program first, or take it over.
bool may_free_a_port(const package_config& package) {
    return !package.run_script.empty() || !external_scripts_of(package).empty() ||
           std::any_of(package.resources.begin(), package.resources.end(),
                       [](const auto& item) { return item.plugin != "systemd-unit" && item.plugin != address_plugin; });
}

// The package, and all that it needs, directly or not.
std::set<const package_config*> with_its_needs(const configuration& config, const package_config& package) {
    std::set<const package_config*> all{&package};
    for (std::vector open{&package}; !open.empty();) {
        const auto& links = open.back()->dependencies;
        open.pop_back();
        for (const auto& link : links)
            if (const auto* needed = find_package(config, link.package); link.up && needed && all.insert(needed).second)
                open.push_back(needed);
    }
    return all;
}

// Then the plan decides whether both are ever on one node.
bool may_be_kept_apart(const configuration& config, const package_config& one, const package_config& other) {
    auto keeps_away = [&config](const package_config& from, const package_config& to) {
        const auto others = with_its_needs(config, to);
        for (const auto* package : with_its_needs(config, from))
            for (const auto& link : package->dependencies)
                if ((!link.up || link.location == dependency_config::place::different_node) &&
                    others.contains(find_package(config, link.package)))
                    return true;
        return false;
    };
    const auto& nodes = config.cluster.nodes;
    return keeps_away(one, other) || keeps_away(other, one) ||
           std::any_of(nodes.begin(), nodes.end(), [](const auto& node) { return !node.capacities.empty(); });
}

const package_config* package_with(const listener& item, const configuration& config,
                                   const std::set<std::string>& begun, const unit_family& family_of) {
    for (const auto& package : config.packages)
        if (begun.contains(package.name) && port_owner(ports_question(package), family_of).has(item)) return &package;
    return nullptr;
}

}  // namespace

std::string ports_question(const package_config& package) {
    constexpr std::string_view scripts = "/etc/init.d/";  // systemd runs these as units
    auto text = std::string(node::ports_prefix) + package.name;
    for (const auto& item : package.resources) {
        source_position unused;
        if (auto path = item.plugin == "init-script" ? init_script_of(item, unused) : ""; path.starts_with(scripts))
            text.append(" ").append(full_unit_name(path.substr(scripts.size())));
        for (const auto& param : item.params)
            if (item.plugin == "systemd-unit" && param.name == "unit")
                text.append(" ").append(full_unit_name(param.value));
    }
    return text;
}

std::string ports_answer(const std::string& question, const std::vector<listener>& here, const unit_family& family_of) {
    constexpr std::size_t bytes_max = 500;  // the answers for several packages share a message
    const port_owner asked(question, family_of);
    std::set<tcp_port> ports;
    for (const auto& item : here)
        if (item.port.number < first_random_port && !item.has_interface && asked.has(item)) ports.insert(item.port);
    // Each address is followed by its ports.
    std::string text;
    std::optional<ip_address> address;
    for (auto port = ports.begin(); port != ports.end() && text.size() < bytes_max; ++port) {
        if (std::exchange(address, port->address) != port->address) text.append(to_string(port->address)) += ' ';
        text.append(std::to_string(port->number)) += ' ';
    }
    return text;
}

std::vector<tcp_port> ports_in(const std::string& answer) {
    std::vector<tcp_port> ports;
    std::istringstream words(answer);
    std::optional<ip_address> address;
    for (std::string word; words >> word;) {
        std::uint16_t number = 0;
        if (const auto next = parse_address(word))
            address = next;
        else if (address && std::from_chars(word.data(), word.data() + word.size(), number).ec == std::errc())
            ports.push_back({*address, number});
    }
    return ports;
}

std::optional<taken_port> first_taken_port(const configuration& config, const package_config& package,
                                           const std::vector<tcp_port>& needed, const std::vector<listener>& here,
                                           const std::set<std::string>& begun, const unit_ties& ties) {
    for (const auto& item : here) {
        if (std::none_of(needed.begin(), needed.end(),
                         [&](const auto& port) { return ports_collide(config.cluster, port, item.port); }))
            continue;
        if (item.unit == systemd_itself) continue;  // a .socket unit, which may be of any package
        // The package's own unit runs here. That is the alarm stray_part, and a start takes such a unit over. Or the
        // start would stop the other unit.
        const port_owner own(ports_question(package), ties.family_of);
        if (own.has(item) || (!item.unit.empty() && own.has_any(ties.conflicts_of(item.unit)))) continue;
        const auto head = cluster::needs_port + std::to_string(item.port.number) + ", and ";
        const auto* other = package_with(item, config, begun, ties.family_of);
        if (other != nullptr && !may_be_kept_apart(config, package, *other))
            return taken_port{head + "package " + other->name +
                                  " has that port there. Let each server listen only on the address of its package",
                              other->name};
        if (other == nullptr && item.package.empty() && !may_free_a_port(package))
            return taken_port{head + (item.unit.empty() ? "a program of uid " + std::to_string(item.uid) : item.unit) +
                                  " has that port there (ss -ltnp)",
                              {}};
    }
    return std::nullopt;
}

}  // namespace mainstay::runtime
