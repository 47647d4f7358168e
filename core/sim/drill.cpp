#include "sim/drill.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "cluster/dependents.hpp"
#include "cluster/log/waiting.hpp"
#include "node/standing.hpp"
#include "policy/next_nodes.hpp"
#include "sim/configuration.hpp"

namespace mainstay::sim {

namespace {

std::string or_nowhere(const std::string& node) { return node.empty() ? "nowhere" : "on " + node; }

std::ptrdiff_t halts_in(const policy::forecast& seen) {
    return std::count_if(seen.entries.begin(), seen.entries.end(),
                         [](const auto& entry) { return entry.text.ends_with(": halted"); });
}

// min_package_node counts the packages that run. A forecast can't know which halt ends first, or whether one outlasts
// a successor_halt_timeout.
bool depends_on_order_of_halts(const policy::forecast& seen) {
    auto is_by_count = [](const auto& entry) { return entry.text.contains("(min_package_node)"); };
    const bool may_not_wait = seen.after.configuration_text.contains("successor_halt_timeout");
    return halts_in(seen) > 1 &&
           std::count_if(seen.entries.begin(), seen.entries.end(), is_by_count) > (may_not_wait ? 0 : 1);
}

// Its own clients are halted because it has to leave, but what it needs is back before they have ended.
bool escapes_its_halt(const policy::forecast& seen, const std::string& package) {
    auto says = [&seen](const std::string& words) {
        return std::any_of(seen.entries.begin(), seen.entries.end(),
                           [&words](const auto& entry) { return entry.text.contains(words); });
    };
    return says("needs " + package + ", which leaves: needs ") && !says("halt " + package + " on ");
}

// The package has that policy, or its place depends on a package that has it.
bool follows_min_package_node(const cluster::state& state, const std::string& name) {
    return std::ranges::any_of(state.config.packages, [&](const auto& each) {
        return each.failover_policy == package_config::failover::min_package_node &&
               (each.name == name || cluster::tied_packages(state, each.name).contains(name));
    });
}

}  // namespace

std::string drill::configuration_from(std::string text) {
    for (auto at = text.find("generic_resource"); at != std::string::npos; at = text.find("generic_resource"))
        text.erase(at, text.find('\n', at) - at);
    // The check refuses automatic failback with weights, so no promise holds for it.
    const std::string failback = "failback_policy automatic\n";
    for (auto at = text.rfind(failback); at != std::string::npos; at = text.rfind(failback, at - 1))
        if (text.find("weight_name", at) < text.find("package_name", at)) text.erase(at, failback.size());
    return text.insert(text.find(" stonith_timeout"), " stonith_probe_interval 15s\n");
}

void drill::step(dice random) {
    static constexpr std::array all{&drill::give_command,
                                    &drill::give_command,
                                    &drill::give_command,
                                    &drill::give_command,
                                    &drill::give_command,
                                    &drill::give_command,
                                    &drill::lose_node,
                                    &drill::lose_node,
                                    &drill::lose_node_in_haste,
                                    &drill::lose_node_in_haste,
                                    &drill::lose_node_in_haste,
                                    &drill::cut_node_off,
                                    &drill::lose_subnet,
                                    &drill::lose_package,
                                    &drill::lose_device,
                                    &drill::stop_service,
                                    &drill::repair,
                                    &drill::repair};
    random_ = random;
    if (const auto* witness = draw_witness()) return (this->*all.at(random_.below(all.size())))(*witness);
    repair_all();
    come_to_rest(after_a_loss);
}

void drill::repair(const node::node& /*witness*/) {
    random_.chance(0.6) ? repair_all() : repair_node(random_.pick(world_.names()));
    come_to_rest(after_a_loss);
}

void drill::repair_all() {
    tell("everything is repaired");
    world_.no_device_for({});
    world_.arbitrator_out_of_reach("");
    for (const auto* name : {"a1", "a2"}) world_.arbitrator_up(name, true);
    for (const auto& name : world_.names()) repair_node(name);
}

void drill::repair_node(const std::string& name) {
    world_.machine_breaks(name, false);
    world_.power_on(name);
    world_.start_daemon(name);
    world_.subnet(name, random_configuration::subnet, true);
}

// A fence that fails is tried for ever.
void drill::come_to_rest(int quiet_seconds) {
    auto is_in_a_tie = [this](const std::string& name) {
        return world_.daemon(name) != nullptr && !world_.daemon(name)->tie_attempts().empty();
    };
    // A node that has lost a subnet waits three times as long in a tie.
    auto enough = [&] {
        return quiet_seconds * (std::any_of(world_.names().begin(), world_.names().end(), is_in_a_tie) ? 2 : 1);
    };
    for (int quiet = 0, all = 0; quiet < enough() && all < rest_seconds_max && world_.violation().empty(); ++all) {
        const auto before = world_.committed();
        world_.run_until(world_.now() + duration{1'000'000});
        quiet = world_.committed() == before ? quiet + 1 : 0;
    }
}

void drill::give_command(const node::node& witness) {
    const auto asked = draw_command(witness.state());
    const bool is_so = !cluster::is_so_already(witness.state(), asked).empty();
    const auto seen = is_so ? foresee(witness, policy::nothing_new{}) : foresee(witness, policy::asked{"admin", asked});
    if (!seen) return;
    const auto before = running(witness.state());
    const auto losses = times_of("power_off");
    world_.count("mark_plan_tried");
    world_.admin(std::string(witness.name()), asked);
    come_to_rest();
    if (times_of("power_off") != losses) world_.violated("harmless command: a machine has lost its power");
    if (std::holds_alternative<cluster::package_move>(asked)) expect_running(before, "harmless move");
    expect_as_foreseen(*seen);
}

bool drill::is_promised(const node::node& witness, const std::string& victim) const {
    const auto standing = node::standing_of(witness, world_.time_of(witness.name()), world_.wall());
    for (const auto& item : policy::single_faults(witness.state(), standing)) {
        if (item.what != policy::fault::kind::node || item.name != victim) continue;
        tell(fmt::format("{} about the loss of {}: {}", witness.name(), victim,
                         item.why.empty() ? "survived" : item.why));
        return item.why.empty();
    }
    return false;
}

void drill::try_promise(const std::string& victim, places packages) {
    world_.count("mark_promise_tried");
    world_.machine_breaks(victim, true);
    const auto losses = times_of("power_off");
    // A voter that is still booting is silent, and may be fenced in a tie.
    const auto voters = world_.committed_voters().voters;
    const bool one_boots = std::any_of(world_.names().begin(), world_.names().end(), [&](const auto& name) {
        auto is_it = [&](const auto& voter) { return voter.store == world_.store_of(name); };
        return world_.is_booting(name) && std::any_of(voters.begin(), voters.end(), is_it);
    });
    come_to_rest(after_a_loss);
    if (draw_witness() == nullptr) world_.violated("promise of a quorum: nobody leads");
    if (times_of("power_off") != losses && !one_boots)
        world_.violated("promise of peace: another machine has lost its power");
    std::erase_if(packages, [&victim](const auto& item) { return item.first.ends_with('@' + victim); });
    expect_running(packages, "promise of a failover");
}

void drill::lose_node(const node::node& witness) {
    const auto& state = witness.state();
    const auto victim = random_.pick(world_.names());
    const auto seen = foresee(witness, policy::node_fails{state.find_node(victim)});
    if (!seen) return;
    if (is_promised(witness, victim)) {
        const policy::plan made(state);
        policy::next_nodes next(state, made, world_.wall());
        places announced;
        // NEXT can't know whether a halt ends before the fence, and with min_package_node that matters.
        auto is_certain = [&](const std::string& name) {
            return halts_in(*seen) == 0 || !follows_min_package_node(state, name);
        };
        for (const auto& [name, node] : running(state))
            if (node == victim && is_certain(name))
                announced[name] = next.of(name) ? state.node_name(next.of(name)) : "";
        try_promise(victim, running(state));
        for (const auto& [name, node] : announced) expect_on(name, node, "NEXT");
    } else {
        world_.machine_breaks(victim, true);
        come_to_rest(after_a_loss);
    }
    expect_as_foreseen(*seen);
}

// A promise has to hold from the moment when it is given: also during a move, or just after a node has come back.
void drill::lose_node_in_haste(const node::node& witness) {
    if (random_.chance(0.5)) {
        const auto repaired = random_.pick(world_.names());
        repair_node(repaired);
        // A node that has booted needs 15 s to miss the arbitrator, as the manual says.
        if (world_.reaches_no_arbitrator(repaired)) return come_to_rest(after_a_loss);
    } else {
        world_.admin(std::string(witness.name()), draw_command(witness.state()));
    }
    world_.run_until(world_.now() + random_.between(duration{50'000}, duration{3'000'000}));
    const auto victim = random_.pick(world_.names());
    const auto* asked = draw_witness();
    if (asked == nullptr || !is_promised(*asked, victim)) return come_to_rest(after_a_loss);
    places staying;
    if (const auto seen = foresee(*asked, policy::nothing_new{}))
        for (const auto& item : seen->packages)
            if (item.before && item.after && !place_of(item.name).empty()) staying[item.name] = place_of(item.name);
    // The forecast covers only the nodes that are up. A node that joins later may get a package.
    const auto& state = asked->state();
    if (std::any_of(state.nodes.begin(), state.nodes.end(), [this](const auto& item) {
            return item.second.status != cluster::node_status::up && world_.powered(item.second.name);
        }))
        std::erase_if(staying, [&](const auto& item) { return !state.find_package(item.first)->dependencies.empty(); });
    try_promise(victim, std::move(staying));
}

void drill::isolate(const std::string& name, bool apart) {
    for (const auto& other : world_.names()) {
        world_.cut(name, other, apart);
        world_.cut(other, name, apart);
    }
}

void drill::cut_node_off(const node::node& witness) {
    const auto name = random_.pick(world_.names());
    const auto seen = foresee(witness, policy::link_fails{witness.state().find_node(name), ""});
    if (!seen) return;
    isolate(name, true);
    come_to_rest(after_a_loss);
    expect_as_foreseen(*seen);
    isolate(name, false);
    come_to_rest(after_a_loss);
}

void drill::close_firewall(dice random) {
    random_ = random;
    const auto* witness = draw_witness();
    const auto name = random_.pick(world_.names());
    if (witness == nullptr || (world_.daemon(name) != nullptr && !is_promised(*witness, name))) return;
    const auto before = witness->state().packages;
    const auto packages = running(witness->state());
    const auto id = witness->state().find_node(name);
    auto is_there = [id](const auto& item) { return item.second.active() && item.second.owner == id; };
    if (std::any_of(before.begin(), before.end(), is_there)) return;
    const bool inwards = random_.chance(0.7);
    world_.firewall(name, inwards, true);
    if (random_.chance(0.3)) world_.power_off(name);
    repair_node(name);
    come_to_rest(after_a_loss);
    for (const auto& [package, node] : packages) {
        expect_on(package, node, "harmless firewall");
        const auto* owner = world_.daemon(node);
        if (owner != nullptr && owner->state().packages.at(package).generation != before.at(package).generation)
            world_.violated("harmless firewall: " + package + " was started anew");
    }
    world_.firewall(name, inwards, false);
    come_to_rest(after_a_loss);
}

void drill::lose_package(const node::node& witness) {
    const auto& config = random_.pick(witness.state().config.packages);
    const auto& service = config.services.front();
    // No forecast counts on the second chance of a client (node/lead/second_chance.hpp).
    if (service.by_script() || service.restart_max != 0U || !config.dependencies.empty()) return;
    const auto seen = foresee(witness, policy::package_fails{config.name});
    if (!seen) return;
    world_.kill_service(place_of(config.name), config.name);
    come_to_rest();
    expect_as_foreseen(*seen);
}

// An orderly stop must not do more harm than the loss of the node.
void drill::stop_service(const node::node& witness) {
    const auto name = std::string(witness.name());  // it has to outlast the daemon
    if (!witness.state().detached.empty()) return;
    auto packages = is_promised(witness, name) ? running(witness.state()) : places();
    std::erase_if(packages, [&name](const auto& item) { return item.first.ends_with('@' + name); });
    const auto losses = times_of("power_off");
    tell("systemctl stop on " + name);
    world_.leave(name);
    come_to_rest(after_a_loss);
    if (times_of("power_off") != losses) world_.violated("peaceful stop: a machine has lost its power");
    expect_running(packages, "harmless stop");
}

void drill::lose_subnet(const node::node& witness) {
    const auto& state = witness.state();
    const auto name = random_.pick(world_.names());
    const auto id = state.find_node(name);
    const auto seen = foresee(witness, policy::asked{name, cluster::subnet_seen{id, state.nodes.at(id).boot,
                                                                                random_configuration::subnet, false}});
    if (!seen || world_.daemon(name) == nullptr) return;
    world_.subnet(name, random_configuration::subnet, false);
    come_to_rest();
    expect_as_foreseen(*seen);
}

void drill::lose_device(const node::node& /*witness*/) {
    const auto name = random_.pick(world_.names());
    const auto kind = random_.below(5);
    if (kind < 2) world_.no_device_for({name});
    if (kind == 2) world_.no_device_for({world_.names().begin(), world_.names().end()});
    if (kind == 3) world_.arbitrator_out_of_reach(name);
    if (kind == 4) world_.arbitrator_up("a1", false);
    tell("a device is out of reach");
    come_to_rest(after_a_loss);
}

// Any node that knows a leader; or null.
const node::node* drill::draw_witness() {
    std::vector<const node::node*> all;
    for (const auto& name : world_.names())
        if (const auto* daemon = world_.daemon(name);
            daemon != nullptr && node::outset_of(*daemon, world_.time_of(name), world_.wall()).leader)
            all.push_back(daemon);
    return all.empty() ? nullptr : random_.pick(all);
}

cluster::command_body drill::draw_command(const cluster::state& state) {
    const auto package = random_.pick(state.config.packages).name;
    const auto node = random_.pick(world_.names());
    return random_.pick(std::vector<cluster::command_body>{
        cluster::package_move{package, node}, cluster::package_move{package, ""}, cluster::package_halt_asked{package},
        cluster::package_start_asked{package, node}, cluster::package_switching{package, "", true},
        cluster::package_switching{package, "", false}, cluster::package_switching{package, node, true},
        cluster::package_switching{package, node, false}, cluster::package_pin{package, node, "drill", {}},
        cluster::package_pin{package, "", "", {}}, cluster::node_admin{node, false}, cluster::node_admin{node, true},
        cluster::node_detach{node, "drill"}, cluster::node_attach{}, cluster::cluster_admin{random_.chance(0.8)},
        cluster::package_maintenance{package, "", random_.chance(0.5), "drill", {}}});
}

std::uint64_t drill::times_of(std::string_view what) const {
    const auto found = world_.happened().find(what);
    return found == world_.happened().end() ? 0 : found->second;
}

std::string drill::place_of(const std::string& package) const {
    const auto active = world_.active_on(package);
    return active.empty() ? "" : active.front();
}

drill::places drill::running(const cluster::state& state) const {
    places all;
    for (const auto& [name, item] : state.packages)
        if (auto node = place_of(name); !node.empty()) all[name] = std::move(node);
    return all;
}

result<policy::forecast> drill::foresee(const node::node& witness, policy::happening what) const {
    const auto from = node::outset_of(witness, world_.time_of(witness.name()), world_.wall());
    auto seen = policy::foresee(witness.state(), from, {std::move(what)});
    if (seen)
        for (const auto& item : seen->entries) tell(witness.name() + " foresees: " + item.text);
    return seen;
}

void drill::expect_as_foreseen(const policy::forecast& seen) {
    // What a client needs may be back before the client's turn to halt has come. A forecast can't know such times.
    for (const auto& item : seen.packages) {
        const auto halt = "halt " + item.name + " on " + place_of(item.name) + ": needs ";
        auto is_it = [&halt](const auto& entry) { return entry.text.starts_with(halt); };
        const bool has_stayed = !item.after || seen.after.node_name(item.after) != place_of(item.name);
        if (has_stayed && std::any_of(seen.entries.begin(), seen.entries.end(), is_it)) return;
        if (escapes_its_halt(seen, item.name)) return;
    }
    if (depends_on_order_of_halts(seen)) return;
    for (const auto& item : seen.packages) {
        const auto node = item.after ? seen.after.node_name(item.after) : "";
        // Nobody knows what has become of a detached node.
        if (!seen.after.is_detached(item.after)) expect_on(item.name, node, "forecast: " + seen.happenings.front());
    }
}

void drill::expect_on(const std::string& package, const std::string& node, const std::string& because) {
    if (const auto real = place_of(package); real != node)
        world_.violated(
            fmt::format("{}: {} runs {}, and not {}", because, package, or_nowhere(real), or_nowhere(node)));
}

void drill::expect_running(const places& packages, const std::string& because) {
    for (const auto& [name, node] : packages)
        if (place_of(name).empty()) world_.violated(fmt::format("{}: {} ran on {}, and is down", because, name, node));
}

void drill::tell(const std::string& text) const {
    if (world_.trace) world_.trace("-- " + text);
}

}  // namespace mainstay::sim
