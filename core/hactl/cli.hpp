// The command line of hactl: noun, verb, arguments. Everything outside comes in as `surroundings`,
// so that tests run whole commands against a scripted server.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "hactl/connection.hpp"
#include "hactl/console.hpp"

namespace mainstay::hactl {

struct surroundings {
    console to;
    // Connects to the administration socket. hactl --socket and MAINSTAY_SOCKET choose the path.
    std::function<std::expected<connection, call_error>(const std::string& path)> connect;
    std::string default_socket = "/run/mainstay/admin.sock";
    std::string config_dir = "/etc/mainstay";
    std::string state_dir = "/var/lib/mainstay";
    std::string log_dir = "/var/log/mainstay";
    // Asks the person at the terminal; `hidden` for a password. Not set where there is no terminal.
    std::function<std::string(const std::string& question, bool hidden)> ask;
    std::string node;         // name of this machine, for checks without a daemon
    std::string process;      // MAINSTAY_PROCESS: which script of a package calls; empty = none
    std::string plugin_dir;   // for checks without a daemon
    std::string plugin_host;  // the program that inspects those plugins
    std::string version;
    std::vector<std::string> environment;  // NAME=VALUE, of cmgetpkgenv's caller
};

// The parsed command line.
struct invocation {
    std::vector<std::string> words;  // noun, verb, arguments; only the arguments once a command is found
    std::string socket;
    std::string node;
    std::string package;
    std::string reason;
    std::string until;
    std::string on;
    std::string at;
    std::string since;
    std::string file;
    std::string plugin_dir;
    std::string state_dir;
    std::string certify_down;         // names of nodes, comma-separated
    std::vector<std::string> remove;  // names of packages and nodes, comma-separated; or all
    std::int64_t limit = 50;
    std::int64_t wait_ms = 30'000;
    std::int64_t call_timeout_ms = 120'000;  // plugin try
    bool json = false;
    bool offline = false;
    bool abandon = false;
    std::string device;
    bool force = false;
    bool yes = false;
    std::uint16_t port = 5406;
    bool help = false;
    bool version = false;
    std::vector<std::string> options;  // names of the options that were given
    bool plan = false;
    std::string plan_id;
    std::string to;                    // package start: the last step that is taken
    std::vector<std::string> without;  // package start: steps that are left out
    bool all_nodes = false;
    bool partial = false;  // package halt: only what was started partly
    bool write = false;    // cluster get: into the files of this node
    std::string token;     // cluster join
    std::string fence;     // cluster init: a command that switches machines
    std::string bmc;       // cluster init, cluster join, node add: the BMC's address
    std::string bmc_user;
    std::string bmc_password_file;
    std::string into = "mainstay";   // convert: the folder for the new files
    bool tell_change = false;        // --exit-code
    bool check = false;              // status: for a monitoring system
    std::vector<std::string> files;  // simulate: the files of a cluster without mainstayd
    // simulate: the events, in the order written. An --apply has several files.
    std::vector<std::pair<std::string, std::vector<std::string>>> happenings;
};

struct option_help {
    std::string name;   // without the dashes
    std::string text;   // where commands differ: "COMMAND: TEXT | COMMAND: TEXT"
    std::string value;  // "ADDRESS"; empty for a switch
};

// The error is a sentence for the administrator.
[[nodiscard]] result<invocation> read_options(const std::vector<std::string>& arguments, const surroundings& around);
[[nodiscard]] std::vector<option_help> all_options();

// Runs one command and returns its exit code. `arguments` does not include the program's name.
[[nodiscard]] exit_code run(const std::vector<std::string>& arguments, const surroundings& around);

}  // namespace mainstay::hactl
