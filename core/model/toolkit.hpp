// Serviceguard's toolkits (Oracle, NFS, SAP...) are scripts that read the attributes of their package (SG 3.10).
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/config_package.hpp"

namespace mainstay {

// The family that a module or attribute belongs to: `tkit` for tkit/nfs/nfs/XFS. Empty if it is of no toolkit.
[[nodiscard]] std::string toolkit_of(std::string_view name);
[[nodiscard]] bool is_script_of(const std::string& toolkit, std::string_view path);

// The variable that carries attributes_of() to a script, a line `NAME=VALUE` for each.
inline constexpr std::string_view attributes_variable = "SG_ATTRIBUTES";

// Every line of the package under the name that scripts know: SG_SERVICE_NAME, SG_SERVICE_NAME[1]... An attribute of a
// toolkit is there twice, as SG_XFS and as XFS. Parameters of plugins are left out, because they may be passwords.
[[nodiscard]] std::string attributes_of(const package_config& package);

// What a script or service gets of the package's file: attributes_variable, and SG_NAME for each attribute of a
// toolkit. Empty if the package has no external script.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> attribute_environment(const package_config& package);

// Such lines as assignments for a shell. A line is left out if its name is no name, or would steer the shell itself.
[[nodiscard]] std::string as_assignments(std::string_view lines);

}  // namespace mainstay
