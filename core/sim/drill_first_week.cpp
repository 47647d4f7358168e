// The steps of a drill that an administrator meets in the first week. Each begins with a whole cluster, and none may
// cost what it promises to keep.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "model/syntax/print.hpp"
#include "model/timing.hpp"
#include "sim/drill.hpp"

namespace mainstay::sim {

namespace {

constexpr duration one_second{1'000'000};

bool is_whole(const cluster::state& state) {
    return state.detached.empty() && !state.halted &&
           std::all_of(state.nodes.begin(), state.nodes.end(), [](const auto& item) {
               return item.second.status == cluster::node_status::up && !item.second.halted;
           });
}

}  // namespace

void drill::first_week(dice random) {
    static constexpr std::array all{&drill::renumber,   &drill::name_absent_node,   &drill::restart_slow_package,
                                    &drill::wake_guest, &drill::lose_node_in_noise, &drill::stop_service};
    random_ = random;
    repair_all();
    come_to_rest(after_a_loss);
    const auto* witness = draw_witness();
    if (witness != nullptr && is_whole(witness->state())) (this->*all.at(random_.below(all.size())))(*witness);
}

void drill::apply(const std::string& name, const configuration& wanted) {
    world_.admin(name, cluster::command_body{cluster::configure{print_configuration(wanted), {}}});
    come_to_rest(after_a_loss);
}

// All heartbeat addresses change in one apply. If one of them is a typo, the change takes itself back.
void drill::renumber(const node::node& witness) {
    const auto asked = std::string(witness.name());
    const auto packages = running(witness.state());
    const auto losses = times_of("power_off") + times_of("mark_node_lost");
    auto wanted = witness.state().config;
    auto& nodes = wanted.cluster.nodes;
    const auto* third = nodes.front().interfaces.front().heartbeat_ip.front() == "10.0.0.1/24" ? "2" : "";
    auto address_of = [third](const std::string& name) { return fmt::format("10.0.0.{}{}", third, name.substr(1)); };
    for (auto& item : nodes) item.interfaces.front().heartbeat_ip = {address_of(item.name) + "/24"};
    const auto with_typo = random_.chance(0.5) ? random_.pick(world_.names()) : "";
    world_.count("mark_renumbered");
    if (!with_typo.empty()) world_.address(with_typo, address_of(with_typo), false);
    apply(asked, wanted);
    if (times_of("power_off") + times_of("mark_node_lost") != losses)
        world_.violated("harmless change of links: a node was lost");
    for (const auto& [package, node] : packages) expect_on(package, node, "harmless change of links");
    if (!with_typo.empty()) world_.address(with_typo, address_of(with_typo), true);
}

// A node is added to the files, and its machine never comes. The others are as safe as before.
void drill::name_absent_node(const node::node& witness) {
    const auto asked = std::string(witness.name());
    const auto victim = random_.pick(world_.names());
    if (!is_promised(witness, victim)) return;
    const auto before = witness.state().config;
    auto wanted = before;
    auto& added = wanted.cluster.nodes.emplace_back(before.cluster.nodes.front());
    added.name = "n9";
    added.interfaces.resize(1);
    added.interfaces.front().heartbeat_ip = {"10.0.0.99/24"};
    world_.count("mark_absent_node_named");
    apply(asked, wanted);
    if (const auto* daemon = draw_witness()) try_promise(victim, running(daemon->state()));
    repair_all();
    come_to_rest(after_a_loss);
    apply(asked, before);
}

// A database needs its time to end, and minutes to recover. Neither is a failure.
void drill::restart_slow_package(const node::node& witness) {
    const auto asked = std::string(witness.name());
    const auto& state = witness.state();
    const auto config = random_.pick(state.config.packages);
    const auto place = place_of(config.name);
    if (place.empty() || config.everywhere() || config.resources.empty() || config.run_script_timeout) return;
    if (!state.packages.at(config.name).switching || state.packages.at(config.name).maintained) return;
    const auto server = config.name + '/' + config.resources.front().name;
    const auto kills = times_of("mark_killed_early");
    world_.count("mark_slow_package");
    world_.services_end_in(config.name, one_second);
    const auto halt = world_.admin(asked, cluster::command_body{cluster::package_halt_asked{config.name}});
    come_to_rest();
    if (times_of("mark_killed_early") != kills) world_.violated("slow is not broken: a service got no time to end");
    world_.services_end_in(config.name, duration{0});
    if (const auto answer = world_.answer(halt); !answer || answer->result != node::admin_result::done) return;
    const auto recovery = random_.between(20 * one_second, 200 * one_second);
    const auto failures = times_of("mark_package_failed");
    world_.server_starts_in(server, recovery);
    world_.admin(asked, cluster::command_body{cluster::package_switching{config.name, "", true}});
    world_.run_until(world_.now() + recovery);
    world_.server_starts_in(server, duration{1'000});
    come_to_rest();
    if (times_of("mark_package_failed") != failures) world_.violated("slow is not broken: a start has failed");
}

// A guest sleeps through its failover, and wakes up alone. No device can switch it off, so it has to end by itself.
void drill::wake_guest(const node::node& witness) {
    const auto& cluster = witness.state().config.cluster;
    const auto package = random_.pick(witness.state().config.packages).name;
    const auto guest = place_of(package);
    if (guest.empty() || world_.names().size() < 3) return;
    const auto pause = timings_of(cluster).lease + random_.between(one_second, 30 * one_second);
    const bool halts = cluster.on_quorum_loss == cluster_config::quorum_loss::halt;
    const auto to_end = cluster.member_timeout + (halts ? cluster.lease_halt_timeout : duration{0}) + one_second / 2;
    world_.count("mark_guest_woken");
    world_.no_device_for({world_.names().begin(), world_.names().end()});
    world_.arbitrator_out_of_reach(guest);
    world_.allows_two_owners = true;
    world_.pause_guest(guest, pause);
    isolate(guest, true);
    world_.run_until(world_.now() + pause + to_end);
    if (const auto active = world_.active_on(package); std::count(active.begin(), active.end(), guest) > 0)
        world_.violated("a guest that has slept still runs " + package);
    world_.allows_two_owners = false;
    isolate(guest, false);
    repair_all();
    come_to_rest(after_a_loss);
}

// Events are on their way to slow disks all the time. The failover does not wait for the last one.
void drill::lose_node_in_noise(const node::node& witness) {
    const auto victim = place_of(random_.pick(witness.state().config.packages).name);
    if (victim.empty() || !is_promised(witness, victim)) return;
    const auto sync = witness.state().config.cluster.member_timeout / 4;
    auto packages = running(witness.state());
    std::erase_if(packages, [&victim](const auto& item) { return item.first.ends_with('@' + victim); });
    auto is_down = [this](const auto& item) { return place_of(item.first).empty(); };
    world_.count("mark_loss_in_noise");
    for (const auto& name : world_.names()) world_.disk_takes(name, sync);
    world_.machine_breaks(victim, true);
    const auto end = world_.now() + rest_seconds_max * one_second;
    for (int turn = 0; world_.violation().empty() && std::any_of(packages.begin(), packages.end(), is_down); ++turn) {
        if (world_.now() > end) expect_running(packages, "failover among events");
        // Each source has a budget, so many of them take turns.
        for (const auto& name : world_.names())
            world_.plugin_event(name, {"door" + std::to_string(turn % 20), "opened", "info", {}});
        world_.run_until(world_.now() + sync / 2);
    }
    for (const auto& name : world_.names()) world_.disk_takes(name, duration{0});
    come_to_rest(after_a_loss);
}

}  // namespace mainstay::sim
