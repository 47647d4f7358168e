#include "guard/writers.hpp"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <deque>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "base/command_line.hpp"
#include "base/mount_programs.hpp"
#include "base/named_paths.hpp"
#include "base/system_folders.hpp"
#include "guard/elf_needs.hpp"
#include "guard/overlay.hpp"
#include "guard/own_path.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

namespace fs = std::filesystem;

void add_writers(const fs::path& path, const struct stat& info, std::set<std::string>& out) {
    if (info.st_uid != 0 && info.st_uid != ::geteuid()) out.insert("uid " + std::to_string(info.st_uid));
    // In a sticky directory nobody can replace a directory of somebody else. For files, see writers_as_shown().
    bool sticky = S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0;
    if (!S_ISLNK(info.st_mode) && !sticky) out.merge(writers_by_mode(path, info));
}

// Adds each directory on the way to `passed`, with the name that is looked up in it.
std::set<std::string> writers_as_shown(const fs::path& path, bool sticky_protects, std::vector<fs::path>& passed) {
    std::set<std::string> out;
    std::deque<fs::path> rest(path.begin(), path.end());
    fs::path here;
    int steps_left = 64;  // behind the first other writer, who could make the way very long
    for (int links_left = 40; !rest.empty() && links_left >= 0;) {  // as many as Linux follows
        if (!out.empty() && --steps_left < 0) return out;
        auto next = here / rest.front();
        rest.pop_front();
        passed.push_back(next);
        struct stat info{};
        // One descriptor for all questions, because a user can mount and unmount between two of them.
        const unique_fd file(::open(next.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
        if (!file || ::fstat(file.get(), &info) != 0) {
            if (errno == ENAMETOOLONG && next.filename().native().size() > NAME_MAX) break;  // no file has that name
            // Even root can't look into a FUSE mount of a user, and he can take it away before the program is run.
            bool hidden = errno != ENOENT && errno != ENOTDIR && ::geteuid() == 0;
            if (hidden) out.insert("whoever hides " + next.string() + " from root");
            // logind makes this directory at the next login.
            if (const std::string uid = next.filename(); (here / "").lexically_normal() == "/run/user/" && uid != "0")
                out.insert(uid.find_first_not_of("0123456789") == std::string::npos ? "uid " + uid : "whoever logs in");
            break;
        }
        add_writers(next, info, out);
        // A user can move one of root's files or links into a sticky directory, but not one of root's directories.
        const bool is_movable = !S_ISDIR(info.st_mode) || hides_its_owner(file.get(), next.filename());
        if (struct stat above{}; is_movable && ::stat(here.c_str(), &above) == 0)
            out.merge(writers_by_mode(here, above));
        if (!sticky_protects && S_ISDIR(info.st_mode)) out.merge(writers_by_mode(next, info));
        if (!S_ISLNK(info.st_mode)) {
            if (may_be_mounted_by_a_user(file.get())) {
                out.insert("whoever has mounted " + next.string() + " (FUSE with nosuid)");
                return out;
            }
            here = next;
            continue;
        }
        std::error_code none;
        auto target = fs::read_symlink(next, none);
        rest.insert(rest.begin(), target.begin(), target.end());
        --links_left;
    }
    // The way ends in a directory. Even if that is sticky, others can make the file that is missing there.
    if (struct stat last{}; ::stat(here.c_str(), &last) == 0 && S_ISDIR(last.st_mode))
        out.merge(writers_by_mode(here, last));
    passed.push_back(here / "");
    return out;
}

// Returns the paths in the layers of overlays that stand for these entries.
std::set<fs::path> in_layers(const std::vector<fs::path>& entries) {
    std::set<fs::path> all;
    for (const auto& entry : entries) {
        if (entry.filename() == "..") continue;
        const auto found = overlay_place_of(entry.parent_path());
        const auto inside = (found.inside / entry.filename()).lexically_normal();
        for (const auto& layer : found.layers) all.insert(layer / inside);
    }
    return all;
}

std::set<std::string> writers_on_the_way(const fs::path& path, bool sticky_protects = true) {
    constexpr int overlays_max = 2;  // Linux stacks no more
    std::vector<fs::path> passed;
    auto out = writers_as_shown(path, sticky_protects, passed);
    for (int depth = 0; depth < overlays_max && out.empty(); ++depth)
        for (const auto& place : in_layers(std::exchange(passed, {}))) {
            if (place.is_relative())
                return {"whoever owns the overlay's layer " + place.begin()->string() + " (mount it by its full path)"};
            for (const auto& who : writers_as_shown(place, sticky_protects, passed))
                out.insert(who + " (through " + place.string() + ", in a layer of an overlay)");
        }
    return out;
}

// The command behind #!. Empty if the file is no script.
std::string interpreter_of(const std::string& path) {
    auto file = open_regular(path);
    std::array<char, 257> head{};
    if (!file || ::read(file.get(), head.data(), head.size() - 1) < 2 || head[0] != '#' || head[1] != '!') return {};
    std::string line(&head[2]);
    // For env -S this is a blank.
    for (auto at = line.find("\\_"); at != std::string::npos; at = line.find("\\_")) line.replace(at, 2, " ");
    return line.substr(0, line.find('\n'));
}

// What a command inherits from the lines that have led to it.
struct surroundings {
    std::set<std::string> folders = system_folders();
    std::vector<std::string> directories;
};

std::vector<std::string> files_of_line(const std::string& line, surroundings& around) {
    auto files = files_run_by(line, around.directories);
    around.directories = std::move(files.directories);
    // The directories of a PATH= in the line are among `more`.
    around.folders.insert(files.more.begin(), files.more.end());
    for (const auto& name : files.names)
        for (const auto& folder : around.folders) {
            auto path = fs::path(folder) / name;
            if (struct stat info{}; ::lstat(path.c_str(), &info) == 0 && !S_ISDIR(info.st_mode))
                files.more.push_back(path);
        }
    files.more.insert(files.more.begin(), {files.program, files.script});
    return std::move(files.more);
}

std::string other_writer_in(surroundings around, const std::string& path) {
    constexpr std::size_t files_max = 64;
    std::vector<std::string> files{path};
    auto add = [&files](std::string file) {
        if (file.starts_with('/') && std::count(files.begin(), files.end(), file) == 0)
            files.push_back(std::move(file));
    };
    for (std::size_t i = 0; i < std::min(files.size(), files_max) && path.starts_with('/'); ++i) {
        if (auto who = other_writer_of_file(files[i]); !who.empty()) return who;
        auto line = interpreter_of(files[i]);
        // env -S puts the value in its place, and we would not know that file.
        if (line.contains("${PEV_")) return "a pev_ value in the #! line of " + files[i];
        // The kernel takes the first word as it stands. That program may then read the rest as a shell would.
        if (std::string first; std::istringstream(line) >> first) {
            add(fs::path("/") / first);
            for (const auto& directory : around.directories) add(fs::path(directory) / first);
        }
        for (auto& file : files_of_line(line, around)) add(std::move(file));
    }
    return {};
}

// Anybody may write to /dev/null and to many sockets, and changes nothing by that. Other links than those of /dev are
// not followed, because a user may own one on the way.
bool is_channel(const std::string& file) {
    std::error_code none;
    auto seen = fs::path(file).parent_path() == "/dev" ? fs::status(file, none) : fs::symlink_status(file, none);
    return fs::is_character_file(seen) || fs::is_socket(seen) || fs::read_symlink(file, none) == "/dev/null";
}

bool is_there(const fs::path& path) {
    struct stat info{};
    return ::lstat(path.c_str(), &info) == 0;
}

// A user's file is not read, because it may be a pipe.
std::vector<std::string> pieces_of_file(const std::string& file, char between) {
    std::vector<std::string> pieces;
    std::ifstream in(writers_on_the_way(file).empty() ? file : "");
    auto is_control = [](unsigned char c) { return c < ' ' && c != '\t'; };
    for (std::string piece; std::getline(in >> std::ws, piece, between);)
        if (std::none_of(piece.begin(), piece.end(), is_control)) pieces.push_back(piece);
    return pieces;
}

// All libraries that the loader finds by their name. The numbers in its cache may look like short paths.
std::vector<std::string> known_libraries() {
    auto all = pieces_of_file("/etc/ld.so.cache", '\0');
    std::erase_if(all, [](const auto& path) { return !path.starts_with('/') || !path.contains(".so"); });
    return all;
}

std::vector<std::string> files_matching(const fs::path& pattern) {
    std::vector<std::string> all;
    if (!writers_on_the_way(pattern.parent_path()).empty()) return all;
    std::error_code wrong;
    for (fs::directory_iterator at(pattern.parent_path(), wrong), end; !wrong && at != end; at.increment(wrong))
        if (::fnmatch(pattern.c_str(), at->path().c_str(), 0) == 0) all.push_back(at->path());
    return all;
}

// What the loader and the next ldconfig read: their files of settings, and the paths in them.
std::vector<std::string> settings_of_loader() {
    constexpr std::size_t files_max = 200;  // a file may include itself
    std::vector<std::string> files{"/etc/ld.so.conf", "/etc/ld.so.preload"};
    std::vector<std::string> all{"/etc/ld.so.cache"};
    for (std::size_t i = 0; i < std::min(files.size(), files_max); ++i) {
        const fs::path file = all.emplace_back(files[i]);
        for (auto line : pieces_of_file(file, '\n')) {
            std::replace(line.begin(), line.end(), ':', ' ');
            std::istringstream words(line.substr(0, line.find('#')));
            for (std::string word; words >> word;) {
                if (word == "include") continue;
                const fs::path named = all.emplace_back(file.parent_path() / word);
                if (!line.starts_with("include")) continue;
                for (auto& more : files_matching(named)) files.push_back(std::move(more));
            }
        }
    }
    return all;
}

std::set<std::string> places_of_libraries() {
    std::set<std::string> places{"/lib", "/usr/lib"};
    for (const auto& path : known_libraries()) places.insert(path.substr(0, path.rfind('/')));
    return places;
}

// The loader first looks in the subdirectories for newer processors.
std::vector<std::string> with_variants(const fs::path& directory) {
    std::vector<std::string> all{directory};
    for (const char* name : {"tls", "x86_64", "haswell", "aarch64", "glibc-hwcaps"}) all.push_back(directory / name);
    if (!other_writer_of_file(all.back()).empty()) return all;
    std::error_code wrong;
    for (fs::directory_iterator at(all.back(), wrong), end; !wrong && at != end; at.increment(wrong))
        all.push_back(at->path());
    return all;
}

// A program that a user has built often loads libraries from that user's directory, also after root has installed it.
std::string against_loading(const std::string& program) {
    constexpr std::size_t files_max = 1024;
    std::vector<std::string> files{program};
    std::set<std::string> places;
    auto add = [&files](const std::string& file) {
        if (file.starts_with('/') && std::count(files.begin(), files.end(), file) == 0) files.push_back(file);
    };
    surroundings around;
    for (std::size_t i = 0; i < std::min(files.size(), files_max); ++i) {
        auto who = other_writer_of_file(files[i]);
        if (who.empty() && files[i].contains('$')) who = "a variable hides who";
        if (!who.empty())
            return who.append(" may change ").append(files[i]).append(" (").append(program) + " loads code from there)";
        for (const auto& file : files_of_line(interpreter_of(files[i]), around)) add(file);
        const auto needs = elf_needs_of(files[i]);
        if (places.empty() && !needs.files.empty()) places = places_of_libraries();
        for (const auto& directory : needs.directories)
            for (auto& place : with_variants(fs::path("/") / directory)) {
                add(place);
                places.insert(std::move(place));
            }
        for (const auto& name : needs.files) {
            if (name.contains('/')) add(fs::path("/") / name);
            for (const auto& place : places)
                if (is_there(fs::path(place) / name)) add(fs::path(place) / name);
        }
    }
    return files.size() > files_max ? "their number hides who may change the libraries of " + program : "";
}

std::string against_what_it_runs(const std::string& program) {
    for (const auto& named : paths_named_by(interpreter_of(program)))
        if (auto who = other_writer(named); !who.empty()) return who.append(" may change ").append(named);
    return against_loading(program);
}

std::string against_trusting_name(const std::string& name) {
    const surroundings usual;
    for (const auto& folder : usual.folders) {
        const auto file = fs::path(folder) / name;
        if (auto doubt = is_there(file) ? against_trusting(file) : ""; !doubt.empty()) return doubt;
    }
    return {};
}

}  // namespace

std::string other_writer_of_file(const std::string& path) {
    std::error_code none;
    for (const auto& who : writers_on_the_way(path))
        if (!writers_on_the_way(fs::read_symlink("/proc/self/exe", none).parent_path()).contains(who)) return who;
    return {};
}

std::string other_writer(const std::string& path) { return other_writer_in({}, path); }

std::string against_trusting(const std::string& path) {
    constexpr std::size_t files_max = 500;
    int programs_left = 32;  // each may load dozens of libraries
    if (path.starts_with('~')) return "its user may change " + path;
    if (path.find_first_of("/$") == std::string::npos) return against_trusting_name(path);
    // Of a path with a variable or a pattern, only the directory before that is known.
    auto unknown = path.find_first_of("$*?[]{}");
    std::vector<std::string> files{unknown == std::string::npos ? path : path.substr(0, path.rfind('/', unknown) + 1)};
    if (files[0].empty() || (is_of_the_whole_system(files[0]) && unknown != std::string::npos))
        return "a variable or a pattern hides who may change " + path;
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto file = files[i];
        struct stat info{};
        bool is_roots = ::lstat(file.c_str(), &info) == 0 && info.st_uid == 0 && (info.st_mode & 022U) == 0;
        if (i == 0 || !is_roots)
            if (auto who = other_writer(is_channel(file) ? fs::path(file).parent_path().string() : file); !who.empty())
                return who.append(" may change ").append(file);
        // run-parts and the like start the programs in a directory.
        bool is_program =
            i > 0 && ::stat(file.c_str(), &info) == 0 && S_ISREG(info.st_mode) && (info.st_mode & 0111U) != 0;
        if (i == 0 ? !is_channel(file) : is_program && --programs_left >= 0)
            if (auto doubt = against_what_it_runs(file); !doubt.empty()) return doubt;
        if (is_of_the_whole_system(file)) continue;
        std::error_code wrong;
        for (fs::directory_iterator at(file, wrong), end; !wrong && at != end && files.size() < files_max;
             at.increment(wrong))
            files.push_back(at->path());
    }
    return {};
}

std::string against_trusting_machine(std::vector<std::string> own) {
    const surroundings usual;
    own.insert(own.end(), usual.folders.begin(), usual.folders.end());
    for (const auto& more : {settings_of_loader(), known_libraries()}) own.insert(own.end(), more.begin(), more.end());
    for (const auto& place : own)
        if (const auto writers = writers_on_the_way(place); !writers.empty())
            return *writers.begin() + " may change " + place;
    return {};
}

bool anybody_may_create(const std::string& path) { return writers_on_the_way(path, false).contains("anybody"); }

std::string against_later_owner(const std::string& path) {
    if (!path.starts_with('/')) return {};
    auto doubt = [&path](const std::string& why) { return "a user may later own " + path + " (" + why + ')'; };
    if (anybody_may_create(path) && !is_channel(path))
        return doubt("anybody can make a directory in /tmp or the like once it is gone");
    const fs::path real = real_path(path);
    constexpr std::array made_for_users{"/run/", "/var/lib/", "/var/cache/", "/var/log/", "/home/"};
    if (std::none_of(made_for_users.begin(), made_for_users.end(),
                     [&](auto* top) { return real.native().starts_with(top); }))
        return {};
    fs::path here;
    for (const auto& step : real.has_extension() ? real.parent_path() : real)
        if (!is_there(here /= step)) return doubt(here.string() + " is not there yet");
    return {};
}

std::string missing_interpreter(const std::string& script, bool has_usual_path) {
    auto line = interpreter_of(script);
    auto take_word = [&line] {
        line.erase(0, line.find_first_not_of(" \t"));
        auto word = line.substr(0, line.find_first_of(" \t"));
        line.erase(0, word.size());
        return word;
    };
    auto name = take_word();
    if (name.starts_with('/') && ::access(name.c_str(), X_OK) != 0) return name;
    if (!name.ends_with("bin/env") || !has_usual_path) return {};
    name = take_word();
    if (name.starts_with('-') || name.find_first_of("/=") != std::string::npos) return {};
    for (const std::filesystem::path folder : system_folders())
        if (::access((folder / name).c_str(), X_OK) == 0) return {};
    return name;
}

std::string against_mounting(const std::string& types, const std::string& source, const std::string& options) {
    for (const auto& name : programs_of_mount(types, source, options))
        if (auto why = against_running({"/usr/bin/env", name}); !why.empty()) return why;
    return {};
}

std::string against_running(const std::vector<std::string>& argv, const shell_variables& variables) {
    bool by_shell = argv.size() > 2 && argv[0] == "/bin/sh" && argv[1] == "-c";
    bool by_env = argv.size() > 1 && argv[0] == "/usr/bin/env";
    surroundings around;
    auto files = files_of_line(by_shell ? with_variables(argv[2], variables) : by_env ? argv[1] : "", around);
    if (!argv.empty()) files.push_back(argv[0]);
    for (auto& file : files)
        if (auto who = other_writer_in(around, file); !who.empty())
            return file.append(" is not run as root, because ").append(who).append(" may change it");
    return {};
}

}  // namespace mainstay::guard
