#include "runtime/store_rows.hpp"

#include <sodium.h>

#include <array>
#include <cstring>

namespace mainstay::runtime {

namespace {

std::uint64_t short_sum(std::string_view text) {
    // No secret: a disk is no adversary.
    constexpr std::array<unsigned char, crypto_shorthash_KEYBYTES> key{};
    std::array<unsigned char, crypto_shorthash_BYTES> out{};
    crypto_shorthash(out.data(), reinterpret_cast<const unsigned char*>(text.data()), text.size(), key.data());
    std::uint64_t sum = 0;
    std::memcpy(&sum, out.data(), sizeof sum);
    return sum;
}

// The same value under another name is something else.
std::uint64_t sum_of(const std::string& name, std::string_view value) {
    return short_sum(name + '=' + std::to_string(short_sum(value)));
}

}  // namespace

void store_rows::put(row& known, const std::string& name, std::string_view value) {
    const auto sum = sum_of(name, value);
    sum_ ^= known.sum ^ sum;
    known = {std::string(value), sum};
}

void store_rows::set_meta(const std::string& key, std::string_view value) { put(meta_[key], key, value); }

void store_rows::set_entry(std::uint64_t number, std::string_view value) {
    put(log_[number], std::to_string(number), value);
}

void store_rows::drop_entries_after(std::uint64_t number) {
    for (auto at = log_.upper_bound(number); at != log_.end(); at = log_.erase(at)) sum_ ^= at->second.sum;
}

void store_rows::drop_entries_up_to(std::uint64_t number) {
    for (auto at = log_.begin(); at != log_.upper_bound(number); at = log_.erase(at)) sum_ ^= at->second.sum;
}

}  // namespace mainstay::runtime
