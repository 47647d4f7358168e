#include "node/peers/fragment.hpp"

#include <algorithm>
#include <cstring>

#include "base/limits.hpp"

namespace mainstay::node {

// FNV-1a, of whole words: it may be a megabyte.
std::uint64_t name_of_whole(std::string_view message, std::size_t piece_bytes) {
    constexpr std::uint64_t prime = 1'099'511'628'211ULL;
    std::uint64_t sum = 14'695'981'039'346'656'037ULL ^ piece_bytes;
    for (; !message.empty(); message.remove_prefix(std::min(sizeof sum, message.size()))) {
        std::uint64_t word = 0;
        std::memcpy(&word, message.data(), std::min(sizeof word, message.size()));
        sum = (sum ^ word) * prime;
        sum ^= sum >> 32U;
    }
    return sum;
}

std::vector<fragment> split(std::string_view message, std::size_t piece_bytes) {
    std::vector<fragment> pieces;
    auto whole = name_of_whole(message, piece_bytes);
    auto count = static_cast<std::uint32_t>((message.size() + piece_bytes - 1) / piece_bytes);
    for (std::uint32_t i = 0; i < count; ++i)
        pieces.push_back({whole, i, count, bytes(message.substr(i * piece_bytes, piece_bytes))});
    return pieces;
}

std::optional<bytes> reassembly::add(node_id from, boot_id boot, const fragment& piece) {
    if (piece.count == 0 || piece.index >= piece.count || piece.data.empty()) return std::nullopt;
    if (piece.count > limits::message_bytes / 64) return std::nullopt;
    // Before there is a cluster a sender may call itself anything; liars must not lock others out.
    if (!open_.contains(from) && open_.size() >= senders_max) {
        completed_.erase(open_.begin()->first);
        open_.erase(open_.begin());
    }
    auto& list = open_[from];
    auto found = std::find_if(list.begin(), list.end(),
                              [&](const auto& item) { return item.boot == boot && item.whole == piece.whole; });
    if (found == list.end()) {
        if (list.size() >= open_per_sender_max) list.erase(list.begin());
        partial fresh;
        fresh.boot = boot;
        fresh.whole = piece.whole;
        fresh.count = piece.count;
        found = list.insert(list.end(), std::move(fresh));
    }
    found = std::rotate(found, found + 1, list.end());
    if (found->count != piece.count || found->pieces.contains(piece.index)) return std::nullopt;
    found->size += piece.data.size();
    if (found->size > limits::message_bytes) {
        list.erase(found);
        return std::nullopt;
    }
    found->pieces[piece.index] = piece.data;
    if (found->pieces.size() < found->count) return std::nullopt;
    bytes whole;
    whole.reserve(found->size);
    for (const auto& [index, part] : found->pieces) whole += part;
    list.erase(found);
    if (whole.size() > sent_at_once_max) completed_[from] = piece.whole;
    return whole;
}

pieces_answer reassembly::answer(node_id from, boot_id boot, const pieces_question& asked) const {
    constexpr std::uint32_t told_max = 512;  // the answer has to fit any path
    pieces_answer out{asked.whole, asked.round};
    auto list = open_.find(from);
    if (list == open_.end()) return out;
    auto found = std::find_if(list->second.begin(), list->second.end(),
                              [&](const auto& item) { return item.boot == boot && item.whole == asked.whole; });
    if (found == list->second.end()) {
        out.complete = completed_.contains(from) && completed_.at(from) == asked.whole;
        return out;
    }
    for (const auto& [index, data] : found->pieces) {
        if (index == out.first_missing) {
            ++out.first_missing;
            continue;
        }
        auto bit = index - out.first_missing;
        if (bit >= told_max) break;
        out.held.resize(bit / 8 + 1);
        out.held.back() = static_cast<char>(out.held.back() | (1 << (bit % 8)));
    }
    return out;
}

}  // namespace mainstay::node
