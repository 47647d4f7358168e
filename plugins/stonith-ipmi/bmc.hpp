// One BMC, reached with ipmitool over IPMI 2.0. Each problem is a sentence with its remedy.
#pragma once

#include <mainstay/setup.hpp>

#include <memory>
#include <string>
#include <vector>

#include "common/run_command.hpp"
#include "knock.hpp"
#include "known_guids.hpp"
#include "machine/name_memory.hpp"

namespace mainstay::ipmi {

class bmc {
public:
    bmc(sdk::node node, known_guids guids);

    struct reply {
        std::string output;
        std::string problem;    // empty when the BMC has taken the command
        bool no_login = false;  // the command was certainly not sent
    };

    // Returns why no command can work now (program, password file, network), or an empty text.
    [[nodiscard]] std::string obstacle(clock::time_point deadline) const;
    // `action` is off, on or status.
    [[nodiscard]] reply power(const std::string& action, clock::time_point deadline);

    [[nodiscard]] std::string title() const;
    [[nodiscard]] std::chrono::milliseconds timeout() const { return node_.params.duration("timeout"); }

private:
    [[nodiscard]] kit::command_end run(const std::string& action, clock::time_point deadline) const;
    [[nodiscard]] std::string explain(const kit::command_end& end) const;
    [[nodiscard]] std::string silent(const std::string& why) const;

    sdk::node node_;
    known_guids guids_;
    std::shared_ptr<machine::name_memory> names_ = std::make_shared<machine::name_memory>();
    std::vector<std::string> ciphers_;  // the one that worked last comes first
};

}  // namespace mainstay::ipmi
