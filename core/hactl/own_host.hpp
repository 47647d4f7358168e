// One instance of a plugin in a mainstay-plugin-host that hactl has started itself. Each call blocks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/plugin/host_client.hpp"
#include "runtime/plugin_catalog.hpp"

namespace mainstay::hactl {

class own_host {
public:
    // `tell` gets each line of the plugin's log, and each event. `patience` is the time limit of each call.
    own_host(std::string program, plugin::instance_config config, duration patience,
             std::function<void(const std::string&)> tell);
    ~own_host() { (void)end(); }
    own_host(const own_host&) = delete;
    own_host& operator=(const own_host&) = delete;

    // Starts a process, and makes the instance in it. Returns why that has failed, or empty.
    [[nodiscard]] std::string begin();
    // Begins anew if the process has ended. A call that takes too long ends the process.
    [[nodiscard]] plugin::answer call(plugin::verb verb, std::string subject = {}, plugin::field_map arguments = {});
    // Returns how the process has ended, or empty if it has lived for that time.
    [[nodiscard]] std::string listen(duration time);
    [[nodiscard]] bool runs() const { return process_.pid != 0; }
    // Returns what was wrong with that end, or empty.
    std::string end();

    // The processes that have outlived their host, in words. Call it after end().
    [[nodiscard]] static std::vector<std::string> processes_left();

private:
    void pump();
    void reap();

    std::string program_;
    plugin::instance_config config_;
    duration patience_;
    std::function<void(const std::string&)> tell_;
    runtime::started_host process_;
    plugin::host_client client_;
    std::optional<plugin::answer> answer_;
    std::string refusal_;
    std::string ended_;  // how, in words
    std::uint64_t calls_ = 0;
};

}  // namespace mainstay::hactl
