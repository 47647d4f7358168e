#include "hactl/help.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "hactl/fields.hpp"
#include "hactl/keyword_help.hpp"
#include "model/events.hpp"
#include "model/problem.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

constexpr std::size_t columns = 80;

struct code_help {
    int code;
    std::string_view text;
};
constexpr std::array exit_codes{code_help{0, "done"},
                                code_help{1, "refused, failed, or a configuration with errors"},
                                code_help{2, "the command line is not valid"},
                                code_help{3, "no mainstayd on this node"},
                                code_help{4, "no leader: no quorum, or no cluster yet"},
                                code_help{5, "the outcome is unknown: see hactl history"},
                                code_help{6, "not allowed for this user"},
                                code_help{7, "with --exit-code: done, and something was changed"}};

// The first line begins behind what is there already.
std::string folded(std::string_view text, std::size_t indent, std::size_t used) {
    std::string out;
    std::istringstream words{std::string(text)};
    for (std::string word; words >> word;) {
        bool fits = used + 1 + word.size() <= columns;
        if (!fits) out += '\n' + std::string(indent, ' ');
        if (!fits) used = indent;
        bool first = used == indent;
        out += (first ? "" : " ") + word;
        used += word.size() + (first ? 0 : 1);
    }
    return out;
}

std::string row(std::string_view left, std::string_view right, std::size_t indent) {
    auto head = "  " + std::string(left);
    if (head.size() + 1 > indent) return head + '\n' + std::string(indent, ' ') + folded(right, indent, indent) + '\n';
    head.resize(indent, ' ');
    return head + folded(right, indent, indent) + '\n';
}

std::string called(const command& item) {
    return std::string(item.name) + (item.arguments.empty() ? "" : " ") + std::string(item.arguments);
}

std::vector<option_help> options_of(const command& item) {
    auto allowed = " socket json " + std::string(item.options) + ' ';
    auto all = all_options();
    std::erase_if(all, [&](const auto& option) { return !allowed.contains(' ' + option.name + ' '); });
    return all;
}

std::string with_value(const option_help& option) {
    return "--" + option.name + (option.value.empty() ? "" : " ") + option.value;
}

std::string text_for(const command& item, const option_help& option) {
    std::istringstream parts(option.text);
    for (std::string part; std::getline(parts >> std::ws, part, '|');)
        if (auto colon = part.find(": "); item.name.starts_with(part.substr(0, colon))) return part.substr(colon + 2);
    return option.text;
}

std::string options_text(const command& item) {
    std::string out;
    for (const auto& option : options_of(item)) out += row(with_value(option), text_for(item, option), 22);
    return out;
}

// The codes that one command may end with, or all.
std::string codes_text(const command* only = nullptr) {
    auto takes = [only](std::string_view option) { return only == nullptr || only->options.contains(option); };
    bool offline =
        only != nullptr && (only->name == "arbitrator format" || only->name == "key new" || only->name == "node reset");
    std::string out;
    for (const auto& item : exit_codes) {
        auto code = static_cast<exit_code>(item.code);
        if ((offline && code > exit_code::usage) || (code == exit_code::changed && !takes("exit-code"))) continue;
        out += row(std::to_string(item.code), item.text, 5);
    }
    return out;
}

std::string example_of(const command& item) {
    return fmt::format("hactl {}{}{}", item.name, item.example.empty() ? "" : " ", item.example);
}

// All that begin with these words: one that is named in full stands alone.
std::vector<const command*> commands_for(const std::vector<std::string>& words) {
    std::string name;
    for (std::size_t i = 0; i < std::min<std::size_t>(words.size(), 2); ++i) name += (i == 0 ? "" : " ") + words[i];
    std::vector<const command*> out;
    for (const auto& item : commands()) {
        if (item.name == name || (words.size() > 1 && item.name == words.front())) return {&item};
        if (name.empty() || item.name.starts_with(words.front() + ' ')) out.push_back(&item);
    }
    return out;
}

// For roff: a dash that can be copied, and no line that begins with a dot.
std::string in_roff(std::string_view text) {
    std::string out;
    for (char c : text) out += c == '-' ? "\\-" : c == '\\' ? "\\e" : std::string(1, c);
    return out.starts_with('.') || out.starts_with('\'') ? "\\&" + out : out;
}

// Of the cluster, while somebody types: whoever does not answer at once has none.
std::vector<std::string> names_of(const surroundings& around, const char* what) {
    constexpr std::int64_t patience_ms = 500;
    std::vector<std::string> out;
    auto connected = around.connect(around.default_socket);
    auto status =
        connected ? connected->call("status", json::object(), {}, patience_ms) : std::unexpected(connected.error());
    if (!status) return out;
    for (const auto& item : member(*status, what)) out.push_back(text_of(item, "name"));
    return out;
}

}  // namespace

std::string help_text(const std::vector<std::string>& words) {
    auto list = commands_for(words);
    if (list.empty()) {
        std::string out;
        for (const auto& text : keyword_help(words.front()))
            out += (out.empty() ? "" : "\n") + folded(text, 0, 0) + '\n';
        if (!out.empty()) return out;
    }
    if (list.size() == 1) {
        const auto& item = *list.front();
        return "usage: hactl " + folded(called(item) + (item.options.empty() ? "" : " [options]"), 13, 13) + "\n\n  " +
               folded(item.help, 2, 2) + "\n\n" + options_text(item) + "\nExample:\n  " + example_of(item) +
               "\n\nExit codes:\n" + codes_text(&item);
    }
    std::string out = "usage: hactl COMMAND\n\n";
    for (const auto* item : list) out += row(called(*item), item->help, 32);
    out +=
        "\nhactl help KEYWORD explains a keyword of the configuration.\nhactl COMMAND --help tells its options. Exit "
        "codes:\n\n" +
        codes_text();
    return out;
}

std::string no_help_about(const std::string& word) {
    if (word == "help" || !commands_for({word}).empty() || !keyword_help(word).empty()) return {};
    std::vector<std::string_view> known;
    for (const auto& item : commands()) known.push_back(item.name.substr(0, item.name.find(' ')));
    for (auto name : keyword_names()) known.push_back(name);
    auto nearest = nearest_word(keyword_spelling(word), known);
    return "there is no command or keyword " + word +
           (nearest.empty() ? "; hactl help lists the commands" : "; did you mean hactl help " + nearest + "?");
}

std::string manual_page() {
    std::string out =
        ".TH HACTL 8 \"\" Mainstay \"System administration\"\n.SH NAME\nhactl \\- administers a Mainstay cluster\n"
        ".SH SYNOPSIS\n.B hactl\n.I COMMAND\n[\\fIoptions\\fR]\n.SH DESCRIPTION\n"
        "Any node of the cluster answers. What changes something is written down by the leader, and is done on every "
        "node "
        "or on none. A command that takes time shows each step and ends with the result.\n.SH COMMANDS\n";
    for (const auto& item : commands()) {
        out += ".TP\n.B " + in_roff(called(item)) + '\n' + in_roff(item.help) + ".\n";
        if (!item.example.empty()) out += ".br\nExample: " + in_roff(example_of(item)) + "\n.br\n";
        if (item.options.empty()) continue;
        out += "Options:";
        std::istringstream names{std::string(item.options)};
        for (std::string name; names >> name;) out += " \\fB\\-\\-" + in_roff(name) + "\\fR";
        out += ".\n";
    }
    out += ".SH OPTIONS\n";
    for (const auto& option : all_options())
        out += ".TP\n.B " + in_roff(with_value(option)) + '\n' + in_roff(option.text) + '\n';
    out += ".SH EXIT STATUS\n";
    for (const auto& item : exit_codes)
        out += ".TP\n.B " + std::to_string(item.code) + '\n' + in_roff(item.text) + '\n';
    return out +
           ".SH FILES\n.TP\n.I /etc/mainstay/cluster.conf\nthe cluster\n.TP\n.I /etc/mainstay/packages/*.conf\n"
           "its packages\n.SH SEE ALSO\n.I /usr/share/doc/mainstay/docs/manual.md\n";
}

std::vector<std::string> words_for_argument(const surroundings& around, std::string_view argument) {
    std::vector<std::string> out;
    for (const auto& [word, what] : {std::pair{"PACKAGE", "packages"}, std::pair{"NODE", "nodes"}})
        if (argument.contains(word))
            for (auto& known : names_of(around, what)) out.push_back(std::move(known));
    if (argument.contains("EVENT"))
        for (const auto& kind : event_kinds()) out.emplace_back(kind.name);
    return out;
}

std::vector<std::string> completions(const surroundings& around, const std::vector<std::string>& words) {
    auto begun = words.empty() ? std::string() : words.back();
    std::vector<std::string> before(words.begin(), words.end() - (words.empty() ? 0 : 1));
    std::erase_if(before, [](const auto& word) { return word.starts_with('-'); });
    std::set<std::string> found;
    // A command or a keyword follows `help`, but no argument of the command.
    bool after_help = !before.empty() && before.front() == "help";
    if (before.empty()) found.insert("help");
    if (after_help) before.erase(before.begin());
    if (after_help && before.empty())
        for (auto name : keyword_names()) found.emplace(name);
    const command* chosen = nullptr;
    for (const auto& item : commands()) {
        auto blank = item.name.find(' ');
        std::string noun(item.name.substr(0, blank));
        std::string verb(blank == std::string_view::npos ? "" : item.name.substr(blank + 1));
        if (before.empty()) found.insert(noun);
        if (before.size() == 1 && before.front() == noun && !verb.empty()) found.insert(verb);
        bool whole =
            !before.empty() && before.front() == noun && (verb.empty() || (before.size() > 1 && before[1] == verb));
        if (whole && !after_help) chosen = &item;
    }
    if (chosen != nullptr && begun.starts_with('-')) {
        for (const auto& option : options_of(*chosen)) found.insert("--" + option.name);
    } else if (chosen != nullptr) {
        // Its arguments, one after the other, as the table names them: PACKAGE [NODE].
        std::size_t place = before.size() - (!chosen->name.contains(' ') ? 1 : 2);
        std::istringstream names{std::string(chosen->arguments)};
        std::string name;
        for (std::size_t i = 0; i <= place && names >> name; ++i)
            if (i < place) name.clear();
        for (auto& known : words_for_argument(around, name)) found.insert(std::move(known));
    }
    std::erase_if(found, [&begun](const auto& word) { return !word.starts_with(begun); });
    return {found.begin(), found.end()};
}

}  // namespace mainstay::hactl
