#include "model/syntax/change_summary.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace mainstay {

namespace {

using text_lines = std::vector<std::string_view>;
// The key is the title, such as "node n1". The flag sorts the packages last, so that they can't push the rest out.
using titled_sections = std::map<std::pair<bool, std::string>, text_lines>;

std::string_view keyword_in(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    return text.substr(0, text.find(' '));
}

titled_sections sections_in(std::string_view text) {
    constexpr std::string_view opener = "_name";
    titled_sections all;
    auto* of_cluster = &all[{false, "cluster"}];
    auto* open = of_cluster;
    bool in_packages = false;
    for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
        end = std::min(text.find('\n', at), text.size());
        const auto written = text.substr(at, end - at);
        const auto word = keyword_in(written);
        if (word.empty()) continue;
        in_packages = in_packages || word == "package_name";
        if (in_packages ? word == "package_name" : !written.starts_with(' ')) {
            auto title = std::string(word.substr(0, word.rfind(opener))) + ' ';
            title += written.substr(std::min(written.find_first_not_of(' ', word.size()), written.size()));
            open = word.ends_with(opener) && word != "cluster_name" ? &all[{in_packages, title}] : of_cluster;
        }
        open->push_back(written);
    }
    return all;
}

std::string first_few(const std::vector<std::string>& items, const char* between, std::size_t shown) {
    std::string out;
    for (std::size_t i = 0; i < std::min(items.size(), shown); ++i) out.append(i == 0 ? "" : between).append(items[i]);
    if (items.size() > shown) out += between + ("and " + std::to_string(items.size() - shown)) + " more";
    return out;
}

// Each line with the one that it is indented below, so that a line which goes to another service is a change.
std::set<std::pair<std::string_view, std::string_view>> with_parents(const text_lines& all) {
    std::set<std::pair<std::string_view, std::string_view>> out;
    std::string_view parent;
    for (auto written : all) {
        if (!written.starts_with(' ')) parent = written;
        out.emplace(parent, written);
    }
    return out;
}

std::string changed_keywords(const text_lines& before, const text_lines& after) {
    const auto moved = std::mismatch(before.begin(), before.end(), after.begin(), after.end()).first;
    std::string first_moved(moved == before.end() ? "" : keyword_in(*moved));
    auto odd = with_parents(before);
    for (const auto& item : with_parents(after))
        if (odd.erase(item) == 0) odd.insert(item);
    std::set<std::string> keywords;
    for (const auto& item : odd) keywords.emplace(keyword_in(item.second));
    return keywords.empty() ? first_moved : first_few({keywords.begin(), keywords.end()}, ", ", keywords.size());
}

// Names are chosen freely, so their list may be very long. Cutting it off would let somebody hide a change behind them.
std::string kinds_only(const std::vector<std::string>& changes) {
    std::map<std::string, std::size_t> counts;
    for (const auto& change : changes) ++counts[std::string(keyword_in(change))];
    std::string out = "too many changes to list; sections:";
    for (const auto& [kind, count] : counts) out += ' ' + kind + " (" + std::to_string(count) + ')';
    return out;
}

}  // namespace

std::string change_summary(std::string_view before, std::string_view after) {
    auto former = sections_in(before);
    auto present = sections_in(after);
    for (const auto& [key, written] : former) present.try_emplace(key);
    std::vector<std::string> changes;
    std::size_t shown = 8;  // packages, and all other sections
    for (const auto& [key, now] : present) {
        const auto& then = former[key];
        if (then == now) continue;
        shown += key.first ? 0 : 1;
        changes.push_back(key.second + (then.empty()  ? " added"
                                        : now.empty() ? " removed"
                                                      : " (" + changed_keywords(then, now) + ')'));
    }
    constexpr std::size_t bytes_max = 1000;
    auto out = first_few(changes, "; ", shown);
    return out.size() <= bytes_max ? out : kinds_only(changes).substr(0, bytes_max);
}

}  // namespace mainstay
