#include <utility>

#include "runtime/admin/users.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <deque>
#include <nlohmann/json.hpp>
#include <set>

#include "base/limits.hpp"
#include "model/secrets.hpp"
#include "model/syntax/print.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/beside.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

// The id of a plan, 412-9f3a77c01b2e-51d2, has a hash of the configuration. Guessed passwords could be tried on it.
void hide_plan_ids(std::string& line) {
    constexpr std::string_view form = "-xxxxxxxxxxxx-xxxx";
    auto fits = [](char wanted, char c) {
        return wanted == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    };
    for (auto at = line.find("plan "); at != std::string::npos; at = line.find("plan ", at + 1)) {
        auto dash = line.find_first_not_of("0123456789", at + 5);
        if (dash == std::string::npos || line.size() - dash < form.size()) return;
        if (std::equal(form.begin(), form.end(), line.begin() + static_cast<std::ptrdiff_t>(dash), fits))
            line.replace(dash + 1, form.size() - 1, hidden_value);
    }
}

void hide_in_texts(nlohmann::ordered_json& item, const std::set<std::string>& secrets) {
    if (item.is_string()) item = without_values(item.get<std::string>(), secrets);
    if (item.is_structured())
        for (auto& inner : item) hide_in_texts(inner, secrets);
}

// JSON has many spellings of one text, so the texts are compared as they were read.
bool is_asked_in(const std::string& request, const std::string& value) {
    bool found = false;
    auto look = [&](int, nlohmann::json::parse_event_t, const nlohmann::json& item) {
        found = found || (item.is_string() && item.get_ref<const std::string&>().find(value) != std::string::npos);
        return true;
    };
    return nlohmann::json::parse(request, look, false).is_discarded() ? request.find(value) != std::string::npos
                                                                      : found;
}

}  // namespace

struct admin_users::body {
    body(boost::asio::io_context& loop, const admin_backend& daemon) : backend(daemon), pause(loop), thread(loop) {}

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

    const admin_backend& backend;
    std::shared_ptr<bool> life = std::make_shared<bool>();  // a timer that is due can't be cancelled any more
    boost::asio::steady_timer pause;
    std::deque<std::function<void()>> turns;
    bool busy = false;
    beside thread;
    std::size_t beside_waiting = 0;
    allowance long_questions;
    allowance refusals;
    std::map<std::string, allowance> changes;
    std::set<std::string> secrets;
};

admin_users::admin_users(boost::asio::io_context& loop, const admin_backend& backend)
    : body_(std::make_unique<body>(loop, backend)) {}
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

bool admin_users::may_tell_refusal() { return body_->refusals.take(limits::refusals_told, boot_now()); }

// A value that users can read anyway is left alone: hiding a package's name would say that it is a password too.
// Former passwords are kept, because the history may still have them.
void admin_users::follow_configuration() {
    const auto& state = body_->backend.core().state();
    body_->secrets.merge(secrets_in(state.configuration_text));
    auto shown = print_without_secrets(state.config);
    std::erase_if(body_->secrets, [&shown](const auto& value) { return shown.find(value) != std::string::npos; });
}

std::string admin_users::cleaned(std::string line, const std::string& request) const {
    hide_plan_ids(line);
    std::set<std::string> found;
    // An error repeats what was asked. If that were hidden, it would confirm a guess.
    for (const auto& value : body_->secrets) {
        auto written = dump(value);
        written = written.substr(1, written.size() - 2);
        if (line.find(written) == std::string::npos) continue;
        if (!is_asked_in(request, value)) found.insert(value);
    }
    if (found.empty()) return line;
    auto message = nlohmann::ordered_json::parse(line, nullptr, false);
    hide_in_texts(message, found);
    return dump(message);
}

}  // namespace mainstay::runtime
