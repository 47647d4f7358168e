#include "node/fencing/fencer.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/mutation.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/wrong_settings.hpp"
#include "model/timing.hpp"

namespace mainstay::node {

using cluster::fence_outcome;

namespace {

constexpr duration back_off_first{200'000};
constexpr std::uint32_t doublings_max = 5;

std::uint32_t tries_of(const cluster::state& state, const std::string& device) {
    const auto* found = find_device(state, device);
    return found == nullptr ? 1 : std::max<std::uint32_t>(found->tries, 1);
}

std::string names_of(const std::vector<std::string>& level) {
    std::string text;
    for (const auto& name : level) text += (text.empty() ? "" : ", ") + name;
    return text;
}

// The executor went down in its test of the target, so the tested devices would hit the target now. Another device may
// have the same mistake, unless it was seen to switch the executor off.
bool is_safe_after_test(const cluster::state& state, const std::vector<const stonith_device*>& level, node_id executor,
                        node_id target) {
    const auto tested = cluster::levels_to_use(state, target);
    return cluster::has_hit(state, executor) && cluster::overtaken_device(state, executor).empty() &&
           std::all_of(level.begin(), level.end(), [&](const auto* device) {
               auto has_it = [device](const auto& other) { return std::count(other.begin(), other.end(), device) > 0; };
               return cluster::names_device(state.fences.at(executor).result, device->name) &&
                      std::none_of(tested.begin(), tested.end(), has_it);
           });
}

std::string words_of(const std::vector<device_failure>& failures) {
    std::string text;
    for (const auto& item : failures) text.append(text.empty() ? "" : "; ").append(item.device + ": " + item.said);
    return text;
}

}  // namespace

const stonith_device* find_device(const cluster::state& state, const std::string& name) {
    for (const auto& item : state.config.cluster.stonith)
        if (item.name == name) return &item;
    return nullptr;
}

void fencer::begin(const cluster::state& state, const cluster::fence_request& request, effects& out, bool has_time) {
    auto number = next_job_++;
    auto& item = jobs_[number];
    item.request = request;
    // A fence that an administrator asks for is still made: the administrator watches which machine goes off.
    auto victim = state.nodes.find(request.node);
    bool tried = victim != state.nodes.end() && !victim->second.fence_asked_by.empty();
    // A tie is broken with any device that works.
    const auto asked = cluster::levels_to_use(state, request.node);
    auto is_asked = [&asked](const auto& level) { return std::count(asked.begin(), asked.end(), level) > 0; };
    auto levels = request.id == 0 ? fence_levels(state.config.cluster, state.node_name(request.node)) : asked;
    if (has_time) std::stable_partition(levels.begin(), levels.end(), is_asked);
    if (auto target = cluster::fence_test_of(state, request.node); target && !tried) {
        std::erase_if(levels,
                      [&](const auto& level) { return !is_safe_after_test(state, level, request.node, target); });
        if (levels.empty())
            return finish(number, fence_outcome::failed, "",
                          cluster::failed_fence_test_text(state, request.node, target) + " Switch it on by hand");
    }
    std::string wrong;
    for (const auto& level : levels) {
        std::vector<std::string> names;
        names.reserve(level.size());
        for (const auto* found : level) names.push_back(found->name);
        auto distrusted = std::find_if(names.begin(), names.end(),
                                       [&state](const auto& name) { return cluster::is_distrusted(state, name); });
        if (distrusted == names.end() || (tried && is_asked(level))) {
            item.levels.push_back(std::move(names));
        } else {
            wrong = *distrusted;
        }
    }
    if (item.levels.empty() && !wrong.empty())
        return finish(number, fence_outcome::failed, wrong,
                      wrong + " is not used: it was wrong about a node, and has not been tried on that one since");
    if (item.levels.empty()) return finish(number, fence_outcome::failed, "", "no stonith device covers this node");
    begin_level(state, number, out);
}

void fencer::begin_level(const cluster::state& state, std::uint64_t number, effects& out) {
    auto& item = jobs_.at(number);
    item.devices.clear();
    for (const auto& name : item.levels.front()) item.devices[name].tries_left = tries_of(state, name);
    auto names = item.levels.front();
    for (const auto& name : names) {
        auto found = jobs_.find(number);
        bool here = found != jobs_.end() && found->second.devices.contains(name);
        if (here) ask(state, number, name, out);
    }
}

void fencer::ask(const cluster::state& state, std::uint64_t number, const std::string& name, effects& out) {
    auto& item = jobs_.at(number);
    item.devices[name].again = never;
    item.devices[name].broken_off = item.devices[name].reads = false;
    if (item.powering_on) return ask_on(state, number, name, out);
    const auto* found = find_device(state, name);
    if (found == nullptr) {
        item.devices.at(name).tries_left = 1;
        return failed(state, number, name, "the device is no longer configured", time_point{}, out);
    }
    const auto node = state.node_name(item.request.node);
    item.asked = true;
    item.aims[name] = cluster::aim_of(*found, node);
    calls_[out.call(asker::fencer, name, "off", {{"node", node}}, found->timeout)] = {number, name};
}

// The configuration may have changed since the `off`. Other settings would switch another machine on.
void fencer::ask_on(const cluster::state& state, std::uint64_t number, const std::string& name, effects& out) {
    auto& item = jobs_.at(number);
    const auto node = state.node_name(item.request.node);
    const auto* found = find_device(state, name);
    if (const auto aim = item.aims.find(name); aim != item.aims.end()) {
        auto fits = [&](const auto& one) { return one.covers(node) && cluster::aim_of(one, node) == aim->second; };
        const auto& all = state.config.cluster.stonith;
        const auto renamed = std::find_if(all.begin(), all.end(), fits);
        if (found == nullptr || !fits(*found)) found = renamed == all.end() ? nullptr : &*renamed;
    }
    if (found != nullptr) {
        calls_[out.call(asker::fencer, found->name, "on", {{"node", node}}, found->timeout)] = {number, name};
        return;
    }
    item.devices.at(name).tries_left = 1;
    powered(number, name,
            {{},
             call_outcome::failed,
             "the device was changed or removed meanwhile. Look which machine is off, and switch it on by hand"},
            {});
}

// `name` has said "off". Somebody may have switched another device of the level on since that one has confirmed: then
// the machine has never been without power. So the others are read once more. Returns true when the whole level is off.
bool fencer::advance_level(const cluster::state& state, std::uint64_t number, const std::string& name, bool assumed,
                           effects& out) {
    auto& item = jobs_.at(number);
    auto& used = item.devices.at(name);
    if (!std::exchange(used.reads, false)) {
        std::erase_if(calls_, [&](const auto& call) {
            const auto other = item.devices.find(call.second.second);
            return call.second.first == number && other != item.devices.end() && other->second.reads;
        });
        for (auto& [other, each] : item.devices) each.is_current = each.reads = false;
    }
    used.confirmed = used.is_current = true;
    item.assumed = item.assumed || assumed;
    if (!std::all_of(item.devices.begin(), item.devices.end(), [](const auto& one) { return one.second.confirmed; }))
        return false;
    if (item.assumed) return true;  // that is no proof, and such a device can't be read
    bool all = true;
    for (auto& [other, each] : item.devices) {
        if (each.is_current) continue;
        all = false;
        const auto* found = find_device(state, other);
        if (!std::exchange(each.reads, true))
            calls_[out.call(asker::fencer, other, read_back_verb, {{"node", state.node_name(item.request.node)}},
                            found == nullptr ? duration{1'000'000} : found->timeout)] = {number, other};
    }
    return all;
}

bool fencer::answered(const cluster::state& state, const plugin_answer& answer, const still_wanted& wanted,
                      time_point now, effects& out) {
    auto call = calls_.find(answer.request);
    if (call == calls_.end()) return false;
    auto [number, name] = call->second;
    calls_.erase(call);
    auto found = jobs_.find(number);
    if (found == jobs_.end()) return true;
    auto& item = found->second;
    auto used = item.devices.find(name);
    if (used == item.devices.end()) return true;  // of a level that was given up
    if (item.powering_on) {
        powered(number, name, answer, now);
        return true;
    }
    bool off = answer.outcome == call_outcome::off ||
               (mutated(mutation::unknown_fence_is_off) && answer.outcome == call_outcome::unknown) ||
               (mutated(mutation::failed_fence_is_off) && answer.outcome == call_outcome::failed);
    // "Assumed off" counts only at the last level, when no other device is left that could read the state back.
    bool assumed = answer.outcome == call_outcome::off_assumed && item.levels.size() == 1;
    if (off || assumed) {
        if (!advance_level(state, number, name, assumed, out)) return true;
        auto devices = names_of(item.levels.front());
        auto said = answer.text;
        if (!item.failures.empty())
            said.append(said.empty() ? "" : "; ").append(cluster::failed_before + words_of(item.failures));
        auto outcome = item.assumed ? fence_outcome::off_assumed : fence_outcome::off_confirmed;
        cluster::fence_result result{item.request.id, outcome, devices, std::move(said)};
        news_.push_back({std::move(result), false, item.request.node, item.request.boot, false, item.failures});
        power_on(state, number, now, out);
        return true;
    }
    used->second.confirmed = used->second.reads = false;
    item.unknown = item.unknown || answer.outcome != call_outcome::failed;
    used->second.took_command = used->second.took_command || answer.outcome != call_outcome::failed;
    std::string said = answer.text.empty() ? to_string(answer.outcome) : answer.text;
    if (answer.outcome == call_outcome::ok) said += " (its plugin has answered ok, but only off is a proof)";
    if (wanted(item.request)) {
        failed(state, number, name, std::move(said), now, out);
    } else {
        give_up(state, number, now);
    }
    return true;
}

void fencer::give_up(const cluster::state& state, std::uint64_t number, time_point now) {
    auto item = jobs_.at(number);
    finish(number, fence_outcome::cancelled, "", "no longer to be fenced by this node");
    news_.back().device_was_asked = item.asked;
    bool cycles = state.config.cluster.fence_action == cluster_config::after_off::cycle;
    if (!item.asked || !cycles || item.levels.empty()) return;
    item.given_up.insert(item.given_up.end(), item.levels.front().begin(), item.levels.front().end());
    switch_on_later(state, std::move(item), now);
}

// A slow device may still do what it was told, and one that said "failed" may have done it. So a device that was asked
// in vain is also told to switch the node on, a little later.
void fencer::switch_on_later(const cluster::state& state, job item, time_point now) {
    constexpr duration late{10'000'000};
    item.powering_on = item.quiet = true;
    item.devices.clear();
    for (const auto& name : std::exchange(item.given_up, {})) {
        item.devices[name] = device{tries_of(state, name)};
        item.devices[name].again = now + late;
    }
    if (!item.devices.empty()) jobs_[next_job_++] = std::move(item);
}

void fencer::back_off(device& used, time_point now) {
    used.again = now + back_off_first * (1U << std::min(used.failed, doublings_max));
    ++used.failed;
}

// A failed device is asked again after its back-off. When its tries are used up, its level has failed.
void fencer::failed(const cluster::state& state, std::uint64_t number, const std::string& name, std::string said,
                    time_point now, effects& out) {
    auto& item = jobs_.at(number);
    auto& used = item.devices.at(name);
    --used.tries_left;
    if (used.tries_left > 0) return back_off(used, now);
    item.failures.push_back({name, std::move(said), used.took_command});
    item.given_up.insert(item.given_up.end(), item.levels.front().begin(), item.levels.front().end());
    item.levels.erase(item.levels.begin());
    if (!item.levels.empty()) return begin_level(state, number, out);
    finish(number, item.unknown ? fence_outcome::unknown : fence_outcome::failed, name, words_of(item.failures));
}

void fencer::power_on(const cluster::state& state, std::uint64_t number, time_point now, effects& out) {
    if (state.config.cluster.fence_action != cluster_config::after_off::cycle) {
        jobs_.erase(number);
        return;
    }
    switch_on_later(state, jobs_.at(number), now);
    auto& item = jobs_.at(number);
    item.powering_on = true;
    auto names = item.levels.front();
    for (const auto& name : names) item.devices[name] = device{tries_of(state, name)};
    for (const auto& name : names) ask(state, number, name, out);
}

// The node has power when all of the level have switched it on: two strips, two power supplies.
void fencer::powered(std::uint64_t number, const std::string& name, const plugin_answer& answer, time_point now) {
    auto& item = jobs_.at(number);
    auto& used = item.devices.at(name);
    bool on = answer.outcome == call_outcome::on || answer.outcome == call_outcome::ok;
    if (!on && --used.tries_left > 0) return back_off(used, now);
    if (!on) item.failure = answer.text.empty() ? to_string(answer.outcome) : answer.text;
    if (!on) item.failed_device = name;
    item.devices.erase(name);
    if (!item.devices.empty()) return;
    if (item.quiet) return void(jobs_.erase(number));
    bool all = item.failed_device.empty();
    cluster::fence_result result{item.request.id, all ? fence_outcome::off_confirmed : fence_outcome::failed,
                                 all ? names_of(item.levels.front()) : item.failed_device, item.failure};
    news_.push_back({std::move(result), true, item.request.node, item.request.boot});
    jobs_.erase(number);
}

void fencer::switch_on(const cluster::state& state, node_id target, time_point now, effects& out) {
    const auto& fence = state.fences.at(target);
    auto number = next_job_++;
    auto& item = jobs_[number];
    item.request = fence.request;
    for (const auto& level : fence_levels(state.config.cluster, state.node_name(target))) {
        std::vector<std::string> names;
        names.reserve(level.size());
        for (const auto* found : level) names.push_back(found->name);
        item.levels.push_back(std::move(names));
    }
    if (item.levels.empty()) return void(jobs_.erase(number));  // its devices were taken out since
    auto did_it = std::find_if(item.levels.begin(), item.levels.end(),
                               [&fence](const auto& level) { return names_of(level) == fence.result.device; });
    if (did_it == item.levels.end()) did_it = item.levels.begin();
    for (auto level = item.levels.begin(); level != did_it; ++level)
        item.given_up.insert(item.given_up.end(), level->begin(), level->end());
    item.levels.erase(item.levels.begin(), did_it);
    power_on(state, number, now, out);
}

bool fencer::switches_on(node_id target) const {
    return std::any_of(jobs_.begin(), jobs_.end(), [target](const auto& entry) {
        return entry.second.powering_on && entry.second.request.node == target;
    });
}

bool fencer::switches_off(node_id target) const {
    return std::any_of(jobs_.begin(), jobs_.end(), [target](const auto& entry) {
        return !entry.second.powering_on && entry.second.request.node == target;
    });
}

void fencer::tick(const cluster::state& state, const still_wanted& wanted, time_point now, effects& out) {
    std::vector<std::pair<std::uint64_t, std::string>> due;
    for (const auto& [number, item] : jobs_)
        for (const auto& [name, used] : item.devices)
            if (used.again <= now) due.emplace_back(number, name);
    for (const auto& [number, name] : due) {
        auto found = jobs_.find(number);
        if (found == jobs_.end()) continue;
        // The device before this one may have ended the level.
        auto used = found->second.devices.find(name);
        if (used == found->second.devices.end() || used->second.again > now) continue;
        if (found->second.powering_on && switches_off(found->second.request.node)) {
            used->second.again = now + duration{1'000'000};  // the `on` of an earlier fence must not undo a later one
        } else if (found->second.powering_on || wanted(found->second.request)) {
            ask(state, number, name, out);
        } else {
            give_up(state, number, now);
        }
    }
}

void fencer::break_off(const std::function<bool(const cluster::fence_request&)>& is_back, effects& out) {
    std::set<std::string> unwanted;
    for (const auto& [request, call] : calls_) {
        auto item = jobs_.find(call.first);
        if (item == jobs_.end() || item->second.powering_on || !is_back(item->second.request)) continue;
        auto used = item->second.devices.find(call.second);
        if (used != item->second.devices.end() && !std::exchange(used->second.broken_off, true))
            unwanted.insert(call.second);
    }
    // A call for another node ends with them, and is made again as after any failure.
    for (const auto& name : unwanted) out.add(break_off_calls{name});
}

time_point fencer::deadline() const {
    auto due = never;
    for (const auto& [number, item] : jobs_)
        for (const auto& [name, used] : item.devices) due = std::min(due, used.again);
    return due;
}

void fencer::finish(std::uint64_t number, fence_outcome outcome, const std::string& asked, const std::string& detail) {
    const auto& item = jobs_.at(number);
    news_.push_back(
        {{item.request.id, outcome, asked, detail}, false, item.request.node, item.request.boot, false, item.failures});
    jobs_.erase(number);
}

std::vector<fence_news> fencer::take_news() { return std::exchange(news_, {}); }

}  // namespace mainstay::node
