#include "runtime/own_troubles.hpp"

#include "machine/host_name.hpp"
#include "machine/private_mounts.hpp"
#include "model/node_changes.hpp"
#include "node/node.hpp"
#include "runtime/file_follower.hpp"
#include "runtime/machine_watch.hpp"
#include "runtime/rights.hpp"
#include "runtime/store.hpp"
#include "runtime/unit_keeper.hpp"

namespace mainstay::runtime {
namespace {

bool has_only_a_watchdog(const cluster_config& cluster, const std::string& name) {
    const auto* node = node_named(cluster, name);
    return node != nullptr && !node->watchdog_device.empty() && fence_levels(cluster, name).empty();
}

std::string trouble_of_host_name(const daemon_parts& own) {
    // This daemon may have started under a wrong name, which somebody has corrected since.
    const auto& nodes = own.core.state().nodes;
    const auto self = nodes.find(own.core.self());
    const auto& right = self == nodes.end() ? own.places.node : self->second.name;
    const auto name = machine::host_name();
    if (!own.places.named_after_host || name == right) return {};
    if (self == nodes.end() && own.core.state().find_node(name))
        return "the host name is " + name + " now, but this daemon has started as " + right +
               ": systemctl restart mainstay";
    return "the host name has changed to " + name +
           ", so this node could not come back after a restart of its service: hostnamectl set-hostname " + right;
}

std::string trouble_of_lost_store(const daemon_parts& own) {
    const auto lost = own.stored.look().lost;
    if (lost.empty()) return {};
    const auto& sets = own.core.log().active();
    const bool votes_alone =
        !sets.empty() && sets.back().set.voters.size() == 1 && own.core.log().is_voter(own.core.self());
    return "the store in " + own.places.state_dir + " was removed or overwritten, and can't be written again (" + lost +
           "). No new daemon could go on here. Make that directory writable, and free some space; the daemon tries "
           "again every 5 s" +
           (votes_alone ? ". Do NOT reboot yet: this node has the only vote, and the cluster would end with it" : "");
}

}  // namespace

std::vector<std::string> troubles_of_machine(const daemon_parts& own, const lasting_facts& facts) {
    auto all = own.machine.boot_troubles();
    all.append_range(troubles_of_ports(own.machine.ports_shared()));
    if (!own.machine.fencing_trouble().empty()) all.push_back(own.machine.fencing_trouble());
    if (own.machine.is_service_disabled())
        all.emplace_back(
            "this node would not come back after a boot or a fence: systemctl enable mainstay. If the service is "
            "masked, unmask it first");
    if (facts.has_private_mounts) all.emplace_back(machine::private_mounts_text);
    if (!sees_all_processes())
        all.emplace_back(
            "the option hidepid of /proc hides processes from the daemon, so it may miss a stray server: systemctl "
            "reload mainstay. If this stays, mount /proc with hidepid=invisible");
    if (facts.is_virtual && has_only_a_watchdog(own.core.state().config.cluster, own.places.node))
        all.emplace_back(
            "this node is a virtual machine, and only its watchdog proves its death. If the machine is paused, the "
            "watchdog stops too, and packages may run twice: add a fencing device");
    if (own.stored.look().has_lost_room)
        all.push_back("the store was written again, and could not reserve its space: free some space in " +
                      own.places.state_dir + ", then run systemctl reload mainstay");
    if (!own.files.trouble().empty())
        all.push_back("the files of this node are not what is in force: " + own.files.trouble());
    if (!own.units.trouble().empty())
        all.push_back("this node can't lock or unlock the unit of a package: " + own.units.trouble());
    return all;
}

std::string trouble_of_restart(const daemon_parts& own) {
    if (auto trouble = trouble_of_host_name(own); !trouble.empty()) return trouble;
    if (auto trouble = own.machine.plugin_or_store_trouble(); !trouble.empty()) return trouble;
    if (auto trouble = trouble_of_lost_store(own); !trouble.empty()) return trouble;
    return own.machine.key_trouble();
}

}  // namespace mainstay::runtime
