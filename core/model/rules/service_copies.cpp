#include "model/rules/service_copies.hpp"

#include <fmt/core.h>

#include <set>

#include "base/shell_words.hpp"
#include "model/rules/findings.hpp"

namespace mainstay {

std::string line_to_recognise(const package_config& package, const service_config& service) {
    constexpr std::size_t bytes_max = 500;
    // A user can make the reader of their command lines wait for ever. So we look only for root's processes.
    if (package.everywhere() || !service.user.empty()) return {};
    const auto commands = simple_commands_of(service.command);
    if (commands.size() != 1 || commands.front().computes_words) return {};
    std::string line;
    for (const auto& word : commands.front().words)
        if (!line.empty() || word != "exec") line += (line.empty() ? "" : " ") + word;
    const auto program = line.substr(0, line.find(' '));
    const bool only_waits = program.ends_with("/sleep") || program.ends_with("/tail");
    return line.starts_with('/') && !only_waits && line.size() <= bytes_max ? line : "";
}

std::vector<named_program> questions_for_copies(const configuration& in_force, const configuration& wanted) {
    std::vector<named_program> out;
    for (const auto& package : wanted.packages) {
        const auto* former = find_package(in_force, package.name);
        std::set<std::string> known;
        if (former != nullptr)
            for (const auto& service : former->services) known.insert(service.command);
        for (const auto& service : package.services) {
            const auto line = line_to_recognise(package, service);
            if (line.empty()) continue;
            named_program asked{std::string(copy_prefix) + line,
                                package.name,
                                "service_cmd",
                                checking::position(service.lines, "service_cmd", service.where),
                                {}};
            for (const auto& node : wanted.cluster.nodes) {
                const bool had_it =
                    former != nullptr && former->may_run_on(node.name) && known.contains(service.command);
                if (package.may_run_on(node.name) && !had_it) asked.nodes.push_back(node.name);
            }
            if (!asked.nodes.empty()) out.push_back(std::move(asked));
        }
    }
    return out;
}

void judge_copies(const named_program& item, const program_looks& looks, problems& found) {
    for (const auto& node : item.nodes)
        if (const auto* seen = findings::seen_on(looks, node, item);
            seen != nullptr && seen->what == program_seen::kind::good && !seen->digest.empty())
            findings::report(
                found, item, true,
                fmt::format("this command runs already on {0}, as process {1}, so it could run on two nodes at once; "
                            "stop it there, and switch off its start at boot (systemctl status {1} names its unit)",
                            node, seen->digest));
}

}  // namespace mainstay
