// Applies one log entry to the state. The same entries give the same state on every node. The command of an
// administrator is accepted or refused here, so all nodes agree on that too. Applying never fails: an entry that makes
// no sense is refused with a reason, and counted.
#pragma once

#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "consensus/types.hpp"

namespace mainstay::cluster {

struct applied {
    bool accepted = true;
    bool duplicate = false;             // this submission had been counted before
    bool unknown = false;               // this version can't read the entry; the state is unchanged
    std::string refusal;                // a sentence for whoever asked
    std::vector<std::string> packages;  // whose state may have changed
    bool configuration_changed = false;
    std::string changes;            // of the configuration, in one line
    std::string distrust;           // why that change stops the use of a fencing device; or empty
    bool begins_a_trial = false;    // a running package gets a part or a check that may fail
    bool links_changed = false;     // former heartbeat links are not used any more
    bool watchdog_changed = false;  // a boot entry changes the watchdog of a known life
    bool leads = false;             // a boot entry with nothing new: its node leads from here on
    log_index planned_at;           // refused because of a change since this entry; 0 = not for that
};

applied apply(state& current, log_index index, const consensus::entry& item);

// A detail of the event about the end of a node: the packages that ended with it, separated by blanks.
inline constexpr const char* ended_detail = "ended";

// How an event is called for notifiers and history ("node_lost", "package_failed" ...), and its
// one-line text for people. Call with the state *after* the entry.
struct description {
    std::string event;
    std::string severity;  // info | warning | alarm
    std::string text;
    std::string package;  // subject, or empty
    std::string node;
    std::vector<std::pair<std::string, std::string>> details;
};
[[nodiscard]] description describe(const state& after, const consensus::entry& item, const applied& outcome);

}  // namespace mainstay::cluster
