#include "runtime/printed_secrets.hpp"

#include "model/secrets.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::runtime {

// A value that users can read anyway is left alone: hiding a package's name would say that it is a password too.
// Former passwords are kept, because a service that still runs may have them.
void printed_secrets::follow(const cluster::state& state) {
    values_.merge(secrets_in(state.configuration_text));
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
