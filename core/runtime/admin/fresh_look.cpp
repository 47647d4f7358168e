#include "runtime/admin/fresh_look.hpp"

#include <fmt/core.h>

#include "cluster/unfit_node.hpp"
#include "node/survey.hpp"

namespace mainstay::runtime {

namespace {

std::shared_ptr<const cluster::state> state_with(const program_looks& answers, const cluster::state& state) {
    std::shared_ptr<cluster::state> then;
    for (const auto& [node, look] : answers)
        for (const auto& [question, seen] : look.seen) {
            if (seen.digest.empty()) continue;
            if (!then) then = std::make_shared<cluster::state>(state);
            const auto package = question.substr(node::move_prefix.size());
            then->alarms[fmt::format("{} {} {}", package, cluster::program_event, node)].text =
                cluster::unfit_text(node, package, seen.digest);
        }
    return then;
}

}  // namespace

void look_afresh(admin_request& r, const policy::packages_by_node& places, fresh_look_handler done) {
    if (places.empty()) return done(r, nullptr);
    std::map<std::string, std::vector<std::string>> questions;
    for (const auto& [node, packages] : places)
        for (const auto& name : packages) questions[node].push_back(std::string(node::move_prefix) + name);
    r.backend().ask_over_networks(questions,
                                  [self = r.shared_from_this(), done = std::move(done)](const program_looks& answers) {
                                      done(*self, state_with(answers, self->state()));
                                  });
}

}  // namespace mainstay::runtime
