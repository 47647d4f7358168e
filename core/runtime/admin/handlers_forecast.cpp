// `simulate`, and `plan` of every method that changes something. The forecast is worked out beside the core.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/limits.hpp"
#include "cluster/change_refusals.hpp"
#include "cluster/log/waiting.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/plan_id.hpp"
#include "policy/next_nodes.hpp"
#include "runtime/admin/forecast.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/admin/problem.hpp"
#include "runtime/clock.hpp"
#include "runtime/configuration_files.hpp"

namespace mainstay::runtime::handlers {

namespace {

forecast_answer<policy::forecast> or_refusal(result<policy::forecast> found) {
    if (found) return std::move(*found);
    return std::unexpected(forecast_refusal{forecast_refusal::kind::refused, found.error().message, {}});
}

void not_foreseen(const admin_request& r, const forecast_refusal& why, admin_error refusal, const json& if_refused) {
    if (why.what == forecast_refusal::kind::refused) return r.error(refusal, why.message, if_refused);
    bool nonsense = why.what == forecast_refusal::kind::nonsense;
    r.error(nonsense ? bad_params : not_found, why.message, {{nonsense ? "expected" : "nearest", why.hint}});
}

template <class See>
void answer_forecast(admin_request& r, See see, json more, const json& if_refused = json()) {
    auto from = outset_of(r.core(), r.backend().links(), boot_now(), wall_now());
    auto refusal = from.leader || !r.state().formed() ? refused : no_leader;
    auto work = [now = r.copy_of_state(), from, see = std::move(see)]() -> forecast_answer<std::string> {
        auto found = see(*now, from);
        if (!found) return std::unexpected(found.error());
        return forecast_json(*now, *found);
    };
    r.beside_core(std::move(work), [more = std::move(more), refusal, if_refused](admin_request& self, auto told) {
        if (!told) return not_foreseen(self, told.error(), refusal, if_refused);
        if (!self.caller().is_root() && told->size() > limits::user_forecast_bytes)
            return self.error(refused, "this forecast has more than " +
                                           std::to_string(limits::user_forecast_bytes / 1024) +
                                           " KiB: ask for fewer steps, or ask as root");
        self.answer_text(*told, more);
    });
}

bool applies_files(const json& happening) {
    return happening.is_object() && happening.value("kind", json()) == "apply";
}

// `texts` are the canonical texts of the happenings that apply files.
void simulate_with(admin_request& r, const std::vector<std::string>& texts) {
    auto asked = r.params().contains("happenings") ? dump(r.params().at("happenings")) : dump(json::array());
    auto see = [asked, texts, actor = r.actor()](const cluster::state& now,
                                                 const policy::outset& from) -> forecast_answer<policy::forecast> {
        auto list = read_happenings(now, asked, texts, actor);
        if (!list) return std::unexpected(list.error());
        return or_refusal(policy::foresee(now, from, *list));
    };
    answer_forecast(r, std::move(see), json::object());
}

void check_and_simulate(admin_request& r, const result<plugin_list>& installed) {
    if (!installed) return r.error(failed, installed.error().message);
    std::vector<std::vector<named_text>> all;
    for (const auto& item : r.params().at("happenings")) {
        if (!applies_files(item)) continue;
        all.push_back(files_in(r, item));
        if (all.back().empty()) return;
    }
    auto work = [all = std::move(all), plugins = *installed, dir = r.backend().plugin_dir()] {
        std::vector<checked_files> list;
        for (const auto& files : all) list.push_back(check_files(files, plugins, dir));
        return list;
    };
    r.beside_core(std::move(work), [](admin_request& self, const std::vector<checked_files>& list) {
        std::vector<std::string> texts;
        for (const auto& item : list) {
            if (!item.ok())
                return self.error(invalid, "the configuration has errors",
                                  {{"problems", json::parse(problems_json(item.found))}});
            texts.push_back(item.canonical);
        }
        simulate_with(self, texts);
    });
}

}  // namespace

void plan(admin_request& r, const node::admin_body& body, json more, const json& if_refused) {
    const auto* asked = std::get_if<cluster::command_body>(&body);
    const auto* first = std::get_if<node::form_cluster>(&body);
    if (first != nullptr)
        return answer_forecast(
            r, [text = first->text](const auto&, const auto&) { return or_refusal(policy::foresee_first(text)); },
            std::move(more));
    if (asked == nullptr) return r.error(bad_params, "there is no plan of this", {{"expected", "no plan"}});
    auto wrong = cluster::against_newer_command(r.state(), *asked);
    if (wrong.empty()) wrong = policy::against_sending(r.state(), *asked);
    if (!wrong.empty()) return r.error(refused, wrong, if_refused);
    // The id has a hash of the configuration, with its passwords.
    if (r.caller().is_root()) more["plan_id"] = cluster::plan_id_of(r.state(), *asked);
    answer_forecast(
        r,
        [item = policy::asked{r.actor(), *asked}, so = !cluster::is_so_already(r.state(), *asked).empty()](
            const cluster::state& now, const policy::outset& from) {
            return or_refusal(so ? policy::foresee(now, from, {}) : policy::foresee(now, from, {item}));
        },
        std::move(more), if_refused);
}

void simulate(admin_request& r) {
    constexpr int levels = 5;
    if (r.is_deeper_than(levels)) return r.error(bad_params, "params is nested too deep");
    if (!r.needs_cluster()) return;
    auto found = r.params().find("happenings");
    bool files = found != r.params().end() && std::any_of(found->begin(), found->end(), applies_files);
    if (!files) return simulate_with(r, {});
    if (!needs_root(r, "simulate with files")) return;
    r.backend().list_plugins(
        [self = r.shared_from_this()](const result<plugin_list>& installed) { check_and_simulate(*self, installed); });
}

}  // namespace mainstay::runtime::handlers
