#include "runtime/admin/link_hints.hpp"

#include <algorithm>
#include <set>

#include "runtime/admin/hint_words.hpp"

namespace mainstay::runtime {

namespace {

bool has_working_link_to(const std::vector<link_status>& links, const std::string& name) {
    return std::any_of(links.begin(), links.end(), [&name](const auto& link) {
        return !link.local_fault && std::any_of(link.peers.begin(), link.peers.end(),
                                                [&name](const auto& peer) { return peer.name == name; });
    });
}

}  // namespace

std::string heartbeat_port_text(const std::vector<link_status>& links) {
    std::set<std::string> ports;
    for (const auto& link : links)
        if (!link.udp_port.empty()) ports.insert(link.udp_port);
    std::string text;
    for (const auto& port : ports) text += (text.empty() ? " (UDP " : ", ") + port;
    return "the heartbeat port" + (text.empty() ? text : text + ')');
}

std::vector<std::string> link_hints(const std::vector<link_status>& links, const std::vector<std::string>& expected,
                                    std::string_view said, time_point now) {
    const auto unreadable = nodes_with_other_key(links, now);
    std::vector<std::string> out;
    for (const auto& link : links)
        if (link.local_fault && !link.text.empty() && !said.contains(link.text))
            out.push_back("heartbeat link " + link.name + " does not work on this node: " + link.text);
    const auto faults = std::ssize(out);
    std::string other_key;
    for (const auto& name : expected) {
        if (unreadable.contains(name)) {
            other_key += (other_key.empty() ? "" : ", ") + name;
        } else if (has_working_link_to(links, name) && last_heard(links, name) == time_point::min()) {
            out.push_back("nothing has come from " + name +
                          " over the heartbeat links as they are now: does mainstay run there, and is " +
                          heartbeat_port_text(links) +
                          " open on both? If so, hactl status there says whether it can use its address and that port");
        }
    }
    if (other_key.empty()) return out;
    out.insert(out.begin() + faults,
               wrong_key_hint + other_key +
                   " that the key of this node does not fit: copy /etc/mainstay/key from a node where the cluster "
                   "runs to the node that is left out, and restart the service of that one. If hactl cluster key new "
                   "has failed, run it again after that");
    return out;
}

}  // namespace mainstay::runtime
