#include "runtime/port_watch.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "support/small_cluster.hpp"

using namespace mainstay;
using namespace mainstay::runtime;

namespace {

// n2 watches the ports of site and shop, which run on n1. This process has the port of site open.
struct standby_for_port {
    standby_for_port() {
        for (const char* package : {"site", "shop"}) lab.run(package, small::n1);
    }

    void answer(const port_watch::questions& asked, const std::function<void(const program_looks&)>& done) {
        ++questions;
        program_looks looks;
        for (const auto& question : asked.at("n1")) {
            const auto port = question == "ports:site" ? std::to_string(place.port()) : "1";
            looks["n1"].seen[question] = {.what = what, .digest = "127.0.0.1 " + port};
        }
        done(looks);
    }
    // Returns whether the port of site counts as taken.
    bool look() {
        has_read = false;
        watch.look(lab.state, {});
        while (!has_read) REQUIRE(loop.run_one_for(std::chrono::seconds(60)) > 0);
        return watch.taken().contains("site");
    }
    void halt_site() {
        REQUIRE(lab.say(cluster::package_halt{"site", lab.package("site").generation, "test"}).accepted);
        REQUIRE(lab.report("site", cluster::report::halted).accepted);
    }

    small::cluster_lab lab{small::configuration_text() + "package_name site\npackage_name shop\n"};
    boost::asio::io_context loop;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keep{loop.get_executor()};
    boost::asio::ip::tcp::acceptor server{loop, {boost::asio::ip::address_v4::loopback(), 0}};
    boost::asio::ip::tcp::endpoint place = server.local_endpoint();
    program_seen::kind what = program_seen::kind::good;
    int questions = 0;
    bool has_read = false;
    port_watch watch{
        loop,
        "n2",
        {[this](const auto& asked, const auto& done) { answer(asked, done); }, [this] { has_read = true; }}};
};

}  // namespace

TEST_CASE("a taken port stays an alarm while its package is down, until the port is free") {
    standby_for_port here;
    CHECK(here.look());
    here.halt_site();
    CHECK(here.look());
    here.server.close();
    CHECK_FALSE(here.look());
}

TEST_CASE("a port that is taken after its package was halted is no alarm") {
    standby_for_port here;
    here.server.close();
    CHECK_FALSE(here.look());
    here.halt_site();
    here.server = {here.loop, here.place};
    CHECK_FALSE(here.look());
    here.lab.run("site", small::n1);
    CHECK(here.look());
}

TEST_CASE("a daemon that does not know the question for ports is asked once") {
    standby_for_port here;
    here.what = program_seen::kind::missing;
    for (int i = 0; i < 30; ++i) here.watch.look(here.lab.state, {});
    CHECK(here.questions == 1);
    here.lab.state.nodes.at(small::n1).boot.incarnation += 1;
    for (int i = 0; i < 30; ++i) here.watch.look(here.lab.state, {});
    CHECK(here.questions == 2);
}
