// MAINSTAY_FIELDS(a, b, c) inside a type lists its members for the byte form (codec.hpp) and the text form (text.hpp).
// The order of the list is the order of the bytes.
#pragma once

#define MAINSTAY_FIELDS(...)                                                         \
    static void fields([[maybe_unused]] auto& self, [[maybe_unused]] auto&& visit) { \
        __VA_OPT__(MAINSTAY_RESCAN_64(MAINSTAY_VISIT(__VA_ARGS__)))                  \
    }

// The preprocessor has no loops. Each rescan of the list visits one more member.
#define MAINSTAY_VISIT(member, ...) \
    visit(#member, self.member);    \
    __VA_OPT__(MAINSTAY_VISIT_AGAIN MAINSTAY_PARENTHESES(__VA_ARGS__))
#define MAINSTAY_VISIT_AGAIN() MAINSTAY_VISIT
#define MAINSTAY_PARENTHESES ()
#define MAINSTAY_RESCAN(...) __VA_ARGS__
#define MAINSTAY_RESCAN_4(...) MAINSTAY_RESCAN(MAINSTAY_RESCAN(MAINSTAY_RESCAN(MAINSTAY_RESCAN(__VA_ARGS__))))
#define MAINSTAY_RESCAN_16(...) MAINSTAY_RESCAN_4(MAINSTAY_RESCAN_4(MAINSTAY_RESCAN_4(MAINSTAY_RESCAN_4(__VA_ARGS__))))
#define MAINSTAY_RESCAN_64(...) \
    MAINSTAY_RESCAN_16(MAINSTAY_RESCAN_16(MAINSTAY_RESCAN_16(MAINSTAY_RESCAN_16(__VA_ARGS__))))
