// One seed gives one cluster with its configuration, its weather and its schedule of faults. A run has at least 60
// cluster-seconds with at least five faults. Then everything heals, and the packages must run again.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "sim/world.hpp"

namespace mainstay::sim {

// A seed, and the parts that were left out to make a failing run shorter.
struct run_plan {
    std::uint64_t seed = 0;
    std::size_t nodes = 0;  // 0 = as the seed draws it
    // Extra faults strike together with fault N. Each kind has its own range of numbers: a fault of a newer kind has
    // the number beside + N.
    static constexpr std::uint64_t beside = 1'000;
    static constexpr std::uint64_t apart = 4'000;  // nodes that are detached
    // A node that runs an older version until it is upgraded is number older + N, in the order of the nodes.
    static constexpr std::uint64_t older = 2'000;
    // An administrator's commands about pins and sites.
    static constexpr std::uint64_t placing = 3'000;
    // An administrator's changes of volume groups and file systems.
    static constexpr std::uint64_t storing = 5'000;
    // Services that are stopped in good order, and heartbeat addresses that change.
    static constexpr std::uint64_t stopping = 6'000;
    static constexpr std::uint64_t linking = 7'000;
    // Disks that lose their last acknowledged writes.
    static constexpr std::uint64_t forgetting = 8'000;
    // Plugins that post events without end.
    static constexpr std::uint64_t noise = 9'000;
    // Machines that are taken out of the cluster, and come back as new ones.
    static constexpr std::uint64_t members = 10'000;
    // Virtual machines that are paused, and whose clocks stand still meanwhile.
    static constexpr std::uint64_t guests = 11'000;
    // A switch that is out for a moment.
    static constexpr std::uint64_t blinking = 12'000;
    // Commands and failures in the middle of a fence or a change.
    static constexpr std::uint64_t flurries = 13'000;
    // Configurations at the limit of their size, and datagrams that are held back.
    static constexpr std::uint64_t sizes = 14'000;
    static constexpr std::uint64_t holding = 15'000;
    static constexpr std::uint64_t firewalls = 16'000;
    // Arbitrators that are added, replaced or removed.
    static constexpr std::uint64_t tie_breaks = 17'000;
    static constexpr std::uint64_t switch_restarts = 18'000;
    // Daemons that stand still while their heartbeat threads go on.
    static constexpr std::uint64_t stalls = 19'000;
    std::set<std::uint64_t> without;  // faults left out, counted from 1
    std::set<std::string> calm;       // kinds of weather left out, as weather_kinds() names them
    duration storm{60'000'000};       // cluster time from formed to healed, if five faults fit
    bool membership = false;          // machines are taken out and come back in this seed as well
    bool drills = false;              // this seed is a drill as well: see drill.hpp
    bool first_week = false;          // it is a drill with the steps of the first week

    [[nodiscard]] bool is_drill() const;
    [[nodiscard]] bool is_first_week() const;
    // The options of `./dev sim --replay` that run it.
    [[nodiscard]] std::string options() const;
};

struct seed_result {
    std::uint64_t seed = 0;
    std::string violation;  // empty = passed
    std::size_t nodes = 0;
    std::size_t packages = 0;
    double simulated_seconds = 0;
    std::uint64_t steps = 0;
    std::uint64_t faults = 0;  // injected by the schedule
    counts happened;           // fault_*, mark_* and others by name
    duration last_fault{0};    // after the storm began
};

// `trace` gets every line of a readable story when set.
[[nodiscard]] seed_result run(const run_plan& plan, const std::function<void(const std::string&)>& trace = {});

// The kinds of random small faults: loss, duplicate, ...
[[nodiscard]] const std::set<std::string>& weather_kinds();

// Kinds of faults and coverage marks that a batch must have seen (a zero fails the batch).
[[nodiscard]] const std::set<std::string>& expected_counts();

}  // namespace mainstay::sim
