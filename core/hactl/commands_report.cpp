// report: status, history, configuration, versions and logs of all nodes in one text file, for somebody who helps.
#include <fmt/core.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>

#include "hactl/command.hpp"
#include "hactl/fields.hpp"
#include "hactl/own_machine.hpp"
#include "hactl/render.hpp"
#include "model/secrets.hpp"
#include "runtime/clock.hpp"
#include "runtime/node_reports.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

class report_text {
public:
    explicit report_text(const context& c) : c_(c) {}

    // Without a daemon it still has this machine's files and logs.
    void collect() {
        auto status = add_answer("status", json::object(), [](const json& told) { return render_status(told, {}); });
        add_answer("history", {{"limit", 1000}}, [](const json& told) { return render_history(told, {}); });
        auto in_force =
            add_answer("cluster.get", json::object(), [](const json& told) { return text_of(told, "text"); });
        configuration_ = text_of(in_force, "text");
        // A file that a user may change is not read, but its passwords have to be hidden too.
        if (configuration_.empty())
            configuration_ = runtime::read_text(runtime::followed_file(c_.given.state_dir)).text +
                             runtime::read_text(runtime::following_file(c_.given.state_dir)).text;
        add_answer("timing", json::object(), [](const json& told) { return text_of(told, "text"); });
        plugins_ =
            add_answer("plugins.list", json::object(), [](const json& told) { return render_plugins(told, {}); });
        for (const auto& file : read_files(c_, {})) {
            add(c_.around.node + ": " + file.name, file.text + file.unreadable);
            configuration_ += '\n' + file.text;
        }
        auto own = text_of(status, "node", c_.around.node.c_str());
        add_node(own, true);
        for (const auto& node : member(status, "nodes"))
            if (text_of(node, "name") != own) add_node(text_of(node, "name"), false);
    }

    [[nodiscard]] std::string finished() const {
        // Only the configuration and the keys say what is hidden everywhere. Else a service could print `token=WORD`,
        // and so take that word out of the whole report.
        auto parameters = secret_parameters();
        auto values = secrets_in(configuration_, parameters);
        values.merge(keys());
        auto text = without_secrets(text_, parameters, values);
        // What a service has printed must not steer the terminal of whoever reads it.
        for (char& c : text)
            if (static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\t') c = '?';
        for (auto at = text.find('\xc2'); at != std::string::npos; at = text.find('\xc2', at + 1))
            if ((static_cast<unsigned char>(text[at + 1]) & 0xe0U) == 0x80) text.replace(at, 2, "??");
        return text;
    }
    [[nodiscard]] const std::set<std::string>& gaps() const { return gaps_; }

private:
    void add(const std::string& title, const std::string& text) {
        text_ += "===== " + title + " =====\n";
        std::istringstream lines(text);
        // A service must not be able to print a heading.
        for (std::string line; std::getline(lines, line);) text_ += (line.starts_with('=') ? "> " : "") + line + '\n';
        text_ += '\n';
    }
    void add_gap(const std::string& title, const std::string& why) {
        add(title, "MISSING: " + why + '\n');
        gaps_.insert(why);
    }

    json add_answer(const std::string& method, const json& params, std::string (*render)(const json&)) {
        auto told = ask_daemon(c_, method, params);
        told ? add(method, render(*told)) : add_gap(method, told.error().message);
        return told.value_or(json::object());
    }

    [[nodiscard]] reply<json> piece(const std::string& node, bool own, const std::string& log,
                                    std::uint64_t from) const {
        if (!own)
            return ask_daemon(c_, "node.report",
                              {{"node", node}, {"log", log.empty() ? json() : json(log)}, {"offset", from}});
        auto text = runtime::report_of_machine(c_.around.log_dir, log, from);
        return json{{"text", text}, {"bytes", text.size()}};
    }

    // The end of the log, from the beginning of a line on.
    [[nodiscard]] reply<std::string> end_of_log(const std::string& node, bool own, const std::string& log,
                                                std::uint64_t size) const {
        const std::uint64_t wanted = log == "mainstayd.log" ? 256U << 10U : 32U << 10U;
        std::string out;
        for (auto from = size - std::min(size, wanted); from < size;) {
            auto got = piece(node, own, log, from);
            if (!got) return std::unexpected(got.error());
            auto count = number_of(*got, "bytes").value_or(0);
            if (count <= 0) break;
            out += text_of(*got, "text");
            from += static_cast<std::uint64_t>(count);
        }
        return size > wanted ? "..." + out.substr(std::min(out.find('\n'), out.size())) : out;
    }

    void add_node(const std::string& node, bool own) {
        auto gap = [&](const call_error& why) { add_gap(node, why.message + "; hactl report there has its logs"); };
        auto facts = piece(node, own, "", 0);
        if (!facts) return gap(facts.error());
        add(node, text_of(*facts, "text"));
        std::istringstream lines(text_of(*facts, "text"));
        for (std::string line; std::getline(lines, line);) {
            std::istringstream words(line);
            std::string word;
            std::string log;
            std::uint64_t size = 0;
            if (!(words >> word >> size >> log) || word != "log" || size == 0) continue;
            auto text = end_of_log(node, own, log, size);
            if (!text) return gap(text.error());
            add(fmt::format("{}: {}", node, log), *text);
        }
    }

    [[nodiscard]] std::set<std::string> secret_parameters() const {
        std::set<std::string> out;
        for (const auto& plugin : member(plugins_, "plugins")) {
            if (member(plugin, "used_by").empty()) continue;
            auto info = ask_daemon(c_, "plugins.info", {{"name", text_of(plugin, "name")}}).value_or(json::object());
            for (const auto& param : member(info, "params"))
                if (is_set(param, "secret")) out.insert(text_of(param, "name"));
        }
        return out;
    }

    // Key files are never copied, but a script may have printed one.
    [[nodiscard]] std::set<std::string> keys() const {
        std::set<std::string> out;
        std::error_code none;
        for (const auto& file : std::filesystem::directory_iterator(c_.around.config_dir, none)) {
            if (!file.is_regular_file(none) || !file.path().string().ends_with("key")) continue;
            auto text = runtime::read_text(file.path()).text;
            out.insert(text.substr(0, text.find('\n')));
        }
        return out;
    }

    const context& c_;
    std::string text_;
    std::string configuration_;
    json plugins_;
    std::set<std::string> gaps_;
};

}  // namespace

exit_code write_report(context& c) {
    auto path = c.given.words.empty()
                    ? fmt::format("mainstay-report-{}-{}.txt", c.around.node, runtime::wall_now().us / 1'000'000)
                    : c.given.words.front();
    if (is_there(path)) return refuse(c, path + " is there already: name a new file");
    // That method is for root only, as the logs are.
    if (auto open = ask_daemon(c, "plugins.list", json::object()); !open && open.error().code == exit_code::denied)
        return report(c, {exit_code::denied, "a report is for root only, because it has the logs", {}});
    report_text text(c);
    text.collect();
    if (auto written = runtime::write_private_file(path, text.finished()); !written)
        return refuse(c, written.error().message);
    for (const auto& gap : text.gaps()) c.to.err("hactl: the report is not complete: " + gap + '\n');
    auto said = path +
                " is written. Keys are left out, and passwords are hidden where they could be recognised. It "
                "has your commands and what your scripts printed: read it before you send it.";
    return show_result(c, json{{"file", path}, {"missing", text.gaps()}, {"text", said}});
}

}  // namespace mainstay::hactl
