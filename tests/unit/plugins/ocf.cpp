// The agents of Debian's resource-agents, and some that misbehave.
#include <catch2/catch.hpp>

#include "host_process.hpp"
#include "ocf/agent_words.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;
using plugin::outcome;
using plugin::verb;

namespace {

plugin::instance_config agent(const std::string& name, const std::string& parameters = "",
                              std::string instance = "p/r") {
    return {.file = "ocf",
            .instance = std::move(instance),
            .params = {{"agent", name}, {"parameters", parameters}, {"status_timeout", "20s"}}};
}

std::string own_agent(const test::scratch& dir, const std::string& cases) {
    test::write_file(dir / "agent",
                     "#!/bin/sh\ncd " + (dir / "") + "\necho $1 >>calls\ncase $1 in\n" + cases + "\nesac\n", true);
    return dir / "agent";
}

}  // namespace

TEST_CASE("ocf: drives a real agent, under each of its names") {
    const test::scratch dir;
    test::host_process host(
        agent(GENERATE("ocf:heartbeat:Dummy", "heartbeat:Dummy", "Dummy"), "state=" + (dir / "on")));
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    CHECK(host.call(verb::start).outcome == outcome::ok);
    CHECK(test::shell("ls " + (dir / "")) == "on\n");
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(test::shell("ls " + (dir / "")).empty());
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("ocf: an agent that can't work begins nothing, and says why") {
    auto [name, parameters, words] = GENERATE(
        table<std::string, std::string, std::string>({{"Dummy", "staet=/x", "has no parameter staet; it has state"},
                                                      {"symlink", "link=/nowhere/x", "needs the parameter target"},
                                                      {"Dumy", "", "/usr/lib/ocf/resource.d/heartbeat/Dumy"}}));
    const auto answer = test::host_process(agent(name, parameters)).call(verb::start);
    CHECK(answer.outcome == outcome::not_running);
    CHECK_THAT(answer.text, Contains(words));
}

TEST_CASE("ocf: the second word of a password is not told as a wrong name") {
    auto config = agent("Dummy");
    config.params.emplace("secret_parameters", "fake=my Sup3r=1");
    const auto answer = test::host_process(config).call(verb::start);
    CHECK_THAT(answer.text, Contains("does not know a name in secret_parameters") && !Contains("Sup3r"));
}

TEST_CASE("ocf: an agent that lies is found out") {
    const test::scratch dir;
    auto told = test::host_process(agent(own_agent(dir, "monitor) exit 7;;"))).call(verb::start);
    CHECK(told.outcome == outcome::failed);
    told = test::host_process(
               agent(own_agent(dir, "stop) echo ocf-exit-reason:it is busy; echo more; exit 1;; *) exit 7;;")))
               .call(verb::stop);
    CHECK(told.outcome == outcome::failed);
    CHECK_THAT(told.text, Contains("said: it is busy"));
}

TEST_CASE("ocf: an error of the monitor is a broken server, but not on a standby") {
    const test::scratch dir;
    auto status = [&](int code, const char* instance) {
        const auto file =
            own_agent(dir, "monitor) echo $OCF_RESOURCE_INSTANCE >name; exit " + std::to_string(code) + ";;");
        return test::host_process(agent(file, "", instance)).call(verb::status).outcome;
    };
    CHECK(status(1, "p/r") == outcome::failed);
    CHECK(status(5, "p/r") == outcome::unknown);
    CHECK(status(190, "p/r") == outcome::ok);
    CHECK(status(1, "p/r:apart") == outcome::unknown);
    CHECK(test::read_file(dir / "name") == "p__r\n");
}

TEST_CASE("ocf: parameters are words with quotes, and an error shows no value") {
    ocf::agent_values values;
    CHECK(ocf::read_values(" a=1 b='x y'z c=\"it's\" d=", values).empty());
    CHECK(values == ocf::agent_values{{"a", "1"}, {"b", "x yz"}, {"c", "it's"}, {"d", ""}});
    CHECK(ocf::read_values("a=2", values) == "a is given twice");
    CHECK(ocf::read_values("e=top secret", values) == "expected NAME=VALUE at character 7");
    CHECK(ocf::read_values("f='secret", values) == "a quote in the value of f is not closed");
}

TEST_CASE("ocf: a server that is not installed on this node does not keep its package from the others") {
    test::host_process host(agent("nginx", "httpd=/nowhere/nginx configfile=/nowhere/nginx.conf"));
    const auto started = host.call(verb::start);
    CHECK_THAT(started.text, Contains("exit code"));
    if (started.outcome == outcome::not_running) return;  // no stop follows
    CHECK(started.outcome == outcome::failed);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("ocf: an agent that fails at everything begins nothing") {
    const test::scratch dir;
    CHECK(test::host_process(agent(own_agent(dir, "*) exit 1;;"))).call(verb::start).outcome == outcome::not_running);
}
