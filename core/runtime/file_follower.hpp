// Keeps this node's configuration files equal to the configuration in force, whichever node applied it. Use it only
// from the loop; it accesses the disk in a separate thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/time.hpp"
#include "runtime/beside.hpp"
#include "runtime/options.hpp"

namespace mainstay::runtime {

class file_follower {
public:
    using log_handler = std::function<void(const std::string& severity, const std::string& text)>;

    file_follower(boost::asio::io_context& loop, options places, log_handler log);

    // A new configuration is in force. A file that somebody writes from now on is left alone, if it has the change.
    void configuration_changed();
    // Called now and then, while this node is sure that `in_force` is the newest text and stays in force.
    void follow(const std::string& in_force);
    // Why the last attempt has failed; or empty.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

private:
    beside beside_;
    options places_;
    log_handler log_;
    std::int64_t changed_ns_ = 0;  // by the clock that dates files
    time_point due_ = never;
    bool busy_ = false;
    std::string trouble_;  // logged once
};

}  // namespace mainstay::runtime
