// All rows of the store once more, in memory. The store is written again from them if somebody destroys its files.
//
// They have a checksum. Without it, data that a bad disk has changed but left readable would be believed, and this node
// would go on with a different state than the others. Each row is summed separately, so a write only updates the sum
// for its own rows. Versions that don't know the sum leave it unchanged. So the sum records its number of transactions,
// and is valid only if none came after.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace mainstay::runtime {

class store_rows {
public:
    struct row {
        std::string value;
        std::uint64_t sum = 0;
    };
    void set_meta(const std::string& key, std::string_view value);
    void set_entry(std::uint64_t number, std::string_view value);
    void drop_entries_after(std::uint64_t number);
    void drop_entries_up_to(std::uint64_t number);

    [[nodiscard]] const std::map<std::string, row>& meta() const { return meta_; }
    [[nodiscard]] const std::map<std::uint64_t, row>& log() const { return log_; }
    [[nodiscard]] std::uint64_t sum() const { return sum_; }

private:
    void put(row& known, const std::string& name, std::string_view value);

    std::map<std::string, row> meta_;
    std::map<std::uint64_t, row> log_;
    std::uint64_t sum_ = 0;
};

}  // namespace mainstay::runtime
