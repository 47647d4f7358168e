#include "common/text.hpp"

#include <array>
#include <charconv>
#include <system_error>

namespace mainstay::kit {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";

void append_hex(std::string& out, unsigned char byte) {
    out += hex_digits[byte >> 4U];
    out += hex_digits[byte & 0xfU];
}

// The length of the UTF-8 character at the start of `text`, or 0 if there is none (RFC 3629).
std::size_t character_size(std::string_view text) {
    auto byte = [text](std::size_t at) { return at < text.size() ? static_cast<unsigned char>(text[at]) : 0; };
    const auto first = byte(0);
    if (first < 0x80) return 1;
    if (first < 0xc2 || first > 0xf4) return 0;
    const auto low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    const auto high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    if (byte(1) < low || byte(1) > high) return 0;
    const std::size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    for (std::size_t at = 2; at < size; ++at)
        if (byte(at) < 0x80 || byte(at) > 0xbf) return 0;
    return size;
}

void append_json(std::string& out, std::string_view value) {
    out += '"';
    while (!value.empty()) {
        const char c = value.front();
        const auto size = character_size(value);
        if (size == 0) {
            out += "\\ufffd";
        } else if (c == '"' || c == '\\') {
            out += '\\';
            out += c;
        } else if (static_cast<unsigned char>(c) < 0x20) {
            out += "\\u00";
            append_hex(out, static_cast<unsigned char>(c));
        } else {
            out += value.substr(0, size);
        }
        value.remove_prefix(size == 0 ? 1 : size);
    }
    out += '"';
}

}  // namespace

std::string error_text(int number) { return std::generic_category().message(number); }

std::optional<std::string> expand(std::string_view pattern, const std::map<char, std::string>& values) {
    std::string out;
    for (std::size_t i = 0; i < pattern.size(); ++i) {
        if (pattern[i] != '%') {
            out += pattern[i];
            continue;
        }
        if (++i == pattern.size()) return std::nullopt;
        if (pattern[i] == '%') {
            out += '%';
            continue;
        }
        auto found = values.find(pattern[i]);
        if (found == values.end()) return std::nullopt;
        out += found->second;
    }
    return out;
}

std::string shell_word(std::string_view value) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,@%+=";
    if (!value.empty() && value.find_first_not_of(plain) == std::string_view::npos) return std::string(value);
    std::string out = "'";
    for (char c : value) {
        if (c == '\'') {
            out += "'\\''";
        } else {
            out += c;
        }
    }
    return out + "'";
}

std::optional<std::string> unescape(std::string_view value) {
    static constexpr std::array<std::pair<char, char>, 5> simple{
        {{'r', '\r'}, {'n', '\n'}, {'t', '\t'}, {'0', '\0'}, {'\\', '\\'}}};
    std::string out;
    for (std::size_t i = 0; i < value.size(); ++i) {
        if (value[i] != '\\') {
            out += value[i];
            continue;
        }
        if (++i == value.size()) return std::nullopt;
        if (value[i] == 'x') {
            unsigned number = 0;
            const char* begin = value.data() + i + 1;
            if (value.size() < i + 3) return std::nullopt;
            auto [end, problem] = std::from_chars(begin, begin + 2, number, 16);
            if (problem != std::errc{} || end != begin + 2) return std::nullopt;
            out += static_cast<char>(number);
            i += 2;
            continue;
        }
        bool known = false;
        for (auto [name, byte] : simple) {
            if (value[i] != name) continue;
            out += byte;
            known = true;
        }
        if (!known) return std::nullopt;
    }
    return out;
}

std::string printable(std::string_view value) {
    std::string out;
    for (char c : value) {
        if (c == '\r') {
            out += "\\r";
        } else if (c == '\n') {
            out += "\\n";
        } else if (static_cast<unsigned char>(c) < 0x20 || static_cast<unsigned char>(c) > 0x7e) {
            out += "\\x";
            append_hex(out, static_cast<unsigned char>(c));
        } else {
            out += c;
        }
    }
    return out;
}

std::string json_object(const std::map<std::string, std::string, std::less<>>& members) {
    std::string out = "{";
    for (const auto& [name, value] : members) {
        if (out.size() > 1) out += ", ";
        append_json(out, name);
        out += ": ";
        append_json(out, value);
    }
    return out + "}";
}

std::string last_line(std::string_view output) {
    auto end = output.find_last_not_of(" \t\r\n");
    if (end == std::string_view::npos) return {};
    output = output.substr(0, end + 1);
    auto last = [](std::string_view text) {
        auto begin = text.find_last_of("\r\n");
        return begin == std::string_view::npos ? text : text.substr(begin + 1);
    };
    // An indented line only adds to the one before it, as "dmesg(1) may have more information" of mount does; so does
    // "Try 'mount --help' for more information."
    auto adds = [](std::string_view line) {
        bool asks_to_read = line.starts_with("Try ") && line.contains("--help");
        return line.empty() || line.front() == ' ' || line.front() == '\t' || asks_to_read;
    };
    for (auto rest = output; !rest.empty();) {
        auto line = last(rest);
        if (!adds(line)) return printable(line);
        if (line.size() == rest.size()) break;
        rest.remove_suffix(line.size() + 1);
    }
    return printable(last(output));
}

}  // namespace mainstay::kit
