// The files that packages run, as the nodes have them: what to look at on which node, and what is wrong with what
// was seen there. Pure; looking is the edge's (runtime/program_files.hpp).
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/codec.hpp"
#include "model/config.hpp"
#include "model/problem.hpp"
#include "model/schema.hpp"

namespace mainstay {

// One file as one node sees it.
struct program_seen {
    enum class kind : std::uint8_t {
        missing,
        no_file,
        not_executable,
        unreadable,
        good,
        no_interpreter,
        count_
    } what = kind::missing;
    std::int32_t error = 0;  // of unreadable: errno
    bool script = false;     // of good: begins with #!
    bytes digest;            // of good: SHA-256 of the contents; empty = too large to be compared
    bool at_boot = false;    // an init script or a unit that the machine starts by itself
    // For a unit, `digest` has its real name and those of the units that start with it, with a blank after each.
    // For a unit, `script` says that it is active.
    // For a unit that starts at boot, `writer` is the enabled unit that starts it.
    std::string writer;  // who but root may change it or its place: "uid 1001", "gid 1001", "anybody"
    MAINSTAY_FIELDS(what, error, script, digest, at_boot, writer)
};

// What a node told, by path; or why it told nothing.
struct program_look {
    std::string silence;
    std::map<std::string, program_seen> seen;
};
using program_looks = std::map<std::string, program_look>;  // by node

// How an external script ended that was called with `validate` (SG 3.10).
struct validation_seen {
    std::int32_t code = 0;   // exit status, -signal, or 127 when it could not be started
    bool timed_out = false;  // it was killed
    std::string line;        // the last that it wrote
    [[nodiscard]] bool good() const { return code == 0 && !timed_out; }
    MAINSTAY_FIELDS(code, timed_out, line)
};

inline constexpr std::string_view unit_prefix = "unit:";

struct named_program {
    std::string path;  // absolute; or an address; or unit_prefix and a unit of systemd
    std::string package;
    std::string keyword;  // where it is named
    source_position where;
    std::vector<std::string> nodes;  // where the package may run
    // False: that it can't run is no error. Something else of the package may bring it (service_cmd), or nothing of
    // the package is about to change.
    bool required = true;
    bool of_system = false;  // a tool that is installed, not copied, and differs between releases
    bool data = false;       // it only has to be there: a key, a device
    bool alone = false;      // of a service: nothing in the package could bring it
    bool in_force = false;   // its package, or the cluster's own part, stays as it is
    bool code = false;       // of data: root runs what is in it
    bool needed = false;     // the start fails without it, and no script runs before that could bring it
    bool is_new = false;     // of a unit: it may run on one node only, and no package in force has it
};

// The script of a resource with the plugin init-script, as that reads it; `where` becomes the line. Empty = none.
[[nodiscard]] std::string init_script_of(const plugin_instance& item, source_position& where);

// All files that the packages name by an absolute path, each once per package, in the order of the configuration.
// Left out is what lies on a file system that a package mounts: it is there only while that package runs.
[[nodiscard]] std::vector<named_program> programs_of(const configuration& config);

// What the links, the arbitrators and the notifiers need on each node by a path: a key that was forgotten on one of
// them would cost that node its vote.
[[nodiscard]] std::vector<named_program> files_of_plugins(const cluster_config& cluster,
                                                          std::span<const plugin_schema> schemas);

// The heartbeat addresses that the configuration gives to nodes, each to be looked for on its node like a program: a
// path without a slash. A typo among them would cut the cluster.
[[nodiscard]] std::vector<named_program> addresses_of(const cluster_config& cluster);

// A package that stays as it is in force neither is held up nor holds up another's change.
// So does a node with its addresses.
void spare_unchanged(std::vector<named_program>& programs, const configuration& in_force, const configuration& wanted);

// By node: the paths to look at, each once.
[[nodiscard]] std::map<std::string, std::vector<std::string>> where_to_look(const std::vector<named_program>& programs);

// Errors for what can't run; warnings for what is not the same on all nodes, what may still come, and for nodes that
// told nothing. A node that is not in `looks` was not asked, and nothing is said of it.
[[nodiscard]] problems judge_programs(const configuration& config, const std::vector<named_program>& programs,
                                      const program_looks& looks);

}  // namespace mainstay
