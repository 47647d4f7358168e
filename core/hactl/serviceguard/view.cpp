#include "hactl/serviceguard/view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>

#include "hactl/fields.hpp"
#include "model/address.hpp"
#include "model/criterion.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::cm {

using json = nlohmann::json;

namespace {

const json& item_named(const json& list, const std::string& name, const char* key = "name") {
    static const json none;
    for (const auto& item : list)
        if (text_of(item, key) == name) return item;
    return none;
}

using word_pair = std::pair<std::string, std::string>;

// Status and state, from the `state` of a node in our status.
word_pair node_words(const std::string& state) {
    if (state == "running" || state == "halting") return {"up", "running"};
    if (state == "halted" || state == "left") return {"down", "halted"};
    if (state == "lost" || state == "fenced") return {"down", "failed"};
    if (state == "detached" || state == "attaching") return {"detached", "halted"};
    return {"unknown", state == "joining" ? "reforming" : "unknown"};
}

word_pair package_words(const std::string& state) {
    if (state == "running") return {"up", "running"};
    if (state == "halted" || state == "waiting") return {"down", "halted"};
    if (state == "failed") return {"down", "failed"};
    if (state == "starting" || state == "halting" || state == "failing" || state == "detached") return {state, state};
    return {"unknown", "unknown"};
}

class viewer {
public:
    viewer(const configuration& config, const json& status, const json& resources)
        : config_(config),
          status_(status),
          resources_(member(resources, "resources")),
          links_(effective_links(config.cluster)),
          fresh_(is_set(member(status, "quorum"), "have")) {}

    cluster_view run() {
        out_.config = config_.cluster;
        out_.own_node = text_of(status_, "node");
        out_.halted = is_set(status_, "halted");
        for (const auto& item : config_.cluster.nodes) out_.nodes.push_back(node(item));
        for (const auto& item : config_.packages) out_.packages.push_back(package(item));
        for (auto& item : out_.packages)
            for (const auto& needed : item.config.dependencies) item.satisfied[needed.name] = satisfied(item, needed);
        auto is_up = [](const node_view& item) { return item.status == "up"; };
        if (fresh_) out_.status = std::any_of(out_.nodes.begin(), out_.nodes.end(), is_up) ? "up" : "down";
        if (out_.status == "up") out_.coordinator = text_of(status_, "leader");
        return std::move(out_);
    }

private:
    [[nodiscard]] const json& told_of(const std::string& node) const {
        return item_named(member(status_, "nodes"), node);
    }

    [[nodiscard]] node_view node(const node_config& config) const {
        const auto& told = told_of(config.name);
        node_view out;
        out.config = config;
        if (auto id = number_of(told, "id")) out.id = std::to_string(*id);
        // Without a quorum, what the log says about the others may be long over.
        auto state = fresh_ || config.name == out_.own_node ? text_of(told, "state") : "";
        std::tie(out.status, out.state) = node_words(!fresh_ && state == "running" ? "joining" : state);
        out.heard = out.status == "up" || state == "halted" || is_set(member(told, "detached"), "in_cluster");
        out.halted_alone = state == "halted" && text_of(told, "reason") != "the cluster is halted";
        if (!out.heard) return out;
        for (const auto& item : member(told, "arbitrators"))
            if (auto found = text_of(item, "state"); found != "unknown")
                out.arbitrators[text_of(item, "name")] = found == "ok" ? "up" : "down";
        for (const auto& subnet : config_.cluster.subnets) {
            const auto* interface = interface_on(config, subnet);
            if (interface == nullptr) continue;
            const auto& watched = item_named(member(told, "subnets"), subnet, "subnet");
            auto found = watched.is_null() ? link_status(config.name, subnet) : is_set(watched, "up") ? "up" : "down";
            out.subnets[subnet] = found;
            if (status_in(out.interfaces, interface->name) == "unknown") out.interfaces[interface->name] = found;
        }
        return out;
    }

    // A silent link may be broken at either end. It is the other node's end only if ours is known to work.
    [[nodiscard]] std::string link_status(const std::string& node, const std::string& subnet) const {
        auto network = parse_subnet(subnet);
        for (const auto& link : links_) {
            auto own = link.node_params.find(node);
            auto is_there = [&network](const parameter& item) {
                auto address = parse_address(item.value);
                return item.name == "address" && network && address && contains(*network, *address);
            };
            if (own == link.node_params.end() || std::none_of(own->second.begin(), own->second.end(), is_there))
                continue;
            const auto& there = item_named(member(told_of(node), "links"), link.name);
            const auto& here = item_named(member(told_of(out_.own_node), "links"), link.name);
            if (is_set(there, "up")) return "up";
            if (is_set(there, "too_early")) continue;
            if (there.contains("text") || (!there.is_null() && is_set(here, "up"))) return "down";
        }
        return "unknown";
    }

    [[nodiscard]] std::string generic_status(const generic_resource_config& resource, const std::string& node) const {
        auto value = text_of(item_named(member(item_named(resources_, resource.name), "nodes"), node, "node"), "value");
        if (auto number = parse_integer(value); number && resource.up_when)
            return meets(*resource.up_when, static_cast<std::int32_t>(*number)) ? "up" : "down";
        return value == "up" || value == "down" ? value : "unknown";
    }

    // A failure leaves the name of its node where a command leaves the name of a person.
    [[nodiscard]] bool is_down_by_failure(const json& told) const {
        auto by_node = [this](const json& flag) { return out_.node(text_of(flag, "by")).has_value(); };
        const auto& flags = member(told, "disabled_by");
        if (!is_set(told, "switching")) return by_node(member(told, "switching_by"));
        return text_of(told, "state") == "waiting" && std::any_of(flags.begin(), flags.end(), by_node);
    }

    [[nodiscard]] word_pair instance_words(const json& told) const {
        auto words = package_words(fresh_ || text_of(told, "node") == out_.own_node ? text_of(told, "state") : "");
        if (words.second == "halted" && is_down_by_failure(told)) words.second = "failed";
        bool at_rest = words.second == "running" || words.second == "halted";
        if (at_rest && !member(told, "maintenance").is_null()) words.second = "maintenance";
        return words;
    }

    static void add_parts(place_view& place, const json& told) {
        auto status_of = [&place](const json& part) -> std::string {
            if (place.status == "down" && !place.halt_failed) return "down";
            if (place.status != "up" || text_of(part, "state") == "unknown") return "unknown";
            return text_of(part, "state") == "running" ? "up" : "down";
        };
        for (const auto& item : member(told, "services")) {
            place.services[text_of(item, "name")] = status_of(item);
            place.restarts[text_of(item, "name")] = place.active ? number_of(item, "restarts").value_or(0) : 0;
        }
        for (const auto& item : member(told, "resources")) place.resources[text_of(item, "name")] = status_of(item);
    }

    [[nodiscard]] place_view place(const package_config& config, const node_view& node, const json& told) const {
        place_view out;
        out.node = node.config.name;
        out.node_status = node.status;
        out.subnets = node.subnets;
        for (const auto& item : config.generic_resources)
            out.generic_resources[item.name] = fresh_ ? generic_status(item, out.node) : "unknown";
        if (told.is_null()) return out;
        out.active = text_of(told, "node") == out.node;
        out.halt_failed = out.active && text_of(told, "state") == "failed";
        bool elsewhere = fresh_ && !out.active && !text_of(told, "node").empty();
        if (fresh_ || out.active)
            std::tie(out.status, out.state) = elsewhere ? word_pair{"down", "halted"} : instance_words(told);
        const auto& off = member(told, "disabled_on");
        if (fresh_) out.switching = std::find(off.begin(), off.end(), out.node) == off.end() ? "enabled" : "disabled";
        add_parts(out, told);
        return out;
    }

    [[nodiscard]] package_view package(const package_config& config) const {
        package_view out;
        out.config = config;
        auto names = config.nodes;
        if (names.empty())
            for (const auto& item : out_.nodes) names.push_back(item.config.name);
        for (const auto& name : names) {
            const auto& told =
                item_named(member(status_, "packages"), config.name + (config.everywhere() ? '@' + name : ""));
            if (auto known = out_.node(name)) out.places.push_back(place(config, **known, told));
            if (told.is_null()) continue;
            if (fresh_ && out.autorun != "enabled") out.autorun = is_set(told, "switching") ? "enabled" : "disabled";
            out.in_maintenance = !member(told, "maintenance").is_null();
            std::tie(out.status, out.state) = instance_words(told);
            if (out.status != "unknown") out.owner = text_of(told, "node", "unowned");
            // It is still owned by its lost node, until that is proven dead.
            if (fresh_ && text_of(told, "state") == "lost") out.owner = text_of(told, "node");
        }
        if (config.everywhere()) std::tie(out.status, out.state) = words_of_all(out.places);
        return out;
    }

    // Of a multi-node package: the first of these that one of its instances has.
    static word_pair words_of_all(const std::vector<place_view>& places) {
        for (std::string_view state : {"starting", "halting", "failing", "running", "detached", "unknown", "failed"})
            for (const auto& item : places)
                if (item.state == state)
                    return state.ends_with("ing") && state != "running" ? word_pair{"changing", "changing"}
                                                                        : word_pair{item.status, item.state};
        return {"down", "halted"};
    }

    // For a package that is down, it is enough that the other one runs anywhere.
    [[nodiscard]] std::string satisfied(const package_view& own, const dependency_config& needed) const {
        auto other = out_.package(needed.package);
        if (!other || (*other)->status == "unknown" || own.status == "unknown") return "unknown";
        auto is_near = [&](const place_view& there) {
            if (there.status != "up" && there.status != "detached") return false;
            return own.status == "down" || std::any_of(own.places.begin(), own.places.end(), [&](const auto& here) {
                       return here.active &&
                              at_place(needed.location, node_id{there.node == here.node ? 1U : 2U}, node_id{1});
                   });
        };
        return std::any_of((*other)->places.begin(), (*other)->places.end(), is_near) == needed.up ? "yes" : "no";
    }

    const configuration& config_;
    const json& status_;
    const json& resources_;
    std::vector<plugin_instance> links_;
    bool fresh_;
    cluster_view out_;
};

}  // namespace

std::string status_in(const statuses& known, const std::string& name) {
    auto found = known.find(name);
    return found == known.end() ? "unknown" : found->second;
}

const place_view* package_view::on(const std::string& node) const {
    auto found = std::find_if(places.begin(), places.end(), [&node](const auto& item) { return item.node == node; });
    return found == places.end() ? nullptr : &*found;
}

result<const node_view*> cluster_view::node(const std::string& name) const {
    for (const auto& item : nodes)
        if (item.config.name == name) return &item;
    return fail(name + " is not a configured node name");
}

result<const package_view*> cluster_view::package(const std::string& name) const {
    for (const auto& item : packages)
        if (item.config.name == name) return &item;
    return fail(name + " is not a configured package name");
}

cluster_view view_of(const configuration& config, const json& status, const json& resources) {
    return viewer(config, status, resources).run();
}

std::string subnet_name(const std::string& subnet) {
    return !subnet.contains(':') ? subnet.substr(0, subnet.find('/')) : subnet;
}

}  // namespace mainstay::hactl::cm
