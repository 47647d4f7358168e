// A plan says where a package will be in the end. It does not say that the package halts meanwhile, because one that it
// needs moves. And a package may not be able to start again on a node where it could have stayed.
#pragma once

#include <set>
#include <string>

#include "policy/plan.hpp"

namespace mainstay::policy {

// The packages that keep their node in this plan, but have to halt and start again.
[[nodiscard]] inline std::set<std::string> restarted_in(plan made) {
    std::set<std::string> names;
    for (bool found = true; std::exchange(found, false);)
        for (std::size_t i = 0; i < made.all().size(); ++i) {
            const auto& item = made.all()[i];
            if (!item.here || item.where != item.here || item.why == subject::choice::maintained ||
                item.why == subject::choice::detached)
                continue;
            for (const auto& link : item.of->needs)
                if (!made.met_now(link, item.here) && names.insert(item.name()).second) {
                    made.mark_leaving(i);
                    found = true;
                }
        }
    return names;
}

// Those of them that would not have to in the plan `before`.
[[nodiscard]] inline std::set<std::string> restarted_in(const plan& after, const plan& before) {
    auto names = restarted_in(after);
    if (!names.empty())
        for (const auto& name : restarted_in(before)) names.erase(name);
    return names;
}

}  // namespace mainstay::policy
