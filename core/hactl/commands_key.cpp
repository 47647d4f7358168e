// key new: the secret that seals everything between the nodes.
#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <nlohmann/json.hpp>

#include "hactl/command.hpp"
#include "hactl/fields.hpp"
#include "runtime/own_files.hpp"
#include "secret/key.hpp"

namespace mainstay::hactl {

namespace {

bool write_whole(int fd, const std::string& text) {
    return ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0;
}

}  // namespace

exit_code key_new(context& c) {
    auto path = c.given.words.empty() ? c.given.file : c.given.words.front();
    auto file_error = [&](const std::string& why) { return report(c, {exit_code::refused, path + ": " + why, {}}); };
    if (sodium_init() < 0) return file_error("libsodium does not start");
    auto folder = path.substr(0, path.rfind('/'));
    if (!folder.empty() && folder != path)
        if (auto above = runtime::place_to_write(folder))
            (void)::mkdirat(above->directory.get(), above->name.c_str(), 0755);
    const auto place = runtime::place_to_write(path);
    if (!place) return report(c, {exit_code::refused, place.error().message, {}});
    int fd = ::openat(place->directory.get(), place->name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW,
                      0600);
    if (fd < 0 && errno == EEXIST) {
        return file_error(
            "there is a key already; a new one would cut this node off from the others. Remove it first if "
            "you mean it");
    }
    if (fd < 0) return file_error(std::strerror(errno));
    bool written = ::fchmod(fd, 0600) == 0 && write_whole(fd, secret::new_key_text());
    int code = errno;
    ::close(fd);
    if (!written) {
        ::unlinkat(place->directory.get(), place->name.c_str(), 0);
        return file_error(std::strerror(code));
    }
    if (c.to.json) {
        c.to.line(nlohmann::json{{"file", path}}.dump());
    } else {
        bool of_arbitrator = folder.ends_with("/mainstay-arbitrator");
        c.to.line(
            path + " written. Copy it " +
            (of_arbitrator ? "to every node as /etc/mainstay/arbitrator.key" : "to the same place on every node") +
            "; only root may read it.");
    }
    return exit_code::done;
}

}  // namespace mainstay::hactl
