#include "model/parts.hpp"

#include <algorithm>
#include <array>

#include "base/assert.hpp"

namespace mainstay {
namespace {

template <auto Names>
void list_names(const package_config& package, part_kind kind, std::vector<part>& out) {
    for (const auto& name : package.*Names) out.push_back({kind, name});
}

template <auto Items, auto Name>
void list_items(const package_config& package, part_kind kind, std::vector<part>& out) {
    for (const auto& item : package.*Items) out.push_back({kind, item.*Name});
}

void list_addresses(const package_config& package, part_kind kind, std::vector<part>& out) {
    for (const auto& item : package.addresses) out.push_back({kind, item.address, item.subnet});
}

void list_control_script(const package_config& package, part_kind kind, std::vector<part>& out) {
    if (!package.run_script.empty() || !package.halt_script.empty()) out.push_back({kind, {}});
}

void list_services(const package_config& package, part_kind kind, std::vector<part>& out) {
    for (const auto& item : package.services)
        if (item.by_script() == (kind == part_kind::script_service)) out.push_back(part_of(item));
}

void list_awaited(const package_config& package, part_kind kind, std::vector<part>& out) {
    const auto& all = package.generic_resources;
    if (std::any_of(all.begin(), all.end(), [](const auto& item) { return !item.before_start; }))
        out.push_back({kind, {}});
}

void list_nothing(const package_config&, part_kind, std::vector<part>&) {}

// The item of the configuration that a part stands for.
template <class Item>
const Item& item_of(const std::vector<Item>& items, std::string Item::* name, const part& wanted) {
    auto found = std::find_if(items.begin(), items.end(), [&](const auto& item) { return item.*name == wanted.name; });
    MAINSTAY_ASSERT(found != items.end());
    return *found;
}

// Parameters without a value are left out.
plugin_instance made(const part& item, const char* plugin, const source_position& where,
                     std::initializer_list<std::pair<const char*, std::string>> params) {
    plugin_instance out{.name = name_of(item), .plugin = plugin, .where = where};
    for (const auto& [name, value] : params)
        if (!value.empty()) out.params.push_back({name, value, where});
    return out;
}

// After a run_script_timeout no other node is tried. So such a package does not wait for a disk that may never come.
std::string wait_after_boot(const package_config& package) { return package.run_script_timeout ? "0s" : ""; }

plugin_instance volume_group_instance(const cluster_config& cluster, const package_config& package, const part& item) {
    const auto& storage = package.storage;
    return made(item, "lvm", item_of(package.volume_groups, &volume_group_config::name, item).where,
                {{"group", item.name},
                 {"cluster", cluster.name},
                 {"activation", storage.activation},
                 {"deactivation_retries", std::to_string(storage.deactivation_retries)},
                 {"kill_openers", storage.kill_openers ? "yes" : "no"},
                 {"wait_after_boot", wait_after_boot(package)}});
}

plugin_instance file_system_instance(const cluster_config&, const package_config& package, const part& item) {
    const auto& mount = item_of(package.filesystems, &filesystem_config::directory, item);
    return made(item, "filesystem", mount.where,
                {{"device", mount.name},
                 {"server", mount.server},
                 {"directory", mount.directory},
                 {"type", mount.type},
                 {"mount_options", mount.mount_options},
                 {"umount_options", mount.umount_options},
                 {"fsck_options", mount.fsck_options},
                 {"mount_retries", std::to_string(package.storage.mount_retries)},
                 {"umount_retries", std::to_string(package.storage.umount_retries)},
                 {"wait_after_boot", wait_after_boot(package)}});
}

// The address may be in no configuration: a script has added it, or it is on its way out.
plugin_instance address_instance(const cluster_config&, const package_config& package, const part& item) {
    source_position where;
    for (const auto& address : package.addresses)
        if (address.address == item.name) where = address.where;
    return made(item, address_plugin, where, {{"address", item.name}, {"subnet", item.detail}});
}

plugin_instance resource_instance(const cluster_config&, const package_config& package, const part& item) {
    return item_of(package.resources, &plugin_instance::name, item);
}

// The order of the rows is the order of a start (SG 4.3).
constexpr std::array kind_rows{
    part_kind_row{part_kind::pre_script, "external_pre_script", "external_pre_script ", run_as::script,
                  while_running::may_come_and_go, list_names<&package_config::external_pre_scripts>},
    part_kind_row{part_kind::volume_group, "volume_group", "vg ", run_as::plugin, while_running::may_come,
                  list_items<&package_config::volume_groups, &volume_group_config::name>, volume_group_instance},
    part_kind_row{part_kind::file_system, "filesystem", "filesystem ", run_as::plugin, while_running::may_come,
                  list_items<&package_config::filesystems, &filesystem_config::directory>, file_system_instance},
    // An NFS server exports before its address is there, and until it is gone. Else clients would get errors.
    part_kind_row{part_kind::storage_script, "external_storage_script", "external_storage_script ", run_as::script,
                  while_running::may_come_and_go, list_names<&package_config::external_storage_scripts>},
    part_kind_row{part_kind::address, "address", "address ", run_as::plugin, while_running::may_come_and_go,
                  list_addresses, address_instance},
    part_kind_row{part_kind::resource, "resource", "", run_as::plugin, while_running::fixed,
                  list_items<&package_config::resources, &plugin_instance::name>, resource_instance},
    // What a script has begun and not ended is ended after the script's own turn to halt, so these stand before it.
    part_kind_row{part_kind::script_address, "script_address", "address ", run_as::plugin, while_running::may_come,
                  list_nothing, address_instance},
    part_kind_row{part_kind::script_service, "script_service", "service ", run_as::process, while_running::may_come,
                  list_services},
    part_kind_row{part_kind::control_script, "run_script", "control script", run_as::script, while_running::fixed,
                  list_control_script},
    part_kind_row{part_kind::external_script, "external_script", "external_script ", run_as::script,
                  while_running::may_come_and_go, list_names<&package_config::external_scripts>},
    part_kind_row{part_kind::service, "service", "service ", run_as::process, while_running::may_come_and_go,
                  list_services},
    part_kind_row{part_kind::awaited, "generic_resource", "generic resources", run_as::nothing, while_running::fixed,
                  list_awaited},
};
static_assert(kind_rows.size() == static_cast<std::size_t>(part_kind::count_), "each part_kind needs a row");

// Storage, addresses and services change while a package runs, and each has its own rules and events for that. For any
// other kind the row alone is enough only if it is `fixed`, or a script that may come and go.
constexpr bool is_supported(const part_kind_row& row) {
    constexpr std::array with_own_rules{part_kind::volume_group,   part_kind::file_system, part_kind::address,
                                        part_kind::script_address, part_kind::service,     part_kind::script_service};
    return row.changes == while_running::fixed ||
           (row.how == run_as::script && row.changes == while_running::may_come_and_go) ||
           std::count(with_own_rules.begin(), with_own_rules.end(), row.kind) > 0;
}
static_assert(std::all_of(kind_rows.begin(), kind_rows.end(), is_supported),
              "a new kind of part has to be fixed, or a script: see its recipe in docs/design/house.md");

}  // namespace

// A zero byte stands before the user. A former build refuses to run such a command, so it can't run it as root.
part part_of(const service_config& service) {
    if (service.by_script()) return {part_kind::script_service, service.name};
    return {part_kind::service, service.name,
            service.user.empty() ? service.command : service.command + '\0' + service.user};
}

service_command command_of(const part& service) {
    auto end = service.detail.rfind('\0');
    return {service.detail.substr(0, end), end == std::string::npos ? "" : service.detail.substr(end + 1)};
}

std::span<const part_kind_row> part_kinds() { return kind_rows; }

const part_kind_row& about(part_kind kind) {
    const auto* row =
        std::find_if(kind_rows.begin(), kind_rows.end(), [kind](const auto& each) { return each.kind == kind; });
    MAINSTAY_ASSERT(row != kind_rows.end());
    return *row;
}

bool starts_before(part_kind one, part_kind other) { return &about(one) < &about(other); }

std::vector<part> parts_of(const package_config& package) {
    std::vector<part> list;
    for (const auto& row : kind_rows) row.list(package, row.kind, list);
    return list;
}

std::vector<part> external_scripts_of(const package_config& package) {
    std::vector<part> list;
    for (const auto& row : kind_rows)
        if (row.how == run_as::script && row.kind != part_kind::control_script) row.list(package, row.kind, list);
    return list;
}

std::string name_of(const part& item) { return std::string(about(item.kind).label) + item.name; }

plugin_instance instance_of(const cluster_config& cluster, const package_config& package, const part& item) {
    MAINSTAY_ASSERT(about(item.kind).how == run_as::plugin);
    return about(item.kind).instance(cluster, package, item);
}

std::vector<part> parts_only_in(const package_config& one, const package_config& other) {
    auto list = parts_of(one);
    auto known = parts_of(other);
    std::erase_if(list, [&](const part& item) { return std::ranges::contains(known, item); });
    return list;
}

}  // namespace mainstay
