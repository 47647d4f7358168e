// `plugin try`: makes the calls that a cluster would make, and compares the answers with the rules of plugin.h.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/controls.hpp"
#include "hactl/command.hpp"
#include "hactl/own_host.hpp"

namespace mainstay::hactl {

namespace {

using plugin::outcome;
using plugin::verb;

class plugin_trial {
public:
    plugin_trial(const context& c, const plugin::instance_config& config)
        : c_(c),
          host_(c.around.plugin_host, config, std::chrono::milliseconds(c.given.call_timeout_ms),
                [this](const auto& line) {
                    if (!c_.to.json && ++lines_ <= lines_max) c_.to.line("       " + without_controls(line));
                }) {}

    exit_code run(plugin::kind kind) {
        if (const auto why = host_.begin(); note("make an instance", why.empty(), why)) {
            if (kind == plugin::kind::resource) resource();
            if (kind == plugin::kind::stonith) fencing_device();
            if (kind == plugin::kind::event_source) event_source();
            if (kind == plugin::kind::arbitrator) arbitrator();
            if (kind == plugin::kind::notifier) notifier();
            end_instance();
        }
        if (c_.to.json)
            c_.to.line(nlohmann::json{{"steps", steps_}, {"wrong", wrong_}, {"not_tried", not_tried_}}.dump(
                2, ' ', false, nlohmann::json::error_handler_t::replace));
        else
            c_.to.line(std::to_string(steps_.size()) + " steps, " + std::to_string(wrong_) + " wrong" +
                       (not_tried_.empty() ? "" : ". Not tried: " + not_tried_));
        return wrong_ == 0 ? exit_code::done : exit_code::refused;
    }

private:
    static constexpr int lines_max = 100;

    void resource() {
        const auto first = host_.call(verb::status);
        if (!judge("status", first, {outcome::not_running, outcome::ok})) return;
        if (first.outcome == outcome::ok) return void(not_tried_ = "start and stop, because it runs here already");
        // The plugin ocf only compares its parameters with the agent's. Others may check a disk.
        const bool only_reads = c_.given.words.at(0) == "ocf";
        if (only_reads && !ask("prepare", verb::prepare, {outcome::ok})) return;
        if (!may_change("start and stop", "Start it on this machine, and stop it again?")) return;
        if (!only_reads && !ask("prepare", verb::prepare, {outcome::ok})) return;
        if (ask("start", verb::start, {outcome::ok})) {
            ask("status after the start", verb::status, {outcome::ok});
            end_instance();
            ask("status from a new process", verb::status, {outcome::ok});
        }
        ask("stop", verb::stop, {outcome::ok});
        ask("status after the stop", verb::status, {outcome::not_running});
        ask("stop when it is stopped", verb::stop, {outcome::ok});
        end_instance();
        std::string left;
        for (const auto& process : own_host::processes_left()) left += (left.empty() ? "" : ", ") + process;
        note("look for processes", left.empty(), left.empty() ? "" : "these still run, so end them by hand: " + left);
    }

    void fencing_device() {
        const auto& node = c_.given.node;
        const auto first = host_.call(verb::status, node);
        if (!judge("status of " + node, first, {outcome::on, outcome::off})) return;
        if (first.outcome == outcome::off) return void(not_tried_ = "off and on, because " + node + " is off");
        if (!may_change("off and on", "Cut the power of " + node + ", and switch it on again?")) return;
        if (ask("off", verb::off, {outcome::off, outcome::off_assumed})) {
            end_instance();
            ask("status from a new process", verb::status, {outcome::off});
        }
        ask("on", verb::on, {outcome::on, outcome::ok});
        ask("status after on", verb::status, {outcome::on});
    }

    void event_source() {
        const auto ended = host_.listen(std::chrono::seconds(3));
        note("run for 3 s", ended.empty(), ended);
    }

    // It asks about a cluster that does not exist, so nothing is changed.
    void arbitrator() {
        judge("told", host_.call(verb::told, {}, plugin::about_no_cluster()), {outcome::ok, outcome::failed});
        not_tried_ = "grant";
    }

    void notifier() {
        if (!may_change("notify", "Send a notice of the event `test`?")) return;
        judge("notify", host_.call(verb::notify, "test", {{"event", "test"}, {"text", "sent by hactl plugin try"}}),
              {outcome::ok});
    }

    void end_instance() {
        if (!host_.runs()) return;  // the call in which it has ended has said so
        const auto wrong = host_.end();
        note("end the instance", wrong.empty(), wrong);
    }

    // The cluster would know nothing of such a start or fence. A disk could be mounted on two nodes.
    bool may_change(const std::string& calls, const std::string& question) {
        if (const auto status = ask_daemon(c_, "status", nlohmann::json::object());
            status || status.error().code != exit_code::unreachable)
            not_tried_ = calls + ", because mainstayd runs here. Use a machine that is no node";
        else if (!c_.given.yes && !says_yes(c_, question))
            not_tried_ = calls + ". Add --yes for that";
        return not_tried_.empty();
    }

    bool ask(const std::string& step, verb what, std::initializer_list<outcome> right) {
        return judge(step, host_.call(what, c_.given.node), right);
    }

    bool judge(const std::string& step, const plugin::answer& answer, std::initializer_list<outcome> right) {
        const bool is_right = std::count(right.begin(), right.end(), answer.outcome) > 0;
        std::string text(to_string(answer.outcome));
        if (!answer.text.empty()) text += " (" + answer.text + ')';
        for (const auto* each = right.begin(); !is_right && each != right.end(); ++each)
            text.append(each == right.begin() ? "; expected " : " or ").append(to_string(*each));
        if (!is_right && answer.text.empty()) text += ". It gives no reason, so an administrator would see none";
        return note(step, is_right, text);
    }

    bool note(const std::string& step, bool is_right, const std::string& text) {
        steps_.push_back({{"step", step}, {"ok", is_right}, {"said", text}});
        if (!is_right) ++wrong_;
        if (!c_.to.json)
            c_.to.line((is_right ? c_.to.paint("ok     ", tone::good) : c_.to.paint("WRONG  ", tone::bad)) + step +
                       (text.empty() ? "" : ": " + without_controls(text)));
        return is_right;
    }

    const context& c_;
    int lines_ = 0;
    own_host host_;
    nlohmann::json steps_ = nlohmann::json::array();
    int wrong_ = 0;
    std::string not_tried_;
};

// A value for one node goes to --node, or to this machine.
result<plugin::instance_config> instance_to_try(const context& c, const plugin::plugin_info& info) {
    plugin::instance_config config{.file = info.file,
                                   .instance = info.kind == plugin::kind::resource ? "try/" + info.name : "try",
                                   .own_node = c.around.node,
                                   .nodes = {{c.given.node.empty() ? c.around.node : c.given.node, {}}}};
    for (const auto& word : std::span(c.given.words).subspan(1)) {
        const auto equals = word.find('=');
        if (equals == std::string::npos) return fail("'" + word + "' is not PARAM=VALUE");
        const auto name = word.substr(0, equals);
        const bool of_node = std::any_of(info.params.begin(), info.params.end(), [&name](const auto& param) {
            return param.name == name && param.scope == plugin::param_scope::node;
        });
        (of_node ? config.nodes.front().params : config.params)[name] = word.substr(equals + 1);
    }
    return config;
}

}  // namespace

exit_code plugin_try(context& c) {
    const auto& name = c.given.words.at(0);
    const auto installed = runtime::describe_plugins(c.around.plugin_host, c.given.plugin_dir);
    if (!installed) return refuse(c, installed.error().message);
    const auto found = std::find_if(installed->begin(), installed->end(),
                                    [&name](const auto& item) { return item.file.stem() == name; });
    if (found == installed->end()) return refuse(c, "there is no plugin " + name + " in " + c.given.plugin_dir);
    if (!found->info) return refuse(c, found->info.error().message);
    const auto kind = found->info->kind;
    if (kind == plugin::kind::heartbeat)
        return refuse(c, "a heartbeat plugin needs a peer. Try it as a further link of a test cluster");
    if (kind == plugin::kind::stonith && c.given.node.empty())
        return refuse(c, "say with --node NODE which machine the device is asked about");
    const auto config = instance_to_try(c, *found->info);
    return config ? plugin_trial(c, *config).run(kind) : refuse(c, config.error().message);
}

}  // namespace mainstay::hactl
