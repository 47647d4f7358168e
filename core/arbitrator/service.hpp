// The logic of mainstay-arbitrator between its sockets and its records. It answers one datagram with at most one.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "arbitrator/records.hpp"

namespace mainstay::arbitrator {

using key_ring = std::map<key_id, secret::key>;

class service {
public:
    using clock = std::chrono::steady_clock;

    service(records kept, key_ring keys) : kept_(std::move(kept)), keys_(std::move(keys)) {}

    void set_keys(key_ring keys) { keys_ = std::move(keys); }
    // Returns nothing if the datagram deserves no answer. An error means that a record could not be stored safely, and
    // the program must end.
    [[nodiscard]] result<std::optional<bytes>> handle(std::string_view datagram, clock::time_point now);
    [[nodiscard]] const counters& counts() const { return counts_; }

private:
    [[nodiscard]] result<reply> answer(const question& asked, const key_id& key, clock::time_point now);
    [[nodiscard]] result<void> decide(const question& asked, const key_id& key, reply& out);
    [[nodiscard]] std::string store_trouble(clock::time_point now);
    void report(const key_id& key, clock::time_point now, reply& out) const;
    [[nodiscard]] bool has_key(const std::string& named) const;
    [[nodiscard]] std::size_t clusters_of(const std::string& key) const;

    struct contact {
        node_id node;
        clock::time_point when;
    };
    records kept_;
    key_ring keys_;
    counters counts_;
    std::string store_trouble_;
    clock::time_point next_trial_;
    std::map<cluster_id, contact> contacts_;
};

}  // namespace mainstay::arbitrator
