// The form of the local record on disk.
#include "node/packages/record.hpp"

#include <catch2/catch.hpp>

using namespace mainstay;
using namespace mainstay::node;

namespace {

local_record with_every_kind() {
    local_record record;
    record.joined = cluster_membership{cluster_id{99}, node_id{2}, {{node_id{1}, "n1"}}};
    record.packages["db"] = {generation{7}, 2, runner_phase::running, {}, {part_kind::address, part_kind::service}};
    record.packages["web"] = {
        generation{3},
        2,
        runner_phase::halting,
        {{{part_kind::pre_script, "/p/b"}, false},
         {{part_kind::volume_group, "vg01"}},
         {{part_kind::file_system, "/srv"}, false},
         {{part_kind::address, "10.0.0.9", "10.0.0.0/24"}},
         {{part_kind::address, "10.0.0.8", "10.0.0.0/24"}, false},
         {{part_kind::script_address, "10.0.0.7", "10.0.0.0/24"}},
         {{part_kind::script_service, "one"}, true, false, duration{5}, "/bin/one -x", std::nullopt, 2},
         {{part_kind::script_service, "two"}},
         {{part_kind::external_script, "/p/a"}},
         {{part_kind::service, "web_s", "/bin/web"}, true, true, duration{2'000'000}}},
        {},
        {{"external_script /p/a", {{"SG_CLUSTER", "lab"}}}}};
    return record;
}

}  // namespace

TEST_CASE("every kind of part comes back from the record") {
    auto back = read_stored_form(stored_form(with_every_kind()));
    REQUIRE(back);
    CHECK(encode(*back) == encode(with_every_kind()));
    CHECK(read_stored_form(stored_form({})));
}

TEST_CASE("the nodes that have made another cluster come back from the record, with packages or without") {
    for (auto record : {with_every_kind(), local_record{}}) {
        record.outlived_by = {"n1", "n2"};
        auto back = read_stored_form(stored_form(record));
        REQUIRE(back);
        CHECK(encode(*back) == encode(record));
    }
}

TEST_CASE("what ran on after a pause comes back from the record, behind all that older versions read") {
    for (auto record : {with_every_kind(), local_record{}}) {
        const auto before = stored_form(record);
        record.paused["web"] = {generation{3}, wall_time{77}};
        CHECK(stored_form(record).starts_with(before));
        auto back = read_stored_form(stored_form(record));
        REQUIRE(back);
        CHECK(encode(*back) == encode(record));
    }
}

TEST_CASE("a kind of part without a table of its own comes back too, behind all that older versions read") {
    auto record = with_every_kind();
    record.packages["db"].parts.push_back({{part_kind::resource, "nginx"}, false});
    CHECK(stored_form(record).starts_with(stored_form(with_every_kind())));
    auto back = read_stored_form(stored_form(record));
    REQUIRE(back);
    CHECK(encode(*back) == encode(record));
}

TEST_CASE("a record that is cut short, or too long, is not read") {
    auto whole = stored_form(with_every_kind());
    for (std::size_t size = 0; size < whole.size(); ++size) {
        CAPTURE(size);
        CHECK_FALSE(read_stored_form(whole.substr(0, size)));
    }
    CHECK_FALSE(read_stored_form(whole + "x"));
}
