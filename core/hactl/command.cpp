#include "hactl/command.hpp"

#include <fmt/core.h>
#include <time.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "hactl/fields.hpp"
#include "hactl/render.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

std::int64_t monotonic_us() {
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    return std::int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1'000;
}

std::string dumped(const json& value, int indent) {
    return value.dump(indent, ' ', false, json::error_handler_t::replace);
}

constexpr std::int64_t read_limit_ms = 10'000;

}  // namespace

std::vector<std::string> names_in(const std::string& list) {
    std::vector<std::string> out;
    std::istringstream in(list);
    for (std::string name; std::getline(in, name, ',');)
        if (!name.empty()) out.push_back(name);
    return out;
}

exit_code report(const context& c, const call_error& error) {
    auto data = json::parse(error.data, nullptr, false);
    if (c.to.json) {
        json out{{"error", {{"exit_code", static_cast<int>(error.code)}, {"message", error.message}}}};
        if (data.is_object()) out["error"]["data"] = data;
        c.to.line(dumped(out, -1));
        return error.code;
    }
    c.to.err(render_problems(member(data, "problems"), c.to));
    c.to.err("hactl: " + c.to.paint(error.message, tone::bad) + '\n');
    return error.code;
}

exit_code refuse(const context& c, std::string why) { return report(c, refusal(std::move(why)).error()); }

std::unexpected<call_error> refusal(std::string why) {
    return std::unexpected(call_error{exit_code::refused, std::move(why), {}});
}

std::string run_dir(const context& c) { return std::filesystem::path(c.given.socket).parent_path().string(); }

reply<json> ask_daemon(const context& c, const std::string& method, const json& params) {
    auto connected = c.around.connect(c.given.socket);
    if (!connected) return std::unexpected(connected.error());
    // The check of a configuration asks devices and runs scripts on all nodes.
    return connected->call(method, params, {}, params.contains("files") ? 0 : read_limit_ms);
}

exit_code read(const context& c, const std::string& method, const json& params,
               const std::function<exit_code(const json&)>& show,
               const std::function<exit_code(const json&)>& verdict) {
    auto answer = ask_daemon(c, method, params);
    if (!answer) return report(c, answer.error());
    if (!c.to.json) {
        if (auto stale = text_of(*answer, "stale"); !stale.empty()) c.to.out(c.to.paint(stale + "\n", tone::warn));
        return show(*answer);
    }
    c.to.line(dumped(*answer, 2));
    return verdict ? verdict(*answer) : exit_code::done;
}

reply<json> perform(const context& c, const std::string& method, json params) {
    auto connected = c.around.connect(c.given.socket);
    if (!connected) return std::unexpected(connected.error());
    if (!c.given.plan_id.empty()) params["plan_id"] = c.given.plan_id;
    params["wait_ms"] = c.given.wait_ms;
    auto progress = [&c, began = monotonic_us()](const json& step) {
        if (c.to.json) return c.to.line(dumped({{"progress", step}}, -1));
        auto seconds = static_cast<double>(monotonic_us() - began) / 1e6;
        c.to.line(c.to.paint(fmt::format("  +{:.2f} s  ", seconds), tone::dim) + text_of(step, "text", "..."));
    };
    std::set<std::string> told;
    connected->when_silent([&] {
        for (const auto& line : things_under_way(ask_daemon(c, "status", json::object()).value_or(json::object())))
            if (told.insert(without_figures(line)).second) progress({{"text", line}});
    });
    return connected->call(method, params, progress);
}

void show_changes(const context& c, const json& answer) {
    c.to.err(render_problems(member(answer, "problems"), c.to));
    for (const auto& change : member(answer, "changes"))
        if (change.is_string()) c.to.line("  " + change.get<std::string>());
}

exit_code show_result(const context& c, const reply<json>& answer) {
    if (!answer) return report(c, answer.error());
    bool changed = is_set(*answer, "changed", true);
    if (c.to.json) {
        c.to.line(dumped({{"result", *answer}}, -1));
    } else {
        show_changes(c, *answer);
        auto text = text_of(*answer, "text", "done");
        c.to.line(text == "done" && !changed ? "done: this was in force already" : text);
    }
    return changed && c.given.tell_change ? exit_code::changed : exit_code::done;
}

bool says_yes(const context& c, const std::string& question) {
    auto answer = c.around.ask ? c.around.ask(question + " [y/N] ", false) : std::string();
    return answer == "y" || answer == "Y" || answer == "yes";
}

exit_code say_done(const context& c, const std::string& text, bool changed) {
    return show_result(c, json{{"text", text}, {"changed", changed}});
}

exit_code show_plan(const context& c, const json& plan) {
    c.to.err(render_problems(member(plan, "problems"), c.to));
    c.to.out(render_forecast(plan, c.to));
    return exit_code::done;
}

exit_code act(const context& c, const std::string& method, json params) {
    if (!c.given.plan) return show_result(c, perform(c, method, std::move(params)));
    params["plan"] = true;
    return read(c, method, params, [&c](const json& plan) { return show_plan(c, plan); });
}

}  // namespace mainstay::hactl
