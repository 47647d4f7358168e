// Servers of packages that this machine runs by itself, for example since its boot. This class says which plugin
// resources are asked for their status, and which answers are believed. It has no clock: the daemon calls look().
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"
#include "node/io.hpp"

namespace mainstay::runtime {

class stray_servers {
public:
    // A resource that was not running is asked again at every sixth look.
    static constexpr int looks_between = 6;

    // The calls to make now. `begun` are the packages that start, run or halt on `own_node`; `starting` are those that
    // start.
    [[nodiscard]] std::vector<node::call_plugin> look(const configuration& config, const std::string& own_node,
                                                      const std::set<std::string>& begun,
                                                      const std::function<request_id()>& new_request,
                                                      const std::set<std::string>& starting = {});
    // The next look() asks only about servers that were never asked about, or were seen once. It does not count as a
    // look for the others.
    void hurry() { hurries_ = true; }
    // The next look() asks about the servers of this package.
    void suspect(const std::string& package);
    // True when it is the answer to one of these calls.
    bool answered(const node::plugin_answer& item);
    // The package has been halted here, so what was seen of it before is over.
    void forget(const std::string& package);
    // Returns a description for each package. A server counts only after it was seen twice in a row.
    [[nodiscard]] std::map<std::string, std::string> found() const;
    // The packages with a server that runs, or has given no clear answer yet. An older alarm about them stays.
    [[nodiscard]] std::set<std::string> not_seen_down() const;
    // The same answers show which packages have a unit that systemd can't load here, a plugin that refuses, or a volume
    // group that this node does not see.
    [[nodiscard]] std::map<std::string, std::string> unloadable() const;

private:
    struct server {
        std::string package;
        std::string words;
        std::string said;  // by the plugin
        std::string load_error;
        std::string plugin;
        std::string resource;
        bool is_only_made = false;  // we don't know what its status does, and only ask whether it takes its parameters
        int answers_awaited = 2;    // a status that never can tell must not keep an older alarm for ever
        bool is_group = false;      // a volume group, of which we only ask whether it is there
        request_id call;            // 0 = none is under way
        int unanswered = 0;         // calls in a row
        int looks_left = 0;
        int seen = 0;  // times in a row
    };
    static void note_refusal(server& asked, const node::plugin_answer& answer);

    std::map<std::string, server> servers_;  // by plugin instance
    bool hurries_ = false;
};

}  // namespace mainstay::runtime
