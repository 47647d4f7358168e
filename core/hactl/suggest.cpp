#include "hactl/suggest.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>

#include "hactl/command.hpp"
#include "model/problem.hpp"

namespace mainstay::hactl {

namespace {

// Words of other cluster managers, and of habit.
struct foreign_word {
    std::string_view typed;
    std::string_view meant;
};
constexpr std::array foreign_words{
    foreign_word{"list", "status"},
    foreign_word{"show", "status"},
    foreign_word{"info", "status"},
    foreign_word{"nodes", "status"},
    foreign_word{"packages", "status"},
    foreign_word{"monitor", "watch"},
    foreign_word{"log", "history"},
    foreign_word{"events", "history"},
    foreign_word{"package list", "status"},
    foreign_word{"package show", "status"},
    foreign_word{"package status", "status"},
    foreign_word{"package info", "explain PACKAGE"},
    foreign_word{"package log", "history --package PACKAGE"},
    foreign_word{"package run", "package start"},
    foreign_word{"package stop", "package halt"},
    foreign_word{"package restart", "package halt, then hactl package start, then hactl package enable"},
    foreign_word{"package edit", "edit PACKAGE"},
    foreign_word{"cluster edit", "edit"},
    foreign_word{"stonith remove", "edit"},
    foreign_word{"stonith list", "status"},
    foreign_word{"node list", "status"},
    foreign_word{"node show", "status"},
    foreign_word{"node status", "status"},
    foreign_word{"node info", "status"},
    foreign_word{"node start", "node run"},
    foreign_word{"node stop", "node halt"},
    foreign_word{"node standby", "node halt"},
    foreign_word{"node drain", "node halt"},
    foreign_word{"node maintenance", "node halt (its packages move), or hactl node detach (they run on)"},
    foreign_word{"node unstandby", "node run"},
    foreign_word{"cluster status", "status"},
    foreign_word{"cluster show", "status"},
    foreign_word{"cluster list", "status"},
    foreign_word{"cluster start", "cluster run"},
    foreign_word{"cluster stop", "cluster halt"},
    foreign_word{"cmviewcl", "status"},
    foreign_word{"cmrunpkg", "package start"},
    foreign_word{"cmhaltpkg", "package halt"},
    foreign_word{"cmmodpkg", "package enable, or hactl package disable"},
    foreign_word{"cmrunnode", "node run"},
    foreign_word{"cmhaltnode", "node halt"},
    foreign_word{"cmruncl", "cluster run"},
    foreign_word{"cmhaltcl", "cluster halt"},
    foreign_word{"cmcheckconf", "cluster check"},
    foreign_word{"cmapplyconf", "cluster apply"},
    foreign_word{"cmgetconf", "cluster get"},
};

// A new command counts as one that changes, until it is listed here.
bool changes_something(std::string_view name) {
    constexpr std::string_view reading =
        " status watch explain simulate history report proof timing get list check info ";
    return !reading.contains(fmt::format(" {} ", name.substr(name.find(' ') + 1)));
}

// A word that reads is never a misspelt one that changes: only a single slip counts for those.
std::string nearest_command(const std::string& written) {
    std::vector<std::string_view> names;
    for (const auto& item : commands()) names.push_back(item.name);
    auto nearest = nearest_word(written, names);
    return !changes_something(nearest) || is_one_slip(written, nearest) ? nearest : std::string();
}

}  // namespace

std::string no_such_command(const std::vector<std::string>& words) {
    const auto& noun = words.front();
    std::string verbs;
    std::set<std::string_view> nouns;
    for (const auto& item : commands()) {
        auto blank = item.name.find(' ');
        nouns.insert(item.name.substr(0, blank));
        if (blank != std::string_view::npos && item.name.substr(0, blank) == noun)
            verbs += (verbs.empty() ? "" : ", ") + std::string(item.name.substr(blank + 1));
    }
    if (!verbs.empty() && words.size() == 1) return fmt::format("hactl {} what? One of {}", noun, verbs);
    auto written = words.size() > 1 ? noun + ' ' + words[1] : noun;
    for (const auto& item : foreign_words)
        if (item.typed == written || item.typed == noun)
            return fmt::format("there is no command {}; here it is: hactl {}", item.typed, item.meant);
    auto nearest = nearest_command(written);
    std::vector<std::string_view> all_nouns(nouns.begin(), nouns.end());
    if (nearest.empty() && verbs.empty()) nearest = nearest_word(noun, all_nouns);
    if (nearest.empty() && !verbs.empty())
        return fmt::format("there is no command {}; {} can {}", written, noun, verbs);
    return fmt::format("there is no command {}{}", written,
                       nearest.empty() ? "; hactl help lists them" : "; did you mean hactl " + nearest + "?");
}

}  // namespace mainstay::hactl
