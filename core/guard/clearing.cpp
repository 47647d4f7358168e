#include "guard/clearing.hpp"
#include "guard/times.hpp"

#include <signal.h>

#include <algorithm>
#include <set>

namespace mainstay::guard {

namespace {

constexpr std::int64_t leaving_us = 1'000'000;
constexpr std::int64_t ending_us = 5'000'000;
constexpr std::int64_t killing_us = 5'000'000;
constexpr std::size_t named_max = 5'000;  // the answer must fit into one message

}  // namespace

clearing::clearing(const std::string& guard, clear_package asked, std::int64_t now_us, lookout::moment since)
    : mark_(asked.part.empty() ? package_mark(guard, asked.package) : part_mark(guard, asked.package, asked.part)),
      asked_(std::move(asked)),
      since_(since),
      due_us_(now_us),
      next_phase_us_(now_us + leaving_us) {}

bool clearing::step(std::int64_t now_us, const std::vector<process_info>& all, const std::set<pid_t>& group,
                    bool group_is_populated) {
    if (now_us < due_us_) return false;
    due_us_ = now_us + look_again_us;
    int signal = kills() ? SIGKILL : phase_ == phase::ending ? SIGTERM : 0;
    bool gone = tree_.is_gone(all, marked_members_of(all, mark_, group), signal);
    living_.clear();
    for (const auto& item : tree_.members()) living_[item.pid] = std::to_string(item.pid) + ' ' + item.name;
    if (signal != 0) told_.insert(living_.begin(), living_.end());
    if (living_.empty() && group_is_populated) living_[0] = "a process in its control group";
    if (gone && !group_is_populated) return true;
    // A look may be slow. So the time of a phase begins with its first signal, and only a look that has begun after
    // that time may say that processes survive.
    if (!next_phase_us_) next_phase_us_ = now_us + (kills() ? killing_us : ending_us);
    if (now_us < *next_phase_us_) return false;
    if (kills()) return std::exchange(overdue_, true);
    phase_ = phase_ == phase::leaving ? phase::ending : phase::killing;
    next_phase_us_.reset();
    due_us_ = now_us;
    return false;
}

package_cleared clearing::result() const {
    package_cleared out{asked_.request, {}, {}};
    for (const auto& [pid, words] : told_)
        if (!living_.contains(pid) && out.ended.size() < named_max) out.ended.push_back(words);
    for (const auto& [pid, words] : living_)
        if (out.living.size() < named_max) out.living.push_back(words);
    return out;
}

}  // namespace mainstay::guard
