// Finds out who, other than root, can change a program that root runs.
#pragma once

#include <string>
#include <vector>

#include "base/shell_words.hpp"

namespace mainstay::guard {

// Returns "uid 1001", "gid 104", "anybody", or empty. It checks every directory and link on the way, the file, and the
// interpreter in its first line. A user who can change Mainstay's own program is not named: that user is as good as
// root.
[[nodiscard]] std::string other_writer(const std::string& path);
// The same for a file that has no interpreter. The file is not read.
[[nodiscard]] std::string other_writer_of_file(const std::string& path);

// Returns the interpreter of a script if this machine lacks it; else empty. The NAME of `#!/usr/bin/env NAME` counts
// only if the script gets the usual PATH. The kernel would say "no such file" of the script itself.
[[nodiscard]] std::string missing_interpreter(const std::string& script, bool has_usual_path);

// For a path of paths_named_by(). Returns "uid 1001 may change /opt/app/lib/x.py", or empty. In a directory it also
// looks at the first few hundred files, and for a binary at what that loads. A word of names_used_by() is looked up in
// root's PATH.
[[nodiscard]] std::string against_trusting(const std::string& path);

// For a path that is root's now. systemd may make a missing directory for the user of any unit, and a boot empties
// /tmp. Returns the words of that doubt, or empty.
[[nodiscard]] std::string against_later_owner(const std::string& path);

// Like against_trusting(), for what all programs of root's rely on: its PATH, the places of libraries, and the
// directories in `own`. Here the owner of Mainstay's programs is named too.
[[nodiscard]] std::string against_trusting_machine(std::vector<std::string> own);

// True if the way to `path` leads through a directory such as /tmp, where any user could have made the next name.
[[nodiscard]] bool anybody_may_create(const std::string& path);

// Returns why root must not run one of programs_of_mount(), or empty.
[[nodiscard]] std::string against_mounting(const std::string& types, const std::string& source,
                                           const std::string& options);

// Returns why root must not run this command, or empty. For `/bin/sh -c LINE` it also checks the files that LINE runs.
[[nodiscard]] std::string against_running(const std::vector<std::string>& argv, const shell_variables& variables = {});

}  // namespace mainstay::guard
