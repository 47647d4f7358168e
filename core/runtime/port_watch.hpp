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
    [[nodiscard]] bool has_looked() const { return has_looked_; }

private:
    // A server may open its ports late, so a new generation is asked often, and then less and less.
    struct package_ports {
        std::vector<tcp_port> ports;
        mainstay::generation generation;
        bool is_known = false;
        int looks_left = 0;
        int pause = 1;  // in looks
    };
    // A former build takes each question for a check of the configuration, and asks its fencing devices.
    struct other_daemon {
        boot_id boot;
        bool knows_question = true;
    };
    void ask_owners(const cluster::state& state, const std::set<std::string>& begun);
    void take(const program_looks& answers);

    std::string own_node_;
    edge around_;
    beside reader_;
    bool reads_ = false;
    bool has_looked_ = false;
    std::map<std::string, package_ports> elsewhere_;  // the packages that may come here
    std::map<std::string, taken_port> taken_;
    std::map<std::string, other_daemon> daemons_;  // by node
};

}  // namespace mainstay::runtime
