// What the programs of packages are like on another node: asked and told between the edges of two nodes, nothing is
// decided by it here. Before there is a cluster too, so that a first configuration can be checked.
#include <algorithm>

#include "model/rules/validations.hpp"
#include "model/value.hpp"
#include "node/node.hpp"
#include "node/survey.hpp"

namespace mainstay::node {

namespace {

// It runs as root here, on the word of another node.
bool is_in_order(const validation_question& asked) {
    bool named = asked.path.starts_with('/') && is_valid_name(asked.package);
    return named && std::all_of(asked.environment.begin(), asked.environment.end(),
                                [](const auto& item) { return is_validation_variable(item.first); });
}

}  // namespace

// A check of the configuration asks every node. Each takes that as the moment to try its fencing devices again.
void node::handle(const ask_programs& item) {
    devices_.ask_again();
    transmit(item.to, program_question{name_, item.id, item.paths});
}

void node::handle(const tell_programs& item) { transmit(item.to, program_answer{name_, item.id, item.seen}); }

void node::handle(const ask_validation& item) {
    transmit(item.to, validation_question{name_, item.id, item.package, item.path, item.environment});
}

void node::handle(const tell_validation& item) { transmit(item.to, validation_answer{name_, item.id, item.seen}); }

void node::handle(const report_message& item) { transmit(item.to, item); }

bool node::about_programs(const wire_body& body) {
    if (const auto* asked = std::get_if<program_question>(&body)) {
        if (asked->paths.empty() || asked->paths.size() > survey_paths_max) {
            ++dropped_;
        } else {
            devices_.ask_again();
            out_.add(look_at_programs{asked->asker, asked->id, asked->paths});
        }
    } else if (const auto* told = std::get_if<program_answer>(&body)) {
        out_.add(programs_told{told->node, told->id, told->seen});
    } else if (const auto* call = std::get_if<validation_question>(&body)) {
        if (!is_in_order(*call)) {
            ++dropped_;
        } else {
            validates_for(*call);
            out_.add(validate_script{call->asker, call->id, call->package, call->path, call->environment});
        }
    } else if (const auto* said = std::get_if<validation_answer>(&body)) {
        out_.add(validation_told{said->node, said->id, said->seen});
    } else if (const auto* report = std::get_if<report_message>(&body)) {
        if (!report->answer && !report->log.empty()) note_reading(report->from);
        out_.add(*report);
    } else {
        return false;
    }
    return true;
}

// One report asks for hundreds of pieces.
void node::note_reading(const std::string& reader) {
    if (is_told_first(reader + " reads")) out_.say("info", reader + " reads the logs of this node");
}

// True once a minute for each subject.
bool node::is_told_first(const std::string& subject) {
    constexpr duration quiet{60'000'000};
    std::erase_if(told_lately_, [&](const auto& item) { return at_.now - item.second >= quiet; });
    return told_lately_.emplace(subject, at_.now).second;
}

// Each call stands in this node's log. The history has each script once a minute, so no call hides behind another.
void node::validates_for(const validation_question& call) {
    out_.say("info", call.asker + " asks what " + call.path + " says to validate");
    if (!state_.formed() || !is_told_first(call.asker + ' ' + call.path)) return;
    submit_command(
        cluster::cluster_event{self_, "", "scripts_validated", "info", {{"for", call.asker}, {"script", call.path}}},
        name_);
}

bool node::hears(const std::string& name, time_point now) const {
    if (!state_.formed() || name == name_) return true;
    const auto* known = peers_.find(state_.find_node(name));
    return known != nullptr && now - known->heard <= times_.member_timeout;
}

}  // namespace mainstay::node
