// The parts that a generation of a package should have on this node, and the parts that it holds.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "model/parts.hpp"

namespace mainstay::node {

// A part as the record on disk has it. With this a restarted daemon can end the part, even if the configuration has
// changed.
struct recorded_part {
    part what;
    bool confirmed = true;  // false: it was added while the package ran, and its start has not succeeded yet
    // A change has begun to stop this service or script. So its end is no failure, and it does not count as up.
    bool leaving = false;
    // Of services:
    duration halt_timeout{0};
    // Of services that a script starts. The command is empty until the script has done that.
    std::string command = {};
    std::optional<std::uint32_t> restart_max = 0;  // nullopt = unlimited
    std::uint32_t restarts = 0;
    bool operator==(const recorded_part&) const = default;
    MAINSTAY_FIELDS(what, confirmed, leaving, halt_timeout, command, restart_max, restarts)
};

enum class part_stage : std::uint8_t {
    idle,     // nothing of it is here
    begun,    // something of it may be here, so it has to be stopped
    started,  // the plugin of a resource says that it has started; next its status is asked
    up,
    // The stop of a plugin's resource is checked:
    stopped,    // the plugin says that it has stopped; next its status is asked
    left_over,  // processes of it may be left; next they are ended
    cleared,    // they are ended; next its status is asked for the last time
    count_
};

using variable_values = std::map<std::string, std::string>;

struct held_part : recorded_part {
    part_stage stage = part_stage::idle;
    bool wanted = true;
    bool check_first = false;  // before its start: fsck, or a probe whether another machine has the address
    bool restarting = false;   // a resource that is stopped and started again in place, or an address that is put back
    bool in_call = false;      // an address that a script adds or removes just now
    bool gave_up = false;      // a script whose start has exited with an error; its stop may fail too
    bool stop_failed = false;  // a script that was put back during its stop, and has not tried its start since
    bool has_stopped = false;  // its stop has succeeded in a halt; that halt may be repeated
    bool was_stuck = false;    // before the newest configuration, so a warning about it may stand
    bool has_rest = false;     // an added script has failed; what it has left is ended before its next try
    variable_values started_with;  // of a script or a resource: see is_kept_until_stop()
    MAINSTAY_FIELDS(what, confirmed, leaving, halt_timeout, command, restart_max, restarts, stage, wanted, check_first,
                    restarting, in_call, gave_up, stop_failed, has_stopped, was_stuck, has_rest, started_with)

    [[nodiscard]] run_as how() const { return about(what.kind).how; }
    [[nodiscard]] while_running changes() const { return about(what.kind).changes; }
};

class part_list {
public:
    // The wanted parts are those of the package; with `only`, those of these kinds. What is held stays.
    void want(const package_config& package, const std::vector<part_kind>& only);
    [[nodiscard]] const std::vector<part>& wanted() const { return wanted_; }

    // Before a start: all wanted parts are held, and nothing else.
    void hold_wanted(const package_config& package);
    // After a daemon restart: these are held, and the wanted parts that no record lists.
    void recall(const std::vector<recorded_part>& recorded, const package_config& package);
    [[nodiscard]] std::vector<recorded_part> recorded() const;

    // These two make references to held parts invalid.
    held_part& add(const part& what, const package_config& package);
    void forget(const part& what);

    [[nodiscard]] held_part* find(part_kind kind, const std::string& name);
    [[nodiscard]] const held_part* find(part_kind kind, const std::string& name) const;
    // By name_of().
    [[nodiscard]] held_part* named(const std::string& name);
    [[nodiscard]] bool has(const std::string& name) const;

    // The held parts, in the order of a start. A part that is not wanted stands last of its kind.
    [[nodiscard]] auto begin() { return held_.begin(); }
    [[nodiscard]] auto end() { return held_.end(); }
    [[nodiscard]] auto begin() const { return held_.begin(); }
    [[nodiscard]] auto end() const { return held_.end(); }

    // The wanted parts follow from the configuration: the owner calls want() again after reading.
    MAINSTAY_FIELDS(held_)

private:
    void compare(const package_config& package);

    std::vector<part> wanted_;
    std::vector<held_part> held_;
};

}  // namespace mainstay::node
