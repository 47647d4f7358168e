// cmviewcl, and the commands that run, halt and switch.
#include <nlohmann/json.hpp>
#include <thread>

#include "hactl/fields.hpp"
#include "hactl/render.hpp"
#include "hactl/serviceguard/actions.hpp"
#include "hactl/serviceguard/viewing.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl::cm {

using json = nlohmann::json;

namespace {

// A user other than root gets it too, with its secrets and its id hidden.
reply<one_change> configuration_to_read(const call& c) {
    auto got = ask_daemon(c.hactl, "cluster.get", json::object());
    if (!got) return std::unexpected(got.error());
    auto parsed = parse_configuration(std::vector<named_text>{{"in force", text_of(*got, "text")}});
    if (!parsed.ok()) return refusal("this hactl can't read the configuration in force: " + to_text(parsed.found[0]));
    return one_change{parsed.config, text_of(*got, "id", "hidden"), parsed.config};
}

reply<one_change> last_seen_configuration(const call& c, const call_error& why) {
    auto file = runtime::read_text(runtime::followed_file(c.hactl.given.state_dir));
    auto parsed = parse_configuration(std::vector{file});
    if (why.code != exit_code::unreachable || !parsed.ok() || !parsed.has_cluster) return std::unexpected(why);
    c.to.err(c.name + ": mainstayd does not answer on this node. This is the last configuration that it has seen.\n");
    return one_change{parsed.config, "", parsed.config};
}

// An election takes a moment, and hactl's own commands wait for it too.
reply<cluster_view> view_with_quorum(const call& c) {
    using namespace std::chrono_literals;
    auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(c.hactl.given.wait_ms);
    for (;; std::this_thread::sleep_for(100ms)) {  // pace: no event tells a node without a leader that it has one
        auto known = configuration_to_read(c);
        auto status = known ? ask_daemon(c.hactl, "status", json::object()) : std::unexpected(known.error());
        if (!status) return std::unexpected(status.error());
        auto view = view_of(known->before, *status, {});
        if (view.status != "unknown") return view;
        if (std::chrono::steady_clock::now() >= end)
            return refusal(
                "This node has no quorum, so nothing was changed. Start the service of the other nodes. If "
                "they are off for sure: hactl cluster run --certify-down NODE");
    }
}

json params_of(const step& item) {
    json out = json::object();
    for (const auto& [name, value] :
         {std::pair{"package", item.package}, {"node", item.node}, {"service", item.service}, {"to", item.to}})
        if (!value.empty()) out[name] = value;
    if (!item.without.empty()) out["without"] = item.without;
    if (item.on) out["on"] = *item.on;
    if (item.partial) out["partial"] = true;
    return out;
}

outcome preview(const call& c, const errand& asked) {
    auto happenings = happenings_of(asked);
    if (!happenings) return refusal(happenings.error().message);
    auto forecast = ask_daemon(c.hactl, "simulate", {{"happenings", *happenings}});
    if (!forecast) return std::unexpected(forecast.error());
    c.to.out(preview_lines(*forecast, asked));
    c.to.line(c.name + ": Command preview completed successfully");
    return {};
}

outcome carry_out(const call& c, const errand& asked) {
    bool whole = true;
    for (const auto& item : asked.steps) {
        if (!item.before.empty()) c.to.line(item.before);
        auto answer = perform(c.hactl, item.method, params_of(item));
        if (!answer && asked.failed.empty()) return std::unexpected(answer.error());
        if (!answer) complain(c, answer.error());
        if (answer && text_of(*answer, "text", "done") != "done") c.hactl.to.line(text_of(*answer, "text"));
        if (answer && !item.after.empty()) c.to.line(item.after);
        whole = whole && answer;
    }
    if (!whole) return refusal(asked.failed);
    c.to.line(asked.done);
    return {};
}

}  // namespace

reply<one_change> known_configuration(const call& c) {
    auto known = configuration_to_read(c);
    if (!known) known = last_seen_configuration(c, known.error());
    if (known && c.line.has('c') && c.line.value('c') != known->before.cluster.name)
        return refusal("This node is in cluster " + known->before.cluster.name +
                       ". Run the command on a node of cluster " + c.line.value('c'));
    return known;
}

void complain(const call& c, const call_error& error) {
    c.to.err(render_problems(member(json::parse(error.data, nullptr, false), "problems"), c.to));
    c.to.err(c.name + (error.code == exit_code::denied ? ": Permission denied: " : ": ") + error.message + '\n');
}

outcome view_cluster(const call& c) {
    auto known = known_configuration(c);
    if (!known) return std::unexpected(known.error());
    auto ask = [&](const char* method, bool needed) {
        return needed && !known->since.empty() ? ask_daemon(c.hactl, method, json::object()) : json();
    };
    auto status = ask("status", true);
    if (!status) return std::unexpected(status.error());
    auto resources = ask("resource.list", c.line.has('v'));
    if (!resources) return std::unexpected(resources.error());
    auto view = view_of(known->before, *status, *resources);
    auto shown = selected(view, c.line);
    if (!shown) return refusal(shown.error().message);
    c.to.out(c.line.value('f') == "line" ? view_lines(view, *shown) : view_table(view, *shown));
    return {};
}

outcome run_errand(const call& c, result<errand> (*errand_of)(const command_line&, const cluster_view&)) {
    auto view = view_with_quorum(c);
    if (!view) return std::unexpected(view.error());
    auto asked = errand_of(c.line, *view);
    if (!asked) return refusal(asked.error().message);
    return c.line.has('t') ? preview(c, *asked) : carry_out(c, *asked);
}

}  // namespace mainstay::hactl::cm
