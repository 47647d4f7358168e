// The kinds of events that the history, `hactl watch` and notifiers know, a row each. The manual has the same table
// (docs/reference/events.md), which a check compares with this one. Plugins may post others.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace mainstay {

// A notifier without notifier_event gets the alarms. An event that says that a trouble is over is only `info`.
enum class severity { info, warning, alarm };

struct event_kind {
    std::string_view name;
    severity is;
    std::string_view meaning;
};

[[nodiscard]] std::span<const event_kind> event_kinds();

// "info", "warning" or "alarm". The event has to be one of ours.
[[nodiscard]] std::string severity_of(std::string_view event);

// A guess at the event that the administrator meant by an unknown name; empty if the name is known.
[[nodiscard]] std::string_view nearest_event(std::string_view name);

}  // namespace mainstay
