#include "node/questions.hpp"

#include <algorithm>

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
    return named && std::all_of(asked.environment.begin(), asked.environment.end(),
                                [](const auto& item) { return is_validation_variable(item.first); });
}

std::string subject_of_call(const validation_question& call) { return call.asker + " validates " + call.path; }

}  // namespace

bool questions::receive(turn& now, const wire_body& body) {
    if (const auto* asked = std::get_if<program_question>(&body)) {
        if (asked->paths.empty() || asked->paths.size() > survey_paths_max) {
            now.out.drop();
        } else {
            now.out.add(look_at_programs{asked->asker, asked->id, asked->paths});
            return true;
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
    constexpr duration quiet{60'000'000};
    std::erase_if(told_lately_, [&](const auto& item) { return now.at - item.second >= quiet; });
    return told_lately_.emplace(subject, now.at).second;
}

// The history has each script once a minute, so no call hides behind another. A node without a cluster has no history.
void questions::validates_for(turn& now, const validation_question& call) {
    constexpr std::size_t unrecorded_max = 64;
    const auto subject = subject_of_call(call);
    if (unrecorded_.size() >= unrecorded_max) return now.out.drop();
    if (now.state.formed() && !now.ask.is_open(subject) && is_told_first(now, subject))
        now.ask.submit_about(
            now, subject,
            cluster::cluster_event{
                now.self.id, "", "scripts_validated", "info", {{"for", call.asker}, {"script", call.path}}});
    unrecorded_[{call.asker, call.id}] = {call, now.at};
}

// The script could end this daemon before its line is written. So the line comes first.
void questions::run_recorded(turn& now) {
    std::erase_if(unrecorded_, [&now](const auto& item) {
        const auto& [call, asked_at] = item.second;
        if (now.at - asked_at > 2 * validation_times.repeat) return true;  // the other node has stopped asking
        if (now.ask.is_open(subject_of_call(call))) return false;
        now.out.say("info", call.asker + " asks what " + call.path + " says to validate");
        now.out.add(validate_script{call.asker, call.id, call.package, call.path, call.environment});
        return true;
    });
}

}  // namespace mainstay::node
