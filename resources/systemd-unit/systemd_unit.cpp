// systemd-unit: start, stop and status of a unit of systemd.
#include <mainstay/plugin.hpp>

#include <chrono>
#include <optional>
#include <string>

#include "unit_manager.hpp"
#include "unit_watch.hpp"

namespace {

namespace sdk = mainstay::sdk;
using mainstay::systemd_unit::unit_manager;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds no_limit = 7 * 24h;

class unit_resource {
public:
    static constexpr sdk::about about{"systemd-unit", "1.0", "a service that systemd has a unit for"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "unit",
                   .required = true,
                   .help = "its name, nginx or nginx.service; the node must not start it at boot: systemctl disable"},
        sdk::param{.name = "start_timeout",
                   .type = sdk::type::duration,
                   .fallback = "0s",
                   .minimum = 0,
                   .maximum = 86'400'000,
                   .help = "time for the start, beside that of the unit. 0 = no limit of its own"},
        sdk::param{.name = "stop_timeout",
                   .type = sdk::type::duration,
                   .fallback = "0s",
                   .minimum = 0,
                   .maximum = 86'400'000,
                   .help = "time for the stop, beside that of the unit (TimeoutStopSec). 0 = no limit of its own"}};

    explicit unit_resource(const sdk::setup& setup)
        : params_(setup.params), host_(setup.host), unit_(params_.text("unit")) {
        if (unit_.find('/') != std::string::npos) throw sdk::refused("unit '" + unit_ + "' is a path, and no name");
        if (unit_.find('.') == std::string::npos) unit_ += ".service";
        unit_manager();  // a machine without systemd is found before anything is started
    }

    sdk::answer start() {
        unit_manager systemd;
        auto before = systemd.look_at(unit_);
        if (before.load != "loaded") return {sdk::outcome::not_running, unit_ + " is " + before.load + " on this node"};
        // Two would run after the next boot of a node that does not run the package.
        if (before.file == "enabled")
            host_.log(sdk::severity::warning, unit_ + " is started at boot as well: systemctl disable " + unit_);
        systemd.let_cluster_stop(unit_);
        if (before.active == "active") return running(unit_ + " was already running");
        auto end = systemd.start(unit_, limit("start_timeout"));
        if (end == "done") return running();
        return {sdk::outcome::failed,
                unit_ + " did not start: " + why(end) + "; journalctl -u " + unit_ + " says more"};
    }

    sdk::answer stop() {
        watch_.reset();
        auto end = unit_manager().stop(unit_, limit("stop_timeout"));
        if (end == "done") return {sdk::outcome::ok, {}};
        return {sdk::outcome::failed, unit_ + " did not stop: " + why(end)};
    }

    sdk::answer status() {
        auto now = unit_manager().look_at(unit_);
        if (now.active == "active" || now.active == "reloading") return running();
        if (now.active.empty()) return {sdk::outcome::unknown, "systemd did not tell the state of " + unit_};
        if (now.active == "activating" || now.active == "deactivating")
            return {sdk::outcome::unknown, unit_ + " is " + now.active};
        return {sdk::outcome::not_running,
                unit_ + " is " + now.active + (now.active == "failed" ? " (" + now.result + ")" : "")};
    }

private:
    // A unit that was seen running is watched from then on.
    sdk::answer running(std::string text = {}) {
        if (!watch_ || watch_->is_over()) watch_.emplace(unit_, host_);
        return {sdk::outcome::ok, std::move(text)};
    }
    [[nodiscard]] milliseconds limit(const char* name) const {
        auto given = params_.duration(name);
        return given == 0ms ? no_limit : given;
    }
    // The job says that it failed, the unit why.
    [[nodiscard]] std::string why(const std::string& job) const {
        if (job.empty()) return "it takes too long";
        auto now = unit_manager().look_at(unit_);
        return job + (now.result.empty() || now.result == "success" ? "" : ", " + now.result);
    }

    sdk::values params_;
    sdk::host host_;
    std::string unit_;
    std::optional<mainstay::systemd_unit::unit_watch> watch_;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(unit_resource)
