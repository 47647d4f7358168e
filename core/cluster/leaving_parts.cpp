#include "cluster/leaving_parts.hpp"

#include <algorithm>

#include "model/mount_path.hpp"
#include "model/syntax/changes.hpp"

namespace mainstay::cluster {

namespace {

// A newer generation has none of these parts, because it began with the newer configuration.
bool is_of_now(const state& now, const std::string& instance, const leaving_parts& item) {
    auto found = now.packages.find(instance);
    return found != now.packages.end() && found->second.active() && found->second.generation == item.generation;
}

}  // namespace

std::string still_there(const state& now, const std::string& package, const std::string& part) {
    for (const auto& [instance, item] : now.leaving) {
        auto is_it = [&part](const auto& each) {
            return plain_path(each.first) == plain_path(part);
        };  // a script's name is its path
        if (package_of(instance) == package || std::none_of(item.parts.begin(), item.parts.end(), is_it) ||
            !is_of_now(now, instance, item))
            continue;
        auto owner = now.packages.at(instance).owner;
        auto host = now.nodes.find(owner);
        bool lost = host != now.nodes.end() && host->second.status != node_status::up;
        return part + " was taken out of package " + package_of(instance) +
               " and may still be there: " + now.node_name(owner) +
               (lost ? " is lost and not yet proven dead" : " has not said yet that it is gone; apply it again then");
    }
    return {};
}

void note_leaving_parts(state& current, const configuration& former, log_index entry) {
    std::erase_if(current.leaving, [&](const auto& each) { return !is_of_now(current, each.first, each.second); });
    for (const auto& [instance, item] : current.packages) {
        const auto* from = find_package(former, package_of(instance));
        const auto* to = current.find_package(instance);
        if (from == nullptr || to == nullptr || !item.active()) continue;
        // A script that is put back may never be stopped, and other packages may share it.
        if (auto known = current.leaving.find(instance); known != current.leaving.end()) {
            for (const auto& script : external_scripts_of(*to)) known->second.parts.erase(name_of(script));
            if (known->second.parts.empty()) current.leaving.erase(known);
        }
        for (const auto& going : parts_only_in(*from, *to)) {
            // With another command it is still the same service of this package.
            auto is_same = [&going](const auto& service) { return service.name == going.name; };
            bool stays =
                going.kind == part_kind::service && std::any_of(to->services.begin(), to->services.end(), is_same);
            if ((!is_exclusive(going.kind) && !is_script(going.kind)) || stays) continue;
            auto& list = current.leaving[instance];
            if (list.generation != item.generation) list = {item.generation, {}};
            list.parts[name_of(going)] = entry;
        }
    }
}

std::optional<part_in_use> find_part_in_use(const state& now, const configuration& wanted) {
    if (now.leaving.empty()) return {};
    for (const auto& package : wanted.packages) {
        for (const auto& item : package.services)
            if (auto text = still_there(now, package.name, service_part(item.name)); !text.empty())
                return part_in_use{item.where, "service_name", std::move(text)};
        for (const auto& item : package.addresses)
            if (auto text = still_there(now, package.name, address_part(item.address)); !text.empty())
                return part_in_use{item.where, "ip_address", std::move(text)};
    }
    return {};
}

}  // namespace mainstay::cluster
