// What hactl can do. The table is also its help.
#include <time.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <thread>

#include "hactl/command.hpp"
#include "hactl/fields.hpp"
#include "hactl/moment.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

std::int64_t wall_us() {
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    return std::int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1'000;
}

exit_code status_for_monitoring(const context& c) {
    constexpr std::array words{"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    auto told = ask_daemon(c, "status", json::object());
    auto found = told ? health_of(*told) : health{health::unknown, told.error().message};
    if (told) found.text = each_error_once(found.text, *told);
    json both{{"health", words.at(found.level)}, {"text", found.text}};
    c.to.line(c.to.json ? both.dump(-1, ' ', false, json::error_handler_t::replace)
                        : std::string("MAINSTAY ") + words.at(found.level) + ": " + found.text);
    return static_cast<exit_code>(found.level);
}

exit_code status(context& c) {
    if (c.given.check) return status_for_monitoring(c);
    // For monitoring: what stands there is the past while nobody decides.
    auto verdict = [](const json& answer) {
        return is_set(member(answer, "quorum"), "have") ? exit_code::done : exit_code::no_leader;
    };
    auto show = [&](const json& answer) {
        c.to.out(render_status(answer, c.to));
        return verdict(answer);
    };
    return read(c, "status", json::object(), show, verdict);
}

exit_code explain(context& c) {
    json params{{"package", c.given.words.at(0)}};
    if (!c.given.on.empty()) params["node"] = c.given.on;
    if (!c.given.at.empty()) {
        auto moment = moment_past(c.given.at, ::time(nullptr));
        if (!moment) return report(c, {exit_code::usage, "--at " + moment.error().message, {}});
        params["at"] = *moment * 1'000'000;
    }
    return read(c, "explain", params, [&c](const json& answer) {
        c.to.out(render_explain(answer, number_of(answer, "at").value_or(wall_us())));
        return exit_code::done;
    });
}

json filter(const context& c) {
    json out = json::object();
    if (!c.given.package.empty()) out["package"] = c.given.package;
    if (!c.given.node.empty()) out["node"] = c.given.node;
    return out;
}

exit_code history(context& c) {
    auto params = filter(c);
    params["limit"] = c.given.limit;
    if (!c.given.since.empty()) {
        auto moment = moment_past(c.given.since, ::time(nullptr));
        if (!moment) return report(c, {exit_code::usage, "--since " + moment.error().message, {}});
        params["from_time"] = *moment * 1'000'000;
    }
    return read(c, "history", params, [&c](const json& answer) {
        c.to.out(render_history(answer, c.to));
        return exit_code::done;
    });
}

exit_code watch(context& c) {
    auto connected = c.around.connect(c.given.socket);
    if (!connected) return report(c, connected.error());
    auto began = connected->call("watch", filter(c), {});
    if (!began) return report(c, began.error());
    while (!c.to.is_out_lost()) {
        auto event = connected->next_event();
        if (!event && event.error().code == exit_code::denied) return report(c, event.error());
        if (!event) return report(c, {exit_code::unreachable, "mainstayd ended the stream of events", {}});
        if (c.to.json) {
            c.to.line(event->dump(-1, ' ', false, json::error_handler_t::replace));
        } else {
            c.to.out(render_entry(*event, c.to));
        }
    }
    return exit_code::refused;
}

// PACKAGE [NODE], where the node may also be an option.
json package_params(const context& c) {
    json out{{"package", c.given.words.at(0)}};
    auto node = c.given.words.size() > 1 ? c.given.words[1] : c.given.node;
    if (!node.empty()) out["node"] = node;
    return out;
}

exit_code package_start(context& c) {
    auto params = package_params(c);
    if (!c.given.to.empty()) params["to"] = c.given.to;
    if (!c.given.without.empty()) params["without"] = c.given.without;
    return act(c, "package.start", std::move(params));
}

exit_code package_halt(context& c) {
    auto params = package_params(c);
    if (c.given.partial) params["partial"] = true;
    return act(c, "package.halt", std::move(params));
}

exit_code package_reset_restarts(context& c) {
    json params{{"package", c.given.words.at(0)}};
    if (c.given.words.size() > 1) params["service"] = c.given.words[1];
    if (!c.given.node.empty()) params["node"] = c.given.node;
    return act(c, "package.reset_restarts", std::move(params));
}

template <const char* const& method>
exit_code on_package(context& c) {
    return act(c, method, package_params(c));
}
template <const char* const& method>
exit_code on_node(context& c) {
    return act(c, method, {{"node", c.given.words.at(0)}});
}
exit_code act_with_reason(context& c, const char* method, json params) {
    if (!c.given.reason.empty()) params["reason"] = c.given.reason;
    return act(c, method, std::move(params));
}
exit_code node_detach(context& c) { return act_with_reason(c, "node.detach", {{"node", c.given.words.at(0)}}); }
exit_code cluster_detach(context& c) { return act_with_reason(c, "cluster.detach", json::object()); }

exit_code disable_package(context& c) { return act_with_reason(c, "package.disable", package_params(c)); }

exit_code cluster_key(context& c) {
    if (c.given.words.front() != "new") return report(c, {exit_code::usage, "hactl cluster key new was expected", {}});
    json params = json::object();
    if (c.given.without.empty()) return act(c, "cluster.key", std::move(params));
    params["without"] = c.given.without;
    auto status = may_ask(c) ? ask_daemon(c, "status", json::object()).value_or(json::object()) : json::object();
    for (const auto& node : member(status, "nodes")) {
        auto name = text_of(node, "name");
        bool left_out = std::count(c.given.without.begin(), c.given.without.end(), name) > 0;
        if (left_out && text_of(node, "state") == "running" &&
            !says_yes(c, name + " is running. It will count as lost, and be fenced if it has packages. Go on?"))
            return refuse(c, "nothing was changed");
    }
    return act(c, "cluster.key", std::move(params));
}

// A node that has just joined may have a dead switch port. The plan knows of that only when the link has its alarm.
json plan_of_halt(const context& c, const std::string& node) {
    using namespace std::chrono_literals;
    const auto end = std::chrono::steady_clock::now() + 50s;  // a port that flaps is untried again and again
    for (bool is_first = true;; is_first = false) {
        auto plan = ask_daemon(c, "node.halt", {{"node", node}, {"plan", true}}).value_or(json::object());
        const auto untried = joined(member(plan, "untried"), " and ");
        if (untried.empty() || std::chrono::steady_clock::now() >= end) return plan;
        if (is_first) c.to.line("Waiting up to 50 s for all heartbeat links of " + untried + " to answer.");
        std::this_thread::sleep_for(500ms);  // pace: the daemon does not tell when a link has answered
    }
}

// At a terminal it asks first if a package would be left without a node, or may fail at its next start. A script may
// halt the last node on purpose, so it gets a warning of the first, and a refusal for the second.
exit_code node_halt(context& c) {
    json params{{"node", c.given.words.at(0)}};
    if (c.given.yes || c.to.json || c.given.plan || !c.given.plan_id.empty())
        return act(c, "node.halt", std::move(params));
    auto plan = plan_of_halt(c, c.given.words.at(0));
    std::string down;
    bool one_waits = false;
    for (const auto& package : member(plan, "packages")) {
        auto name = text_of(package, "name");
        one_waits =
            one_waits || (text_of(package, "before") == c.given.words.at(0) && member(package, "outage").is_null());
        // The name of an instance that belongs to its node has an @.
        if (!text_of(package, "before").empty() && text_of(package, "after").empty() && name.find('@') == name.npos)
            down += (down.empty() ? "" : ", ") + name;
    }
    auto risk = down.empty() ? "" : "This leaves " + down + " down. ";
    risk += doubts_in(plan);
    if (auto why = text_of(plan, "relays"); !why.empty())
        risk += why + ". If you then stop its service, one of them may be fenced. ";
    const auto& steps = member(plan, "entries");
    bool fails = false;
    // A package that fails to halt, or whose start waits, has a node. So it is not among those above.
    for (const auto& step : steps) {
        const auto kind = text_of(step, "kind");
        const auto text = text_of(step, "text");
        const bool waits = one_waits && kind == "address_not_added";
        fails = fails || waits || kind == "package_failed" || kind == "node_gone";
        if (waits) risk += "A package would be down: " + text + ". ";
        if (kind == "node_gone" || (kind == "package_failed" && text.contains("halt_exit")))
            risk += "A halt may fail: " + text + ". ";
    }
    if (fails && !risk.empty() && !may_ask(c))
        return refuse(c, risk + "Nothing was changed; --yes halts the node all the same");
    if (!risk.empty() && !may_ask(c)) c.to.err("warning: " + risk.substr(0, risk.size() - 1) + '\n');
    if (!risk.empty() && may_ask(c) && !says_yes(c, risk + "Halt the node all the same?"))
        return refuse(c, "nothing was changed; --plan shows what would happen");
    return act(c, "node.halt", std::move(params));
}

exit_code cluster_halt(context& c) {
    bool asks = may_ask(c) && !c.given.plan && c.given.plan_id.empty();
    if (asks && !says_yes(c, "This halts every package of the cluster. Go on?"))
        return refuse(c, "nothing was changed");
    return act(c, "cluster.halt", json::object());
}

template <const char* const& method>
exit_code on_cluster(context& c) {
    return act(c, method, json::object());
}

constexpr const char* package_move = "package.move";
constexpr const char* package_enable = "package.enable";
constexpr const char* node_run = "node.run";
constexpr const char* node_attach = "node.attach";
constexpr const char* cluster_attach = "cluster.attach";

exit_code enable_package(context& c) {
    auto params = package_params(c);
    if (!c.given.all_nodes) return act(c, package_enable, params);
    if (params.contains("node") || c.given.plan || !c.given.plan_id.empty())
        return report(c, {exit_code::usage, "--all-nodes can't be combined with a node, --plan or --plan-id", {}});
    auto status = ask_daemon(c, "status", json::object());
    if (!status) return report(c, status.error());
    for (const auto& package : member(*status, "packages")) {
        auto name = text_of(package, "name");
        if (name.substr(0, name.find('@')) != c.given.words.front()) continue;
        for (const auto& node : member(package, "disabled_on"))
            if (auto done = perform(c, package_enable, {{"package", c.given.words.front()}, {"node", node}}); !done)
                return report(c, done.error());
    }
    return act(c, package_enable, params);
}

constexpr std::array table_of_commands{
    command{"status", "", "show the state of the cluster, its nodes and its packages", 0, 0, "check", status,
            "--check"},
    command{"watch", "", "show events as they happen, until you interrupt it", 0, 0, "package node", watch,
            "--package web"},
    command{"explain", "PACKAGE", "show why a package runs on its node, or why it does not run", 1, 1, "on at", explain,
            "web --at 3:10"},
    command{"simulate", "",
            "show what would happen if a node, link, package or subnet failed, mains power was lost, or the "
            "configuration changed",
            0, 0,
            "fail-node return-node halt-node fail-link fail-package script fail-subnet resource on-battery move apply "
            "files",
            simulate, "--fail-node node1"},
    command{"history", "", "show past events, their reasons, and who asked for them", 0, 0, "limit since package node",
            history, "--package web --limit 100"},
    command{"report", "[FILE]", "write logs, history, configuration and versions of all nodes into one file", 0, 1, "",
            write_report, "/root/report.txt"},
    command{"convert", "FILE...", "write Mainstay's files from those of Serviceguard, Heartbeat or keepalived", 1, 1024,
            "into plugin-dir", convert_command, "ha.cf haresources --into /root/new"},
    command{"edit", "[PACKAGE]", "edit a package or the cluster in your editor, then see the plan and confirm it", 0, 1,
            "wait yes", edit, "web"},
    command{"package add", "FILE", "check a new package, add it to the configuration and start it", 1, 1,
            "wait plan exit-code", package_add, "web.conf"},
    command{"package change", "FILE", "replace the configuration of a package with this file", 1, 1,
            "wait plan plan-id exit-code", package_change, "web.conf --plan"},
    command{"package remove", "PACKAGE", "take a halted package out of the configuration", 1, 1,
            "wait plan plan-id exit-code", package_remove, "web"},
    command{"package start", "PACKAGE [NODE]", "start a package on NODE, or on the first node that can run it", 1, 2,
            "node wait plan plan-id to without", package_start, "web"},
    command{"package halt", "PACKAGE [NODE]",
            "halt a package and disable its automatic starts; with NODE, only on that node", 1, 2,
            "node wait plan plan-id partial", package_halt, "web"},
    command{"package move", "PACKAGE [NODE]", "halt a package and start it on NODE, or on its next node", 1, 2,
            "node wait plan plan-id", on_package<package_move>, "web node2"},
    command{"package enable", "PACKAGE [NODE]", "allow automatic starts of a package, on all nodes or on one", 1, 2,
            "node all-nodes wait plan plan-id", enable_package, "web node1"},
    command{"package disable", "PACKAGE [NODE]",
            "forbid automatic starts of a package; a running package keeps running", 1, 2,
            "node reason wait plan plan-id", disable_package, "web node2 --reason disks"},
    command{"package maintenance", "on|off PACKAGE",
            "turn maintenance of a package on or off; in maintenance its failures are ignored, and only commands start "
            "or halt it",
            2, 2, "node reason until wait plan plan-id", package_maintenance, "on web --reason disks --until 18:30"},
    command{"package pin", "PACKAGE NODE", "allow a package to start only on NODE; the package is not moved", 2, 2,
            "reason until wait plan plan-id", package_pin, "web node2 --until 2h"},
    command{"package unpin", "PACKAGE", "allow a package to start on any node of its list again", 1, 1,
            "wait plan plan-id", package_unpin, "web"},
    command{"package reset-restarts", "PACKAGE [SERVICE]",
            "reset the restart count of one service of a package, or of all its services", 1, 2,
            "node wait plan plan-id", package_reset_restarts, "web"},
    command{"resource set", "NAME up|down|VALUE", "set a generic resource, on this node or on --node", 2, 2,
            "node wait plan plan-id", resource_set, "lun up"},
    command{"resource get", "NAME", "show the value of a generic resource, on this node or on --node", 1, 1, "node",
            resource_get, "lun"},
    command{"resource list", "", "list the generic resources of all nodes", 0, 0, "", resource_list, ""},
    command{"node add", "NAME ADDRESS...", "add a machine to the configuration; cluster join does this for you", 2, 31,
            "bmc wait plan plan-id exit-code", node_add, "node3 10.77.0.3 eth1=10.78.0.3 --bmc 10.77.0.13"},
    command{"node remove", "NODE",
            "remove a stopped node from the cluster, and from the node lists of devices and packages", 1, 1,
            "wait plan plan-id exit-code", node_remove, "node3"},
    command{"node run", "NODE", "let a halted node take part in the cluster again", 1, 1, "wait plan plan-id",
            on_node<node_run>, "node1"},
    command{"node halt", "NODE", "move the packages of a node away, then let the node leave the cluster", 1, 1,
            "wait plan plan-id yes", node_halt, "node1"},
    command{"node detach", "NODE",
            "leave the packages of a node running without supervision, so that Mainstay can be stopped there", 1, 1,
            "reason wait plan plan-id", node_detach, "node1 --reason upgrade"},
    command{"node attach", "NODE", "manage the packages of a detached node again", 1, 1, "wait plan plan-id",
            on_node<node_attach>, "node1"},
    command{"node fence", "NODE", "switch the node's power off, even if it still answers", 1, 1,
            "wait plan plan-id force yes device", node_fence, "node1"},
    command{"node reset", "",
            "delete the stored state of this node, so that it joins as a new node; stop mainstayd first", 0, 0,
            "node state-dir yes", node_reset, "--yes"},
    command{"stonith add", "NAME PLUGIN [NODE:]PARAM=VALUE...",
            "add a fencing device, for all nodes or for those of --node", 2, 1024, "node wait plan plan-id exit-code",
            stonith_add, "bmc stonith-ipmi user=admin node1:host=10.77.0.11"},
    command{"stonith remove", "NAME", "take a fencing device out of the configuration", 1, 1,
            "wait plan plan-id exit-code", stonith_remove, "pdu --plan"},
    command{"proof", "PACKAGE", "show how the cluster knows that a package has ended on its last node", 1, 1, "", proof,
            "web"},
    command{"timing", "", "show the timeouts that are calculated from the configuration", 0, 0, "", timing, ""},
    command{"cluster init", "NAME", "create a cluster on this machine, and let other machines join it", 1, 1,
            "bmc bmc-user bmc-password-file fence force yes exit-code", cluster_init, "portal"},
    command{"cluster invite", "", "let one more machine join within an hour, and print the command to type there", 0, 0,
            "port", cluster_invite, ""},
    command{"cluster join", "HOST", "add this machine to the cluster of HOST", 1, 1,
            "token bmc port force yes exit-code", cluster_join, "10.77.0.1"},
    command{"cluster check", "[FILE...]", "look for errors in configuration files", 0, 1024,
            "offline plugin-dir remove", cluster_check, "cluster.conf web.conf"},
    command{"cluster apply", "[FILE...]",
            "check configuration files and put them in force; on a new node, form a cluster", 0, 1024,
            "wait plan plan-id remove certify-down exit-code", cluster_apply, "--plan"},
    command{"cluster get", "", "print the configuration in force, or write it into the files of this node", 0, 0,
            "write", cluster_get, ""},
    command{"cluster key", "new", "give all nodes a new key while the cluster keeps running", 1, 1, "without yes",
            cluster_key, "new"},
    command{"cluster run", "", "start the cluster again after cluster halt; without a quorum, use --certify-down", 0, 0,
            "wait plan plan-id certify-down abandon", cluster_run, ""},
    command{"cluster halt", "", "halt all packages, then all nodes", 0, 0, "wait plan plan-id yes", cluster_halt,
            "--plan"},
    command{"cluster detach", "",
            "leave all packages running without supervision, so that Mainstay can be stopped on all nodes", 0, 0,
            "reason wait plan plan-id", cluster_detach, "--reason upgrade"},
    command{"cluster attach", "", "manage the packages of all detached nodes again", 0, 0, "wait plan plan-id",
            on_cluster<cluster_attach>, ""},
    command{"plugin list", "", "list the installed plugins, and those that fail to load", 0, 0, "plugin-dir",
            plugin_list, ""},
    command{"plugin info", "NAME", "show what a plugin does and which parameters it takes", 1, 1, "plugin-dir",
            plugin_info, "stonith-ipmi"},
    command{"plugin try", "NAME [PARAM=VALUE...]", "call a plugin as a cluster would, and check its answers", 1, 256,
            "plugin-dir node call-timeout yes", plugin_try, "init-script script=nginx"},
    command{"arbitrator status", "HOST|DEVICE",
            "show the clusters that an arbitrator knows, and what it has granted them", 1, 1, "file port",
            arbitrator_status, "10.77.0.9"},
    command{"arbitrator format", "DEVICE", "prepare a shared disk or file for use as an arbitrator", 1, 1, "force",
            arbitrator_format, "/dev/disk/by-id/scsi-lock"},
    command{"key new", "[FILE]", "create the key that all nodes of a cluster share", 0, 1, "file", key_new, ""},
};

}  // namespace

std::span<const command> commands() { return table_of_commands; }

}  // namespace mainstay::hactl
