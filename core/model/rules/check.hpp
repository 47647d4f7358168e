// Checks a configuration as a whole: names that refer to each other, subnets, timing, fencing, plugin parameters. The
// code is pure. The configuration must have parsed without errors, because a value that the parser refused is missing.
#pragma once

#include <span>

#include "model/schema.hpp"
#include "model/syntax/parse.hpp"

namespace mainstay {

// Returns all errors and warnings, by section. A configuration with an error must not be applied. If a plugin has no
// schema in `schemas`, its parameters are not checked. The caller reports a missing plugin, because it knows where
// plugins are looked for.
[[nodiscard]] problems check_configuration(const configuration& config, std::span<const plugin_schema> schemas = {});

// Returns all problems at once: those that the parser found, and those of every check that does not depend on an
// unreadable part (examine.cpp).
[[nodiscard]] problems examine(const parse_outcome& parsed, std::span<const plugin_schema> schemas = {});

namespace checking {

// The single checks. Each appends to `found`.
void check_cluster(const configuration& config, problems& found);
void check_links(const cluster_config& cluster, problems& found);
void check_watchdogs(const cluster_config& cluster, problems& found);
void check_fencing(const cluster_config& cluster, problems& found);
void check_packages(const configuration& config, problems& found);
void check_placement(const configuration& config, problems& found);
void check_sites(const configuration& config, problems& found);
void check_together(const configuration& config, problems& found);
// True for a file system on a device that only one machine may have mounted.
[[nodiscard]] bool is_local(const filesystem_config& item);
// A local one that has its disk to itself. Another subvolume of a btrfs may rightly be mounted.
[[nodiscard]] bool has_whole_disk(const filesystem_config& item);
void check_storage(const configuration& config, problems& found);
void check_filesystems(const configuration& config, problems& found);
void check_access(const configuration& config, problems& found);
void check_plugins(const configuration& config, std::span<const plugin_schema> schemas, problems& found);

// Where `key` stood (see keyword_lines), or where its section began.
[[nodiscard]] source_position position(const keyword_lines& lines, const std::string& key,
                                       const source_position& section);
void add_error(problems& found, source_position where, std::string keyword, std::string message,
               std::string expected = {}, std::string nearest = {});
// Adds an error about something that is missing.
void add_missing(problems& found, source_position where, std::string keyword, std::string message,
                 std::string expected = {});
void add_warning(problems& found, source_position where, std::string keyword, std::string message);
// Reports `name` at `keyword` unless the cluster has such a node.
void require_node(const cluster_config& cluster, const std::string& name, const source_position& where,
                  const std::string& keyword, problems& found);

}  // namespace checking

}  // namespace mainstay
