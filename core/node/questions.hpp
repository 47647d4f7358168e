// Questions between the edges of two nodes: what programs are like there, what scripts say to `validate`, what the logs
// have. Nothing is decided by them. They work before there is a cluster, so that a first configuration can be checked.
#pragma once

#include <map>

#include "node/peers/wire.hpp"
#include "node/replica.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

class questions {
public:
    // True if another node checks a configuration. This one then tries its fencing devices again.
    bool receive(turn& now, const wire_body& body);
    void applied(const view& now, const applied_entry& done);
    // Calls the scripts that other nodes have asked for, once the history has them.
    void run_recorded(turn& now);

    MAINSTAY_FIELDS(told_lately_, unrecorded_)

private:
    void note_reading(turn& now, const std::string& reader);
    bool is_told_first(const view& now, const std::string& subject);
    bool was_told(const view& now, const std::string& subject);
    void validates_for(turn& now, const validation_question& call);

    std::map<std::string, time_point> told_lately_;  // requests of other nodes, and when each was reported
    // By the asker and its number, with the time at which it has asked last.
    std::map<std::pair<std::string, std::uint64_t>, std::pair<validation_question, time_point>> unrecorded_;
};

}  // namespace mainstay::node
