// Whether the whole machine is being shut down, or only Mainstay's service. This is known only under systemd.
#pragma once

namespace mainstay::runtime {

[[nodiscard]] bool machine_is_shutting_down();

}  // namespace mainstay::runtime
