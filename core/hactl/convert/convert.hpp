// Turns the files of Serviceguard, Heartbeat or keepalived into ours, and says of each line what became of it.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "model/serviceguard/translate.hpp"
#include "model/syntax/parse.hpp"

namespace mainstay::hactl::convert {

using serviceguard::fate;
using text_lines = std::vector<std::string>;

// What the files leave out, and the machine that has run them knows.
struct old_node {
    std::string name;
    std::vector<ip_subnet> networks;              // its addresses, with their prefixes
    std::map<std::string, ip_subnet> interfaces;  // the first address of each
    std::set<std::string> scripts;                // the paths of all in heartbeat_scripts and init_scripts
};
inline constexpr std::string_view heartbeat_scripts = "/etc/ha.d/resource.d/";
inline constexpr std::string_view init_scripts = "/etc/init.d/";

// This keyword stands in a file for a refused line. No check accepts it.
inline constexpr std::string_view refused_mark = "NOT_CONVERTED";

struct verdict {
    source_position where;
    std::string keyword;
    fate what = fate::kept;
    std::string why;
    text_lines lines;  // if translated, what was written; else what may be written
};

struct conversion {
    std::vector<named_text> files;  // cluster.conf and packages/NAME.conf
    std::vector<verdict> report;    // by file and line
};

// Fails if a file is of no known kind, or if the files describe more than one cluster.
[[nodiscard]] result<conversion> convert_files(std::span<const named_text> files, const old_node& here);

[[nodiscard]] std::string_view word_for(fate what);
// `ha.cf:3: deadtime: translated: WHY`, and the lines below it.
[[nodiscard]] std::string to_text(const verdict& line);

}  // namespace mainstay::hactl::convert
