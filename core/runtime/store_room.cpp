#include "runtime/store_room.hpp"

#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "base/limits.hpp"

namespace mainstay::runtime {

namespace {

// Once in the journal, once in the database itself.
constexpr std::int64_t room_bytes = limits::store_bytes;

// For whatever else is written beside it at a start.
constexpr std::int64_t reserve_bytes = 1 << 20;

std::int64_t number(sqlite3* handle, const char* sql) {
    sqlite3_stmt* read = nullptr;
    sqlite3_prepare_v2(handle, sql, -1, &read, nullptr);
    std::int64_t value = sqlite3_step(read) == SQLITE_ROW ? sqlite3_column_int64(read, 0) : 0;
    sqlite3_finalize(read);
    return value;
}

std::int64_t size_of(const std::string& path) {
    struct stat info{};
    return ::stat(path.c_str(), &info) == 0 ? info.st_size : 0;
}

}  // namespace

result<void> take_room(sqlite3* handle, const std::string& path) {
    // Else its last user deletes the journal, and the room with it.
    int keep = 1;
    sqlite3_file_control(handle, nullptr, SQLITE_FCNTL_PERSIST_WAL, &keep);
    auto size = number(handle, "PRAGMA page_count") * number(handle, "PRAGMA page_size");
    auto journal = size_of(path + "-wal");
    if (size >= room_bytes && journal >= room_bytes) return {};
    // A try that fails would leave nothing for what has to be written now.
    auto needed = 2 * room_bytes - std::min(size, room_bytes) - std::min(journal, room_bytes);
    struct statvfs disk{};
    if (::statvfs(path.c_str(), &disk) != 0) return fail(std::strerror(errno));
    auto there = static_cast<std::int64_t>(disk.f_bavail) * static_cast<std::int64_t>(disk.f_frsize);
    if (there < needed + reserve_bytes)
        return fail(std::to_string(there >> 20) + " MB are free, it wants " + std::to_string((needed >> 20) + 1));
    // Two transactions: pages that are freed in the one that wrote them never reach the disk.
    auto sql = "DROP TABLE IF EXISTS room; BEGIN; CREATE TABLE room (zeros BLOB); INSERT INTO room VALUES (zeroblob(" +
               std::to_string(room_bytes) + ")); COMMIT; DROP TABLE room; PRAGMA wal_checkpoint(RESTART)";
    if (sqlite3_exec(handle, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
    std::string why = sqlite3_errmsg(handle);
    if (sqlite3_get_autocommit(handle) == 0) sqlite3_exec(handle, "ROLLBACK", nullptr, nullptr, nullptr);
    return fail(why);
}

}  // namespace mainstay::runtime
