// A package is an ordered list of parts. A start goes through it forwards, a halt backwards, a partial start leaves
// kinds out, and a change of the configuration compares two lists.
//
// Something new that a package needs is a plugin in resources/, and core/ stays as it is. Only what the core itself
// must order is a kind of part: it gets a name at the end of part_kind, and a row in parts.cpp.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.hpp"
#include "model/config.hpp"

namespace mainstay {

// The log and the records on disk hold these numbers, so a new kind goes at the end. The order of a start is that of
// part_kinds().
enum class part_kind : std::uint8_t {
    pre_script,
    volume_group,
    file_system,
    address,
    resource,
    control_script,
    external_script,
    service,
    awaited,         // the wait for generic resources of during_package_start
    script_address,  // a script has added it with cmmodnet
    script_service,  // a script starts it with cmrunserv
    storage_script,
    count_
};

struct part {
    part_kind kind = part_kind::resource;
    std::string name;         // a path, vg01, /srv, 10.77.0.100, nginx
    std::string detail = {};  // the subnet of an address, the command of a service; a change makes a new part
    bool operator==(const part&) const = default;
    MAINSTAY_FIELDS(kind, name, detail)
};

// The detail of a service holds its command and its user.
[[nodiscard]] part part_of(const service_config& service);
struct service_command {
    std::string line;
    std::string user;  // empty = root
};
[[nodiscard]] service_command command_of(const part& service);

// What starts and stops a part.
enum class run_as : std::uint8_t { script, plugin, process, nothing };

// What may happen to parts of a kind while their package runs (SG 3.11). The record of a package lists the parts that
// may come; the others are known from the configuration. A new kind is `fixed`, or a script: see parts.cpp.
enum class while_running : std::uint8_t { fixed, may_come, may_come_and_go };

struct part_kind_row {
    part_kind kind;
    std::string_view name;   // for `package start --to` and `--without`
    std::string_view label;  // stands before the name of a part in messages: "vg vg01"
    run_as how;
    while_running changes;
    // The names and details of the package's parts of this kind, in the order of its file.
    void (*list)(const package_config& package, part_kind kind, std::vector<part>& out);
    // With run_as::plugin: which plugin runs the part, and with which parameters.
    plugin_instance (*instance)(const cluster_config& cluster, const package_config& package,
                                const part& item) = nullptr;
};

// In the order of a start.
[[nodiscard]] std::span<const part_kind_row> part_kinds();
[[nodiscard]] const part_kind_row& about(part_kind kind);
[[nodiscard]] bool starts_before(part_kind one, part_kind other);

[[nodiscard]] inline std::string_view to_string(part_kind kind) { return about(kind).name; }
[[nodiscard]] inline bool is_script(part_kind kind) { return about(kind).how == run_as::script; }
[[nodiscard]] inline bool is_begun_by_script(part_kind kind) {
    return kind == part_kind::script_address || kind == part_kind::script_service;
}

[[nodiscard]] std::vector<part> parts_of(const package_config& package);
// The scripts that know `start`, `stop` and `validate`. The name of each kind is also its keyword.
[[nodiscard]] std::vector<part> external_scripts_of(const package_config& package);
// "address 10.77.0.100". Messages, alarms and plugin instances call a part by this name.
[[nodiscard]] std::string name_of(const part& item);
// For a part of the package that a plugin runs. The instance is called name_of(item).
[[nodiscard]] plugin_instance instance_of(const cluster_config& cluster, const package_config& package,
                                          const part& item);
// The parts of `one` that `other` does not have, in the order of a start.
[[nodiscard]] std::vector<part> parts_only_in(const package_config& one, const package_config& other);

}  // namespace mainstay
