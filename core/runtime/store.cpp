#include "runtime/store.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sodium.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/codec.hpp"
#include "node/packages/record.hpp"
#include "runtime/punctual.hpp"
#include "runtime/store_room.hpp"
#include "runtime/store_rows.hpp"

namespace mainstay::runtime {

namespace {

constexpr const char* format_now = "2";
constexpr const char* sum_key = "sum";
constexpr const char* unreadable_record =
    "its record of the packages on this node can't be read, and they may still run. If a newer version of Mainstay "
    "wrote it, install that version again. Otherwise run systemctl stop mainstay and hactl node reset, then reboot "
    "this machine";

auto damaged(const std::string& how) {
    return fail("damaged: " + how +
                ". If the cluster runs on other nodes, run systemctl stop mainstay and hactl node reset "
                "here, then reboot this machine");
}

// Of this life of the machine: others are over.
bool names_packages(const bytes& local, std::uint32_t machine) {
    auto record = node::read_stored_form(local);
    return record && std::any_of(record->packages.begin(), record->packages.end(),
                                 [machine](const auto& item) { return item.second.machine == machine; });
}

// How much it adds to the journal, about.
std::size_t weight_of(const node::store& item) {
    if (!item.log) return 0;
    std::size_t size = item.log->snapshot ? item.log->snapshot->data.size() : 0;
    for (const auto& entry : item.log->append)
        if (const auto* data = std::get_if<consensus::payload>(&entry.body)) size += data->data.size();
    return size;
}

class statement {
public:
    // `wrong`: is told the first thing that goes wrong; the next statement would make the database forget it.
    statement(sqlite3* db, const char* sql, std::string* wrong = nullptr) : wrong_(wrong) {
        sqlite3_prepare_v2(db, sql, -1, &handle_, nullptr);
    }
    ~statement() { sqlite3_finalize(handle_); }
    statement(const statement&) = delete;
    statement& operator=(const statement&) = delete;

    statement& bind(int at, std::string_view value) {
        sqlite3_bind_blob(handle_, at, value.data(), static_cast<int>(value.size()), SQLITE_TRANSIENT);
        return *this;
    }
    statement& bind(int at, std::uint64_t value) {
        sqlite3_bind_int64(handle_, at, static_cast<sqlite3_int64>(value));
        return *this;
    }
    // False at the end and on trouble; `ended` tells them apart.
    bool row() {
        code_ = sqlite3_step(handle_);
        return code_ == SQLITE_ROW;
    }
    [[nodiscard]] bool ended() const { return code_ == SQLITE_DONE; }
    bool done() {
        bool ok = sqlite3_step(handle_) == SQLITE_DONE;
        if (!ok && wrong_ != nullptr && wrong_->empty()) *wrong_ = sqlite3_errmsg(sqlite3_db_handle(handle_));
        sqlite3_reset(handle_);
        return ok;
    }
    [[nodiscard]] bytes blob(int column) {
        const auto* data = static_cast<const char*>(sqlite3_column_blob(handle_, column));
        auto size = static_cast<std::size_t>(sqlite3_column_bytes(handle_, column));
        return data == nullptr ? bytes() : bytes(data, size);
    }
    [[nodiscard]] std::uint64_t number(int column) {
        return static_cast<std::uint64_t>(sqlite3_column_int64(handle_, column));
    }

private:
    sqlite3_stmt* handle_ = nullptr;
    std::string* wrong_ = nullptr;
    int code_ = SQLITE_OK;
};

}  // namespace

struct store::database {
    sqlite3* handle = nullptr;
    std::string unreadable;
    std::string wrong;  // with what was to be written
    store_rows rows;
    ~database() { sqlite3_close(handle); }
    database() = default;
    database(const database&) = delete;
    database& operator=(const database&) = delete;

    result<void> open(const std::string& path) {
        if (sqlite3_open(path.c_str(), &handle) != SQLITE_OK)
            return fail(std::string(sqlite3_errmsg(handle)) + "; the state directory has to be writable");
        ::chmod(path.c_str(), 0600);
        // FULL: a commit is on the disk when it returns. EXCLUSIVE: no second daemon, no shared memory.
        return run(
            "PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA temp_store=MEMORY;"
            "PRAGMA cache_size=-512;"
            "CREATE TABLE IF NOT EXISTS meta (key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID;"
            "CREATE TABLE IF NOT EXISTS log (number INTEGER PRIMARY KEY, entry BLOB);");
    }
    result<void> run(const char* sql) {
        char* text = nullptr;
        if (sqlite3_exec(handle, sql, nullptr, nullptr, &text) == SQLITE_OK) return {};
        std::string why = text == nullptr ? sqlite3_errmsg(handle) : text;
        sqlite3_free(text);
        const auto code = sqlite3_errcode(handle);
        return code == SQLITE_NOTADB || code == SQLITE_CORRUPT ? damaged(why) : fail(why);
    }
    // What can't be read must never pass for what was never there: a node that forgets its term or its
    // name could vote twice. `unreadable` says what the first such key is.
    bytes get(const std::string& key) {
        statement read(handle, "SELECT value FROM meta WHERE key = ?");
        read.bind(1, key);
        if (read.row()) return read.blob(0);
        if (!read.ended() && unreadable.empty()) unreadable = key + ": " + sqlite3_errmsg(handle);
        return {};
    }
    template <class T>
    T value(const std::string& key) {
        auto stored = get(key);
        if (stored.empty()) return T{};
        auto found = decode<T>(stored);
        if (!found && unreadable.empty()) unreadable = key + ": damaged";
        return found.value_or(T{});
    }
    // Looks at the whole file, also at its free pages. A damaged free page does no harm until a write needs it; then
    // the write fails, and fails again after every restart.
    result<void> check() {
        statement read(handle, "PRAGMA quick_check(1)");
        auto said = read.row() ? read.blob(0) : bytes(sqlite3_errmsg(handle));
        if (said == "ok") return {};
        std::replace(said.begin(), said.end(), '\n', ' ');
        return damaged(said);
    }
    bool set(std::string_view key, std::string_view value) {
        if (key != std::string_view(sum_key)) rows.set_meta(std::string(key), value);
        statement write(handle, "INSERT OR REPLACE INTO meta VALUES (?, ?)", &wrong);
        return write.bind(1, key).bind(2, value).done();
    }
    // The last of a transaction.
    bool set_sum(std::uint64_t transactions) {
        return set("transactions", encode(transactions)) && set(sum_key, encode(std::pair{transactions, rows.sum()}));
    }
    // Makes a new database that holds these rows, and needs no journal.
    result<void> fill(const std::string& path, const store_rows& from, std::uint64_t transactions) {
        if (auto opened = open(path); !opened) return opened;
        bool ok = run("BEGIN IMMEDIATE").has_value();
        for (const auto& [key, row] : from.meta()) ok = ok && set(key, row.value);
        for (statement add(handle, "INSERT INTO log VALUES (?, ?)", &wrong); const auto& [number, row] : from.log()) {
            rows.set_entry(number, row.value);
            ok = ok && add.bind(1, number).bind(2, row.value).done();
        }
        if (!ok || !set_sum(transactions)) return fail(wrong.empty() ? sqlite3_errmsg(handle) : wrong);
        return run("COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
    }
    // What was read may have been changed by the disk, and still be read.
    result<void> compare_sum(std::uint64_t transactions) {
        statement meta(handle, "SELECT key, value FROM meta");
        while (meta.row())
            if (auto key = meta.blob(0); key != sum_key) rows.set_meta(key, meta.blob(1));
        statement log(handle, "SELECT number, entry FROM log");
        while (log.row()) rows.set_entry(log.number(0), log.blob(1));
        if (!meta.ended() || !log.ended()) return fail(sqlite3_errmsg(handle));
        auto known = decode<std::pair<std::uint64_t, std::uint64_t>>(get(sum_key));
        bool differs = known && known->first == transactions && known->second != rows.sum();
        return differs ? damaged("what it holds is not what was stored") : result<void>();
    }
};

std::string against_store_owner(const std::string& directory) {
    for (const char* name : {"", "/mainstay.db", "/mainstay.db-wal", "/mainstay.db-mark"})
        if (::faccessat(AT_FDCWD, (directory + name).c_str(), W_OK, AT_EACCESS) != 0 && errno == EACCES)
            return fmt::format(
                "{0}{1} has the wrong owner or mode, so no daemon can start: chown -R root {0}; chmod -R u+w {0}",
                directory, name);
    return {};
}

result<std::unique_ptr<store>> store::open(const std::string& directory, const std::string& kernel_boot) {
    ::mkdir(directory.c_str(), 0700);
    auto path = directory + "/mainstay.db";
    std::unique_ptr<store> made(new store);
    made->database_ = std::make_unique<database>();
    auto& db = *made->database_;
    auto ready = db.open(path);
    if (auto wrong = ready ? "" : against_store_owner(directory); !wrong.empty()) return fail(wrong);
    if (!ready) return fail(path + ": " + ready.error().message);
    if (auto whole = db.check(); !whole) return fail(path + ": " + whole.error().message);
    auto room = take_room(db.handle, path);
    if (!room) made->identity_.cramped = "the disk of " + directory + " has too little room: " + room.error().message;
    auto mark = mark_file::open(path + "-mark");
    if (!mark) return std::unexpected(mark.error());
    made->mark_ = std::move(*mark);
    auto known = made->read_identity(kernel_boot);
    if (!known) return fail(path + ": " + known.error().message);
    if (auto kept = sync_directory(directory); !kept) return std::unexpected(kept.error());
    made->files_ = store_files(path);
    return made;
}

result<void> store::read_identity(const std::string& kernel_boot) {
    auto& db = *database_;
    auto format = db.get("format");
    if (!format.empty() && format != format_now)
        return fail("written by another version (format " + format + ", this one reads " + format_now + ")");
    identity_.store = db.value<store_id>("store");
    identity_.boot = db.value<boot_id>("boot");
    identity_.log.term = db.value<mainstay::term>("term");
    identity_.log.commit = db.value<log_index>("commit");
    identity_.log.snapshot = db.value<consensus::snapshot>("snapshot");
    identity_.log.before = db.value<log_index>("before");
    identity_.log.before_term = db.value<mainstay::term>("before_term");
    identity_.local = db.get("local");
    auto former_kernel = db.get("kernel_boot");
    transactions_ = db.value<std::uint64_t>("transactions");
    if (!db.unreadable.empty()) return damaged("can't be read, " + db.unreadable);
    if (format.empty() && identity_.store) return damaged("it has no format number");
    if (!format.empty() && (!identity_.store || !identity_.boot)) return damaged("it has lost the node's identity");
    compare_with_mark(former_kernel == kernel_boot);
    // A second start of the daemon knows no more of what is active here: only another life of the machine ends it.
    identity_.record_lost = identity_.record_lost || db.get("record_lost") == kernel_boot;
    if (!identity_.store) {
        randombytes_buf(&identity_.store.value, sizeof identity_.store.value);
        identity_.store.value |= 1U;
    }
    if (former_kernel != kernel_boot) ++identity_.boot.machine;
    ++identity_.boot.incarnation;
    // The same for every build: two builds that name one life differently would take it for two.
    unsigned char hash[crypto_generichash_BYTES_MIN];
    crypto_generichash(hash, sizeof hash, reinterpret_cast<const unsigned char*>(kernel_boot.data()),
                       kernel_boot.size(), nullptr, 0);
    for (std::size_t i = 0; i < 8; ++i) identity_.kernel = identity_.kernel << 8 | hash[i];
    if (auto read = read_log(); !read) return read;
    if (auto whole = db.compare_sum(transactions_); !whole) return whole;
    // If it passed for an empty record, nobody would halt the packages that it names.
    if (!identity_.local.empty() && !node::read_stored_form(identity_.local)) return fail(unreadable_record);
    // Without the two founding entries it does not know who it is: as good as empty, and the first write makes it so.
    constexpr std::uint64_t founding_entries = 2;
    if (identity_.went_back && identity_.log.last().value < founding_entries) identity_.log = {};
    // Boot counters are durable before the first packet.
    auto begin = db.run("BEGIN IMMEDIATE");
    bool ok = begin && db.set("format", format_now) && db.set("store", encode(identity_.store)) &&
              db.set("boot", encode(identity_.boot)) && db.set("kernel_boot", kernel_boot) &&
              db.set("record_lost", identity_.record_lost ? kernel_boot : bytes()) && db.set_sum(++transactions_) &&
              db.run("COMMIT");
    if (!ok) return fail("can't be written: " + (db.wrong.empty() ? sqlite3_errmsg(db.handle) : db.wrong));
    marked_boot_ = identity_.boot;
    packages_ = names_packages(identity_.local, marked_boot_.machine);
    if (!leave_mark() || !mark_.sync()) return fail(std::string("its mark can't be written: ") + std::strerror(errno));
    return {};
}

// What SQLite took for the whole may be an older state of it.
void store::compare_with_mark(bool same_machine) {
    auto former = mark_.read();
    if (!former) return;
    if (!identity_.store) {
        identity_.trouble = "the store of this node was lost or emptied";
        return;
    }
    if (former->store != identity_.store || former->transactions <= transactions_) return;
    identity_.trouble = "the store of this node has lost the newest of what it had stored";
    identity_.went_back = true;
    identity_.record_lost = same_machine && former->packages;
    identity_.boot = std::max(identity_.boot, former->boot);
    identity_.store = {};
}

bool store::leave_mark() { return mark_.write({identity_.store, marked_boot_, transactions_, packages_}); }

result<void> store::read_log() {
    auto& db = *database_;
    statement read(db.handle, "SELECT number, entry FROM log ORDER BY number");
    while (read.row()) {
        auto entry = decode<consensus::entry>(read.blob(1));
        auto wanted = identity_.log.last().value + 1;
        if (!entry || read.number(0) != wanted)
            return damaged("log entry " + std::to_string(wanted) + " is missing or unreadable");
        identity_.log.log.push_back(std::move(*entry));
    }
    if (!read.ended()) return damaged(std::string("the log can't be read to its end: ") + sqlite3_errmsg(db.handle));
    if (identity_.log.commit > identity_.log.last()) return damaged("the commit mark is beyond the log");
    if (identity_.log.before > identity_.log.snapshot.index || identity_.log.snapshot.index > identity_.log.last())
        return damaged("the snapshot and the log do not meet");
    return {};
}

void store::start(std::function<void(std::uint64_t)> done, std::function<void(std::string)> broken) {
    done_ = std::move(done);
    broken_ = std::move(broken);
    thread_ = std::thread([this] { run(); });
}

store::~store() {
    {
        std::lock_guard lock(mutex_);
        stop_ = looks_at_files_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
    if (!distrusted_) return;
    ++transactions_;
    (void)(leave_mark() && mark_.sync());
}

void store::write(node::store item) {
    {
        std::lock_guard lock(mutex_);
        waiting_.push_back(std::move(item));
    }
    wake_.notify_one();
}

store::progress store::look() const {
    std::lock_guard lock(mutex_);
    return {count_, busy_ || !waiting_.empty(), rewrites_, lost_, has_lost_room_};
}

void store::look_at_files() {
    {
        std::lock_guard lock(mutex_);
        looks_at_files_ = true;
    }
    wake_.notify_one();
}

result<void> store::put_copy_in_place() {
    const auto name = files_.begin_copy();
    if (!name) return std::unexpected(name.error());
    if (auto written = database().fill(*name, database_->rows, transactions_); !written) {
        for (const char* ending : {"", "-wal"}) (void)::unlink((*name + ending).c_str());
        return written;
    }
    // Its journal goes before the copy has its name, and the power may fail in between.
    if (files_.has_database()) (void)database_->run("PRAGMA wal_checkpoint");
    return files_.put_copy_in_place();
}

// Only one of the two stores gets the next writes. The other one must never pass for the whole store.
result<void> store::go_on_with_copy() {
    if (auto placed = put_copy_in_place(); !placed) return placed;
    const auto path = files_.path();
    auto copy = std::make_unique<database>();
    auto mark = mark_file::open(path + "-mark");
    auto opened = mark ? copy->open(path) : std::unexpected(mark.error());
    store_files files(path);
    if (opened && (!copy->compare_sum(transactions_) || copy->rows.sum() != database_->rows.sum()))
        opened = fail("somebody has changed the new files at once");
    if (!opened) {
        (void)::unlink(path.c_str());
        return opened;
    }
    // The former directory may come back, for example from under a mount.
    (void)(mark_.write({identity_.store, marked_boot_, transactions_ + 1, packages_}) && mark_.sync());
    database_ = std::move(copy);
    mark_ = std::move(*mark);
    files_ = std::move(files);
    bool has_room = take_room(database_->handle, path).has_value();
    if (!has_room) {
        files_.drop_those_set_aside();
        has_room = take_room(database_->handle, path).has_value();
    }
    std::lock_guard lock(mutex_);
    has_lost_room_ = !has_room;
    return {};
}

// Writes lost files again. If that fails, the store goes on without them, and tries again when it is asked to. An error
// means that it can't go on.
result<void> store::keep_files(bool is_asked) {
    const bool are_lost = files_.are_lost();
    if (are_lost && !is_asked && !look().lost.empty()) return {};
    const auto copied = are_lost ? go_on_with_copy() : result<void>();
    if (are_lost && copied)
        if (auto first = commit({}); !first) return first;  // it fills the mark
    std::lock_guard lock(mutex_);
    lost_ = copied ? "" : copied.error().message;
    if (are_lost && copied) ++rewrites_;
    return {};
}

void store::run() {
    be_punctual();
    for (;;) {
        std::vector<node::store> batch;
        bool is_asked = false;
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return stop_ || looks_at_files_ || !waiting_.empty(); });
            is_asked = std::exchange(looks_at_files_, false);
            if (waiting_.empty() && !is_asked) return;
            // What has piled up while the disk was slow is written in pieces: the journal has room for one.
            constexpr std::size_t batch_bytes = 1U << 20U;
            for (std::size_t size = 0; !waiting_.empty() && size < batch_bytes; waiting_.pop_front()) {
                size += weight_of(waiting_.front());
                batch.push_back(std::move(waiting_.front()));
            }
            busy_ = !batch.empty();
        }
        auto ok = keep_files(is_asked);
        if (ok && batch.empty()) continue;
        if (ok) ok = commit(batch);
        if (!ok) return broken_(ok.error().message);
        {
            std::lock_guard lock(mutex_);
            count_ += batch.size();
            busy_ = false;
        }
        done_(count_);
    }
}

result<void> store::commit(const std::vector<node::store>& batch) {
    auto& db = *database_;
    auto begin = db.run("BEGIN IMMEDIATE");
    if (!begin) return begin;
    bool ok = true;
    const consensus::write* newest = nullptr;
    for (const auto& item : batch) {
        if (item.local) ok = ok && db.set("local", *item.local);
        if (item.local) packages_ = names_packages(*item.local, marked_boot_.machine);
        if (item.boot) ok = ok && db.set("boot", encode(*item.boot));
        if (item.boot) marked_boot_ = *item.boot;
        if (!item.log) continue;
        newest = &*item.log;
        statement cut(db.handle, "DELETE FROM log WHERE number > ?", &db.wrong);
        ok = ok && cut.bind(1, newest->keep.value).done();
        db.rows.drop_entries_after(newest->keep.value);
        statement add(db.handle, "INSERT INTO log VALUES (?, ?)", &db.wrong);
        auto number = newest->keep.value;
        if (newest->snapshot) {
            statement drop(db.handle, "DELETE FROM log WHERE number <= ?", &db.wrong);
            db.rows.drop_entries_up_to(newest->before.value);
            ok = ok && drop.bind(1, newest->before.value).done() && db.set("snapshot", encode(*newest->snapshot)) &&
                 db.set("before", encode(newest->before)) && db.set("before_term", encode(newest->before_term));
        }
        for (const auto& entry : newest->append) {
            auto data = encode(entry);
            db.rows.set_entry(++number, data);
            ok = ok && add.bind(1, number).bind(2, data).done();
        }
    }
    if (newest != nullptr) ok = ok && db.set("term", encode(newest->term)) && db.set("commit", encode(newest->commit));
    ok = ok && db.set_sum(++transactions_);
    if (!ok) return fail("write failed: " + db.wrong);
    auto done = db.run("COMMIT");
    if (done && !leave_mark()) return fail(std::string("its mark can't be written: ") + std::strerror(errno));
    files_.note_own_write();
    return done;
}

}  // namespace mainstay::runtime
