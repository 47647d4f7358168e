// systemd-unit: start, stop and status of a unit of systemd.
#include <mainstay/plugin.hpp>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/halt_words.hpp"
#include "base/unit_name.hpp"
#include "unit_family.hpp"
#include "unit_health.hpp"
#include "unit_hurry.hpp"
#include "unit_manager.hpp"
#include "unit_notes.hpp"
#include "unit_server.hpp"
#include "unit_sessions.hpp"
#include "unit_undoing.hpp"
#include "unit_watch.hpp"

namespace {

namespace sdk = mainstay::sdk;
using mainstay::systemd_unit::seen_parts;
using mainstay::systemd_unit::unit_manager;
using mainstay::systemd_unit::unit_note;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds no_limit = 7 * 24h;

// The unit of a multi-node package has no permit that would tell this.
constexpr unit_note started_here("started");
// The units that have stopped with this one, and start with it again. After a boot, systemd starts the enabled ones.
constexpr unit_note dependents("stopped");
// A unit that is disabled between the halt and the next start is meant to stay off.
constexpr unit_note was_enabled("was-enabled");
// It was stopped with other commands than those of its start. Only somebody who has looked can say that it is down.
constexpr unit_note was_edited("edited");

// systemd fails a socket that gets 200 connections in 2 s. Any client could so fail the package on one node after the
// other. With Accept=yes it also keeps the unit of each failed connection, and thousands of those make the halt slow.
void protect_from_clients(unit_manager& systemd, const std::string& unit) {
    if (!unit.ends_with(".socket")) return;
    systemd.add_drop_in(unit, "50-mainstay-limit.conf", "[Socket]\nTriggerLimitIntervalSec=0\n");
    if (!unit.contains('@'))
        systemd.add_drop_in(unit.substr(0, unit.rfind('.')) + "@.service", "50-mainstay-limit.conf",
                            "[Unit]\nCollectMode=inactive-or-failed\n");
}

// The unit is a resource of a package that is on this node.
bool is_here(const std::string& unit) {
    std::error_code none;
    return started_here.is_set(unit) || std::filesystem::exists(mainstay::unit_permits + ('/' + unit), none);
}

// A socket, timer or path that is a resource, and that its own resource has not stopped.
bool is_trigger_of_resource(const std::string& unit) {
    return mainstay::systemd_unit::is_trigger(unit) && started_here.is_set(unit);
}

sdk::answer on_its_way(const std::string& unit, const mainstay::systemd_unit::unit_state& now) {
    auto how = now.active.ends_with("activating") ? " is " + now.active : " waits for its start (systemctl list-jobs)";
    return {sdk::outcome::unknown, unit + how + mainstay::unit_on_its_way};
}

std::string started_again(const std::string& unit) {
    return unit + " has failed and starts again (journalctl -u " + unit + ')' + mainstay::unit_on_its_way;
}

sdk::answer with_doubt(sdk::answer answer, const std::string& doubt) {
    if (answer.outcome == sdk::outcome::ok) answer.outcome = sdk::outcome::unknown;
    answer.text += (answer.text.empty() ? "" : "; ") + doubt;
    return answer;
}

class unit_resource {
public:
    static constexpr sdk::about about{"systemd-unit", "1.0", "a service that systemd has a unit for"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "unit",
                   .required = true,
                   .help = "name of the unit, such as nginx or nginx.service; the node must not start it at boot "
                           "(systemctl disable)"},
        sdk::param{.name = "start_timeout",
                   .type = sdk::type::duration,
                   .fallback = "0s",
                   .minimum = 0,
                   .maximum = 86'400'000,
                   .help = "time limit for the start, in addition to the unit's own limit; 0 = only the unit's limit"},
        sdk::param{.name = "stop_timeout",
                   .type = sdk::type::duration,
                   .fallback = "0s",
                   .minimum = 0,
                   .maximum = 86'400'000,
                   .help = "time limit for the stop, in addition to the unit's own limit (TimeoutStopSec); 0 = only "
                           "the unit's limit"}};

    explicit unit_resource(const sdk::setup& setup)
        : params_(setup.params), host_(setup.host), unit_(params_.text("unit")) {
        if (unit_.contains('/')) throw sdk::refused("unit '" + unit_ + "' is a path, and no name");
        name_ = mainstay::full_unit_name(unit_);
        unit_ = mainstay::systemd_unit::unit_behind(name_);
        (void)reach_systemd().look_at(unit_);  // a bad name, or a machine without systemd, is found before any start
    }

    sdk::answer start() {
        // Such a server has not seen the package's disks and addresses.
        if (mainstay::systemd_unit::ran_before_its_package(unit_)) {
            host_.log(sdk::severity::warning, unit_ + " was running outside the cluster, so it is restarted");
            if (auto stopped = stop(); stopped.outcome != sdk::outcome::ok) return stopped;
        }
        auto systemd = reach_systemd();
        if (unit_ == name_ || systemd.is_down_for_good(unit_)) stand_for(systemd.real_name(name_));
        auto before = systemd.look_at(unit_);
        if (before.load != "loaded") return {sdk::outcome::not_running, unit_ + " is " + before.load + " on this node"};
        if (auto refusal = against_a_second_server(systemd)) return *refusal;
        // After a boot of a node that does not run the package, the unit would run twice.
        if (before.file == "enabled")
            host_.log(sdk::severity::warning, unit_ + " is started at boot as well: systemctl disable " + unit_);
        not_restored_.clear();
        systemd.let_cluster_stop(unit_);
        systemd.keep_empty_wholes(unit_);
        protect_from_clients(systemd, unit_);
        systemd.forget_failures(unit_);
        for (const auto& each : family_of(systemd, unit_)) {
            forget_failed_stop(systemd, each);
            mark_unit(systemd, each);
            // The job of a timer gets no such order, because a start of Mainstay would wait for its end.
            if (each.ends_with(".socket"))
                for (const auto& server : systemd.related(each, {"Triggers"})) systemd.keep_until_halt(server);
        }
        for (const auto& part : parts_of(systemd, unit_)) {
            systemd.let_cluster_stop(part);
            systemd.keep_empty_wholes(part);
            protect_from_clients(systemd, part);
            systemd.forget_failures(part);
        }
        if (auto wrong = systemd.is_down_for_good(unit_) ? systemd.against_starting(unit_) : ""; !wrong.empty())
            return {sdk::outcome::not_running, wrong};
        for (const auto& each : family_of(systemd, unit_)) {
            forget_former_server(systemd, each);
            mainstay::systemd_unit::forget_stop_command(each);
            note_stop_command(systemd, each, systemd.look_at(each));
        }
        remember_family(systemd, unit_);
        restarts_ = {{unit_, {.at_last_look = 0}}};
        newest_start_ = 0;
        still_ended_.clear();
        have_run_.clear();
        triggered_.clear();
        start_triggers(systemd);
        starting_ = {};
        // These looks may connect anew, and the connection that waits for the job must not.
        auto beside = reach_systemd();
        auto end = systemd.start(unit_, limit("start_timeout"), [&] { return starting_.look(beside, own_units()); });
        if (end == "done" && !wait_for_programs(systemd, unit_)) end = "its program ends at once";
        // The job is done also when a condition of the unit is not met, or a part has failed.
        const auto now = systemd.look_at(unit_);
        const auto parts = look_at_parts(systemd, unit_, now);
        for (const auto& [name, state] : look_at_family(systemd, unit_, now, parts)) {
            note_stop_command(systemd, name, state);
            (void)has_lost_server(systemd, name, state);
            if (state.active == "active") have_run_.insert(name);
        }
        auto wrong = end != "done"                     ? why(end)
                     : systemd.is_down_for_good(unit_) ? "it is not active after its start"
                                                       : dead_part(systemd, now, parts, ended_parts(systemd, parts));
        if (!wrong.empty()) {
            const auto ended = ended_parts(systemd, parts);
            const auto culprit = end != "done" || ended.empty() ? unit_ : ended.front().first;
            return {sdk::outcome::failed,
                    unit_ + " did not start: " + wrong + "; journalctl -u " + culprit + " says more"};
        }
        start_dependents(systemd);
        started_here.set(name_);
        return running(before.active == "active" ? unit_ + " was already running" : "");
    }

    // A unit with Restart= may come back while its parts are being stopped. It cancels their stop then, or starts them
    // again. So the stop is repeated until all are down.
    sdk::answer stop() {
        constexpr int rounds = 5;
        const bool was_running = watch_.has_value();
        watch_.reset();
        started_here.clear(name_);
        const auto hurry = mainstay::systemd_unit::hurry_when_late(unit_);
        auto systemd = reach_systemd();
        for (const auto& unit : own_units()) finish_restart_by_hand(systemd, unit);
        wait_for_reloads(systemd, own_units());
        if (was_running && systemd.is_down_for_good(unit_))
            wait_for_server_outside(systemd, unit_, systemd.look_at(unit_));
        if (auto text = edited_unit(systemd); !text.empty()) was_edited.add(name_, text);
        for (const auto& unit : own_units())
            if (auto wrong = run_skipped_stop_command(systemd, unit, limit("stop_timeout")); !wrong.empty())
                return {sdk::outcome::failed, wrong};
        auto family = units_to_stop(systemd, unit_);
        for (int round = 1;; ++round) {
            for (const auto& unit : family)
                if (auto wrong = stop_one(systemd, unit); !wrong.empty()) return {sdk::outcome::failed, wrong};
            // A socket may have taken a connection since the family was listed.
            for (auto& unit : units_to_stop(systemd, unit_))
                if (std::count(family.begin(), family.end(), unit) == 0) family.push_back(std::move(unit));
            auto back = std::find_if(family.begin(), family.end(),
                                     [&](const auto& unit) { return !systemd.is_down_for_good(unit); });
            if (back == family.end()) {
                if (auto helper = unneeded_helper_left(systemd, own_units(), limit("stop_timeout")); !helper.empty())
                    return {sdk::outcome::failed, helper + " did not stop: it takes too long"};
                for (const auto& unit : own_units()) mainstay::systemd_unit::forget_stop_command(unit);
                mainstay::systemd_unit::forget_family(unit_);
                stop_empty_wholes(systemd);
                stand_for(name_);
                if (std::string text; std::getline(std::ifstream(was_edited.file(name_)), text))
                    return {sdk::outcome::failed,
                            text + ". When that has ended, remove " + was_edited.file(name_) + " and halt again"};
                return {sdk::outcome::ok, {}};
            }
            if (round == rounds) return {sdk::outcome::failed, *back + " did not stop: something starts it again"};
        }
    }

    // No other news may hide that the next halt fails, because a move is refused only while the status says so.
    sdk::answer status() {
        auto answer = look();
        if (against_halt_.empty() || answer.outcome == sdk::outcome::not_running || !runs_here()) return answer;
        return with_doubt(std::move(answer), against_halt_);
    }

private:
    sdk::answer look() {
        auto systemd = reach_systemd();
        auto now = systemd.look_at(unit_);
        if (now.active == "active" && mainstay::systemd_unit::is_half_undone(unit_))
            return {sdk::outcome::failed, "the stop of " + unit_ + " was broken off"};
        if (now.active == "active") remember_family(systemd, unit_);
        const auto parts = look_at_parts(systemd, unit_, now);
        const auto family = look_at_family(systemd, unit_, now, parts);
        follow_stop_commands(systemd, family);
        if (auto dead = dead_in_restart(systemd, now, parts); !dead.empty()) return {sdk::outcome::not_running, dead};
        if (restarts_[unit_].keeps_failing(now)) return {sdk::outcome::failed, started_again(unit_)};
        const auto ended = ended_parts(systemd, parts);
        const bool are_others = are_other_parts(ended);
        if (auto dead = dead_part(systemd, now, parts, ended); !dead.empty())
            return {are_others ? sdk::outcome::unknown : sdk::outcome::failed, dead};
        if (has_lost_server(systemd, unit_, now))
            return {sdk::outcome::not_running, "all processes of " + unit_ + " have ended"};
        if (now.active == "active" || now.active == "reloading") return status_while_active(systemd, now, family);
        if (now.active.empty()) return {sdk::outcome::unknown, "systemd did not tell the state of " + unit_};
        if (now.active == "activating" || now.active == "deactivating") return on_its_way(unit_, now);
        if (!systemd.is_down_for_good(unit_)) return on_its_way(unit_, now);
        if (auto rest = runs_without_unit(systemd, now); !rest.empty()) return {sdk::outcome::failed, rest};
        if (auto bad = unit_with_error(systemd); !bad.empty())
            return {sdk::outcome::not_running, mainstay::unit_not_loaded + bad + ": systemctl status says why"};
        return {sdk::outcome::not_running,
                unit_ + " is " + now.active + (now.active == "failed" ? " (" + now.result + ")" : "")};
    }

    void stand_for(std::string unit) {
        mainstay::systemd_unit::note_unit_behind(name_, unit);
        unit_ = std::move(unit);
    }

    [[nodiscard]] unit_manager reach_systemd() const {
        return unit_manager([this] { host_.log(sdk::severity::warning, "systemd does not answer; still waiting"); });
    }

    // The start would fail, and systemd would remove the pid file, which is all that shows that server.
    [[nodiscard]] std::optional<sdk::answer> against_a_second_server(unit_manager& systemd) const {
        const auto family = family_of(systemd, unit_);
        auto is_down = [&systemd](const auto& name) { return systemd.is_down_for_good(name); };
        for (const auto& name : family) {
            const auto pid = is_down(name) ? server_outside(systemd, name, systemd.look_at(name)) : 0;
            if (pid == 0) continue;
            // Only `failed` is followed by a stop, which the parts that run need.
            const bool needs_stop = !std::all_of(family.begin(), family.end(), is_down);
            return sdk::answer{needs_stop ? sdk::outcome::failed : sdk::outcome::not_running,
                               name + " is not started: its server runs outside of systemd, as process " +
                                   std::to_string(pid) + ". End that first"};
        }
        return std::nullopt;
    }

    [[nodiscard]] std::string unit_with_error(unit_manager& systemd) const {
        auto family = parts_of(systemd, unit_);
        family.push_back(unit_);
        for (const auto& name : family)
            if (auto load = systemd.look_at(name).load; load == "bad-setting" || load == "error") return name;
        return {};
    }

    [[nodiscard]] std::vector<std::string> own_units() const {
        auto all = mainstay::systemd_unit::remembered_family(unit_);
        all.push_back(unit_);
        return all;
    }

    [[nodiscard]] bool runs_here() const { return is_here(name_); }

    [[nodiscard]] std::string edited_unit(unit_manager& systemd) const {
        for (const auto& unit : own_units())
            if (auto text = changed_commands(systemd, unit); !text.empty()) return text;
        return {};
    }

    // Not only the start makes these notes: a part may be new, or an earlier build may have started the package.
    void follow_stop_commands(unit_manager& systemd, const seen_parts& family) {
        for (const auto& [unit, now] : family)
            if ((now.active == "active" || now.active == "failed") && runs_here())
                note_stop_command(systemd, unit, now);
        const auto logged = std::exchange(against_halt_, edited_unit(systemd));
        if (!against_halt_.empty()) against_halt_.append(". Restore them").append(mainstay::or_halt_fails);
        for (const auto& unit : own_units())
            if (auto text = note_missing_file(systemd, unit); !text.empty()) against_halt_ = std::move(text);
        if (!against_halt_.empty() && against_halt_ != logged && runs_here())
            host_.log(sdk::severity::warning, against_halt_);
    }

    [[nodiscard]] bool is_own(const std::string& unit) const { return mainstay::units::has_word(own_units(), unit); }

    // A user's unit that only depends on ours. That user must not be able to hold up a failover.
    [[nodiscard]] bool is_bystander(unit_manager& systemd, const std::string& unit) const {
        if (is_own(unit) || unit_manager::is_of_cluster(unit) || systemd.runs_as_root(unit)) return false;
        const auto starters = systemd.related(unit, {"WantedBy", "RequiredBy", "UpheldBy"});
        return std::none_of(starters.begin(), starters.end(), [this](const auto& name) { return is_own(name); });
    }

    // systemd reports a stop as done, whatever has become of the stop command.
    std::string undo(unit_manager& systemd, const std::string& unit, const mainstay::systemd_unit::unit_state& before) {
        using mainstay::systemd_unit::undoing;
        if (!unit.ends_with(".service") || is_bystander(systemd, unit)) return {};
        const auto end = finish_stop(systemd, unit, before, limit("stop_timeout"));
        const auto text = "the stop command of " + unit + " has failed: journalctl says why";
        if (end == undoing::in_doubt) host_.log(sdk::severity::warning, text);
        return end != undoing::failed
                   ? ""
                   : text +
                         ". The next halt runs it again. If you clean up by hand, say so with systemctl reset-failed " +
                         unit;
    }

    // The next start brings servers, sockets and timers back. It must not repeat a job.
    void note_dependent(unit_manager& systemd, const std::string& unit, const mainstay::systemd_unit::unit_state& now) {
        for (auto& name : systemd.related(unit, {"Triggers"})) triggered_.insert(std::move(name));
        const bool is_done = now.type == "oneshot" && systemd.commands(unit, "ExecStop").empty() &&
                             !has_processes(systemd, unit) && !systemd.does_nothing(unit);
        if (now.file != "enabled" && (is_done || triggered_.contains(unit))) return;
        dependents.add(unit_, unit);
        now.file == "enabled" ? was_enabled.set(unit) : was_enabled.clear(unit);
    }

    // Returns what went wrong, if another round would not help.
    std::string stop_one(unit_manager& systemd, const std::string& unit) {
        auto now = systemd.look_at(unit);
        if (systemd.is_down_for_good(unit) && (unit != unit_ || now.load != "loaded") &&
            !has_processes(systemd, unit)) {
            const bool is_open = now.active == "failed"
                                     ? is_own(unit) || mainstay::systemd_unit::owes_its_stop(unit)
                                     : is_own(unit) && mainstay::systemd_unit::needs_stop_command(unit);
            return is_open ? undo(systemd, unit, now) : "";
        }
        // The next client starts the service of a socket, and its connections.
        const bool needs_socket = unit_.ends_with(".socket") && !is_own(unit) &&
                                  !unit.starts_with(unit_.substr(0, std::min(unit_.find('@'), unit_.rfind('.'))) + '@');
        if (now.active == "active" && unit != unit_ && (needs_socket || !mainstay::systemd_unit::is_trigger(unit_))) {
            host_.log(sdk::severity::info, unit + " is stopped together with " + unit_);
            note_dependent(systemd, unit, now);
        }
        if (now.active == "active" && is_trigger_of_resource(unit)) dependents.add(unit_, unit);
        note_begin_of_stop(systemd, unit);
        auto end = systemd.stop(unit, limit("stop_timeout"));
        if (end == "canceled" && !systemd.is_down_for_good(unit)) return {};
        if (end != "done" && end != "canceled") return unit + " did not stop: " + why(end);
        if (auto wrong = undo(systemd, unit, now); !wrong.empty()) return wrong;
        return end_leftovers(systemd, unit)
                   ? ""
                   : "processes of " + unit + " survive SIGKILL, or something starts it again (Upholds=)";
    }

    // Debian's postgresql.service is only a name for its instances. If it stayed active on a standby, an upgrade of
    // PostgreSQL would take it for running, and start the instance there.
    void stop_empty_wholes(unit_manager& systemd) {
        for (const auto& whole : systemd.related(unit_, {"PartOf"})) {
            if (systemd.look_at(whole).detail != "exited" || !systemd.does_nothing(whole)) continue;
            auto others = units_to_stop(systemd, whole);
            std::erase(others, whole);
            auto is_down = [&systemd](const auto& unit) { return systemd.is_down_for_good(unit); };
            if (!unit_manager::is_of_cluster(whole) && std::all_of(others.begin(), others.end(), is_down))
                (void)systemd.stop(whole, limit("stop_timeout"));
        }
    }

    // For an active part of a service: the package is not here, and nothing else here has that part.
    [[nodiscard]] bool is_left_behind(unit_manager& systemd, const std::string& part,
                                      const mainstay::systemd_unit::unit_state& now) const {
        if (runs_here() || is_here(part) || !is_server(systemd, part, now)) return false;
        auto wholes = systemd.related(part, {"PartOf", "BindsTo", "StopPropagatedFrom", "WantedBy", "RequiredBy"});
        std::erase_if(wholes, mainstay::units::is_of_the_machine);
        return std::all_of(wholes.begin(), wholes.end(),
                           [&](const auto& name) { return systemd.is_down_for_good(name) && !is_here(name); });
    }

    // The unit is down, but its server may still run: as a part, or because somebody has started it by hand. Then the
    // resource is neither healthy nor halted.
    [[nodiscard]] std::string runs_without_unit(unit_manager& systemd,
                                                const mainstay::systemd_unit::unit_state& now) const {
        if (mainstay::systemd_unit::is_trigger(unit_))
            for (const auto& name : systemd.related(unit_, {"Triggers"}))
                if (systemd.look_at(name).active == "active")
                    return std::string(unit_).append(" is down, but its service ").append(name) += " is active";
        bool only_a_name = now.type == "oneshot" || unit_.ends_with(".target");
        const auto parts = only_a_name ? parts_of(systemd, unit_) : std::vector<std::string>();
        for (const auto& name : family_of(systemd, unit_)) {
            auto part = name == unit_ ? now : systemd.look_at(name);
            const bool is_part = mainstay::units::has_word(parts, name);
            if (part.active == "active" && (is_part || is_left_behind(systemd, name, part)))
                return std::string(unit_).append(" is down, but its part ").append(name) += " is active";
            const auto pid = is_part || systemd.is_down_for_good(name) ? server_outside(systemd, name, part) : 0;
            if (pid != 0 && part.active.ends_with("ing")) return "its part " + name + " is " + part.active;
            if (pid != 0)
                return "the server of " + name + " runs outside of systemd, as process " + std::to_string(pid);
        }
        return {};
    }

    // systemd does not start a socket whose service runs, so the sockets that our stop has ended come first. So do the
    // triggers of other resources: their own restart would stop this unit again.
    void start_triggers(unit_manager& systemd) {
        auto is_own_socket = [&](const std::string& unit) {
            if (!unit.ends_with(".socket") || is_own(unit)) return false;
            if (was_enabled.is_set(unit) && systemd.look_at(unit).file == "disabled") return false;
            const auto servers = systemd.related(unit, {"Triggers"});
            return !servers.empty() && is_own(servers.front()) && idle_unit_behind(systemd, unit).empty();
        };
        std::ifstream stopped(dependents.file(unit_));
        for (std::string unit; stopped >> unit;) {
            try {
                if ((is_trigger_of_resource(unit) || is_own_socket(unit)) && systemd.against_starting(unit).empty())
                    (void)systemd.start(unit, 5s);
            } catch (const std::runtime_error& error) {
                host_.log(sdk::severity::warning, error.what());
            }
        }
    }

    // Starts the dependent units, as `systemctl restart` would, and does not wait for them. It skips a unit that would
    // start the unit of another package, because that package may run elsewhere.
    void start_dependents(unit_manager& systemd) {
        std::ifstream stopped(dependents.file(unit_));
        dependents.clear(unit_);
        std::vector<std::string> all{std::istream_iterator<std::string>(stopped), {}};
        const auto noted = all.size();
        for (std::size_t i = 0; i < all.size(); ++i) {
            const auto unit = all[i];
            try {
                if (was_enabled.is_set(unit) && systemd.look_at(unit).file == "disabled") continue;
                auto idle = idle_unit_behind(systemd, unit);
                if (idle.empty() && !is_tied(systemd, unit, unit_)) {
                    if (i < noted)
                        all.push_back(unit);  // the file of a later unit may tie it
                    else
                        host_.log(sdk::severity::info, unit + " stays off: it no longer depends on " + unit_);
                    continue;
                }
                auto wrong = idle.empty() ? systemd.against_starting(unit) : "";
                if (!wrong.empty()) host_.log(sdk::severity::warning, wrong);
                if (idle.empty() && wrong.empty()) (void)systemd.start(unit, 0ms);
                if (!idle.empty() && idle != unit) dependents.add(idle, unit);
            } catch (const std::runtime_error& error) {
                host_.log(sdk::severity::warning, error.what());
            }
        }
    }

    // For a restart by hand. `parts` is empty for a unit with its own process, whose failed part is only a warning.
    std::string dead_in_restart(unit_manager& systemd, const mainstay::systemd_unit::unit_state& whole,
                                const seen_parts& parts) {
        std::vector<std::string> starting;
        if (whole.active == "activating") starting.push_back(unit_);
        for (const auto& [part, now] : parts)
            if (now.active == "activating" && is_server(systemd, part, now)) starting.push_back(part);
        if (!starting.empty()) return starting_.look(systemd, starting);
        starting_ = {};
        return {};
    }

    // Three failed looks in a row fail the resource. They must not add up if each one is about another part.
    // True if the parts of the former looks are all back.
    bool are_other_parts(const seen_parts& ended) {
        std::set<std::string> names;
        for (const auto& each : ended) names.insert(each.first);
        const auto back = std::erase_if(still_ended_, [&names](const auto& name) { return !names.contains(name); });
        if (!still_ended_.empty()) return false;
        still_ended_ = std::move(names);
        return back > 0;
    }

    // This applies only to a unit without a process of its own.
    [[nodiscard]] std::string dead_part(unit_manager& systemd, const mainstay::systemd_unit::unit_state& whole,
                                        const seen_parts& parts, const seen_parts& ended) const {
        if (!stands_for_parts(unit_, whole)) return {};
        if (!ended.empty()) {
            const auto& [part, now] = ended.front();
            if (waits_for_restart(now)) return "its part " + started_again(part);
            return "its part " + part + (now.active == "failed" ? " has failed" : " has ended");
        }
        // A part still serves if it was masked or renamed, or is no longer wanted.
        const auto former = mainstay::systemd_unit::remembered_family(unit_);
        bool any = std::any_of(former.begin(), former.end(),
                               [&](const auto& part) { return !systemd.is_down_for_good(part); });
        if (parts.empty() && !any && (unit_.ends_with(".target") || systemd.does_nothing(unit_)))
            return "it has no parts on this node, and runs nothing itself";
        any = any || parts.empty();
        for (const auto& part : parts) any = any || !systemd.is_down_for_good(part.first);
        return any ? "" : "its part " + parts.front().first + " is inactive";
    }

    // A part whose condition was never met is meant to be off on this node. But clients may need a part that has run.
    std::string skipped_part(unit_manager& systemd, const seen_parts& family, const std::vector<std::string>& parts) {
        std::string doubt;
        for (const auto& [part, now] : family) {
            if (now.active == "active") have_run_.insert(part);
            if (now.active == "inactive" && now.load == "loaded" && !now.was_tried && have_run_.contains(part) &&
                mainstay::units::has_word(parts, part) && is_server(systemd, part, now))
                doubt = "its part " + part + " has ended, and systemd has skipped its next start (systemctl status)";
        }
        return doubt;
    }

    // A restart of the unit or of a part is no failure. But clients and checks notice it, so the daemon has to know.
    sdk::answer status_while_active(unit_manager& systemd, const mainstay::systemd_unit::unit_state& whole,
                                    const seen_parts& family) {
        remember_server(systemd, unit_, whole);
        for (const auto& [name, now] : family)
            if (name == unit_ || (now.active == "active" && is_server(systemd, name, now)))
                restore_drop_ins(systemd, name);
        const auto stops_early = doubt_of_order(systemd, family);
        const auto parts = family.size() > 1 ? parts_of(systemd, unit_) : std::vector<std::string>();
        auto newest = std::pair{whole.active_since, unit_};
        auto doubt = doubt_about(systemd, unit_, family, parts);
        if (doubt.empty()) doubt = skipped_part(systemd, family, parts);
        if (doubt.empty()) doubt = stops_early;
        // A doubt must not hide that the unit runs on a standby.
        auto told = [&](sdk::answer answer) {
            return doubt.empty() || !runs_here() ? answer : with_doubt(std::move(answer), doubt);
        };
        for (const auto& [part, now] : family) {
            if (!mainstay::units::has_word(parts, part) || !may_serve(part, now)) continue;
            // This is no failure, because some workers are made to exit after each piece of work.
            const bool loops = restarts_[part].keeps_failing(now);
            if (loops && !waits_for_restart(now)) doubt = "systemd restarts its part " + part + " again and again";
            // Such a worker must not excuse the failed checks of the unit's own server.
            if (loops && !stands_for_parts(unit_, whole)) continue;
            if (now.active != "active" && now.active != "reloading" && !systemd.is_down_for_good(part))
                return told(on_its_way(part, now));
            if (!is_server(systemd, part, now)) continue;
            remember_server(systemd, part, now);
            if (!loops) newest = std::max(newest, std::pair{now.active_since, part});
        }
        const auto before = std::exchange(newest_start_, std::max(newest_start_, newest.first));
        return told(running(before != 0 && before < newest.first ? newest.second + mainstay::unit_was_restarted : ""));
    }

    // `systemctl revert` removes them. A shutdown would then end the unit before its package is halted.
    void restore_drop_ins(unit_manager& systemd, const std::string& unit) {
        if (!runs_here() || !not_restored_.insert(unit).second) return;
        try {
            if (!unit_manager::is_of_cluster(unit)) {
                systemd.let_cluster_stop(unit);
                mark_unit(systemd, unit);
                protect_from_clients(systemd, unit);
            }
            systemd.keep_empty_wholes(unit);
            systemd.load_drop_ins();
            not_restored_.erase(unit);
        } catch (const std::runtime_error& wrong) {
            host_.log(sdk::severity::warning, "the drop-ins of " + unit + " were not restored: " + wrong.what());
        }
    }

    // This renews the drop-ins for a shutdown, and returns a warning if a unit would stop before its halt. If a drop-in
    // can't be written, that is only a warning too, because the unit still serves.
    [[nodiscard]] std::string doubt_of_order(unit_manager& systemd, const seen_parts& family) const {
        std::vector<std::string> active;
        for (const auto& [name, now] : family)
            if (now.active == "active") active.push_back(name);
        try {
            const auto late = runs_here() ? systemd.follow_order(active) : "";
            return late.empty() ? late
                                : late +
                                      " is ordered after mainstay.service, so a shutdown would end it before its halt. "
                                      "systemctl show -p Before mainstay names the units that cause this order";
        } catch (const std::runtime_error& wrong) {
            return "its order in a shutdown could not be renewed: " + std::string(wrong.what());
        }
    }

    // A unit that was seen running is watched from then on.
    sdk::answer running(std::string text = {}) {
        if (!watch_ || watch_->is_over()) watch_.emplace(unit_, host_);
        return {sdk::outcome::ok, std::move(text)};
    }
    [[nodiscard]] milliseconds limit(const char* name) const {
        auto given = params_.duration(name);
        return given == 0ms ? no_limit : given;
    }
    // The job only says that it failed; the unit's state says why.
    [[nodiscard]] std::string why(const std::string& job) const {
        if (job.empty()) return "it takes too long";
        auto now = unit_manager().look_at(unit_);
        return job + (now.result.empty() || now.result == "success" ? "" : ", " + now.result);
    }

    sdk::values params_;
    sdk::host host_;
    std::string name_;                    // as configured
    std::string unit_;                    // the same, or the unit behind that alias while it runs
    std::set<std::string> not_restored_;  // units whose drop-ins are not tried again
    std::map<std::string, mainstay::systemd_unit::restart_count> restarts_;  // of the unit and its servers
    std::string against_halt_;           // why the next halt would fail, at the last status
    std::uint64_t newest_start_ = 0;     // of the unit and its servers, at the last status
    std::set<std::string> still_ended_;  // the parts that were down at each of the last looks
    std::set<std::string> have_run_;     // the parts that were seen active since the start
    std::set<std::string> triggered_;    // the services of the sockets, timers and paths that the halt has stopped
    mainstay::systemd_unit::start_watch starting_;
    std::optional<mainstay::systemd_unit::unit_watch> watch_;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(unit_resource)
