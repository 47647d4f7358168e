#include "runtime/machine_watch.hpp"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "base/controls.hpp"
#include "cluster/stray_words.hpp"
#include "node/survey.hpp"
#include "runtime/key_change.hpp"
#include "runtime/own_files.hpp"
#include "runtime/plugin/loader.hpp"
#include "runtime/program_files.hpp"
#include "runtime/store.hpp"
#include "runtime/stray_services.hpp"
#include "runtime/unit_files.hpp"
#include "secret/box.hpp"
#include "secret/key.hpp"

namespace mainstay::runtime {

namespace {

constexpr int early_looks_max = 20;
constexpr int early_port_looks = 3;

// This daemon has the key in its memory. The next one needs the file.
std::string against_key_file(const std::string& file, const std::string& key_in_use) {
    auto key = secret::read_key_file(file);
    if (!key)
        return "the service of this node could not start again, so a crash of its daemon would count as the loss of "
               "the node: " +
               key.error().message;
    if (secret::name_of(*key) == key_in_use) return {};
    // service-steps looks for the first words of these two before an upgrade.
    if (is_key_file_retired(file))
        return fmt::format(
            "{0} is not the key that this daemon uses, because it could not be replaced. Remove the cause, then: mv "
            "{0}.next {0}",
            file);
    return file +
           " is not the key that this daemon uses, and the next daemon takes it. If the cluster has the former key, "
           "copy that back from another node";
}

// The next daemon has to load the plugins of its links from their files.
std::string against_link_plugins(const cluster_config& cluster, const options& places) {
    for (const auto& link : effective_links(cluster)) {
        if (!link.nodes.empty() && std::count(link.nodes.begin(), link.nodes.end(), places.node) == 0) continue;
        const auto file = places.plugin_dir + '/' + link.plugin + ".so";
        if (auto why = plugin::file_problem(file); !why.empty())
            return fmt::format("the next daemon of this node could not use link {}: {}: {}", link.name, file, why);
    }
    return {};
}

// A fence starts a new process. The one that asks the device for its status may still have the plugin.
std::string against_fencing_plugins(const cluster_config& cluster, const options& places) {
    for (const auto& device : cluster.stonith) {
        const auto file = places.plugin_dir + '/' + device.plugin + ".so";
        if (auto why = plugin::file_problem(file); !why.empty())
            return fmt::format("this node could not use fencing device {}: {}: {}", device.name, file, why);
    }
    return {};
}

std::vector<std::int64_t> changes_of_fencing_plugins(const cluster_config& cluster, const options& places) {
    std::vector<std::int64_t> times;
    for (const auto& device : cluster.stonith)
        times.push_back(change_time_of(plugin::real_file(places.plugin_dir + '/' + device.plugin + ".so")));
    return times;
}

std::string against_plugins_or_store(const cluster_config& cluster, const options& places) {
    auto trouble = against_link_plugins(cluster, places);
    return trouble.empty() ? against_store_owner(places.state_dir) : trouble;
}

// It changes with the rights of the link plugins, of the directories above them, and of the store's directory.
std::int64_t newest_change(const cluster_config& cluster, const options& places) {
    auto newest = change_time_of(places.state_dir);
    for (std::filesystem::path folder = places.plugin_dir; folder.has_relative_path(); folder = folder.parent_path())
        newest = std::max(newest, change_time_of(folder));
    for (const auto& link : effective_links(cluster))
        newest = std::max(newest, change_time_of(places.plugin_dir + '/' + link.plugin + ".so"));
    return newest;
}

load_troubles troubles_in(const result<plugin_list>& loaded, const options& places) {
    if (!loaded)
        return {
            fmt::format("the plugin host {} does not start on {}, so that node can neither fence nor start a plugin. "
                        "Run it there by hand to see why, or install Mainstay again",
                        places.plugin_host, places.node),
            {}};
    constexpr std::size_t words_max = 300;
    load_troubles found;
    for (const auto& item : *loaded)
        if (!item.info) found.of_files[item.file] = without_controls(item.info.error().message.substr(0, words_max));
    return found;
}

using texts_by_package = std::map<std::string, std::string>;

// Each package has one finding. That of a plugin comes first, because it also tells that a halt may fail.
texts_by_package lacks_of_packages(const configuration& config, const options& places,
                                   const std::set<std::string>& begun, const load_troubles& tried,
                                   texts_by_package programs) {
    auto found = missing_plugins(config, places.node, places.plugin_dir, tried);
    found.merge(programs);
    found.merge(mounts_bound_to_fail(config, places.node, begun));
    found.merge(addresses_bound_to_fail(config, places.node, host_addresses()));
    return found;
}

}  // namespace

machine_watch::machine_watch(boost::asio::io_context& loop, options places, edge around)
    : places_(std::move(places)),
      around_(std::move(around)),
      address_reader_(loop),
      mount_reader_(loop),
      process_reader_(loop),
      program_reader_(loop),
      move_reader_(loop),
      service_reader_(loop),
      ports_(loop, places_.node, {around_.ask, [this] { tell({told_.parts}); }}) {}

void machine_watch::look() {
    ++looks_;
    // The question waits for the kernel's lock of all networks, which any user can keep busy.
    auto here = std::make_shared<std::vector<host_address>>();
    (void)address_reader_.run([here] { *here = host_addresses(); },
                              [this, here] {
                                  look_for_missing_programs();
                                  look_for_lost_addresses(*here);
                                  read_mounts_then_look_for_strays(std::move(*here));
                              });
    look_for_shared_ports();
    if (around_.core().settled()) ports_.look(around_.core().state(), packages_begun());
    auto found = std::make_shared<service_files>();
    auto read = [found, places = places_, key = around_.key_in_use(), cluster = around_.core().state().config.cluster] {
        auto key_file = places.config_dir + "/key";
        *found = {key,
                  change_time_of(key_file),
                  against_key_file(key_file, key),
                  places.run_dir == options{}.run_dir && is_active_and_disabled("mainstay.service"),
                  newest_change(cluster, places),
                  against_plugins_or_store(cluster, places),
                  against_fencing_plugins(cluster, places),
                  changes_of_fencing_plugins(cluster, places)};
    };
    (void)service_reader_.run(std::move(read), [this, found] { take(std::move(*found)); });
}

void machine_watch::look_for_shared_ports() {
    auto found = std::make_shared<std::vector<shared_port>>();
    auto read = [found, node = places_.node, cluster = around_.core().state().config.cluster] {
        *found = shared_ports(ways_out(cluster, node, host_addresses()));
    };
    (void)address_reader_.run(std::move(read), [this, found] { ports_shared_ = std::move(*found); });
}

// The process that probes a device keeps the plugin that it has loaded. It must see what the next fence would see.
void machine_watch::take(service_files now) {
    const bool is_same = now.fencing_changed == files_.fencing_changed && now.fencing_trouble == files_.fencing_trouble;
    files_ = std::move(now);
    if (!is_same) around_.renew_probes();
}

// A node that was off when a package was added has no lock for its unit, and may have started it at boot. So a node
// that has just joined does not wait for three looks to say so.
void machine_watch::look_between() {
    if (!around_.core().settled()) return;
    if (!first_look_over_) finish_first_look();
    if (early_looks_ == early_looks_max) return;
    // The first look asks for the ports of the packages, and the next one sees whether they are free.
    if (++early_looks_ <= early_port_looks) ports_.look(around_.core().state(), packages_begun());
    servers_.hurry();
    ask_about_servers(packages_begun());
}

// A server is reported at once. At the next look it may have ended.
bool machine_watch::answered(const node::plugin_answer& item) {
    if (!servers_.answered(item)) return false;
    auto parts = told_.parts;
    parts.merge(servers_.found());
    if (parts != told_.parts) tell({std::move(parts)});
    return true;
}

// The server of a package that is added now is often still running, and its start deals with that.
void machine_watch::configuration_changed() {
    programs_changed_ = true;
    // The check of this change may have warned of a missing file, and the status must not contradict it.
    if (programs_seen_ && around_.core().settled()) look_for_missing_programs();
    ports_.configuration_changed();
    if (around_.core().settled()) look_for_shared_ports();
    if (early_looks_ > 0) early_looks_ = early_looks_max;
}

// An upgrade that comes a second after a mistake must be refused too. So a file that has changed since the last look is
// read at once. Such a file is in the kernel's cache, and the loop does not wait for a disk.
std::string machine_watch::key_trouble() const {
    auto file = places_.config_dir + "/key";
    bool is_known = files_.key_in_use == around_.key_in_use() && files_.key_changed == change_time_of(file);
    return is_known ? files_.key_trouble : against_key_file(file, around_.key_in_use());
}

// The same holds for the plugins and the store.
std::string machine_watch::plugin_or_store_trouble() const {
    const auto& cluster = around_.core().state().config.cluster;
    if (files_.rights_changed == newest_change(cluster, places_)) return files_.plugin_or_store_trouble;
    return against_plugins_or_store(cluster, places_);
}

void machine_watch::look_at_programs_now() {
    programs_changed_ = true;
    look_for_missing_programs();
}

bool machine_watch::look_for_move(const std::vector<std::string>& questions, program_files::handler done) {
    std::vector<std::string> packages;
    packages.reserve(questions.size());
    for (const auto& text : questions) packages.push_back(text.substr(std::min(text.size(), node::move_prefix.size())));
    auto found = std::make_shared<texts_by_package>();
    auto read = [found, config = around_.core().state().config, places = places_, begun = packages_begun(),
                 only = std::set(packages.begin(), packages.end()), tried = load_troubles_] {
        *found = lacks_of_packages(config, places, begun, tried, missing_programs(config, places.node, {}, only));
    };
    return move_reader_.run(std::move(read), [this, found, packages, done = std::move(done)] {
        constexpr std::size_t answer_max = 600;  // the answers have to fit into one message
        forget_own_mounts(*found, packages_begun());
        std::vector<program_seen> answers;
        bool is_news = false;
        for (const auto& name : packages) {
            const auto& lack = (*found)[name];
            answers.push_back(
                {.what = program_seen::kind::good, .digest = without_controls(lack.substr(0, answer_max))});
            is_news = is_news || lack.empty() == missing_.contains(name);
        }
        // The status must not contradict the answer.
        if (is_news) look_at_programs_now();
        done(std::move(answers));
    });
}

bool machine_watch::is_starting(const std::string& package) const {
    const auto& packages = around_.core().state().packages;
    auto found = packages.find(package);
    return found != packages.end() && found->second.phase == cluster::package_phase::starting;
}

void machine_watch::halted(const std::string& package) {
    if (reads_programs_) halted_during_look_.insert(cluster::package_of(package));
    if (ports_.halted(package)) tell({told_.parts});
    // A start that is undone may have failed because of a stray part, which is then still there.
    if (is_starting(package) && told_.parts.contains(package)) return;
    // The next start may follow at once, and has to know of a copy that somebody has started meanwhile.
    auto others = packages_begun();
    others.erase(package);
    look_for_stray_services(others);
    servers_.forget(package);
    // A halt leaves an address or a mount of the machine's own in place. The next look shows whether it is there.
    if (strays_.contains(package) && told_.parts.contains(package)) return;
    strays_.erase(package);
    auto left = told_;
    if (left.parts.erase(package) > 0) tell(std::move(left));
}

// A package that is detached, or not yet taken over from the former daemon, has no runner.
std::set<std::string> machine_watch::packages_begun() const {
    const auto& core = around_.core();
    std::set<std::string> begun;
    for (const auto& [name, item] : core.here().runners()) begun.insert(cluster::package_of(name));
    auto self = core.state().find_node(places_.node);
    for (const auto& [name, item] : core.state().packages)
        if (item.active() && item.owner == self) begun.insert(cluster::package_of(name));
    return begun;
}

void machine_watch::read_mounts_then_look_for_strays(std::vector<host_address> here) {
    const auto& packages = around_.core().state().config.packages;
    if (std::all_of(packages.begin(), packages.end(), [](const auto& item) { return item.filesystems.empty(); }))
        return look_for_strays(here, {});
    if (reads_mounts_) return;
    auto mounted = std::make_shared<mounted_devices>();
    reads_mounts_ = mount_reader_.run([mounted] { *mounted = read_mounted_devices(); },
                                      [this, mounted, here = std::move(here)] {
                                          reads_mounts_ = false;
                                          look_for_strays(here, *mounted);
                                      });
}

// A part has to be seen twice in a row: what comes or goes with a package is nobody's mistake.
void machine_watch::look_for_strays(const std::vector<host_address>& here, const mounted_devices& mounted) {
    const auto& config = around_.core().state().config;
    auto begun = packages_begun();
    // A part that was reported stays reported during a start, which may fail because of it.
    auto own = begun;
    for (const auto& [name, item] : around_.core().state().packages)
        if (item.phase != cluster::package_phase::running && told_.parts.contains(name)) own.erase(name);
    auto now = stray_parts(config, own, here, mounted);
    auto both = now;
    std::erase_if(both, [this](const auto& item) { return !strays_.contains(item.first); });
    // Whoever adds the address or the disk by hand has most likely started the server too.
    for (const auto& [package, words] : now) servers_.suspect(package);
    strays_ = std::move(now);
    ask_about_servers(begun);
    auto servers = copies_;  // these come first, because no start can take them over
    servers.merge(servers_.found());
    for (const auto& [package, words] : servers)
        if (auto [part, is_alone] = both.emplace(package, words); !is_alone)
            part->second.append(cluster::and_its_server).append(words) += ')';
    tell({std::move(both)});
    look_for_stray_services(own);
}

// One sight is enough, because the processes of packages are never taken for a copy.
void machine_watch::look_for_stray_services(const std::set<std::string>& own) {
    if (reads_processes_) return;
    // A package may have started beside a copy. So it gets one more look, and further ones while that copy runs.
    auto alone = std::exchange(own_at_last_look_, own);
    std::erase_if(alone, [&](const auto& name) { return !own.contains(name) || copies_.contains(name); });
    auto sought = services_to_seek(around_.core().state().config, places_.node, alone);
    if (sought.empty() && copies_.empty()) return;
    auto found = std::make_shared<std::map<std::string, std::string>>();
    reads_processes_ = process_reader_.run([found, sought = std::move(sought)] { *found = stray_services(sought); },
                                           [this, found] {
                                               reads_processes_ = false;
                                               copies_ = *found;
                                               auto parts = told_.parts;
                                               parts.merge(*found);
                                               tell({std::move(parts)});
                                           });
}

void machine_watch::ask_about_servers(const std::set<std::string>& begun) {
    std::set<std::string> starting;
    for (const auto& name : begun)
        if (is_starting(name)) starting.insert(name);
    for (auto& call : servers_.look(around_.core().state().config, places_.node, begun, around_.new_request, starting))
        around_.call(std::move(call));
}

// A restart of the network takes addresses away. Their plugins are asked at once then, and not after 30 s.
void machine_watch::look_for_lost_addresses(const std::vector<host_address>& here) const {
    const auto& core = around_.core();
    std::set<std::string> running;
    for (const auto& [name, item] : core.here().runners())
        if (item.phase() == node::runner_phase::running) running.insert(name);
    for (auto& instance : lost_addresses(core.state().config, running, here))
        around_.post({std::move(instance), "resource_ended", "info", {}});
}

// The programs are checked when the daemon starts, and then once a minute. While one is missing they are checked at
// each look, so that the alarm ends soon after the repair.
void machine_watch::look_for_missing_programs() {
    constexpr std::uint64_t programs_every = 12;
    bool due = std::exchange(programs_changed_, false) || looks_ % programs_every == 1;
    if (due || !load_troubles_.of_host.empty() || (!missing_.empty() && !load_troubles_.of_files.empty()))
        try_plugins();
    if (!due && missing_.empty() && at_boot_.empty()) return;
    // A look at a large target takes seconds. Looks that pile up would keep systemd busy all the time.
    if (reads_programs_) return void(programs_changed_ = due);
    auto config = std::make_shared<configuration>(around_.core().state().config);
    auto missing = std::make_shared<std::map<std::string, std::string>>(missing_);
    auto at_boot = std::make_shared<std::vector<std::string>>();
    halted_during_look_.clear();
    reads_programs_ = program_reader_.run(
        [config, missing, at_boot, places = places_, begun = packages_begun(), tried = load_troubles_] {
            *missing =
                lacks_of_packages(*config, places, begun, tried, missing_programs(*config, places.node, *missing));
            *at_boot = disks_in_fstab(*config, places.node);
            for (auto& text : scripts_at_boot(*config, places.node)) at_boot->push_back(std::move(text));
        },
        [this, missing, at_boot] {
            at_boot_ = std::move(*at_boot);
            reads_programs_ = false;
            programs_seen_ = true;
            missing_ = std::move(*missing);
            auto begun = packages_begun();
            begun.merge(halted_during_look_);
            if (forget_own_mounts(missing_, begun)) programs_changed_ = true;
            tell({told_.parts});
            if (programs_changed_) look_for_missing_programs();
        });
}

// A failback waits for this. The look at the daemon's start may have been for an old configuration, or for none.
void machine_watch::finish_first_look() {
    if (programs_changed_ && !reads_programs_) look_for_missing_programs();
    if (!programs_seen_ || programs_changed_ || reads_programs_ || tries_plugins_) return;
    first_look_over_ = true;
    tell({told_.parts});
}

// A fence or a start needs a new plugin host, and the hosts that run do not show whether a new one works. Somebody may
// have killed the new host, so a changed result counts only after a second try.
void machine_watch::try_plugins(bool is_second_try) {
    if (std::exchange(tries_plugins_, true)) return;
    around_.load_plugins([this, is_second_try](const result<plugin_list>& loaded) {
        tries_plugins_ = false;
        auto now = troubles_in(loaded, places_);
        if (now == load_troubles_) return;
        if (!is_second_try) return try_plugins(true);
        load_troubles_ = std::move(now);
        around_.renew_probes();
        look_at_programs_now();
    });
}

void machine_watch::tell(node::strays_seen now) {
    // A server has to be seen twice.
    now.complete = looks_ > 2;
    now.not_seen_down = servers_.not_seen_down();
    now.missing = missing_;
    now.missing.merge(servers_.unloadable());
    now.missing.merge(ports_.taken());
    now.programs_seen = programs_seen_;
    now.first_look_over = first_look_over_;
    now.ports_seen = ports_.has_looked();
    now.unlocked = around_.unlocked();
    if (now == told_) return;
    told_ = now;
    around_.tell(std::move(now));
}

}  // namespace mainstay::runtime
