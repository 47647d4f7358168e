#include "policy/short_limits.hpp"

#include <fmt/core.h>

#include <cstdint>

#include "model/parts.hpp"

namespace mainstay::policy {

namespace {

// The limit holds for each step, but the log has only the time of all steps together. So a package whose steps have all
// kept the limit must get no warning, even if their sum is above it.
std::int64_t slow_steps(const package_config& package, bool starts) {
    std::int64_t steps = 0;
    for (const auto& item : parts_of(package)) {
        if (item.kind == part_kind::address || (starts && item.kind == part_kind::service)) continue;
        steps += starts && item.kind == part_kind::file_system ? 2 : 1;  // the check and the mount
    }
    for (const auto& service : package.services)
        if (starts && !service.probes.ready_command.empty()) ++steps;
    return steps;
}

std::string too_short(const cluster::state& state, const std::string& instance, bool starts) {
    const auto* package = state.find_package(instance);
    if (package == nullptr) return {};
    const auto& item = state.packages.at(instance);
    const auto limit = starts ? package->run_script_timeout : package->halt_script_timeout;
    const auto took = starts ? item.start_took : item.halt_took;
    if (!limit || !took || *took <= *limit) return {};
    if (const auto steps = slow_steps(*package, starts); steps == 0 || *took / steps <= *limit) return {};
    return fmt::format("the last {} of {} took {:.1f} s, so the next may fail with its {}", starts ? "start" : "halt",
                       instance, std::chrono::duration<double>(*took).count(),
                       starts ? "run_script_timeout" : "halt_script_timeout");
}

}  // namespace

std::string start_limit_too_short(const cluster::state& state, const std::string& instance) {
    return too_short(state, instance, true);
}

std::string halt_limit_too_short(const cluster::state& state, const std::string& instance) {
    return too_short(state, instance, false);
}

}  // namespace mainstay::policy
