// An administrator promises that nodes are off (R5, certify-down). This node refuses the promise when it hears one of
// them, when a fencing device says that one of them has power, or when a node that goes on has a newer log. An
// arbitrator may know that one of them has a newer log.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

// An administrator has promised that nodes are off.
struct certification {
    admin_call call;
    certify_down asked;
    time_point until = never;
    // A device, and the node whose power it is asked about. Or an arbitrator, and no node.
    std::map<request_id, std::pair<std::string, std::string>> open;
    std::set<std::string> seen_off;
    std::optional<std::uint64_t> version;  // of the voter set that it is to replace, once the devices have spoken
    bool had_leader = false;               // so the promise was meant for packages only
    MAINSTAY_FIELDS(call, asked, until, open, seen_off, version, had_leader)
};

class certifier {
public:
    [[nodiscard]] time_point deadline() const {
        return certification_ && certification_->version ? certification_->until : never;
    }
    void certify(turn& now, const admin_call& call, const certify_down& asked);
    void answered(turn& now, const plugin_answer& item);
    void answer(turn& now);

    MAINSTAY_FIELDS(certification_)

private:
    void ask_arbitrators(turn& now);
    bool arbitrator_agrees(turn& now, const std::string& name, const plugin_answer& item);
    void believe_certificate(turn& now);
    void submit_certificates(turn& now);
    void end_certifying(turn& now, admin_result result, std::string text);

    std::optional<certification> certification_;
};

[[nodiscard]] std::string against_certifying(const view& now, const certify_down& asked);

}  // namespace mainstay::node
