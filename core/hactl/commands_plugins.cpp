// `plugin list` and `plugin info`. They work without a daemon too: before `cluster init`, and for a plugin's author.
#include <nlohmann/json.hpp>

#include "hactl/command.hpp"
#include "hactl/render.hpp"
#include "runtime/admin/plugins.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

// Only a daemon knows which parts of the configuration use a plugin.
reply<json> describe_here(const context& c, const std::string& name) {
    const auto& directory = c.given.plugin_dir;
    const auto installed = runtime::describe_plugins(c.around.plugin_host, directory);
    if (!installed) return refusal(installed.error().message);
    c.to.err("hactl: " + directory + " was read without mainstayd, so no use of a plugin is shown\n");
    if (name.empty()) return json::parse(runtime::plugins_json(*installed, {}, directory));
    if (const auto told = runtime::plugin_json(*installed, {}, name); !told.empty()) return json::parse(told);
    for (const auto& item : *installed)
        if (!item.info && item.file.stem() == name) return refusal(item.info.error().message);
    return refusal("there is no plugin " + name + " in " + directory);
}

// An empty name asks for the list.
reply<json> ask_about_plugins(const context& c, const std::string& name) {
    if (c.given.plugin_dir != c.around.plugin_dir) return describe_here(c, name);
    auto answer =
        name.empty() ? ask_daemon(c, "plugins.list", json::object()) : ask_daemon(c, "plugins.info", {{"name", name}});
    return !answer && answer.error().code == exit_code::unreachable ? describe_here(c, name) : answer;
}

exit_code show_plugins(const context& c, const std::string& name) {
    const auto answer = ask_about_plugins(c, name);
    if (!answer) return report(c, answer.error());
    if (c.to.json)
        c.to.line(answer->dump(2, ' ', false, json::error_handler_t::replace));
    else
        c.to.out(name.empty() ? render_plugins(*answer, c.to) : render_plugin(*answer, c.to));
    return exit_code::done;
}

}  // namespace

exit_code plugin_list(context& c) { return show_plugins(c, ""); }

exit_code plugin_info(context& c) { return show_plugins(c, c.given.words.at(0)); }

}  // namespace mainstay::hactl
