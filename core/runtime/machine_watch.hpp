// Looks every few seconds at what can change on this machine without Mainstay: parts of packages that it has by itself,
// programs and addresses that are gone, ports that are taken, and what the service needs for its next start. Use it
// only from the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/node.hpp"
#include "runtime/beside.hpp"
#include "runtime/host_addresses.hpp"
#include "runtime/options.hpp"
#include "runtime/plugin_catalog.hpp"
#include "runtime/port_watch.hpp"
#include "runtime/program_files.hpp"
#include "runtime/shared_ports.hpp"
#include "runtime/stray_parts.hpp"
#include "runtime/stray_servers.hpp"

namespace mainstay::runtime {

class machine_watch {
public:
    struct edge {
        std::function<const node::node&()> core;
        std::function<void(node::strays_seen)> tell;
        std::function<void(node::plugin_event)> post;
        std::function<void(node::call_plugin)> call;
        std::function<request_id()> new_request;
        std::function<std::map<std::string, std::string>()> unlocked;
        std::function<std::string()> key_in_use;  // its name
        port_watch::asker ask;
        std::function<void(plugin_catalog::handler)> load_plugins;  // in a new process
        std::function<void()> renew_probes;
    };
    machine_watch(boost::asio::io_context& loop, options places, edge around);

    // Call it every 5 s.
    void look();
    // Call it twice a second between the looks.
    void look_between();
    void configuration_changed();
    // A check of the configuration looks at the programs too, and the status must not contradict it.
    void look_at_programs_now();
    // Answers questions with move_prefix from a new look. Returns false if too many looks are waiting.
    bool look_for_move(const std::vector<std::string>& questions, program_files::handler done);
    // A package may come and go between two looks. Its halt has ended what the first one saw.
    void halted(const std::string& package);
    // True when it is the answer to one of this class's calls.
    bool answered(const node::plugin_answer& item);
    [[nodiscard]] std::string key_trouble() const;
    [[nodiscard]] std::string plugin_or_store_trouble() const;
    [[nodiscard]] const std::string& fencing_trouble() const {
        return load_troubles_.of_host.empty() ? files_.fencing_trouble : load_troubles_.of_host;
    }
    [[nodiscard]] const std::vector<std::string>& boot_troubles() const { return at_boot_; }
    [[nodiscard]] const std::vector<shared_port>& ports_shared() const { return ports_shared_; }
    [[nodiscard]] bool is_service_disabled() const { return files_.service_disabled; }

private:
    // What the service needs for its next start, as of the last look.
    struct service_files {
        std::string key_in_use;
        std::int64_t key_changed = 0;
        std::string key_trouble;
        bool service_disabled = false;
        std::int64_t rights_changed = 0;
        std::string plugin_or_store_trouble;
        std::string fencing_trouble;
        std::vector<std::int64_t> fencing_changed;  // for the plugin of each device
    };

    void take(service_files now);
    void look_for_shared_ports();
    [[nodiscard]] std::set<std::string> packages_begun() const;
    [[nodiscard]] bool is_starting(const std::string& package) const;
    void read_mounts_then_look_for_strays(std::vector<host_address> here);
    void look_for_strays(const std::vector<host_address>& here, const mounted_devices& mounted);
    void look_for_stray_services(const std::set<std::string>& own);
    void ask_about_servers(const std::set<std::string>& begun);
    void look_for_lost_addresses(const std::vector<host_address>& here) const;
    void look_for_missing_programs();
    void finish_first_look();
    void try_plugins(bool is_second_try = false);
    void tell(node::strays_seen now);

    options places_;
    edge around_;
    // One thread for each, because each may wait for something else.
    beside address_reader_;
    beside mount_reader_;
    beside process_reader_;
    beside program_reader_;
    beside move_reader_;
    beside service_reader_;
    port_watch ports_;
    std::uint64_t looks_ = 0;
    int early_looks_ = 0;
    bool reads_programs_ = false;
    std::set<std::string> halted_during_look_;
    bool reads_mounts_ = false;
    bool reads_processes_ = false;
    bool tries_plugins_ = false;
    load_troubles load_troubles_;
    bool programs_changed_ = false;
    bool programs_seen_ = false;
    bool first_look_over_ = false;
    std::map<std::string, std::string> strays_;   // as the last look found them
    std::map<std::string, std::string> missing_;  // programs, by package
    std::map<std::string, std::string> copies_;   // of services, by package
    std::set<std::string> own_at_last_look_;      // for such copies
    std::vector<std::string> at_boot_;  // what the next boot would mount or start, although it belongs to a package
    node::strays_seen told_{.complete = false};
    stray_servers servers_;
    service_files files_;
    std::vector<shared_port> ports_shared_;
};

}  // namespace mainstay::runtime
