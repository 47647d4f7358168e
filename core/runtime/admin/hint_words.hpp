// The first words of a hint in the status, by which hactl knows it.
#pragma once

namespace mainstay::runtime {

inline constexpr const char* wrong_key_hint = "datagrams come from ";

}  // namespace mainstay::runtime
