#include "runtime/admin/status_alarms.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "cluster/fence_test.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"
#include "cluster/wrong_settings.hpp"
#include "model/relocatable_addresses.hpp"
#include "node/peers/hearing.hpp"
#include "policy/subnet_outage.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/admin/status_hints.hpp"

namespace mainstay::runtime {

namespace {

using cluster::node_status;
using cluster::package_phase;

class alarm_list {
public:
    using json = nlohmann::ordered_json;

    alarm_list(const admin_backend& backend, time_point now)
        : backend_(backend), core_(backend.core()), state_(core_.state()), now_(now) {}

    [[nodiscard]] json all(const policy::standing& standing, const json& packages) const {
        auto alarms = json::array();
        for (const auto& [subject, item] : state_.alarms) {
            if (cluster::is_record_of_settings(subject)) continue;
            // The second is told below, in the words of this moment.
            if (is_of_the_absent(subject) || subject.ends_with(" package_down")) continue;
            alarms.push_back({{"severity", cluster::is_critical(subject, item) ? "critical" : "warning"},
                              {"since", item.since.us},
                              {"text", item.text + either_end(subject, item.text) + as_last_heard(subject)}});
            for (const auto& device : state_.config.cluster.stonith)
                if (cluster::is_wrong_device_alarm(subject, device.name)) alarms.back()["wrong_device"] = device.name;
        }
        for (const auto& item : packages)
            if (((item["state"] == "waiting" && item["next"].is_null()) || item["state"] == "lost") && is_fresh() &&
                !cluster::is_away(state_, item["name"]))
                alarms.push_back({{"severity", "critical"}, {"since", item["since"]}, {"text", item["reason"]}});
        for (const auto& [one, other] : standing.apart)
            alarms.push_back({{"severity", "warning"}, {"since", nullptr}, {"text", apart_text(one, other)}});
        add_stall(alarms);
        add_waiting_reports(alarms);
        add_daemons_that_stand_still(alarms);
        add_crashing_daemons(alarms);
        add_changing_links(alarms);
        add_unanswered_links(alarms);
        add_unreached_packages(alarms);
        add_packages_without_subnet(alarms);
        add_failed_fence_tests(alarms);
        add_own_troubles(alarms);
        add_unwatched(alarms);
        return alarms;
    }

private:
    [[nodiscard]] bool is_fresh() const { return is_led(core_.look(now_)); }

    void add_own_troubles(json& alarms) const {
        if (auto trouble = backend_.restart_trouble(); !trouble.empty())
            alarms.push_back({{"severity", "warning"}, {"since", nullptr}, {"no_restart", true}, {"text", trouble}});
        for (const auto& hint : {upgrade_hint(), backend_.key_warning()})
            if (!hint.empty()) alarms.push_back({{"severity", "warning"}, {"since", nullptr}, {"text", hint}});
        if (auto names = foreign_with_packages(); !names.empty())
            alarms.push_back({{"severity", "critical"},
                              {"since", nullptr},
                              {"text", names + " leads another cluster, so packages may run twice"}});
    }

    void add_unwatched(json& alarms) const {
        for (const auto& source : state_.config.cluster.event_sources)
            if (is_fresh() && state_.formed() && !state_.reader_of(source))
                alarms.push_back({{"severity", "warning"},
                                  {"since", nullptr},
                                  {"text", "nobody reads " + source.name +
                                               ": no node that may is up, and what was heard of it may be over"}});
        for (const auto& [id, item] : state_.detached)
            if (cluster::is_silent_detached(state_, id) && is_fresh())
                alarms.push_back({{"severity", "warning"},
                                  {"since", state_.nodes.at(id).status_by.when.us},
                                  {"text", silent_text(state_.node_name(id))}});
        if (state_.formed() && state_.config.cluster.fencing == cluster_config::fencing_mode::none)
            alarms.push_back({{"severity", "critical"},
                              {"since", nullptr},
                              {"configured", true},
                              {"text", "fencing none: nothing proves that a lost node is dead"}});
    }

    // The alarm of a failed fence ends when its node boots, but that repairs no device.
    void add_failed_fence_tests(json& alarms) const {
        for (const auto& device : state_.config.cluster.stonith)
            for (const auto& [id, item] : state_.nodes)
                if (cluster::needs_another_test(state_, device.name, id) &&
                    !state_.alarms.contains(cluster::failed_test_alarm(device.name, item.name)) &&
                    !state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::fence_failed, item.name)))
                    alarms.push_back({{"severity", "warning"},
                                      {"since", state_.fences.at(id).confirmed.us},
                                      {"text", cluster::overtaken_device(state_, id) == device.name
                                                   ? cluster::overtaken_text(state_, id)
                                                   : cluster::failed_test_text(device.name, item.name)}});
    }

    // The node that hears nothing raises the alarm about a link. But the other one may be unable to send.
    [[nodiscard]] const char* either_end(const std::string& alarm, const std::string& text) const {
        const auto end = alarm.find(cluster::link_alarm("", ""));
        if (end == std::string::npos || text.contains(cluster::own_link_fault)) return "";
        if (cluster::nodes_up(state_) < 2)
            return ". That was seen while another node was up, and the fault may have been at its end";
        if (cluster::nodes_up(state_) == 2) return ". With two nodes, the fault may be at either end";
        for (const auto& [id, node] : state_.nodes)
            if (node.status == node_status::up &&
                !state_.alarms.contains(cluster::link_alarm(alarm.substr(0, end), node.name)))
                return "";
        return ". All nodes say that, so any end may have the fault: see hactl status on each node";
    }

    [[nodiscard]] std::string command_to_repeat(node_id target) const {
        const auto fence = state_.fences.find(target);
        const auto device = fence == state_.fences.end() ? "" : cluster::device_asked_for(fence->second.request);
        return "hactl node fence " + state_.node_name(target) + (device.empty() ? "" : " --device " + device);
    }

    [[nodiscard]] std::string as_last_heard(const std::string& alarm) const {
        if (alarm.starts_with(cluster::subject_of(cluster::alarm_kind::notifier_fails)))
            return ". That was its last try. A repair shows at its next event, or when you change the notifier";
        if (alarm == cluster::subject_of(cluster::alarm_kind::links_taken_back))
            return ". The next hactl cluster apply ends this alarm; first see whether your cluster.conf still has them";
        for (const auto& [id, node] : state_.nodes) {
            const bool is_up = node.status == node_status::up;
            if (!is_up && alarm.ends_with(cluster::stray_alarm("", node.name)))
                return cluster::stray_as_last_heard(node.name);
            if (is_up && alarm.ends_with(cluster::stray_alarm("", node.name)))
                return ". The node sees a repair within 30 s";
            if (is_up && alarm == cluster::subject_of(cluster::alarm_kind::fence_failed, node.name))
                return " (That was the last try. After a repair, test it again: " + command_to_repeat(id) + ")";
        }
        return {};
    }

    void add_unreached_packages(json& alarms) const {
        if (state_.alarms.empty() || !is_fresh() || cluster::nodes_up(state_) < 2) return;
        for (const auto& config : state_.config.packages) {
            auto item = state_.packages.find(config.name);
            if (item == state_.packages.end() || item->second.phase != package_phase::running) continue;
            const auto owner = item->second.owner;
            auto link = cluster::doubtful_link_of(state_, config, owner);
            // That may be the link of a package beside this one.
            if (!link.empty() && !cluster::has_address_beside(state_, config, link, owner)) {
                link.clear();
                for (const auto& other : effective_links(state_.config.cluster))
                    if (state_.alarms.contains(cluster::link_alarm(other.name, state_.node_name(owner))) &&
                        cluster::has_address_beside(state_, config, other.name, owner))
                        link = other.name;
            }
            if (link.empty() || cluster::has_subnet_down(state_, config, owner)) continue;
            alarms.push_back(
                {{"severity", "warning"},
                 {"since", nullptr},
                 {"text", "clients may not reach package " + config.name + ", because heartbeat link " + link +
                              " in their network is down. Try its address; if that is silent: hactl package move " +
                              config.name + " NODE"}});
        }
    }

    void add_packages_without_subnet(json& alarms) const {
        if (!is_fresh()) return;
        std::map<std::string, std::string> names;  // by subnet and node
        for (const auto& config : state_.config.packages)
            for (const auto& subnet : policy::awaited_subnets(state_, config)) {
                const auto& owner = state_.nodes.at(state_.packages.at(config.name).owner);
                if (owner.status != node_status::up) continue;
                auto& list = names[subnet + " is down on " + owner.name];
                list.append(list.empty() ? "" : ", ").append(config.name);
            }
        for (const auto& [loss, packages] : names)
            alarms.push_back({{"severity", "critical"},
                              {"since", nullptr},
                              {"text", fmt::format("clients can't reach {}, because subnet {}. A package stays there "
                                                   "until another node can take it: look at the cables and the switch",
                                                   packages, loss)}});
    }

    void add_stall(json& alarms) const {
        auto stall = core_.stall(now_);
        // Where the log has arrived, its own alarm says it.
        if (!stall.decides_nothing)
            std::erase_if(stall.behind,
                          [this](node_id id) { return id != core_.self() && cluster::gets_no_log(state_, id); });
        if (stall.empty()) return;
        std::string names;
        for (node_id id : stall.behind) names += (names.empty() ? "" : ", ") + state_.node_name(id);
        bool is_old = stall.decides_nothing || std::count(stall.behind.begin(), stall.behind.end(), core_.self()) > 0;
        auto leader = state_.node_name(core_.log().leader());
        auto text = names.empty() ? "the leader " + leader + " gets no entry of the log confirmed"
                                  : "the leader " + leader + " hears " + names + ", but its log does not arrive there";
        if (stall.decides_nothing) text += ". Nothing is decided meanwhile, not even a failover";
        if (is_old) text += ". This status may be out of date";
        text.append(". ").append(node::causes_of_a_stall);
        alarms.push_back({{"severity", is_old ? "critical" : "warning"}, {"since", nullptr}, {"text", text}});
    }

    [[nodiscard]] bool has_long_given_no_answer(node_id other) const {
        const auto name = state_.node_name(other);
        for (const auto& link : backend_.links())
            for (const auto& peer : link.peers)
                if (peer.name == name && peer.gives_no_answer) return true;
        return false;
    }

    void add_waiting_reports(json& alarms) const {
        const auto seen = core_.look(now_);
        const bool is_unheard = seen.raft.leader() && !seen.raft.leads() && !node::hears_us(seen, seen.raft.leader());
        for (const auto& [id, item] : state_.nodes) {
            const bool is_mute = id == core_.self() && is_unheard && has_long_given_no_answer(seen.raft.leader());
            if (!is_mute && !core_.reports_wait(id, now_)) continue;
            auto text = item.name +
                        " is heard, but its reports to the leader are not confirmed. A package that fails there may "
                        "not fail over until they are. " +
                        node::causes_of_a_stall;
            if (id == core_.self() && is_unheard)
                text = item.name + " hears the leader, but the leader does not hear it. Look at the firewalls of both";
            alarms.push_back({{"severity", "critical"}, {"since", nullptr}, {"text", std::move(text)}});
        }
    }

    void add_daemons_that_stand_still(json& alarms) const {
        const auto seen = core_.look(now_);
        for (const auto& [id, item] : state_.nodes) {
            if (item.status != cluster::node_status::up || !daemon_stands_still(seen, id)) continue;
            auto text = "the daemon of " + item.name +
                        " stands still, but its machine lives. Nobody watches its packages. The cluster waits for "
                        "daemon_restart_time, and then counts the node as lost";
            if (is_fresh() && !fence_levels(state_.config.cluster, item.name).empty())
                text += ". To end the wait: hactl node fence " + item.name;
            alarms.push_back({{"severity", "critical"}, {"since", nullptr}, {"text", std::move(text)}});
        }
    }

    // The guard waits longer before each next start, and that may become longer than member_timeout.
    void add_crashing_daemons(json& alarms) const {
        constexpr duration lately{60'000'000};
        constexpr int crashes_min = 4;
        const auto& history = core_.history();
        const auto wall = core_.look(now_).wall;
        std::map<std::string, int> crashes;
        for (auto item = history.rbegin(); item != history.rend() && duration{wall.us - item->when.us} < lately; ++item)
            if (item->event == "daemon_failed" && item->when <= wall) ++crashes[item->node];
        for (const auto& [name, count] : crashes) {
            if (count < crashes_min) continue;
            auto text = "the daemon of " + name + " has failed " + std::to_string(count) +
                        " times in the last minute. If that goes on, the node may be lost and fenced";
            alarms.push_back({{"severity", "warning"}, {"since", nullptr}, {"text", std::move(text)}});
        }
    }

    void add_changing_links(json& alarms) const {
        if (!state_.former_links) return;
        alarms.push_back({{"severity", "warning"},
                          {"since", state_.former_links->by.when.us},
                          {"text",
                           "the new heartbeat links do not join all nodes yet. Keep the former addresses and ports: "
                           "the cluster may depend on them, and may take the change back"}});
    }

    // Only the other node misses beats. It raises an alarm only if it hears nobody at all on that link.
    void add_unanswered_links(json& alarms) const {
        for (const auto& link : backend_.links()) {
            std::string names;
            for (const auto& peer : link.peers)
                if (peer.gives_no_answer && is_heard(core_, link, peer, now_) &&
                    !state_.alarms.contains(cluster::link_alarm(link.name, peer.name)))
                    names += (names.empty() ? "" : ", ") + peer.name;
            if (names.empty()) continue;
            alarms.push_back({{"severity", "warning"},
                              {"since", nullptr},
                              {"text", "link " + link.name + " works in one direction only: " + core_.name() +
                                           " hears " + names + " there, but gets no answer. Look at the firewalls"}});
        }
    }

    [[nodiscard]] std::string apart_text(node_id one, node_id other) const {
        return state_.node_name(one) + " and " + state_.node_name(other) +
               " do not hear each other directly, and depend on a third node: look at their routes and firewalls";
    }
    [[nodiscard]] std::string foreign_with_packages() const {
        for (const auto& name : foreign_nodes(core_.look(now_)))
            if (core_.heard().elsewhere().at(name).leads_with_packages) return name;
        return {};
    }

    static std::string silent_text(const std::string& name) {
        return "node " + name +
               " is detached and not heard: its service is stopped there or was reset, or the machine is off, and then "
               "its packages "
               "are down. If it is off: hactl node fence " +
               name + ", or without a fencing device hactl cluster run --certify-down " + name;
    }

    // That a fencing device does not answer a node says nothing while that node is not there.
    [[nodiscard]] bool is_of_the_absent(const std::string& alarm) const {
        return std::any_of(state_.nodes.begin(), state_.nodes.end(), [&](const auto& node) {
            auto there = node.second.status == node_status::up;
            return !there && std::any_of(state_.config.cluster.stonith.begin(), state_.config.cluster.stonith.end(),
                                         [&](const auto& device) {
                                             auto own = cluster::device_alarm(device.name, node.second.name);
                                             return alarm == own || alarm.starts_with(own + " for ");
                                         });
        });
    }

    const admin_backend& backend_;
    const node::node& core_;
    const cluster::state& state_;
    time_point now_;
};

}  // namespace

nlohmann::ordered_json status_alarms(const admin_backend& backend, const policy::standing& standing,
                                     const nlohmann::ordered_json& packages, time_point now) {
    return alarm_list(backend, now).all(standing, packages);
}

}  // namespace mainstay::runtime
