// An administrator whose configuration grows to its limit, and one byte over it, while everything else goes wrong.
#include <algorithm>

#include "base/limits.hpp"
#include "model/syntax/print.hpp"
#include "sim/faults.hpp"

namespace mainstay::sim {

namespace {

constexpr std::string_view ballast = "ballast";
constexpr std::size_t ballast_packages = 5;
constexpr std::size_t variables_each = 60;
constexpr std::size_t value_bytes = 4000;

// Adds packages that never start. Their variables bring the text to `size` bytes.
void fill_up(configuration& config, std::size_t size) {
    const auto first = config.packages.size();
    for (std::size_t i = 0; i < ballast_packages; ++i) {
        auto& added = config.packages.emplace_back();
        added.name = std::string(ballast) + std::to_string(i);
        added.auto_run = false;
        added.run_script = "/p/run";
        added.halt_script = "/p/halt";
        for (std::size_t k = 0; k < variables_each; ++k) added.variables["v" + std::to_string(k)] = "x";
    }
    auto missing = size - print_configuration(config).size();
    for (auto i = first; i < config.packages.size(); ++i)
        for (auto& [name, value] : config.packages[i].variables) {
            auto more = std::min(missing, value_bytes);
            value.append(more, 'x');
            missing -= more;
        }
}

}  // namespace

void fault_source::change_size(dice random) {
    random_ = random;
    auto name = somebody();
    const auto* daemon = world_.daemon(name);
    if (daemon == nullptr || !daemon->state().formed()) return;
    auto changed = daemon->state().config;
    std::erase_if(changed.packages, [](const auto& each) { return each.name.starts_with(ballast); });
    if (random_.chance(0.8)) fill_up(changed, limits::file_bytes - 1 + random_.below(3));
    cluster::configure body;
    body.text = print_configuration(changed);
    world_.count(body.text.size() > limits::file_bytes ? "fault_size_over_limit" : "fault_size_changed");
    world_.admin(name, cluster::command_body{std::move(body)});
}

}  // namespace mainstay::sim
