#include "cluster/newer_keywords.hpp"

#include "model/syntax/keyword.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::cluster {

namespace {

std::string against_level(const state& now, std::uint32_t level) {
    if (now.feature_level >= level) return {};
    for (const auto& [id, node] : now.nodes)
        if (node.feature_level < level)
            return "node " + node.name +
                   (node.boot ? " runs a version that does not know this, upgrade it first"
                              : " has never been in the cluster: nobody knows its version yet");
    return "the cluster is not at feature level " + std::to_string(level) + " yet: try again in a moment";
}

}  // namespace

std::string against_newer_keywords(const state& now, const configuration& wanted) {
    if (now.feature_level >= own_feature_level) return {};
    const auto* newest = newest_keyword(wanted);
    auto wrong = against_level(now, newest->level);
    return wrong.empty() ? wrong : std::string(newest->name) + ": " + wrong;
}

std::string against_newer_command(const state& now, const command_body& asked) {
    return against_level(now,
                         std::visit([](const auto& body) { return std::decay_t<decltype(body)>::since_level; }, asked));
}

}  // namespace mainstay::cluster
