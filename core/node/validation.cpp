#include "node/validation.hpp"

namespace mainstay::node {

validation_round::validation_round(const std::vector<script_to_validate>& scripts, std::uint64_t first_id)
    : question_round(validation_times, first_id) {
    for (const auto& script : scripts)
        for (const auto& name : script.nodes) add({name, 0, script.package, script.path, script.environment});
}

bool validation_round::answered(const std::string& node, std::uint64_t id, const validation_seen& seen) {
    const auto* asked = open_question(node, id);
    if (asked == nullptr) return false;
    close_question(*asked).seen[{asked->package, asked->path}] = seen;
    return true;
}

}  // namespace mainstay::node
