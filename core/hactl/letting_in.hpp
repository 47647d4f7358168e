// The cluster's side of a join: it decides about a machine that has the token, and adds it to the configuration.
#pragma once

#include <string>

#include "hactl/command.hpp"

namespace mainstay::hactl {

struct token_use {
    std::string key;      // the text of the key file when the token was made. No other key is given out
    std::string address;  // from which the question has come. Its name and networks are only claims
};

// The question has name, networks, bmc, force and facts (runtime/node_reports.hpp). The answer has cluster, files and
// notes; or error, and then `needs_bmc` if that is all that is missing.
[[nodiscard]] nlohmann::json let_in(const context& c, const token_use& use, const nlohmann::json& question);

// The state that `status` shows for this node; empty if it has no such node.
[[nodiscard]] std::string state_of_node(const nlohmann::json& status, const std::string& name);

}  // namespace mainstay::hactl
