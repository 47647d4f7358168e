// The methods that only read. The files beside this one turn what the node knows into JSON.
#include <fmt/format.h>
#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/limits.hpp"
#include "cluster/plan_id.hpp"
#include "model/problem.hpp"
#include "model/syntax/print.hpp"
#include "model/syntax/written.hpp"
#include "runtime/admin/explain.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/history.hpp"
#include "runtime/admin/plugins.hpp"
#include "runtime/admin/quorum.hpp"
#include "runtime/admin/resource.hpp"
#include "runtime/admin/status.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime::handlers {

namespace {

// A node without a leader knows only the past: what it calls running may have ended with its machine.
json note_of_age(const admin_request& r) {
    const auto& core = r.core();
    auto heard = core.last_led();
    if (is_led(core.look(boot_now())) || !r.state().formed()) return json::object();
    auto age = heard == time_point::min() ? std::string("before")
                                          : fmt::format("{} s ago", (boot_now() - heard).count() / 1'000'000);
    const auto logged = r.state().nodes.find(core.self());
    const bool has_booted =
        logged != r.state().nodes.end() && logged->second.boot && logged->second.boot.machine < core.boot().machine;
    return {{"stale", core.name() + " hears no leader; this is what it knew " + age +
                          (has_booted ? ". No package runs on it, because it has booted and not joined yet" : "")}};
}

void answer_explanation(const admin_request& r, const result<std::string>& told) {
    if (!told) return r.error(not_found, told.error().message);
    r.answer_text(*told, note_of_age(r));
}

template <class Then>
void with_plugins(admin_request& r, Then then) {
    r.backend().list_plugins([self = r.shared_from_this(), then](const result<plugin_list>& installed) {
        if (!installed) return self->error(failed, installed.error().message);
        then(*self, *installed);
    });
}

}  // namespace

void status(admin_request& r) { r.answer(status_json(r.backend())); }

void timing(admin_request& r) { r.answer(json::parse(timing_json(r.core()))); }

void proof(admin_request& r) {
    auto told = proof_json(r.core(), r.text("package"));
    if (told.empty()) return r.error(not_found, "there is no package " + r.text("package"));
    r.answer_text(told, note_of_age(r));
}

void explain(admin_request& r) {
    if (!r.needs_cluster()) return;
    explain_question asked{r.text("package"), r.text("node"), std::nullopt, !is_led(r.core().look(boot_now()))};
    if (auto at = r.number("at", -1); at >= 0) asked.at = wall_time{at};
    if (!asked.at) return answer_explanation(r, explain_json(r.state(), asked));
    const auto& core = r.core();
    auto work = [log = core.log().log(), applied = r.state().applied, name = core.name(), asked] {
        return explain_past_json(log, applied, name, asked);
    };
    r.beside_core(std::move(work),
                  [](admin_request& self, const result<std::string>& told) { answer_explanation(self, told); });
}

void history(admin_request& r) {
    history_question asked{r.text("package"), r.text("node"), {}, {}};
    if (auto before = r.number("before", -1); before >= 0) asked.before = log_index{static_cast<std::uint64_t>(before)};
    asked.limit = static_cast<std::size_t>(std::clamp<std::int64_t>(r.number("limit", 50), 1, 1000));
    asked.from_time = {r.number("from_time", 0)};
    r.answer_text(history_json(r.core().history(), asked), note_of_age(r));
}

void cluster_get(admin_request& r) {
    if (!r.needs_cluster()) return;
    auto mark = std::string(configuration_mark) + cluster::configuration_id(r.state()) +
                ": cluster apply refuses this text once another one is in force\n";
    json out{{"text", mark + r.state().configuration_text}, {"id", cluster::configuration_id(r.state())}};
    // Others get no id either, because it is a hash of the text with its passwords.
    if (!r.caller().is_root())
        out = {{"text", "# Only root sees the hidden values. Don't apply this text.\n" +
                            print_without_secrets(r.state().config)},
               {"hidden", true}};
    for (const auto& item : r.core().history()) {
        bool applied = (item.event == "configuration_applied" || item.event == "cluster_formed") && !item.refused;
        if (!applied) continue;
        out["index"] = item.index.value;
        out["time"] = item.when.us;
        out["actor"] = item.actor;
    }
    r.answer(std::move(out));
}

void watch(admin_request& r) {
    auto since = r.number("since", -1);
    auto behind = since < 0 ? 0 : static_cast<std::int64_t>(r.state().applied.value) - since;
    if (!r.caller().is_root() && behind > static_cast<std::int64_t>(limits::user_past_entries))
        return r.error(bad_params, "since is more than " + std::to_string(limits::user_past_entries) +
                                       " entries back; read those with the method history");
    r.watches = watch_filter{r.text("package"), r.text("node")};
    r.answer({{"index", r.state().applied.value}});
    if (since < 0) return;
    for (const auto& item : r.core().history())
        if (static_cast<std::int64_t>(item.index.value) > since)
            if (auto line = admin_methods::event_line(item, *r.watches)) r.send(std::move(*line));
}

void node_report(admin_request& r) {
    node::report_message question{.to = r.text("node"), .log = r.text("log")};
    question.offset = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("offset", 0), 0));
    if (question.to != r.core().name() && !r.needs_node(question.to)) return;
    if (!hears(r.core().look(boot_now()), question.to)) return r.error(failed, question.to + " is not heard");
    r.backend().ask_report(std::move(question), [self = r.shared_from_this()](const result<std::string>& told) {
        if (!told) return self->error(failed, told.error().message);
        self->answer({{"text", *told}, {"bytes", told->size()}});
    });
}

void resource_get(admin_request& r) {
    r.answer(json::parse(resource_json(r.state(), r.text("resource"), node_of_resource(r))));
}

void resource_list(admin_request& r) {
    if (r.needs_cluster()) r.answer(json::parse(resources_json(r.state())));
}

void plugins_list(admin_request& r) {
    with_plugins(r, [](const admin_request& self, const plugin_list& installed) {
        const auto now = boot_now();
        const wall_time started{wall_now().us - (now - self.core().look(now).clock.started_at).count()};
        self.answer(json::parse(plugins_json(installed, self.state().config, self.backend().plugin_dir(), started)));
    });
}

void plugins_info(admin_request& r) {
    with_plugins(r, [](const admin_request& self, const plugin_list& installed) {
        auto name = self.text("name");
        auto told = plugin_json(installed, self.state().config, name);
        if (!told.empty()) return self.answer(json::parse(told));
        std::vector<std::string_view> words;
        for (const auto& item : installed) {
            if (item.info) words.push_back(item.info->name);
            if (!item.info && item.file.stem() == name) return self.error(failed, item.info.error().message);
        }
        self.error(not_found, "there is no plugin " + name + " in " + self.backend().plugin_dir(),
                   {{"nearest", nearest_word(name, words)}});
    });
}

}  // namespace mainstay::runtime::handlers
