#include "guard/timely_reader.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <iterator>
#include <mutex>
#include <optional>

#include "guard/beside.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds answer_patience{200};  // with one file
constexpr std::size_t left_at_once = 4;                    // so long the guard may stand still
constexpr std::size_t left_max = 64;                       // each has a stack in locked memory

}  // namespace

timely_reader::answer timely_reader::read_whole(const std::string& path, std::size_t bytes_max) {
    timely_reader::answer out;
    unique_fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) out.error = errno;
    char buffer[8192];
    while (file && out.text.size() < bytes_max) {
        auto got = ::read(file.get(), buffer, sizeof buffer);
        if (got < 0) out.error = errno;
        if (got <= 0) break;
        out.text.append(buffer, static_cast<std::size_t>(got));
    }
    return out;
}

bool is_our_trouble(int code) { return code == EMFILE || code == ENFILE || code == ENOMEM; }

// One walk over the files, in a thread of its own.
class timely_reader::errand {
public:
    errand(std::vector<std::string> paths, file_reader read_one)
        : paths_(std::move(paths)), read_one_(std::move(read_one)) {}

    void run() {
        std::unique_lock lock(mutex_);
        while (!left_behind_ && answers_.size() < paths_.size()) {
            const auto& path = paths_[answers_.size()];
            lock.unlock();
            auto found = read_one_(path);
            lock.lock();
            answers_.push_back(std::move(found));
            came_.notify_all();
        }
        over_ = true;
        came_.notify_all();
    }

    // As many as came in time. When some are missing, the one after them is the one that holds it up.
    std::vector<answer> wait(clock::time_point end = clock::time_point::max()) {
        std::unique_lock lock(mutex_);
        for (std::size_t seen = 0; !over_ && clock::now() < end; seen = answers_.size())
            if (!came_.wait_for(lock, answer_patience, [&] { return over_ || answers_.size() > seen; })) break;
        left_behind_ = !over_;
        auto out = answers_;
        stands_at_ = out.size();
        return out;
    }

    [[nodiscard]] bool is_over() {
        std::lock_guard lock(mutex_);
        return over_;
    }
    // Of one that was left behind.
    [[nodiscard]] const std::string& stands_at() const { return paths_[stands_at_]; }

private:
    const std::vector<std::string> paths_;
    const file_reader read_one_;
    std::mutex mutex_;
    std::condition_variable came_;
    std::vector<answer> answers_;
    std::size_t stands_at_ = 0;
    bool over_ = false;
    bool left_behind_ = false;
};

std::vector<timely_reader::answer> timely_reader::read(const std::vector<std::string>& paths, std::size_t bytes_max,
                                                       excerpt keep) {
    auto read_one = [bytes_max, keep](const std::string& path) {
        auto found = read_whole(path, bytes_max);
        if (keep != nullptr) keep(found.text).swap(found.text);
        return found;
    };
    auto end = clock::now() + walk_time_;
    std::erase_if(left_, [](const auto& item) { return item->is_over(); });
    std::vector<answer> out(paths.size());
    std::vector<std::size_t> wanted;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        auto holds = [&](const auto& item) { return item->stands_at() == paths[i]; };
        if (std::none_of(left_.begin(), left_.end(), holds)) wanted.push_back(i);
    }
    for (std::size_t held = 0; !wanted.empty() && held < left_at_once && left_.size() < left_max && clock::now() < end;
         ++held) {
        std::vector<std::string> asked;
        asked.reserve(wanted.size());
        for (auto i : wanted) asked.push_back(paths[i]);
        auto walk = std::make_shared<errand>(std::move(asked), read_one);
        // Where no thread is to be had, who is to be ended has to be found all the same.
        if (!run_beside([walk] { walk->run(); })) walk->run();
        auto came = walk->wait(end);
        for (std::size_t i = 0; i < came.size(); ++i) out[wanted[i]] = std::move(came[i]);
        if (came.size() == wanted.size()) break;
        // A file that is blocked has its own limit, `left_at_once`.
        if (clock::now() < end) end += answer_patience;
        left_.push_back(std::move(walk));
        wanted.erase(wanted.begin(), wanted.begin() + static_cast<std::ptrdiff_t>(came.size()) + 1);
    }
    return out;
}

std::optional<std::vector<timely_reader::answer>> timely_reader::read_all(std::vector<std::string> paths,
                                                                          const file_reader& read_one) {
    std::vector<answer> out;
    for (std::size_t held = 0; held < left_at_once; ++held) {
        auto walk = std::make_shared<errand>(paths, read_one);
        if (!run_beside([walk] { walk->run(); })) walk->run();
        auto came = walk->wait();
        paths.erase(paths.begin(), paths.begin() + static_cast<std::ptrdiff_t>(came.size()));
        std::move(came.begin(), came.end(), std::back_inserter(out));
        if (paths.empty()) return out;
    }
    return std::nullopt;
}

}  // namespace mainstay::guard
