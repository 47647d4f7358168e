// One BMC, reached with ipmitool over IPMI 2.0. Each problem is a sentence with its remedy.
#pragma once

#include <mainstay/setup.hpp>

#include <optional>
#include <string>
#include <vector>

#include "bmc_notes.hpp"
#include "common/run_command.hpp"
#include "knock.hpp"

namespace mainstay::ipmi {

class bmc {
public:
    bmc(sdk::node node, bmc_notes notes);

    struct reply {
        std::string output;
        std::string problem;    // empty when the BMC has taken the command
        bool no_login = false;  // the command was certainly not sent
    };

    // Returns why no command can work now (program, password file, network), or an empty text.
    [[nodiscard]] std::string obstacle(clock::time_point deadline) const;
    // Looks the name of the BMC up, for the commands that follow.
    void find_address();
    // `action` is off, on or status.
    [[nodiscard]] reply power(const std::string& action, clock::time_point deadline);
    // A status that no fence waits for. If its session could be taken over, it gets no right to switch the machine.
    [[nodiscard]] reply probe(clock::time_point deadline);
    // What the probes have found unsafe, or an empty text.
    [[nodiscard]] std::string warning() const;

    [[nodiscard]] std::string title() const;
    [[nodiscard]] std::chrono::milliseconds timeout() const { return node_.params.duration("timeout"); }

private:
    [[nodiscard]] std::string account() const {
        return node_.params.text("user") + ' ' + node_.params.text("privilege");
    }
    [[nodiscard]] std::optional<bool> opens_unsigned_session() const;
    [[nodiscard]] reply power_at(const std::string& level, const std::string& action, clock::time_point deadline);
    [[nodiscard]] kit::command_end run(const std::string& level, const std::string& action,
                                       clock::time_point deadline) const;
    [[nodiscard]] std::string explain(const kit::command_end& end) const;
    [[nodiscard]] std::string silent(const std::string& why) const;

    sdk::node node_;
    bmc_notes notes_;
    std::vector<std::string> addresses_;
    std::vector<std::string> ciphers_;    // the one that worked last comes first
    std::optional<bool> opens_unsigned_;  // asked after the first login
    int questions_left_ = 5;              // some BMCs refuse a session by silence, which costs time
};

}  // namespace mainstay::ipmi
