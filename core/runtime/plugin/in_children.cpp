#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <system_error>

#include "runtime/plugin/describe.hpp"
#include "runtime/plugin/instance.hpp"
#include "runtime/plugin/trial.hpp"

namespace mainstay::plugin {

namespace {

namespace fs = std::filesystem;
using clock = std::chrono::steady_clock;

constexpr std::size_t said_max = 1U << 20;

// Everything up to the end; false when that did not come in time.
bool read_all(int fd, clock::time_point deadline, bytes& out) {
    while (true) {
        // What is there already is taken after the deadline as well.
        auto left = std::max(clock::duration::zero(), deadline - clock::now());
        pollfd readable{fd, POLLIN, 0};
        auto ready =
            out.size() > said_max ? 0 : ::poll(&readable, 1, static_cast<int>(left / std::chrono::milliseconds(1)));
        if (ready < 0 && errno == EINTR) continue;
        if (ready <= 0) return false;
        std::array<char, 16384> buffer{};
        auto size = ::read(fd, buffer.data(), buffer.size());
        if (size < 0 && errno == EINTR) continue;
        if (size <= 0) return true;
        out.append(buffer.data(), static_cast<std::size_t>(size));
    }
}

void write_all(int fd, std::string_view rest) {
    while (!rest.empty()) {
        auto sent = ::write(fd, rest.data(), rest.size());
        if (sent <= 0) return;
        rest.remove_prefix(static_cast<std::size_t>(sent));
    }
}

// A process that does something to a library, and says what came of it.
class child {
public:
    template <class Work>
    explicit child(Work work) {
        std::array<int, 2> ends{};
        if (::pipe2(ends.data(), O_CLOEXEC) != 0) return;
        pid_ = ::fork();
        // What the library starts ends with it. Here as well: nobody knows who comes first.
        if (pid_ >= 0) ::setpgid(pid_, pid_);
        if (pid_ == 0) {
            ::close(ends[0]);
            for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
            work(ends[1]);
            ::_exit(0);  // the library's own last wishes are none of ours
        }
        ::close(ends[1]);
        out_ = ends[0];
    }

    // All that it said up to its end; what is too late is lost.
    bytes hear(clock::time_point deadline) {
        bytes said;
        in_time_ = pid_ > 0 && read_all(out_, deadline, said);
        if (out_ >= 0) ::close(out_);
        if (pid_ <= 0) return said;
        if (!in_time_) ::kill(-pid_, SIGKILL);
        while (::waitpid(pid_, &status_, 0) < 0 && errno == EINTR) {
        }
        return said;
    }

    // What it did instead of saying something, `when` it was asked to.
    [[nodiscard]] std::string how_it_ended(const std::string& when) const {
        if (pid_ <= 0) return "no new process";
        if (!in_time_) return "hangs " + when;
        if (WIFSIGNALED(status_)) return "crashes " + when + " (" + ::strsignal(WTERMSIG(status_)) + ")";
        return "ends the process " + when;
    }

private:
    pid_t pid_ = -1;
    int out_ = -1;
    int status_ = 0;
    bool in_time_ = false;
};

void describe_here(const fs::path& file, int out) {
    auto loaded = load(file);
    result<plugin_info> info = loaded ? result<plugin_info>(loaded->info()) : std::unexpected(loaded.error());
    write_all(out, encode_descriptions({{file, std::move(info)}}));
}

listed_plugin described(child& looking, const fs::path& file, clock::time_point deadline) {
    auto list = decode_descriptions(looking.hear(deadline));
    if (list && list->size() == 1) return std::move(list->front());
    return listed_plugin{file, fail(file.string() + ": " + looking.how_it_ended("when it is loaded"))};
}

std::vector<fs::path> libraries_of(const std::string& directory) {
    std::set<fs::path> names;
    for (const auto& folder : {fs::path(directory), local_directory_of(directory)}) {
        std::error_code code;
        for (fs::directory_iterator entry(folder, code), end; !code && entry != end; entry.increment(code))
            if (entry->path().extension() == ".so") names.insert(entry->path().filename());
    }
    std::vector<fs::path> files;
    files.reserve(names.size());
    for (const auto& name : names) files.push_back(real_file(directory / name));
    return files;
}

// It was made; only its answer is awaited.
constexpr char made_mark = '+';

// Asks about the first other node that it serves, or about this node if there is no other. That changes nothing.
void ask_status(instance& device, const instance_config& config, trial& seen) {
    for (const auto& node : config.nodes) {
        if (node.name == config.own_node && config.nodes.size() > 1) continue;
        auto told = device.perform({1, verb::status, node.name, {}});
        seen.warning = told.extra["warning"];
        if (told.outcome == outcome::off) seen.off = node.name;
        if (told.outcome == outcome::on) seen.on = node.name;
        if (told.outcome == outcome::on || told.outcome == outcome::off) return;
        auto said = told.text.empty() ? std::string(to_string(told.outcome)) : told.text;
        seen.silent = "status of " + node.name + ": " + said;
        return;
    }
}

void ask_arbitrator(instance& arbitrator, trial& seen) {
    auto told = arbitrator.perform({1, verb::told, {}, about_no_cluster()});
    if (told.outcome == outcome::unknown) seen.silent = told.text.empty() ? "no answer" : told.text;
}

bool is_address(const instance_config& config) { return config.file.ends_with("/relocatable-ip.so"); }

void ask_for_owner(instance& address, trial& seen) {
    auto told = address.perform({1, verb::prepare, {}, {}});
    // The owner may be this very machine. That is no failure of the question, but the start would fail.
    if (told.extra.contains("owner")) seen.taken = told.text;
}

void try_here(const instance_config& config, int out) {
    auto code = load(config.file);
    trial seen;
    if (!code) {
        seen.refused = code.error().message;
    } else {
        auto what = code->info().kind;
        auto made =
            instance::create(std::move(*code), config,
                             {[](severity, std::string_view) {}, [](severity, std::string_view, const field_map&) {}});
        if (!made) {
            seen.refused = made.error().message;
        } else if (what == kind::stonith) {
            write_all(out, {&made_mark, 1});
            ask_status(*made, config, seen);
        } else if (what == kind::arbitrator) {
            write_all(out, {&made_mark, 1});
            ask_arbitrator(*made, seen);
        } else if (is_address(config)) {
            write_all(out, {&made_mark, 1});
            ask_for_owner(*made, seen);
        } else if (config.file.ends_with("/ocf.so")) {
            // Only the agent knows its parameters.
            if (auto told = made->perform({1, verb::prepare, {}, {}}); told.outcome == outcome::failed)
                seen.refused = config.instance + ": " + told.text;
        }
    }
    write_all(out, encode_trials({seen}));
}

trial concluded(child& trying, const instance_config& config, clock::time_point deadline) {
    auto said = trying.hear(deadline);
    bool made = !said.empty() && said.front() == made_mark;
    auto told = decode_trials(std::string_view(said).substr(made ? 1 : 0));
    if (told && told->size() == 1) return std::move(told->front());
    auto name = config.instance + ": ";
    // Nobody knows then whether somebody has it; that is asked again before the start.
    if (made && is_address(config)) return {};
    if (made) return {{}, trying.how_it_ended("when it is asked for a status"), {}, {}};
    return {name + trying.how_it_ended("when it is made"), {}, {}, {}};
}

// A command that a plugin has begun lives on when its process is ended; then it is ours (a subreaper's), and after it
// whatever it has begun itself.
void end_orphans() {
    for (bool any = true; any;) {
        std::ifstream children("/proc/thread-self/children");
        any = false;
        for (pid_t pid = 0; children >> pid; any = true) {
            ::kill(pid, SIGKILL);
            while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
            }
        }
    }
}

}  // namespace

std::vector<listed_plugin> describe_directory(const std::string& directory, std::chrono::milliseconds limit,
                                              const std::set<std::string>& have_hung) {
    std::vector<listed_plugin> list;
    for (const auto& file : libraries_of(directory)) {
        child looking([&file](int out) { describe_here(file, out); });
        list.push_back(described(looking, file, clock::now() + (have_hung.contains(file) ? limit / 20 : limit)));
    }
    return list;
}

std::vector<trial> try_instances(const std::vector<instance_config>& list, std::chrono::milliseconds limit) {
    constexpr std::size_t at_once = 8;
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::vector<trial> out;
    for (std::size_t next = 0; next < list.size(); next += at_once) {
        std::vector<child> children;
        children.reserve(at_once);
        for (std::size_t i = next; i < std::min(list.size(), next + at_once); ++i)
            children.emplace_back([&config = list[i]](int to) { try_here(config, to); });
        auto deadline = clock::now() + limit;
        for (auto& item : children) out.push_back(concluded(item, list[out.size()], deadline));
        end_orphans();
    }
    return out;
}

}  // namespace mainstay::plugin
