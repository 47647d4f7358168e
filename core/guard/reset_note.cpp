#include "guard/reset_note.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <memory>

#include "guard/beside.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

std::string reset_note_in(const std::string& state_dir) { return state_dir + "/last-reset"; }

void write_reset_note(const std::string& state_dir, const std::string& reason) {
    std::string text;
    std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), text);
    text.append("\n").append(reason, 0, reason.find('\n')).append("\n");
    const unique_fd file(
        ::open(reset_note_in(state_dir).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file || ::write(file.get(), text.data(), text.size()) < 0 || ::fsync(file.get()) != 0) return;
    const unique_fd folder(::open(state_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder) (void)::fsync(folder.get());
}

}  // namespace

void leave_reset_note(const std::string& state_dir, const std::string& reason) {
    constexpr int patience_ms = 30;  // less than the others add to a lease before they take it for ended
    auto done = std::make_shared<unique_fd>(::eventfd(0, EFD_CLOEXEC));
    bool begun = run_beside([state_dir, reason, done] {
        write_reset_note(state_dir, reason);
        (void)::eventfd_write(done->get(), 1);
    });
    pollfd awaited{done->get(), POLLIN, 0};
    if (begun) (void)::poll(&awaited, 1, patience_ms);
}

std::optional<reset_note> read_reset_note(const std::string& state_dir) {
    auto path = reset_note_in(state_dir);
    struct stat info{};
    if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return std::nullopt;
    reset_note note;
    note.when_us = std::int64_t{info.st_mtim.tv_sec} * 1'000'000 + info.st_mtim.tv_nsec / 1'000;
    std::ifstream file(path);
    if (!std::getline(file, note.kernel) || !std::getline(file, note.reason) || file.eof()) return std::nullopt;
    return note;
}

void forget_reset_note(const std::string& state_dir) { (void)::unlink(reset_note_in(state_dir).c_str()); }

}  // namespace mainstay::guard
