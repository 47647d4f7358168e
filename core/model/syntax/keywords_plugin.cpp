#include "model/syntax/keywords_plugin.hpp"

#include <algorithm>
#include <utility>

namespace mainstay::parsing {

namespace {

void add_param(builder& b, const statement& s, std::vector<parameter>& params, std::string name, std::string value) {
    if (!is_valid_name(name)) return b.error(s, "'" + name + "' is no name of a parameter", "NAME VALUE");
    auto same = std::find_if(params.begin(), params.end(), [&name](const auto& item) { return item.name == name; });
    if (same != params.end()) {
        b.error(s, "parameter " + name + " is given twice, first on line " + std::to_string(same->where.line));
        return;
    }
    params.push_back({std::move(name), std::move(value), s.where});
}

}  // namespace

void read_param(builder& b, const statement& s) {
    auto parts = b.words_and_rest(s, 2, "NAME VALUE");
    if (parts) add_param(b, s, b.instance().params, (*parts)[0], (*parts)[1]);
}

void write_params(page& out, const keyword& k) {
    for (const auto& param : out.at<plugin_instance>().params)
        out.line(k.name, quoted_whole(param.value), quoted_word(param.name) + ' ');
}

void read_node_param(builder& b, const statement& s) {
    auto parts = b.words_and_rest(s, 3, "NODE NAME VALUE");
    if (parts) add_param(b, s, b.instance().node_params[(*parts)[0]], (*parts)[1], (*parts)[2]);
}

void write_node_params(page& out, const keyword& k) {
    for (const auto& [node, params] : out.at<plugin_instance>().node_params)
        for (const auto& param : params)
            out.line(k.name, quoted_whole(param.value), quoted_word(node) + ' ' + quoted_word(param.name) + ' ');
}

void write_weights(page& out, const keyword& k, std::string_view value_keyword, const weights& all) {
    for (const auto& [name, value] : all) {
        out.word(k.name, name);
        out.line(value_keyword, weight_text(value));
    }
}

void open_weight(builder& b, const statement& s, std::optional<builder::open_name>& open) {
    b.close_names();
    open = {b.name(s).value_or(""), s};
}

void set_weight(builder& b, const statement& s, std::optional<builder::open_name>& open, weights& target) {
    constexpr std::string_view expected = "a number from 0 to 1000000 with at most three decimals";
    auto name = std::exchange(open, std::nullopt).value_or(builder::open_name{}).text;
    auto value = b.word(s, expected);
    if (!value) return;
    auto parsed = parse_weight(*value);
    if (!parsed) {
        b.error(s, "'" + *value + "' is not possible here", std::string(expected));
    } else if (!name.empty() && !target.emplace(name, *parsed).second) {
        b.error(s, name + " is given twice here");
    }
}

void read_plugin_name(builder& b, const statement& s, std::string& plugin) {
    constexpr std::string_view expected = "the name of a plugin, such as heartbeat-udp, without directory and .so";
    auto value = b.word(s, expected);
    if (!value) return;
    bool library = value->size() > 3 && value->substr(value->size() - 3) == ".so";
    if (!is_valid_name(*value) || library) {
        b.error(s, "'" + *value + "' is no plugin name", std::string(expected));
        return;
    }
    plugin = *value;
}

void read_instance_nodes(builder& b, const statement& s, std::vector<std::string>& nodes) {
    auto words = split_words(s.rest);
    if (!words || words->empty()) {
        b.error(s, words ? "has no value" : "a quote is left open", "names of nodes");
        return;
    }
    for (auto& name : *words) {
        bool twice = std::ranges::contains(nodes, name);
        if (twice) b.error(s, "node " + name + " is named twice");
        if (!twice) nodes.push_back(std::move(name));
    }
}

}  // namespace mainstay::parsing
