// relocatable-ip: start adds the address (and a default route) and announces it, stop takes both
// away, status looks, prepare asks the network whether somebody else has the address.
#include <mainstay/plugin.hpp>

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>

#include "address.hpp"
#include "announcer.hpp"
#include "base/address_words.hpp"
#include "base/routed_interface.hpp"
#include "former_addresses.hpp"
#include "kernel.hpp"
#include "probe.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace ip = mainstay::relocatable_ip;
using namespace std::chrono_literals;

constexpr auto live_patience = 3000ms;

class relocatable_address {
public:
    static constexpr sdk::about about{"relocatable-ip", "1.0", "an IPv4 or IPv6 address that moves with its package"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "address", .type = sdk::type::address, .required = true, .help = "the IPv4 or IPv6 address"},
        sdk::param{.name = "subnet",
                   .type = sdk::type::subnet,
                   .required = true,
                   .help = "subnet of the address; it gives the prefix length, and selects the interface that has "
                           "another address in this subnet"},
        sdk::param{.name = "interface",
                   .scope = sdk::scope::either,
                   .help = "interface to use, instead of looking for one by the subnet"},
        sdk::param{.name = "gateway",
                   .type = sdk::type::address,
                   .help = "router for a default route that exists while this node has the address"},
        sdk::param{.name = "route_metric",
                   .type = sdk::type::integer,
                   .minimum = 1,
                   .maximum = 4294967295,
                   .help = "metric of the default route; the smaller one wins. If several packages run on one node, "
                           "each takes the next free metric"},
        sdk::param{.name = "route_source",
                   .type = sdk::type::boolean,
                   .fallback = "yes",
                   .help = "use this address as the source address of the default route"},
        sdk::param{
            .name = "probe_time",
            .type = sdk::type::duration,
            .fallback = "30ms",
            .minimum = 10,
            .maximum = 10'000,
            .help = "how long to check whether another machine uses the address; a start waits for a running check"}};

    explicit relocatable_address(const sdk::setup& setup) : params_(setup.params), host_(setup.host) {
        auto own = setup.find(setup.own_node);
        interface_ = own != nullptr ? own->params.text("interface") : params_.text("interface");
        auto parsed = ip::parse_address(params_.text("address"));
        if (!parsed) throw sdk::refused("address '" + params_.text("address") + "' is neither IPv4 nor IPv6");
        address_ = *parsed;
        auto subnet = ip::parse_subnet(params_.text("subnet"));
        if (!subnet)
            throw sdk::refused("subnet '" + params_.text("subnet") +
                               "' is no address/prefix length or address/netmask");
        subnet_ = *subnet;
        if (!subnet_.contains(address_))
            throw sdk::refused("address " + params_.text("address") + " is not in subnet " + params_.text("subnet"));
        if (const char* folder = std::getenv("MAINSTAY_RUN_DIR")) {  // NOLINT(concurrency-mt-unsafe): nobody sets one
            note_ = std::string(folder) + "/address-" + ip::to_string(address_);
            const auto package = setup.instance.substr(0, setup.instance.find('/'));
            former_ = ip::former_addresses(std::string(folder) + "/former-addresses-" + package);
        }
        serves_ = started_ = ::access(note_.c_str(), F_OK) == 0;
        if (!params_.has("gateway")) return;
        gateway_ = ip::parse_address(params_.text("gateway"));
        if (!gateway_ || gateway_->family != address_.family)
            throw sdk::refused("gateway '" + params_.text("gateway") + "' is no address of the address's IP version");
        if (!note_.empty() && !params_.boolean("route_source"))
            route_users_ = note_.substr(0, note_.rfind('/')) + "/route-via-" + ip::to_string(*gateway_) + "-on-";
    }

    sdk::answer start() {
        auto there = find_address();
        if (there && there->foreign && !started_)
            return {sdk::outcome::not_running,
                    describe("is on " + name_of(there->link_index) +
                             " already, and no package has put it there: take it away from this machine's own network "
                             "settings, or give the package another one")};
        std::string problem;
        auto link = find_link(problem);
        if (!link) return failed(problem);
        if (!link->up) return failed("interface " + link->name + " is down");
        if (there && there->link_index != link->index)
            return failed("is already on another interface (" + name_of(there->link_index) + ")");
        const ip::assigned_address wanted{link->index, address_, subnet_.prefix};
        if (auto text = kernel_.add(wanted, link->name, live_patience); !text.empty()) return failed(text);
        if (gateway_) {
            if (auto text = add_route(link->index); !text.empty()) return failed(text);
        }
        // An unannounced address still works for hosts that ask for it, so this is only a warning.
        if (auto text = announcer_.start(address_, link->index, link->hardware); !text.empty())
            host_.log(sdk::severity::warning, describe(text));
        serves_ = started_ = true;
        (void)::mknod(note_.c_str(), S_IFREG | 0600, 0);
        return {sdk::outcome::ok, describe("is on " + link->name), {{"interface", link->name}}};
    }

    sdk::answer stop() {
        serves_ = false;
        announcer_.stop();
        if (gateway_) {
            // Remove the route first. Removing the address would also remove a route that has it as source.
            for (const auto& link : kernel_.links())
                if (auto text = remove_route(link); !text.empty()) return failed(text);
        }
        for (auto there = find_address(); there && (started_ || !there->foreign); there = find_address()) {
            if (auto text = kernel_.remove(*there); !text.empty()) return {sdk::outcome::unknown, describe(text)};
        }
        if (std::exchange(started_, false)) former_.add(address_);
        ::unlink(note_.c_str());
        return {sdk::outcome::ok, {}};
    }

    sdk::answer status() {
        auto there = find_address();
        if (there && started_ && !there->can_be_marked) there->foreign = false;
        if (const auto place = there && started_ ? where_to_add_again(*there) : std::nullopt) {
            if (auto text = add_again(*there, *place); !text.empty()) return {sdk::outcome::unknown, describe(text)};
            there = find_address();
        }
        if (!there || there->foreign) return {sdk::outcome::not_running, {}};
        started_ = true;  // an earlier process started it, if the daemon was replaced
        for (const auto& link : kernel_.links()) {
            if (link.index != there->link_index) continue;
            if (!link.up) return failed("is here, but " + link.name + " is down");
            if (!link.carrier) return failed("is here, but " + link.name + " has no carrier");
            if (gateway_ && !kernel_.has_default(make_route(link.index)))
                return {sdk::outcome::not_running,
                        describe("is here, but its default route via " + ip::to_string(*gateway_) + " is gone")};
            // Mainstay asks when another node is heard again, which may have drawn the clients to itself.
            if (serves_) announcer_.renew(address_, link.index, link.hardware);
            if (auto other = other_owner(link); !other.empty())
                return {sdk::outcome::unknown, describe("is here, but " + other + mainstay::has_address_too)};
            if (auto stranded = former_.stranded_listener(address_, kernel_); !stranded.empty())
                return {sdk::outcome::unknown,
                        describe("is here, but a server still listens on the former address " + stranded +
                                 ". If it is the package's (see ss -ltnp), correct its settings on each node, then "
                                 "halt and start the package")};
            return {sdk::outcome::ok, {}, {{"interface", link.name}}};
        }
        return {sdk::outcome::unknown, describe("was on an interface that just went away")};
    }

    // Returns the index of an interface, or nothing if the address is well where it is.
    std::optional<int> where_to_add_again(const ip::assigned_address& there) {
        if (there.foreign) return there.link_index;
        if (const auto link = new_home_of_subnet(there)) {
            host_.log(sdk::severity::warning, describe("follows this machine's own address to " + link->name));
            return link->index;
        }
        if (!displaces_own_address()) return std::nullopt;
        host_.log(sdk::severity::warning,
                  describe("has become the source of this machine's connections, so it is added again"));
        return there.link_index;
    }

    // Somebody has put the card into a bridge or a bond, and has moved the machine's address there. Ours would stay
    // behind, and its route would cut the whole machine off from the subnet.
    std::optional<ip::link> new_home_of_subnet(const ip::assigned_address& there) {
        if (!interface_.empty() || address_.family != AF_INET) return std::nullopt;
        auto own = kernel_.addresses(AF_INET);
        std::erase_if(own, [this](const auto& item) {
            return !item.foreign || item.local == address_ || !subnet_.contains(item.local) || item.prefix == 32;
        });
        std::optional<ip::link> home;
        for (auto& link : kernel_.links()) {
            const bool has_own = std::ranges::contains(own, link.index, &ip::assigned_address::link_index);
            // Without a carrier, a network manager may have removed the machine's address for a while only.
            if (link.index == there.link_index && (has_own || !link.carrier)) return std::nullopt;
            if (has_own && link.carrier && !link.loopback && !home) home = std::move(link);
        }
        return home;
    }

    // The first IPv4 address of a subnet is the source of the machine's connections, and these break if it moves away.
    // Ours gets there when the machine's own goes for a moment: systemd-networkd does that at each loss of the carrier.
    bool displaces_own_address() {
        if (address_.family != AF_INET || (gateway_ && params_.boolean("route_source"))) return false;
        const auto ours = find_address();
        if (!ours || ours->foreign) return false;  // without marks we can't tell
        bool is_behind_ours = false;
        for (const auto& item : kernel_.addresses(AF_INET)) {
            if (item.link_index != ours->link_index || item.prefix != ours->prefix || !subnet_.contains(item.local))
                continue;
            if (item.foreign) return is_behind_ours;
            is_behind_ours = is_behind_ours || item.local == address_;
        }
        return false;
    }

    // The address goes to the end of the list, and gets our mark. It lacks that if somebody has put it back by hand.
    // The halt of the package would then leave it here, where it conflicts with the next node.
    std::string add_again(const ip::assigned_address& there, int link_index) {
        for (const auto& link : kernel_.links())
            if (gateway_ && link.index == there.link_index && link.index != link_index) (void)remove_route(link);
        auto text = kernel_.remove(there);
        if (text.empty())
            text = kernel_.add({link_index, address_, subnet_.prefix}, name_of(link_index), live_patience);
        if (text.empty() && gateway_) text = add_route(link_index);
        return text;
    }

    // Answers "failed" only when another station has the address. If this node can't ask the network, the answer is
    // "unknown", and the start that follows says what is wrong here.
    sdk::answer prepare() {
        std::string problem;
        auto link = find_link(problem);
        if (!link) return {sdk::outcome::unknown, describe(problem)};
        if (!link->up || !link->carrier)
            return {sdk::outcome::unknown, describe("interface " + link->name + " is down or has no carrier")};
        if (auto there = find_address(); there && there->foreign && !started_)
            return {sdk::outcome::ok,
                    describe("is an address of this machine's own, on " + name_of(there->link_index)),
                    {{"owner", "this machine"}}};
        if (find_address()) return {sdk::outcome::ok, describe("is already here")};
        auto seen = ip::probe(sender_, address_, link->index, link->hardware, params_.duration("probe_time"));
        if (!seen.problem.empty()) return {sdk::outcome::unknown, describe(seen.problem)};
        if (!seen.owner) return {sdk::outcome::ok, describe("is free")};
        auto owner = ip::to_string(*seen.owner);
        return {sdk::outcome::failed,
                describe("is in use by " + owner + " on the network of " + link->name),
                {{"owner", owner}}};
    }

private:
    [[nodiscard]] std::string describe(const std::string& text) const { return ip::to_string(address_) + " " + text; }
    [[nodiscard]] sdk::answer failed(const std::string& text) const { return {sdk::outcome::failed, describe(text)}; }

    // Not for IPv6, where the answer goes to everybody, and would draw the clients to the other machine.
    std::string other_owner(const ip::link& link) {
        constexpr auto patience = 30ms;
        if (!serves_ || address_.family != AF_INET) return {};
        const auto owner = ip::probe(sender_, address_, link.index, link.hardware, patience).owner;
        if (!owner) return {};
        // Another interface of this machine in the same network answers too.
        for (const auto& own : kernel_.links())
            if (own.hardware == *owner) return {};
        return ip::to_string(*owner);
    }

    [[nodiscard]] bool has_the_route(const ip::link& link) const {
        std::ifstream routes(mainstay::routes_file);
        return address_.family == AF_INET &&
               mainstay::routed_interface(routes, subnet_.network.octets.data(), subnet_.prefix) == link.name;
    }

    // The named interface, or the one that has another address in the subnet: with carrier first, then by the route.
    std::optional<ip::link> find_link(std::string& problem) {
        std::optional<ip::link> best;
        const auto there = find_address();
        auto addresses = kernel_.addresses(address_.family);
        std::erase_if(addresses, [this](const auto& a) { return !subnet_.contains(a.local) || a.local == address_; });
        // An address that an administrator has set counts more than one that a router has announced.
        if (std::any_of(addresses.begin(), addresses.end(), [](const auto& a) { return !a.announced; }))
            std::erase_if(addresses, [](const auto& a) { return a.announced; });
        for (auto& link : kernel_.links()) {
            auto in_subnet = [&](const ip::assigned_address& a) { return a.link_index == link.index; };
            const bool fits = interface_.empty()
                                  ? !link.loopback && std::any_of(addresses.begin(), addresses.end(), in_subnet)
                                  : link.name == interface_;
            if (fits && there && there->link_index == link.index) return link;
            if (fits && (!best || (best->carrier == link.carrier ? has_the_route(link) : link.carrier)))
                best = std::move(link);
        }
        if (!best)
            problem = interface_.empty() ? "has no interface here: none has an address in " + params_.text("subnet") +
                                               "; give one, or set the parameter interface"
                                         : "has no interface here: " + interface_ + " does not exist";
        return best;
    }

    // Prefers our address to one that the machine has by itself. We never remove that one, and it is no sign of the
    // package.
    std::optional<ip::assigned_address> find_address() {
        std::optional<ip::assigned_address> found;
        for (const auto& item : kernel_.addresses(address_.family))
            if (item.local == address_ && (!found || found->foreign)) found = item;
        return found;
    }

    std::string name_of(int index) {
        for (const auto& link : kernel_.links())
            if (link.index == index) return link.name;
        return "?";
    }

    [[nodiscard]] ip::route make_route(int link_index) const {
        ip::route route{*gateway_, link_index, static_cast<std::uint32_t>(params_.integer("route_metric")), {}};
        if (params_.boolean("route_source")) route.source = address_;
        return route;
    }

    std::string add_route(int link_index) {
        if (!route_users_.empty()) {
            const auto users = route_users_ + std::to_string(link_index);
            (void)::mkdir(users.c_str(), 0700);
            (void)::mknod((users + '/' + ip::to_string(address_)).c_str(), S_IFREG | 0600, 0);
        }
        return kernel_.add_default(make_route(link_index));
    }

    std::string remove_route(const ip::link& link) {
        if (!route_users_.empty()) {
            const auto users = route_users_ + std::to_string(link.index);
            ::unlink((users + '/' + ip::to_string(address_)).c_str());
            if (::rmdir(users.c_str()) != 0 && errno == ENOTEMPTY) return {};
        }
        return link.loopback ? std::string{} : kernel_.remove_default(make_route(link.index));
    }

    std::string note_;  // this file exists from start to stop, so that the next plugin process knows it too
    // Addresses share a route that has no source. Each has a file in this folder, whose name ends with the interface.
    std::string route_users_;
    sdk::values params_;
    sdk::host host_;
    std::string interface_;
    ip::address address_;
    ip::subnet subnet_;
    std::optional<ip::address> gateway_;
    bool started_ = false;  // started and not stopped since, so the address here is the package's
    bool serves_ = false;   // the same, but an address that was only found here is not announced
    ip::former_addresses former_;
    ip::kernel kernel_;
    ip::frame_sender sender_;
    ip::announcer announcer_{sender_};
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(relocatable_address)
