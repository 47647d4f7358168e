// What cluster init finds on a machine, and the file that it writes.
#include "hactl/first_file.hpp"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "../runtime/temp_dir.hpp"
#include "model/syntax/parse.hpp"

using namespace mainstay::hactl;

TEST_CASE("devices are found, and their lines can be used as they stand") {
    const mainstay::temp_dir root;
    for (const auto& [name, text] : std::map<std::string, std::string>{{"dev/watchdog", ""},
                                                                       {"dev/ttyS0", ""},
                                                                       {"dev/ttyS1", ""},
                                                                       {"dev/ttyS2", ""},
                                                                       {"sys/class/tty/ttyS0/type", "4\n"},
                                                                       {"sys/class/tty/ttyS1/type", "0\n"},
                                                                       {"sys/class/tty/ttyS2/type", "4\n"},
                                                                       {"proc/consoles", "ttyS0   -W- (EC p a)\n"},
                                                                       {"etc/nut/ups.conf", "# [example]\n[rack]\n"}}) {
        auto path = std::filesystem::path(root.path) / name;
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << text;
    }
    auto text = first_file({"c", "n1", {{"eth0", "10.77.0.1", 24}}, find_devices(root.path), "", "10.77.0.11", "me"});
    for (const char* comment : {"\n#  ", "\n#heartbeat", "\n#event"})
        for (auto at = text.find(comment); at != std::string::npos; at = text.find(comment)) text.erase(at + 1, 1);
    auto parsed = mainstay::parse_files(std::vector<mainstay::named_text>{{"cluster.conf", text}});
    REQUIRE(parsed.ok());
    const auto& cluster = parsed.config.cluster;
    CHECK(cluster.nodes.at(0).watchdog_device == "/dev/watchdog");
    CHECK(cluster.heartbeats.at(0).params.at(0).value == "/dev/ttyS2");
    CHECK(cluster.event_sources.at(0).params.at(0).value == "rack");
    CHECK(bmc_address_in("IP Address Source : Static Address\nIP Address   : 10.77.0.11\n") == "10.77.0.11");
    CHECK(bmc_address_in("IP Address   : 0.0.0.0\n").empty());
}
