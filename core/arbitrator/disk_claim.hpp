// One node's request to an arbitrator on a shared disk. It is a Disk Paxos over blocks that each have one writer. The
// class does no I/O: the owner carries out the steps of next() in order, and makes each write durable before the next
// step. It reports a step that it could not do with failed().
//
// Each version has its own decision about which half gets it. A node promises a ballot in its own slot and reads all
// other slots. If another node has already accepted a half, it takes over that half; otherwise it proposes its own. It
// accepts the half in its own slot and reads all others again. If no node has promised a higher ballot meanwhile, the
// decision stands. The floor is the highest version that any node has reported; every read checks it, also the last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "arbitrator/sectors.hpp"

namespace mainstay::arbitrator {

struct disk_answer {
    enum class outcome : std::uint8_t { granted, refused, told, unknown, count_ } what = outcome::unknown;
    std::string reason;        // of refused and unknown
    consensus::tie_told told;  // of told
    MAINSTAY_FIELDS(what, reason, told)
};

// The next step. `read_all` reads head and slots; `write` puts `block` at `offset`.
struct disk_step {
    enum class kind : std::uint8_t { read_all, write, done, count_ } what = kind::done;
    std::uint64_t offset = 0;
    bytes block;
    MAINSTAY_FIELDS(what, offset, block)
};

class disk_claim {
public:
    // Node N uses slot N. `last_sequence` is the sequence number that this process last wrote into its slot; 0 = never.
    // A device that shows an older number has lost a write that it had acknowledged.
    disk_claim(node_id self, consensus::tie_request request, std::uint64_t last_sequence);
    // Makes a claim that reports this version as committed.
    disk_claim(node_id self, cluster_id cluster, std::uint64_t version, store_id store, std::uint64_t last_sequence);

    // Two nodes may keep outbidding each other. Each gives up after this many rounds, and asks again after a delay of
    // its own.
    static constexpr std::uint32_t rounds_default = 8;
    void limit_rounds(std::uint32_t most) { rounds_max_ = most; }

    [[nodiscard]] const disk_step& next() const { return step_; }
    // `device` holds the bytes from block 0 on, at least as many as the head says.
    void was_read(std::string_view device);
    void was_written();
    void failed(const std::string& why);

    [[nodiscard]] const disk_answer& answer() const { return answer_; }  // when next() is done
    [[nodiscard]] std::uint64_t sequence() const { return sequence_; }   // of the own slot now

    MAINSTAY_FIELDS(self_, tells_, request_, sequence_, stage_, step_, answer_, head_, slots_, ballot_, rounds_)

private:
    enum class stage : std::uint8_t { look, promise, promised, accept, accepted, note, bind, done, count_ };

    [[nodiscard]] bool take_in(std::string_view device);
    void looked();
    void tell();
    void promise();
    void choose();
    void accept();
    void decide();
    void write_slot(stage now);
    void read(stage now);
    void finish(disk_answer::outcome what, std::string reason = {});
    [[nodiscard]] std::uint64_t floor() const;
    [[nodiscard]] bool is_out_of_date();
    [[nodiscard]] bool is_outbid();
    [[nodiscard]] disk_entry& own_entry();
    [[nodiscard]] const disk_entry* entry_of(const disk_slot& slot) const;

    node_id self_;
    bool tells_ = false;
    consensus::tie_request request_;
    std::uint64_t sequence_ = 0;
    stage stage_ = stage::look;
    disk_step step_;
    disk_answer answer_;
    disk_head head_;
    std::vector<disk_slot> slots_;
    ballot ballot_;
    std::uint32_t rounds_ = 0;
    std::uint32_t rounds_max_ = rounds_default;
};

}  // namespace mainstay::arbitrator
