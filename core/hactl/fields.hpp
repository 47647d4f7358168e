// Reads members of JSON answers defensively: a member of an unexpected type counts as missing.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

namespace mainstay::hactl {

// The member, or null; valid as long as `from`.
[[nodiscard]] const nlohmann::json& member(const nlohmann::json& from, const char* name);
[[nodiscard]] std::string text_of(const nlohmann::json& from, const char* name, const char* otherwise = "");
[[nodiscard]] std::optional<std::int64_t> number_of(const nlohmann::json& from, const char* name);
[[nodiscard]] bool is_set(const nlohmann::json& from, const char* name, bool otherwise = false);
// Joins the strings of a list, and leaves out members of other types.
[[nodiscard]] std::string joined(const nlohmann::json& list, const char* separator);

}  // namespace mainstay::hactl
