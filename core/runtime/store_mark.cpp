#include "runtime/store_mark.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/codec.hpp"

namespace mainstay::runtime {

namespace {

constexpr std::size_t hash_bytes = crypto_generichash_BYTES_MIN;
constexpr std::size_t mark_bytes = 128;  // one write, and never a longer or a shorter one

std::string hash_of(std::string_view text) {
    std::string hash(hash_bytes, '\0');
    crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
                       reinterpret_cast<const unsigned char*>(text.data()), text.size(), nullptr, 0);
    return hash;
}

}  // namespace

result<mark_file> mark_file::open(const std::string& path) {
    mark_file made;
    made.file_ = guard::unique_fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!made.file_) return fail(path + ": " + std::strerror(errno));
    return made;
}

std::optional<stored_mark> mark_file::read() const {
    std::string text(mark_bytes, '\0');
    if (::pread(file_.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size())) return std::nullopt;
    auto body = std::string_view(text).substr(hash_bytes);
    if (hash_of(body) != text.substr(0, hash_bytes)) return std::nullopt;
    stored_mark mark;
    codec::reader reader(body);
    reader.get(mark);
    return reader.ok() ? std::optional(mark) : std::nullopt;
}

bool mark_file::write(const stored_mark& mark) const {
    auto body = encode(mark);
    body.resize(mark_bytes - hash_bytes);
    auto text = hash_of(body) + body;
    return ::pwrite(file_.get(), text.data(), text.size(), 0) == static_cast<ssize_t>(text.size());
}

bool mark_file::sync() const { return ::fdatasync(file_.get()) == 0; }

}  // namespace mainstay::runtime
