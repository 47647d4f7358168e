// A brand is a mark that a process can't lose. The mark in the environment is lost when a program overwrites it (as
// PostgreSQL's children do, to show their state) or starts with a clean environment (su -). But resource limits are
// inherited, whatever a process does to its session, parent or environment. Linux has ignored the limit for file locks
// (RLIMIT_LOCKS) since 2.4.25, so we use its value to say whose process it is. A seccomp filter keeps su and others
// from changing that value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mainstay::guard {

// A brand is too short for a whole mark, so two marks may have the same one. When a service or a check ends, all
// processes with its brand are killed. So its mark ends in a slot that no other living process has, and the brand holds
// that slot as it is.
inline constexpr std::uint64_t brand_slots = 8192;
[[nodiscard]] std::string with_slot(const std::string& mark, std::uint64_t slot);
[[nodiscard]] std::optional<std::uint64_t> slot_of(std::string_view mark);

// A word that stands for any text in a mark. It is the same in each build, and no resource has such a name.
[[nodiscard]] std::string short_name_of(std::string_view text);

// Returns the brand for a mark GUARD/PACKAGE/PROCESS. Parts left out at the end match anything: GUARD/PACKAGE/ matches
// all processes of a package, GUARD/ those of all packages. Returns 0 for a mark that belongs to no package.
[[nodiscard]] std::uint64_t brand_of(std::string_view mark);

// True if `asked` matches a process with this brand.
[[nodiscard]] bool brand_fits(std::uint64_t brand, std::uint64_t asked);

// Call this in a child before exec. It brands the child and all processes that the child will start.
void take_brand(std::uint64_t brand);

// Reads the brand from the text of /proc/PID/limits; 0 = none.
[[nodiscard]] std::uint64_t read_brand(std::string_view limits);

}  // namespace mainstay::guard
