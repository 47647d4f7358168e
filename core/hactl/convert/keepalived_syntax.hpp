// Reads keepalived.conf as a tree of lines. Knows nothing of what any keyword means.
#pragma once

#include "hactl/convert/draft.hpp"

namespace mainstay::hactl::convert {

struct block {
    origin from;
    text_lines values;          // the words behind the keyword, without their quotes
    std::vector<block> inside;  // what stands between its braces

    [[nodiscard]] std::string value() const { return values.empty() ? std::string() : values[0]; }
    // The last line inside with this keyword, or null.
    [[nodiscard]] const block* find(std::string_view keyword) const;
    [[nodiscard]] std::string value_of(std::string_view keyword) const;
};

// Returns the file as one block. Braces that don't match are refused in the cluster file.
[[nodiscard]] block read_blocks(const named_text& file, draft& out);

}  // namespace mainstay::hactl::convert
