#include "unit_family.hpp"

#include <algorithm>
#include <csignal>
#include <set>
#include <thread>

namespace mainstay::systemd_unit {

namespace {

void collect(unit_manager& systemd, const std::string& unit, std::set<std::string>& seen,
             std::vector<std::string>& out) {
    if (!seen.insert(unit).second) return;
    for (const auto& other : systemd.related(unit, {"TriggeredBy", "ConsistsOf", "BoundBy"}))
        collect(systemd, other, seen, out);
    // A target such as local-fs.target would lead to the whole machine.
    for (const auto& other : systemd.related(unit, {"RequiredBy", "RequisiteOf"}))
        if (!other.ends_with(".target")) collect(systemd, other, seen, out);
    out.push_back(unit);
}

}  // namespace

std::vector<std::string> units_to_stop(unit_manager& systemd, const std::string& unit) {
    std::set<std::string> seen{"mainstay.service"};
    std::vector<std::string> out;
    collect(systemd, unit, seen, out);
    return out;
}

std::vector<std::string> parts_of(unit_manager& systemd, const std::string& unit) {
    auto parts = systemd.related(unit, {"ConsistsOf", "BoundBy"});
    auto wanted = systemd.related(unit, {"Wants", "Requires"});
    std::erase_if(parts, [&wanted](const auto& name) { return std::count(wanted.begin(), wanted.end(), name) == 0; });
    return parts;
}

bool end_leftovers(unit_manager& systemd, const std::string& unit) {
    using namespace std::chrono_literals;
    for (int signal : {SIGTERM, SIGKILL}) {
        if (!systemd.has_processes(unit)) return true;
        systemd.kill(unit, signal);
        auto end = std::chrono::steady_clock::now() + 5s;
        while (systemd.has_processes(unit) && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(20ms);
    }
    return !systemd.has_processes(unit);
}

}  // namespace mainstay::systemd_unit
