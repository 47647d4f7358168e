#include "runtime/store_files.hpp"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::array endings{"", "-wal", "-mark"};

// Empty if there is no such file, or nothing in it. The file is not opened, because closing it would end our lock.
std::string identity_of(const std::string& file) {
    struct stat info {};
    if (::stat(file.c_str(), &info) != 0 || info.st_size == 0) return {};
    return std::to_string(info.st_dev) + ':' + std::to_string(info.st_ino);
}

std::string directory_of(const std::string& file) { return file.substr(0, file.rfind('/')); }

auto failure_of(const std::string& file) { return fail(file + ": " + std::strerror(errno)); }

}  // namespace

store_files::store_files(std::string path) : path_(std::move(path)) {
    for (const char* ending : endings) identities_.push_back(identity_of(path_ + ending));
}

bool store_files::are_lost() const {
    // A directory with a wrong owner hides its files. That has a remedy of its own.
    if (::access(path_.c_str(), F_OK) != 0 && errno == EACCES) return false;
    for (std::size_t i = 0; i < identities_.size(); ++i)
        if (!identities_[i].empty() && identity_of(path_ + endings.at(i)) != identities_[i]) return true;
    return identities_.front().empty();
}

result<void> store_files::write_copy(sqlite3* from) const {
    const auto there = identity_of(path_);
    if (!there.empty() && there != identities_.front() && is_store_locked(path_))
        return fail("another process uses " + path_);
    (void)::mkdir(directory_of(path_).c_str(), 0700);
    const auto copy = path_of_copy();
    for (const char* ending : {"", "-wal", "-journal"}) (void)::unlink((copy + ending).c_str());
    if (!guard::unique_fd(::open(copy.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600))) return failure_of(copy);
    sqlite3* to = nullptr;
    int code = sqlite3_open(copy.c_str(), &to);
    if (auto* backup = code == SQLITE_OK ? sqlite3_backup_init(to, "main", from, "main") : nullptr) {
        code = sqlite3_backup_step(backup, -1);
        sqlite3_backup_finish(backup);
    }
    sqlite3_close(to);
    if (code == SQLITE_DONE) return {};
    (void)::unlink(copy.c_str());
    return fail(sqlite3_errstr(code == SQLITE_OK ? SQLITE_ERROR : code));
}

result<void> store_files::put_copy_in_place() const {
    for (std::size_t i = 0; i < endings.size(); ++i) {
        const auto file = path_ + endings.at(i);
        const auto there = identity_of(file);
        const bool is_foreign = !there.empty() && there != identities_[i];
        if (is_foreign && std::rename(file.c_str(), (file + ".set-aside").c_str()) != 0) return failure_of(file);
    }
    // SQLite would replay a former journal into the copy.
    if (::unlink((path_ + "-wal").c_str()) != 0 && errno != ENOENT) return failure_of(path_ + "-wal");
    if (std::rename(path_of_copy().c_str(), path_.c_str()) != 0) return failure_of(path_);
    return sync_directory(directory_of(path_));
}

bool is_store_locked(const std::string& path) {
    sqlite3* handle = nullptr;
    int code = sqlite3_open_v2(path.c_str(), &handle, SQLITE_OPEN_READWRITE, nullptr);
    if (code == SQLITE_OK) code = sqlite3_exec(handle, "BEGIN EXCLUSIVE; ROLLBACK", nullptr, nullptr, nullptr);
    sqlite3_close(handle);
    return code == SQLITE_BUSY || code == SQLITE_LOCKED;
}

result<void> sync_directory(const std::string& directory) {
    const guard::unique_fd folder(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder && ::fsync(folder.get()) == 0) return {};
    return fail(directory + ": can't be written to the disk: " + std::strerror(errno));
}

}  // namespace mainstay::runtime
