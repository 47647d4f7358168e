#include "node/peers/shipments.hpp"

#include <algorithm>

#include "node/peers/fragment.hpp"

namespace mainstay::node {

namespace {

constexpr std::size_t queue_max = 32;
constexpr std::uint32_t round_min = 4;
constexpr std::uint32_t round_first = 8;
constexpr std::uint32_t round_max = 64;  // the usual buffer of a socket holds about 90 pieces
constexpr duration older_version_after{1'000'000};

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
    auto queue = queues_.find(from);
    if (queue == queues_.end()) return;
    answering_.insert(from);
    auto& item = queue->second.front();
    if (answer.whole != item.whole || answer.round != item.round || item.began == never) return;
    auto arrived = static_cast<std::uint32_t>(
        std::count_if(item.pieces.begin(), item.pieces.end(), [&](auto index) { return is_held(answer, index); }));
    if (4 * arrived < 3 * item.pieces.size() || now - item.began > 2 * pace) {
        item.size = std::max(item.size / 2, round_min);
    } else if (now - item.began < pace) {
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

std::vector<wire_body> shipments::take_due(node_id to, time_point now, duration pace) {
    auto queue = queues_.find(to);
    if (queue == queues_.end() || now < queue->second.front().ask_again) return {};
    auto& item = queue->second.front();
    std::vector<wire_body> out;
    if (item.began == never) {
        item.began = now;
        for (auto index : item.pieces) out.emplace_back(item.piece(index));
    } else if (!answering_.contains(to) && now - item.began > older_version_after) {
        // An older version knows no such question. It gets everything at once, as it expects.
        for (const auto& each : queue->second)
            for (std::uint32_t index = 0; index < each.count(); ++index) out.emplace_back(each.piece(index));
        queues_.erase(queue);
        return out;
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
    for (const auto& item : queues_) due = std::min(due, item.second.front().ask_again);
    return due;
}

}  // namespace mainstay::node
