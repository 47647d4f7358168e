// Three nodes with two links, of which the first runs the package web.
#pragma once

#include "policy/protection.hpp"
#include "policy_lab.hpp"

namespace mainstay::small {

inline std::string text(const std::string& stonith, const std::string& extra = "", const std::string& more = "") {
    auto out = "cluster_name lab\n" + extra + "\n";
    for (int i = 1; i <= 3; ++i) {
        auto number = std::to_string(i);
        out += "node_name n" + number + "\n";
        out += "  network_interface eth0\n    heartbeat_ip 10.77.0." + number + "/24\n";
        out += "  network_interface eth1\n    heartbeat_ip 10.78.0." + number + "/24\n";
        if (i > 1) out += "  power_source ups\n";
    }
    out += stonith + "event_name ups\n  event_plugin ups-nut\n" + more;
    return out + "package_name web\n  node_name n1\n  node_name n2\n  run_script /bin/true\n  halt_script /bin/true\n";
}

inline const std::string strip = "stonith_name strip\n  stonith_plugin stonith-exec\n";
inline const std::string two_strips = strip + "stonith_name other\n  stonith_plugin stonith-exec\n";

struct situation {
    explicit situation(const std::string& configuration) : lab(configuration) {
        lab.run("web", n1);
        now.self = n1;
        now.present = now.voters = {n1, n2, n3};
        for (const auto* link : {"eth0", "eth1"}) now.heard_on[link] = {n1, n2, n3};
    }
    void gone(node_id node) {
        now.present.erase(node);
        for (auto& [link, heard] : now.heard_on) heard.erase(node);
    }
    void fence_came_to(node_id target, cluster::fence_outcome outcome) {
        lab.ask_fence(target);
        cluster::fence_result result;
        result.id = lab.state.fence_ids;
        result.outcome = outcome;
        CHECK(lab.say(result).accepted);
    }
    // "n1 ok", "eth0: why", one a line.
    [[nodiscard]] std::string told() const {
        std::string out;
        for (const auto& item : policy::single_faults(lab.state, now))
            out += item.name + (item.why.empty() ? " ok\n" : ": " + item.why + "\n");
        return out;
    }
    cluster_lab lab;
    policy::standing now;
};

}  // namespace mainstay::small
