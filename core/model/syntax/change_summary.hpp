// Says in one line what a new configuration has changed, for the history.
#pragma once

#include <string>
#include <string_view>

namespace mainstay {

// Takes two canonical texts. Returns "notifier mail removed; package web (service_cmd)", or empty. It names no value,
// because every role may read the history. Each node calls it in its loop, so it is much cheaper than difference().
[[nodiscard]] std::string change_summary(std::string_view before, std::string_view after);

}  // namespace mainstay
