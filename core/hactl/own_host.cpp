#include "hactl/own_host.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cstring>
#include <fstream>
#include <iterator>
#include <utility>

#include "runtime/clock.hpp"

namespace mainstay::hactl {

namespace {

constexpr int look_every_ms = 20;

std::string ended_with(int code) { return "its process ended with exit code " + std::to_string(code); }

std::vector<pid_t> own_children() {
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    std::ifstream file("/proc/thread-self/children");
    return {std::istream_iterator<pid_t>(file), {}};
}

}  // namespace

own_host::own_host(std::string program, plugin::instance_config config, duration patience,
                   std::function<void(const std::string&)> tell)
    : program_(std::move(program)),
      config_(std::move(config)),
      patience_(patience),
      tell_(std::move(tell)),
      client_(config_) {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // a server that leaves the host becomes our child
}

std::string own_host::begin() {
    auto started = runtime::start_host({program_, "--fd", "0"});
    if (!started) return started.error().message;
    process_ = std::move(*started);
    client_ = plugin::host_client(config_);
    ended_.clear();
    const auto deadline = runtime::boot_now() + patience_;
    auto is_starting = [this] { return client_.current() == plugin::host_client::state::starting; };
    while (is_starting() && runtime::boot_now() < deadline) pump();
    if (client_.current() == plugin::host_client::state::ready) return {};
    auto why = is_starting() ? "it hangs" : refusal_.empty() ? ended_ : refusal_;
    end();
    return why;
}

plugin::answer own_host::call(plugin::verb verb, std::string subject, plugin::field_map arguments) {
    if (auto why = process_.pid == 0 ? begin() : ""; !why.empty()) return {.text = std::move(why)};
    answer_.reset();
    client_.request({++calls_, verb, std::move(subject), std::move(arguments)}, runtime::boot_now() + patience_);
    while (!answer_) {
        client_.expire(runtime::boot_now());
        const bool is_broken = client_.hung() || client_.current() == plugin::host_client::state::ended;
        if (is_broken && process_.pid != 0) ::kill(process_.pid, SIGKILL);
        pump();
    }
    return *answer_;
}

std::string own_host::listen(duration time) {
    for (const auto until = runtime::boot_now() + time; process_.pid != 0 && runtime::boot_now() < until;) pump();
    return ended_;
}

// The host gives a hanging plugin two seconds, and then ends without it.
std::string own_host::end() {
    constexpr duration in_time{1'900'000};
    if (process_.pid == 0) return {};
    ::shutdown(process_.socket.get(), SHUT_WR);
    (void)listen(in_time);
    if (process_.pid == 0) return ended_ == ended_with(0) ? "" : ended_;
    ::kill(process_.pid, SIGKILL);
    (void)listen(patience_);
    return "it hangs";
}

void own_host::pump() {
    reap();  // first, so that the last words of the process are read below
    const auto output = client_.take_output();
    if (!output.empty()) (void)::send(process_.socket.get(), output.data(), output.size(), MSG_NOSIGNAL);
    pollfd readable{process_.socket.get(), POLLIN, 0};
    std::array<char, 65536> buffer{};
    if (::poll(&readable, 1, look_every_ms) > 0) {
        const auto size = ::read(readable.fd, buffer.data(), buffer.size());
        if (size > 0) client_.feed({buffer.data(), static_cast<std::size_t>(size)});
        if (size <= 0) process_.socket.reset();
    }
    if (process_.pid == 0) client_.closed(ended_);
    while (auto message = client_.next()) {
        if (auto* answer = std::get_if<plugin::answer>(&*message)) answer_ = std::move(*answer);
        if (auto* refused = std::get_if<plugin::refused>(&*message)) refusal_ = std::move(refused->text);
        if (auto* line = std::get_if<plugin::log_line>(&*message)) tell_("log: " + line->text);
        if (auto* event = std::get_if<plugin::event>(&*message)) tell_("event: " + event->name);
    }
}

// All children are reaped, because a script that asks with kill -0 takes a zombie for a living server.
void own_host::reap() {
    int status = 0;
    for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
        if (pid != process_.pid) continue;
        process_.pid = 0;
        ended_ = WIFSIGNALED(status) ? std::string("its process ended by a signal: ") + ::strsignal(WTERMSIG(status))
                                     : ended_with(WEXITSTATUS(status));
    }
}

// The cluster, too, gives them a second to end by themselves.
std::vector<std::string> own_host::processes_left() {
    const auto deadline = runtime::boot_now() + duration{1'000'000};
    while (!own_children().empty() && runtime::boot_now() < deadline) ::poll(nullptr, 0, look_every_ms);
    std::vector<std::string> words;
    for (const auto pid : own_children()) {
        std::string name;
        std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/comm"), name);
        words.push_back(std::to_string(pid) + ' ' + name);
    }
    return words;
}

}  // namespace mainstay::hactl
