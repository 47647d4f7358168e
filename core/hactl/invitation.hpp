// How a new machine comes into a cluster that it has no key of: a token, valid for an hour, lets it fetch the key.
//
// Both ends agree on a key that only who knows the token gets (X25519, with the token mixed in), and seal one question
// and one answer with it. A token has 80 random bits: nobody guesses it, not even with a recording and much time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/codec.hpp"
#include "base/result.hpp"
#include "secret/key.hpp"

namespace mainstay::hactl {

// 7k2p-9xwq-3m4t-h8rs
[[nodiscard]] std::string new_token();
// However it is spelled: case, blanks and dashes do not count. Nothing when it can't be one.
[[nodiscard]] std::optional<secret::key> key_of_token(std::string_view written);

inline constexpr int invitation_port = 405;  // TCP; heartbeats have the same number of UDP

// Over a connected socket, which has its time limits. The one who asks begins.
class sealed_talk {
public:
    [[nodiscard]] static result<sealed_talk> begin(int fd, const secret::key& token, bool asks);
    [[nodiscard]] result<void> say(std::string_view text) const;
    // An error as well when the other end has another token.
    [[nodiscard]] result<bytes> hear() const;

private:
    sealed_talk(int fd, const secret::key& agreed, bool asks) : fd_(fd), agreed_(agreed), asks_(asks) {}
    int fd_;
    secret::key agreed_;
    bool asks_;
};

}  // namespace mainstay::hactl
