// Asks all nodes about a new configuration, for the administration API, and answers such questions from other nodes.
// Use it only from the loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/rules/validations.hpp"
#include "node/io.hpp"
#include "runtime/program_files.hpp"

namespace mainstay::runtime {

// Asks which programs the nodes have.
class program_surveys {
public:
    using handler = std::function<void(const program_looks&)>;
    using feed_handler = std::function<void(node::input)>;
    // Answers questions with move_prefix, as program_files::look() answers the others.
    using move_looker = std::function<bool(const std::vector<std::string>&, program_files::handler)>;

    // `first_id` is the first request id of this life of the daemon.
    program_surveys(boost::asio::io_context& loop, std::string own_name, std::uint64_t first_id, feed_handler feed,
                    move_looker look_for_move = {});
    ~program_surveys();
    program_surveys(const program_surveys&) = delete;
    program_surveys& operator=(const program_surveys&) = delete;

    // Nodes in `out_of_reach` need not be asked. `done` is called later, within some seconds.
    void begin(const std::map<std::string, std::vector<std::string>>& paths_by_node,
               const std::vector<std::string>& out_of_reach, handler done);
    void look(const node::look_at_programs& asked);
    void told(const node::programs_told& item);

private:
    struct body;
    std::unique_ptr<body> body_;
};

// Asks the nodes to call external scripts with `validate`. The guard runs the scripts.
class script_validations {
public:
    using handler = std::function<void(const validation_results&)>;
    struct edge {
        std::string own_name;
        std::function<void(node::input)> feed;
        std::function<void(node::run_process)> run;  // the owner reports the exit with ended()
        std::function<request_id()> new_request;
    };

    // `first_id` is the first request id of this life of the daemon.
    script_validations(boost::asio::io_context& loop, std::uint64_t first_id, edge around);
    ~script_validations();
    script_validations(const script_validations&) = delete;
    script_validations& operator=(const script_validations&) = delete;

    // `left_out`: nodes that are not asked, and why. `done` comes later, within minutes.
    void begin(const std::vector<script_to_validate>& scripts, const std::map<std::string, std::string>& left_out,
               handler done);
    // A question of another node.
    void validate(const node::validate_script& asked);
    void told(const node::validation_told& item);
    // Returns false if this object has not started the process.
    bool ended(const node::process_exited& item);

private:
    struct body;
    std::unique_ptr<body> body_;
};

}  // namespace mainstay::runtime
