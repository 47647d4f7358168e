// Parameters that all fencing devices share: the time of an action, and the proof without read-back.
#pragma once

#include <mainstay/plugin.hpp>

namespace mainstay::kit {

inline constexpr sdk::param stonith_timeout{
    .name = "timeout",
    .type = sdk::type::duration,
    .scope = sdk::scope::either,
    .fallback = "15s",
    .minimum = 100,
    .maximum = 3'600'000,
    .help = "time limit for one action, including the check of the power state; must be shorter than stonith_timeout"};

// `help` must say which missing parameter (the status command or string) allows this one.
constexpr sdk::param stonith_assume_off_after(std::string_view help) {
    return {.name = "assume_off_after",
            .type = sdk::type::duration,
            .scope = sdk::scope::either,
            .minimum = 1,
            .maximum = 3'600'000,
            .help = help};
}

}  // namespace mainstay::kit
