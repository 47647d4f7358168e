// The commands that need more than one line in the table: which log command they mean, and what they look up first.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "cluster/fence_test.hpp"
#include "cluster/staying.hpp"
#include "model/problem.hpp"
#include "node/operations.hpp"
#include "node/peers/hearing.hpp"
#include "policy/next_nodes.hpp"
#include "runtime/admin/fresh_look.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/admin/quorum.hpp"
#include "runtime/admin/script_calls.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/clock.hpp"
#include "runtime/host_addresses.hpp"

namespace mainstay::runtime::handlers {

namespace {

std::string relay_text(const admin_request& r, node_id node) {
    return needs_as_relay(r.state(), standing_of(r.core(), r.backend().links(), boot_now()), node);
}

json relays_in_plan(const admin_request& r) {
    auto more = json::object();
    if (auto why = r.is_true("plan") ? relay_text(r, r.state().find_node(r.text("node"))) : ""; !why.empty())
        more["relays"] = why;
    return more;
}

// The nodes that could get a package from the halted one, and may have a dead link without an alarm.
std::vector<std::string> untried_in_plan(const admin_request& r) {
    const auto& state = r.state();
    const auto halted = state.find_node(r.text("node"));
    auto is_there = [halted](const auto& item) { return item.second.active() && item.second.owner == halted; };
    std::vector<std::string> names;
    if (!r.is_true("plan") || std::none_of(state.packages.begin(), state.packages.end(), is_there)) return names;
    for (node_id id : r.core().links().untried(r.core().look(boot_now())))
        if (id != halted && state.may_host(id)) names.push_back(state.node_name(id));
    return names;
}

// `then` has the alarms of a fresh look. The leader does not know them yet, and would still choose an unfit node.
std::string against_move_after(const cluster::state& then, const cluster::state& state,
                               const cluster::package_move& move) {
    if (const auto node = policy::new_node_of(state, move); node != policy::new_node_of(then, move))
        return policy::against_sending(then, cluster::package_move{move.package, state.node_name(node)});
    return policy::against_sending(then, move);
}

}  // namespace

bool look_up_package(admin_request& r) {
    auto name = r.text("package");
    if (name.empty()) return true;
    if (r.state().formed() && r.state().find_package(name) == nullptr) {
        std::vector<std::string_view> words;
        for (const auto& known : r.state().config.packages) words.push_back(known.name);
        r.error(not_found, "there is no package " + name, {{"nearest", nearest_word(name, words)}});
        return false;
    }
    auto where = r.node_name();
    if (auto given = r.text("node"); !given.empty() && given != where) {
        r.error(bad_params, name + " is not on node " + given);
        return false;
    }
    return where.empty() || !r.state().formed() || r.needs_node(where);
}

std::string node_of_resource(const admin_request& r) { return r.has("node") ? r.text("node") : r.core().name(); }

bool look_up_resource(admin_request& r) {
    if (!r.needs_cluster()) return false;
    auto name = r.text("resource");
    if (name.empty()) return true;
    if (r.state().find_resource(name) != nullptr) return r.needs_node(node_of_resource(r));
    std::vector<std::string_view> words;
    for (const auto& package : r.state().config.packages)
        for (const auto& item : package.generic_resources) words.push_back(item.name);
    r.error(not_found, "no package has a generic resource " + name, {{"nearest", nearest_word(name, words)}});
    return false;
}

void package_start(admin_request& r) {
    auto without = r.params().find("without");
    bool given = r.has("without");  // the check of roles asks the same
    if (!r.has("to") && !given) return submit(r, cluster::package_start_asked{r.package_name(), r.node_name()});
    auto steps = r.names_in("without");
    if (given && (!without->is_array() || without->size() != steps.size()))
        return r.error(bad_params, "without is a list of steps", {{"expected", "[\"service\"]"}});
    submit(r, cluster::partial_start_asked{r.package_name(), r.node_name(), r.text("to"), std::move(steps)});
}

void package_halt(admin_request& r) {
    auto name = r.package_name();
    auto where = r.node_name();
    if (r.is_true("partial")) {
        if (where.empty()) return submit(r, cluster::partial_halt_asked{name});
        return r.error(bad_params, "what was started partly runs on one node", {{"expected", "no node"}});
    }
    if (where.empty()) return submit(r, cluster::package_halt_asked{name});
    submit(r, cluster::package_halt_asked_on{name, where});
}

void package_move(admin_request& r) {
    const cluster::package_move move{r.package_name(), r.node_name()};
    look_afresh(r, policy::places_of_move(r.state(), move),
                [move, known = r.state().applied, asked = wall_now()](admin_request& self, const auto& then) {
                    auto wrong = node::against_overtaken_move(self.core().history(), move.package, known, asked);
                    if (wrong.empty() && then) wrong = against_move_after(*then, self.state(), move);
                    self.assumed = then;
                    wrong.empty() ? submit(self, move) : self.error(refused, wrong);
                });
}

void package_enable(admin_request& r) {
    if (!r.is_true("if_new")) return submit(r, cluster::package_switching{r.package_name(), r.node_name(), true});
    if (!r.node_name().empty()) return r.error(bad_params, "if_new is for all nodes", {{"expected", "no node"}});
    submit(r, cluster::package_first_enable{r.package_name()});
}

void package_disable(admin_request& r) {
    if (r.text("reason").empty()) return submit(r, cluster::package_switching{r.package_name(), r.node_name(), false});
    submit(r, cluster::package_disable{r.package_name(), r.node_name(), r.text("reason")});
}

void package_maintenance(admin_request& r) {
    auto name = r.package_name();
    cluster::package_maintenance asked{name, r.node_name(), r.is_true("on"), r.text("reason"), r.until()};
    auto found = r.state().packages.find(name);
    bool looks = !asked.on && !r.is_true("plan") && found != r.state().packages.end() && found->second.maintained &&
                 found->second.phase == cluster::package_phase::running;
    if (!looks) return submit(r, std::move(asked));
    // The end of maintenance depends on which parts are up now, so a new look goes into the log first. If nobody can
    // look, the last look counts.
    r.backend().ask(
        cluster::command_body{cluster::parts_look{name, {}}}, r.actor(), r.patience(), [](const auto&) {},
        [self = r.shared_from_this(), asked](const node::admin_done& look) {
            auto now = self->state().packages.find(asked.package);
            bool is_open =
                now != self->state().packages.end() && now->second.maintained && now->second.maintained->awaits_look();
            if (look.result == node::admin_result::done || !is_open) return submit(*self, asked);
            self->error(refused, "package " + asked.package + " stays in maintenance: its checks have not ended yet");
        });
}

void node_run(admin_request& r) {
    auto name = r.text("node");
    auto id = r.state().find_node(name);
    if (cluster::has_left(r.state(), id) && cluster::is_shutting_down(r.state(), id))
        return r.error(refused, "the service of node " + name + " is stopped. There: systemctl start mainstay");
    submit(r, cluster::node_admin{name, true});
}

void node_halt(admin_request& r) {
    const cluster::command_body asked{cluster::node_admin{r.text("node"), false}};
    auto more = relays_in_plan(r);
    if (auto names = untried_in_plan(r); !names.empty()) more["untried"] = std::move(names);
    if (!r.is_true("plan") || !r.state().formed()) return submit(r, asked);
    look_afresh(r, policy::places_of_node_halt(r.state(), r.state().find_node(r.text("node"))),
                [asked, more](admin_request& self, const auto& then) {
                    self.assumed = then;
                    plan(self, asked, more, json());
                });
}

// Its daemon may end at any time afterwards.
void node_detach(admin_request& r) {
    auto name = r.text("node");
    const auto id = r.state().find_node(name);
    if (auto why = cluster::may_be_needed_as_relay(r.state(), id) ? relay_text(r, id) : ""; !why.empty())
        return r.error(refused, why +
                                    ". Without its daemon, one of them may be fenced. Repair the network first, or "
                                    "detach all nodes: hactl cluster detach");
    // It would hand its vote to the other node, and get it back afterwards. Then neither could go on alone.
    if (const auto other = node_without_vote(r.core()); other && id == r.core().log().leader())
        return r.error(refused, "node " + name + " has the only vote, because no arbitrator answers. After a detach " +
                                    r.state().node_name(other) +
                                    " would have one too, and the loss of either node would stop the cluster. Try "
                                    "again when an arbitrator answers");
    // The command itself waits a moment for the answer. An upgrade of a halted node goes by the plan.
    if (auto why = r.is_true("plan") ? node::against_ending_daemon(r.core().look(boot_now()), id) : ""; !why.empty())
        return r.error(refused, why);
    submit(r, cluster::node_detach{name, r.text("reason")});
}

void node_fence(admin_request& r) {
    auto node = r.text("node");
    if (auto name = r.text("device"); !name.empty() && r.state().find_node(node)) {
        std::string others;
        bool found = false;
        for (const auto& level : fence_levels(r.state().config.cluster, node))
            for (const auto* device : level) {
                found = found || device->name == name;
                others += (others.empty() ? "; it has: " : ", ") + device->name;
            }
        if (!found) return r.error(refused, "node " + node + " has no fencing device " + name + others);
        r.act_as(cluster::actor_with_device(r.actor(), name));
    }
    ask_node(r, cluster::command_body{cluster::fence_node{node}}, relays_in_plan(r), json());
}

// Without `confirm` it only shows what the administrator has to see first (R5).
void cluster_certify(admin_request& r) {
    node::certify_down asked;
    asked.nodes = r.names_in("nodes");
    asked.abandon = r.is_true("abandon");
    bool named = !asked.nodes.empty() && asked.nodes.size() == r.params().at("nodes").size();
    if (!r.is_true("confirm")) {
        auto wrong = named ? against_certifying(r.core().look(), asked) : std::string();
        if (!wrong.empty()) return r.error(refused, wrong);
        return r.answer(json::parse(certify_json(r.core(), boot_now())));
    }
    if (!named) return r.error(bad_params, "nodes is missing", {{"expected", "[\"node2\"]"}});
    ask_node(r, std::move(asked), json::object(), json());
}

void script_call(admin_request& r, std::string_view verb) {
    if (r.is_deeper_than(1)) return r.error(bad_params, "params has to be a flat object");
    auto asked = read_script_call(verb, dump(r.params()));
    if (!asked) return r.error(bad_params, asked.error().message);
    auto wrong = against_host_address(*asked, host_addresses(), r.core().here().runners());
    if (!wrong.empty()) return r.error(refused, wrong);
    ask_node(r, std::move(*asked), json::object(), json());
}

}  // namespace mainstay::runtime::handlers
