#include "units/lacks.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/system_folders.hpp"
#include "base/unit_name.hpp"
#include "guard/writers.hpp"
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

struct demand {
    std::string path;
    std::string kind = "PathExists";  // or another ending of Condition... and Assert...
    bool is_negated = false;
};

// Lines such as AssertPathExists=/a. With a `|` the word "yes" follows the name, and the line is left out.
std::vector<demand> demanded_paths(const word_list& tests) {
    std::vector<demand> out;
    for (std::size_t i = 1; i < tests.size(); ++i) {
        if (!tests[i].starts_with('/')) continue;
        for (const char* kind :
             {"PathExists", "PathIsDirectory", "DirectoryNotEmpty", "FileNotEmpty", "FileIsExecutable"})
            if (tests[i - 1].ends_with(kind)) out.push_back({tests[i], kind});
        // Elsewhere such a file may be one that the running server has made.
        if (i > 1 && tests[i - 1] == "not" && tests[i - 2].ends_with("PathExists") && tests[i].starts_with("/etc/"))
            out.push_back({.path = tests[i], .is_negated = true});
    }
    return out;
}

// Says what is wrong with the file. Empty if nothing is, or if root can't see it.
std::string fault_of(const demand& asked) {
    struct stat info{};
    if (::stat(asked.path.c_str(), &info) != 0) return errno == ENOENT && !asked.is_negated ? "missing" : "";
    if (asked.is_negated) return "there";
    if (asked.kind.contains("Directory") && !S_ISDIR(info.st_mode)) return "no directory";
    if (asked.kind == "FileIsExecutable" && (info.st_mode & 0111U) == 0) return "not executable";
    std::error_code none;
    return asked.kind.ends_with("NotEmpty") && std::filesystem::is_empty(asked.path, none) ? "empty" : "";
}

// The files without which systemd does not start the unit.
std::vector<demand> demanded_files(const settings& unit) {
    auto out = demanded_paths(unit.all_of({"Asserts", "Conditions"}));
    if (unit.commands.contains("ExecStartPre") && !unit.commands.at("ExecStartPre").empty()) return out;
    bool is_made = !unit.all_of({"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages",
                                 "TemporaryFileSystem", "PAMName", "StateDirectory", "CacheDirectory", "LogsDirectory",
                                 "ConfigurationDirectory"})
                        .empty();
    if (auto place = unit.one("WorkingDirectory"); place.starts_with('/') && !is_made) out.push_back({place});
    const auto files = unit.all("EnvironmentFiles");
    for (std::size_t i = 0; i < files.size(); ++i) {
        bool is_optional = i + 1 < files.size() && files[i + 1] == "yes";
        if (files[i].starts_with('/') && !is_optional && files[i].find_first_of("*?[") == std::string::npos)
            out.push_back({files[i]});
    }
    return out;
}

// A file of a user is not read, because that user could make the look slow.
std::string interpreter_to_miss(const settings& unit, const std::string& program) {
    if (!program.starts_with('/') || !guard::other_writer_of_file(program).empty()) return {};
    const auto variables = variables_of(unit);
    const bool sets_path =
        !unit.all_of({"EnvironmentFiles", "ExecSearchPath", "PAMName"}).empty() ||
        std::any_of(variables.begin(), variables.end(), [](const auto& line) { return line.starts_with("PATH="); });
    return guard::missing_interpreter(program, !sets_path);
}

// A number needs no account.
template <class Entry>
bool is_unknown_name(const std::string& name, int (*look_up)(const char*, Entry*, char*, std::size_t, Entry**)) {
    if (name.find_first_not_of("0123456789") == std::string::npos) return false;
    std::vector<char> texts(65536);
    Entry entry{};
    Entry* found = nullptr;
    return look_up(name.c_str(), &entry, texts.data(), texts.size(), &found) == 0 && found == nullptr;
}

// "the user NAME", "the group NAME", or empty.
std::string missing_account(const settings& unit) {
    if (!unit.one("DynamicUser").empty()) return {};
    if (is_unknown_name(unit.one("User"), ::getpwnam_r)) return "the user " + unit.one("User");
    for (const auto& name : unit.all_of({"Group", "SupplementaryGroups"}))
        if (is_unknown_name(name, ::getgrnam_r)) return "the group " + name;
    return {};
}

class lack_finder {
public:
    lack_finder(word_list coming, const settings_source& settings_of)
        : coming_(std::move(coming)), settings_of_(settings_of) {}

    std::string find(const settings& top) && {
        needed_ = {top.one("Id")};
        parts_ = parts_among(relations_in(settings_of_), needed_.front());
        // This comes first, so that no other lack hides that a halt would fail.
        if (auto lack = lack_for_stop(top); !lack.empty()) return lack;
        for (const auto& name : parts_)
            if (auto lack = lack_for_stop(settings_of_(name)); !lack.empty()) return lack;
        for (std::size_t i = 0; i < std::min(needed_.size(), units_max); ++i)
            if (auto lack = add_needs_of(settings_of_(needed_[i])); !lack.empty()) return lack;
        if (runs_nothing(top) && parts_.empty()) return needed_.front() + " has no parts";
        for (const auto& name : needed_) {
            const auto unit = settings_of_(name);
            if (name != needed_.front() && has_condition(unit)) continue;
            const bool may_be_made = has_word(coming_, "/");
            if (auto program = missing_program(unit, {"ExecStartPre", "ExecStart", "ExecStartPost"}, may_be_made);
                !program.empty())
                return needs(name, program, "missing or not executable");
            if (auto account = may_get_users_ ? "" : missing_account(unit); !account.empty())
                return needs(name, account, "missing");
            for (const auto& file : demanded_files(unit))
                if (auto fault = lasting_fault_of(file); !fault.empty())
                    return needs(name, (file.is_negated ? "the absence of " : "") + file.path, fault.c_str());
        }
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
            if (other.one("Type") == "oneshot" && other.all("TriggeredBy").empty()) {
                coming_.emplace_back("/");
                may_get_users_ = true;
            }
            const auto state = other.one("LoadState");
            if ((state == "not-found" || state == "masked") &&
                ((wants_parts && !name.ends_with(".target")) || has_word(required, name)))
                return needs(unit.one("Id"), name, state == "masked" ? "masked" : "missing");
            if (is_part || has_word(required, name)) needed_.push_back(name);
        }
        return {};
    }

    // Most units of another type halt all the same, because systemd then ends their processes by signals.
    [[nodiscard]] std::string lack_for_stop(const settings& unit) const {
        if (unit.one("Type") != "oneshot" || (unit.one("Id") != needed_.front() && has_condition(unit))) return {};
        const auto program = missing_program(unit, {"ExecStop"}, true);
        return program.empty() ? "" : needs(unit.one("Id"), program + for_unit_stop, "missing or not executable");
    }

    // `may_be_made`: something that runs earlier could bring the program.
    [[nodiscard]] std::string missing_program(const settings& unit, std::initializer_list<const char*> keys,
                                              bool may_be_made) const {
        if (!unit.all_of({"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages",
                          "ExtensionImages", "ExtensionDirectories"})
                 .empty())
            return {};
        for (const char* key : keys)
            for (const auto& each : unit.commands.contains(key) ? unit.commands.at(key) : std::vector<command>()) {
                bool is_optional = each.flags && has_word(*each.flags, "ignore-failure");
                is_optional = is_optional || (!each.program.starts_with('/') && !unit.all("ExecSearchPath").empty());
                if (!is_optional && is_missing(each.program, may_be_made)) return each.program;
                if (auto name = is_optional ? "" : interpreter_to_miss(unit, each.program);
                    !name.empty() && is_missing(name, may_be_made))
                    return name;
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
        struct stat info{};
        if (::stat(program.c_str(), &info) == 0 ? (info.st_mode & 0111U) != 0 : errno != ENOENT) return false;
        return !may_be_mounted(program);
    }

    // Other units of the package may make files while they start, but hardly in /etc or /usr.
    [[nodiscard]] std::string lasting_fault_of(const demand& asked) const {
        const auto& file = asked.path;
        if (has_word(coming_, "/") || file.starts_with("/run/") || file.starts_with("/dev/")) return {};
        if (needed_.size() > 1 && !file.starts_with("/etc/") && !file.starts_with("/usr/")) return {};
        auto fault = fault_of(asked);
        return fault.empty() || may_be_mounted(file) ? "" : fault;
    }

    [[nodiscard]] bool may_be_mounted(const std::filesystem::path& file) const {
        std::error_code none;
        for (auto at = file; at.has_relative_path(); at = at.parent_path()) {
            // A link may lead to a file system that is mounted later.
            bool is_link = std::filesystem::is_symlink(at, none) && !has_word({"/bin", "/sbin", "/lib"}, at);
            if (is_link || has_word(coming_, at)) return true;
        }
        return false;
    }

    word_list coming_;
    const settings_source& settings_of_;
    bool may_get_users_ = false;  // from a unit that prepares the start
    word_list parts_;
    word_list needed_;  // the unit, its parts, and what they require
};

}  // namespace

std::string lack_of(const std::string& unit, word_list coming, const settings_source& settings_of) {
    const auto top = settings_of(unit);
    return top.one("LoadState") == "loaded" ? lack_finder(std::move(coming), settings_of).find(top) : "";
}

}  // namespace mainstay::units
