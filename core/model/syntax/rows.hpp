// The kinds of values that keywords have, and row(), which ties one to a member of the configuration:
//
//     row<&package_config::auto_run, yes_no>(section::package, "auto_run", counts::next_cluster_start, "start it ...")
//
// A kind has read() and write(). A keyword that fits no kind brings both functions itself: keyword{..., read, write}.
#pragma once

#include <string>
#include <vector>

#include "base/limits.hpp"
#include "model/syntax/builder.hpp"
#include "model/syntax/page.hpp"

namespace mainstay::parsing {

// Limits of times are template arguments, so they are numbers of microseconds.
inline constexpr std::int64_t one_ms = 1'000;
inline constexpr std::int64_t one_second = 1'000'000;
inline constexpr std::int64_t one_day = 86'400 * one_second;
inline constexpr std::int64_t script_time_max = limits::script_timeout_max.count();

struct yes_no {
    static void read(builder& b, const statement& s, bool& value) { b.yes_no(s, value); }
    static void write(page& out, std::string_view name, bool value) { out.line(name, value ? "yes" : "no"); }
};

template <std::uint32_t Min, std::uint32_t Max>
struct number {
    static void read(builder& b, const statement& s, std::uint32_t& value) { b.count(s, Min, Max, value); }
    static void write(page& out, std::string_view name, std::uint32_t value) { out.line(name, std::to_string(value)); }
};

// A time. `Bare` says what a number without a unit means. An optional time that is not set is not written.
template <std::int64_t Min, std::int64_t Max, bare_number Bare = bare_number::refused>
struct time_span {
    template <class Value>
    static void read(builder& b, const statement& s, Value& value) {
        duration given{-1};
        b.time(s, Bare, duration{Min}, duration{Max}, given);
        if (given.count() >= 0) value = given;
    }
    static void write(page& out, std::string_view name, std::optional<duration> value) {
        if (value) out.time(name, *value);
    }
};

// A time of a script or a service: Serviceguard counts these in seconds.
template <std::int64_t Min>
using script_time = time_span<Min, script_time_max, bare_number::seconds>;

// The same, or `no_timeout`.
template <std::int64_t Min>
struct script_timeout {
    static void read(builder& b, const statement& s, std::optional<duration>& value) {
        b.optional_time(s, duration{Min}, limits::script_timeout_max, value);
    }
    static void write(page& out, std::string_view name, std::optional<duration> value) {
        out.line(name, value ? duration_text(*value) : "no_timeout");
    }
};

// One of `Words`, which are in the order of the member's enumeration.
template <const auto& Words>
struct one_of {
    template <class Enum>
    static void read(builder& b, const statement& s, Enum& value) {
        if (auto index = b.choice(s, Words)) value = static_cast<Enum>(*index);
    }
    template <class Enum>
    static void write(page& out, std::string_view name, Enum value) {
        out.line(name, Words.at(static_cast<std::size_t>(value)));
    }
};

template <class... Word>
constexpr auto words(Word... each) {
    return std::array<std::string_view, sizeof...(each)>{each...};
}

// One word that `Read` checks. An empty one is not written.
template <void (*Read)(builder&, const statement&, std::string&)>
struct word_by {
    static void read(builder& b, const statement& s, std::string& value) { Read(b, s, value); }
    static void write(page& out, std::string_view name, const std::string& value) { out.word(name, value); }
};

// A list with a line for each word. `Read` adds to it.
template <void (*Read)(builder&, const statement&, std::vector<std::string>&)>
struct list_by {
    static void read(builder& b, const statement& s, std::vector<std::string>& list) { Read(b, s, list); }
    static void write(page& out, std::string_view name, const std::vector<std::string>& list) {
        for (const auto& value : list) out.word(name, value);
    }
};

// The rest of the line, which `Read` checks. An empty one is not written.
template <void (*Read)(builder&, const statement&, std::string&)>
struct text_by {
    static constexpr bool free_text = true;  // it may hold a password
    static void read(builder& b, const statement& s, std::string& value) { Read(b, s, value); }
    static void write(page& out, std::string_view name, const std::string& value) { out.whole(name, value); }
};

inline void read_name(builder& b, const statement& s, std::string& value) { value = b.name(s).value_or(""); }
inline void read_path(builder& b, const statement& s, std::string& value) { b.path(s, value); }
inline void read_command(builder& b, const statement& s, std::string& value) { b.text(s, value); }
inline void read_any_text(builder&, const statement& s, std::string& value) { value = whole_value(s.rest); }

using valid_name = word_by<read_name>;
using absolute_path = word_by<read_path>;
using shell_command = text_by<read_command>;
using any_text = text_by<read_any_text>;

template <class Owner, class Value>
Owner owner_of(Value Owner::*);

template <auto Member, class Kind>
constexpr keyword row(section of, std::string_view name, counts when, std::string_view help) {
    using owner = decltype(owner_of(Member));
    auto read = [](builder& b, const statement& s) { Kind::read(b, s, b.at<owner>().*Member); };
    auto write = [](page& out, const keyword& k) {
        const auto& value = out.at<owner>().*Member;
        if (!k.default_left_out || !(value == owner{}.*Member)) Kind::write(out, k.name, value);
    };
    constexpr bool free_text = requires { Kind::free_text; };
    return keyword{of, name, when, help, read, write}.with(&keyword::may_be_secret, free_text);
}

// The row that opens a section whose items have a name. `open` adds the item.
template <class Item>
constexpr keyword opener(section of, std::string_view name, counts when, std::string_view help, keyword::reader open) {
    auto write = [](page& out, const keyword& k) { out.word(k.name, out.at<Item>().name); };
    return keyword{of, name, when, help, open, write}.opening().never_secret();
}

}  // namespace mainstay::parsing
