#include "node/peers/fork.hpp"

namespace mainstay::node {

bool shows_fork(const cluster::state& state, const consensus::raft& log, node_id from, const consensus::message& said) {
    const auto* request = std::get_if<consensus::append_request>(&said);
    if (request == nullptr || request->term < log.current_term() || !state.fences.contains(from)) return false;
    auto differs = [&log](log_index index, const term& theirs) {
        if (index > log.commit()) return false;
        auto ours = log.log().term_at(index);
        return ours && *ours != theirs;
    };
    auto index = request->previous_index;
    if (differs(index, request->previous_term)) return true;
    for (const auto& entry : request->entries)
        if (index = log_index{index.value + 1}; differs(index, entry.term)) return true;
    return false;
}

}  // namespace mainstay::node
