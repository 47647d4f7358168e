#include "runtime/plugin_catalog.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstring>
#include <utility>

#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

// Above what the host allows for one library after the other; a directory of hanging ones is cut off.
constexpr duration host_patience{30'000'000};
constexpr std::size_t answer_max = 4U << 20;

std::filesystem::file_time_type written_at(const std::string& file) {
    std::error_code gone;
    return std::filesystem::last_write_time(file, gone);
}

result<plugin_list> list_told(const bytes& said, const std::string& program) {
    auto list = plugin::decode_descriptions(said);
    if (!list) return fail(program + " did not tell which plugins there are");
    return std::move(*list);
}

result<std::vector<plugin::trial>> trials_told(const bytes& said, const std::string& program, std::size_t count) {
    auto list = plugin::decode_trials(said);
    if (!list || list->size() != count)
        return fail(program + " did not tell whether the plugins take their parameters");
    return std::move(*list);
}

bool send_all(int socket, std::string_view rest) {
    while (!rest.empty()) {
        auto sent = ::send(socket, rest.data(), rest.size(), MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent <= 0) return false;
        rest.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
}

// Up to the end of the socket; false when that did not come in time.
bool hear_all(int socket, bytes& said) {
    auto deadline = std::chrono::steady_clock::now() + host_patience;
    std::array<char, 16384> buffer{};
    while (said.size() < answer_max) {
        auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now()).count();
        pollfd readable{socket, POLLIN, 0};
        if (left <= 0 || ::poll(&readable, 1, static_cast<int>(left)) == 0) return false;
        auto size = ::read(socket, buffer.data(), buffer.size());
        if (size > 0) said.append(buffer.data(), static_cast<std::size_t>(size));
        if (size == 0 || (size < 0 && errno != EINTR)) return true;
    }
    return false;
}

// Starts the program, and waits for its end.
result<bytes> answer_of(std::vector<std::string> words, const bytes& question) {
    auto host = start_host(std::move(words));
    if (!host) return std::unexpected(host.error());
    const auto& [pid, ours] = *host;
    bytes said;
    bool asked = send_all(ours.get(), question) && ::shutdown(ours.get(), SHUT_WR) == 0;
    if (!asked || !hear_all(ours.get(), said)) ::kill(pid, SIGKILL);
    int status = 0;
    while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return said;
}

}  // namespace

result<started_host> start_host(std::vector<std::string> words) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return fail(std::string("no socket: ") + std::strerror(errno));
    guard::unique_fd ours(ends[0]);
    guard::unique_fd theirs(ends[1]);
    posix_spawn_file_actions_t actions{};
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, theirs.get(), STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    std::vector<char*> argv;
    argv.reserve(words.size() + 1);
    for (auto& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    pid_t pid = 0;
    int problem = ::posix_spawn(&pid, argv[0], &actions, nullptr, argv.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    theirs.reset();
    if (problem != 0) return fail(words[0] + ": " + std::strerror(problem));
    return started_host{pid, std::move(ours)};
}

std::string usual_plugin_host() {
    std::array<char, PATH_MAX> path{};
    auto size = ::readlink("/proc/self/exe", path.data(), path.size());
    std::string text(path.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
    return text.substr(0, text.rfind('/')) + "/mainstay-plugin-host";
}

std::string usual_plugin_dir() {
    auto host = usual_plugin_host();
    auto programs = host.substr(0, host.rfind('/'));
    return programs.substr(0, programs.rfind('/')) + "/lib/mainstay/plugins";
}

result<plugin_list> describe_plugins(const std::string& host_program, const std::string& directory) {
    auto said = answer_of({host_program, "--describe", directory, "--fd", "0"}, {});
    if (!said) return std::unexpected(said.error());
    return list_told(*said, host_program);
}

result<std::vector<plugin::trial>> try_plugins(const std::string& host_program,
                                               const std::vector<plugin::instance_config>& instances) {
    auto said = answer_of({host_program, "--try", "--fd", "0"}, plugin::encode_instances(instances));
    if (!said) return std::unexpected(said.error());
    return trials_told(*said, host_program, instances.size());
}

void plugin_catalog::list(handler done) {
    waiting_.push_back(std::move(done));
    if (waiting_.size() > 1) return;
    std::vector<std::string> words{program_, "--describe", directory_, "--fd", "3"};
    // It may have been the disk that hung. So a library gets its whole time again after a while, or when it is new.
    std::erase_if(have_hung_, [now = boot_now()](const auto& item) {
        return now - item.second.first > std::chrono::minutes(5) || written_at(item.first) != item.second.second;
    });
    for (const auto& [file, when] : have_hung_) words.insert(words.end(), {"--has-hung", file});
    hosts_.ask(std::move(words), {}, host_patience, [this](const bytes& said) {
        auto found = list_told(said, program_);
        for (const auto& item : found.value_or(plugin_list{}))
            if (plugin::has_hung(item)) have_hung_.try_emplace(item.file, boot_now(), written_at(item.file));
        for (const auto& item : std::exchange(waiting_, {})) item(found);
    });
}

void plugin_catalog::try_out(const std::vector<plugin::instance_config>& instances, trials_handler done) {
    auto count = instances.size();
    hosts_.ask({program_, "--try", "--fd", "3"}, plugin::encode_instances(instances), host_patience,
               [this, count, done = std::move(done)](const bytes& said) { done(trials_told(said, program_, count)); });
}

}  // namespace mainstay::runtime
