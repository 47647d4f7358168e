#include "units/settings.hpp"

#include <systemd/sd-bus.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string_view>

namespace mainstay::units {

namespace {

// Reads the next value, and adds all texts and all set flags in it. Returns false at the end of a container.
bool read_words(sd_bus_message* from, word_list& out, const char* word_for_flag = "yes") {
    char type = 0;
    const char* contents = nullptr;
    if (sd_bus_message_peek_type(from, &type, &contents) <= 0) return false;
    if (contents != nullptr) {
        if (sd_bus_message_enter_container(from, type, contents) <= 0) return false;
        // The third member of a condition is its `!`.
        const bool is_condition = std::string_view(contents) == "sbbsi";
        for (int member = 1; read_words(from, out, is_condition && member == 3 ? "not" : "yes");) ++member;
        return sd_bus_message_exit_container(from) >= 0;
    }
    const char* text = nullptr;
    int flag = 0;
    void* place = type == 's' ? static_cast<void*>(&text) : type == 'b' ? &flag : nullptr;
    if (sd_bus_message_read_basic(from, type, place) <= 0) return false;
    if (text != nullptr || flag != 0) out.emplace_back(text != nullptr ? text : word_for_flag);
    return true;
}

// Each command begins with its program and its words. Then come its flags, if the type has a second list.
std::vector<command> read_commands(sd_bus_message* from, bool has_flags) {
    std::vector<command> out;
    (void)sd_bus_message_enter_container(from, 'v', nullptr);
    (void)sd_bus_message_enter_container(from, 'a', nullptr);
    while (sd_bus_message_enter_container(from, 'r', nullptr) > 0) {
        word_list words;
        word_list flags;
        for (int field = 0; read_words(from, field < 2 ? words : flags); ++field) {
        }
        if (words.size() >= 2)
            out.push_back(
                {words[0], {words.begin() + 2, words.end()}, has_flags ? std::optional(flags) : std::nullopt});
        (void)sd_bus_message_exit_container(from);
    }
    (void)sd_bus_message_exit_container(from);
    (void)sd_bus_message_exit_container(from);
    return out;
}

std::optional<settings> read_settings(sd_bus_message* from) {
    settings out;
    if (sd_bus_message_enter_container(from, 'a', "{sv}") < 0) return {};
    while (sd_bus_message_enter_container(from, 'e', "sv") > 0) {
        const char* key = nullptr;
        const char* type = nullptr;
        if (sd_bus_message_read(from, "s", &key) <= 0 || sd_bus_message_peek_type(from, nullptr, &type) <= 0) return {};
        const std::string name(key);
        if (name.starts_with("Exec") && std::string_view(type).starts_with("a(sas")) {
            // ExecStartEx has the commands of ExecStart, with their flags.
            if (name.ends_with("Ex")) {
                out.commands[name.substr(0, name.size() - 2)] = read_commands(from, true);
            } else {
                out.commands.emplace(name, read_commands(from, false));
            }
        } else if (std::uint32_t mode = 0; name.ends_with("DirectoryMode") && std::string_view(type) == "u") {
            if (sd_bus_message_read(from, "v", "u", &mode) < 0) return {};
            out.values[name] = {std::to_string(mode)};
        } else if (word_list words; read_words(from, words) && !words.empty()) {
            out.values[name] = std::move(words);
        }
        if (sd_bus_message_exit_container(from) < 0) return {};
    }
    return out;
}

// Returns the code of libsystemd.
int ask_for_default_environment(sd_bus* bus, word_list& out) {
    sd_bus_message* answer = nullptr;
    int code =
        sd_bus_get_property(bus, systemd_name, systemd_path, systemd_manager, "Environment", nullptr, &answer, "as");
    if (code >= 0) read_words(answer, out);
    sd_bus_message_unref(answer);
    return code;
}

}  // namespace

bool has_word(const word_list& list, const std::string& word) { return std::count(list.begin(), list.end(), word) > 0; }

bool is_shipped(const std::string& file) { return file.starts_with("/lib/") || file.starts_with("/usr/lib/"); }

bool is_of_the_machine(const std::string& unit) {
    return unit.ends_with(".device") || has_word({"-.mount", "-.slice", "system.slice", "sysinit.target",
                                                  "basic.target", "multi-user.target", "mainstay.service"},
                                                 unit);
}

word_list settings::all(const std::string& name) const {
    auto found = values.find(name);
    return found == values.end() ? word_list() : found->second;
}

word_list settings::all_of(std::initializer_list<const char*> names) const {
    word_list out;
    for (const char* name : names)
        for (auto& word : all(name))
            if (!word.empty()) out.push_back(std::move(word));
    return out;
}

std::string settings::one(const std::string& name) const {
    auto words = all(name);
    return words.empty() ? std::string() : words.front();
}

word_list variables_of(const settings& unit) {
    auto lines = unit.all("DefaultEnvironment");
    std::erase(lines, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin");
    std::erase(lines, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    for (auto& line : unit.all("Environment")) lines.push_back(std::move(line));
    return lines;
}

std::optional<settings> ask_for_settings(sd_bus* bus, const std::string& unit) {
    while (sd_bus_process(bus, nullptr) > 0) {  // else systemd's signals would pile up
    }
    char* path = nullptr;
    if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit.c_str(), &path) < 0) return {};
    const std::unique_ptr<char, void (*)(void*)> path_owner(path, std::free);
    auto is_lost = [bus](int code) { return code == -ETIMEDOUT || code == -EINTR || sd_bus_is_open(bus) <= 0; };
    sd_bus_message* answer = nullptr;
    int code = sd_bus_call_method(bus, systemd_name, path, "org.freedesktop.DBus.Properties", "GetAll", nullptr,
                                  &answer, "s", "");
    const std::unique_ptr<sd_bus_message, sd_bus_message* (*)(sd_bus_message*)> answer_owner(answer,
                                                                                             sd_bus_message_unref);
    if (code < 0) return is_lost(code) ? std::nullopt : std::optional(settings{{}, {}, std::strerror(-code)});
    auto out = read_settings(answer);
    if (!out || ask_for_default_environment(bus, out->values["DefaultEnvironment"]) < 0) return {};
    // The next question is left out where it can't matter, because systemd loads an idle unit again for it.
    auto is_unaffected = [](const auto& item) { return item.first == "ExecStart" || item.second.empty(); };
    if (!unit.ends_with(".service") || std::all_of(out->commands.begin(), out->commands.end(), is_unaffected))
        return out;
    // This setting is deprecated, so systemd tells it only when asked by name.
    int is_set = 0;
    code = sd_bus_get_property_trivial(bus, systemd_name, path, "org.freedesktop.systemd1.Service",
                                       "PermissionsStartOnly", nullptr, 'b', &is_set);
    if (is_set != 0) out->values["PermissionsStartOnly"] = {"yes"};
    return code < 0 && code != -EBADR ? std::nullopt : out;  // EBADR: this systemd has no such setting
}

settings timely_systemd::settings_of(const std::string& unit) {
    if (auto found = known_.find(unit); found != known_.end()) return found->second;
    if (silent_ || ::access("/run/systemd/system", F_OK) != 0) return {};
    // A user who checks files by hand asks over the system bus.
    if (!bus_) bus_ = connect_in_time(::geteuid() == 0 ? bus_kind::private_socket : bus_kind::system);
    auto found = bus_ ? ask_for_settings(bus_.get(), unit) : std::nullopt;
    silent_ = !found;
    if (found) holder_.hold_if_large(*found);
    return known_[unit] = found.value_or(settings());
}

}  // namespace mainstay::units
