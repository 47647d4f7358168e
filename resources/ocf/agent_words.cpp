#include "agent_words.hpp"

#include <algorithm>
#include <cctype>

namespace mainstay::ocf {

namespace {

constexpr auto none = std::string_view::npos;

bool is_in_a_name(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool is_blank(char c) { return std::isspace(static_cast<unsigned char>(c)) != 0; }

// `tag` is the inside of an XML tag.
std::string attribute(std::string_view tag, const std::string& name) {
    for (auto at = tag.find(name + '='); at != none; at = tag.find(name + '=', at + 1)) {
        const auto quote = at + name.size() + 1;
        if (at == 0 || !is_blank(tag[at - 1]) || quote >= tag.size()) continue;
        return std::string(tag.substr(quote + 1, tag.find(tag[quote], quote + 1) - quote - 1));
    }
    return {};
}

}  // namespace

std::string read_values(std::string_view text, agent_values& values) {
    for (auto next = text.begin(); (next = std::find_if_not(next, text.end(), is_blank)) != text.end();) {
        const auto equals = std::find_if_not(next, text.end(), is_in_a_name);
        if (equals == next || equals == text.end() || *equals != '=')
            return "expected NAME=VALUE at character " + std::to_string(next - text.begin() + 1);
        const std::string name(next, equals);
        std::string value;
        char quote = 0;
        for (next = equals + 1; next != text.end() && (quote != 0 || !is_blank(*next)); ++next) {
            if (quote == 0 ? *next == '"' || *next == '\'' : *next == quote)
                quote = quote == 0 ? *next : '\0';
            else
                value += *next;
        }
        if (quote != 0) return "a quote in the value of " + name + " is not closed";
        if (!values.emplace(name, std::move(value)).second) return name + " is given twice";
    }
    return {};
}

std::string against_values(const agent_values& values, const agent_values& secrets, std::string_view description) {
    constexpr std::string_view opening = "<parameter";
    auto unknown = values;
    std::string known;
    std::string missing;
    for (auto at = description.find(opening); at != none; at = description.find(opening, at + 1)) {
        const auto tag = description.substr(at, description.find('>', at) - at);
        const auto name = attribute(tag, "name");
        if (name.empty()) continue;
        known += (known.empty() ? "" : ", ") + name;
        if (unknown.erase(name) == 0 && attribute(tag, "required") == "1" && !values.contains(name)) missing = name;
    }
    // These are not the agent's own: Pacemaker takes them for each agent.
    std::erase_if(unknown,
                  [](const auto& item) { return item.first.starts_with("CRM_") || item.first.starts_with("trace_"); });
    if (!unknown.empty())
        return (secrets.contains(unknown.begin()->first)
                    ? "does not know a name in secret_parameters (a value with a blank needs single quotes)"
                    : "has no parameter " + unknown.begin()->first) +
               (known.empty() ? "" : "; it has " + known);
    return missing.empty() ? "" : "needs the parameter " + missing;
}

std::string exit_reason(std::string_view output) {
    constexpr std::string_view prefix = "ocf-exit-reason:";
    const auto at = output.rfind(prefix);
    if (at == none) return {};
    const auto rest = output.substr(at + prefix.size());
    return std::string(rest.substr(0, rest.find('\n')));
}

}  // namespace mainstay::ocf
