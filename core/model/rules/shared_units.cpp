#include "model/rules/shared_units.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "model/rules/check.hpp"

namespace mainstay {

namespace {

struct unit_names {
    std::set<std::string> own;
    std::set<std::string> all;  // with those that it starts
};

unit_names names_of_unit(const named_program& unit, const program_looks& looks) {
    unit_names out;
    for (const auto& [node, look] : looks) {
        auto seen = look.seen.find(unit.path);
        if (seen == look.seen.end() || seen->second.digest.empty()) continue;
        const auto& text = seen->second.digest;
        out.own.insert(text.substr(0, text.find(' ')));
        std::istringstream words(text);
        for (std::string name; words >> name;) out.all.insert(name);
    }
    return out;
}

// Wherever `package` runs, `other` runs too.
bool always_runs_beside(const configuration& config, const std::string& package, const std::string& other) {
    std::vector<std::string> beside{package};
    auto has = [&beside](const std::string& name) { return std::count(beside.begin(), beside.end(), name) > 0; };
    for (std::size_t i = 0; i < beside.size(); ++i)
        for (const auto& item : config.packages) {
            if (item.name == other && item.everywhere()) return true;
            if (item.name != beside[i]) continue;
            for (const auto& need : item.dependencies)
                if (need.up && need.location == dependency_config::place::same_node && !has(need.package))
                    beside.push_back(need.package);
        }
    return has(other);
}

}  // namespace

void judge_shared_units(const configuration& config, const std::vector<named_program>& programs,
                        const program_looks& looks, problems& found) {
    std::vector<std::pair<const named_program*, unit_names>> units;
    std::map<std::string, const named_program*> owners;
    for (const auto& item : programs) {
        if (!item.path.starts_with(unit_prefix)) continue;
        for (const auto& name : units.emplace_back(&item, names_of_unit(item, looks)).second.own)
            owners.emplace(name, &item);
    }
    for (const auto& [item, names] : units)
        for (const auto& name : names.all) {
            const auto* owner = owners[name];
            if (owner == nullptr || owner->path == item->path) continue;
            bool alias = names.own.contains(name);
            if (!alias && always_runs_beside(config, item->package, owner->package)) continue;
            auto own = item->path.substr(unit_prefix.size());
            auto text =
                alias ? fmt::format("{} and {} of package {} are the same unit: give each resource a unit of its own",
                                    own, owner->path.substr(unit_prefix.size()), owner->package)
                      : fmt::format(
                            "{0} also starts {1} of package {2}, which could then run on two nodes: give {3} a "
                            "dependency with dependency_condition {2} = UP, or take {1} out of the unit",
                            own, name, owner->package, item->package);
            if (item->required || owner->required) {
                checking::add_error(found, item->where, item->keyword, std::move(text));
            } else {
                checking::add_warning(found, item->where, item->keyword, std::move(text));
            }
        }
}

}  // namespace mainstay
