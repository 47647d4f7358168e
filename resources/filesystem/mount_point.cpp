#include "mount_point.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "common/processes.hpp"
#include "common/text.hpp"
#include "guard/writers.hpp"

namespace mainstay::filesystem {

namespace {

// Returns a path for the open directory that nobody can redirect.
std::string fixed_name(const guard::unique_fd& directory) { return "/proc/self/fd/" + std::to_string(directory.get()); }

// This is not below /run/mainstay, because emptying that directory must not delete a package's data.
std::string own_folder(const std::string& directory) {
    return "/run/mainstay-mount-" + std::to_string(std::hash<std::string>()(directory));
}

// This file exists while a package has a file system at `path`.
std::string mark_of(const std::string& path) {
    return "/run/mainstay/mounted-" + std::to_string(std::hash<std::string>()(path));
}

}  // namespace

result<mount_point> find_mount_point(const std::string& directory) {
    auto found = guard::place_of(directory + "/.");
    if (!found) return fail(found.error().message);
    struct stat info{};
    if (::fstat(found->directory.get(), &info) != 0 || !S_ISDIR(info.st_mode))
        return fail(directory + " is no directory");
    auto path = kit::link_target(fixed_name(found->directory));
    // A user can move the directory so deep that the kernel does not tell its path. Then nobody knows who owns the way.
    if (path.empty()) return fail(directory + " has a path that is too long");
    // A user can move the directory meanwhile. If it has left a bind mount, the kernel even calls it "/".
    if (path != (found->way.empty() ? "/" : found->way)) return fail(directory + " is being moved");
    return mount_point{std::move(found->directory), path, mover_of(path)};
}

std::string mount_exactly(const std::string& directory, const mount_point& point,
                          const std::function<std::string(const std::string&)>& mount) {
    forget_mount(directory);
    auto own = own_folder(directory);
    auto first = own + "/mount";
    // The kernel moves a mount only if its parent mount is private.
    if (::mkdir(own.c_str(), 0700) != 0 || ::mkdir(first.c_str(), 0700) != 0 ||
        ::mount(own.c_str(), own.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
        ::mount(nullptr, own.c_str(), nullptr, MS_PRIVATE, nullptr) != 0)
        return own + ": " + kit::error_text(errno);
    auto wrong = mount(first);
    if (auto made = wrong.empty() ? mounted_at(first) : std::nullopt) {
        // Without this note the halt would not find a mount that the user has moved.
        if (!(std::ofstream(own + "/identity") << identity_of(*made) << '\0' << inode_of_root(*made) << std::flush))
            wrong = own + "/identity can't be written: is /run full?";
        else if (::mount(first.c_str(), fixed_name(point.held).c_str(), nullptr, MS_MOVE, nullptr) != 0)
            wrong = kit::error_text(errno);
    }
    (void)::umount2(own.c_str(), MNT_DETACH);
    return wrong;
}

std::optional<mount_entry> moved_from(const std::string& directory) {
    std::string wanted;
    std::string inode;
    std::ifstream in(own_folder(directory) + "/identity");
    if (!std::getline(in, wanted, '\0')) return std::nullopt;
    std::getline(in, inode, '\0');
    for (auto& item : mounts_in("/proc/self/mountinfo"))
        if (is_same_mount(item, wanted, inode) && !mover_of(item.directory).empty()) return std::move(item);
    return std::nullopt;
}

void forget_mount(const std::string& directory) {
    auto own = own_folder(directory);
    (void)::umount2(own.c_str(), MNT_DETACH);  // left by an aborted start
    (void)::unlink((own + "/identity").c_str());
    (void)::rmdir((own + "/mount").c_str());
    (void)::rmdir(own.c_str());
}

void mark_as_of_a_package(const std::string& path, bool is_so) {
    if (is_so)
        std::ofstream(mark_of(path)) << path;
    else
        (void)::unlink(mark_of(path).c_str());
}

std::vector<std::string> unmount_inside(const std::string& path, bool is_bind) {
    // A user who may rename the directory could put somebody else's mounts in its place.
    auto places = mover_of(path).empty() ? plain_mounts_below(path) : std::vector<std::string>();
    auto is_of_a_package = [](const auto& place) { return ::access(mark_of(place).c_str(), F_OK) == 0; };
    if (places.empty() || std::any_of(places.begin(), places.end(), is_of_a_package)) return {};
    // The kernel would also unmount them in the source of the bind mount.
    if (is_bind && ::mount(nullptr, path.c_str(), nullptr, MS_SLAVE, nullptr) != 0) return {};
    std::erase_if(places, [](const auto& place) { return !unmount_exactly(place).empty(); });
    return places;
}

bool has_mount_helper(const std::string& type) {
    return ::access(("/sbin/mount." + type.substr(0, type.find('.'))).c_str(), X_OK) == 0;
}

std::vector<std::string> layers_in(std::string options) {
    std::erase_if(options, [](char c) { return c == '"' || c == '\\'; });
    std::replace(options.begin(), options.end(), ',', ' ');
    std::vector<std::string> layers;
    std::istringstream words(options);
    for (std::string word; words >> word;) {
        if (word.starts_with("--")) word.erase(0, word.find('=') + 1);  // --options=lowerdir=/a
        auto name = word.substr(0, word.find('='));
        if (name == word || !(name.ends_with("dir") || name.ends_with("dir+")) || name == "redirect_dir") continue;
        std::istringstream list(word.substr(name.size() + 1));
        for (std::string path; std::getline(list, path, ':');)
            if (!path.empty()) layers.push_back(std::filesystem::absolute(path));
    }
    return layers;
}

std::string mover_of(const std::string& path) { return guard::other_writer(path.substr(0, path.rfind('/') + 1)); }

std::string mover_on_the_way(const std::string& path) {
    std::filesystem::path at(path);
    for (int links_left = 40;; --links_left) {  // as many as Linux follows
        auto who = mover_of(at);
        const auto target = kit::link_target(at);
        if (!who.empty() || target.empty() || links_left == 0) return who;
        at = at.parent_path() / target;
    }
}

std::string unmount_exactly(const std::string& path) {
    auto found = guard::place_of(path);
    if (!found) return found.error().message;
    auto name = fixed_name(found->directory) + '/' + found->name;
    return ::umount2(name.c_str(), UMOUNT_NOFOLLOW) == 0 ? std::string() : kit::error_text(errno);
}

}  // namespace mainstay::filesystem
