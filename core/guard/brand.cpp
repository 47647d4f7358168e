#include "guard/brand.hpp"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>

namespace mainstay::guard {

namespace {

constexpr unsigned process_bits = 20;
constexpr unsigned package_bits = 28;
constexpr unsigned guard_bits = 15;  // the topmost bit stays free: all of them would be "unlimited"

// 1 ... 2^bits - 1; 0 for an empty word. FNV-1a.
std::uint64_t number_of(std::string_view word, unsigned bits) {
    if (word.empty()) return 0;
    std::uint64_t sum = 14'695'981'039'346'656'037ULL;
    for (char c : word) sum = (sum ^ static_cast<unsigned char>(c)) * 1'099'511'628'211ULL;
    sum ^= sum >> 32U;
    return sum % ((std::uint64_t{1} << bits) - 1) + 1;
}

// The highest numbers are those of the slots. No other word gets one of them.
std::uint64_t process_number(std::string_view word) {
    constexpr auto first_slot = (std::uint64_t{1} << process_bits) - brand_slots;
    if (auto slot = slot_of(word)) return first_slot + *slot;
    auto number = number_of(word, process_bits);
    return number < first_slot ? number : number - brand_slots;
}

std::string_view next_word(std::string_view& rest) {
    auto word = rest.substr(0, rest.find('/'));
    rest.remove_prefix(word.size() < rest.size() ? word.size() + 1 : word.size());
    return word;
}

// The guard and the package of a brand as one number. A process without a brand gets the highest number.
constexpr std::uint64_t no_owner = std::uint64_t{1} << (guard_bits + package_bits);
std::uint64_t owner_of(std::uint64_t brand) { return brand == 0 ? no_owner : brand >> process_bits; }

// As microseconds, the lowest seal is more than a hundred years.
std::uint64_t seal_of(std::uint64_t brand) { return (std::uint64_t{1} << 52U) - owner_of(brand); }

// The soft limit. Nothing if it is "unlimited".
std::optional<std::uint64_t> read_limit(std::string_view limits, std::string_view title) {
    auto line = limits.find(title);
    if (line == std::string_view::npos) return std::nullopt;
    limits.remove_prefix(line + title.size());
    limits.remove_prefix(std::min(limits.find_first_not_of(' '), limits.size()));
    std::uint64_t value = 0;
    const bool is_number = std::from_chars(limits.data(), limits.data() + limits.size(), value).ec == std::errc();
    return is_number ? std::optional(value) : std::nullopt;
}

// The numbers of system calls depend on the architecture. All of these store the low half of an argument first.
#if defined(__x86_64__)
constexpr std::uint32_t architecture = AUDIT_ARCH_X86_64;
#elif defined(__AARCH64EL__)
constexpr std::uint32_t architecture = AUDIT_ARCH_AARCH64;
#elif defined(__powerpc64__) && defined(__LITTLE_ENDIAN__)
constexpr std::uint32_t architecture = AUDIT_ARCH_PPC64LE;
#else
constexpr std::uint32_t architecture = 0;  // the filter matches no call
#endif

// pam_limits sets every limit anew in su and runuser (Debian 12), and that would erase the brand. This filter is
// inherited, and makes each change of our two limits do nothing. The change seems to work, because pam_limits may
// refuse the session otherwise. The C library sets all limits with prlimit64(pid, resource, new, old).
bool keep_brand() {
    constexpr std::uint16_t load = BPF_LD | BPF_W | BPF_ABS;
    constexpr std::uint16_t if_equal = BPF_JMP | BPF_JEQ | BPF_K;  // the two numbers are lines to skip: if so, if not
    constexpr std::uint16_t answer = BPF_RET | BPF_K;
    constexpr std::uint32_t resource = offsetof(seccomp_data, args) + sizeof(std::uint64_t);
    constexpr std::uint32_t new_limit = resource + sizeof(std::uint64_t);
    sock_filter lines[] = {
        {load, 0, 0, offsetof(seccomp_data, arch)},
        {if_equal, 0, 10, architecture},
        {load, 0, 0, offsetof(seccomp_data, nr)},
        {if_equal, 0, 8, SYS_prlimit64},
        {load, 0, 0, resource},
        {if_equal, 1, 0, RLIMIT_RTTIME},
        {if_equal, 0, 5, RLIMIT_LOCKS},
        {load, 0, 0, new_limit},  // a null pointer means that the call only reads
        {if_equal, 0, 2, 0},
        {load, 0, 0, new_limit + sizeof(std::uint32_t)},
        {if_equal, 1, 0, 0},
        {answer, 0, 0, SECCOMP_RET_ERRNO},  // with the error number 0
        {answer, 0, 0, SECCOMP_RET_ALLOW},
    };
    const sock_fprog filter{static_cast<unsigned short>(std::size(lines)), lines};
    // Without the flag, kernels before 5.16 slow the package down to protect it like a sandbox. The call needs
    // CAP_SYS_ADMIN, because the other way, no_new_privs, would break the package's set-user-id programs.
    return ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &filter) == 0 &&
           architecture != 0;
}

}  // namespace

std::string short_name_of(std::string_view text) { return '+' + std::to_string(number_of(text, 63)); }

std::string with_slot(const std::string& mark, std::uint64_t slot) { return mark + '#' + std::to_string(slot); }

std::optional<std::uint64_t> slot_of(std::string_view mark) {
    auto sign = mark.rfind('#');
    if (sign == std::string_view::npos) return std::nullopt;
    std::uint64_t slot = brand_slots;
    std::from_chars(mark.data() + sign + 1, mark.data() + mark.size(), slot);
    return slot < brand_slots ? std::optional(slot) : std::nullopt;
}

std::uint64_t brand_of(std::string_view mark) {
    auto guard = number_of(next_word(mark), guard_bits);
    auto package = number_of(next_word(mark), package_bits);
    auto process = process_number(next_word(mark));
    if (guard == 0 || (package == 0 && process != 0)) return 0;
    return guard << (package_bits + process_bits) | package << process_bits | process;
}

bool brand_fits(std::uint64_t brand, std::uint64_t asked) {
    if (brand == 0 || asked == 0) return false;
    constexpr auto process = (std::uint64_t{1} << process_bits) - 1;
    constexpr auto package = ((std::uint64_t{1} << package_bits) - 1) << process_bits;
    auto known = ~std::uint64_t{0};
    if ((asked & process) == 0) known &= ~process;
    if ((asked & package) == 0) known &= ~package;
    return (brand & known) == asked;
}

void take_brand(std::uint64_t brand) {
    // Where that is not allowed the mark in the environment stands alone.
    const auto locks = brand == 0 ? RLIM_INFINITY : brand;
    if (const rlimit limit{locks, locks}; ::setrlimit(RLIMIT_LOCKS, &limit) != 0 || !keep_brand()) return;
    // A limit that the administrator has set stays. The filter does not stop this older system call.
    if (rlimit before{}; ::getrlimit(RLIMIT_RTTIME, &before) != 0 || before.rlim_cur != RLIM_INFINITY) return;
    const rlimit seal{seal_of(brand), seal_of(brand)};
    (void)::syscall(SYS_setrlimit, RLIMIT_RTTIME, &seal);
}

brand_limits::brand_limits(std::string_view text)
    : locks_(read_limit(text, "Max file locks")), seal_(read_limit(text, "Max realtime timeout")) {}

bool brand_limits::allow(std::uint64_t claimed) const {
    return !seal_ || (*seal_ >= seal_of(claimed) && (!locks_ || *locks_ >> process_bits >= owner_of(claimed)));
}

}  // namespace mainstay::guard
