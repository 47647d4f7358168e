// One round of questions to several nodes. All nodes are asked at the same time, and each gets one question after the
// other. A question is repeated until it is answered, but not for ever. The round reads no clock and sends nothing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.hpp"

namespace mainstay::node {

struct waiting_times {
    duration repeat;                     // a question is sent again after so long
    duration patience;                   // a node is given up when one question stays open for so long
    duration longest = duration::max();  // a node gets no new question so long after its first
};

// `Question` has the members `node` and `id`. `Result` collects what one node says; its `silence` tells why the node
// was given up. A derived class adds the questions and takes the answers.
template <class Question, class Result>
class question_round {
public:
    using question = Question;
    using results = std::map<std::string, Result>;  // by node

    // The node is not asked any more.
    void leave_out(const std::string& node, const std::string& why) {
        if (auto found = nodes_.find(node); found != nodes_.end()) found->second.said.silence = why;
    }

    // Returns what is to be sent now.
    [[nodiscard]] std::vector<Question> due(time_point now) {
        std::vector<Question> out;
        for (auto& [name, item] : nodes_) {
            if (!item.over()) item.said.silence = why_given_up(item, now);
            if (item.over() || (item.is_asked() && now < item.again)) continue;
            if (item.begun == never) item.begun = now;
            if (!item.is_asked()) item.since = now;
            item.again = now + times_.repeat;
            out.push_back(item.questions[item.done]);
        }
        return out;
    }

    // Returns `never` when nothing is waited for.
    [[nodiscard]] time_point deadline() const {
        auto next = never;
        for (const auto& [name, item] : nodes_) {
            if (item.over()) continue;
            if (!item.is_asked()) return time_point::min();
            next = std::min({next, item.again, item.since + times_.patience});
        }
        return next;
    }

    [[nodiscard]] bool over() const {
        return std::all_of(nodes_.begin(), nodes_.end(), [](const auto& item) { return item.second.over(); });
    }

    [[nodiscard]] results result() const {
        results out;
        for (const auto& [name, item] : nodes_) out[name] = item.said;
        return out;
    }

    // The round uses so many ids, from `first_id` on.
    [[nodiscard]] std::uint64_t questions() const { return count_; }

protected:
    question_round(waiting_times times, std::uint64_t first_id) : times_(times), first_id_(first_id) {}

    // The node has a result even if it gets no question.
    void add_node(const std::string& node) { nodes_.try_emplace(node); }
    // The round gives the question its id.
    void add(Question asked) {
        asked.id = first_id_ + count_++;
        auto& item = nodes_[asked.node];
        item.questions.push_back(std::move(asked));
    }

    // Returns null unless this question was sent to this node and still waits for its answer.
    [[nodiscard]] const Question* open_question(const std::string& node, std::uint64_t id) const {
        auto found = nodes_.find(node);
        if (found == nodes_.end() || found->second.over() || !found->second.is_asked()) return nullptr;
        const auto& asked = found->second.questions[found->second.done];
        return asked.id == id ? &asked : nullptr;
    }
    // Makes the node's next question due. The caller puts the answer into what this returns.
    Result& close_question(const Question& asked) {
        auto& item = nodes_.at(asked.node);
        ++item.done;
        item.since = never;
        return item.said;
    }

private:
    struct respondent {
        std::vector<Question> questions;
        std::size_t done = 0;
        time_point begun = never;  // when its first question was sent
        time_point since = never;  // when the open question was first sent
        time_point again = never;
        Result said;

        [[nodiscard]] bool is_asked() const { return since != never; }
        [[nodiscard]] bool over() const { return !said.silence.empty() || done == questions.size(); }
    };

    [[nodiscard]] std::string why_given_up(const respondent& item, time_point now) const {
        if (item.is_asked()) return now - item.since >= times_.patience ? "it does not answer" : "";
        if (item.begun == never || now - item.begun < times_.longest) return {};
        return "they took too long, " + std::to_string(item.questions.size() - item.done) + " are left";
    }

    waiting_times times_;
    std::uint64_t first_id_;
    std::uint64_t count_ = 0;
    std::map<std::string, respondent> nodes_;
};

}  // namespace mainstay::node
