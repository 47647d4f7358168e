#include "units/known_settings.hpp"

#include <algorithm>
#include <sstream>
#include <string_view>

#include "base/command_line.hpp"

namespace mainstay::units {

namespace {

// In these lists a * stands for any end of a name. A line NAME=VALUE counts only with that value.

// `rights` follows the commands, paths and units that these name.
constexpr std::string_view judged =
    "Accept BindsTo CacheDirectory* ConfigurationDirectory Conflicts DynamicUser Environment EnvironmentFile "
    "ExecCondition ExecPaths ExecReload ExecSearchPath ExecStart* ExecStop* Inaccessible* ListenDatagram "
    "ListenSequentialPacket ListenStream LoadCredential* LogsDirectory* NoExecPaths OnFailure OnSuccess Options "
    "PIDFile PartOf PermissionsStartOnly PropagatesStopTo ReadOnly* ReadWrite* Requires RequiresMountsFor Requisite "
    "RootDirectory* RootImage RuntimeDirectory* Service Slice Sockets StandardError StandardInput StandardOutput "
    "StateDirectory* StopPropagatedFrom Unit UnsetEnvironment Upholds User Wants What Where WorkingDirectory";

// These describe a unit, say when it runs, set its share of the resources, or take rights away from it.
constexpr std::string_view harmless_settings =
    "AccuracySec After Alias Allowed* Also AppArmorProfile Assert* Backlog Before BindIPv6Only BindToDevice BlockIO* "
    "CPUAccounting CPUAffinity CPUQuota* CPUShares CPUWeight CapabilityBoundingSet CollectMode Condition* "
    "DefaultDependencies DefaultInstance Description Device* DirectoryNotEmpty Documentation ExitType "
    "FileDescriptorName FinalKillSignal FreeBind GuessMainPID IOAccounting IORead* IOScheduling* IOWeight IOWrite* "
    "IPAccounting IPAddress* Ignore* JobRunningTimeoutSec JobTimeoutSec KeepAlive* KillMode KillSignal LimitAS "
    "LimitCORE LimitCPU LimitDATA LimitFSIZE LimitMEMLOCK LimitNOFILE LimitNPROC LimitRSS LimitSTACK LockPersonality "
    "LogExtraFields LogLevelMax LogNamespace LogRateLimit* MaxConnections* Memory* Nice NoDelay NoNewPrivileges "
    "NonBlocking NotifyAccess OOM* OnActiveSec OnBootSec OnCalendar OnStartupSec OnUnit* PAMName PathChanged "
    "PathExists* PathModified Persistent Private* ProcSubset Protect* RandomizedDelaySec RefuseManual* RemainAfter* "
    "RemoveIPC RemoveOnStop RequiredBy Restart* Restrict* ReusePort RuntimeMaxSec SendSIG* SetCredential* SocketBind* "
    "SocketMode SocketUser SocketGroup SourcePath StartLimitBurst StartLimitInterval* SuccessExitStatus Syslog* "
    "SystemCall* Tasks* Timeout* TimerSlackNSec TriggerLimit* Type UMask WantedBy Watchdog* X-* "
    "AmbientCapabilities=CAP_NET_BIND_SERVICE Delegate=no FailureAction=none StartLimitAction=none";

// These give rights that root has anyway.
constexpr std::string_view harmless_for_root =
    "AmbientCapabilities CPUScheduling* Delegate Group KeyringMode LimitNICE LimitRT* SecureBits SupplementaryGroups";

word_list words_of(std::string_view text) {
    word_list out;
    std::istringstream in{std::string(text)};
    for (std::string word; in >> word;) out.push_back(word);
    return out;
}

bool lists(std::string_view list, const std::string& name) {
    const auto all = words_of(list);
    return std::any_of(all.begin(), all.end(), [&name](const std::string& each) {
        return each.ends_with('*') ? name.starts_with(each.substr(0, each.size() - 1)) : name == each;
    });
}

// A number, a quote or a specifier could stand for any group.
bool is_plain_group(const std::string& name) {
    return name.find_first_of("0123456789") != 0 && name.find_first_of("%\"'\\") == std::string::npos &&
           !is_group_with_power(name);
}

bool is_known(const std::string& name, const word_list& values, bool runs_as_root) {
    if (values.empty() || lists(judged, name) || lists(harmless_settings, name)) return true;
    if (runs_as_root && lists(harmless_for_root, name)) return true;
    if (name == "Group" || name == "SupplementaryGroups")
        return std::all_of(values.begin(), values.end(), is_plain_group);
    return values.size() == 1 && lists(harmless_settings, name + '=' + values.front());
}

}  // namespace

std::string first_unknown_setting(const word_list& lines, bool runs_as_root) {
    for (const auto& line : lines) {
        const auto sign = line.find('=');
        const auto name = words_of(line.substr(0, sign));
        if (sign == std::string::npos || name.size() != 1) continue;  // systemd ignores such a line too
        if (!is_known(name.front(), words_of(line.substr(sign + 1)), runs_as_root)) return name.front() + '=';
    }
    return {};
}

}  // namespace mainstay::units
