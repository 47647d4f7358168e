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
              [](const auto&) {}, [this](const auto&, const std::string& line) { logged.push_back(line); }) {
        configuration config;
        auto& web = config.packages.emplace_back();
        web.name = "web";
        web.filesystems.emplace_back().directory = "/a";
        config.cluster.stonith.emplace_back().name = "bmc";
        hosts.configure(config);
    }

    void call(std::uint64_t number, const char* verb, const char* of = instance,
              duration limit = duration{600'000'000}) {
        hosts.call({request_id{number}, of, verb, {}, limit});
    }
    // The number by which the host knows the newest call.
    request_id number_of_call() {
        turn();
        std::array<char, 16384> buffer{};
        auto size = ::recv(host_end_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        REQUIRE(size > 0);
        plugin::frame_reader<plugin::to_host> reader;
        reader.feed({buffer.data(), static_cast<std::size_t>(size)});
        request_id found;
        for (auto next = reader.next(); next && *next; next = reader.next())
            if (const auto* asked = std::get_if<plugin::call>(&**next)) found = request_id{asked->id};
        return found;
    }
    void wait_for_answer(std::uint64_t number) {
        loop_.restart();
        while (!answers.contains(number)) REQUIRE(loop_.run_one_for(std::chrono::seconds(60)) > 0);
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
    std::vector<std::string> logged;
    runtime::plugin_hosts hosts;
};

}  // namespace

TEST_CASE("a call that is broken off is answered only when its processes are gone") {
    hosts_lab lab;
    lab.call(101, "prepare");
    lab.host_is_ready();
    auto number = lab.number_of_call();
    lab.hosts.break_off(hosts_lab::instance);
    lab.hosts.host_ended(request_id{1}, "");
    lab.turn();
    CHECK(lab.answers.empty());
    lab.hosts.call_ended(number);
    CHECK(lab.answers.at(101) == node::call_outcome::unknown);
}

TEST_CASE("a call that is broken off answers at the last moment: the stop goes to a new host") {
    hosts_lab lab;
    lab.call(101, "start");
    lab.host_is_ready();
    lab.hosts.break_off(hosts_lab::instance);
    lab.host_says(plugin::answer{lab.number_of_call().value, plugin::outcome::ok, {}, {}});
    REQUIRE(lab.answers.contains(101));
    lab.call(102, "stop");
    lab.hosts.host_ended(request_id{1}, "");
    lab.turn();
    CHECK_FALSE(lab.answers.contains(102));
    CHECK(lab.hosts_begun == 2);
}

TEST_CASE("a call that is broken off while it waits for a new host never begins") {
    hosts_lab lab;
    lab.call(100, "status");
    lab.host_is_ready();
    auto number = lab.number_of_call();
    lab.hosts.host_ended(request_id{1}, "");
    lab.call(101, "start");
    lab.hosts.break_off(hosts_lab::instance);
    lab.hosts.call_ended(number);
    lab.turn();
    CHECK(lab.answers.contains(101));
    CHECK(lab.hosts_begun == 1);
}

TEST_CASE("the number of a call does not follow from that of the one before") {
    hosts_lab lab;
    lab.call(100, "start");
    lab.host_is_ready();
    auto first = lab.number_of_call().value;
    lab.call(101, "status");
    auto second = lab.number_of_call().value;
    lab.call(102, "status");
    auto third = lab.number_of_call().value;
    CHECK(second - first != third - second);
    CHECK((first < second && second < third));
}

TEST_CASE("a process that can't be ended holds up the steps of its package, but no fence") {
    hosts_lab lab;
    lab.call(100, "start", hosts_lab::instance, duration{0});
    lab.host_is_ready();
    lab.call(101, "off", "bmc");
    lab.host_is_ready();
    lab.hosts.break_off("bmc");
    lab.hosts.host_ended(request_id{2}, "");
    lab.call(102, "off", "bmc");
    lab.call(103, "off", "bmc probe", duration{10'000});
    lab.wait_for_answer(101);
    lab.wait_for_answer(103);
    lab.turn();
    CHECK(lab.hosts_begun == 4);  // the second fence has a host of its own
    CHECK_FALSE(lab.answers.contains(100));
}

TEST_CASE("a plugin that writes without end does not fill the daemon's log, and is named") {
    hosts_lab lab;
    lab.call(1, "start");
    lab.host_is_ready();
    std::size_t written = 0;
    auto is_named = [&lab] {
        return std::any_of(lab.logged.begin(), lab.logged.end(), [](const std::string& line) {
            return line.starts_with(std::string(hosts_lab::instance) + ": wrote too much");
        });
    };
    for (; !is_named() && written < 10'000'000; ++written) lab.host_says(plugin::log_line{.text = "again"});
    CHECK(is_named());
    CHECK(lab.logged.size() < written);
}
