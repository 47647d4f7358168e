// `cluster.check` and `cluster.apply`. Both take the files through the same steps, and differ only in the last one.
#include <fmt/format.h>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "cluster/change_effects.hpp"
#include "cluster/change_refusals.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/plan_id.hpp"
#include "cluster/unfit_node.hpp"
#include "model/rules/check.hpp"
#include "model/rules/root_commands.hpp"
#include "model/rules/service_copies.hpp"
#include "model/syntax/difference.hpp"
#include "model/syntax/written.hpp"
#include "model/timing.hpp"
#include "policy/next_nodes.hpp"
#include "runtime/admin/change_copies.hpp"
#include "runtime/admin/change_of_links.hpp"
#include "runtime/admin/change_questions.hpp"
#include "runtime/admin/change_trials.hpp"
#include "runtime/admin/forecast.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/problem.hpp"
#include "runtime/admin/quorum.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/alike_names.hpp"
#include "runtime/clock.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/instance_configs.hpp"

namespace mainstay::runtime::handlers {

namespace {

// What the steps know so far. Each step waits for something, and hands this to the next.
struct candidate {
    std::shared_ptr<admin_request> request;
    bool apply = false;
    std::vector<named_text> files;
    std::string since;      // the configuration that was in force when the administrator began
    std::string judged_by;  // the one in force when the new one was compared with it
    checked_files checked;
    std::shared_ptr<const cluster::state> asked_in;  // when the questions to the nodes were chosen
    program_looks looks;
    std::set<std::string> secrets;  // the parameters that a plugin calls secret
};
using shared_candidate = std::shared_ptr<candidate>;

// What the configuration in force has to do with the new one.
struct comparison {
    problems wrong_now;
    problems gone;
    problems unseen;
    std::vector<std::string> changes;
    std::string strands;  // why a package that runs would stay down
};

// Tells which packages move or stop. A new priority or policy shows its meaning only by that.
std::vector<std::string> moves_of(const cluster::state& now, const policy::outset& from, const policy::asked& change) {
    std::vector<std::string> out;
    auto found = policy::foresee(now, from, {change});
    if (!found) return out;  // another check tells the refusal
    for (const auto& item : found->packages) {
        bool stays = !item.interrupted && (item.before == item.after || !item.before);
        if (stays) continue;
        // The command does not wait for any of this, so no line may sound like a result.
        const auto head = "package " + item.name;
        if (item.after == item.before)
            out.push_back(head + " may be interrupted");
        else if (item.after)
            out.push_back(fmt::format("{} is going to move from {} to {}: hactl status shows how that ends", head,
                                      now.node_name(item.before), now.node_name(item.after)));
        else
            out.push_back(head + " is going to be halted on " + now.node_name(item.before) + ": " + item.reason);
    }
    return out;
}

std::set<std::string> active_packages(const admin_request& r) {
    std::set<std::string> names;
    for (const auto& [name, item] : r.state().packages)
        if (item.active()) names.insert(cluster::package_of(name));
    return names;
}

// Datagrams count even if they can't be read.
bool is_heard_lately(const admin_request& r, const std::string& name) {
    constexpr duration lately{1'000'000};
    auto now = boot_now();
    for (const auto& link : r.backend().links())
        for (const auto& peer : link.peers) {
            auto last = std::max(peer.heard, peer.unreadable);
            if (peer.name == name && last != time_point::min() && now - last < lately) return true;
        }
    return false;
}

// The first line of what `cluster get` prints says which configuration it is.
problems taken_from_older(const admin_request& r, const std::vector<named_text>& files) {
    problems found;
    if (!r.state().formed()) return found;
    for (const auto& file : files) {
        auto id = marked_configuration(file.text);
        if (id.empty() || id == cluster::configuration_id(r.state())) continue;
        checking::add_warning(found, {file.name, 1}, "",
                              "this was made from a configuration that is not in force any more; hactl cluster get "
                              "prints the present one. To apply the file all the same take out its line '" +
                                  std::string(configuration_mark) + id + "'");
    }
    return found;
}

// Returns the newest alarms about this device. It ignores what a node has reported that is not up any more,
// because the device may have been repaired since.
std::vector<const cluster::alarm*> alarms_about(const cluster::state& now, const stonith_device& device) {
    constexpr std::size_t alarms_max = 4;
    std::vector<std::string> subjects{cluster::wrong_device_alarm(device.name, "")};
    for (const auto& [id, node] : now.nodes) {
        subjects.push_back(cluster::wrong_device_alarm(device.name, node.name));
        if (device.covers(node.name) && !cluster::was_test_of_another(now, device.name, id))
            subjects.push_back(subject_of(cluster::alarm_kind::fence_failed, node.name));
        if (node.status != cluster::node_status::up) continue;
        subjects.push_back(cluster::device_alarm(device.name, node.name));
        for (const auto& [other, target] : now.nodes)
            subjects.push_back(cluster::device_alarm(device.name, node.name, target.name));
    }
    std::vector<const cluster::alarm*> standing;
    for (const auto& subject : subjects)
        if (auto found = now.alarms.find(subject); found != now.alarms.end()) standing.push_back(&found->second);
    std::sort(standing.begin(), standing.end(), [](auto* one, auto* other) { return one->since > other->since; });
    standing.resize(std::min(standing.size(), alarms_max));
    return standing;
}

// A new or changed device is tried. For the others, the cluster's alarms tell what is known.
problems failing_devices(const cluster::state& now, const configuration& wanted) {
    problems found;
    const auto& known = now.config.cluster.stonith;
    for (const auto& device : wanted.cluster.stonith) {
        bool same = std::any_of(known.begin(), known.end(), [&](const auto& one) { return same_values(one, device); });
        if (!same) continue;
        for (const auto* alarm : alarms_about(now, device))
            checking::add_warning(found, device.where, "stonith_name", "an alarm stands: " + alarm->text);
    }
    for (const auto& arbitrator : wanted.cluster.arbitrators) {
        auto is_same = [&arbitrator](const auto& one) { return same_values(one, arbitrator); };
        if (std::none_of(now.config.cluster.arbitrators.begin(), now.config.cluster.arbitrators.end(), is_same))
            continue;
        for (const auto& [id, node] : now.nodes)
            if (const auto alarm = now.alarms.find(cluster::arbitrator_alarm(arbitrator.name, node.name));
                alarm != now.alarms.end() && node.status == cluster::node_status::up)
                checking::add_warning(found, arbitrator.where, "arbitrator_name",
                                      "an alarm stands: " + alarm->second.text);
    }
    return found;
}

// A node that does not get the change goes on with its slow beats, and the others would fence it.
problems against_shorter_timeout(const cluster::state& now, const cluster_config& wanted, const program_looks& looks) {
    problems found;
    if (!now.formed() || wanted.member_timeout >= now.config.cluster.member_timeout) return found;
    for (const auto& node : wanted.nodes) {
        const auto id = now.find_node(node.name);
        const auto look = looks.find(node.name);
        const bool is_mute = look != looks.end() && !look->second.silence.empty() && look->second.silence != not_heard;
        if (id && now.nodes.at(id).status == cluster::node_status::up && (is_mute || cluster::gets_no_log(now, id)))
            checking::add_error(
                found, node.where, "member_timeout",
                node.name + " does not answer in time, so it may miss the shorter timeout and be fenced",
                "first repair that node's links (see hactl status), or stop its service");
    }
    return found;
}

std::string first_changes(const json& changes) {
    constexpr std::size_t shown = 5;
    std::string out;
    for (std::size_t i = 0; i < std::min(shown, changes.size()); ++i)
        out += (out.empty() ? "" : "; ") + changes[i].get<std::string>();
    return out + (changes.size() > shown ? fmt::format("; and {} more", changes.size() - shown) : "");
}

void answer_check(admin_request& r, candidate& c, comparison found) {
    add_problems(c.checked, c.files, std::move(found.wrong_now));
    add_problems(c.checked, c.files, std::move(found.gone));
    if (!found.changes.empty()) add_problems(c.checked, c.files, taken_from_older(r, c.files));
    if (auto trouble = r.backend().restart_trouble(); !trouble.empty())
        add_problems(c.checked, c.files, {{problem::level::warning, {}, {}, std::move(trouble), {}, {}}});
    r.answer({{"ok", c.checked.ok()},
              {"problems", json::parse(problems_json(c.checked.found))},
              {"changes", std::move(found.changes)},
              {"timing", c.checked.ok()
                             ? mainstay::explain(timings_of(c.checked.config.cluster)) + longer_lease_text(r.core())
                             : ""}});
}

// Two may apply at the same moment, and the second has not seen what the first has changed. So the command holds only
// while the configuration that it was compared with is in force. A plan has a condition of its own.
cluster::command_body configure_command(const admin_request& r, const candidate& c) {
    cluster::command_body body{cluster::configure{c.checked.canonical, {}}};
    if (r.is_true("plan") || r.has("plan_id")) return body;
    auto id = c.judged_by.empty() ? cluster::configuration_id(r.state()) : c.judged_by;
    return cluster::planned{cluster::while_in_force(id), encode(body)};
}

void answer_apply(admin_request& r, const candidate& c, comparison compared) {
    // The checks may take minutes. An administrator who has pressed Ctrl-C meanwhile does not want the change.
    if (*r.caller().has_hung_up) return;
    auto found = json::parse(problems_json(c.checked.found));
    if (!c.checked.ok())
        return r.error(invalid, "the configuration has errors; nothing was applied", {{"problems", found}});
    for (auto& item : compared.gone) item.severity = problem::level::error;
    if (!compared.gone.empty())
        return r.error(refused, "packages and nodes are removed by name; nothing was applied",
                       {{"problems", json::parse(problems_json(compared.gone))}});
    if (auto wrong = cluster::against_newer_keywords(r.state(), c.checked.config); !wrong.empty())
        return r.error(refused, wrong);
    if (auto wrong = cluster::against_change_in_test(r.state(), c.checked.config.cluster); !wrong.empty())
        return r.error(refused, wrong);
    json changes(std::move(compared.changes));
    if (auto old = taken_from_older(r, c.files); !old.empty() && !changes.empty())
        return r.error(refused,
                       "nothing was applied. " + old.front().where.file + ": " + old.front().message +
                           ". It would change: " + first_changes(changes),
                       {{"changes", changes}});
    if (r.state().formed() && !r.names_in("absent").empty())
        return r.error(refused, "--certify-down is for a new cluster, and this node is in one: hactl cluster run");
    bool changed = !r.state().formed() || !changes.empty();
    json more{{"problems", found}, {"changes", std::move(changes)}, {"changed", changed}};
    if (r.state().formed())
        return ask_node(r, configure_command(r, c), more,
                        {{"problems", json::parse(problems_json(compared.wrong_now))}});
    for (const auto& name : r.names_in("absent"))
        if (is_heard_lately(r, name))
            return r.error(refused, "datagrams come from " + name +
                                        ", so it is not off. If the key of this node does not fit them: copy "
                                        "/etc/mainstay/key from there, and restart the service here");
    ask_node(r, node::form_cluster{c.checked.canonical, r.names_in("absent")}, more, json());
}

// Step 5 compares the configuration with the one in force.
void compare_with_present(const shared_candidate& c) {
    auto& r = *c->request;
    auto now = r.copy_of_state();
    if (now->formed()) c->judged_by = cluster::configuration_id(*now);
    if (c->apply && !c->since.empty() && c->since != c->judged_by)
        return r.error(refused, "somebody else has applied another configuration meanwhile: try again");
    add_problems(c->checked, c->files, failing_devices(*now, c->checked.config));
    add_problems(c->checked, c->files, cluster::against_swapped_targets(*now, c->checked.config.cluster));
    if (c->checked.ok()) add_problems(c->checked, c->files, cluster::warnings_of_change(*now, c->checked.config));
    if (c->checked.ok()) add_problems(c->checked, c->files, against_change_beside_links(*now, c->checked.config));
    if (c->checked.ok())
        add_problems(c->checked, c->files, against_shorter_timeout(*now, c->checked.config.cluster, c->looks));
    auto work = [now, then = c->asked_in, looks = c->looks, secrets = c->secrets, wanted = c->checked.config,
                 good = c->checked.ok(), meant = r.names_in("remove"),
                 standing = standing_of(r.core(), r.backend().links(), boot_now()),
                 from = outset_of(r.core(), r.backend().links(), boot_now(), wall_now()),
                 asked = policy::asked{r.actor(), cluster::configure{c->checked.canonical, {}}}] {
        comparison out;
        if (!good || !now->formed()) return out;
        out.wrong_now = cluster::against_now(*now, wanted);
        out.unseen = against_unseen_owner(*then, *now, wanted, looks);
        out.gone = cluster::left_out(*now, wanted, meant);
        out.changes = difference(now->config, wanted, secrets);
        for (auto& line : cluster::effects_on_packages(*now, wanted)) out.changes.push_back(std::move(line));
        if (!out.changes.empty())
            for (auto& line : moves_of(*now, from, asked)) out.changes.push_back(std::move(line));
        if (!out.changes.empty()) out.strands = policy::against_moves_that_strand(*now, asked.body);
        for (auto& line : policy::protection_lost(*now, standing, wanted)) out.changes.push_back(std::move(line));
        return out;
    };
    r.beside_core(std::move(work), [c](admin_request& self, comparison found) {
        add_problems(c->checked, c->files, std::move(found.unseen));
        if (!found.strands.empty())
            add_problems(c->checked, c->files, {{problem::level::error, {}, {}, found.strands, {}, {}}});
        if (c->apply) return answer_apply(self, *c, std::move(found));
        answer_check(self, *c, std::move(found));
    });
}

// Step 4 calls the external scripts with `validate`, but not for a configuration that has errors already.
void validate_scripts(const shared_candidate& c) {
    auto& r = *c->request;
    if (!c->checked.ok()) return compare_with_present(c);
    auto scripts = scripts_to_validate(r.state().config, c->checked.config, c->looks);
    if (scripts.empty()) return compare_with_present(c);
    r.backend().validate_scripts(scripts, [c, scripts](const validation_results& results) {
        add_validations(c->checked, c->files, scripts, results);
        compare_with_present(c);
    });
}

// Step 3 tries the plugins, so that one that refuses its parameters says so now and not at the first fence.
void try_plugins(const shared_candidate& c) {
    auto& r = *c->request;
    host_setup setup{r.core().name(), r.backend().plugin_dir(), {}, {}};
    auto instances =
        c->checked.ok() ? instances_to_try(setup, r.state().config, c->checked.config) : std::vector<new_instance>();
    auto in_doubt = r.names_in("absent");
    for (const auto& item : c->checked.config.cluster.nodes)
        if (r.state().formed() && !r.state().find_node(item.name)) in_doubt.push_back(item.name);
    ask_about(in_doubt, instances);
    if (instances.empty()) return validate_scripts(c);
    std::vector<plugin::instance_config> configs;
    configs.reserve(instances.size());
    for (const auto& item : instances) configs.push_back(item.config);
    r.backend().try_plugins(configs,
                            [c, instances = std::move(instances)](const result<std::vector<plugin::trial>>& trials) {
                                const auto& self = *c->request;
                                if (!trials) return self.error(failed, trials.error().message);
                                add_problems(c->checked, c->files,
                                             judge_trials(instances, *trials, heard_nodes(self.core().look()),
                                                          active_packages(self), self.names_in("absent")));
                                validate_scripts(c);
                            });
}

// Step 2 asks the nodes for the programs that the configuration names.
void look_at_programs(const shared_candidate& c, std::vector<named_program> programs) {
    auto& r = *c->request;
    auto where = where_to_look(programs);
    for (const auto& name : r.names_in("absent")) where.erase(name);  // the administrator says that it is off
    auto go_on = [c, programs = std::move(programs)](const program_looks& looks) {
        c->looks = looks;
        add_programs(c->checked, c->files, programs, looks);
        try_plugins(c);
    };
    if (where.empty()) return go_on({});
    r.backend().look_at_programs(where, std::move(go_on));
}

// Step 1 parses the files and checks them against the installed plugins.
void parse_candidate(const shared_candidate& c, const result<plugin_list>& installed) {
    struct read_files {
        checked_files checked;
        std::vector<named_program> programs;
    };
    auto& r = *c->request;
    if (!installed) return r.error(failed, installed.error().message);
    c->asked_in = r.copy_of_state();
    for (const auto& item : *installed)
        for (const auto& param : item.info ? item.info->params : std::vector<plugin::param_info>())
            if (param.secret) c->secrets.insert(param.name);
    auto work = [files = c->files, plugins = *installed, dir = r.backend().plugin_dir(), now = c->asked_in] {
        read_files out{check_files(files, plugins, dir, now->config), {}};
        out.programs = programs_of(out.checked.config);
        if (out.checked.ok())
            for (auto& item : places_of(out.programs)) out.programs.push_back(std::move(item));
        if (out.checked.ok())
            for (auto& item : plugins_of(out.checked.config, dir)) out.programs.push_back(std::move(item));
        add_further_questions(out.checked.config, out.programs);
        for (auto& item : out.checked.plugin_files) out.programs.push_back(item);
        for (auto& item : addresses_of(out.checked.config.cluster)) out.programs.push_back(std::move(item));
        for (auto& item : disks_of(now->config, out.checked.config)) out.programs.push_back(std::move(item));
        spare_unchanged(out.programs, now->config, out.checked.config);
        for (auto& item : questions_for_copies(now->config, out.checked.config))
            out.programs.push_back(std::move(item));
        for (auto& item : units_left_behind(now->config, out.checked.config)) out.programs.push_back(std::move(item));
        for (auto& item : units_of_init_scripts(now->config, out.checked.config))
            out.programs.push_back(std::move(item));
        for (auto& item : against_handing_over(*now, out.checked.config)) {
            if (item.severity == problem::level::error) out.checked.canonical.clear();
            out.checked.found.push_back(std::move(item));
        }
        add_problems(out.checked, files, against_alike_names(now->config, out.checked.config));
        add_problems(out.checked, files, about_new_commands(now->config, out.checked.config));
        add_problems(out.checked, files, against_unit_starts(now->config, out.checked.config));
        add_problems(out.checked, files, about_strays_left_behind(*now, out.checked.config));
        if (out.checked.ok()) add_problems(out.checked, files, against_untried_settings(*now, out.checked.config));
        note_active_nodes(*now, out.programs);
        require_added_services(*now, out.programs);
        for (auto& item : scripts_to_stop(*now, out.checked.config)) out.programs.push_back(std::move(item));
        for (auto& item : added_mount_points(*now, out.checked.config)) out.programs.push_back(std::move(item));
        for (auto& item : added_subnets(*now, out.checked.config)) out.programs.push_back(std::move(item));
        return out;
    };
    r.beside_core(std::move(work), [c](admin_request&, read_files found) {
        c->checked = std::move(found.checked);
        look_at_programs(c, std::move(found.programs));
    });
}

void begin_steps(admin_request& r, bool apply) {
    auto c = std::make_shared<candidate>();
    c->request = r.shared_from_this();
    c->apply = apply;
    c->files = files_in(r, r.params());
    if (c->files.empty()) return;
    // The steps take time, and a change that somebody makes meanwhile must not be taken back.
    c->since = r.text("since");
    if (r.state().formed() && c->since.empty()) c->since = cluster::configuration_id(r.state());
    r.backend().list_plugins([c](const result<plugin_list>& installed) { parse_candidate(c, installed); });
}

}  // namespace

std::vector<named_text> files_in(const admin_request& r, const json& from) {
    std::vector<named_text> files;
    auto found = from.find("files");
    if (found == from.end() || !found->is_array() || found->empty()) {
        r.error(bad_params, "files is missing", {{"expected", files_example}});
        return {};
    }
    for (const auto& item : *found) {
        bool whole = item.is_object() && item.contains("name") && item["name"].is_string() && item.contains("text") &&
                     item["text"].is_string();
        if (!whole) {
            r.error(bad_params, "every file needs name and text");
            return {};
        }
        files.push_back({item["name"].get<std::string>(), item["text"].get<std::string>()});
        auto unreadable = item.find("unreadable");
        if (unreadable != item.end() && unreadable->is_string())
            files.back().unreadable = unreadable->get<std::string>();
    }
    return files;
}

void cluster_check(admin_request& r) { begin_steps(r, false); }

void cluster_apply(admin_request& r) { begin_steps(r, true); }

}  // namespace mainstay::runtime::handlers
