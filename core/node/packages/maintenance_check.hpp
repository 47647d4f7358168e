// In maintenance no check runs, until somebody wants to end it. From then on a failing check keeps the package in
// maintenance, because it would halt the package afterwards. This class does that for one service.
#pragma once

#include <optional>
#include <string>

#include "node/packages/situation.hpp"

namespace mainstay::node {

class maintenance_check {
public:
    // The answer has to come from a check that begins after this call.
    void ask_anew(effects& out);
    [[nodiscard]] bool is_awaited() const { return awaited_; }
    [[nodiscard]] time_point deadline() const { return due_; }
    [[nodiscard]] request_id command() const { return command_; }
    void command_runs(request_id process, time_point killed_at);
    // Its deadline has passed, so even SIGKILL has not ended it.
    void command_hangs(situation& now, const std::string& service);
    void command_ended(situation& now, const service_config& service, const process_exited& exit, time_point at);
    void stop(effects& out);
    // The maintenance is over.
    void take_back_warning(situation& now, const std::string& service);

    MAINSTAY_FIELDS(command_, due_, awaited_, fails_)

private:
    void tell(situation& now, const std::string& service, bool fails, const std::string& how);

    request_id command_;
    time_point due_ = never;
    bool awaited_ = false;
    std::optional<bool> fails_;  // as this daemon has told the cluster
};

}  // namespace mainstay::node
