// The keywords that name users. An access policy (SG 7.9) has the same three rows in the cluster part and in a package.
#pragma once

#include "model/syntax/keyword.hpp"

namespace mainstay::parsing {

void read_service_user(builder& b, const statement& s, std::string& user);

void open_policy(builder& b, const statement& s);
void write_policy_users(page& out, const keyword& k);
void read_policy_host(builder& b, const statement& s);
void write_policy_host(page& out, const keyword& k);
void read_policy_role(builder& b, const statement& s);
void write_policy_role(page& out, const keyword& k);

constexpr keyword user_name_row(section of) {
    constexpr std::string_view help = "begins an access policy for up to 8 login names, or for ANY_USER";
    return keyword{of, "user_name", counts::at_once, help, open_policy, write_policy_users}.opening().never_secret();
}
constexpr keyword user_host_row(section of) {
    constexpr std::string_view help = "the node on which the users are logged in; CLUSTER_MEMBER_NODE is each node";
    return keyword{of, "user_host", counts::at_once, help, read_policy_host, write_policy_host}.never_secret();
}
constexpr keyword user_role_row(section of, std::string_view help) {
    return keyword{of, "user_role", counts::at_once, help, read_policy_role, write_policy_role}.never_secret();
}

}  // namespace mainstay::parsing
