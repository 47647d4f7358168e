// What the table of commands says: help of one command, the manual page, and what a shell completes.
#include "hactl/help.hpp"

#include <catch2/catch.hpp>
#include <sstream>

#include "hactl/keyword_help.hpp"
#include "model/events.hpp"
#include "scripted_server.hpp"

using namespace mainstay::hactl;
using namespace mainstay::hactl::testing;
using Catch::Matchers::Contains;

TEST_CASE("help of one command is about that one, and fits a terminal") {
    auto one = help_text({"package", "move"});
    CHECK_THAT(one,
               Contains("usage: hactl package move PACKAGE [NODE]") && Contains("--plan ") && !Contains("--token"));
    CHECK(help_text({"package", "move", "web"}) == one);
    auto noun = help_text({"node"});
    CHECK_THAT(noun, Contains("node fence NODE") && !Contains("package move"));
    for (const auto& words : {std::vector<std::string>{}, {"node"}, {"package", "move"}, {"simulate"}}) {
        std::istringstream lines(help_text(words));
        for (std::string line; std::getline(lines, line);) {
            CAPTURE(line);
            CHECK(line.size() <= 80);
        }
    }
}

TEST_CASE("the manual page has every command") {
    auto page = manual_page();
    for (const auto& item : commands()) CHECK_THAT(page, Contains(".B " + std::string(item.name.substr(0, 5))));
}

TEST_CASE("a shell completes commands, options, and what the cluster has") {
    mainstay::hactl::surroundings nobody;
    nobody.connect = [](const std::string&) { return std::unexpected(call_error{}); };
    using words = std::vector<std::string>;
    CHECK(completions(nobody, {"pa"}) == words{"package"});
    CHECK(completions(nobody, {"package", "m"}) == words{"maintenance", "move"});
    CHECK(completions(nobody, {"package", "move", "web", "--plan"}) == words{"--plan", "--plan-id"});
    CHECK(completions(nobody, {"package", "move", ""}).empty());
    CHECK(completions(nobody, {"history", "--l"}) == words{"--limit"});
}

TEST_CASE("help of a keyword says whose it is, what it means, and from when a change counts") {
    auto told = run_command({"help", "auto_run"});
    CHECK(told.code == exit_code::done);
    CHECK_THAT(told.out, Contains("auto_run (a keyword of a package): start the package with the cluster") &&
                             Contains("from the next start of the cluster") && Contains("reference/configuration.md"));
    CHECK(help_text({"AUTO_RUN"}) == told.out);
    CHECK_THAT(help_text({"member_timeout"}), Contains("of the cluster") && Contains("at once"));
    CHECK_THAT(help_text({"node_name"}), Contains("of the cluster") && Contains("of a package"));
    CHECK_THAT(help_text({"run_script"}), Contains("refused until the package is halted"));
    CHECK_THAT(help_text({"service_name"}), Contains("may come and go"));
    CHECK_THAT(help_text({"package_description"}), Contains("another spelling of description"));
    CHECK_THAT(help_text({"pev_level"}), Contains("PEV_NAME"));
}

TEST_CASE("every keyword has help that fits a terminal, and none hides a command") {
    for (auto name : keyword_names()) {
        CAPTURE(name);
        CHECK(no_help_about(std::string(name)).empty());
        std::istringstream lines(help_text({std::string(name)}));
        for (std::string line; std::getline(lines, line);) CHECK(line.size() <= 80);
    }
    for (const auto& item : commands())
        CHECK(help_text({std::string(item.name.substr(0, item.name.find(' ')))}).starts_with("usage: hactl"));
}

TEST_CASE("help of a misspelt word names the nearest one") {
    auto told = run_command({"help", "member_timout"});
    CHECK(told.code == exit_code::usage);
    CHECK_THAT(told.err, Contains("did you mean hactl help member_timeout?"));
    CHECK_THAT(no_help_about("pakage"), Contains("hactl help package?"));
    CHECK_THAT(no_help_about("zzzzzz"), Contains("hactl help lists the commands"));
}

TEST_CASE("a shell completes keywords after help, and events where one is wanted") {
    const surroundings nobody;
    using words = std::vector<std::string>;
    CHECK(completions(nobody, {"hel"}) == words{"help"});
    CHECK(completions(nobody, {"help", "member_"}) == words{"member_timeout"});
    CHECK(completions(nobody, {"help", "node"}) == words{"node", "node_fail_fast_enabled", "node_name"});
    CHECK(completions(nobody, {"help", "package", "mo"}) == words{"move"});
    CHECK(completions(nobody, {"help", "package", "move", ""}).empty());
    CHECK(completions(nobody, {"member_"}).empty());
    CHECK(words_for_argument(nobody, "[EVENT]").size() == mainstay::event_kinds().size());
}
