// The subnets of a package's addresses are monitored unless its file says otherwise.
#include <array>
#include <catch2/catch.hpp>
#include <string>

#include "model/rules/check.hpp"
#include "model/syntax/parse.hpp"
#include "model/syntax/print.hpp"

using namespace mainstay;

namespace {

std::string text_with(const std::string& package) {
    return "cluster_name demo\nnode_name n1\nnetwork_interface eth0\nheartbeat_ip 10.77.0.1/24\nstationary_ip "
           "10.88.0.1/24\nfencing none\npackage_name web\n" +
           package + "ip_subnet 10.77.0.0/24\nip_address 10.77.0.100\nip_address 10.77.0.101\n";
}

std::string watched(const parse_outcome& parsed) {
    std::string text;
    for (const auto& item : parsed.config.packages.front().monitored_subnets) text += item.subnet + " ";
    return text;
}

parse_outcome parsed_files(const std::string& text, bool written_by_people = true) {
    std::array files{named_text{"a.conf", text}};
    return written_by_people ? parse_files(files) : parse_configuration(files);
}

}  // namespace

TEST_CASE("the subnet of an address is monitored, in the cluster's own text as well") {
    CHECK(watched(parsed_files(text_with(""))) == "10.77.0.0/24 ");
    CHECK(watched(parsed_files(text_with("monitored_subnet 10.88.0.0/24\n"))) == "10.88.0.0/24 10.77.0.0/24 ");
    CHECK(watched(parsed_files(text_with("monitored_subnet 10.77.0.0/24\n"))) == "10.77.0.0/24 ");
    auto canonical = print_configuration(parsed_files(text_with("")).config);
    CHECK(watched(parsed_files(canonical, false)) == "10.77.0.0/24 ");
    // A cluster that was configured by an older version goes on as it is.
    CHECK(watched(parsed_files(text_with(""), false)).empty());
}

TEST_CASE("monitored_subnet none leaves it out, is warned of and stays") {
    auto parsed = parsed_files(text_with("monitored_subnet none\n"));
    CHECK(watched(parsed).empty());
    auto found = check_configuration(parsed.config);
    bool warned = false;
    for (const auto& item : found) warned = warned || item.keyword == "monitored_subnet";
    CHECK(warned);
    CHECK(watched(parsed_files(print_configuration(parsed.config))).empty());
    CHECK(watched(parsed_files(text_with("monitored_subnet none\nmonitored_subnet 10.88.0.0/24\n"))) ==
          "10.88.0.0/24 ");
}
