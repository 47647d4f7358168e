#include "runtime/stray_servers.hpp"

#include <algorithm>
#include <utility>

#include "base/disk_words.hpp"
#include "base/ocf_agent.hpp"
#include "base/unit_name.hpp"

namespace mainstay::runtime {

namespace {

constexpr int seen_enough = 2;
// No resource has this call. So the plugin's process makes the instance, and then answers `failed` by itself.
constexpr const char* only_make_instance = "told";
constexpr duration stray_patience{30'000'000};

// "nginx" for /etc/init.d/nginx and for nginx.service; the whole path for any other script. One script may serve
// several servers, so its arguments are a part of the name. Empty for other plugins: their status may change something,
// or say the same on every node.
std::string server_of(const plugin_instance& resource, const std::string& node) {
    if (resource.plugin != "init-script" && resource.plugin != "systemd-unit" && resource.plugin != "ocf") return {};
    std::string name;
    std::string arguments;
    auto take = [&](const auto& params) {
        for (const auto& item : params) {
            if (item.name == "script" || item.name == "unit" || item.name == "agent") name = item.value;
            if (item.name == "arguments" || item.name == "parameters") arguments = item.value;
        }
    };
    take(resource.params);
    if (auto own = resource.node_params.find(node); own != resource.node_params.end()) take(own->second);
    if (name.ends_with(".service")) name.erase(name.rfind('.'));
    if (name.contains("/init.d/")) name.erase(0, name.rfind('/') + 1);
    return name + (arguments.empty() ? "" : ' ' + arguments);
}

// The plugin instances of the volume groups that a standby has to see. A script or a needed package may bring the
// disks.
std::vector<std::string> groups_to_see(const package_config& package) {
    std::vector<std::string> out;
    if (package.external_pre_scripts.empty() && package.dependencies.empty())
        for (const auto& item : package.volume_groups) out.push_back(package.name + "/vg " + item.name);
    return out;
}

}  // namespace

std::vector<node::call_plugin> stray_servers::look(const configuration& config, const std::string& own_node,
                                                   const std::set<std::string>& begun,
                                                   const std::function<request_id()>& new_request,
                                                   const std::set<std::string>& starting) {
    // Two packages may name the same server. It is no stray while one of them runs here.
    std::set<std::string> wanted;
    for (const auto& package : config.packages)
        for (const auto& resource : package.resources)
            if (begun.contains(package.name)) wanted.insert(server_of(resource, own_node));
    std::vector<node::call_plugin> calls;
    auto ask_if_due = [&, hurries = std::exchange(hurries_, false)](const std::string& instance) {
        auto& item = servers_.at(instance);
        if (item.call || (hurries ? item.looks_left > 0 && item.seen != 1 : --item.looks_left > 0)) return;
        item.call = new_request();
        calls.push_back({item.call, instance, item.is_only_made ? only_make_instance : "status", {}, stray_patience});
    };
    auto former = std::exchange(servers_, {});
    for (const auto& package : config.packages) {
        if (package.everywhere() || !package.may_run_on(own_node)) continue;
        for (const auto& resource : package.resources) {
            auto name = server_of(resource, own_node);
            auto instance = package.name + "/" + resource.name;
            // What was seen still holds until the start has succeeded.
            bool is_reported = former[instance].seen == seen_enough || !former[instance].load_error.empty();
            if (starting.contains(package.name) && is_reported) {
                (servers_[instance] = former[instance]).call = {};
                continue;
            }
            if (!name.empty() && wanted.contains(name)) continue;
            if (name.empty() && begun.contains(package.name)) continue;
            auto& item = servers_[instance] = former[instance];
            item.package = package.name;
            item.plugin = resource.plugin;
            item.resource = resource.name;
            item.is_only_made = name.empty();
            auto without_arguments = name.substr(0, name.find(' '));  // users may not see them
            without_arguments.erase(0, without_arguments.rfind('/') + 1);
            item.words =
                "resource " + resource.name + " (" + resource.plugin + " " + without_arguments + ") is running";
            ask_if_due(instance);
        }
        for (const auto& instance :
             begun.contains(package.name) ? std::vector<std::string>() : groups_to_see(package)) {
            auto& item = servers_[instance] = former[instance];
            item.package = package.name;
            item.is_group = true;
            ask_if_due(instance);
        }
    }
    return calls;
}

// The plugin's own words stay out, because all users may read an alarm.
void stray_servers::note_refusal(server& asked, const node::plugin_answer& answer) {
    const bool refuses = answer.text.contains(" (" + asked.plugin + "): ");
    const bool has_answered = !answer.text.contains(": no answer to '");
    asked.unanswered = has_answered ? 0 : asked.unanswered + 1;
    if (answer.text.starts_with(agent_is_unfit))
        asked.load_error =
            "the OCF agent of resource " + asked.resource + " can't work there: hactl plugin try says why";
    else if (has_answered)
        asked.load_error.clear();
    else if (refuses)
        asked.load_error = "the plugin " + asked.plugin + " refuses the parameters of resource " + asked.resource +
                           " there: mainstayd.log says why";
    else if (asked.is_only_made && asked.unanswered >= seen_enough)
        asked.load_error = "the plugin " + asked.plugin + " of resource " + asked.resource + " hangs or crashes there";
}

bool stray_servers::answered(const node::plugin_answer& item) {
    for (auto& [instance, each] : servers_) {
        if (each.call != item.request) continue;
        each.call = {};
        if (each.is_group) {
            if (item.outcome != node::call_outcome::unknown)
                each.load_error =
                    item.text.starts_with(no_volume_group) ? item.text + " there: the node does not see its disks" : "";
            each.looks_left = each.load_error.empty() ? looks_between : 1;
            return true;
        }
        if (each.is_only_made || each.plugin == "ocf") note_refusal(each, item);
        if (each.is_only_made) {
            each.answers_awaited = 0;
            each.looks_left = each.unanswered == 1 ? 1 : looks_between;
            return true;
        }
        const bool of_systemd = each.plugin == "systemd-unit";
        // "failed" means that it runs and does not work.
        bool runs = item.outcome == node::call_outcome::ok || item.outcome == node::call_outcome::failed;
        each.answers_awaited =
            item.outcome == node::call_outcome::not_running ? 0 : std::max(each.answers_awaited - 1, 0);
        // A status that can't tell raises no alarm, and ends none.
        if (runs) {
            each.seen = std::min(each.seen + 1, seen_enough);
        } else if (item.outcome == node::call_outcome::not_running || each.seen < seen_enough) {
            each.seen = 0;
        }
        // The words of an init script stay out, because all users may read an alarm.
        if (runs) each.said = of_systemd && item.outcome == node::call_outcome::failed ? ": " + item.text : "";
        if (of_systemd && (runs || item.outcome == node::call_outcome::not_running))
            each.load_error = item.text.starts_with(unit_not_loaded) ? item.text : "";
        each.looks_left = runs || !each.load_error.empty() ? 1 : looks_between;
        return true;
    }
    return false;
}

void stray_servers::suspect(const std::string& package) {
    for (auto& [instance, item] : servers_)
        if (item.package == package && !item.is_group) item.looks_left = 0;
}

void stray_servers::forget(const std::string& package) {
    std::erase_if(servers_, [&package](const auto& item) { return item.second.package == package; });
}

std::map<std::string, std::string> stray_servers::found() const {
    std::map<std::string, std::string> all;
    for (const auto& [instance, item] : servers_)
        if (item.seen == seen_enough) all.emplace(item.package, item.words + item.said);
    return all;
}

std::set<std::string> stray_servers::not_seen_down() const {
    std::set<std::string> all;
    for (const auto& [instance, item] : servers_)
        if (!item.is_group && (item.seen > 0 || item.answers_awaited > 0)) all.insert(item.package);
    return all;
}

std::map<std::string, std::string> stray_servers::unloadable() const {
    std::map<std::string, std::string> all;
    for (const auto& [instance, item] : servers_)
        if (!item.load_error.empty()) all.emplace(item.package, item.load_error);
    return all;
}

}  // namespace mainstay::runtime
