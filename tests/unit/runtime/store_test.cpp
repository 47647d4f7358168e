// The durable state in a real database in a directory of its own.
#include <sqlite3.h>
#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <sstream>

#include "base/limits.hpp"
#include "node/packages/record.hpp"
#include "runtime/store.hpp"
#include "temp_dir.hpp"

using namespace mainstay;

namespace {

using open_store = std::unique_ptr<runtime::store>;

open_store open(const temp_dir& dir, const std::string& kernel = "kernel-1") {
    auto made = runtime::store::open(dir.path, kernel);
    INFO((made ? "" : made.error().message));
    REQUIRE(made);
    return std::move(*made);
}

std::string refusal(const temp_dir& dir) {
    auto made = runtime::store::open(dir.path, "kernel-1");
    REQUIRE_FALSE(made);
    return made.error().message;
}

// Waits for the writer thread's word.
struct confirmed {
    std::mutex mutex;
    std::condition_variable wake;
    std::uint64_t count = 0;
    std::string broken;

    void watch(runtime::store& item) {
        item.start(
            [this](std::uint64_t done) {
                std::lock_guard lock(mutex);
                CHECK(done > count);
                count = done;
                wake.notify_all();
            },
            [this](std::string why) {
                std::lock_guard lock(mutex);
                broken = std::move(why);
                wake.notify_all();
            });
    }
    bool wait(std::uint64_t wanted) {
        std::unique_lock lock(mutex);
        return wake.wait_for(lock, std::chrono::seconds(30), [&] { return count >= wanted || !broken.empty(); }) &&
               broken.empty();
    }
};

node::store log_write(std::uint64_t round, std::uint64_t commit, std::uint64_t keep,
                      const std::vector<std::string>& texts) {
    consensus::write change;
    change.term = {round, node_id{1}};
    change.commit = log_index{commit};
    change.keep = log_index{keep};
    for (const auto& text : texts) change.append.push_back({change.term, consensus::payload{text}});
    node::store item;
    item.log = change;
    return item;
}

std::vector<std::string> texts(const consensus::durable_state& log) {
    std::vector<std::string> list;
    for (const auto& entry : log.log) list.push_back(std::get<consensus::payload>(entry.body).data);
    return list;
}

std::string contents_of(const std::string& file) {
    std::ostringstream all;
    all << std::ifstream(file).rdbuf();
    return all.str();
}

void sql(const temp_dir& dir, const std::string& text) {
    sqlite3* db = nullptr;
    REQUIRE(sqlite3_open((dir.path + "/mainstay.db").c_str(), &db) == SQLITE_OK);
    CHECK(sqlite3_exec(db, text.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK);
    sqlite3_close(db);
}

}  // namespace

TEST_CASE("a fresh store: first life, a name of its own, nothing in it, nobody else may read it") {
    temp_dir dir, other;
    auto item = open(dir);
    CHECK(item->identity().boot == (boot_id{1, 1}));
    CHECK(item->identity().store);
    CHECK(item->identity().log.log.empty());
    CHECK(item->identity().local.empty());
    CHECK(open(other)->identity().store != item->identity().store);
    struct stat found{};
    REQUIRE(::stat((dir.path + "/mainstay.db").c_str(), &found) == 0);
    CHECK((found.st_mode & 0777) == 0600);
}

TEST_CASE("two lives: each start counts, the machine only with another kernel boot") {
    temp_dir dir;
    store_id name = open(dir)->identity().store;
    struct row {
        const char* kernel;
        boot_id boot;
    };
    for (const auto& item : {row{"kernel-1", {1, 2}}, row{"kernel-1", {1, 3}}, row{"kernel-2", {2, 4}},
                             row{"kernel-2", {2, 5}}, row{"kernel-1", {3, 6}}}) {
        CAPTURE(item.kernel);
        auto opened = open(dir, item.kernel);
        CHECK(opened->identity().boot == item.boot);
        CHECK(opened->identity().store == name);
    }
}

TEST_CASE("log, term, commit and the local record are there after a restart") {
    temp_dir dir;
    node::local_record record;
    record.packages["web"].machine = 1;
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        item->write(log_write(1, 0, 0, {"a", "b", "c"}));
        item->write(log_write(2, 1, 3, {"d"}));
        node::store local;
        local.local = node::stored_form(record);
        item->write(local);
        REQUIRE(done.wait(3));
        CHECK(done.count == 3);
    }
    auto back = open(dir);
    CHECK(texts(back->identity().log) == std::vector<std::string>{"a", "b", "c", "d"});
    CHECK(back->identity().log.term == (term{2, node_id{1}}));
    CHECK(back->identity().log.commit == log_index{1});
    CHECK(back->identity().log.log[0].term == (term{1, node_id{1}}));
    CHECK(back->identity().local == node::stored_form(record));
}

TEST_CASE("a local record that can't be read is refused: it must not pass for one without packages") {
    temp_dir dir;
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        node::store newer;
        newer.local = node::stored_form({}) + "what a newer version adds";
        item->write(newer);
        REQUIRE(done.wait(1));
    }
    auto said = refusal(dir);
    CHECK_THAT(said, Catch::Contains("mainstay.db: its record of the packages on this node can't be read"));
    CHECK_THAT(said, Catch::Contains("hactl node reset"));
    CHECK(refusal(dir) == said);
}

TEST_CASE("a write may truncate before it appends") {
    temp_dir dir;
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        item->write(log_write(1, 0, 0, {"a", "b", "c", "d"}));
        item->write(log_write(3, 1, 2, {"x"}));
        item->write(log_write(4, 1, 3, {}));
        REQUIRE(done.wait(3));
    }
    auto back = open(dir);
    CHECK(texts(back->identity().log) == std::vector<std::string>{"a", "b", "x"});
    CHECK(back->identity().log.term == (term{4, node_id{1}}));
}

TEST_CASE("what was handed over before the end is stored by the end") {
    temp_dir dir;
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        for (std::uint64_t i = 0; i < 200; ++i) item->write(log_write(1, 0, i, {std::to_string(i)}));
    }
    CHECK(open(dir)->identity().log.log.size() == 200);
}

TEST_CASE("others may fill the disk: from day to day a store writes where it has room already") {
    temp_dir dir;
    auto sizes = [&dir] {
        std::vector<std::uintmax_t> list;
        for (const char* file : {"/mainstay.db", "/mainstay.db-wal", "/mainstay.db-mark"})
            list.push_back(std::filesystem::file_size(dir.path + file));
        return list;
    };
    open(dir);
    auto before = sizes();
    for (int life = 0; life < 3; ++life) {
        auto item = open(dir);
        CHECK(item->identity().cramped.empty());
        confirmed done;
        done.watch(*item);
        for (std::uint64_t i = 1; i <= 400; ++i) {
            item->write(log_write(1, 0, 0, {std::string(10'000, 'x')}));
            REQUIRE(done.wait(i));
        }
        CHECK(sizes() == before);
    }
}

TEST_CASE("the largest configurations, one after the other, have room as well") {
    temp_dir dir;
    auto sizes = [&dir] {
        return std::pair{std::filesystem::file_size(dir.path + "/mainstay.db"),
                         std::filesystem::file_size(dir.path + "/mainstay.db-wal")};
    };
    auto item = open(dir);
    auto before = sizes();
    confirmed done;
    done.watch(*item);
    constexpr std::uint64_t between = limits::log_bytes / limits::entry_bytes + 1;  // two snapshots
    constexpr std::uint64_t kept = limits::log_bytes_kept / limits::entry_bytes;
    std::uint64_t writes = 0;
    for (std::uint64_t last = 1; last <= 30; ++last) {
        item->write(log_write(1, last - 1, last - 1, {std::string(limits::entry_bytes, 'x')}));
        ++writes;
        if (last % between == 0) {
            auto taken = log_write(1, last, last, {});
            taken.log->snapshot = consensus::snapshot{};
            taken.log->snapshot->index = log_index{last};
            taken.log->snapshot->data = std::string(3 * limits::file_bytes, 'y');
            taken.log->before = log_index{last - kept};
            item->write(taken);
            ++writes;
        }
        REQUIRE(done.wait(writes));
        REQUIRE(sizes() == before);
    }
}

TEST_CASE("no second daemon: an open store can't be opened again, and says so") {
    temp_dir dir;
    {
        auto item = open(dir);
        auto why = refusal(dir);
        CHECK(why.find("mainstay.db") != std::string::npos);
        CHECK(why.find("lock") != std::string::npos);
    }
    CHECK(open(dir)->identity().boot.incarnation == 2);  // the refused one did not count
}

TEST_CASE("a store that has less than it once had goes by another name") {
    temp_dir dir;
    auto former = open(dir)->identity().store;
    auto copy = [&dir](const std::string& from, const std::string& to) {
        for (const char* ending : {"", "-wal"}) {
            std::filesystem::remove(dir.path + "/" + to + ending);
            if (std::filesystem::exists(dir.path + "/" + from + ending))
                std::filesystem::copy_file(dir.path + "/" + from + ending, dir.path + "/" + to + ending);
        }
    };
    node::store record;
    record.log = log_write(1, 0, 2, {"c"}).log;
    bool packages = GENERATE(false, true);
    node::local_record local;
    if (packages) local.packages["web"].machine = 1;
    record.local = node::stored_form(local);
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        item->write(log_write(1, 0, 0, {"a", "b"}));
        REQUIRE(done.wait(1));
        copy("mainstay.db", "older");
        item->write(record);
        REQUIRE(done.wait(2));
    }
    SECTION("an old copy was put back, or the end of it was lost") {
        copy("older", "mainstay.db");
        auto item = open(dir);
        CHECK(item->identity().went_back);
        CHECK(item->identity().record_lost == packages);
        CHECK(item->identity().trouble.find("has lost the newest") != std::string::npos);
        CHECK(item->identity().store != former);
        CHECK(item->identity().boot == (boot_id{1, 3}));
        CHECK(texts(item->identity().log) == std::vector<std::string>{"a", "b"});
        auto name = item->identity().store;
        item.reset();
        auto again = open(dir);  // from here on it is as good as any
        CHECK_FALSE(again->identity().went_back);
        CHECK(again->identity().store == name);
    }
    SECTION("and the machine has booted since: nothing of its packages is left") {
        copy("older", "mainstay.db");
        CHECK_FALSE(open(dir, "kernel-2")->identity().record_lost);
    }
    SECTION("its cluster says that it has") {
        open(dir)->distrust();
        CHECK(open(dir)->identity().went_back);
    }
    SECTION("all of it is gone") {
        for (const char* ending : {"", "-wal"}) std::filesystem::remove(dir.path + "/mainstay.db" + ending);
        auto item = open(dir);
        CHECK_FALSE(item->identity().went_back);
        CHECK(item->identity().trouble.find("was lost") != std::string::npos);
    }
    SECTION("nothing is wrong") {
        auto item = open(dir);
        CHECK(item->identity().trouble.empty());
        CHECK(item->identity().store == former);
    }
    SECTION("a mark that is not whole says nothing") {
        copy("older", "mainstay.db");
        std::filesystem::resize_file(dir.path + "/mainstay.db-mark", 20);
        CHECK_FALSE(open(dir)->identity().went_back);
    }
}

TEST_CASE("what can't be trusted is refused with the file's name") {
    temp_dir dir;
    {
        auto item = open(dir);
        confirmed done;
        done.watch(*item);
        item->write(log_write(1, 2, 0, {"a", "b", "c"}));
        REQUIRE(done.wait(1));
    }
    SECTION("a newer format") {
        sql(dir, "INSERT OR REPLACE INTO meta VALUES (CAST('format' AS BLOB), CAST('3' AS BLOB))");
        CHECK(refusal(dir).find("another version") != std::string::npos);
    }
    SECTION("a gap in the log") {
        sql(dir, "DELETE FROM log WHERE number = 2");
        CHECK(refusal(dir).find("log entry 2") != std::string::npos);
    }
    SECTION("an unreadable entry") {
        sql(dir, "UPDATE log SET entry = x'ffffff' WHERE number = 3");
        CHECK(refusal(dir).find("log entry 3") != std::string::npos);
    }
    SECTION("a commit mark beyond the log") {
        sql(dir, "DELETE FROM log WHERE number > 1");
        CHECK(refusal(dir).find("commit mark") != std::string::npos);
    }
    SECTION("an unreadable term") {
        sql(dir, "INSERT OR REPLACE INTO meta VALUES (CAST('term' AS BLOB), x'ff')");
        CHECK_FALSE(refusal(dir).empty());
    }
    SECTION("an unreadable boot counter") {
        sql(dir, "INSERT OR REPLACE INTO meta VALUES (CAST('boot' AS BLOB), x'ff')");
        CHECK_FALSE(refusal(dir).empty());
    }
    SECTION("an entry that was changed and can still be read") {
        sql(dir, "UPDATE log SET entry = (SELECT entry FROM log WHERE number = 2) WHERE number = 3");
        CHECK(refusal(dir).find("damaged: what it holds is not what was stored") != std::string::npos);
    }
    SECTION("a record that was changed and can still be read") {
        sql(dir, "INSERT OR REPLACE INTO meta VALUES (CAST('local' AS BLOB), x'0100')");
        CHECK(refusal(dir).find("damaged: what it holds is not what was stored") != std::string::npos);
    }
    SECTION("a bad sector where nothing is stored yet") {
        sql(dir, "PRAGMA wal_checkpoint(TRUNCATE)");
        std::fstream file(dir.path + "/mainstay.db", std::ios::in | std::ios::out | std::ios::binary);
        char head[36] = {};
        file.read(head, sizeof head);
        std::streamoff first_free = 0;
        for (int i = 32; i < 36; ++i) first_free = first_free << 8 | static_cast<unsigned char>(head[i]);
        REQUIRE(first_free != 0);
        file.seekp((first_free - 1) * 4096);
        file << std::string(512, '\xff');
        file.close();
        CHECK(refusal(dir).find("mainstay.db: damaged: ") != std::string::npos);
    }
    SECTION("no database at all") {
        std::ofstream(dir.path + "/mainstay.db", std::ios::trunc) << std::string(5'000, 'x');
        std::remove((dir.path + "/mainstay.db-wal").c_str());
        CHECK_THAT(refusal(dir), Catch::Contains("mainstay.db: damaged: ") && Catch::Contains("hactl node reset"));
    }
}

TEST_CASE("a directory that is not there and can't be made") {
    auto made = runtime::store::open("/proc/nowhere/at/all", "kernel-1");
    REQUIRE_FALSE(made);
    CHECK(made.error().message.find("/proc/nowhere") != std::string::npos);
}

TEST_CASE("files that are removed or overwritten under an open store are written again before the next write") {
    namespace fs = std::filesystem;
    temp_dir dir;
    temp_dir backup;
    const auto file = dir.path + "/mainstay.db";
    store_id name;
    {
        confirmed done;
        auto item = open(dir);
        name = item->identity().store;
        done.watch(*item);
        fs::copy(dir.path, backup.path);
        item->write(log_write(1, 1, 0, {"a", "b"}));
        REQUIRE(done.wait(1));
        CHECK(item->look().rewrites == 0);
        const auto saved = contents_of(backup.path + "/mainstay.db");
        std::optional<std::string> put_there;
        SECTION("the whole directory") { fs::remove_all(dir.path); }
        SECTION("the database") { fs::remove(file); }
        SECTION("the journal") { fs::remove(file + "-wal"); }
        SECTION("the mark") { fs::remove(file + "-mark"); }
        SECTION("the database is emptied") {
            fs::resize_file(file, 0);
            put_there = "";
        }
        SECTION("a backup takes their place") {
            fs::remove_all(dir.path);
            fs::copy(backup.path, dir.path);
            put_there = saved;
        }
        SECTION("a backup takes the place of the database alone") {
            fs::rename(backup.path + "/mainstay.db", file);
            put_there = saved;
        }
        SECTION("a backup is copied over the database") {
            const auto then = fs::last_write_time(file) - std::chrono::hours(1);
            std::ofstream(file) << saved;
            fs::last_write_time(file, then);  // as by cp -a
            put_there = saved;
        }
        item->write(log_write(1, 2, 2, {"c"}));
        REQUIRE(done.wait(2));
        item->write(log_write(1, 3, 3, {"d"}));
        REQUIRE(done.wait(3));
        CHECK(item->look().rewrites == 1);
        CHECK(item->look().lost.empty());
        const bool is_kept =
            put_there ? contents_of(file + ".set-aside") == *put_there : !fs::exists(file + ".set-aside");
        CHECK(is_kept);
        CHECK(fs::status(file).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
        CHECK_THAT(refusal(dir), Catch::Contains("locked"));
    }
    const auto again = open(dir);
    CHECK(again->identity().store == name);
    CHECK(again->identity().trouble.empty());
    CHECK(texts(again->identity().log) == std::vector<std::string>{"a", "b", "c", "d"});
}

TEST_CASE("a store that can't write its files again goes on, says why, and tries again when it is asked") {
    namespace fs = std::filesystem;
    temp_dir dir;
    confirmed done;
    auto item = open(dir);
    done.watch(*item);
    fs::remove_all(dir.path);
    std::ofstream(dir.path) << "no directory";
    item->write(log_write(1, 1, 0, {"a"}));
    REQUIRE(done.wait(1));
    CHECK_THAT(item->look().lost, Catch::Contains("Not a directory"));
    fs::remove(dir.path);
    item->look_at_files();
    item->write(log_write(1, 2, 1, {"b"}));
    REQUIRE(done.wait(2));
    CHECK(item->look().lost.empty());
    item.reset();
    CHECK(texts(open(dir)->identity().log) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a store whose files are put back needs no copy") {
    namespace fs = std::filesystem;
    temp_dir dir;
    temp_dir away;
    confirmed done;
    auto item = open(dir);
    done.watch(*item);
    fs::rename(dir.path, away.path + "/moved");
    std::ofstream(dir.path) << "no directory";
    item->write(log_write(1, 1, 0, {"a"}));
    REQUIRE(done.wait(1));
    CHECK_FALSE(item->look().lost.empty());
    fs::remove(dir.path);
    fs::rename(away.path + "/moved", dir.path);
    item->write(log_write(1, 2, 1, {"b"}));
    REQUIRE(done.wait(2));
    CHECK(item->look().lost.empty());
    CHECK(item->look().rewrites == 0);
}

TEST_CASE("a directory that comes back after the store was written again is known to be out of date") {
    namespace fs = std::filesystem;
    temp_dir dir;
    temp_dir away;
    {
        confirmed done;
        auto item = open(dir);
        done.watch(*item);
        fs::rename(dir.path, away.path + "/moved");
        item->write(log_write(1, 1, 0, {"a"}));
        REQUIRE(done.wait(1));
    }
    fs::remove_all(dir.path);
    fs::rename(away.path + "/moved", dir.path);
    CHECK(open(dir)->identity().went_back);
}

TEST_CASE("a store that is closed writes removed files again") {
    temp_dir dir;
    store_id name;
    {
        confirmed done;
        auto item = open(dir);
        name = item->identity().store;
        done.watch(*item);
        std::filesystem::remove_all(dir.path);
    }
    CHECK(open(dir)->identity().store == name);
}
