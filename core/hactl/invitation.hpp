// A new machine does not have the cluster's key. A token that is valid for an hour lets it fetch the key.
//
// Both ends agree on a key (X25519, with the token mixed in), which only works if both know the token. They seal one
// question and one answer with it. A token has 80 random bits, so nobody can guess it, even with a recording and much
// time.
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
// Case, blanks and dashes do not matter. Returns nothing if the text is not a token.
[[nodiscard]] std::optional<secret::key> key_of_token(std::string_view written);

inline constexpr int invitation_port = 405;  // TCP; heartbeats have the same number of UDP

// A sealed exchange over a connected socket, whose time limits the caller has set. The asking end begins.
class sealed_talk {
public:
    [[nodiscard]] static result<sealed_talk> begin(int fd, const secret::key& token, bool asks);
    [[nodiscard]] result<void> say(std::string_view text) const;
    // Also returns an error if the other end has a different token.
    [[nodiscard]] result<bytes> hear() const;

private:
    sealed_talk(int fd, const secret::key& agreed, bool asks) : fd_(fd), agreed_(agreed), asks_(asks) {}
    int fd_;
    secret::key agreed_;
    bool asks_;
};

}  // namespace mainstay::hactl
