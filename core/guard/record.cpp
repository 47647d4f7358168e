#include "guard/record.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <string_view>

#include "base/codec.hpp"
#include "guard/process_table.hpp"

namespace mainstay::guard {

namespace {

std::string record_in(const std::string& run_dir) { return run_dir + "/guard.record"; }

// Kept free for a time when others have filled the disk.
constexpr std::size_t room_bytes = 256U << 10U;

bool write_whole(const std::string& path, const std::string& text, int how = O_TRUNC) {
    unique_fd file(::open(path.c_str(), O_WRONLY | O_CREAT | how | O_CLOEXEC, 0600));
    for (std::string_view rest = text; file && !rest.empty();) {
        auto written = ::write(file.get(), rest.data(), rest.size());
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return false;
        rest.remove_prefix(static_cast<std::size_t>(written));
    }
    return bool(file);
}

// Returns the size of the reserve, which is 0 if it is not there.
std::size_t size_of(const std::string& room) {
    struct stat info{};
    return ::stat(room.c_str(), &info) == 0 ? static_cast<std::size_t>(info.st_size) : 0;
}

// It frees no more than the record needs, because others take what is free at once.
void give_room(const std::string& room, std::size_t needed) {
    constexpr std::size_t block_bytes = 4096;
    const auto size = size_of(room);
    (void)!::truncate(room.c_str(), static_cast<off_t>(size - std::min(size, needed + block_bytes)));
}

void refill(const std::string& room) {
    if (const auto size = size_of(room); size < room_bytes)
        (void)write_whole(room, std::string(room_bytes - size, '-'), O_APPEND);
}

}  // namespace

result<void> write_record(const std::string& run_dir, const guard_record& record) {
    auto path = record_in(run_dir);
    auto fresh = path + ".new";
    auto room = path + ".room";
    auto text = encode(record);
    bool done = write_whole(fresh, text);
    if (!done && errno == ENOSPC) {
        // An old record would be believed: what is detached would be ended.
        give_room(room, text.size());
        done = write_whole(fresh, text);
    }
    if (!done && errno == ENOSPC) {
        (void)std::remove(room.c_str());
        done = write_whole(fresh, text);
    }
    if (!done || std::rename(fresh.c_str(), path.c_str()) != 0) return fail(path + ": " + std::strerror(errno));
    refill(room);
    return {};
}

std::optional<guard_record> read_record(const std::string& run_dir) {
    std::ifstream file(record_in(run_dir), std::ios::binary);
    if (!file) return std::nullopt;
    std::string text{std::istreambuf_iterator<char>(file), {}};
    return decode<guard_record>(text);
}

void forget_record(const std::string& run_dir) {
    (void)std::remove(record_in(run_dir).c_str());
    (void)std::remove((record_in(run_dir) + ".room").c_str());
}

leftovers end_leftovers(const std::string& identity) {
    // A server with much memory is slow to die.
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    constexpr int pace_ms = 50;  // of looking again: who is being killed tells nobody that is not its parent
    process_table processes;
    processes.take_over();
    for (int look = 0;; ++look) {
        auto all = processes.look();
        bool alive = !all;
        for (const auto& process : all.value_or(std::vector<process_info>())) {
            if (process.zombie || !is_of_a_package(identity, process)) continue;
            signal_process(process, SIGKILL);
            alive = true;
        }
        if (!alive) return leftovers::gone;
        if (look > 2 && std::chrono::steady_clock::now() >= end) return all ? leftovers::alive : leftovers::unknown;
        (void)::poll(nullptr, 0, pace_ms);
    }
}

}  // namespace mainstay::guard
