// The part of org.freedesktop.systemd1 that a package needs. Blocks; one thread.
#pragma once

#include <systemd/sd-bus.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "units/settings.hpp"

namespace mainstay::systemd_unit {

struct unit_state {
    std::string load;       // loaded, not-found, masked
    std::string active;     // active, activating, deactivating, inactive, failed, reloading
    std::string result;     // why it has failed: exit-code, timeout, ...
    std::string file;       // enabled, disabled, static
    std::string detail;     // running, exited, auto-restart
    unsigned restarts = 0;  // by its own Restart=
    std::string type;       // of a service: simple, oneshot, ...
    std::string pid_file;
    bool was_tried = false;          // systemd has tried to start it, and its conditions were met
    std::uint64_t active_since = 0;  // on the monotonic clock, in microseconds
    bool is_frozen = false;
};

struct unit_command {
    std::string program;  // without its directory
    units::word_list words;
    bool has_failed = false;  // at its last run, and the unit does not ignore that. A reload makes systemd forget it
    bool has_ignored_failure = false;
    bool has_run = false;  // since the start of the unit, and since the last reload
};

// Errors are exceptions with a sentence; the plugin boundary turns them into an answer.
class unit_manager {
public:
    // Any user can stall systemd for minutes. If a halt gave up then, its package could start nowhere. So each request
    // waits as long as it takes, and the daemon's time limits apply. `when_silent` is called every 90 s of a wait for
    // the connection.
    explicit unit_manager(const std::function<void()>& when_silent = {});

    [[nodiscard]] unit_state look_at(const std::string& unit);
    // The units in these lists of its properties: "Wants", "ConsistsOf".
    [[nodiscard]] std::vector<std::string> related(const std::string& unit, std::initializer_list<const char*> lists);
    // True for a service whose only command is `true`.
    [[nodiscard]] bool does_nothing(const std::string& unit);
    [[nodiscard]] bool stops_when_unneeded(const std::string& unit);
    [[nodiscard]] bool has_stop_command(const std::string& unit);
    [[nodiscard]] std::vector<unit_command> commands(const std::string& unit, const char* list);  // of a service
    [[nodiscard]] bool remains_after_exit(const std::string& unit);
    [[nodiscard]] bool is_accepting_socket(const std::string& unit);  // Accept=yes
    // For a socket with Accept=yes: the services that serve its connections now.
    [[nodiscard]] std::vector<std::string> connections_of(const std::string& socket);
    [[nodiscard]] std::vector<std::string> active_units(const std::string& pattern);
    [[nodiscard]] std::string real_name(const std::string& unit);  // of an alias; else `unit`
    [[nodiscard]] bool runs_as_root(const std::string& unit);
    [[nodiscard]] bool has_limit(const std::string& unit, const char* name);  // false for "infinity"
    [[nodiscard]] std::string pam_name(const std::string& unit);
    [[nodiscard]] std::vector<pid_t> processes(const std::string& unit);
    [[nodiscard]] pid_t running_command(const std::string& unit);  // of a service, such as its ExecStop=; 0 = none
    [[nodiscard]] bool is_populated(const std::string& unit);      // also by processes that processes() misses
    [[nodiscard]] bool is_down_for_good(const std::string& unit);  // and no job will start it
    // Like `systemctl reset-failed`. Else earlier starts count against the unit's StartLimitBurst=.
    void forget_failures(const std::string& unit);
    void kill(const std::string& unit, int signal);
    // Makes systemd leave the unit alone at shutdown until the cluster has halted its packages in their order. This
    // lasts until the next boot.
    void let_cluster_stop(const std::string& unit);
    // An administrator may order these running units after Mainstay at any time, also by enabling some other unit.
    // Returns one that is ordered so, and that a shutdown would stop before its halt; or empty.
    [[nodiscard]] std::string follow_order(const std::vector<std::string>& units);
    // Debian's postgresql.service is only a name for its instances. If `systemctl isolate` stopped it, they would stop.
    void keep_empty_wholes(const std::string& unit);
    // The same order for the service of a socket. That may be down while its package runs, so it is not `of_cluster`.
    void keep_until_halt(const std::string& unit);
    [[nodiscard]] static bool is_of_cluster(const std::string& unit);  // let_cluster_stop() was called for it
    void load_drop_ins();                                              // a start does that by itself
    // Adds settings to a unit until the next boot. They count from its next start().
    void add_drop_in(const std::string& unit, const std::string& name, const std::string& text);
    [[nodiscard]] static bool has_drop_in(const std::string& unit, const std::string& name);
    void remove_drop_in(const std::string& unit, const std::string& name);  // that counts at once
    // Returns why the start would let a user become root, or empty.
    [[nodiscard]] std::string against_starting(const std::string& unit);
    // These wait for systemd's job, and return "done" or its other result. Empty if it takes longer than `limit`.
    // A start asks `give_up` every second, and returns its answer if that is not empty.
    using reason = std::function<std::string()>;
    [[nodiscard]] std::string start(const std::string& unit, std::chrono::milliseconds limit,
                                    const reason& give_up = {});
    [[nodiscard]] std::string start_alone(const std::string& unit, std::chrono::milliseconds limit);
    [[nodiscard]] std::string stop(const std::string& unit, std::chrono::milliseconds limit);
    // True when the unit is down and systemd is not about to start it again. False when `cancel` becomes readable.
    [[nodiscard]] bool wait_for_end(const std::string& unit, int cancel);

private:
    [[nodiscard]] bool runs_only_true(const std::string& unit, const std::vector<const char*>& lists);
    [[nodiscard]] int connect();
    void reload();
    void take_signals();
    template <class Work>
    auto over_upgrades(Work work);
    [[nodiscard]] bool is_in_memory(const std::string& unit);
    [[nodiscard]] const units::settings* if_idle(const std::string& unit);
    [[nodiscard]] std::string path_of(const std::string& unit);
    [[nodiscard]] std::string group_of(const std::string& unit);
    [[nodiscard]] bool is_locked(const std::string& path);
    [[nodiscard]] bool has_ended(const std::string& path);
    [[nodiscard]] bool waits_for_cluster(const std::string& unit);
    bool keep_in_shutdown(const std::string& unit, const char* drop_in);
    [[nodiscard]] bool comes_after_cluster(const std::string& unit);
    struct job {
        std::string path;
        std::string result;
    };
    std::string run(const char* method, const std::string& unit, const char* mode, std::chrono::milliseconds limit,
                    const reason& give_up = {});
    [[nodiscard]] std::string property(const std::string& path, const char* interface, const char* name);
    static int removed(sd_bus_message* message, void* wanted, sd_bus_error* error);

    std::unique_ptr<sd_bus, sd_bus* (*)(sd_bus*)> bus_;
    std::map<std::string, units::settings> idle_;  // see if_idle()
    units::unit_holder holder_;
    std::vector<std::pair<std::string, std::string>> written_;  // units, and drop-ins that systemd may not have read
};

}  // namespace mainstay::systemd_unit
