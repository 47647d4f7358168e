// What the files of this folder share.
#include <algorithm>

#include "cluster/log/fold.hpp"
#include "cluster/refusal_words.hpp"
#include "model/events.hpp"

namespace mainstay::cluster {

void fold::refuse(std::string reason) {
    outcome.accepted = false;
    outcome.refusal = std::move(reason);
}

provenance fold::by(std::string reason) const { return {entry.actor, entry.when, std::move(reason)}; }

package_state* fold::package(const std::string& name) {
    auto found = state.packages.find(name);
    if (found == state.packages.end()) {
        refuse("there is no package " + name + " in the configuration");
        return nullptr;
    }
    outcome.packages.push_back(name);
    return &found->second;
}

package_state* fold::generation(const std::string& name, mainstay::generation number) {
    auto* found = package(name);
    if (found == nullptr) return nullptr;
    if (found->generation != number || !found->active()) {
        refuse("generation " + std::to_string(number.value) + " of " + name + is_over_already);
        return nullptr;
    }
    return found;
}

void fold::over(package_state& item, proof_kind proof, std::string reason) {
    item.phase = package_phase::down;
    item.proof = proof;
    item.wish.halt_by.clear();
    item.failing = false;
    item.phase_by = by(std::move(reason));
}

node_state* fold::life(node_id node, boot_id boot) {
    auto found = state.nodes.find(node);
    if (found == state.nodes.end() || found->second.boot != boot) {
        refuse("that life of node " + state.node_name(node) + " is over already");
        return nullptr;
    }
    return &found->second;
}

void fold::raise(const std::string& subject, std::string text) {
    auto [found, is_new] = state.alarms.try_emplace(subject, alarm{{}, entry.when});
    found->second.text = std::move(text);
}

std::vector<std::string> fold::instances(const std::string& name) {
    const auto* config = !name.contains('@') ? state.find_package(name) : nullptr;
    if (config == nullptr) {
        refuse("there is no package " + name + " in the configuration");
        return {};
    }
    auto list = state.instances(*config);
    outcome.packages.insert(outcome.packages.end(), list.begin(), list.end());
    return list;
}

void touch_packages_of(fold& at, node_id node) {
    for (const auto& [name, item] : at.state.packages)
        if (item.active() && item.owner == node) at.outcome.packages.push_back(name);
}

std::optional<duration> between(wall_time begin, wall_time end) {
    if (end < begin) return std::nullopt;
    return duration{end.us - begin.us};
}

std::string against_reason(const std::string& reason) {
    constexpr std::size_t length_max = 200;
    bool fits = reason.size() <= length_max &&
                std::none_of(reason.begin(), reason.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; });
    return fits ? "" : "a reason is one line of at most 200 characters";
}

void story::say(std::string event, std::string text) {
    auto level = severity_of(event);
    say(std::move(event), std::move(level), std::move(text));
}

void story::say(std::string event, std::string level, std::string text) {
    out.event = std::move(event);
    out.severity = std::move(level);
    out.text = std::move(text);
}

std::string story::node(node_id id) { return out.node = state.node_name(id); }

void story::generation(const std::string& package, mainstay::generation number) {
    out.package = package;
    out.details.emplace_back("generation", std::to_string(number.value));
}

std::string story::package_on(const std::string& name, const std::string& where) {
    out.package = name;
    if (!where.empty()) out.node = where;
    return name + (where.empty() ? "" : " on " + where);
}

}  // namespace mainstay::cluster
