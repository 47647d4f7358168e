// Configuration files as an administrator hands them in: parsed, checked against the plugins that
// are installed here, and turned into the canonical text of the log.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "model/config.hpp"
#include "model/problem.hpp"
#include "model/rules/programs.hpp"
#include "model/rules/validations.hpp"
#include "model/syntax/parse.hpp"
#include "runtime/plugin/loader.hpp"

namespace mainstay::runtime {

struct checked_files {
    configuration config;
    problems found;         // the problems of all files
    std::string canonical;  // empty when there are errors
    std::vector<named_program> plugin_files;
    [[nodiscard]] bool ok() const { return !canonical.empty(); }
};

// Does what parse_files() does. A prefix that the files leave out comes from `in_force`, or from this machine.
[[nodiscard]] parse_outcome parse_here(std::span<const named_text> files, const configuration& in_force = {});

// `installed` are the plugins of `plugin_dir` (plugin_catalog.hpp).
[[nodiscard]] checked_files check_files(std::span<const named_text> files,
                                        std::span<const plugin::listed_plugin> installed, const std::string& plugin_dir,
                                        const configuration& in_force = {});

// Adds more problems to `checked`.
void add_problems(checked_files& checked, std::span<const named_text> files, problems more);

// Adds the problems with the programs on the nodes to `checked`.
void add_programs(checked_files& checked, std::span<const named_text> files, const std::vector<named_program>& programs,
                  const program_looks& looks);

// Adds the problems that external scripts reported on `validate` to `checked`.
void add_validations(checked_files& checked, std::span<const named_text> files,
                     const std::vector<script_to_validate>& scripts, const validation_results& results);

// Reads the cluster part of CONFIG_DIR/cluster.conf. A node that is in no cluster yet learns from it on which links to
// find the others. The error is for the log and for status.
[[nodiscard]] result<configuration> read_initial(const std::string& config_dir);

// Returns a stamp that changes whenever that file changes. It does not read the file.
[[nodiscard]] std::string stamp_of_initial(const std::string& config_dir);

// Returns an error text if that file does not name this node; else empty.
[[nodiscard]] std::string missing_node(const cluster_config& cluster, const std::string& node);

}  // namespace mainstay::runtime
