// Takes passwords out of a text that leaves the cluster. Pure.
#pragma once

#include <set>
#include <string>

namespace mainstay::hactl {

// A password is recognised by its place: the value of a pev_ variable, of a parameter in `secret_parameters`, or of
// anything whose name sounds like a password; after -p or -P; or in a URL. A value that was found once is hidden
// everywhere, and so is each of `values`.
[[nodiscard]] std::string without_secrets(const std::string& text, const std::set<std::string>& secret_parameters,
                                          std::set<std::string> values);

}  // namespace mainstay::hactl
