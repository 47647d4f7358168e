// Turns answers of the API into text for people. Each function takes the `result` of the method of the same name. A
// missing member is shown as "-", so that hactl also works with an older or newer daemon.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "hactl/console.hpp"

namespace mainstay::hactl {

[[nodiscard]] std::string render_status(const nlohmann::json& status, const console& to);
// Which single faults the cluster survives, and which not; a part of the status.
[[nodiscard]] std::string protection_note(const nlohmann::json& status, const console& to);

struct health {
    enum { ok, warning, critical, unknown } level;  // the exit codes of Nagios and Icinga
    std::string text;
};
[[nodiscard]] health health_of(const nlohmann::json& status);
// Shown while a command takes long: what the cluster is busy with, and how long that took last time.
[[nodiscard]] std::vector<std::string> things_under_way(const nlohmann::json& status);
// Lines that differ only in a time that counts up or down have the same result. The digits of names stay.
[[nodiscard]] std::string without_figures(const std::string& line);

[[nodiscard]] std::string render_explain(const nlohmann::json& explained, std::int64_t now_us);
[[nodiscard]] std::string render_history(const nlohmann::json& history, const console& to);
// One line of history or watch.
[[nodiscard]] std::string render_entry(const nlohmann::json& entry, const console& to);
[[nodiscard]] std::string render_plugins(const nlohmann::json& plugins, const console& to);
[[nodiscard]] std::string render_plugin(const nlohmann::json& plugin, const console& to);
[[nodiscard]] std::string render_resources(const nlohmann::json& resources, const console& to);
// Says who put the package into maintenance, why, and until when; empty = it is not in maintenance.
[[nodiscard]] std::string maintenance_text(const nlohmann::json& package, std::int64_t now_us);
// Says who pinned the package to which node, since and until when, and why; empty = it is not pinned.
[[nodiscard]] std::string pin_text(const nlohmann::json& package, std::int64_t now_us);
// Says who or what disabled the package, on all nodes or on one, for how long and why. Empty if switching is as
// configured.
[[nodiscard]] std::vector<std::string> switching_texts(const nlohmann::json& package, std::int64_t now_us);
// Removes repeated errors: a start that fails on each node leaves the same long reason in several places.
[[nodiscard]] std::string each_error_once(std::string text, const nlohmann::json& status);
// Lists the monitored subnets that are down, one line per node; empty = none.
[[nodiscard]] std::string subnet_lines(const nlohmann::json& status, const console& to);
// Says how much of its failover_limit each package has used. Packages that have used none are left out.
[[nodiscard]] std::string failover_lines(const nlohmann::json& status, const console& to);
// A timeline and a table: what would happen.
[[nodiscard]] std::string render_forecast(const nlohmann::json& forecast, const console& to);
// The warnings of a forecast that a start may fail, each with a blank at its end.
[[nodiscard]] std::string doubts_in(const nlohmann::json& forecast);
// `cluster.conf:3: error: ...`, one per line, from `problems`.
[[nodiscard]] std::string render_problems(const nlohmann::json& problems, const console& to);

}  // namespace mainstay::hactl
