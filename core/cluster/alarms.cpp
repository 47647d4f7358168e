#include "cluster/alarms.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace mainstay::cluster {
namespace {

enum class alarm_about { package, node, other };
enum class urgency { critical, warning };

struct alarm_row {
    alarm_kind kind;
    std::string_view before;  // the subject is these two texts around a name
    std::string_view after;
    alarm_about about;
    urgency is;
};

constexpr std::array alarm_rows{
    alarm_row{alarm_kind::package_failed, "package ", "", alarm_about::package, urgency::critical},
    alarm_row{alarm_kind::package_down, "", " package_down", alarm_about::package, urgency::critical},
    alarm_row{alarm_kind::failover_limit, "", " failover_limit", alarm_about::package, urgency::critical},
    alarm_row{alarm_kind::active_twice, "", " active_twice", alarm_about::package, urgency::critical},
    alarm_row{alarm_kind::maintenance_overdue, "", " maintenance_overdue", alarm_about::package, urgency::warning},
    alarm_row{alarm_kind::failed_start, "failed start of ", "", alarm_about::other, urgency::warning},
    alarm_row{alarm_kind::fence_failed, "fence ", "", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::fence_given_up, "fence_given_up ", "", alarm_about::node, urgency::warning},
    alarm_row{alarm_kind::failed_test, "failed test of ", "", alarm_about::other, urgency::warning},
    alarm_row{alarm_kind::lived_on, "lived_on ", "", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::power_on_failed, "power_on_failed ", "", alarm_about::node, urgency::warning},
    alarm_row{alarm_kind::store_damaged, "store_damaged ", "", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::store_cramped, "store_cramped ", "", alarm_about::node, urgency::warning},
    alarm_row{alarm_kind::clock_off, "clock_off ", "", alarm_about::node, urgency::warning},
    alarm_row{alarm_kind::log_stalled, "log_stalled ", "", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::watchdog_failed, "watchdog of ", " failed", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::cut_off, "links of ", " cut_off", alarm_about::node, urgency::critical},
    alarm_row{alarm_kind::on_battery, "power ", "", alarm_about::other, urgency::warning},
    alarm_row{alarm_kind::notifier_fails, "notifier ", "", alarm_about::other, urgency::warning},
    alarm_row{alarm_kind::links_taken_back, "heartbeat links", "", alarm_about::other, urgency::critical},
    alarm_row{alarm_kind::fence_limit, "fence_limit", "", alarm_about::other, urgency::critical},
};
static_assert(alarm_rows.size() == static_cast<std::size_t>(alarm_kind::count_), "each alarm_kind needs a row");

std::vector<std::string> subjects_about(alarm_about what, const std::string& name) {
    std::vector<std::string> list;
    for (const auto& row : alarm_rows)
        if (row.about == what) list.push_back(subject_of(row.kind, name));
    return list;
}

}  // namespace

std::string subject_of(alarm_kind kind, const std::string& about) {
    const auto& row =
        *std::find_if(alarm_rows.begin(), alarm_rows.end(), [kind](const auto& each) { return each.kind == kind; });
    return std::string(row.before).append(about).append(row.after);
}

std::vector<std::string> subjects_of_package(const std::string& name) {
    return subjects_about(alarm_about::package, name);
}
std::vector<std::string> subjects_of_node(const std::string& name) { return subjects_about(alarm_about::node, name); }

bool is_only_warning(const std::string& subject) {
    return std::any_of(alarm_rows.begin(), alarm_rows.end(), [&subject](const auto& row) {
        return row.is == urgency::warning && subject.starts_with(row.before) && subject.ends_with(row.after);
    });
}

}  // namespace mainstay::cluster
