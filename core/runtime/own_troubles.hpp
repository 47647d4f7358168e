// What is wrong with this machine, in the words of the status. Only this node knows these things.
#pragma once

#include <string>
#include <vector>

#include "runtime/options.hpp"

namespace mainstay::node {
class node;
}

namespace mainstay::runtime {

class file_follower;
class machine_watch;
class store;
class unit_keeper;

// The parts of the daemon that may know of a trouble.
struct daemon_parts {
    const options& places;
    const node::node& core;
    const machine_watch& machine;
    const store& stored;
    const file_follower& files;
    const unit_keeper& units;
};

// These don't change while a daemon runs.
struct lasting_facts {
    bool is_virtual = false;
    bool has_private_mounts = false;
};

[[nodiscard]] std::vector<std::string> troubles_of_machine(const daemon_parts& own, const lasting_facts& facts);
// Why no new daemon could go on here; or empty.
[[nodiscard]] std::string trouble_of_restart(const daemon_parts& own);

}  // namespace mainstay::runtime
