// mainstay-guard: options, locks and priorities; guard.cpp does the work.
#include <fcntl.h>
#include <getopt.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <charconv>
#include <climits>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "guard/as_user.hpp"
#include "guard/directories.hpp"
#include "guard/guard.hpp"
#include "machine/host_name.hpp"
#include "machine/own_arguments.hpp"

namespace {

using mainstay::guard::guard_options;
using mainstay::guard::unique_fd;

constexpr const char* usage =
    "usage: mainstay-guard [options]\n"
    "  --daemon PATH         mainstayd (default: beside this program)\n"
    "  --config-dir DIR      /etc/mainstay\n"
    "  --state-dir DIR       /var/lib/mainstay\n"
    "  --run-dir DIR         /run/mainstay\n"
    "  --log-dir DIR         /var/log/mainstay\n"
    "  --plugin-dir DIR      where plugins are (default: mainstayd's)\n"
    "  --node NAME           name of this node (default: host name)\n"
    "  --reset-command PATH  resets this node instead of reboot(2); gets the reason\n"
    "  --reserve-port PORT   keep this UDP port and port 699 from other users\n"
    "  --allow-reboot        reboot(2) may reset this machine\n"
    "  --foreground          stay in the foreground and log to standard error\n";

std::string daemon_beside_us() {
    char path[PATH_MAX];
    auto size = ::readlink("/proc/self/exe", path, sizeof path);
    std::string own(path, size > 0 ? static_cast<std::size_t>(size) : 0);
    return own.substr(0, own.rfind('/') + 1) + "mainstayd";
}

// 0 go on, otherwise the exit code plus one.
int read_options(int argc, char** argv, guard_options& options) {
    bool help = false;
    std::string port = "0";
    const std::pair<const char*, std::string*> texts[] = {{"daemon", &options.daemon},
                                                          {"config-dir", &options.config_dir},
                                                          {"state-dir", &options.state_dir},
                                                          {"run-dir", &options.run_dir},
                                                          {"log-dir", &options.log_dir},
                                                          {"plugin-dir", &options.plugin_dir},
                                                          {"node", &options.node},
                                                          {"reset-command", &options.reset.command},
                                                          {"reserve-port", &port}};
    const std::pair<const char*, bool*> switches[] = {
        {"allow-reboot", &options.reset.allow_reboot}, {"foreground", &options.foreground}, {"help", &help}};
    std::vector<option> table;
    for (const auto& [name, target] : texts) table.push_back({name, required_argument, nullptr, 0});
    for (const auto& [name, target] : switches) table.push_back({name, no_argument, nullptr, 0});
    table.push_back({nullptr, 0, nullptr, 0});
    int index = 0;
    for (int found = 0; (found = ::getopt_long(argc, argv, "", table.data(), &index)) != -1;) {
        if (found != 0) {
            std::fputs(usage, stderr);
            return 3;
        }
        auto at = static_cast<std::size_t>(index);
        if (at < std::size(texts)) {
            *texts[at].second = optarg;
        } else {
            *switches[at - std::size(texts)].second = true;
        }
    }
    if (help) {
        std::fputs(usage, stdout);
        return 1;
    }
    if (optind < argc) {
        std::fprintf(stderr, "mainstay-guard: what is '%s'?\n%s", argv[optind], usage);
        return 3;
    }
    const auto [end, wrong] = std::from_chars(port.data(), port.data() + port.size(), options.reserved_port);
    if (wrong == std::errc() && *end == '\0') return 0;
    std::fprintf(stderr, "mainstay-guard: --reserve-port needs a number up to 65535, not '%s'\n", port.c_str());
    return 3;
}

// Two guards on one node would each start a daemon.
bool take_lock(const guard_options& options, unique_fd& lock) {
    auto path = options.run_dir + "/guard.lock";
    if (mainstay::guard::make_directories(options.run_dir, mainstay::guard::run_directory_mode))
        lock.reset(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    (void)::fchmod(lock.get(), 0600);  // anybody who can open it can hold the lock
    if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return true;
    std::fprintf(stderr, "mainstay-guard: %s: %s\n", path.c_str(),
                 lock ? "another guard runs on this node" : std::strerror(errno));
    return false;
}

// Best effort, each: a lease has to end in time on a machine that swaps and thrashes, too.
void be_punctual() {
    (void)::mlockall(MCL_CURRENT | MCL_FUTURE);
    sched_param priority{};
    priority.sched_priority = 1;
    (void)::sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority);
    unique_fd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
    if (score) (void)!::write(score.get(), "-1000", 5);
}

}  // namespace

int main(int argc, char** argv) {
    const bool is_service = argc > 3 && argv[1] == mainstay::guard::service_as_user_option;
    if (is_service || (argc > 3 && argv[1] == mainstay::guard::as_user_option))
        return mainstay::guard::exec_as_user(argv[2], {argv + 3, argv + argc}, is_service);
    guard_options options;
    options.daemon = daemon_beside_us();
    if (int code = read_options(argc, argv, options); code != 0) return code - 1;
    options.named_after_host = options.node.empty();
    if (options.named_after_host) options.node = mainstay::machine::host_name();
    unique_fd lock;
    if (!take_lock(options, lock)) return 1;
    if (!mainstay::machine::hide_own_arguments())
        std::fputs("mainstay-guard: this kernel lets any user stall the guard: see \"cmdline\" in security.md\n",
                   stderr);
    // flock belongs to the open file, so it stays with us through the fork.
    if (!options.foreground && ::daemon(1, 0) != 0) {
        std::perror("mainstay-guard: daemon");
        return 1;
    }
    be_punctual();
    const int code = mainstay::guard::guard(std::move(options)).run();
    // A child that was just forked still has the file open. It would keep the lock from the next guard.
    (void)::flock(lock.get(), LOCK_UN);
    return code;
}
