#include "outage.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace mainstay::ipmi {

namespace {

constexpr std::chrono::milliseconds long_silence{250};
constexpr std::chrono::seconds time_to_be_heard{2};
// When a switch has restarted, its ports come back one after the other.
constexpr std::chrono::seconds time_to_be_heard_after_outage{10};
// An older silence says nothing about the network now.
constexpr std::chrono::minutes remembered_for{2};

}  // namespace

outage::outage(const std::string& place) {
    const char* folder = std::getenv("MAINSTAY_RUN_DIR");  // NOLINT(concurrency-mt-unsafe): nobody sets one
    if (folder == nullptr) return;
    auto name = place;
    std::replace_if(
        name.begin(), name.end(), [](char c) { return c == ' ' || c == '/'; }, '-');
    file_ = std::string(folder) + "/bmc-outage-" + name;
}

void outage::note_try(time_point begin, time_point end, bool has_failed) {
    read_note();
    const bool goes_on = back_at_ < silent_at_ && end - silent_at_ < remembered_for;
    const bool is_silence = has_failed || end - begin > long_silence;
    if (!is_silence && !goes_on) return;
    if (is_silence) {
        was_whole_ = has_failed || (was_whole_ && (goes_on || end < node_is_awaited_until()));
        silent_at_ = end;
    }
    if (!has_failed) back_at_ = end;
    write_note();
}

outage::time_point outage::node_is_awaited_until() const {
    if (back_at_ == time_point{} || back_at_ < silent_at_) return {};
    return back_at_ + (was_whole_ ? time_to_be_heard_after_outage : time_to_be_heard);
}

// If the note is missing or can't be written, this process still knows what it has seen itself.
void outage::read_note() {
    time_point::rep silent = 0;
    time_point::rep back = 0;
    bool whole = false;
    if (file_.empty() || !(std::ifstream(file_) >> silent >> back >> whole)) return;
    if (time_point{time_point::duration{silent}} < silent_at_) return;
    silent_at_ = time_point{time_point::duration{silent}};
    back_at_ = std::max(back_at_, time_point{time_point::duration{back}});
    was_whole_ = whole;
}

void outage::write_note() const {
    if (file_.empty()) return;
    const auto next = file_ + ".new-" + std::to_string(::getpid());
    const bool is_written =
        static_cast<bool>(std::ofstream(next) << silent_at_.time_since_epoch().count() << ' '
                                              << back_at_.time_since_epoch().count() << ' ' << was_whole_ << std::endl);
    if (!is_written || std::rename(next.c_str(), file_.c_str()) != 0) (void)::unlink(next.c_str());
}

}  // namespace mainstay::ipmi
