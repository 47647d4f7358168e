#include "model/partial_start.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "model/problem.hpp"

namespace mainstay {

namespace {

// Serviceguard's names of modules (SG 3.2, 3.10), and what else they may be called by. sg/resource is none of them: it
// is about EMS, not about what a plugin runs.
constexpr std::array<std::pair<std::string_view, part_kind>, 16> other_names{{
    {"external_pre", part_kind::pre_script},
    {"sg/external_pre", part_kind::pre_script},
    {"sg/external_pre_script", part_kind::pre_script},
    {"sg/volume_group", part_kind::volume_group},
    {"vg", part_kind::volume_group},
    {"sg/filesystem", part_kind::file_system},
    {"sg/package_ip", part_kind::address},
    {"package_ip", part_kind::address},
    {"ip_address", part_kind::address},
    {"external", part_kind::external_script},
    {"sg/external", part_kind::external_script},
    {"sg/external_script", part_kind::external_script},
    {"sg/service", part_kind::service},
    {"sg/generic_resource", part_kind::awaited},
    {"control_script", part_kind::control_script},
    {"resource_name", part_kind::resource},
}};

std::vector<std::string_view> plain_names() {
    std::vector<std::string_view> names;
    for (const auto& row : part_kinds())
        if (!is_begun_by_script(row.kind)) names.push_back(row.name);
    return names;
}

std::optional<part_kind> step_called(const std::string& name) {
    for (const auto& row : part_kinds())
        if (name == row.name && !is_begun_by_script(row.kind)) return row.kind;
    for (const auto& [other, step] : other_names)
        if (name == other) return step;
    return std::nullopt;
}

bool has_step(const std::vector<part_kind>& list, part_kind step) { return std::ranges::contains(list, step); }

// The step of the package that is called so.
result<part_kind> step_of(const package_config& package, const std::vector<part_kind>& all, const std::string& name) {
    auto step = step_called(name);
    auto steps = "; the steps of package " + package.name + " are " + listed(all);
    if (!step) {
        auto nearest = nearest_word(name, plain_names());
        return fail("'" + name + "' is no step of a start" +
                    (nearest.empty() ? "" : ", did you mean " + std::string(nearest) + "?") + steps);
    }
    if (!has_step(all, *step))
        return fail("package " + package.name + " has no " + std::string(to_string(*step)) + steps);
    return *step;
}

}  // namespace

std::vector<part_kind> steps_of(const package_config& package) {
    std::vector<part_kind> list;
    for (const auto& item : parts_of(package))
        if (!is_begun_by_script(item.kind) && !has_step(list, item.kind)) list.push_back(item.kind);
    return list;
}

std::string listed(const std::vector<part_kind>& steps) {
    std::string text;
    for (auto step : steps) text.append(text.empty() ? "" : ", ").append(to_string(step));
    return text.empty() ? "none" : text;
}

std::vector<part_kind> steps_left_out(const package_config& package, const std::vector<part_kind>& taken) {
    auto list = steps_of(package);
    std::erase_if(list, [&taken](part_kind step) { return has_step(taken, step); });
    return list;
}

result<std::vector<part_kind>> chosen_steps(const package_config& package, const std::string& last,
                                            const std::vector<std::string>& without) {
    auto all = steps_of(package);
    auto list = all;
    if (!last.empty()) {
        auto step = step_of(package, all, last);
        if (!step) return std::unexpected(step.error());
        list.erase(std::find(list.begin(), list.end(), *step) + 1, list.end());
    }
    auto reached = list;
    for (const auto& name : without) {
        auto step = step_of(package, all, name);
        if (!step) return std::unexpected(step.error());
        bool counts = has_step(reached, *step) && (last.empty() || *step != reached.back());
        if (!counts)
            return fail(std::string(to_string(*step)) + " does not come before " +
                        std::string(to_string(reached.back())) + ", the last step to be taken; the steps of package " +
                        package.name + " are " + listed(all));
        std::erase(list, *step);
    }
    if (list.empty()) return fail("nothing of package " + package.name + " would be started");
    if (list.size() == all.size())
        return fail("that is all of package " + package.name + ": hactl package start " + package.name);
    return list;
}

}  // namespace mainstay
