#include "node/fencing/failed_tests.hpp"

#include "cluster/fence_test.hpp"
#include "cluster/wrong_settings.hpp"

namespace mainstay::node {

void failed_tests::note(const cluster::state& state, const fence_news& news, device_probes& probes) {
    const auto fence = state.fences.find(news.node);
    if (fence == state.fences.end() || fence->second.request.id != news.result.id ||
        !cluster::is_test(fence->second.request))
        return;
    for (const auto& failure : news.failures) {
        const auto* device = find_device(state, failure.device);
        const bool result_says_it =
            news.result.outcome == cluster::fence_outcome::unknown && news.result.device == failure.device;
        if (device == nullptr || result_says_it) continue;
        const auto seen = probes.all().find(failure.device);
        open_.push_back({failure, news.node, cluster::record_of_failed_test(*device, state.node_name(news.node)),
                         seen == probes.all().end() ? wall_time{} : seen->second.when});
        if (!failure.took_command) probes.ask_again();
    }
}

failed_tests::finding failed_tests::judge(const cluster::state& state, const suspect& item,
                                          const device_probes& probes) {
    const auto* device = find_device(state, item.failure.device);
    const auto fence = state.fences.find(item.node);
    if (device == nullptr || fence == state.fences.end()) return finding::dropped;
    const auto node = state.node_name(item.node);
    const auto& last = fence->second.result;
    const bool has_passed_since =
        last.outcome == cluster::fence_outcome::off_confirmed && cluster::names_device(last, device->name);
    if (has_passed_since || cluster::record_of_failed_test(*device, node) != item.settings) return finding::dropped;
    if (item.failure.took_command || device->probe_interval.count() == 0) return finding::failed;
    const auto seen = probes.all().find(device->name);
    if (seen == probes.all().end() || seen->second.when == item.probed) return finding::open;
    return seen->second.failing.contains(node) ? finding::dropped : finding::failed;
}

std::vector<cluster::cluster_event> failed_tests::take_events(const cluster::state& state, node_id self,
                                                              const device_probes& probes) {
    std::vector<cluster::cluster_event> events;
    std::erase_if(open_, [&](const suspect& item) {
        const auto found = judge(state, item, probes);
        if (found == finding::failed)
            events.push_back(
                cluster::failed_test_report(self, item.failure.device, state.node_name(item.node), item.failure.said));
        return found != finding::open;
    });
    return events;
}

}  // namespace mainstay::node
