// stonith-ipmi: each node is switched by its own BMC. `off` is done when the BMC reports that the power is off.
#include <arpa/inet.h>
#include <mainstay/plugin.hpp>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <thread>

#include "bmc.hpp"
#include "common/stonith_parameters.hpp"
#include "common/text.hpp"
#include "outage.hpp"

namespace mainstay::ipmi {

namespace {

using namespace std::chrono_literals;

// How long a BMC may be silent at first. A status is short because a person waits; a fence must survive a busy BMC.
constexpr std::chrono::milliseconds status_patience = 1500ms;
constexpr std::chrono::milliseconds switch_patience = 4s;

// Different spellings of one address give the same text.
std::string place_of(const sdk::node& node) {
    auto host = node.params.text("host");
    std::transform(host.begin(), host.end(), host.begin(), [](unsigned char c) { return std::tolower(c); });
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (::inet_pton(AF_INET6, host.c_str(), &address) == 1)
        host = ::inet_ntop(AF_INET6, &address, text.data(), text.size());
    if (IN6_IS_ADDR_V4MAPPED(&address)) host.erase(0, host.rfind(':') + 1);
    if (in_addr old{}; ::inet_aton(host.c_str(), &old) != 0)
        host = ::inet_ntop(AF_INET, &old, text.data(), text.size());
    return host + " port " + std::to_string(node.params.integer("port"));
}

class ipmi_device {
public:
    static constexpr sdk::about about{"stonith-ipmi", "1.0", "switches a node's power by its own BMC (IPMI 2.0)"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "host",
                   .scope = sdk::scope::either,
                   .required = true,
                   .help = "address or name of the BMC of the node that is to be switched"},
        sdk::param{.name = "port",
                   .type = sdk::type::integer,
                   .scope = sdk::scope::either,
                   .fallback = "623",
                   .minimum = 1,
                   .maximum = 65535,
                   .help = "UDP port of the BMC"},
        sdk::param{.name = "user", .scope = sdk::scope::either, .required = true, .help = "account on the BMC"},
        sdk::param{.name = "password_file",
                   .type = sdk::type::path,
                   .scope = sdk::scope::either,
                   .fallback = "/etc/mainstay/ipmi.key",
                   .help = "file with the password as its first line; owner root, mode 0600"},
        // Suite 0 is left out: it checks no password, so anybody could answer "off".
        sdk::param{.name = "cipher",
                   .type = sdk::type::integer,
                   .scope = sdk::scope::either,
                   .minimum = 1,
                   .maximum = 17,
                   .help = "IPMI cipher suite; by default 17 is tried, then 3"},
        sdk::param{.name = "privilege",
                   .type = sdk::type::choice,
                   .scope = sdk::scope::either,
                   .fallback = "operator",
                   .choices = "operator|administrator",
                   .help = "privilege level of the IPMI session"},
        sdk::param{.name = "check_guid",
                   .type = sdk::type::boolean,
                   .scope = sdk::scope::either,
                   .fallback = "yes",
                   .help = "refuse a BMC whose GUID has changed since the first login"},
        kit::stonith_timeout};

    explicit ipmi_device(const sdk::setup& setup) : host_(setup.host) {
        std::map<std::string, std::string> owners;
        for (const auto& node : setup.nodes) {
            auto [owner, is_new] = owners.emplace(place_of(node), node.name);
            if (!is_new)
                throw sdk::refused(owner->second + " and " + node.name + " have the same BMC, " + owner->first +
                                   ": the wrong machine would be switched off. Give each node its own: "
                                   "stonith_node_param " +
                                   node.name + " host ADDRESS");
            for (int unsigned_suite : {1, 6, 11, 15})
                if (node.params.has("cipher") && node.params.integer("cipher") == unsigned_suite)
                    throw sdk::refused(
                        "cipher suite " + node.params.text("cipher") +
                        " does not sign its answers, so anybody could say that a node is off: use 17 or 3");
            bmcs_.try_emplace(node.name, node, bmc_notes(node.params.text("password_file"), place_of(node)));
            outages_.try_emplace(node.name, place_of(node));
        }
    }

    sdk::answer off(std::string_view node) { return act(node, "off"); }
    sdk::answer on(std::string_view node) { return act(node, "on"); }
    sdk::answer status(std::string_view node) { return act(node, "status"); }

private:
    sdk::answer act(std::string_view node, const std::string& action) {
        auto found = bmcs_.find(node);
        if (found == bmcs_.end())
            return {sdk::outcome::failed, "this device does not serve the node " + std::string(node)};
        auto& device = found->second;
        const bool looks = action == "status";
        const auto begin = clock::now();
        const auto deadline = begin + device.timeout();
        auto problem = device.obstacle(std::min(deadline, clock::now() + (looks ? status_patience : switch_patience)));
        auto& network = outages_.at(found->first);
        if (problem.empty())
            if (const auto wait = network.note_answer(clock::now() - begin); wait.count() > 0 && action == "off")
                problem = let_node_be_heard(found->first, std::min(wait, (deadline - clock::now()) / 2));
        if (!problem.empty()) {
            network.note_silence();
            return {looks ? sdk::outcome::unknown : sdk::outcome::failed, problem};
        }
        device.find_address();
        return looks ? probe(device, deadline) : switch_to(device, action, deadline);
    }

    // The network may have been away, and not the node. Mainstay ends this call if it hears the node meanwhile.
    // Returns a problem if the network goes away again: then the node has not had its time.
    std::string let_node_be_heard(const std::string& node, clock::duration time) {
        host_.log(
            sdk::severity::info,
            "the BMC of " + node + " was out of reach a moment ago, so the fence waits for " + node + " to be heard");
        for (const auto end = clock::now() + time; clock::now() < end;) {
            std::this_thread::sleep_until(std::min(end, clock::now() + 500ms));
            if (auto problem = bmcs_.at(node).obstacle(clock::now() + switch_patience); !problem.empty())
                return problem;
        }
        return {};
    }

    sdk::answer probe(bmc& device, clock::time_point deadline) {
        auto seen = state_in(device.probe(deadline));
        if (auto text = device.warning(); !text.empty()) {
            if (logged_.insert(text).second) host_.log(sdk::severity::warning, text);
            seen.fields["warning"] = std::move(text);
        }
        return seen;
    }

    static sdk::answer state_in(const bmc::reply& reply) {
        if (!reply.problem.empty()) return {sdk::outcome::unknown, reply.problem};
        auto has = [&reply](const char* line) { return reply.output.contains(line); };
        if (has("Chassis Power is on\n")) return {sdk::outcome::on, "read back: on"};
        if (has("Chassis Power is off\n")) return {sdk::outcome::off, "read back: off"};
        return {sdk::outcome::unknown, "ipmitool tells no power state, said: " + kit::last_line(reply.output)};
    }

    // A BMC takes the command at once and switches later. Some refuse `off` for a machine that is off already, so the
    // state is read after a refusal too.
    static sdk::answer switch_to(bmc& device, const std::string& state, clock::time_point deadline) {
        const auto wanted = state == "off" ? sdk::outcome::off : sdk::outcome::on;
        auto reply = device.power(state, deadline);
        if (reply.no_login) return {sdk::outcome::failed, reply.problem};
        std::string last;
        for (auto pause = 20ms;; pause = std::min(pause * 2, 200ms)) {
            auto seen = state_in(device.power("status", deadline));
            if (seen.outcome == wanted) return seen;
            if (!reply.problem.empty()) return {sdk::outcome::unknown, reply.problem};
            // A reading that the deadline has cut short says nothing about the BMC.
            if (last.empty() || clock::now() < deadline) last = seen.text;
            if (clock::now() + pause >= deadline) break;
            std::this_thread::sleep_for(pause);
        }
        return {sdk::outcome::unknown, device.title() + " has not confirmed " + state + " within the timeout; " + last};
    }

    sdk::host host_;
    std::set<std::string> logged_;
    std::map<std::string, bmc, std::less<>> bmcs_;
    std::map<std::string, outage> outages_;  // by node
};

}  // namespace

}  // namespace mainstay::ipmi

MAINSTAY_STONITH_PLUGIN(mainstay::ipmi::ipmi_device)
