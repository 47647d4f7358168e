// Rows that all instances of plugins have, and what weights and capacities have in common.
#pragma once

#include "model/syntax/rows.hpp"

namespace mainstay::parsing {

void read_plugin_name(builder& b, const statement& s, std::string& plugin);
void read_instance_nodes(builder& b, const statement& s, std::vector<std::string>& nodes);
void read_param(builder& b, const statement& s);
void write_params(page& out, const keyword& k);
void read_node_param(builder& b, const statement& s);
void write_node_params(page& out, const keyword& k);

// capacity_name or weight_name, and the value on the line below it.
void open_weight(builder& b, const statement& s, std::optional<builder::open_name>& open);
void set_weight(builder& b, const statement& s, std::optional<builder::open_name>& open, weights& target);
void write_weights(page& out, const keyword& k, std::string_view value_keyword, const weights& all);

template <class Instance>
void open_instance(builder& b, const statement& s, std::vector<Instance>& all) {
    auto name = b.name(s).value_or("");
    auto& instance = all.emplace_back();
    instance.name = std::move(name);
    instance.where = s.where;
}

constexpr keyword plugin_row(section of, std::string_view name, counts when = counts::at_once) {
    return row<&plugin_instance::plugin, word_by<read_plugin_name>>(of, name, when, "the name of its plugin");
}
constexpr keyword param_row(section of, std::string_view name, counts when = counts::at_once) {
    return keyword{of,         name,
                   when,       "NAME VALUE: a parameter of the plugin; `hactl plugin info` lists them",
                   read_param, write_params}
        .repeating();
}
constexpr keyword node_param_row(section of, std::string_view name, counts when = counts::at_once) {
    return keyword{
        of, name, when, "NODE NAME VALUE: a parameter of the plugin for one node", read_node_param, write_node_params}
        .repeating();
}
constexpr keyword nodes_row(section of, std::string_view name, std::string_view help) {
    return row<&plugin_instance::nodes, list_by<read_instance_nodes>>(of, name, counts::at_once, help).repeating();
}
constexpr keyword switch_row(section of, std::string_view name) {
    return row<&plugin_instance::network_switch, valid_name>(of, name, counts::at_once,
                                                             "the network switch that it depends on");
}
constexpr keyword power_source_row(section of, std::string_view name) {
    return row<&plugin_instance::power_source, valid_name>(of, name, counts::at_once,
                                                           "the event source (UPS) that feeds the device");
}

}  // namespace mainstay::parsing
