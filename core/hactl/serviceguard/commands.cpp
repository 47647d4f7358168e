// The commands, a row each. docs/reference/serviceguard-commands.md has the same usage lines; a test compares them.
#include "hactl/serviceguard/commands.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "hactl/serviceguard/actions.hpp"

namespace mainstay::hactl::cm {

// The short names stay in a namespace of their own, because several sources are compiled in one go.
namespace command_rows {

struct row {
    std::string_view name;
    outcome (*run)(const call&);
    syntax rules;
};

constexpr option flag(char letter) { return {letter}; }
constexpr option value(char letter, std::string_view choices = {}, std::string_view why_not = {}) {
    return {letter, option::takes::value, choices, why_not};
}
constexpr option values(char letter) { return {letter, option::takes::values}; }
constexpr option level(char letter) { return {letter, option::takes::level}; }
constexpr option refused(char letter, std::string_view why) { return {letter, option::takes::refused, {}, why}; }

template <auto errand_of>
outcome by_errand(const call& c) {
    return run_errand(c, errand_of);
}

constexpr std::size_t many = 1024;
constexpr auto no_probing = value('w', "none", "Networks are not probed before a start; hactl status shows the links");

// clang-format off
const std::vector<row>& table() {
    static const std::vector<row> all{
        {"cmviewcl", view_cluster,
         {"[-v] [-f table|line] [-s config] [-l cluster|node|package] [-c CLUSTER] [-n NODE... | -p PACKAGE... | -S SITE...]",
          {flag('v'), value('f', "table line"), value('s', "config"), value('c'), values('n'), values('p'), values('S'),
           value('l', "cluster node package", "Groups belong to Oracle RAC, and there are none here"),
           refused('r', "Only the format of A.11.20 is written")}, 0, 0, "np nS pS"}},
        {"cmgetconf", get_configuration,
         {"[-v 0|1|2] [-K] [-c CLUSTER] [-p PACKAGE | -P DIRECTORY] [FILE]",
          {level('v'), flag('K'), value('c'), value('p'), value('P')}, 0, 1, "pP"}},
        {"cmeval", evaluate,
         {"[-v] FILE", {flag('v'), refused('d', "There is no debug output; hactl simulate gives reasons")}, 1, 1}},

        {"cmrunpkg", by_errand<cmrunpkg>,
         {"[-v] [-t] [-a | -n NODE...] [-m MODULE] [-e MODULE...] PACKAGE...",
          {flag('v'), flag('t'), flag('a'), values('n'), value('m'), values('e')}, 1, many, "an tm te"}},
        {"cmhaltpkg", by_errand<cmhaltpkg>,
         {"[-v] [-t | -s] [-n NODE...] PACKAGE...", {flag('v'), flag('t'), flag('s'), values('n')}, 1, many, "ts"}},
        {"cmmodpkg", by_errand<cmmodpkg>,
         {"[-v] {-e [-t] | -d | -R -s SERVICE | -m on|off} [-n NODE...] PACKAGE...",
          {flag('v'), flag('e'), flag('t'), flag('d'), flag('R'), value('s'), value('m', "on off"), values('n')},
          1, many, "ed eR em dR dm Rm"}},
        {"cmrunnode", by_errand<cmrunnode>,
         {"[-v] [-t] [-w none] [NODE...]", {flag('v'), flag('t'), no_probing, values('n')}, 0, many}},
        {"cmhaltnode", by_errand<cmhaltnode>,
         {"[-v] [-f | -d] [-t] [NODE...]", {flag('v'), flag('f'), flag('d'), flag('t')}, 0, many, "fd dt"}},
        {"cmruncl", by_errand<cmruncl>,
         {"[-v] [-f] [-t] [-w none] [-n NODE...]", {flag('v'), flag('f'), flag('t'), no_probing, values('n')}}},
        {"cmhaltcl", by_errand<cmhaltcl>, {"[-v] [-f | -d]", {flag('v'), flag('f'), flag('d')}, 0, 0, "fd"}},

        {"cmquerycl", query_cluster,
         {"[-v] [-k] [-l net] [-w none|local] [-h ipv4|ipv6] [-c CLUSTER] [-n NODE...] [-C FILE [-q HOST | -L DEVICE]]",
          {flag('v'), flag('k'), value('l', "net", "Volume groups are named in packages, and checked with them"),
           value('w', "none local", "Other machines can't be asked"), value('h', "ipv4 ipv6"), value('c'), values('n'),
           value('C'), value('q'), values('L')}, 0, 0, "qL"}},
        {"cmmakepkg", make_package,
         {"[-v 0|1|2] {[-n PACKAGE | -i FILE] [-m MODULE...] | -p [-n PACKAGE] | -s | -l} [FILE]",
          {level('v'), value('n'), values('m'), value('i'), flag('p'), flag('s'), flag('l'),
           refused('t', "Write the values of the toolkit's file into the package file"),
           refused('u', "A package file needs no upgrade, because modules have no versions here")},
          0, 1, "ps pl pm pi sl sm si sn lm li ln in"}},
        {"cmcheckconf", check_configuration,
         {"[-v] [-k | -K] [-C FILE] [-P FILE...] [-p LIST]",
          {level('v'), flag('k'), flag('K'), value('C'), values('P'), value('p')}}},
        {"cmapplyconf", apply_configuration,
         {"[-v] [-f] [-k | -K] [-C FILE] [-P FILE...] [-p LIST]",
          {level('v'), flag('f'), flag('k'), flag('K'), value('C'), values('P'), value('p')}}},
        {"cmdeleteconf", delete_configuration,
         {"[-v] [-f] [-c CLUSTER] -p PACKAGE...", {flag('v'), flag('f'), value('c'), values('p')}}},
    };
    return all;
}
// clang-format on

const row* find(std::string_view name) {
    auto found = std::find_if(table().begin(), table().end(), [name](const row& item) { return item.name == name; });
    return found == table().end() ? nullptr : &*found;
}

}  // namespace command_rows

bool is_command(std::string_view name) { return command_rows::find(name) != nullptr; }

int run_command(const std::string& name, const std::vector<std::string>& arguments, const surroundings& around) {
    const auto& chosen = *command_rows::find(name);
    auto line = read_command_line(chosen.rules, arguments);
    if (!line) {
        around.to.err(fmt::format("{0}: {1}\nusage: {0} {2}\n", name, line.error().message, chosen.rules.usage));
        return 1;
    }
    auto to = around.to;
    to.color = false;
    auto steps = to;
    if (!line->has('v') || line->value('v') == "0") steps.out = [](std::string_view) {};
    const auto defaults = read_options({}, around).value_or(invocation());
    const context of_hactl{defaults, around, steps};
    const call c{name, *line, of_hactl, to};
    auto done = chosen.run(c);
    if (!done) complain(c, done.error());
    return done ? 0 : 1;
}

}  // namespace mainstay::hactl::cm
