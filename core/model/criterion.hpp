// Whether the value of an extended generic resource counts as up (SG 3.7).
#pragma once

#include <cstdint>

#include "model/config_package.hpp"

namespace mainstay {

[[nodiscard]] inline bool meets(const generic_resource_config::criterion& wanted, std::int32_t value) {
    using comparison = generic_resource_config::comparison;
    switch (wanted.how) {
        case comparison::equal:
            return value == wanted.value;
        case comparison::not_equal:
            return value != wanted.value;
        case comparison::greater:
            return value > wanted.value;
        case comparison::less:
            return value < wanted.value;
        case comparison::greater_equal:
            return value >= wanted.value;
        default:
            return value <= wanted.value;
    }
}

}  // namespace mainstay
