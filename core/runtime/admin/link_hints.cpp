#include "runtime/admin/link_hints.hpp"

#include <algorithm>
#include <set>

#include "runtime/admin/hint_words.hpp"

namespace mainstay::runtime {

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
    constexpr duration lately{10'000'000};
    std::vector<std::string> out;
    for (const auto& link : links)
        if (link.local_fault && !link.text.empty() && said.find(link.text) == std::string_view::npos)
            out.push_back("heartbeat link " + link.name + " does not work on this node: " + link.text);
    const auto faults = std::ssize(out);
    std::string other_key;
    for (const auto& name : expected) {
        bool known = false;
        auto heard = time_point::min();
        auto unreadable = time_point::min();
        for (const auto& link : links) {
            for (const auto& peer : link.peers) {
                if (peer.name != name) continue;
                known = known || !link.local_fault;
                heard = std::max(heard, peer.heard);
                unreadable = std::max(unreadable, peer.unreadable);
            }
        }
        // A node that is heard on any link has the right key.
        if (unreadable != time_point::min() && now - unreadable < lately && heard < unreadable - lately) {
            other_key += (other_key.empty() ? "" : ", ") + name;
        } else if (known && heard == time_point::min()) {
            out.push_back("nothing has come from " + name +
                          " over the heartbeat links as they are now: does mainstay run there, and is " +
                          heartbeat_port_text(links) + " open on both?");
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

std::string without_guesses(const std::string& waiting, const std::vector<std::string>& hints) {
    auto is_of_the_key = [](const std::string& hint) { return hint.starts_with(wrong_key_hint); };
    if (std::none_of(hints.begin(), hints.end(), is_of_the_key)) return waiting;
    auto rest = waiting;
    for (const auto& [first, last] : {std::pair<std::string, std::string>{". If they stay off", "--certify-down NODE"},
                                      {". Nothing comes from them", "hactl node reset"}})
        if (const auto from = rest.find(first), to = rest.find(last, from); to != std::string::npos)
            rest.erase(from, to + last.size() - from);
    return rest;
}

}  // namespace mainstay::runtime
