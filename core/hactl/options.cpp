// Options by Boost.Program_options; the only file that sees it.
#include <algorithm>
#include <boost/program_options.hpp>
#include <iterator>
#include <utility>

#include "hactl/cli.hpp"
#include "model/problem.hpp"
#include "model/value.hpp"

namespace mainstay::hactl {

namespace po = boost::program_options;

namespace {

struct raw_values {
    std::string wait;
    std::string call_timeout;
};

struct thing_to_happen {
    const char* name;
    const char* value;
    const char* text;
};
constexpr thing_to_happen things_to_happen[] = {
    {"fail-node", "NODE", "simulate that this node fails"},
    {"return-node", "NODE", "simulate that this node boots and joins"},
    {"halt-node", "NODE", "simulate hactl node halt"},
    {"fail-package", "PACKAGE", "simulate that a service of this package fails and has no restarts left"},
    {"fail-link", "NODE[:LINK]", "simulate that all heartbeat links of this node fail, or one"},
    {"script", "PACKAGE:END",
     "simulate how the next script of a package ends: run-exit-1, run-exit-2, run-timeout, halt-exit-1 ..."},
    {"fail-subnet", "NODE:SUBNET", "simulate that this node loses a monitored subnet"},
    {"resource", "NODE:NAME=VALUE", "simulate that a generic resource is set on this node"},
    {"on-battery", "SOURCE", "simulate that this power source loses mains power"},
    {"move", "PACKAGE:NODE", "simulate hactl package move"},
    {"apply", "FILE...", "simulate hactl cluster apply"},
};

// Their order among each other counts: they are taken from what was parsed, not from here.
po::typed_value<std::vector<std::string>>* several(std::vector<std::string>* to = nullptr) {
    return po::value<std::vector<std::string>>(to)->composing();
}

void describe_partial_starts(invocation& out, po::options_description& all) {
    auto add = all.add_options();
    add("to", po::value(&out.to)->value_name("STEP"),
        "package start: in maintenance, start only up to and including this step, such as address");
    add("without", several(&out.without)->value_name("NAME"),
        "package start: in maintenance, leave this step out | cluster key: leave this node out");
    add("partial", po::bool_switch(&out.partial), "package halt: halt a package that was started partly");
}

void describe_new_nodes(invocation& out, po::options_description& all) {
    auto add = all.add_options();
    add("bmc", po::value(&out.bmc)->value_name("ADDRESS"),
        "use the BMC (IPMI) at this address to switch the machine off when it is lost");
    add("bmc-user", po::value(&out.bmc_user)->value_name("USER"), "log in to the BMCs of all nodes as this user");
    add("bmc-password-file", po::value(&out.bmc_password_file)->value_name("FILE"),
        "read the password of the BMC user from this file");
    add("fence", po::value(&out.fence)->value_name("COMMAND"),
        "switch the power of a node with this command instead of a BMC; %n becomes the node's name, %a becomes off, on "
        "or status");
    add("token", po::value(&out.token)->value_name("-"),
        "read the token of hactl cluster invite from standard input, and do not ask for it");
}

po::options_description describe(invocation& out, raw_values& raw) {
    po::options_description all;
    auto add = all.add_options();
    add("socket", po::value(&out.socket)->value_name("PATH"),
        "talk to mainstayd through this administration socket (or set MAINSTAY_SOCKET)");
    add("json", po::bool_switch(&out.json), "print JSON; see /usr/share/doc/mainstay/docs/reference/admin-api.md");
    add("node", po::value(&out.node)->value_name("NODE"), "name the node that the command is about");
    add("package", po::value(&out.package)->value_name("PACKAGE"), "show only this package");
    add("reason", po::value(&out.reason)->value_name("TEXT"), "record this reason; hactl status shows it");
    add("until", po::value(&out.until)->value_name("TIME"),
        "end the maintenance or the pin at this time: 18:30, '2030-12-01 18:30', 2h");
    add("on", po::value(&out.on)->value_name("NODE"), "explain: show only the reasons for or against this node");
    add("at", po::value(&out.at)->value_name("TIME"),
        "explain: show the reasons at this past time: 18:30, '2025-12-01 18:30', 2h (ago)");
    add("since", po::value(&out.since)->value_name("TIME"),
        "show only what has happened since this time: 18:30, '2025-12-01 18:30', 2h (ago)");
    add("limit", po::value(&out.limit)->value_name("COUNT"), "show at most this many entries (default: 50)");
    add("file", po::value(&out.file)->value_name("FILE"),
        "key: write the key to this file (default: /etc/mainstay/key) | arbitrator: read the arbitrator's key from "
        "this file "
        "(default: /etc/mainstay/arbitrator.key)");
    add("force", po::bool_switch(&out.force),
        "arbitrator: go on although the disk looks used | cluster: go on although the fencing device does not answer"
        " | node: go on although the cluster loses its quorum");
    add("port", po::value(&out.port)->value_name("PORT"),
        "arbitrator: ask the arbitrator at this UDP port (default: 5406) | cluster: use this TCP port for the "
        "invitation (default: 405)");
    add("wait", po::value(&raw.wait)->value_name("TIME"),
        "give up if no leader accepts the request within this time (default: 30s)");
    add("call-timeout", po::value(&raw.call_timeout)->value_name("TIME"),
        "give up a call of the plugin after this time (default: 120s)");
    add("offline", po::bool_switch(&out.offline), "check the files without asking mainstayd");
    add("certify-down", po::value(&out.certify_down)->value_name("NODES"),
        "go on without these nodes, such as node2,node3; you guarantee that they are off. cluster run reads each name "
        "once more from standard input");
    add("remove", several(&out.remove)->value_name("NAMES"),
        "remove these packages and nodes, which are in no file, such as web,node3; the value `all` removes every such "
        "package");
    add("device", po::value(&out.device)->value_name("NAME"),
        "use only this fencing device, and those of its level: that is how a second device is tested");
    add("abandon", po::bool_switch(&out.abandon),
        "allow --certify-down for more than half of the voters; wipe their stores before they start again");
    add("state-dir", po::value(&out.state_dir)->value_name("DIR"),
        "look for the store of mainstayd in this directory (default: /var/lib/mainstay)");
    add("all-nodes", po::bool_switch(&out.all_nodes),
        "enable the package also on each node where it has failed or was disabled");
    add("yes", po::bool_switch(&out.yes), "do not ask for confirmation");
    add("write", po::bool_switch(&out.write),
        "cluster get: write the configuration in force into the files in /etc/mainstay");
    add("exit-code", po::bool_switch(&out.tell_change), "exit with 7 if something was changed, and with 0 if not");
    add("check", po::bool_switch(&out.check),
        "print one line for Nagios or Icinga, and use their exit codes: 0 ok, 1 warning, 2 critical, 3 unknown");
    add("plugin-dir", po::value(&out.plugin_dir)->value_name("DIR"),
        "load plugins from this directory, when mainstayd is not asked");
    add("plan", po::bool_switch(&out.plan), "show what would happen, and change nothing");
    add("plan-id", po::value(&out.plan_id)->value_name("ID"),
        "act only if nothing has changed since --plan printed this id");
    describe_partial_starts(out, all);
    describe_new_nodes(out, all);
    for (const auto& [name, value_name, text] : things_to_happen) {
        auto* value = several()->value_name(value_name);
        if (std::string_view(name) == "apply") value->multitoken();
        add(name, value, text);
    }
    add("files", po::value(&out.files)->value_name("FILE...")->multitoken(),
        "simulate a new cluster of these files, without mainstayd");
    add("into", po::value(&out.into)->value_name("DIR"), "write the new files into this directory (./mainstay)");
    add("help,h", po::bool_switch(&out.help), "show this help");
    add("version", po::bool_switch(&out.version), "show the version of hactl");
    return all;
}

std::string with_nearest(const std::string& message, const std::string& written) {
    auto name = written.substr(std::min(written.find_first_not_of('-'), written.size()));
    auto options = all_options();
    std::vector<std::string_view> names;
    names.reserve(options.size());
    for (const auto& option : options) names.push_back(option.name);
    auto nearest = nearest_word(name.substr(0, name.find('=')), names);
    return nearest.empty() ? message : message + "; did you mean --" + nearest + "?";
}

}  // namespace

std::vector<option_help> all_options() {
    invocation ignored;
    raw_values raw;
    std::vector<option_help> out;
    auto all = describe(ignored, raw);
    for (const auto& option : all.options())
        out.push_back({option->long_name(), option->description(), option->format_parameter()});
    return out;
}

result<invocation> read_options(const std::vector<std::string>& arguments, const surroundings& around) {
    invocation out;
    raw_values raw;
    out.socket = around.default_socket;
    out.plugin_dir = around.plugin_dir;
    out.state_dir = around.state_dir;
    out.file = around.config_dir + "/key";
    auto visible = describe(out, raw);
    po::options_description all;
    all.add(visible).add_options()("word", po::value(&out.words));
    po::positional_options_description words;
    words.add("word", -1);
    try {
        constexpr int style = po::command_line_style::unix_style & ~po::command_line_style::allow_guessing;
        auto parsed = po::command_line_parser(arguments).options(all).positional(words).style(style).run();
        for (const auto& option : parsed.options) {
            // An unset variable of a script must not stand for "everywhere".
            bool empty =
                std::any_of(option.value.begin(), option.value.end(), [](const auto& text) { return text.empty(); });
            bool is_word = option.string_key.empty() || option.string_key == "word";
            if (empty) return fail((is_word ? std::string("an argument") : "--" + option.string_key) + " is empty");
            bool happens = std::any_of(std::begin(things_to_happen), std::end(things_to_happen),
                                       [&](const auto& item) { return item.name == option.string_key; });
            if (happens) out.happenings.emplace_back(option.string_key, option.value);
        }
        po::variables_map values;
        po::store(parsed, values);
        po::notify(values);
        for (const auto& [name, value] : values) {
            if (name != "word" && !value.defaulted()) out.options.push_back(name);
        }
    } catch (const po::unknown_option& problem) {
        return fail(with_nearest("there is no option " + problem.get_option_name(), problem.get_option_name()));
    } catch (const po::error& problem) {
        return fail(problem.what());
    }
    for (const auto& [name, text, ms] : {std::tuple{"--wait ", raw.wait, &out.wait_ms},
                                         std::tuple{"--call-timeout ", raw.call_timeout, &out.call_timeout_ms}}) {
        if (text.empty()) continue;
        auto time = parse_duration(text, bare_number::seconds);
        if (!time) return fail(name + text + " is no time; expected one such as 30s or 2m");
        *ms = std::max<std::int64_t>(time->count() / 1000, 1);
    }
    if (out.limit < 1 || out.limit > 1000) return fail("--limit is a number from 1 to 1000");
    return out;
}

}  // namespace mainstay::hactl
