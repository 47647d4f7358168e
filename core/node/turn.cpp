#include "node/turn.hpp"

#include "node/packages/lease.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

bool view::settled() const {
    auto found = state.nodes.find(self.id);
    return found != state.nodes.end() && found->second.boot == self.boot &&
           !are_two_kernels(found->second.kernel, self.kernel);
}

bool view::may_start() const { return lease.dates().may_start(at, times.member_timeout, state.applied); }

cluster_id view::cluster_name() const {
    if (state.formed()) return state.cluster;
    return self.joined ? self.joined->cluster : cluster_id{};
}

void turn::submit(cluster::command_body body) { ask.submit(*this, std::move(body), self.name); }

}  // namespace mainstay::node
