// What packages rely on, as monitors and nodes report it (SG 3.5, 3.7).
#include <algorithm>
#include <charconv>
#include <limits>

#include "cluster/log/fold.hpp"

namespace mainstay::cluster {
namespace {

std::optional<std::int32_t> number_of(const std::string& text) {
    std::int32_t value = 0;
    const auto* end = text.data() + text.size();
    auto [at, problem] = std::from_chars(text.data(), end, value);
    if (problem != std::errc{} || at != end || text.empty() || value < 0) return std::nullopt;
    return value;
}

}  // namespace

void prune_conditions(fold& at, const configuration& former) {
    auto watched = at.state.monitored_subnets();
    for (auto& [node, seen] : at.state.subnets)
        std::erase_if(seen, [&](const auto& item) { return !std::ranges::contains(watched, item.first); });
    auto valued = [](const configuration& config, const std::string& name) -> std::optional<bool> {
        for (const auto& package : config.packages)
            for (const auto& item : package.generic_resources)
                if (item.name == name) return item.up_when.has_value();
        return std::nullopt;
    };
    std::erase_if(at.state.resources, [&](const auto& item) {
        auto now = valued(at.state.config, item.first);
        return !now || now != valued(former, item.first);
    });
}

// ---- resource_set -------------------------------------------------------------------------------

void apply(fold& at, const resource_set& body) {
    const auto* config = at.state.find_resource(body.resource);
    if (config == nullptr) return at.refuse("no package has a generic resource " + body.resource);
    auto id = at.state.find_node(body.node);
    if (!id) return at.refuse("there is no node " + body.node + " in the configuration");
    auto status = at.state.nodes[id].status;
    if (status != node_status::up && status != node_status::lost)
        return at.refuse("node " + body.node + " is " + to_string(status) + ": its resources are unknown");
    std::optional<std::int32_t> value;
    if (config->up_when) {
        value = number_of(body.value);
        if (!value)
            return at.refuse("'" + body.value + "' is no value of " + body.resource + "; expected a number from 0 to " +
                             std::to_string(std::numeric_limits<std::int32_t>::max()));
    } else if (body.value == "up" || body.value == "down") {
        value = body.value == "up" ? 1 : 0;
    } else {
        return at.refuse("'" + body.value + "' is no value of " + body.resource +
                         "; expected up or down (it has no generic_resource_up_criteria)");
    }
    at.state.resources[body.resource][id] = {*value, at.by("resource set")};
}

void describe(story& told, const resource_set& body) {
    told.out.node = body.node;
    told.say("resource_set", "generic resource " + body.resource + " on " + body.node + " is " + body.value);
}

// ---- subnet_seen --------------------------------------------------------------------------------

void apply(fold& at, const subnet_seen& body) {
    if (at.life(body.node, body.boot) == nullptr) return;
    auto& now = at.state.subnets[body.node][body.subnet];
    if (now.since.us == 0 || now.up != body.up) now.since = at.entry.when;
    now.up = body.up;
}

void describe(story& told, const subnet_seen& body) {
    told.out.details.emplace_back("subnet", body.subnet);
    told.say(body.up ? "subnet_up" : "subnet_down",
             "subnet " + body.subnet + " is " + (body.up ? "up" : "down") + " on " + told.node(body.node));
}

}  // namespace mainstay::cluster
