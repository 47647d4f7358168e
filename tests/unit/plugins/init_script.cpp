#include <sched.h>
#include <sys/mount.h>

#include <catch2/catch.hpp>

#include "guard/writers.hpp"
#include "host_process.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;
using plugin::outcome;
using plugin::verb;

namespace {

std::string make_script(const test::scratch& dir, const std::string& body) {
    test::write_file(dir / "service", "#!/bin/sh\nstate=" + (dir / "state") + "\n" + body, true);
    return dir / "service";
}

plugin::instance_config service(const std::string& script, plugin::field_map more = {}) {
    more["script"] = script;
    return {.file = "init-script", .instance = "web", .params = std::move(more)};
}

}  // namespace

TEST_CASE("init-script: drives the real nginx script") {
    const test::net_namespace net;
    // nginx keeps its pid file and logs in /run and /var/log: both are the test's own.
    const test::scratch dir;
    test::write_file(dir / "in", R"(#!/bin/sh
mount --make-rprivate / && mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /var/log && mkdir /var/log/nginx || exit 9
exec "$@"
)",
                     true);
    // The plugin's own host can't be wrapped, so the namespaces are made around the script's calls:
    // one process holds them, each call enters.
    test::child holder({"unshare", "-m", "-p", "--fork", "--mount-proc", "--kill-child", dir / "in", "sh", "-c",
                        "echo ready > " + (dir / "ready") + "; while :; do sleep 1000; done"},
                       [&] { net.enter(); });
    REQUIRE(test::eventually([&] { return test::read_file(dir / "ready") == "ready\n"; }));
    const auto inner = test::shell("pgrep -P " + std::to_string(holder.pid()));
    test::write_file(
        dir / "nginx",
        "#!/bin/sh\nexec nsenter -m -p -n -t " + inner.substr(0, inner.size() - 1) + " /etc/init.d/nginx \"$@\"\n",
        true);
    test::host_process host(service(dir / "nginx"));
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    auto started = host.call(verb::start);
    INFO(started.text);
    CHECK(started.outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(net.shell("ss -Hltn sport = :80").find(":80") != std::string::npos);
    CHECK_THAT(host.call(verb::start).text, Contains("already running"));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("init-script: a script of Debian whose server is not installed does not count as running") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, "DAEMON=/usr/sbin/removed\ntest -x $DAEMON || exit 0\n")));
    CHECK(host.call(verb::status).outcome == outcome::unknown);
    const auto started = host.call(verb::start);
    CHECK(started.outcome == outcome::not_running);
    CHECK_THAT(started.text, Contains("/usr/sbin/removed is missing"));
}

TEST_CASE("init-script: a syntax error says that the halt would fail, so that no move is begun") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, "if (\n")));
    const auto seen = host.call(verb::status);
    CHECK(seen.outcome == outcome::unknown);
    CHECK_THAT(seen.text, Catch::EndsWith(", or the next halt fails") && !Contains(", said: "));
}

TEST_CASE("init-script: status codes are normalised") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, "exit $(cat $state)")));
    using pair = std::pair<int, outcome>;
    for (auto [code, wanted] :
         {pair{0, outcome::ok}, pair{1, outcome::not_running}, pair{2, outcome::not_running},
          pair{3, outcome::not_running}, pair{4, outcome::unknown}, pair{127, outcome::unknown}}) {
        test::write_file(dir / "state", std::to_string(code));
        CHECK(host.call(verb::status).outcome == wanted);
    }
}

TEST_CASE("init-script: scripts that lie are found out") {
    const test::scratch dir;
    // start claims success, nothing runs.
    test::host_process dud(service(make_script(dir, "case $1 in status) exit 3;; esac"), {{"settle_time", "100ms"}}));
    auto started = dud.call(verb::start);
    CHECK(started.outcome == outcome::failed);
    CHECK_THAT(started.text, Contains("start succeeded, but its status says"));

    // stop claims success, it still runs.
    test::host_process stuck(service(make_script(dir, "exit 0"), {{"stop_timeout", "300ms"}}));
    CHECK(stuck.call(verb::stop).outcome == outcome::failed);

    // stop fails, but nothing runs: that is what counts.
    test::host_process grumpy(service(make_script(dir, "case $1 in stop) exit 1;; status) exit 1;; esac")));
    CHECK(grumpy.call(verb::stop).outcome == outcome::ok);

    // nobody can tell.
    test::host_process mute(service(make_script(dir, "case $1 in status) exit 4;; esac")));
    CHECK(mute.call(verb::stop).outcome == outcome::unknown);
    CHECK(mute.call(verb::start).outcome == outcome::ok);

    test::host_process failing(service(make_script(dir, "case $1 in status) exit 3;; esac\necho no port >&2; exit 7")));
    CHECK_THAT(failing.call(verb::start).text, Contains("start: exit code 7, said: no port"));
}

TEST_CASE("init-script: hanging scripts are killed, what they left running is not") {
    const test::scratch dir;
    test::host_process hanging(
        service(make_script(dir, "case $1 in status) exit 3;; esac\nsleep 1000"), {{"start_timeout", "200ms"}}));
    CHECK_THAT(hanging.call(verb::start).text, Contains("not finished in time"));

    // A daemon in a session of its own that keeps the script's output open.
    test::host_process daemon(service(make_script(dir, R"(
case $1 in
start) setsid sh -c 'echo $$ > "$0"; exec sleep 1000' $state & while [ ! -s $state ]; do :; done ;;
stop) kill $(cat $state) && rm $state ;;
status) [ -s $state ] && kill -0 $(cat $state) && exit 0; exit 3 ;;
esac
)")));
    auto started = daemon.call(verb::start);
    INFO(started.text);
    CHECK(started.outcome == outcome::ok);
    daemon.close_socket();
    CHECK(daemon.process().wait() == 0);
    test::host_process next(service(dir / "service"));
    CHECK(next.call(verb::status).outcome == outcome::ok);
    CHECK(next.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("init-script: a missing script begins nothing and leaves the stop unknown") {
    test::host_process host(service("no-such-service"));
    auto start = host.call(verb::start);
    CHECK(start.outcome == outcome::not_running);
    CHECK_THAT(start.text, Contains("/etc/init.d/no-such-service: No such file"));
    CHECK(host.call(verb::stop).outcome == outcome::unknown);
    CHECK(host.call(verb::status).outcome == outcome::unknown);
    CHECK_THAT(test::host_process(service("a/b")).refusal(), Contains("neither an absolute path nor a name"));
}

TEST_CASE("init-script: a script that a user may change is not run") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, "echo ran >$state\n")));
    test::shell("chown 4711 " + dir / "service");
    for (auto what : {verb::start, verb::status, verb::stop})
        CHECK_THAT(host.call(what).text, Contains("uid 4711 may change it"));
    CHECK(test::read_file(dir / "state").empty());
}

TEST_CASE("a user's interpreter is found, however the first line of root's script leads to it") {
    const test::scratch dir;
    const auto his = dir / "his/python";
    const auto script = dir / "x";
    test::shell("cd " + dir.path() + "; mkdir bin his; install -o 4711 /bin/true his/python; ln -s " + his +
                " bin/own");
    auto refusal = [&](const std::string& first_line, const std::string& before) {
        test::write_file(script, "#!" + first_line + '\n', true);
        return mainstay::guard::against_running({"/bin/sh", "-c", before + script});
    };
    CHECK(refusal("/usr/bin/env -S A=1 /bin/sh -e", "cd " + dir.path() + " && ").empty());
    for (const char* start : {"-S A=1 ", "-S -i ", "-S sh ", "-vS nice ", "-SA=1\\_", "--split-string=A=1 "})
        CHECK_THAT(refusal(std::string("/usr/bin/env ").append(start).append(his), ""), Contains("uid 4711"));
    CHECK_THAT(refusal("/usr/bin/env own", "/usr/bin/env PATH=" + dir / "bin:/bin "), Contains("uid 4711"));
    for (const char* line : {"his/python", "/usr/bin/env his/python"})
        CHECK_THAT(refusal(line, "cd " + dir.path() + " && "), Contains("uid 4711"));
}

TEST_CASE("init-script: a script of Heartbeat gets its arguments first, and prints its status") {
    const test::scratch dir;
    const auto script = make_script(dir, R"([ "$1/$2" = r0/fast ] || exit 127
case $3 in
start) echo "r0 is Running" > $state;;
stop) echo "r0 is not running" > $state;;
status) cat $state;;
esac
exit 0)");
    test::host_process host(service(script, {{"arguments", "r0 fast"}, {"status_by", "output"}}));
    using pair = std::pair<const char*, outcome>;
    for (auto [said, wanted] : {pair{"OK", outcome::ok}, pair{"stopped", outcome::not_running}}) {
        test::write_file(dir / "state", said);
        CHECK(host.call(verb::status).outcome == wanted);
    }
    CHECK(host.call(verb::start).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    test::host_process without(service(script, {{"status_by", "output"}}));
    CHECK(without.call(verb::status).outcome == outcome::unknown);
}

TEST_CASE("init-script: a typo in the script does not say that the server has stopped") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, "a='")));
    CHECK(host.call(verb::status).outcome == outcome::unknown);
    CHECK(host.call(verb::stop).outcome == outcome::unknown);
    CHECK(host.call(verb::start).outcome == outcome::not_running);
}

TEST_CASE("init-script: a server may print after the script has ended") {
    const test::scratch dir;
    test::host_process host(service(make_script(dir, R"(case $1 in
start) touch $state; mkfifo $state.go; exec 4<>$state.go
  timeout 60 sh -c "read go <&4; seq 100000 && echo >$state.done" & ;;
status) [ -e $state ] || exit 3 ;;
esac
)")));
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    test::shell("echo 1<>" + dir / "state.go");
    CHECK(test::eventually([&] { return test::read_file(dir / "state.done") == "\n"; }));
}

TEST_CASE("init-script: a restart by hand does not bring the server back after the stop") {
    const test::scratch dir;
    const auto script = make_script(dir, R"(case $1 in
restart) echo yes >$state.begun; until test -e $state.asked; do sleep 0.05; done
  echo up | tee $state.over >$state ;;
status) test -e $state || { touch $state.asked; exit 3; } ;;
stop) rm -f $state ;;
esac
)");
    const test::child by_hand({script, "restart"});
    REQUIRE(test::eventually([&] { return !test::read_file(dir / "state.begun").empty(); }));
    test::host_process host(service(script));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    REQUIRE(test::eventually([&] { return !test::read_file(dir / "state.over").empty(); }));
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("init-script: a restart by hand that takes too long is ended with its children") {
    const test::scratch dir;
    const auto script = make_script(dir, R"(case $1 in
restart) $0 start; true ;;
start) echo $$ >$state.child; exec sleep 100 ;;
status) exit 3 ;;
esac
)");
    const test::child by_hand({"/bin/bash", script, "restart"});
    REQUIRE(test::eventually([&] { return test::read_file(dir / "state.child").ends_with('\n'); }));
    const auto child = "/proc/" + std::to_string(std::stoi(test::read_file(dir / "state.child")));
    test::host_process host(service(script, {{"stop_timeout", "5s"}}));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(test::read_file(child + "/cmdline").empty());
}
