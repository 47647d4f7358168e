// What the administration API needs from the daemon. One thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "model/rules/programs.hpp"
#include "model/rules/validations.hpp"
#include "node/node.hpp"
#include "runtime/key_change.hpp"
#include "runtime/links.hpp"
#include "runtime/node_reports.hpp"
#include "runtime/plugin_catalog.hpp"
#include "runtime/shared_ports.hpp"

namespace mainstay::runtime {

class admin_backend {
public:
    using progress_handler = std::function<void(const std::string& text)>;
    using done_handler = std::function<void(const node::admin_done&)>;

    using validations_handler = std::function<void(const validation_results&)>;
    using looks_handler = std::function<void(const program_looks&)>;

    virtual ~admin_backend() = default;
    [[nodiscard]] virtual const node::node& core() const = 0;
    [[nodiscard]] virtual std::vector<link_status> links() const = 0;
    [[nodiscard]] virtual const std::string& plugin_dir() const = 0;
    virtual void list_plugins(plugin_catalog::handler done) = 0;
    virtual void try_plugins(const std::vector<plugin::instance_config>& instances,
                             plugin_catalog::trials_handler done) = 0;
    // `where`: the paths of programs, by node. `done` comes later, within some seconds.
    virtual void look_at_programs(const std::map<std::string, std::vector<std::string>>& where, looks_handler done) = 0;
    // The same if the answer is optional. A node is left out if only a serial cable reaches it.
    virtual void ask_over_networks(const std::map<std::string, std::vector<std::string>>& /*where*/,
                                   looks_handler done) {  // NOLINT(performance-unnecessary-value-param)
        done({});
    }
    // Calls external scripts with `validate` where they may run. `done` comes later, within minutes.
    virtual void validate_scripts(const std::vector<script_to_validate>& scripts, validations_handler done) = 0;
    // Gives a new key to these nodes, which must be heard. Each handler is called within half a minute.
    virtual void change_key(const std::vector<std::string>& nodes, key_change::handlers tell) = 0;
    // `done` comes later, within some seconds.
    virtual void ask_report(node::report_message question, node_reports::handler done) = 0;
    // Runs `work` beside the core, so it may look at copies only. `then` comes later (beside.hpp).
    virtual bool work_beside(std::function<void()> work, std::function<void()> then) = 0;
    [[nodiscard]] virtual std::string initial_problem() const = 0;  // why an unformed node has no links
    // What is wrong with the files and the service of this machine; each is a sentence for the status.
    [[nodiscard]] virtual std::vector<std::string> machine_troubles() const = 0;
    [[nodiscard]] virtual std::vector<shared_port> ports_shared() const = 0;
    // Why the next daemon would not find the name, the key or the store that this one uses; or empty.
    [[nodiscard]] virtual std::string restart_trouble() const = 0;
    // Says that a change of the key was broken off; or empty.
    [[nodiscard]] virtual std::string key_warning() const { return {}; }
    [[nodiscard]] virtual std::string key_in_use() const { return {}; }  // its name
    virtual void ask(node::admin_body body, const std::string& actor, duration patience, progress_handler progress,
                     done_handler done) = 0;
};

}  // namespace mainstay::runtime
