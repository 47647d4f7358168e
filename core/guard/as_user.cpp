#include "guard/as_user.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "guard/own_path.hpp"
#include "guard/script_start.hpp"
#include "guard/unique_fd.hpp"
#include "machine/busy_program.hpp"

namespace mainstay::guard {

result<account> unprivileged_account(const std::string& name) {
    std::vector<char> texts(65536);
    passwd entry{};
    passwd* found = nullptr;
    int error = ::getpwnam_r(name.c_str(), &entry, texts.data(), texts.size(), &found);
    if (error != 0) return fail("user " + name + " can't be looked up (" + std::strerror(error) + ")");
    if (found == nullptr) return fail("there is no user " + name);
    std::vector<gid_t> groups(NGROUPS_MAX);
    int count = NGROUPS_MAX;
    if (::getgrouplist(name.c_str(), entry.pw_gid, groups.data(), &count) < 0)
        return fail("user " + name + " has too many groups");
    groups.resize(static_cast<std::size_t>(count));
    if (entry.pw_uid == 0 || std::count(groups.begin(), groups.end(), 0) > 0)
        return fail("user " + name + " has the user id or group id of root");
    return account{entry.pw_uid, entry.pw_gid, entry.pw_dir, std::move(groups)};
}

namespace {

// The interpreter of a script has to read it. A binary needs no such right.
bool needs_interpreter(const std::string& file, const struct stat& info) {
    if (!S_ISREG(info.st_mode)) return false;
    const unique_fd opened(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW | O_CLOEXEC));
    std::array<char, 2> head{};
    return opened && ::read(opened.get(), head.data(), head.size()) == 2 && head == std::array{'#', '!'};
}

}  // namespace

bool is_closed_to(const account& user, const std::string& program) {
    constexpr std::ptrdiff_t depth_max = 64;  // the user may choose where a link leads
    for (const auto& way : {program, real_path(program)}) {
        if (std::count(way.begin(), way.end(), '/') > depth_max) continue;
        std::filesystem::path here;
        for (const auto& step : std::filesystem::path(way)) {
            here /= step;
            struct stat info{};
            if (::stat(here.c_str(), &info) != 0) break;
            bool in_group = std::count(user.groups.begin(), user.groups.end(), info.st_gid) > 0;
            const mode_t rights = info.st_mode & (info.st_uid == user.uid ? S_IRWXU : in_group ? S_IRWXG : S_IRWXO);
            const bool lacks = (rights & 0111U) == 0 || ((rights & 0444U) == 0 && needs_interpreter(here, info));
            auto has = [&here](const char* list) { return ::getxattr(here.c_str(), list, nullptr, 0) > 0; };
            if (lacks && !has("system.posix_acl_access") && !has("system.nfs4_acl")) return true;
        }
    }
    return false;
}

std::vector<std::string> command_as_user(const std::string& user, std::vector<std::string> argv) {
    argv.insert(argv.begin(), {"/proc/self/exe", std::string(as_user_option), user});
    return argv;
}

int exec_as_user(const char* user, std::vector<std::string> argv, bool is_service) {
    constexpr int could_not_run = 126;
    auto found = unprivileged_account(user);
    if (!found) {
        std::fprintf(stderr, "service_user: %s\n", found.error().message.c_str());
        return could_not_run;
    }
    bool is_user = ::setgroups(found->groups.size(), found->groups.data()) == 0 && ::setgid(found->gid) == 0 &&
                   ::setuid(found->uid) == 0;
    if (is_user && ::setenv("HOME", found->home.c_str(), 1) == 0 && ::setenv("USER", user, 1) == 0 &&
        ::setenv("LOGNAME", user, 1) == 0) {
        await_writer(argv);
        argv = with_fitting_shell(argv);
        if (is_service) argv = outlasting_reloads(argv);
        std::vector<char*> words(argv.size() + 1);
        std::transform(argv.begin(), argv.end(), words.begin(), [](auto& word) { return word.data(); });
        machine::exec_when_written([&words] { ::execv(words[0], words.data()); });
    }
    std::fprintf(stderr, "service_user: can't run %s as %s: %s\n", argv[0].c_str(), user, std::strerror(errno));
    return could_not_run;
}

}  // namespace mainstay::guard
