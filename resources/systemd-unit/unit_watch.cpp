#include "unit_watch.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace mainstay::systemd_unit {

unit_watch::unit_watch(const std::string& unit, sdk::host host) : cancel_(::eventfd(0, EFD_CLOEXEC)) {
    if (cancel_ < 0) throw std::system_error(errno, std::generic_category(), "eventfd");
    thread_ = std::thread([this, unit, host] {
        try {
            bool ended = systemd_.wait_for_end(unit, cancel_);
            over_ = true;
            if (!ended) return;
            host.log(sdk::severity::info, "systemd reports that " + unit + " has ended");
            host.post(sdk::severity::info, "resource_ended", {});
        } catch (const std::exception& error) {
            over_ = true;
            host.log(sdk::severity::warning, std::string("not watched until the next check: ") + error.what());
        }
    });
}

unit_watch::~unit_watch() {
    ::eventfd_write(cancel_, 1);
    thread_.join();
    ::close(cancel_);
}

}  // namespace mainstay::systemd_unit
