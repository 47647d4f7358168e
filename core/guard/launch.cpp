#include "guard/launch.hpp"

#include <fcntl.h>
#include <linux/keyctl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

#include "guard/brand.hpp"
#include "guard/script_start.hpp"
#include "guard/writers.hpp"
#include "machine/busy_program.hpp"

namespace mainstay::guard {

namespace {

constexpr const char* no_new_process = "no new process: ";

constexpr int others_may_change = -1;  // in the place of an error number
constexpr int given_fd = 3;
constexpr int report_fd = 4;
constexpr int first_free_fd = 16;  // above everything the child puts in place
constexpr const char* default_path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// cmsetresource and its like are beside the guard, wherever that is installed.
std::string own_folder() {
    std::error_code failed;
    auto self = std::filesystem::read_symlink("/proc/self/exe", failed);
    return failed ? std::string() : ":" + self.parent_path().string();
}

std::vector<std::string> environment_strings(const launch_request& request) {
    std::vector<std::string> out;
    out.reserve(request.environment.size() + 2);
    // Else setpriv, su and each other lookup of a user's groups wait for systemd, which any user can stall.
    out.emplace_back("SYSTEMD_NSS_DYNAMIC_BYPASS=1");
    bool has_path = false;
    for (const auto& [name, value] : request.environment) {
        has_path = has_path || name == "PATH";
        out.emplace_back(name).append(1, '=').append(value);
    }
    if (!has_path) out.push_back(std::string("PATH=") + default_path + own_folder());
    return out;
}

std::vector<char*> pointers(const std::vector<std::string>& strings) {
    std::vector<char*> out;
    out.reserve(strings.size() + 1);
    for (const auto& text : strings) out.push_back(const_cast<char*>(text.c_str()));
    out.push_back(nullptr);
    return out;
}

// The guard is spared when memory runs out; what it starts is not.
void be_ordinary_for_oom() {
    int fd = ::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0) return;
    (void)!::write(fd, "0", 1);
    ::close(fd);
}

// A process keeps its session keyring when it changes its user. With ours, each service could read the keys of root's
// scripts and of all other packages.
void take_own_keyring() { (void)::syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, nullptr); }

struct child_ends {
    int output;
    int socket;  // or -1
    int exec_error;
};

// Where it can't be, it runs all the same: its mark tells whose it is.
void join_group(const std::string& group) {
    if (group.empty()) return;
    int fd = ::open(group.c_str(), O_WRONLY | O_CLOEXEC);
    if (fd < 0) return;
    (void)!::write(fd, "0", 1);
    ::close(fd);
}

// Asked in the child, because the files may lie on a disk that hangs. The reason goes to the child's log.
bool may_run_as_root(const launch_request& request) {
    auto why = against_running(request.argv, request.environment);
    if (why.empty()) return true;
    ::dprintf(STDERR_FILENO, "%s\n", why.c_str());
    errno = others_may_change;
    return false;
}

// Scripts append to this file as root. If somebody could put a link in its place, they write through the guard.
void keep_log_variable_safe(char** environment) {
    constexpr std::string_view name = "SG_SCRIPT_LOG_FILE=";
    for (char** item = environment; *item != nullptr; ++item) {
        if (!std::string_view(*item).starts_with(name)) continue;
        const std::filesystem::path file(*item + name.size());
        if (!other_writer(file).empty() || !other_writer(file.parent_path()).empty())
            *item = const_cast<char*>("SG_SCRIPT_LOG_FILE=/dev/stderr");
    }
}

[[noreturn]] void run_child(const child_ends& ends, const launch_request& request, char** environment) {
    auto give_up = [](int report) {
        int code = errno;
        (void)!::write(report, &code, sizeof code);
        ::_exit(127);
    };
    // Out of the way of 0 to 3 first: any of these may have such a number now.
    int report = ::fcntl(ends.exec_error, F_DUPFD_CLOEXEC, first_free_fd);
    int output = ::fcntl(ends.output, F_DUPFD_CLOEXEC, first_free_fd);
    int socket = ends.socket < 0 ? -1 : ::fcntl(ends.socket, F_DUPFD_CLOEXEC, first_free_fd);
    if (report < 0) ::_exit(127);
    int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0 || output < 0 || ::setsid() < 0) give_up(report);
    if (::dup2(null, 0) < 0 || ::dup2(output, 1) < 0 || ::dup2(output, 2) < 0) give_up(report);
    if (socket >= 0 && ::dup2(socket, given_fd) < 0) give_up(report);
    // All else closes now, not at exec: a program on a disk that hangs keeps this process from getting there, and
    // with it the guard's own ends (its daemon's channel, the watchdog) would stay open after the guard's death.
    if (::dup3(report, report_fd, O_CLOEXEC) < 0) give_up(report);
    (void)::syscall(SYS_close_range, report_fd + 1, ~0U, 0);
    if (socket < 0) ::close(given_fd);

    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
    ::umask(022);
    be_ordinary_for_oom();
    take_own_keyring();
    join_group(request.group);
    if (request.brand) take_brand(*request.brand);
    if (request.open_files != 0) (void)limit_open_files(request.open_files);
    await_writer(request.argv);
    if (::chdir(request.directory.c_str()) != 0 || !may_run_as_root(request)) give_up(report_fd);
    keep_log_variable_safe(environment);
    auto command = with_fitting_shell(request.argv);
    if (request.is_service) command = outlasting_reloads(command);
    machine::exec_when_written([&] { ::execvpe(command.front().c_str(), pointers(command).data(), environment); });
    give_up(report_fd);
    ::_exit(127);
}

}  // namespace

std::string exec_error_text(int code) {
    if (code != others_may_change) return std::strerror(code);
    return "it is not run, because somebody other than root may change the program: the package's log says who";
}

bool is_full(const std::string& message) { return message.starts_with(no_new_process); }

result<launched> launch(const launch_request& request) {
    if (request.argv.empty() || request.argv.front().empty()) return fail("no command was given");
    for (const auto& word : request.argv) {
        if (word.contains('\0')) return fail("the command holds a zero byte");
    }
    int output[2] = {-1, -1};
    int error_pipe[2] = {-1, -1};
    int sockets[2] = {-1, -1};
    bool ready = ::pipe2(output, O_CLOEXEC) == 0 && ::pipe2(error_pipe, O_CLOEXEC) == 0 &&
                 (!request.wants_socket || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) == 0);
    unique_fd output_read(output[0]);
    unique_fd output_write(output[1]);
    unique_fd error_read(error_pipe[0]);
    unique_fd error_write(error_pipe[1]);
    unique_fd ours(sockets[0]);
    unique_fd theirs(sockets[1]);
    if (ready && request.discard_output) {
        output_write = unique_fd(::open("/dev/null", O_WRONLY | O_CLOEXEC));
        ready = static_cast<bool>(output_write);
    }
    if (!ready) return fail(std::string("no pipe or socket: ") + std::strerror(errno));

    auto environment = environment_strings(request);
    auto environment_pointers = pointers(environment);
    int given = request.give >= 0 ? request.give : theirs.get();
    pid_t pid = ::fork();
    if (pid < 0) return fail(no_new_process + std::string(std::strerror(errno)));
    if (pid == 0) {
        run_child({output_write.get(), given, error_write.get()}, request, environment_pointers.data());
    }
    // Safe although the child may be gone already: nobody else collects it.
    unique_fd handle(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    if (!handle) {
        int code = errno;
        ::kill(pid, SIGKILL);
        ::waitpid(pid, nullptr, 0);
        return fail(std::string("pidfd_open: ") + std::strerror(code));
    }
    for (int fd : {output_read.get(), error_read.get()}) ::fcntl(fd, F_SETFL, O_NONBLOCK);
    return launched{pid, std::move(handle), std::move(error_read), std::move(output_read), std::move(ours)};
}

std::uint64_t limit_open_files(std::uint64_t most) {
    rlimit now{};
    if (::getrlimit(RLIMIT_NOFILE, &now) != 0) return 0;
    auto former = std::exchange(now.rlim_cur, std::min<rlim_t>(most, now.rlim_max));
    return ::setrlimit(RLIMIT_NOFILE, &now) == 0 ? former : 0;
}

bool has_files_left(std::uint64_t spare) {
    // The lowest free number is given: what is below it is taken.
    unique_fd next(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    rlimit now{};
    return next && ::getrlimit(RLIMIT_NOFILE, &now) == 0 &&
           static_cast<std::uint64_t>(next.get()) + spare < now.rlim_cur;
}

std::int64_t boot_time_us() {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return std::int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1'000;
}

}  // namespace mainstay::guard
