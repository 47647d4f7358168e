// cmviewcl -f line: [KIND:NAME|]...attribute=value. Scripts grep for `name=` and `status=` without an anchor, so
// without -v each of these stands once for each node and each package.
#include <fmt/core.h>

#include <algorithm>

#include "hactl/serviceguard/files.hpp"
#include "hactl/serviceguard/viewing.hpp"
#include "model/address.hpp"
#include "model/syntax/keyword.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::hactl::cm {

namespace {

// Writes the lines of one object.
class object_lines {
public:
    object_lines(std::string& out, bool with_status, std::string prefix)
        : out_(out), with_status_(with_status), prefix_(std::move(prefix)) {}

    // Scripts hand these lines to `eval`, so a value with blanks has quotes.
    void set(std::string_view attribute, std::string_view value) const {
        if (value.find_first_of(" \t") != std::string_view::npos) return set_quoted(attribute, value);
        if (!value.empty()) out_ += fmt::format("{}{}={}\n", prefix_, attribute, value);
    }
    void set_quoted(std::string_view attribute, std::string_view value) const {
        out_ += fmt::format("{}{}=\"{}\"\n", prefix_, attribute, value);
    }
    // An attribute that `-s config` leaves out.
    void now(std::string_view attribute, std::string_view value) const {
        if (with_status_) set(attribute, value);
    }
    [[nodiscard]] object_lines below(std::string_view kind, const std::string& name) const {
        return {out_, with_status_, fmt::format("{}{}:{}|", prefix_, kind, name)};
    }
    // The same, with its first line.
    object_lines named(std::string_view kind, const std::string& name) const {
        auto inner = below(kind, name);
        inner.set("name", name);
        return inner;
    }

private:
    std::string& out_;
    bool with_status_;
    std::string prefix_;
};

const char* enabled_word(bool on) { return on ? "enabled" : "disabled"; }
const char* yes_word(bool yes) { return yes ? "yes" : "no"; }

bool is_highly_available(const package_view& package) {
    auto has_spare = [&](const place_view& item) {
        return item.available() && (package.config.everywhere() || !item.active);
    };
    return package.status == "up" && package.autorun == "enabled" &&
           std::count_if(package.places.begin(), package.places.end(), has_spare) >
               (package.config.everywhere() ? 1 : 0);
}

std::string summary_of(const package_view& package) {
    if (package.status == "unknown") return "unknown";
    auto is_well = [&](const place_view& item) {
        return item.available() && (item.active || !package.config.everywhere());
    };
    bool well = std::all_of(package.places.begin(), package.places.end(), is_well);
    return well && package.state == "running" && package.autorun == "enabled" ? "ok" : "degraded";
}

std::string summary_of(const node_view& node) {
    if (node.status == "unknown") return "unknown";
    auto is_down = [](const auto& item) { return item.second == "down"; };
    return node.status == "up" && std::none_of(node.interfaces.begin(), node.interfaces.end(), is_down) ? "ok"
                                                                                                        : "degraded";
}

std::string summary_of(const cluster_view& view) {
    if (view.status == "unknown") return "unknown";
    auto is_ok = [](const auto& item) { return summary_of(item) == "ok"; };
    bool well = std::all_of(view.nodes.begin(), view.nodes.end(), is_ok) &&
                std::all_of(view.packages.begin(), view.packages.end(), is_ok);
    return well ? "ok" : "degraded";
}

// The keywords that stand once in the cluster or the package itself, and have no other name in this format.
void add_settings(const object_lines& to, const std::string& canonical, parsing::section of) {
    auto table = of == parsing::section::cluster ? parsing::cluster_keywords() : parsing::package_keywords();
    for (const auto& item : settings_in(canonical)) {
        const auto* row = parsing::find_keyword(table, item.keyword);
        bool renamed =
            item.keyword == "package_type" || item.keyword == "auto_run" || item.keyword == "node_fail_fast_enabled";
        if (row != nullptr && row->of == of && !row->opens && !row->repeats && !renamed)
            to.set(item.keyword, whole_value(item.rest));
    }
}

void add_weights(const object_lines& to, std::string_view kind, std::string_view attribute, const weights& all) {
    for (const auto& [name, value] : all) to.named(kind, name).set(attribute, weight_text(value));
}

void add_cluster(const object_lines& to, const cluster_view& view, bool verbose) {
    to.set("name", view.config.name);
    to.now("status", view.status);
    to.now("state", view.status == "up" ? "stable" : view.status == "down" ? "halted" : "unknown");
    to.now("summary", summary_of(view));
    to.now("coordinator", view.coordinator);
    if (!verbose) return;
    add_settings(to, print_cluster(view.config), parsing::section::cluster);
    for (const auto& site : view.config.sites) to.named("site", site);
    add_weights(to, "weight", "default", view.config.weight_defaults);
}

void add_address(const object_lines& to, const std::string& text, bool heartbeat) {
    auto address = parse_subnet(text);
    if (!address) return;
    auto own = to.named("ip_address", to_string(address->network));
    own.set("subnet", subnet_name(to_string(network_of(*address))));
    auto all_ones = *address;
    all_ones.network.octets.fill(UINT8_MAX);
    own.set("netmask", to_string(network_of(all_ones).network));
    own.set("heartbeat", heartbeat ? "true" : "false");
}

void add_node(const object_lines& to, const cluster_view& view, const node_view& node, bool verbose) {
    to.set("name", node.config.name);
    to.now("status", node.status);
    to.now("state", node.state);
    to.now("summary", summary_of(node));
    to.set("id", node.id);
    to.set("site", node.config.site);
    if (!verbose) return;
    to.now("os_status", node.heard ? "up" : "unknown");
    add_weights(to, "capacity", "limit", node.config.capacities);
    for (const auto& item : node.config.interfaces) {
        auto interface = to.named("interface", item.name);
        interface.now("status", status_in(node.interfaces, item.name));
        for (const auto& address : item.heartbeat_ip) add_address(interface, address, true);
        for (const auto& address : item.stationary_ip) add_address(interface, address, false);
    }
    for (const auto& subnet : view.config.subnets)
        if (is_on(node.config, subnet))
            to.named("subnet", subnet_name(subnet)).now("status", status_in(node.subnets, subnet));
}

void add_places(const object_lines& to, const package_view& package) {
    for (const auto& item : package.places) {
        auto place = to.named("node", item.node);
        place.now("status", item.status);
        place.now("state", item.state);
        place.now("switching", item.switching);
        place.now("last_halt_failed", item.status == "unknown" ? "unknown" : yes_word(item.halt_failed));
        place.now("available", item.switching == "unknown" ? "unknown" : yes_word(item.available()));
        place.set("type", &item == &package.places.front() ? "Primary" : "Alternate");
        place.set("order", std::to_string(&item - package.places.data() + 1));
    }
}

void add_status_by_node(const object_lines& to, const package_view& package, statuses place_view::* kind,
                        const std::string& name) {
    for (const auto& place : package.places) to.below("node", place.node).now("status", status_in(place.*kind, name));
}

void add_service(const object_lines& to, const package_view& package, const service_config& service) {
    to.set("command", service.command);
    to.set("failfast", enabled_word(service.fail_fast));
    to.set("halt_timeout", bare_seconds(service.halt_timeout));
    to.set("restart_limit", restart_limit(service));
    add_status_by_node(to, package, &place_view::services, service.name);
    for (const auto& place : package.places)
        if (auto count = place.restarts.find(service.name); count != place.restarts.end())
            to.below("node", place.node).now("restart_count", std::to_string(count->second));
}

void add_conditions(const object_lines& to, const package_view& package) {
    for (const auto& item : package.config.monitored_subnets) {
        auto subnet = to.named("subnet", subnet_name(item.subnet));
        subnet.set("access", item.partial ? "partial" : "full");
        add_status_by_node(subnet, package, &place_view::subnets, item.subnet);
    }
    for (const auto& item : package.config.generic_resources) {
        auto resource = to.named("generic_resource", item.name);
        resource.set("evaluation_type", item.before_start ? "before_package_start" : "during_package_start");
        add_status_by_node(resource, package, &place_view::generic_resources, item.name);
    }
    for (const auto& item : package.config.dependencies) {
        auto dependency = to.named("dependency", item.name);
        dependency.set("condition", item.package + (item.up ? " = UP" : " = DOWN"));
        dependency.set("location", to_string(item.location));
        dependency.now("satisfied", status_in(package.satisfied, item.name));
    }
    add_weights(to, "weight", "value", package.config.weight);
}

void add_parts(const object_lines& to, const package_view& package) {
    const auto& config = package.config;
    for (const auto& item : config.volume_groups) to.named("vg", item.name);
    for (const auto& item : config.filesystems) {
        auto mounted = to.below("filesystem", item.name);
        mounted.set("fs_name", item.name);
        mounted.set("fs_directory", item.directory);
        mounted.set_quoted("fs_type", item.type);
        mounted.set_quoted("fs_mount_opt", item.mount_options);
        mounted.set_quoted("fs_umount_opt", item.umount_options);
        mounted.set_quoted("fs_fsck_opt", item.fsck_options);
    }
    for (const auto& item : config.addresses)
        to.below("ip_subnet", subnet_name(item.subnet))
            .below("ip_address", item.address)
            .set("ip_address", item.address);
    for (const auto& path : config.external_pre_scripts) to.set("external_pre_script", path);
    for (const auto& path : config.external_storage_scripts) to.set("external_storage_script", path);
    for (const auto& path : config.external_scripts) to.set("external_script", path);
    for (const auto& item : config.resources)
        add_status_by_node(to.named("resource", item.name), package, &place_view::resources, item.name);
    for (const auto& item : config.services) add_service(to.named("service", item.name), package, item);
}

void add_package(const object_lines& to, const package_view& package, const selection& shown) {
    const auto& config = package.config;
    to.set("name", config.name);
    to.set("type", to_string(config.type));
    to.now("status", package.status);
    to.now("state", package.state);
    to.now("highly_available", package.autorun == "unknown" ? "unknown" : yes_word(is_highly_available(package)));
    to.now("summary", summary_of(package));
    to.now("autorun", package.autorun);
    if (!config.everywhere()) to.now("owner", package.owner);
    to.set("initial_autorun", enabled_word(config.auto_run));
    to.set("failfast", enabled_word(config.node_fail_fast));
    to.set("style", package.is_legacy() ? "legacy" : "modular");
    if (shown.verbose) {
        add_settings(to, print_package(config), parsing::section::package);
        add_places(to, package);
        add_conditions(to, package);
        add_parts(to, package);
    } else if (shown.one_package) {
        // Scripts look for `node:NAME` to learn where the package may run.
        for (std::size_t i = 0; i < package.places.size(); ++i)
            to.below("node", package.places[i].node).set("order", std::to_string(i + 1));
    }
}

}  // namespace

std::string view_lines(const cluster_view& view, const selection& shown) {
    std::string out;
    const object_lines top(out, shown.with_status, "");
    if (shown.cluster) add_cluster(top, view, shown.verbose);
    for (const auto* node : shown.nodes)
        add_node(shown.one_node ? top : top.below("node", node->config.name), view, *node, shown.verbose);
    for (const auto* package : shown.packages)
        add_package(shown.one_package ? top : top.below("package", package->config.name), *package, shown);
    return out;
}

}  // namespace mainstay::hactl::cm
