// The keywords of a package that say where it may run and beside what: dependencies,
// weights, subnets and resources it needs (SG 3.4, 3.5, 3.7).
#include <algorithm>
#include <array>

#include "base/limits.hpp"
#include "model/syntax/builder.hpp"
#include "model/syntax/keywords_plugin.hpp"

namespace mainstay::parsing {

namespace {

void open_dependency(builder& b, const statement& s) {
    b.package().dependencies.push_back({.name = b.name(s).value_or(""), .where = s.where});
}

// `db = UP`, with or without blanks, in any case.
void set_condition(builder& b, const statement& s) {
    constexpr std::string_view expected = "PACKAGE = UP or PACKAGE = DOWN";
    auto text = whole_value(s.rest);
    auto equals = text.find('=');
    auto given = split_words(text.substr(0, equals));
    auto state =
        split_words(equals == std::string::npos ? std::string_view() : std::string_view(text).substr(equals + 1));
    bool whole = given && given->size() == 1 && state && state->size() == 1;
    bool up = whole && same_word(state->front(), "up");
    if (equals != std::string::npos && given && given->empty())
        return b.error(s, "the name of the package is missing before the =", std::string(expected));
    if (!whole || (!up && !same_word(state->front(), "down"))) {
        b.error(s, "'" + text + "' is no condition", std::string(expected));
        return;
    }
    if (!is_valid_name(given->front())) {
        b.error(s, "'" + given->front() + "' is no name of a package", std::string(expected));
        return;
    }
    b.dependency().package = given->front();
    b.dependency().up = up;
}

void add_monitored(builder& b, const statement& s) {
    if (same_word(whole_value(s.rest), "none")) {
        b.package().addresses_unwatched = true;
        return;
    }
    auto text = b.subnet_text(s);
    if (text.empty()) return;
    auto& list = b.package().monitored_subnets;
    if (std::any_of(list.begin(), list.end(), [&text](const auto& item) { return item.subnet == text; })) {
        b.error(s, text + " stands twice");
        return;
    }
    list.push_back({text, false});
}

void open_generic(builder& b, const statement& s) {
    b.package().generic_resources.push_back({.name = b.name(s).value_or(""), .where = s.where});
}

// `>= 5`. One that is always true, or never, is a mistake (SG 3.7).
void set_criterion(builder& b, const statement& s) {
    using comparison = generic_resource_config::comparison;
    constexpr std::string_view expected = "== != > < >= or <= and a number from 1 to 2147483647";
    auto text = whole_value(s.rest);
    auto end = text.find_first_not_of("=!<>");
    auto sign = std::string_view(text).substr(0, end);
    auto given = split_words(end == std::string::npos ? std::string_view() : std::string_view(text).substr(end));
    std::uint64_t number = given && given->size() == 1 ? parse_count(given->front()).value_or(0) : 0;
    constexpr std::uint64_t max = 2'147'483'647;
    std::optional<comparison> how;
    for (int i = 0; i < static_cast<int>(comparison::count_); ++i)
        if (sign == to_string(static_cast<comparison>(i))) how = static_cast<comparison>(i);
    if (!how || number < 1 || number > max) {
        b.error(s, "'" + text + "' is no criterion", std::string(expected));
        return;
    }
    bool never = (*how == comparison::less && number == 1) || (*how == comparison::greater && number == max);
    bool always =
        (*how == comparison::greater_equal && number == 1) || (*how == comparison::less_equal && number == max);
    if (never || always) {
        b.error(s, "'" + text + "' is " + (never ? "never" : "always") + " true", std::string(expected));
        return;
    }
    b.generic_resource().up_when = {*how, static_cast<std::int32_t>(number)};
}

void set_lan_failover(builder& b, const statement& s) {
    bool ignored = false;
    b.yes_no(s, ignored);
}

// Of the subnet above it; a Serviceguard template may have the line without one.
void set_access(builder& b, const statement& s) {
    if (b.choice(s, words("full", "partial")).value_or(0) == 0) return;
    if (b.package().monitored_subnets.empty())
        return b.error(s, "stands above every monitored_subnet", "a monitored_subnet line above it");
    b.package().monitored_subnets.back().partial = true;
}

void write_monitored(page& out, const keyword& k) {
    const auto& package = out.at<package_config>();
    if (package.addresses_unwatched) out.line(k.name, "none");
    for (const auto& item : package.monitored_subnets) {
        out.word(k.name, item.subnet);
        if (item.partial) out.line("monitored_subnet_access", "partial");
    }
}

void write_condition(page& out, const keyword& k) {
    const auto& dependency = out.at<dependency_config>();
    out.line(k.name, dependency.package + (dependency.up ? " = UP" : " = DOWN"));
}

void write_criterion(page& out, const keyword& k) {
    if (const auto& up = out.at<generic_resource_config>().up_when)
        out.line(k.name, std::string(to_string(up->how)) + ' ' + std::to_string(up->value));
}

void open_own_weight(builder& b, const statement& s) { open_weight(b, s, b.weight_name); }
void read_own_weight(builder& b, const statement& s) { set_weight(b, s, b.weight_name, b.package().weight); }
void write_own_weights(page& out, const keyword& k) {
    write_weights(out, k, "weight_value", out.at<package_config>().weight);
}

constexpr auto location_words = words("same_node", "any_node", "different_node", "all_nodes");
constexpr auto evaluation_words = words("during_package_start", "before_package_start");
constexpr auto monitored_row =
    keyword{section::package, "monitored_subnet",
            counts::at_once,  "a node can run the package only while it is connected to this subnet",
            add_monitored,    write_monitored}
        .never_secret()
        .repeating();

constexpr std::array placement_table{
    keyword{section::weight, "weight_name", counts::at_once, "names the capacity that weight_value below is about",
            open_own_weight, write_own_weights}
        .never_secret()
        .opening()
        .repeating(),
    keyword{section::weight, "weight_value", counts::at_once, "how much of that capacity of its node the package takes",
            read_own_weight, nullptr}
        .repeating(),
    monitored_row,
    monitored_row.also_called("subnet"),
    keyword{section::package, "monitored_subnet_access", counts::at_once,
            "full or partial: whether all nodes of the package are on the subnet above", set_access, nullptr}
        .repeating(),
    keyword{section::package, "local_lan_failover_allowed", counts::at_once,
            "is accepted and has no effect; use a bond", set_lan_failover, nullptr},

    opener<dependency_config>(section::dependency, "dependency_name", counts::at_once,
                              "begins a dependency on another package", open_dependency),
    keyword{section::dependency, "dependency_condition", counts::at_once, "PACKAGE = UP or PACKAGE = DOWN",
            set_condition, write_condition}
        .never_secret(),
    row<&dependency_config::location, one_of<location_words>>(
        section::dependency, "dependency_location", counts::at_once, "where the other package has to be up or down"),

    opener<generic_resource_config>(section::generic_resource, "generic_resource_name", counts::at_once,
                                    "begins a resource that a monitor sets with `hactl resource set`", open_generic),
    row<&generic_resource_config::before_start, one_of<evaluation_words>>(
        section::generic_resource, "generic_resource_evaluation_type", counts::at_once,
        "whether the resource has to be up before the start, or at its end"),
    keyword{section::generic_resource, "generic_resource_up_criteria", counts::at_once,
            "the values with which the resource is up, such as >= 5", set_criterion, write_criterion}
        .never_secret(),
};

}  // namespace

std::span<const keyword> placement_keywords() { return placement_table; }

}  // namespace mainstay::parsing
