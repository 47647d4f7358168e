#include "node/peers/shipments.hpp"

#include <algorithm>

#include "node/peers/fragment.hpp"

namespace mainstay::node {

namespace {

constexpr std::size_t queue_max = 32;
constexpr std::uint32_t round_min = 4;
constexpr std::uint32_t round_first = 8;
constexpr std::uint32_t round_max = 64;        // the usual buffer of a socket holds about 90 pieces
constexpr std::size_t rounds_at_once_max = 4;  // all receivers share this node's link
constexpr std::uint32_t ignored_max = 3;

bool is_held(const pieces_answer& answer, std::uint32_t index) {
    if (index < answer.first_missing) return true;
    auto bit = index - answer.first_missing;
    return bit / 8 < answer.held.size() && (answer.held[bit / 8] & (1 << (bit % 8))) != 0;
}

}  // namespace

std::uint32_t shipments::shipment::count() const {
    return static_cast<std::uint32_t>((message.size() + piece_bytes - 1) / piece_bytes);
}

fragment shipments::shipment::piece(std::uint32_t index) const {
    return {whole, index, count(), message.substr(std::size_t{index} * piece_bytes, piece_bytes)};
}

void shipments::shipment::cut(std::uint32_t bytes_each) {
    piece_bytes = bytes_each;
    whole = name_of_whole(message, piece_bytes);
    size = round_first;
    plan_round({});
}

void shipments::shipment::plan_round(const pieces_answer& answer) {
    pieces.clear();
    for (auto index = answer.first_missing; index < count() && pieces.size() < size; ++index)
        if (!is_held(answer, index)) pieces.push_back(index);
    ++round;
    began = never;
    ask_again = time_point::min();
}

bool shipments::has(node_id to, const topic& about) const {
    auto queue = queues_.find(to);
    return queue != queues_.end() && std::any_of(queue->second.begin(), queue->second.end(),
                                                 [&](const auto& item) { return item.about == about; });
}

void shipments::add(node_id to, const topic& about, bytes message) {
    if (has(to, about) || queues_[to].size() >= queue_max) return;
    queues_[to].push_back({about, std::move(message)});
    queues_[to].back().cut(piece_network - piece_header);
}

void shipments::answered(node_id from, const pieces_answer& answer, time_point now, duration pace) {
    answers_[from] = true;
    auto queue = queues_.find(from);
    if (queue == queues_.end()) return;
    auto& item = queue->second.front();
    if (answer.whole != item.whole || answer.round != item.round || item.began == never) return;
    auto arrived = static_cast<std::uint32_t>(
        std::count_if(item.pieces.begin(), item.pieces.end(), [&](auto index) { return is_held(answer, index); }));
    // A long way makes each round slow, and fills no queue.
    item.quickest = std::min(item.quickest, now - item.began);
    auto queued = now - item.began - std::min(item.quickest, pace);
    if (4 * arrived < 3 * item.pieces.size() || queued > 3 * pace / 2) {
        item.size = std::max(item.size / 2, round_min);
    } else if (queued < pace / 2) {
        item.size = std::min(item.size * 2, round_max);
    }
    item.rounds_lost = arrived == 0 ? item.rounds_lost + 1 : 0;
    item.plan_round(answer);
    if (answer.complete || item.pieces.empty()) {
        queue->second.pop_front();
        if (queue->second.empty()) queues_.erase(queue);
        return;
    }
    // Some tunnels carry the questions and drop larger datagrams.
    constexpr std::uint32_t rounds_lost_max = 3;
    constexpr std::uint32_t thin = piece_thin - piece_header;
    if (item.rounds_lost < rounds_lost_max) return;
    if (item.piece_bytes > thin && answer.first_missing == 0 && answer.held.empty()) return item.cut(thin);
    if (item.piece_bytes > thin && item.rounds_lost >= 4 * rounds_lost_max) return item.cut(thin);
    item.ask_again = now + 2 * pace;  // nothing gets through, so there is no hurry
}

std::size_t shipments::rounds_under_way(time_point since) const {
    return static_cast<std::size_t>(std::count_if(queues_.begin(), queues_.end(), [since](const auto& item) {
        return item.second.front().began != never && item.second.front().began > since;
    }));
}

std::vector<wire_body> shipments::take_due(node_id to, time_point now, duration pace, time_point echo) {
    auto queue = queues_.find(to);
    if (queue == queues_.end() || now < queue->second.front().ask_again) return {};
    auto& item = queue->second.front();
    // A node that does not answer keeps its place only for a while.
    item.held_back = item.began == never && rounds_under_way(now - 8 * pace) >= rounds_at_once_max;
    if (item.held_back) return {};
    std::vector<wire_body> out;
    if (item.began == never) {
        item.began = item.asked = now;
        for (auto index : item.pieces) out.emplace_back(item.piece(index));
    } else if (!answers_.contains(to) && echo > item.asked) {
        item.asked = now;
        if (++item.ignored == ignored_max) return answers_[to] = false, give_up(to), out;
    }
    out.emplace_back(pieces_question{item.whole, item.round});
    item.ask_again = now + 2 * pace;
    return out;
}

std::vector<node_id> shipments::receivers() const {
    std::vector<node_id> out;
    out.reserve(queues_.size());
    for (const auto& item : queues_) out.push_back(item.first);
    return out;
}

bool shipments::waits_in_vain(node_id to, time_point now) const {
    auto queue = queues_.find(to);
    return queue != queues_.end() && queue->second.front().began != never && now >= queue->second.front().ask_again;
}

void shipments::give_up_the_log() {
    for (auto& [to, queue] : queues_)
        std::erase_if(queue, [](const auto& item) { return item.about.what != topic::kind::other; });
    std::erase_if(queues_, [](const auto& item) { return item.second.empty(); });
}

time_point shipments::deadline() const {
    auto due = never;
    for (const auto& item : queues_)
        if (!item.second.front().held_back) due = std::min(due, item.second.front().ask_again);
    return due;
}

}  // namespace mainstay::node
