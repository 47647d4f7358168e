#include "outage.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <utility>

namespace mainstay::ipmi {

namespace {

constexpr std::chrono::milliseconds long_silence{250};
constexpr std::chrono::seconds time_to_be_heard{2};
// When a switch has restarted, its ports come back one after the other.
constexpr std::chrono::seconds time_to_be_heard_after_outage{10};
constexpr std::chrono::minutes remembered_for{1};
// A node may have to wait more than a minute for its turn in a tie.
constexpr std::chrono::minutes note_counts_for{5};

}  // namespace

outage::outage(const std::string& place) {
    const char* folder = std::getenv("MAINSTAY_RUN_DIR");  // NOLINT(concurrency-mt-unsafe): nobody sets one
    if (folder == nullptr) return;
    auto name = place;
    std::replace_if(
        name.begin(), name.end(), [](char c) { return c == ' ' || c == '/'; }, '-');
    note_ = std::string(folder) + "/bmc-outage-" + name;
}

void outage::note_try(clock::duration took, bool has_failed) {
    if (!has_failed && took <= long_silence) return;
    const auto now = clock::now();
    const bool goes_on = last_ && last_->was_whole && now - last_->ended < remembered_for;
    last_ = {now, took, goes_on || has_failed};
    if (has_failed && !note_.empty()) std::ofstream(note_) << now.time_since_epoch().count() << '\n';
}

outage::clock::duration outage::end() {
    const auto last = std::exchange(last_, std::nullopt);
    if (take_note()) return time_to_be_heard_after_outage;
    if (!last || clock::now() - last->ended >= remembered_for) return {};
    // One lost datagram must not use up the reserve of the other node's wait. Both nodes would be switched off.
    return last->was_whole ? time_to_be_heard_after_outage : std::min<clock::duration>(last->took, time_to_be_heard);
}

bool outage::take_note() const {
    clock::rep written = 0;
    if (note_.empty() || !(std::ifstream(note_) >> written)) return false;
    (void)::unlink(note_.c_str());
    return clock::now() - clock::time_point(clock::duration(written)) < note_counts_for;
}

}  // namespace mainstay::ipmi
