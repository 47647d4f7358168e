#include "secret/key.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace mainstay::secret {

namespace {

std::string text_of(const key& item) {
    std::string text(2 * item.size() + 1, '\0');
    sodium_bin2hex(text.data(), text.size(), item.data(), item.size());
    text.back() = '\n';
    return text;
}

}  // namespace

result<key> parse_key(std::string_view text) {
    while (!text.empty() && (text.back() == '\n' || text.back() == ' ' || text.back() == '\r')) text.remove_suffix(1);
    key out{};
    std::size_t size = 0;
    if (text.size() == 2 * out.size() &&
        sodium_hex2bin(out.data(), out.size(), text.data(), text.size(), nullptr, &size, nullptr) == 0 &&
        size == out.size())
        return out;
    if (sodium_base642bin(out.data(), out.size(), text.data(), text.size(), nullptr, &size, nullptr,
                          sodium_base64_VARIANT_ORIGINAL) == 0 &&
        size == out.size())
        return out;
    return fail("is no key: 64 hexadecimal digits were expected; hactl key new makes one");
}

result<key> read_key_file(const std::string& path) {
    leave_no_core();
    auto wrong = [&path](const std::string& why) { return fail(path + ": " + why); };
    int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file < 0)
        return wrong(std::string(std::strerror(errno)) +
                     "; copy it from a machine that has it. If none has, hactl key new " + path + " makes one");
    struct stat info{};
    std::array<char, 256> text{};
    bool known = ::fstat(file, &info) == 0;
    auto size = known && S_ISREG(info.st_mode) ? ::read(file, text.data(), text.size()) : -1;
    ::close(file);
    if (known && !S_ISREG(info.st_mode)) return wrong("not a regular file");
    if (size < 0) return wrong(std::strerror(errno));
    if (info.st_uid != 0 && info.st_uid != ::geteuid()) return wrong("belongs to another user; chown root " + path);
    if ((info.st_mode & 077) != 0)
        return wrong("readable by others; chmod 600 " + path + ", and change the key if somebody may have read it");
    auto read = parse_key({text.data(), static_cast<std::size_t>(size)});
    sodium_memzero(text.data(), text.size());
    if (!read) return wrong(read.error().message);
    return read;
}

void leave_no_core() {
    const rlimit none{0, 0};
    (void)::setrlimit(RLIMIT_CORE, &none);
    // The kernel ignores that limit when it pipes dumps to a program. This filter leaves the memory out.
    int filter = ::open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);
    if (filter < 0) return;
    (void)!::write(filter, "0", 1);
    ::close(filter);
}

result<void> write_key_file(const std::string& path, const key& item) {
    auto made = path + ".tmp";
    auto wrong = [&] { return fail(path + " can't be written: " + std::strerror(errno)); };
    (void)::unlink(made.c_str());
    int file = ::open(made.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file < 0) return wrong();
    auto text = text_of(item);
    bool written = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
    sodium_memzero(text.data(), text.size());
    if (!written || ::rename(made.c_str(), path.c_str()) != 0) {
        auto why = wrong();
        ::close(file);
        (void)::unlink(made.c_str());
        return why;
    }
    ::close(file);
    return sync_directory_of(path);
}

result<void> sync_directory_of(const std::string& path) {
    int folder = ::open(path.substr(0, path.rfind('/') + 1).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int error = folder >= 0 && ::fsync(folder) == 0 ? 0 : errno;
    if (folder >= 0) ::close(folder);
    return error == 0 ? result<void>() : fail(path + " can't be written: " + std::strerror(error));
}

std::string new_key_text() {
    key fresh{};
    randombytes_buf(fresh.data(), fresh.size());
    auto text = text_of(fresh);
    sodium_memzero(fresh.data(), fresh.size());
    return text;
}

}  // namespace mainstay::secret
