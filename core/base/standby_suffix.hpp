// Names the instance of a resource that looks for its server on a node where its package does not run.
#pragma once

namespace mainstay {

// It has no blank, so the programs of this look join the control group of the package like those of the resource.
inline constexpr const char* standby_suffix = ":apart";

}  // namespace mainstay
