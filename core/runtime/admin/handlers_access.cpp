// Whether a request of a user other than root goes on to its handler.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "cluster/alarms.hpp"
#include "cluster/staying.hpp"
#include "model/access.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/users.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime::handlers {

namespace {

// A reason is written into logs, where a line break would forge a line.
bool is_short_line(const json& value) {
    if (!value.is_string()) return true;
    const auto& text = value.get_ref<const std::string&>();
    return text.size() <= limits::user_text_bytes && without_controls(text) == text;
}

// The entry has no word of the user's own.
void tell_refusal(const admin_request& r, const access_question& asked) {
    if (!r.caller().users->may_tell_refusal(r.caller().user)) return;
    auto said = asked.action + (asked.package.empty() ? "" : " of " + asked.package);
    r.backend().ask(
        cluster::command_body{cluster::cluster_event{
            r.core().self(), "", "access_refused", "warning", {{"user", r.actor()}, {"said", said}}}},
        r.actor(), r.patience(), [](const auto&) {}, [](const auto&) {});
}

// Says when only root may do this to the package, or is empty. After a failed halt, `enable` may have a stopped node
// fenced. After the alarm active_twice the data may be damaged, and root has to look at it first.
std::string when_only_for_root(const cluster::state& now, const access_question& asked) {
    const auto* package = find_package(now.config, asked.package);
    for (const auto& name : package == nullptr ? std::vector<std::string>() : now.instances(*package)) {
        if (now.alarms.contains(subject_of(cluster::alarm_kind::active_twice, name)))
            return " while the alarm active_twice stands";
        auto found = now.packages.find(name);
        bool has_failed = found != now.packages.end() && cluster::has_failed_to_halt(found->second);
        if (has_failed && asked.action != "package.halt") return " after a failed halt";
    }
    return {};
}

bool admit_change(admin_request& r) {
    // A node that is cut off, or still catches up, may go by a policy that the cluster has taken back.
    if (!r.core().settled() || !is_led(r.core().look(boot_now()))) {
        r.error(no_leader, r.core().name() + " hears no leader, so it can't tell whether your role is still in force");
        return false;
    }
    r.place = r.caller().users->place_to_wait(r.caller().user);
    if (!r.place) {
        r.error(refused, "too many of your commands are not done yet; hactl status shows what waits");
        return false;
    }
    if (r.caller().users->may_change(r.caller().user)) return true;
    r.error(refused, "too many changes in a short time; ask again in a moment");
    return false;
}

}  // namespace

bool needs_root(const admin_request& r, const std::string& action) {
    if (r.caller().is_root()) return true;
    r.error(denied, against_access(r.state().config, {r.caller().user, r.core().name(), action, access_role::root}));
    return false;
}

bool admit_user(admin_request& r, const admin_method* row) {
    if (row == nullptr) {
        tell_refusal(r, {.action = "a method for scripts, or an unknown one"});
        return needs_root(r, "this method");
    }
    access_question asked{r.caller().user, r.core().name(), std::string(row->name), row->needs};
    if (row->needs == access_role::package_admin && find_package(r.state().config, r.package_name()) != nullptr)
        asked.package = r.package_name();
    bool changes = row->changes && !r.is_true("plan");
    if (auto wrong = against_access(r.state().config, asked); !wrong.empty()) {
        if (changes || row->needs == access_role::root) tell_refusal(r, asked);
        r.error(denied, wrong);
        return false;
    }
    // The id of a plan is a hash of the configuration. A start in part chooses which scripts root runs.
    for (const char* name : {"plan_id", "to", "without"}) {
        if (!r.has(name)) continue;
        asked.action += std::string(" with `") + name + '`';
        if (changes) tell_refusal(r, asked);
        return needs_root(r, asked.action);
    }
    if (auto when = when_only_for_root(r.state(), asked); changes && !when.empty()) {
        asked.action += when;
        tell_refusal(r, asked);
        return needs_root(r, asked.action);
    }
    auto is_plain = [](const json& value) {
        return value.is_array() ? std::all_of(value.begin(), value.end(), is_short_line) : is_short_line(value);
    };
    if (!std::all_of(r.params().begin(), r.params().end(), is_plain)) {
        r.error(bad_params,
                "a text has to be one line of at most " + std::to_string(limits::user_text_bytes) + " bytes");
        return false;
    }
    return !changes || admit_change(r);
}

}  // namespace mainstay::runtime::handlers
