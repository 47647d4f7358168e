#include "runtime/admin/status.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "cluster/fail_fast.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/unfit_node.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/timing.hpp"
#include "model/value.hpp"
#include "node/peers/audience.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"
#include "policy/next_nodes.hpp"
#include "policy/protection.hpp"
#include "policy/start_in_doubt.hpp"
#include "runtime/admin/link_hints.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/admin/status_alarms.hpp"
#include "runtime/admin/status_fencing.hpp"
#include "runtime/admin/status_hints.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;
using cluster::node_status;
using cluster::package_phase;

// An ordered object copies all its members when it grows, and the daemon's loop waits for the status.
constexpr std::size_t members_max = 32;

json or_null(const std::string& text) { return text.empty() ? json(nullptr) : json(text); }

class status {
public:
    explicit status(const admin_backend& backend)
        : backend_(backend), core_(backend.core()), state_(core_.state()), links_(backend.links()), now_(boot_now()) {}

    json run() {
        auto out = json::object();
        out.get_ref<json::object_t&>().reserve(members_max);
        out["cluster"] = or_null(state_.config.cluster.name);
        out["formed"] = state_.formed();
        out["node"] = core_.name();
        out["version"] = MAINSTAY_VERSION;
        out["now"] = wall_now().us;
        if (!state_.formed()) {
            out["problem"] = or_null(backend_.initial_problem());
            out["waiting_for"] = core_.forming().not_heard();
        }
        auto waiting = core_.waiting_for(now_);
        const auto hints = status_hints(backend_, links_, waiting, now_);
        out["waiting"] = or_null(waiting);
        out["hints"] = hints;
        if (auto troubles = backend_.machine_troubles(); !troubles.empty()) out["machine_troubles"] = troubles;
        add_quorum(out);
        out["fencing"] = fencing_status(core_, now_);
        const auto standing = standing_of(core_, links_, now_);
        add_protection(out, standing);
        out["nodes"] = json::array();
        for (const auto& item : state_.config.cluster.nodes) out["nodes"].push_back(node(item.name));
        out["packages"] = json::array();
        const policy::plan plan(state_);
        policy::next_nodes next(state_, plan, wall_now());
        for (const auto& item : state_.config.packages)
            for (const auto& instance : state_.instances(item))
                if (state_.packages.contains(instance)) out["packages"].push_back(package(instance, item, plan, next));
        out["alarms"] = status_alarms(backend_, standing, out["packages"], now_);
        return out;
    }

private:
    [[nodiscard]] bool present(node_id id) const {
        return id == core_.self() || (seems_there(core_.look(now_), id) && !has_other_history(core_.look(now_), id));
    }

    // After a power failure of all nodes, the log calls a node up until the first leader has missed it.
    [[nodiscard]] bool is_unheard(node_id id) const {
        const auto* known = core_.heard().find(id);
        return ((known == nullptr || known->heard == time_point::min()) && !present(id)) ||
               daemon_stands_still(core_.look(now_), id);
    }

    [[nodiscard]] bool has_no_news_of(node_id id) const {
        return id != core_.self() && (!is_fresh() || is_unheard(id) || core_.reports_wait(id, now_));
    }

    // A leader with a quorum is heard: what this node knows of the others is of now.
    // Its service runs again. The log still has the stop, which ends when the node joins.
    [[nodiscard]] bool is_back_from_stop(const cluster::node_state& item, node_id id) const {
        return item.halted && cluster::is_shutdown(item.halted_by.actor) && is_joining(core_.look(), id);
    }
    [[nodiscard]] bool is_fresh() const { return is_led(core_.look(now_)); }

    void add_quorum(json& out) const {
        std::size_t voters = 0;
        std::size_t here = 0;
        if (!core_.log().active().empty()) {
            for (const auto& item : core_.log().active().back().set.voters) {
                ++voters;
                if (present(item.node) && mainstay::node::has_store(state_, item)) ++here;
            }
        }
        auto leader = core_.log().leader();
        bool fresh = is_fresh();
        out["quorum"] = {{"have", fresh}, {"needed", voters / 2 + 1}, {"voters", voters}, {"present", here}};
        const auto* leading = core_.look(now_).heard.find(leader);
        out["quorum"]["behind"] = !fresh || (leading != nullptr && leading->last.commit > state_.applied);
        out["quorum"]["pending"] = core_.has_pending_entries();
        if (!core_.log().active().empty()) {
            const auto& set = core_.log().active().back().set;
            out["quorum"]["tie_break"] = to_string(set.kind);
            out["quorum"]["version"] = set.version;
            out["quorum"]["members"] = json::array();
            for (const auto& item : set.voters) out["quorum"]["members"].push_back(state_.node_name(item.node));
        }
        out["leader"] = fresh ? json(state_.node_name(leader)) : json(nullptr);
        if (fresh) {
            auto heard = core_.log().leads() ? 0 : (now_ - core_.log().leader_heard()).count() / 1000;
            out["freshness"] = {
                {"applied_index", state_.applied.value}, {"leader_heard_ms", heard}, {"caught_up", core_.settled()}};
        } else {
            out["freshness"] = nullptr;
        }
        out["halted"] = state_.halted;
    }

    void add_protection(json& out, const policy::standing& now) const {
        json list = json::array();
        std::size_t survived = 0;
        for (const auto& item : faults_seen_here(state_, now, backend_.ports_shared())) {
            survived += item.why.empty() ? 1 : 0;
            list.push_back({{"kind", to_string(item.what)},
                            {"name", item.name},
                            {"survived", item.why.empty()},
                            {"why", or_null(item.why)}});
        }
        out["protection"] = {{"survived", survived}, {"faults", std::move(list)}};
    }

    [[nodiscard]] bool is_heard(const link_status& link, const peer_status& peer) const {
        return runtime::is_heard(core_, link, peer, now_);
    }

    json node(const std::string& name) const {
        auto id = state_.find_node(name);
        auto found = state_.nodes.find(id);
        json out{{"name", name}, {"id", id.value}};
        if (found == state_.nodes.end()) {
            out["state"] = "unknown";
            return out;
        }
        const auto& item = found->second;
        bool works = std::any_of(state_.packages.begin(), state_.packages.end(),
                                 [&](const auto& entry) { return entry.second.active() && entry.second.owner == id; });
        switch (item.status) {
            case node_status::unseen:
                out["state"] = "joining";
                break;
            case node_status::lost:
                out["state"] =
                    cluster::has_left(state_, id) || cluster::has_left_unhalted(state_, id) ? "left" : "lost";
                break;
            case node_status::fenced:
                out["state"] = "fenced";
                break;
            default:
                out["state"] = is_back_from_stop(item, id)                             ? "joining"
                               : item.halted || state_.halted                          ? (works ? "halting" : "halted")
                               : is_fresh() && has_other_history(core_.look(now_), id) ? "waiting"
                               : is_joining(core_.look(), id)                          ? "joining"
                               : (is_fresh() && !is_unheard(id)) || present(id)        ? "running"
                                                                                       : "unknown";
                break;
        }
        out["reason"] = item.halted     ? item.halted_by.actor + ": " + item.halted_by.reason
                        : state_.halted ? "the cluster is halted"
                                        : item.status_by.reason;
        out["since"] = item.halted ? item.halted_by.when.us : item.status_by.when.us;
        out["detached"] = nullptr;
        if (auto detached = state_.detached.find(id); detached != state_.detached.end()) {
            const auto& by = detached->second.by;
            out["state"] = detached->second.attach_asked_by.empty() ? "detached" : "attaching";
            out["reason"] = by.actor + (by.reason.empty() ? "" : ": " + by.reason);
            out["since"] = by.when.us;
            out["detached"] = {{"by", by.actor},
                               {"reason", by.reason},
                               {"since", by.when.us},
                               {"in_cluster", item.status == node_status::up}};
        }
        out["boot"] = std::to_string(item.boot.machine) + "." + std::to_string(item.boot.incarnation);
        if (!state_.config.cluster.sites.empty()) out["site"] = or_null(state_.site_of(id));
        out["on_battery"] = item.power_away;
        for (const auto& config : state_.config.cluster.nodes)
            if (config.name == name && (!config.watchdog_device.empty() || item.watchdog.count() > 0))
                out["watchdog"] = {{"device", config.watchdog_device}, {"timeout_us", item.watchdog.count()}};
        out["links"] = json::array();
        for (const auto& link : links_) add_link(out["links"], link, name);
        out["subnets"] = json::array();
        if (auto seen = state_.subnets.find(id); seen != state_.subnets.end() && item.status == node_status::up)
            for (const auto& [subnet, view] : seen->second)
                out["subnets"].push_back({{"subnet", subnet}, {"up", view.up}, {"since", view.since.us}});
        out["stonith"] = devices_status(core_, id, now_);
        for (const auto& each : state_.config.cluster.arbitrators)
            out["arbitrators"].push_back({{"name", each.name}, {"state", arbitrator_state(each.name, name, id)}});
        out["fencing"] = nullptr;
        auto fence = state_.fences.find(id);
        bool asked = !item.fence_asked_by.empty() && fence != state_.fences.end() && !fence->second.done;
        if (is_fresh() && (asked || (item.status == node_status::lost && state_.being_fenced(id))))
            out["fencing"] = {{"from", state_.node_name(fence->second.request.executor)},
                              {"since", fence->second.requested.us}};
        json packages = json::array();
        for (const auto& config : state_.config.packages) {
            auto entry = state_.packages.find(cluster::instance_name(config, state_.node_name(id)));
            if (entry != state_.packages.end() && entry->second.active() && entry->second.owner == id &&
                end_seen_here(entry->second, entry->first) != "halted")
                packages.push_back(config.name);
        }
        out["load"] = {{"used", packages.size()}, {"capacity", nullptr}};
        for (const auto& config : state_.config.cluster.nodes) {
            auto limit = config.name == name ? config.capacities.find(package_limit) : config.capacities.end();
            if (limit != config.capacities.end()) out["load"]["capacity"] = limit->second / weight_unit;
        }
        out["packages"] = std::move(packages);
        return out;
    }

    // A new daemon has to agree on a key with each peer, and then wait for its next beat.
    [[nodiscard]] bool has_just_begun_on(const link_status& link) const {
        constexpr duration first_contact{3'000'000};
        return now_ - core_.clock().started_at < first_contact + 2 * link.beat_period;
    }

    // As seen from here; the own node's link is as good as its worst living peer.
    void add_link(json& list, const link_status& link, const std::string& name) const {
        bool own = name == core_.name();
        bool any = false;
        bool was_heard = false;
        bool up = false;
        duration round_trip{0};
        double loss = 0;
        for (const auto& peer : link.peers) {
            if (!own && peer.name != name) continue;
            any = true;
            was_heard = was_heard || peer.heard != time_point::min();
            if (!is_heard(link, peer)) continue;
            up = true;
            round_trip = std::max(round_trip, peer.round_trip);
            loss = std::max(loss, peer.loss_percent);
        }
        if (!any) return;
        // We may hear a node that hears nothing on this link.
        up = up && (own || !is_fresh() || !state_.alarms.contains(cluster::link_alarm(link.name, name)));
        list.push_back({{"name", link.name},
                        {"up", up && !link.local_fault},
                        {"counts", counts(link.name)},
                        {"rtt_us", round_trip.count() > 0 ? json(round_trip.count()) : json(nullptr)},
                        {"loss_percent", loss}});
        if (own && link.local_fault) list.back()["text"] = link.text;
        if (!was_heard && !link.local_fault && has_just_begun_on(link)) list.back()["too_early"] = true;
        if (own && !up && !link.local_fault && (!is_fresh() || cluster::nodes_up(state_) == 1))
            list.back()["alone"] = true;
    }

    // D7: for quorum and leases; a slow link only vetoes fencing.
    [[nodiscard]] bool counts(const std::string& name) const {
        const auto& cluster = state_.config.cluster;
        for (const auto& link : effective_links(cluster))
            if (link.name == name) return timing_of(cluster, link).counts;
        return true;
    }

    // Each node asks by itself, and raises an alarm when it gets no answer.
    [[nodiscard]] const char* arbitrator_state(const std::string& name, const std::string& node, node_id id) const {
        if (!is_fresh() || !present(id)) return "unknown";
        if (state_.alarms.contains(cluster::arbitrator_alarm(name, node))) return "failed";
        auto own = core_.arbiters().find(name);
        return own != core_.arbiters().end() && own->second.answered != time_point::min() ? "ok" : "unknown";
    }

    static json who(const cluster::provenance& by) {
        return {{"by", by.actor}, {"reason", by.reason}, {"since", by.when.us}};
    }

    // Of a maintenance or a pin: where, who, why, and until when.
    template <class Item>
    [[nodiscard]] json kept_there(const Item& item) const {
        json out{{"node", state_.node_name(item.node)},
                 {"by", item.by.actor},
                 {"reason", item.by.reason},
                 {"since", item.by.when.us},
                 {"until", nullptr}};
        if (item.until) out["until"] = item.until->us;
        return out;
    }

    static json names_of(const std::vector<part_kind>& steps) {
        json out = json::array();
        for (auto step : steps) out.push_back(to_string(step));
        return out;
    }

    // A later `package disable` says that somebody knows.
    static bool is_down_unasked(const cluster::package_state& item) {
        const auto& off = item.switching_by;
        const bool was_halted = off.reason == "package halt" && item.start_by.when < off.when;
        return item.failed && !item.maintained && !was_halted && off.when <= item.phase_by.when;
    }

    // Of failover_limit, now; null without one.
    static json failovers(const package_config& config, const cluster::package_state& item) {
        const auto limit = cluster::failovers_allowed(config);
        if (limit == 0) return nullptr;
        auto span = config.failover_limit_time.count();
        auto now = wall_now().us;
        json out{{"used", 0}, {"limit", limit}, {"resets", nullptr}};
        for (const auto& when : item.failovers) {
            if (now - when.us >= span || when.us > now) continue;
            if (out["resets"].is_null()) out["resets"] = when.us + span;
            out["used"] = out["used"].get<int>() + 1;
        }
        return out;
    }

    // The log may not say so yet: a daemon that is alone can't go on with it.
    [[nodiscard]] bool runs_here(const cluster::package_state& item, const std::string& instance) const {
        auto found = core_.here().runners().find(instance);
        return item.phase == package_phase::starting && found != core_.here().runners().end() &&
               found->second.generation() == item.generation && found->second.phase() == node::runner_phase::running;
    }

    // Without a quorum the log does not learn that a package ends on this node. Returns failing, halting, halted
    // or failed; or nothing if the log's word holds.
    [[nodiscard]] std::string end_seen_here(const cluster::package_state& item, const std::string& instance) const {
        if (!item.active() || item.owner != core_.self() || item.owner_boot.machine != core_.boot().machine) return {};
        bool over = core_.here().is_over(instance, item.generation);
        if (!over && is_fresh() && !core_.reports_wait(item.owner, now_)) return {};
        auto found = core_.here().runners().find(instance);
        if (found == core_.here().runners().end() || found->second.generation() != item.generation)
            return over ? "halted" : "";
        auto phase = found->second.phase();
        if (phase == node::runner_phase::over) {
            auto left = core_.active_packages();
            return std::count(left.begin(), left.end(), instance) > 0 ? "failed" : "halted";
        }
        if (item.phase == package_phase::halting && is_fresh() && !core_.lease().is_lost()) return {};
        if (over || phase == node::runner_phase::halting || phase == node::runner_phase::undoing) return "halting";
        return found->second.has_failed() ? "failing" : "";
    }

    [[nodiscard]] std::string end_text(const std::string& end, const std::string& instance) const {
        if (end == "failing") return instance + " has failed here; the cluster's log does not know that yet";
        auto text = end == "failed" ? "the halt of " + instance + " has failed here"
                                    : instance + (end == "halted" ? " was halted here" : " is being halted here");
        return text + (core_.lease().is_lost() ? ": without a quorum its lease has ended"
                                               : "; the cluster's log does not know that yet");
    }

    // Without a leader the log does not learn of the boot. This node knows better.
    [[nodiscard]] bool ended_with_former_boot(const cluster::package_state& item) const {
        return item.active() && item.owner == core_.self() && item.owner_boot.machine < core_.boot().machine;
    }

    // What ran there may run or not, and waits for a proof; or it ran here before this machine booted.
    [[nodiscard]] bool is_out_of_reach(const cluster::package_state& item) const {
        if (item.owner == core_.self()) return ended_with_former_boot(item);
        auto found = state_.nodes.find(item.owner);
        return found != state_.nodes.end() && found->second.status == node_status::lost;
    }

    // A halt that was asked for does not begin while the service of a detached node is stopped.
    [[nodiscard]] bool is_unwatched(const cluster::package_state& item) const {
        if (ended_with_former_boot(item)) return false;
        return state_.is_detached(item.owner) && (item.phase == package_phase::running || is_out_of_reach(item));
    }

    // Of the state that is shown: a package is lost since its node is, not since it was started there.
    [[nodiscard]] wall_time since_of(const cluster::package_state& item, bool lost) const {
        auto found = state_.nodes.find(item.owner);
        bool of_node = lost && found != state_.nodes.end() && found->second.status == node_status::lost;
        return of_node ? std::max(item.phase_by.when, found->second.status_by.when) : item.phase_by.when;
    }

    // A change has taken a script out of the running package, and its stop has not ended yet.
    [[nodiscard]] bool stops_a_script(const std::string& instance) const {
        const auto& item = state_.packages.at(instance);
        const auto leaving = state_.leaving.find(instance);
        return item.phase == package_phase::running && leaving != state_.leaving.end() &&
               leaving->second.generation == item.generation &&
               std::any_of(leaving->second.parts.begin(), leaving->second.parts.end(),
                           [](const auto& part) { return part.first.starts_with("external_"); });
    }

    // The log has no news of single parts while a package starts or halts, or while its node is out of reach.
    static const char* state_of_parts(const json& package) {
        for (const char* same : {"running", "starting", "halting", "halted"})
            if (package["state"] == same) return same;
        return package["state"] == "waiting" ? "halted" : "unknown";
    }

    void add_parts(const std::string& instance, const package_config& config, json& package) const {
        const auto& item = state_.packages.at(instance);
        const auto* usual = state_of_parts(package);
        const auto* partly = state_.runs_partly(instance);
        const auto not_started = cluster::parts_warned_of(state_, instance, "service_not_started");
        const auto in_doubt = cluster::parts_warned_of(state_, instance, "resource_in_doubt");
        auto state_of = [&](part_kind step, const std::string& name) {
            if (partly != nullptr && !std::ranges::contains(partly->steps, step)) return "halted";
            if (item.maintained && item.maintained->services_down.contains(name)) return "failed";
            if (step == part_kind::resource) return std::ranges::contains(in_doubt, name) ? "unknown" : usual;
            return std::ranges::contains(not_started, "service " + name) ? "failed" : usual;
        };
        auto restarts_of = [&item](const std::string& key) {
            const auto count = item.restarts.find(key);
            return count == item.restarts.end() ? 0 : count->second;
        };
        package["services"] = json::array();
        for (const auto& service : config.services)
            package["services"].push_back(
                {{"name", service.name},
                 {"state",
                  state_of(service.by_script() ? part_kind::control_script : part_kind::service, service.name)},
                 {"restarts", restarts_of(service.name)},
                 {"restart_max",
                  service.restart_max && !service.by_script() ? json(*service.restart_max) : json(nullptr)}});
        package["resources"] = json::array();
        for (const auto& resource : config.resources)
            package["resources"].push_back({{"name", resource.name},
                                            {"plugin", resource.plugin},
                                            {"state", state_of(part_kind::resource, resource.name)},
                                            {"restarts", restarts_of(cluster::restarts_of_resource + resource.name)}});
    }

    // After a restart in place the log still says `running`, but clients are not served.
    void mark_starting_parts(const std::string& instance, json& package) const {
        const auto parts = cluster::starting_parts(state_, instance);
        if (parts.empty() || package["state"] != "running") return;
        package["state"] = "starting";
        package["reason"] = parts.front().text;
        package["awaits_part"] = true;
        for (const auto& part : parts)
            for (auto& shown : package[part.kind == part_kind::service ? "services" : "resources"])
                if (shown["name"] == part.name) shown["state"] = "starting";
    }

    json package(const std::string& instance, const package_config& config, const policy::plan& plan,
                 policy::next_nodes& nodes) const {
        const auto& item = state_.packages.at(instance);
        json out{{"name", instance}};
        out.get_ref<json::object_t&>().reserve(members_max);
        auto end = end_seen_here(item, instance);
        auto wanted = item.switching || item.wish.to_run();
        switch (item.phase) {
            case package_phase::down:
                out["state"] = wanted && !state_.halted ? "waiting" : "halted";
                break;
            case package_phase::halt_failed:
                out["state"] = "failed";
                break;
            default:
                out["state"] = is_unwatched(item)           ? "detached"
                               : runs_here(item, instance)  ? "running"
                               : !end.empty()               ? end.c_str()
                               : is_out_of_reach(item)      ? "lost"
                               : has_no_news_of(item.owner) ? "unknown"
                               : item.failing               ? "failing"
                                                            : to_string(item.phase);
                break;
        }
        out["type"] = std::string(to_string(config.type));
        out["node"] = item.active() ? json(state_.node_name(item.owner)) : json(nullptr);
        // Only the log has times, and it may not know of that end yet.
        const bool is_logged = end.empty() || end == to_string(item.phase) || item.phase == package_phase::halt_failed;
        out["since"] = is_logged ? json(since_of(item, out["state"] == "lost").us) : json(nullptr);
        out["switching"] = item.switching;
        out["disabled_on"] = json::array();
        out["switching_by"] = item.switching_by.actor.empty() ? json(nullptr) : who(item.switching_by);
        out["disabled_by"] = json::array();
        for (const auto& [id, by] : item.node_off) {
            // The flag of a node that was taken out of the list has no effect, and no command accepts that node.
            if (!config.may_run_on(state_.node_name(id))) continue;
            out["disabled_on"].push_back(state_.node_name(id));
            json flag{{"node", state_.node_name(id)}};
            flag.update(who(by));
            out["disabled_by"].push_back(std::move(flag));
        }
        out["maintenance"] = nullptr;
        if (item.maintained) out["maintenance"] = kept_there(*item.maintained);
        const auto* pin = state_.find_pin(instance);
        out["pin"] = pin == nullptr ? json(nullptr) : kept_there(*pin);
        out["partial"] = nullptr;
        const auto* partly = state_.runs_partly(instance);
        if (partly != nullptr)
            out["partial"] = {{"steps", names_of(partly->steps)},
                              {"left_out", names_of(steps_left_out(config, partly->steps))}};
        if (out["state"] == "halted" && !state_.halted && is_down_unasked(item)) out["ended_by_failure"] = true;
        out["failovers"] = failovers(config, item);
        auto next = nodes.of(instance);
        // The log has such a node as up, but it takes no entries and so starts nothing.
        if (next && has_other_history(core_.look(now_), next)) next = {};
        if (next &&
            (cluster::is_unfit(state_, instance, next) || !policy::awaited_resource(state_, instance, next).empty() ||
             !cluster::doubtful_link_of(state_, config, next).empty()))
            out["next_is_unfit"] = true;
        if (!next && item.switching && !config.everywhere() && state_.node_list(config).size() > 1)
            out["no_standby"] = true;
        out["next"] = next && out["state"] != "detached" ? json(state_.node_name(next)) : json(nullptr);
        out["addresses"] = json::array();
        for (const auto& address : relocatable_addresses(state_.config.cluster, config))
            out["addresses"].push_back(address.address);
        for (auto& part : cluster::parts_not_added(state_, instance)) out["not_added"].push_back(std::move(part));
        for (auto& part : cluster::parts_warned_of(state_, instance, "script_not_stopped"))
            out["not_stopped"].push_back(std::move(part));
        if (cluster::awaits_a_part(state_, instance) || stops_a_script(instance)) out["awaits_part"] = true;
        if (cluster::is_away(state_, instance)) out["node_is_away"] = true;
        out["start_took_us"] = item.start_took ? json(item.start_took->count()) : json(nullptr);
        out["halt_took_us"] = item.halt_took ? json(item.halt_took->count()) : json(nullptr);
        out["generation"] = item.generation.value;
        out["proof"] = to_string(item.proof);
        out["reason"] = end.empty() || item.phase == package_phase::halt_failed
                            ? policy::headline(state_, plan, instance, !is_fresh())
                            : end_text(end, instance);
        if (ended_with_former_boot(item))
            out["reason"] = instance + " does not run here, because this machine has booted since its start" +
                            (is_fresh() ? "" : ". This node starts nothing without a leader");
        add_parts(instance, config, out);
        mark_starting_parts(instance, out);
        return out;
    }

    const admin_backend& backend_;
    const node::node& core_;
    const cluster::state& state_;
    std::vector<link_status> links_;
    time_point now_;
};

}  // namespace

nlohmann::ordered_json status_json(const admin_backend& backend) { return status(backend).run(); }

}  // namespace mainstay::runtime
