#include "runtime/admin/users.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <utility>

#include "base/limits.hpp"
#include "model/secrets.hpp"
#include "runtime/beside.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

struct admin_users::body {
    explicit body(boost::asio::io_context& loop) : pause(loop), thread(loop) {}

    void next_turn(std::chrono::steady_clock::duration wait) {
        pause.expires_after(wait);
        pause.async_wait([this, alive = std::weak_ptr(life)](const boost::system::error_code& error) {
            if (error || alive.expired()) return;
            busy = !turns.empty();
            if (!busy) return;
            auto work = std::move(turns.front());
            turns.pop_front();
            auto began = std::chrono::steady_clock::now();
            work();
            next_turn(4 * (std::chrono::steady_clock::now() - began) + std::chrono::milliseconds(1));
        });
    }

    std::shared_ptr<bool> life = std::make_shared<bool>();  // a timer that is due can't be cancelled any more
    boost::asio::steady_timer pause;
    std::deque<std::function<void()>> turns;
    bool busy = false;
    beside thread;
    std::size_t beside_waiting = 0;
    allowance long_questions;
    std::map<std::string, allowance> refusals;  // by user, so that none can hide the attempts of another
    std::map<std::string, allowance> changes;
    std::map<std::string, std::shared_ptr<bool>> waiting;  // by user; each waiting command has a copy
};

admin_users::admin_users(boost::asio::io_context& loop) : body_(std::make_unique<body>(loop)) {}
admin_users::~admin_users() = default;

void admin_users::in_turn(std::function<void()> work) {
    body_->turns.push_back(std::move(work));
    if (!std::exchange(body_->busy, true)) body_->next_turn({});
}

bool admin_users::work_beside(std::function<void()> work, std::function<void()> then) {
    if (body_->beside_waiting >= limits::user_long_questions_waiting) return false;
    if (!body_->long_questions.take(limits::user_long_questions, boot_now())) return false;
    ++body_->beside_waiting;
    return body_->thread.run(std::move(work), [this, then = std::move(then)] {
        --body_->beside_waiting;
        in_turn(then);
    });
}

bool admin_users::may_change(const std::string& user) {
    return body_->changes[user].take(limits::user_changes, boot_now());
}

std::shared_ptr<void> admin_users::place_to_wait(const std::string& user) {
    auto& own = body_->waiting[user];
    if (!own) own = std::make_shared<bool>();
    return static_cast<std::size_t>(own.use_count()) <= limits::user_commands_waiting ? own : nullptr;
}

bool admin_users::may_tell_refusal(const std::string& user) {
    return body_->refusals[user].take(limits::refusals_told, boot_now());
}

namespace {

// No pattern finds every password in what a program has printed. So users get none of it.
void hide_output(std::string& line) {
    constexpr std::string_view mark = before_output;
    std::string shown;
    std::size_t from = 0;
    for (auto at = line.find(mark); at != std::string::npos; at = line.find(mark, from)) {
        shown.append(line, from, at + mark.size() - from).append("(shown to root only)");
        from = at + mark.size();
        while (from < line.size() && line[from] != '"' && line.compare(from, 2, "\\n") != 0)
            from = std::min(from + (line[from] == '\\' ? 2 : 1), line.size());
    }
    line.replace(0, from, shown);
}

// The id of a plan, 412-9f3a77c01b2e-51d2, has a hash of the configuration. Guessed passwords could be tried on it.
void hide_plan_ids(std::string& line) {
    constexpr std::string_view form = "-xxxxxxxxxxxx-xxxx";
    auto fits = [](char wanted, char c) {
        return wanted == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    };
    std::string shown;
    std::size_t from = 0;
    for (auto at = line.find("plan "); at != std::string::npos; at = line.find("plan ", at + 1)) {
        auto dash = line.find_first_not_of("0123456789", at + 5);
        if (dash == std::string::npos || line.size() - dash < form.size()) break;
        if (!std::equal(form.begin(), form.end(), line.begin() + static_cast<std::ptrdiff_t>(dash), fits)) continue;
        shown.append(line, from, dash + 1 - from).append(hidden_value);
        from = dash + form.size();
    }
    line.replace(0, from, shown);
}

}  // namespace

void hide_from_users(std::string& line) {
    hide_output(line);
    hide_plan_ids(line);
}

}  // namespace mainstay::runtime
