// A node's reports about a part of its package: in doubt, down in maintenance, slow to start, well again. A report
// stands in `hactl status` until the node takes it back, or the package has ended.
#include <algorithm>

#include "base/address_words.hpp"
#include "base/halt_words.hpp"
#include "base/unit_name.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/service_warnings.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/secrets.hpp"

namespace mainstay::cluster {

namespace {

// A warning reads "package P on N: EVENT: OUR WORDS: what a program has printed". A user's program can print anything,
// so only a piece at its own place counts.
std::string_view piece_of_warning(std::string_view warning, int number) {
    for (; number > 0; --number) {
        auto colon = warning.find(": ");
        if (colon == std::string_view::npos) return {};
        warning.remove_prefix(colon + 2);
    }
    return warning.substr(0, warning.find(": "));
}

// Says why the resource does not serve yet, or is empty.
std::string start_of_resource(const state& current, const std::string& instance, const std::string& name) {
    const auto step = slow_step_warning(current, instance);
    if (piece_of_warning(step, 2).starts_with("it waits for " + name + is_being_restarted))
        return "has failed and is being restarted";
    const auto found = current.alarms.find(part_alarm(instance) + name);
    if (found == current.alarms.end()) return {};
    const auto& text = found->second.text;
    const auto head = ": resource in doubt: " + name + ": ";
    const auto begin = text.find(head);
    const auto end = text.find(unit_on_its_way, begin);
    if (end == std::string::npos || text.contains(before_output)) return {};
    return "is not fully up: " + text.substr(begin + head.size(), end - begin - head.size());
}

bool is_service_starting(const state& current, const std::string& instance, const std::string& name) {
    const auto& maintained = current.packages.at(instance).maintained;
    return says_not_ready(service_warning(current, instance, name)) &&
           !(maintained && maintained->services_down.contains(name)) &&
           !std::ranges::contains(parts_warned_of(current, instance, "service_not_started"), "service " + name);
}

}  // namespace

bool says_not_ready(const std::string& warning) { return piece_of_warning(warning, 1) == "service not ready"; }

bool says_never_passed(const std::string& warning) {
    if (says_not_ready(warning)) return piece_of_warning(warning, 2).ends_with(never_answered);
    return piece_of_warning(warning, 1) == "service in doubt" && piece_of_warning(warning, 2).contains(never_passed);
}

std::string detail_of(const cluster_event& body, std::string_view name) {
    for (const auto& [key, value] : body.details)
        if (key == name) return value;
    return {};
}

bool on_part(fold& at, const cluster_event& body) {
    auto package = detail_of(body, "package");
    auto part = detail_of(body, "part");
    auto found = at.state.packages.find(package);
    if (!body.source.empty() || part.empty()) return false;
    if (found == at.state.packages.end() || !found->second.active() || found->second.owner != body.node) return true;
    if (body.event == part_gone_event) {
        auto leaving = at.state.leaving.find(package);
        if (leaving == at.state.leaving.end()) return true;
        auto gone = leaving->second.parts.find(part);
        // It may have come back and left again since.
        if (gone != leaving->second.parts.end() && std::to_string(gone->second.value) == detail_of(body, "entry"))
            leaving->second.parts.erase(gone);
        if (leaving->second.parts.empty()) at.state.leaving.erase(leaving);
        return true;
    }
    if (body.event == "resource_restarted") {
        ++found->second.restarts[restarts_of_resource + part];
        return true;
    }
    auto subject = part_alarm(package) + part;
    auto& maintained = found->second.maintained;
    if (maintained) maintained->services_down.erase(part);
    if (body.severity == "info") {
        at.state.alarms.erase(subject);
        return true;
    }
    if (maintained && body.event == "resource_down") maintained->services_down.insert(part);
    auto event = body.event;
    std::replace(event.begin(), event.end(), '_', ' ');
    at.raise(subject, "package " + package + " on " + at.state.node_name(body.node) + ": " + event + ": " +
                          detail_of(body, "said"));
    return true;
}

void forget_parts(state& current, const std::string& package) {
    // `own`: the alarms that the plugin of a resource has raised by itself.
    std::erase_if(current.alarms, [head = part_alarm(package), own = package + '/'](const auto& entry) {
        return entry.first.starts_with(head) || entry.first.starts_with(own);
    });
}

// Nobody would clear the alarms of addresses and scripts that the package no longer has. The alarms of services and
// plugin resources are not touched here.
void forget_absent_parts(fold& at, const std::string& package, const package_config& package_now) {
    std::set<std::string> parts;
    for (const auto& item : parts_of(package_now)) parts.insert(name_of(item));
    auto head = part_alarm(package);
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        if (!entry.first.starts_with(head)) return false;
        auto part = entry.first.substr(head.size());
        auto is_of_kind = [&part](const part_kind_row& row) {
            return row.changes == while_running::may_come_and_go && row.how != run_as::process &&
                   part.starts_with(row.label);
        };
        return std::any_of(part_kinds().begin(), part_kinds().end(), is_of_kind) && !parts.contains(part);
    });
}

bool is_critical(const std::string& subject, const alarm& item) {
    // A part that is in doubt, slow or late may still be well. A battery lasts for a while, unless it is low.
    if (subject.starts_with(subject_of(alarm_kind::on_battery)) && item.text.ends_with("battery low")) return true;
    return !is_only_warning(subject) && !subject.starts_with("part ") && !subject.contains(link_alarm("", ""));
}

std::vector<std::string> parts_warned_of(const state& current, const std::string& instance, std::string event) {
    std::replace(event.begin(), event.end(), '_', ' ');
    auto begin = part_alarm(instance);
    std::vector<std::string> parts;
    for (auto item = current.alarms.lower_bound(begin); item != current.alarms.end() && item->first.starts_with(begin);
         ++item)
        if (piece_of_warning(item->second.text, 1) == event) parts.push_back(item->first.substr(begin.size()));
    return parts;
}

std::string slow_step_warning(const state& current, const std::string& instance) {
    const auto found = current.alarms.find(part_alarm(instance) + "step");
    return found == current.alarms.end() ? "" : found->second.text;
}

std::optional<wall_time> unready_since(const state& current, const std::string& instance) {
    if (current.packages.at(instance).phase != package_phase::running) return std::nullopt;
    // The package runs without a new service that has failed.
    auto unready = parts_warned_of(current, instance, "service_not_ready");
    for (const auto& failed : parts_warned_of(current, instance, "service_not_started"))
        std::erase(unready, answers_part(failed.substr(failed.find(' ') + 1)));
    if (unready.empty()) return std::nullopt;
    return current.alarms.at(part_alarm(instance) + unready.front()).since;
}

bool awaits_a_part(const state& current, const std::string& instance) {
    return current.packages.at(instance).phase == package_phase::running &&
           (unready_since(current, instance) || !parts_warned_of(current, instance, "change_takes_long").empty());
}

std::vector<starting_part> starting_parts(const state& current, const std::string& instance) {
    std::vector<starting_part> all;
    if (current.alarms.empty() || current.packages.at(instance).phase != package_phase::running) return all;
    const auto* config = current.find_package(instance);
    if (config == nullptr) return all;
    for (const auto& item : config->resources)
        if (const auto text = start_of_resource(current, instance, item.name); !text.empty())
            all.push_back({part_kind::resource, item.name, "resource " + item.name + ' ' + text});
    for (const auto& item : config->services)
        if (is_service_starting(current, instance, item.name))
            all.push_back(
                {part_kind::service, item.name, "service " + item.name + " has started and does not answer yet"});
    return all;
}

// A unit that is still starting, or a server that hangs, is not simply "down". The warning has the plugin's own words.
std::string why_part_is_down(const state& current, const std::string& instance, const std::string& part) {
    const auto warning = current.alarms.find(part_alarm(instance) + part);
    const auto head = ": resource down: " + part + ": ";
    const auto at = warning == current.alarms.end() ? std::string::npos : warning->second.text.find(head);
    if (at == std::string::npos) return part + " is down";
    return part + " is down or not ready (" + warning->second.text.substr(at + head.size()) + ")";
}

std::string lack_in_maintenance(const state& current, const std::string& instance) {
    const auto& item = current.packages.at(instance);
    const bool lacks =
        item.phase == package_phase::running && item.maintained && !item.maintained->services_down.empty();
    return lacks ? ", but " + current.against_leaving_maintenance(instance) : "";
}

std::string address_conflict(const state& current, const std::string& instance) {
    // Only the node that runs the package could take the warning back.
    auto item = current.packages.find(instance);
    if (item == current.packages.end() || item->second.phase != package_phase::running ||
        current.nodes.at(item->second.owner).status != node_status::up)
        return {};
    for (const auto& part : parts_warned_of(current, instance, "resource_in_doubt"))
        if (const auto& text = current.alarms.at(part_alarm(instance) + part).text;
            text.ends_with(has_address_too) &&
            (part.starts_with("address ") ||
             !address_of(*current.find_package(instance), {part_kind::resource, part}).empty()))
            return text;
    return {};
}

std::string failing_halt_warning(const state& current, const std::string& instance) {
    if (current.alarms.empty()) return {};
    for (const auto& part : parts_warned_of(current, instance, "resource_in_doubt"))
        if (const auto& text = current.alarms.at(part_alarm(instance) + part).text;
            text.ends_with(or_halt_fails) && !text.contains(before_output))
            return text;
    return {};
}

bool fails_changed_check(const state& current, const std::string& instance) {
    for (const auto& part : parts_warned_of(current, instance, "service_not_ready"))
        if (says_never_passed(current.alarms.at(part_alarm(instance) + part).text)) return true;
    auto parts = parts_warned_of(current, instance, "service_in_doubt");
    return std::any_of(parts.begin(), parts.end(), [&](const auto& part) {
        return piece_of_warning(current.alarms.at(part_alarm(instance) + part).text, 2).ends_with(and_has_failed);
    });
}

bool has_unproven_check(const state& current, const std::string& instance) {
    const auto begin = part_alarm(instance) + answers_part("");
    for (auto item = current.alarms.lower_bound(begin); item != current.alarms.end() && item->first.starts_with(begin);
         ++item)
        if (says_never_passed(item->second.text)) return true;
    return false;
}

std::vector<std::string> parts_not_added(const state& current, const std::string& instance) {
    std::vector<std::string> all;
    for (const char* event : {"storage_not_added", "script_not_started", "address_not_added"})
        for (auto& part : parts_warned_of(current, instance, event)) all.push_back(std::move(part));
    return all;
}

std::string failed_to_add(const state& current, const std::string& instance) {
    auto parts = parts_not_added(current, instance);
    // A start that waits for its address has added nothing.
    if (!parts.empty() && !waits_for_address(current, instance).empty()) return {};
    if (parts.empty()) parts = parts_warned_of(current, instance, "service_not_started");
    return parts.empty() ? std::string() : parts.front();
}

std::string waits_for_address(const state& current, const std::string& instance) {
    auto found = current.packages.find(instance);
    if (found == current.packages.end() || found->second.phase != package_phase::starting) return {};
    auto alarm = current.alarms.lower_bound(part_alarm(instance) + "address ");
    bool about = alarm != current.alarms.end() && alarm->first.starts_with(part_alarm(instance) + "address ");
    if (about) return alarm->second.text;
    const auto resources = parts_warned_of(current, instance, "address_not_added");
    return resources.empty() ? std::string() : current.alarms.at(part_alarm(instance) + resources.front()).text;
}

std::string service_warning(const state& current, const std::string& instance, const std::string& service) {
    auto subject = part_alarm(instance) + answers_part(service);
    auto found = service.empty() ? current.alarms.lower_bound(subject) : current.alarms.find(subject);
    return found != current.alarms.end() && found->first.starts_with(subject) ? found->second.text : std::string();
}

}  // namespace mainstay::cluster
