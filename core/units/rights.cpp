#include "units/rights.hpp"

#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/command_line.hpp"
#include "base/named_paths.hpp"
#include "base/shell_words.hpp"
#include "base/unit_name.hpp"
#include "guard/own_path.hpp"
#include "guard/writers.hpp"
#include "units/known_settings.hpp"

namespace mainstay::units {

namespace {

// Without comments. A line that is continued counts as one.
word_list first_lines_of(const std::string& path) {
    std::string text(64U << 10U, '\0');
    const auto file = guard::open_regular(path);
    text.resize(file ? static_cast<std::size_t>(std::max<ssize_t>(::read(file.get(), text.data(), text.size()), 0))
                     : 0);
    word_list out;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
        line.erase(0, line.find_first_not_of(" \t"));
        if (line.starts_with('#') || line.starts_with(';')) continue;
        if (out.empty() || !out.back().ends_with('\\')) {
            out.push_back(line);
        } else {
            out.back().replace(out.back().size() - 1, 1, ' ' + line);
        }
    }
    return out;
}

// True for a line such as ExecStartPre=-+/bin/true.
bool has_mark_of_root(const std::string& line) {
    const auto first = line.find_first_not_of("= \t\"'-@:", line.find('='));
    return line.starts_with("Exec") && first != std::string::npos && (line[first] == '+' || line[first] == '!');
}

bool leaves_quote_open(const std::string& line) {
    const auto first = line.find_first_of("\"'");
    return first != std::string::npos && line.rfind(line[first]) == first;
}

// With the pattern itself, which stands for the files that somebody could still make.
word_list files_that_match(const std::string& pattern) {
    word_list out{pattern};
    if (pattern.find_first_of("*?[") == std::string::npos || !guard::other_writer(pattern).empty()) return out;
    glob_t found{};
    if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
        out.insert(out.end(), found.gl_pathv, found.gl_pathv + found.gl_pathc);
    ::globfree(&found);
    return out;
}

// For the few lines that we read ourselves. A specifier that is not listed here becomes a variable of unknown value.
std::string without_specifiers(std::string line, const std::string& unit) {
    const auto stem = unit.substr(0, unit.rfind('.'));
    const std::map<char, std::string> known{{'L', "/var/log"},
                                            {'S', "/var/lib"},
                                            {'C', "/var/cache"},
                                            {'t', "/run"},
                                            {'E', "/etc"},
                                            {'n', unit},
                                            {'N', stem},
                                            {'p', stem.substr(0, stem.find('@'))},
                                            {'i', stem.substr(stem.find('@') + 1)}};
    for (auto at = line.find('%'); at != std::string::npos; at = line.find('%', at)) {
        auto found = known.find(line[at + 1]);
        found == known.end() ? line.replace(at, 1, "$") : line.replace(at, 2, found->second);
    }
    return line;
}

// Only a direct link counts, because a user may own a later link of a chain.
bool is_mask(const std::filesystem::path& file) {
    std::error_code none;
    return file == "/dev/null" ||
           (file.parent_path() / std::filesystem::read_symlink(file, none)).lexically_normal() == "/dev/null";
}

bool starts_another_unit(const command& each) {
    return has_word({"systemctl", "service", "invoke-rc.d"}, std::filesystem::path(each.program).filename()) &&
           std::any_of(each.arguments.begin(), each.arguments.end(), [](const std::string& word) {
               return word.ends_with("start") || has_word({"--now", "isolate", "reload", "force-reload"}, word);
           });
}

bool has_own_user(const settings& unit) {
    auto user = unit.one("User");
    return user.empty() ? !unit.one("DynamicUser").empty() : user != "root" && user != "0";
}

word_list names_of(const settings& unit, const directory_kind& kind) {
    return unit.all_of({kind.key, (std::string(kind.key) + "Symlink").c_str()});
}

bool is_open_to_users(const settings& unit, const directory_kind& kind) {
    const auto mode = std::strtoul(unit.one(std::string(kind.key) + "Mode").c_str(), nullptr, 10);
    return has_own_user(unit) || (mode & S_IWOTH) != 0 ||
           ((mode & S_IWGRP) != 0 && !has_word({"", "root", "0"}, unit.one("Group")));
}

// What is not there yet, and will be when the commands run. Each directory has a slash at its end.
struct coming_directories {
    word_list of_users;
    word_list of_root;
    word_list mounted;
};

bool lies_in_any(const word_list& directories, const std::string& path) {
    if (directories.empty()) return false;
    auto real = guard::real_path(path) + '/';  // /var/run is /run
    return std::any_of(directories.begin(), directories.end(), [&real](auto& each) { return real.starts_with(each); });
}

// The parts of a large target mostly run the same programs, and the libraries of one take a while.
class known_doubts {
public:
    const std::string& about(const std::string& path) {
        auto [known, is_new] = by_path_.try_emplace(path);
        if (is_new) known->second = guard::against_trusting(path);
        return known->second;
    }

private:
    std::map<std::string, std::string> by_path_;
};

class unit_judge {
public:
    unit_judge(const settings& unit, const coming_directories& coming, known_doubts& doubts, bool wants_doubts)
        : unit_(unit), coming_(coming), doubts_(doubts), wants_doubts_(wants_doubts) {}

    objections judge() && {
        // The owner of a unit's file can cause this error.
        if (!unit_.error.empty())
            return {.refusal = "systemd does not tell its settings (" + unit_.error +
                               "), so nobody knows who may change what it runs. Try systemctl show. The usual "
                               "cause is a wrong name, or a byte such as \\xe9 that is not UTF-8"};
        look_at_unit_files();
        // The kernel's table names a mount that has no unit file, and any user may choose those words.
        if (found_.refusal.empty() && unit_.one("Id").ends_with(".mount") && !unit_.one("FragmentPath").empty())
            found_.refusal = against_the_mount();
        if (wants_doubts_) look_at_other_paths();
        read_environment();
        for (const auto& [key, commands] : unit_.commands)
            for (const auto& each : commands) {
                bool stays_root =
                    is_of_root_ || (key != "ExecStart" && !unit_.one("PermissionsStartOnly").empty()) ||
                    (each.flags ? has_word(*each.flags, "privileged") || has_word(*each.flags, "no-setuid")
                                : is_marked(key, each));
                if (key.ends_with("ount")) continue;  // ExecMount and the like are systemd's own
                if (stays_root) look_at_what_runs(each, is_in_root_directory(key, each));
                if (stays_root || !each.flags) look_at_what_is_named(each);
                if (stays_root && !is_plain_command(command_of(each))) key_of_code_ = key;
                if (stays_root && keeps_group_root(command_of(each)))
                    unknown_setting_ = key + "= with setpriv, but without --regid,";
            }
        if (found_.doubt.empty() && keeps_root_ && !unread_file_.empty())
            found_.doubt =
                "a backslash or a value of several lines in " + unread_file_ + " hides who may change what root runs";
        // MariaDB's unit makes a directory for its user, for example. No administrator could act on a warning of that.
        if (is_as_shipped_) found_.doubt.clear();
        if (keeps_root_) look_at_environment_files();
        if (found_.doubt.empty() && !is_as_shipped_) add_vague_doubt();
        return std::move(found_);
    }

private:
    void add_vague_doubt() {
        if (!key_of_code_.empty()) {
            found_.doubt = key_of_code_ + "= " + std::string(not_plain_text);
            found_.kind = doubt_kind::code;
        } else if (!unknown_setting_.empty()) {
            found_.doubt = unknown_setting_ + " is not known to be harmless";
            found_.kind = doubt_kind::unknown_setting;
        } else if (!later_owner_.empty()) {
            found_.doubt = later_owner_;
            found_.kind = doubt_kind::later_owner;
        }
    }

    void look_at_unit_files() {
        // The owner of an empty drop-in directory could put a file there just after this look.
        for (const char* place : {"/etc/systemd/system/", "/run/systemd/system/"})
            for (const char* kind : {".d", ".wants", ".requires"}) require_of_root(place + unit_.one("Id") + kind);
        auto files = unit_.all("DropInPaths");
        files.push_back(unit_.one("FragmentPath"));
        for (const auto& file : files) {
            // The owner of a file can remove it, mask it or make its open() fail, after systemd has read it.
            require_of_root(is_mask(file) ? std::filesystem::path(file).parent_path().string() : file);
            if (!guard::open_regular(file)) continue;
            bool is_ours = file.ends_with(".d/zz-mainstay-lock.conf") ||
                           (file.starts_with("/run/") && file.contains(".d/50-mainstay"));
            is_as_shipped_ = is_as_shipped_ && (is_ours || is_shipped(file));
            const auto lines = first_lines_of(file);
            // A generator's unit, such as that of an init script, has no file that an administrator could change.
            const bool is_written_by_hand =
                !is_ours && !is_shipped(file) && !file.starts_with("/run/systemd/generator");
            if (is_written_by_hand && unknown_setting_.empty())
                unknown_setting_ = first_unknown_setting(lines, is_of_root_);
            // systemd opens these files as root, also with User=. It does not tell the paths of StandardOutput=.
            for (const auto& line : lines) {
                if (line.starts_with("Standard") || line.starts_with("LoadCredential"))
                    doubt_paths_in(as_shell_word(without_specifiers(line, unit_.one("Id"))));
                if (has_mark_of_root(line)) marked_lines_.push_back(line);
            }
        }
    }

    // systemd makes sockets, mounts and much else as root. So each path counts, except in the settings listed here.
    // Those are only a text, or have a rule of their own.
    void look_at_other_paths() {
        constexpr std::string_view left_out =
            " Asserts Conditions ControlGroup Description ExecPaths ExecSearchPath InaccessiblePaths NoExecPaths "
            "PIDFile Paths ReadOnlyPaths ReadWritePaths RequiresMountsFor StatusText WantsMountsFor What "
            "Where WorkingDirectory ";
        doubt_way_to(std::filesystem::path(unit_.one("PIDFile")).parent_path());
        for (const auto& kind : directory_kinds)
            for (const auto& name : unit_.all(kind.key)) doubt_way_to(kind.place + name);
        for (const auto& name : unit_.all("ConfigurationDirectory")) doubt_way_to("/etc/" + name);
        for (const char* key : {"ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths", "ExecPaths", "NoExecPaths"})
            look_at_remounted_paths(key);
        look_at_mount();
        for (const auto& [key, words] : unit_.values)
            for (const auto& word : words)
                if (word.starts_with('/') && !left_out.contains(' ' + key + ' ')) doubt_paths_in(as_shell_word(word));
    }

    // systemd mounts such a path onto itself. A user who swaps a link meanwhile can cover /etc/pam.d with it, and call
    // su. Only the check refuses that: many units are written so, and a package that is in force has to fail over.
    void look_at_remounted_paths(const std::string& key) {
        const bool can_call_su = !is_of_root_ && unit_.all_of({"NoNewPrivileges", "DynamicUser"}).empty();
        for (const auto& word : unit_.all(key)) {
            const auto begin = word.find('/');  // marks may stand before it
            auto wrong = begin == std::string::npos ? "" : against_way_to(word.substr(begin));
            if (wrong.empty()) continue;
            if (can_call_su && !is_as_shipped_ && found_.refusal.empty())
                found_.refusal.append(swapped_link_text).append(key).append("=: ").append(wrong);
            found_.doubt = std::move(wrong);
        }
    }

    [[nodiscard]] bool is_marked(const std::string& key, const command& each) const {
        const std::string name = std::filesystem::path(each.program).filename();
        return std::any_of(marked_lines_.begin(), marked_lines_.end(), [&](const auto& line) {
            const bool hides_name = line.find_first_of("%\\\"'") != std::string::npos;
            return line.starts_with(key) && (hides_name || line.contains(name));
        });
    }

    // With a link in place of the source, a user could have any of root's directories or disks mounted.
    [[nodiscard]] std::string against_the_mount() const {
        const auto source = unit_.one("What");
        const bool is_local = source.starts_with('/') && !source.starts_with("//");
        if (auto wrong = is_local ? against_way_to(source) : ""; !wrong.empty())
            return "root mounts " + source + ", and " + wrong + ". Let root own the directories above it";
        return guard::against_mounting(unit_.one("Type"), source, unit_.one("Options"));
    }

    void look_at_mount() {
        const auto source = unit_.one("What");
        doubt_way_to(source);
        if (unit_.one("ActiveState") == "active") return;
        doubt_way_to(unit_.one("Where"));
        // The owner of an image can put a set-user-id program into it.
        if (std::error_code none; std::filesystem::is_regular_file(source, none)) doubt_paths_in(as_shell_word(source));
        auto options = unit_.one("Options");
        std::replace_if(options.begin(), options.end(), [](char c) { return c == '=' || c == ':'; }, ',');
        std::istringstream words(options);
        for (std::string word; std::getline(words, word, ',');)
            if (word.starts_with('/')) doubt_way_to(word);
    }

    // The place itself may be a user's. But no user may put a link there, nor where a link of root's leads.
    [[nodiscard]] std::string against_way_to(std::filesystem::path place) const {
        std::error_code no_link;
        for (int links_left = 40; links_left >= 0 && !no_link; --links_left) {  // as many as Linux follows
            if (!place.has_filename()) place = place.parent_path();
            if (auto who = writer_of(place.parent_path()); !who.empty()) return who.append(" may change ") += place;
            place = place.parent_path() / std::filesystem::read_symlink(place, no_link);
        }
        return {};
    }

    void doubt_way_to(const std::filesystem::path& place) {
        if (auto wrong = against_way_to(place); !wrong.empty()) found_.doubt = std::move(wrong);
        doubt_later_owner(place.parent_path() / "");
    }

    void read_environment() {
        auto lines = variables_of(unit_);
        for (const auto& pattern : unit_.all("EnvironmentFiles"))
            for (const auto& file : pattern.starts_with('/') ? files_that_match(pattern) : word_list()) {
                environment_files_.push_back(file);
                if (!writer_of(file).empty()) {
                    // With a link in its place, the server could read any such file of root's.
                    doubt_paths_in(as_shell_word(file));
                    continue;
                }
                for (auto& line : first_lines_of(file)) {
                    if (leaves_quote_open(line) || line.contains('\\')) unread_file_ = file;
                    std::erase_if(line, [](char c) { return c == '"' || c == '\''; });
                    lines.push_back(std::move(line));
                }
            }
        for (const auto& line : lines)
            if (auto sign = line.find('='); sign < line.find_first_of("/-")) {
                const auto name = line.substr(0, line.find_first_of(" \t="));
                std::erase_if(variables_, [&name](const auto& item) { return item.first == name; });
                if (has_word(unit_.all("UnsetEnvironment"), name)) continue;
                auto value = line.substr(sign + 1);
                value.erase(value.find_last_not_of(" \t\r") + 1).erase(0, value.find_first_not_of(" \t"));
                variables_.emplace_back(name, value);
            }
    }

    // Such a file could set LD_PRELOAD. Some versions of MariaDB's own unit have that hole. A refusal would stop the
    // database after an update of the system, so a shipped unit gets a warning.
    void look_at_environment_files() {
        for (const auto& file : environment_files_) {
            if (!is_shipped(unit_.one("FragmentPath"))) require_of_root(file);
            if (auto who = writer_of(file); !who.empty()) found_.doubt = who.append(" may change ").append(file);
        }
    }

    [[nodiscard]] bool is_in_root_directory(const std::string& key, const command& each) const {
        if (unit_.one("RootDirectory").empty() && unit_.one("RootImage").empty()) return false;
        if (each.flags && has_word(*each.flags, "privileged")) return false;
        return key == "ExecStart" ||
               (unit_.one("RootDirectoryStartOnly").empty() && unit_.one("PermissionsStartOnly").empty());
    }

    void look_at_what_runs(const command& each, bool only_in_root_directory) {
        keeps_root_ = true;
        require_of_root(unit_.one("RootImage"));
        if (auto root = unit_.one("RootDirectory"); !root.empty()) require_of_root(root + '/' + each.program);
        if (only_in_root_directory) return;
        if (!each.program.starts_with('/'))
            for (const auto& folder : unit_.all("ExecSearchPath")) require_of_root(folder + '/' + each.program);
        // Every program obeys these variables. PYTHONPATH and the like may be meant for another command of the unit.
        std::string loader;
        for (const auto& [name, value] : variables_)
            if (name.starts_with("LD_")) loader += as_shell_word(std::string(name).append("=").append(value)) + ' ';
        if (found_.refusal.empty()) found_.refusal = guard::against_running({"/bin/sh", "-c", line_of(each, loader)});
        auto files = files_run_by(line_of(each, loader));
        std::erase(files.names, each.program);  // systemd does not use PATH to find that
        for (const auto& name : files.names) look_in_search_path(name);
        files.more.insert(files.more.end(), {files.program, files.script});
        for (const auto& file : files.more)
            if (lies_in_any(coming_.of_users, file)) require_of_root(file);
    }

    void look_in_search_path(const std::string& name) {
        std::istringstream folders(with_variables("$PATH", variables_));
        for (std::string file; std::getline(folders, file, ':');)
            if (::access(file.append("/").append(name).c_str(), X_OK) == 0) return require_of_root(file);
    }

    void look_at_what_is_named(const command& each) {
        std::string more;
        for (const auto& [name, value] : variables_)
            more += as_shell_word(std::string(name).append("=").append(value)) + ' ';
        for (const auto& path : unit_.all("ExecSearchPath")) more += as_shell_word("PATH=" + path) + ' ';
        auto line = line_of(each, more);
        // A command with + still has the user's HOME, and many programs read their settings from there.
        const word_list read_no_settings{"chmod", "chown", "install", "kill", "mkdir", "rm", "touch", "true"};
        bool uses_home = unit_.one("WorkingDirectory").ends_with('~') ||
                         !has_word(read_no_settings, std::filesystem::path(each.program).filename());
        if (!is_of_root_ && uses_home && found_.doubt.empty())
            found_.doubt = "the unit's user may change the HOME of " + each.program;
        if (found_.doubt.empty() && starts_another_unit(each))
            found_.doubt =
                each.program + " starts or reloads a unit, and nobody checks who may change that one (use Wants=)";
        doubt_paths_in(line);
        for (const auto& name : names_used_by(wants_doubts_ ? line : ""))
            if (found_.doubt.empty()) found_.doubt = doubts_.about(name);
        if (auto root = unit_.one("RootDirectory"); !root.empty()) doubt_paths_in(line, root);
    }

    // The command as a shell would be given it.
    [[nodiscard]] std::string command_of(const command& each) const {
        auto text = as_shell_word(each.program);
        // systemd cuts the value of a lone $NAME into words.
        for (const auto& word : each.arguments)
            text +=
                ' ' +
                (word.starts_with('$') && word.find_first_of("{/ ") == std::string::npos ? word : as_shell_word(word));
        shell_variables known;
        for (const auto& kind : directory_kinds)
            for (const auto& name : unit_.all(kind.key)) known.emplace_back(kind.variable, kind.place + name);
        known.insert(known.end(), variables_.begin(), variables_.end());
        return with_variables(text, known);
    }

    [[nodiscard]] std::string line_of(const command& each, const std::string& assignments) const {
        auto directory = unit_.one("WorkingDirectory");
        auto begin = directory.find('/');  // a mark stands before a directory that may be missing
        return (begin == std::string::npos ? "" : "cd " + as_shell_word(directory.substr(begin)) + "; ") + assignments +
               command_of(each);
    }

    [[nodiscard]] std::string writer_of(const std::string& file) const {
        auto who = guard::other_writer(file);
        return who.empty() && lies_in_any(coming_.of_users, file) ? "a unit's user" : who;
    }

    void require_of_root(const std::string& file) {
        if (auto who = found_.refusal.empty() ? writer_of(file) : ""; !who.empty())
            found_.refusal = file + " decides what root runs, and " + who + " may change it";
    }

    void doubt_paths_in(const std::string& line, const std::string& root = {}) {
        if (!wants_doubts_) return;
        for (const auto& path : paths_named_by(line)) {
            if (!found_.doubt.empty() || !seen_.insert(root + path).second) continue;
            found_.doubt = doubts_.about(root + path);
            if (found_.doubt.empty() && lies_in_any(coming_.of_users, path))
                found_.doubt = "a unit's user may change " + path;
            if (found_.doubt.empty() && lies_in_any(coming_.mounted, path))
                found_.doubt = "a mount that comes with the start hides who may change " + path;
            doubt_later_owner(root + path);
        }
    }

    void doubt_later_owner(const std::string& path) {
        if (later_owner_.empty() && found_.doubt.empty() && !lies_in_any(coming_.of_root, path))
            later_owner_ = guard::against_later_owner(path);
    }

    const settings& unit_;
    const coming_directories& coming_;
    known_doubts& doubts_;
    bool wants_doubts_;
    bool is_of_root_ = !has_own_user(unit_);
    bool keeps_root_ = false;  // in at least one command
    bool is_as_shipped_ = true;
    std::string key_of_code_;  // of a command of root's that is not plain
    std::string unknown_setting_;
    std::string later_owner_;
    std::string unread_file_;  // an environment file that systemd may read in another way than we do
    word_list environment_files_;
    shell_variables variables_;
    word_list marked_lines_;  // those with + or ! in a file; systemd does not tell that of a socket
    std::set<std::string> seen_;
    objections found_;
};

word_list started_because_of(const std::string& name, const settings& unit) {
    auto out = unit.all_of({"Requires", "Wants", "BindsTo", "Upholds", "Triggers", "OnFailure", "OnSuccess"});
    if (!unit.one("Accept").empty())
        out.push_back(name.substr(0, std::min(name.find('@'), name.rfind('.'))) + "@0.service");
    std::erase_if(out, is_of_the_machine);
    return out;
}

struct related_unit {
    std::string name;
    settings told{};
    bool starts_now = false;  // false for one that runs already, and for those that only such a one may start
};

void mark_as_starting(std::vector<related_unit>& all, related_unit& unit) {
    unit.starts_now = true;
    const auto others = started_because_of(unit.name, unit.told);
    for (auto& each : all)
        if (!each.starts_now && has_word(others, each.name) && each.told.one("ActiveState") != "active")
            mark_as_starting(all, each);
}

void add_if_new(std::vector<related_unit>& all, const std::string& name, const settings_source& settings_of) {
    if (all.size() < units_max && std::none_of(all.begin(), all.end(), [&](auto& known) { return known.name == name; }))
        all.push_back({name, settings_of(name)});
}

std::vector<related_unit> units_around(const std::string& unit, const settings_source& settings_of) {
    std::vector<related_unit> out{{unit, settings_of(unit)}};
    for (std::size_t i = 0; i < out.size(); ++i)
        for (const auto& other : started_because_of(out[i].name, out[i].told)) add_if_new(out, other, settings_of);
    mark_as_starting(out, out.front());
    return out;
}

// The start or the halt stops these units. So it runs their ExecStop=, and the units that follow their end.
word_list stopped_because_of(const std::vector<related_unit>& started, const settings_source& settings_of) {
    word_list out{started.front().name};
    auto add = [&out](const word_list& names) {
        for (const auto& name : names)
            if (out.size() < units_max && !has_word(out, name) && !is_of_the_machine(name) &&
                !has_word({"shutdown.target", "umount.target"}, name))
                out.push_back(name);
    };
    for (const auto& each : started)
        if (each.starts_now) add(each.told.all_of({"Conflicts", "ConflictedBy"}));
    for (std::size_t done = 0; done < out.size();)
        add(settings_of(out[done++])
                .all_of({"RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo", "OnSuccess",
                         "OnFailure"}));
    return out;
}

objections judge_all(const std::vector<related_unit>& all, bool wants_doubts) {
    coming_directories coming;
    for (const auto& each : all) {
        for (const auto& kind : directory_kinds)
            for (const auto& name : names_of(each.told, kind))
                (is_open_to_users(each.told, kind) ? coming.of_users : coming.of_root)
                    .push_back(kind.place + name + '/');
        if (each.starts_now && each.name.ends_with(".mount") && each.told.one("LoadState") == "loaded")
            coming.mounted.push_back(each.told.one("Where") + '/');
    }
    objections out;
    known_doubts doubts;
    for (const auto& each : all) {
        const auto found = unit_judge(each.told, coming, doubts, wants_doubts).judge();
        // For another unit a refusal would protect nothing. It would only prevent a failover.
        if (each.starts_now && !found.refusal.empty()) return {.refusal = each.name + ": " + found.refusal};
        // A user's file that was really seen is the more urgent news.
        const auto& doubt = found.refusal.empty() ? found.doubt : found.refusal;
        if (doubt.empty() || (!out.doubt.empty() && out.kind == doubt_kind::of_a_user)) continue;
        out.doubt = each.name + ": " + doubt;
        out.kind = found.refusal.empty() ? found.kind : doubt_kind::of_a_user;
    }
    return out;
}

}  // namespace

objections objections_to(const std::string& unit, const settings_source& settings_of) {
    auto all = units_around(unit, settings_of);
    for (const auto& name : stopped_because_of(all, settings_of)) add_if_new(all, name, settings_of);
    auto out = judge_all(all, true);
    if ((out.doubt.empty() || out.kind != doubt_kind::of_a_user) && all.size() == units_max)
        return {out.refusal,
                unit + ": it is tied to so many units that nobody has looked who may change the last of them"};
    return out;
}

std::string against_starting(const std::string& unit, const settings_source& settings_of) {
    return judge_all(units_around(unit, settings_of), false).refusal;
}

}  // namespace mainstay::units
