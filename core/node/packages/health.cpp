#include "node/packages/health.hpp"

#include <algorithm>
#include <span>

#include "base/address_words.hpp"
#include "base/halt_words.hpp"
#include "base/mutation.hpp"
#include "base/unit_name.hpp"
#include "cluster/service_warnings.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/secrets.hpp"
#include "node/packages/exit_text.hpp"

namespace mainstay::node {
namespace {

constexpr duration doubt_period{3'000'000};
constexpr duration look_period{30'000'000};     // for addresses and storage; resources have resource_check_interval
constexpr duration look_soon_after{1'000'000};  // a part that is gone gets a second look before anything follows
constexpr int broken_max = 3;  // so many looks in a row may find that a resource runs and does not work
constexpr duration unit_patience{300'000'000};  // a unit need not have a time limit of its own

// The resources that start before this one. It may be their client.
std::span<const plugin_instance> resources_before(const situation& now, const held_part& held) {
    const auto& all = now.config.resources;
    return {all.begin(),
            std::find_if(all.begin(), all.end(), [&held](const auto& item) { return item.name == held.what.name; })};
}

// Something that it may need can be restarted in place.
bool may_be_a_client(const situation& now, const held_part& held) {
    const auto earlier = resources_before(now, held);
    auto is_unit = [](const auto& item) { return item.plugin == "systemd-unit"; };
    return now.rests_on_restarts || std::any_of(earlier.begin(), earlier.end(), is_unit);
}

// A restart gives an address no carrier. So each restart that it may have only gives it more time.
bool is_broken_for_long(const situation& now, const held_part& held, std::int64_t looks) {
    if (looks < broken_max || address_of(now.config, held.what).empty()) return looks >= broken_max;
    return now.config.resource_restart && looks / broken_max > *now.config.resource_restart;
}

}  // namespace

void health::tick(situation& now, time_point at, effects& out) {
    bool any =
        std::any_of(now.parts.begin(), now.parts.end(), [](const auto& held) { return held.how() == run_as::plugin; });
    if (!any || !now.watches_parts() || now.failed) {
        look_at_ = look_at_all_ = look_at_addresses_ = never;
        return seen_.clear();
    }
    for (const auto& held : now.parts)
        if (held.restarting && held.what.kind == part_kind::resource)
            seen_[held.what.name].unsteady_until = at + restart_grace;
    if (at >= look_at_addresses_) look_at_addresses(now, out);
    auto period = now.config.resources.empty() ? look_period : now.config.resource_check_interval;
    if (look_at_ == never) {
        // An address may have gone while nobody watched.
        bool soon = std::exchange(unwatched_, false);
        for (const auto& item : now.config.resources)
            if (soon) seen_[item.name].was_unwatched = true;
        look_at_resources_ = at + (soon ? look_soon_after : period);
        look_at_all_ = at + (soon ? look_soon_after : look_period);
    }
    if (std::exchange(look_soon_, false)) look_at_resources_ = std::min(look_at_resources_, at + look_soon_after);
    // An address is in doubt while its link is down. The warning should end soon after the link is back.
    bool doubts = std::any_of(seen_.begin(), seen_.end(), [](const auto& each) {
        return !each.second.doubt.empty() && each.first.starts_with(about(part_kind::address).label);
    });
    if (doubts) look_at_all_ = std::min(look_at_all_, at + doubt_period);
    look_at_ = std::min({look_at_, look_at_resources_, look_at_all_});
    if (look_at_ > at) return;
    looked_at_ = at;
    looked_unsteady_ = at < now.unsteady_until;
    bool all = look_at_all_ <= at;
    bool resources = period <= look_period || look_at_resources_ <= at;
    if (all) look_at_all_ = at + look_period;
    look_at_resources_ = resources ? at + period : std::min(look_at_resources_, at + period);
    look_at_ = std::min(look_at_resources_, look_at_all_);
    for (const auto& held : now.parts) {
        if (!may_look(held)) continue;
        auto name = name_of(held.what);
        if ((held.what.kind == part_kind::resource ? resources : all) || seen_[name].gone)
            looks_[now.call(held, "status", out)] = name;
    }
}

void health::look_now(time_point at) {
    if (look_at_ != never) look_at_ = look_at_resources_ = std::min(look_at_, at);
}

repair health::seen_repair(const situation& now) const {
    if (!now.watches_parts() || now.failed) return repair::none;
    // With a long interval, the last look says little about now.
    const bool is_fresh = now.config.resource_check_interval <= look_period;
    auto most = repair::none;
    for (const auto& held : now.parts) {
        if (held.restarting) return repair::under_way;
        if (!address_of(now.config, held.what).empty())
            if (auto known = seen_.find(name_of(held.what)); known != seen_.end() && known->second.gone)
                most = repair::likely;
        auto found = held.what.kind == part_kind::resource ? seen_.find(held.what.name) : seen_.end();
        if (found == seen_.end()) continue;
        const auto& seen = found->second;
        if (is_fresh && seen.on_its_way != never && looked_at_ < seen.on_its_way + unit_patience)
            return repair::under_way;
        bool may_restart = !now.config.resource_restart || seen.restarts < *now.config.resource_restart;
        if (may_restart && (seen.gone || (is_fresh && seen.broken > 0))) most = repair::likely;
    }
    return most;
}

void health::look_at_addresses_soon(time_point at) {
    look_at_addresses_ = std::min(look_at_addresses_, at + look_soon_after);
}

// An address that is gone has its looks already, a second apart. More looks would use up its tries too fast.
void health::look_at_addresses(situation& now, effects& out) {
    look_at_addresses_ = never;
    for (const auto& held : now.parts)
        if ((!address_of(now.config, held.what).empty() || held.what.kind == part_kind::script_address) &&
            may_look(held) && !seen_[name_of(held.what)].gone)
            looks_[now.call(held, "status", out)] = name_of(held.what);
}

// A part that comes or goes just now is not asked, nor one that has not answered yet.
bool health::may_look(const held_part& held) const {
    if (held.how() != run_as::plugin || !held.confirmed || held.restarting || held.in_call) return false;
    if (!held.wanted && held.changes() == while_running::may_come_and_go) return false;
    return std::none_of(looks_.begin(), looks_.end(),
                        [name = name_of(held.what)](const auto& look) { return look.second == name; });
}

std::optional<std::string> health::answered(situation& now, const plugin_answer& answer, bool busy, effects& out) {
    auto name = std::move(looks_.extract(answer.request).mapped());
    auto* held = now.parts.named(name);
    if (held == nullptr || !may_look(*held) || !now.watches_parts() || now.failed) return std::nullopt;
    auto& seen = seen_[name];
    // After a failed start, only a status that sees it running takes the next try back.
    seen.start_failed = seen.start_failed && answer.outcome != call_outcome::ok;
    bool gone = answer.outcome == call_outcome::not_running || seen.start_failed;
    // Nothing fails in maintenance, so a part that is gone there needs no second look.
    bool gone_again = gone && (seen.gone || now.maintained);
    seen.gone = gone;
    if (!gone) seen.failed_tries = 0;
    if (answer.outcome == call_outcome::ok) seen.was_unwatched = false;
    const bool is_own_word = !answer.text.contains(before_output);  // a user may choose an output
    bool on_its_way = is_own_word && !gone && answer.text.contains(unit_on_its_way);
    bool is_back = is_own_word && !gone && answer.text.contains(unit_was_restarted);
    seen.on_its_way = on_its_way || is_back ? std::min(seen.on_its_way, looked_at_) : never;
    if (seen.on_its_way != never && looked_at_ < seen.on_its_way + unit_patience) seen.note_restart(looked_at_);
    // Of an address or storage, `failed` means that the look itself has failed. During a start, a resource may still
    // wait for a service.
    bool broken = answer.outcome == call_outcome::failed && held->what.kind == part_kind::resource && now.runs();
    // Extra looks must not shorten the time that systemd has for its restart. Events may ask for hundreds a second.
    const auto interval = now.config.resource_check_interval;
    if (seen.broken == 0 ||
        looked_at_ >= seen.counted_at + (on_its_way ? interval : std::min(interval, look_soon_after))) {
        ++seen.broken;
        seen.counted_at = looked_at_;
    }
    if (!broken) seen.broken = 0;
    if (!broken && !gone) seen.judged_at = never;
    if (gone && !gone_again) return look_soon(), std::nullopt;
    bool dead = gone_again && !mutated(mutation::dead_server_runs);
    if (!now.maintained && (dead || is_broken_for_long(now, *held, seen.broken))) {
        const bool is_address = !address_of(now.config, held->what).empty();
        if (is_address && dead && put_back(now, *held)) return std::nullopt;
        auto what = name + (dead ? " is gone" : " runs and does not work");
        if (is_address && dead) what += " once more, and was put back too often";
        if (!is_address && restart(now, *held, what + (answer.text.empty() ? "" : ": " + answer.text), busy, out))
            return std::nullopt;
        now.hurried = now.hurried || !dead;
        return words_of(what, answer.text);
    }
    // A plugin that can't tell does not fail the package. The status shows the doubt.
    // In maintenance, `resource_down` stands for all that would fail the package afterwards.
    bool down = gone_again || ((broken || on_its_way) && now.maintained);
    const char* doubt = down ? "resource_down" : answer.outcome == call_outcome::ok ? "" : "resource_in_doubt";
    if (!seen.is_news(doubt, answer.text, looked_at_)) return std::nullopt;
    seen.doubt.empty() ? now.tell("resource_seen_again", name, name)
                       : now.tell(doubt, name + ": " + said_by(answer), name);
    return std::nullopt;
}

// A warning must not name a cause that is over. But a plugin may say other words at each look, and they must not fill
// the history. So the pause between two reports grows.
bool health::seen_part::is_news(const char* event, const std::string& text, time_point at) {
    constexpr duration quiet_min{15'000'000};
    constexpr duration quiet_max{3'600'000'000};
    // A program's output is not compared. Passwords are hidden in it, so its user could test guesses.
    auto own_words = text.substr(0, text.find(before_output));
    const bool is_same = doubt == event && is_taken == text.ends_with(has_address_too) &&
                         said.ends_with(or_halt_fails) == own_words.ends_with(or_halt_fails);
    // A unit that has stopped trying must not be shown as "activating". Only the way back needs a pause then.
    const bool is_on_its_way = own_words.contains(unit_on_its_way);
    if (said.contains(unit_on_its_way) != is_on_its_way)
        quiet = is_on_its_way ? std::min(quiet, quiet_min) : duration{0};
    if (is_same && (doubt.empty() || own_words == said || at < said_at + quiet)) return false;
    quiet = is_same ? std::clamp(2 * quiet, quiet_min, quiet_max) : quiet_min;
    doubt = event;
    is_taken = text.ends_with(has_address_too);
    said = std::move(own_words);
    said_at = at;
    return true;
}

// A network manager removes the addresses that it does not know at each of its restarts. That is no reason to halt a
// server. False if the address goes again and again.
bool health::put_back(const situation& now, held_part& held) {
    std::uint32_t times_max = 3;
    if (held.what.kind == part_kind::resource)
        times_max = std::max(times_max, now.config.resource_restart.value_or(UINT32_MAX));
    constexpr duration calm_time{120'000'000};
    auto& seen = seen_[name_of(held.what)];
    if (looked_at_ >= std::exchange(seen.put_back, looked_at_) + calm_time) seen.restarts = 0;
    if (!std::exchange(seen.tries_again, false) && ++seen.restarts > times_max) return false;
    seen.gone = false;
    seen.note_restart(looked_at_);
    held.restarting = held.check_first = true;  // somebody may have given it to another machine
    return true;
}

// Its interface may be down for a moment only.
bool health::tries_address_again(const std::string& name) {
    constexpr int tries_max = 3;
    auto& seen = seen_[name];
    seen.gone = seen.tries_again = look_soon_ = true;
    return ++seen.failed_tries < tries_max;
}

// A client often ends before anybody has noticed that its server is gone.
bool health::awaits_look_at_needed(const situation& now, const held_part& held) {
    if (!may_be_a_client(now, held)) return false;
    auto& seen = seen_[held.what.name];
    if (seen.judged_at == never) {
        seen.judged_at = looked_at_ + time_to_look;
        suspects_ = true;
    }
    return now.needed_repair == repair::none && looked_at_ < seen.judged_at;
}

void health::seen_part::note_restart(time_point at) {
    if (at >= unsteady_until) unsteady_since = at;
    unsteady_until = std::max(unsteady_until, at + restart_grace);
}

// Restarts of other parts may go on for ever. That must not keep a broken resource from failing.
bool health::is_unsteady_for_long(const seen_part& seen) const {
    return looked_at_ < seen.unsteady_until && looked_at_ >= seen.unsteady_since + cluster::longest_pause;
}

// `likely`: an earlier resource is gone, and its restart comes first. `under_way` includes the grace time after that.
repair health::earlier_repair(const situation& now, const held_part& held) {
    auto found = repair::none;
    if (is_unsteady_for_long(seen_[held.what.name])) return found;
    for (const auto& item : resources_before(now, held)) {
        const auto& seen = seen_[item.name];
        if (seen.gone) return repair::likely;
        if (looked_at_ < seen.unsteady_until && !is_unsteady_for_long(seen)) found = repair::under_way;
    }
    return found;
}

bool health::tries_resource_again(situation& now, const held_part& held, const std::string& said) {
    const auto& name = held.what.name;
    auto& seen = seen_[name];
    const bool is_excused = seen.was_excused || now.needed_repair != repair::none || looked_at_ < now.unsteady_until ||
                            earlier_repair(now, held) != repair::none;
    if (!is_excused || is_unsteady_for_long(seen)) return false;
    if (std::exchange(seen.doubt, "resource_in_doubt").empty())
        now.tell("resource_in_doubt",
                 words_of(name + " did not start again, and is tried until what it needs is back", said), name);
    seen.gone = seen.start_failed = look_soon_ = true;
    return true;
}

// False if the part can't be restarted, or has been restarted often enough.
bool health::restart(situation& now, held_part& held, const std::string& why, bool busy, effects& out) {
    if (held.what.kind != part_kind::resource) return false;
    auto& seen = seen_[held.what.name];
    if (awaits_look_at_needed(now, held)) return look_soon(), true;
    // It may have ended because something that it needs was restarted. That is no failure of its own.
    const auto earlier = earlier_repair(now, held);
    busy = busy || earlier == repair::likely;
    bool waits = now.needed_repair != repair::none;
    // While nobody watched, its server may have restarted unseen.
    const bool is_unexplained = seen.was_unwatched && may_be_a_client(now, held);
    bool counts = !looked_unsteady_ && !waits && earlier == repair::none && !is_unexplained;
    if (counts && now.config.resource_restart && seen.restarts >= *now.config.resource_restart) return false;
    if (auto name = name_of(held.what);
        (busy || waits) && std::exchange(seen_[name].doubt, "resource_in_doubt").empty())
        now.tell("resource_in_doubt",
                 why + "; its restart waits for " + (busy ? "another step of the package" : "a package that it needs"),
                 name);
    if (waits || now.behind || busy) return look_soon(), true;
    seen.gone = seen.start_failed = seen.was_unwatched = false;
    seen.broken = 0;
    seen.judged_at = never;
    if (!counts && looked_at_ >= seen.unsteady_until) now.tell("restart_not_counted", why);
    seen.was_excused = !counts;
    seen.note_restart(looked_at_);
    if (counts) {
        now.tell("resource_restarted", why + "; restart " + std::to_string(++seen.restarts), held.what.name);
    } else {
        now.log_frame(why + "; it is started again, which does not count: what the package needs " +
                          (is_unexplained ? "may have restarted while nobody watched" : "has restarted"),
                      out);
    }
    held.restarting = true;
    return true;
}

// The event counts as the first of the two looks that a failure takes. The second one follows at once.
void health::resource_ended(situation& now, const std::string& name, time_point at) {
    const auto* held = now.parts.named(name);
    if (look_at_ == never || held == nullptr || !may_look(*held)) return look_soon();
    seen_[name].gone = true;
    look_at_ = std::min(look_at_, at);
}

// The log forgets the warnings of a start at its end. So the next look is told, whatever it finds.
void health::start_is_over() {
    for (auto& [name, seen] : seen_) {
        if (seen.doubt.empty()) continue;
        seen.doubt = "forgotten";
        look_soon();
    }
}

bool health::forget(const std::string& name) {
    auto seen = seen_.extract(name);
    return !seen.empty() && !seen.mapped().doubt.empty();
}

void health::check_all_parts(log_index asked) {
    if (asked <= check_asked_by_) return;
    check_asked_by_ = asked;
    look_told_ = false;
    for (auto& [name, seen] : seen_) seen.quiet = duration{0};  // a refusal quotes the newest words
    look_at_ = look_at_resources_ = look_at_all_ = time_point::min();
}

std::optional<log_index> health::finished_check() {
    bool under_way = look_at_ == time_point::min() || !looks_.empty();
    if (look_told_ || under_way) return {};
    look_told_ = true;
    return check_asked_by_;
}

// The next look that finds the part well takes the former daemon's warning back.
void health::resume(const situation& now, const cluster::state& known) {
    for (const char* event : {"resource_in_doubt", "resource_down", "address_not_added"})
        for (const auto& name : cluster::parts_warned_of(known, now.config.name, event)) seen_[name].doubt = event;
}

void health::reset_restarts(const situation& now) {
    for (const auto& resource : now.config.resources) seen_[resource.name].restarts = 0;
}

void health::restarts_counted(const situation& now, const std::map<std::string, std::uint32_t>& counts) {
    for (const auto& resource : now.config.resources) {
        auto found = counts.find(cluster::restarts_of_resource + resource.name);
        if (found == counts.end()) continue;
        auto& known = seen_[resource.name].restarts;
        known = std::max(known, found->second);
    }
}

}  // namespace mainstay::node
