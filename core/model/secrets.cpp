#include "model/secrets.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>
#include <vector>

#include "base/limits.hpp"
#include "model/problem.hpp"
#include "model/syntax/lexer.hpp"
#include "model/toolkit.hpp"

namespace mainstay {

namespace {

constexpr std::size_t shortest_secret = 4;  // a shorter one is part of too many other words
constexpr auto nowhere = std::string_view::npos;

// Only the end of a long word is read as a name, so that a user's line can't make the search slow.
std::string name_at_end_of(std::string_view word) {
    constexpr std::size_t name_max = 80;
    return in_lower_case(word.substr(word.size() - std::min(word.size(), name_max)));
}

bool sounds_secret(std::string_view written) {
    auto name = name_at_end_of(written);
    if (name.ends_with("file") || name.ends_with("script")) return false;
    for (const char* part : {"pass", "_pw", "pwd", "secret", "token", "community", "apikey", "api_key", "api-key"})
        if (name.find(part) != nowhere) return true;
    return false;
}

// Stricter than sounds_secret(), because a colon also follows words of a sentence.
bool is_secret_label(std::string_view written) {
    auto name = name_at_end_of(written.substr(0, written.find_last_not_of("\"'\\") + 1));
    return name.ends_with("password") || name.ends_with("secret") || name.ends_with("token");
}

// The first word of `text`, or all that its quotes hold.
std::string_view first_value(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\\"), text.size()));
    if (text.starts_with('"') || text.starts_with('\'')) return text.substr(1, text.find(text[0], 1) - 1);
    return text.substr(0, text.find_first_of(" \t\"'"));
}

struct secret_place {
    std::string_view value;  // a part of the line
    bool sure = true;        // false: it is hidden only here, because it may be a port or a path
};

// Looks at the word with which `rest` begins. `in_parameter`: the line has a keyword like stonith_param before it.
secret_place secret_at(std::string_view rest, bool in_parameter, const std::set<std::string>& parameters) {
    auto word = rest.substr(0, rest.find_first_of(" \t"));
    auto behind = rest.substr(std::min(rest.find_first_not_of(" \t", word.size()), rest.size()));
    auto lower = in_lower_case(word);
    auto equals = word.find('=');
    while (equals != nowhere && !sounds_secret(word.substr(0, equals))) equals = word.find('=', equals + 1);
    // A URL may have a password before its host and another one in its query. The first one is taken first.
    auto scheme = word.find("://");
    auto colon = scheme == nowhere ? nowhere : word.find(':', scheme + 3);
    auto host_end = scheme < equals ? std::max(word.find_first_of("/?;,&", scheme + 3), equals) : equals;
    if (auto at = word.rfind('@', host_end); at != nowhere && colon + 1 < at && colon != nowhere)
        return {word.substr(colon + 1, at - colon - 1)};
    if (equals != nowhere) return {first_value(rest.substr(equals + 1))};
    if (scheme != nowhere) return {};
    if (lower.starts_with("pev_") && word.find('=') == nowhere) return {behind, sounds_secret(word)};
    if (!toolkit_of(word).empty() && sounds_secret(word)) return {behind};
    if (in_parameter && (parameters.contains(lower) || sounds_secret(word))) return {behind};
    if ((word.starts_with('-') && sounds_secret(word)) || lower == "bearer") return {first_value(behind)};
    // JSON, an HTTP header, or `password = VALUE`.
    for (auto end = word.find(':'); end != nowhere; end = word.find(':', end + 1))
        if (is_secret_label(word.substr(0, end))) return {first_value(rest.substr(end + 1))};
    if (is_secret_label(word) && behind.starts_with('=')) return {first_value(behind.substr(1))};
    if (lower.starts_with("-p")) return {first_value(rest.substr(2)), false};
    if ((word == "-u" || word == "--user") && first_value(behind).find(':') != nowhere) return {first_value(behind)};
    return {};
}

std::string line_without_secrets(std::string_view line, const std::set<std::string>& parameters,
                                 std::set<std::string>& values, bool in_value = false) {
    std::string out;
    int words_to_name = 0;  // of a parameter
    while (!line.empty()) {
        auto blanks = std::min(line.find_first_not_of(" \t#"), line.size());
        out += line.substr(0, blanks);
        line.remove_prefix(blanks);
        auto found = secret_at(line, --words_to_name == 0, parameters);
        auto kept = line.substr(0, found.value.empty() ? line.find_first_of(" \t")
                                                       : static_cast<std::size_t>(found.value.data() - line.data()));
        if (auto word = in_lower_case(kept); word.ends_with("_param"))
            words_to_name = word.ends_with("_node_param") ? 2 : 1;
        out.append(kept).append(found.value.empty() ? "" : hidden_value);
        auto first = first_value(found.value);
        auto bare = first.substr(0, first.find_first_of(";,&|)"));  // a shell or a list of options ends it there
        if (found.sure)
            values.insert({std::string(found.value), std::string(first), std::string(bare), whole_value(found.value)});
        // A value with a harmless name may hold a password, as a connection string does.
        if (!found.sure && !in_value) line_without_secrets(found.value, {}, values, true);
        line.remove_prefix(kept.size() + found.value.size());
    }
    return out;
}

// Plugins write a byte that is not printable ASCII as \xNN when they quote a program.
std::string as_plugins_quote(std::string_view value) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string out;
    for (char c : value) {
        auto byte = static_cast<unsigned char>(c);
        out += byte >= ' ' && byte <= '~' ? std::string(1, c)
                                          : std::string{'\\', 'x', digits[byte / 16], digits[byte % 16]};
    }
    return out;
}

}  // namespace

std::set<std::string> secrets_in(const std::string& text, const std::set<std::string>& secret_parameters) {
    std::set<std::string> values;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        line_without_secrets(line, secret_parameters, values);
        // A command in quotes is run without them, and without their backslashes.
        if (auto quote = line.find(" \""); quote != nowhere)
            line_without_secrets(whole_value(std::string_view(line).substr(quote + 1)), {}, values);
    }
    std::erase_if(values, [](const auto& value) { return value.size() < shortest_secret; });
    for (const auto& value : std::set(values)) values.insert(as_plugins_quote(value));
    return values;
}

std::string without_values(const std::string& text, const std::set<std::string>& values) {
    // One value may lie inside another, or overlap it. So all are found before the first is replaced.
    std::vector<bool> secret(text.size());
    for (const auto& value : values) {
        if (value.size() < shortest_secret) continue;
        for (auto at = text.find(value); at != nowhere; at = text.find(value, at + 1))
            std::fill_n(secret.begin() + static_cast<std::ptrdiff_t>(at), value.size(), true);
    }
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (!secret[i]) out += text[i];
        if (secret[i] && (i == 0 || !secret[i - 1])) out += hidden_value;
    }
    return out;
}

std::string without_secrets(const std::string& text, const std::set<std::string>& secret_parameters,
                            const std::set<std::string>& values) {
    std::string out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (line.size() > limits::line_bytes)
            line = without_values(line, values).substr(0, limits::line_bytes) + " (cut)";
        std::set<std::string> found;
        auto shown = line_without_secrets(line, secret_parameters, found);
        out += without_values(shown, found) + '\n';
    }
    return without_values(out, values);
}

}  // namespace mainstay
