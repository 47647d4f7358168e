#include "runtime/questions.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <set>
#include <utility>

#include "node/packages/exit_text.hpp"
#include "node/survey.hpp"
#include "node/validation.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace asio = boost::asio;

namespace {

constexpr std::size_t validations_at_once_max = 64;
constexpr std::size_t kept_answers_max = 256;

using question_key = std::pair<std::string, std::uint64_t>;  // who asks, and its number

// Gives rounds of one kind their clock: it sends what is due, and hands over the result of a round that is over.
template <class Round>
class open_rounds {
public:
    using handler = std::function<void(const typename Round::results&)>;
    using sender = std::function<void(typename Round::question)>;

    open_rounds(asio::io_context& loop, std::uint64_t first_id, sender send)
        : loop_(loop), timer_(loop), next_id_(first_id), send_(std::move(send)) {}

    template <class Subject>
    void begin(const Subject& subject, const std::map<std::string, std::string>& left_out, handler done) {
        Round round(subject, next_id_);
        next_id_ += round.questions();
        for (const auto& [name, why] : left_out) round.leave_out(name, why);
        rounds_.push_back({std::move(round), std::move(done)});
        pursue_soon();
    }

    // Returns true if a round has waited for this answer. The caller then has to pursue the rounds.
    template <class Answer>
    bool take(const std::string& from, std::uint64_t id, const Answer& answer) {
        return std::any_of(rounds_.begin(), rounds_.end(),
                           [&](running& item) { return item.round.answered(from, id, answer); });
    }

    void pursue_soon() {
        asio::post(loop_, [this] { pursue(); });
    }

    void pursue() {
        auto now = boot_now();
        for (auto& item : rounds_)
            for (auto& question : item.round.due(now)) send_(std::move(question));
        // Rounds that are over leave the list first, because a handler may begin another round.
        auto over = std::stable_partition(rounds_.begin(), rounds_.end(),
                                          [](const running& item) { return !item.round.over(); });
        std::vector<running> ended(std::make_move_iterator(over), std::make_move_iterator(rounds_.end()));
        rounds_.erase(over, rounds_.end());
        for (auto& item : ended) item.done(item.round.result());
        arm();
    }

private:
    struct running {
        Round round;
        handler done;
    };

    void arm() {
        auto due = never;
        for (const auto& item : rounds_) due = std::min(due, item.round.deadline());
        if (due == never) return void(timer_.cancel());
        auto wait = due == time_point::min() ? std::int64_t{0} : (due - boot_now()).count();
        timer_.expires_after(std::chrono::microseconds(std::max<std::int64_t>(wait, 0)));
        timer_.async_wait([this](const boost::system::error_code& error) {
            if (!error) pursue();
        });
    }

    asio::io_context& loop_;
    asio::steady_timer timer_;
    std::uint64_t next_id_;
    sender send_;
    std::vector<running> rounds_;
};

}  // namespace

struct program_surveys::body {
    body(asio::io_context& loop, std::string name, std::uint64_t first_id, feed_handler out, move_looker looker)
        : rounds(loop, first_id, [this](node::paths_asked question) { ask(std::move(question)); }),
          files(loop),
          own_name(std::move(name)),
          feed(std::move(out)),
          look_for_move(std::move(looker)) {}

    void ask(node::survey::question question) {
        if (question.node != own_name)
            return feed(node::ask_programs{question.node, question.id, std::move(question.paths)});
        look(question.node, question.id, question.paths,
             [this](auto id, const auto& seen) { answered(own_name, id, seen); });
    }

    // A question that is repeated while its look is under way starts no second look.
    template <class Done>
    void look(const std::string& asker, std::uint64_t id, const std::vector<std::string>& paths, Done done) {
        if (!under_way.insert({asker, id}).second) return;
        auto then = [this, asker, id, done = std::move(done)](auto seen) {
            under_way.erase({asker, id});
            done(id, std::move(seen));
        };
        bool taken = look_for_move && node::is_of_a_move(paths) ? look_for_move(paths, then) : files.look(paths, then);
        if (!taken) under_way.erase({asker, id});
    }

    void answered(const std::string& node, std::uint64_t id, const std::vector<program_seen>& seen) {
        if (rounds.take(node, id, seen)) rounds.pursue();
    }

    open_rounds<node::survey> rounds;
    program_files files;
    std::string own_name;
    feed_handler feed;
    move_looker look_for_move;
    std::set<question_key> under_way;  // looks on this machine
};

program_surveys::program_surveys(asio::io_context& loop, std::string own_name, std::uint64_t first_id,
                                 feed_handler feed, move_looker look_for_move)
    : body_(std::make_unique<body>(loop, std::move(own_name), first_id, std::move(feed), std::move(look_for_move))) {}

program_surveys::~program_surveys() = default;

void program_surveys::begin(const std::map<std::string, std::vector<std::string>>& paths_by_node,
                            const std::vector<std::string>& out_of_reach, handler done) {
    std::map<std::string, std::string> left_out;
    for (const auto& name : out_of_reach) left_out[name] = not_heard;
    body_->rounds.begin(paths_by_node, left_out, std::move(done));
}

void program_surveys::look(const node::look_at_programs& asked) {
    body_->look(asked.asker, asked.id, asked.paths, [self = body_.get(), asker = asked.asker](auto id, auto seen) {
        self->feed(node::tell_programs{asker, id, std::move(seen)});
    });
}

void program_surveys::told(const node::programs_told& item) { body_->answered(item.node, item.id, item.seen); }

struct script_validations::body {
    body(asio::io_context& loop, std::uint64_t first_id, edge out)
        : rounds(loop, first_id, [this](node::script_asked question) { ask(std::move(question)); }),
          around(std::move(out)) {}

    void ask(node::validation_round::question question) {
        if (question.node == around.own_name)
            return run({question.node, question.id, question.package, question.path, std::move(question.environment)});
        around.feed(node::ask_validation{question.node, question.id, question.package, question.path,
                                         std::move(question.environment)});
    }

    // No script runs twice for one question: a repeated one is still under way, or gets the answer that was kept.
    void run(const node::validate_script& asked) {
        question_key from{asked.asker, asked.id};
        auto known = std::find_if(answers.begin(), answers.end(), [&](const auto& item) { return item.first == from; });
        if (known != answers.end()) return answer(from, known->second);
        bool open =
            std::any_of(processes.begin(), processes.end(), [&](const auto& item) { return item.second == from; });
        if (open || processes.size() >= validations_at_once_max) return;
        node::run_process item;
        item.request = around.new_request();
        item.label = "validate:" + asked.package;
        item.argv = {asked.path, "validate"};
        item.environment = asked.environment;
        item.environment.emplace_back("MAINSTAY_NODE", around.own_name);
        item.timeout = node::validation_limit;
        item.service = true;  // nothing of it stays
        processes[item.request] = from;
        item.package = asked.package;
        around.run(std::move(item));
    }

    void answer(const question_key& to, const validation_seen& seen) {
        if (to.first == around.own_name) return told(around.own_name, to.second, seen);
        around.feed(node::tell_validation{to.first, to.second, seen});
    }

    void told(const std::string& node, std::uint64_t id, const validation_seen& seen) {
        // A kept answer can arrive while the rounds are being pursued, so they go on later.
        if (rounds.take(node, id, seen)) rounds.pursue_soon();
    }

    open_rounds<node::validation_round> rounds;
    edge around;
    std::map<request_id, question_key> processes;                  // on this machine
    std::deque<std::pair<question_key, validation_seen>> answers;  // given lately
};

script_validations::script_validations(asio::io_context& loop, std::uint64_t first_id, edge around)
    : body_(std::make_unique<body>(loop, first_id, std::move(around))) {}

script_validations::~script_validations() = default;

void script_validations::begin(const std::vector<script_to_validate>& scripts,
                               const std::map<std::string, std::string>& left_out, handler done) {
    body_->rounds.begin(scripts, left_out, std::move(done));
}

void script_validations::validate(const node::validate_script& asked) { body_->run(asked); }

void script_validations::told(const node::validation_told& item) { body_->told(item.node, item.id, item.seen); }

bool script_validations::ended(const node::process_exited& item) {
    auto found = body_->processes.find(item.request);
    if (found == body_->processes.end()) return false;
    auto from = found->second;
    body_->processes.erase(found);
    validation_seen seen{item.code, item.timed_out, node::lines_that_say_why(item.tail)};
    body_->answers.emplace_back(from, seen);
    if (body_->answers.size() > kept_answers_max) body_->answers.pop_front();
    body_->answer(from, seen);
    return true;
}

}  // namespace mainstay::runtime
