// What is too large for the log: refused before it is on its way, or cut to what history keeps.
#include "node/admission.hpp"

#include <catch2/catch.hpp>

#include "base/limits.hpp"
#include "node/submissions.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

cluster::command with(cluster::command_body body) {
    cluster::command item;
    item.body = std::move(body);
    return item;
}

}  // namespace

TEST_CASE("a command that is too large is refused with its size and the limit") {
    CHECK(against_size(cluster::package_start_asked{"web", "n1"}).empty());
    auto wrong = against_size(cluster::package_maintenance{"web", "", true, std::string(4'300'000, 'x'), {}});
    CHECK(wrong.find("bytes, the limit is 16384") != std::string::npos);
    CHECK(against_size(cluster::configure{std::string(limits::file_bytes, 'x'), {}}).empty());
    cluster::configure large{std::string(limits::file_bytes + 1, 'x'), {}};
    CHECK(against_size(large) ==
          "the configuration has 1048577 bytes as the cluster writes it down (with defaults, without comments), the "
          "limit is 1048576");
    CHECK(against_size(cluster::planned{"p", encode(cluster::command_body{large})}) == against_size(large));
}

TEST_CASE("what scripts and plugins say is cut, what has a limit of its own is not") {
    cluster::command_body said =
        cluster::cluster_event{node_id{1}, "ups", "e", "info", {{"text", std::string(5'000, 'x')}}};
    cut_to_size(said);
    const auto& text = std::get<cluster::cluster_event>(said).details.front().second;
    CHECK(text.size() == limits::said_bytes + 4);
    CHECK(text.ends_with("x ..."));
    std::string umlauts = "x";
    while (umlauts.size() < 3'000) umlauts += "\u00fc";
    cut_to_size(umlauts);
    CHECK(umlauts.ends_with("\u00fc ..."));
    cluster::command_body wanted = cluster::configure{std::string(5'000, 'x'), {}};
    cut_to_size(wanted);
    CHECK(std::get<cluster::configure>(wanted).text.size() == 5'000);
}

TEST_CASE("a large submission goes alone, and what is older than a counted one is over") {
    submissions list;
    list.add(with(cluster::package_start_asked{"a", ""}));
    list.add(with(cluster::configure{std::string(200'000, 'x'), {}}));
    list.add(with(cluster::package_start_asked{"b", ""}));
    CHECK(list.weight() == 0);
    CHECK(list.oldest().size() == 1);
    CHECK_FALSE(list.counted(1));
    CHECK(list.weight() > 200'000);
    CHECK(list.oldest().size() == 1);
    CHECK(list.oldest(2).empty());
    CHECK(list.counted(3));
    CHECK(list.empty());
}
