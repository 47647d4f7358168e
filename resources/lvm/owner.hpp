// The tag that names the owner of a volume group: mainstay:CLUSTER:NODE. A group without one is free.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mainstay::lvm {

struct owner {
    std::string cluster;
    std::string node;
    bool operator==(const owner&) const = default;
};

[[nodiscard]] std::string tag_of(const owner& who);

// Returns nothing if the tag is not one of Mainstay's.
[[nodiscard]] std::optional<owner> owner_of(std::string_view tag);

// All owners among the tags of a group; more than one only after somebody tagged it by hand.
[[nodiscard]] std::vector<owner> owners_of(const std::vector<std::string>& tags);

}  // namespace mainstay::lvm
