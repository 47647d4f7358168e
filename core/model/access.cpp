#include "model/access.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace mainstay {

namespace {

bool is_for(const access_policy& policy, const access_question& asked) {
    bool here = policy.host == asked.node || policy.host == any_member_node || policy.host == any_serviceguard_node;
    return here && std::any_of(policy.users.begin(), policy.users.end(),
                               [&asked](const auto& user) { return user == asked.user || user == any_user; });
}

// The highest role counts, so a wildcard never takes away what a name was given.
access_role role_of(const configuration& config, const access_question& asked) {
    const auto& nodes = config.cluster.nodes;
    auto best = access_role::none;
    if (std::none_of(nodes.begin(), nodes.end(), [&asked](const auto& node) { return node.name == asked.node; }))
        return best;
    for (const auto& policy : config.cluster.access)
        if (is_for(policy, asked)) best = std::max(best, policy.role);
    // Who administers one package may look at the whole cluster.
    for (const auto& package : config.packages)
        for (const auto& policy : package.access)
            if (is_for(policy, asked))
                best = std::max(best, package.name == asked.package ? policy.role : access_role::monitor);
    return best;
}

// A second policy for the same user and host would be a conflict, so one that is there has to be changed.
std::string way_to_allow(const configuration& config, const access_question& asked) {
    auto lines = fmt::format("`user_name {}`, `user_host {}` and `user_role {}`", asked.user, asked.node,
                             to_string(asked.needs));
    if (find_package(config, asked.package) != nullptr) return "add " + lines + " to package " + asked.package;
    for (const auto& policy : config.cluster.access)
        if (policy.host == asked.node && std::count(policy.users.begin(), policy.users.end(), asked.user) != 0)
            return "write " + lines + " into the cluster file, in place of the present policy of " + asked.user;
    return "add " + lines + " to the cluster file";
}

}  // namespace

std::string_view to_string(access_role role) {
    if (role == access_role::none) return "none";
    return role == access_role::root ? "root" : role_words.at(static_cast<std::size_t>(role) - 1);
}

bool has_access_policies(const configuration& config) {
    return !config.cluster.access.empty() || std::any_of(config.packages.begin(), config.packages.end(),
                                                         [](const auto& package) { return !package.access.empty(); });
}

std::string against_access(const configuration& config, const access_question& asked) {
    if (asked.needs == access_role::root) return asked.action + " is for root only; no user_role allows it";
    auto has = role_of(config, asked);
    if (has >= asked.needs && has != access_role::none) return {};
    auto held = has == access_role::none ? "no role" : "the role " + std::string(to_string(has));
    return fmt::format("{} needs the role {}, and {} has {} on {}. To allow it, root can {}", asked.action,
                       to_string(asked.needs), asked.user, held, asked.node, way_to_allow(config, asked));
}

}  // namespace mainstay
