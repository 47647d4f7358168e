// node reset: this node forgets what it stored and comes back as a new one. Works without mainstayd, on files.
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "hactl/command.hpp"
#include "machine/host_name.hpp"
#include "runtime/options.hpp"
#include "runtime/store_wipe.hpp"
#include "runtime/unit_locks.hpp"

namespace mainstay::hactl {

namespace {

// The keeper of a detached node's packages stays when the service stops.
bool has_detached_packages(const context& c) { return ::access((run_dir(c) + "/keeper.sock").c_str(), F_OK) == 0; }

bool meant(const context& c, const std::string& name) {
    c.to.err(
        "This removes what " + name + " has stored in " + c.given.state_dir +
        ": its copy of the cluster's log, its votes,\n"
        "its record of what runs here. Given up for good: every entry that no other node has. The cluster goes on\n"
        "only if the others have a quorum without " +
        name +
        ", or were certified to go on (hactl cluster run --certify-down).\n"
        "Afterwards it is a new node under the old name: a learner, until it has caught up.\n");
    if (has_detached_packages(c))
        c.to.err(
            "This node is detached, and its packages STILL RUN. Afterwards only a restart of the machine ends them.\n");
    if (c.given.yes) return true;
    c.to.err("Type the name of this node (" + name + "): ");
    std::string typed;
    if (std::getline(std::cin, typed) && typed == name) return true;
    c.to.err("hactl: '" + typed + "' is not " + name + "; nothing was changed\n");
    return false;
}

// The locks stay, because a reboot usually follows. An enabled unit would start then, beside its package on another
// node.
void tell_of_locks(const context& c) {
    if (c.given.state_dir != runtime::options{}.state_dir || !runtime::has_any_lock({})) return;
    c.to.err(std::string("The systemd units of its packages stay locked here, because they may run on another node.\n"
                         "To use them without a cluster: rm /etc/systemd/system/*.d/") +
             runtime::lock_name + "; systemctl daemon-reload\n");
}

}  // namespace

exit_code node_reset(context& c) {
    auto name = c.given.node.empty() ? machine::host_name() : c.given.node;
    if (c.to.json && !c.given.yes)
        return report(c, {exit_code::usage, "with --json nobody can be asked; --yes says that you mean it", {}});
    if (!meant(c, name)) return exit_code::refused;
    auto done = runtime::wipe_store(c.given.state_dir, run_dir(c));
    if (!done) return report(c, {exit_code::refused, done.error().message, {}});
    if (c.to.json) {
        c.to.line(nlohmann::json{{"node", name}, {"state_dir", c.given.state_dir}}.dump());
    } else {
        c.to.err(
            c.given.state_dir + ": the store of " + name +
            " is removed.\nIf this node has run in the cluster that it is to join, restart the machine before "
            "mainstay starts again:\nonly a new boot shows the others that nothing runs here from before, and until "
            "then they do not let it in.\nA cluster that is formed anew needs no restart.\nIf it is detached, its "
            "packages wait until you fence it from another node: hactl node fence " +
            name + "\nIf it was taken out and put in again, start the service: it comes as a new node.\n");
        tell_of_locks(c);
    }
    return exit_code::done;
}

}  // namespace mainstay::hactl
