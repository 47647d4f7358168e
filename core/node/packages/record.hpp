// Durable beside the log: which generations have begun here, so that a restarted daemon knows.
// Written before a generation's first step.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/codec.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "node/packages/situation.hpp"

namespace mainstay::node {

// Before the first snapshot or entry has come: the cluster that took this empty store in.
struct cluster_membership {
    mainstay::cluster_id cluster;
    node_id self;
    std::vector<std::pair<node_id, std::string>> names;
    MAINSTAY_FIELDS(cluster, self, names)
};

struct local_record {
    struct active {
        mainstay::generation generation;
        std::uint32_t machine = 0;  // of the boot it runs in; dead with it
        runner_phase phase = runner_phase::starting;
        std::vector<recorded_part> parts;
        std::vector<part_kind> only;  // started partly (SG 7.2): these steps; empty = all
        std::map<std::string, variable_values> kept_variables = {};  // by name_of() the part
        MAINSTAY_FIELDS(generation, machine, phase, parts, only, kept_variables)
    };
    std::map<std::string, active> packages;
    std::optional<cluster_membership> joined;
    std::vector<std::string> outlived_by;  // these nodes have made another cluster without this one
    // A generation that ran on after a pause of this machine. It is kept over a boot, until the log has shown whether
    // another node had taken the package over by then.
    struct after_pause {
        mainstay::generation generation;
        wall_time ran_until;  // roughly, by the clocks of the other nodes
        MAINSTAY_FIELDS(generation, ran_until)
    };
    std::map<std::string, after_pause> paused;
    MAINSTAY_FIELDS(packages, joined, outlived_by, paused)
};

// The form on disk. It stays readable for the version before, so that an upgrade can be taken back.
[[nodiscard]] bytes stored_form(const local_record& record);
// Nothing if it is damaged, or of a newer version.
[[nodiscard]] std::optional<local_record> read_stored_form(std::string_view stored);

}  // namespace mainstay::node
