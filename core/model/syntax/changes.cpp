#include "model/syntax/changes.hpp"

#include <algorithm>
#include <map>

#include "model/mount_path.hpp"
#include "model/syntax/keyword.hpp"
#include "model/syntax/page.hpp"
#include "model/syntax/print.hpp"

namespace mainstay {

namespace {

// Services that the run script starts can't be added or removed while the package runs.
std::vector<std::string> of_script(const std::vector<service_config>& list) {
    std::vector<std::string> names;
    for (const auto& item : list)
        if (item.by_script()) names.push_back(item.name);
    return names;
}

const std::string& called(const volume_group_config& item) { return item.name; }
const std::string& called(const filesystem_config& item) { return item.directory; }

template <class Item>
bool has_same_name(const std::vector<Item>& list, const Item& wanted) {
    return std::any_of(list.begin(), list.end(), [&](const auto& item) { return called(item) == called(wanted); });
}

// Those of `list` that are not in `other`.
template <class Item>
std::vector<std::string> more(const std::vector<Item>& list, const std::vector<Item>& other) {
    std::vector<std::string> out;
    for (const auto& item : list)
        if (!has_same_name(other, item)) out.push_back(called(item));
    return out;
}

// If anything was removed, nothing counts as merely added.
template <class Item>
void drop_added(std::vector<Item>& list, const std::vector<Item>& from) {
    if (!more(from, list).empty()) return;
    std::erase_if(list, [&](const auto& item) { return !has_same_name(from, item); });
}

struct text_line {
    std::string keyword;
    std::string text;
    auto operator<=>(const text_line&) const = default;
};

std::vector<text_line> text_lines_of(const std::string& text) {
    std::vector<text_line> list;
    for (std::size_t at = 0; at < text.size();) {
        auto end = std::min(text.find('\n', at), text.size());
        auto row = text.substr(at, end - at);
        at = end + 1;
        auto first = row.find_first_not_of(' ');
        if (first == std::string::npos) continue;
        list.push_back({row.substr(first, row.find(' ', first) - first), std::move(row)});
    }
    return list;
}

// A keyword such as fs_mount_retry_count appears with the first file system. That alone is no change of it.
bool only_appears(const std::string& name, const package_config& from, const package_config& to) {
    const auto* row = parsing::find_keyword(parsing::package_keywords(), name);
    if (row == nullptr || row->written_if == nullptr || row->of != parsing::section::package) return false;
    auto line = [row](const package_config& package) {
        page out;
        out.enter(package);
        row->write(out, *row);
        return out.take();
    };
    return line(from) == line(to);
}

std::vector<std::string> differing_among(const package_config& from, const package_config& to,
                                         const keyword_filter& wanted) {
    auto former_text = print_package(from, wanted);
    auto new_text = print_package(to, wanted);
    if (former_text == new_text) return {};
    auto before = text_lines_of(former_text);
    auto after = text_lines_of(new_text);
    std::map<text_line, int> count;
    for (const auto& item : before) ++count[item];
    for (const auto& item : after) --count[item];
    std::vector<std::string> list;
    auto add = [&](const text_line& item) {
        if (!std::ranges::contains(list, item.keyword)) list.push_back(item.keyword);
    };
    // Report the first difference first. Skip a line that has only moved.
    for (std::size_t i = 0; i < std::max(before.size(), after.size()); ++i) {
        bool same = i < before.size() && i < after.size() && before[i] == after[i];
        if (same) continue;
        add(i < before.size() && (i >= after.size() || count[before[i]] > 0 || count[after[i]] >= 0) ? before[i]
                                                                                                     : after[i]);
        break;
    }
    for (const auto& item : before)
        if (count[item] > 0) add(item);
    for (const auto& item : after)
        if (count[item] < 0) add(item);
    std::erase_if(list, [&](const auto& name) { return only_appears(name, from, to); });
    return list;
}

}  // namespace

std::vector<std::string> differing(const package_config& from, const package_config& to) {
    return differing_among(from, to, {});
}

std::vector<std::string> needs_down(const package_config& from, const package_config& to, bool parts_may_change) {
    bool same_script_services = of_script(from.services) == of_script(to.services);
    auto is_held = [&](const parsing::keyword& row) {
        if (row.when != parsing::counts::when_down) return false;
        return !row.part || !parts_may_change || (row.part == part_kind::service && !same_script_services);
    };
    if (!parts_may_change || (to.volume_groups.empty() && to.filesystems.empty()))
        return differing_among(from, to, is_held);
    return differing_among(from, without_added_storage(to, from), is_held);
}

std::string_view counts_from(const std::string& keyword) {
    const auto* row = parsing::find_keyword(parsing::package_keywords(), keyword);
    switch (row == nullptr ? parsing::counts::at_once : row->when) {
        case parsing::counts::next_start:
            return "its next start, or that of one of its parts";
        case parsing::counts::next_halt:
            return "its next halt";
        case parsing::counts::next_cluster_start:
            return "the next start of the cluster";
        default:
            return {};
    }
}

untried_commands untried_after(const service_config& from, const service_config& to, bool other_variables) {
    const bool all = other_variables || to.user != from.user || to.probes.timeout < from.probes.timeout;
    return {.check = all || to.probes.check_command != from.probes.check_command,
            .ready = !to.probes.ready_command.empty() && (all || to.probes.ready_command != from.probes.ready_command)};
}

bool needs_a_trial(const package_config& from, const package_config& to) {
    for (const auto& was : from.services)
        for (const auto& wanted : to.services) {
            if (wanted.name != was.name) continue;
            const auto untried = untried_after(was, wanted, from.variables != to.variables);
            if (untried.ready || (untried.check && !wanted.probes.check_command.empty())) return true;
        }
    return !parts_only_in(to, from).empty();
}

package_config without_added_storage(package_config to, const package_config& from) {
    drop_added(to.volume_groups, from.volume_groups);
    drop_added(to.filesystems, from.filesystems);
    return to;
}

hiding_mount hides_mounted(const package_config& from, const package_config& to) {
    for (const auto& added : to.filesystems)
        for (const auto& mounted : from.filesystems)
            if (!has_same_name(from.filesystems, added) &&
                lies_in(plain_path(mounted.directory), plain_path(added.directory)))
                return {&added, &mounted};
    return {};
}

bool same_process(const service_config& one, const service_config& other) { return part_of(one) == part_of(other); }

}  // namespace mainstay
