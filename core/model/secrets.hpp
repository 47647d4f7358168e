// Takes passwords out of a text that somebody other than root will read.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace mainstay {

inline constexpr std::string_view hidden_value = "(hidden)";
// These words stand before each quote of a program's output. Only root is shown the rest of that line.
inline constexpr const char* before_output = ", said: ";

// A password is recognised by its place: the value of a pev_ variable, of a parameter in `secret_parameters`, or of
// anything whose name sounds like a password; after -p or -P; or in a URL. It is hidden in the whole line that has
// it. Each of `values` is hidden everywhere.
[[nodiscard]] std::string without_secrets(const std::string& text, const std::set<std::string>& secret_parameters,
                                          const std::set<std::string>& values);

// The two halves of that: the values that are passwords for sure, and a text in which such values are hidden.
[[nodiscard]] std::set<std::string> secrets_in(const std::string& text,
                                               const std::set<std::string>& secret_parameters = {});
[[nodiscard]] std::string without_values(const std::string& text, const std::set<std::string>& values);

}  // namespace mainstay
