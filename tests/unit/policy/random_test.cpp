// Random clusters with dependencies, exclusions, weights and faults, driven by decide() alone until
// nothing is left to do. A slow and obvious look at the result says whether it is right: nothing
// excluded or too heavy side by side at any moment, everything needed is there, nothing is down that
// could run as things stand, nothing was halted for an equal or for nothing, and nothing moves any more. At each step
// every package is planned on the very node that a slow reference says (placement_reference.hpp).
#include <algorithm>
#include <map>
#include <set>

#include "cluster/apply.hpp"
#include "cluster/configuration.hpp"
#include "placement_reference.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"
#include "policy/forecast.hpp"
#include "policy/next_nodes.hpp"
#include "policy/plan.hpp"
#include "policy/protection.hpp"
#include "random_base.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using cluster::package_phase;
using cluster::report;
using place = dependency_config::place;

namespace {

class random_cluster : small::random_base {
public:
    // Tangled: several needs of one package, priorities in any order.
    explicit random_cluster(std::uint32_t seed, bool tangled = false) : random_base(seed), tangled_(tangled) {
        nodes_ = 2 + below(4);
        packages_ = 2 + below(8);
        draw_sites();
        auto outcome = found();
        constexpr int tries_max = 200;
        for (int i = 0; tangled && i < tries_max && !outcome.accepted; ++i) outcome = found();
        INFO(outcome.refusal);
        REQUIRE(outcome.accepted);
        for (std::uint32_t i = 1; i <= nodes_; ++i) boot(node_id{i});
        view_.self = node_id{1};
    }

    void storm(int events) {
        settle();
        for (int i = 0; i < events; ++i) {
            event();
            settle();
        }
    }

    // What is foreseen when a node fails, and what comes of it step by step: for each node in turn.
    void foresee_each_failure() const {
        std::set<node_id> up;
        for (const auto& [id, node] : state_.nodes)
            if (node.status == cluster::node_status::up) up.insert(id);
        auto timeless = state_;  // nothing is known of how long things take: they end in the order they began
        for (auto& [name, item] : timeless.packages) item.start_took = item.halt_took = std::nullopt;
        for (node_id victim : up) {
            policy::outset from{view_.now, view_.wall, {}, {}};
            from.voters.kind = consensus::tie_break::proof;
            for (node_id id : up) from.voters.voters.push_back({id, store_id{id.value}});
            from.leader = *up.begin() == victim ? *up.rbegin() : *up.begin();
            if (from.leader == victim) continue;
            auto seen = policy::foresee(timeless, from, {policy::node_fails{victim}});
            CAPTURE(victim.value, state_.configuration_text, (seen ? std::string() : seen.error().message));
            REQUIRE(seen);
            auto real = *this;
            real.view_.self = from.leader;
            real.view_.silent[victim] = true;
            real.settle_ideally();
            for (const auto& item : seen->packages) {
                const auto& now = real.state_.packages.at(item.name);
                CAPTURE(item.name, item.reason, policy::explain(real.state_, item.name).headline);
                REQUIRE(item.after == (now.active() ? now.owner : node_id{}));
                REQUIRE(seen->after.packages.at(item.name).phase == now.phase);
            }
        }
    }

    // Loses each node whose loss the status calls harmless. Returns how many that were.
    [[nodiscard]] int lose_each_spare_node() const {
        policy::standing now;
        now.self = view_.self;
        now.at = view_.wall;
        now.tie = cluster_config::tie::proof;
        for (const auto& [id, node] : state_.nodes) now.present.insert(id);
        now.heard_on["eth0"] = now.voters = now.present;
        int lost = 0;
        for (const auto& fault : policy::single_faults(state_, now)) {
            const auto victim = state_.find_node(fault.name);
            if (!victim || !fault.why.empty()) continue;
            auto real = *this;
            real.view_.self = node_id{victim.value % nodes_ + 1};
            real.view_.silent[victim] = true;
            real.settle_ideally();
            CAPTURE(fault.name);
            CHECK_THAT(left_down_in(real.state_, victim), Catch::Equals(""));
            ++lost;
        }
        return lost;
    }

    // Makes each move that is not refused, or only for how it would end. Returns how many that were.
    [[nodiscard]] int make_each_move() const {
        int moves = 0;
        for (const auto& [name, item] : state_.packages)
            for (std::uint32_t i = 0; item.active() && i <= nodes_; ++i) {
                const cluster::package_move move{name, i == 0 ? "" : "n" + std::to_string(i)};
                auto real = *this;
                if (!real.say(move).accepted) continue;
                const auto refusal = policy::against_sending(state_, move);
                if (!refusal.empty() && refusal.find("halted on the way") == std::string::npos) continue;
                real.settle_ideally();
                const auto down = left_down_in(real.state_, {});
                CAPTURE(move.package, move.node, refusal, down);
                CHECK(down.empty() == refusal.empty());
                ++moves;
            }
        return moves;
    }

    // Gives each other command that may move packages. Only a package that it has named may stay down.
    [[nodiscard]] int give_each_command() const {
        int given = 0;
        for (const auto& [name, item] : state_.packages) {
            const auto package = cluster::package_of(name);
            given += give(cluster::package_halt_asked{package}, "halt " + package, package);
            for (std::uint32_t i = 0; i <= nodes_; ++i) {
                const auto node = i == 0 ? "" : "n" + std::to_string(i);
                const auto words = std::string(package).append(" ").append(node);
                given += give(cluster::package_pin{package, node, "test", {}}, "pin " + words);
                given += give(cluster::package_switching{package, node, true}, "enable " + words);
                given += give(cluster::package_switching{package, node, false}, "disable " + words);
                given += give(cluster::package_start_asked{package, node}, "start " + words);
            }
        }
        return given;
    }

private:
    [[nodiscard]] int give(const cluster::command_body& asked, const std::string& words,
                           const std::string& halted = {}) const {
        auto real = *this;
        if (!real.say(asked).accepted || !policy::against_sending(state_, asked).empty()) return 0;
        real.settle_ideally();
        std::string told;
        for (const auto& line : policy::side_effects(state_, asked)) told += line + '\n';
        std::set<std::string> named;
        for (const auto& [name, item] : state_.packages)
            if (cluster::package_of(name) == halted || told.find(name + " is halted") != std::string::npos)
                named.insert(name);
        CAPTURE(words, told);
        CHECK_THAT(left_down_in(real.state_, {}, named), Catch::Equals(""));
        return 1;
    }

    [[nodiscard]] std::string left_down_in(const cluster::state& after, node_id lost,
                                           const std::set<std::string>& except = {}) const {
        for (const auto& [name, item] : state_.packages) {
            if (except.contains(name)) continue;
            const bool ends_with_node = item.owner == lost && state_.find_package(name)->everywhere();
            if (item.active() && !ends_with_node && after.packages.at(name).phase != package_phase::running)
                return policy::explain(after, name).headline + '\n' + as_it_stands();
        }
        return {};
    }

    cluster::applied found() {
        cluster::found_cluster founding;
        founding.cluster = cluster_id{7};
        founding.first.text = text();
        for (std::uint32_t i = 1; i <= nodes_; ++i)
            founding.first.ids.emplace_back("n" + std::to_string(i), node_id{i});
        return say(founding);
    }

    // Every start ends in running, every halt in halted, every fence in power-off: one after the other, as they began.
    void settle_ideally() {
        constexpr int rounds_max = 1'000;
        std::vector<std::pair<std::string, package_phase>> under_way;
        for (int i = 0; i < rounds_max; ++i) {
            std::vector<cluster::fence_request> fences;
            auto found = policy::decide(state_, view_);
            for (const auto& item : found.decisions) {
                say(item.body);
                if (const auto* fence = std::get_if<cluster::fence_request>(&item.body)) fences.push_back(*fence);
            }
            for (const auto& [name, item] : state_.packages) {
                bool here = item.active() && state_.nodes.at(item.owner).status == cluster::node_status::up;
                bool moving = item.phase == package_phase::starting || item.phase == package_phase::halting;
                std::pair entry{name, item.phase};
                if (here && moving && std::find(under_way.begin(), under_way.end(), entry) == under_way.end())
                    under_way.push_back(entry);
            }
            for (const auto& fence : fences)
                under_way.emplace_back(std::to_string(fence.id), package_phase::halt_failed);
            if (!found.decisions.empty()) continue;
            if (under_way.empty()) return;
            auto [name, phase] = under_way.front();
            under_way.erase(under_way.begin());
            if (phase == package_phase::halt_failed) {
                say(cluster::fence_result{std::stoull(name), cluster::fence_outcome::off_confirmed, "s", ""});
                continue;
            }
            const auto& item = state_.packages.at(name);
            if (phase == package_phase::halting) {
                ended(name);
            } else if (item.phase == phase) {
                say(cluster::package_report{name, item.generation, item.owner, report::running, ""});
            }
        }
        FAIL("decides for ever:\n" << state_.configuration_text);
    }

    std::string text() {
        std::string out = "cluster_name random\n" + site_names();
        bool limited = chance(50);
        for (std::uint32_t i = 1; i <= nodes_; ++i) {
            out += "node_name n" + std::to_string(i) + "\nnetwork_interface eth0\nheartbeat_ip 10.0.0." +
                   std::to_string(i) + "/24\n" + site_of_node();
            if (limited) out += "capacity_name cpu\ncapacity_value " + std::to_string(2 + below(4)) + "\n";
        }
        out += "stonith_name s\nstonith_plugin stonith-exec\n";
        if (tangled_) return out + tangled_packages();
        bool exclusive = chance(40);
        for (std::uint32_t i = 1; i <= packages_; ++i) out += package(i, exclusive && i <= 2);
        return out;
    }

    // As SG allows it, but for what can run nowhere: that is refused, and drawn again.
    std::string tangled_packages() {
        std::vector<std::uint32_t> ranks(packages_);
        for (std::uint32_t i = 0; i < packages_; ++i) ranks[i] = chance(60) ? i + 1 : UINT32_MAX;
        std::shuffle(ranks.begin(), ranks.end(), dice_);
        std::vector<bool> everywhere(packages_);
        for (std::uint32_t i = 0; i < packages_; ++i) everywhere[i] = chance(15);
        // Nothing says whether min_package_node counts instances that are to start as well.
        bool may_balance = std::count(everywhere.begin(), everywhere.end(), true) == 0;
        auto first = below(packages_);
        auto second = (first + 1 + below(packages_ - 1)) % packages_;
        bool exclusive = chance(30) && ranks[first] != ranks[second] && !everywhere[first] && !everywhere[second];
        const char* excluded_on = chance(70) ? "same_node" : "all_nodes";
        auto needs = tangled_needs(ranks, everywhere);
        auto has_to_do_with_others = [&](std::uint32_t i) {
            auto own = "dependency_condition p" + std::to_string(i + 1) + " = UP\n";
            return (exclusive && (i == first || i == second)) || !needs[i].empty() ||
                   std::any_of(needs.begin(), needs.end(),
                               [&](const auto& text) { return text.find(own) != std::string::npos; });
        };
        std::string out;
        for (std::uint32_t i = 0; i < packages_; ++i) {
            out += "package_name p" + std::to_string(i + 1) + "\n";
            bool balances = may_balance && ranks[i] == UINT32_MAX && !has_to_do_with_others(i) && chance(50);
            out += everywhere[i] ? "package_type multi_node\n"
                   : balances    ? "failover_policy min_package_node\n"
                                 : site_policy();
            if (chance(60)) out += node_list();
            if (!balances && chance(50)) {
                out += "weight_name cpu\nweight_value " + std::to_string(1 + below(2)) + "\n";
            } else if (!everywhere[i] && chance(50)) {
                out += "failback_policy automatic\n";
            }
            if (ranks[i] != UINT32_MAX && !everywhere[i]) out += "priority " + std::to_string(ranks[i]) + "\n";
            if (!everywhere[i] && chance(15)) out += "failover_limit 1\nfailover_limit_time 7200s\n";
            if (exclusive && (i == first || i == second))
                out += "dependency_name x\ndependency_condition p" + std::to_string((i == first ? second : first) + 1) +
                       " = DOWN\ndependency_location " + excluded_on + "\n";
            out += needs[i] + "run_script /x\n";
        }
        return out;
    }
    // SG 5.7: what is needed on another node, or on any, is as important as what needs it, and what needs that.
    std::vector<std::string> tangled_needs(const std::vector<std::uint32_t>& ranks,
                                           const std::vector<bool>& everywhere) {
        static const char* places[] = {"same_node", "any_node", "different_node"};
        auto important = ranks;
        std::vector<std::string> out(packages_);
        for (std::uint32_t i = packages_; i-- > 0;)
            for (std::uint32_t other = 0; other < i; ++other) {
                if (!chance(120 / packages_) || (everywhere[i] && !everywhere[other])) continue;
                auto name = "p" + std::to_string(other + 1);
                bool anywhere = everywhere[other] || ranks[other] <= important[i];
                important[other] = std::min(important[other], important[i]);
                const auto* where = places[anywhere ? below(3) : 0];
                for (const auto* text : {"dependency_name ", name.c_str(), "\ndependency_condition ", name.c_str(),
                                         " = UP\ndependency_location ", where, "\n"})
                    out[i] += text;
            }
        return out;
    }

    std::string package(std::uint32_t index, bool exclusive) {
        std::string out = "package_name p" + std::to_string(index) + "\n";
        bool everywhere = !exclusive && index == 1 && chance(30);
        if (everywhere) out += "package_type multi_node\n";
        if (!everywhere) out += site_policy();
        if (chance(70)) out += node_list();
        bool heavy = chance(50);
        if (heavy) out += "weight_name cpu\nweight_value " + std::to_string(1 + below(2)) + "\n";
        if (exclusive) {
            return out + excludes(index) + "run_script /x\n";
        }
        bool same = true;
        if (index > 1 && chance(50)) {
            auto [text, on_same] = needs(index);
            same = on_same;
            out += text;
        }
        if (same && chance(40)) out += "priority " + std::to_string(100 - index) + "\n";
        if (index > 1 && !heavy && chance(60)) out += "failback_policy automatic\n";
        if (!everywhere && chance(25)) out += "failover_limit 1\nfailover_limit_time 7200s\n";
        return out + "run_script /x\n";
    }

    void event() {
        auto id = node_id{1 + below(nodes_)};
        auto& node = state_.nodes.at(id);
        switch (below(11)) {
            case 9:
            case 10:
                say(cluster::package_pin{any_package(), chance(70) ? any_node() : "", "test", {}});
                break;
            case 0:
            case 1:
                if (node.status == cluster::node_status::up) {
                    say(cluster::node_lost{id, node.boot, "silence"});
                    settle();
                    boot(id);
                }
                break;
            case 2:
                say(cluster::package_move{any_package(), chance(50) ? any_node() : ""});
                break;
            case 3:
                say(cluster::package_halt_asked{any_package()});
                break;
            case 4:
                say(cluster::package_start_asked{any_package(), chance(50) ? any_node() : ""});
                break;
            case 5:
                say(cluster::package_switching{any_package(), chance(30) ? any_node() : "", chance(70)});
                break;
            case 6:
                say(cluster::node_admin{any_node(), chance(60)});
                break;
            default:
                for (auto& [name, item] : state_.packages)
                    if (item.phase == package_phase::running && chance(30)) {
                        say(cluster::package_report{name, item.generation, item.owner, report::service_failed, ""});
                        if (item.phase == package_phase::halting) ended(name);
                        break;
                    }
                break;
        }
    }

    void ended(const std::string& name) {
        const auto& item = state_.packages.at(name);
        say(cluster::package_report{name, item.generation, item.owner, report::halted, ""});
    }

    // What decide() wants is done, one thing after the other, until it wants nothing more.
    void settle() {
        constexpr int rounds_max = 200;
        begun_.clear();
        gave_way_.clear();
        start_failed_ = false;
        for (const auto& [name, item] : state_.packages) begun_[name] = item.generation;
        for (int i = 0; i < rounds_max; ++i) {
            as_the_reference_says();
            auto found = policy::decide(state_, view_);
            std::erase_if(found.decisions,
                          [](const auto& item) { return std::holds_alternative<cluster::fence_request>(item.body); });
            bool under_way = std::any_of(state_.packages.begin(), state_.packages.end(), [](const auto& entry) {
                return entry.second.phase == package_phase::starting || entry.second.phase == package_phase::halting;
            });
            if (found.decisions.empty() && !under_way) {
                gave_way_to_something();
                return at_rest();
            }
            for (const auto& item : found.decisions) {
                if (const auto* start = std::get_if<cluster::package_start>(&item.body)) starts_right(*start);
                if (const auto* halt = std::get_if<cluster::package_halt>(&item.body))
                    if (!has_to_halt(halt->package)) gave_way_.push_back(halt->package);
                auto outcome = say(item.body);
                CAPTURE(outcome.refusal);
                REQUIRE(outcome.accepted);
                at_any_time();
            }
            // Some of what is under way ends, in no particular order.
            for (const auto& [name, item] : state_.packages) {
                if (item.phase == package_phase::halting) ended(name);
                if (item.phase != package_phase::starting || chance(30)) continue;
                bool runs = chance(95);
                start_failed_ = start_failed_ || !runs;
                say(cluster::package_report{name, item.generation, item.owner,
                                            runs ? report::running : report::start_exit_2, ""});
            }
            at_any_time();
        }
        FAIL("decides for ever:\n" << state_.configuration_text);
    }

    // For itself, or because something that it needs has to, may want to, or is gone.
    [[nodiscard]] bool has_to_halt(const std::string& name) const {
        const auto& item = state_.packages.at(name);
        const auto& config = *state_.find_package(name);
        bool wishes =
            item.wish.to_run() || item.wish.avoid || config.failback_policy == package_config::failback::automatic;
        if (item.phase != package_phase::running || wishes || !policy::why_leave(state_, item).empty()) return true;
        if (state_.nodes.at(item.owner).status != cluster::node_status::up) return true;
        return std::any_of(config.dependencies.begin(), config.dependencies.end(), [&](const auto& link) {
            return link.up && std::any_of(state_.packages.begin(), state_.packages.end(), [&](const auto& other) {
                       return cluster::package_of(other.first) == link.package && has_to_halt(other.first);
                   });
        });
    }
    [[nodiscard]] std::uint32_t rank(const std::string& name) const {
        return state_.find_package(name)->priority.value_or(UINT32_MAX);
    }
    // SG 5.10: what nothing else stood against was halted for something more important, and that has been started.
    void gave_way_to_something() const {
        if (start_failed_) return;  // that of what it gave way to
        for (const auto& name : gave_way_) {
            bool found = std::any_of(begun_.begin(), begun_.end(), [&](const auto& entry) {
                auto other = state_.packages.find(entry.first);
                return other != state_.packages.end() && other->second.generation > entry.second &&
                       rank(entry.first) < rank(name);
            });
            CAPTURE(name, policy::explain(state_, name).headline, state_.configuration_text);
            REQUIRE(found);
        }
    }

    [[nodiscard]] std::uint64_t weight(const package_config& config) const {
        auto found = config.weight.find("cpu");
        return found == config.weight.end() ? 0 : found->second;
    }
    [[nodiscard]] bool excluded(const package_config& config, node_id node) const {
        return std::any_of(config.dependencies.begin(), config.dependencies.end(), [&](const auto& link) {
            if (link.up) return false;
            const auto& other = state_.packages.at(link.package);
            return other.active() && (link.location == place::all_nodes || other.owner == node);
        });
    }
    [[nodiscard]] std::uint64_t room(node_id node, const std::string& without) const {
        std::uint64_t used = 0;
        for (const auto& [name, item] : state_.packages)
            if (name != without && item.active() && item.owner == node) used += weight(*state_.find_package(name));
        for (const auto& config : state_.config.cluster.nodes) {
            if (state_.find_node(config.name) != node || !config.capacities.contains("cpu")) continue;
            auto limit = config.capacities.at("cpu");
            return limit > used ? limit - used : 0;
        }
        return UINT64_MAX;
    }
    [[nodiscard]] bool needs_met(const package_config& config, node_id node) const {
        return std::all_of(config.dependencies.begin(), config.dependencies.end(), [&](const auto& link) {
            if (!link.up) return true;
            return std::any_of(state_.packages.begin(), state_.packages.end(), [&](const auto& entry) {
                const auto& [name, item] = entry;
                if (cluster::package_of(name) != link.package || item.phase != package_phase::running) return false;
                if (state_.nodes.at(item.owner).status != cluster::node_status::up) return false;
                if (link.location == place::same_node) return item.owner == node;
                return link.location == place::any_node || item.owner != node;
            });
        });
    }

    // Slow and by itself: the sites at which the package may be started now if nobody names a node, the best first; an
    // empty name stands for any.
    [[nodiscard]] std::vector<std::string> sites_of(const std::string& name, const package_config& config) const {
        using policy = package_config::failover;
        bool manual = config.failover_policy == policy::site_preferred_manual;
        if (!manual && config.failover_policy != policy::site_preferred) return {""};
        auto list = state_.candidates(name, config);
        auto home = site(state_.packages.at(name).owner);
        for (node_id node : list)
            if (home.empty() && mainstay::policy::judge(state_, name, node).eligible) home = site(node);
        if (home.empty()) return {""};
        return manual ? std::vector<std::string>{home} : std::vector<std::string>{home, ""};
    }
    [[nodiscard]] std::string site(node_id node) const {
        for (const auto& config : state_.config.cluster.nodes)
            if (state_.find_node(config.name) == node) return config.site;
        return {};
    }
    // Is the node one that pins and sites leave to policy?
    [[nodiscard]] bool left_to_policy(const std::string& name, const package_config& config, node_id node) const {
        auto held = state_.pins.find(name);
        if (held != state_.pins.end()) return held->second.node == node;
        auto sites = sites_of(name, config);
        return std::any_of(sites.begin(), sites.end(),
                           [&](const auto& wanted) { return wanted.empty() || wanted == site(node); });
    }

    // Nobody named the node: it is one that pins and sites leave.
    void starts_right(const cluster::package_start& start) const {
        const auto& name = start.package;
        const auto& config = *state_.find_package(name);
        CAPTURE(name, start.reason, start.node.value, state_.configuration_text);
        if (state_.packages.at(name).wish.node != start.node) REQUIRE(left_to_policy(name, config, start.node));
    }

    void as_the_reference_says() const {
        auto wanted = small::placement_reference(state_).everything();
        policy::plan made(state_);
        for (const auto& item : made.all()) {
            if (item.where == wanted.at(item.name())) continue;
            CAPTURE(item.name(), item.where.value, wanted.at(item.name()).value, made.reason(item), as_it_stands());
            REQUIRE(item.where == wanted.at(item.name()));
        }
    }
    [[nodiscard]] std::string as_it_stands() const {
        std::string out = state_.configuration_text;
        for (const auto& [name, item] : state_.packages)
            out += name + " " + to_string(item.phase) + " " + state_.node_name(item.owner) +
                   (item.switching ? "" : ", off") + (item.failing ? ", failing" : "") + "\n";
        return out;
    }

    void at_any_time() const {
        for (const auto& [name, item] : state_.packages) {
            if (!item.active()) continue;
            const auto& config = *state_.find_package(name);
            auto list = state_.candidates(name, config);
            CAPTURE(name, item.owner.value, state_.configuration_text);
            REQUIRE(std::find(list.begin(), list.end(), item.owner) != list.end());
            REQUIRE_FALSE(excluded(config, item.owner));
            REQUIRE(room(item.owner, name) >= weight(config));
        }
    }

    void at_rest() const {
        // What waits for a proof keeps its place.
        bool waits = std::any_of(state_.packages.begin(), state_.packages.end(), [this](const auto& entry) {
            return entry.second.active() && state_.nodes.at(entry.second.owner).status != cluster::node_status::up;
        });
        for (const auto& [name, item] : state_.packages) {
            const auto& config = *state_.find_package(name);
            CAPTURE(name, policy::explain(state_, name).headline, state_.configuration_text);
            if (item.phase == package_phase::running && state_.nodes.at(item.owner).status == cluster::node_status::up)
                REQUIRE(needs_met(config, item.owner));
            auto held = state_.failover_waits_until(config, item);
            if (waits || item.active() || !policy::wanted(state_, item) || (held && held->us > view_.wall.us)) continue;
            for (node_id node : state_.candidates(name, config)) {
                if (!policy::judge(state_, name, node).eligible || !left_to_policy(name, config, node)) continue;
                bool could = needs_met(config, node) && !excluded(config, node) && room(node, name) >= weight(config);
                CAPTURE(node.value);
                REQUIRE_FALSE(could);
            }
        }
    }

    bool tangled_ = false;
    bool start_failed_ = false;                // of any, since then
    std::map<std::string, generation> begun_;  // generations when settling began
    std::vector<std::string> gave_way_;        // what was halted since then although it could have stayed
};

}  // namespace

TEST_CASE("random clusters come to rest where they should be") {
    constexpr std::uint32_t clusters = 2'000 / FEWER_CLUSTERS;
    constexpr int events = 8;
    for (std::uint32_t seed = 1; seed <= clusters; ++seed) {
        CAPTURE(seed);
        random_cluster(seed).storm(events);
    }
}

TEST_CASE("random clusters of tangled packages come to rest where they should be") {
    constexpr std::uint32_t clusters = 1'500 / FEWER_CLUSTERS;
    constexpr int events = 8;
    for (std::uint32_t seed = 20'001; seed <= 20'000 + clusters; ++seed) {
        CAPTURE(seed);
        random_cluster(seed, true).storm(events);
    }
}

TEST_CASE("what is foreseen of a failure is what comes of it") {
    constexpr std::uint32_t clusters = 500 / FEWER_CLUSTERS;
    constexpr int events = 4;
    for (std::uint32_t seed = 10'001; seed <= 10'000 + clusters; ++seed) {
        CAPTURE(seed);
        random_cluster made(seed, seed % 2 == 0);
        made.storm(events);
        made.foresee_each_failure();
    }
}

TEST_CASE("no package stays down after a loss that was called harmless, or a move that was accepted") {
    constexpr int clusters = 500 / FEWER_CLUSTERS;
    int losses = 0;
    int moves = 0;
    for (std::uint32_t seed = 30'001; seed <= 30'000 + clusters; ++seed) {
        CAPTURE(seed);
        random_cluster made(seed, seed % 2 == 0);
        made.storm(6);
        losses += made.lose_each_spare_node();
        moves += made.make_each_move();
    }
    CHECK(losses > clusters);
    CHECK(moves > clusters);
}

TEST_CASE("no package stays down after a start, halt, pin, enable or disable that has not named it") {
    constexpr int clusters = 200 / FEWER_CLUSTERS;
    int given = 0;
    for (std::uint32_t seed = 40'601; seed <= 40'600 + clusters; ++seed) {
        CAPTURE(seed);
        random_cluster made(seed, seed % 2 == 0);
        made.storm(6);
        given += made.give_each_command();
    }
    CHECK(given > clusters);
}
