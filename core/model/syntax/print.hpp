// The canonical text of a configuration: what the replicated log carries and `hactl cluster get`
// shows. Reading it back gives the same configuration, and printing that gives the same bytes.
// Values are written out even where they are the default, so that a release with other defaults
// changes nothing under a running cluster.
#pragma once

#include <functional>
#include <string>

#include "model/config.hpp"

namespace mainstay {

namespace parsing {
struct keyword;
}
using keyword_filter = std::function<bool(const parsing::keyword&)>;

[[nodiscard]] std::string print_configuration(const configuration& config);
// The same for users other than root. It shows the values of keywords that are never_secret(), and hides all others.
[[nodiscard]] std::string print_without_secrets(const configuration& config);
// Says why this text is too large for the log, with its size; empty = it fits.
[[nodiscard]] std::string too_large(const std::string& canonical);
// These print one part of a configuration. Two packages are the same when their texts are.
[[nodiscard]] std::string print_cluster(const cluster_config& cluster);
// With `wanted`, only the keywords that it accepts.
[[nodiscard]] std::string print_package(const package_config& package, keyword_filter wanted = {});
// For comparing. A change of its access policies alone does not change how a package runs.
[[nodiscard]] std::string print_without_policies(const package_config& package);

// The keyword of the canonical text that needs the highest feature level. Never null.
[[nodiscard]] const parsing::keyword* newest_keyword(const configuration& config);

}  // namespace mainstay
