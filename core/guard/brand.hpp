// A brand is a mark that a process can't lose. The mark in the environment is lost when a program overwrites it (as
// PostgreSQL's children do, to show their state) or starts with a clean environment (su -). But resource limits are
// inherited, whatever a process does to its session, parent or environment. Linux has ignored the limit for file locks
// (RLIMIT_LOCKS) since 2.4.25, so we use its value to say whose process it is. A seccomp filter keeps su and others
// from changing that value.
//
// Anybody can read a brand and guess a mark. So a second limit (RLIMIT_RTTIME) is the seal: the higher the brand of a
// package, the lower its seal. Only root can raise a limit. A process that lowers one to another package's value is
// therefore too low in the other, and can't pass for that package's.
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

// Call this in a child before exec. It brands the child and all processes that the child will start. With 0
// they get only a seal, which says that they belong to no package.
void take_brand(std::uint64_t brand);

// The brand and the seal in the text of /proc/PID/limits.
class brand_limits {
public:
    explicit brand_limits(std::string_view text);

    [[nodiscard]] std::uint64_t brand() const { return locks_.value_or(0); }  // 0 = none
    [[nodiscard]] bool has_seal() const { return seal_.has_value(); }
    // False if the seal shows that the process is not of the package with this brand. Earlier builds gave no seals.
    [[nodiscard]] bool allow(std::uint64_t claimed) const;

private:
    std::optional<std::uint64_t> locks_;
    std::optional<std::uint64_t> seal_;
};

}  // namespace mainstay::guard
