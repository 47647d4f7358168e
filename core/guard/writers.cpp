#include "guard/writers.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <deque>
#include <filesystem>
#include <set>

#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

namespace fs = std::filesystem;

void add_writers(const fs::path& path, const struct stat& info, std::set<std::string>& out) {
    if (info.st_uid != 0 && info.st_uid != ::geteuid()) out.insert("uid " + std::to_string(info.st_uid));
    // In a sticky directory nobody can replace a file of somebody else.
    if (S_ISLNK(info.st_mode) || (S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0)) return;
    if ((info.st_mode & S_IWOTH) != 0) out.insert("anybody");
    if ((info.st_mode & S_IWGRP) == 0) return;  // with an access control list, this bit is its mask
    if (info.st_gid != 0) out.insert("gid " + std::to_string(info.st_gid));
    if (::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0) out.insert("somebody in an ACL");
}

std::set<std::string> writers_on_the_way(const fs::path& path) {
    std::set<std::string> out;
    std::deque<fs::path> rest(path.begin(), path.end());
    fs::path here;
    for (int links_left = 40; !rest.empty() && links_left > 0;) {
        auto next = here / rest.front();
        rest.pop_front();
        struct stat info {};
        if (::lstat(next.c_str(), &info) != 0) {
            // Anybody could make the missing file in a directory like /tmp.
            if (::stat(here.c_str(), &info) == 0 && (info.st_mode & S_IWOTH) != 0) out.insert("anybody");
            break;
        }
        add_writers(next, info, out);
        if (!S_ISLNK(info.st_mode)) {
            here = next;
            continue;
        }
        std::error_code none;
        auto target = fs::read_symlink(next, none);
        rest.insert(rest.begin(), target.begin(), target.end());
        --links_left;
    }
    return out;
}

// Empty if the file is no script.
std::string interpreter_of(const std::string& path) {
    std::error_code none;
    if (!fs::is_regular_file(path, none)) return {};
    unique_fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    std::array<char, 257> head{};
    if (!file || ::read(file.get(), head.data(), head.size() - 1) < 2 || head[0] != '#' || head[1] != '!') return {};
    std::string line(&head[2]);
    line.erase(0, line.find_first_not_of(" \t"));
    return line.substr(0, line.find_first_of(" \t\n"));
}

}  // namespace

std::string other_writer(const std::string& path) {
    constexpr int interpreters_max = 5;  // as the kernel follows
    auto file = path;
    for (int depth = 0; depth <= interpreters_max && file.starts_with('/'); ++depth, file = interpreter_of(file)) {
        std::error_code none;
        for (const auto& who : writers_on_the_way(file))
            if (!writers_on_the_way(fs::read_symlink("/proc/self/exe", none).parent_path()).contains(who)) return who;
    }
    return {};
}

}  // namespace mainstay::guard
