#include "model/syntax/keywords_access.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "model/access.hpp"
#include "model/syntax/builder.hpp"
#include "model/syntax/page.hpp"

namespace mainstay::parsing {

namespace {

// Names from a directory service may have an @ or a $.
bool is_login_name(std::string_view name) {
    bool known = std::all_of(name.begin(), name.end(), [](char c) {
        bool alnum = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
        return alnum || c == '_' || c == '.' || c == '-' || c == '@' || c == '$';
    });
    return known && !name.empty() && name.front() != '-';
}

}  // namespace

void read_service_user(builder& b, const statement& s, std::string& user) {
    constexpr const char* expected =
        "the login name of a user other than root; without this line a service runs as root";
    auto name = b.word(s, expected);
    if (!name) return;
    bool is_number = name->find_first_not_of("0123456789") == std::string::npos;
    if (!is_login_name(*name) || is_number || *name == "root") return b.error(s, "can't be '" + *name + "'", expected);
    user = *name;
}

void open_policy(builder& b, const statement& s) {
    const auto expected = "up to " + std::to_string(limits::users_per_policy) + " login names, or ANY_USER alone";
    auto& policy = b.policies(b.reading).emplace_back();
    policy.where = s.where;
    auto names = split_words(s.rest);
    if (!names || names->empty()) return b.error(s, names ? "has no value" : "a quote is left open", expected);
    if (names->size() > limits::users_per_policy)
        return b.error(s, "has " + std::to_string(names->size()) + " names", expected);
    for (auto& name : *names) {
        bool any = same_word(name, any_user);
        if (any && names->size() > 1) return b.error(s, "ANY_USER cannot stand together with names", expected);
        if (!is_login_name(name)) return b.error(s, "'" + name + "' is no login name", expected);
        policy.users.push_back(any ? std::string(any_user) : std::move(name));
    }
}

void write_policy_users(page& out, const keyword& k) {
    std::string names;
    for (const auto& name : out.at<access_policy>().users) names += (names.empty() ? "" : " ") + name;
    out.line(k.name, names);
}

void read_policy_host(builder& b, const statement& s) {
    constexpr std::string_view expected = "the name of a node, CLUSTER_MEMBER_NODE or ANY_SERVICEGUARD_NODE";
    auto host = b.word(s, expected);
    if (!host) return;
    if (!is_valid_name(*host)) return b.error(s, "'" + *host + "' can't be the name of a node", std::string(expected));
    for (auto wildcard : {any_member_node, any_serviceguard_node})
        if (same_word(*host, wildcard)) host = wildcard;
    b.policies(b.reading).back().host = *host;
}

void write_policy_host(page& out, const keyword& k) { out.word(k.name, out.at<access_policy>().host); }

void read_policy_role(builder& b, const statement& s) {
    auto index = b.choice(s, role_words);
    if (!index) return;
    auto role = static_cast<access_role>(*index + 1);
    // SG 3.10: the other roles are of the cluster.
    if (b.reading == section::package_access && role != access_role::package_admin)
        return b.error(s, "'" + s.rest + "' is no role in a package",
                       "package_admin, or user_name, user_host and user_role " + s.rest + " in the cluster file");
    b.policies(b.reading).back().role = role;
}

void write_policy_role(page& out, const keyword& k) { out.line(k.name, to_string(out.at<access_policy>().role)); }

}  // namespace mainstay::parsing
