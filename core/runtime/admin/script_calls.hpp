// cmrunserv, cmhaltserv and cmmodnet as they arrive at the administration API.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "node/io.hpp"

namespace mainstay::runtime {

// `verb`: run_service, halt_service, add_address or remove_address; `params`: JSON text of a flat object. Its `process`
// names the caller: the value of MAINSTAY_PROCESS, which only the processes of a script get. The error is for people.
[[nodiscard]] result<node::script_call> read_script_call(std::string_view verb, const std::string& params);

}  // namespace mainstay::runtime
