#include "hactl/invitation.hpp"

#include <sodium.h>
#include <sys/socket.h>

#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>

#include "secret/box.hpp"

namespace mainstay::hactl {

namespace {

// Without i, l, o and u: what is read aloud over a telephone has to arrive.
constexpr std::string_view letters = "0123456789abcdefghjkmnpqrstvwxyz";
constexpr std::size_t letters_of_token = 16;
constexpr std::size_t answer_max = 8U << 20U;      // files of a configuration
constexpr std::size_t question_max = 256U << 10U;  // anybody can send one, and it is read before its seal is checked

result<void> send_all(int fd, std::string_view data) {
    while (!data.empty()) {
        auto sent = ::send(fd, data.data(), data.size(), MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent <= 0) return fail(std::string("the connection broke: ") + std::strerror(errno));
        data.remove_prefix(static_cast<std::size_t>(sent));
    }
    return {};
}

result<bytes> receive_all(int fd, std::size_t size) {
    bytes out;
    std::array<char, 65536> buffer{};
    while (out.size() < size) {
        auto got = ::recv(fd, buffer.data(), std::min(buffer.size(), size - out.size()), 0);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return fail(errno == EAGAIN ? "no answer in time" : std::strerror(errno));
        if (got == 0) return fail("the other end closed the connection");
        out.append(buffer.data(), static_cast<std::size_t>(got));
    }
    return out;
}

std::string_view context_of(bool by_asker) { return by_asker ? "mainstay join: asks" : "mainstay join: answers"; }

}  // namespace

std::string new_token() {
    std::string out;
    for (std::size_t i = 0; i < letters_of_token; ++i) {
        if (i > 0 && i % 4 == 0) out += '-';
        out += letters[randombytes_uniform(static_cast<std::uint32_t>(letters.size()))];
    }
    return out;
}

std::optional<secret::key> key_of_token(std::string_view written) {
    std::string plain;
    for (char c : written) {
        if (c == '-' || c == ' ') continue;
        auto small = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
        if (!letters.contains(small)) return std::nullopt;
        plain += small;
    }
    if (plain.size() != letters_of_token) return std::nullopt;
    secret::key out{};
    constexpr std::string_view use = "mainstay join token";
    crypto_generichash(out.data(), out.size(), reinterpret_cast<const unsigned char*>(plain.data()), plain.size(),
                       reinterpret_cast<const unsigned char*>(use.data()), use.size());
    return out;
}

result<sealed_talk> sealed_talk::begin(int fd, const secret::key& token, bool asks) {
    auto own = secret::new_half();
    if (auto sent = send_all(fd, secret::view_of(own.open)); !sent) return std::unexpected(sent.error());
    auto theirs = receive_all(fd, own.open.size());
    if (!theirs) return std::unexpected(theirs.error());
    auto other = secret::key_from(*theirs);
    auto agreed = other ? secret::agree(token, own, *other) : std::nullopt;
    if (!agreed) return fail("the other end is no Mainstay");
    return sealed_talk(fd, *agreed, asks);
}

result<void> sealed_talk::say(std::string_view text) const {
    auto sealed = secret::seal(agreed_, context_of(asks_), text);
    bytes head;
    for (unsigned shift = 0; shift < 32; shift += 8) head += static_cast<char>(sealed.size() >> shift & 0xffU);
    return send_all(fd_, head + sealed);
}

result<bytes> sealed_talk::hear() const {
    auto head = receive_all(fd_, 4);
    if (!head) return head;
    std::size_t size = 0;
    for (unsigned i = 0; i < 4; ++i) size |= std::size_t{static_cast<unsigned char>((*head)[i])} << (8 * i);
    if (size > (asks_ ? answer_max : question_max)) return fail("the other end is no Mainstay");
    auto sealed = receive_all(fd_, size);
    if (!sealed) return sealed;
    auto text = secret::open(agreed_, context_of(!asks_), *sealed);
    if (!text) return fail("the other end has another token");
    return *text;
}

}  // namespace mainstay::hactl
