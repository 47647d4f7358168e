// Seals texts with a key. Two ends that share a key can also agree on a new one, which a recording does not reveal.
#pragma once

#include <optional>
#include <string_view>

#include "base/codec.hpp"
#include "secret/key.hpp"

namespace mainstay::secret {

inline constexpr std::size_t tag_bytes = 16;

// Returns [tag][ciphertext]. There is no nonce that could be used twice: the tag is computed from all that is sealed,
// and serves as the cipher's nonce (SIV). So nothing leaks if a machine is restored to an earlier moment and seals
// another text with the same counter. `context` is not in the result; open() must be given the same one.
[[nodiscard]] bytes seal(const key& with, std::string_view context, std::string_view text);
[[nodiscard]] std::optional<bytes> open(const key& with, std::string_view context, std::string_view sealed);

// One end of a key agreement (X25519). It lives only in memory, so stealing the cluster's key later does not reveal the
// agreed key.
struct half {
    key secret{};
    key open{};  // goes to the other end
};
[[nodiscard]] half new_half();
// Returns the same key on both ends, or nothing if `other` is not a valid public value.
[[nodiscard]] std::optional<key> agree(const key& shared, const half& own, const key& other);

[[nodiscard]] key new_key();
// Returns a name for the key that does not reveal the key.
[[nodiscard]] std::string name_of(const key& item);
[[nodiscard]] std::string_view view_of(const key& item);
[[nodiscard]] std::optional<key> key_from(std::string_view raw);

}  // namespace mainstay::secret
