#include "model/rules/unit_lacks.hpp"

#include <algorithm>

#include "model/mount_path.hpp"
#include "model/parts.hpp"
#include "model/rules/findings.hpp"

namespace mainstay {

bool needs_one_on_its_node(const package_config& package) {
    return std::any_of(package.dependencies.begin(), package.dependencies.end(), [](const auto& link) {
        return link.up && link.location == dependency_config::place::same_node;
    });
}

std::string question_for_lacks(const configuration& config, const named_program& item) {
    constexpr std::size_t bytes_max = 512;
    const auto* package = find_package(config, item.package);
    if (package == nullptr || !package->external_pre_scripts.empty()) return {};
    std::string coming;
    for (const auto& each : package->filesystems) coming += '\n' + plain_path(each.directory);
    // Another resource, or a package that this one needs, may mount anything.
    bool is_unknown = package->resources.size() > 1 || needs_one_on_its_node(*package) || coming.size() > bytes_max;
    return std::string(lacks_prefix) + item.path.substr(unit_prefix.size()) + (is_unknown ? "\n/" : "") +
           (coming.size() > bytes_max ? "" : coming);
}

std::string lack_text(const std::string& answer, const std::string& nodes) {
    return answer + " on " + nodes + lack_remedy;
}

void judge_lacks(const named_program& item, const program_looks& looks, problems& found) {
    using namespace findings;
    nodes_by_text lacks;
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && !seen->digest.empty())
            lacks[seen->digest].push_back(node);
    for (const auto& [answer, nodes] : lacks) report(found, item, false, lack_text(answer, listed(nodes)));
}

}  // namespace mainstay
