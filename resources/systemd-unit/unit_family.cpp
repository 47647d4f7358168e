#include "unit_family.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <set>
#include <stdexcept>
#include <thread>

#include "base/unit_name.hpp"
#include "unit_notes.hpp"
#include "unit_sessions.hpp"
#include "unit_undoing.hpp"
#include "units/parts.hpp"

namespace mainstay::systemd_unit {

namespace {

void collect(unit_manager& systemd, const std::string& unit, std::set<std::string>& seen, std::vector<std::string>& out,
             bool is_dependent = false) {
    if (!seen.insert(unit).second) return;
    for (const auto& other : systemd.related(unit, {"TriggeredBy", "Triggers"}))
        collect(systemd, other, seen, out, is_dependent);
    // A dependent that is down needs no stop, so its parts go on. They may be those of another package.
    if (!is_dependent || !systemd.is_down_for_good(unit))
        for (const auto& other : systemd.related(unit, {"ConsistsOf", "PropagatesStopTo"}))
            collect(systemd, other, seen, out);
    for (const auto& other : systemd.related(unit, {"BoundBy"})) collect(systemd, other, seen, out, true);
    if (unit.ends_with(".socket"))
        for (const auto& other : systemd.connections_of(unit))
            // All instances of a socket's template give their connections the same kind of name.
            if (auto by = systemd.related(other, {"TriggeredBy"}); by.empty() || units::has_word(by, unit))
                collect(systemd, other, seen, out);
    // A target such as local-fs.target would lead to the whole machine.
    for (const auto& other : systemd.related(unit, {"RequiredBy", "RequisiteOf"}))
        if (!other.ends_with(".target")) collect(systemd, other, seen, out, true);
    out.push_back(unit);
}

// Moves `unit` from `left` to `out`, behind all units of `left` that are ordered after it.
void put_in_order(unit_manager& systemd, const std::string& unit, std::set<std::string>& left,
                  std::vector<std::string>& out) {
    if (left.erase(unit) == 0) return;
    for (const auto& later : systemd.related(unit, {"Before"})) put_in_order(systemd, later, left, out);
    out.push_back(unit);
}

units::relations_source relations_from(unit_manager& systemd) {
    return [&systemd](const auto& unit, auto lists) { return systemd.related(unit, lists); };
}

// Its own resource stops such a unit.
bool is_unit_of_a_package(const std::string& unit) {
    return ::access((unit_permits + ('/' + unit)).c_str(), F_OK) == 0;
}

constexpr unit_note family_note("family");

std::string alias_file(const std::string& name) { return "/run/mainstay-alias-" + name; }

}  // namespace

std::string unit_behind(const std::string& name) {
    std::string unit;
    return std::ifstream(alias_file(name)) >> unit ? unit : name;
}

void note_unit_behind(const std::string& name, const std::string& unit) {
    if (unit == name) return (void)std::remove(alias_file(name).c_str());
    if (!(std::ofstream(alias_file(name)) << unit << std::flush))
        throw std::runtime_error(alias_file(name) + " can't be written");
}

std::vector<std::string> remembered_family(const std::string& unit) {
    std::ifstream in(family_note.file(unit));
    std::vector<std::string> names{std::istream_iterator<std::string>(in), {}};
    std::erase_if(names, is_unit_of_a_package);
    return names;
}

std::vector<std::string> family_of(unit_manager& systemd, const std::string& unit) {
    return units::family_among(relations_from(systemd), unit);
}

void remember_family(unit_manager& systemd, const std::string& unit) {
    auto family = family_of(systemd, unit);
    family.erase(family.begin());
    std::erase_if(family, is_unit_of_a_package);
    const auto former = remembered_family(unit);
    for (const auto& name : former) {
        if (units::has_word(family, name)) continue;
        forget_if_stopped(systemd, name);
        if (needs_stop_command(name) || !systemd.is_down_for_good(name) || has_processes(systemd, name) ||
            systemd.look_at(name).active == "failed")
            family.push_back(name);
    }
    if (family == former) return;
    // On a full /run the former list stays.
    const auto next = family_note.file(unit) + ".new";
    std::ofstream out(next);
    for (const auto& name : family) out << name << '\n';
    out.close();
    if (out) (void)std::rename(next.c_str(), family_note.file(unit).c_str());
}

void forget_family(const std::string& unit) { family_note.clear(unit); }

bool is_trigger(const std::string& unit) {
    return unit.ends_with(".socket") || unit.ends_with(".timer") || unit.ends_with(".path");
}

std::vector<std::string> units_to_stop(unit_manager& systemd, const std::string& unit) {
    std::set<std::string> seen{"mainstay.service"};
    std::vector<std::string> all;
    collect(systemd, unit, seen, all);
    for (const auto& name : parts_of(systemd, unit)) collect(systemd, name, seen, all);
    for (const auto& name : remembered_family(unit)) collect(systemd, name, seen, all);
    std::vector<std::string> out;
    std::set<std::string> left;
    for (const auto& name : all) {
        is_trigger(name) ? out.push_back(name) : void(left.insert(name));
    }
    for (const auto& name : all) put_in_order(systemd, name, left, out);
    // systemd would stop all parts with BindsTo= as soon as their target is down, and nobody would see how that ends.
    std::stable_partition(out.begin(), out.end(), [&systemd](const auto& name) {
        return !name.ends_with(".target") || systemd.related(name, {"BoundBy"}).empty() ||
               !systemd.related(name, {"Upholds"}).empty();
    });
    return out;
}

// This walks the ways of collect() backwards, because systemd does not list a dependent that it has not loaded.
bool is_tied(unit_manager& systemd, const std::string& unit, const std::string& whole) {
    const auto family = remembered_family(whole);
    std::set<std::string> seen{unit, "sysinit.target", "basic.target"};
    for (std::vector<std::string> left{unit}; !left.empty();) {
        auto name = std::move(left.back());
        left.pop_back();
        if (name == whole || units::has_word(family, name)) return true;
        if (unit_manager::is_of_cluster(name) && !systemd.is_down_for_good(name)) return true;
        for (auto& other : systemd.related(
                 name, {"Requires", "Requisite", "BindsTo", "PartOf", "StopPropagatedFrom", "Triggers", "TriggeredBy"}))
            if (seen.insert(other).second) left.push_back(std::move(other));
    }
    return false;
}

std::string idle_unit_behind(unit_manager& systemd, const std::string& unit) {
    std::set<std::string> seen{unit, "sysinit.target", "basic.target"};
    for (std::vector<std::string> left{unit}; !left.empty();) {
        auto name = std::move(left.back());
        left.pop_back();
        if (unit_manager::is_of_cluster(name) && systemd.is_down_for_good(name)) {
            // A part belongs on the node where its parent unit is active.
            auto wholes = systemd.related(name, {"PartOf", "BindsTo", "WantedBy", "RequiredBy", "UpheldBy"});
            std::erase_if(wholes, units::is_of_the_machine);
            auto has_it = [&](const std::string& whole) {
                auto parts = family_of(systemd, whole);
                return !systemd.is_down_for_good(whole) && std::count(parts.begin(), parts.end(), name) > 0;
            };
            if (std::none_of(wholes.begin(), wholes.end(), has_it)) return name;
        }
        for (auto& other : systemd.related(name, {"Wants", "Requires", "BindsTo"}))
            if (seen.insert(other).second) left.push_back(std::move(other));
    }
    return {};
}

std::vector<std::string> parts_of(unit_manager& systemd, const std::string& unit) {
    return units::parts_among(relations_from(systemd), unit);
}

// systemd makes the link when the unit starts, and keeps it while the unit is active.
bool ran_before_its_package(const std::string& unit) {
    struct stat link{};
    struct stat permit{};
    return unit.ends_with(".service") && ::lstat(("/run/systemd/units/invocation:" + unit).c_str(), &link) == 0 &&
           ::stat((unit_permits + ('/' + unit)).c_str(), &permit) == 0 &&
           std::pair(link.st_mtim.tv_sec, link.st_mtim.tv_nsec) <
               std::pair(permit.st_mtim.tv_sec, permit.st_mtim.tv_nsec);
}

std::vector<std::string> unneeded_helpers(unit_manager& systemd, const std::vector<std::string>& family) {
    auto all = family;
    for (std::size_t i = 0; i < all.size(); ++i)
        for (auto& helper : systemd.related(all[i], {"Wants", "Requires", "BindsTo"}))
            if (helper.ends_with(".service") && !units::has_word(all, helper) && systemd.stops_when_unneeded(helper))
                all.push_back(std::move(helper));
    all.erase(all.begin(), all.begin() + std::ssize(family));
    return all;
}

std::string unneeded_helper_left(unit_manager& systemd, const std::vector<std::string>& family,
                                 std::chrono::milliseconds limit) {
    using namespace std::chrono_literals;
    const auto end = std::chrono::steady_clock::now() + limit;
    const auto all = unneeded_helpers(systemd, family);
    // One quiet look is not enough: the end of one helper may begin the stop of the next.
    for (int quiet = 0; !all.empty() && quiet < 2;) {
        std::this_thread::sleep_for(50ms);
        const auto ending = std::find_if(
            all.begin(), all.end(), [&](const auto& name) { return systemd.look_at(name).active == "deactivating"; });
        quiet = ending == all.end() ? quiet + 1 : 0;
        if (quiet == 0 && std::chrono::steady_clock::now() > end) return *ending;
    }
    return {};
}

bool has_processes(unit_manager& systemd, const std::string& unit) {
    return systemd.is_populated(unit) || !sessions_of(systemd, unit).empty();
}

bool end_leftovers(unit_manager& systemd, const std::string& unit) {
    using namespace std::chrono_literals;
    auto all = sessions_of(systemd, unit);
    all.push_back(unit);
    auto is_empty = [&] {
        return std::none_of(all.begin(), all.end(), [&](const auto& each) { return systemd.is_populated(each); });
    };
    for (int signal : {SIGTERM, SIGKILL}) {
        if (is_empty()) return true;
        for (const auto& each : all) systemd.kill(each, signal);
        auto end = std::chrono::steady_clock::now() + 5s;
        while (!is_empty() && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(20ms);
    }
    return is_empty();
}

}  // namespace mainstay::systemd_unit
