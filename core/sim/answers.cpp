// Ready and check commands of services. In weather where services die, they also answer badly.
#include "sim/machine.hpp"

namespace mainstay::sim {

namespace {

bool asks_service(const std::string& label) { return label.starts_with("ready:") || label.starts_with("check:"); }

}  // namespace

bool world::service_answers(machine& where, const node::run_process& item) {
    if (!asks_service(item.label)) return false;
    constexpr std::int32_t hangs = -15;
    static const std::vector<std::int32_t> bad{1, 1, 75, 127, hangs};
    auto code = dice_.chance(weather_.service_death) ? dice_.pick(bad) : 0;
    if (code != 0) count("fault_service_answer");
    auto wait = code == hangs ? item.timeout.value_or(duration{0}) : dice_.between(duration{5'000}, duration{600'000});
    after(wait, [this, &where, life = where.life, request = item.request, code] {
        if (where.life == life) process_ends(where, request, code, code == hangs);
    });
    return true;
}

// The guard answers clear_package only when the commands that were killed are gone.
void world::answers_end(machine& where, const std::string& package) {
    std::erase_if(where.processes, [&package](const auto& item) {
        return item.second.package == package && item.second.ending && asks_service(item.second.label);
    });
}

}  // namespace mainstay::sim
