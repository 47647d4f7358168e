#include "model/syntax/keyword.hpp"

#include <algorithm>

namespace mainstay::parsing {

const keyword* find_keyword(std::span<const keyword> table, std::string_view name) {
    auto found = std::find_if(table.begin(), table.end(), [name](const keyword& k) {
        if (name.empty() || k.name.front() != name.front()) return false;  // the cheapest test first
        if (k.name.back() != '*') return k.name == name;
        auto start = k.name.substr(0, k.name.size() - 1);
        return name.size() > start.size() && name.starts_with(start);
    });
    return found == table.end() ? nullptr : &*found;
}

section parent_of(section of) {
    switch (of) {
        case section::interface:
        case section::capacity:
            return section::node;
        case section::package:
        case section::subnet:
        case section::resource:
        case section::service:
        case section::weight:
        case section::dependency:
        case section::generic_resource:
        case section::filesystem:
        case section::package_access:
            return section::package;
        case section::cluster:
        case section::node:
        case section::heartbeat:
        case section::stonith:
        case section::arbitrator:
        case section::event:
        case section::notifier:
        case section::access:
        case section::default_weight:
            break;
    }
    return section::cluster;
}

std::string_view opener_of(section of) {
    for (auto table : {cluster_keywords(), package_keywords()})
        for (const auto& row : table)
            if (row.opens && row.of == of) return row.name;
    return {};
}

}  // namespace mainstay::parsing
