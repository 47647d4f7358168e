// What users other than root may cost the daemon, and what they must not see. One thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/admin/backend.hpp"

namespace boost::asio {
class io_context;
}

namespace mainstay::runtime {

class admin_users {
public:
    admin_users(boost::asio::io_context& loop, const admin_backend& backend);
    ~admin_users();

    // Runs `work` on the loop, after that of other users. A pause follows, so users get a fifth of the loop at most.
    void in_turn(std::function<void()> work);
    // As beside::run, but in a thread that root never waits for.
    [[nodiscard]] bool work_beside(std::function<void()> work, std::function<void()> then);
    // These two take from an allowance.
    [[nodiscard]] bool may_change(const std::string& user);
    [[nodiscard]] bool may_tell_refusal();

    void follow_configuration();
    // Hides passwords that a script has printed, and ids of plans, in a line for the user who has sent `request`.
    [[nodiscard]] std::string cleaned(std::string line, const std::string& request) const;

private:
    struct body;
    std::unique_ptr<body> body_;
};

}  // namespace mainstay::runtime
