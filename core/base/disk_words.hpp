// Words about disks that a plugin or a node says, and that the cluster acts on.
#pragma once

#include <string_view>

namespace mainstay {

// In the answer to a start. No other node may mount that disk then.
inline constexpr std::string_view mounted_outside = "the disk is mounted outside of Mainstay: ";
// In the alarm stray_part, between a disk and its directory.
inline constexpr std::string_view stray_mount = ", mounted on ";
// How the status of a volume group begins on a node that does not see its disks.
inline constexpr std::string_view no_volume_group = "there is no volume group ";

}  // namespace mainstay
