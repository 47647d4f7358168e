// External scripts are checked before they are needed: each is called with `validate` on every node that may run its
// package (SG 3.10). This file chooses the scripts and their environment, and judges the answers. The code is pure; the
// runtime makes the calls.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "model/config.hpp"
#include "model/problem.hpp"
#include "model/rules/programs.hpp"

namespace mainstay {

// pev_NAME as a script finds it: PEV_NAME, in capitals.
[[nodiscard]] std::string environment_name(const std::string& variable);

// True for a variable that a script may get with `validate`. No other variable may come from another node, because it
// could make a shell or a loader run more than the script (BASH_ENV, LD_PRELOAD).
[[nodiscard]] bool is_validation_variable(std::string_view name);

struct script_to_validate {
    std::string package;
    std::string path;
    std::string keyword;  // that names it
    source_position where;
    std::vector<std::string> nodes;  // where it is to be called
    std::vector<std::pair<std::string, std::string>> environment;
};

// Returns the scripts of new and changed packages, in the order of the configuration. A script is not called on a node
// where `looks` says that it can't run; that is an error already. Control scripts have no `validate`.
[[nodiscard]] std::vector<script_to_validate> scripts_to_validate(const configuration& in_force,
                                                                  const configuration& wanted,
                                                                  const program_looks& looks);

// One node's answers, by package and path; or why the node was not asked or did not answer.
struct validation_result {
    std::string silence;
    std::map<std::pair<std::string, std::string>, validation_seen> seen;
};
using validation_results = std::map<std::string, validation_result>;  // by node

// Returns one error for each script and each different way in which it failed, and warnings for nodes that did not
// answer.
[[nodiscard]] problems judge_validations(const configuration& config, const std::vector<script_to_validate>& scripts,
                                         const validation_results& results);

}  // namespace mainstay
