// Does one service answer? This class says when its ready command and its check command run, and judges their ends.
// A slow or busy service gets a warning. Only a service that fails its checks several times in a row is dead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "model/config_package.hpp"
#include "node/effects.hpp"

namespace mainstay::node {

// True for an end of a check that counts against its service.
[[nodiscard]] bool is_failed_check(const process_exited& item, const std::string& line);

class service_watch {
public:
    // The state of the package just now.
    struct terms {
        const service_probes& probes;
        std::optional<duration> ready_within;
        bool starting = false;       // the start of the package waits for the service
        bool judged = true;          // false: no check runs and no time limit counts
        bool part_goes = false;      // a change is ending a script or another service, which the check may rely on
        bool awaits_repair = false;  // the check may be about a resource that is being restarted
    };
    enum class verdict : std::uint8_t { nothing, run_command, late, dead, does_not_end };
    // An event for the cluster. The text follows "service NAME ".
    struct word {
        std::string event;
        std::string text;
        MAINSTAY_FIELDS(event, text)
    };

    // A process of the service has started.
    void begin(const terms& now);
    // The service was taken over from a former daemon. `warning` is the text that stands for it in the status.
    void resume(const terms& now, const std::string& warning);
    // No command runs until the next begin().
    void stop(effects& out);
    // The check or its variables were changed while the service runs. It may be wrong, so it has to pass once first.
    void doubt_check(effects& out);
    // The same for the ready command. It runs in place of the check until it has passed.
    void doubt_ready_command(effects& out);
    void take_back_warning(std::string text);

    // After run_command the caller starts the command and calls command_runs().
    [[nodiscard]] verdict tick(const terms& now, time_point at, effects& out);
    void command_runs(request_id process, const terms& now, time_point at);
    [[nodiscard]] verdict command_ended(const process_exited& item, const terms& now, time_point at);
    // After `late` or `dead`: the service was told to end, and gets SIGKILL at `killed_at`.
    void service_ends(time_point killed_at, effects& out);

    [[nodiscard]] bool is_awaited() const { return stage_ == stage::awaited; }
    [[nodiscard]] bool runs_ready_command() const { return is_awaited() || ready_unproven_; }
    [[nodiscard]] bool is_unproven() const { return unproven_; }
    [[nodiscard]] bool was_ready() const { return was_ready_; }
    [[nodiscard]] request_id command() const { return command_; }
    // Why the service has failed, in the command's own words. Empty if it has not.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    [[nodiscard]] time_point deadline() const;
    [[nodiscard]] std::optional<word> take_word();

    MAINSTAY_FIELDS(stage_, was_ready_, command_, asked_at_, due_, awaited_since_, limit_, late_at_, tell_at_, failed_,
                    said_, failure_, standing_, untold_, unproven_, ready_unproven_, last_check_, alike_, changes_,
                    saw_repair_, printed_, compared_, worded_at_, quiet_)

private:
    enum class stage : std::uint8_t { idle, awaited, ready, ending, count_ };
    enum class finding : std::uint8_t { well, slow, busy, unknown, failed, count_ };

    verdict await(const terms& now, time_point at);
    verdict check(const terms& now, time_point at, effects& out);
    verdict ready_ended(const process_exited& item, const terms& now, time_point at);
    verdict check_ended(const process_exited& item, const terms& now, time_point at);
    verdict trial_ended(const process_exited& item, const terms& now, time_point at);
    verdict check_failed(const std::string& how, const terms& now, time_point at);
    void count(finding found);
    [[nodiscard]] bool flaps() const;
    void become_ready(std::string text);
    void end_command(effects& out);
    void warn(const char* event, std::string text);
    void warn_of_state(const char* event, std::string text, time_point at);

    stage stage_ = stage::idle;
    bool was_ready_ = true;  // since the last begin()
    request_id command_;     // 0 = none runs
    time_point asked_at_ = never;
    time_point due_ = never;  // the next command starts, or a process that got SIGKILL has to be gone
    time_point awaited_since_ = never;
    std::optional<duration> limit_;  // of this wait
    time_point late_at_ = never;
    time_point tell_at_ = never;  // the status learns what the ready command says
    std::uint32_t failed_ = 0;    // commands in a row
    std::string said_;            // by the last ready command
    std::string failure_;
    word standing_;         // the warning in the status; no event = none
    std::string printed_;   // by the last command, with passwords: never show it
    std::string compared_;  // the text of `standing_`, with passwords too
    time_point worded_at_;  // the warning got its present words
    duration quiet_{0};     // it keeps them at least this long
    bool untold_ = false;
    bool saw_repair_ = false;  // when the command began
    bool unproven_ = false;
    bool ready_unproven_ = false;
    finding last_check_ = finding::well;
    std::uint32_t alike_ = 0;    // checks in a row with that finding
    std::uint32_t changes_ = 0;  // of the finding, since it was steady
};

}  // namespace mainstay::node
