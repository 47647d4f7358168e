#include "runtime/admin/methods.hpp"
#include "policy/next_nodes.hpp"
#include "runtime/admin/explain.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/limits.hpp"
#include "cluster/change_effects.hpp"
#include "cluster/change_refusals.hpp"
#include "cluster/log/waiting.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/plan_id.hpp"
#include "model/rules/check.hpp"
#include "model/syntax/difference.hpp"
#include "model/syntax/written.hpp"
#include "model/timing.hpp"
#include "runtime/admin/added_services.hpp"
#include "runtime/admin/forecast.hpp"
#include "runtime/admin/history.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/admin/link_hints.hpp"
#include "runtime/admin/parameters.hpp"
#include "runtime/admin/plugins.hpp"
#include "runtime/admin/problem.hpp"
#include "runtime/admin/quorum.hpp"
#include "runtime/admin/resource.hpp"
#include "runtime/admin/script_calls.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/admin/status.hpp"
#include "runtime/clock.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/host_addresses.hpp"
#include "runtime/instance_configs.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;

enum code : int {
    no_json = -32700,
    no_request = -32600,
    no_method = -32601,
    bad_params = -32602,
    refused = 1,
    failed = 2,
    no_leader = 3,
    unconfirmed = 4,
    not_formed = 5,
    not_found = 6,
    invalid = 8,
};

// Writing JSON recurses: what came from outside is written only when it is known to be flat enough.
bool deeper_than(const json& item, int levels) {
    if (!item.is_structured()) return false;
    return levels == 0 ||
           std::any_of(item.begin(), item.end(), [levels](const json& each) { return deeper_than(each, levels - 1); });
}

// Another key and a closed port are told here as well: who founds a cluster has not looked at its status yet.
std::vector<std::string> hints_about_all(const admin_backend& backend, const std::string& said) {
    std::vector<std::string> names;
    auto links = backend.links();
    for (const auto& link : links)
        for (const auto& peer : link.peers)
            if (std::find(names.begin(), names.end(), peer.name) == names.end()) names.push_back(peer.name);
    return link_hints(links, names, said, boot_now());
}

json error_object(const json& id, std::int64_t number, const std::string& message, json data = nullptr) {
    json error{{"code", number}, {"message", message}};
    if (!data.is_null()) error["data"] = std::move(data);
    return {{"jsonrpc", "2.0"}, {"id", id}, {"error", std::move(error)}};
}

// Not more than its values, and quick to count: what reads JSON makes an object of each.
std::size_t values_at_most(const std::string& line) {
    std::size_t count = 0;
    bool quoted = false;
    for (std::size_t i = 0; i < line.size(); ++i) {
        if (line[i] == '"') quoted = !quoted;
        if (quoted && line[i] == '\\') ++i;
        if (!quoted && (line[i] == ',' || line[i] == '[' || line[i] == '{')) ++count;
    }
    return count;
}

// One request being answered.
class request {
public:
    request(admin_backend& backend, std::string actor, admin_methods::send_line send)
        : backend_(backend), actor_(std::move(actor)), send_(std::move(send)) {}

    std::optional<watch_filter> run(const std::string& line) {
        if (line.size() > limits::request_values && values_at_most(line) > limits::request_values) {
            error(no_request, "a request may have at most " + std::to_string(limits::request_values) + " values");
            return std::nullopt;
        }
        auto message = json::parse(line, nullptr, false);
        if (message.is_discarded()) {
            error(no_json, "that is no JSON; one request per line was expected");
            return std::nullopt;
        }
        bool whole = message.is_object() && message.contains("method") && message["method"].is_string();
        if (message.is_object() && message.contains("id") && (message["id"].is_number() || message["id"].is_string()))
            id_ = message["id"];
        if (!whole || id_.is_null()) {
            error(no_request, "a JSON-RPC 2.0 request with method and id was expected");
            return std::nullopt;
        }
        // Moved: a copy of what nests a million deep would be as deep on the stack.
        if (message.contains("params")) params_ = std::move(message["params"]);
        if (params_.is_null()) params_ = json::object();
        if (!params_.is_object()) {
            error(bad_params, "params has to be an object");
            return std::nullopt;
        }
        auto method = message["method"].get<std::string>();
        if (auto wrong = wrong_parameter(method, params_); !wrong.empty()) {
            error(bad_params, wrong);
            return std::nullopt;
        }
        return dispatch(method);
    }

private:
    void answer(json value) { send_(dump({{"jsonrpc", "2.0"}, {"id", id_}, {"result", std::move(value)}})); }
    void error(std::int64_t number, const std::string& message, json data = nullptr) {
        send_(dump(error_object(id_, number, message, std::move(data))));
    }
    [[nodiscard]] std::string text(const char* name) const {
        auto found = params_.find(name);
        return found != params_.end() && found->is_string() ? found->get<std::string>() : std::string();
    }
    [[nodiscard]] std::int64_t number(const char* name, std::int64_t otherwise) const {
        auto found = params_.find(name);
        return found != params_.end() && found->is_number_integer() ? found->get<std::int64_t>() : otherwise;
    }
    [[nodiscard]] const cluster::state& state() const { return backend_.core().state(); }

    // What may take long is worked out beside the core, from copies; `then` goes on with it, and with this request. The
    // last thing that a method does.
    template <class Work, class Then>
    void beside_core(Work work, Then then) {
        auto made = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
        auto self = std::make_shared<request>(std::move(*this));
        bool taken = self->backend_.work_beside(
            [made, work = std::move(work)]() mutable { made->emplace(work()); },
            [made, self, then = std::move(then)]() mutable { then(*self, std::move(**made)); });
        if (!taken) self->error(refused, "too many long questions at once; ask again in a moment");
    }
    using state_copy = std::shared_ptr<const cluster::state>;
    [[nodiscard]] state_copy state_as_it_is() const { return std::make_shared<const cluster::state>(state()); }

    std::optional<watch_filter> dispatch(const std::string& method) {
        if (method == "status") {
            answer(json::parse(status_json(backend_)));
        } else if (method.starts_with("package.")) {
            package(method.substr(8));
        } else if (method.starts_with("resource.")) {
            resource(method.substr(9));
        } else if (method.starts_with("script.")) {
            script(method.substr(7));
        } else if (method == "node.run" || method == "node.halt") {
            if (need("node")) submit(cluster::node_admin{text("node"), method == "node.run"});
        } else if (method == "node.detach" || method == "node.attach") {
            if (need("node")) detach(text("node"), method == "node.detach");
        } else if (method == "cluster.detach" || method == "cluster.attach") {
            detach("", method == "cluster.detach");
        } else if (method == "node.fence") {
            if (need("node")) submit(cluster::fence_node{text("node")});
        } else if (method == "node.report") {
            if (need("node")) node_report();
        } else if (method == "cluster.certify") {
            certify();
        } else if (method == "proof") {
            proof();
        } else if (method == "timing") {
            answer(json::parse(timing_json(backend_.core())));
        } else if (method == "cluster.run" || method == "cluster.halt") {
            submit(cluster::cluster_admin{method == "cluster.run"});
        } else if (method == "cluster.check" || method == "cluster.apply") {
            configuration_files(method == "cluster.apply");
        } else if (method == "cluster.key") {
            cluster_key();
        } else if (method == "cluster.key_given") {
            auto own = backend_.core().self();
            if (need("name")) submit(cluster::cluster_event{own, "", "key_given", "info", {{"to", text("name")}}});
        } else if (method == "cluster.get") {
            cluster_get();
        } else if (method == "explain") {
            explain();
        } else if (method == "simulate") {
            simulate();
        } else if (method == "history") {
            history();
        } else if (method == "watch") {
            return watch();
        } else if (method == "plugins.list" || method == "plugins.info") {
            plugins(method == "plugins.info");
        } else {
            error(no_method, "there is no method " + method + "; docs/reference/admin-api.md lists them");
        }
        return std::nullopt;
    }

    bool need(const char* name) {
        if (!text(name).empty()) return true;
        error(bad_params, std::string(name) + " is missing", {{"expected", name}});
        return false;
    }

    void package(const std::string& what) {
        if (!need("package")) return;
        auto name = text("package");
        auto node = text("node");
        if (state().formed() && state().find_package(name) == nullptr) {
            std::vector<std::string_view> words;
            for (const auto& known : state().config.packages) words.push_back(known.name);
            return error(not_found, "there is no package " + name, {{"nearest", nearest_word(name, words)}});
        }
        // PACKAGE@NODE, as status calls it.
        if (auto at = name.find('@'); at != std::string::npos) {
            auto there = name.substr(at + 1);
            if (!node.empty() && node != there) return error(bad_params, name + " is not on node " + node);
            node = there;
            name.resize(at);
        }
        if (!node.empty() && state().formed() && !state().find_node(node)) return no_node(node);
        if (what == "start") {
            start(name, node);
        } else if (what == "reset_restarts") {
            submit(cluster::restarts_reset{name, node, text("service")});
        } else if (what == "halt") {
            if (is_true("partial")) {
                if (node.empty()) return submit(cluster::partial_halt_asked{name});
                return error(bad_params, "what was started partly runs on one node", {{"expected", "no node"}});
            }
            if (node.empty()) return submit(cluster::package_halt_asked{name});
            submit(cluster::package_halt_asked_on{name, node});
        } else if (what == "move") {
            submit(cluster::package_move{name, node});
        } else if (what == "enable" || what == "disable") {
            submit(cluster::package_switching{name, node, what == "enable"});
        } else if (what == "maintenance") {
            maintenance(name, node);
        } else if (what == "pin") {
            if (need("node")) submit(cluster::package_pin{name, node, text("reason"), until()});
        } else if (what == "unpin") {
            submit(cluster::package_pin{name, "", "", {}});
        } else {
            error(no_method, "there is no method package." + what);
        }
    }

    void no_node(const std::string& name) {
        std::vector<std::string_view> words;
        for (const auto& known : state().config.cluster.nodes) words.push_back(known.name);
        error(not_found, "there is no node " + name + " in the configuration",
              {{"nearest", nearest_word(name, words)}});
    }

    void detach(const std::string& node, bool on) {
        if (on) return submit(cluster::node_detach{node, text("reason")});
        submit(cluster::node_attach{node});
    }

    void start(const std::string& name, const std::string& node) {
        auto without = params_.find("without");
        bool given = without != params_.end();
        if (text("to").empty() && !given) return submit(cluster::package_start_asked{name, node});
        cluster::partial_start_asked asked{name, node, text("to"), {}};
        bool names = !given || (without->is_array() && std::all_of(without->begin(), without->end(),
                                                                   [](const json& item) { return item.is_string(); }));
        if (!names) return error(bad_params, "without is a list of steps", {{"expected", "[\"service\"]"}});
        for (std::size_t i = 0; given && i < without->size(); ++i)
            asked.without.push_back((*without)[i].get<std::string>());
        submit(std::move(asked));
    }

    void maintenance(const std::string& name, const std::string& node) {
        auto on = params_.find("on");
        if (on == params_.end() || !on->is_boolean())
            return error(bad_params, "on is missing", {{"expected", "true or false"}});
        cluster::package_maintenance asked{name, node, on->get<bool>(), text("reason"), until()};
        auto found = state().packages.find(name);
        bool looks = !asked.on && !is_true("plan") && found != state().packages.end() && found->second.maintained &&
                     found->second.phase == cluster::package_phase::running;
        if (!looks) return submit(std::move(asked));
        // What is up, and what is down, as it is now: not as the last look has found it. The log has it before this
        // is answered. If nobody can look, the last look counts.
        auto self = std::make_shared<request>(std::move(*this));
        self->backend_.ask(
            cluster::command_body{cluster::parts_look{name, {}}}, self->actor_, self->patience(), [](const auto&) {},
            [self, asked](const node::admin_done&) { self->submit(asked); });
    }

    [[nodiscard]] std::optional<wall_time> until() const {
        auto when = number("until", 0);
        return when > 0 ? std::optional(wall_time{std::min(when, codec::longest_span)}) : std::nullopt;
    }

    // Without a node: this one, whose monitor it is.
    void resource(const std::string& what) {
        if (!state().formed()) return error(not_formed, "this node is in no cluster yet");
        if (what == "list") return answer(json::parse(resources_json(state())));
        if (what != "get" && what != "set") return error(no_method, "there is no method resource." + what);
        if (!need("resource")) return;
        auto name = text("resource");
        auto node = text("node").empty() ? backend_.core().name() : text("node");
        if (state().find_resource(name) == nullptr) {
            std::vector<std::string_view> words;
            for (const auto& package : state().config.packages)
                for (const auto& item : package.generic_resources) words.push_back(item.name);
            return error(not_found, "no package has a generic resource " + name,
                         {{"nearest", nearest_word(name, words)}});
        }
        if (!state().find_node(node)) return no_node(node);
        if (what == "get") return answer(json::parse(resource_json(state(), name, node)));
        if (need("value")) submit(cluster::resource_set{name, node, text("value")});
    }

    void script(const std::string& what) {
        if (deeper_than(params_, 1)) return error(bad_params, "params has to be a flat object");
        auto asked = read_script_call(what, dump(params_));
        if (!asked) return error(bad_params, asked.error().message);
        auto wrong = against_host_address(*asked, host_addresses(), backend_.core().here().runners());
        if (!wrong.empty()) return error(refused, wrong);
        ask(std::move(*asked), json::object());
    }

    void submit(cluster::command_body body) { ask(node::admin_body{std::move(body)}, json::object()); }

    // `if_refused` goes with a refusal: where in the files it stands.
    void ask(node::admin_body body, const json& more, const json& if_refused = json()) {
        if (!state().formed() && !std::holds_alternative<node::form_cluster>(body))
            return error(not_formed, "this node is in no cluster yet: hactl cluster apply on one node forms it");
        if (is_true("plan")) return plan(body, more);
        if (auto id = text("plan_id"); !id.empty()) {
            const auto* asked = std::get_if<cluster::command_body>(&body);
            if (asked == nullptr) return error(bad_params, "there is no plan of this", {{"expected", "no plan_id"}});
            body = cluster::command_body{cluster::planned{std::move(id), encode(*asked)}};
        } else if (auto* asked = std::get_if<cluster::command_body>(&body);
                   asked != nullptr && std::holds_alternative<cluster::configure>(*asked)) {
            // Two may apply at the same moment: the second has not seen what the first has changed.
            auto now = cluster::while_in_force(judged_by_.empty() ? cluster::configuration_id(state()) : judged_by_);
            *asked = cluster::planned{std::move(now), encode(*asked)};
        }
        auto send = send_;
        auto id = id_;
        auto progress = [send, id](const std::string& line) {
            send(dump({{"jsonrpc", "2.0"},
                       {"method", "progress"},
                       {"params", {{"id", id}, {"time", wall_now().us}, {"text", line}}}}));
        };
        auto& backend = backend_;
        bool founds = std::holds_alternative<node::form_cluster>(body);
        auto done = [send, id, more, if_refused, founds, body, &backend](const node::admin_done& item) {
            const auto* command = std::get_if<cluster::command_body>(&body);
            bool was_refused = command != nullptr && item.result == node::admin_result::refused;
            auto so = was_refused ? cluster::is_so_already(backend.core().state(), *command) : "";
            if (item.result == node::admin_result::done || !so.empty()) {
                json value = more;
                if (!so.empty()) value["changed"] = false;
                value["text"] = so.empty() ? item.text : so;
                send(dump({{"jsonrpc", "2.0"}, {"id", id}, {"result", std::move(value)}}));
                return;
            }
            int number = item.result == node::admin_result::refused     ? refused
                         : item.result == node::admin_result::failed    ? failed
                         : item.result == node::admin_result::no_leader ? no_leader
                                                                        : unconfirmed;
            auto text = item.text;
            if (founds)
                for (const auto& hint : hints_about_all(backend, text)) text += ". " + hint;
            send(dump(error_object(id, number, text, number == refused ? if_refused : json())));
        };
        backend_.ask(std::move(body), actor_, patience(), progress, done);
    }

    [[nodiscard]] duration patience() const {
        return duration{std::clamp<std::int64_t>(number("wait_ms", 30'000), 1, 3'600'000) * 1000};
    }

    // Who is left out has the former key, with which nobody is heard.
    void cluster_key() {
        if (!state().formed()) return error(not_formed, "this node is in no cluster yet: hactl key new makes its key");
        const auto& own = backend_.core().name();
        auto without = names_in("without");
        std::vector<std::string> nodes;
        for (const auto& name : without) {
            if (!state().find_node(name)) return no_node(name);
            if (name == own) return error(refused, "this node gives the key out: ask another one");
        }
        for (const auto& node : state().config.cluster.nodes) {
            if (node.name == own || std::find(without.begin(), without.end(), node.name) != without.end()) continue;
            if (!hears(backend_.core().look(boot_now()), node.name))
                return error(refused, "node " + node.name +
                                          " is not heard, and would be left with the former key: start " +
                                          "it first, or leave it out with --without " + node.name);
            nodes.push_back(node.name);
        }
        // Who is left out goes on with the former key. It must not be the one that wins.
        const auto& voters = backend_.core().log().active().back().set.voters;
        auto with = std::count_if(voters.begin(), voters.end(), [&](const auto& item) {
            auto name = state().node_name(item.node);
            return name == own || std::find(nodes.begin(), nodes.end(), name) != nodes.end();
        });
        if (!without.empty() && 2 * static_cast<std::size_t>(with) <= voters.size())
            return error(refused, "the nodes with the new key would have no quorum: switch " + without.front() +
                                      " off first (hactl node fence " + without.front() + ")");
        auto self = std::make_shared<request>(std::move(*this));
        self->backend_.change_key(nodes, [self, without](const result<std::string>& key) {
            if (!key) return self->error(failed, key.error().message);
            self->key_changed(*key, without);
        });
    }

    void key_changed(const std::string& key, const std::vector<std::string>& without) {
        std::string left_out;
        for (const auto& name : without) left_out += (left_out.empty() ? "" : ", ") + name;
        auto text = "the cluster has a new key, " + key;
        if (!left_out.empty())
            text += "; " + left_out +
                    " has not got it, and is not heard from now on: copy /etc/mainstay/key there "
                    "before its service starts again";
        cluster::cluster_event event{
            state().find_node(backend_.core().name()), "", "key_changed", "info", {{"key", key}}};
        if (!left_out.empty()) event.details.emplace_back("without", left_out);
        // It is changed, whoever leads.
        auto self = std::make_shared<request>(std::move(*this));
        self->backend_.ask(
            cluster::command_body{std::move(event)}, self->actor_, self->patience(), [](const auto&) {},
            [self, text, key](const node::admin_done&) {
                self->answer({{"text", text}, {"key", key}});
            });
    }

    // Of a list of names; what is no text in it is none.
    [[nodiscard]] std::vector<std::string> names_in(const char* list) const {
        std::vector<std::string> names;
        auto found = params_.find(list);
        if (found == params_.end() || !found->is_array()) return names;
        for (const auto& item : *found)
            if (item.is_string()) names.push_back(item.get<std::string>());
        return names;
    }

    [[nodiscard]] bool is_true(const char* name) const {
        auto found = params_.find(name);
        return found != params_.end() && *found == true;
    }

    // What would come of it; nothing is changed. A refusal is the one that the command itself would get.
    void plan(const node::admin_body& body, json more) {
        const auto* asked = std::get_if<cluster::command_body>(&body);
        const auto* first = std::get_if<node::form_cluster>(&body);
        if (first != nullptr)
            return foreseen(
                [text = first->text](const auto&, const auto&) { return seen(policy::foresee_first(text)); },
                std::move(more));
        if (asked == nullptr) return error(bad_params, "there is no plan of this", {{"expected", "no plan"}});
        auto wrong = cluster::against_newer_command(state(), *asked);
        if (wrong.empty()) wrong = policy::against_sending(state(), *asked);
        if (!wrong.empty()) return error(refused, wrong);
        more["plan_id"] = cluster::plan_id_of(state(), *asked);
        foreseen(
            [item = policy::asked{actor_, *asked}, so = !cluster::is_so_already(state(), *asked).empty()](
                const cluster::state& now, const policy::outset& from) {
                return seen(so ? policy::foresee(now, from, {}) : policy::foresee(now, from, {item}));
            },
            std::move(more));
    }

    static forecast_answer<policy::forecast> seen(result<policy::forecast> found) {
        if (found) return std::move(*found);
        return tl::make_unexpected(forecast_refusal{forecast_refusal::kind::refused, found.error().message, {}});
    }

    template <class See>
    void foreseen(See see, json more) {
        auto from = outset_of(backend_.core(), backend_.links(), boot_now(), wall_now());
        auto refusal = from.leader || !state().formed() ? refused : no_leader;
        auto work = [now = state_as_it_is(), from, see = std::move(see)]() -> forecast_answer<std::string> {
            auto found = see(*now, from);
            if (!found) return tl::make_unexpected(found.error());
            return forecast_json(*now, *found);
        };
        beside_core(std::move(work), [more = std::move(more), refusal](request& self, auto told) mutable {
            if (!told) return self.not_foreseen(told.error(), refusal);
            more.update(json::parse(*told));
            self.answer(std::move(more));
        });
    }

    void not_foreseen(const forecast_refusal& why, std::int64_t refusal) {
        if (why.what == forecast_refusal::kind::refused) return error(refusal, why.message);
        bool nonsense = why.what == forecast_refusal::kind::nonsense;
        error(nonsense ? bad_params : not_found, why.message, {{nonsense ? "expected" : "nearest", why.hint}});
    }

    void simulate() {
        constexpr int levels = 5;
        if (deeper_than(params_, levels)) return error(bad_params, "params is nested too deep");
        if (!state().formed()) return error(not_formed, "this node is in no cluster yet");
        auto found = params_.find("happenings");
        bool files = found != params_.end() && found->is_array() &&
                     std::any_of(found->begin(), found->end(), [](const json& item) {
                         return item.is_object() && item.value("kind", json()) == "apply";
                     });
        if (!files) return simulate(std::vector<std::string>());
        backend_.list_plugins([self = std::make_shared<request>(std::move(*this))](
                                  const result<plugin_list>& installed) { self->simulate(installed); });
    }

    void simulate(const result<plugin_list>& installed) {
        if (!installed) return error(failed, installed.error().message);
        std::vector<std::vector<named_text>> all;
        for (const auto& item : params_["happenings"]) {
            if (!item.is_object() || item.value("kind", json()) != "apply") continue;
            all.push_back(files_of(item));
            if (all.back().empty()) return;
        }
        auto work = [all = std::move(all), plugins = *installed, dir = backend_.plugin_dir()] {
            std::vector<checked_files> list;
            for (const auto& files : all) list.push_back(check_files(files, plugins, dir));
            return list;
        };
        beside_core(std::move(work), [](request& self, const std::vector<checked_files>& list) {
            std::vector<std::string> texts;
            for (const auto& item : list) {
                if (!item.ok())
                    return self.error(invalid, "the configuration has errors",
                                      {{"problems", json::parse(problems_json(item.found))}});
                texts.push_back(item.canonical);
            }
            self.simulate(texts);
        });
    }

    void simulate(const std::vector<std::string>& texts) {
        auto asked = params_.contains("happenings") ? params_["happenings"] : json::array();
        foreseen(
            [asked = dump(asked), texts, actor = actor_](
                const cluster::state& now, const policy::outset& from) -> forecast_answer<policy::forecast> {
                auto list = read_happenings(now, asked, texts, actor);
                if (!list) return tl::make_unexpected(list.error());
                return seen(policy::foresee(now, from, *list));
            },
            json::object());
    }

    // Empty when it has been answered with what is wrong.
    std::vector<named_text> files_of(const json& from) {
        std::vector<named_text> files;
        auto found = from.find("files");
        if (found == from.end() || !found->is_array() || found->empty()) {
            error(bad_params, "files is missing", {{"expected", "[{\"name\":..., \"text\":...}]"}});
            return {};
        }
        for (const auto& item : *found) {
            bool whole = item.is_object() && item.contains("name") && item["name"].is_string() &&
                         item.contains("text") && item["text"].is_string();
            if (!whole) {
                error(bad_params, "every file needs name and text");
                return {};
            }
            files.push_back({item["name"].get<std::string>(), item["text"].get<std::string>()});
            auto unreadable = item.find("unreadable");
            if (unreadable != item.end() && unreadable->is_string())
                files.back().unreadable = unreadable->get<std::string>();
        }
        return files;
    }

    void configuration_files(bool apply) {
        auto files = files_of(params_);
        if (files.empty()) return;
        // The checks take time, and a change that somebody makes meanwhile must not be taken back.
        if (state().formed() && text("since").empty()) params_["since"] = cluster::configuration_id(state());
        // Later: this object goes on living in the copy.
        backend_.list_plugins([self = std::make_shared<request>(std::move(*this)), files = std::move(files),
                               apply](const result<plugin_list>& installed) { self->check(files, installed, apply); });
    }

    struct read_files {
        checked_files checked;
        std::vector<named_program> programs;
    };

    void check(const std::vector<named_text>& files, const result<plugin_list>& installed, bool apply) {
        if (!installed) return error(failed, installed.error().message);
        auto work = [files, plugins = *installed, dir = backend_.plugin_dir(), now = state_as_it_is()] {
            read_files out{check_files(files, plugins, dir), {}};
            out.programs = programs_of(out.checked.config);
            for (auto& item : out.checked.plugin_files) out.programs.push_back(item);
            for (auto& item : addresses_of(out.checked.config.cluster)) out.programs.push_back(std::move(item));
            spare_unchanged(out.programs, now->config, out.checked.config);
            require_added_services(*now, out.programs);
            return out;
        };
        beside_core(std::move(work), [files, apply](request& self, read_files found) {
            self.look_at_programs(std::move(found), files, apply);
        });
    }

    void look_at_programs(read_files found, const std::vector<named_text>& files, bool apply) {
        auto where = where_to_look(found.programs);
        for (const auto& name : names_in("absent")) where.erase(name);  // off, as the administrator says
        auto go_on = [self = std::make_shared<request>(std::move(*this)), files, found = std::move(found),
                      apply](const program_looks& looks) mutable {
            add_programs(found.checked, files, found.programs, looks);
            self->try_plugins(std::move(found.checked), files, looks, apply);
        };
        if (where.empty()) return go_on({});
        backend_.look_at_programs(where, std::move(go_on));
    }

    // A plugin that does not want its parameters says so now and not at the first fence.
    void try_plugins(checked_files checked, std::vector<named_text> files, const program_looks& looks, bool apply) {
        host_setup setup{backend_.core().name(), backend_.plugin_dir(), {}, {}};
        auto instances =
            checked.ok() ? instances_to_try(setup, state().config, checked.config) : std::vector<new_instance>();
        auto in_doubt = names_in("absent");
        for (const auto& item : checked.config.cluster.nodes)
            if (state().formed() && !state().find_node(item.name)) in_doubt.push_back(item.name);
        ask_about(in_doubt, instances);
        if (instances.empty()) return validate(std::move(checked), std::move(files), looks, apply);
        std::vector<plugin::instance_config> configs;
        configs.reserve(instances.size());
        for (const auto& item : instances) configs.push_back(item.config);
        backend_.try_plugins(configs, [self = std::make_shared<request>(std::move(*this)), checked = std::move(checked),
                                       files = std::move(files), instances = std::move(instances), looks,
                                       apply](const result<std::vector<plugin::trial>>& trials) mutable {
            if (!trials) return self->error(failed, trials.error().message);
            add_problems(checked, files,
                         judge_trials(instances, *trials, heard_nodes(self->backend_.core().look()),
                                      self->running_packages(), self->names_in("absent")));
            self->validate(std::move(checked), std::move(files), looks, apply);
        });
    }

    [[nodiscard]] std::set<std::string> running_packages() const {
        std::set<std::string> names;
        for (const auto& [name, item] : state().packages)
            if (item.active()) names.insert(cluster::package_of(name));
        return names;
    }

    // Not when it can't be applied anyhow: scripts are not run for nothing.
    void validate(checked_files checked, std::vector<named_text> files, const program_looks& looks, bool apply) {
        auto scripts = checked.ok() ? scripts_to_validate(state().config, checked.config, looks)
                                    : std::vector<script_to_validate>();
        if (scripts.empty()) return this->checked(checked, files, apply);
        auto go_on = [self = std::make_shared<request>(std::move(*this)), checked = std::move(checked),
                      files = std::move(files), scripts, apply](const validation_results& results) mutable {
            add_validations(checked, files, scripts, results);
            self->checked(checked, files, apply);
        };
        backend_.validate_scripts(scripts, std::move(go_on));
    }

    // What the configuration in force has to do with the new one.
    struct comparison {
        problems wrong_now;
        problems gone;
        std::vector<std::string> changes;
    };

    // Where packages go because of it, or stop: another priority or policy says so only by what follows from it.
    static std::vector<std::string> moves_of(const cluster::state& now, const policy::outset& from,
                                             const policy::asked& change) {
        std::vector<std::string> out;
        auto found = policy::foresee(now, from, {change});
        if (!found) return out;  // refused, and said so beside this
        for (const auto& item : found->packages) {
            bool stays = !item.interrupted && (item.before == item.after || !item.before);
            if (stays) continue;
            auto to = item.after ? "goes from " + now.node_name(item.before) + " to " + now.node_name(item.after)
                                 : "is halted on " + now.node_name(item.before);
            out.push_back("package " + item.name + " " + (item.after == item.before ? "is interrupted" : to) + ": " +
                          item.reason);
        }
        return out;
    }

    void checked(checked_files checked, std::vector<named_text> files, bool apply) {
        auto now = state_as_it_is();
        if (now->formed()) judged_by_ = cluster::configuration_id(*now);
        if (auto since = text("since"); apply && !since.empty() && since != judged_by_)
            return error(refused, "somebody else has applied another configuration meanwhile: try again");
        auto work = [now, wanted = checked.config, good = checked.ok(), meant = names_in("remove"),
                     standing = standing_of(backend_.core(), backend_.links(), boot_now()),
                     from = outset_of(backend_.core(), backend_.links(), boot_now(), wall_now()),
                     asked = policy::asked{actor_, cluster::configure{checked.canonical, {}}}] {
            comparison out;
            if (!good || !now->formed()) return out;
            out.wrong_now = cluster::against_now(*now, wanted);
            out.gone = cluster::left_out(*now, wanted, meant);
            out.changes = difference(now->config, wanted);
            for (auto& line : cluster::effects_on_packages(*now, wanted)) out.changes.push_back(std::move(line));
            if (!out.changes.empty())
                for (auto& line : moves_of(*now, from, asked)) out.changes.push_back(std::move(line));
            for (auto& line : policy::protection_lost(*now, standing, wanted)) out.changes.push_back(std::move(line));
            return out;
        };
        beside_core(std::move(work), [checked = std::move(checked), files = std::move(files), apply](
                                         request& self, comparison found) mutable {
            if (apply) return self.apply(checked, files, std::move(found));
            add_problems(checked, files, std::move(found.wrong_now));
            add_problems(checked, files, std::move(found.gone));
            if (!found.changes.empty()) add_problems(checked, files, self.taken_from_older(files));
            self.answer({{"ok", checked.ok()},
                         {"problems", json::parse(problems_json(checked.found))},
                         {"changes", std::move(found.changes)},
                         {"timing", checked.ok() ? mainstay::explain(timings_of(checked.config.cluster)) : ""}});
        });
    }

    void apply(const checked_files& checked, const std::vector<named_text>& files, comparison compared) {
        auto found = json::parse(problems_json(checked.found));
        if (!checked.ok())
            return error(invalid, "the configuration has errors; nothing was applied", {{"problems", found}});
        for (auto& item : compared.gone) item.severity = problem::level::error;
        if (!compared.gone.empty())
            return error(refused, "packages and nodes are removed by name; nothing was applied",
                         {{"problems", json::parse(problems_json(compared.gone))}});
        if (auto wrong = cluster::against_newer_keywords(state(), checked.config); !wrong.empty())
            return error(refused, wrong);
        json changes(std::move(compared.changes));
        if (auto old = taken_from_older(files); !old.empty() && !changes.empty())
            return error(refused,
                         "nothing was applied. " + old.front().where.file + ": " + old.front().message +
                             ". It would change: " + some_of(changes),
                         {{"changes", changes}});
        if (state().formed() && !names_in("absent").empty())
            return error(refused, "--certify-down is for a new cluster, and this node is in one: hactl cluster run");
        bool changed = !state().formed() || !changes.empty();
        json more{{"problems", found}, {"changes", std::move(changes)}, {"changed", changed}};
        if (state().formed())
            return ask(cluster::command_body{cluster::configure{checked.canonical, {}}}, more,
                       {{"problems", json::parse(problems_json(compared.wrong_now))}});
        for (const auto& name : names_in("absent"))
            if (is_heard_lately(name))
                return error(refused, "datagrams come from " + name +
                                          ", so it is not off. If the key of this node does not fit them: copy "
                                          "/etc/mainstay/key from there, and restart the service here");
        ask(node::form_cluster{checked.canonical, names_in("absent")}, more);
    }

    // Whether it can be read or not.
    [[nodiscard]] bool is_heard_lately(const std::string& name) const {
        constexpr duration lately{1'000'000};
        auto now = boot_now();
        for (const auto& link : backend_.links())
            for (const auto& peer : link.peers) {
                auto last = std::max(peer.heard, peer.unreadable);
                if (peer.name == name && last != time_point::min() && now - last < lately) return true;
            }
        return false;
    }

    // The first line of what `cluster get` prints says which configuration it is.
    [[nodiscard]] problems taken_from_older(const std::vector<named_text>& files) const {
        problems found;
        if (!state().formed()) return found;
        for (const auto& file : files) {
            auto id = marked_configuration(file.text);
            if (id.empty() || id == cluster::configuration_id(state())) continue;
            checking::add_warning(found, {file.name, 1}, "",
                                  "this was made from a configuration that is not in force any more; hactl cluster get "
                                  "prints the present one. To apply the file all the same take out its line '" +
                                      std::string(configuration_mark) + id + "'");
        }
        return found;
    }

    static std::string some_of(const json& changes) {
        constexpr std::size_t shown = 5;
        std::string out;
        for (std::size_t i = 0; i < std::min(shown, changes.size()); ++i)
            out += (out.empty() ? "" : "; ") + changes[i].get<std::string>();
        return out + (changes.size() > shown ? fmt::format("; and {} more", changes.size() - shown) : "");
    }

    // Without `confirm` only what has to be seen first (R5).
    void certify() {
        node::certify_down asked;
        auto nodes = params_.find("nodes");
        bool named = nodes != params_.end() && nodes->is_array() && !nodes->empty();
        for (std::size_t i = 0; named && i < nodes->size(); ++i) {
            named = (*nodes)[i].is_string();
            if (named) asked.nodes.push_back((*nodes)[i].get<std::string>());
        }
        asked.abandon = is_true("abandon");
        if (!is_true("confirm")) {
            auto seen = json::parse(certify_json(backend_.core(), boot_now()));
            auto wrong = named ? against_certifying(backend_.core().look(), asked) : std::string();
            if (!wrong.empty()) return error(refused, wrong);
            return answer(std::move(seen));
        }
        if (!named) return error(bad_params, "nodes is missing", {{"expected", "[\"node2\"]"}});
        ask(std::move(asked), json::object());
    }

    void node_report() {
        node::report_message question{.to = text("node"), .log = text("log")};
        question.offset = static_cast<std::uint64_t>(std::max<std::int64_t>(number("offset", 0), 0));
        if (question.to != backend_.core().name() && !state().find_node(question.to)) return no_node(question.to);
        if (!hears(backend_.core().look(boot_now()), question.to)) return error(failed, question.to + " is not heard");
        auto self = std::make_shared<request>(std::move(*this));
        self->backend_.ask_report(std::move(question), [self](const result<std::string>& told) {
            if (!told) return self->error(failed, told.error().message);
            self->answer({{"text", *told}, {"bytes", told->size()}});
        });
    }

    void proof() {
        if (!need("package")) return;
        auto told = proof_json(backend_.core(), text("package"));
        if (told.empty()) return error(not_found, "there is no package " + text("package"));
        answer(dated(json::parse(told)));
    }

    void cluster_get() {
        if (!state().formed()) return error(not_formed, "this node is in no cluster yet");
        auto mark = std::string(configuration_mark) + cluster::configuration_id(state()) +
                    ": cluster apply refuses this text once another one is in force\n";
        json out{{"text", mark + state().configuration_text}, {"id", cluster::configuration_id(state())}};
        for (const auto& item : backend_.core().history()) {
            bool applied = (item.event == "configuration_applied" || item.event == "cluster_formed") && !item.refused;
            if (!applied) continue;
            out["index"] = item.index.value;
            out["time"] = item.when.us;
            out["actor"] = item.actor;
        }
        answer(std::move(out));
    }

    // Without a leader a node knows the past only: what it calls running may have ended with its machine.
    [[nodiscard]] json dated(json value) const {
        const auto& core = backend_.core();
        auto heard = core.last_led();
        if (is_led(core.look(boot_now())) || !state().formed()) return value;
        auto age = heard == time_point::min() ? std::string("before")
                                              : fmt::format("{} s ago", (boot_now() - heard).count() / 1'000'000);
        value["stale"] = core.name() + " hears no leader; this is what it knew " + age;
        return value;
    }

    void explain() {
        if (!need("package")) return;
        if (!state().formed()) return error(not_formed, "this node is in no cluster yet");
        explain_question asked{text("package"), text("node"), std::nullopt, !is_led(backend_.core().look(boot_now()))};
        if (auto at = number("at", -1); at >= 0) asked.at = wall_time{at};
        if (!asked.at) return explained(explain_json(state(), asked));
        const auto& core = backend_.core();
        auto work = [log = core.log().log(), applied = state().applied, name = core.name(), asked] {
            return explain_past_json(log, applied, name, asked);
        };
        beside_core(std::move(work), [](request& self, const result<std::string>& told) { self.explained(told); });
    }

    void explained(const result<std::string>& told) {
        if (!told) return error(not_found, told.error().message);
        answer(dated(json::parse(*told)));
    }

    void history() {
        history_question asked{text("package"), text("node"), {}, {}};
        if (auto before = number("before", -1); before >= 0)
            asked.before = log_index{static_cast<std::uint64_t>(before)};
        asked.limit = static_cast<std::size_t>(std::clamp<std::int64_t>(number("limit", 50), 1, 1000));
        answer(dated(json::parse(history_json(backend_.core().history(), asked))));
    }

    std::optional<watch_filter> watch() {
        watch_filter filter{text("package"), text("node")};
        answer({{"index", state().applied.value}});
        auto since = number("since", -1);
        if (since >= 0)
            for (const auto& item : backend_.core().history())
                if (static_cast<std::int64_t>(item.index.value) > since)
                    if (auto line = admin_methods::event_line(item, filter)) send_(std::move(*line));
        return filter;
    }

    void plugins(bool one) {
        if (one && !need("name")) return;
        backend_.list_plugins([self = std::make_shared<request>(std::move(*this)),
                               one](const result<plugin_list>& installed) { self->plugins(one, installed); });
    }

    void plugins(bool one, const result<plugin_list>& installed) {
        if (!installed) return error(failed, installed.error().message);
        const auto& config = state().config;
        const auto& dir = backend_.plugin_dir();
        if (!one) return answer(json::parse(plugins_json(*installed, config, dir)));
        auto told = plugin_json(*installed, config, text("name"));
        if (!told.empty()) return answer(json::parse(told));
        std::vector<std::string_view> words;
        for (const auto& item : *installed)
            if (item.info) words.push_back(item.info->name);
        error(not_found, "there is no plugin " + text("name") + " in " + dir,
              {{"nearest", nearest_word(text("name"), words)}});
    }

    admin_backend& backend_;
    std::string actor_;
    admin_methods::send_line send_;
    json id_ = nullptr;
    json params_ = json::object();
    std::string judged_by_;  // the configuration in force when the new one was compared with it
};

}  // namespace

std::optional<watch_filter> admin_methods::handle(const std::string& line, const std::string& actor, send_line send) {
    return request(backend_, actor, std::move(send)).run(line);
}

std::optional<std::string> admin_methods::event_line(const node::happened& item, const watch_filter& filter) {
    if (!is_about(item, filter.package, filter.node)) return std::nullopt;
    return dump({{"jsonrpc", "2.0"}, {"method", "event"}, {"params", json::parse(entry_json(item))}});
}

std::string admin_methods::lagged_line(std::uint64_t since) {
    json params{{"index", since},
                {"time", wall_now().us},
                {"kind", "stream_lagged"},
                {"severity", "warning"},
                {"text", "read too slowly: what came after " + std::to_string(since) + " was left out"}};
    return dump({{"jsonrpc", "2.0"}, {"method", "event"}, {"params", std::move(params)}});
}

std::string admin_methods::error_line(std::int64_t number, const std::string& message) {
    return dump(error_object(nullptr, number, message));
}

}  // namespace mainstay::runtime
