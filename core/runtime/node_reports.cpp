#include "runtime/node_reports.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sodium.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <array>
#include <filesystem>
#include <set>
#include <utility>

#include "runtime/clock.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::size_t log_piece_bytes = 8U << 10U;  // a few datagrams: heartbeats share the link
constexpr std::size_t listed_logs_max = 1000;
constexpr duration report_patience{5'000'000};

// A hash of it: the id itself should stay on its machine. Empty if the machine has none.
std::string hashed_machine_id() {
    constexpr std::size_t digits = 32;
    auto id = read_text("/etc/machine-id").text;
    if (id.size() < digits) return {};
    std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
    crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(id.data()), digits);
    std::array<char, digits + 1> text{};
    return sodium_bin2hex(text.data(), text.size(), hash.data(), digits / 2);
}

std::string facts_of_machine(const std::string& log_dir) {
    utsname system{};
    (void)::uname(&system);
    auto out = fmt::format("version {}\nkernel {} {}\nmachine-id {}\nclock {}\n", MAINSTAY_VERSION, system.release,
                           system.machine, hashed_machine_id(), wall_now().us / 1'000'000);
    std::set<std::filesystem::path> logs;
    std::error_code problem;
    for (std::filesystem::directory_iterator at(log_dir, problem), end; at != end; at.increment(problem))
        if (at->path().extension() == ".log" && logs.size() < listed_logs_max) logs.insert(at->path());
    for (const auto& log : logs)
        if (auto size = std::filesystem::file_size(log, problem); !problem)
            out += fmt::format("log {} {}\n", size, log.filename().string());
    return out;
}

}  // namespace

std::string report_of_machine(const std::string& log_dir, const std::string& log, std::uint64_t offset) {
    if (log.empty()) return facts_of_machine(log_dir);
    if (log.find_first_of(std::string_view("/\0", 2)) != std::string::npos || !log.ends_with(".log")) return {};
    unique_fd file(::open((log_dir + '/' + log).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_nlink != 1) return {};
    std::string out(log_piece_bytes, '\0');
    auto got = ::pread(file.get(), out.data(), out.size(), static_cast<off_t>(offset));
    out.resize(got < 0 ? 0 : static_cast<std::size_t>(got));
    return out;
}

// The ids begin with the time, so that a late answer to an earlier daemon fits no question.
node_reports::node_reports(boost::asio::io_context& loop, options places, send_handler send)
    : beside_(loop),
      places_(std::move(places)),
      send_(std::move(send)),
      next_id_(static_cast<std::uint64_t>(wall_now().us)) {}

void node_reports::ask(node::report_message question, handler done) {
    constexpr std::size_t longest_name = 255;
    if (question.log.size() > longest_name) return done(fail("no log has such a long name"));
    question.from = places_.node;
    question.id = next_id_++;
    open_[question.id] = {question, boot_now() + report_patience, std::move(done)};
    deliver(std::move(question));
}

void node_reports::deliver(node::report_message item) {
    item.to == places_.node ? heard(item) : send_(std::move(item));
}

void node_reports::heard(const node::report_message& item) {
    if (item.answer) {
        auto found = open_.find(item.id);
        if (found != open_.end() && found->second.question.to == item.from)
            open_.extract(found).mapped().done(item.text);
        return;
    }
    if (item.from.empty()) return;
    auto answer = std::make_shared<node::report_message>(
        node::report_message{.from = places_.node, .to = item.from, .id = item.id, .answer = true});
    (void)beside_.run(
        [answer, item, dir = places_.log_dir] { answer->text = report_of_machine(dir, item.log, item.offset); },
        [this, answer] { deliver(std::move(*answer)); });
}

void node_reports::repeat() {
    // A copy: a handler may ask again.
    for (const auto& [id, item] : std::map(open_)) {
        if (boot_now() < item.until) {
            deliver(item.question);
        } else if (open_.erase(id) != 0) {
            item.done(fail(item.question.to + " does not answer"));
        }
    }
}

}  // namespace mainstay::runtime
