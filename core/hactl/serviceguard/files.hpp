// Configuration files as Serviceguard's commands write them. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hactl/own_machine.hpp"
#include "hactl/serviceguard/command_line.hpp"
#include "model/config.hpp"
#include "model/syntax/lexer.hpp"

namespace mainstay::hactl::cm {

// ---- files.cpp: cmgetconf ----

// The statements of a canonical text. Times are bare numbers where Serviceguard has a unit for them.
[[nodiscard]] std::vector<statement> settings_in(const std::string& canonical);
// 300 for five minutes. A time that is not whole seconds keeps its unit.
[[nodiscard]] std::string bare_seconds(duration time);
// none, unlimited or a number; unknown if the package's control script decides it.
[[nodiscard]] std::string restart_limit(const service_config& service);

// The file of that package, or of the cluster if `package` is empty. Applying it changes nothing. `level` is that of
// -v: 0 gives no comments, 1 a heading, and 2 also what each keyword means.
[[nodiscard]] std::string configuration_file(const configuration& config, const std::string& package, int level);
// A comment line that says what the keyword means; empty if it is not ours.
[[nodiscard]] std::string keyword_comment(const std::string& keyword, bool of_package);
[[nodiscard]] std::string in_capitals(std::string text);

// ---- package_template.cpp: cmmakepkg ----

// `begun` is the text of the file of -i.
[[nodiscard]] result<std::string> package_template(const command_line& line, const std::string& begun);

// ---- cluster_template.cpp: cmquerycl ----

struct discovery {
    cluster_config cluster;  // that of this node; it has no name if there is none
    std::string own_node;
    std::vector<own_network> networks;
};
// The file of -C.
[[nodiscard]] result<std::string> cluster_template(const command_line& line, const discovery& known);
// What is printed without -C.
[[nodiscard]] result<std::string> discovery_text(const command_line& line, const discovery& known);

}  // namespace mainstay::hactl::cm
