#include "runtime/listeners.hpp"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <map>
#include <string_view>

#include "guard/package_groups.hpp"
#include "guard/strangers.hpp"
#include "guard/timely_reader.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::size_t listeners_max = 5000;  // any user can make more
constexpr int groups_of_one_max = 64;

using holders_by_group = std::map<std::uint64_t, listener>;

// The kernel's number of a group is the inode of its directory. A unit with Delegate= has groups below its own, and its
// user can make any number of them.
void add_group(const std::filesystem::path& directory, const listener& holder, holders_by_group& all, int& left) {
    struct stat info{};
    if (--left < 0 || ::stat(directory.c_str(), &info) != 0) return;
    all[info.st_ino] = holder;
    if (info.st_nlink <= 2) return;  // it has no directories
    std::error_code gone;
    for (std::filesystem::directory_iterator at(directory, gone), end; !gone && left > 0 && at != end;
         at.increment(gone))
        if (std::error_code unknown; at->is_directory(unknown)) add_group(at->path(), holder, all, left);
}

// Only root can name the groups that are read here.
void add_holders(const std::filesystem::path& directory, holders_by_group& all) {
    std::error_code gone;
    for (std::filesystem::directory_iterator at(directory, gone), end; !gone && at != end; at.increment(gone)) {
        const std::string name = at->path().filename();
        const auto package = guard::package_of_group(name);
        const listener holder{.package = package.substr(0, package.find('@')), .unit = package.empty() ? name : ""};
        int left = groups_of_one_max;
        if (package.empty() && name.ends_with(".slice"))
            add_holders(at->path(), all);
        else if (!package.empty() || name.ends_with(".service") || name == systemd_itself)
            add_group(at->path(), holder, all, left);
    }
}

// The table of mounts is not asked where the groups are, because a user can make it very large.
holders_by_group holders_here() {
    holders_by_group all;
    const auto groups = guard::timely_reader::read_whole("/proc/self/cgroup", 8U << 10U).text;
    const auto line = guard::unified_group(groups);
    if (line.empty()) return all;
    const bool is_hybrid = ::access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) == 0;
    std::filesystem::path own = is_hybrid ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
    own += line.substr(line.find("::") + 2);
    if (own.parent_path().filename() == "system.slice") add_holders(own.parent_path().parent_path(), all);
    add_holders(own, all);  // last, because the groups of the packages lie below that of our service
    return all;
}

template <class Value>
Value read_as(std::string_view data) {
    Value value{};
    std::memcpy(&value, data.data(), std::min(data.size(), sizeof value));
    return value;
}

// Returns the data of an attribute of a netlink message, or nothing.
std::string_view attribute_in(std::string_view attributes, unsigned type) {
    while (attributes.size() >= sizeof(rtattr)) {
        const auto head = read_as<rtattr>(attributes);
        if (head.rta_len < sizeof head) break;
        if (head.rta_type == type) return attributes.substr(sizeof head, head.rta_len - sizeof head);
        attributes.remove_prefix(std::min<std::size_t>(RTA_ALIGN(head.rta_len), attributes.size()));
    }
    return {};
}

void add_listener(std::string_view message, const holders_by_group& holders, std::vector<listener>& all) {
    if (message.size() < sizeof(inet_diag_msg)) return;
    const auto socket = read_as<inet_diag_msg>(message);
    const auto attributes = message.substr(sizeof socket);
    const auto group = attribute_in(attributes, INET_DIAG_CGROUP_ID);
    const auto holder = group.empty() ? holders.end() : holders.find(read_as<std::uint64_t>(group));
    auto found = holder == holders.end() ? listener() : holder->second;
    found.uid = socket.idiag_uid;
    found.has_interface = socket.id.idiag_if != 0;
    found.port.number = ntohs(socket.id.idiag_sport);
    const auto& words = socket.id.idiag_src;
    const bool is_mapped = socket.idiag_family == AF_INET6 && (words[0] | words[1]) == 0 && words[2] == htonl(0xffff);
    auto& address = found.port.address;
    address.v6 = socket.idiag_family == AF_INET6 && !is_mapped;
    std::memcpy(address.octets.data(), &words[is_mapped ? 3 : 0], address.v6 ? 16 : 4);
    all.push_back(found);
    if (address != ip_address{.v6 = true} || attribute_in(attributes, INET_DIAG_SKV6ONLY).starts_with('\1')) return;
    address.v6 = false;
    all.push_back(std::move(found));
}

void add_family(std::uint8_t family, const holders_by_group& holders, std::vector<listener>& all) {
    const guard::unique_fd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    struct {
        nlmsghdr head;
        inet_diag_req_v2 body;
    } question{{sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP},
               {.sdiag_family = family, .sdiag_protocol = IPPROTO_TCP, .idiag_states = 1U << TCP_LISTEN}};
    if (!kernel || ::send(kernel.get(), &question, sizeof question, 0) < 0) return;
    std::string buffer(32U << 10U, '\0');
    while (all.size() < listeners_max) {
        // The kernel prepares the next part during each read, so there is nothing to wait for.
        const auto size = ::recv(kernel.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        if (size <= 0) return;
        for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); !rest.empty();) {
            const auto head = read_as<nlmsghdr>(rest);
            if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || head.nlmsg_len < sizeof head) return;
            add_listener(rest.substr(sizeof head, head.nlmsg_len - sizeof head), holders, all);
            rest.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), rest.size()));
        }
    }
}

}  // namespace

std::vector<listener> listeners_here() {
    const auto holders = holders_here();
    std::vector<listener> all;
    add_family(AF_INET, holders, all);
    add_family(AF_INET6, holders, all);
    return all;
}

}  // namespace mainstay::runtime
