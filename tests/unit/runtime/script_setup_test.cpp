#include "runtime/script_setup.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

namespace mainstay::runtime {
namespace {

std::vector<std::string> values_in(const node::run_process& item, const std::string& name) {
    std::vector<std::string> all;
    for (const auto& [key, value] : item.environment)
        if (key == name) all.push_back(value);
    return all;
}

std::string log_named_to_script(const std::string& log_file) {
    node::run_process item;
    item.package = "web@n1";
    item.log_file = log_file;
    item.environment = {{"SG_SCRIPT_LOG_FILE", ""}};
    configuration config;
    config.packages.emplace_back().filesystems.emplace_back().directory = "/srv/db/";
    return values_in(as_part_of_package(item, {}, config), "SG_SCRIPT_LOG_FILE").at(0);
}

}  // namespace

TEST_CASE("a script opens its log by itself only in a directory of the cluster") {
    CHECK(log_named_to_script("") == "/var/log/mainstay/web.log");
    CHECK(log_named_to_script("/var/log/mainstay/own.log") == "/var/log/mainstay/own.log");
    CHECK(log_named_to_script("/srv/web/script.log") == "/dev/stderr");
    CHECK(log_named_to_script("/var/log/mainstay/../../../srv/web/script.log") == "/dev/stderr");
}

TEST_CASE("no log is written into the mount point of a package") {
    CHECK(log_named_to_script("/srv/db/logs/db.log") == "/var/log/mainstay/_srv_db_logs_db.log");
    CHECK(log_named_to_script("/srv/db.log") == "/dev/stderr");
}

TEST_CASE("another node chooses neither the log of a validation nor what it sources") {
    node::run_process item;
    item.package = "../../../etc/cron.d/web";
    item.log_file = "/etc/passwd";
    item.environment = {{"SG_UTILS", "/srv/web/utils"}};
    item = as_validation(item, {});
    CHECK(item.package.empty());
    CHECK(item.log_file == "/var/log/mainstay/validate.log");
    CHECK(!std::ranges::contains(values_in(item, "SG_UTILS"), "/srv/web/utils"));
}

}  // namespace mainstay::runtime
