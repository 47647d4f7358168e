// Access policies (SG 7.9): each is complete, and a user has only one for a host.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "model/access.hpp"
#include "model/rules/check.hpp"

namespace mainstay::checking {

namespace {

void check_access_policy(const access_policy& policy, const cluster_config& cluster, problems& found) {
    if (policy.role == access_role::none)
        add_missing(found, policy.where, "user_name", "this policy has no user_role", "a user_role line below it");
    if (policy.host.empty())
        return add_missing(found, policy.where, "user_name", "this policy has no user_host",
                           "a line below it, such as user_host CLUSTER_MEMBER_NODE");
    bool known = policy.host == any_member_node || policy.host == any_serviceguard_node ||
                 std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                             [&policy](const auto& node) { return node.name == policy.host; });
    if (!known && !cluster.name.empty())
        add_warning(found, position(policy.lines, "user_host", policy.where), "user_host",
                    policy.host +
                        " is no node of the cluster, so this policy has no effect: there is no access "
                        "from other machines");
}

// A wildcard counts as a name of its own: it does not conflict with the names that it includes.
void check_access_policies(const std::vector<access_policy>& policies, const cluster_config& cluster, problems& found) {
    std::map<std::pair<std::string, std::string>, const access_policy*> first;
    for (const auto& policy : policies) {
        check_access_policy(policy, cluster, found);
        if (policy.host.empty() || policy.role == access_role::none) continue;
        for (const auto& user : policy.users) {
            auto [known, fresh] = first.emplace(std::pair(user, policy.host), &policy);
            if (fresh) continue;
            add_error(found, policy.where, "user_name",
                      fmt::format("{} on {} has the role {} already, in {}", user, policy.host,
                                  to_string(known->second->role), to_string(known->second->where)),
                      "one policy for a user and a host; a role includes the lower ones");
        }
    }
}

void check_fail_fast(const package_config& package, problems& found) {
    bool resets = package.node_fail_fast || std::any_of(package.services.begin(), package.services.end(),
                                                        [](const auto& service) { return service.fail_fast; });
    if (!resets || package.access.empty()) return;
    add_warning(found, package.access.front().where, "user_name",
                "package " + package.name +
                    " has a fail-fast setting. So a user who starts it where it fails can reset a node, and end the "
                    "other packages there");
}

}  // namespace

void check_access(const configuration& config, problems& found) {
    check_access_policies(config.cluster.access, config.cluster, found);
    for (const auto& package : config.packages) {
        check_access_policies(package.access, config.cluster, found);
        check_fail_fast(package, found);
    }
}

}  // namespace mainstay::checking
