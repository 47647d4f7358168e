#include "guard/own_path.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>

namespace mainstay::guard {

namespace {

constexpr int links_max = 40;  // as the kernel follows
constexpr int directory_flags = O_PATH | O_DIRECTORY | O_CLOEXEC;

bool is_ours(const struct stat& file) { return file.st_uid == 0 || file.st_uid == ::geteuid(); }

std::string take_first(std::string& rest) {
    rest.erase(0, rest.find_first_not_of('/'));
    auto name = rest.substr(0, rest.find('/'));
    rest.erase(0, name.size());
    return name;
}

}  // namespace

std::string real_path(const std::string& path) {
    for (auto end = path.size(); end != 0 && end != std::string::npos; end = path.rfind('/', end - 1)) {
        const unique_fd file(::open(path.substr(0, end).c_str(), O_PATH | O_CLOEXEC));
        if (!file) continue;
        std::error_code wrong;
        auto real = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file.get()), wrong);
        if (!wrong) return (real += path.substr(end)).lexically_normal();
    }
    return std::filesystem::path(path).lexically_normal();
}

bool hides_its_owner(int file, const std::string& name) {
    if (name.empty() || name == "." || name == "..") return false;
    struct statx own{};
    if (::statx(file, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &own) != 0) return true;
    if ((own.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0)
        return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    // A kernel before 5.8 tells only the device.
    struct statx above{};
    return ::statx(file, "..", AT_STATX_DONT_SYNC, 0, &above) != 0 || own.stx_dev_major != above.stx_dev_major ||
           own.stx_dev_minor != above.stx_dev_minor;
}

bool may_be_mounted_by_a_user(int file) {
    constexpr long fuse_magic = 0x65735546;
    struct statfs kind{};
    return ::fstatfs(file, &kind) != 0 || (kind.f_type == fuse_magic && (kind.f_flags & ST_NOSUID) != 0);
}

std::set<std::string> writers_by_mode(const std::string& path, const struct stat& info) {
    std::set<std::string> out;
    if ((info.st_mode & S_IWOTH) != 0) out.insert("anybody");
    if ((info.st_mode & S_IWGRP) == 0) return out;  // with an access control list, this bit is its mask
    if (info.st_gid != 0) out.insert("gid " + std::to_string(info.st_gid));
    if (::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0) out.insert("somebody in an ACL");
    return out;
}

result<place> place_of(const std::string& path) {
    auto wrong = [&path](const std::string& why) { return fail(path + ": " + why); };
    auto slash = path.rfind('/');
    if (path.empty() || path.front() != '/' || slash + 1 == path.size()) return wrong("an absolute path was expected");
    place found{unique_fd(::open("/", directory_flags)), path.substr(slash + 1)};
    auto rest = path.substr(0, slash);
    int links = 0;
    bool movable = false;  // somebody else could have moved one of root's links to this place
    bool shared = false;   // others may write this directory. Even if it is sticky, they can move a link into it
    for (auto name = take_first(rest); !name.empty(); name = take_first(rest)) {
        if (name == ".." && movable) return wrong("'..' stands behind a directory that others may replace");
        unique_fd next(::openat(found.directory.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
        struct stat held{};
        if (!next || ::fstat(next.get(), &held) != 0) return wrong(std::strerror(errno));
        if (!S_ISLNK(held.st_mode)) {
            movable = movable || (shared && hides_its_owner(next.get(), name));
            shared = !writers_by_mode("/proc/self/fd/" + std::to_string(next.get()), held).empty();
            movable = movable || !is_ours(held) || (shared && (held.st_mode & S_ISVTX) == 0) ||
                      may_be_mounted_by_a_user(next.get());
            found.directory = std::move(next);
            if (name == ".." && !found.way.empty()) found.way.erase(found.way.rfind('/'));
            if (name != ".." && name != ".") found.way.append("/") += name;
            continue;
        }
        if (!is_ours(held)) return wrong(name + " is a symbolic link of another user");
        if (movable || shared) return wrong(name + " is a symbolic link below a directory that others may write");
        if (++links > links_max) return wrong(std::strerror(ELOOP));
        char target[PATH_MAX];
        auto size = ::readlinkat(next.get(), "", target, sizeof target);
        if (size <= 0) return wrong(std::strerror(errno));
        rest.insert(0, target, static_cast<std::size_t>(size));
        if (target[0] != '/') continue;
        found.directory.reset(::open("/", directory_flags));
        found.way.clear();
    }
    found.is_users = movable || shared;
    return found;
}

result<unique_fd> open_to_append(const place& where) {
    constexpr int flags = O_WRONLY | O_APPEND | O_CLOEXEC | O_NONBLOCK;
    // In a user's directory, that user decides about the group of a new file, and about its ACL.
    const mode_t mode = where.is_users ? 0600 : 0640;
    // That user can also move the log away before it is rotated. They must not get the room that is reserved for root.
    if (struct statfs disk{};
        where.is_users && ::fstatfs(where.directory.get(), &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0)
        return fail(std::strerror(ENOSPC));
    // The file is checked before it is really opened. The opening of a fifo waits for a lock that its owner can hold.
    auto find = [&where] {
        return ::openat(where.directory.get(), where.name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
    };
    int found = find();
    if (found < 0 && errno == ENOENT)
        found = ::openat(where.directory.get(), where.name.c_str(), flags | O_CREAT | O_EXCL, mode);
    if (found < 0 && errno == EEXIST) found = find();
    const unique_fd named(found);
    struct stat held{};
    if (!named || ::fstat(named.get(), &held) != 0) return fail(std::strerror(errno));
    if (!S_ISREG(held.st_mode)) return fail(S_ISLNK(held.st_mode) ? "a symbolic link" : "not a regular file");
    if (!is_ours(held)) return fail("it belongs to another user");
    if (held.st_nlink > 1) return fail("the file has another name as well");
    // These bits stay when root writes. The output of a user's service would become a program that runs as root.
    if ((held.st_mode & (S_ISUID | S_ISGID)) != 0) return fail("the file is set-user-id or set-group-id");
    unique_fd file(::open(("/proc/self/fd/" + std::to_string(named.get())).c_str(), flags));
    if (!file) return fail(std::strerror(errno));
    return file;
}

unique_fd open_regular(const std::string& path) {
    const unique_fd named(::open(path.c_str(), O_PATH | O_CLOEXEC));
    struct stat info{};
    if (!named || ::fstat(named.get(), &info) != 0) return {};
    if (!S_ISREG(info.st_mode)) return errno = EINVAL, unique_fd();
    // The files of /proc have the size 0, and reading some of them takes their contents away.
    auto same = info.st_size == 0 ? "/dev/null" : "/proc/self/fd/" + std::to_string(named.get());
    return unique_fd(::open(same.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
}

}  // namespace mainstay::guard
