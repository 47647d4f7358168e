#include "cluster/change_refusals.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/fence_test.hpp"
#include "cluster/leaving_parts.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/staying.hpp"
#include "model/syntax/changes.hpp"

namespace mainstay::cluster {

namespace {

// The keywords that can't change in the package's present state, the first difference first.
std::vector<std::string> held_keywords(const state& now, const package_state& item, const package_config& from,
                                       const package_config& to) {
    if (!item.maintained) return needs_down(from, to, now.parts_may_change(item));
    // SG 7.2. But a user who may begin a maintenance must not keep root from taking that right away.
    auto rest = to;
    rest.access = from.access;
    return differing(from, rest);
}

// A part can't move to another package in one change: both would have it for a while.
std::string against_moving_parts(const package_config& from, const package_config& to, const state& after) {
    auto going = parts_only_in(from, to);
    std::erase_if(going, [](const part& item) { return !is_exclusive(item.kind); });
    if (going.empty()) return {};
    for (const auto& other : after.config.packages) {
        if (other.name == to.name) continue;
        for (const auto& item : parts_of(other)) {
            auto same = [&item](const part& each) { return name_of(each) == name_of(item); };
            if (std::none_of(going.begin(), going.end(), same)) continue;
            auto name = item.kind == part_kind::address ? "ip_address " + item.name : name_of(item);
            return "take " + name + " from it first, and give it to package " + other.name + " when it is gone";
        }
    }
    return {};
}

// A new mount must not hide another: the users of the hidden one would go on with files that nobody else sees.
std::string against_hiding(const package_config& from, const package_config& to) {
    auto found = hides_mounted(from, to);
    if (found.added == nullptr) return {};
    return "halt it before fs_directory " + found.added->directory + " is added: it would hide " +
           found.mounted->directory + ", which is mounted already";
}

std::string against_restarts(const std::string& instance, const package_state& item, const package_config& from,
                             const package_config& to) {
    auto coming = parts_only_in(to, from);
    for (const auto& service : to.services) {
        auto count = item.restarts.find(service.name);
        if (service.by_script()) continue;  // its script says how often
        bool fresh = std::count(coming.begin(), coming.end(), part_of(service)) > 0;
        // A restart while a change waits may be counted above the limit. That must not block other changes.
        auto has_same_limit = [&](const auto& was) {
            return was.name == service.name && was.restart_max == service.restart_max;
        };
        if (fresh || std::any_of(from.services.begin(), from.services.end(), has_same_limit)) continue;
        if (count != item.restarts.end() && service.restart_max && count->second > *service.restart_max)
            return std::to_string(count->second) + " restarts of service " + service.name +
                   " have been counted, more than its new service_restart: hactl package reset-restarts " +
                   package_of(instance) + ' ' + service.name + " forgets them";
    }
    return {};
}

// Finds the keyword's line in the first item of `to` that differs from its counterpart in `from`; else in any item.
template <class Item>
const source_position* line_among(const std::vector<Item>& from, const std::vector<Item>& to,
                                  const std::string& keyword, bool (*same)(const Item&, const Item&)) {
    const source_position* any = nullptr;
    for (std::size_t i = 0; i < to.size(); ++i) {
        auto line = std::find_if(to[i].lines.begin(), to[i].lines.end(), [&keyword](const auto& entry) {
            return entry.first == keyword || entry.first.starts_with(keyword + " ");
        });
        if (line == to[i].lines.end()) continue;
        if (i >= from.size() || !same(from[i], to[i])) return &line->second;
        if (any == nullptr) any = &line->second;
    }
    return any;
}

bool same_dependency(const dependency_config& a, const dependency_config& b) {
    return a.name == b.name && a.package == b.package && a.up == b.up && a.location == b.location;
}

bool same_generic(const generic_resource_config& a, const generic_resource_config& b) {
    bool criterion = a.up_when.has_value() == b.up_when.has_value() &&
                     (!a.up_when || (a.up_when->how == b.up_when->how && a.up_when->value == b.up_when->value));
    return a.name == b.name && a.before_start == b.before_start && criterion;
}

bool same_mount(const filesystem_config& a, const filesystem_config& b) {
    return a.name == b.name && a.server == b.server && a.directory == b.directory && a.type == b.type &&
           a.mount_options == b.mount_options && a.umount_options == b.umount_options &&
           a.fsck_options == b.fsck_options;
}

bool same_params(const std::vector<parameter>& a, const std::vector<parameter>& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const auto& x, const auto& y) { return x.name == y.name && x.value == y.value; });
}

bool same_resource(const plugin_instance& a, const plugin_instance& b) {
    bool on_nodes =
        std::equal(a.node_params.begin(), a.node_params.end(), b.node_params.begin(), b.node_params.end(),
                   [](const auto& x, const auto& y) { return x.first == y.first && same_params(x.second, y.second); });
    return a.name == b.name && a.plugin == b.plugin && same_params(a.params, b.params) && on_nodes;
}

bool same_service(const service_config& a, const service_config& b) {
    return same_process(a, b) && a.restart_max == b.restart_max && a.fail_fast == b.fail_fast &&
           a.halt_timeout == b.halt_timeout && a.restart_heal == b.restart_heal;
}

source_position place_of(const package_config& from, const package_config& to, const std::string& keyword) {
    if (keyword == "vg") {
        for (const auto& item : to.volume_groups)
            if (std::none_of(from.volume_groups.begin(), from.volume_groups.end(),
                             [&item](const auto& other) { return other.name == item.name; }))
                return item.where;
        return to.volume_groups.empty() ? to.where : to.volume_groups.front().where;
    }
    if (keyword == "ip_address" || keyword == "ip_subnet") {
        for (const auto& item : to.addresses)
            if (std::none_of(from.addresses.begin(), from.addresses.end(), [&item](const auto& other) {
                    return other.address == item.address && other.subnet == item.subnet;
                }))
                return item.where;
    }
    for (const auto* found : {line_among(from.dependencies, to.dependencies, keyword, same_dependency),
                              line_among(from.generic_resources, to.generic_resources, keyword, same_generic),
                              line_among(from.filesystems, to.filesystems, keyword, same_mount),
                              line_among(from.resources, to.resources, keyword, same_resource),
                              line_among(from.services, to.services, keyword, same_service)})
        if (found != nullptr) return *found;
    // A keyword that may repeat stands there with its value.
    for (const auto& [key, where] : to.lines)
        if (key == keyword || key.starts_with(keyword + " ")) return where;
    return to.where;
}

// A section that came or went differs in all its lines. So only its opening line is named, and what the files say.
std::vector<std::string> worth_naming(const std::vector<std::string>& keywords) {
    static const std::vector<std::pair<std::string, std::string>> sections{
        {"fs_name", "fs_"},
        {"resource_name", "resource_"},
        {"service_name", "service_"},
        {"ip_subnet", "ip_address"},
        {"dependency_name", "dependency_"},
        {"weight_name", "weight_"},
        {"vg", "vgchange_cmd"},
        {"generic_resource_name", "generic_resource_"}};
    std::vector<std::string> list;
    for (const auto& keyword : keywords) {
        bool inside = std::any_of(sections.begin(), sections.end(), [&](const auto& section) {
            return keyword != section.first && keyword.starts_with(section.second) &&
                   std::ranges::contains(keywords, section.first);
        });
        if (!inside) list.push_back(keyword);
    }
    return list;
}

problem told(source_position where, std::string keyword, const std::string& text) {
    problem wrong;
    wrong.where = std::move(where);
    wrong.keyword = std::move(keyword);
    wrong.message = "can't be applied now: " + text;
    return wrong;
}

// The problem when each keyword alone may change, but the change as a whole is refused.
problem told_of_whole(const package_config& from, const package_config& to, const std::string& text) {
    const auto* added = hides_mounted(from, to).added;
    if (added == nullptr) return told(to.where, "package_name", text);
    for (const auto& [keyword, where] : added->lines)
        if (keyword == "fs_directory") return told(where, keyword, text);
    return told(added->where, "fs_name", text);
}

// The package is on its way to run, and may have this change then.
bool waiting_is_enough(const package_state& item, const package_config& from, const package_config& to) {
    const bool will_run = item.phase == package_phase::starting
                              ? item.wish.halt_by.empty()
                              : item.phase == package_phase::halting && item.wish.to_run();
    return will_run && !item.maintained && needs_down(from, to, true).empty() && against_hiding(from, to).empty();
}

void say_of_package(const state& now, const std::string& name, const package_state& item, const state& after,
                    problems& found) {
    auto wrong = against_change(now, name, item, after);
    if (wrong.empty()) return;
    const auto& from = *now.find_package(name);
    const auto* to = after.find_package(name);
    auto keywords = to == nullptr ? std::vector<std::string>() : held_keywords(now, item, from, *to);
    if (keywords.empty()) {
        found.push_back(to == nullptr ? told({}, {}, wrong) : told_of_whole(from, *to, wrong));
        return;
    }
    auto text = "package " + name + " is " +
                (item.maintained ? std::string("in maintenance: hactl package maintenance off ")
                                 : std::string(to_string(item.phase)) + " on " + now.node_name(item.owner) +
                                       ": hactl package halt ") +
                package_of(name) + " first";
    if (waiting_is_enough(item, from, *to)) text += ", or wait until it runs";
    auto differs = now.parts_may_change(item) ? without_added_storage(*to, from) : *to;
    for (const auto& keyword : worth_naming(keywords))
        found.push_back(told(place_of(from, differs, keyword), keyword, text));
}

bool stays_in(const cluster_config& wanted, const std::string& name) {
    return std::any_of(wanted.nodes.begin(), wanted.nodes.end(),
                       [&name](const auto& item) { return item.name == name; });
}

// `running on n1, n2`, or `down`.
std::string whereabouts(const state& now, const package_config& package) {
    std::string text;
    for (const auto& name : now.instances(package)) {
        auto item = now.packages.find(name);
        if (item == now.packages.end() || !item->second.active()) continue;
        text += text.empty() ? std::string(to_string(item->second.phase)) + " on " : ", ";
        text += now.node_name(item->second.owner);
    }
    return text.empty() ? "down" : text;
}

}  // namespace

// Packages and nodes are removed only by name. An old file that is applied again must not remove what it does not
// mention.
problems left_out(const state& now, const configuration& wanted, const std::vector<std::string>& meant) {
    problems found;
    auto is_meant = [&meant](const std::string& name) { return std::ranges::contains(meant, name); };
    auto is_gone = [&found](const std::string& what, const std::string& name) {
        problem gone;
        gone.severity = problem::level::warning;
        gone.message = what + " is in no file and would be removed; if that is meant: --remove " + name;
        found.push_back(std::move(gone));
    };
    for (const auto& item : now.config.packages)
        if (find_package(wanted, item.name) == nullptr && !is_meant(item.name) && !is_meant("all"))
            is_gone("package " + item.name + " (" + whereabouts(now, item) + ")", item.name);
    for (const auto& item : now.config.cluster.nodes)
        if (!stays_in(wanted.cluster, item.name) && !is_meant(item.name)) is_gone("node " + item.name, item.name);
    for (const auto& name : meant) {
        bool kept = find_package(wanted, name) != nullptr || stays_in(wanted.cluster, name);
        // A package and a node may have the same name.
        bool goes = (find_package(now.config, name) != nullptr && find_package(wanted, name) == nullptr) ||
                    (stays_in(now.config.cluster, name) && !stays_in(wanted.cluster, name));
        if (name == "all" || goes) continue;
        problem wrong;
        wrong.message =
            "--remove " + name + ": " +
            (kept ? "it is in the files; take it out of them to remove it" : "there is no such package or node");
        found.push_back(std::move(wrong));
    }
    return found;
}

std::string against_detached(const state& now) {
    if (now.detached.empty()) return {};
    return "node " + now.node_name(now.detached.begin()->first) +
           " is detached: hactl node attach first, the configuration stays as it is until then";
}

bool leaves_just_now(const state& now, const std::string& node) {
    auto found = now.nodes.find(now.find_node(node));
    return found != now.nodes.end() && found->second.status == node_status::up && found->second.halted &&
           is_shutdown(found->second.halted_by.actor);
}

std::string leaving_just_now(const state& now, const cluster_config& wanted) {
    for (const auto& [name, id] : now.ids)
        if (!stays_in(wanted, name) && leaves_just_now(now, name)) return name;
    return {};
}

// Nobody talks to a node that is in no configuration: its vote would be lost, and a leader could not hand on.
std::string against_nodes_going(const state& now, const cluster_config& wanted) {
    for (const auto& [name, id] : now.ids) {
        if (stays_in(wanted, name)) continue;
        for (const auto& [package, item] : now.packages)
            if (item.active() && item.owner == id)
                return now.nodes.at(id).status == node_status::up
                           ? fmt::format("node {0} has package {1}: hactl node halt {0} before it is removed", name,
                                         package)
                           : fmt::format(
                                 "node {0} is lost, and nothing proves that package {1} has ended there. If it "
                                 "is off for sure: hactl cluster run --certify-down {0} first",
                                 name, package);
        bool runs = now.nodes.at(id).status == node_status::up && !leaves_just_now(now, name);
        if (runs)
            return fmt::format(
                "node {0} runs: stop the service there first (systemctl stop mainstay), then take {0} "
                "out of the configuration",
                name);
    }
    return {};
}

std::string against_change(const state& now, const std::string& instance, const package_state& item,
                           const state& after) {
    const auto& from = *now.find_package(instance);
    const auto* to = after.find_package(instance);
    auto head = "package " + instance + (item.active() ? " is active: " : " is in maintenance: ");
    auto first = item.maintained ? "hactl package maintenance off " + instance : "halt it";
    if (to == nullptr) return head + first + " before it is removed";
    auto keywords = held_keywords(now, item, from, *to);
    if (!keywords.empty() && waiting_is_enough(item, from, *to))
        return fmt::format("package {} is {}: wait until it runs, or halt it, before {} is changed", instance,
                           to_string(item.phase), keywords.front());
    if (!keywords.empty()) return head + first + " before " + keywords.front() + " is changed";
    if (!item.active()) return {};
    // Volume groups are tagged with the name of the cluster that may activate them.
    if (!from.volume_groups.empty() && now.config.cluster.name != after.config.cluster.name)
        return head + "halt it before cluster_name is changed: its volume groups are marked with the name";
    if (auto wrong = against_hiding(from, *to); !wrong.empty()) return head + wrong;
    if (auto wrong = against_moving_parts(from, *to, after); !wrong.empty()) return head + wrong;
    auto list = after.node_list(*to);
    if (!std::ranges::contains(list, item.owner))
        return head + (from.everywhere() || item.phase == package_phase::halt_failed ? "halt" : "move") +
               " it before node " + now.node_name(item.owner) + " leaves its node list";
    if (auto wrong = against_restarts(instance, item, from, *to); !wrong.empty()) return head + wrong;
    auto wrong = after.against_staying(instance, now);
    return wrong.empty() ? wrong : head + "the change would fail it: " + wrong;
}

problems against_now(const state& now, const configuration& wanted) {
    problems found;
    const auto& cluster = wanted.cluster;
    if (auto wrong = against_change_in_test(now, cluster); !wrong.empty())
        found.push_back(told(cluster.where, "stonith_name", wrong));
    if (auto wrong = against_newer_keywords(now, wanted); !wrong.empty())
        found.push_back(told(cluster.where, {}, wrong));
    // A detached node may be silent without being lost, so nothing more is said about the nodes.
    if (auto detached = against_detached(now); !detached.empty()) {
        found.push_back(told(cluster.where, {}, detached));
    } else if (auto wrong = against_nodes_going(now, cluster); !wrong.empty()) {
        found.push_back(told(cluster.where, "node_name", wrong));
    }
    auto after = now;
    after.config = wanted;
    for (const auto& [name, item] : now.packages)
        if (item.active() || item.maintained) say_of_package(now, name, item, after, found);
    if (auto in_use = find_part_in_use(now, wanted))
        found.push_back(told(in_use->where, in_use->keyword, in_use->text));
    return found;
}

}  // namespace mainstay::cluster
