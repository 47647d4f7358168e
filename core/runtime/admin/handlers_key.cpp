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
    std::string key;
    std::string text;
    std::string behind;  // nodes that were not seen to use the key
    int steps_left = 2;

    void step_done() {
        if (--steps_left > 0) return;
        if (behind.empty())
            return request->answer({{"text", text + ". Sessions of the former key end within 20 s"}, {"key", key}});
        request->error(failed, text + ". But " + behind +
                                   " was not seen to use it in 15 s, and may still accept the former key: look at the "
                                   "heartbeat links, and compare /etc/mainstay/key there with this node's");
    }
};

void key_changed(const std::shared_ptr<key_answer>& answer, const std::string& key,
                 const std::vector<std::string>& without) {
    auto& r = *answer->request;
    std::string left_out;
    for (const auto& name : without) left_out += (left_out.empty() ? "" : ", ") + name;
    auto text = "the cluster has a new key, " + key;
    if (!left_out.empty())
        text += "; " + left_out +
                " has not got it, and is not heard from now on: copy /etc/mainstay/key there "
                "before its service starts again";
    cluster::cluster_event event{r.state().find_node(r.core().name()), "", "key_changed", "info", {{"key", key}}};
    if (!left_out.empty()) event.details.emplace_back("without", left_out);
    answer->key = key;
    answer->text = text;
    // The key has changed even if no leader takes the event.
    r.backend().ask(
        cluster::command_body{std::move(event)}, r.actor(), r.patience(), [](const auto&) {},
        [answer](const node::admin_done&) { answer->step_done(); });
}

std::string against_the_way(const node::view& now, const std::string& name) {
    const auto id = now.state.find_node(name);
    if (is_narrow(now, id))
        return "node " + name + " is heard only over a serial cable, which is too slow for a change of the key";
    if (beat_to_each_other(now, now.self.id, id) && !now.heard.direct(id, now.at, now.times.member_timeout))
        return "node " + name + " is heard only through another node, which does not pass a key on";
    return {};
}

}  // namespace

void cluster_key(admin_request& r) {
    if (!r.state().formed()) return r.error(not_formed, "this node is in no cluster yet: hactl key new makes its key");
    const auto& own = r.core().name();
    auto without = r.names_in("without");
    std::vector<std::string> nodes;
    for (const auto& name : without) {
        if (!r.needs_node(name)) return;
        if (name == own) return r.error(refused, "this node gives the key out: ask another one");
    }
    for (const auto& node : r.state().config.cluster.nodes) {
        if (node.name == own || std::find(without.begin(), without.end(), node.name) != without.end()) continue;
        if (!hears(r.core().look(boot_now()), node.name))
            return r.error(refused, "node " + node.name +
                                        " is not heard, and would be left with the former key: start " +
                                        "it first, or leave it out with --without " + node.name);
        if (auto wrong = against_the_way(r.core().look(boot_now()), node.name); !wrong.empty())
            return r.error(refused, wrong + ". Repair its network first");
        nodes.push_back(node.name);
    }
    // The nodes that are left out go on with the former key, so they must not be able to win.
    const auto& voters = r.core().log().active().back().set.voters;
    auto with = std::count_if(voters.begin(), voters.end(), [&](const auto& item) {
        auto name = r.state().node_name(item.node);
        return name == own || std::find(nodes.begin(), nodes.end(), name) != nodes.end();
    });
    if (!without.empty() && 2 * static_cast<std::size_t>(with) <= voters.size())
        return r.error(refused, "the nodes with the new key would have no quorum: switch " + without.front() +
                                    " off first (hactl node fence " + without.front() + ")");
    auto answer = std::make_shared<key_answer>(key_answer{r.shared_from_this()});
    auto changed = [answer, nodes, own](const result<std::string>& key) {
        if (!key) return answer->request->error(failed, key.error().message);
        // A node that has joined meanwhile is left out too.
        std::vector<std::string> left_out;
        for (const auto& node : answer->request->state().config.cluster.nodes)
            if (node.name != own && std::count(nodes.begin(), nodes.end(), node.name) == 0)
                left_out.push_back(node.name);
        key_changed(answer, *key, left_out);
    };
    auto followed = [answer](const std::string& behind) {
        answer->behind = behind;
        answer->step_done();
    };
    r.backend().change_key(nodes, {changed, followed});
}

void cluster_key_given(admin_request& r) {
    submit(r, cluster::cluster_event{r.core().self(), "", "key_given", "info", {{"to", r.text("name")}}});
}

}  // namespace mainstay::runtime::handlers
