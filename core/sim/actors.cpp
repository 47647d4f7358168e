// What becomes of a node's outputs: network, disk, heartbeat thread, guard, processes, devices.
#include <algorithm>
#include <cstdlib>
#include <sstream>

#include "base/limits.hpp"
#include "base/text.hpp"
#include "cluster/staying.hpp"
#include "sim/machine.hpp"

namespace mainstay::sim {

using node::call_outcome;

void world::perform(machine& where, node::output item) {
    std::visit([&](auto& body) { act(where, std::move(body)); }, item);
}

// ---- network -----------------------------------------------------------------------------------------

void world::transmit(machine& from, machine& to, const bytes& data, carried what) {
    if (!cables_.empty()) send_by_cable(from, to, data, what != carried::message);
    if (from.links_down || to.links_down || (!cuts_.empty() && cuts_.contains({from.name, to.name}))) {
        count("fault_cut_datagram");
        return;
    }
    if (!joined(from, to)) return count("mark_no_link");
    if (auto queue = held_back_.find(from.name); queue != held_back_.end())
        return queue->second[to.name].push_back(data);
    int copies = 1;
    if (weather_.duplicate > 0 && dice_.chance(weather_.duplicate)) {
        ++copies;
        count("fault_duplicate");
    }
    for (int i = 0; i < copies; ++i) {
        if (weather_.loss > 0 && dice_.chance(weather_.loss)) {
            count("fault_loss");
            continue;
        }
        auto delay = dice_.between(weather_.delay_min, weather_.delay_max);
        if (weather_.delay_spike > 0 && dice_.chance(weather_.delay_spike)) {
            delay += dice_.between(duration{0}, weather_.spike_max);
            count("fault_delay");
        }
        auto life = to.life;
        after(delay, [this, &to, life, delay, what, data = data, &from, sender = from.daemon_life]() mutable {
            if (!to.power || to.life != life) return;
            // A late word of its former life says nothing of this one. Nor is one that took longer than T a sign of
            // life.
            bool in_time = to.daemon && delay <= to.daemon->times().member_timeout;
            if (from.daemon_life == sender && in_time && what != carried::machine_lives)
                note_hearing(to, from, what == carried::beat);
            deliver(to, node::datagram{"net", std::move(data), from.name});
        });
    }
}

void world::note_hearing(machine& where, const machine& from, bool is_beat) {
    if (!where.daemon || now_ < where.paused_until) return;
    // A machine whose disk was lost is no member until it is taken in again: its old life is as silent as ever.
    if (!from.daemon || !from.daemon->state().formed()) return;
    auto& known = where.hears[from.name];
    if (now_ - known.last > where.daemon->times().member_timeout / 2) known.since = now_;
    known.last = now_;
    if (!is_beat) return;
    if (now_ - known.last_beat > where.daemon->times().member_timeout) known.beats_back = now_;
    known.last_beat = now_;
}

void world::act(machine& where, const node::send& item) {
    for (auto& [name, other] : machines_) {
        if (name == where.name || (!item.to.empty() && item.to != name)) continue;
        transmit(where, *other, item.data, carried::message);
    }
}

void world::act(machine& where, node::publish_beat item) {
    check_beat(where, item.data);
    where.audience = item.is_hello ? std::nullopt : std::move(item.audience);
    where.beat = std::move(item.data);
    where.published = now_;
    bool sooner = item.period < std::exchange(where.beat_period, item.period);
    where.beat_stale = item.stale_after;
    if (where.beating && item.urgent) send_beat(where);
    if (where.beating && !sooner) return;
    where.beating = true;
    auto life = ++where.beats;
    // The thread's phase has nothing to do with the core's.
    after(dice_.between(duration{0}, where.beat_period), [this, &where, life] { beat_fires(where, life); });
}

void world::beat_fires(machine& where, std::uint64_t life) {
    if (where.beats != life || !where.daemon) return;
    after(where.beat_period, [this, &where, life] { beat_fires(where, life); });
    if (where.stands_since) return;
    const bool thread_runs = now_ < where.core_stalls_until;
    if (now_ - where.last_turn >= where.beat_stale) return thread_runs ? say_that_machine_lives(where) : void();
    if (!thread_runs && now_ < where.paused_until && dice_.chance(0.5)) return;  // a pause may stop the whole process
    send_beat(where);
}

void world::say_that_machine_lives(machine& where) {
    const auto word = node::instead_of_beat(where.beat);
    for (auto& [name, other] : machines_)
        if (name != where.name && !word.empty()) transmit(where, *other, word, carried::machine_lives);
}

void world::send_beat(machine& where) {
    auto data = node::beat_to_send(where.beat, now_ - where.published, clock(where).now);
    const auto& audience = where.audience;
    bool to_all = !audience || machines_.size() <= limits::all_hear_all;
    for (auto& [name, other] : machines_)
        if (name != where.name && (to_all || std::count(audience->begin(), audience->end(), name) > 0))
            transmit(where, *other, data, carried::beat);
}

// ---- disk --------------------------------------------------------------------------------------------

void world::act(machine& where, node::store item) {
    where.unsynced.push_back(std::move(item));
    if (where.disk_busy) return;
    where.disk_busy = true;
    auto life = where.daemon_life;
    auto wait = dice_.between(weather_.sync_min, weather_.sync_max);
    if (where.disk_time.count() > 0) wait = where.disk_time;
    if (weather_.sync_slow > 0 && dice_.chance(weather_.sync_slow)) {
        wait += dice_.between(duration{0}, weather_.sync_slow_max);
        count("fault_slow_sync");
    }
    if (weather_.crash_in_sync > 0 && dice_.chance(weather_.crash_in_sync)) {
        count("fault_crash_in_sync");
        auto machine_life = where.life;
        // With a slow disk, so that what was said meanwhile has arrived.
        wait = std::max(wait, duration{20'000});
        after(dice_.between(duration{0}, wait), [this, name = where.name, &where, machine_life] {
            if (where.life != machine_life || !where.power) return;
            power_off(name);
            after(dice_.between(duration{200'000}, duration{3'000'000}), [this, name] { power_on(name); });
        });
    }
    constexpr duration silent{2'000'000};  // as the daemon counts it
    if (wait > silent)
        after(silent, [this, &where, life] {
            if (where.daemon_life == life) deliver(where, node::store_silent{});
        });
    // One sync takes everything that is waiting (group commit).
    after(wait, [this, &where, life] {
        if (where.daemon_life != life) return;
        if (now_ < where.disk_bad_until) {  // never tried again (D10); a part of it may be there all the same
            count("fault_sync_failed");
            daemon_ends(where);
            return act(where, node::reset_node{"the store failed"});
        }
        where.disk_busy = false;
        auto batch = std::exchange(where.unsynced, {});
        for (const auto& done : batch) {
            keep(where, done);
            ++where.stores_done;
        }
        deliver(where, node::stored{where.stores_done});
    });
}

// ---- guard and processes -----------------------------------------------------------------------------

void world::act(machine& where, node::set_lease item) {
    where.lease_end = item.end;
    where.lease_packages = item.packages;
    if (item.detached && !where.detached) count("mark_detached");
    where.detached = item.detached;
    look_at_lease(where);
}

void world::look_at_lease(machine& where) {
    if (where.lease_end == time_point::min()) return;  // it was told none yet
    auto life = where.life;
    auto when = std::max(from_clock(where, where.lease_end), now_) + duration{1'000};
    after(when - now_, [this, &where, life] { guard_checks(where, life); });
}

// The guard acts at the lease's end even if no daemon ever comes back (D6).
void world::guard_checks(machine& where, std::uint64_t life) {
    if (!where.power || where.life != life || !where.lease_packages) return;
    if (clock(where).now < where.lease_end) return;
    count("mark_guard_reset");
    daemon_ends(where);  // killed first of all
    act(where, node::reset_node{"guard: lease ended"});
}

void world::act(machine& where, const node::reset_node& item) {
    if (!where.power) return;
    say(where, "resets itself: " + item.reason);
    count("mark_self_reset");
    auto name = where.name;
    auto back = dice_.between(duration{500'000}, duration{3'000'000});
    if (reset_time_.count() == 0) {
        power_off(name);
        return after(back, [this, name] { power_on(name); });
    }
    after(duration{1'000}, [this, &where, life = where.life] {
        while (where.life == life && !where.processes.empty())
            process_ends(where, where.processes.begin()->first, -signal_of_resets, false);
    });
    after(reset_time_, [this, &where, life = where.life, back] {
        if (where.life != life || !where.power) return;
        power_off(where.name);
        after(back, [this, name = where.name] { power_on(name); });
    });
}

void world::act(machine& where, node::run_process item) {
    check_may_act(where, item.package, item.label);
    say(where, "run " + item.package + " " + item.label);
    where.processes[item.request] = {item.package, item.label, item.service, false};
    check_single_owner();
    auto life = where.life;
    auto request = item.request;
    if (item.service) {
        if (dice_.chance(weather_.service_death)) {
            after(dice_.between(duration{10'000}, weather_.service_life_max), [this, &where, life, request] {
                if (where.life != life || !where.processes.contains(request)) return;
                count("fault_service_death");
                process_ends(where, request, 1, false);
            });
        }
        return;
    }
    if (service_answers(where, item)) return;
    script_talks(where, item);
    std::int32_t code = 0;
    bool hangs = false;
    auto fixed = script_codes_.find({item.package, item.label});
    if (fixed != script_codes_.end()) {
        code = fixed->second.value_or(0);
        hangs = !fixed->second;
    } else if (dice_.chance(weather_.script_fail)) {
        code = dice_.chance(0.5) ? 1 : 2;
        count("fault_script_fail");
    } else if (item.timeout && dice_.chance(weather_.script_hang)) {
        hangs = true;
        count("fault_script_hang");
    }
    if (hangs && !item.timeout) return;
    auto wait = hangs ? *item.timeout : dice_.between(duration{5'000}, duration{400'000});
    bool late = item.timeout && wait >= *item.timeout;
    bool leaves = leaving_.contains(item.package) ||
                  (weather_.script_leaves > 0 && item.label == "run_script" && dice_.chance(weather_.script_leaves));
    if (leaves && item.label == "run_script") {
        count("fault_script_leaves");
        where.leavings.insert(item.package);
    }
    auto end = [this, &where, life, request, code, late] {
        if (where.life == life) script_ends(where, request, late ? -15 : code, late);
    };
    if (item.label == "halt_script" && !hangs) return stop_ends(where, item.package, "", wait, end);
    after(wait, end);
}

void world::act(machine& where, node::kill_process item) {
    auto found = where.processes.find(item.request);
    if (found == where.processes.end() || (found->second.ending && item.grace.count() > 0)) return;
    found->second.ending = true;
    auto life = where.life;
    auto request = item.request;
    if (auto slow = slow_ends_.find(found->second.package); slow != slow_ends_.end()) {
        bool killed = item.grace < slow->second;
        if (killed) count("mark_killed_early");
        if (killed) say(where, "kills " + slow->first + " " + found->second.label + " before it has written out all");
        return after(std::min(item.grace, slow->second), [this, &where, life, request, killed] {
            if (where.life == life) process_ends(where, request, killed ? -9 : 0, false);
        });
    }
    // It ends when it is told to, be there ever so much time.
    auto most = std::clamp(item.grace, duration{20'000}, duration{5'000'000});
    after(dice_.between(duration{1'000}, most), [this, &where, life, request] {
        if (where.life == life) process_ends(where, request, -15, false);
    });
}

// What a script has left is found and ended; nothing that hangs in its kernel is of this world.
void world::act(machine& where, const node::clear_package& item) {
    bool left = item.part.empty() && where.leavings.contains(item.package);
    left = servers_end(where, item) || left;
    if (left) {
        count("mark_processes_left");
        say(where, "ends the rest of " + item.package);
    }
    auto wait = left ? dice_.between(duration{1'000}, duration{2'000'000}) : duration{0};
    after(wait, [this, &where, life = where.life, daemon_life = where.daemon_life, left, item] {
        if (where.life != life) return;
        if (item.part.empty()) where.leavings.erase(item.package);
        if (item.part.empty()) answers_end(where, item.package);
        node::package_cleared answer{item.request, {}, {}};
        if (left) answer.ended.emplace_back("1 left");
        if (where.daemon_life == daemon_life) deliver(where, std::move(answer));
    });
}

void world::process_ends(machine& where, request_id request, std::int32_t code, bool timed_out) {
    if (where.processes.erase(request) == 0) return;
    deliver(where, node::process_exited{request, code, timed_out, ""});
}

// A watchdog works as it is told to: a node of this world always ends when its lease does.
void world::act(machine& where, const node::configuration_changed&) {
    tell_subnets(where);
    for (const auto& item : where.daemon->state().config.cluster.nodes) {
        if (item.name != where.name || item.watchdog_device.empty()) continue;
        auto life = where.daemon_life;
        after(duration{1'000}, [this, &where, life, timeout = item.watchdog_timeout] {
            if (where.daemon_life == life) deliver(where, node::watchdog_armed{timeout, ""});
        });
    }
}

// ---- devices -------------------------------------------------------------------------------------------

void world::act(machine& where, const node::call_plugin& item) {
    if (item.verb == "off" || item.verb == "on") return stonith(where, item);
    if (item.verb == "grant" || item.verb == "told") return arbitrate(where, item);
    const bool is_probe = item.verb == "status" && !item.instance.contains('/');
    if (is_probe || item.verb == node::read_back_verb) return probe_device(where, item);
    if (item.verb == "notify") {
        auto life = where.daemon_life;
        count("mark_notified");
        std::string about;
        for (const auto& [name, value] : item.arguments)
            if (name == "event") about = value;
        say(where, "notifies by " + item.instance + ": " + about);
        after(duration{10'000}, [this, &where, life, request = item.request] {
            if (where.daemon_life == life) deliver(where, node::plugin_answer{request, call_outcome::ok, ""});
        });
        return;
    }
    item.verb == "status" ? look_at_resource(where, item) : resource(where, item);
}

// As its plugin would: it is there, or somebody has taken it away; now and then nobody can tell.
void world::look_at_resource(machine& where, const node::call_plugin& item) {
    auto life = where.daemon_life;
    bool hangs = dice_.chance(weather_.resource_hang);
    count(hangs ? "fault_resource_hang" : "mark_looked_at");
    auto wait = hangs ? item.timeout : dice_.between(duration{200}, duration{50'000});
    after(wait, [this, &where, life, hangs, item] {
        if (where.daemon_life != life) return;
        auto outcome = hangs ? call_outcome::unknown : status_of(where, item.instance);
        deliver(where, node::plugin_answer{item.request, outcome, ""});
    });
}

// Somebody takes it away behind the cluster's back.
void world::resource_vanishes(const std::string& name, const std::string& instance) {
    say(at(name), "vanishes: " + instance);
    at(name).resources[instance.substr(0, instance.find('/'))].erase(instance);
}

void world::has_by_itself(const std::string& name, std::map<std::string, std::string> parts) {
    deliver(at(name), node::strays_seen{std::move(parts), {}});
}

void world::first_look(const std::string& name, std::map<std::string, std::string> missing) {
    deliver(at(name), node::strays_seen{.missing = std::move(missing), .first_look_over = true});
}

void world::resource_comes_back(const std::string& name, const std::string& instance) {
    say(at(name), "put back by hand: " + instance);
    at(name).resources[instance.substr(0, instance.find('/'))].insert(instance);
}

void world::resource(machine& where, const node::call_plugin& item) {
    auto package = item.instance.substr(0, item.instance.find('/'));
    bool starts = item.verb == "start";
    bool stops = item.verb == "stop";
    if (item.verb == "prepare" && item.instance.contains("/address ")) count("mark_probed");
    if (starts) {
        check_may_act(where, package, item.instance);
        where.resources[package].insert(item.instance);
        check_single_owner();
    }
    say(where, item.verb + " " + item.instance);
    auto outcome = call_outcome::ok;
    auto wait = dice_.between(duration{200}, duration{50'000});
    if (auto slow = slow_starts_.find(item.instance); starts && slow != slow_starts_.end()) {
        wait = std::min(slow->second, item.timeout);
        if (item.timeout < slow->second) outcome = call_outcome::unknown;
    } else if (starts && failing_.contains(item.instance)) {
        outcome = call_outcome::failed;
    } else if (dice_.chance(weather_.resource_fail)) {
        outcome = call_outcome::failed;
        count("fault_resource_fail");
    } else if (dice_.chance(weather_.resource_hang)) {
        outcome = call_outcome::unknown;
        wait = dice_.between(duration{1'000'000}, duration{5'000'000});
        count("fault_resource_hang");
    }
    auto life = where.life;
    auto daemon_life = where.daemon_life;
    auto request = item.request;
    // A mount or a start that is broken off counts as done, so the checks notice a halt that does not undo it.
    bool breakable = !stops && (item.instance.contains("/filesystem ") || (starts && !item.instance.contains(' ')));
    if (breakable) where.breakable_calls[request] = item.instance;
    auto end = [=, this, &where, instance = item.instance] {
        if ((breakable && where.breakable_calls.erase(request) == 0) || where.life != life) return;
        if (stops && outcome == call_outcome::ok && !outlives_stop(where, instance))
            where.resources[package].erase(instance);
        if (starts && outcome == call_outcome::ok) server_begins(where, instance);
        if (where.daemon_life == daemon_life) deliver(where, node::plugin_answer{request, outcome, ""});
    };
    const auto part = item.instance.substr(package.size() + 1);
    if (stops && !part.contains(' ')) return stop_ends(where, package, part, wait, end);
    after(wait, end);
}

// Without a throw of the dice: what is asked now and then must not change the rest of a seed.
void world::probe_device(machine& where, const node::call_plugin& item) {
    constexpr duration answers_after{20'000};
    std::string target;
    for (const auto& [name, value] : item.arguments)
        if (name == "node") target = value;
    after(answers_after, [this, &where, life = where.daemon_life, request = item.request, target] {
        if (where.daemon_life != life) return;
        if (no_device_for_.contains(where.name))
            return deliver(where, node::plugin_answer{request, call_outcome::failed, "no route to the device"});
        auto found = machines_.find(powered_by_outlet_of(target));
        bool on = found != machines_.end() && found->second->power;
        deliver(where, node::plugin_answer{request, on ? call_outcome::on : call_outcome::off, ""});
    });
}

void world::stonith(machine& where, const node::call_plugin& item) {
    std::string target;
    for (const auto& [name, value] : item.arguments)
        if (name == "node") target = value;
    auto life = where.daemon_life;
    auto request = item.request;
    auto wait = dice_.between(duration{1'000}, duration{300'000});
    if (fence_time_.count() > 0) wait = fence_time_;
    if (dice_.chance(weather_.fence_slow)) {
        wait += dice_.between(duration{1'000'000}, duration{12'000'000});
        count("fault_fence_slow");
    }
    auto answer = [this, &where, life, request](call_outcome outcome) {
        if (where.daemon_life == life) deliver(where, node::plugin_answer{request, outcome, to_string(outcome)});
    };
    // Of a node that was taken out of the configuration nobody knows what it is called.
    if (!machines_.contains(target)) return after(wait, [answer] { answer(call_outcome::failed); });
    if (item.verb == "on") {
        // A fence agent ends with its daemon.
        after(wait, [this, &where, life, target, answer] {
            if (where.daemon_life != life) return count("mark_on_lost");
            power_on(powered_by_outlet_of(target));
            answer(call_outcome::on);
        });
        return;
    }
    const bool hangs = next_fence_ == "hangs";  // this lasts for all calls, and none of them switches anything
    auto fixed = hangs ? "unknown" : std::exchange(next_fence_, "");
    check_may_fence(where, target);
    bool fails = fixed.empty() ? dice_.chance(weather_.fence_fail) : fixed == "failed";
    if (no_device_for_.contains(where.name)) fails = true;
    // "late": the power goes at once, the answer comes when everything else has moved on.
    bool late = fixed == "late" || (fixed.empty() && dice_.chance(weather_.fence_late));
    if (late && !fails) {
        count("fault_fence_late");
        power_off(target);
        auto wait_on = fixed.empty() ? dice_.between(duration{1'000'000}, duration{9'000'000}) : duration{6'000'000};
        if (fixed.empty()) after(dice_.between(duration{100'000}, wait_on), [this, target] { power_on(target); });
        after(wait_on, [answer] { answer(call_outcome::off); });
        return;
    }
    bool unknown = !fails && (fixed.empty() ? dice_.chance(weather_.fence_unknown) : fixed == "unknown");
    bool cuts = !fails && (!unknown || dice_.chance(0.5)) && fixed != "lies" && !hangs;
    if (fails) count("fault_fence_fail");
    if (unknown) count("fault_fence_unknown");
    say(where, "fences " + target);
    auto done = fixed == "assumed" ? call_outcome::off_assumed : call_outcome::off;
    // Every other call still waits for its device. The rest have told it, and can't be taken back.
    bool waits = fence_time_.count() == 0 && fixed.empty() && wait.count() % 2 == 0;
    if (waits) where.breakable_calls[request] = item.instance;
    after(wait, [this, &where, waits, request, target, answer, fails, unknown, cuts, done] {
        if (waits && where.breakable_calls.erase(request) == 0) return;
        if (cuts) power_off(powered_by_outlet_of(target));
        answer(fails ? call_outcome::failed : unknown ? call_outcome::unknown : done);
    });
}

void world::act(machine& where, const node::break_off_calls& item) {
    std::erase_if(where.breakable_calls, [&](const auto& call) {
        if (call.second != item.instance) return false;
        after(duration{1'000}, [this, &where, life = where.daemon_life, request = call.first] {
            if (where.daemon_life == life) deliver(where, node::plugin_answer{request, call_outcome::unknown, "ended"});
        });
        return true;
    });
}

void world::arbitrator_up(const std::string& name, bool up) { arbitrators_[name].up = up; }

void world::arbitrator_loses_store(const std::string& name) {
    auto& box = arbitrators_[name];
    box.record = {};
    box.record.store = store_id{dice_.next() | 1U};
}

bool world::names_its_arbitrator(const node::node& daemon) const {
    const auto& set = daemon.log().active().back().set;
    const auto& configured = daemon.state().config.cluster.arbitrators;
    return set.kind != consensus::tie_break::arbitrator ||
           std::any_of(configured.begin(), configured.end(), [&](const auto& item) {
               auto box = arbitrators_.find(item.name);
               return box != arbitrators_.end() && box->second.record.store == set.arbitrator;
           });
}

// The pure rules of the real arbitrators; its disk is synced before the answer leaves.
void world::arbitrate(machine& where, const node::call_plugin& item) {
    std::map<std::string, std::string> given(item.arguments.begin(), item.arguments.end());
    auto life = where.daemon_life;
    auto answer = [this, &where, life, request = item.request](call_outcome outcome, std::string text) {
        if (where.daemon_life == life) deliver(where, node::plugin_answer{request, outcome, std::move(text)});
    };
    const auto& reached = redirected_.try_emplace(item.instance, item.instance).first->second;
    auto& box = arbitrators_[reached + (other_arbitrator_for_ == where.name ? " of its own" : "")];
    if (!box.record.store) box.record.store = store_id{dice_.next() | 1U};
    if (!box.up || no_arbitrator_for_ == where.name) {
        after(item.timeout, [answer] { answer(call_outcome::unknown, "no answer"); });
        return;
    }
    after(dice_.between(duration{1'000}, duration{200'000}), [this, &box, item, given, answer] {
        auto hex = [&given](const char* name) { return std::strtoull(given.at(name).c_str(), nullptr, 16); };
        auto number = [&given](const char* name) { return std::strtoull(given.at(name).c_str(), nullptr, 10); };
        if (!box.up) return answer(call_outcome::unknown, "no answer");
        if (!box.record.cluster) box.record.cluster = cluster_id{hex("cluster")};
        if (item.verb == "told") {
            auto said = consensus::told(box.record, number("version"), store_id{hex("store")});
            char text[100];
            std::snprintf(text, sizeof text, "store=%llx floor=%llu granted=%d",
                          static_cast<unsigned long long>(said.store.value),
                          static_cast<unsigned long long>(said.floor), said.granted ? 1 : 0);
            return answer(call_outcome::ok, text);
        }
        consensus::tie_request asked{box.record.cluster,
                                     store_id{hex("store")},
                                     number("version"),
                                     {number("term_round"), node_id{static_cast<std::uint32_t>(number("term_node"))}},
                                     {}};
        std::istringstream half(given.at("half"));
        for (std::uint32_t id = 0; half >> id;) asked.half.push_back(node_id{id});
        auto said = consensus::grant(box.record, asked);
        count(said.granted ? "mark_tie_granted" : "mark_tie_refused");
        answer(said.granted ? call_outcome::ok : call_outcome::failed, said.reason);
    });
}

// ---- what the node tells people --------------------------------------------------------------------------

void world::act(machine& where, const node::happened& item) {
    if (trace) say(where, "log " + std::to_string(item.index.value) + ": " + item.text);
    if (item.refused && item.actor == "policy" && (item.text.starts_with("start ") || item.text.starts_with("halt ")))
        violated("a decision of the leader made no sense when applied: " + item.text);
    if (!item.refused) count("mark_" + item.event);
    if (item.event == "package_starting" && item.text.contains(" at another site")) count("mark_started_across_sites");
    if (item.event == "package_starting" && item.text.contains(" of its node list at site "))
        count("mark_kept_at_site");
    if (item.event == "package_running" && item.text.contains("; partly: ")) count("mark_started_partly");
    bool condition = item.text.contains(": subnet_down") || item.text.contains(": resource_down");
    if (item.event == "package_failed" && condition) count("mark_condition_lost");
    if (item.event == "package_changed" && item.text.contains("filesystem ")) count("mark_storage_added");
    check_request_counted(item);
}

void world::act(machine& where, node::admin_done item) {
    say(where, "admin " + std::to_string(item.id) + " " + to_string(item.result) + ": " + item.text);
    count(std::string("mark_admin_") + to_string(item.result));
    check_request_answered(item);
    script_told(item);
    answers_[item.id] = std::move(item);
}

// The guard leaves it armed where something of a package may be left: nobody feeds it any more, unless the service is
// started again in time.
void world::watchdog_stays(machine& where) {
    for (const auto& item : where.daemon->state().config.cluster.nodes) {
        if (item.name != where.name || item.watchdog_device.empty()) continue;
        after(item.watchdog_timeout, [this, &where, life = where.life] {
            if (where.power && where.life == life && !where.daemon) act(where, node::reset_node{"watchdog: not fed"});
        });
    }
}

void world::act(machine& where, const node::left& item) {
    say(where, (item.clean ? "leaves: " : "leaves, but: ") + item.text);
    count(item.clean ? "mark_left" : "mark_left_with_failed_halt");
    if (item.detached) count("mark_left_detached");
    for (const auto& [package, held] : where.resources)
        if (item.clean && !item.detached && !held.empty())
            violated(where.name + " left while " + package + " is active on it");
    if (item.clean && !item.detached && (!where.processes.empty() || !where.leavings.empty()))
        violated(where.name + " left while processes run on it");
    if (!item.clean) watchdog_stays(where);
    // Written down, with nothing of it left anywhere in the log.
    const auto& daemon = *where.daemon;
    bool knows = daemon.settled() && cluster::stay_of(daemon.state(), daemon.self()) >= cluster::stay::halted;
    where.left_well = item.clean && !item.detached && knows && !daemon.log().is_voter(daemon.self());
    // The store is written out, the guard ends the rest of the processes and then itself.
    for (const auto& open : where.unsynced) keep(where, open);
    where.unsynced.clear();
    // The next guard takes over what is detached, with what it knows.
    if (!item.detached) where.processes.clear();
    if (!item.detached) where.leavings.clear();
    where.detached = item.detached;
    where.lease_end = time_point::min();
    where.lease_packages = false;
    where.inbox.clear();
    where.beating = false;
    where.next_daemon_life();
    where.daemon.reset();
    where.stopped = true;
}

void world::act(machine& where, const node::distrust_store&) {
    count("mark_store_distrusted");
    crash_daemon(where.name);
    rename_store(where);
}

void world::act(machine& where, const node::trace& item) {
    say(where, item.severity + ": " + item.text);
    if (item.severity == "info" && item.text.starts_with("leads")) count("mark_elected");
    if (item.severity == "error" && item.text.starts_with("the lease")) count("mark_lease_lost");
    if (item.text.starts_with("fences nobody to break the tie")) count("mark_tie_left_alone");
    if (item.text.starts_with("taken into the cluster")) count("mark_learner_taken_in");
    if (item.text.starts_with("the cluster is at feature level")) count("mark_too_old");
}

}  // namespace mainstay::sim
