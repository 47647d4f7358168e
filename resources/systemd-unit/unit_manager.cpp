#include "unit_manager.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "base/unit_name.hpp"
#include "units/rights.hpp"

namespace mainstay::systemd_unit {

namespace {

using clock = std::chrono::steady_clock;

constexpr const char* service = units::systemd_name;
constexpr const char* root = units::systemd_path;
constexpr const char* manager = units::systemd_manager;
constexpr const char* cluster_unit = "mainstay.service";
constexpr std::chrono::seconds cluster_look_period{1};
constexpr const char* any = "org.freedesktop.systemd1.Unit";

struct error_holder {
    sd_bus_error value = SD_BUS_ERROR_NULL;
    error_holder() = default;
    error_holder(const error_holder&) = delete;
    error_holder& operator=(const error_holder&) = delete;
    ~error_holder() { sd_bus_error_free(&value); }
};
using message = std::unique_ptr<sd_bus_message, sd_bus_message* (*)(sd_bus_message*)>;

void check(int code, const std::string& what, const sd_bus_error* told = nullptr) {
    if (code >= 0) return;
    bool said = told != nullptr && told->message != nullptr;
    throw std::runtime_error(what + ": " + (said ? told->message : std::strerror(-code)));
}

constexpr const char* order_drop_in = "50-mainstay.conf";
constexpr const char* served_drop_in = "50-mainstay-served.conf";

constexpr const char* stays_until_halt = "[Unit]\nBefore=mainstay.service\nIgnoreOnIsolate=yes\n";
// For a unit that is ordered after Mainstay. The order above would close a cycle, and systemd might break that by
// leaving out the stop of the cluster.
constexpr const char* stops_first = "[Unit]\nIgnoreOnIsolate=yes\n";

std::filesystem::path drop_in_of(const std::string& unit, const std::string& name) {
    return "/run/systemd/system/" + unit + ".d/" + name;
}

// A full /run leaves a new file empty.
bool has_text(const std::filesystem::path& file) {
    std::error_code wrong;
    auto size = std::filesystem::file_size(file, wrong);
    return !wrong && size > 0;
}

std::string text_of(const std::filesystem::path& file) {
    std::string text;
    std::getline(std::ifstream(file), text, '\0');
    return text;
}

// The tree in which systemd tracks its units: version 2 alone, version 2 beside version 1, or version 1.
std::string control_groups() {
    for (std::string tree : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"})
        if (::access((tree + "/cgroup.procs").c_str(), F_OK) == 0) return tree;
    throw std::runtime_error("the control groups of systemd are not below /sys/fs/cgroup");
}

// A group may go away at any moment. It is empty then.
void collect_processes(const std::filesystem::path& group, std::vector<pid_t>& pids) {
    std::ifstream in(group / "cgroup.procs");
    for (pid_t pid = 0; in >> pid;) pids.push_back(pid);
    in.close();
    std::vector<std::filesystem::path> below;
    std::error_code gone;
    for (std::filesystem::directory_iterator at(group, gone), end; !gone && at != end; at.increment(gone))
        if (std::error_code none; at->is_directory(none)) below.push_back(at->path());
    for (const auto& each : below) collect_processes(each, pids);
}

}  // namespace

unit_manager::unit_manager(const std::function<void()>& when_silent) : bus_(nullptr, sd_bus_flush_close_unref) {
    constexpr std::chrono::milliseconds pause{50};
    constexpr std::chrono::seconds moment{5};  // the socket is away so long at most while systemd replaces itself
    for (auto end = clock::now() + moment;; std::this_thread::sleep_for(pause)) {
        auto begun = clock::now();
        int code = connect();
        if (code >= 0) return;
        // libsystemd gives a connection up after 90 s without an answer, and does not say that this is the reason.
        if (clock::now() - begun > moment) {
            if (when_silent) when_silent();
            end = clock::now() + moment;
        }
        if (clock::now() >= end || ::access("/run/systemd/system", F_OK) != 0) check(code, "systemd can't be asked");
    }
}

// Only root can use this socket. On the system bus any user could send us signals in systemd's name.
int unit_manager::connect() {
    sd_bus* bus = nullptr;
    int code = sd_bus_new(&bus);
    bus_.reset(bus);
    if (code >= 0) code = sd_bus_set_address(bus, "unix:path=/run/systemd/private");
    if (code >= 0) code = sd_bus_set_method_call_timeout(bus, UINT64_MAX);
    if (code >= 0) code = sd_bus_start(bus);
    return code < 0 ? code : sd_bus_call_method(bus, service, root, manager, "Subscribe", nullptr, nullptr, "");
}

// An upgrade of systemd closes the connection. Its jobs go on, and the same request joins the job that is there.
template <class Work>
auto unit_manager::over_upgrades(Work work) {
    for (int tries_left = 5;; --tries_left) {
        try {
            return work();
        } catch (const std::runtime_error&) {
            if (tries_left == 0 || sd_bus_is_open(bus_.get()) > 0) throw;
            *this = unit_manager();
        }
    }
}

int unit_manager::removed(sd_bus_message* told, void* wanted, sd_bus_error* /*error*/) {
    auto& item = *static_cast<job*>(wanted);
    std::uint32_t id = 0;
    const char* path = nullptr;
    const char* unit = nullptr;
    const char* result = nullptr;
    if (sd_bus_message_read(told, "uoss", &id, &path, &unit, &result) >= 0 && item.path == path) item.result = result;
    return 0;
}

std::string unit_manager::run(const char* method, const std::string& unit, const char* mode,
                              std::chrono::milliseconds limit, const reason& give_up) {
    job item;
    sd_bus_slot* raw_slot = nullptr;
    check(sd_bus_match_signal(bus_.get(), &raw_slot, service, root, manager, "JobRemoved", removed, &item),
          "systemd does not tell of its jobs");
    const std::unique_ptr<sd_bus_slot, sd_bus_slot* (*)(sd_bus_slot*)> slot(raw_slot, sd_bus_slot_unref);
    error_holder error;
    sd_bus_message* raw = nullptr;
    int code =
        sd_bus_call_method(bus_.get(), service, root, manager, method, &error.value, &raw, "ss", unit.c_str(), mode);
    const message answer(raw, sd_bus_message_unref);
    check(code, unit, &error.value);
    const char* path = nullptr;
    check(sd_bus_message_read(answer.get(), "o", &path), unit);
    item.path = path;
    // Signals that arrived meanwhile wait in the queue, so we don't miss the end of this job.
    auto end = clock::now() + limit;
    auto look_at_cluster = std::string_view(method) == "StartUnit" ? clock::now() + cluster_look_period : end;
    while (item.result.empty()) {
        int handled = sd_bus_process(bus_.get(), nullptr);
        check(handled, unit);
        if (handled > 0) continue;
        auto now = clock::now();
        if (now >= end) return {};
        if (now >= look_at_cluster) {
            if (waits_for_cluster(unit) && item.result.empty()) return "Mainstay is being stopped";
            if (auto why = give_up ? give_up() : ""; !why.empty() && item.result.empty()) return why;
            look_at_cluster = now + cluster_look_period;
            continue;
        }
        auto left = std::chrono::ceil<std::chrono::microseconds>(std::min(end, look_at_cluster) - now);
        check(sd_bus_wait(bus_.get(), static_cast<std::uint64_t>(left.count())), unit);
    }
    return item.result;
}

// systemd begins no start of a unit that is ordered before mainstay.service while that stops. And mainstay.service does
// not stop before the start has ended.
bool unit_manager::waits_for_cluster(const std::string& unit) {
    return property(path_of(cluster_unit), any, "ActiveState") == "deactivating" &&
           property(path_of(unit), any, "ActiveState") != "activating";
}

bool unit_manager::comes_after_cluster(const std::string& unit) {
    // Mainstay itself is ordered after these targets, and so after all units that they wait for.
    std::set<std::string> seen{unit, "sysinit.target", "basic.target"};
    for (std::vector<std::string> left{unit}; !left.empty() && !seen.contains(cluster_unit);) {
        auto earlier = related(left.back(), {"After"});
        left.pop_back();
        for (auto& name : earlier)
            if (seen.insert(name).second) left.push_back(std::move(name));
    }
    return seen.contains(cluster_unit);
}

std::string unit_manager::against_starting(const std::string& unit) {
    load_drop_ins();
    auto settings_of = [this](const std::string& name) {
        if (const auto* idle = if_idle(name)) return *idle;
        auto found = units::ask_for_settings(bus_.get(), name);
        if (!found) throw std::runtime_error("systemd did not tell the settings of " + name);
        return *found;
    };
    return over_upgrades([&] { return units::against_starting(unit, settings_of); });
}

std::string unit_manager::start(const std::string& unit, std::chrono::milliseconds limit, const reason& give_up) {
    load_drop_ins();
    return over_upgrades([&] { return run("StartUnit", unit, "replace", limit, give_up); });
}

std::string unit_manager::start_alone(const std::string& unit, std::chrono::milliseconds limit) {
    load_drop_ins();
    return over_upgrades([&] { return run("StartUnit", unit, "ignore-dependencies", limit); });
}

bool unit_manager::is_of_cluster(const std::string& unit) { return has_text(drop_in_of(unit, order_drop_in)); }

void unit_manager::let_cluster_stop(const std::string& unit) { keep_in_shutdown(unit, order_drop_in); }

bool unit_manager::keep_in_shutdown(const std::string& unit, const char* drop_in) {
    const auto file = drop_in_of(unit, drop_in);
    const bool is_kept = !comes_after_cluster(unit);
    const std::string wanted = is_kept ? stays_until_halt : stops_first;
    const auto former = text_of(file);
    if (former == wanted) return is_kept;
    if (!former.empty()) std::ofstream(file, std::ios::trunc).close();  // add_drop_in() fills it, and reloads systemd
    try {
        add_drop_in(unit, drop_in, wanted);
    } catch (const std::runtime_error&) {
        if (!former.empty()) std::ofstream(file) << former;  // so that the next look tries again
        throw;
    }
    return is_kept;
}

std::string unit_manager::follow_order(const std::vector<std::string>& units) {
    // Mostly no other unit comes after Mainstay, and one question shows that.
    const auto later = related(cluster_unit, {"Before"});
    const bool may_be_later = std::ranges::any_of(later, [](const auto& name) { return name != "shutdown.target"; });
    std::string first;
    for (const auto& unit : units)
        for (const char* drop_in : {order_drop_in, served_drop_in}) {
            const auto text = text_of(drop_in_of(unit, drop_in));
            if (text.empty() || (!may_be_later && text == stays_until_halt)) continue;
            if (!keep_in_shutdown(unit, drop_in) && first.empty()) first = unit;
        }
    return first;
}

void unit_manager::keep_empty_wholes(const std::string& unit) {
    constexpr const char* name = "50-mainstay-whole.conf";
    for (const auto& whole : related(unit, {"PartOf"}))
        if (whole.ends_with(".service") && !has_drop_in(whole, name) && does_nothing(whole))
            add_drop_in(whole, name, "[Unit]\nIgnoreOnIsolate=yes\n");
}

void unit_manager::keep_until_halt(const std::string& unit) { keep_in_shutdown(unit, served_drop_in); }

void unit_manager::add_drop_in(const std::string& unit, const std::string& name, const std::string& text) {
    auto file = drop_in_of(unit, name);
    if (has_text(file)) return;
    std::error_code wrong;
    const bool was_empty = std::filesystem::exists(file, wrong);  // systemd may have read it so
    std::filesystem::create_directories(file.parent_path(), wrong);
    std::ofstream out(file);
    out << text;
    out.close();
    if (!out) throw std::runtime_error(file.string() + " can't be written");
    if (was_empty) return over_upgrades([&] { reload(); });
    // An instance of a template is read when it is made.
    if (!unit.contains("@.")) written_.emplace_back(unit, file);
}

bool unit_manager::has_drop_in(const std::string& unit, const std::string& name) {
    return has_text(drop_in_of(unit, name));
}

void unit_manager::remove_drop_in(const std::string& unit, const std::string& name) {
    if (::unlink(drop_in_of(unit, name).c_str()) == 0) over_upgrades([&] { reload(); });
}

// A reload takes time, and the owner of a file that a generator reads can stall it. Mostly none is needed: systemd
// forgets a unit that is down and that no other one names, and reads its files anew.
void unit_manager::load_drop_ins() {
    const auto written = std::exchange(written_, {});
    if (!written.empty()) idle_.clear();
    auto is_loaded = [this](const auto& item) {
        const auto told = units::ask_for_settings(bus_.get(), item.first);
        return told && units::has_word(told->all("DropInPaths"), item.second);
    };
    if (!std::all_of(written.begin(), written.end(), is_loaded)) over_upgrades([&] { reload(); });
}

void unit_manager::reload() {
    idle_.clear();
    error_holder error;
    check(sd_bus_call_method(bus_.get(), service, root, manager, "Reload", &error.value, nullptr, ""), "systemd reload",
          &error.value);
}

// Ignore dependencies: during a shutdown, systemd would make the stop wait for Mainstay, which waits for the stop.
std::string unit_manager::stop(const std::string& unit, std::chrono::milliseconds limit) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    // A frozen unit can neither run its stop command nor take a signal. Newer versions of systemd refuse to stop it.
    if (look_at(unit).is_frozen)
        (void)sd_bus_call_method(bus_.get(), service, root, manager, "ThawUnit", nullptr, nullptr, "s", unit.c_str());
    while (limit.count() > 0) {
        auto end = over_upgrades([&] { return run("StopUnit", unit, "ignore-dependencies", limit); });
        // The start of any unit that wants this one cancels the job, and a client can cause that. The stop goes on.
        if (end != "canceled" || look_at(unit).active != "deactivating") return end;
        limit = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    }
    return {};
}

// Empties the queue of signals, so that a user can't fill our memory. systemd sends a signal for each unit that any
// user loads, and libsystemd keeps all signals that arrive while we wait for an answer.
void unit_manager::take_signals() {
    while (sd_bus_process(bus_.get(), nullptr) > 0) {
    }
}

std::string unit_manager::property(const std::string& path, const char* interface, const char* name) {
    take_signals();
    char* text = nullptr;
    error_holder error;
    int code = sd_bus_get_property_string(bus_.get(), service, path.c_str(), interface, name, &error.value, &text);
    const std::unique_ptr<char, void (*)(void*)> owner(text, std::free);
    if (sd_bus_is_open(bus_.get()) <= 0) check(code, name);
    return code < 0 || text == nullptr ? std::string() : std::string(text);
}

bool unit_manager::is_in_memory(const std::string& unit) {
    take_signals();
    error_holder error;
    (void)sd_bus_call_method(bus_.get(), service, root, manager, "GetUnit", &error.value, nullptr, "s", unit.c_str());
    return sd_bus_error_has_name(&error.value, "org.freedesktop.systemd1.NoSuchUnit") == 0;
}

// systemd drops a unit from its memory if that has no job and no process, and no other unit holds it. Then it loads the
// unit and all its parts again for each single question, which takes minutes for a large target. So we hold such a
// unit, or ask only once about it. Returns null for a unit that is in memory.
const units::settings* unit_manager::if_idle(const std::string& unit) {
    if (is_in_memory(unit)) return nullptr;
    if (auto known = idle_.find(unit); known != idle_.end()) return &known->second;
    auto found = units::ask_for_settings(bus_.get(), unit);
    if (found) holder_.hold_if_large(*found);
    if (!found || found->one("ActiveState") != "inactive" || is_in_memory(unit)) return nullptr;
    return &(idle_[unit] = std::move(*found));
}

std::string unit_manager::path_of(const std::string& unit) {
    take_signals();
    error_holder error;
    sd_bus_message* raw = nullptr;
    int code =
        sd_bus_call_method(bus_.get(), service, root, manager, "LoadUnit", &error.value, &raw, "s", unit.c_str());
    const message answer(raw, sd_bus_message_unref);
    check(code, unit, &error.value);
    const char* path = nullptr;
    check(sd_bus_message_read(answer.get(), "o", &path), unit);
    return path;
}

unit_state unit_manager::look_at(const std::string& unit) {
    if (const auto* idle = if_idle(unit))
        return {.load = idle->one("LoadState"),
                .active = "inactive",
                .result = idle->one("Result"),
                .file = idle->one("UnitFileState"),
                .detail = idle->one("SubState"),
                .type = unit.ends_with(".service") ? idle->one("Type") : "",
                .pid_file = idle->one("PIDFile")};
    return over_upgrades([&]() -> unit_state {
        auto path = path_of(unit);
        unsigned restarts = 0;
        (void)sd_bus_get_property_trivial(bus_.get(), service, path.c_str(), "org.freedesktop.systemd1.Service",
                                          "NRestarts", nullptr, 'u', &restarts);
        int was_tried = 0;
        (void)sd_bus_get_property_trivial(bus_.get(), service, path.c_str(), any, "ConditionResult", nullptr, 'b',
                                          &was_tried);
        std::uint64_t active_since = 0;
        (void)sd_bus_get_property_trivial(bus_.get(), service, path.c_str(), any, "ActiveEnterTimestampMonotonic",
                                          nullptr, 't', &active_since);
        return {
            property(path, any, "LoadState"),
            property(path, any, "ActiveState"),
            property(path,
                     unit.ends_with(".socket") ? "org.freedesktop.systemd1.Socket" : "org.freedesktop.systemd1.Service",
                     "Result"),
            property(path, any, "UnitFileState"),
            property(path, any, "SubState"),
            restarts,
            property(path, "org.freedesktop.systemd1.Service", "Type"),
            property(path, "org.freedesktop.systemd1.Service", "PIDFile"),
            was_tried != 0,
            active_since,
            property(path, any, "FreezerState") == "frozen"};
    });
}

std::vector<std::string> unit_manager::related(const std::string& unit, std::initializer_list<const char*> lists) {
    if (const auto* idle = if_idle(unit)) return idle->all_of(lists);
    return over_upgrades([&] {
        std::vector<std::string> names;
        auto path = path_of(unit);
        for (const char* list : lists) {
            sd_bus_message* raw = nullptr;
            int code = sd_bus_get_property(bus_.get(), service, path.c_str(), any, list, nullptr, &raw, "as");
            if (code == -EBADR &&
                units::has_word({"Upholds", "UpheldBy", "PropagatesStopTo", "StopPropagatedFrom"}, list))
                continue;  // they came with systemd 249
            check(code, unit);
            const message answer(raw, sd_bus_message_unref);
            check(sd_bus_message_enter_container(raw, 'a', "s"), unit);
            for (const char* name = nullptr; sd_bus_message_read(raw, "s", &name) > 0;) names.emplace_back(name);
        }
        return names;
    });
}

bool unit_manager::does_nothing(const std::string& unit) {
    return runs_only_true(unit, {"ExecStartPre", "ExecStart", "ExecStartPost", "ExecStop"});
}

bool unit_manager::has_stop_command(const std::string& unit) {
    return !runs_only_true(unit, {"ExecStop", "ExecStopPost"});
}

bool unit_manager::runs_only_true(const std::string& unit, const std::vector<const char*>& lists) {
    for (const char* list : lists)
        for (const auto& each : commands(unit, list))
            if (each.program != "true") return false;
    return true;
}

std::vector<unit_command> unit_manager::commands(const std::string& unit, const char* list) {
    return over_upgrades([&] {
        sd_bus_message* raw = nullptr;
        check(sd_bus_get_property(bus_.get(), service, path_of(unit).c_str(), "org.freedesktop.systemd1.Service", list,
                                  nullptr, &raw, "a(sasbttttuii)"),
              unit);
        const message answer(raw, sd_bus_message_unref);
        check(sd_bus_message_enter_container(raw, 'a', "(sasbttttuii)"), unit);
        std::vector<unit_command> out;
        while (sd_bus_message_enter_container(raw, 'r', "sasbttttuii") > 0) {
            const char* program = nullptr;
            int is_ignored = 0;
            int status = 0;
            check(sd_bus_message_read(raw, "s", &program), unit);
            units::word_list words;
            check(sd_bus_message_enter_container(raw, 'a', "s"), unit);
            for (const char* word = nullptr; sd_bus_message_read(raw, "s", &word) > 0;) words.emplace_back(word);
            check(sd_bus_message_exit_container(raw), unit);
            std::uint64_t begun = 0;
            check(sd_bus_message_read(raw, "bt", &is_ignored, &begun), unit);
            check(sd_bus_message_skip(raw, "tttui"), unit);
            check(sd_bus_message_read(raw, "i", &status), unit);
            check(sd_bus_message_exit_container(raw), unit);
            out.push_back({std::filesystem::path(program).filename(), std::move(words), status != 0 && is_ignored == 0,
                           status != 0 && is_ignored != 0, begun != 0});
        }
        return out;
    });
}

bool unit_manager::remains_after_exit(const std::string& unit) {
    return over_upgrades([&] {
        int remains = 0;
        check(
            sd_bus_get_property_trivial(bus_.get(), service, path_of(unit).c_str(), "org.freedesktop.systemd1.Service",
                                        "RemainAfterExit", nullptr, 'b', &remains),
            unit);
        return remains != 0;
    });
}

bool unit_manager::stops_when_unneeded(const std::string& unit) {
    return over_upgrades([&] {
        int value = 0;
        (void)sd_bus_get_property_trivial(bus_.get(), service, path_of(unit).c_str(), any, "StopWhenUnneeded", nullptr,
                                          'b', &value);
        return value != 0;
    });
}

// systemd forgets at each reload that a socket has started these, so they are found by their name.
bool unit_manager::is_accepting_socket(const std::string& unit) {
    if (!unit.ends_with(".socket")) return false;
    return over_upgrades([&] {
        int value = 0;
        (void)sd_bus_get_property_trivial(bus_.get(), service, path_of(unit).c_str(), "org.freedesktop.systemd1.Socket",
                                          "Accept", nullptr, 'b', &value);
        return value != 0;
    });
}

std::vector<std::string> unit_manager::connections_of(const std::string& socket) {
    if (!is_accepting_socket(socket)) return {};
    std::string pattern;
    for (char c : socket.substr(0, std::min(socket.find('@'), socket.rfind('.')))) pattern += c == '\\' ? '?' : c;
    return active_units(pattern + "@*.service");
}

std::vector<std::string> unit_manager::active_units(const std::string& pattern) {
    return over_upgrades([&] {
        std::vector<std::string> names;
        sd_bus_message* raw = nullptr;
        check(sd_bus_call_method(bus_.get(), service, root, manager, "ListUnitsByPatterns", nullptr, &raw, "asas", 4,
                                 "active", "activating", "deactivating", "reloading", 1, pattern.c_str()),
              pattern);
        const message answer(raw, sd_bus_message_unref);
        check(sd_bus_message_enter_container(raw, 'a', "(ssssssouso)"), pattern);
        for (const char* name = nullptr; sd_bus_message_enter_container(raw, 'r', "ssssssouso") > 0;) {
            check(sd_bus_message_read(raw, "s", &name), pattern);
            names.emplace_back(name);
            check(sd_bus_message_skip(raw, "sssssouso"), pattern);
            check(sd_bus_message_exit_container(raw), pattern);
        }
        return names;
    });
}

std::string unit_manager::real_name(const std::string& unit) {
    const auto* idle = if_idle(unit);
    auto name = idle != nullptr ? idle->one("Id") : over_upgrades([&] { return property(path_of(unit), any, "Id"); });
    return name.empty() ? unit : name;
}

bool unit_manager::runs_as_root(const std::string& unit) {
    auto user = over_upgrades([&] { return property(path_of(unit), "org.freedesktop.systemd1.Service", "User"); });
    return user.empty() || user == "root" || user == "0";
}

bool unit_manager::has_limit(const std::string& unit, const char* name) {
    return over_upgrades([&] {
        std::uint64_t limit = 0;
        check(sd_bus_get_property_trivial(bus_.get(), service, path_of(unit).c_str(),
                                          "org.freedesktop.systemd1.Service", name, nullptr, 't', &limit),
              unit);
        return limit != UINT64_MAX;
    });
}

std::string unit_manager::pam_name(const std::string& unit) {
    return over_upgrades([&] { return property(path_of(unit), "org.freedesktop.systemd1.Service", "PAMName"); });
}

// Empty for a unit that can't have processes, and for a stopped one that has none left.
std::string unit_manager::group_of(const std::string& unit) {
    if (const auto* idle = if_idle(unit); idle != nullptr && idle->one("ControlGroup").empty()) return {};
    auto kind = unit.substr(unit.rfind('.') + 1);
    kind.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(kind.front())));
    const auto interface = std::string(service) + '.' + kind;
    auto group = over_upgrades([&] { return property(path_of(unit), interface.c_str(), "ControlGroup"); });
    return group.empty() ? group : control_groups() + group;
}

// Not by GetUnitProcesses: its answer has the command lines, so a user can make it too large for D-Bus.
std::vector<pid_t> unit_manager::processes(const std::string& unit) {
    std::vector<pid_t> pids;
    if (auto group = group_of(unit); !group.empty()) collect_processes(group, pids);
    return pids;
}

// With Delegate= a user can nest groups so deep that no path reaches them. Version 2 tells of those too.
bool unit_manager::is_populated(const std::string& unit) {
    auto group = group_of(unit);
    if (group.empty()) return false;
    std::ifstream events(group + "/cgroup.events");
    for (std::string line; std::getline(events, line);)
        if (line.starts_with("populated ")) return line != "populated 0";
    return !processes(unit).empty();
}

void unit_manager::forget_failures(const std::string& unit) {
    (void)sd_bus_call_method(bus_.get(), service, root, manager, "ResetFailedUnit", nullptr, nullptr, "s",
                             unit.c_str());
}

pid_t unit_manager::running_command(const std::string& unit) {
    std::uint32_t pid = 0;
    (void)sd_bus_get_property_trivial(bus_.get(), service, path_of(unit).c_str(), "org.freedesktop.systemd1.Service",
                                      "ControlPID", nullptr, 'u', &pid);
    return static_cast<pid_t>(pid);
}

void unit_manager::kill(const std::string& unit, int signal) {
    (void)sd_bus_call_method(bus_.get(), service, root, manager, "KillUnit", nullptr, nullptr, "ssi", unit.c_str(),
                             "all", signal);
    // systemd does not reach those deep groups either.
    if (auto group = signal == SIGKILL ? group_of(unit) : ""; !group.empty())
        std::ofstream(group + "/cgroup.kill") << 1;
}

// The daemon gives the unit a condition: a file that exists only while the package runs here.
bool unit_manager::is_locked(const std::string& path) {
    sd_bus_message* raw = nullptr;
    check(sd_bus_get_property(bus_.get(), service, path.c_str(), any, "Conditions", nullptr, &raw, "a(sbbsi)"), path);
    const message answer(raw, sd_bus_message_unref);
    check(sd_bus_message_enter_container(raw, 'a', "(sbbsi)"), path);
    const char* kind = nullptr;
    const char* file = nullptr;
    for (int trigger = 0, negated = 0, last = 0;
         sd_bus_message_read(raw, "(sbbsi)", &kind, &trigger, &negated, &file, &last) > 0;) {
        bool is_lock = std::string_view(kind) == "ConditionPathExists" && trigger == 0 && negated == 0 &&
                       std::string_view(file).starts_with(unit_permits);
        if (is_lock && ::access(file, F_OK) != 0 && errno == ENOENT) return true;
    }
    return false;
}

// In the middle of a restart a unit is inactive too, but it has a job. systemd will skip the job of a locked unit.
bool unit_manager::has_ended(const std::string& path) {
    auto is_down = [&] {
        auto state = property(path, any, "ActiveState");
        return state == "inactive" || state == "failed";
    };
    if (!is_down()) return false;
    sd_bus_message* raw = nullptr;
    check(sd_bus_get_property(bus_.get(), service, path.c_str(), any, "Job", nullptr, &raw, "(uo)"), path);
    const message answer(raw, sd_bus_message_unref);
    std::uint32_t id = 0;
    const char* job_path = nullptr;
    check(sd_bus_message_read(answer.get(), "(uo)", &id, &job_path), path);
    return (id == 0 || is_locked(path)) && is_down();
}

bool unit_manager::is_down_for_good(const std::string& unit) {
    return if_idle(unit) != nullptr || over_upgrades([&] { return has_ended(path_of(unit)); });
}

bool unit_manager::wait_for_end(const std::string& unit, int cancel) {
    auto path = path_of(unit);
    auto* bus = bus_.get();
    check(sd_bus_match_signal(bus, nullptr, service, path.c_str(), nullptr, "PropertiesChanged", nullptr, nullptr),
          unit);
    check(sd_bus_match_signal(bus, nullptr, service, root, manager, "JobRemoved", nullptr, nullptr), unit);
    while (!has_ended(path)) {
        // A signal that came while we asked is in the queue already, and poll would not see it.
        int handled = sd_bus_process(bus, nullptr);
        check(handled, unit);
        std::array<pollfd, 2> wanted{{{cancel, POLLIN, 0}, {sd_bus_get_fd(bus), POLLIN, 0}}};
        (void)::poll(wanted.data(), wanted.size(), handled > 0 ? 0 : -1);
        if (wanted[0].revents != 0) return false;
    }
    return true;
}

}  // namespace mainstay::systemd_unit
