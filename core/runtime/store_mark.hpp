// A witness beside the database: how much was stored last, in a file of its own. SQLite passes over a damaged end of
// its log of changes without a word, and a disk may lose what it called written; a voter must know (R7). It is written
// after each transaction, so that it never says more than was there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

struct stored_mark {
    store_id store;
    boot_id boot;
    std::uint64_t transactions = 0;  // in the store's life
    bool packages = false;           // the local record names any
    MAINSTAY_FIELDS(store, boot, transactions, packages)
};

class mark_file {
public:
    [[nodiscard]] static result<mark_file> open(const std::string& path);
    // Nothing when there is none, or none that is whole.
    [[nodiscard]] std::optional<stored_mark> read() const;
    // Not on the disk when it returns: a daemon that dies loses nothing of it, and more would cost each entry a sync.
    [[nodiscard]] bool write(const stored_mark& mark) const;
    [[nodiscard]] bool sync() const;

private:
    guard::unique_fd file_;
};

}  // namespace mainstay::runtime
