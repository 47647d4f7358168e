#include "runtime/host_addresses.hpp"
#include "model/relocatable_addresses.hpp"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <bit>

#include <algorithm>
#include <cstring>
#include <fstream>
#include <memory>

namespace mainstay::runtime {

namespace {

// As resources/relocatable-ip marks what it adds.
constexpr std::string_view own_mark = ":ms";

unsigned prefix_of(const sockaddr* mask) {
    if (mask == nullptr) return 0;
    if (mask->sa_family == AF_INET) return std::popcount(reinterpret_cast<const sockaddr_in*>(mask)->sin_addr.s_addr);
    unsigned bits = 0;
    for (auto octet : reinterpret_cast<const sockaddr_in6*>(mask)->sin6_addr.s6_addr) bits += std::popcount(octet);
    return bits;
}

bool has_begun(const std::map<std::string, node::runner>& runners, const ip_address& address) {
    auto is_it = [&address](const std::string& text) { return parse_address(text) == address; };
    return std::any_of(runners.begin(), runners.end(), [&](const auto& item) {
        const auto& parts = item.second.parts();
        return std::any_of(parts.begin(), parts.end(), [&](const auto& held) {
            const bool by_script = held.what.kind == part_kind::script_address;
            return is_it(by_script ? held.what.name : address_of(item.second.config(), held.what));
        });
    });
}

}  // namespace

std::vector<host_address> host_addresses() {
    ifaddrs* raw = nullptr;
    if (::getifaddrs(&raw) != 0) return {};
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(raw, ::freeifaddrs);
    std::vector<host_address> out;
    for (const auto* item = raw; item != nullptr; item = item->ifa_next) {
        if (item->ifa_addr == nullptr) continue;
        host_address found{item->ifa_name, {}};
        if (item->ifa_addr->sa_family == AF_INET) {
            std::memcpy(found.address.octets.data(), &reinterpret_cast<const sockaddr_in*>(item->ifa_addr)->sin_addr,
                        4);
        } else if (item->ifa_addr->sa_family == AF_INET6) {
            found.address.v6 = true;
            std::memcpy(found.address.octets.data(), &reinterpret_cast<const sockaddr_in6*>(item->ifa_addr)->sin6_addr,
                        16);
        } else {
            continue;
        }
        found.prefix = prefix_of(item->ifa_netmask);
        out.push_back(std::move(found));
    }
    int arp_ignore = 0;
    std::ifstream("/proc/sys/net/ipv4/conf/all/arp_ignore") >> arp_ignore;
    mark_hidden(out, arp_ignore);
    return out;
}

void mark_hidden(std::vector<host_address>& all, int arp_ignore) {
    if (arp_ignore != 1 && arp_ignore != 2) return;
    auto is_on_lo = [](const host_address& item) { return item.label == "lo" || item.label.starts_with("lo:"); };
    for (auto& item : all) {
        if (!is_on_lo(item) || item.address.v6 || is_of_package(item)) continue;
        // Any other address on lo may be reached by a route.
        item.is_hidden = std::any_of(all.begin(), all.end(), [&](const host_address& other) {
            return !is_on_lo(other) && contains(ip_subnet{other.address, other.prefix}, item.address);
        });
    }
}

std::vector<ip_subnet> host_networks() {
    std::vector<ip_subnet> list;
    for (const auto& item : host_addresses())
        if (!is_of_package(item)) list.push_back({item.address, item.prefix});
    return list;
}

bool is_of_package(const host_address& item) { return item.label.ends_with(own_mark); }

std::string against_host_address(const node::script_call& asked, const std::vector<host_address>& here,
                                 const std::map<std::string, node::runner>& runners) {
    bool about_address =
        asked.verb == node::script_verb::add_address || asked.verb == node::script_verb::remove_address;
    auto address = about_address ? parse_address(asked.name) : std::nullopt;
    if (!address) return {};
    auto found = std::find_if(here.begin(), here.end(),
                              [&](const auto& item) { return item.address == *address && !is_of_package(item); });
    if (found == here.end() || has_begun(runners, *address)) return {};
    return asked.name + " is an address of this node's own, on " + found->label +
           ": a package can neither add nor remove it";
}

}  // namespace mainstay::runtime
