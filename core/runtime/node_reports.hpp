// Asks nodes about their machines and their logs, and answers such questions. Belongs to the loop.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/result.hpp"
#include "base/time.hpp"
#include "node/report_message.hpp"
#include "runtime/beside.hpp"
#include "runtime/options.hpp"

namespace mainstay::runtime {

// Without `log`: lines of a word and a value (version, kernel, machine-id, clock), and `log SIZE NAME` for each log.
// With `log`: some kilobytes of that file from `offset` on; empty at its end, or if there is no such log.
[[nodiscard]] std::string report_of_machine(const std::string& log_dir, const std::string& log, std::uint64_t offset);

class node_reports {
public:
    using handler = std::function<void(const result<std::string>&)>;
    using send_handler = std::function<void(node::report_message)>;

    node_reports(boost::asio::io_context& loop, options places, send_handler send);

    void ask(node::report_message question, handler done);
    void heard(const node::report_message& item);
    // Called twice a second: open questions are sent again, or given up.
    void repeat();

private:
    struct open_question {
        node::report_message question;
        time_point until;
        handler done;
    };
    void deliver(node::report_message item);

    beside beside_;
    options places_;
    send_handler send_;
    std::uint64_t next_id_;
    std::map<std::uint64_t, open_question> open_;
};

}  // namespace mainstay::runtime
