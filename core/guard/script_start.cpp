#include "guard/script_start.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/command_line.hpp"
#include "base/script_text.hpp"
#include "guard/as_user.hpp"
#include "guard/own_path.hpp"
#include "machine/busy_program.hpp"

namespace mainstay::guard {
namespace {

// All our programs lie in one folder, wherever they are installed.
std::filesystem::path programs_folder() {
    std::error_code failed;
    return std::filesystem::read_symlink("/proc/self/exe", failed).parent_path();
}

std::string scripts_folder() { return programs_folder().parent_path() / "lib/mainstay/serviceguard"; }

// Empty if the script can run as it is, or must not run at all.
std::vector<std::string> shell_before(const std::string& path) {
    if (!path.starts_with('/') || ::access(path.c_str(), X_OK) != 0) return {};
    auto text = script_text(path);
    auto shell = shell_for(text);
    if (shell == script_shell::as_named) return {};
    std::vector<std::string> words{shell == script_shell::hpux ? scripts_folder() + "/hpux-sh" : "/bin/bash"};
    if (auto options = shell_options_of(text); !options.empty()) words.push_back(std::move(options));
    return words;
}

// Where `program` stands in the line as a word of its own.
std::size_t place_in(const std::string& line, const std::string& program) {
    return (' ' + line + ' ').find(' ' + program + ' ');
}

bool is_shell_line(const std::vector<std::string>& argv) {
    return argv.size() == 3 && argv[0] == "/bin/sh" && argv[1] == "-c";
}

}  // namespace

std::vector<std::pair<std::string, std::string>> serviceguard_environment() {
    return {{"SGCONFFILE", scripts_folder() + "/cmcluster.conf"},
            {"SG_UTILS", scripts_folder() + "/utils.sh"},
            {"SGSBIN", programs_folder()},
            {"SGCONF", "/etc/cmcluster"},
            {"SGRUN", "/var/lib/cmcluster"}};
}

std::string script_text(const std::string& path) {
    constexpr off_t bytes_max = 256 * 1024L;
    const auto file = open_regular(path);
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode)) return {};
    std::string text(4, '\0');
    if (::pread(file.get(), text.data(), text.size(), 0) < 0 || text == "\177ELF") return {};
    text.resize(static_cast<std::size_t>(std::min(info.st_size, bytes_max)));
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file.get(), text.data(), text.size(), 0), 0)));
    return text;
}

void await_writer(const std::vector<std::string>& argv) {
    machine::await_writer_of(is_shell_line(argv) ? files_run_by(argv[2]).program : argv.front());
}

std::vector<std::string> with_fitting_shell(std::vector<std::string> argv) {
    if (is_shell_line(argv)) {
        auto program = files_run_by(argv[2]).program;
        std::string shell;
        for (const auto& word : shell_before(program)) shell.append("'").append(word).append("' ");
        if (auto at = place_in(argv[2], program); at != std::string::npos) argv[2].insert(at, shell);
    } else if (std::error_code none;
               argv.front().starts_with('/') && std::filesystem::file_size(argv.front(), none) == 0) {
        // An empty script would succeed, and a halt that did nothing would count as a proof. After exit 126 another
        // node tries the start. In a halt that code could reset the node.
        const std::string code = argv.back() == "stop" ? "1" : "126";
        return {"/bin/sh", "-c", "echo the script is empty >&2; exit " + code};
    } else {
        auto shell = shell_before(argv.front());
        argv.insert(argv.begin(), shell.begin(), shell.end());
    }
    return argv;
}

// The server inherits no trap. Checks get none: it keeps bash from replacing itself, and `pgrep -f` would find the
// shell.
std::vector<std::string> outlasting_reloads(std::vector<std::string> argv) {
    if (argv.size() > 1 && argv[1] == as_user_option) argv[1] = service_as_user_option;
    if (is_shell_line(argv) && !argv[2].starts_with("exec ")) argv[2].insert(0, "trap : HUP USR1 USR2; ");
    return argv;
}

}  // namespace mainstay::guard
