#include "guard/environments.hpp"

#include <algorithm>

namespace mainstay::guard {

namespace {

constexpr std::string_view mark_variable = "MAINSTAY_PROCESS=";
constexpr std::string_view call_variable = "MAINSTAY_CALL=";
constexpr std::size_t environment_bytes_max = 256U << 10U;
constexpr std::chrono::milliseconds slow{100};  // for all processes of one user
constexpr int pause_factor = 20;                // so a slow user gets a twentieth of the guard's time
constexpr std::chrono::seconds all_users_max{1};

// A user can give thousands of processes a large environment, and the guard's memory is locked.
std::string only_marks(std::string_view environment) {
    constexpr std::size_t mark_max = 512;
    std::string_view mark;
    std::string_view call;
    while (!environment.empty()) {
        auto entry = environment.substr(0, environment.find('\0'));
        if (entry.starts_with(mark_variable)) mark = entry;
        if (entry.starts_with(call_variable)) call = entry;
        environment.remove_prefix(std::min(entry.size() + 1, environment.size()));
    }
    return std::string(mark.substr(0, mark_max)).append(1, '\0').append(call.substr(0, mark_max));
}

bool read_with(timely_reader& reader, const std::string& proc, const std::vector<process_info*>& processes) {
    std::vector<std::string> paths;
    paths.reserve(processes.size());
    for (const auto* process : processes) paths.push_back(proc + '/' + std::to_string(process->pid) + "/environ");
    auto found = reader.read(paths, environment_bytes_max, only_marks);
    for (std::size_t i = 0; i < processes.size(); ++i) {
        if (is_our_trouble(found[i].error)) return false;
        read_marks(found[i].text, *processes[i]);
    }
    return true;
}

}  // namespace

void read_marks(std::string_view environment, process_info& out) {
    std::string_view call;
    while (!environment.empty()) {
        auto entry = environment.substr(0, environment.find('\0'));
        if (entry.substr(0, mark_variable.size()) == mark_variable) out.mark = entry.substr(mark_variable.size());
        if (entry.substr(0, call_variable.size()) == call_variable) call = entry.substr(call_variable.size());
        environment.remove_prefix(std::min(entry.size() + 1, environment.size()));
    }
    if (!call.empty()) out.call = call_mark(out.mark.substr(0, out.mark.find('/')), call);
}

bool environments::read(const std::string& proc, const std::vector<process_info*>& processes) {
    std::vector<process_info*> needed;
    std::map<uid_t, std::vector<process_info*>> by_user;
    for (auto* process : processes) {
        // If such a process is left out, the halt of its package still finds it.
        bool is_known = process->brand != 0 || process->in_package_group;
        (is_known && process->user != 0 ? by_user[process->user] : needed).push_back(process);
    }
    if (!read_with(needed_, proc, needed)) return false;
    const auto begin = clock::now();
    std::erase_if(
        users_, [&](const auto& item) { return !by_user.contains(item.first) && item.second.left_out_until < begin; });
    for (const auto& [number, theirs] : by_user) {
        auto& user = users_[number];
        const auto start = clock::now();
        if (start < user.left_out_until || start > begin + all_users_max) continue;
        if (!read_with(user.reader, proc, theirs)) return false;
        if (auto took = clock::now() - start; took > slow) user.left_out_until = start + took * pause_factor;
    }
    return true;
}

}  // namespace mainstay::guard
