// What a script needs that was written for Serviceguard: the shell that it expects, and the variables that lead it to
// Serviceguard's files. Ours are in core/serviceguard.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace mainstay::guard {

// SGCONFFILE, SGCONF, SGSBIN, SG_UTILS and the others.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> serviceguard_environment();

// Returns the beginning of a file that may be a script; empty if it can't be read. It waits for the disk.
[[nodiscard]] std::string script_text(const std::string& path);

// Waits some seconds while somebody writes the program, or the first program of a shell's line.
void await_writer(const std::vector<std::string>& argv);

// Puts a shell before the script if its own first line names none, or the wrong one (base/script_text.hpp). For
// `/bin/sh -c LINE` it does so for the first program of LINE. It waits for the disk.
[[nodiscard]] std::vector<std::string> with_fitting_shell(std::vector<std::string> argv);

// For a service. `pkill -HUP -u USER` is meant for the server, and must not end the shell above it.
[[nodiscard]] std::vector<std::string> outlasting_reloads(std::vector<std::string> argv);

}  // namespace mainstay::guard
