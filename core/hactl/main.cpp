// hactl: what an administrator types. cli.cpp does the work.
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "hactl/cli.hpp"
#include "hactl/help.hpp"
#include "hactl/script_commands.hpp"
#include "hactl/serviceguard/commands.hpp"
#include "machine/host_name.hpp"
#include "runtime/plugin_catalog.hpp"
#include "secret/key.hpp"

namespace {

void write_to(std::FILE* stream, std::string_view text) {
    // Shown as it happens, also through a pipe.
    std::fwrite(text.data(), 1, text.size(), stream);
    std::fflush(stream);
}

std::string from_environment(const char* name, const char* otherwise) {
    const char* value = std::getenv(name);
    return value != nullptr && *value != '\0' ? value : otherwise;
}

// A pipe gets whole lines, which grep needs, unless COLUMNS is set.
std::size_t terminal_columns() {
    constexpr std::size_t usual = 80;
    constexpr std::size_t widest = 10'000;
    const auto told = std::strtoul(from_environment("COLUMNS", "0").c_str(), nullptr, 10);
    if (told > 0 && told <= widest) return told;
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
    return size.ws_col > 0 ? size.ws_col : usual;
}

std::string ask_at_terminal(const std::string& question, bool hidden) {
    if (hidden) {
        const char* typed = ::getpass(question.c_str());
        return typed == nullptr ? "" : typed;
    }
    write_to(stderr, question);
    std::string typed;
    for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) typed += static_cast<char>(c);
    typed.erase(typed.find_last_not_of(' ') + 1);
    return typed.erase(0, typed.find_first_not_of(' '));
}

int run_as_called(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
    // `hactl history | head` ends quietly.
    ::signal(SIGPIPE, SIG_DFL);
    mainstay::hactl::surroundings around;
    around.to.out = [](std::string_view text) { write_to(stdout, text); };
    around.to.err = [](std::string_view text) { write_to(stderr, text); };
    around.to.is_out_lost = [] { return std::ferror(stdout) != 0; };
    around.to.color = ::isatty(STDOUT_FILENO) != 0 && std::getenv("NO_COLOR") == nullptr;
    around.to.columns = terminal_columns();
    if (::isatty(STDIN_FILENO) != 0) around.ask = ask_at_terminal;
    around.connect = mainstay::hactl::connection::open;
    around.default_socket = from_environment("MAINSTAY_SOCKET", "/run/mainstay/admin.sock");
    around.node = mainstay::machine::host_name();
    around.plugin_dir = mainstay::runtime::usual_plugin_dir();
    around.plugin_host = mainstay::runtime::usual_plugin_host();
    around.version = MAINSTAY_VERSION;
    around.process = from_environment("MAINSTAY_PROCESS", "");
    for (char** item = environ; *item != nullptr; ++item) around.environment.emplace_back(*item);
    std::string name = argc > 0 ? argv[0] : "hactl";
    name = name.substr(name.rfind('/') + 1);
    if (mainstay::hactl::is_script_command(name)) return mainstay::hactl::run_script_command(name, arguments, around);
    if (mainstay::hactl::cm::is_command(name)) {
        // A question from the background would stop the process.
        if (::tcgetpgrp(STDIN_FILENO) != ::getpgrp()) around.ask = nullptr;
        return mainstay::hactl::cm::run_command(name, arguments, around);
    }
    // For the package, and for shells.
    std::string_view first = argc > 1 ? argv[1] : "";
    if (first == "manual-page") return write_to(stdout, mainstay::hactl::manual_page()), 0;
    if (first == "complete") {
        for (const auto& word : mainstay::hactl::completions(around, {argv + 2, argv + argc}))
            write_to(stdout, word + '\n');
        return 0;
    }
    return static_cast<int>(mainstay::hactl::run(arguments, around));
}

}  // namespace

int main(int argc, char** argv) {
    mainstay::secret::leave_no_core();  // some commands hold a key, a token or a password
    const int code = run_as_called(argc, argv);
    // The output of a package's script goes to its log. A full disk there must not fail a start or a halt.
    if (std::ferror(stdout) == 0 || !from_environment("MAINSTAY_PROCESS", "").empty()) return code;
    write_to(stderr,
             "hactl: the output is incomplete, because it could not be written. Is its file system full? "
             "That does not undo a change that this command has made\n");
    return code == 0 ? static_cast<int>(mainstay::hactl::exit_code::refused) : code;
}
