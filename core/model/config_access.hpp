// Who may administer the cluster without being root (SG 7.9). Plain values: see config.hpp.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/config_plugin.hpp"

namespace mainstay {

// Each role includes those before it. A policy gives one of the three in the middle.
enum class access_role { none, monitor, package_admin, full_admin, root };

inline constexpr std::string_view any_user = "ANY_USER";
inline constexpr std::string_view any_member_node = "CLUSTER_MEMBER_NODE";
inline constexpr std::string_view any_serviceguard_node = "ANY_SERVICEGUARD_NODE";

struct access_policy {
    std::vector<std::string> users;  // login names, or any_user alone
    std::string host;                // where they are logged in: a name, any_member_node or any_serviceguard_node
    access_role role = access_role::none;
    source_position where;
    keyword_lines lines;
};

}  // namespace mainstay
