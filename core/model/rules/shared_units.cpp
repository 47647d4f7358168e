#include "model/rules/shared_units.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "base/unit_name.hpp"
#include "model/rules/findings.hpp"

namespace mainstay {

namespace {

struct unit_names {
    std::set<std::string> own;
    std::set<std::string> all;    // with those that it starts, and its lines such as PartOf=UNIT
    std::set<std::string> parts;  // those that start and stop with it
};

unit_names names_of_unit(const named_program& unit, const program_looks& looks) {
    unit_names out;
    for (const auto& [node, look] : looks) {
        auto seen = look.seen.find(unit.path);
        if (seen == look.seen.end() || seen->second.digest.empty()) continue;
        const auto& text = seen->second.digest;
        out.own.insert(text.substr(0, text.find(' ')));
        std::istringstream words(text);
        constexpr std::string_view part = "Part=";
        for (std::string name; words >> name;)
            name.starts_with(part) ? out.parts.insert(name.substr(part.size())) : out.all.insert(name);
    }
    return out;
}

// The two packages never run on one node at the same time.
bool never_meet(const configuration& config, const named_program& one, const named_program& other) {
    auto keeps_away = [&config](const std::string& from, const std::string& to) {
        const auto& list = find_package(config, from)->dependencies;
        return std::any_of(list.begin(), list.end(), [&to](const auto& need) {
            return need.package == to && (!need.up || need.location == dependency_config::place::different_node);
        });
    };
    return keeps_away(one.package, other.package) || keeps_away(other.package, one.package) ||
           std::find_first_of(one.nodes.begin(), one.nodes.end(), other.nodes.begin(), other.nodes.end()) ==
               one.nodes.end();
}

// `tie` is a line of the unit of `item`, or of a part, that names the unit of `owner`. No plan knows of it, so a
// failover may end a healthy package. So it is an error for a new unit.
void judge_tie(const configuration& config, const named_program& item, const std::string& tie,
               const named_program& owner, problems& found) {
    bool by_halt = !tie.starts_with("Conflicts=");
    auto cause = owner.package;
    auto victim = item.package;
    if (tie.starts_with("PropagatesStopTo=")) std::swap(cause, victim);
    if (item.package == owner.package || never_meet(config, item, owner)) return;
    if (by_halt && findings::always_runs_beside(config, victim, cause)) return;
    findings::report(
        found, item, item.new_on == item.nodes || owner.new_on == owner.nodes,
        fmt::format("{0} has {1} (itself, or in a unit that it starts), so {2} of package {3} on the same node "
                    "fails package {4}{6}: give {4} a dependency with "
                    "dependency_condition {3} = {5}, or take that line out of the unit",
                    item.path.substr(unit_prefix.size()), tie, by_halt ? "a halt" : "a start", cause, victim,
                    by_halt ? "UP" : "DOWN", by_halt ? "" : ", or the other way round"));
}

// `item` stops a helper that belongs to no package, and that `other` starts. It may only want it, so this is a warning.
void judge_ties_to_helpers(const configuration& config, const named_program& item, const unit_names& own,
                           const named_program& other, const unit_names& others,
                           const std::map<std::string, const named_program*>& owners, problems& found) {
    for (const auto& tie : own.all) {
        const bool by_halt = tie.starts_with("PropagatesStopTo=");
        if ((!by_halt && !tie.starts_with("Conflicts=")) || tie.ends_with(".target")) continue;
        const auto helper = tie.substr(tie.find('=') + 1);
        if (owners.contains(helper) || !others.all.contains(helper) || never_meet(config, item, other)) continue;
        if (by_halt && findings::always_runs_beside(config, other.package, item.package)) continue;
        checking::add_warning(
            found, item.where, item.keyword,
            fmt::format(
                "{} or a unit that it starts has {}, and package {} uses that unit. A {} of package {} on the same "
                "node may fail it: take that line out of the unit",
                item.path.substr(unit_prefix.size()), tie, other.package, by_halt ? "halt" : "start", item.package));
    }
}

bool has_trigger(const named_program& item, const unit_names& names) {
    auto is_one = [](const std::string& unit) {
        return unit.ends_with(".socket") || unit.ends_with(".timer") || unit.ends_with(".path");
    };
    return is_one(item.path) || std::any_of(names.parts.begin(), names.parts.end(), is_one);
}

// A halt stops the service together with everything that could start it again. So no dependency helps.
void refuse_shared_job(const named_program& item, const std::string& job, const named_program& owner, problems& found) {
    findings::report(found, item, item.required || owner.required,
                     fmt::format("{} also starts {} of package {}. It could run on two nodes, and the halt of either "
                                 "package would fail the other: put both resources into one package",
                                 item.path.substr(unit_prefix.size()), job, owner.package));
}

void judge_alias(const named_program& item, const unit_names& names, problems& found) {
    const auto written = item.path.substr(unit_prefix.size());
    if (names.own.size() == 1 && !names.own.contains(written))
        findings::report(
            found, item, !item.new_on.empty(),
            fmt::format("{0} is an alias of {1}. If the alias goes or changes, the unit loses its lock: write {1}",
                        written, *names.own.begin()));
}

using named_units = std::vector<std::pair<const named_program*, unit_names>>;

// With PartOf=, the halt of one package would stop the helper for all its other users.
std::string advice_for_loose_unit(const named_program& item, const std::string& helper,
                                  const std::vector<std::string>& nodes, const named_units& units) {
    const auto other = std::ranges::find_if(units, [&](const auto& each) {
        return each.first->package != item.package && each.second.all.contains(helper);
    });
    if (other != units.end())
        return "Package " + other->first->package +
               " starts it too. If every node should run it, enable it. Else give it a package of its own, and let "
               "both depend on that";
    return fmt::format(
        "If every node should run it, or another unit needs it, enable it. Else give it PartOf={} on {} (systemctl "
        "edit)",
        item.path.substr(unit_prefix.size()), findings::listed(nodes));
}

// It may be a helper that each node should have, so this is a warning.
void judge_loose_units(const named_program& item, const unit_names& names, const named_units& units,
                       const program_looks& looks, const std::map<std::string, const named_program*>& owners,
                       problems& found) {
    if (item.nodes.size() < 2) return;
    for (const auto& word : names.all) {
        const auto name = word.starts_with(loose_unit) ? word.substr(std::string_view(loose_unit).size()) : "";
        // It may be a part of this unit on some nodes only.
        if (name.empty() || (owners.contains(name) && owners.at(name) != &item)) continue;
        const auto nodes = findings::nodes_that_say(word + ' ', item, looks);
        if (nodes.empty()) continue;
        checking::add_warning(
            found, item.where, item.keyword,
            fmt::format("{} starts {}, but a halt does not stop it, so it runs on two nodes after a move. {}",
                        item.path.substr(unit_prefix.size()), name, advice_for_loose_unit(item, name, nodes, units)));
    }
}

// /etc/init.d/nginx and nginx.service are one server. The lock of the unit does not stop the script.
void judge_init_scripts(const std::vector<named_program>& programs, const program_looks& looks,
                        const std::map<std::string, const named_program*>& owners, problems& found) {
    constexpr std::string_view folder = "/etc/init.d/";
    for (const auto& item : programs) {
        const bool starts_it = item.keyword == "resource_param" || item.keyword.ends_with("_script");
        if (!starts_it || item.goes || !item.path.starts_with(folder)) continue;
        const auto unit = item.path.substr(folder.size()) + ".service";
        auto owner = owners.find(unit);
        // /etc/init.d/postgresql starts postgresql@15-main.service too.
        for (const auto& part : names_of_unit({.path = std::string(unit_prefix) + unit}, looks).parts)
            if (owner == owners.end()) owner = owners.find(part);
        if (owner == owners.end() || owner->second->package == item.package) continue;
        auto text = fmt::format(
            "{} and {} of package {} are the same server, which could then run on two nodes: give it "
            "to one package only",
            item.path, owner->first, owner->second->package);
        if (item.required || owner->second->required) {
            checking::add_error(found, item.where, item.keyword, std::move(text));
        } else {
            checking::add_warning(found, item.where, item.keyword, std::move(text));
        }
    }
}

// A link, a copy, or arguments that the script ignores hide that two packages run one server. But a script may also
// choose its server by its own name or by its arguments, so this is a warning.
void judge_equal_init_scripts(const std::vector<named_program>& programs, const program_looks& looks, problems& found) {
    std::map<bytes, const named_program*> owners;
    for (const auto& item : programs) {
        if (item.keyword != "resource_param" || !item.path.starts_with('/')) continue;
        for (const auto& node : item.nodes) {
            const auto* seen = findings::seen_on(looks, node, item);
            if (seen == nullptr || seen->what != program_seen::kind::good || seen->digest.empty()) continue;
            const auto& other = *owners.try_emplace(seen->digest, &item).first->second;
            // The scripts of Heartbeat lie elsewhere, and each serves many things.
            if (other.package == item.package || (other.path == item.path && !item.path.starts_with("/etc/init.d/")))
                continue;
            checking::add_warning(
                found, item.where, item.keyword,
                fmt::format("{} has the same text as {} of package {}. If both start the same server, it could run on "
                            "two nodes, and the halt of one package would stop it for the other",
                            item.path, other.path, other.package));
            break;
        }
    }
}

}  // namespace

void judge_shared_units(const configuration& config, const std::vector<named_program>& programs,
                        const program_looks& looks, problems& found) {
    named_units units;
    std::map<std::string, const named_program*> owners;
    for (const auto& item : programs) {
        if (!item.path.starts_with(unit_prefix) || item.goes || item.of_init_script) continue;
        for (const auto& name : units.emplace_back(&item, names_of_unit(item, looks)).second.own)
            owners.emplace(name, &item);
        judge_alias(item, units.back().second, found);
    }
    for (const auto& [item, names] : units)
        for (const auto& name : names.parts) owners.emplace(name, item);
    for (const auto& [item, names] : units)
        if (find_package(config, item->package)->type == package_config::kind::failover)
            judge_loose_units(*item, names, units, looks, owners, found);
    for (const auto& [item, own] : units)
        for (const auto& [other, others] : units)
            if (item->package != other->package)
                judge_ties_to_helpers(config, *item, own, *other, others, owners, found);
    judge_init_scripts(programs, looks, owners, found);
    judge_equal_init_scripts(programs, looks, found);
    for (const auto& [item, names] : units)
        for (const auto& name : names.all) {
            auto equals = name.find('=');
            const auto* owner = owners[equals == std::string::npos ? name : name.substr(equals + 1)];
            if (owner == nullptr || owner->path == item->path) continue;
            if (equals != std::string::npos) {
                judge_tie(config, *item, name, *owner, found);
                continue;
            }
            bool alias = names.own.contains(name);
            if (item->package != owner->package && names.parts.contains(name) && has_trigger(*item, names)) {
                refuse_shared_job(*item, name, *owner, found);
                continue;
            }
            if (!alias && findings::always_runs_beside(config, item->package, owner->package)) continue;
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
