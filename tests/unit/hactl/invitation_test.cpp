// What a new machine and one of the cluster say to each other, and what somebody without the token gets.
#include "hactl/invitation.hpp"
#include "hactl/join_port.hpp"
#include "hactl/letting_in.hpp"
#include "machine/root_port.hpp"

#include <netinet/in.h>
#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <future>
#include <nlohmann/json.hpp>
#include <thread>

using namespace mainstay;
using namespace mainstay::hactl;
using Catch::Matchers::Contains;

namespace {

struct ends {
    int fds[2] = {-1, -1};
    ends() { REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0); }
    ~ends() { ::close(fds[0]), ::close(fds[1]); }
};

// One question, and its answer if it could be read.
result<bytes> answer_to(const std::string& token, const std::string& token_there,
                        const std::string& question = "let me in") {
    ends pair;
    std::thread other([&] {
        auto talk = sealed_talk::begin(pair.fds[1], *key_of_token(token_there), false);
        auto heard = talk ? talk->hear() : std::unexpected(talk.error());
        if (heard) (void)talk->say("you said " + *heard);
        ::shutdown(pair.fds[1], SHUT_RDWR);
    });
    auto talk = sealed_talk::begin(pair.fds[0], *key_of_token(token), true);
    REQUIRE(talk);
    (void)talk->say(question);
    auto answer = talk->hear();
    other.join();
    return answer;
}

}  // namespace

TEST_CASE("who has the token is answered, and nobody else") {
    REQUIRE(sodium_init() >= 0);
    auto token = new_token();
    CHECK(answer_to(token, token) == "you said let me in");
    CHECK_FALSE(answer_to(token, new_token()));
    CHECK_FALSE(answer_to(token, token, std::string(300'000, 'x')));  // nobody makes the inviter hold megabytes
}

TEST_CASE("a request that is passed on byte by byte is turned away") {
    if (::geteuid() != 0) return;  // only a port of root is heard
    REQUIRE(sodium_init() >= 0);
    const runtime::unique_fd listener(::socket(AF_INET, SOCK_STREAM, 0));
    const runtime::unique_fd relay(::socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* any = reinterpret_cast<sockaddr*>(&address);
    REQUIRE((::bind(listener.get(), any, size) == 0 && ::listen(listener.get(), 1) == 0));
    REQUIRE(::getsockname(listener.get(), any, &size) == 0);
    REQUIRE((machine::bind_as_root(relay.get(), AF_INET) && ::connect(relay.get(), any, size) == 0));
    std::string why;
    join_handlers handlers;
    handlers.turned_away = [&why](const auto&, const auto& text) { why = text; };
    handlers.is_over = [&] { return !why.empty() || ::send(relay.get(), "x", 1, MSG_NOSIGNAL) != 1; };
    serve_joins(listener.get(), {}, handlers, std::chrono::milliseconds(200));
    CHECK(why.starts_with("its request has not come in time"));
}

TEST_CASE("a join gives up an answer that comes byte by byte") {
    if (::geteuid() != 0) return;  // only root may join
    REQUIRE(sodium_init() >= 0);
    const runtime::unique_fd listener(::socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* any = reinterpret_cast<sockaddr*>(&address);
    REQUIRE((::bind(listener.get(), any, size) == 0 && ::listen(listener.get(), 1) == 0));
    REQUIRE(::getsockname(listener.get(), any, &size) == 0);
    using namespace std::chrono_literals;
    auto asked = std::async(std::launch::async,
                            [&] { return ask_inviter("127.0.0.1", ntohs(address.sin_port), {}, "", 500ms); });
    const runtime::unique_fd inviter(::accept(listener.get(), nullptr, nullptr));
    while (asked.wait_for(400ms) != std::future_status::ready) (void)::send(inviter.get(), "x", 1, MSG_NOSIGNAL);
    const auto answer = asked.get();
    REQUIRE_FALSE(answer);
    CHECK_THAT(answer.error().message, Catch::Contains("its answer has not come in time"));
}

TEST_CASE("a token is read as people write it") {
    REQUIRE(sodium_init() >= 0);
    auto key = key_of_token("7k2p-9xwq-3m4t-h8rs");
    REQUIRE(key);
    CHECK(key_of_token("7K2P 9XWQ 3m4th8rs") == key);
    CHECK(key_of_token("7k2p-9xwq-3m4t-h8rt") != key);
    for (const char* wrong : {"", "7k2p", "7k2p-9xwq-3m4t-h8rs-7k2p", "7k2p-9xwq-3m4t-h8ro", "7k2p_9xwq-3m4t-h8rs"})
        CHECK_FALSE(key_of_token(wrong));
    CHECK(new_token().size() == 19);
    CHECK(new_token() != new_token());
}

TEST_CASE("a machine whose clock is years off is not let in") {
    const mainstay::hactl::invocation given;
    const mainstay::hactl::surroundings around;
    auto answer = mainstay::hactl::let_in({given, around, around.to}, {}, {{"name", "n2"}, {"facts", "clock 86400\n"}});
    CHECK_THAT(answer.value("error", ""), Catch::Contains("behind") && Catch::Contains("timedatectl"));
}
