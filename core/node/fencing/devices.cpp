// What this node has seen of the fencing devices, and the cluster's alarm about one that it can't use.
#include "node/node.hpp"

namespace mainstay::node {

std::set<std::string> node::heard_nodes() const {
    std::set<std::string> names;
    for (const auto& [id, item] : state_.nodes)
        if (id != self_ && hears(item.name, at_.now)) names.insert(item.name);
    return names;
}

// One alarm where it fails for all, else one for each node that it could not switch off.
std::map<std::string, std::string> node::device_troubles() const {
    std::map<std::string, std::string> list;
    for (const auto& [name, seen] : devices_.all()) {
        if (seen.fails_for_all()) {
            list[cluster::device_alarm(name, name_)] = seen.failing.begin()->second;
            continue;
        }
        for (const auto& [about, said] : seen.failing) list[cluster::device_alarm(name, name_, about)] = said;
    }
    return list;
}

void node::look_at_devices() {
    if (!probes_devices_ || !settled() || leaving_ || stopped_applying_) return;
    devices_.tick(state_, name_, fencer_.is_busy(), at_.now, out_);
    auto troubles = device_troubles();
    for (const auto& [device, seen] : devices_.all()) {
        if (!seen.works) continue;
        tell_of_device(device, "", troubles);
        for (const auto& item : state_.config.cluster.nodes)
            if (item.name != name_) tell_of_device(device, item.name, troubles);
    }
}

// `about` empty: whichever node it is asked about.
void node::tell_of_device(const std::string& device, const std::string& about,
                          const std::map<std::string, std::string>& troubles) {
    auto alarm = cluster::device_alarm(device, name_, about);
    auto found = troubles.find(alarm);
    bool fails = found != troubles.end();
    if (state_.alarms.contains(alarm) == fails) return void(devices_told_.erase(alarm));
    // On its way already.
    auto told = devices_told_.find(alarm);
    if (told != devices_told_.end() && told->second == fails) return;
    devices_told_[alarm] = fails;
    string_pairs details{{"target", cluster::asked_by(name_, about)}, {"said", fails ? found->second : std::string()}};
    const auto& lives = devices_.all().at(device).lives;
    if (fails && !lives.empty() && (about.empty() || about == lives)) details.emplace_back("lives", lives);
    submit_command(
        cluster::cluster_event{self_, device, cluster::device_event, fails ? "alarm" : "info", std::move(details)},
        name_);
}

}  // namespace mainstay::node
