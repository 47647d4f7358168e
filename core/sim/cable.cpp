// A serial cable loses nothing and is never cut here. But it is slow, so that messages wait behind each other.
#include "model/timing.hpp"
#include "sim/machine.hpp"

namespace mainstay::sim {

namespace {

// The frame and the seal; and the times and counters of a machine that has been up for long.
constexpr std::size_t overhead = 46;
constexpr std::size_t datagram_max = 215;
constexpr std::size_t ping_bytes = 180;  // a greeting, a ping and an answer
constexpr std::uint64_t beats_per_ping = 16;
constexpr duration queue_time{2'000'000};

void enqueue(cable& line, cable::frame item) {
    auto all = item.takes;
    for (const auto& other : line.waiting) all += other.takes;
    if (all <= queue_time) line.waiting.push_back(std::move(item));
}

}  // namespace

void world::lay_cable(const std::string& one, const std::string& other) {
    const auto& cluster = at(one).file;
    const auto timing = timing_of(cluster, cluster.heartbeats.back());
    for (const auto& ends : {std::pair{one, other}, std::pair{other, one}}) {
        cables_[ends].per_byte = timing.frame / serial_beat_bytes(cluster.nodes.size());
        cables_[ends].beat_period = timing.beat_period;
    }
}

void world::send_by_cable(machine& from, machine& to, const bytes& data, bool is_beat) {
    const auto found = cables_.find({from.name, to.name});
    if (found == cables_.end() || data.size() > datagram_max) return;
    auto& line = found->second;
    const bool has_network = !cuts_.contains(found->first);
    cable::frame item{line.per_byte * (data.size() + overhead), has_network ? bytes{} : data};
    if (is_beat) {
        if (has_network) cables_.at({to.name, from.name}).network_carried = now_;
        if (now_ + from.beat_period / 4 < line.next_beat) return;
        line.next_beat = std::max(line.next_beat + line.beat_period, now_ + line.beat_period / 2);
        line.beat = std::move(item);
        if (++line.beats % beats_per_ping == 0)
            for (int i = 0; i < 3; ++i) enqueue(line, {line.per_byte * ping_bytes / 3, {}});
    } else {
        const bool is_copy = line.network_carried >= now_ - node::line_load::beats_missed * from.beat_period;
        if (!line.load.admits(time_point{now_}, item.takes, is_copy)) return;
        enqueue(line, std::move(item));
    }
    if (!line.is_busy) send_next_frame(from, to);
}

void world::send_next_frame(machine& from, machine& to) {
    auto& line = cables_.at({from.name, to.name});
    if (line.beat) line.waiting.push_front(*std::exchange(line.beat, std::nullopt));
    if (!from.daemon) line.waiting.clear();
    line.is_busy = !line.waiting.empty();
    if (!line.is_busy) return;
    auto item = std::move(line.waiting.front());
    line.waiting.pop_front();
    after(item.takes, [this, &from, &to, data = std::move(item.data)]() mutable {
        if (to.power && !data.empty())
            deliver(to, node::datagram{from.file.heartbeats.back().name, std::move(data), from.name});
        send_next_frame(from, to);
    });
}

}  // namespace mainstay::sim
