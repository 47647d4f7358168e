// While a package runs, its addresses, volume groups, file systems and resources are looked at now and then: what
// somebody took away from it fails it as a service does that ends.
#include <algorithm>

#include "base/mutation.hpp"
#include "node/packages/exit_text.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

namespace {

constexpr duration look_period{30'000'000};     // at addresses and storage; at resources resource_check_interval
constexpr duration look_soon_after{1'000'000};  // once more, before anything comes of it
constexpr int broken_max = 3;                   // times in a row that a resource runs and does not work

}  // namespace

void runner::look(time_point now, effects& out) {
    bool any = !config_.addresses.empty() || !config_.resources.empty() || !config_.volume_groups.empty() ||
               !config_.filesystems.empty() || !parts_.addresses.empty();
    bool looks = any && phase_ == runner_phase::running && !halt_asked_ && !condition_failed_;
    if (!looks) {
        look_at_ = look_at_all_ = never;
        return seen_.clear();
    }
    auto period = config_.resources.empty() ? look_period : std::min(config_.resource_check_interval, look_period);
    if (look_at_ == never) {
        // While nobody watched, an address may have gone.
        bool soon = std::exchange(unwatched_, false);
        look_at_ = now + (soon ? look_soon_after : period);
        look_at_all_ = now + (soon ? look_soon_after : look_period);
    }
    if (std::exchange(look_soon_, false)) look_at_ = std::min(look_at_, now + look_soon_after);
    if (look_at_ > now) return;
    looked_unsteady_ = now < unsteady_until_;
    bool all = look_at_all_ <= now;
    if (all) look_at_all_ = now + look_period;
    look_at_ = std::min(now + period, look_at_all_);
    for (const auto& item : steps()) {
        if (!has_status(item) || !may_look(name_of(item))) continue;
        if (!all && item.kind != step::kind_type::resource && !seen_[name_of(item)].gone) continue;
        looks_[ask_status(item, out)] = name_of(item);
    }
    // Those that its control script has added (cmmodnet).
    for (const auto& [address, subnet] : parts_.addresses) {
        auto part = "address " + address;
        if (may_look(part) && (all || seen_[part].gone)) looks_[call_address(address, "status", out)] = part;
    }
}

void runner::look_for(log_index asked) {
    if (asked <= look_for_) return;
    look_for_ = asked;
    look_told_ = false;
    look_at_ = look_at_all_ = time_point::min();
}

// The event counts as the first of the two looks that a failure takes. The second one follows at once.
void runner::resource_ended(const std::string& part, time_point now) {
    if (look_at_ == never || !may_look(part)) {
        look_soon_ = true;
        return;
    }
    seen_[part].gone = true;
    look_at_ = std::min(look_at_, now);
}

std::optional<log_index> runner::looked_for() {
    bool under_way = look_at_ == time_point::min() || !looks_.empty();
    if (look_told_ || under_way) return {};
    look_told_ = true;
    return look_for_;
}

request_id runner::ask_status(const step& item, effects& out) const {
    auto request = out.new_request();
    out.add(call_plugin{request, config_.name + "/" + name_of(item), "status", environment_, look_patience});
    return request;
}

bool runner::has_status(const step& item) {
    using kind = step::kind_type;
    return item.kind == kind::address || item.kind == kind::volume_group || item.kind == kind::file_system ||
           item.kind == kind::resource;
}

// Not what comes or goes just now, nor what has not answered yet.
bool runner::may_look(const std::string& part) const {
    for (const auto& item : own_.addresses)
        if (part == "address " + item.address && (!item.up || !is_wanted(item))) return false;
    for (const auto& [address, subnet] : parts_.addresses)
        if (part == "address " + address && is_changing(address)) return false;
    if (!is_storage_up(part) || (changing_ != part_change::none && changing_resource_ == part)) return false;
    return std::none_of(looks_.begin(), looks_.end(), [&](const auto& item) { return item.second == part; });
}

bool runner::status_answered(const plugin_answer& item, effects& out) {
    auto found = looks_.find(item.request);
    if (found == looks_.end()) return false;
    auto part = std::move(found->second);
    looks_.erase(found);
    auto list = steps();
    bool here = std::any_of(list.begin(), list.end(),
                            [&](const auto& each) { return has_status(each) && name_of(each) == part; }) ||
                std::any_of(parts_.addresses.begin(), parts_.addresses.end(),
                            [&](const auto& each) { return part == "address " + each.first; });
    if (!here || !may_look(part) || phase_ != runner_phase::running || halt_asked_ || condition_failed_) return true;
    auto& seen = seen_[part];
    // A start that was well has seen it running.
    bool gone = item.outcome == call_outcome::not_running;
    // Nothing fails in maintenance: what is gone there needs no second look.
    bool gone_again = gone && (seen.gone || maintained_);
    look_soon_ = look_soon_ || (gone && !gone_again);
    seen.gone = gone;
    // Addresses and storage are named by two words; what fails of theirs is the look itself.
    bool broken = item.outcome == call_outcome::failed && part.find(' ') == std::string::npos;
    seen.broken = broken ? seen.broken + 1 : 0;
    bool dead = gone_again && !mutated(mutation::dead_server_runs);
    if (!maintained_ && (dead || seen.broken >= broken_max)) {
        auto what = part + (dead ? " is gone" : " runs and does not work");
        if (repair(part, what + (item.text.empty() ? "" : ": " + item.text), out)) return true;
        hurried_ = hurried_ || !dead;
        return part_failed(what, item.text, out), true;
    }
    // Whoever can't tell fails nothing. In maintenance nothing does, and nobody ends it before that is well again.
    const char* doubt = gone_again                                 ? "resource_down"
                        : item.outcome == call_outcome::ok || gone ? ""
                                                                   : "resource_in_doubt";
    if (gone && !gone_again) return true;
    if (std::exchange(seen.doubt, doubt) == doubt) return true;
    auto why = item.text.empty() ? std::string(to_string(item.outcome)) : item.text;
    auto event = seen.doubt.empty() ? "resource_seen_again" : doubt;
    tell(event, part + (seen.doubt.empty() ? "" : ": " + why), part);
    return true;
}

void runner::part_failed(const std::string& what, const std::string& how, effects& out) {
    condition_failed_ = true;
    auto why = words_of(what, how);
    runner_news dead;
    dead.report = report::service_failed;
    dead.detail = why;
    news_.push_back(std::move(dead));
    if (!needed_) halt(out, why);
}

}  // namespace mainstay::node
