#include "guard/log_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstring>
#include <mutex>

#include "guard/beside.hpp"
#include "guard/own_path.hpp"

namespace mainstay::guard {

namespace {

constexpr std::chrono::seconds writer_idle{1};  // after it the thread ends
constexpr std::size_t waiting_max = 1U << 20U;

// One file, as it is written at once.
class open_file {
public:
    open_file(const std::string& path, std::uint64_t bytes_max, const log_rules& rules)
        : path_(path), bytes_max_(bytes_max), rules_(rules) {}

    // Why not all of it was written, or empty.
    std::string write(std::string_view text) {
        while (!text.empty() && (fd_ || open())) {
            if (bytes_ >= bytes_max_) {
                rotate();
                if ((!fd_ && !open()) || bytes_ >= bytes_max_) break;
            }
            const bool begins = bytes_ == 0 && !rules_.first_line.empty() && rules_.first_line.size() < bytes_max_;
            auto part = begins ? std::string_view(rules_.first_line) : text.substr(0, bytes_max_ - bytes_);
            auto written = ::write(fd_.get(), part.data(), part.size());
            if (written < 0 && errno == EINTR) continue;
            if (written <= 0) {
                trouble_ = path_ + ": " + std::strerror(errno);
                break;
            }
            bytes_ += static_cast<std::uint64_t>(written);
            if (!begins) text.remove_prefix(static_cast<std::size_t>(written));
        }
        return trouble_;
    }

private:
    bool open() {
        auto found = place_of(path_);
        if ((!found || found->is_users) && !rules_.safe_path.empty()) found = place_of(rules_.safe_path);
        if (!found) return trouble_ = found.error().message, false;
        place_ = std::move(*found);
        auto file = open_to_append(place_);
        struct stat held{};
        if (!file || ::fstat(file->get(), &held) != 0) {
            trouble_ = path_ + ": " + (file ? std::strerror(errno) : file.error().message);
            return false;
        }
        fd_ = std::move(*file);
        bytes_ = static_cast<std::uint64_t>(held.st_size);
        return true;
    }

    void rotate() {
        auto old = place_.name + ".1";
        auto directory = place_.directory.get();
        if (::renameat(directory, place_.name.c_str(), directory, old.c_str()) == 0) return fd_.reset();
        // Where no second file can be, the first starts again.
        if (::ftruncate(fd_.get(), 0) != 0) trouble_ = path_ + ": " + std::strerror(errno);
        bytes_ = 0;
    }

    const std::string& path_;
    std::uint64_t bytes_max_;
    const log_rules& rules_;
    std::uint64_t bytes_ = 0;
    place place_;
    unique_fd fd_;
    std::string trouble_;
};

}  // namespace

class log_file::writer {
public:
    writer(std::string path, std::uint64_t bytes_max, log_rules rules)
        : path_(std::move(path)), bytes_max_(bytes_max), rules_(std::move(rules)) {}

    static void take(const std::shared_ptr<writer>& self, std::string_view text, log_patience& patience) {
        std::unique_lock lock(self->mutex_);
        if (self->waiting_.size() + text.size() > waiting_max) {
            self->lost_ += text.size();
            return;
        }
        const auto begin = std::chrono::steady_clock::now();
        if (self->is_written()) self->behind_since_ = begin;
        self->waiting_ += text;
        if (!self->runs_) self->runs_ = run_beside([self] { self->run(); });
        if (!self->runs_) return self->write_all(lock);
        self->wake_.notify_all();
        if (self->hangs() || patience.left.count() <= 0) return;
        self->written_.wait_for(lock, patience.left, [&self] { return self->is_written(); });
        patience.left -= std::chrono::steady_clock::now() - begin;
    }

    std::string trouble() {
        std::lock_guard lock(mutex_);
        return hangs() ? path_ + ": its disk does not answer" : trouble_;
    }

private:
    [[nodiscard]] bool is_written() const { return waiting_.empty() && !busy_; }
    [[nodiscard]] bool hangs() const {
        return !is_written() && std::chrono::steady_clock::now() - behind_since_ >= log_patience::whole;
    }

    void run() {
        std::unique_lock lock(mutex_);
        while (wake_.wait_for(lock, writer_idle, [this] { return !waiting_.empty(); })) write_all(lock);
        runs_ = false;
    }

    void write_all(std::unique_lock<std::mutex>& lock) {
        busy_ = true;
        while (!waiting_.empty()) {
            auto text = std::exchange(waiting_, {});
            if (lost_ != 0) text += "(" + std::to_string(std::exchange(lost_, 0)) + " bytes were lost here)\n";
            lock.unlock();
            auto wrong = open_file(path_, bytes_max_, rules_).write(text);
            lock.lock();
            trouble_ = std::move(wrong);
        }
        busy_ = false;
        written_.notify_all();
    }

    const std::string path_;
    const std::uint64_t bytes_max_;
    const log_rules rules_;
    std::mutex mutex_;
    std::condition_variable wake_;
    std::condition_variable written_;
    std::string waiting_;
    std::string trouble_;
    std::uint64_t lost_ = 0;
    bool runs_ = false;  // its thread
    bool busy_ = false;  // ... is writing
    std::chrono::steady_clock::time_point behind_since_;
};

log_file::log_file(std::string path, std::uint64_t bytes_max, log_patience* shared, log_rules rules)
    : path_(std::move(path)), shared_(shared), writer_(std::make_shared<writer>(path_, bytes_max, std::move(rules))) {}

void log_file::write(std::string_view text) {
    log_patience own;
    writer::take(writer_, text, shared_ != nullptr ? *shared_ : own);
}

std::string log_file::trouble() const { return writer_->trouble(); }

std::string log_file::new_trouble() {
    auto now = trouble();
    return std::exchange(told_, now) == now ? std::string() : now;
}

void tail_buffer::append(std::string_view text) {
    if (text.size() >= bytes_max_) {
        cut_ = cut_ || !kept_.empty() || text.size() > bytes_max_;
        kept_ = text.substr(text.size() - bytes_max_);
        return;
    }
    kept_ += text;
    // Cut in large steps: moving the whole buffer for every small write would cost quadratic time.
    if (kept_.size() > 4 * bytes_max_) {
        kept_.erase(0, kept_.size() - bytes_max_);
        cut_ = true;
    }
}

std::string tail_buffer::text() const {
    if (!cut_ && kept_.size() <= bytes_max_) return kept_;
    auto out = kept_.size() > bytes_max_ ? kept_.substr(kept_.size() - bytes_max_) : kept_;
    auto line_end = out.find('\n');
    if (line_end != std::string::npos && line_end + 1 < out.size()) out.erase(0, line_end + 1);
    return out;
}

}  // namespace mainstay::guard
