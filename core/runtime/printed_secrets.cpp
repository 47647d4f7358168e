#include "runtime/printed_secrets.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_set>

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
    values_ = found_;
    if (values_.empty()) return;
    auto shown = print_without_secrets(state.config);
    std::erase_if(values_, [&shown](const auto& value) { return shown.find(value) != std::string::npos; });
}

void printed_secrets::hide_in(node::input& item) const {
    auto hide = [this](std::string& text) { text = without_values(text, values_); };
    if (auto* exit = std::get_if<node::process_exited>(&item)) hide(exit->tail);
    if (auto* answer = std::get_if<node::plugin_answer>(&item)) hide(answer->text);
    if (auto* events = std::get_if<node::plugin_events>(&item))
        for (auto& event : events->list)
            for (auto& detail : event.details) hide(detail.second);
    if (auto* strays = std::get_if<node::strays_seen>(&item))
        for (auto* texts : {&strays->parts, &strays->missing})
            for (auto& entry : *texts) hide(entry.second);
}

}  // namespace mainstay::runtime
