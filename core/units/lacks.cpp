#include "units/lacks.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/system_folders.hpp"
#include "base/unit_name.hpp"
#include "units/parts.hpp"

namespace mainstay::units {

namespace {

// A target, or a service such as Debian's postgresql.service.
bool runs_nothing(const settings& unit) {
    for (const auto& [key, commands] : unit.commands)
        for (const auto& each : commands)
            if (std::filesystem::path(each.program).filename() != "true") return false;
    return unit.one("Id").ends_with(".target") || unit.one("Id").ends_with(".service");
}

// systemd may skip such a unit on purpose. Our own lock does not count.
bool has_condition(const settings& unit) {
    auto words = unit.all("Conditions");
    auto count = [&words](const char* head) {
        return std::count_if(words.begin(), words.end(), [head](const auto& word) { return word.starts_with(head); });
    };
    return count("Condition") > count(unit_permits);
}

class lack_finder {
public:
    lack_finder(word_list coming, const settings_source& settings_of)
        : coming_(std::move(coming)), settings_of_(settings_of) {}

    std::string find(const settings& top) && {
        needed_ = {top.one("Id")};
        parts_ = parts_among(relations_in(settings_of_), needed_.front());
        for (std::size_t i = 0; i < std::min(needed_.size(), units_max); ++i)
            if (auto lack = add_needs_of(settings_of_(needed_[i])); !lack.empty()) return lack;
        if (runs_nothing(top) && parts_.empty()) return needed_.front() + " has no parts";
        for (const auto& name : needed_)
            if (auto unit = settings_of_(name); name == needed_.front() || !has_condition(unit))
                if (auto program = missing_program(unit); !program.empty())
                    return needs(name, program, "missing or not executable");
        return {};
    }

private:
    static std::string needs(const std::string& unit, const std::string& what, const char* state) {
        return unit + " needs " + what + ", which is " + state;
    }

    std::string add_needs_of(const settings& unit) {
        const auto required = unit.all_of({"Requires", "BindsTo", "Triggers"});
        // A missing unit can't say that it is a part. But an administrator's own target has no other purpose.
        bool wants_parts = runs_nothing(unit) && !is_shipped(unit.one("FragmentPath"));
        for (const auto& name : unit.all_of({"Requires", "BindsTo", "Triggers", "Wants", "Upholds"})) {
            if (is_of_the_machine(name) || has_word(needed_, name)) continue;
            const auto other = settings_of_(name);
            bool is_part = has_word(parts_, name);
            if (name.ends_with("mount")) {
                if (other.one("ActiveState") != "active") coming_.push_back(other.one("Where"));
                continue;
            }
            if (other.one("ActiveState") == "active" && !is_part) continue;
            if (other.one("Type") == "oneshot" && other.all("TriggeredBy").empty()) coming_.emplace_back("/");
            const auto state = other.one("LoadState");
            if ((state == "not-found" || state == "masked") &&
                ((wants_parts && !name.ends_with(".target")) || has_word(required, name)))
                return needs(unit.one("Id"), name, state == "masked" ? "masked" : "missing");
            if (is_part || has_word(required, name)) needed_.push_back(name);
        }
        return {};
    }

    [[nodiscard]] std::string missing_program(const settings& unit) const {
        if (!unit.all_of({"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages",
                          "ExtensionImages", "ExtensionDirectories"})
                 .empty())
            return {};
        bool may_be_made = has_word(coming_, "/");  // by something that runs earlier
        for (const char* key : {"ExecStartPre", "ExecStart"})
            for (const auto& each : unit.commands.contains(key) ? unit.commands.at(key) : std::vector<command>()) {
                bool is_optional = each.flags && has_word(*each.flags, "ignore-failure");
                is_optional = is_optional || (!each.program.starts_with('/') && !unit.all("ExecSearchPath").empty());
                if (!is_optional && is_missing(each.program, may_be_made)) return each.program;
                may_be_made = true;
            }
        return {};
    }

    [[nodiscard]] bool is_missing(const std::filesystem::path& program, bool may_be_made) const {
        const auto of_the_system = system_folders();
        if (!program.is_absolute())
            return std::all_of(of_the_system.begin(), of_the_system.end(),
                               [&](const auto& folder) { return is_missing(folder / program, false); });
        if (may_be_made && !of_the_system.contains(program.parent_path())) return false;
        // The mode counts, and not access(): root may have no rights on a file server.
        struct stat info {};
        if (::stat(program.c_str(), &info) == 0 ? (info.st_mode & 0111U) != 0 : errno != ENOENT) return false;
        std::error_code none;
        for (auto at = program; at.has_relative_path(); at = at.parent_path()) {
            // A link may lead to a file system that is mounted later.
            bool is_link = std::filesystem::is_symlink(at, none) && !has_word({"/bin", "/sbin", "/lib"}, at);
            if (is_link || has_word(coming_, at)) return false;
        }
        return true;
    }

    word_list coming_;
    const settings_source& settings_of_;
    word_list parts_;
    word_list needed_;  // the unit, its parts, and what they require
};

}  // namespace

std::string lack_of(const std::string& unit, word_list coming, const settings_source& settings_of) {
    const auto top = settings_of(unit);
    return top.one("LoadState") == "loaded" ? lack_finder(std::move(coming), settings_of).find(top) : "";
}

}  // namespace mainstay::units
