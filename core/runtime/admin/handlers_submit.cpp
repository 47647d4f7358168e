// How a command is handed to the node, and how its outcome becomes the answer.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "cluster/log/waiting.hpp"
#include "cluster/plan_id.hpp"
#include "policy/next_nodes.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/link_hints.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime::handlers {

namespace {

// Whoever founds a cluster has not looked at its status yet, so another key and a closed port are told here as well.
std::vector<std::string> hints_about_all(const admin_backend& backend, const std::string& said) {
    std::vector<std::string> names;
    auto links = backend.links();
    for (const auto& link : links)
        for (const auto& peer : link.peers)
            if (!std::ranges::contains(names, peer.name)) names.push_back(peer.name);
    return link_hints(links, names, said, boot_now());
}

admin_error error_for(node::admin_result outcome) {
    if (outcome == node::admin_result::refused) return refused;
    if (outcome == node::admin_result::failed) return failed;
    return outcome == node::admin_result::no_leader ? no_leader : unconfirmed;
}

// The first entries of a new cluster do not say who was promised to be off.
void record_absent_nodes(const admin_request& r, const node::form_cluster& asked) {
    for (const auto& name : asked.absent) {
        const std::vector<std::pair<std::string, std::string>> details{
            {"target", name}, {"id", std::to_string(r.state().find_node(name).value)}};
        r.backend().ask(
            cluster::command_body{cluster::cluster_event{r.core().self(), "", "certified_down", "warning", details}},
            r.actor(), r.patience(), [](const auto&) {}, [](const auto&) {});
    }
}

void tell_outcome(const admin_request& r, const node::admin_body& body, const node::admin_done& outcome, json more,
                  const json& if_refused) {
    const auto* command = std::get_if<cluster::command_body>(&body);
    bool was_refused = command != nullptr && outcome.result == node::admin_result::refused;
    auto so = was_refused ? cluster::is_so_already(r.state(), *command) : "";
    if (outcome.result == node::admin_result::done || !so.empty()) {
        if (const auto* formed = std::get_if<node::form_cluster>(&body)) record_absent_nodes(r, *formed);
        if (!so.empty()) more["changed"] = false;
        more["text"] = so.empty() ? outcome.text : so;
        return r.answer(std::move(more));
    }
    auto text = outcome.text;
    if (std::holds_alternative<node::form_cluster>(body))
        for (const auto& hint : hints_about_all(r.backend(), text)) text += ". " + hint;
    auto code = error_for(outcome.result);
    r.error(code, text, code == refused ? if_refused : json());
}

}  // namespace

void submit(admin_request& r, cluster::command_body body) {
    ask_node(r, node::admin_body{std::move(body)}, json::object(), json());
}

void ask_node(admin_request& r, node::admin_body body, const json& more, const json& if_refused) {
    if (!r.state().formed() && !std::holds_alternative<node::form_cluster>(body))
        return r.error(not_formed, "this node is in no cluster yet: hactl status says what it waits for");
    if (r.is_true("plan")) return plan(r, body, more, if_refused);
    if (auto id = r.text("plan_id"); !id.empty()) {
        const auto* asked = std::get_if<cluster::command_body>(&body);
        if (asked == nullptr) return r.error(bad_params, "there is no plan of this", {{"expected", "no plan_id"}});
        body = cluster::command_body{cluster::planned{std::move(id), encode(*asked)}};
    }
    if (const auto* asked = std::get_if<cluster::command_body>(&body))
        if (auto lines = policy::side_effects(r.state(), *asked);
            !lines.empty() && policy::against_sending(r.state(), *asked).empty())
            for (const auto& line : lines) r.progress(line);
    auto self = r.shared_from_this();
    auto progress = [self](const std::string& line) { self->progress(line); };
    auto done = [self, body, more, if_refused](const node::admin_done& outcome) {
        tell_outcome(*self, body, outcome, more, if_refused);
    };
    r.backend().ask(std::move(body), r.actor(), r.patience(), progress, done);
}

}  // namespace mainstay::runtime::handlers
