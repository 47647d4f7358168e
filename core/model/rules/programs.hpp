// Checks the files that packages run: which file to look at on which node, and what is wrong with the findings. The
// code is pure; runtime/program_files.hpp looks at the files.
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
        needs_mksh,
        foreign_line,  // `error` is the number of the line, and `digest` says why it can't work on Linux
        count_
    } what = kind::missing;
    std::int32_t error = 0;  // for unreadable: errno
    bool script = false;     // for good: the file begins with #!
    bytes digest;            // for good: SHA-256 of the contents; empty = too large to be compared
    bool at_boot = false;    // an init script or a unit that the machine starts by itself
    // For an address, `digest` is its interface and `error` its prefix length. A former build says 0.
    // For a block device, `digest` is its number. For a file that is not executable, it is its device and inode.
    // For a unit, `digest` has its real name and those of the units that start with it, with a blank after each.
    // For a unit, `script` says that it is active.
    // For a unit that starts at boot, `writer` is the enabled unit that starts it. If only a part of a unit is
    // active, it is that part.
    std::string writer;  // who other than root may change the file or its path: "uid 1001", "gid 1001", "anybody"
    MAINSTAY_FIELDS(what, error, script, digest, at_boot, writer)
};

// A node's answer, by path; or why the node gave none.
struct program_look {
    std::string silence;
    std::map<std::string, program_seen> seen;
};
inline constexpr const char* not_heard = "it is not heard";  // a reason for `silence`
using program_looks = std::map<std::string, program_look>;   // by node

// How an external script ended that was called with `validate` (SG 3.10).
struct validation_seen {
    std::int32_t code = 0;   // exit status, -signal, or 127 when it could not be started
    bool timed_out = false;  // it was killed
    std::string line;        // the last line that it wrote
    [[nodiscard]] bool good() const { return code == 0 && !timed_out; }
    MAINSTAY_FIELDS(code, timed_out, line)
};

inline constexpr std::string_view unit_prefix = "unit:";
// A word in the digest of a unit: somebody other than root may change the unit or one of its parts.
inline constexpr std::string_view unit_has_other_writer = "OtherWriter=yes";
// A node answers `good` if this subnet is up there, else `no_file`. A node of an earlier version answers `missing`.
inline constexpr std::string_view subnet_prefix = "subnet:";
// For a log or a mount point. `digest` is the directory of Mainstay that it would touch once all links are followed.
inline constexpr std::string_view place_prefix = "place:";
// For an fs_name. `digest` is the directory on which that device is mounted, or disk_in_fstab.
inline constexpr std::string_view mounted_prefix = "mounted:";
// With a directory behind it. `digest` is not empty if a mount there would hide files.
inline constexpr std::string_view filled_prefix = "filled:";
inline constexpr std::string_view disk_in_fstab = "the place that /etc/fstab names";
[[nodiscard]] std::string fstab_text(const std::string& disk, const std::string& node);
// Three questions. The prefix alone: does the node know service_user? With NAME: does it have that user? With
// NAME/PATH: may that user run the program? Yes is `good`, for NAME with "UID:GID" in `digest`. No is `no_file` with
// the reason. A former build answers `missing`.
inline constexpr std::string_view user_prefix = "user:";

struct named_program {
    std::string path;  // absolute; or an address; or what one of the prefixes above says
    std::string package;
    std::string keyword;  // where it is named
    source_position where;
    std::vector<std::string> nodes;  // where the package may run
    // If false, a program that can't run is no error: another part of the package may provide it (service_cmd), or the
    // package does not change.
    bool required = true;
    bool of_system = false;  // a tool that is installed, not copied, and differs between releases
    bool data = false;       // the file only has to exist: a key, a device
    bool alone = false;      // for a service: no other part of the package could provide it
    bool in_force = false;   // its package, or the cluster's own section, does not change
    bool code = false;       // for data: root runs the file's content
    bool needed = false;     // the start fails without it, and no earlier script could provide it
    // For a unit or a disk that only one node may use: the nodes on which no package in force has it.
    std::vector<std::string> new_on;
    bool by_user = false;         // only a service_user runs it, so it may belong to anybody
    bool goes = false;            // the change takes this script out and calls it once more, or this unit off `nodes`
    bool own_path = false;        // its line sets PATH, so a node can't tell which interpreter it would get
    bool of_init_script = false;  // a unit that the package does not name: it is the same server as its init script
    std::vector<std::string> active_on;  // for a unit: the nodes on which its package is active now
};

// For an OCF resource that runs the machine's usual instance of a server: Debian's init script for that one. Else
// empty.
[[nodiscard]] std::string init_script_behind_agent(const plugin_instance& item);
// Returns the script of an init-script resource, as the plugin resolves it, and sets `where` to its line. Empty = none.
[[nodiscard]] std::string init_script_of(const plugin_instance& item, source_position& where);
// The same for the script or the agent that an init-script or an ocf resource calls. Empty for other plugins.
[[nodiscard]] std::string program_of_resource(const plugin_instance& item, source_position& where);

// Returns all files that the packages name by an absolute path, each once per package, in the order of the
// configuration. Files on a file system that a package mounts are left out, because they are there only while it runs.
[[nodiscard]] std::vector<named_program> programs_of(const configuration& config);

// Returns the logs and mount points among `programs`. Only a node knows where their symbolic links lead.
[[nodiscard]] std::vector<named_program> places_of(const std::vector<named_program>& programs);

// Returns the files that links, arbitrators and notifiers need on each node. A node on which a key was forgotten would
// lose its vote.
[[nodiscard]] std::vector<named_program> files_of_plugins(const cluster_config& cluster,
                                                          std::span<const plugin_schema> schemas);

// Returns the plugins that the packages need on their nodes, as files in `plugin_dir`.
[[nodiscard]] std::vector<named_program> plugins_of(const configuration& config, const std::string& plugin_dir);

// Returns the heartbeat addresses of the nodes, because a typo in one would split the cluster. Each is looked for on
// its node like a program; it is a path without a slash.
[[nodiscard]] std::vector<named_program> addresses_of(const cluster_config& cluster);

// Marks the programs of unchanged packages and the addresses of unchanged nodes, so that their problems do not block a
// change of something else.
void spare_unchanged(std::vector<named_program>& programs, const configuration& in_force, const configuration& wanted);

// Asks whether a node has mounted a disk that it is to get with this change, or has any one in /etc/fstab.
[[nodiscard]] std::vector<named_program> disks_of(const configuration& in_force, const configuration& wanted);

// Asks about the units on the nodes that leave the list of their package. Their locks go with this change.
[[nodiscard]] std::vector<named_program> units_left_behind(const configuration& in_force, const configuration& wanted);

// Asks about the units that have the name of a failover package's script in /etc/init.d. systemd knows whether such a
// server runs, so the script need not be called.
[[nodiscard]] std::vector<named_program> units_of_init_scripts(const configuration& in_force,
                                                               const configuration& wanted);

// By node: the paths to look at, each once.
[[nodiscard]] std::map<std::string, std::vector<std::string>> where_to_look(const std::vector<named_program>& programs);

// Returns errors for programs that can't run. Returns warnings for files that differ between nodes or may still appear,
// and for nodes that did not answer. A node that is not in `looks` was not asked, and is not mentioned.
[[nodiscard]] problems judge_programs(const configuration& config, const std::vector<named_program>& programs,
                                      const program_looks& looks);

}  // namespace mainstay
