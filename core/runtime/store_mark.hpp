// A separate file beside the database that says how much was stored. SQLite silently ignores a damaged end of its
// write-ahead log, and a disk may lose acknowledged writes. A voter must notice such a loss (R7). The mark is written
// after each transaction, so it never claims more than was stored.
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
    bool packages = false;           // the local record names at least one package
    MAINSTAY_FIELDS(store, boot, transactions, packages)
};

class mark_file {
public:
    [[nodiscard]] static result<mark_file> open(const std::string& path);
    // Returns nothing if there is no complete mark.
    [[nodiscard]] std::optional<stored_mark> read() const;
    // Does not sync, because that would cost each entry one more sync. The mark still survives the daemon's death.
    [[nodiscard]] bool write(const stored_mark& mark) const;
    [[nodiscard]] bool sync() const;

private:
    guard::unique_fd file_;
};

}  // namespace mainstay::runtime
