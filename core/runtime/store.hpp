// The node's durable state in SQLite (D10): WAL, synchronous=FULL, one writer thread of its own.
// Everything waiting is one transaction (group commit). A write that fails is never tried again:
// the node has to stop.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/result.hpp"
#include "consensus/types.hpp"
#include "node/io.hpp"
#include "runtime/store_files.hpp"
#include "runtime/store_mark.hpp"

namespace mainstay::runtime {

// The data that is read once at start, or created if it is missing.
struct stored_identity {
    boot_id boot;  // of this start; already durable
    store_id store;
    std::uint64_t kernel = 0;  // names the machine's life; from its kernel's boot_id
    consensus::durable_state log;
    bytes local;
    // The store has lost data that it had acknowledged. It takes a new id, and the node catches up as a learner (R7).
    bool went_back = false;
    bool record_lost = false;  // the lost data held records of packages that may be active here
    std::string trouble;       // in words: what was lost; empty = nothing
    std::string cramped;       // a warning that others can fill the disk and so end this node; empty = they can't
};

// The daemon has given up the right to write the files of other users. Returns the remedy if that matters, or empty.
[[nodiscard]] std::string against_store_owner(const std::string& directory);

class store {
public:
    // Opens or makes the database; counts the start: the incarnation always, the machine when
    // `kernel_boot` differs from the stored one ("Two lives").
    [[nodiscard]] static result<std::unique_ptr<store>> open(const std::string& directory,
                                                             const std::string& kernel_boot);
    ~store();
    store(const store&) = delete;
    store& operator=(const store&) = delete;

    [[nodiscard]] const stored_identity& identity() const { return identity_; }

    // The writer thread calls `done` with the number of durable writes since this start, or `broken` on a failure.
    void start(std::function<void(std::uint64_t)> done, std::function<void(std::string)> broken);
    // From the core's thread, in order.
    void write(node::store item);
    // For the core's thread: how many writes are durable, and whether more are waiting.
    struct progress {
        std::uint64_t done = 0;
        bool waits = false;
        std::uint64_t rewrites = 0;  // so often somebody has destroyed its files, and it has written them again
        std::string lost;            // why that has failed the last time; empty = the files are in place
        bool has_lost_room = false;  // the new files have no reserved space
    };
    [[nodiscard]] progress look() const;
    // The writer thread looks at the files before each write. Call this now and then, for the times without writes.
    void look_at_files();
    // The disk does not hold what was stored. After this call, the next start treats the store as having lost data.
    void distrust() { distrusted_ = true; }

private:
    store() = default;
    struct database;
    void run();
    [[nodiscard]] result<void> keep_files(bool is_asked);
    [[nodiscard]] result<void> put_copy_in_place();
    [[nodiscard]] result<void> go_on_with_copy();
    [[nodiscard]] result<void> commit(const std::vector<node::store>& batch);
    [[nodiscard]] result<void> read_identity(const std::string& kernel_boot);
    [[nodiscard]] result<void> read_log();
    void compare_with_mark(bool same_machine);
    [[nodiscard]] bool leave_mark();

    std::unique_ptr<database> database_;
    stored_identity identity_;
    store_files files_;
    mark_file mark_;
    // The contents of the mark. Only the writer thread uses them once it has started.
    boot_id marked_boot_;
    std::uint64_t transactions_ = 0;
    bool distrusted_ = false;
    bool packages_ = false;
    std::function<void(std::uint64_t)> done_;
    std::function<void(std::string)> broken_;
    mutable std::mutex mutex_;
    std::condition_variable wake_;
    std::deque<node::store> waiting_;
    bool stop_ = false;
    bool busy_ = false;
    bool looks_at_files_ = false;
    std::uint64_t count_ = 0;
    std::uint64_t rewrites_ = 0;
    std::string lost_;
    bool has_lost_room_ = false;
    std::thread thread_;
};

}  // namespace mainstay::runtime
