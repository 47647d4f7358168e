// Keywords of Serviceguard that we do not have, a row each. A keyword is refused if leaving it out could harm data, or
// would change where a package runs. A keyword that only tunes something that we do differently is passed over.
#include <array>

#include "model/serviceguard/chapter.hpp"
#include "model/value.hpp"

namespace mainstay::serviceguard {
namespace {

enum class verdict {
    renamed,  // `reason` is the present name
    quiet,    // it has no effect, and nobody would miss one
    warned,
    refused,
};

struct foreign {
    std::string_view name;
    verdict what;
    std::string_view reason;
    std::string_view harmless = {};  // with this value it asks for nothing
};

constexpr std::string_view shared_volumes = "a volume group can't be active on several nodes at once here";
constexpr std::string_view veritas =
    "Veritas disk groups are not supported; import the group in an external_pre_script";
constexpr std::string_view veritas_only = "it is for Veritas disk groups only";
constexpr std::string_view quorum_time = "arbitrator_timeout says how long an arbitrator may take to answer";
constexpr std::string_view not_polled = "the kernel tells when an interface goes down, so nothing is polled";
constexpr std::string_view no_ping =
    "the link of an interface is watched, but no address is pinged; for that, give the package a service with "
    "service_check_cmd /bin/ping -c1 ADDRESS";
constexpr std::string_view root_disk = "a node that can't write its own store raises an alarm by itself";
constexpr std::string_view vmware = "disks of VMware are not attached here; do that in an external_pre_script";
constexpr std::string_view hypervisor =
    "a hypervisor can be a fencing device here: stonith-exec with fence_vmware_rest";
constexpr std::string_view oracle_locks = "the lock managers of Oracle Parallel Server are not supported";

constexpr std::array foreign_to_cluster{
    foreign{"hostname_address_family", verdict::quiet, "the names of nodes are never looked up"},
    foreign{"max_configured_packages", verdict::quiet, "no room is set aside for packages"},
    foreign{"qs_polling_interval", verdict::quiet, quorum_time},
    foreign{"qs_timeout_extension", verdict::quiet, quorum_time},
    foreign{"qs_smart_quorum", verdict::warned, "in a tie the half that runs packages is preferred anyway", "disabled"},
    foreign{"qs_arbitration_wait", verdict::quiet, "tie_break_delay says how long the other half waits"},
    foreign{"auto_start_timeout", verdict::warned,
            "the cluster starts as soon as more than half of its nodes are there"},
    foreign{"network_polling_interval", verdict::quiet, not_polled},
    foreign{"network_failure_detection", verdict::warned, not_polled, "inout"},
    foreign{"network_auto_failback", verdict::quiet, "there are no standby interfaces; a bond does that"},
    foreign{"ip_monitor", verdict::warned, no_ping, "off"},
    foreign{"polling_target", verdict::quiet, no_ping},
    foreign{"configured_io_timeout_extension", verdict::refused,
            "a package starts as soon as its former node is proven off; to wait longer for I/O that is on its way, "
            "sleep in an external_pre_script",
            "0"},
    foreign{"volume_group", verdict::quiet, "a tag says which node has a volume group; its package names it"},
    foreign{"ops_volume_group", verdict::refused, shared_volumes},
    foreign{"dlm_volume_group", verdict::refused, shared_volumes},
    foreign{"dlm_enabled", verdict::refused, oracle_locks, "no"},
    foreign{"gms_enabled", verdict::refused, oracle_locks, "no"},
    foreign{"failover_optimization", verdict::warned, "set member_timeout for a fast failover", "none"},
    foreign{"root_disk_monitor", verdict::warned, root_disk, "off"},
    foreign{"root_disk_monitor_interval", verdict::quiet, root_disk},
    foreign{"root_disk_monitor_exclude_nodes", verdict::quiet, root_disk},
    foreign{"load_balancing", verdict::refused,
            "packages are not moved to balance the load; use failover_policy min_package_node, or capacities", "off"},
    foreign{"vcenter_server", verdict::warned, hypervisor},
    foreign{"esx_host", verdict::quiet, hypervisor},
};

constexpr std::array foreign_to_package{
    foreign{"pkg_switching_enabled", verdict::renamed, "auto_run"},
    foreign{"net_switching_enabled", verdict::renamed, "local_lan_failover_allowed"},
    foreign{"module_version", verdict::quiet, "modules have no versions here"},
    foreign{"cluster_interconnect_subnet", verdict::refused, "it is for Oracle RAC only; use monitored_subnet"},
    foreign{"ip_subnet_node", verdict::refused,
            "an ip_address is for every node of the package; limit node_name to the nodes on that ip_subnet, or make "
            "one package for each subnet"},
    foreign{"enable_threaded_vgchange", verdict::warned, "only the vgchange of HP-UX has threads", "0"},
    foreign{"cvm_activation_cmd", verdict::quiet, veritas_only},
    foreign{"vxvol_cmd", verdict::quiet, veritas_only},
    foreign{"vxvm_dg_retry", verdict::quiet, veritas_only},
    foreign{"cvm_dg", verdict::refused, veritas},
    foreign{"vxvm_dg", verdict::refused, veritas},
    foreign{"storage_group", verdict::refused, veritas},
    foreign{"vmdk_file_name", verdict::refused, vmware},
    foreign{"datastore_name", verdict::refused, vmware},
    foreign{"scsi_controller", verdict::refused, vmware},
    foreign{"disk_type", verdict::refused, vmware},
    foreign{"service_halt_on_maintenance", verdict::warned, "a service goes on running in maintenance", "no"},
    foreign{"email_id", verdict::warned, "a notifier in the cluster file sends mail: notifier_plugin notify-exec"},
};

void judge(translated_line& line, const foreign& known) {
    std::string reason(known.reason);
    if (!known.harmless.empty() && same_word(value_of(line), known.harmless))
        return pass_over(line, "with this value it asks for nothing");
    switch (known.what) {
        case verdict::renamed:
            return read_as(line, reason, line.from.rest, "that is its present name");
        case verdict::quiet:
            return pass_over(line, reason);
        case verdict::warned:
            return warn_of(line, reason);
        case verdict::refused:
            return refuse(line, reason);
    }
}

}  // namespace

void judge_foreign_keywords(chapter_lines lines, bool of_package) {
    auto table = of_package ? std::span<const foreign>(foreign_to_package) : foreign_to_cluster;
    for (auto& line : lines)
        for (const auto& known : table)
            if (known.name == line.from.keyword) judge(line, known);
}

}  // namespace mainstay::serviceguard
