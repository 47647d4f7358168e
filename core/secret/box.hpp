// What a key does: it seals, and two who share one agree on another that no recording gives away.
#pragma once

#include <optional>
#include <string_view>

#include "base/codec.hpp"
#include "secret/key.hpp"

namespace mainstay::secret {

inline constexpr std::size_t tag_bytes = 16;

// [tag][ciphertext]. There is no nonce that could be used twice: the tag is made of all that is sealed, and the cipher
// begins with it (SIV). So a machine that is put back to an earlier moment, and seals another text with the same
// counter, gives nothing away. `context` is not in it; who opens it has to name the same.
[[nodiscard]] bytes seal(const key& with, std::string_view context, std::string_view text);
[[nodiscard]] std::optional<bytes> open(const key& with, std::string_view context, std::string_view sealed);

// One end of an agreement (X25519). It is forgotten with the process: who has the cluster's key later can't repeat it.
struct half {
    key secret{};
    key open{};  // goes to the other end
};
[[nodiscard]] half new_half();
// The same on both ends. Nothing where the other end's is no such value.
[[nodiscard]] std::optional<key> agree(const key& shared, const half& own, const key& other);

[[nodiscard]] key new_key();
// Names a key, and does not give it away.
[[nodiscard]] std::string name_of(const key& item);
[[nodiscard]] std::string_view view_of(const key& item);
[[nodiscard]] std::optional<key> key_from(std::string_view raw);

}  // namespace mainstay::secret
