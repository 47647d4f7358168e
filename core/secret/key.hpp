// Key files: what they hold, and how they are read and made.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace mainstay::secret {

using key = std::array<unsigned char, 32>;

// A key as `hactl key new` writes it: 64 hexadecimal digits (base64 is read as well).
[[nodiscard]] result<key> parse_key(std::string_view text);
// The error names the file and the remedy. Refuses a file that others may read.
[[nodiscard]] result<key> read_key_file(const std::string& path);
// Writes atomically; the file is on the disk when this returns. The error names the file.
[[nodiscard]] result<void> write_key_file(const std::string& path, const key& item);
// Call this after a rename, so that the new name survives a loss of power.
[[nodiscard]] result<void> sync_directory_of(const std::string& path);
// Returns a new key as a line of text. libsodium must be initialised.
[[nodiscard]] std::string new_key_text();

// Call this in every process that holds a key, because a core dump would contain the key.
void leave_no_core();

}  // namespace mainstay::secret
