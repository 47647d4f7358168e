// What the rules share that judge the files and units which the nodes have looked at.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "model/rules/check.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::findings {

// The keywords of things that are looked for like programs, and are none.
inline constexpr const char* heartbeat_address = "heartbeat_ip";
inline constexpr const char* plugin_keyword = "package_name";  // its addresses and disks need plugins too
inline constexpr const char* log_keyword = "script_log_file";

using nodes_by_text = std::map<std::string, std::vector<std::string>>;

[[nodiscard]] inline bool lies_below(const std::string& path, const std::string& folder) {
    return !folder.empty() && path.starts_with(folder) &&
           (folder.back() == '/' || path.size() == folder.size() || path[folder.size()] == '/');
}

// node1 | node1 and node2 | node1, node2 and node3
[[nodiscard]] inline std::string listed(const std::vector<std::string>& names) {
    std::string out;
    for (std::size_t i = 0; i < names.size(); ++i)
        out += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
    return out;
}

// Null if that node was not asked, or has not answered.
[[nodiscard]] inline const program_seen* seen_on(const program_looks& looks, const std::string& node,
                                                 const named_program& item) {
    auto look = looks.find(node);
    if (look == looks.end()) return nullptr;
    auto seen = look->second.seen.find(item.path);
    return seen == look->second.seen.end() ? nullptr : &seen->second;
}

// Adds an error or a warning at the line that names `item`.
inline void report(problems& found, const named_program& item, bool is_error, std::string text) {
    if (is_error) return checking::add_error(found, item.where, item.keyword, std::move(text));
    checking::add_warning(found, item.where, item.keyword, std::move(text));
}

// Wherever `package` runs, `other` runs too. In programs.cpp.
[[nodiscard]] bool always_runs_beside(const configuration& config, const std::string& package,
                                      const std::string& other);

// unit_problems.cpp
void judge_unit(const named_program& item, const program_looks& looks, problems& found);

// The nodes whose answer about a unit has this word.
[[nodiscard]] std::vector<std::string> nodes_that_say(std::string_view word, const named_program& item,
                                                      const program_looks& looks);

}  // namespace mainstay::findings
