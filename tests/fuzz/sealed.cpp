// What comes from a link, sealed or not: nothing that somebody without the key sends does anything, and what somebody
// with the key says is refused or understood.
#include <cstdint>
#include <cstdlib>
#include <optional>

#include "hactl/invitation.hpp"
#include "input.hpp"
#include "runtime/seal.hpp"

namespace {

// The talk of `hactl cluster join`: neither end takes a word from somebody who has no token.
void join_without_token(const std::string& text) {
    using namespace mainstay;
    auto ends = fuzz::socket_pair(SOCK_STREAM);
    ::send(ends[1].get(), text.data(), text.size(), 0);
    ::shutdown(ends[1].get(), SHUT_WR);
    auto talk = hactl::sealed_talk::begin(ends[0].get(), secret::key{1}, text.size() % 2 == 0);
    fuzz::must(!talk || !talk->hear());
    static_cast<void>(hactl::key_of_token(text));
    static_cast<void>(secret::parse_key(text));
}

// As a frame in a session that the receiver knows: the first bytes are its counter.
void frame_of_a_known_session(mainstay::runtime::seals& receiver, const std::string& text, mainstay::time_point now) {
    using namespace mainstay;
    const runtime::session other;
    runtime::seals sender({}, other, "a-known-node");
    const auto asked = receiver.hear(sender.hello().front(), now).value();
    const auto echo = sender.hear(asked.answers.at(0), now).value();
    if (!receiver.hear(echo.answers.at(0), now).value().is_new_session) std::abort();
    if (text.size() < runtime::counter_bytes) return;
    const auto place = bytes(runtime::session_bytes, '\0') + text.substr(0, runtime::counter_bytes);
    std::optional<runtime::session_id> link;
    (void)receiver.open(runtime::long_form(place + secret::seal(other.key, place, text.substr(runtime::counter_bytes))),
                        link);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace mainstay;
    const runtime::cluster_keys keys;
    const time_point now{duration{1'000'000}};
    std::string text(reinterpret_cast<const char*>(data), size);
    join_without_token(text);
    runtime::session own;
    own.id[0] = 1;
    runtime::seals receiver(keys, own, "n1");
    std::optional<runtime::session_id> link;
    if (receiver.open(text, link)) std::abort();
    if (receiver.hear(text, now)) std::abort();
    frame_of_a_known_session(receiver, text, now);
    // As the greeting of a node that has the key.
    auto heard = receiver.hear(bytes(1, '\2') + secret::seal(keys.key, "greeting", text), now);
    if (heard && heard->answers.size() > 2) std::abort();
    return 0;
}
