#include "node/questions.hpp"

#include <algorithm>

#include "model/rules/validations.hpp"
#include "model/value.hpp"
#include "node/survey.hpp"

namespace mainstay::node {

namespace {

// The script runs as root here because another node asks for it, so the question is checked.
bool is_in_order(const validation_question& asked) {
    bool named = asked.path.starts_with('/') && is_valid_name(asked.package);
    return named && std::all_of(asked.environment.begin(), asked.environment.end(),
                                [](const auto& item) { return is_validation_variable(item.first); });
}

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
            now.out.add(validate_script{call->asker, call->id, call->package, call->path, call->environment});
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

// Each call stands in this node's log. The history has each script once a minute, so no call hides behind another.
void questions::validates_for(turn& now, const validation_question& call) {
    now.out.say("info", call.asker + " asks what " + call.path + " says to validate");
    if (!now.state.formed() || !is_told_first(now, call.asker + ' ' + call.path)) return;
    now.submit(cluster::cluster_event{
        now.self.id, "", "scripts_validated", "info", {{"for", call.asker}, {"script", call.path}}});
}

}  // namespace mainstay::node
