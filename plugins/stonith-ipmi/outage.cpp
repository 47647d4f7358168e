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
// A node may have to wait more than a minute for its turn in a tie.
constexpr outage::clock::duration silence_counts_for = std::chrono::minutes{5};

}  // namespace

outage::outage(const std::string& place) {
    const char* folder = std::getenv("MAINSTAY_RUN_DIR");  // NOLINT(concurrency-mt-unsafe): nobody sets one
    if (folder == nullptr) return;
    auto name = place;
    std::replace_if(name.begin(), name.end(), [](char c) { return c == ' ' || c == '/'; }, '-');
    note_ = std::string(folder) + "/bmc-outage-" + name;
}

void outage::note_silence() { keep({clock::now(), time_to_be_heard_after_outage, false}); }

outage::clock::duration outage::note_answer(clock::duration took) {
    const auto former = recent();
    auto wait = former ? former->wait : clock::duration{};
    // One lost datagram must not use up the reserve of the other node's wait. Both nodes would be switched off.
    if (took > long_silence) wait = std::max(wait, std::min<clock::duration>(took, time_to_be_heard));
    if (took > long_silence || (former && !former->is_over)) keep({clock::now(), wait, true});
    return wait;
}

std::optional<outage::silence> outage::recent() const {
    auto found = last_;
    clock::rep seen = 0;
    clock::rep wait = 0;
    bool is_over = false;
    if (!note_.empty() && std::ifstream(note_) >> seen >> wait >> is_over)
        if (const clock::time_point when{clock::duration(seen)}; !found || when > found->seen)
            found = {when, clock::duration(wait), is_over};
    if (!found || clock::now() - found->seen >= (found->is_over ? found->wait : silence_counts_for))
        return std::nullopt;
    return found;
}

void outage::keep(const silence& item) {
    last_ = item;
    if (note_.empty()) return;
    // The other process must never read half a note.
    const auto next = note_ + '.' + std::to_string(::getpid());
    std::ofstream file(next);
    file << item.seen.time_since_epoch().count() << ' ' << item.wait.count() << ' ' << item.is_over << '\n';
    file.close();
    if (!file || std::rename(next.c_str(), note_.c_str()) != 0) (void)::unlink(next.c_str());
}

}  // namespace mainstay::ipmi
