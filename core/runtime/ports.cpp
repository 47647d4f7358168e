#include "runtime/ports.hpp"

#include <algorithm>
#include <sstream>

#include "base/unit_name.hpp"
#include "model/parts.hpp"
#include "model/rules/programs.hpp"
#include "node/survey.hpp"

namespace mainstay::runtime {

namespace {

// From here on Linux chooses ports by chance. A server that has got one of them would get another one next time.
constexpr std::uint16_t first_port_by_chance = 32768;

// The listeners that a question is about.
class port_owner {
public:
    port_owner(const std::string& question, const unit_family& family_of) {
        std::istringstream words(question.substr(node::ports_prefix.size()));
        words >> package_;
        for (std::string unit; words >> unit;)
            if (unit.find('/') == std::string::npos) units_.merge(family_of(unit));
    }
    [[nodiscard]] bool has(const listener& item) const {
        return item.package.empty() ? units_.contains(item.unit) : item.package == package_;
    }

private:
    std::string package_;
    std::set<std::string> units_;
};

bool ports_collide(const tcp_port& one, const tcp_port& other) {
    const ip_address any{.v6 = one.address.v6};
    return one.number == other.number && one.address.v6 == other.address.v6 &&
           (one.address == other.address || one.address == any || other.address == any);
}

// A script or a plugin may stop the other program first, or take it over.
bool may_free_a_port(const package_config& package) {
    return !package.run_script.empty() || !external_scripts_of(package).empty() ||
           std::any_of(package.resources.begin(), package.resources.end(),
                       [](const auto& item) { return item.plugin != "systemd-unit" && item.plugin != address_plugin; });
}

// Then the plan decides whether both are ever on one node.
bool may_be_kept_apart(const configuration& config, const package_config& one, const package_config& other) {
    auto keeps_away = [](const package_config& from, const package_config& to) {
        return std::any_of(from.dependencies.begin(), from.dependencies.end(), [&to](const auto& item) {
            return item.package == to.name && (!item.up || item.location == dependency_config::place::different_node);
        });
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
    std::set<std::pair<std::uint16_t, ip_address>> ports;
    for (const auto& item : here)
        if (item.port.number < first_port_by_chance && asked.has(item))
            ports.emplace(item.port.number, item.port.address);
    std::string text;
    for (const auto& [number, address] : ports)
        if (text.size() < bytes_max) text.append(std::to_string(number)).append(" ").append(to_string(address)) += ' ';
    return text;
}

std::vector<tcp_port> ports_in(const std::string& answer) {
    std::vector<tcp_port> ports;
    std::istringstream words(answer);
    std::uint16_t number = 0;
    for (std::string text; words >> number >> text;)
        if (auto address = parse_address(text)) ports.push_back({*address, number});
    return ports;
}

std::optional<taken_port> first_taken_port(const configuration& config, const package_config& package,
                                           const std::vector<tcp_port>& needed, const std::vector<listener>& here,
                                           const std::set<std::string>& begun, const unit_family& family_of) {
    for (const auto& item : here) {
        if (std::none_of(needed.begin(), needed.end(),
                         [&](const auto& port) { return ports_collide(port, item.port); }))
            continue;
        // The package's own unit runs here. That is the alarm stray_part, and a start takes such a unit over.
        if (port_owner(ports_question(package), family_of).has(item)) continue;
        const auto head = "it needs TCP port " + std::to_string(item.port.number) + ", and ";
        const auto* other = package_with(item, config, begun, family_of);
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
