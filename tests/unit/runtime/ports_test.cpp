#include "runtime/ports.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

#include "cluster/configuration.hpp"
#include "guard/package_groups.hpp"
#include "guard/unique_fd.hpp"
#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::runtime;

namespace {

listener open_port(const char* address, std::uint16_t number, std::string package, std::string unit = {}) {
    return {{parse_address(address).value(), number}, 33, std::move(package), std::move(unit)};
}

std::set<std::string> with_its_worker(const std::string& unit) { return {unit, "worker-of-" + unit}; }

std::vector<std::string> conflicts_of(const std::string& unit) {
    return {unit == "sorry.service" ? "nginx.service" : "shutdown.target"};
}

}  // namespace

TEST_CASE("the kernel lists a port that is open here, until it is closed") {
    guard::unique_fd server(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in place{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof place;
    REQUIRE(::bind(server.get(), reinterpret_cast<sockaddr*>(&place), size) == 0);
    REQUIRE(::getsockname(server.get(), reinterpret_cast<sockaddr*>(&place), &size) == 0);
    auto is_listed = [wanted = open_port("127.0.0.1", ntohs(place.sin_port), "").port] {
        const auto all = listeners_here();
        return std::any_of(all.begin(), all.end(),
                           [&wanted](const auto& item) { return item.port == wanted && item.uid == ::getuid(); });
    };
    CHECK_FALSE(is_listed());
    REQUIRE(::listen(server.get(), 1) == 0);
    CHECK(is_listed());
    server = {};
    CHECK_FALSE(is_listed());
}

TEST_CASE("the name of a control group tells its package") {
    CHECK(guard::package_of_group("mainstay-812.4471-web-2") == "web-2");
    CHECK(guard::package_of_group("mainstay-arbitrator.service").empty());
    CHECK(guard::package_of_group("nginx.service").empty());
}

TEST_CASE("a node names the ports of a package's processes and units, except those that Linux has chosen") {
    const std::vector here{open_port("0.0.0.0", 80, "web"), open_port("::", 443, "", "worker-of-nginx.service"),
                           open_port("0.0.0.0", 22, "", "ssh.service"), open_port("0.0.0.0", 81, "shop"),
                           open_port("0.0.0.0", 40000, "web")};
    CHECK(ports_in(ports_answer("ports:web nginx.service", here, with_its_worker)) ==
          std::vector{here[0].port, here[1].port});
    auto bound = here[0];
    bound.has_interface = true;
    CHECK(ports_answer("ports:web", {bound}, with_its_worker).empty());
    CHECK(ports_in("80 nonsense :: 99999").empty());
    std::vector<listener> many;
    for (std::uint16_t number = 9000; number < 9090; ++number) many.push_back(open_port("0.0.0.0", number, "web"));
    CHECK(ports_in(ports_answer("ports:web", many, with_its_worker)).size() == many.size());
}

TEST_CASE("a port counts as taken only if the start would meet its holder") {
    std::string site = "resource_name r\nresource_plugin systemd-unit\nresource_param unit nginx\n";
    std::string of_shop;
    auto said_of = [&](const char* needed, const listener& there) {
        const auto config = cluster::parse_canonical(small::configuration_text() + "package_name shop\n" + of_shop +
                                                     "package_name site\n" + site)
                                .value();
        const auto taken = first_taken_port(config, *find_package(config, "site"), {open_port(needed, 80, "").port},
                                            {there}, {"shop"}, {with_its_worker, conflicts_of});
        return taken ? taken->text : "";
    };
    const auto shop = open_port("10.77.0.101", 80, "shop");
    const auto apache = open_port("0.0.0.0", 80, "", "apache2.service");
    CHECK_THAT(said_of("0.0.0.0", shop), Catch::Contains("port 80, and package shop has"));
    CHECK_THAT(said_of("10.77.0.100", apache), Catch::Contains("apache2.service has"));
    CHECK_THAT(said_of("127.0.0.1", open_port("127.0.0.1", 80, "")), Catch::Contains("a program of uid 33"));
    CHECK_FALSE(said_of("10.77.0.1", open_port("10.77.0.2", 80, "shop")).empty());
    CHECK(said_of("10.77.0.1", shop).empty());
    CHECK(said_of("0.0.0.0", open_port("0.0.0.0", 80, "", "sorry.service")).empty());
    CHECK(said_of("10.77.0.100", shop).empty());
    CHECK(said_of("::", shop).empty());
    CHECK(said_of("0.0.0.0", open_port("0.0.0.0", 81, "shop")).empty());
    CHECK(said_of("0.0.0.0", open_port("0.0.0.0", 80, "", "worker-of-nginx.service")).empty());
    CHECK(said_of("0.0.0.0", open_port("0.0.0.0", 80, "", systemd_itself)).empty());
    SECTION("a package that goes with one that has to make room") {
        site += "priority 1\ndependency_name d\ndependency_condition db = DOWN\n";
        CHECK_FALSE(said_of("0.0.0.0", shop).empty());
        of_shop = "dependency_name d\ndependency_condition db = UP\n";
        CHECK(said_of("0.0.0.0", shop).empty());
    }
    SECTION("a script may stop another program, but no other package") {
        site += "external_pre_script /opt/promote\n";
        CHECK(said_of("0.0.0.0", apache).empty());
        CHECK_FALSE(said_of("0.0.0.0", shop).empty());
    }
    SECTION("a package that has to make room") {
        site += "priority 1\ndependency_name d\ndependency_condition shop = DOWN\n";
        CHECK(said_of("0.0.0.0", shop).empty());
    }
}
