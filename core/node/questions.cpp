#include "node/questions.hpp"

#include <algorithm>

#include "base/controls.hpp"
#include "model/rules/validations.hpp"
#include "model/value.hpp"
#include "node/requests.hpp"
#include "node/survey.hpp"
#include "node/validation.hpp"

namespace mainstay::node {

namespace {

// The script runs as root here because another node asks for it, so the question is checked.
bool is_in_order(const validation_question& asked) {
    constexpr std::size_t path_bytes_max = 512;  // the history would cut a much longer one off
    bool named = asked.path.starts_with('/') && asked.path.size() <= path_bytes_max && is_valid_name(asked.package);
    named = named && std::all_of(asked.asker.begin(), asked.asker.end(), [](char c) { return c > ' ' && c <= '~'; });
    named = named && without_controls(asked.path) == asked.path;  // it is written into the daemon's log
    return named && std::all_of(asked.environment.begin(), asked.environment.end(),
                                [](const auto& item) { return is_validation_variable(item.first); });
}

std::string subject_of_call(const validation_question& call) { return call.asker + " validates " + call.path; }

constexpr const char* validated_event = "scripts_validated";

cluster::cluster_event line_about(const view& now, const validation_question& call) {
    return {now.self.id, "", validated_event, "info", {{"for", call.asker}, {"script", call.path}}};
}

}  // namespace

bool questions::receive(turn& now, const wire_body& body) {
    if (const auto* asked = std::get_if<program_question>(&body)) {
        if (asked->paths.empty() || asked->paths.size() > survey_paths_max) {
            now.out.drop();
        } else {
            now.out.add(look_at_programs{asked->asker, asked->id, asked->paths});
            return is_of_a_check(asked->paths);
        }
    } else if (const auto* told = std::get_if<program_answer>(&body)) {
        now.out.add(programs_told{told->node, told->id, told->seen});
    } else if (const auto* call = std::get_if<validation_question>(&body)) {
        if (!is_in_order(*call)) {
            now.out.drop();
        } else {
            validates_for(now, *call);
        }
    } else if (const auto* said = std::get_if<validation_answer>(&body)) {
        now.out.add(validation_told{said->node, said->id, said->seen});
    } else if (const auto* report = std::get_if<report_message>(&body)) {
        if (!report->answer && !report->log.empty()) note_reading(now, report->from);
        now.out.add(*report);
    }
    return false;
}

// One report asks for hundreds of pieces.
void questions::note_reading(turn& now, const std::string& reader) {
    if (is_told_first(now, reader + " reads")) now.out.say("info", reader + " reads the logs of this node");
}

// True once a minute for each subject.
bool questions::is_told_first(const view& now, const std::string& subject) {
    return !was_told(now, subject) && told_lately_.emplace(subject, now.at).second;
}

bool questions::was_told(const view& now, const std::string& subject) {
    constexpr duration quiet{60'000'000};
    std::erase_if(told_lately_, [&](const auto& item) { return now.at - item.second >= quiet; });
    return told_lately_.contains(subject);
}

// Only the line itself counts. Somebody who has the key can close a request by another entry in this node's name.
void questions::applied(const view& now, const applied_entry& done) {
    const auto* event =
        done.command && done.record ? std::get_if<cluster::cluster_event>(&done.command->body) : nullptr;
    if (event == nullptr || done.record->event != validated_event) return;
    for (const auto& [key, item] : unrecorded_)
        if (encode(*event) == encode(line_about(now, item.first))) told_lately_[subject_of_call(item.first)] = now.at;
}

// The history has each script once a minute, so no call hides behind another. A node without a cluster has no history.
void questions::validates_for(turn& now, const validation_question& call) {
    constexpr std::size_t unrecorded_max = 64;
    const auto subject = subject_of_call(call);
    if (unrecorded_.size() >= unrecorded_max) return now.out.drop();
    if (now.state.formed() && !now.ask.is_open(subject) && !was_told(now, subject))
        now.ask.submit_about(now, subject, line_about(now, call));
    unrecorded_[{call.asker, call.id}] = {call, now.at};
}

// The script could end this daemon before its line is written. So the line comes first.
void questions::run_recorded(turn& now) {
    std::erase_if(unrecorded_, [&](const auto& item) {
        const auto& [call, asked_at] = item.second;
        if (now.at - asked_at > 2 * validation_times.repeat) return true;  // the other node has stopped asking
        if (now.state.formed() && !was_told(now, subject_of_call(call))) return false;
        now.out.say("info", call.asker + " asks what " + call.path + " says to validate");
        now.out.add(validate_script{call.asker, call.id, call.package, call.path, call.environment});
        return true;
    });
}

}  // namespace mainstay::node
