// Takes passwords out of a text that leaves the cluster. Pure.
#pragma once

#include <set>
#include <string>

namespace mainstay::hactl {

// A password is known by its place: the value of a pev_ variable, of a parameter in `secret_parameters`, of anything
// whose name sounds like a password, behind -p or -P, or in a URL. A value that was found once is hidden everywhere,
// and so is each of `values`.
[[nodiscard]] std::string without_secrets(const std::string& text, const std::set<std::string>& secret_parameters,
                                          std::set<std::string> values);

}  // namespace mainstay::hactl
