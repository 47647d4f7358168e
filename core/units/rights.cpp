#include "units/rights.hpp"

#include <glob.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <sstream>

#include "base/command_line.hpp"
#include "base/named_paths.hpp"
#include "base/shell_words.hpp"
#include "guard/own_path.hpp"
#include "guard/writers.hpp"

namespace mainstay::units {

namespace {

bool has_word(const word_list& list, const std::string& word) { return std::count(list.begin(), list.end(), word) > 0; }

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

// systemd makes these directories at each start, and gives them to the unit's user.
struct directory_kind {
    const char* key;
    const char* place;
    const char* variable;
};
constexpr std::array directory_kinds{directory_kind{"RuntimeDirectory", "/run/", "RUNTIME_DIRECTORY"},
                                     directory_kind{"StateDirectory", "/var/lib/", "STATE_DIRECTORY"},
                                     directory_kind{"CacheDirectory", "/var/cache/", "CACHE_DIRECTORY"},
                                     directory_kind{"LogsDirectory", "/var/log/", "LOGS_DIRECTORY"}};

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

class unit_judge {
public:
    explicit unit_judge(const settings& unit) : unit_(unit) {
        auto user = unit.one("User");
        is_of_root_ = user == "root" || user == "0" || (user.empty() && unit.one("DynamicUser").empty());
        for (const auto& kind : directory_kinds)
            for (const auto& name : unit.all(kind.key)) {
                variables_.emplace_back(kind.variable, kind.place + name);
                if (!is_of_root_) given_away_.push_back(kind.place + name + '/');
            }
    }

    objections judge() && {
        look_at_unit_files();
        read_environment();
        for (const auto& [key, commands] : unit_.commands)
            for (const auto& each : commands) {
                bool stays_root =
                    is_of_root_ || (key != "ExecStart" && !unit_.one("PermissionsStartOnly").empty()) ||
                    (each.flags && (has_word(*each.flags, "privileged") || has_word(*each.flags, "no-setuid")));
                if (key.ends_with("ount")) continue;  // ExecMount and the like are systemd's own
                if (stays_root) look_at_what_runs(each);
                if (stays_root || !each.flags) look_at_what_is_named(each);
            }
        // MariaDB's unit makes a directory for its user, for example. No administrator could act on a warning of that.
        if (is_as_shipped_) found_.doubt.clear();
        return std::move(found_);
    }

private:
    void look_at_unit_files() {
        auto files = unit_.all("DropInPaths");
        files.push_back(unit_.one("FragmentPath"));
        for (const auto& file : files) {
            if (!guard::open_regular(file)) continue;  // it is masked, or gone
            require_of_root(file);
            bool is_ours = file.find("-mainstay", file.rfind('/')) != std::string::npos;
            is_as_shipped_ = is_as_shipped_ && (is_ours || file.starts_with("/lib/") || file.starts_with("/usr/lib/"));
            // systemd opens these files as root, also with User=. It does not tell the paths of StandardOutput=.
            for (const auto& line : first_lines_of(file))
                if (line.starts_with("Standard") || line.starts_with("LoadCredential"))
                    doubt_paths_in(without_specifiers(line, unit_.one("Id")));
        }
    }

    void read_environment() {
        auto lines = unit_.all("Environment");
        for (const auto& pattern : unit_.all("EnvironmentFiles"))
            for (const auto& file : pattern.starts_with('/') ? files_that_match(pattern) : word_list()) {
                environment_files_.push_back(file);
                if (!writer_of(file).empty()) {
                    // With a link in its place, the server could read any such file of root's.
                    doubt_paths_in(as_shell_word(file));
                    continue;
                }
                for (auto& line : first_lines_of(file)) {
                    std::erase_if(line, [](char c) { return c == '"' || c == '\''; });
                    lines.push_back(std::move(line));
                }
            }
        for (const auto& line : lines)
            if (auto sign = line.find('='); sign < line.find_first_of("/-")) {
                std::erase_if(variables_, [&](const auto& item) { return item.first == line.substr(0, sign); });
                variables_.emplace_back(line.substr(0, sign), line.substr(sign + 1));
            }
    }

    void look_at_what_runs(const command& each) {
        for (const auto& file : environment_files_) require_of_root(file);  // it could set LD_PRELOAD
        require_of_root(unit_.one("RootImage"));
        if (auto root = unit_.one("RootDirectory"); !root.empty()) return require_of_root(root + '/' + each.program);
        if (!unit_.one("RootImage").empty()) return;
        if (!each.program.starts_with('/'))
            for (const auto& folder : unit_.all("ExecSearchPath")) require_of_root(folder + '/' + each.program);
        // In a unit with User=, the PATH is meant for the server. A `+/bin/mkdir` beside it does not use it.
        std::string loader;
        for (const auto& [name, value] : variables_)
            if (is_of_root_ || name.starts_with("LD_"))
                loader += as_shell_word(std::string(name).append("=").append(value)) + ' ';
        if (found_.refusal.empty()) found_.refusal = guard::against_running({"/bin/sh", "-c", line_of(each, loader)});
        auto files = files_run_by(line_of(each, loader));
        files.more.insert(files.more.end(), {files.program, files.script});
        for (const auto& file : files.more)
            if (is_given_away(file)) require_of_root(file);
    }

    void look_at_what_is_named(const command& each) {
        std::string more;
        for (const auto& [name, value] : variables_)
            if (!name.ends_with("_DIRECTORY")) more += as_shell_word(std::string(name).append("=").append(value)) + ' ';
        for (const char* key : {"ExecSearchPath", "BindPaths", "BindReadOnlyPaths", "MountImages", "ExtensionImages",
                                "ExtensionDirectories"})
            for (const auto& path : unit_.all(key)) doubt_paths_in(as_shell_word(path));
        auto line = line_of(each, more);
        if (unit_.one("WorkingDirectory").ends_with('~') && !is_of_root_)
            line = "cd ~" + unit_.one("User") + "; " + line;
        doubt_paths_in(line);
        if (auto root = unit_.one("RootDirectory"); !root.empty()) doubt_paths_in(line, root);
    }

    // The command as a shell would be given it.
    [[nodiscard]] std::string line_of(const command& each, const std::string& assignments) const {
        auto text = as_shell_word(each.program);
        // systemd cuts the value of a lone $NAME into words.
        for (const auto& word : each.arguments)
            text +=
                ' ' +
                (word.starts_with('$') && word.find_first_of("{/ ") == std::string::npos ? word : as_shell_word(word));
        auto directory = unit_.one("WorkingDirectory");
        auto begin = directory.find('/');  // a mark stands before a directory that may be missing
        return (begin == std::string::npos ? "" : "cd " + as_shell_word(directory.substr(begin)) + "; ") + assignments +
               with_variables(text, variables_);
    }

    [[nodiscard]] bool is_given_away(const std::string& path) const {
        std::error_code none;
        auto real = std::filesystem::weakly_canonical(path, none).string() + '/';  // /var/run is /run
        return std::any_of(given_away_.begin(), given_away_.end(),
                           [&real](auto& own) { return real.starts_with(own); });
    }

    [[nodiscard]] std::string writer_of(const std::string& file) const {
        auto who = guard::other_writer(file);
        return who.empty() && is_given_away(file) ? "the unit's user" : who;
    }

    void require_of_root(const std::string& file) {
        if (auto who = found_.refusal.empty() ? writer_of(file) : ""; !who.empty())
            found_.refusal = file + " decides what root runs, and " + who + " may change it";
    }

    void doubt_paths_in(const std::string& line, const std::string& root = {}) {
        for (const auto& path : paths_named_by(line)) {
            if (!found_.doubt.empty() || !seen_.insert(root + path).second) continue;
            found_.doubt = guard::against_trusting(root + path);
            if (found_.doubt.empty() && is_given_away(path)) found_.doubt = "the unit's user may change " + path;
        }
    }

    const settings& unit_;
    bool is_of_root_ = true;
    bool is_as_shipped_ = true;
    word_list given_away_;
    word_list environment_files_;
    shell_variables variables_;
    std::set<std::string> seen_;
    objections found_;
};

word_list started_because_of(const std::string& name, const settings& unit) {
    word_list out;
    for (const char* key : {"Requires", "Wants", "BindsTo", "Upholds", "Triggers", "OnFailure", "OnSuccess"})
        for (auto& other : unit.all(key)) out.push_back(std::move(other));
    if (!unit.one("Accept").empty())
        out.push_back(name.substr(0, std::min(name.find('@'), name.rfind('.'))) + "@0.service");
    // These run nothing, or belong to the boot of the machine.
    std::erase_if(out, [](const std::string& other) {
        return other.ends_with(".slice") || other.ends_with(".device") ||
               has_word({"-.mount", "sysinit.target", "basic.target", "multi-user.target", "mainstay.service"}, other);
    });
    return out;
}

}  // namespace

objections against_starting(const std::string& unit, const std::function<settings(const std::string&)>& settings_of) {
    constexpr std::size_t units_max = 256;
    objections out;
    word_list names{unit};
    for (std::size_t i = 0; i < std::min(names.size(), units_max) && out.refusal.empty(); ++i) {
        const auto name = names[i];
        const auto each = settings_of(name);
        auto found = unit_judge(each).judge();
        // A refusal would protect nothing from another unit that runs already. It would only prevent a failover.
        if (i > 0 && each.one("ActiveState") == "active") found.refusal.clear();
        if (!found.refusal.empty()) out.refusal = name + ": " + found.refusal;
        if (!found.doubt.empty() && out.doubt.empty()) out.doubt = name + ": " + found.doubt;
        for (auto& other : started_because_of(name, each))
            if (!has_word(names, other)) names.push_back(std::move(other));
    }
    return out;
}

}  // namespace mainstay::units
