// Asks each node whether it lacks a unit or a program that the unit of a package needs.
#pragma once

#include <string>
#include <vector>

#include "model/rules/programs.hpp"

namespace mainstay {

// Before a unit. Each further line is a directory that may be mounted before the unit starts; "/" = any. In the answer,
// `digest` says what is lacking. A node of an earlier version leaves it empty.
inline constexpr std::string_view lacks_prefix = "lacks:";

// Returns that question for the unit `item`. It is empty if an earlier script of the package could bring units.
[[nodiscard]] std::string question_for_lacks(const configuration& config, const named_program& item);

// Each lack_text() ends so.
inline constexpr const char* lack_remedy = "; repair that there, then systemctl daemon-reload";
[[nodiscard]] std::string lack_text(const std::string& answer, const std::string& nodes);

void judge_lacks(const named_program& item, const program_looks& looks, problems& found);

// A needed package can mount missing files only if it runs on the same node.
[[nodiscard]] bool needs_one_on_its_node(const package_config& package);

}  // namespace mainstay
