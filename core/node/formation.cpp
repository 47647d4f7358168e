#include "node/formation.hpp"

#include <algorithm>

#include "cluster/configuration.hpp"
#include "consensus/voters.hpp"
#include "node/journal.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/transport.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

bool is_named(const cluster_config& cluster, const std::string& node) {
    return std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                       [&node](const auto& item) { return item.name == node; });
}

// A node that was cut off together with the lost store may know lives of it that nobody here has heard of. It ignores
// lower numbers. No machine starts this often without being heard.
constexpr std::uint32_t unheard_lives = 1000;

// The packages that the log has on that node, and that nothing has proven to be over.
std::string packages_on(const cluster::state& state, node_id id) {
    std::string names;
    for (const auto& [name, item] : state.packages)
        if (item.active() && item.owner == id) names += (names.empty() ? "" : ", ") + name;
    return names;
}

void offer_membership(turn& now, node_id id, const form_hello& item, boot_id heard, boot_id written) {
    if (!now.raft.may_decide() || now.replicated.stopped_applying()) return;
    join_offer offer;
    offer.cluster = now.state.cluster;
    offer.node = id;
    offer.store = item.store;
    for (const auto& [other, known] : now.state.nodes) offer.names.emplace_back(other, known.name);
    const auto& known = now.state.nodes.at(id);
    offer.machine = std::max(known.boot.machine, heard.machine);
    const auto* peer = now.heard.find(id);
    if (peer != nullptr) offer.machine = std::max(offer.machine, peer->boot.machine);
    // Others may have heard a life that never was in the log. A node that knows a newer life ignores datagrams with an
    // older number.
    for (const auto& [other, witness] : now.heard.all())
        for (const auto& entry : witness.last.heard)
            if (entry.node == id) offer.machine = std::max(offer.machine, entry.boot.machine);
    // Such a life may also have written into the log.
    offer.machine = std::max(offer.machine, written.machine);
    offer.machine += unheard_lives;
    // A second machine with the node's addresses makes the first one silent. Its boot would then pass for a reboot.
    if (auto names = packages_on(now.state, id); !names.empty())
        offer.refusal = "this machine has an empty store, and another machine named " + item.name + " may still run " +
                        names + ". It can join when that one is proven to be off: see hactl status on another node";
    // A store can be lost while the machine, and packages on it, live on. Only a new life of the kernel shows
    // that they do not.
    if (known.boot && known.kernel == item.kernel)
        offer.refusal = "the store of " + item.name + " was lost while the machine kept running: restart the machine";
    // A machine that has booted was silent for longer than member_timeout. If the former life still speaks, this is
    // another machine, and the packages run on the first one.
    if (known.boot && known.kernel != item.kernel && !now.is_silent(id, known.boot))
        offer.refusal = "another machine is in the cluster under the name " + item.name +
                        ": switch one of the two off, or give it another name";
    if (item.feature_level < now.state.feature_level)
        offer.refusal = "the cluster is at feature level " + std::to_string(now.state.feature_level) + ", " +
                        item.name + " reads " + std::to_string(item.feature_level) + ": install the newer version";
    now.wire.transmit(now, item.name, std::move(offer));
}

}  // namespace

void formation::finish_turn(turn& now) {
    keep_forming(now);
    answer_founder(now);
}

void formation::form(turn& now, const admin_call& call, const form_cluster& asked) {
    auto refuse = [&](std::string why) { now.out.add(admin_done{call.id, admin_result::refused, std::move(why)}); };
    if (now.state.formed()) return refuse("this node is in a cluster already");
    if (has_founded(now)) return refuse("this node is being taken into a cluster: ask it again in a moment");
    if (forming_) return refuse("this node is forming a cluster already");
    auto parsed = cluster::parse_canonical(asked.text);
    if (!parsed) return refuse(parsed.error().message);
    forming_cluster item;
    item.admin = call.id;
    item.text = asked.text;
    item.deadline = now.at + call.patience;
    bool own = false;
    std::string others;
    for (const auto& name : asked.absent) {
        if (!is_named(parsed->cluster, name) || name == now.self.name)
            return refuse("--certify-down: " + name + " is no other node of this configuration");
        if (hellos_.contains(name))
            return refuse("--certify-down: " + name +
                          " has been heard since this service started. If it is off now, start "
                          "this service again first");
    }
    for (const auto& member : parsed->cluster.nodes) {
        if (std::count(asked.absent.begin(), asked.absent.end(), member.name) > 0) continue;
        own = own || member.name == now.self.name;
        item.stores[member.name] = member.name == now.self.name ? now.self.store : store_id{};
        if (member.name != now.self.name) others += (others.empty() ? "" : ", ") + member.name;
    }
    if (!own) return refuse("this node is called " + now.self.name + ", which is not in the configuration");
    for (const auto& [name, store] : hellos_) {
        auto found = item.stores.find(name);
        if (found != item.stores.end() && name != now.self.name) found->second = store;
    }
    forming_ = std::move(item);
    begin_attempt(now);
    if (!others.empty()) now.out.add(admin_progress{call.id, "waiting for " + others});
    form_if_complete(now);
}

void formation::on_hello(turn& now, const form_hello& item, boot_id boot, boot_id written) {
    if (item.name == now.self.name) return;
    if (!now.state.formed()) {
        constexpr std::size_t hellos_max = 256;
        if (hellos_.size() < hellos_max) hellos_[item.name] = item.store;
        if (!forming_) return;
        auto found = forming_->stores.find(item.name);
        if (found == forming_->stores.end()) return;
        if (!found->second) now.out.add(admin_progress{forming_->admin, item.name + " answered"});
        found->second = item.store;
        form_if_complete(now);
        return;
    }
    auto id = now.state.find_node(item.name);
    bool voter = false;
    for (const auto& set : now.raft.active())
        for (const auto& member : set.set.voters) voter = voter || (member.node == id && member.store == item.store);
    if (!id) {
        now.out.drop();
        return;
    }
    if (!voter) empty_stores_[id] = now.at;
    if (!voter || now.raft.log().before().value > 0) return offer_membership(now, id, item, boot, written);
    // Hellos come as often as beats. A copy of a large configuration for each would flood the link.
    if (send_log_at_.contains(id) && now.at < send_log_at_[id]) return;
    send_log_at_[id] = now.at + duration{static_cast<std::int64_t>(now.state.configuration_text.size())};  // 1 MB/s
    form_log founding;
    for (std::uint64_t i = 1; i <= 2 && i <= now.raft.last_index().value; ++i)
        founding.entries.push_back(now.raft.at(log_index{i}));
    now.wire.transmit(now, item.name, std::move(founding));
}

std::vector<std::string> formation::kept_out(const view& now) const {
    constexpr duration lately{3'000'000};
    std::vector<std::string> names;
    for (const auto& [id, when] : empty_stores_) {
        auto known = now.state.nodes.find(id);
        if (known == now.state.nodes.end() || now.at - when > std::max(lately, now.times.member_timeout)) continue;
        // A node that has just come in with this store may have packages already.
        const auto* peer = now.heard.find(id);
        if (peer != nullptr && peer->since >= when) continue;
        if (!packages_on(now.state, id).empty() || known->second.boot) names.push_back(known->second.name);
    }
    return names;
}

// Also true if this node belongs to a cluster that its store does not know yet.
bool formation::has_founded(const turn& now) const {
    return founding_ || now.state.formed() || now.disk.record().joined || now.raft.last_index().value > 0;
}

void formation::begin_attempt(const view& now) {
    forming_->attempt = std::uint64_t{now.self.boot.incarnation} << 32U | ++founding_attempts_;
    forming_->promised.clear();
    forming_->founder.clear();
    forming_->ask_at = now.at;
}

void formation::keep_forming(turn& now) {
    if (!forming_) return;
    if (now.state.formed()) return end_forming(now);
    constexpr duration founder_silent{3'000'000};
    if (forming_->deadline <= now.at) {
        std::string missing;
        for (const auto& name : not_heard()) missing += (missing.empty() ? "" : ", ") + name;
        auto why = missing +
                   " did not answer. There the service has to run, with the same key, and the heartbeat "
                   "addresses of this configuration. If a machine is off and stays off until it is reset: "
                   "hactl cluster apply --certify-down NODE";
        if (missing.empty()) {
            for (const auto& [name, store] : forming_->stores)
                if (name != now.self.name && !forming_->promised.contains(name))
                    missing += (missing.empty() ? "" : ", ") + name;
            why = "nothing says that " + missing + " makes none of its own; look at hactl status there";
        }
        now.out.add(admin_done{forming_->admin, admin_result::failed, "no cluster was made: " + why});
        return forming_.reset();
    }
    if (!forming_->founder.empty() && now.at - forming_->founder_heard > founder_silent) begin_attempt(now);
    if (now.at < forming_->ask_at) return;
    forming_->ask_at = now.at + now.times.heartbeat_interval;
    if (!forming_->founder.empty() || has_founded(now)) return;
    for (const auto& [name, store] : forming_->stores)
        if (name != now.self.name && !forming_->promised.contains(name))
            now.wire.transmit(now, name, founding_question{now.self.name, now.self.store, forming_->attempt});
}

void formation::on_founding_question(turn& now, const founding_question& item) {
    if (has_founded(now)) return;
    if (forming_) {
        bool first = forming_->founder.empty();
        if (first && !(item.store < now.self.store)) return;  // that node gives way to this one
        if (first)
            now.out.add(
                admin_progress{forming_->admin, item.name + " forms the cluster at the same time: it goes on there"});
        forming_->founder = item.name;
        forming_->founder_heard = now.at;
    }
    now.wire.transmit(now, item.name, founding_promise{now.self.name, item.store, item.attempt});
}

void formation::on_founding_promise(turn& now, const founding_promise& item) {
    bool ours =
        forming_ && forming_->founder.empty() && item.store == now.self.store && item.attempt == forming_->attempt;
    if (!ours) return;
    forming_->promised.insert(item.name);
    form_if_complete(now);
}

// Another node has founded the cluster that this one belongs to.
void formation::end_forming(turn& now) {
    if (now.state.configuration_text == forming_->text) {
        founding_admin_ = forming_->admin;
        founding_until_ = forming_->deadline;
    } else {
        now.out.add(
            admin_done{forming_->admin, admin_result::refused,
                       "another node has formed the cluster at the same time, from other files: hactl cluster get "
                       "shows what is in force"});
    }
    forming_.reset();
}

// Once a leader's first entry is committed, a majority has the founding entries. The cluster then outlives its founder.
void formation::answer_founder(turn& now) {
    constexpr std::uint64_t founding_entries = 2;
    if (founding_admin_ == 0) return;
    bool led = now.state.applied.value > founding_entries;
    if (!led && now.at < founding_until_) return;
    auto name = "cluster " + now.state.config.cluster.name;
    now.out.add(led ? admin_done{founding_admin_, admin_result::done, name + " formed"}
                    : admin_done{founding_admin_, admin_result::failed,
                                 name + " is formed and has no leader yet: hactl status says what it waits for"});
    founding_admin_ = 0;
    founding_until_ = never;
}

void formation::form_if_complete(turn& now) {
    if (!forming_ || !forming_->founder.empty() || has_founded(now)) return;
    for (const auto& [name, store] : forming_->stores)
        if (!store || (name != now.self.name && !forming_->promised.contains(name))) return;
    auto parsed = cluster::parse_canonical(forming_->text);
    consensus::voter_set voters;
    voters.version = 1;
    cluster::command first;
    first.when = now.wall;
    first.actor = "founder " + now.self.name;
    cluster::found_cluster founding;
    founding.cluster = cluster_id{now.self.seed | 1U};
    founding.first.text = forming_->text;
    std::uint32_t next = 1;
    voters.kind = cluster::kind_of(tie_break_of(parsed->cluster));
    voters.when = now.wall;
    for (const auto& member : parsed->cluster.nodes) {
        node_id id{next++};
        // The other nodes are learners, and are taken in one by one (R8).
        bool here = forming_->stores.contains(member.name);
        if (here && voters.voters.size() < consensus::voters_max)
            voters.voters.push_back({id, forming_->stores.at(member.name)});
        founding.first.ids.emplace_back(member.name, id);
    }
    first.body = std::move(founding);
    std::vector<consensus::entry> entries;
    entries.push_back({term{}, voters});
    entries.push_back({term{}, consensus::payload{encode(first)}});
    founding_admin_ = forming_->admin;
    founding_until_ = forming_->deadline;
    forming_.reset();
    founding_ = first_entries{std::move(entries), true};
}

void formation::on_form_log(turn& now, const form_log& item) {
    if (has_founded(now) || item.entries.size() != 2) return;
    const auto* voters = std::get_if<consensus::voter_set>(&item.entries[0].body);
    const auto* data = std::get_if<consensus::payload>(&item.entries[1].body);
    if (voters == nullptr || data == nullptr) return;
    auto first = decode<cluster::command>(data->data);
    const auto* founding = first ? std::get_if<cluster::found_cluster>(&first->body) : nullptr;
    if (founding == nullptr || !cluster::parse_canonical(founding->first.text)) return;
    for (const auto& [name, id] : founding->first.ids) {
        if (name != now.self.name) continue;
        bool ours = std::any_of(voters->voters.begin(), voters->voters.end(), [&, id = id](const auto& member) {
            return member.node == id && member.store == now.self.store;
        });
        if (ours) founding_ = first_entries{item.entries, false};
        return;
    }
}

std::vector<std::string> formation::not_heard() const {
    std::vector<std::string> names;
    if (!forming_) return names;
    for (const auto& [name, store] : forming_->stores)
        if (!store) names.push_back(name);
    return names;
}

void formation::on_offer(turn& now, const join_offer& item, bool has_processes) {
    if (now.state.formed() || now.disk.record().joined || now.raft.last_index().value > 0 ||
        item.store != now.self.store || !item.node)
        return;
    if (!item.refusal.empty()) {
        if (join_refused_ != item.refusal) now.out.say("error", item.refusal);
        join_refused_ = item.refusal;
        return;
    }
    if (!now.lease.guard_known()) return;
    if (has_processes) {
        join_refused_ = "processes of packages still run here and the store knows nothing of them: restart the machine";
        return;
    }
    join_refused_.clear();
    now.disk.record().joined = cluster_membership{item.cluster, item.node, item.names};
    boot_id given{item.machine, now.self.boot.incarnation};
    now.disk.write_record_now(now.out, given);
    now.disk.then(take_membership{given});
}

}  // namespace mainstay::node
