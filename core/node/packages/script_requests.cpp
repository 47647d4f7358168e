#include "node/packages/script_requests.hpp"

namespace mainstay::node {
namespace {

constexpr std::size_t command_bytes_max = 32'768;     // far below the limit for one argument of a program
constexpr std::ptrdiff_t script_addresses_max = 200;  // as many as a package may have in its file

bool refuse(std::uint64_t admin, std::string why, effects& out) {
    out.add(admin_done{admin, admin_result::refused, std::move(why)});
    return false;
}

bool grant(std::uint64_t admin, std::string text, effects& out) {
    out.add(admin_done{admin, admin_result::done, std::move(text)});
    return false;
}

std::string is_halting(const situation& now) { return "package " + now.config.name + " is halting"; }
std::string is_in_call(const script_call& asked) { return asked.name + " is being added or removed already"; }

bool asks_to_run(situation& now, const services& running, const script_call& asked, std::uint64_t admin, effects& out) {
    auto name = "service " + asked.name;
    if (now.parts.find(part_kind::service, asked.name) != nullptr)
        return refuse(admin, name + " has a service_cmd: it is started after the script", out);
    auto* held = now.parts.find(part_kind::script_service, asked.name);
    if (held == nullptr) {
        std::string known;
        for (const auto& item : now.config.services) known += (known.empty() ? "" : ", ") + item.name;
        return refuse(admin,
                      "package " + now.config.name + " has no " + name + "; its service_name lines name " +
                          (known.empty() ? "none" : known),
                      out);
    }
    if (asked.text.empty() || asked.text.size() > command_bytes_max || asked.text.contains('\0'))
        return refuse(admin, "the command of " + name + " is empty, too long or holds a zero byte", out);
    if (running.runs(asked.name) || (!held->command.empty() && !running.has_ended_early(asked.name)))
        return refuse(admin, name + " runs already", out);
    held->command = asked.text;
    held->restart_max = asked.restart_max;
    held->restarts = 0;
    held->stage = part_stage::begun;
    return true;
}

bool asks_for_address(situation& now, const script_call& asked, std::uint64_t admin, effects& out) {
    if (const auto* held = now.parts.find(part_kind::script_address, asked.name)) {
        if (held->in_call) return refuse(admin, is_in_call(asked), out);
        // An address that could not be added or removed is held too. It is tried again.
        return held->stage != part_stage::up || grant(admin, asked.name + " is here already", out);
    }
    auto is_added = [](const held_part& held) { return held.what.kind == part_kind::script_address; };
    if (std::count_if(now.parts.begin(), now.parts.end(), is_added) >= script_addresses_max)
        return refuse(admin, "a package has at most " + std::to_string(script_addresses_max) + " addresses", out);
    auto& held = now.parts.add({part_kind::script_address, asked.name, asked.text}, now.config);
    held.stage = part_stage::begun;
    held.check_first = true;  // SG 6.1
    return true;
}

}  // namespace

bool script_requests::asks(situation& now, services& running, const part* script, const script_call& asked,
                           std::uint64_t admin, effects& out) {
    if (script == nullptr)
        return refuse(admin, "this script of package " + now.config.name + " is not under way any more", out);
    if (asked.verb == script_verb::halt_service) {
        auto* held = now.parts.find(part_kind::script_service, asked.name);
        if (held == nullptr)
            return refuse(
                admin, "package " + now.config.name + " has no service " + asked.name + " that its script starts", out);
        running.halt_for_script(*held, admin, out);
        return false;
    }
    if (asked.verb == script_verb::remove_address) {
        auto* held = now.parts.find(part_kind::script_address, asked.name);
        if (held == nullptr) return grant(admin, asked.name + " is not here", out);
        if (held->in_call) return refuse(admin, is_in_call(asked), out);
        call(now, *held, {admin, asked, false}, out);
        return false;
    }
    if (now.phase == runner_phase::running)
        return refuse(admin, "a script that is added while the package runs can't begin this", out);
    // The service or address would come before the storage that it may need, and end before the script's own turn to
    // halt.
    if (now.phase == runner_phase::starting && script->kind == part_kind::pre_script)
        return refuse(admin, "an external_pre_script can't begin this, the run_script can", out);
    if (now.phase != runner_phase::starting || now.halt_asked) return refuse(admin, is_halting(now), out);
    return asked.verb == script_verb::run_service ? asks_to_run(now, running, asked, admin, out)
                                                  : asks_for_address(now, asked, admin, out);
}

void script_requests::recorded(situation& now, services& running, bool may_begin, const script_call& asked,
                               std::uint64_t admin, effects& out) {
    if (asked.verb == script_verb::add_address) {
        auto* held = now.parts.find(part_kind::script_address, asked.name);
        if (held != nullptr && held->in_call) return void(refuse(admin, is_in_call(asked), out));
        if (held != nullptr && may_begin) return call(now, *held, {admin, asked, held->check_first}, out);
        // Only an address that was never called for is surely not here.
        if (held != nullptr && held->check_first && !now.is_ending()) now.parts.forget(held->what);
        return void(refuse(admin, is_halting(now), out));
    }
    auto* held = now.parts.find(part_kind::script_service, asked.name);
    bool wanted = held != nullptr && !held->command.empty() && !running.runs(asked.name);
    if (wanted && may_begin) {
        running.start(now, *held, true, out);
        return void(grant(admin, "service " + asked.name + " runs", out));
    }
    if (wanted) held->command.clear();
    refuse(admin, "service " + asked.name + " was halted before it began", out);
}

void script_requests::call(const situation& now, held_part& held, address_call wanted, effects& out) {
    const char* verb = wanted.probing ? "prepare" : wanted.asked.verb == script_verb::add_address ? "start" : "stop";
    held.in_call = true;
    if (!wanted.probing) held.check_first = false;
    calls_[now.call(held, verb, out)] = std::move(wanted);
}

std::optional<request_id> script_requests::script_of(request_id call) const {
    auto found = calls_.find(call);
    return found == calls_.end() ? std::nullopt : std::optional(found->second.asked.script);
}

void script_requests::answered(situation& now, bool may_begin, const plugin_answer& answer, effects& out) {
    auto done = std::move(calls_.extract(answer.request).mapped());
    const auto address = done.asked.name;
    auto& held = *now.parts.find(part_kind::script_address, address);
    held.in_call = false;
    // Only a machine that answers the probe keeps the address from being taken.
    bool is_free = done.probing && answer.outcome != call_outcome::failed;
    if (is_free && may_begin) return call(now, held, {done.admin, done.asked, false}, out);
    bool adds = done.asked.verb == script_verb::add_address;
    bool ok =
        !done.probing && (answer.outcome == call_outcome::ok || (!adds && answer.outcome == call_outcome::not_running));
    // An address that could not be added or removed stays on record. It is taken away after the script's turn to halt.
    held.stage = adds && ok ? part_stage::up : part_stage::begun;
    if (done.probing || (!adds && ok)) now.parts.forget(held.what);
    if (ok) return void(grant(done.admin, address + (adds ? " is on this node" : " is removed"), out));
    auto why = is_free               ? is_halting(now)
               : answer.text.empty() ? address + ": " + to_string(answer.outcome)
                                     : answer.text;
    out.add(admin_done{done.admin, admin_result::failed, std::move(why)});
}

}  // namespace mainstay::node
