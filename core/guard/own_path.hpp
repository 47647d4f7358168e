// Paths of files that root writes in directories that may belong to somebody else.
#pragma once

#include <string>

#include "base/result.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

struct place {
    unique_fd directory;
    std::string name;
};

// The directory that holds `path`. On the way there only links of root, and of who asks, are followed: whoever owns a
// directory could lead the guard to any file.
[[nodiscard]] result<place> place_of(const std::string& path);

// To append to; made if it is not there. Only a regular file of root, or of who asks, with no other name.
[[nodiscard]] result<unique_fd> open_to_append(const place& where);

}  // namespace mainstay::guard
