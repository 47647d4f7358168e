#include "runtime/rights.hpp"

#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <string_view>

namespace mainstay::runtime {

namespace {

constexpr std::uint64_t bit(unsigned right) { return std::uint64_t{1} << right; }

constexpr std::uint64_t kept_rights = bit(CAP_SYS_NICE) |          // comes before what the packages do
                                      bit(CAP_NET_BIND_SERVICE) |  // has a heartbeat port that no user can take
                                      bit(CAP_IPC_LOCK) |          // is never swapped out
                                      bit(CAP_SYS_BOOT) |          // resets the machine when the guard is gone
                                      bit(CAP_SYS_RESOURCE) |    // writes its log when the disk is full for all others
                                      bit(CAP_DAC_READ_SEARCH);  // looks at the scripts of packages, wherever they lie

// With hidepid, /proc shows all processes only to those that may trace them, and to the group that it names.
void join_group_of_proc() {
    constexpr std::string_view option = ",gid=";
    gid_t group = 0;
    std::ifstream mounts("/proc/self/mounts");
    for (std::string line; std::getline(mounts, line);)
        if (const auto at = line.find(option); at != std::string::npos && line.contains(" /proc proc "))
            std::from_chars(line.data() + at + option.size(), line.data() + line.size(), group);
    if (group != 0) (void)::setgroups(1, &group);  // if it fails, the status says what is hidden
}

}  // namespace

bool sees_all_processes() { return std::ifstream("/proc/1/comm").peek() != std::ifstream::traits_type::eof(); }

result<void> keep_needed_rights() {
    join_group_of_proc();
    for (unsigned right = 0; right <= CAP_LAST_CAP; ++right)
        if ((kept_rights & bit(right)) == 0) (void)::prctl(PR_CAPBSET_DROP, right, 0, 0, 0);
    __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, 2> sets{};
    if (::syscall(SYS_capget, &head, sets.data()) != 0) return fail(std::string("capget: ") + std::strerror(errno));
    for (std::size_t half = 0; half < sets.size(); ++half) {
        auto kept = static_cast<std::uint32_t>(kept_rights >> (32 * half));
        sets[half].effective &= kept;
        sets[half].permitted &= kept;
        sets[half].inheritable = 0;
    }
    if (::syscall(SYS_capset, &head, sets.data()) != 0) return fail(std::string("capset: ") + std::strerror(errno));
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return fail(std::string("prctl: ") + std::strerror(errno));
    return {};
}

}  // namespace mainstay::runtime
