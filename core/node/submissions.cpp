#include "node/submissions.hpp"

#include <algorithm>

namespace mainstay::node {

namespace {

// Usual commands are smaller than this; a configuration with many packages is larger.
constexpr std::uint64_t large_bytes = 64U << 10U;

}  // namespace

std::uint64_t submissions::add(cluster::command item) {
    auto serial = next_serial_++;
    item.serial = serial;
    auto size = encode(item).size();
    waiting_.emplace(serial, submission{std::move(item), size});
    return serial;
}

bool submissions::counted(std::uint64_t serial) {
    next_serial_ = std::max(next_serial_, serial + 1);  // only a forged entry is ahead
    bool large = false;
    while (!waiting_.empty() && waiting_.begin()->first <= serial) {
        large = large || waiting_.begin()->second.size > large_bytes;
        waiting_.erase(waiting_.begin());
    }
    return large;
}

std::vector<cluster::command> submissions::oldest(std::uint64_t beyond) const {
    constexpr std::size_t commands_max = 32;
    std::vector<cluster::command> list;
    std::size_t looked = 0;
    std::uint64_t bytes = 0;
    for (const auto& [serial, known] : waiting_) {
        bytes += known.size;
        if (looked++ == commands_max || (looked > 1 && bytes > large_bytes)) break;
        if (serial > beyond) list.push_back(known.item);
    }
    return list;
}

bool submissions::sets_resource(const std::string& name) const {
    return std::any_of(waiting_.begin(), waiting_.end(), [&name](const auto& each) {
        const auto* asked = std::get_if<cluster::resource_set>(&each.second.item.body);
        return asked != nullptr && asked->resource == name;
    });
}

std::uint64_t submissions::weight() const {
    if (waiting_.empty()) return 0;
    auto size = waiting_.begin()->second.size;
    return size > large_bytes ? size : 0;
}

}  // namespace mainstay::node
