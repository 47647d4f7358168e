#include "runtime/plugin/loader.hpp"
#include "runtime/plugin/describe.hpp"

#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <fstream>
#include <utility>

using namespace mainstay;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;

namespace {
const std::filesystem::path folder = TEST_PLUGIN_DIR;

std::string load_refusal(const std::string& name) {
    auto loaded = plugin::load(folder / (name + ".so"));
    REQUIRE_FALSE(loaded.has_value());
    CHECK_THAT(loaded.error().message, Contains(name + ".so: "));
    return loaded.error().message;
}
}  // namespace

TEST_CASE("a good library loads, whatever language it is written in") {
    auto in_c = plugin::load(folder / "good-in-c.so");
    REQUIRE(in_c.has_value());
    CHECK(in_c->info().kind == plugin::kind::stonith);
    REQUIRE(in_c->info().params.size() == 1);
    CHECK(in_c->info().params.front().scope == plugin::param_scope::node);
    CHECK(in_c->info().params.front().maximum == 8);

    auto in_cpp = plugin::load(folder / "test-lamp.so");
    REQUIRE(in_cpp.has_value());
    CHECK(in_cpp->info().version == "2.1");
    CHECK(in_cpp->info().params.at(2).choices == std::vector<std::string>{"slow", "fast"});
    CHECK(in_cpp->info().params.at(3).secret);
}

TEST_CASE("every flaw is refused with its own reason") {
    const std::vector<std::pair<std::string, std::string>> flaws{
        {"nowhere", "no such file"},
        {"no-symbol", "does not export mainstay_plugin_entry"},
        {"null-table", "returned no table"},
        {"wrong-magic", "magic number 0x12345678"},
        {"wrong-major", "built for plugin ABI 77."},
        {"wrong-minor", "built for plugin ABI 0.77"},
        {"short-table", "table is 40 bytes long"},
        {"unknown-kind", "kind number 99"},
        {"null-function", "function status is null"},
        {"short-functions", "function table is 8 bytes long"},
        {"bad-schema", "parameter outlet: its default 'many' is not a whole number"},
        {"other-name", "calls itself 'something-else'"},
        {"unresolved", "nobody_defines_this"},
    };
    for (const auto& [name, reason] : flaws) {
        INFO(name);
        CHECK_THAT(load_refusal(name), Contains(reason));
    }
}

TEST_CASE("what is no library is refused before it is opened") {
    auto file = folder.parent_path() / "mainstay-no-library.so";
    std::ofstream(file) << "#!/bin/sh\n";
    CHECK_THAT(plugin::load(file).error().message, Contains("no ELF header"));
    std::ofstream(file, std::ios::trunc) << "x";
    CHECK_THAT(plugin::load(file).error().message, Contains("too short"));
    std::filesystem::copy_file("/proc/self/exe", file, std::filesystem::copy_options::overwrite_existing);
    std::filesystem::resize_file(file, 20'000);
    CHECK_THAT(plugin::load(file).error().message, Contains("is incomplete"));
    std::filesystem::remove(file);
    CHECK_THAT(plugin::load(folder).error().message, Contains("is not a file"));
}

TEST_CASE("root loads no plugin that a user may change") {
    if (::geteuid() != 0) return;
    namespace fs = std::filesystem;
    std::string name = fs::temp_directory_path() / "mainstay-test-XXXXXX";
    const fs::path place = ::mkdtemp(name.data());
    const auto file = place / "test-lamp.so";
    fs::copy_file(folder / "test-lamp.so", file);
    CHECK(plugin::load(file).has_value());
    SECTION("the file") { CHECK(::chown(file.c_str(), 4711, 0) == 0); }
    SECTION("its directory") { CHECK(::chown(place.c_str(), 4711, 0) == 0); }
    SECTION("the file behind a link") {
        fs::rename(file, place / "his");
        fs::create_symlink("his", file);
        CHECK(::chown(file.c_str(), 4711, 0) == 0);
    }
    for (const auto& path : {file, fs::relative(place) / "test-lamp.so"}) {
        auto loaded = plugin::load(path);
        CHECK_THAT(loaded ? "loaded" : loaded.error().message, Contains("uid 4711 may change it"));
    }
    fs::remove_all(place);
}

TEST_CASE("a directory is listed with what is good and what is not") {
    auto list = plugin::describe_directory(folder, std::chrono::seconds(2));
    CHECK(std::is_sorted(list.begin(), list.end(), [](const auto& a, const auto& b) { return a.file < b.file; }));
    auto good = std::count_if(list.begin(), list.end(), [](const auto& item) { return item.info.has_value(); });
    CHECK(good == 3);
    CHECK(list.size() == 19);
    CHECK(plugin::describe_directory("/nowhere", std::chrono::seconds(2)).empty());
    auto problem = [&list](const std::string& name) {
        for (const auto& item : list)
            if (item.file.stem() == name) return item.info ? std::string() : item.info.error().message;
        return std::string("not listed");
    };
    CHECK_THAT(problem("crashes-on-load"),
               EndsWith("crashes-on-load.so: crashes when it is loaded (Segmentation fault)"));
    CHECK_THAT(problem("exits-on-load"), Contains("ends the process when it is loaded"));
    CHECK_THAT(problem("hangs-on-load"), Contains("hangs when it is loaded"));

    auto again = plugin::decode_descriptions(plugin::encode_descriptions(list));
    REQUIRE(again);
    CHECK(again->size() == list.size());
    CHECK_FALSE(plugin::decode_descriptions("nonsense"));
}

TEST_CASE("the schema reaches the configuration check") {
    auto schema = plugin::to_schema(plugin::load(folder / "test-lamp.so")->info());
    CHECK(schema.plugin == "test-lamp");
    CHECK(schema.kind == plugin_kind::stonith);
    CHECK(schema.params.at(1).type == value_type::time_span);
    CHECK(schema.params.at(1).scope == value_scope::either);
    CHECK(schema.params.at(0).required);
}

TEST_CASE("an administrator's plugins lie in /usr/local, and never stand in for a packaged one") {
    namespace fs = std::filesystem;
    const auto root = fs::temp_directory_path() / ("mainstay-plugins-" + std::to_string(::getpid()));
    const auto packaged = root / "usr/lib/mainstay/plugins";
    const auto local = root / "usr/local/lib/mainstay/plugins";
    for (const auto& each : {packaged, local}) {
        fs::create_directories(each);
        fs::copy_file(fs::path(folder) / "good-in-c.so", each / "good-in-c.so");
    }
    fs::copy_file(fs::path(folder) / "test-lamp.so", local / "test-lamp.so");
    const auto list = plugin::describe_directory(packaged, std::chrono::seconds(20));
    const auto lamp = plugin::load(packaged / "test-lamp.so");
    fs::remove_all(root);
    REQUIRE(list.size() == 2);
    CHECK(list[0].file == packaged / "good-in-c.so");
    CHECK(list[1].file == local / "test-lamp.so");
    REQUIRE(lamp);
    CHECK(lamp->info().file == local / "test-lamp.so");
}

TEST_CASE("a library that has hung gets less time") {
    namespace fs = std::filesystem;
    const auto place = fs::temp_directory_path() / ("mainstay-slow-" + std::to_string(::getpid()));
    fs::create_directory(place);
    fs::copy_file(fs::path(folder) / "slow-on-load.so", place / "slow.so");
    const auto first = plugin::describe_directory(place, std::chrono::seconds(10));
    const auto again = plugin::describe_directory(place, std::chrono::seconds(10), {place / "slow.so"});
    fs::remove_all(place);
    CHECK_FALSE(plugin::has_hung(first.at(0)));
    CHECK(plugin::has_hung(again.at(0)));
}
