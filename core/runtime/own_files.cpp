#include "runtime/own_files.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>

#include "base/limits.hpp"
#include "guard/own_path.hpp"
#include "guard/writers.hpp"

namespace mainstay::runtime {

namespace {

// The working directory has no links, so a `..` at the beginning can be resolved by its name.
std::string from_the_root(std::string_view path) {
    std::error_code none;
    auto base = std::filesystem::current_path(none);
    for (; path.starts_with("../"); path.remove_prefix(std::min(path.find_first_not_of('/', 2), path.size())))
        base = base.parent_path();
    return base / path;
}

named_text read_if_roots(const std::string& path) {
    auto wrong = against_own_file(path);
    if (std::error_code none; wrong.empty() && std::filesystem::is_fifo(path, none))
        wrong = "is a pipe; a file was expected";
    return wrong.empty() ? read_text(path) : named_text{path, {}, std::move(wrong)};
}

}  // namespace

std::int64_t change_time_of(const std::string& file) {
    struct stat info{};
    return ::stat(file.c_str(), &info) == 0 ? info.st_ctim.tv_sec * 1'000'000'000 + info.st_ctim.tv_nsec : 0;
}

named_text read_text(const std::string& path) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored)) return {path, {}, "is a directory; a file was expected"};
    std::ifstream in(path, std::ios::binary);
    if (!in) return {path, {}, "can't be read: " + std::string(std::strerror(errno))};
    named_text out{path, {}};
    // A little more than allowed is enough for the parser to say so.
    for (std::array<char, 4096> piece{}; in && out.text.size() <= limits::file_bytes + limits::line_bytes;) {
        in.read(piece.data(), piece.size());
        out.text.append(piece.data(), static_cast<std::size_t>(in.gcount()));
    }
    return out;
}

std::vector<named_text> read_own_files(const std::string& config_dir) {
    std::vector<std::string> packages;
    std::error_code problem;
    for (std::filesystem::directory_iterator at(config_dir + "/packages", problem), end; at != end;
         at.increment(problem))
        // Like *.conf in a shell, this leaves hidden files out. An editor's lock may be one.
        if (at->path().extension() == ".conf" && !at->path().filename().native().starts_with('.'))
            packages.push_back(at->path().string());
    std::sort(packages.begin(), packages.end());
    std::vector<named_text> out{read_if_roots(config_dir + "/cluster.conf")};
    for (const auto& path : packages) out.push_back(read_if_roots(path));
    return out;
}

std::vector<std::string> misnamed_files(const std::string& config_dir) {
    std::vector<std::string> found;
    std::error_code problem;
    for (std::filesystem::directory_iterator at(config_dir + "/packages", problem), end; at != end;
         at.increment(problem))
        for (const char* ending : {".cfg", ".cnf", ".config", ".ascii"})
            if (at->path().extension() == ending) found.push_back(at->path().string());
    return found;
}

std::string against_own_file(const std::string& path) {
    auto who = guard::other_writer(path);
    if (who.empty()) return {};
    return "says what root runs, and " + who +
           " may change it. Read it, then replace it by a copy that root has made, in directories that only root may "
           "write (namei -l shows them)";
}

std::string against_following(std::span<const named_text> files) {
    for (const auto& file : files)
        if (!file.unreadable.empty() && !against_own_file(file.name).empty()) return file.name + ' ' + file.unreadable;
    return {};
}

result<void> write_private_file(const std::string& path, std::string_view text) {
    (void)::mkdir(std::filesystem::path(path).parent_path().c_str(), 0755);
    return replace_file(path, text, 0600);
}

result<guard::place> place_to_write(const std::string& path) {
    const auto whole = from_the_root(path);
    auto place = guard::place_of(whole);
    if (!place) return fail(path + " can't be written" + place.error().message.substr(whole.size()));
    return place;
}

result<void> replace_file(const std::string& path, std::string_view text, unsigned mode) {
    const auto place = place_to_write(path);
    if (!place) return std::unexpected(place.error());
    auto target = "/proc/self/fd/" + std::to_string(place->directory.get()) + '/' + place->name;
    auto fresh = target + ".XXXXXX";
    unique_fd file(::mkostemp(fresh.data(), O_CLOEXEC));
    while (file && !text.empty()) {
        auto written = ::write(file.get(), text.data(), text.size());
        if (written <= 0) break;
        text.remove_prefix(static_cast<std::size_t>(written));
    }
    if (file && text.empty() && ::fchmod(file.get(), mode) == 0 && ::fsync(file.get()) == 0 &&
        ::rename(fresh.c_str(), target.c_str()) == 0)
        return {};
    auto why = fail(path + " can't be written: " + std::strerror(errno));
    if (file) (void)::unlink(fresh.c_str());
    return why;
}

result<void> change_file(const file_change& change) {
    struct stat info{};
    if (::lstat(change.file.c_str(), &info) == 0) {
        auto kept = change.file + (change.unapplied ? ".unapplied" : ".former");
        for (int number = 2; change.unapplied && ::lstat(kept.c_str(), &info) == 0; ++number)
            kept = change.file + ".unapplied." + std::to_string(number);
        (void)::unlink(kept.c_str());
        if (::link(change.file.c_str(), kept.c_str()) != 0)
            return fail(kept + " can't be written: " + std::strerror(errno));
    }
    if (!change.text.empty()) {
        auto written = write_private_file(change.file, change.text);
        const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, timespec{::time(nullptr), own_nanoseconds}};
        if (written) (void)::utimensat(AT_FDCWD, change.file.c_str(), times.data(), 0);
        return written;
    }
    if (::unlink(change.file.c_str()) == 0 || errno == ENOENT) return {};
    return fail(change.file + " can't be removed: " + std::strerror(errno));
}

result<void> finish_following(const std::string& state_dir) {
    auto file = followed_file(state_dir);
    if (::rename(following_file(state_dir).c_str(), file.c_str()) == 0) return {};
    return fail(file + " can't be written: " + std::strerror(errno));
}

result<unique_fd> lock_own_files(const std::string& run_dir, bool wait) {
    auto path = run_dir + "/files.lock";
    unique_fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (lock && ::flock(lock.get(), LOCK_EX | (wait ? 0 : LOCK_NB)) == 0) return lock;
    return fail(path + ": " + std::strerror(errno));
}

}  // namespace mainstay::runtime
