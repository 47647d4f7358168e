#include "hactl/setting_up.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/limits.hpp"
#include "hactl/fields.hpp"
#include "hactl/own_machine.hpp"
#include "model/node_changes.hpp"
#include "model/value.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

namespace {

std::string against_disk_of(const std::string& directory, std::uintmax_t needed) {
    std::error_code problem;
    auto there = std::filesystem::absolute(directory, problem);
    while (there.has_relative_path() && !std::filesystem::exists(there, problem)) there = there.parent_path();
    if (::access(there.c_str(), W_OK) != 0)
        return directory + " can't be written. Are you root, and is its disk writable?";
    auto room = std::filesystem::space(there, problem).available;
    if (problem || room >= needed) return {};
    return fmt::format("the disk of {} has {} MB free, and a node needs {} MB there: make room, then try again",
                       directory, room >> 20U, needed >> 20U);
}

}  // namespace

std::string against_this_machine(const context& c) {
    if (!is_valid_name(c.around.node) || c.around.node == "localhost")
        return "the host name '" + c.around.node + "' can't name a node: hostnamectl set-hostname NAME";
    auto wrong = against_disk_of(c.around.config_dir, limits::file_bytes);
    return wrong.empty() ? against_disk_of(c.given.state_dir, 3 * limits::store_bytes) : wrong;
}

std::string against_fencing(const nlohmann::json& checked) {
    for (const auto& item : member(checked, "problems"))
        if (text_of(item, "keyword") == "stonith_plugin" && text_of(item, "severity") == "warning")
            return text_of(item, "message") + ". Nothing was changed. Correct it and try again, or go on with --force";
    return {};
}

std::string against_other_bmc(const cluster_config& cluster, const std::string& node, const std::string& bmc) {
    auto in_force = bmc_of(cluster, node);
    if (bmc.empty() || bmc == in_force) return {};
    return fmt::format(
        "the cluster has {} already, with {}. If {} is right, change it first: hactl edit, on a node of the cluster",
        node, in_force.empty() ? "no BMC" : "the BMC " + in_force, bmc);
}

std::string against_second_node(const cluster_config& cluster) {
    bool provable = !cluster.stonith.empty() || cluster.fencing == cluster_config::fencing_mode::none;
    if (provable || cluster.nodes.size() != 1) return {};
    return "no fencing device, so a second machine can't join yet. Next: hactl stonith add, then hactl cluster invite. "
           "For virtual machines without one, see /usr/share/doc/mainstay/docs/two-guests.md";
}

std::string how_to_leave(const context& c) {
    return fmt::format(
        "To take it out: systemctl stop mainstay; hactl node reset; mv {0} {0}.old; and on a node that "
        "stays, hactl node remove {1}",
        c.around.config_dir, c.around.node);
}

bool may_ask(const context& c) { return c.around.ask && !c.given.yes && !c.to.json; }

std::string option_or_answer(const context& c, const std::string& option, const std::string& question,
                             const std::string& found) {
    if (!option.empty()) return option;
    auto answer = may_ask(c) ? c.around.ask(question + (found.empty() ? "" : " [" + found + "]") + ": ", false) : "";
    return answer.empty() ? found : answer;
}

result<void> start_daemon(const context& c) {
    using namespace std::chrono_literals;
    auto started = start_service();
    // Without systemd the guard may run already, and starts its daemon again in a moment.
    auto end = std::chrono::steady_clock::now() + (started ? 90s : 10s);
    for (;;) {
        auto connected = c.around.connect(c.given.socket);
        if (connected) return {};
        if (std::chrono::steady_clock::now() >= end)
            return fail((started ? "" : started.error().message + ". ") + connected.error().message);
        std::this_thread::sleep_for(100ms);  // pace: nobody tells when the socket is there
    }
}

new_files::~new_files() {
    for (const auto& path : paths_) ::unlink(path.c_str());
}

result<void> new_files::add(const std::string& path, std::string_view text) {
    if (is_there(path)) return {};
    auto written = runtime::write_private_file(path, text);
    if (written) paths_.push_back(path);
    return written;
}

}  // namespace mainstay::hactl
