#include "node/survey.hpp"

namespace mainstay::node {

survey::survey(const std::map<std::string, std::vector<std::string>>& paths_by_node, std::uint64_t first_id)
    : question_round(!paths_by_node.empty() && is_of_a_move(paths_by_node.begin()->second) ? move_times : survey_times,
                     first_id) {
    for (const auto& [name, paths] : paths_by_node) {
        add_node(name);
        for (auto first = paths.begin(); first != paths.end();) {
            auto last = first + std::min<std::ptrdiff_t>(paths.end() - first, survey_paths_max);
            add({name, 0, {first, last}});
            first = last;
        }
    }
}

bool survey::answered(const std::string& node, std::uint64_t id, const std::vector<program_seen>& seen) {
    const auto* asked = open_question(node, id);
    if (asked == nullptr || seen.size() != asked->paths.size()) return false;
    auto& look = close_question(*asked);
    for (std::size_t i = 0; i < seen.size(); ++i) look.seen[asked->paths[i]] = seen[i];
    return true;
}

program_looks survey::result() const {
    auto looks = question_round::result();
    for (auto& [name, look] : looks)
        if (!look.silence.empty()) look.seen.clear();
    return looks;
}

}  // namespace mainstay::node
