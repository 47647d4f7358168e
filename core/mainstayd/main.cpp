// mainstayd: options; everything else is in runtime/. Started by mainstay-guard.
#include <unistd.h>

#include <boost/program_options.hpp>

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>

#include "machine/host_name.hpp"
#include "machine/own_arguments.hpp"
#include "runtime/daemon.hpp"
#include "runtime/plugin_catalog.hpp"

namespace {

namespace po = boost::program_options;

int run(int argc, char** argv) {
    mainstay::runtime::options chosen;
    po::options_description all("mainstayd, the cluster daemon; mainstay-guard starts it");
    all.add_options()("help", "this text");
    auto add = [&](const char* name, std::string& value, const char* help) {
        all.add_options()(name, po::value(&value)->default_value(value), help);
    };
    chosen.node = mainstay::machine::host_name();
    // These are no options, because the daemon of a former version would refuse them after a downgrade.
    const char* named_after_host = std::getenv("MAINSTAY_NAMED_AFTER_HOST");
    chosen.named_after_host = named_after_host != nullptr && std::string(named_after_host) == "yes";
    if (const char* failure = std::getenv("MAINSTAY_FORMER_FAILURE")) chosen.former_failure = failure;
    chosen.plugin_dir = mainstay::runtime::usual_plugin_dir();
    chosen.plugin_host = mainstay::runtime::usual_plugin_host();
    add("config-dir", chosen.config_dir, "key, cluster.conf");
    add("state-dir", chosen.state_dir, "log and identity");
    add("run-dir", chosen.run_dir, "admin.sock");
    add("log-dir", chosen.log_dir, "output of packages and plugins");
    add("plugin-dir", chosen.plugin_dir, "shared libraries");
    add("plugin-host", chosen.plugin_host, "program that plugins run in");
    add("node", chosen.node, "name of this node");
    add("reset-command", chosen.reset_command, "how this node is reset when the guard is gone");
    all.add_options()("allow-reboot", po::bool_switch(&chosen.allow_reboot), "reboot(2) may do it");
    all.add_options()("guard-fd", po::value(&chosen.guard_fd), "socket to mainstay-guard");
    po::variables_map given;
    po::store(po::parse_command_line(argc, argv, all), given);
    po::notify(given);
    if (given.count("help") > 0) {
        std::cout << all;
        return 0;
    }
    return mainstay::runtime::run_daemon(chosen);
}

}  // namespace

int main(int argc, char** argv) {
    try {
        (void)mainstay::machine::hide_own_arguments();  // the guard warns if that fails
        return run(argc, argv);
    } catch (const std::exception& error) {
        std::fprintf(stderr, "mainstayd: %s\n", error.what());
        return 2;
    }
}
