// The round that asks nodes what the programs of packages are like there, a few paths at a time.
#pragma once

#include "model/rules/programs.hpp"
#include "node/question_round.hpp"

namespace mainstay::node {

// An answer about so many paths is one datagram: before there is a cluster, pieces of answers from several nodes
// could not be told apart.
inline constexpr std::size_t survey_paths_max = 16;
// A disk may have to wake up before its node can answer, and systemd needs seconds to load many units.
inline constexpr waiting_times survey_times{.repeat = duration{300'000}, .patience = duration{15'000'000}};
// A move waits only briefly. Then it goes by what the node has reported earlier.
inline constexpr waiting_times move_times{.repeat = survey_times.repeat, .patience = duration{3'000'000}};

// Asks which TCP ports a package has open. Its name and the names of its units follow. A former build answers
// `missing`.
inline constexpr std::string_view ports_prefix = "ports:";
// Asks what the node lacks for the package whose name follows. The answer is in `digest`. A former build leaves
// that empty.
inline constexpr std::string_view move_prefix = "move:";
[[nodiscard]] inline bool is_of_a_move(const std::vector<std::string>& paths) {
    return !paths.empty() && paths.front().starts_with(move_prefix);
}
// Any question but these two shows that an administrator checks a configuration.
[[nodiscard]] inline bool is_of_a_check(const std::vector<std::string>& paths) {
    return paths.empty() || !(paths.front().starts_with(ports_prefix) || is_of_a_move(paths));
}

struct paths_asked {
    std::string node;
    std::uint64_t id = 0;
    std::vector<std::string> paths;
};

class survey : public question_round<paths_asked, program_look> {
public:
    survey(const std::map<std::string, std::vector<std::string>>& paths_by_node, std::uint64_t first_id);

    // Returns false when no such question is open, or the answer does not fit it.
    bool answered(const std::string& node, std::uint64_t id, const std::vector<program_seen>& seen);
    // A node that was given up counts as if it had answered nothing.
    [[nodiscard]] program_looks result() const;
};

}  // namespace mainstay::node
