#include "node/packages/service_watch.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/broken_script.hpp"
#include "cluster/service_warnings.hpp"
#include "model/secrets.hpp"
#include "model/value.hpp"
#include "node/packages/exit_text.hpp"

namespace mainstay::node {

namespace {

constexpr std::int32_t exit_busy = 75;  // EX_TEMPFAIL
constexpr duration ready_pause_min{100'000};
constexpr duration ready_pause_max{1'000'000};
constexpr duration usual_start{3'000'000};  // a shorter wait is no warning
constexpr duration tell_pause_max{60'000'000};
// A process that waits for a dead disk survives SIGKILL. Its end is awaited for this long.
constexpr duration kill_patience{10'000'000};
constexpr std::uint32_t changes_told = 8;
constexpr std::uint32_t steady_checks = 10;

constexpr const char* flapping = "is well at some checks and not at others: the package's log has their output";
using cluster::never_passed;

bool ended_with(const process_exited& item, std::int32_t code) { return !item.timed_out && item.code == code; }

bool could_not_run(const process_exited& item) { return ended_with(item, 126) || ended_with(item, 127); }

// A line such as `curl URL | grep -q ok` ends with 1 if curl is missing. Only the words of the shell tell that. Another
// missing program must not hide a dead server, as in `source FILE; pgrep d` or `pgrep d || notify`.
bool lacks_first_program(const process_exited& item, const std::string& line) {
    const auto said = last_line(item.tail);
    if (!ended_with(item, 1) || !said.starts_with("/bin/sh: ") || line.contains(';')) return false;
    const auto head = ": " + line.substr(0, line.find_first_of(" \t")) + ": ";
    return std::ranges::any_of(
        std::array{"not found", "command not found", "No such file or directory", "Permission denied"},
        [&](const char* why) { return said.ends_with(head + why); });
}

// Other complaints of the shell may come from the empty answer of a dead server.
bool could_not_check(const process_exited& item, const std::string& line) {
    return could_not_run(item) || lacks_first_program(item, line) ||
           (ended_with(item, 2) && has_syntax_error(item.tail));
}

// Pauses grow with the time waited. In maintenance that time is not counted.
duration growing_pause(const service_watch::terms& now, duration wanted, duration least, duration most) {
    return now.judged ? std::clamp(wanted, least, most) : most;
}

}  // namespace

bool is_failed_check(const process_exited& item, const std::string& line) {
    return !could_not_check(item, line) && !ended_with(item, exit_busy) && !ended_with(item, 0);
}

void service_watch::begin(const terms& now) {
    bool was_failing = standing_.event == "service_check_failed" && !now.probes.check_command.empty();
    failure_.clear();
    if (now.probes.ready_command.empty()) {
        become_ready("has started again");
        // The check may be about another process, which this restart has not touched.
        if (was_failing) warn("service_check_failed", "has started again, and has not passed a check since");
        return;
    }
    stage_ = stage::awaited;
    was_ready_ = false;
    failed_ = 0;
    said_ = "has not ended yet";
    // Restarts do not make the start of the package longer.
    if (now.starting) return;
    awaited_since_ = never;
    // At once: the package counts as running, and the next daemon goes by this warning.
    warn("service_not_ready", unproven_ ? cluster::never_answered : "has started and does not answer yet");
}

void service_watch::resume(const terms& now, const std::string& warning) {
    if (!warning.empty()) standing_ = {"inherited", warning};
    if (cluster::says_never_passed(warning)) unproven_ = ready_unproven_ = true;
    stage_ = stage::ready;
    if (now.starting || cluster::says_not_ready(warning)) begin(now);
}

void service_watch::doubt_check(effects& out) {
    unproven_ = true;
    if (stage_ == stage::ready) end_command(out);
}

void service_watch::doubt_ready_command(effects& out) {
    doubt_check(out);
    if (is_awaited()) end_command(out);  // the success of the former command would say nothing about the new one
    ready_unproven_ = true;
}

void service_watch::stop(effects& out) {
    end_command(out);
    stage_ = stage::idle;
    late_at_ = tell_at_ = never;
}

void service_watch::end_command(effects& out) {
    if (command_) out.add(kill_process{std::exchange(command_, {}), duration{0}});
    due_ = never;
}

void service_watch::service_ends(time_point killed_at, effects& out) {
    stop(out);
    stage_ = stage::ending;
    due_ = killed_at + kill_patience;
    warn("service_check_failed", "is being ended: it " + failure_);
}

service_watch::verdict service_watch::tick(const terms& now, time_point at, effects& out) {
    if (is_awaited() && now.probes.ready_command.empty()) {
        end_command(out);
        become_ready("has no service_ready_cmd any more");
    }
    if (is_awaited()) return await(now, at);
    if (stage_ == stage::ready) return check(now, at, out);
    if (stage_ == stage::idle || at < due_) return verdict::nothing;
    due_ = at + kill_patience;
    return now.judged ? verdict::does_not_end : verdict::nothing;
}

void service_watch::command_runs(request_id process, const terms& now, time_point at) {
    command_ = process;
    asked_at_ = at;
    saw_repair_ = now.awaits_repair;
    due_ = is_awaited() ? never : at + now.probes.timeout + kill_patience;
}

service_watch::verdict service_watch::command_ended(const process_exited& item, const terms& now, time_point at) {
    command_ = {};
    printed_ = how_it_ended(
        process_exited{{}, item.code, item.timed_out, item.as_printed.empty() ? item.tail : item.as_printed});
    if (is_awaited()) return ready_ended(item, now, at);
    return ready_unproven_ ? trial_ended(item, now, at) : check_ended(item, now, at);
}

time_point service_watch::deadline() const { return std::min({due_, late_at_, tell_at_}); }

// ---- until it is ready ---------------------------------------------------------------------------

service_watch::verdict service_watch::await(const terms& now, time_point at) {
    bool begins = awaited_since_ == never || !now.judged;
    if (begins) awaited_since_ = at;
    // A change of the configuration can make this wait longer, but not shorter.
    if (begins || !now.ready_within || (limit_ && *limit_ < *now.ready_within)) limit_ = now.ready_within;
    late_at_ = limit_ && now.judged ? awaited_since_ + *limit_ : never;
    if (at >= late_at_) {
        failure_ = "was not ready within run_script_timeout: service_ready_cmd " + said_;
        return verdict::late;
    }
    if (tell_at_ == never) tell_at_ = at + usual_start;
    if (at >= tell_at_) {
        tell_at_ = at + growing_pause(now, at - awaited_since_, usual_start, tell_pause_max);
        warn("service_not_ready",
             std::string(unproven_ && !now.starting ? cluster::never_answered : "does not answer yet") +
                 ": service_ready_cmd " + said_);
    }
    return !command_ && (due_ == never || at >= due_) ? verdict::run_command : verdict::nothing;
}

service_watch::verdict service_watch::ready_ended(const process_exited& item, const terms& now, time_point at) {
    if (ended_with(item, 0)) {
        become_ready("is ready");
        return verdict::nothing;
    }
    said_ = how_it_ended(item);
    // A short start is seen at once, and a long one is not asked too often.
    due_ = at + growing_pause(now, (at - awaited_since_) / 10, ready_pause_min, ready_pause_max);
    // This machine lacks the command. The start would wait for ever, and another machine may have it.
    failed_ = could_not_run(item) ? failed_ + 1 : 0;
    if (failed_ < now.probes.tries || !now.starting || !now.judged) return verdict::nothing;
    failure_ = "can't be asked: service_ready_cmd " + said_;
    return verdict::dead;
}

void service_watch::become_ready(std::string text) {
    stage_ = stage::ready;
    was_ready_ = true;
    ready_unproven_ = false;
    failed_ = 0;
    due_ = awaited_since_ = late_at_ = tell_at_ = never;
    take_back_warning(std::move(text));
}

// ---- from then on --------------------------------------------------------------------------------

service_watch::verdict service_watch::check(const terms& now, time_point at, effects& out) {
    ready_unproven_ = ready_unproven_ && !now.probes.ready_command.empty();
    bool has_command = ready_unproven_ || !now.probes.check_command.empty();
    if (!has_command || now.starting || !now.judged) {
        end_command(out);
        failed_ = 0;
        unproven_ = unproven_ && has_command;
        unproven_ ? warn("service_in_doubt", never_passed) : take_back_warning("is not checked now");
        return verdict::nothing;
    }
    // At once, because the next daemon goes by this warning.
    bool is_told = standing_.text.starts_with(never_passed) ||
                   (standing_.event == "inherited" && cluster::says_never_passed(standing_.text));
    if (unproven_ && !command_ && due_ == never) {
        if (!is_told) warn("service_in_doubt", never_passed);
        due_ = at;
    }
    if (!command_) due_ = std::min(due_, at + now.probes.interval);
    if (at < due_) return verdict::nothing;
    if (!command_) return verdict::run_command;
    // No second command is started beside one that hangs.
    due_ = at + now.probes.interval + now.probes.timeout;
    return check_failed("hangs, and SIGKILL does not end it", now, at);
}

service_watch::verdict service_watch::check_ended(const process_exited& item, const terms& now, time_point at) {
    due_ = at + now.probes.interval;
    auto how = how_it_ended(item);
    const auto& line = now.probes.check_command;
    auto found = could_not_check(item, line)               ? finding::unknown
                 : ended_with(item, exit_busy)             ? finding::busy
                 : is_failed_check(item, line)             ? finding::failed
                 : at - asked_at_ > now.probes.timeout / 2 ? finding::slow
                                                           : finding::well;
    count(found);
    if (found == finding::failed || (found == finding::unknown && unproven_)) return check_failed(how, now, at);
    auto warn_if_steady = [this, at](const char* event, std::string text) {
        if (!flaps()) warn_of_state(event, std::move(text), at);
    };
    if (found == finding::unknown) {
        warn_if_steady("service_in_doubt", "can't be checked: service_check_cmd " + how);
        return verdict::nothing;
    }
    if (found == finding::busy) warn_if_steady("service_busy", "lives and does not serve: service_check_cmd " + how);
    if (found == finding::slow)
        warn_if_steady("service_slow", "needs more than half of service_check_timeout (" +
                                           duration_text(now.probes.timeout) + ") to answer");
    if (found == finding::well && !flaps()) take_back_warning(unproven_ ? "has passed its check" : "answers again");
    unproven_ = false;
    failed_ = 0;
    return verdict::nothing;
}

service_watch::verdict service_watch::trial_ended(const process_exited& item, const terms& now, time_point at) {
    if (!ended_with(item, 0)) {
        due_ = at + now.probes.interval;
        return check_failed("service_ready_cmd " + how_it_ended(item), now, at);
    }
    ready_unproven_ = false;
    unproven_ = !now.probes.check_command.empty();
    due_ = unproven_ ? at : never;
    if (unproven_)
        warn("service_in_doubt", never_passed);
    else
        take_back_warning("has passed its service_ready_cmd");
    return verdict::nothing;
}

// A check that keeps changing its answer would fill the history. One warning stands until it is steady again.
void service_watch::count(finding found) {
    alike_ = std::exchange(last_check_, found) == found ? alike_ + 1 : 1;
    changes_ = alike_ >= steady_checks ? 0 : changes_ + (alike_ == 1 ? 1 : 0);
    if (flaps()) warn("service_in_doubt", flapping);
}

bool service_watch::flaps() const { return changes_ >= changes_told && !unproven_; }

service_watch::verdict service_watch::check_failed(const std::string& how, const terms& now, time_point at) {
    unproven_ = unproven_ || now.part_goes;
    if (unproven_) {
        if (standing_.text == never_passed || !standing_.text.starts_with(never_passed)) quiet_ = {};
        warn_of_state("service_in_doubt", std::string(never_passed) + cluster::and_has_failed + ": " + how, at);
        return verdict::nothing;
    }
    if (std::exchange(saw_repair_, false) || now.awaits_repair) {
        if (!flaps()) warn("service_check_failed", "fails its check, which does not count while another part recovers");
        return verdict::nothing;
    }
    auto text = "failed check " + std::to_string(++failed_) + " of " + std::to_string(now.probes.tries) + ": " + how;
    if (failed_ < now.probes.tries) {
        if (!flaps()) warn("service_check_failed", std::move(text));
        return verdict::nothing;
    }
    failure_ = std::move(text);
    return verdict::dead;
}

// ---- the warning in the status -------------------------------------------------------------------

// The output is compared as it was printed. If a hidden password decided whether the history gets a new entry, the user
// of the service could test guesses.
void service_watch::warn(const char* event, std::string text) {
    const auto output_at = text.find(before_output);
    auto compared = output_at == std::string::npos ? text : text.substr(0, output_at) + printed_;
    untold_ = untold_ || standing_.event != event || compared_ != compared;
    compared_ = std::move(compared);
    standing_ = {event, std::move(text)};
}

// A warning must not name a cause that is over. But a command may print other words each time, and they must not fill
// the history. So the pause between two wordings grows.
void service_watch::warn_of_state(const char* event, std::string text, time_point at) {
    constexpr duration quiet_min{3'000'000};
    constexpr duration quiet_max{3'600'000'000};
    if (standing_.event != event || standing_.text == flapping) quiet_ = {};
    if (at < worded_at_ + quiet_) return;
    const auto former = compared_;
    warn(event, std::move(text));
    if (compared_ == former) return;
    worded_at_ = at;
    quiet_ = std::clamp(2 * quiet_, quiet_min, quiet_max);
}

void service_watch::take_back_warning(std::string text) {
    if (!standing_.event.empty()) warn("", std::move(text));
}

std::optional<service_watch::word> service_watch::take_word() {
    if (!std::exchange(untold_, false)) return std::nullopt;
    return word{standing_.event.empty() ? "service_warning_over" : standing_.event, standing_.text};
}

}  // namespace mainstay::node
