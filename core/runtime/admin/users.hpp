// What users other than root may cost the daemon, and what they must not see. One thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

namespace boost::asio {
class io_context;
}

namespace mainstay::runtime {

class admin_users {
public:
    explicit admin_users(boost::asio::io_context& loop);
    ~admin_users();

    // Runs `work` on the loop, after that of other users. A pause follows, so users get a fifth of the loop at most.
    void in_turn(std::function<void()> work);
    // As beside::run, but in a thread that root never waits for.
    [[nodiscard]] bool work_beside(std::function<void()> work, std::function<void()> then);
    // These two take from an allowance.
    [[nodiscard]] bool may_change(const std::string& user);
    [[nodiscard]] bool may_tell_refusal(const std::string& user);
    // One more command of that user waits, for as long as the result lives. Null if the user has too many.
    [[nodiscard]] std::shared_ptr<void> place_to_wait(const std::string& user);

private:
    struct body;
    std::unique_ptr<body> body_;
};

// Each line of JSON for a user passes through here. It takes out the output of programs, and the ids of plans.
void hide_from_users(std::string& line);

}  // namespace mainstay::runtime
