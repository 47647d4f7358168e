#include "runtime/store_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

namespace mainstay::runtime {

namespace {

constexpr const char* copy_ending = ".next";
constexpr const char* aside_ending = ".set-aside";

std::string directory_of(const std::string& file) { return file.substr(0, file.rfind('/')); }

auto failure_of(const std::string& file) { return fail(file + ": " + std::strerror(errno)); }

std::int64_t written_ns_of(const struct stat& info) {
    return info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec;
}

// SQLite is not asked: it would mix our journal into that file.
bool is_locked_by_another(const std::string& file) {
    const guard::unique_fd opened(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    struct flock whole{};
    whole.l_type = F_WRLCK;
    return opened && ::fcntl(opened.get(), F_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

}  // namespace

// A directory with a wrong owner hides its files. That has a remedy of its own.
bool store_files::file::has_its_name() const {
    struct stat named{};
    struct stat own{};
    if (::stat(name.c_str(), &named) != 0) return errno == EACCES;
    return ::fstat(held.get(), &own) == 0 && own.st_dev == named.st_dev && own.st_ino == named.st_ino;
}

store_files::store_files(std::string path) : path_(std::move(path)) {
    for (const char* ending : {"", "-wal", "-mark"})
        files_.push_back({path_ + ending, guard::unique_fd(::open((path_ + ending).c_str(), O_PATH | O_CLOEXEC))});
    note_own_write();
}

void store_files::note_own_write() {
    for (auto& item : files_)
        if (struct stat info{}; ::fstat(item.held.get(), &info) == 0) {
            item.size = info.st_size;
            item.written_ns = written_ns_of(info);
        }
}

bool store_files::are_lost() {
    bool any = false;
    for (auto& item : files_) {
        if (struct stat info{}; ::fstat(item.held.get(), &info) == 0)
            if (info.st_size != item.size || written_ns_of(info) != item.written_ns) item.was_overwritten = true;
        any = any || !item.is_ours();
    }
    return any;
}

result<std::string> store_files::begin_copy() const {
    if (!files_.front().has_its_name() && is_locked_by_another(path_)) return fail("another process uses " + path_);
    (void)::mkdir(directory_of(path_).c_str(), 0700);
    auto copy = path_ + copy_ending;
    for (const char* ending : {"", "-wal", "-journal"}) (void)::unlink((copy + ending).c_str());
    if (!guard::unique_fd(::open(copy.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600))) return failure_of(copy);
    return copy;
}

// Our own database stays until the copy replaces it.
result<void> store_files::put_copy_in_place() const {
    for (const auto& item : files_) {
        if (item.is_ours() && item.name == path_) continue;
        const int code = item.is_ours() ? ::unlink(item.name.c_str())
                                        : std::rename(item.name.c_str(), (item.name + aside_ending).c_str());
        if (code != 0 && errno != ENOENT) return failure_of(item.name);
    }
    if (std::rename((path_ + copy_ending).c_str(), path_.c_str()) != 0) return failure_of(path_);
    return sync_directory(directory_of(path_));
}

void store_files::drop_those_set_aside() const {
    for (const auto& item : files_) (void)::unlink((item.name + aside_ending).c_str());
}

result<void> sync_directory(const std::string& directory) {
    const guard::unique_fd folder(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder && ::fsync(folder.get()) == 0) return {};
    return fail(directory + ": can't be written to the disk: " + std::strerror(errno));
}

}  // namespace mainstay::runtime
