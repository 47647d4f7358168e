// The methods about the cluster's key. A node that keeps the former key is not heard any more.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "node/peers/audience.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime::handlers {

namespace {

// A change is answered when it is in the history, and when the other nodes use the key.
struct key_answer {
    std::shared_ptr<admin_request> request;
    std::map<std::string, node_id> members;  // when the change began
    std::string key;
    std::string text;
    std::string doubts;  // why the former key may still count
    int steps_left = 2;

    void step_done(const std::string& doubt) {
        if (!doubt.empty()) doubts += (doubts.empty() ? ". But " : ". Also, ") + doubt;
        if (--steps_left > 0) return;
        if (doubts.empty())
            return request->answer({{"text", text + ". Sessions of the former key end within 20 s"}, {"key", key}});
        request->error(failed, text + doubts +
                                   ". Compare /etc/mainstay/key on all nodes, and copy this node's to those that "
                                   "have another one. Then run this command again");
    }
};

// When the outcome is `done`, this node has applied the event, and so all entries before it.
void write_down(admin_request& r, const char* event, node::string_pairs details, duration patience,
                admin_backend::done_handler then) {
    r.backend().ask(
        cluster::command_body{cluster::cluster_event{r.core().self(), "", event, "info", std::move(details)}},
        r.actor(), patience, [](const auto&) {}, std::move(then));
}

std::string doubt_of_members(const key_answer& answer, const node::admin_done& outcome) {
    if (outcome.result != node::admin_result::done)
        return "the history has not confirmed that, so this node may not know of all nodes";
    if (answer.request->state().ids != answer.members)
        return "a node was added or removed meanwhile. An added one has the former key, and a removed one may have "
               "the new key";
    return {};
}

void key_changed(const std::shared_ptr<key_answer>& answer, const std::string& key,
                 const std::vector<std::string>& receivers) {
    auto& r = *answer->request;
    std::string left_out;  // also a node that has joined meanwhile
    for (const auto& node : r.state().config.cluster.nodes)
        if (node.name != r.core().name() && std::count(receivers.begin(), receivers.end(), node.name) == 0)
            left_out += (left_out.empty() ? "" : ", ") + node.name;
    answer->key = key;
    answer->text = "the cluster has a new key, " + key;
    node::string_pairs details{{"key", key}};
    if (!left_out.empty()) {
        answer->text += "; " + left_out +
                        " has not got it, and is not heard from now on: copy /etc/mainstay/key there "
                        "before its service starts again";
        details.emplace_back("without", left_out);
    }
    write_down(r, "key_changed", std::move(details), r.patience(),
               [answer](const auto& outcome) { answer->step_done(doubt_of_members(*answer, outcome)); });
}

std::string against_the_way(const node::view& now, const std::string& name) {
    const auto id = now.state.find_node(name);
    if (is_narrow(now, id))
        return "node " + name + " is heard only over a serial cable, which is too slow for a change of the key";
    if (beat_to_each_other(now, now.self.id, id) && !now.heard.direct(id, now.at, now.times.member_timeout))
        return "node " + name + " is heard only through another node, which does not pass a key on";
    return {};
}

// The other nodes that are to get the key, as far as this node has read the log.
result<std::vector<std::string>> receivers_of_key(const admin_request& r) {
    const auto& own = r.core().name();
    const auto without = r.names_in("without");
    const auto now = r.core().look(boot_now());
    std::vector<std::string> nodes;
    for (const auto& node : r.state().config.cluster.nodes) {
        if (node.name == own || std::ranges::contains(without, node.name)) continue;
        if (!hears(now, node.name))
            return fail("node " + node.name + " is not heard, and would be left with the former key: start " +
                        "it first, or leave it out with --without " + node.name);
        if (auto wrong = against_the_way(now, node.name); !wrong.empty())
            return fail(wrong + ". If a node has just started, try again. Else repair the network first");
        nodes.push_back(node.name);
    }
    // The nodes that are left out go on with the former key, so they must not be able to win.
    const auto& voters = r.core().log().active().back().set.voters;
    auto with = std::count_if(voters.begin(), voters.end(), [&](const auto& item) {
        auto name = r.state().node_name(item.node);
        return name == own || std::ranges::contains(nodes, name);
    });
    if (!without.empty() && 2 * static_cast<std::size_t>(with) <= voters.size())
        return fail("the nodes with the new key would have no quorum: switch " + without.front() +
                    " off first (hactl node fence " + without.front() + ")");
    return nodes;
}

void give_key_out(admin_request& r) {
    if (!r.needs_node(r.core().name())) return;
    const auto nodes = receivers_of_key(r);
    if (!nodes) return r.error(refused, nodes.error().message);
    auto answer = std::make_shared<key_answer>(key_answer{r.shared_from_this(), r.state().ids});
    auto changed = [answer, receivers = *nodes](const result<std::string>& key) {
        if (!key) return answer->request->error(failed, key.error().message);
        key_changed(answer, *key, receivers);
    };
    auto followed = [answer](const std::string& behind) {
        answer->step_done(behind.empty() ? ""
                                         : behind +
                                               " was not seen to use it in 15 s, and may still accept the former key: "
                                               "look at the heartbeat links");
    };
    r.backend().change_key(*nodes, {changed, followed});
}

}  // namespace

// A node whose log is behind would give the key to the members of former days. So an entry goes through the log first.
void cluster_key(admin_request& r) {
    constexpr duration to_catch_up{15'000'000};
    if (!r.state().formed()) return r.error(not_formed, "this node is in no cluster yet: hactl key new makes its key");
    for (const auto& name : r.names_in("without")) {
        if (!r.needs_node(name)) return;
        if (name == r.core().name()) return r.error(refused, "this node gives the key out: ask another one");
    }
    if (const auto nodes = receivers_of_key(r); !nodes) return r.error(refused, nodes.error().message);
    auto go_on = [self = r.shared_from_this()](const node::admin_done& outcome) {
        if (outcome.result == node::admin_result::done) return give_key_out(*self);
        self->error(outcome.result == node::admin_result::no_leader ? no_leader : failed,
                    "the key is the same as before: no leader has confirmed that this node knows of all nodes. See "
                    "hactl status, then try again");
    };
    write_down(r, "key_change_begun", {{"key", r.backend().key_in_use()}}, std::min(r.patience(), to_catch_up), go_on);
}

void cluster_key_given(admin_request& r) {
    submit(r, cluster::cluster_event{r.core().self(), "", "key_given", "info", {{"to", r.text("name")}}});
}

}  // namespace mainstay::runtime::handlers
