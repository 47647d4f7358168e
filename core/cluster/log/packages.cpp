// What the leader decides about a package, and what its node reports (SG 4.9).
#include <algorithm>

#include "cluster/fail_fast.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/staying.hpp"
#include "model/partial_start.hpp"

namespace mainstay::cluster {
namespace {

// A start that follows a failure is a failover; one that was asked for is not.
void count_failover(package_state& item, const package_config& config, wall_time when) {
    bool asked = item.wish.to_run();
    if (item.failed && !asked) item.failovers.push_back(when);
    item.failed = false;
    auto span = config.failover_limit_time.count();
    std::erase_if(item.failovers, [&](const auto& former) { return when.us - former.us >= span || former > when; });
    auto kept = std::min<std::size_t>(item.failovers.size(), failovers_allowed(config));
    item.failovers.erase(item.failovers.begin(), item.failovers.end() - static_cast<std::ptrdiff_t>(kept));
}

// The package may run nowhere else (SG 4.9), so it does not go to the node that was asked for either.
void switched_off(fold& at, package_state& item, const std::string& reason) {
    item.switching = false;
    item.switching_by = at.by(reason);
    drop_wish(item);
}

// SG 4.9 and 5.3: what each end does to the flags.
void failed_or_halted(fold& at, package_state& item, const package_report& body, const std::string& reason) {
    if (body.what != report::halted) item.failed = true;
    // A wish for "anywhere" goes on at the next node. A package that ended with its node's lease is started again.
    bool lost = body.what == report::lease_ended;
    bool goes_on = body.what == report::start_exit_2 && item.wish.anywhere;
    if (lost ? !at.entry.origin : item.wish.node && !goes_on) end_wish(item);
    if (body.what != report::halted && body.what != report::lease_ended) {
        at.state.alarms[subject_of(alarm_kind::package_failed, body.package)] = {
            "package " + body.package + " on " + at.state.node_name(body.node) + ": " + reason, at.entry.when};
        if (item.wish.node == body.node) item.wish.node = node_id{};
    }
    bool whole = at.state.runs_partly(body.package) == nullptr;
    if (body.what == report::halted && item.phase == package_phase::halting && whole)
        item.halt_took = between(item.phase_by.when, at.entry.when);
    switch (body.what) {
        case report::start_exit_1:
        case report::start_timeout:
            switched_off(at, item, reason);
            item.wish.anywhere = false;
            at.over(item, proof_kind::start_failed, reason);
            break;
        case report::start_exit_2:
            forget_failed_start(at.state, body.package, body.node);  // node_off has the newer failure
            item.node_off[body.node] = at.by(reason);
            at.over(item, proof_kind::start_failed, reason);
            break;
        case report::service_failed:
        case report::during_resource_down:
            item.node_off[body.node] = at.by(reason);
            [[fallthrough]];
        case report::subnet_down:
        case report::before_resource_down:
            item.phase_by = at.by(reason);
            // The packages that depend on this one halt first; then the leader halts it (SG 5.9).
            item.failing = item.phase == package_phase::running && !at.state.active_dependents(body.package).empty();
            if (!item.failing) item.phase = package_phase::halting;
            break;
        case report::failing_fast:
            item.phase = package_phase::halting;
            item.phase_by = at.by(reason);
            break;
        case report::halt_exit_2:
            at.over(item, proof_kind::halted, reason);
            break;
        case report::halt_exit_1:
        case report::halt_exit_3:
        case report::halt_timeout:
            // Something of it may be left: only its node, or a proof of that node's death, ends it. A machine that
            // shuts down may have taken away what the halt needs. Its next boot is a proof, and the package fails over.
            if (!is_shutting_down(at.state, body.node)) switched_off(at, item, reason);
            drop_wish(item);  // else a move that was under way would have the stopped node fenced
            item.phase = package_phase::halt_failed;
            item.phase_by = at.by(reason);
            break;
        default: {
            // The leader's own word about a lost node (fencing none): nothing was proven.
            bool assumed = body.what == report::lease_ended && !at.entry.origin;
            // SG 7.2: its node was lost, or lost the cluster.
            if (body.what == report::lease_ended) end_maintenance(at.state, body.package, item);
            // The fixed limit of a multi-node package is against resets in a row. This node has not reset itself.
            const auto* config = at.state.find_package(body.package);
            if (body.what == report::lease_ended && !assumed && config != nullptr && config->everywhere())
                item.failed = false;
            auto owner = at.state.nodes.find(item.owner);
            bool watched = owner != at.state.nodes.end() && owner->second.watchdog.count() > 0;
            at.over(item,
                    !assumed  ? proof_kind::halted
                    : watched ? proof_kind::lease_expired
                              : proof_kind::assumed,
                    reason);
            break;
        }
    }
}

// Names the steps of a generation that was started partly.
std::string partly_text(const story& told, const std::string& package) {
    const auto* item = told.state.runs_partly(package);
    return item == nullptr ? std::string() : "; partly: " + listed(item->steps);
}

}  // namespace

// ---- package_start ------------------------------------------------------------------------------

void apply(fold& at, const package_start& body) {
    auto* item = at.package(body.package);
    if (item == nullptr) return;
    if (item->active()) return at.refuse("package " + body.package + " is not down");
    if (body.generation.value != item->generation.value + 1) return at.refuse("not the next generation");
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    item->phase = package_phase::starting;
    item->generation = body.generation;
    item->owner = body.node;
    item->owner_boot = body.boot;
    item->proof = body.proof;
    item->restarts.clear();
    if (item->maintained) item->maintained->services_down.clear();
    item->failing = false;
    if (const auto* config = at.state.find_package(body.package)) count_failover(*item, *config, at.entry.when);
    at.state.alarms.erase(subject_of(alarm_kind::failover_limit, body.package));
    forget_parts(at.state, body.package);
    item->start_by = at.by(body.reason);
    item->phase_by = item->start_by;
    item->wish.avoid = node_id{};
    // The node that was asked for was not available. Drop the wish, or the package would move there as soon as it runs.
    if (item->wish.node && item->wish.node != body.node) drop_wish(*item);
}

void describe(story& told, const package_start& body) {
    told.generation(body.package, body.generation);
    told.out.details.emplace_back("proof", to_string(body.proof));
    told.say("package_starting", "start " + body.package + " on " + told.node(body.node) + ": " + body.reason +
                                     " (proof: " + to_string(body.proof) + ")" + partly_text(told, body.package));
}

// ---- package_halt -------------------------------------------------------------------------------

void apply(fold& at, const package_halt& body) {
    auto* item = at.generation(body.package, body.generation);
    if (item == nullptr) return;
    item->phase = package_phase::halting;
    item->phase_by = at.by(body.reason);
}

void describe(story& told, const package_halt& body) {
    told.generation(body.package, body.generation);
    auto found = told.state.packages.find(body.package);
    // A node that was cut off tells of its halt late. The package may have another node by then.
    const bool is_present = found != told.state.packages.end() && found->second.generation == body.generation;
    const auto where = is_present ? " on " + told.node(found->second.owner) : " on its former node";
    told.say("package_halting", "halt " + body.package + where + ": " + body.reason);
}

// ---- package_report -----------------------------------------------------------------------------

void apply(fold& at, const package_report& body) {
    auto* item = at.generation(body.package, body.generation);
    if (item == nullptr) return;
    if (item->owner != body.node) return at.refuse("that node does not own the package");
    // A restarted daemon reports the failed halt again, but no longer knows the reason. Keep the first report.
    bool said = item->phase == package_phase::halt_failed && body.what == report::halt_exit_1;
    if (said) return;
    auto reason = std::string(to_string(body.what)) + (body.detail.empty() ? "" : ": " + body.detail);
    at.state.alarms.erase(subject_of(alarm_kind::package_failed, body.package));
    forget_parts(at.state, body.package);
    if (body.what == report::running) {
        if (item->phase != package_phase::starting) return;
        item->phase = package_phase::running;
        if (at.state.runs_partly(body.package) == nullptr) {
            item->start_took = between(item->start_by.when, at.entry.when);
            forget_failed_start(at.state, body.package, body.node);
        }
        item->phase_by = at.by(item->start_by.reason);
        end_wish(*item);
        return;
    }
    failed_or_halted(at, *item, body, reason);
}

void describe(story& told, const package_report& body) {
    told.generation(body.package, body.generation);
    auto text = "package " + body.package + " on " + told.node(body.node) + ": " + to_string(body.what) +
                (body.detail.empty() ? "" : " (" + body.detail + ")");
    switch (body.what) {
        case report::running:
            return told.say("package_running", text + partly_text(told, body.package));
        case report::halted:
            return told.say("package_halted", text);
        case report::halt_exit_2:
            return told.say("package_halted", "warning", text);
        default:
            return told.say("package_failed", text);
    }
}

// ---- service_restarted --------------------------------------------------------------------------

void apply(fold& at, const service_restarted& body) {
    auto* item = at.generation(body.package, body.generation);
    if (item != nullptr) item->restarts[body.service] = body.count;
}

void describe(story& told, const service_restarted& body) {
    told.generation(body.package, body.generation);
    told.out.details.emplace_back("service", body.service);
    if (body.detail.empty())
        return told.say("service_excused",
                        "service " + body.service + " of " + body.package +
                            " has ended with a restart of what it needs, so its count of restarts is " +
                            std::to_string(body.count) + " again");
    if (body.count == 0)
        return told.say("restarts_reset",
                        "service " + body.service + " of " + body.package +
                            " has stayed up for service_restart_heal_time, so its restarts are counted anew");
    told.say("service_restarted", "service " + body.service + " of " + body.package + " died (" + body.detail +
                                      "), restart " + std::to_string(body.count));
}

}  // namespace mainstay::cluster
