#include "started.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "common/processes.hpp"

namespace mainstay::filesystem {

namespace {

constexpr const char* notes_folder = "/run/mainstay-mounts/";

struct start_note {
    std::string identity;
    std::string path;
    std::string anchor;
    std::string inode;
};

std::string note_name(const std::string& key) { return std::to_string(std::hash<std::string>()(key)); }

// A mount point can't be renamed. So its name and the directory that holds it stay the same.
std::string anchor_of(const std::filesystem::path& path) {
    struct stat above{};
    (void)::stat(path.parent_path().c_str(), &above);
    return std::to_string(above.st_dev) + ' ' + std::to_string(above.st_ino) + ' ' + path.filename().string();
}

start_note read_note(const std::string& name) {
    start_note note;
    std::ifstream in(notes_folder + name);
    for (auto* field : {&note.identity, &note.path, &note.anchor, &note.inode}) std::getline(in, *field, '\0');
    return note;
}

}  // namespace

void note_start(const std::string& key, const mount_entry& made) {
    (void)::mkdir(notes_folder, 0700);
    std::ofstream(notes_folder + note_name(key)) << identity_of(made) << '\0' << made.directory << '\0'
                                                 << anchor_of(made.directory) << '\0' << inode_of_root(made);
}

void forget_start(const std::string& key) { (void)::unlink((notes_folder + note_name(key)).c_str()); }

std::optional<mount_entry> started_for(const std::string& key) {
    const auto note = read_note(note_name(key));
    if (note.identity.empty()) return std::nullopt;
    for (auto& item : mounts_in("/proc/self/mountinfo"))
        if (is_same_mount(item, note.identity, note.inode) &&
            (item.directory == note.path || anchor_of(item.directory) == note.anchor))
            return std::move(item);
    return std::nullopt;
}

bool is_started_for_another(const std::string& key, const mount_entry& item) {
    auto names_it = [&item](const std::string& name) {
        const auto note = read_note(name);
        return note.path == item.directory && is_same_mount(item, note.identity, note.inode);
    };
    if (names_it(note_name(key))) return false;
    const auto all = kit::entries_of(notes_folder);
    return std::any_of(all.begin(), all.end(), names_it);
}

}  // namespace mainstay::filesystem
