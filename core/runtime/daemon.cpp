#include "runtime/daemon.hpp"

#include <sched.h>
#include <sodium.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <deque>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "base/text.hpp"
#include "cluster/staying.hpp"
#include "guard/reset.hpp"
#include "guard/reset_note.hpp"
#include "machine/private_mounts.hpp"
#include "model/node_changes.hpp"
#include "model/timing.hpp"
#include "node/survey.hpp"
#include "runtime/admin/server.hpp"
#include "runtime/admin/standing.hpp"
#include "runtime/beside.hpp"
#include "runtime/clock.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/daemon_log.hpp"
#include "runtime/datagram_inbox.hpp"
#include "runtime/file_follower.hpp"
#include "runtime/links.hpp"
#include "runtime/machine_stop.hpp"
#include "runtime/machine_watch.hpp"
#include "runtime/own_files.hpp"
#include "runtime/own_troubles.hpp"
#include "runtime/plugin/user_door.hpp"
#include "runtime/plugin_hosts.hpp"
#include "runtime/printed_secrets.hpp"
#include "runtime/processes.hpp"
#include "runtime/punctual.hpp"
#include "runtime/questions.hpp"
#include "runtime/rights.hpp"
#include "runtime/script_setup.hpp"
#include "runtime/silent_part.hpp"
#include "runtime/standstill.hpp"
#include "runtime/store.hpp"
#include "runtime/subnet_watch.hpp"
#include "runtime/unit_keeper.hpp"

namespace mainstay::runtime {

namespace asio = boost::asio;

namespace {

result<std::string> read_file(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    if (!in) return fail(path + ": " + std::strerror(errno));
    return std::string(std::istreambuf_iterator<char>(in), {});
}

class daemon final : public admin_backend {
public:
    explicit daemon(options chosen)
        : options_(std::move(chosen)), timer_(loop_), parts_timer_(loop_), guard_socket_(loop_), signals_(loop_) {}

    int run() {
        auto ready = prepare();
        if (!ready) {
            log_line("error", ready.error().message);
            return 1;
        }
        be_punctual();
        loop_.run();
        admin_.reset();
        links_.reset();
        store_.reset();
        return exit_code_;
    }

    // ---- for the administration API ----
    [[nodiscard]] const node::node& core() const override { return *node_; }
    [[nodiscard]] std::vector<link_status> links() const override { return links_->status(); }
    [[nodiscard]] const std::string& plugin_dir() const override { return options_.plugin_dir; }
    void list_plugins(plugin_catalog::handler done) override {
        catalog_->list([this, done = std::move(done)](const result<plugin_list>& found) {
            if (!found) machine_->look_at_programs_now();  // so that the status says it too
            done(found);
        });
    }
    void try_plugins(const std::vector<plugin::instance_config>& instances,
                     plugin_catalog::trials_handler done) override {
        catalog_->try_out(instances, std::move(done));
    }
    void change_key(const std::vector<std::string>& nodes, key_change::handlers tell) override {
        key_change_->begin(nodes, std::move(tell));
    }
    void ask_report(node::report_message question, node_reports::handler done) override {
        reports_.ask(std::move(question), std::move(done));
    }
    bool work_beside(std::function<void()> work, std::function<void()> then) override {
        return beside_.run(std::move(work), std::move(then));
    }
    void ask_over_networks(const port_watch::questions& where, looks_handler done) override {
        const auto links = links_->status();
        std::vector<std::string> left_out;
        for (const auto& [name, paths] : where)
            if (name != options_.node && !is_heard_over_a_network(*node_, links, name, boot_now()))
                left_out.push_back(name);
        surveys_->begin(where, left_out, std::move(done));
    }
    void look_at_programs(const std::map<std::string, std::vector<std::string>>& where, looks_handler done) override {
        machine_->look_at_programs_now();
        std::vector<std::string> silent;
        for (const auto& [name, paths] : where)
            if (!can_be_asked(name)) silent.push_back(name);
        // Before there is a cluster, only an answer shows that a node is there.
        surveys_->begin(where, silent, [formed = node_->state().formed(), done = std::move(done)](program_looks looks) {
            for (auto& look : looks)
                if (!formed && !look.second.silence.empty()) look.second.silence = not_heard;
            done(looks);
        });
    }
    void validate_scripts(const std::vector<script_to_validate>& scripts, validations_handler done) override {
        std::map<std::string, std::string> left_out;
        const auto now = node_->look(boot_now());
        for (const auto& script : scripts)
            for (const auto& name : script.nodes) {
                if (name != now.self.name && now.state.formed() && !is_led(now))
                    left_out[name] = "without a quorum the history could not record that";
                if (!can_be_asked(name)) left_out[name] = "it is not heard";
            }
        validations_->begin(scripts, left_out, std::move(done));
    }
    [[nodiscard]] std::vector<shared_port> ports_shared() const override { return machine_->ports_shared(); }
    [[nodiscard]] std::vector<std::string> machine_troubles() const override {
        return troubles_of_machine(own_parts(), {is_virtual_, has_private_mounts_});
    }
    [[nodiscard]] std::string restart_trouble() const override { return trouble_of_restart(own_parts()); }
    [[nodiscard]] std::string key_warning() const override {
        auto unfinished = unfinished_key_change(options_.config_dir);
        return unfinished.empty() ? outdated_key(node_->history(), key_in_use(), wall_now()) : unfinished;
    }
    [[nodiscard]] std::string key_in_use() const override { return key_change_->key_in_use(); }
    [[nodiscard]] std::string initial_problem() const override { return initial_problem_; }
    void ask(node::admin_body body, const std::string& actor, duration patience, progress_handler progress,
             done_handler done) override {
        auto id = next_admin_++;
        waiting_[id] = {std::move(progress), std::move(done)};
        feed(node::admin_call{id, actor, patience, std::move(body)});
    }

private:
    [[nodiscard]] daemon_parts own_parts() const { return {options_, *node_, *machine_, *store_, files_, units_}; }

    result<void> prepare() {
        if (sodium_init() < 0) return fail("libsodium does not start");
        if (options_.guard_fd < 0) return fail("mainstayd is started by mainstay-guard, which gives it --guard-fd");
        if (auto kept = keep_needed_rights(); !kept)
            log_line("warning", "this daemon has more rights than it needs: " + kept.error().message);
        auto keys = read_cluster_keys(options_.config_dir);
        if (!keys) return std::unexpected(keys.error());
        auto kernel = read_file("/proc/sys/kernel/random/boot_id");
        if (!kernel) return std::unexpected(kernel.error());
        auto opened = store::open(options_.state_dir, *kernel);
        if (!opened) return std::unexpected(opened.error());
        store_ = std::move(*opened);
        // Pages are locked as they are touched: a small daemon stays small.
        if (::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0)
            log_line("warning",
                     std::string("memory is not locked, swapping may delay this node: ") + std::strerror(errno));
        start_guard();
        start_links(*keys);
        start_store();
        start_subnets();
        start_surveys();
        start_machine_watch();
        start_node();
        tell_of_reset(*kernel);
        tell_of_former_failure();
        if (auto listens = open_admin_socket(); !listens) return listens;
        watch_signals();
        look_after_parts();  // last: its first question tells the guard that this daemon is ready
        return {};
    }

    result<void> open_admin_socket() {
        auto admin = admin_server::open(loop_, options_.admin_socket(), *this);
        if (!admin) return std::unexpected(admin.error());
        admin_ = std::move(*admin);
        admin_->start_doors_with([this] {
            door_ = new_host_request();
            guard_->run_host(door_, plugin::user_door_name, {options_.plugin_host, "--fd", "3", "--users"},
                             options_.log_dir + "/plugin-describe.log");
            flush_guard();
        });
        return {};
    }

    void start_guard() {
        processes::events calls;
        calls.hello = [this](const guard::guard_hello& item) {
            node::guard_hello out;
            out.lease_end = item.lease_end;
            out.detached = item.detached;
            for (const auto& living : item.living) out.living.push_back({living.request, living.package, living.label});
            feed(std::move(out));
        };
        calls.exited = [this](node::process_exited item) {
            if (!validations_->ended(item)) feed(std::move(item));
        };
        calls.host_started = [this](request_id id, guard::unique_fd socket) {
            if (id == door_ && admin_) return admin_->door_started(std::move(socket));
            if (!questions_->is_of(id)) return hosts_->host_started(id, std::move(socket));
            questions_->host_started(id, std::move(socket));
        };
        calls.host_ended = [this](request_id id, const std::string& why) {
            if (id == door_ && admin_) return admin_->door_started({});
            questions_->is_of(id) ? questions_->host_ended(id) : hosts_->host_ended(id, why);
        };
        calls.call_ended = [this](request_id call) { hosts_->call_ended(call); };
        calls.cleared = [this](node::package_cleared item) { feed(std::move(item)); };
        calls.watchdog = [this](const guard::watchdog_is& item) {
            if (!item.trouble.empty()) log_line("error", "watchdog: " + item.trouble);
            feed(node::watchdog_armed{item.timeout, item.trouble});
        };
        calls.lost = [this] {
            log_line("error", "the guard is gone");
            fail_node("the guard is gone");
            stop(3);
        };
        guard_ = std::make_unique<processes>(options_.guard_fd, std::move(calls));
        // The client owns the descriptor; Asio watches a copy of it.
        guard_socket_.assign(::dup(guard_->fd()));
        watch_guard();
        auto new_request = [this] { return new_host_request(); };
        questions_ =
            std::make_unique<host_questions>(loop_, options_.log_dir + "/plugin-describe.log", *guard_, new_request);
        catalog_ = std::make_unique<plugin_catalog>(*questions_, options_.plugin_host, options_.plugin_dir);
        hosts_ = std::make_unique<plugin_hosts>(
            loop_, host_setup{options_.node, options_.plugin_dir, options_.plugin_host, options_.log_dir}, *guard_,
            new_request,
            [this](node::plugin_answer item) {
                if (!machine_->answered(item)) feed(std::move(item));
            },
            [this](node::plugin_event item) { take_event(std::move(item)); }, log_line);
    }

    // What one read has brought is one turn.
    void take_event(node::plugin_event item) {
        if (events_.empty()) asio::post(loop_, [this] { feed(node::plugin_events{std::exchange(events_, {})}); });
        events_.push_back(std::move(item));
    }

    // Of processes that the core does not know.
    request_id new_host_request() {
        return request_id{(std::uint64_t{store_->identity().boot.incarnation} << 32) + (1U << 31) + next_host_++};
    }

    // SG 7.4: what is detached goes on without all of us.
    [[nodiscard]] bool has_bound_packages() const {
        return node_ && !node_->here().runners().empty() && !node_->lease().is_unbound(node_->look());
    }

    // D9: without its guard nobody ends in time what runs here; the node fails on purpose.
    void fail_node(const std::string& why) const {
        if (!has_bound_packages()) return;
        guard::leave_reset_note(options_.state_dir, why);
        guard::node_resetter resetter({options_.reset_command, options_.allow_reboot});
        auto done = resetter.reset(why, boot_now().time_since_epoch().count());
        log_line("error", done ? *done : done.error().message);
    }

    // Either may hang and never end: the guard on a disk, or stopped by a signal; the store on its disk. Both look well
    // from outside, and nothing of this node would ever end or move again.
    void look_after_parts() {
        constexpr int wakes_guard = 2;      // 1 s
        constexpr int gives_up = 10;        // 5 s
        constexpr int store_leads = 4;      // 2 s
        constexpr int store_gives_up = 60;  // 30 s: as long as a path to the storage may take to be replaced
        int guard_silent = silent_guard_.look(guard_->answered(), guard_->asked() > guard_->answered());
        if (guard_->asked() == guard_->answered()) guard_->ask();
        flush_guard();
        if (guard_silent == wakes_guard) {
            // As the guard does with this daemon: nobody stops it on purpose.
            log_line("warning", "the guard does not answer");
            ::kill(::getppid(), SIGCONT);
        }
        bool lease_over = lease_.packages && boot_now() >= lease_.end;
        if (guard_silent >= gives_up || (guard_silent > wakes_guard && lease_over)) {
            log_line("error", "the guard does not answer: nobody looks after what runs here");
            fail_node("the guard does not answer");
            ::_exit(5);
        }
        auto stored = store_->look();
        int store_silent = silent_store_.look(stored.done, stored.waits);
        if (store_silent >= store_leads) feed(node::store_silent{});
        if (store_silent == gives_up) log_line("warning", "the disk of " + options_.state_dir + " does not answer");
        if (store_silent == store_gives_up) {
            auto why = "the disk of " + options_.state_dir + " does not answer";
            log_line("error", why);
            // Not an orderly end, which needs the disk.
            if (!has_bound_packages()) ::_exit(5);
            guard_->reset(why);
            flush_guard();
        }
        tell_of_rewritten_store(stored.rewrites);
        follow_own_file();
        keep_files_in_force();
        reports_.repeat();
        if (looks_++ % machine_every == 0) {
            machine_->look();
            keep_admin_socket();
            store_->look_at_files();
            units_.look(*node_);
        } else {
            machine_->look_between();
        }
        parts_timer_.expires_after(look_every);
        parts_timer_.async_wait([this](const boost::system::error_code& error) {
            if (!error) look_after_parts();
        });
    }

    void tell_of_rewritten_store(std::uint64_t rewrites) {
        if (std::exchange(rewrites_told_, rewrites) == rewrites) return;
        const auto said =
            "its store in " + options_.state_dir +
            " was removed or overwritten, and the daemon has written it again. To empty a store, stop the "
            "service and run hactl node reset";
        log_line("warning", "this node: " + said);
        files_.configuration_changed();  // its record of the files in force may be gone too
        if (!node_->state().formed()) return;
        feed(node::plugin_event{.event = "store_rewritten", .severity = "warning", .details = {{"said", said}}});
    }

    // Somebody may have emptied /run: administrators and control scripts would ask in vain for ever.
    void keep_admin_socket() {
        if (::access(options_.admin_socket().c_str(), F_OK) == 0 || errno != ENOENT) return;
        (void)::mkdir(options_.run_dir.c_str(), 0711);  // as the guard makes it
        admin_.reset();
        if (auto opened = open_admin_socket(); !opened) return log_line("error", opened.error().message);
        log_line("warning", options_.admin_socket() + " was gone, and is there again");
    }

    void watch_guard() {
        guard_socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                                 [this](const boost::system::error_code& error) {
                                     if (error) return;
                                     guard_->readable();
                                     if (!loop_.stopped()) watch_guard();
                                 });
    }

    void flush_guard() {
        if (!guard_->wants_write() || flushing_) return;
        flushing_ = true;
        guard_socket_.async_wait(asio::posix::stream_descriptor::wait_write,
                                 [this](const boost::system::error_code& error) {
                                     flushing_ = false;
                                     if (error) return;
                                     guard_->writable();
                                     flush_guard();
                                 });
    }

    void start_links(const cluster_keys& keys) {
        link_handlers tell;
        tell.received = [this](std::vector<node::datagram> list) {
            if (!inbox_.put(std::move(list))) return;
            asio::post(loop_, [this] {
                queue_datagrams();
                take_turns(caller::loop);
            });
        };
        tell.log = [this](const std::string& severity, const std::string& text) {
            asio::post(loop_, [severity, text] { log_line(severity, text); });
        };
        tell.keys = [this](key_news item) {
            asio::post(loop_, [this, item = std::move(item)] { key_change_->heard(item); });
        };
        tell.seen = [this](node::links_seen item) {
            asio::post(loop_, [this, item = std::move(item)]() mutable { feed(std::move(item)); });
        };
        links_ = std::make_unique<runtime::links>(options_.node, keys, options_.plugin_dir, std::move(tell));
        auto offered = [this](const std::string& from, const std::string& key) {
            feed(node::plugin_event{
                .event = "key_offered", .severity = "info", .details = {{"by", from}, {"key", key}}});
        };
        key_change_ =
            std::make_unique<key_change>(options_.config_dir, secret::name_of(keys.key), *links_, log_line, offered);
    }

    void start_store() {
        // One turn takes all that is durable by now, so that hundreds of starts don't fill the loop's queue.
        auto stored = [this] {
            const auto seen = store_->look();
            if (std::exchange(stored_told_, seen.done) < seen.done) feed(node::stored{seen.done}, caller::loop);
            // The next look may come too late for the history, if the service is being stopped.
            tell_of_rewritten_store(seen.rewrites);
        };
        store_->start([this, stored](std::uint64_t) { asio::post(loop_, stored); },
                      [this](const std::string& why) {
                          asio::post(loop_, [this, why] {
                              // A failed sync is never tried again: what the page cache holds may not be on the disk.
                              log_line("error", "the store failed: " + why);
                              // SG 7.4: what is detached needs no store, and the next daemon finds out whether it
                              // works.
                              if (!node_ || !node_->lease().is_unbound(node_->look()))
                                  guard_->reset("the store failed: " + why);
                              stop(4);
                          });
                      });
    }

    // Posted: what the kernel says may come while a turn's outputs are being carried out.
    void start_subnets() {
        auto changed = [this](const subnet_view& seen) {
            asio::post(loop_, [this, seen] { feed(node::subnets_seen{seen}); });
        };
        subnets_ = std::make_unique<subnet_watch>(loop_, changed, log_line);
    }

    // A node whose service has stopped counts as heard for another member_timeout.
    [[nodiscard]] bool can_be_asked(const std::string& name) const {
        const auto& state = node_->state();
        return hears(node_->look(boot_now()), name) &&
               (name == options_.node || cluster::stay_of(state, state.find_node(name)) != cluster::stay::stopping);
    }

    void start_surveys() {
        auto first = (std::uint64_t{store_->identity().boot.incarnation} << 32U) + 1;
        auto feeds = [this](node::input item) { feed(std::move(item)); };
        surveys_ = std::make_unique<program_surveys>(
            loop_, options_.node, first, feeds,
            [this](const auto& questions, auto done) { return machine_->look_for_move(questions, std::move(done)); });
        auto run = [this](node::run_process item) {
            guard_->run(as_validation(std::move(item), options_));
            flush_guard();
        };
        script_validations::edge around{options_.node, feeds, run, [this] { return new_host_request(); }};
        validations_ = std::make_unique<script_validations>(loop_, first, std::move(around));
    }

    void start_machine_watch() {
        machine_watch::edge around;
        around.core = [this]() -> const node::node& { return *node_; };
        around.tell = [this](node::strays_seen item) { feed(std::move(item)); };
        around.post = [this](node::plugin_event item) { take_event(std::move(item)); };
        around.call = [this](node::call_plugin item) { hosts_->call_apart(std::move(item)); };
        around.new_request = [this] { return new_host_request(); };
        around.unlocked = [this] { return units_.unlocked(); };
        around.key_in_use = [this] { return key_change_->key_in_use(); };
        around.ask = [this](const auto& where, auto done) { ask_over_networks(where, std::move(done)); };
        // Callers of one catalog share an answer. The watch has its own, so that a command gets no older answer.
        around.load_plugins = [this, own = std::make_shared<plugin_catalog>(*questions_, options_.plugin_host,
                                                                            options_.plugin_dir)](auto done) {
            own->list(std::move(done));
            flush_guard();
        };
        around.renew_probes = [this] {
            hosts_->renew_probes();
            flush_guard();
        };
        machine_ = std::make_unique<machine_watch>(loop_, options_, std::move(around));
    }

    void start_node() {
        const auto& known = store_->identity();
        node::start_info info;
        info.name = options_.node;
        info.boot = known.boot;
        info.store = known.store;
        randombytes_buf(&info.seed, sizeof info.seed);
        info.kernel = known.kernel;
        info.looks_at_programs = true;
        info.log = known.log;
        info.local = known.local;
        info.went_back = known.went_back;
        info.record_lost = known.record_lost;
        info.trouble = known.trouble;
        info.cramped = known.cramped;
        if (!known.trouble.empty()) log_line("error", known.trouble);
        if (!known.cramped.empty()) log_line("error", known.cramped);
        log_line("info", "mainstayd on " + info.name + ", boot " + to_text(info.boot) + ", " + "log up to entry " +
                             std::to_string(info.log.last().value));
        node_ = std::make_unique<node::node>(info, moment());
        read_own_file(info.log.empty());
        perform_outputs();
        arm();
    }

    // The note stays until the log has it, because this daemon may end before it finds a leader.
    void tell_of_reset(const std::string& kernel) {
        auto note = guard::read_reset_note(options_.state_dir);
        if (!note) return;
        // If the machine has not booted since, the reset has failed.
        if (kernel.starts_with(note->kernel) || !node_->state().formed())
            return guard::forget_reset_note(options_.state_dir);
        const std::time_t seconds = note->when_us / 1'000'000;
        std::tm parts{};
        char at[32];
        std::string when(at, std::strftime(at, sizeof at, "%F %T UTC", ::gmtime_r(&seconds, &parts)));
        feed(node::plugin_event{
            .event = "self_reset",
            .severity = "warning",
            .details = {{"at", when}, {"said", note->reason}, {"at_us", std::to_string(note->when_us)}}});
    }

    void tell_of_former_failure() {
        if (options_.former_failure.empty() || !node_->state().formed()) return;
        feed(node::plugin_event{
            .event = "daemon_failed", .severity = "warning", .details = {{"said", options_.former_failure}}});
    }

    // Nothing else tells a node that is in no cluster yet where the others are.
    void read_own_file(bool alone) {
        own_file_seen_ = stamp_of_initial(options_.config_dir);
        auto initial = read_initial(options_.config_dir);
        if (initial) own_file_ = std::move(initial->cluster);
        if (!alone) return;
        if (initial) links_->configure({{*own_file_}, {}});
        initial_problem_ = initial ? missing_node(*own_file_, options_.node) : initial.error().message;
        if (!initial_problem_.empty()) log_line("error", initial_problem_);
    }

    // An administrator mends it, or brings it, and does not think of this service.
    void follow_own_file() {
        if (node_->state().formed() || stamp_of_initial(options_.config_dir) == own_file_seen_) return;
        log_line("info", "cluster.conf has changed and is read again");
        read_own_file(true);
    }

    // Not while this node reads old entries, and not while a change of the links may still take itself back.
    void keep_files_in_force() {
        if (node_->settled() && !node_->state().former_links) files_.follow(node_->state().configuration_text);
    }

    void watch_signals() {
        signals_.add(SIGTERM);
        signals_.add(SIGINT);
        // To others these mean "open your logs anew", and here they would end the daemon.
        for (int number : {SIGHUP, SIGUSR1, SIGUSR2}) std::signal(number, SIG_IGN);
        wait_for_signal();
    }

    void wait_for_signal() {
        signals_.async_wait([this](const boost::system::error_code& error, int) {
            if (error) return;
            std::string waits;
            for (const auto& name : node_->active_packages()) waits += (waits.empty() ? ": " : ", ") + name;
            const auto& state = node_->state();
            const auto* head = state.is_detached(node_->self())
                                   ? "; this node is detached, so these run on unwatched until the service runs again"
                                   : "; packages here";
            log_line("info", "asked to end" + (waits.empty() ? waits : head + waits));
            wait_for_signal();
            feed(node::leave{.with_machine = machine_is_shutting_down()});
        });
    }

    void end_for_good() {
        units_.restore_locks();
        if (!units_.trouble().empty())
            log_line("error", "a lock or a permit of a unit could not be written: " + units_.trouble());
        guard_->shut_down();
        stop(0);
    }

    void stop(int code) {
        exit_code_ = code;
        loop_.stop();
    }

    // ---- the turn ----
    [[nodiscard]] static node::moment moment() { return {boot_now(), wall_now()}; }

    // A datagram can change the configuration, or answer a question. Only the loop's own handlers can bear that during
    // their call. The parts of the daemon may be in the middle of their lists.
    enum class caller : std::uint8_t { loop, part };

    void feed(node::input item, caller from = caller::part) {
        secrets_.hide_in(item);
        inputs_.push_back(std::move(item));
        take_turns(from);
    }

    void queue_datagrams() { std::ranges::move(inbox_.take(), std::back_inserter(inputs_)); }

    void take_turns(caller from) {
        if (turning_ || !node_) return;
        turning_ = true;
        work_off_inputs();
        // After a long turn the beats of the others have waited already. They must not wait for other threads too.
        if (from == caller::loop && !loop_.stopped()) queue_datagrams();
        work_off_inputs();
        turning_ = false;
        arm();
        ::sched_yield();  // the guard and the store have the same real-time priority
    }

    void work_off_inputs() {
        if (inputs_.empty()) return;
        if (auto pause = hardware_clock_.stood_still(boot_now()); pause.count() > 0)
            inputs_.push_front(node::stood_still{pause});
        while (!inputs_.empty()) {
            auto next = std::move(inputs_.front());
            inputs_.pop_front();
            node_->step(next, moment());
            perform_outputs();
        }
    }

    void arm() {
        auto due = node_->deadline();
        auto wait = due == never ? std::int64_t{1'000'000} : std::max<std::int64_t>((due - boot_now()).count(), 0);
        timer_.expires_after(std::chrono::microseconds(wait));
        timer_.async_wait([this](const boost::system::error_code& error) {
            if (!error) feed(node::tick{}, caller::loop);
        });
    }

    void perform_outputs() {
        units_.follow_packages(*node_);
        for (auto& item : node_->take_outputs()) std::visit([this](auto& body) { act(std::move(body)); }, item);
        flush_guard();
    }

    void act(node::send item) { links_->send(std::move(item)); }
    void act(node::publish_beat item) { links_->publish(std::move(item)); }
    void act(node::store item) { store_->write(std::move(item)); }
    void act(node::run_process item) {
        guard_->run(as_part_of_package(std::move(item), options_, node_->state().config));
    }
    void act(const node::kill_process& item) { guard_->kill(item); }
    void act(const node::clear_package& item) {
        guard_->clear(item);
        if (item.part.empty()) machine_->halted(item.package);
    }
    void act(const node::kill_servers& item) {
        guard_->kill(item);
        units_.kill_servers(item.until);
    }
    void act(node::write_log item) {
        item.log_file = log_of_package(options_, node_->state().config, item.package, item.log_file);
        guard_->write_log(item);
    }
    void act(const node::call_plugin& item) {
        units_.plugin_is_called(*node_, item);
        secrets_.plugin_is_called(item);
        hosts_->call(item);
    }
    void act(const node::break_off_calls& item) { hosts_->break_off(item.instance); }
    void act(const node::run_event_sources& item) {
        hosts_->run_event_sources({item.instances.begin(), item.instances.end()});
    }
    void act(const node::set_lease& item) {
        lease_ = item;
        guard_->lease(item);
    }
    void act(const node::reset_node& item) {
        log_line("error", "this node resets itself: " + item.reason);
        guard_->reset(item.reason);
    }
    // The guard starts the next one.
    void act(const node::distrust_store&) {
        store_->distrust();
        stop(6);
    }
    void act(const node::admin_progress& item) {
        auto found = waiting_.find(item.id);
        if (found != waiting_.end()) found->second.progress(item.text);
    }
    void act(const node::admin_done& item) {
        auto found = waiting_.find(item.id);
        if (found == waiting_.end()) return;
        auto handlers = std::move(found->second);
        waiting_.erase(found);
        handlers.done(item);
    }
    void act(const node::happened& item) {
        auto person = !item.actor.contains('@') ? "" : " (" + item.actor + ')';
        log_line(item.severity, "log " + std::to_string(item.index.value) + ": " + item.text + person);
        if (item.event == "self_reset" && item.node == options_.node) guard::forget_reset_note(options_.state_dir);
        if (item.event == "key_changed") key_change_->written_down(item.details);
        if (admin_) admin_->happened(item);
    }
    void act(const node::links_wanted& item) {
        wanted_links wanted{node_->links().configurations(node_->look()), item.since};
        // Not by its name: a node that joins may read entries from before the cluster was renamed.
        if (item.own_file && own_file_) wanted.configurations.push_back(*own_file_);
        links_->configure(std::move(wanted));
    }
    void act(const node::configuration_changed&) {
        secrets_.follow(node_->state());
        hosts_->configure(node_->state().config);
        if (admin_) admin_->follow_configuration();
        files_.configuration_changed();
        machine_->configuration_changed();
        units_.configuration_changed(*node_);
        keep_files_in_force();
        for (const auto& item : node_->state().config.cluster.nodes)
            if (item.name == options_.node) guard_->arm_watchdog(item.watchdog_device, item.watchdog_timeout);
        subnets_->watch(node_->state().monitored_subnets());
    }
    void act(const node::left& item) {
        log_line(item.clean ? "info" : "error", "this node leaves: " + item.text);
        // The next start resets the machine. The Debian package sees this mark, and leaves the service stopped.
        if (!item.clean) (void)replace_file(options_.run_dir + "-halt-failed", item.text + '\n', 0600);
        end_for_good();
    }
    void act(const node::look_at_programs& item) {
        surveys_->look(item);
        if (node::is_of_a_check(item.paths)) machine_->look_at_programs_now();
    }
    void act(const node::programs_told& item) { surveys_->told(item); }
    void act(const node::validate_script& item) { validations_->validate(item); }
    void act(const node::validation_told& item) { validations_->told(item); }
    void act(const node::report_message& item) { reports_.heard(item); }
    void act(const node::trace& item) { log_line(item.severity, item.text); }

    struct waiting {
        progress_handler progress;
        done_handler done;
    };

    options options_;
    asio::io_context loop_;
    asio::steady_timer timer_;
    asio::steady_timer parts_timer_;
    asio::posix::stream_descriptor guard_socket_;
    asio::signal_set signals_;
    bool flushing_ = false;
    bool is_virtual_ = is_virtual_machine();
    const bool has_private_mounts_ = machine::has_private_mounts();
    node::set_lease lease_;  // as the guard was told last
    silent_part silent_guard_;
    silent_part silent_store_;
    std::uint64_t looks_ = 0;
    std::uint64_t rewrites_told_ = 0;
    printed_secrets secrets_;
    request_id door_;                                   // the newest process for users.sock
    static constexpr std::uint64_t machine_every = 10;  // 5 s
    beside beside_{loop_};
    file_follower files_{loop_, options_, log_line};
    unit_keeper units_{loop_, options_};
    node_reports reports_{loop_, options_, [this](node::report_message item) { feed(std::move(item)); }};
    std::unique_ptr<store> store_;
    std::uint64_t stored_told_ = 0;  // the node knows of so many durable writes
    datagram_inbox inbox_;
    std::unique_ptr<processes> guard_;
    hardware_clock hardware_clock_;
    std::unique_ptr<host_questions> questions_;
    std::unique_ptr<plugin_catalog> catalog_;
    std::unique_ptr<program_surveys> surveys_;
    std::unique_ptr<script_validations> validations_;
    std::unique_ptr<plugin_hosts> hosts_;
    std::unique_ptr<runtime::links> links_;
    std::unique_ptr<key_change> key_change_;
    std::unique_ptr<admin_server> admin_;
    std::unique_ptr<subnet_watch> subnets_;
    std::unique_ptr<machine_watch> machine_;
    std::unique_ptr<node::node> node_;
    std::deque<node::input> inputs_;
    bool turning_ = false;
    std::vector<node::plugin_event> events_;
    std::string initial_problem_;
    std::optional<cluster_config> own_file_;  // cluster.conf as it was when this daemon began, or found its cluster
    std::string own_file_seen_;
    std::uint64_t next_admin_ = 1;
    std::uint64_t next_host_ = 1;
    std::map<std::uint64_t, waiting> waiting_;
    int exit_code_ = 0;
};

}  // namespace

int run_daemon(const options& chosen) {
    // Whoever reads what the daemon writes may die at any moment: an error where it is written, not the daemon's end.
    ::signal(SIGPIPE, SIG_IGN);
    secret::leave_no_core();
    try {
        return daemon(chosen).run();
    } catch (const std::exception& error) {
        // Asio and the standard library throw; what reaches this point leaves no way to go on.
        log_line("error", std::string("mainstayd ends: ") + error.what());
        return 5;
    }
}

}  // namespace mainstay::runtime
