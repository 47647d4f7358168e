// Processes that keep something busy: finding them, naming them, ending them.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace mainstay::kit {

struct process {
    pid_t pid = 0;
    std::string name;   // of the program
    bool ours = false;  // part of Mainstay; ending the guard would reset the node
    bool of_root = false;
    std::string start;  // tells it from a later process with the same pid
};

// Returns the processes for which `holds("/proc/4711")` is true, except our own and pid 1. After some seconds it looks
// only at root's processes, because a user can make each look slow.
[[nodiscard]] std::vector<process> processes_that(const std::function<bool(const std::string&)>& holds);

// Root's calls of a script with restart, try-restart or force-reload. `call` is its path and the arguments before that.
[[nodiscard]] std::vector<process> restarts_by_hand(const std::vector<std::string>& call);

// Sends SIGTERM to the processes that `find` returns, except parts of Mainstay, and SIGKILL to those still there after
// `patience`. Returns when they are gone or can't be ended.
void end_processes(const std::function<std::vector<process>()>& find, std::chrono::milliseconds patience);

// The same for these processes, their children, and so on.
void end_with_descendants(const std::vector<process>& roots, std::chrono::milliseconds patience);

// "sleep (pid 4711), sh (pid 4712)"; at most a few.
[[nodiscard]] std::string list_of(const std::vector<process>& list);

// The names in a directory; nothing when it can't be read.
[[nodiscard]] std::vector<std::string> entries_of(const std::string& directory);

// Where a symbolic link points; empty when it is none.
[[nodiscard]] std::string link_target(const std::string& path);

}  // namespace mainstay::kit
