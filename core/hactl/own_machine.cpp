#include "hactl/own_machine.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>

#include "model/address.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

namespace {

// A bridge for containers or guests has none but their ends, or nobody on it.
bool is_bridge_inside(const std::string& name) {
    std::error_code none;
    auto folder = "/sys/class/net/" + name;
    if (!std::filesystem::exists(folder + "/bridge", none)) return false;
    for (const auto& port : std::filesystem::directory_iterator(folder + "/brif", none)) {
        auto outside = "/sys/class/net/" + port.path().filename().string();
        // A VLAN or a macvlan has an entry such as lower_eth0.
        for (const auto& entry : std::filesystem::directory_iterator(outside, none))
            if (auto mark = entry.path().filename().string();
                mark == "device" || mark == "bonding" || mark.starts_with("lower_"))
                return false;
    }
    return true;
}

bool leads_to_others(const ifaddrs& item) {
    constexpr std::array<std::string_view, 8> inside{"docker", "podman", "veth", "vnet", "cali", "cni", "tun", "wg"};
    std::string name(item.ifa_name);
    bool up = (item.ifa_flags & IFF_UP) != 0 && (item.ifa_flags & IFF_LOOPBACK) == 0;
    return up && !is_bridge_inside(name) &&
           std::none_of(inside.begin(), inside.end(), [&name](auto begin) { return name.starts_with(begin); });
}

int bits_in(const void* mask, std::size_t size) {
    int count = 0;
    for (std::size_t i = 0; i < size; ++i) count += std::popcount(static_cast<const unsigned char*>(mask)[i]);
    return count;
}

std::optional<own_network> network_of(const ifaddrs& item) {
    if (item.ifa_addr == nullptr || item.ifa_netmask == nullptr || !leads_to_others(item)) return std::nullopt;
    std::array<char, INET6_ADDRSTRLEN> text{};
    own_network out;
    out.interface = item.ifa_name;
    if (item.ifa_addr->sa_family == AF_INET) {
        ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(item.ifa_addr)->sin_addr, text.data(), text.size());
        out.prefix = bits_in(&reinterpret_cast<const sockaddr_in*>(item.ifa_netmask)->sin_addr, sizeof(in_addr));
        out.address = text.data();
        // Link-local ones are nobody's choice; one of a single host has no others in it.
        if (out.address.starts_with("169.254.") || out.prefix == 32) return std::nullopt;
        return out;
    }
    if (item.ifa_addr->sa_family != AF_INET6) return std::nullopt;
    const auto& address = reinterpret_cast<const sockaddr_in6*>(item.ifa_addr)->sin6_addr;
    ::inet_ntop(AF_INET6, &address, text.data(), text.size());
    out.prefix = bits_in(&reinterpret_cast<const sockaddr_in6*>(item.ifa_netmask)->sin6_addr, sizeof(in6_addr));
    out.address = text.data();
    out.v6 = true;
    if (IN6_IS_ADDR_LINKLOCAL(&address) || out.prefix == 128) return std::nullopt;
    return out;
}

bool runs_well(std::vector<const char*> argv) {
    argv.push_back(nullptr);
    pid_t pid = 0;
    int status = 0;
    bool ran = ::posix_spawnp(&pid, argv[0], nullptr, nullptr, const_cast<char* const*>(argv.data()), environ) == 0 &&
               ::waitpid(pid, &status, 0) == pid;
    return ran && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

std::string ask_own_bmc() {
    // NOLINTNEXTLINE(bugprone-command-processor): the line is constant
    const std::unique_ptr<FILE, int (*)(FILE*)> out(::popen("timeout 10 ipmitool lan print 2>/dev/null", "re"),
                                                    ::pclose);
    std::string text(8192, '\0');
    text.resize(out ? std::fread(text.data(), 1, text.size(), out.get()) : 0);
    return bmc_address_in(text);
}

// The kernel lists ports that have no chip (type 0). The console's port is taken.
std::string free_serial_port(const std::string& root) {
    auto consoles = runtime::read_text(root + "/proc/consoles").text;
    std::set<std::string> ports;
    std::error_code none;
    for (const auto& entry : std::filesystem::directory_iterator(root + "/sys/class/tty", none)) {
        auto name = entry.path().filename().string();
        bool real = name.starts_with("ttyUSB") ||
                    (name.starts_with("ttyS") && runtime::read_text(entry.path() / "type").text != "0\n");
        auto device = "/dev/" + name;
        if (real && !consoles.contains(name + ' ') && is_there(root + device)) ports.insert(device);
    }
    return ports.empty() ? "" : *ports.begin();
}

std::string first_ups(const std::string& root) {
    std::istringstream lines(runtime::read_text(root + "/etc/nut/ups.conf").text);
    for (std::string line; std::getline(lines >> std::ws, line);)
        if (line.starts_with('[')) return line.substr(1, line.find(']') - 1);
    return {};
}

}  // namespace

bool is_there(const std::string& path) {
    struct stat info{};
    return ::lstat(path.c_str(), &info) == 0;
}

std::string bmc_address_in(const std::string& lan_print) {
    std::istringstream lines(lan_print);
    for (std::string line; std::getline(lines, line);) {
        auto address = parse_address(line.substr(line.rfind(' ') + 1));
        if (line.starts_with("IP Address") && address && !is_special(*address)) return to_string(*address);
    }
    return {};
}

own_devices find_devices(const std::string& root) {
    return {is_there(root + "/dev/ipmi0") ? ask_own_bmc() : "", is_there(root + "/dev/watchdog") ? "/dev/watchdog" : "",
            free_serial_port(root), first_ups(root)};
}

result<void> run_editor(const std::string& path) {
    constexpr const char* script = R"(eval "${VISUAL:-${EDITOR:-$(command -v editor || echo vi)}}" '"$1"')";
    if (runs_well({"/bin/sh", "-c", script, "sh", path.c_str()})) return {};
    return fail("the editor failed, so nothing was changed. The variable EDITOR names the one to use");
}

std::vector<own_network> own_addresses() {
    ifaddrs* raw = nullptr;
    if (::getifaddrs(&raw) != 0) return {};
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(raw, ::freeifaddrs);
    std::vector<own_network> out;
    for (const auto* item = raw; item != nullptr; item = item->ifa_next)
        if (auto found = network_of(*item)) out.push_back(std::move(*found));
    std::stable_partition(out.begin(), out.end(), [](const auto& item) { return !item.v6; });
    return out;
}

std::vector<own_network> own_networks() {
    std::set<std::pair<std::string, bool>> seen;
    std::vector<own_network> out;
    // An alias such as eth0:1 is only a further address of eth0.
    for (auto& item : own_addresses())
        if (seen.emplace(item.interface.substr(0, item.interface.find(':')), item.v6).second)
            out.push_back(std::move(item));
    return out;
}

result<void> start_service() {
    if (!is_there("/run/systemd/system")) return fail("this machine has no systemd: start mainstay-guard");
    if (runs_well({"systemctl", "--quiet", "enable", "--now", "mainstay.service"})) return {};
    return fail("the service did not start: systemctl status mainstay");
}

}  // namespace mainstay::hactl
