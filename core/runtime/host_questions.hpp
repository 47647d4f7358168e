// Asks one question of a new mainstay-plugin-host, and collects its answer until the socket closes. The daemon neither
// forks nor waits, so the guard starts the program. Use it from one thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/codec.hpp"
#include "runtime/processes.hpp"

namespace boost::asio {
class io_context;
}

namespace mainstay::runtime {

class host_questions {
public:
    using handler = std::function<void(bytes)>;

    host_questions(boost::asio::io_context& loop, std::string log_file, processes& guard,
                   std::function<request_id()> new_request);
    ~host_questions();

    // `done` is always called, but later. After `patience` it gets the bytes received so far.
    void ask(std::vector<std::string> argv, bytes question, duration patience, handler done);
    [[nodiscard]] bool is_of(request_id process) const { return open_.contains(process); }
    void host_started(request_id process, guard::unique_fd socket);
    void host_ended(request_id process);

private:
    struct question;
    void write(request_id process);
    void read(request_id process);
    void end(request_id process);

    boost::asio::io_context& loop_;
    std::string log_file_;
    processes& guard_;
    std::function<request_id()> new_request_;
    std::map<request_id, std::unique_ptr<question>> open_;
};

}  // namespace mainstay::runtime
