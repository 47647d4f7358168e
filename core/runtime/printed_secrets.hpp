// Hides the passwords of the configuration in what scripts and plugins print, before the node sees it. So they get
// neither into the log nor into the status. The own words of filesystem and systemd-unit are left alone: a user can
// choose names in them, and "(hidden)" would confirm a guess.
#pragma once

#include <set>
#include <string>

#include "cluster/state.hpp"
#include "node/io.hpp"

namespace mainstay::runtime {

class printed_secrets {
public:
    void follow(const cluster::state& state);
    void plugin_is_called(const node::call_plugin& call);
    void hide_in(node::input& item);

private:
    std::string text_;              // the configuration that was searched last
    std::set<std::string> found_;   // in all configurations so far
    std::set<std::string> values_;  // those that are hidden
    std::set<std::string> units_;   // the instances of systemd-unit
    std::set<request_id> quoting_;  // open calls, whose answers may have names that a user has chosen
};

}  // namespace mainstay::runtime
