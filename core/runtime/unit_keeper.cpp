#include "runtime/unit_keeper.hpp"

#include <algorithm>
#include <fstream>
#include <utility>

#include "runtime/clock.hpp"
#include "runtime/unit_files.hpp"
#include "units/parts.hpp"

namespace mainstay::runtime {

namespace {

constexpr duration locks_every{60'000'000};

bool is_starting(const node::node& core, const std::string& package) {
    auto found = core.here().runners().find(package);
    return found != core.here().runners().end() && found->second.phase() == node::runner_phase::starting;
}

// A detached package has no runner. It has ended if the machine has booted since.
bool runs_here(const node::node& core, const std::string& package) {
    if (auto found = core.here().runners().find(package); found != core.here().runners().end())
        return found->second.phase() == node::runner_phase::running;
    auto item = core.state().packages.find(package);
    return core.state().is_detached(core.self()) && item != core.state().packages.end() && item->second.active() &&
           item->second.owner == core.self() && item->second.owner_boot.machine == core.look().self.boot.machine;
}

// Also keeps the present locks of former parts, if `stays` says so for one of them.
template <class Stays>
std::map<std::string, std::string> with_former_parts(const unit_families& families, const lock_places& places,
                                                     Stays stays) {
    auto locks = locks_for(families);
    std::set<std::string> present;
    for (const auto& [unit, family] : families) present.insert(family.begin(), family.end());
    for (const auto& [unit, family] : families) {
        const auto locked = locked_with(places, unit);
        for (const auto& name : locked)
            if (!present.contains(name) && stays(name, locked)) locks[name] = unit;
    }
    return locks;
}

// A node that was taken out of a package's list still has the server, and any other unit may start it. So its locks
// stay until an administrator removes them.
std::map<std::string, std::string> locks_left_behind(const std::set<std::string>& units, const lock_places& places) {
    std::map<std::string, std::string> locks;
    for (const auto& unit : units)
        for (const auto& name : locked_with(places, unit)) locks[name] = unit;
    return locks;
}

struct lock_reading {
    std::set<std::string> never_locked;
    std::set<std::string> of_other_nodes;
    unit_families families;
    std::map<std::string, std::string> troubles;
    bool is_whole = false;
};

// Fills in the families of `now`, and locks them. The files come first, because systemd may be slow. But only systemd
// knows all aliases and drop-ins.
// Links that a generator makes are gone for a moment during each reload. So a part of the `last` reading still counts.
void read_and_lock(lock_reading& now, unit_families last, const lock_places& places) {
    unit_families both;
    for (auto& [name, family] : now.families) {
        both[name] = family = family_of_unit(name);
        both[name].merge(last[name]);
    }
    auto lock = [&](auto stays) {
        auto locks = with_former_parts(both, places, stays);
        auto left = locks_left_behind(now.of_other_nodes, places);
        for (const auto& unit : left.empty() ? std::set<std::string>() : now.never_locked)
            for (const auto& name : family_of_unit(unit)) left.erase(name);
        for (const auto& [unit, family] : both)
            for (const auto& name : family) left.erase(name);
        locks.merge(left);
        if (write_locks(places, locks, now.troubles)) reload_systemd();
    };
    auto may_stay = [&](const std::string& name, const units::word_list&) { return !now.never_locked.contains(name); };
    lock(may_stay);

    units::timely_systemd systemd;
    for (auto& [name, family] : now.families) {
        family.merge(units::others_of_family(systemd, name));
        both[name].insert(family.begin(), family.end());
    }
    // A part that is masked here, or no longer wanted, may still run on another node.
    auto stays = [&](const std::string& name, const units::word_list& locked) {
        const auto part = systemd.settings_of(name);
        return part.one("LoadState") != "loaded" || units::is_part_of(part, locked);
    };
    lock(stays);
    now.is_whole = !systemd.is_silent();
}

}  // namespace

// A daemon with other folders is a trial beside the machine's real one, and must leave its locks alone.
unit_keeper::unit_keeper(boost::asio::io_context& loop, const options& places)
    : beside_(loop), active_(places.run_dir == options{}.run_dir && is_booted_by_systemd()) {}

void unit_keeper::configuration_changed(const node::node& core) {
    if (!active_) return;
    auto former = std::exchange(units_, {});
    for (auto& [name, packages] : units_to_lock(core.state().config, core.name()))
        units_[name] = {std::move(packages), former[name].permit};
    unwritten_ = true;
    follow_packages(core);
}

// The permits are not given earlier, because a socket or a timer could then start the unit before its file systems are
// mounted. An undone start would not stop it either. All units of a package open together: one may require another.
void unit_keeper::plugin_is_called(const node::node& core, const node::call_plugin& call) {
    if (units_.empty() || call.verb != "start") return;
    auto name = call.instance.substr(0, call.instance.find('/'));
    const auto* package = core.state().find_package(name);
    if (package == nullptr) return;
    auto is_called = [&](const auto& item) {
        return item.plugin == "systemd-unit" && call.instance == name + '/' + item.name;
    };
    if (std::none_of(package->resources.begin(), package->resources.end(), is_called)) return;
    reached_.insert(name);
    follow_packages(core);
}

// A permit is taken away once. So one that an administrator makes by hand stays until the package has been here again.
void unit_keeper::follow_packages(const node::node& core) {
    std::erase_if(reached_, [&core](const auto& package) { return !is_starting(core, package); });
    for (auto& [name, unit] : units_) {
        bool wanted = std::any_of(unit.packages.begin(), unit.packages.end(), [&](const auto& package) {
            return reached_.contains(package) || runs_here(core, package);
        });
        // A new daemon may not know yet what the former one has left running.
        bool known = wanted || unit.permit.has_value() || core.settled();
        if (known && unit.permit != wanted) set(name, unit, wanted);
    }
    if (unwritten_) write(core);
}

void unit_keeper::kill_servers(time_point until) {
    if (active_ && std::exchange(kills_until_, until) != until)
        std::ofstream(units_are_killed) << until.time_since_epoch().count() << '\n';
}

void unit_keeper::look(const node::node& core) {
    bool failed = !std::exchange(permit_trouble_, {}).empty();
    for (auto& [name, unit] : units_)
        if (unit.permit && (*unit.permit || failed)) set(name, unit, *unit.permit);
    // `systemctl revert` removes a lock.
    auto locks = locks_for(families_);
    bool lacks =
        std::any_of(locks.begin(), locks.end(), [this](const auto& item) { return !has_lock(places_, item.first); });
    // A new part needs a lock. But each start of a unit reloads systemd too, and a reading would slow that start down.
    const bool may_have_grown = !units_.empty() && reached_.empty() && last_change_of_units() != units_changed_;
    if (active_ && (boot_now() >= due_ || lacks || may_have_grown || !lock_troubles_.empty())) write(core);
}

void unit_keeper::restore_locks() {
    auto families = families_;
    // A package may have been removed since the families were read, or a part installed.
    std::erase_if(families, [this](const auto& item) { return !units_.contains(item.first); });
    for (auto& [name, family] : families) family.merge(family_of_unit(name));
    auto locks = locks_for(families);
    std::erase_if(locks, [this](const auto& item) { return has_lock(places_, item.first); });
    lock_troubles_.clear();
    if (add_locks(places_, locks, lock_troubles_)) reload_systemd();
}

std::map<std::string, std::string> unit_keeper::unlocked() const {
    std::map<std::string, std::string> found;
    for (const auto& [name, why] : lock_troubles_)
        if (auto unit = units_.find(name); unit != units_.end())
            for (const auto& package : unit->second.packages) found[package] = why;
    return found;
}

void unit_keeper::set(const std::string& name, locked_unit& unit, bool permit) {
    // The plugin restarts a server that is older than the permit. So one that was made by hand is made anew.
    if (permit && unit.permit == false) (void)set_permit(places_, name, false);
    unit.permit = permit;
    if (auto done = set_permit(places_, name, permit); !done) permit_trouble_ = done.error().message;
}

// This does nothing while the node reads old entries, because an old configuration would take the locks away.
void unit_keeper::write(const node::node& core) {
    if (!core.settled()) return;
    unwritten_ = false;
    units_changed_ = last_change_of_units();
    auto now = std::make_shared<lock_reading>();
    // Not by `units_`: in the turn in which a new node catches up, those are still of an old configuration.
    for (const auto& [name, packages] : units_to_lock(core.state().config, core.name())) now->families[name];
    now->never_locked = units_never_locked(core.state().config, core.name());
    now->of_other_nodes = units_of_other_nodes(core.state().config, core.name());
    auto work = [now, last = families_, places = places_] { read_and_lock(*now, last, places); };
    // A reading that differs from the last one is repeated soon.
    auto then = [this, now] {
        lock_troubles_ = now->troubles;
        if (std::exchange(families_, now->families) != now->families || !now->is_whole) due_ = time_point::min();
    };
    due_ = beside_.run(std::move(work), std::move(then)) ? boot_now() + locks_every : time_point::min();
}

}  // namespace mainstay::runtime
