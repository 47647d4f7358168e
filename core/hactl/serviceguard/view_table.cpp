// cmviewcl -f table. Scripts tell the tables apart by their indentation, and some of their patterns need the blanks at
// the ends of the lines.
#include <algorithm>
#include <utility>

#include "hactl/serviceguard/files.hpp"
#include "hactl/serviceguard/viewing.hpp"

namespace mainstay::hactl::cm {

namespace {

struct column {
    std::string head;
    std::size_t width;       // at least
    bool of_status = false;  // `-s config` leaves it out
};
constexpr bool changing = true;
using table_rows = std::vector<std::vector<std::string>>;
using package_list = std::vector<const package_view*>;

class tables {
public:
    tables(const cluster_view& view, const selection& shown) : view_(view), shown_(shown) {}

    std::string run() {
        if (shown_.cluster)
            add(0, "", {{"CLUSTER", 15}, {"STATUS", 13, changing}}, {{view_.config.name, view_.status}});
        auto left = shown_.packages;
        for (const auto* node : shown_.nodes) {
            add_node(*node);
            add_failover(take(left, [&](const package_view& item) {
                return shown_.with_status && !item.config.everywhere() && item.owner == node->config.name;
            }));
        }
        auto everywhere = take(left, [](const package_view& item) { return item.config.everywhere(); });
        auto unowned =
            take(left, [this](const package_view& item) { return shown_.with_status && !view_.node(item.owner); });
        add_failover(left);
        if (!everywhere.empty()) out_ += "\nMULTI_NODE_PACKAGES\n";
        add_multi_node(everywhere);
        if (!unowned.empty()) out_ += "\nUNOWNED_PACKAGES\n";
        add_failover(unowned);
        return std::move(out_);
    }

private:
    template <class Condition>
    static package_list take(package_list& from, Condition wanted) {
        auto first = std::stable_partition(from.begin(), from.end(), [&](const auto* item) { return !wanted(*item); });
        package_list out(first, from.end());
        from.erase(first, from.end());
        return out;
    }

    void add(std::size_t indent, const std::string& title, std::vector<column> columns, table_rows rows) {
        if (rows.empty()) return;
        rows.emplace(rows.begin());
        for (const auto& item : columns) rows.front().push_back(item.head);
        for (const auto& row : rows)
            for (std::size_t i = 0; i < columns.size(); ++i)
                columns[i].width = std::max(columns[i].width, row[i].size() + 2);
        out_ += '\n';
        if (!title.empty()) out_.append(indent, ' ').append(title) += ":\n";
        for (const auto& row : rows) {
            out_.append(indent, ' ');
            for (std::size_t i = 0; i < columns.size(); ++i)
                if (shown_.with_status || !columns[i].of_status)
                    out_.append(row[i]).append(columns[i].width - row[i].size(), ' ');
            out_ += '\n';
        }
    }

    // A disk stands for the lock LUN, and any other arbitrator for the quorum server.
    void add_arbitrator(const plugin_instance& item, const node_view& node) {
        auto name = item.name;
        auto take_name = [&name](const auto& params) {
            for (const auto& each : params)
                if (each.name == "host" || each.name == "device") name = each.value.substr(0, each.value.find(' '));
        };
        take_name(item.params);
        if (auto own = item.node_params.find(node.config.name); own != item.node_params.end()) take_name(own->second);
        auto status = status_in(node.arbitrators, item.name);
        if (item.plugin == "arbitrator-disk")
            return add(4, "Cluster_Lock_LUN", {{"DEVICE", 22}, {"STATUS", 13, changing}}, {{name, status}});
        add(4, "Quorum_Server_Status", {{"NAME", 22}, {"STATUS", 13, changing}, {"STATE", 13, changing}},
            {{name, status, status == "up" ? "running" : "unknown"}});
    }

    void add_node(const node_view& node) {
        add(2, "", {{"NODE", 15}, {"STATUS", 13, changing}, {"STATE", 13, changing}},
            {{node.config.name, node.status, node.state}});
        if (!shown_.verbose) return;
        for (const auto& item : view_.config.arbitrators) add_arbitrator(item, node);
        table_rows rows;
        for (const auto& item : node.config.interfaces)
            rows.push_back({"PRIMARY", status_in(node.interfaces, item.name), item.name});
        add(4, "Network_Parameters", {{"INTERFACE", 13}, {"STATUS", 17, changing}, {"NAME", 13}}, rows);
    }

    // With -v each package has a table of its own, followed by its details.
    template <class Row, class Details>
    void add_packages(std::size_t indent, const column& last, const package_list& list, Row last_of, Details details) {
        table_rows rows;
        for (const auto* item : list) {
            rows.push_back({item->config.name, item->status, item->state, item->autorun, last_of(*item)});
            if (!shown_.verbose && item != list.back()) continue;
            add(indent, "",
                {{"PACKAGE", 15}, {"STATUS", 17, changing}, {"STATE", 17, changing}, {"AUTO_RUN", 12, changing}, last},
                std::exchange(rows, {}));
            if (shown_.verbose) details(*item);
        }
    }

    void add_failover(const package_list& list) {
        add_packages(
            4, {"NODE", 12, changing}, list, [](const package_view& item) { return item.owner; },
            [this](const package_view& item) { add_details(item); });
    }

    void add_multi_node(const package_list& list) {
        add_packages(
            2, {"SYSTEM", 12}, list,
            [](const package_view& item) {
                return item.config.type == package_config::kind::multi_node ? "no" : "yes";
            },
            [this](const package_view& item) { add_instances(item); });
    }

    void add_instances(const package_view& package) {
        for (const auto& place : package.places) {
            add(4, "",
                {{"NODE_NAME", 15}, {"STATUS", 13, changing}, {"STATE", 13, changing}, {"SWITCHING", 13, changing}},
                {{place.node, place.status, place.state, place.switching}});
            add_items(package.config, place);
        }
        add_relations(package);
    }

    void add_details(const package_view& package) {
        const auto& config = package.config;
        bool returns = config.failback_policy == package_config::failback::automatic;
        add(6, "Policy_Parameters", {{"POLICY_NAME", 16}, {"CONFIGURED_VALUE", 0}},
            {{"Failover", std::string(to_string(config.failover_policy))},
             {"Failback", returns ? "automatic" : "manual"}});
        if (const auto* owner = package.on(package.owner)) {
            add_items(config, *owner);
        } else if (!shown_.with_status) {
            add_items(config, {});
        } else {
            add_items_by_node(package);
        }
        table_rows rows;
        for (const auto& place : package.places)
            rows.push_back({rows.empty() ? "Primary" : "Alternate", place.node_status, place.switching,
                            place.node + (shown_.with_status && place.node == package.owner ? " (current)" : "")});
        add(6, "Node_Switching_Parameters",
            {{"NODE_TYPE", 13}, {"STATUS", 13, changing}, {"SWITCHING", 13, changing}, {"NAME", 13}}, rows);
        add_relations(package);
    }

    // ITEM, STATUS and NAME of what the package needs of a node.
    static table_rows conditions_on(const package_config& config, const place_view& place) {
        table_rows rows;
        for (const auto& item : config.monitored_subnets)
            if (!item.partial || place.subnets.contains(item.subnet))
                rows.push_back({"Subnet", status_in(place.subnets, item.subnet), subnet_name(item.subnet)});
        for (const auto& item : config.generic_resources)
            rows.push_back({"Generic Resource", status_in(place.generic_resources, item.name), item.name});
        return rows;
    }

    void add_items(const package_config& config, const place_view& place) {
        table_rows rows;
        for (const auto& item : config.services) {
            auto count = place.restarts.find(item.name);
            auto limit = restart_limit(item);
            rows.push_back({"Service", status_in(place.services, item.name),
                            limit == "none"        ? "0"
                            : limit == "unlimited" ? "Unlimited"
                                                   : limit,
                            count == place.restarts.end() ? "unknown" : std::to_string(count->second), item.name});
        }
        for (const auto& item : config.resources)
            rows.push_back({"Resource", status_in(place.resources, item.name), "", "", item.name});
        for (const auto& row : conditions_on(config, place)) rows.push_back({row[0], row[1], "", "", row[2]});
        add(6, "Script_Parameters",
            {{"ITEM", 11}, {"STATUS", 9, changing}, {"MAX_RESTARTS", 14}, {"RESTARTS", 11, changing}, {"NAME", 0}},
            rows);
    }

    // These show where a package that is down could run.
    void add_items_by_node(const package_view& package) {
        table_rows rows;
        for (const auto& place : package.places)
            for (const auto& row : conditions_on(package.config, place))
                rows.push_back({row[0], row[1], place.node, row[2]});
        add(6, "Script_Parameters", {{"ITEM", 11}, {"STATUS", 9}, {"NODE_NAME", 13}, {"NAME", 0}}, rows);
    }

    void add_relations(const package_view& package) {
        table_rows rows;
        for (const auto& item : package.config.dependencies)
            rows.push_back({item.name, status_in(package.satisfied, item.name)});
        add(6, "Dependency_Parameters", {{"DEPENDENCY_NAME", 21}, {"SATISFIED", 0, changing}}, rows);
        const auto& priority = package.config.priority;
        add(6, "Other_Attributes", {{"ATTRIBUTE_NAME", 21}, {"ATTRIBUTE_VALUE", 0}},
            {{"Style", package.is_legacy() ? "legacy" : "modular"},
             {"Priority", priority ? std::to_string(*priority) : "no_priority"}});
    }

    const cluster_view& view_;
    const selection& shown_;
    std::string out_;
};

}  // namespace

std::string view_table(const cluster_view& view, const selection& shown) { return tables(view, shown).run(); }

}  // namespace mainstay::hactl::cm
