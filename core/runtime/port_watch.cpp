#include "runtime/port_watch.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/unfit_node.hpp"
#include "node/survey.hpp"
#include "runtime/unit_files.hpp"
#include "units/settings.hpp"

namespace mainstay::runtime {

namespace {

// What a former daemon has found. It holds until the package's node has answered this one.
std::string words_of_alarm(const cluster::state& state, const std::string& package, const std::string& own_node) {
    const auto alarm = state.alarms.find(package + ' ' + cluster::program_event + ' ' + own_node);
    const auto begin = alarm == state.alarms.end() ? std::string::npos : alarm->second.text.find(cluster::needs_port);
    return begin == std::string::npos ? "" : alarm->second.text.substr(begin);
}

}  // namespace

port_watch::port_watch(boost::asio::io_context& loop, std::string own_node, edge around)
    : own_node_(std::move(own_node)), around_(std::move(around)), reader_(loop) {}

void port_watch::look(const cluster::state& state, const std::set<std::string>& begun) {
    ask_owners(state, begun);
    std::map<std::string, std::vector<tcp_port>> needed;
    auto found = std::make_shared<std::map<std::string, taken_port>>();
    for (const auto& [name, item] : elsewhere_) {
        // A package may be halted on purpose, so that another one can have its port. That raises no new alarm.
        const bool is_active = state.packages.at(name).active();
        if (!item.ports.empty() && (is_active || taken_.contains(name))) needed[name] = item.ports;
        if (auto said = is_active && !item.is_known ? words_of_alarm(state, name, own_node_) : ""; !said.empty())
            (*found)[name].text = std::move(said);
    }
    if (reads_ || (needed.empty() && taken_.empty() && has_looked_)) return;
    auto read = [found, needed = std::move(needed), config = state.config, begun] {
        const auto here = listeners_here();
        units::timely_systemd systemd;
        const unit_ties ties{family_of_unit, [&systemd](const std::string& unit) {
                                 return systemd.settings_of(unit).all_of({"Conflicts", "ConflictedBy"});
                             }};
        for (const auto& [name, ports] : needed)
            if (auto port = first_taken_port(config, *find_package(config, name), ports, here, begun, ties))
                found->emplace(name, std::move(*port));
    };
    reads_ = reader_.run(std::move(read), [this, found] {
        reads_ = false;
        has_looked_ = true;
        taken_ = std::move(*found);
        around_.changed();
    });
}

// A package that is down keeps the ports that it had last.
void port_watch::ask_owners(const cluster::state& state, const std::set<std::string>& begun) {
    constexpr int longest_pause = 12;
    auto former = std::exchange(elsewhere_, {});
    questions due;
    for (const auto& package : state.config.packages) {
        const auto now = state.packages.find(package.name);  // a multi-node package is not found
        if (now == state.packages.end() || !package.may_run_on(own_node_)) continue;
        const bool runs = now->second.phase == cluster::package_phase::running;
        if (runs && begun.contains(package.name)) continue;
        auto& item = elsewhere_[package.name] = std::move(former[package.name]);
        if (item.generation != now->second.generation)
            item = {std::move(item.ports), now->second.generation, item.is_known};
        if (!runs || --item.looks_left > 0) continue;
        item.looks_left = std::exchange(item.pause, std::min(2 * item.pause, longest_pause));
        const auto& owner = state.nodes.at(now->second.owner);
        auto& daemon = daemons_[owner.name];
        if (daemon.boot != owner.boot) daemon = {owner.boot};
        if (daemon.knows_question) due[owner.name].push_back(ports_question(package));
    }
    if (!due.empty()) around_.ask(due, [this](const program_looks& answers) { take(answers); });
}

// What a silent node has said before still holds.
void port_watch::take(const program_looks& answers) {
    for (const auto& [node, look] : answers)
        for (const auto& [question, seen] : look.seen) {
            if (seen.what == program_seen::kind::missing) daemons_[node].knows_question = false;
            const auto name = question.substr(0, question.find(' ')).substr(node::ports_prefix.size());
            const auto item = elsewhere_.find(name);
            if (item == elsewhere_.end()) continue;
            item->second.ports = ports_in(seen.digest);
            item->second.is_known = true;
        }
}

void port_watch::configuration_changed() {
    for (auto& [name, item] : elsewhere_) item = {std::move(item.ports), item.generation, item.is_known};
}

bool port_watch::halted(const std::string& package) {
    return std::erase_if(taken_, [&package](const auto& item) { return item.second.holder == package; }) > 0;
}

std::map<std::string, std::string> port_watch::taken() const {
    std::map<std::string, std::string> all;
    for (const auto& [name, item] : taken_) all[name] = item.text;
    return all;
}

}  // namespace mainstay::runtime
