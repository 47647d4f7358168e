// On disk the parts are sorted into tables by kind, each table by package. A kind of part that is newer than these
// tables goes into the last one, which is written only when there is such a part.
#include "node/packages/record.hpp"

#include <algorithm>

#include "base/codec.hpp"

namespace mainstay::node {
namespace {

struct generation_row {
    mainstay::generation generation;
    std::uint32_t machine = 0;
    runner_phase phase = runner_phase::starting;
    MAINSTAY_FIELDS(generation, machine, phase)
};

struct begun_by_script {
    struct service {
        std::string command;
        std::optional<std::uint32_t> restart_max;
        std::uint32_t restarts = 0;
        MAINSTAY_FIELDS(command, restart_max, restarts)
    };
    std::map<std::string, service> services;
    std::map<std::string, std::string> addresses;  // with their subnets
    MAINSTAY_FIELDS(services, addresses)
};

struct services_and_addresses {
    struct service {
        std::string name;
        std::string command;  // empty: a script starts it
        duration halt_timeout{0};
        bool leaving = false;
        MAINSTAY_FIELDS(name, command, halt_timeout, leaving)
    };
    struct address {
        std::string name;
        std::string subnet;
        bool confirmed = true;
        MAINSTAY_FIELDS(name, subnet, confirmed)
    };
    std::vector<service> services;
    std::vector<address> addresses;
    MAINSTAY_FIELDS(services, addresses)
};

// A script, or storage.
struct named_row {
    std::string name;
    bool early = false;  // a pre-script, a volume group
    bool confirmed = true;
    MAINSTAY_FIELDS(name, early, confirmed)
};

struct scripts_and_steps {
    std::optional<std::vector<named_row>> scripts = std::vector<named_row>{};
    std::vector<part_kind> only;
    MAINSTAY_FIELDS(scripts, only)
};

struct tables {
    std::map<std::string, generation_row> generations;
    std::map<std::string, begun_by_script> by_script;
    std::map<std::string, services_and_addresses> own;
    std::map<std::string, scripts_and_steps> scripts;
    std::map<std::string, std::vector<named_row>> storage;
    std::map<std::string, std::vector<recorded_part>> newer;
};

void sort_in(tables& all, const std::string& package, const recorded_part& item) {
    const auto& [kind, name, detail] = item.what;
    switch (kind) {
        case part_kind::pre_script:
        case part_kind::external_script:
            if (item.leaving) return all.newer[package].push_back(item);  // the older table can't say that
            return all.scripts[package].scripts->push_back({name, kind == part_kind::pre_script, item.confirmed});
        case part_kind::volume_group:
        case part_kind::file_system:
            return all.storage[package].push_back({name, kind == part_kind::volume_group, item.confirmed});
        case part_kind::address:
            return all.own[package].addresses.push_back({name, detail, item.confirmed});
        case part_kind::script_address:
            return void(all.by_script[package].addresses[name] = detail);
        case part_kind::script_service:
        case part_kind::service:
            if (!item.confirmed) return all.newer[package].push_back(item);  // the older table can't hold a trial
            if (!item.command.empty())
                all.by_script[package].services[name] = {item.command, item.restart_max, item.restarts};
            return all.own[package].services.push_back({name, detail, item.halt_timeout, item.leaving});
        default:
            return all.newer[package].push_back(item);
    }
}

std::vector<recorded_part> parts_in(tables& all, const std::string& package) {
    auto parts = std::move(all.newer[package]);
    const auto& by_script = all.by_script[package];
    for (const auto& row : all.scripts[package].scripts.value_or(std::vector<named_row>{}))
        parts.push_back({{row.early ? part_kind::pre_script : part_kind::external_script, row.name}, row.confirmed});
    for (const auto& row : all.storage[package])
        parts.push_back({{row.early ? part_kind::volume_group : part_kind::file_system, row.name}, row.confirmed});
    for (const auto& row : all.own[package].addresses)
        parts.push_back({{part_kind::address, row.name, row.subnet}, row.confirmed});
    for (const auto& [address, subnet] : by_script.addresses)
        parts.push_back({{part_kind::script_address, address, subnet}});
    for (const auto& row : all.own[package].services) {
        auto kind = row.command.empty() ? part_kind::script_service : part_kind::service;
        parts.push_back({{kind, row.name, row.command}, true, row.leaving, row.halt_timeout});
        auto begun = by_script.services.find(row.name);
        if (begun == by_script.services.end()) continue;
        parts.back().command = begun->second.command;
        parts.back().restart_max = begun->second.restart_max;
        parts.back().restarts = begun->second.restarts;
    }
    // A script whose stop has begun is the first to be stopped again.
    std::stable_partition(parts.begin(), parts.end(),
                          [](const auto& item) { return !is_script(item.what.kind) || !item.leaving; });
    std::stable_sort(parts.begin(), parts.end(),
                     [](const auto& a, const auto& b) { return starts_before(a.what.kind, b.what.kind); });
    return parts;
}

// An earlier version refuses a new table, but it skips rows that belong to no package. So the kept variables of a part
// stand in `by_script` under "PACKAGE PART", in the place of the addresses.
variable_values& row_of_variables(tables& all, const std::string& package, const std::string& part) {
    return all.by_script[package + ' ' + part].addresses;
}

std::map<std::string, variable_values> variables_in(const tables& all, const std::string& package) {
    std::map<std::string, variable_values> kept;
    const auto prefix = package + ' ';
    for (auto row = all.by_script.lower_bound(prefix); row != all.by_script.end() && row->first.starts_with(prefix);
         ++row)
        kept[row->first.substr(prefix.size())] = row->second.addresses;
    return kept;
}

}  // namespace

bytes stored_form(const local_record& record) {
    tables all;
    for (const auto& [name, item] : record.packages) {
        all.generations[name] = {item.generation, item.machine, item.phase};
        all.scripts[name].only = item.only;
        all.own[name] = {};
        all.storage[name] = {};
        for (const auto& each : item.parts) sort_in(all, name, each);
        for (const auto& [part, values] : item.kept_variables) row_of_variables(all, name, part) = values;
    }
    bytes out;
    codec::writer writer(out);
    writer.put(all.generations);
    writer.put(record.joined);
    // The last fields are rare. An earlier version can read the record whenever they are empty.
    const bool has_more = !record.outlived_by.empty() || !record.paused.empty();
    if (!record.packages.empty()) {
        writer.put(all.by_script);
        writer.put(all.own);
        writer.put(all.scripts);
        writer.put(all.storage);
        if (!all.newer.empty() || has_more) writer.put(all.newer);
    }
    if (has_more) writer.put(record.outlived_by);
    if (!record.paused.empty()) writer.put(record.paused);
    return out;
}

std::optional<local_record> read_stored_form(std::string_view stored) {
    auto record = std::make_optional<local_record>();
    tables all;
    codec::reader reader(stored);
    reader.get(all.generations);
    reader.get(record->joined);
    if (!all.generations.empty()) {
        reader.get(all.by_script);
        reader.get(all.own);
        reader.get(all.scripts);
        reader.get(all.storage);
        if (reader.ok() && !reader.at_end()) reader.get(all.newer);
    }
    if (reader.ok() && !reader.at_end()) reader.get(record->outlived_by);
    if (reader.ok() && !reader.at_end()) reader.get(record->paused);
    if (!reader.ok() || !reader.at_end()) {
        record.reset();
        return record;
    }
    for (const auto& [name, row] : all.generations)
        record->packages[name] = {
            row.generation,         row.machine, row.phase, parts_in(all, name), std::move(all.scripts[name].only),
            variables_in(all, name)};
    return record;
}

}  // namespace mainstay::node
