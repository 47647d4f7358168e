// Asks the other nodes for the ports of their packages, and looks whether they are free here (ports.hpp). Use it only
// from the loop.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "model/rules/programs.hpp"
#include "runtime/beside.hpp"
#include "runtime/ports.hpp"

namespace mainstay::runtime {

class port_watch {
public:
    using questions = std::map<std::string, std::vector<std::string>>;  // by node
    using asker = std::function<void(const questions&, std::function<void(const program_looks&)>)>;
    struct edge {
        asker ask;
        std::function<void()> changed;  // taken() may have changed
    };
    port_watch(boost::asio::io_context& loop, std::string own_node, edge around);

    // Call it every 5 s. `begun` has the packages that are active here.
    void look(const cluster::state& state, const std::set<std::string>& begun);
    // A change may give a running package other servers.
    void configuration_changed();
    // Returns true if that package had a port which another one needs.
    bool halted(const std::string& package);
    // By package: why it could not start here.
    [[nodiscard]] std::map<std::string, std::string> taken() const;
    // False until each package that runs elsewhere has been looked at once.
    [[nodiscard]] bool has_seen_all() const { return has_seen_all_; }

private:
    // A server may open its ports late, so a new generation is asked often, and then less and less.
    struct package_ports {
        std::vector<tcp_port> ports;
        mainstay::generation generation;
        bool is_known = false;
        int looks_left = 0;
        int pause = 1;  // in looks
    };
    void ask_owners(const cluster::state& state, const std::set<std::string>& begun);
    void take(const program_looks& answers);

    std::string own_node_;
    edge around_;
    beside reader_;
    bool reads_ = false;
    bool has_seen_all_ = false;
    std::map<std::string, package_ports> elsewhere_;  // the packages that run on other nodes and may come here
    std::map<std::string, taken_port> taken_;
};

}  // namespace mainstay::runtime
