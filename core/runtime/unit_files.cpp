#include "runtime/unit_files.hpp"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <map>
#include <numeric>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include "base/command_line.hpp"
#include "base/engines.hpp"
#include "base/unit_name.hpp"
#include "guard/writers.hpp"
#include "runtime/own_files.hpp"
#include "runtime/unit_locks.hpp"
#include "units/settings.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::size_t unit_names_max = 1024;  // bytes, in the answer about one unit

// The first one that has a unit wins. `systemctl enable` writes to the first.
constexpr std::array<std::string_view, 7> unit_folders{
    "/etc/systemd/system", "/run/systemd/system",     "/run/systemd/generator",     "/usr/local/lib/systemd/system",
    "/lib/systemd/system", "/usr/lib/systemd/system", "/run/systemd/generator.late"};

// "a@.service" for "a@1.service"; empty for a unit that is no instance.
std::string template_of(const std::string& unit) {
    auto at = unit.find('@');
    auto pattern = unit.substr(0, at + 1) + std::filesystem::path(unit).extension().string();
    return at == std::string::npos || pattern == unit ? std::string() : pattern;
}

// Links are followed: an alias leads to the real unit, a masked unit to /dev/null.
std::filesystem::path file_of_unit(const std::string& unit) {
    std::error_code none;
    for (auto folder : unit_folders)
        if (auto file = std::filesystem::canonical(std::filesystem::path(folder) / unit, none); !none) return file;
    auto pattern = template_of(unit);
    return pattern.empty() ? std::filesystem::path() : file_of_unit(pattern);
}

// A link that leads out of systemd's folders is no alias: the unit has the name of the link.
std::string real_name(const std::string& unit) {
    auto file = file_of_unit(unit);
    bool is_alias = file.has_extension() && !unit.contains('@') &&
                    std::count(unit_folders.begin(), unit_folders.end(), file.parent_path().string()) > 0;
    return is_alias ? file.filename().string() : unit;
}

std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder) {
    std::vector<std::filesystem::path> out;
    std::error_code wrong;
    for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong))
        out.push_back(at->path());
    return out;
}

// The names under which systemd looks for the settings of a unit: "service", "a-.service", "a-b@.service", its own.
std::vector<std::string> names_with_settings(const std::string& unit) {
    const auto type = std::filesystem::path(unit).extension().string();
    if (type.empty()) return {unit};
    std::vector<std::string> names{type.substr(1)};
    for (auto dash = unit.find('-', 1); dash < unit.find('@'); dash = unit.find('-', dash + 1))
        names.push_back(unit.substr(0, dash + 1) + type);
    if (auto pattern = template_of(unit); !pattern.empty()) names.push_back(std::move(pattern));
    names.push_back(unit);
    return names;
}

// The entries of "nginx.service.d" and the like, from all of systemd's folders. Of two with one name, only the one that
// systemd reads.
std::vector<std::filesystem::path> entries_in(const std::string& unit, const char* ending) {
    const auto names = names_with_settings(unit);
    std::map<std::string, std::filesystem::path> by_name;
    auto add = [&](const std::filesystem::path& folder, const std::string& name) {
        for (const auto& entry : entries_of(folder / (name + ending))) by_name.emplace(entry.filename(), entry);
    };
    for (auto folder : unit_folders)
        for (auto name = names.rbegin(); name + 1 != names.rend(); ++name) add(folder, *name);
    for (auto folder : unit_folders) add(folder, names.front());
    std::vector<std::filesystem::path> out;
    out.reserve(by_name.size());
    for (auto& [name, entry] : by_name) out.push_back(std::move(entry));
    return out;
}

// Adds the aliases that have drop-ins of an administrator. These apply to the unit too.
std::set<std::string> with_aliases(std::set<std::string> units) {
    std::set<std::string> links;
    std::error_code wrong;
    for (std::filesystem::path folder : unit_folders)
        for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong))
            if (at->is_symlink(wrong)) links.insert(at->path().filename());
    for (const auto& entry : entries_of(unit_folders.front()))
        if (entry.extension() == ".d" && links.contains(entry.stem()) && units.contains(real_name(entry.stem())))
            units.insert(entry.stem());
    return units;
}

// Replaces the specifiers that stand for the name of the unit, or for a piece of it.
std::string expanded(std::string word, const std::string& unit) {
    auto stem = std::filesystem::path(unit).stem().string();
    auto prefix = stem.substr(0, stem.find('@'));
    auto instance = stem.substr(std::min(prefix.size() + 1, stem.size()));
    for (auto at = word.find('%'); at < word.size() - 1 && !word.empty(); at = word.find('%', at)) {
        auto which = std::string_view("nNpPiIjJ").find(word[at + 1]);
        auto value = which == 0 ? unit : which == 1 ? stem : which < 4 ? prefix : instance;
        if (which >= 6) value = prefix.substr(prefix.rfind('-') + 1);
        if (which != std::string_view::npos) word.replace(at, 2, value);
        at += which == std::string_view::npos ? 2 : value.size();
    }
    return word;
}

// Without comments. A line that is continued counts as one.
std::vector<std::string> lines_of_unit_file(const std::filesystem::path& file) {
    std::vector<std::string> out;
    std::error_code none;
    if (!std::filesystem::is_regular_file(file, none)) return out;
    std::ifstream in(file);
    for (std::string line; std::getline(in, line);) {
        line.erase(0, line.find_first_not_of(" \t"));
        if (line.starts_with('#') || line.starts_with(';')) continue;
        if (out.empty() || !out.back().ends_with('\\')) {
            out.push_back(line);
        } else {
            out.back().back() = ' ';
            out.back() += line;
        }
    }
    return out;
}

// The words that a file of `unit` has behind one of these keys.
void read_units(const std::filesystem::path& file, const std::string& unit, const std::set<std::string>& keys,
                std::vector<std::string>& out) {
    for (auto& line : lines_of_unit_file(file)) {
        std::replace(line.begin(), line.end(), '=', ' ');
        std::istringstream words(line);
        if (std::string word; words >> word && keys.contains(word))
            while (words >> word) out.push_back(expanded(word, unit));
    }
}

bool is_yes(const std::string& word) { return word == "yes" || word == "true" || word == "on" || word == "1"; }

// From the unit's file and its drop-ins.
std::vector<std::string> named_by(const std::string& unit, const std::set<std::string>& keys) {
    std::vector<std::string> out;
    read_units(file_of_unit(unit), unit, keys, out);
    for (const auto& file : entries_in(unit, ".d"))
        if (file.extension() == ".conf") read_units(file, unit, keys, out);
    return out;
}

bool is_tied_to_mainstay(const std::string& unit) {
    auto named = named_by(
        unit, {"Requires", "Requisite", "BindsTo", "PartOf", "Conflicts", "StopPropagatedFrom", "PropagatesStopTo"});
    return std::count(named.begin(), named.end(), "mainstay.service") > 0;
}

// An empty condition takes all earlier ones away.
bool undoes_its_lock(const std::string& unit) {
    for (const auto& file : entries_in(unit, ".d"))
        if (file.extension() == ".conf" && file.filename() > lock_name && file.filename() != empty_start_drop_in)
            for (const auto& line : lines_of_unit_file(file))
                if (line.starts_with("Condition") && line.find('=') == line.find_last_not_of(" \t\r")) return true;
    return false;
}

// The mount units that systemd starts to reach these paths: srv.mount and srv-data.mount for /srv/data.
std::vector<std::string> mounts_for(const std::vector<std::string>& paths) {
    std::vector<std::string> out;
    for (const auto& path : paths) {
        std::string name;
        for (const auto& piece : std::filesystem::path(path).relative_path()) {
            if (piece.empty()) continue;
            if (!name.empty()) name += '-';
            for (char c : piece.string()) {
                bool plain = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '.' || c == ':';
                name += plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
            }
            if (!file_of_unit(name + ".mount").empty()) out.push_back(name + ".mount");
        }
    }
    return out;
}

// The mounts and slices that systemd lets a unit require, though no Requires= names them.
std::vector<std::string> implied_by(const std::string& unit) {
    auto paths =
        named_by(unit, {"RequiresMountsFor", "WorkingDirectory", "RootDirectory", "RootImage", "ListenStream",
                        "ListenDatagram", "ListenSequentialPacket", "ListenFIFO", "PathExists", "PathExistsGlob",
                        "PathChanged", "PathModified", "DirectoryNotEmpty", "What", "Where"});
    std::erase_if(paths, [](const std::string& word) { return !word.starts_with('/'); });
    for (const auto& kind : units::directory_kinds)
        for (const auto& name : named_by(unit, {kind.key})) paths.push_back(kind.place + name);
    auto out = mounts_for(paths);
    if (const auto slices = named_by(unit, {"Slice"}); !slices.empty()) out.push_back(slices.back());
    // a-b.slice lies in a.slice.
    if (const auto dash = unit.rfind('-'); unit.ends_with(".slice") && dash != 0 && dash != std::string::npos)
        out.push_back(unit.substr(0, dash) + ".slice");
    std::erase_if(out, units::is_of_the_machine);
    return out;
}

// The unit that a socket, a timer or a path starts; else empty.
std::string triggered_by(const std::string& unit) {
    if (!unit.ends_with(".socket") && !unit.ends_with(".timer") && !unit.ends_with(".path")) return {};
    if (auto words = named_by(unit, {"Accept"}); !words.empty() && is_yes(words.back()))
        return {};  // it starts instances
    auto named = named_by(unit, {"Unit", "Service"});
    return real_name(named.empty() ? std::filesystem::path(unit).replace_extension(".service").string() : named.back());
}

std::vector<std::string> units_pulled_in_by(const std::string& unit) {
    auto out = named_by(unit, {"Wants", "Requires", "BindsTo", "Upholds"});
    for (const char* list : {".wants", ".requires"})
        for (const auto& link : entries_in(unit, list)) out.push_back(link.filename());
    return out;
}

// The real name of the unit, then those of the units that systemd starts with it; with a blank after each.
std::string started_with(const std::string& unit) {
    constexpr std::size_t bytes_max = 64U << 10U;  // a template can want instances without end
    std::string text;
    std::set<std::string> seen;
    std::vector<std::string> units{unit};
    for (std::size_t i = 0; i < units.size() && text.size() < bytes_max; ++i) {
        auto name = real_name(units[i]);
        if (!seen.insert(name).second || (i > 0 && name == "sysinit.target")) continue;
        text += name + ' ';
        for (auto& other : units_pulled_in_by(name)) units.push_back(std::move(other));
        for (auto& other : implied_by(name)) units.push_back(std::move(other));
        if (auto other = triggered_by(name); !other.empty()) units.push_back(std::move(other));
    }
    return text;
}

// The unit to disable so that `unit` does not start at boot, or empty. It may be another one: Debian's
// postgresql.service starts postgresql@15-main.service. A link from a unit of `family` only says that the two start
// together.
std::string enabled_starter(const std::string& unit, const std::set<std::string>& family,
                            std::set<std::string>& visited) {
    if (!visited.insert(unit).second) return {};
    for (auto folder : unit_folders) {
        std::error_code wrong;
        for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong)) {
            const auto& list = at->path();
            std::error_code none;
            if (list.extension() != ".wants" && list.extension() != ".requires") continue;
            if (!std::filesystem::is_symlink(list / unit, none)) continue;
            if (family.contains(list.stem())) continue;
            if (folder == unit_folders.front() || list.stem() == "multi-user.target") return unit;
            if (auto other = enabled_starter(list.stem(), family, visited); !other.empty()) return other;
        }
    }
    return {};
}

// `apt remove` leaves some units behind. Only the system's own folders count: a package may mount any other.
bool lacks_its_program(const std::string& unit) {
    std::vector<std::string> command;
    read_units(file_of_unit(unit), unit, {"ExecStart"}, command);
    // A drop-in may replace the command, or the root that it is found in.
    if (command.empty() || command != named_by(unit, {"ExecStart", "RootDirectory", "RootImage"})) return false;
    const std::filesystem::path program(command.front());
    const std::set<std::filesystem::path> folders{"/usr/sbin", "/usr/bin", "/sbin", "/bin"};
    std::error_code unknown;
    return folders.contains(program.parent_path()) && command.front().find_first_of("%$") == std::string::npos &&
           !std::filesystem::exists(program, unknown) && !unknown;
}

// The parts of a unit count as the unit does: Debian's postgresql.service is nothing but its parts. So does the
// service behind a socket or a timer.
std::set<std::string> family_in_files(const std::string& own, const std::string& started) {
    std::set<std::string> family{own};
    std::istringstream names(started);
    for (std::string name; names >> name;) {
        auto wholes = named_by(name, {"PartOf", "BindsTo"});
        if (std::find_first_of(wholes.begin(), wholes.end(), family.begin(), family.end()) != wholes.end())
            family.insert(name);
    }
    for (const auto& name : std::set(family))
        if (auto other = triggered_by(name); !other.empty()) family.insert(std::move(other));
    return family;
}

bool may_user_change(const std::filesystem::path& file) {
    std::error_code none;
    if (std::filesystem::canonical(file, none) != "/dev/null") return !guard::other_writer(file).empty();
    // Anybody may write /dev/null. So for a masked unit only the directories of the links count.
    constexpr int links_max = 40;
    auto link = file;
    for (int count = 0; std::filesystem::is_symlink(link, none); ++count) {
        if (count == links_max || !guard::other_writer(link.parent_path()).empty()) return true;
        link = link.parent_path() / std::filesystem::read_symlink(link, none);
    }
    return false;
}

// Whoever may change a unit, or one that starts with it, can make it run anything as root.
bool has_other_writer(const std::string& unit, const std::string& started_units) {
    std::set<std::string> units{unit};
    std::istringstream started(started_units);
    for (std::string name; started >> name;) {
        units.insert(name);
        if (name.ends_with(".socket")) units.insert(name.substr(0, name.rfind('.')) + "@.service");  // Accept=yes
    }
    std::set<std::string> names;
    for (const auto& each : units)
        for (auto& name : names_with_settings(each)) names.insert(std::move(name));
    std::vector<std::filesystem::path> folders{"/etc/systemd/system.control", "/run/systemd/system.control"};
    folders.insert(folders.end(), unit_folders.begin(), unit_folders.end());
    std::set<std::string> links;  // only these names can be aliases
    std::error_code wrong;
    for (const auto& folder : folders)
        for (std::filesystem::directory_iterator at(folder, wrong), end; !wrong && at != end; at.increment(wrong))
            if (at->is_symlink(wrong)) links.insert(at->path().filename());
    auto files = folders;
    for (const auto& folder : folders)
        for (const auto& entry : entries_of(folder)) {
            bool is_list =
                entry.extension() == ".d" || entry.extension() == ".wants" || entry.extension() == ".requires";
            const std::string name = is_list ? entry.stem() : entry.filename();
            if (!names.contains(name) && !(is_list && links.contains(name) && names.contains(real_name(name))))
                continue;
            files.push_back(entry);
            if (entry.extension() == ".d")
                for (auto& drop_in : entries_of(entry)) files.push_back(std::move(drop_in));
        }
    return std::any_of(files.begin(), files.end(), may_user_change);
}

// systemd keeps this link for as long as the unit is active.
bool is_active(const std::string& unit) {
    std::error_code none;
    return std::filesystem::is_symlink("/run/systemd/units/invocation:" + unit, none);
}

// The lines by which a halt or a start reaches across the border of the family. A former build takes these words for
// the names of units that no package has.
std::string ties_of(const std::set<std::string>& family, const std::string& started) {
    constexpr std::size_t units_max = 1024;
    std::vector<std::string> required(family.begin(), family.end());  // with the units that these require
    for (std::size_t i = 0; i < std::min(required.size(), units_max); ++i)
        for (const auto& other : named_by(required[i], {"Requires", "BindsTo", "Requisite"}))
            if (!other.ends_with(".target") && std::count(required.begin(), required.end(), real_name(other)) == 0)
                required.push_back(real_name(other));
    std::set<std::string> ties;
    for (const auto& name : required)
        for (const char* key : {"PartOf", "Requisite", "StopPropagatedFrom", "PropagatesStopTo", "Conflicts"})
            for (const auto& other : named_by(name, {key}))
                if (!family.contains(real_name(other)) &&
                    (family.contains(name) || std::string_view(key) != "PropagatesStopTo"))
                    ties.insert(key + ('=' + real_name(other)) + ' ');
    // A unit that is only wanted does not take the family along when it stops. But its start ends its rivals.
    std::istringstream names(started);
    for (std::string name; names >> name;)
        for (const auto& other : named_by(name, {"Conflicts"}))
            if (!other.ends_with(".target") && !units::is_of_the_machine(name) && !family.contains(real_name(other)))
                ties.insert("Conflicts=" + real_name(other) + ' ');
    return std::accumulate(ties.begin(), ties.end(), std::string());
}

// True for a disk or an image that only one machine may mount.
bool mounts_a_disk(std::filesystem::path unit) {
    if (unit.extension() != ".mount" && unit.extension() != ".automount") return false;
    unit.replace_extension(".mount");
    for (const auto& type : named_by(unit, {"Type"}))
        if (type == "gfs2" || type == "ocfs2" || type == "squashfs" || type == "iso9660") return false;
    const auto sources = named_by(unit, {"What"});
    return std::any_of(sources.begin(), sources.end(), [](const std::string& word) {
        std::error_code none;
        return word.starts_with("/dev/") || word.ends_with("UUID") || word.ends_with("LABEL") ||
               (word.starts_with('/') && std::filesystem::is_regular_file(word, none));
    });
}

bool is_mounted_at_boot(const std::string& unit) {
    for (const char* target : {"local-fs.target", "remote-fs.target", "multi-user.target"})
        for (const char* list : {".wants", ".requires"})
            for (const auto& link : entries_in(target, list))
                if (link.filename() == unit) return true;
    return false;
}

// Returns a mount unit of a disk, or empty. A unit of the family is preferred, because the check refuses that one.
std::string disk_among(const std::set<std::string>& family, const std::string& started) {
    for (const auto& name : family)
        if (mounts_a_disk(name)) return "OwnDisk=" + name + ' ';
    std::istringstream names(started);
    for (std::string name; names >> name;)
        if (name != "-.mount" && mounts_a_disk(name) && !is_mounted_at_boot(name)) return "OtherDisk=" + name + ' ';
    return {};
}

bool stops_with(const std::string& unit, const std::set<std::string>& family) {
    const auto needed = unit.ends_with(".target") ? named_by(unit, {"PartOf", "BindsTo"})
                                                  : named_by(unit, {"Requires", "PartOf", "BindsTo", "Slice"});
    return std::find_first_of(needed.begin(), needed.end(), family.begin(), family.end()) != needed.end();
}

// The machine's own helpers are enabled, or have no [Install] section.
bool is_server_that_stays(const std::string& unit, const std::set<std::string>& family) {
    const auto file = file_of_unit(unit);
    if (file.empty() || file == "/dev/null") return false;
    if (unit.ends_with(".target")) {
        const auto started = units_pulled_in_by(unit);
        auto is_tied = [&family](const std::string& name) { return family.contains(name) || stops_with(name, family); };
        if (units::is_shipped(file) || std::all_of(started.begin(), started.end(), is_tied)) return false;
    } else if (!unit.ends_with(".service") && !unit.ends_with(".socket") && triggered_by(unit).empty()) {
        return false;
    }
    if (units::is_shipped(file) && named_by(unit, {"WantedBy"}).empty()) return false;
    if (auto words = named_by(unit, {"StopWhenUnneeded"}); !words.empty() && is_yes(words.back())) return false;
    if (units::has_word(named_by(unit, {"Type"}), "oneshot") && named_by(unit, {"ExecStop"}).empty()) return false;
    // A halt also stops the sockets and timers of its services.
    if (stops_with(unit, family) || family.contains(triggered_by(unit))) return false;
    std::set<std::string> visited;
    if (!enabled_starter(unit, family, visited).empty()) return false;
    // An enabled unit may need it. Then it runs on each node on purpose.
    return !started_with("multi-user.target").contains(' ' + unit + ' ');
}

// The first unit of each `systemctl start` in the commands of its start.
std::vector<std::string> units_started_by_command(const std::string& unit) {
    auto words = named_by(unit, {"ExecStartPre", "ExecStart", "ExecStartPost"});
    std::erase_if(words, [](const std::string& word) { return word.starts_with('-') && !word.ends_with("systemctl"); });
    std::vector<std::string> out;
    for (std::size_t i = 2; i < words.size(); ++i)
        if (words[i - 2].ends_with("systemctl") && (words[i - 1] == "start" || words[i - 1] == "restart"))
            out.push_back(full_unit_name(words[i].substr(0, words[i].find_first_of("'\";/"))));
    return out;
}

// The servers that an administrator's own units start, and that no halt stops.
std::string loose_units_of(const std::set<std::string>& family) {
    constexpr std::size_t named_max = 3;
    std::set<std::string> words;
    for (const auto& name : family) {
        if (units::is_shipped(file_of_unit(name)) && !name.ends_with(".target")) continue;
        auto started = units_pulled_in_by(name);
        for (auto& other : units_started_by_command(name)) started.push_back(std::move(other));
        for (const auto& other : started)
            if (auto real = real_name(other);
                words.size() < named_max && !family.contains(real) && is_server_that_stays(real, family))
                words.insert(std::string(loose_unit) + real + ' ');
    }
    return std::accumulate(words.begin(), words.end(), std::string());
}

// This goes by words, so that a line for a shell counts too. It may take an argument for an engine.
bool may_leave_a_container(const std::string& unit) {
    std::vector<std::string> words;
    for (const auto& word : named_by(unit, {"ExecStartPre", "ExecStart", "ExecStartPost"}))
        words.append_range(bare_words_of(word));
    return starts_in_an_engine(words) && named_by(unit, {"ExecStop", "ExecStopPost"}).empty();
}

std::string cut_to_fit(std::string words, std::size_t bytes_max) {
    if (words.size() > bytes_max) words.erase(words.rfind(' ', bytes_max) + 1) += "Cut=yes ";
    return words;
}

}  // namespace

std::set<std::string> family_of_unit(const std::string& unit) {
    return family_in_files(real_name(unit), started_with(unit));
}

// Each reload makes the folders of the generators anew. systemd removes those that stay empty, so their parent counts.
std::int64_t last_change_of_units() {
    auto newest = change_time_of("/run/systemd");
    for (auto folder : unit_folders) newest = std::max(newest, change_time_of(std::string(folder)));
    return newest;
}

bool is_active_and_disabled(const std::string& unit) {
    std::set<std::string> visited;
    return is_active(unit) && (file_of_unit(unit) == "/dev/null" || enabled_starter(unit, {}, visited).empty());
}

program_seen look_at_unit(const std::string& unit, std::set<std::string> family) {
    program_seen out;
    if (unit.contains('/')) return out;
    auto file = file_of_unit(unit);
    // systemd makes a unit of each init script, and that unit is gone for a moment during each reload.
    std::error_code none;
    bool generated = std::filesystem::exists("/etc/init.d" / std::filesystem::path(unit).stem(), none);
    if ((file.empty() && !(generated && unit.ends_with(".service"))) || file == "/dev/null" ||
        lacks_its_program(real_name(unit)))
        return out;
    out.what = program_seen::kind::good;
    const auto started = started_with(unit);
    out.digest = started;
    const auto own = real_name(unit);
    family.merge(family_in_files(own, started));
    std::string running;
    std::set<std::string> visited;
    out.writer = enabled_starter(own, family, visited);
    for (const auto& name : family) {
        if (out.writer.empty()) out.writer = enabled_starter(name, family, visited);
        if (is_active(name) && (running.empty() || name == own)) running = name;
        if (name != own) out.digest += "Part=" + name + ' ';
    }
    out.script = !running.empty();
    out.at_boot = !out.writer.empty();
    if (!out.at_boot && running != own) out.writer = running;
    const auto names = with_aliases(family);
    out.digest = cut_to_fit(out.digest, unit_names_max) + cut_to_fit(ties_of(names, started), unit_names_max / 4);
    out.digest += disk_among(family, started) + loose_units_of(family);
    for (const char* key : {"RefuseManualStart", "RefuseManualStop", "Persistent"})
        if (auto words = named_by(own, {key}); !words.empty() && is_yes(words.back()))
            out.digest.append(key).append("=yes ");
    if (std::any_of(names.begin(), names.end(), is_tied_to_mainstay)) out.digest += "TiedToMainstay=yes ";
    if (std::any_of(names.begin(), names.end(), undoes_its_lock)) out.digest += "UndoesLock=yes ";
    if (auto found = std::ranges::find_if(family, may_leave_a_container); found != family.end())
        out.digest += "LeavesContainer=" + *found + ' ';
    if (has_other_writer(unit, started))
        out.digest.append(unit_has_other_writer) += ' ';
    else if (auto other = any_unit_of_a_user(); !other.empty())
        out.digest += "Elsewhere=" + other + ' ';
    return out;
}

// systemd has many more ways from one unit to another than started_with() knows. So all files are looked at that an
// administrator has put there.
std::string any_unit_of_a_user() {
    // This runs for each unit of a package, so a plain file of root's costs only one call.
    auto is_open = [](const std::filesystem::path& file) {
        struct stat info{};
        bool is_roots = ::lstat(file.c_str(), &info) == 0 && info.st_uid == 0 && (info.st_mode & 022U) == 0;
        return !is_roots && may_user_change(file);
    };
    for (const char* folder : {"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system"})
        for (const auto& entry : entries_of(folder)) {
            if (is_open(entry)) return entry;
            if (entry.extension() != ".d") continue;
            for (const auto& drop_in : entries_of(entry))
                if (is_open(drop_in)) return drop_in;
        }
    return {};
}

}  // namespace mainstay::runtime
