#include "policy/forecast.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/configuration.hpp"
#include "cluster/refusal_words.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/unfit_node.hpp"
#include "consensus/voters.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/syntax/changes.hpp"
#include "policy/explain.hpp"
#include "policy/forecaster.hpp"
#include "policy/next_nodes.hpp"
#include "policy/own_monitor.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

using cluster::node_status;

namespace {

// The forecast looks this far ahead. A timer that fires later is not shown as a consequence.
constexpr duration horizon{3'600'000'000};
constexpr int rounds_max = 20'000;

}  // namespace

std::string to_text(const span& item) {
    auto text = fmt::format("{:.2f} s", static_cast<double>(item.known.count()) / 1e6);
    for (const auto& term : item.unknown) text.append(" + ").append(term);
    return text;
}

result<forecast> foresee(const cluster::state& now, const outset& from, const std::vector<happening>& happenings) {
    if (!now.formed()) return mainstay::fail("there is no cluster yet");
    auto leader = now.nodes.find(from.leader);
    if (leader == now.nodes.end() || leader->second.status != node_status::up)
        return mainstay::fail("nobody leads the cluster now, so nothing would be decided: hactl status");
    return forecaster(now, from).run(happenings);
}

namespace {

// A cluster that has just been formed: all nodes are up, and nothing runs yet.
result<std::pair<cluster::state, outset>> just_formed(const std::string& canonical) {
    auto config = cluster::parse_canonical(canonical);
    if (!config) return std::unexpected(config.error());
    cluster::state state;
    cluster::found_cluster founding{cluster_id{1}, {canonical, {}}};
    outset from;
    from.voters.kind = cluster::kind_of(tie_break_of(config->cluster));
    for (const auto& item : config->cluster.nodes) {
        auto id = node_id{static_cast<std::uint32_t>(founding.first.ids.size() + 1)};
        founding.first.ids.emplace_back(item.name, id);
        if (from.voters.voters.size() < consensus::voters_max) from.voters.voters.push_back({id, store_id{id.value}});
    }
    cluster::command item;
    item.actor = "founder";
    item.body = founding;
    auto outcome = cluster::apply(state, log_index{1}, {{}, consensus::payload{encode(item)}});
    if (!outcome.accepted) return mainstay::fail(outcome.refusal);
    from.leader = founding.first.ids.front().second;
    log_index index{1};
    auto write = [&](consensus::entry_body body) {
        index.value += 1;
        (void)cluster::apply(state, index, {{}, std::move(body)});
    };
    for (const auto& node : config->cluster.nodes) {
        auto id = state.find_node(node.name);
        consensus::boot_entry life;
        life.node = id;
        life.boot = {1, 1};
        life.store = store_id{id.value};
        life.feature_level = own_feature_level;
        if (!node.watchdog_device.empty()) life.watchdog = node.watchdog_timeout;
        write(life);
        for (const auto& subnet : state.monitored_subnets()) {
            cluster::command told;
            told.body = cluster::subnet_seen{id, life.boot, subnet, is_on(node, subnet)};
            write(consensus::payload{encode(told)});
        }
    }
    return std::pair{std::move(state), from};
}

void put_as_described(const cluster::state& state, cluster::package_state& item, const described::instance& told) {
    item.switching = told.switching;
    for (const auto& name : told.disabled_on)
        if (auto id = state.find_node(name)) item.node_off[id] = {};
    auto owner = state.nodes.find(state.find_node(told.node));
    if (owner == state.nodes.end() || owner->second.halted) return;
    item.phase = cluster::package_phase::running;
    item.generation = generation{1};
    item.owner = owner->first;
    item.owner_boot = owner->second.boot;
}

}  // namespace

result<forecast> foresee_first(const std::string& canonical, const std::vector<happening>& then) {
    auto formed = just_formed(canonical);
    if (!formed) return std::unexpected(formed.error());
    std::vector<happening> all{nothing_new{}};
    all.insert(all.end(), then.begin(), then.end());
    return forecaster(formed->first, formed->second).run(all);
}

result<forecast> foresee_described(const described& told) {
    auto formed = just_formed(told.canonical);
    if (!formed) return std::unexpected(formed.error());
    auto& state = formed->first;
    for (auto& [id, node] : state.nodes) node.halted = told.nodes_down.contains(node.name);
    for (auto& [id, subnets] : state.subnets)
        for (auto& [name, subnet] : subnets) subnet.up = false;
    for (const auto& item : told.subnets)
        if (auto id = state.find_node(item.node)) state.subnets[id][item.name].up = item.up;
    for (const auto& item : told.resources)
        if (auto id = state.find_node(item.node)) state.resources[item.name][id] = {item.up ? 1 : 0, {}};
    for (auto& [name, item] : state.packages)
        if (auto found = told.packages.find(name); found != told.packages.end())
            put_as_described(state, item, found->second);
    return forecaster(state, formed->second).run({nothing_new{}});
}

forecaster::forecaster(const cluster::state& now, const outset& from)
    : state_(now),
      from_(from),
      times_(now.times()),
      voters_(from.voters),
      links_gone_(from.links_gone),
      origin_(from.now) {
    seen_.now = from.now;
    seen_.wall = from.wall;
    seen_.self = from.leader;
    seen_.is_forecast = true;
    for (const auto& [id, item] : state_.nodes) {
        if (item.status == node_status::up || state_.is_detached(id)) continue;
        dead_.insert(id);
        auto since = duration{std::max<std::int64_t>(from.wall.us - item.status_by.when.us, 0)};
        if (item.status == node_status::lost) set_lost_for_sure(id, from.now - since);
    }
    for (const auto& [name, item] : state_.packages) {
        // A package on a lost node counts as running nowhere.
        before_[name] = item.active() && !is_lost(item) ? item.owner : node_id{};
        gaps_[name].serving = serves(item);
        gaps_[name].interrupted = item.phase == cluster::package_phase::halting;  // its outage counts from now
        if (is_adding_a_part(state_, name)) doubtful_[name] = "is still starting a part that was added";
        if (auto part = cluster::failed_to_add(state_, name); !part.empty())
            doubtful_[name] = "did not take " + part + " when it was added";
        for (const auto& resource : state_.find_package(name)->generic_resources)
            if (auto value = value_by_own_monitor(state_, name, resource)) own_values_[name][resource.name] = *value;
        if (cluster::has_unproven_check(state_, name))
            doubtful_[name] = "has not passed its check since it was changed";
        if (cluster::fails_changed_check(state_, name)) doubtful_[name] = "fails a check that was changed while it ran";
        // If a node has the address, that is the first reason of why_unfit(), and the forecast knows what follows.
        if (auto conflict = cluster::address_conflict(state_, name);
            !conflict.empty() && conflict == cluster::why_unfit(state_, name, state_.packages.at(name).owner))
            doubtful_[name] = "has an address that another machine has too";
    }
}

result<forecast> forecaster::run(const std::vector<happening>& happenings) {
    for (const auto& item : happenings) {
        origin_ = seen_.now;
        at_ = {};
        out_.happenings.emplace_back();
        auto wrong = stopped_ ? "nobody decides any more: " + out_.stopped : begin(item);
        if (!wrong.empty()) {
            bool several = happenings.size() > 1 && !out_.happenings.back().empty();
            return mainstay::fail(several ? out_.happenings.back() + ": " + wrong : wrong);
        }
        wrong = settle();
        if (!wrong.empty()) return mainstay::fail(wrong);
    }
    conclude();
    return std::move(out_);
}

std::string forecaster::begin(const happening& item) {
    if (const auto* node = std::get_if<node_fails>(&item)) return fail(node->node);
    if (const auto* node = std::get_if<node_returns>(&item)) return come_back(node->node);
    if (const auto* package = std::get_if<package_fails>(&item)) return fail(package->package);
    if (const auto* script = std::get_if<script_ends>(&item)) return end_script(*script);
    if (const auto* link = std::get_if<link_fails>(&item)) return fail_link(*link);
    if (std::holds_alternative<nothing_new>(item)) {
        out_.happenings.back() = "as things stand";
        return {};
    }
    const auto& wish = std::get<asked>(item);
    if (auto wrong = against_sending(state_, wish.body); !wrong.empty()) return wrong;
    if (const auto* told = std::get_if<cluster::subnet_seen>(&wish.body); told != nullptr && !told->up)
        lose_subnets(told->node, {told->subnet});
    auto former = state_.config.packages;
    auto outcome = say(wish.body, wish.actor);
    if (outcome.configuration_changed) replace_services(former);
    auto title = out_.entries.back().text;
    auto refused = std::min(title.find(cluster::refused_because), title.find(cluster::no_change_because));
    out_.happenings.back() = title.substr(0, refused);
    return outcome.accepted ? std::string() : outcome.refusal;
}

// A service that gets another command is halted and started again. That is an outage of its package, and of the
// packages that need it.
void forecaster::replace_services(const std::vector<package_config>& former) {
    for (const auto& from : former) {
        const auto* to = state_.find_package(from.name);
        if (to == nullptr) continue;
        // With a new name it may still be the same server.
        auto is_server = [](const part& item) { return item.kind == part_kind::service || is_script(item.kind); };
        const auto coming = parts_only_in(*to, from);
        for (const auto& going : parts_only_in(from, *to)) {
            if (!is_server(going) || std::none_of(coming.begin(), coming.end(), is_server)) continue;
            for (auto& [name, item] : state_.packages) {
                const auto* config = state_.find_package(name);
                bool feels_it = config != nullptr && (config->name == from.name || config->needs(from.name));
                if (!feels_it || !serves(item)) continue;
                gaps_[name].interrupted = true;
                gaps_[name].total.unknown.push_back("restart " + name_of(going) + " of " + from.name);
            }
        }
    }
}

std::string forecaster::settle() {
    for (int i = 0; i < rounds_max; ++i) {
        nodes_act();
        if (decide()) continue;
        if (go_on()) continue;
        tend_voters();
        return {};
    }
    return fmt::format("it does not come to rest within {} steps", rounds_max);
}

bool forecaster::decide() {
    look_again_ = never;
    if (stopped_ || !alive(seen_.self)) return false;
    auto found = policy::decide(planner_, state_, seen_);
    look_again_ = found.look_again;
    for (auto& item : found.decisions) say(std::move(item.body), decided_by);
    return !found.decisions.empty();
}

bool forecaster::go_on() {
    auto due = queue_.empty() ? never : queue_.begin()->first.first;
    if (look_again_ < due) {
        if (look_again_ - origin_ > horizon) return false;
        to({std::max(look_again_ - origin_, at_.known), {}});
        return true;
    }
    if (queue_.empty()) return false;
    auto item = std::move(queue_.begin()->second);
    queue_.erase(queue_.begin());
    to(item.when);
    happens(item);
    return true;
}

void forecaster::to(span when) {
    at_ = std::move(when);
    seen_.now = origin_ + at_.known;
    seen_.wall = wall_time{from_.wall.us + (seen_.now - from_.now).count()};
}

span forecaster::later(duration known) const {
    auto out = at_;
    out.known += known;
    return out;
}

span forecaster::later(std::string unknown) const {
    auto out = at_;
    out.unknown.push_back(std::move(unknown));
    return out;
}

span forecaster::later(const std::optional<duration>& took, std::string otherwise) const {
    return took ? later(*took) : later(std::move(otherwise));
}

void forecaster::schedule(pending item) {
    auto due = origin_ + item.when.known;
    queue_.emplace(std::pair{due, queued_++}, std::move(item));
}

cluster::applied forecaster::say(cluster::command_body body, const std::string& actor) {
    cluster::command item;
    item.when = seen_.wall;
    item.actor = actor;
    item.body = std::move(body);
    return write(consensus::payload{encode(item)});
}

cluster::applied forecaster::write(consensus::entry_body body) {
    consensus::entry item{{}, std::move(body)};
    auto outcome = cluster::apply(state_, log_index{state_.applied.value + 1}, item);
    state_.former_links.reset();  // assume that the new links work
    auto what = cluster::describe(state_, item, outcome);
    out_.entries.push_back(
        {out_.happenings.size() - 1, at_, what.event, what.severity, what.text, what.package, what.node});
    if (outcome.configuration_changed && state_.times().lease != times_.lease) from_.times_since.reset();
    if (outcome.configuration_changed) times_ = state_.times();
    follow_services();
    return outcome;
}

// Adds a line to the forecast that the real log would not contain.
void forecaster::tell(std::string text, std::string event, std::string severity, node_id node) {
    auto name = node ? state_.node_name(node) : std::string();
    out_.entries.push_back(
        {out_.happenings.size() - 1, at_, std::move(event), std::move(severity), std::move(text), {}, name});
    follow_services();
}

bool forecaster::is_lost(const cluster::package_state& item) const {
    return !runs_its_packages(item.owner) ||
           (item.phase == cluster::package_phase::running && !item.failing && !serves(item));
}

// Notes after each step which packages serve clients.
void forecaster::follow_services() {
    auto current = out_.happenings.size() - 1;
    for (const auto& [name, item] : state_.packages) {
        auto& own = gaps_[name];
        bool serving = serves(item);
        // The node may still run the package, but no client reaches an address on a link that has failed.
        bool cut = cut_off_.contains(item.owner);
        if (const auto* config = cut || !subnets_lost_.empty() ? state_.find_package(name) : nullptr)
            for (const auto& address : relocatable_addresses(state_.config.cluster, *config))
                serving = serving && !subnets_lost_.contains({item.owner, address.subnet}) &&
                          !(cut && subnets_gone(item.owner).contains(address.subnet));
        if (serving == own.serving) continue;
        own.serving = serving;
        if (!serving) {
            own.interrupted = true;
            own.since = at_;
            own.since_happening = current;
        } else if (own.interrupted && own.since_happening == current) {
            own.total.known += at_.known - own.since.known;
            for (const auto& term : at_.unknown)
                if (std::count(own.since.unknown.begin(), own.since.unknown.end(), term) == 0)
                    own.total.unknown.push_back(term);
        } else if (own.interrupted) {
            own.total.unknown.push_back("until " + out_.happenings.back());
        }
    }
}

void forecaster::conclude() {
    const auto made = planner_.look(state_);
    for (const auto& config : state_.config.packages) {
        for (const auto& name : state_.instances(config)) {
            auto found = state_.packages.find(name);
            if (found == state_.packages.end()) continue;
            const auto& own = gaps_[name];
            forecast_package item;
            item.name = name;
            item.before = before_[name];
            bool runs_on = !stopped_ || (outlasts_quorum(found->second.owner) && serves(found->second));
            bool there = found->second.active() && !is_lost(found->second) && runs_on;
            item.after = there ? found->second.owner : node_id{};
            item.interrupted = own.interrupted;
            if (own.interrupted && own.serving) item.outage = own.total;
            item.reason = stopped_ && !there ? out_.stopped : headline(state_, made, name);
            for (const auto& entry : out_.entries)
                if (there && !own.serving && entry.text.starts_with("the start of " + name + " waits"))
                    item.reason = entry.text;
            out_.packages.push_back(std::move(item));
        }
    }
    out_.after = std::move(state_);
}

}  // namespace mainstay::policy
