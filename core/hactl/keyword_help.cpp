#include "hactl/keyword_help.hpp"

#include <fmt/format.h>

#include <set>

#include "model/syntax/keyword.hpp"

namespace mainstay::hactl {

namespace {

std::string_view when_it_counts(parsing::counts when) {
    switch (when) {
        case parsing::counts::at_once:
            return "A change counts at once.";
        case parsing::counts::next_start:
            return "A change counts from the next start of the package, or of one of its parts.";
        case parsing::counts::next_halt:
            return "A change counts from the next halt of the package.";
        case parsing::counts::next_cluster_start:
            return "A change counts from the next start of the cluster.";
        case parsing::counts::when_down:
            return "A change is refused until the package is halted.";
    }
    return {};
}

std::string about_a_change(const parsing::keyword& item) {
    // The rows only say when_down; changes.cpp makes these exceptions.
    if (item.when == parsing::counts::when_down && item.part)
        return "A change counts at once where such a part may come and go while the package runs. Otherwise it is "
               "refused until the package is halted.";
    bool storage = item.name == "vg" || item.name == "fs_name";
    return std::string(when_it_counts(item.when)) + (storage ? " A new one can usually be added while it runs." : "");
}

}  // namespace

std::string keyword_spelling(std::string_view word) {
    std::string out(word);
    for (char& c : out)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return out;
}

std::vector<std::string> keyword_help(std::string_view word) {
    auto name = keyword_spelling(word);
    std::vector<std::string> out;
    for (const auto& [table, owner] :
         {std::pair{parsing::cluster_keywords(), "the cluster"}, std::pair{parsing::package_keywords(), "a package"}}) {
        const auto* item = parsing::find_keyword(table, name);
        if (item == nullptr) item = parsing::find_keyword(table, name + '*');
        if (item == nullptr) continue;
        out.push_back(fmt::format("{} (a keyword of {}): {}.", item->name, owner, item->help));
        if (!item->same_as.empty()) out.push_back(fmt::format("It is another spelling of {}.", item->same_as));
        out.push_back(about_a_change(*item));
    }
    if (!out.empty()) out.emplace_back("See /usr/share/doc/mainstay/docs/reference/configuration.md");
    return out;
}

std::vector<std::string_view> keyword_names() {
    std::set<std::string_view> names;
    for (auto table : {parsing::cluster_keywords(), parsing::package_keywords()})
        for (const auto& item : table) names.insert(item.name.substr(0, item.name.find('*')));
    return {names.begin(), names.end()};
}

}  // namespace mainstay::hactl
