#include "runtime/printed_secrets.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "base/controls.hpp"
#include "model/secrets.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::runtime {

namespace {

// The search for passwords is slow, and a change leaves most lines as they are.
std::string new_lines(std::string_view former, std::string_view text) {
    auto take_line = [](std::string_view& from) {
        auto line = from.substr(0, from.find('\n'));
        from.remove_prefix(std::min(line.size() + 1, from.size()));
        return line;
    };
    std::unordered_set<std::string_view> known;
    while (!former.empty()) known.insert(take_line(former));
    std::string lines;
    while (!text.empty())
        if (auto line = take_line(text); known.insert(line).second) lines.append(line).push_back('\n');
    return lines;
}

}  // namespace

// A value that users can read anyway is left alone: hiding a package's name would say that it is a password too.
// Former passwords are kept, because a service that still runs may have them.
void printed_secrets::follow(const cluster::state& state) {
    found_.merge(secrets_in(new_lines(text_, state.configuration_text)));
    text_ = state.configuration_text;
    units_.clear();
    for (const auto& package : state.config.packages)
        for (const auto& resource : package.resources)
            if (resource.plugin == "systemd-unit") units_.insert(package.name + '/' + resource.name);
    values_ = found_;
    if (values_.empty()) return;
    auto shown = print_without_secrets(state.config);
    std::erase_if(values_, [&shown](const auto& value) { return shown.contains(value); });
}

// These three plugins name processes, directories, units and ports. Their own words have no password.
void printed_secrets::plugin_is_called(const node::call_plugin& call) {
    if (units_.contains(call.instance) || call.instance.contains("/filesystem /") ||
        call.instance.contains("/address "))
        quoting_.insert(call.request);
}

void printed_secrets::hide_in(node::input& item) {
    auto hide = [this](std::string& text) { text = without_values(text, values_); };
    // Only root is shown the line behind that mark. A line break would end it.
    auto hide_in_output = [this](std::string& text) {
        if (auto at = text.find(before_output); at != std::string::npos) {
            at += std::string_view(before_output).size();
            text = text.substr(0, at) + without_controls(without_values(text.substr(at), values_));
        }
    };
    if (auto* exit = std::get_if<node::process_exited>(&item)) {
        auto shown = without_values(exit->tail, values_);
        if (shown != exit->tail) exit->as_printed = std::exchange(exit->tail, std::move(shown));
    }
    if (auto* answer = std::get_if<node::plugin_answer>(&item))
        quoting_.erase(answer->request) > 0 ? hide_in_output(answer->text) : hide(answer->text);
    if (auto* events = std::get_if<node::plugin_events>(&item))
        for (auto& event : events->list)
            for (auto& detail : event.details) hide(detail.second);
    if (auto* strays = std::get_if<node::strays_seen>(&item))
        for (auto* texts : {&strays->parts, &strays->missing})
            for (auto& entry : *texts) hide_in_output(entry.second);
}

}  // namespace mainstay::runtime
