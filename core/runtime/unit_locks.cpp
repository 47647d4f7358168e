#include "runtime/unit_locks.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/unit_name.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::runtime {

namespace {

// The name goes into a path and into a unit file. A lock on a template would stop all its instances.
bool can_be_locked(const std::string& unit) {
    auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || (c != 0 && std::strchr(":_.-@\\", c)); };
    return std::all_of(unit.begin(), unit.end(), is_plain) && !unit.contains("@.") && unit != "mainstay.service";
}

// Empty for another plugin.
std::string unit_of(const plugin_instance& resource, const std::string& node) {
    if (resource.plugin != "systemd-unit") return {};
    auto own = resource.node_params.find(node);
    for (const auto* params : {own == resource.node_params.end() ? &resource.params : &own->second, &resource.params})
        for (const auto& item : *params)
            if (item.name == "unit") return full_unit_name(item.value);
    return {};
}

std::string lock_text(const std::string& permit) {
    return fmt::format(
        "# Mainstay writes and removes this file. The unit belongs to a package of the cluster, so it starts only on\n"
        "# the node where that package runs. To start it by hand, first make sure that it runs nowhere else.\n"
        "# Then make the file that is named below.\n"
        "[Unit]\nConditionPathExists={}\n",
        permit);
}

// Users may read it, as they may read all of systemd's files. Our umask would not let them.
void make_open_directory(const std::string& path) {
    if (::mkdir(path.c_str(), 0755) == 0) (void)::chmod(path.c_str(), 0755);
}

bool remove_other_locks(const lock_places& places, const std::map<std::string, std::string>& kept,
                        std::map<std::string, std::string>& troubles) {
    bool changed = false;
    std::error_code wrong;
    for (std::filesystem::directory_iterator at(places.units, wrong), end; !wrong && at != end; at.increment(wrong)) {
        auto file = at->path() / lock_name;
        if (kept.contains(at->path().stem()) || ::access(file.c_str(), F_OK) != 0) continue;
        if (::unlink(file.c_str()) != 0) {
            troubles[at->path().stem()] = file.string() + " can't be removed: " + std::strerror(errno);
            continue;
        }
        changed = true;
        (void)::rmdir(at->path().c_str());
    }
    return changed;
}

}  // namespace

std::set<std::string> units_never_locked(const configuration& config, const std::string& node) {
    std::set<std::string> units;
    for (const auto& package : config.packages)
        for (const auto& resource : package.resources)
            if (auto unit = unit_of(resource, node); !unit.empty() && package.everywhere() && package.may_run_on(node))
                units.insert(std::move(unit));
    return units;
}

std::set<std::string> units_of_other_nodes(const configuration& config, const std::string& node) {
    std::set<std::string> units;
    for (const auto& package : config.packages)
        for (const auto& resource : package.resources)
            if (auto unit = unit_of(resource, node); !unit.empty() && !package.everywhere())
                units.insert(std::move(unit));
    for (const auto& [unit, packages] : units_to_lock(config, node)) units.erase(unit);
    for (const auto& unit : units_never_locked(config, node)) units.erase(unit);
    return units;
}

std::map<std::string, std::set<std::string>> units_to_lock(const configuration& config, const std::string& node) {
    std::map<std::string, std::set<std::string>> units;
    for (const auto& package : config.packages)
        for (const auto& resource : package.resources)
            if (auto unit = unit_of(resource, node); !unit.empty() && can_be_locked(unit) && package.may_run_on(node))
                units[unit].insert(package.name);
    for (const auto& unit : units_never_locked(config, node)) units.erase(unit);
    return units;
}

std::map<std::string, std::string> locks_for(const unit_families& families) {
    std::map<std::string, std::set<std::string>> wholes;
    for (const auto& [unit, family] : families)
        for (const auto& name : family) wholes[name].insert(unit);
    std::map<std::string, std::string> locks;
    for (const auto& [name, units] : wholes) {
        // A part of two units must start with either. One condition can't say that, so such a part stays open.
        if (units.contains(name)) {
            locks[name] = name;
        } else if (units.size() == 1 && can_be_locked(name)) {
            locks[name] = *units.begin();
        }
    }
    return locks;
}

bool write_locks(const lock_places& places, const std::map<std::string, std::string>& locks,
                 std::map<std::string, std::string>& troubles) {
    const bool removed = remove_other_locks(places, locks, troubles);
    return add_locks(places, locks, troubles) || removed;
}

bool add_locks(const lock_places& places, const std::map<std::string, std::string>& locks,
               std::map<std::string, std::string>& troubles) {
    bool changed = false;
    for (const auto& [unit, opener] : locks) {
        auto folder = places.units + '/' + unit + ".d";
        auto file = folder + '/' + lock_name;
        auto text = lock_text(places.permits + '/' + opener);
        if (read_text(file).text == text) continue;
        make_open_directory(folder);
        auto written = replace_file(file, text, 0644);
        if (!written) troubles[opener] = written.error().message;
        changed = changed || written;
    }
    return changed;
}

std::vector<std::string> locked_with(const lock_places& places, const std::string& opener) {
    std::vector<std::string> units;
    std::error_code wrong;
    for (std::filesystem::directory_iterator at(places.units, wrong), end; !wrong && at != end; at.increment(wrong))
        if (at->path().extension() == ".d" &&
            read_text(at->path() / lock_name).text == lock_text(places.permits + '/' + opener))
            units.push_back(at->path().stem());
    return units;
}

bool has_lock(const lock_places& places, const std::string& unit) {
    return ::access((places.units + '/' + unit + ".d/" + lock_name).c_str(), F_OK) == 0;
}

bool has_any_lock(const lock_places& places) {
    std::error_code wrong;
    for (std::filesystem::directory_iterator at(places.units, wrong), end; !wrong && at != end; at.increment(wrong))
        if (has_lock(places, at->path().stem())) return true;
    return false;
}

result<void> set_permit(const lock_places& places, const std::string& unit, bool given) {
    auto file = places.permits + '/' + unit;
    // A user who may list a directory can hold the kernel's lock of it, and the daemon's loop would wait here.
    // An older build has made it with mode 0755, so the mode is set each time.
    (void)::mkdir(places.permits.c_str(), 0711);
    (void)::chmod(places.permits.c_str(), 0711);
    bool done = given ? static_cast<bool>(unique_fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)))
                      : ::unlink(file.c_str()) == 0 || errno == ENOENT;
    if (done) return {};
    return fail(file + (given ? " can't be made: " : " can't be removed: ") + std::strerror(errno));
}

bool is_booted_by_systemd() {
    std::string first;
    std::ifstream("/proc/1/comm") >> first;
    // The option hidepid may hide that process.
    return (first == "systemd" || first.empty()) && ::access("/run/systemd/system", F_OK) == 0;
}

void reload_systemd() { (void)::kill(1, SIGHUP); }

}  // namespace mainstay::runtime
