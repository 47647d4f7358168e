// Turns the lines of Serviceguard's files into our keywords, and says of each line what became of it. Every file that
// people write goes through here before it is read. The canonical text in the log does not.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/address.hpp"
#include "model/syntax/lexer.hpp"

namespace mainstay::serviceguard {

// What $SGCONF and $SGRUN stand for. They are the same on every machine, so that a file means the same on all nodes.
inline constexpr std::string_view conf_directory = "/etc/cmcluster";
inline constexpr std::string_view run_directory = "/var/lib/cmcluster";

enum class fate { kept, translated, not_needed, refused };

struct translated_line {
    statement from;
    fate what = fate::kept;
    std::vector<statement> to;             // what is read in its place
    std::string why = {};                  // empty for a line that is kept
    std::vector<std::string> advice = {};  // lines that the administrator may write instead
    bool reported = false;                 // `cluster check` shows it too: as an error if refused, else as a warning
};

// `here` has the addresses of this machine with their prefixes: Serviceguard's files name no prefix. The result is in
// the order in which it must be read, which is not always that of the file.
[[nodiscard]] std::vector<translated_line> translate(std::vector<statement> file, std::span<const ip_subnet> here);

// `why`, followed by the advice on lines of its own.
[[nodiscard]] std::string message_of(const translated_line& line);

// The generic resource that stands for an EMS resource: vg_vg01_pv_summary for /vg/vg01/pv_summary.
[[nodiscard]] std::string generic_name_of(std::string_view ems_resource);

}  // namespace mainstay::serviceguard
