// Hides the passwords of the configuration in what scripts and plugins print, before the node sees it. So they get
// neither into the log nor into the status, and no answer to a user is ever compared with a password.
#pragma once

#include <set>
#include <string>

#include "cluster/state.hpp"
#include "node/io.hpp"

namespace mainstay::runtime {

class printed_secrets {
public:
    void follow(const cluster::state& state);
    void hide_in(node::input& item) const;

private:
    std::string text_;              // the configuration that was searched last
    std::set<std::string> found_;   // in all configurations so far
    std::set<std::string> values_;  // those that are hidden
};

}  // namespace mainstay::runtime
