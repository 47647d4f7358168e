// A node looks at its files only once a minute. So it is asked to look now, before a package that serves is halted.
#pragma once

#include <functional>
#include <memory>

#include "policy/next_nodes.hpp"
#include "runtime/admin/request.hpp"

namespace mainstay::runtime {

// A node raises an alarm for what it lacks, but that is not in the log yet. So the handler gets a copy of the state
// with those alarms, or null if no node lacks anything.
using fresh_look_handler = std::function<void(admin_request&, std::shared_ptr<const cluster::state>)>;

// `done` comes within some seconds, also if a node does not answer.
void look_afresh(admin_request& r, const policy::packages_by_node& places, fresh_look_handler done);

}  // namespace mainstay::runtime
