#include "runtime/admin/already_so.hpp"

#include <algorithm>

namespace mainstay::runtime {

namespace {

class is_so {
public:
    explicit is_so(const cluster::state& state) : state_(state) {}

    std::string operator()(const cluster::package_run& asked) const { return runs(asked.package, asked.node); }
    std::string operator()(const cluster::package_move& asked) const {
        return asked.node.empty() || !state_.packages.contains(asked.package) ? "" : runs(asked.package, asked.node);
    }
    std::string operator()(const cluster::package_stop& asked) const {
        bool so = all_instances(asked.package, "", [](const auto&, const auto& item) {
            return !item.active() && !item.switching && !item.target && !item.target_any;
        });
        return so ? "package " + asked.package + " is halted already" : "";
    }
    std::string operator()(const cluster::node_admin& asked) const {
        auto id = state_.find_node(asked.node);
        if (!id || state_.is_detached(id) || state_.nodes.at(id).halted == asked.run) return {};
        if (asked.run) return is_in(id) ? "node " + asked.node + " runs already" : "";
        return is_empty(id) ? "node " + asked.node + " is halted already" : "";
    }
    std::string operator()(const cluster::cluster_admin& asked) const {
        if (state_.halted == asked.run || !state_.detached.empty()) return {};
        if (asked.run) return "the cluster runs already; a node that is halted needs hactl node run NODE";
        return is_empty({}) ? "the cluster is halted already" : "";
    }
    std::string operator()(const cluster::node_attach& asked) const {
        if (asked.node.empty()) return state_.detached.empty() ? "no node is detached" : "";
        auto id = state_.find_node(asked.node);
        return id && !state_.is_detached(id) ? "node " + asked.node + " is not detached" : "";
    }
    std::string operator()(const cluster::package_pin& asked) const {
        bool so =
            asked.node.empty() && state_.packages.contains(asked.package) && state_.find_pin(asked.package) == nullptr;
        return so ? "package " + asked.package + " is not pinned" : "";
    }
    std::string operator()(const cluster::package_maintenance& asked) const {
        bool so = !asked.on &&
                  all_instances(asked.package, "", [](const auto&, const auto& item) { return !item.maintained; });
        return so ? "package " + asked.package + " is not in maintenance" : "";
    }
    template <class Other>
    std::string operator()(const Other&) const {
        return {};
    }

private:
    // With `node`, a package that runs on several nodes is looked at only there. False if there is no such instance.
    template <class Test>
    [[nodiscard]] bool all_instances(const std::string& package, const std::string& node, Test test) const {
        const auto* config = state_.find_package(package);
        if (config == nullptr) return false;
        auto names = node.empty() ? state_.instances(*config) : std::vector{cluster::instance_name(*config, node)};
        return std::all_of(names.begin(), names.end(), [&](const auto& name) {
            return state_.packages.contains(name) && test(name, state_.packages.at(name));
        });
    }

    [[nodiscard]] std::string runs(const std::string& package, const std::string& node) const {
        std::string where;
        bool so = all_instances(package, node, [&](const auto& name, const auto& item) {
            where += (where.empty() ? "" : ", ") + state_.node_name(item.owner);
            bool stays = !item.failing && !item.target && !item.target_any && item.stop_asked_by.empty();
            return item.phase == cluster::package_phase::running && stays && !item.maintained && is_in(item.owner) &&
                   state_.runs_partly(name) == nullptr;
        });
        return so && (node.empty() || where == node) ? "package " + package + " runs on " + where + " already" : "";
    }

    [[nodiscard]] bool is_in(node_id id) const {
        auto found = state_.nodes.find(id);
        return found != state_.nodes.end() && found->second.status == cluster::node_status::up &&
               !found->second.halted && !state_.halted && !state_.is_detached(id);
    }

    // Node 0 stands for all nodes.
    [[nodiscard]] bool is_empty(node_id id) const {
        return std::none_of(state_.packages.begin(), state_.packages.end(), [id](const auto& item) {
            return item.second.active() && (!id || item.second.owner == id);
        });
    }

    const cluster::state& state_;
};

}  // namespace

std::string already_so(const cluster::state& state, const node::admin_body& asked) {
    const auto* command = std::get_if<cluster::command_body>(&asked);
    return command == nullptr ? "" : std::visit(is_so(state), *command);
}

}  // namespace mainstay::runtime
