// A checksum of all that the store holds. Without it, data that a bad disk has changed but left readable would be
// believed, and this node would go on with a different state than the others.
//
// Each row is summed separately, so a write only updates the sum for its own rows. Versions that don't know the sum
// leave it unchanged. So the sum records its number of transactions, and is valid only if none came after.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace mainstay::runtime {

class store_sum {
public:
    void meta(const std::string& key, std::string_view value);
    void entry(std::uint64_t number, std::string_view value);
    void drop_entries_after(std::uint64_t number);
    void drop_entries_up_to(std::uint64_t number);
    [[nodiscard]] std::uint64_t value() const { return value_; }

private:
    template <class Key>
    void put(std::map<Key, std::uint64_t>& rows, const Key& key, std::uint64_t sum);

    std::map<std::string, std::uint64_t> meta_;
    std::map<std::uint64_t, std::uint64_t> log_;
    std::uint64_t value_ = 0;
};

}  // namespace mainstay::runtime
