// Who, other than root, can change a program that root runs.
#pragma once

#include <string>
#include <vector>

namespace mainstay::guard {

// "uid 1001", "gid 104", "anybody", or empty. It looks at every directory and link on the way, at the file, and at the
// interpreter in its first line. Somebody who can change Mainstay's own program is not named: he is root already.
[[nodiscard]] std::string other_writer(const std::string& path);

// Why root must not run this; empty if it may. Of `/bin/sh -c LINE` the files that the line runs are looked at too.
[[nodiscard]] std::string against_running(const std::vector<std::string>& argv);

}  // namespace mainstay::guard
