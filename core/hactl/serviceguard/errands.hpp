// What the commands that run, halt and switch ask of the cluster: requests of the administration API, in order. All of
// a command line is judged before the first request is made. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "hactl/serviceguard/command_line.hpp"
#include "hactl/serviceguard/view.hpp"

namespace mainstay::hactl::cm {

struct step {
    std::string method;
    std::string package;  // empty members are no parameters
    std::string node;
    std::string before = {};  // the line that is printed before the request,
    std::string after = {};   // and when it has succeeded
    std::string service = {};
    std::string to = {};
    std::vector<std::string> without = {};
    std::optional<bool> on = {};
    bool partial = false;
};

struct errand {
    std::vector<step> steps;
    std::string done;    // the last line, if all steps succeed
    std::string failed;  // the last line if one fails; if it is empty, the later steps are not tried
};

[[nodiscard]] result<errand> cmrunpkg(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmhaltpkg(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmmodpkg(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmrunnode(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmhaltnode(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmruncl(const command_line& line, const cluster_view& view);
[[nodiscard]] result<errand> cmhaltcl(const command_line& line, const cluster_view& view);

// ---- preview.cpp: -t and cmeval ----

// The `happenings` of `simulate` that stand for the errand.
[[nodiscard]] result<nlohmann::json> happenings_of(const errand& asked);
// `package:web|node:node1|action:starting` for each start and halt of a forecast.
[[nodiscard]] std::string preview_lines(const nlohmann::json& forecast, const errand& asked);
// The same for a cluster as `cmviewcl -v -f line` describes it. `file` is the name of that text in errors.
[[nodiscard]] result<std::string> evaluated(const std::string& file, const std::string& text);

}  // namespace mainstay::hactl::cm
