#include <utility>

#include "runtime/plugin_hosts.hpp"

#include <sys/random.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>
#include <array>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "base/standby_suffix.hpp"
#include "runtime/clock.hpp"
#include "runtime/plugin/host_client.hpp"

namespace mainstay::runtime {

namespace asio = boost::asio;

namespace {

constexpr duration restart_first{200'000};
constexpr duration restart_max{10'000'000};
constexpr duration end_patience{5'000'000};

node::call_outcome translate(plugin::outcome value) {
    switch (value) {
        case plugin::outcome::ok:
            return node::call_outcome::ok;
        case plugin::outcome::failed:
            return node::call_outcome::failed;
        case plugin::outcome::not_running:
            return node::call_outcome::not_running;
        case plugin::outcome::on:
            return node::call_outcome::on;
        case plugin::outcome::off:
            return node::call_outcome::off;
        case plugin::outcome::off_assumed:
            return node::call_outcome::off_assumed;
        default:
            return node::call_outcome::unknown;
    }
}

std::optional<plugin::verb> verb_of(const std::string& word) {
    for (int i = 0; i < static_cast<int>(plugin::verb::count_); ++i)
        if (to_string(static_cast<plugin::verb>(i)) == word) return static_cast<plugin::verb>(i);
    return std::nullopt;
}

// A fencing device is asked for its status in a process of its own: a slow answer must not hold up a fence. No name in
// a configuration has a blank.
std::string probe_of(const std::string& device) { return device + " probe"; }

std::uint64_t unguessable() {
    std::uint64_t number = 0;
    (void)!::getrandom(&number, sizeof number, 0);
    return number;
}

bool is_of_a_package(const std::string& instance) { return instance.contains('/'); }

}  // namespace

struct plugin_hosts::host {
    host(asio::io_context& loop, plugin::instance_config setup)
        : config(std::move(setup)), client(config), stream(loop), deadline(loop), restart(loop) {}
    plugin::instance_config config;
    plugin::host_client client;
    request_id process;  // 0 = not started
    asio::posix::stream_descriptor stream;
    asio::steady_timer deadline;
    asio::steady_timer restart;
    std::optional<request_id> ending_call;  // it is gone; what this call started is being killed
    std::string ended_by;
    duration back_off = restart_first;
    std::array<char, 16384> buffer{};
    bytes writing;
    bool keep = false;                     // an event source that has to run
    bool makes_way = false;                // it is being ended; new calls wait for the next process
    bool outdated = false;                 // the configuration has changed or lost it; ends when its calls are answered
    std::vector<node::call_plugin> later;  // asked while it was ending
    std::map<std::uint64_t, request_id> requests;  // by the numbers of the open calls
    std::uint64_t last_number = unguessable() >> 2U;
    std::uint64_t life = 0;  // handlers of an older one do nothing
    allowance lines;
    std::uint64_t lines_left_out = 0;
};

plugin_hosts::plugin_hosts(asio::io_context& loop, host_setup setup, processes& guard,
                           std::function<request_id()> new_request, std::function<void(node::plugin_answer)> answered,
                           std::function<void(node::plugin_event)> event,
                           std::function<void(std::string, std::string)> log)
    : loop_(loop),
      setup_(std::move(setup)),
      guard_(guard),
      new_request_(std::move(new_request)),
      answered_(std::move(answered)),
      event_(std::move(event)),
      log_(std::move(log)) {}

plugin_hosts::~plugin_hosts() = default;

void plugin_hosts::configure(const configuration& config) {
    std::map<std::string, plugin::instance_config> wanted;
    auto nodes = config.cluster.nodes;
    auto add = [&](const plugin_instance& from, const std::string& name) {
        wanted[name] = config_of_instance(setup_, from, name, nodes);
    };
    for (const auto& item : config.cluster.stonith)
        for (const auto& name : {item.name, probe_of(item.name)})
            wanted[name] = config_of_instance(setup_, item, name, switched_by(item, nodes));
    for (const auto& item : config.cluster.arbitrators) add(item, item.name);
    for (const auto& item : config.cluster.event_sources) add(item, item.name);
    for (const auto& item : config.cluster.notifiers) add(item, item.name);
    // A package's parts act on this node: others may come and go without ending a host.
    std::erase_if(nodes, [&](const auto& node) { return node.name != setup_.own_node; });
    for (const auto& package : config.packages) {
        auto instance = cluster::instance_name(package, setup_.own_node);
        for (const auto& item : parts_of(package)) {
            if (about(item.kind).how != run_as::plugin) continue;
            auto from = instance_of(config.cluster, package, item);
            add(from, instance + "/" + from.name);
            if (item.kind == part_kind::resource) add(from, instance + "/" + from.name + standby_suffix);
        }
    }
    wanted.insert(script_addresses_.begin(), script_addresses_.end());
    instances_ = std::move(wanted);
    std::vector<std::string> names;
    for (const auto& [name, item] : hosts_) {
        auto found = instances_.find(name);
        item->outdated = found == instances_.end() || encode(found->second) != encode(item->config);
        names.push_back(name);
    }
    for (const auto& name : names) go_on(name);
    run_event_sources(event_sources_);  // those that were new or changed
}

// With nothing left to answer, a host of an older configuration ends; then what has waited is asked.
void plugin_hosts::go_on(const std::string& name) {
    auto found = hosts_.find(name);
    if (found == hosts_.end() || found->second->ending_call || found->second->makes_way) return;
    auto waiting = std::exchange(found->second->later, {});
    if (found->second->outdated) {
        if (!found->second->client.idle()) return void(found->second->later = std::move(waiting));
        auto old = std::move(found->second);
        hosts_.erase(found);
        if (old->process) guard_.kill_host(old->process);
        run_event_sources(event_sources_);
    }
    for (const auto& item : waiting) call(item);
}

plugin_hosts::host* plugin_hosts::find(request_id process) {
    for (auto& [name, item] : hosts_)
        if (item->process == process) return item.get();
    return nullptr;
}

// An address that a control script adds with cmmodnet stands in no configuration: the call says what it is.
void plugin_hosts::take_script_address(const node::call_plugin& item) {
    if (instances_.contains(item.instance) && !script_addresses_.contains(item.instance)) return;
    plugin_instance address;
    address.plugin = address_plugin;
    for (const auto& [name, value] : item.arguments)
        if (name == "address" || name == "subnet") address.params.push_back({name, value, {}});
    if (address.params.size() != 2) return;
    node_config own;
    own.name = setup_.own_node;
    auto made = config_of_instance(setup_, address, item.instance, {own});
    auto former = hosts_.find(item.instance);
    bool changed = former != hosts_.end() && encode(former->second->config) != encode(made);
    script_addresses_[item.instance] = made;
    instances_[item.instance] = std::move(made);
    if (!changed) return;
    former->second->outdated = true;
    go_on(item.instance);
}

void plugin_hosts::call(const node::call_plugin& item) {
    if (item.verb == "status" && instances_.contains(probe_of(item.instance))) {
        auto probe = item;
        probe.instance = probe_of(item.instance);
        return call(probe);
    }
    // A status call may be in the way: many devices and scripts serve one caller at a time.
    if (item.verb == "off") break_off(probe_of(item.instance));
    break_off(item.instance + standby_suffix);
    take_script_address(item);
    auto wanted = instances_.find(item.instance);
    auto verb = verb_of(item.verb == node::read_back_verb ? "status" : item.verb);
    if (wanted == instances_.end() || !verb)
        return answered_({item.request, node::call_outcome::failed,
                          !verb ? item.verb + " is no verb of a plugin" : "there is no instance " + item.instance});
    auto& slot = hosts_[item.instance];
    if (!slot) slot = std::make_unique<host>(loop_, wanted->second);
    // What decides never waits for what only looks: a status may hang.
    if (item.verb == "stop" && slot->process && slot->client.looks() && !slot->makes_way) {
        slot->makes_way = true;
        guard_.kill_host(slot->process);
    }
    if (slot->outdated || slot->ending_call || slot->makes_way) return slot->later.push_back(item);
    plugin::call request;
    // The programs of a call are known by its number, and are awaited if it is broken off. So no user may foresee it.
    // The numbers still grow, because they tell the order of the calls.
    request.id = slot->last_number += 1 + (unguessable() >> 32U);
    slot->requests[request.id] = item.request;
    request.verb = *verb;
    for (const auto& [name, value] : item.arguments) {
        if (name == "node" && item.verb != "notify") request.subject = value;
        if (name == "event" && item.verb == "notify") request.subject = value;
        request.args[name] = value;
    }
    if (!slot->process) revive(*slot);
    slot->client.request(std::move(request), boot_now() + item.timeout);
    if (!slot->process) start(*slot);
    write(*slot);
    arm(*slot);
    pump(*slot);
}

void plugin_hosts::call_apart(node::call_plugin item) {
    item.instance += standby_suffix;
    call(item);
    if (auto found = hosts_.find(item.instance); found != hosts_.end()) found->second->outdated = true;
}

void plugin_hosts::renew_probes() {
    for (const auto& [name, config] : instances_)
        if (auto found = hosts_.find(probe_of(name)); found != hosts_.end()) {
            found->second->outdated = true;
            go_on(probe_of(name));
        }
}

void plugin_hosts::break_off(const std::string& instance) {
    auto found = hosts_.find(instance);
    if (found == hosts_.end()) return;
    auto& item = *found->second;
    bool busy = item.process && !item.client.idle();
    if (busy) guard_.kill_host(item.process);
    if (!is_of_a_package(instance)) return;
    // The call may still answer by itself. The stop that follows must not go to the host that is being killed.
    if (busy) item.makes_way = true;
    for (const auto& waiting : std::exchange(item.later, {}))
        answered_({waiting.request, node::call_outcome::unknown, instance + ": broken off before it began"});
}

void plugin_hosts::run_event_sources(std::set<std::string> instances) {
    event_sources_ = std::move(instances);
    for (auto& [name, item] : hosts_) {
        if (!item->keep || event_sources_.contains(name)) continue;
        item->keep = false;
        if (item->process) guard_.kill_host(item->process);
    }
    for (const auto& name : event_sources_) {
        auto wanted = instances_.find(name);
        if (wanted == instances_.end()) continue;
        auto& slot = hosts_[name];
        if (!slot) slot = std::make_unique<host>(loop_, wanted->second);
        slot->keep = true;
        if (slot->process) continue;
        revive(*slot);  // it may have run here before
        start(*slot);
    }
}

// Whoever talks to a new process begins anew.
void plugin_hosts::revive(host& item) {
    bool dead = item.client.current() == plugin::host_client::state::ended ||
                item.client.current() == plugin::host_client::state::refused;
    if (dead) item.client = plugin::host_client(item.config);
}

void plugin_hosts::start(host& item) {
    item.process = new_request_();
    std::string file = item.config.instance;
    for (char& c : file)
        if (c == '/' || c == ' ' || c == ':') c = '_';
    guard_.run_host(item.process, item.config.instance, {setup_.host_program, "--fd", "3"},
                    setup_.log_dir + "/plugin-" + file + ".log");
}

void plugin_hosts::host_started(request_id request, guard::unique_fd socket) {
    auto* item = find(request);
    if (item == nullptr) return;
    boost::system::error_code error;
    item->stream.assign(socket.release(), error);
    item->stream.non_blocking(true, error);
    item->life = ++lives_;
    read(*item);
    write(*item);
}

void plugin_hosts::host_ended(request_id request, const std::string& why) {
    auto* item = find(request);
    if (item == nullptr) return;
    item->ended_by = why.empty() ? "its process ended" : why;
    // An init script that is still starting its server must not outlive the answer to its call.
    item->ending_call = item->client.under_way();
    if (item->ending_call) {
        guard_.end_call(*item->ending_call);
        await_end(*item);
    } else {
        drop(*item, item->ended_by);
    }
}

void plugin_hosts::call_ended(request_id call) {
    for (auto& [name, item] : hosts_) {
        if (item->ending_call != call) continue;
        return drop(*item, item->ended_by);
    }
}

// The socket is gone, or has to go: open calls are answered unknown; who is needed starts again.
void plugin_hosts::drop(host& item, const std::string& why) {
    boost::system::error_code ignored;
    item.stream.close(ignored);
    item.life = ++lives_;
    item.process = request_id{};
    item.ending_call.reset();
    item.makes_way = false;
    item.writing.clear();
    bool refused = item.client.current() == plugin::host_client::state::refused;
    item.client.closed(why);
    pump(item);
    if (!item.keep) return;
    item.client = plugin::host_client(item.config);
    auto wait = refused ? restart_max : item.back_off;
    item.back_off = std::min(item.back_off * 2, restart_max);
    item.restart.expires_after(std::chrono::microseconds(wait.count()));
    item.restart.async_wait([this, name = item.config.instance](const boost::system::error_code& error) {
        auto found = hosts_.find(name);
        if (error || found == hosts_.end() || !found->second->keep || found->second->process) return;
        start(*found->second);
    });
}

void plugin_hosts::read(host& item) {
    item.stream.async_read_some(asio::buffer(item.buffer),
                                [this, &item, name = item.config.instance, life = item.life](
                                    const boost::system::error_code& error, std::size_t size) {
                                    auto found = hosts_.find(name);
                                    if (found == hosts_.end() || found->second.get() != &item || item.life != life)
                                        return;
                                    if (error) return;  // its end is told by the guard
                                    item.client.feed({item.buffer.data(), size});
                                    write(item);
                                    pump(item);
                                    if (item.client.current() == plugin::host_client::state::ended) {
                                        guard_.kill_host(item.process);
                                    } else {
                                        read(item);
                                    }
                                });
}

void plugin_hosts::write(host& item) {
    if (!item.stream.is_open() || !item.writing.empty()) return;
    item.writing = item.client.take_output();
    if (item.writing.empty()) return;
    asio::async_write(item.stream, asio::buffer(item.writing),
                      [this, &item, name = item.config.instance, life = item.life](
                          const boost::system::error_code& error, std::size_t) {
                          auto found = hosts_.find(name);
                          bool stale = found == hosts_.end() || found->second.get() != &item || item.life != life;
                          if (stale || error) return;
                          item.writing.clear();
                          write(item);
                      });
}

void plugin_hosts::pump(host& item) {
    while (auto message = item.client.next()) {
        if (const auto* answer = std::get_if<plugin::answer>(&*message)) {
            if (auto asked = item.requests.extract(answer->id))
                answered_({asked.mapped(), translate(answer->outcome), answer->text});
        } else if (const auto* event = std::get_if<plugin::event>(&*message)) {
            if (item.config.instance.ends_with(standby_suffix)) continue;
            node::string_pairs details(event->args.begin(), event->args.end());
            event_({item.config.instance, event->name, std::string(to_string(event->severity)), std::move(details)});
        } else if (const auto* line = std::get_if<plugin::log_line>(&*message)) {
            take_line(item, *line);
        } else if (const auto* refused = std::get_if<plugin::refused>(&*message)) {
            log_("error", item.config.instance + ": " + refused->text);
        } else {
            item.back_off = restart_first;
        }
    }
    // Not from here: who pumps it still uses it.
    bool over = item.outdated && item.client.idle();
    if (over || !item.later.empty()) asio::post(loop_, [this, name = item.config.instance] { go_on(name); });
}

// Who writes without end must not push everything else out of the daemon's log.
void plugin_hosts::take_line(host& item, const plugin::log_line& line) {
    if (!item.lines.take(limits::log_lines, boot_now())) return void(++item.lines_left_out);
    if (auto count = std::exchange(item.lines_left_out, 0); count > 0)
        log_("warning", item.config.instance + ": wrote too much, " + std::to_string(count) + " lines are left out");
    log_(std::string(to_string(line.severity)), item.config.instance + ": " + without_controls(line.text));
}

void plugin_hosts::arm(host& item) {
    auto due = item.client.next_deadline();
    if (due == never) return;
    item.deadline.expires_after(
        std::chrono::microseconds(std::max<std::int64_t>((due - boot_now()).count(), 0) + 1000));
    item.deadline.async_wait([this, &item, name = item.config.instance](const boost::system::error_code& error) {
        auto found = hosts_.find(name);
        if (error || found == hosts_.end() || found->second.get() != &item) return;
        item.client.expire(boot_now());
        // Calls run one after another: a hung one has to go with its process.
        if (item.client.hung() && item.process) {
            guard_.kill_host(item.process);
            await_end(item);
        } else {
            arm(item);
        }
    });
}

// A process that waits for a broken device inside the kernel can't be killed. Another fencing device
// must not wait for that; the steps of a package must, or its start might end after its stop.
void plugin_hosts::await_end(host& item) {
    if (is_of_a_package(item.config.instance)) return;
    item.deadline.expires_after(std::chrono::microseconds(end_patience.count()));
    item.deadline.async_wait(
        [this, &item, name = item.config.instance, process = item.process](const boost::system::error_code& error) {
            auto found = hosts_.find(name);
            if (error || found == hosts_.end() || found->second.get() != &item || item.process != process) return;
            log_("error", name + ": its plugin host, or a program that it has started, can't be ended");
            drop(item, "its process can't be ended");
        });
}

}  // namespace mainstay::runtime
