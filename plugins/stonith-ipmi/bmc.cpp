#include "bmc.hpp"

#include <fcntl.h>
#include <resolv.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "common/text.hpp"
#include "common/unique_fd.hpp"
#include "machine/name_memory.hpp"
#include "relay.hpp"

namespace mainstay::ipmi {

namespace {

constexpr std::size_t password_max = 20;       // the limit of IPMI 2.0
constexpr const char* reading_level = "user";  // may read the power state, but not change it

constexpr std::string_view wrong_bmc = "another BMC answers than at the first login";

// Words of `ipmitool -v`.
constexpr std::string_view no_session = "Unable to establish IPMI";
constexpr std::string_view no_answer = "Get Auth Capabilities error";
constexpr std::string_view refused_session = "Error in open session response";
constexpr std::string_view wrong_password = "HMAC is invalid";
constexpr std::string_view wrong_user = "unauthorized name";

bool says(const kit::command_end& end, std::string_view words) { return end.output.contains(words); }

bool has_timed_out(const kit::command_end& end) {
    // When a step of the login gets no answer, ipmitool goes on to the last one. That fails without a reason.
    return end.what == kit::command_end::how::timed_out || says(end, no_answer) ||
           (says(end, "Set Session Privilege") && says(end, " failed\n"));
}

// A wrong password is not tried a second time: BMCs lock an account after a few failed logins.
bool another_cipher_may_help(const kit::command_end& end) {
    return says(end, no_session) && !says(end, no_answer) && !says(end, wrong_password) && !says(end, wrong_user);
}

std::string find_ipmitool() {
    for (const char* path : {"/usr/local/bin/ipmitool", "/usr/bin/ipmitool"})
        if (::access(path, X_OK) == 0) return path;
    return {};
}

std::string password_problem(const std::string& path) {
    const kit::unique_fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0)
        return path + ": " + kit::error_text(errno) + ". Write the BMC's password into it, with mode 0600";
    if (!S_ISREG(info.st_mode)) return path + " is not a regular file. Name one in password_file";
    if (info.st_uid != 0) return path + " does not belong to root: chown root " + path;
    if ((info.st_mode & 077U) != 0) return path + " is open to other users: chmod 600 " + path;
    std::array<char, password_max + 2> text{};
    auto length = ::read(file.get(), text.data(), text.size() - 1) > 0 ? std::strcspn(text.data(), "\r\n") : 0;
    ::explicit_bzero(text.data(), text.size());
    if (length == 0 || length > password_max)
        return path + ": the first line has to be the BMC's password, 1 to 20 characters";
    return {};
}

// Some sites let only root run ipmitool. Fencing has to work there too.
bool anybody_may_run(const std::string& path) {
    struct stat info{};
    return ::stat(path.c_str(), &info) == 0 && (info.st_mode & S_IXOTH) != 0;
}

// ipmitool reads what the BMC sends, so it runs without rights and can't open the file itself.
kit::unique_fd copy_in_memory(const std::string& path) {
    const kit::unique_fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    kit::unique_fd copy(::memfd_create("password", MFD_CLOEXEC));
    if (::sendfile(copy.get(), file.get(), nullptr, password_max + 1) <= 0) copy.reset();
    return copy;
}

}  // namespace

// ipmitool could ask the BMC for its ciphers. But it waits for seconds when a BMC does not know that question.
bmc::bmc(sdk::node node, bmc_notes notes) : node_(std::move(node)), notes_(std::move(notes)), ciphers_{"17", "3"} {
    if (node_.params.has("cipher")) ciphers_ = {node_.params.text("cipher")};
}

std::string bmc::title() const { return "the BMC of " + node_.name + " (" + node_.params.text("host") + ")"; }

std::string bmc::silent(const std::string& why) const {
    return title() + " does not answer on UDP port " + node_.params.text("port") + ": " + why +
           ". Check its address, its cable, and that IPMI over LAN is enabled";
}

std::string bmc::obstacle(clock::time_point deadline) const {
    if (find_ipmitool().empty()) return "ipmitool is not installed: apt install ipmitool";
    if (auto problem = password_problem(node_.params.text("password_file")); !problem.empty()) return problem;
    auto why = knock(node_.params.text("host"), node_.params.text("port"), deadline);
    return why.empty() ? why : silent(why);
}

// The process that fences may be new, so the last address comes from the notes.
void bmc::find_address() {
    const auto host = node_.params.text("host");
    if (auto noted = notes_.addresses(); !noted.empty()) addresses_ = std::move(noted);
    // With an address in hand, a silent name server gets one second, and not ten.
    if (!addresses_.empty() && ::res_init() == 0) _res.retrans = _res.retry = 1;
    auto fresh = machine::name_memory().look_up(host);
    if (fresh.code != 0) return;
    addresses_ = std::move(fresh.addresses);
    if (!addresses_.empty() && addresses_ != std::vector{host}) notes_.remember_addresses(addresses_);
}

std::optional<bool> bmc::opens_unsigned_session() const {
    std::optional<bool> any = false;
    for (const auto& address : addresses_)
        for (const auto& suite : ciphers_) {
            const auto answer = accepts_unsigned(address, node_.params.text("port"), std::stoi(suite));
            if (answer == true) return true;
            if (!answer) any.reset();
        }
    return any;
}

// The login does cover the level. The first one has the full level, to show that the account gets it.
bmc::reply bmc::probe(clock::time_point deadline) {
    if (notes_.is_unsigned(account())) {
        opens_unsigned_.reset();
        return power_at(reading_level, "status", deadline);
    }
    auto seen = power("status", deadline);
    if (!seen.problem.empty()) return seen;
    if (!opens_unsigned_ && questions_left_ > 0) {
        opens_unsigned_ = opens_unsigned_session();
        if (!opens_unsigned_) --questions_left_;
    }
    if (opens_unsigned_ == true && power_at(reading_level, "status", deadline).problem.empty())
        notes_.remember_unsigned(account());
    return seen;
}

std::string bmc::warning() const {
    const bool only_reads = notes_.is_unsigned(account());
    if (!only_reads && opens_unsigned_ != true) return {};
    return title() + " accepts unsigned sessions" + (only_reads ? ", so probes only read" : "") +
           ". /usr/share/doc/mainstay/docs/reference/plugins.md says how to forbid them";
}

bmc::reply bmc::power(const std::string& action, clock::time_point deadline) {
    return power_at(node_.params.text("privilege"), action, deadline);
}

bmc::reply bmc::power_at(const std::string& level, const std::string& action, clock::time_point deadline) {
    auto end = run(level, action, deadline);
    if (ciphers_.size() > 1 && another_cipher_may_help(end)) {
        std::swap(ciphers_.front(), ciphers_.back());
        auto second = run(level, action, deadline);
        // If only the second suite is refused, the first login has failed for another reason, such as a lost datagram.
        if (says(second, refused_session) && !says(end, refused_session))
            std::swap(ciphers_.front(), ciphers_.back());
        else
            end = std::move(second);
    }
    bool no_login = says(end, no_session) || end.what == kit::command_end::how::not_started;
    auto problem = end.exited_with(0) ? std::string() : explain(end);
    // IPMI does not sign a refusal.
    if (says(end, no_session) && !has_timed_out(end) && notes_.is_known())
        problem +=
            ". A login there has worked before. If nothing was changed since, somebody may be forging the answers";
    return {end.output, std::move(problem), no_login};
}

kit::command_end bmc::run(const std::string& level, const std::string& action, clock::time_point deadline) const {
    // Only -v tells why a login has failed. A lost datagram is sent again after a second.
    std::vector<std::string> argv{find_ipmitool(), "-v", "-I", "lanplus", "-N", "1", "-R", "2", "-C", ciphers_.front()};
    argv.insert(argv.end(), {"-U", node_.params.text("user"), "-L", level, "-f", "/dev/fd/3"});
    const auto password = copy_in_memory(node_.params.text("password_file"));
    if (!password) return {.code = errno};
    std::string guid;
    auto is_welcome = [&](const std::string& named) {
        if (guid.empty()) guid = named;
        return named == guid && (!node_.params.boolean("check_guid") || notes_.fits(guid));
    };
    auto end = through_relay(addresses_, node_.params.text("port"), is_welcome, [&](const std::string& port) {
        argv.insert(argv.end(), {"-H", "127.0.0.1", "-p", port, "chassis", "power", action});
        return kit::run_command({.argv = std::move(argv),
                                 .timeout = std::chrono::ceil<std::chrono::milliseconds>(deadline - clock::now()),
                                 .as_nobody = anybody_may_run(find_ipmitool()),
                                 .given_file = password.get()});
    });
    if (!guid.empty() && !is_welcome(guid)) return {.output = std::string(wrong_bmc)};
    if (end.exited_with(0) && !guid.empty()) notes_.remember(guid);
    return end;
}

std::string bmc::explain(const kit::command_end& end) const {
    if (end.output.starts_with(wrong_bmc))
        return title() + ": " + end.output + ". If you have replaced it, type on each node: rm " + notes_.file();
    const auto user = node_.params.text("user");
    if (says(end, "Address lookup")) return title() + ": this name is not known. Give its address as host";
    if (has_timed_out(end)) return silent("timed out");
    if (says(end, wrong_password))
        return title() + " refuses the password of " + user + ". Correct it in the file " +
               node_.params.text("password_file");
    if (says(end, wrong_user)) return title() + " has no user " + user + ". Correct the parameter user";
    if (says(end, "Set Session Privilege") || says(end, "failed: Insufficient privilege") || says(end, " role"))
        return title() + " does not give " + user + " the level " + node_.params.text("privilege") +
               ". Give the account that level, or set the parameter privilege";
    if (says(end, "insufficient resources"))
        return title() + " has no free session. Look for other programs that log in there";
    if (says(end, refused_session))
        return title() + " refuses a session with cipher suite " + (ciphers_.size() > 1 ? "17 or 3" : ciphers_[0]) +
               ". Set the parameter cipher to one that `ipmitool lan print` lists on that machine";
    return title() + ": ipmitool: " + end.text();
}

}  // namespace mainstay::ipmi
