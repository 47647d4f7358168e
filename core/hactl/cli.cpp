#include "hactl/cli.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "hactl/command.hpp"
#include "hactl/help.hpp"
#include "hactl/suggest.hpp"

namespace mainstay::hactl {

namespace {

// Takes noun and verb off the words.
const command* find_command(std::vector<std::string>& words) {
    for (const auto& item : commands()) {
        auto blank = item.name.find(' ');
        std::size_t parts = blank == std::string_view::npos ? 1 : 2;
        if (words.size() < parts || words[0] != item.name.substr(0, blank)) continue;
        if (parts == 2 && words[1] != item.name.substr(blank + 1)) continue;
        words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(parts));
        return &item;
    }
    return nullptr;
}

std::string misuse_of(const command& chosen, const invocation& given) {
    if (given.words.size() < chosen.words_min || given.words.size() > chosen.words_max) {
        return fmt::format("usage: hactl {}{}{}", chosen.name, chosen.arguments.empty() ? "" : " ", chosen.arguments);
    }
    auto allowed = " socket json help version " + std::string(chosen.options) + ' ';
    for (const auto& option : given.options) {
        if (allowed.contains(' ' + option + ' ')) continue;
        const bool certifies = option == "yes" && chosen.name == "cluster run" && !given.certify_down.empty();
        return fmt::format("hactl {} knows no option --{}{}", chosen.name, option,
                           certifies ? ": it reads the name of each node from standard input, as your promise" : "");
    }
    bool takes_node = chosen.arguments.contains("[NODE]");
    bool twice = takes_node && given.words.size() > 1 && !given.node.empty();
    return twice ? "the node is named twice, as a word and as --node" : "";
}

console folding(console to) {
    if (to.columns == 0) return to;
    for (auto* stream : {&to.out, &to.err})
        *stream = [write = *stream, columns = to.columns](std::string_view text) { write(fold_lines(text, columns)); };
    return to;
}

}  // namespace

exit_code run(const std::vector<std::string>& arguments, const surroundings& around) {
    auto misused = [&](const std::string& why) {
        bool json = std::count(arguments.begin(), arguments.end(), "--json") > 0;
        auto to = json ? around.to : folding(around.to);
        to.json = json;
        const invocation nothing;
        return report({nothing, around, to}, {exit_code::usage, why, {}});
    };
    auto given = read_options(arguments, around);
    if (!given) return misused(given.error().message);
    if (given->version) {
        around.to.line("hactl " + around.version);
        return exit_code::done;
    }
    auto& words = given->words;
    bool asks_help = given->help || (!words.empty() && words.front() == "help");
    if (asks_help) {
        if (!words.empty() && words.front() == "help") {
            words.erase(words.begin());
            if (auto why = words.empty() ? "" : no_help_about(words.front()); !why.empty()) return misused(why);
        }
        around.to.out(help_text(words));
        return exit_code::done;
    }
    if (words.empty()) {
        around.to.err(help_text({}));
        return exit_code::usage;
    }
    auto written = words;
    const auto* chosen = find_command(words);
    if (chosen == nullptr) return misused(no_such_command(written));
    if (auto why = misuse_of(*chosen, *given); !why.empty()) return misused(why);
    auto to = given->json ? around.to : folding(around.to);
    to.json = given->json;
    to.color = to.color && !to.json;
    context c{*given, around, to};
    return chosen->run(c);
}

}  // namespace mainstay::hactl
