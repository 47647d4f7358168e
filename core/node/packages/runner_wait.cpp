// A start or halt that hangs looks like any other: after a while it says what it waits for.
#include "node/packages/runner.hpp"

namespace mainstay::node {

namespace {

constexpr duration worth_a_word{30'000'000};

}  // namespace

void runner::watch_step(time_point now) {
    bool waits = phase_ == runner_phase::starting || phase_ == runner_phase::undoing || phase_ == runner_phase::halting;
    auto under_way = waits ? waiting_ : request_id{};
    if (under_way != watched_step_) {
        watched_step_ = under_way;
        step_slow_at_ = under_way ? now + worth_a_word : never;
        if (std::exchange(step_told_, false) && waits) tell("step_over", "it goes on", "step");
    }
    if (now < step_slow_at_) return;
    step_slow_at_ = never;
    auto what = step_under_way();
    if (what.empty()) return;
    step_told_ = true;
    tell(phase_ == runner_phase::starting ? "start_takes_long" : "halt_takes_long", "it waits for " + what, "step");
}

// Every other node would find the same station, so the start waits here and goes on when it is gone.
void runner::wait_for_address(const std::string& text) {
    auto part = name_of(steps()[begun_ - 1]);
    if (taken_.empty()) tell("address_not_added", text + "; its start waits until that has ended", part);
    taken_ = part;
}

void runner::address_is_free() {
    if (taken_.empty()) return;
    tell("resource_seen_again", taken_ + " is free now", taken_);
    taken_.clear();
}

void runner::probe_again(time_point now, effects& out) {
    constexpr duration pause{5'000'000};
    bool waits = !taken_.empty() && phase_ == runner_phase::starting && !waiting_ && !halt_asked_;
    if (waits && probe_again_ == never) {
        probe_again_ = now + pause;
    } else if (now >= probe_again_) {
        probe_again_ = never;
        if (!waits) return;
        probing_ = true;
        call(steps()[begun_ - 1], "prepare", out);
    }
}

std::string runner::step_under_way() const {
    bool starts = phase_ == runner_phase::starting;
    auto list = steps();
    auto index = starts ? begun_ - 1 : begun_;
    if (index >= list.size()) return {};
    const auto& now = list[index];
    if (is_script(now)) return path_of(now, starts);
    return has_status(now) || now.kind == step::kind_type::file_system_check ? name_of(now) : std::string();
}

}  // namespace mainstay::node
