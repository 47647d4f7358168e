#include "mount_point.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "common/processes.hpp"
#include "common/text.hpp"
#include "guard/writers.hpp"

namespace mainstay::filesystem {

result<mount_point> find_mount_point(const std::string& directory) {
    auto found = guard::place_of(directory + "/.");
    if (!found) return fail(found.error().message);
    struct stat info {};
    if (::fstat(found->directory.get(), &info) != 0 || !S_ISDIR(info.st_mode))
        return fail(directory + " is no directory");
    auto path = kit::link_target(fixed_name(found->directory));
    return mount_point{std::move(found->directory), path, mover_of(path)};
}

std::string fixed_name(const guard::unique_fd& directory) {
    return "/proc/" + kit::link_target("/proc/self") + "/fd/" + std::to_string(directory.get());
}

bool has_mount_helper(const std::string& type) {
    return ::access(("/sbin/mount." + type.substr(0, type.find('.'))).c_str(), X_OK) == 0;
}

std::string mover_of(const std::string& path) { return guard::other_writer(path.substr(0, path.rfind('/') + 1)); }

std::string unmount_exactly(const std::string& path) {
    auto found = guard::place_of(path);
    if (!found) return found.error().message;
    auto name = fixed_name(found->directory) + '/' + found->name;
    return ::umount2(name.c_str(), UMOUNT_NOFOLLOW) == 0 ? std::string() : kit::error_text(errno);
}

}  // namespace mainstay::filesystem
