#include "runtime/file_follower.hpp"

#include <sys/stat.h>

#include <ctime>
#include <limits>
#include <utility>

#include "runtime/clock.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::runtime {

namespace {

std::int64_t nanoseconds_of(const timespec& time) { return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec; }

std::int64_t clock_ns(clockid_t which) {
    timespec now{};
    ::clock_gettime(which, &now);
    return nanoseconds_of(now);
}

// A date in the future comes from a clock that was wrong, and says nothing.
bool was_written_since(const std::string& path, std::int64_t since_ns) {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0 || info.st_mtim.tv_nsec == own_nanoseconds) return false;
    auto written = nanoseconds_of(info.st_mtim);
    return written >= since_ns && written <= clock_ns(CLOCK_REALTIME);
}

struct followed {
    bool locked_out = false;
    std::string trouble;
    std::vector<file_change> changes;
};

// A node without a record can't know what was removed while it was away. But a file that Mainstay has written was in
// force.
std::vector<chapter> removed_chapters(const std::vector<named_text>& files, const configuration& after) {
    std::vector<chapter> out;
    for (const auto& file : files) {
        struct stat info{};
        if (::stat(file.name.c_str(), &info) != 0 || info.st_mtim.tv_nsec != own_nanoseconds) continue;
        for (auto& item : chapters_of(file))
            if (!item.name.empty() && find_package(after, item.name) == nullptr) out.push_back(std::move(item));
    }
    return out;
}

// The text that the files followed last is kept, so a node that was off knows which chapters have changed meanwhile.
void follow_to(const named_text& next, const options& places, std::int64_t changed_ns, followed& out) {
    auto files = read_own_files(places.config_dir);
    out.trouble = against_following(files);
    if (!out.trouble.empty()) return;
    auto last = read_text(followed_file(places.state_dir));
    auto before = parse_configuration(std::vector{last}).config;
    auto after = parse_configuration(std::vector{next}).config;
    auto removed = last.text.empty() ? removed_chapters(files, after) : std::vector<chapter>();
    for (auto& change : follow_change(files, before, after, places.config_dir, removed)) {
        // An edit of the old text is not spared, however new it is: the next apply would undo the change.
        if (was_written_since(change.file, changed_ns) &&
            (last.text.empty() || !lacks_change(read_text(change.file), before, after)))
            continue;
        auto done = change_file(change);
        if (!done) out.trouble = done.error().message;
        if (done) out.changes.push_back(std::move(change));
    }
    if (!out.trouble.empty()) return;
    if (auto kept = finish_following(places.state_dir); !kept) out.trouble = kept.error().message;
}

followed follow_on_disk(const options& places, const std::string& in_force, std::int64_t changed_ns) {
    auto lock = lock_own_files(places.run_dir, false);
    if (!lock) return {.locked_out = true};
    followed out;
    auto next = read_text(following_file(places.state_dir));
    if (!next.text.empty()) follow_to(next, places, changed_ns, out);  // an update that was broken off
    if (!out.trouble.empty() || read_text(followed_file(places.state_dir)).text == in_force) return out;
    next = {next.name, in_force};
    if (auto begun = write_private_file(next.name, next.text); !begun) out.trouble = begun.error().message;
    if (out.trouble.empty()) follow_to(next, places, changed_ns, out);
    return out;
}

}  // namespace

file_follower::file_follower(boost::asio::io_context& loop, options places, log_handler log)
    : beside_(loop), places_(std::move(places)), log_(std::move(log)) {}

void file_follower::configuration_changed() {
    changed_ns_ = clock_ns(CLOCK_REALTIME_COARSE);
    due_ = time_point::min();
}

void file_follower::follow(const std::string& in_force) {
    if (busy_ || boot_now() < due_) return;
    due_ = never;
    auto found = std::make_shared<followed>();
    // After a failed attempt, a newer file is an edit of the old text.
    auto since = trouble_.empty() ? changed_ns_ : std::numeric_limits<std::int64_t>::max();
    auto work = [found, places = places_, in_force, since] { *found = follow_on_disk(places, in_force, since); };
    busy_ = beside_.run(std::move(work), [this, found] {
        constexpr duration next_try{5'000'000};
        busy_ = false;
        if (found->locked_out) return void(due_ = time_point::min());
        for (const auto& change : found->changes)
            if (change.unapplied)
                log_("warning", change.file +
                                    " held an edit that was not applied, and the configuration has changed: " +
                                    "the edit is kept as " + change.file + ".unapplied*");
        if (std::exchange(trouble_, found->trouble) != found->trouble && !trouble_.empty())
            log_("warning", "the files of this node are not what is in force: " + trouble_);
        if (!trouble_.empty()) due_ = std::min(due_, boot_now() + next_try);
    });
}

}  // namespace mainstay::runtime
