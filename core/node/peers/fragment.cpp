#include "node/peers/fragment.hpp"

#include <algorithm>
#include <cstring>

#include "base/limits.hpp"

namespace mainstay::node {

namespace {

// Names a message by what is in it, and by how it is cut. FNV-1a, of whole words: it may be a megabyte.
std::uint64_t name_of(std::string_view message, std::size_t piece_bytes) {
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

}  // namespace

std::vector<fragment> split(std::string_view message, std::size_t piece_bytes) {
    std::vector<fragment> pieces;
    auto whole = name_of(message, piece_bytes);
    auto count = static_cast<std::uint32_t>((message.size() + piece_bytes - 1) / piece_bytes);
    for (std::uint32_t i = 0; i < count; ++i)
        pieces.push_back({whole, i, count, bytes(message.substr(i * piece_bytes, piece_bytes))});
    return pieces;
}

std::optional<bytes> reassembly::add(node_id from, boot_id boot, const fragment& piece) {
    if (piece.count == 0 || piece.index >= piece.count || piece.data.empty()) return std::nullopt;
    if (piece.count > limits::message_bytes / 64) return std::nullopt;
    // Before there is a cluster a sender may call itself anything; liars must not lock others out.
    if (!open_.contains(from) && open_.size() >= senders_max) open_.erase(open_.begin());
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
    return whole;
}

}  // namespace mainstay::node
