#include "frame.hpp"

#include <array>
#include <string_view>

namespace mainstay::heartbeat_serial {

namespace {

constexpr char sync_byte = static_cast<char>(0xA7);

constexpr std::array<std::uint32_t, 256> make_table() {
    std::array<std::uint32_t, 256> table{};
    for (std::uint32_t i = 0; i < table.size(); ++i) {
        std::uint32_t value = i;
        for (int bit = 0; bit < 8; ++bit) value = (value & 1U) != 0 ? 0xEDB88320U ^ value >> 1U : value >> 1U;
        table[i] = value;
    }
    return table;
}

std::uint32_t crc32(std::string_view length, std::string_view datagram) {
    static constexpr auto table = make_table();
    std::uint32_t crc = 0xFFFFFFFFU;
    for (auto part : {length, datagram})
        for (char c : part) crc = table[(crc ^ static_cast<std::uint8_t>(c)) & 0xFFU] ^ crc >> 8U;
    return ~crc;
}

std::uint32_t little_endian(std::string_view octets) {
    std::uint32_t value = 0;
    for (std::size_t i = octets.size(); i-- > 0;) value = value << 8U | static_cast<std::uint8_t>(octets[i]);
    return value;
}

void append(std::string& out, std::uint32_t value, int octets) {
    for (int i = 0; i < octets; ++i, value >>= 8U) out.push_back(static_cast<char>(value & 0xFFU));
}

// Detects a corrupted length at once, so that the reader does not wait for that many bytes.
std::uint8_t length_check(std::uint32_t length) {
    return static_cast<std::uint8_t>(0x5AU ^ (length & 0xFFU) ^ (length >> 8U) * 29U);
}

enum class frame_state { incomplete, wrong, good };

// `seen` begins with the sync byte.
frame_state state_of(std::string_view seen) {
    if (seen.size() < frame_overhead) return frame_state::incomplete;
    const auto length = little_endian(seen.substr(1, 2));
    if (length > datagram_limit || static_cast<std::uint8_t>(seen[3]) != length_check(length))
        return frame_state::wrong;
    if (seen.size() < frame_overhead + length) return frame_state::incomplete;
    const bool fits = little_endian(seen.substr(4, 4)) == crc32(seen.substr(1, 2), seen.substr(frame_overhead, length));
    return fits ? frame_state::good : frame_state::wrong;
}

std::size_t start_of_good_frame(std::string_view seen) {
    auto at = seen.find(sync_byte);
    while (at != std::string_view::npos && state_of(seen.substr(at)) != frame_state::good)
        at = seen.find(sync_byte, at + 1);
    return at;
}

}  // namespace

std::string make_frame(std::span<const std::uint8_t> datagram) {
    const auto length = static_cast<std::uint32_t>(datagram.size());
    const std::string_view body(reinterpret_cast<const char*>(datagram.data()), datagram.size());
    std::string frame(1, sync_byte);
    append(frame, length, 2);
    const auto crc = crc32(std::string_view(frame).substr(1, 2), body);
    append(frame, length_check(length), 1);
    append(frame, crc, 4);
    frame += body;
    return frame;
}

void frame_reader::feed(std::span<const std::uint8_t> data) {
    buffer_.append(reinterpret_cast<const char*>(data.data()), data.size());
}

void frame_reader::skip(std::size_t count) {
    buffer_.erase(0, count);
    skipped_bytes_ += count;
}

std::optional<std::string> frame_reader::next() {
    while (true) {
        auto start = buffer_.find(sync_byte);
        if (start != 0) skip(start == std::string::npos ? buffer_.size() : start);
        if (buffer_.empty()) return std::nullopt;
        const auto state = state_of(buffer_);
        if (state == frame_state::good) {
            auto datagram = buffer_.substr(frame_overhead, little_endian(buffer_.substr(1, 2)));
            buffer_.erase(0, frame_overhead + datagram.size());
            return datagram;
        }
        const auto bad_bytes = state == frame_state::wrong ? 1 : start_of_good_frame(buffer_);
        if (bad_bytes == std::string::npos) return std::nullopt;
        ++bad_frames_;
        skip(bad_bytes);
    }
}

}  // namespace mainstay::heartbeat_serial
