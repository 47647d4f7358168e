// A call of a package's plugin is broken off. The test plays the guard and the plugin host.
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>

#include "runtime/plugin_hosts.hpp"

using namespace mainstay;

namespace {

class hosts_lab {
public:
    static constexpr const char* instance = "web/filesystem /a";

    hosts_lab()
        : guard_(connect(guard_end_), {}),
          hosts(
              loop_, {"n1", "/plugins", "/host", "/log"}, guard_, [this] { return request_id{++hosts_begun}; },
              [this](const node::plugin_answer& item) { answers[item.request.value] = item.outcome; },
              [](const auto&) {}, [](const auto&, const auto&) {}) {
        configuration config;
        auto& web = config.packages.emplace_back();
        web.name = "web";
        web.filesystems.emplace_back().directory = "/a";
        hosts.configure(config);
    }

    void call(std::uint64_t number, const char* verb) {
        hosts.call({request_id{number}, instance, verb, {}, duration{600'000'000}});
    }
    void host_is_ready() {
        hosts.host_started(request_id{hosts_begun}, guard::unique_fd(connect(host_end_)));
        host_says(plugin::ready{});
    }
    void host_says(const plugin::from_host& message) {
        auto data = plugin::framed(message);
        REQUIRE(::write(host_end_.get(), data.data(), data.size()) == static_cast<ssize_t>(data.size()));
        turn();
    }
    void turn() {
        loop_.restart();
        loop_.poll();
    }

private:
    // Returns one end of a new socket pair, and keeps the other in `other`.
    static int connect(guard::unique_fd& other) {
        int ends[2];
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
        other.reset(ends[1]);
        return ends[0];
    }

    boost::asio::io_context loop_;
    guard::unique_fd guard_end_;
    guard::unique_fd host_end_;
    runtime::processes guard_;

public:
    std::uint64_t hosts_begun = 0;
    std::map<std::uint64_t, node::call_outcome> answers;
    runtime::plugin_hosts hosts;
};

}  // namespace

TEST_CASE("a call that is broken off is answered only when its processes are gone") {
    hosts_lab lab;
    lab.call(101, "prepare");
    lab.host_is_ready();
    lab.hosts.break_off(hosts_lab::instance);
    lab.hosts.host_ended(request_id{1}, "");
    lab.turn();
    CHECK(lab.answers.empty());
    lab.hosts.call_ended(request_id{101});
    CHECK(lab.answers.at(101) == node::call_outcome::unknown);
}

TEST_CASE("a call that is broken off answers at the last moment: the stop goes to a new host") {
    hosts_lab lab;
    lab.call(101, "start");
    lab.host_is_ready();
    lab.hosts.break_off(hosts_lab::instance);
    lab.host_says(plugin::answer{101, plugin::outcome::ok, {}, {}});
    REQUIRE(lab.answers.contains(101));
    lab.call(102, "stop");
    lab.hosts.host_ended(request_id{1}, "");
    lab.hosts.call_ended(request_id{102});
    lab.turn();
    CHECK_FALSE(lab.answers.contains(102));
    CHECK(lab.hosts_begun == 2);
}

TEST_CASE("a call that is broken off while it waits for a new host never begins") {
    hosts_lab lab;
    lab.call(100, "status");
    lab.host_is_ready();
    lab.hosts.host_ended(request_id{1}, "");
    lab.call(101, "start");
    lab.hosts.break_off(hosts_lab::instance);
    lab.hosts.call_ended(request_id{100});
    lab.turn();
    CHECK(lab.answers.contains(101));
    CHECK(lab.hosts_begun == 1);
}
