// stonith-ipmi with the real ipmitool and OpenIPMI's BMC, in a network namespace.
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>

#include "guard/reserved_port.hpp"
#include "host_process.hpp"
#include "machine/root_port.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;
using plugin::outcome;
using plugin::verb;

namespace {

constexpr const char* bmc_program = SOURCE_DIR "/tests/endtoend/lab/bmc";

// Node b has a BMC. Its power goes at the second reading after `off`, and never while the file `stuck` is there.
struct bmc_lab {
    bmc_lab() {
        test::write_file(dir / "power", R"sh(#!/bin/sh
cd "${0%/*}"
case $1-$(cat state) in
off-on) [ -e stuck ] || echo told > state ;;
on-*) echo on > state ;;
status-told) echo falling > state ;;
status-falling | status-off) echo off > state; exit 2 ;;
esac
)sh",
                         true);
        test::write_file(dir / "state", "on\n");
        test::write_file(key, "secret\n");
        REQUIRE(::chmod(key.c_str(), 0600) == 0);
        bmc = test::child({bmc_program, dir / "bmc", "127.0.0.1", "623", dir / "power"}, [this] { net.enter(); });
        REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun").empty(); }));
    }

    [[nodiscard]] plugin::instance_config config(plugin::field_map of_b = {}) const {
        of_b.emplace("host", "127.0.0.1");
        return {.file = "stonith-ipmi",
                .instance = "bmc",
                .own_node = "a",
                .params = {{"user", "admin"}, {"password_file", key}},
                .nodes = {{"a", {{"host", "fd00::a"}}}, {"b", std::move(of_b)}}};
    }

    std::string failure(plugin::field_map of_b = {}, const std::function<void()>& before = {}) const {
        auto reply = test::host_process(config(std::move(of_b)), &net, before).call(verb::off, "b");
        CHECK(reply.outcome == outcome::failed);
        CHECK(test::read_file(dir / "state") == "on\n");
        return reply.text;
    }

    test::scratch dir;
    std::string key = dir / "ipmi.key";
    test::net_namespace net;
    test::child bmc;
};

// Puts another file in that place, for this process and its children.
void replace_file(const char* place, const std::string& file) {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        ::mount(file.c_str(), place, nullptr, MS_BIND, nullptr) != 0)
        ::_exit(1);
}

void replace_ipmitool(const std::string& file) { replace_file("/usr/bin/ipmitool", file); }

}  // namespace

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: off is read back until the power is gone") {
    test::host_process host(config(), &net);
    CHECK(host.call(verb::status, "b").outcome == outcome::on);
    CHECK(host.call(verb::off, "b").outcome == outcome::off);
    CHECK(test::read_file(dir / "state") == "off\n");
    CHECK(host.call(verb::off, "b").outcome == outcome::off);
    CHECK(host.call(verb::on, "b").outcome == outcome::on);
    CHECK(host.call(verb::off, "c").outcome == outcome::failed);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a fence waits for the node if a probe has just missed the BMC") {
    const std::string run_dir = dir / "";
    auto with_run_dir = [&run_dir] { ::setenv("MAINSTAY_RUN_DIR", run_dir.c_str(), 1); };
    net.shell("tc qdisc add dev lo root pfifo limit 0");
    CHECK(test::host_process(config(), &net, with_run_dir).call(verb::status, "b").outcome == outcome::unknown);
    net.shell("tc qdisc del dev lo root");
    test::host_process fence(config({{"timeout", "10s"}}), &net, with_run_dir);
    std::string said;
    fence.on_log([&said](const std::string& line) { said += line; });
    // The `on` after a fence that was given up may be the first call that finds the BMC again.
    CHECK(fence.call(verb::on, "b").outcome == outcome::on);
    CHECK(said.find("the fence waits") == std::string::npos);
    CHECK(fence.call(verb::off, "b").outcome == outcome::off);
    CHECK_THAT(said, Contains("the fence waits for b to be heard"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a second outage ends the wait of a fence, and no command is left on its way") {
    test::host_process host(config({{"timeout", "20s"}}), &net);
    net.shell("tc qdisc add dev lo root pfifo limit 0");
    CHECK(host.call(verb::status, "b").outcome == outcome::unknown);
    net.shell("tc qdisc del dev lo root");
    host.on_log([this](const std::string& line) {
        if (line.find("the fence waits") != std::string::npos) net.shell("tc qdisc add dev lo root pfifo limit 0");
    });
    const auto answer = host.call(verb::off, "b");
    CHECK(answer.outcome == outcome::failed);
    CHECK_THAT(answer.text, Contains("Check its address"));  // the words of the knock, and not of ipmitool
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a fence does not need the name server, if the name was known before") {
    test::write_file(dir / "hosts", "127.0.0.1 bmc.lab\n");
    // With the first line the lookup fails, with the second the name is unknown.
    test::write_file(dir / "order", GENERATE(as<std::string>(), "hosts: files dns\n", "hosts: files\n"));
    // As in the daemon, the probe and the fence have different processes.
    auto call = [this](verb what) {
        auto own_hosts = [this] {
            replace_file("/etc/hosts", dir / "hosts");
            replace_file("/etc/nsswitch.conf", dir / "order");
        };
        return test::host_process(config({{"host", "bmc.lab"}}), &net, own_hosts).call(what, "b").outcome;
    };
    CHECK(call(verb::status) == outcome::on);
    REQUIRE(::truncate((dir / "hosts").c_str(), 0) == 0);  // and no name server can be reached from this network
    CHECK(call(verb::off) == outcome::off);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a BMC that takes the command and stays on proves nothing") {
    test::write_file(dir / "stuck", "");
    test::host_process host(config({{"timeout", "1s"}, {"cipher", "3"}}), &net);
    CHECK(host.call(verb::off, "b").outcome == outcome::unknown);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: each obstacle is named with its remedy") {
    CHECK_THAT(failure({{"user", "guest"}}), Contains("has no user guest"));
    CHECK_THAT(failure({{"cipher", "17"}}), Contains("Set the parameter cipher"));
    CHECK_THAT(failure({{"port", "624"}}), Contains("does not answer on UDP port 624: Connection refused"));
    CHECK_THAT(failure({{"host", "10.1.1.1"}}), Contains("Network is unreachable"));
    CHECK_THAT(failure({{"host", "no..name"}}), Contains("this name is not known"));
    CHECK_THAT(failure({{"password_file", dir / "none"}}), Contains("Write the BMC's password"));
    CHECK_THAT(failure({}, [] { replace_ipmitool("/dev/null"); }), Contains("apt install ipmitool"));
    bmc.kill(SIGSTOP);
    CHECK_THAT(failure({{"timeout", "100ms"}}), Contains("timed out") && Contains("IPMI over LAN"));
    bmc.kill(SIGCONT);
    test::write_file(key, "\n");
    CHECK_THAT(failure(), Contains("1 to 20 characters"));
    REQUIRE(::chmod(key.c_str(), 0640) == 0);
    CHECK_THAT(failure(), Contains("chmod 600"));
    REQUIRE(::chown(key.c_str(), 65534, 0) == 0);
    CHECK_THAT(failure(), Contains("chown root"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: the password is read at each call, and is in no command line or environment") {
    test::shell("cp /usr/bin/ipmitool " + dir / "spy.real");
    test::write_file(dir / "spy",
                     "#!/bin/sh\ncd " + dir.path() + "\n(echo \"$@\"; env; id -u) >> seen\nexec ./spy.real \"$@\"\n",
                     true);
    test::shell("cd " + dir.path() + "; touch seen; chmod 755 . spy; chmod 666 seen");
    // A user with the same id could read the password from ipmitool.
    test::write_file(dir / "passwd", "root:x:0:0::/root:/bin/sh\ndirk:x:65529:65528::/:/bin/sh\n");
    test::host_process host(config(), &net, [this] {
        replace_ipmitool(dir / "spy");
        replace_file("/etc/passwd", dir / "passwd");
    });
    CHECK(host.call(verb::status, "b").outcome == outcome::on);
    test::write_file(key, "xyzzy\n");
    CHECK_THAT(host.call(verb::status, "b").text,
               Contains("refuses the password of admin") && Contains("has worked before") && !Contains("xyzzy"));
    auto seen = test::read_file(dir / "seen");
    CHECK(seen.find("lanplus") != std::string::npos);
    CHECK(seen.find("xyzzy") == std::string::npos);
    CHECK_THAT(seen, Contains("\n65527\n") && !Contains("\n0\n"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: two nodes with one BMC are refused") {
    CHECK_THAT(test::host_process(config({{"host", "FD00:0::A"}})).refusal(), Contains("a and b have the same BMC"));
    CHECK(test::host_process(config({{"host", "fd00::a"}, {"port", "624"}})).refusal().empty());
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: other spellings of one IPv4 address are one BMC") {
    for (const char* host : {"10.77.11", "::ffff:10.77.0.11"}) {
        auto both = config({{"host", host}});
        both.nodes.front().params["host"] = "10.77.0.11";
        CHECK_THAT(test::host_process(both).refusal(), Contains("have the same BMC"));
    }
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a cipher suite that signs nothing is refused") {
    CHECK_THAT(test::host_process(config({{"cipher", "1"}})).refusal(), Contains("does not sign"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a login that is cut off is not called a refusal") {
    const std::string lost = GENERATE("16", "18");  // the request for a session, or the first message of the login
    test::child way({"/usr/bin/python3", "-c", R"(
import socket, sys
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("127.0.0.1", 624))
far.connect(("127.0.0.1", 623))
while True:
    data, asker = near.recvfrom(2048)
    if data[4:6] != bytes([6, int(sys.argv[1])]):
        far.send(data)
        near.sendto(far.recv(2048), asker)
)",
                     lost},
                    [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun sport = 624").empty(); }));
    CHECK_THAT(failure({{"port", "624"}, {"cipher", "3"}}), Contains("timed out"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: an unsigned answer proves nothing") {
    // Somebody on the way passes the login on, and answers each command after it with "off", in every numbering.
    test::child forger({"/usr/bin/python3", "-c", R"(
import socket, struct
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("127.0.0.1", 624))
far.connect(("127.0.0.1", 623))
while True:
    data, asker = near.recvfrom(2048)
    if data[4:6] != b"\x06\xc0":
        far.send(data)
        near.sendto(far.recv(2048), asker)
        continue
    for number in range(12):
        for command, code in (0x3b, 0), (0x3c, 0), (1, 0), (2, 0), (0, 0xc1), (0x3e, 0xc1):
            body = bytes([0x81, 4, 0x7b, 0x20, number << 2, command, code]) + bytes(16)
            near.sendto(struct.pack("<6BIIH", 6, 0, 255, 7, 6, 0, 0xa0a2a3a4, 1, len(body)) + body, asker)
)"},
                       [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return net.shell("ss -Hlun").find(":624") != std::string::npos; }));
    test::host_process host(config({{"port", "624"}, {"cipher", "3"}, {"timeout", "2s"}}), &net);
    CHECK(host.call(verb::status, "b").outcome == outcome::unknown);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a power state that has come without a login proves nothing") {
    // The real ipmitool prints this if its logins time out for 16 s, and then any datagram comes.
    test::write_file(dir / "fooled", "#!/bin/sh\necho Chassis Power is off\n", true);
    test::host_process host(config(), &net, [this] { replace_ipmitool(dir / "fooled"); });
    CHECK_THAT(host.call(verb::status, "b").text, Contains("timed out"));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a probe whose session is taken over can't switch the machine") {
    // While the file `strict` is there, the BMC seems to refuse unsigned sessions. With `attack`, somebody takes the
    // signatures out of our session, and uses it himself when the login is through.
    test::child forger({"/usr/bin/python3", "-c", R"(
import os, socket, struct, sys
os.chdir(sys.argv[1])
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("127.0.0.1", 624))
far.connect(("127.0.0.1", 623))
far.settimeout(2)
def ask(data):
    far.send(data)
    return bytearray(far.recv(2048))
def command(session, number, function, *words):
    body = b"".join(bytes([*part, -sum(part) % 256]) for part in ([0x20, function << 2], [0x81, number << 2, *words]))
    return ask(struct.pack("<6B4sIH", 6, 0, 255, 7, 6, 0, session, number, len(body)) + body)[22]
while True:
    data, asker = near.recvfrom(2048)
    data, step, attack = bytearray(data), data[4] == 6 and data[5], os.path.exists("attack")
    if step == 0x14 and data[17]: continue
    if step == 0x10 and data[36] == 0 and os.path.exists("strict"): data[36] = 0x3f
    elif step == 0x10 and attack: data[36] = data[44] = 0
    try: answer = ask(data)
    except TimeoutError: continue
    if step == 0x12: print(data[40] & 15, file=open("level", "w"), flush=True)
    if step == 0x10 and attack and not answer[17]: answer[40] = answer[48] = 1
    if step == 0x14 and attack:
        command(data[20:24], 1, 6, 0x3b, 3)
        print(hex(command(data[20:24], 2, 0, 2, 0)), file=open("answer", "w"), flush=True)
    near.sendto(answer, asker)
)",
                        dir.path()},
                       [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun sport = 624").empty(); }));
    auto call = [this](verb what, const char* timeout = "15s") {
        return test::host_process(config({{"port", "624"}, {"cipher", "3"}, {"timeout", timeout}}), &net)
            .call(what, "b");
    };
    test::write_file(dir / "strict", "");
    for (int round = 0; round < 2; ++round) CHECK_FALSE(call(verb::status).extra.contains("warning"));
    CHECK(test::read_file(dir / "level") == "3\n");

    test::shell("rm " + dir / "strict");
    CHECK(test::eventually(
        [&] { return call(verb::status).extra["warning"].find("probes only read") != std::string::npos; }));
    test::shell("cd " + dir.path() + "; touch strict attack answer");
    REQUIRE(test::eventually([&] {
        CHECK(call(verb::status, "1s").outcome == outcome::unknown);
        return !test::read_file(dir / "answer").empty();
    }));
    CHECK(test::read_file(dir / "answer") == "0xd4\n");  // insufficient privilege
    CHECK(test::read_file(dir / "state") == "on\n");

    test::shell("rm " + dir / "attack");
    CHECK(test::eventually([&] { return call(verb::off).outcome == outcome::off; }));
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: the BMC of another node is not believed, though it has the same password") {
    REQUIRE(test::host_process(config(), &net).call(verb::status, "b").outcome == outcome::on);
    bmc.kill(SIGKILL);
    REQUIRE(test::eventually([this] { return net.shell("ss -Hlun").empty(); }));
    test::child other({bmc_program, dir / "other", "127.0.0.1", "623", dir / "power"}, [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun").empty(); }));
    CHECK_THAT(failure(), Contains("rm " + key + ".guids/127.0.0.1-port-623"));
    CHECK(test::host_process(config({{"check_guid", "no"}}), &net).call(verb::status, "b").outcome == outcome::on);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: a login answer that comes in two pieces is not taken") {
    test::child splitter({"/usr/bin/python3", "-c", R"(
import socket
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("127.0.0.1", 624))
far.connect(("127.0.0.1", 623))
while True:
    data, asker = near.recvfrom(2048)
    far.send(data)
    data = far.recv(2048)
    for piece in (data[:5] + b"\x15" + data[6:], data[:18]) if data[4:6] == b"\x06\x13" else (data,):
        near.sendto(piece, asker)
)"},
                         [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun sport = 624").empty(); }));
    test::host_process host(config({{"port", "624"}, {"cipher", "3"}, {"timeout", "2s"}}), &net);
    CHECK(host.call(verb::status, "b").outcome == outcome::unknown);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: forged answers neither hide a GUID nor crash ipmitool") {
    // `hide` leaves the first question open, marks the BMC's login answer as an error so that its GUID is not looked
    // at, and takes the error back with an answer to that question. `long` claims a length of 64 KiB.
    const std::string trick = GENERATE("hide", "long");
    test::child forger({"/usr/bin/python3", "-c", R"(
import socket, struct, sys
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("127.0.0.1", 624))
far.connect(("127.0.0.1", 623))
def forged(number, command, code, length=8):
    return struct.pack("<6B8xH8B8x", 6, 0, 255, 7, 6, 0x40, length, 0, 0, 0, 0x20, number, command, code, 0)
pong = bytes([6, 0x80, 255, 6, 0, 0, 0x11, 0xbe, 0x40, 0, 0, 16]) + bytes(8) + b"\x81" + bytes(7)
number = 0
while True:
    data, asker = near.recvfrom(2048)
    if data[4] == 0 and data[19] == 0x38 and data[21] != 4:
        number = data[18]
        answers = [pong if sys.argv[1] == "hide" else forged(number, 0x38, 0, 0xffff)]
    else:
        far.send(data)
        answers = [data := far.recv(2048)]
        if data[4:6] == b"\x06\x13":
            answers = [forged(0xfc, 0x77, 0xcf), data[:17] + b"\1" + data[18:], forged(number, 0x38, 0)]
    for answer in answers:
        near.sendto(answer, asker)
)",
                        trick},
                       [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun sport = 624").empty(); }));
    auto reply =
        test::host_process(config({{"port", "624"}, {"cipher", "3"}, {"timeout", "2s"}}), &net).call(verb::off, "b");
    CHECK(reply.outcome != outcome::off);
    CHECK_THAT(reply.text, !Contains("signal"));
    CHECK(test::read_file(dir / "state") == "on\n");
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: it works when a user holds all the usual ports") {
    net.shell("echo 40000 40000 >/proc/sys/net/ipv4/ip_local_port_range");
    test::child holder(
        {"/usr/bin/python3", "-c", "import socket, signal; s = socket.socket(type=2); s.bind(('', 0)); signal.pause()"},
        [this] { net.enter(); });
    REQUIRE(test::eventually([this] { return !net.shell("ss -Hlun sport = 40000").empty(); }));
    CHECK(test::host_process(config(), &net).call(verb::off, "b").outcome == outcome::off);
}

TEST_CASE_METHOD(bmc_lab, "stonith-ipmi: it works when a server holds the ports of root as well") {
    net.shell("echo 40000 40000 >/proc/sys/net/ipv4/ip_local_port_range");
    std::vector<guard::unique_fd> held;
    auto new_socket = [&held] { return held.emplace_back(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)).get(); };
    net.run([&] {
        held = guard::reserve_port(405);
        machine::bind_port(new_socket(), AF_INET, 0);
        for (std::uint16_t port = 690; port < IPPORT_RESERVED; ++port) machine::bind_port(new_socket(), AF_INET, port);
    });
    CHECK(test::host_process(config(), &net).call(verb::off, "b").outcome == outcome::off);
    // The client of an arbitrator does not connect its socket, and must get the answers from any port.
    net.run([&] { machine::bind_any_port(new_socket(), AF_INET); });
    const sockaddr_in spare{AF_INET, htons(machine::spare_port), {htonl(INADDR_LOOPBACK)}, {}};
    for (std::size_t i = 2; i < 20; ++i) {
        char word = 'a';
        REQUIRE(::sendto(held[held.size() - i].get(), &word, 1, 0, reinterpret_cast<const sockaddr*>(&spare),
                         sizeof spare) == 1);
        REQUIRE(test::eventually([&] { return ::recv(held.back().get(), &word, 1, MSG_DONTWAIT) == 1; }));
    }
}

// Runs only when it is asked for. It gives the figures in docs/measured.md, and needs Debian's fence-agents.
TEST_CASE_METHOD(bmc_lab, "the time of an off, beside fence_ipmilan", "[.measure]") {
    test::write_file(
        dir / "power",
        "#!/bin/sh\ncd ${0%/*}\nread s < state\ncase $1-$s in off-*) echo off > state ;; status-off) exit 2 ;; esac\n");
    auto ours = [this](const plugin::field_map& params) {
        REQUIRE(test::host_process(config(params), &net).call(verb::off, "b").outcome == outcome::off);
    };
    const auto agent = "fence_ipmilan -P -a 127.0.0.1 -l admin -S 'cat " + key + "' -o off -C 3";
    const std::map<std::string, std::function<void()>> ways{
        {"stonith-ipmi", [&] { ours({}); }},
        {"stonith-ipmi, cipher 3", [&] { ours({{"cipher", "3"}}); }},
        {"fence_ipmilan -C 3", [&] { net.shell(agent); }},
        {"fence_ipmilan -C 3 --power-wait 0", [&] { net.shell(agent + " --power-wait 0"); }}};
    std::map<std::string, std::vector<std::int64_t>> times;
    for (int round = 0; round < 11; ++round)
        for (const auto& [name, switch_off] : ways) {
            test::write_file(dir / "state", "on\n");
            const auto begin = test::now();
            switch_off();
            times[name].push_back((test::now() - begin).count() / 1000);
            REQUIRE(test::read_file(dir / "state") == "off\n");
        }
    for (auto& [name, ms] : times) {
        std::sort(ms.begin(), ms.end());
        WARN(name << ": median " << ms[ms.size() / 2] << " ms, " << ms.front() << " to " << ms.back());
    }
}
