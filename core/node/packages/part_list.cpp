#include "node/packages/part_list.hpp"

#include <algorithm>

namespace mainstay::node {
namespace {

held_part held_as(const recorded_part& recorded, part_stage stage) {
    held_part made;
    static_cast<recorded_part&>(made) = recorded;
    made.stage = stage;
    return made;
}

}  // namespace

void part_list::want(const package_config& package, const std::vector<part_kind>& only) {
    wanted_ = parts_of(package);
    std::erase_if(wanted_, [&only](const part& item) {
        auto kind = is_begun_by_script(item.kind) ? part_kind::control_script : item.kind;
        return !only.empty() && !std::ranges::contains(only, kind);
    });
    compare(package);
}

// Notes which held parts are wanted, and puts them in order.
void part_list::compare(const package_config& package) {
    std::vector<held_part> ordered;
    for (const auto& item : wanted_) {
        auto found = std::find_if(held_.begin(), held_.end(), [&item](const auto& held) { return held.what == item; });
        if (found == held_.end()) continue;
        found->wanted = true;
        for (const auto& service : package.services)
            if (found->how() == run_as::process && service.name == item.name)
                found->halt_timeout = service.halt_timeout;
        ordered.push_back(std::move(*found));
        held_.erase(found);
    }
    for (auto& rest : held_) {
        rest.wanted = is_begun_by_script(rest.what.kind);
        ordered.push_back(std::move(rest));
    }
    std::stable_sort(ordered.begin(), ordered.end(),
                     [](const auto& a, const auto& b) { return starts_before(a.what.kind, b.what.kind); });
    held_ = std::move(ordered);
}

void part_list::hold_wanted(const package_config& package) {
    held_.clear();
    for (const auto& item : wanted_) {
        held_.push_back(held_as({item}, part_stage::idle));
        held_.back().check_first = item.kind == part_kind::file_system;
    }
    compare(package);
}

void part_list::recall(const std::vector<recorded_part>& recorded, const package_config& package) {
    held_.clear();
    for (const auto& item : wanted_)
        if (about(item.kind).changes == while_running::fixed) held_.push_back(held_as({item}, part_stage::up));
    for (const auto& item : recorded) {
        held_.push_back(held_as(item, item.confirmed ? part_stage::up : part_stage::begun));
        held_.back().check_first = !item.confirmed && item.what.kind == part_kind::address;
    }
    compare(package);
}

std::vector<recorded_part> part_list::recorded() const {
    std::vector<recorded_part> list;
    for (const auto& held : held_)
        if (held.changes() != while_running::fixed) list.push_back(static_cast<const recorded_part&>(held));
    return list;
}

held_part& part_list::add(const part& what, const package_config& package) {
    held_.push_back(held_as({what}, part_stage::idle));
    compare(package);
    return *find(what.kind, what.name);
}

void part_list::forget(const part& what) {
    std::erase_if(held_, [gone = what](const auto& held) { return held.what == gone; });
}

const held_part* part_list::find(part_kind kind, const std::string& name) const {
    for (const auto& held : held_)
        if (held.what.kind == kind && held.what.name == name) return &held;
    return nullptr;
}

held_part* part_list::find(part_kind kind, const std::string& name) {
    for (auto& held : held_)
        if (held.what.kind == kind && held.what.name == name) return &held;
    return nullptr;
}

held_part* part_list::named(const std::string& name) {
    for (auto& held : held_)
        if (name_of(held.what) == name) return &held;
    return nullptr;
}

bool part_list::has(const std::string& name) const {
    return std::any_of(held_.begin(), held_.end(), [&name](const auto& held) { return name_of(held.what) == name; });
}

}  // namespace mainstay::node
