// How a process ended, for people: "exit 1, said: no such table".
#pragma once

#include <limits>
#include <string>

#include "node/io.hpp"

namespace mainstay::node {

// The last output of a process, on one line; empty = none.
[[nodiscard]] std::string last_line(const std::string& text);
// Up to three lines of a failed script's output, on one line. The first complaints count most: later ones often come
// from cleaning up. Without a complaint it is the last line.
[[nodiscard]] std::string lines_that_say_why(const std::string& text);

// The exit code of a process that ended while nobody watched it. Its real code is unknown.
inline constexpr std::int32_t unseen_end = std::numeric_limits<std::int32_t>::min();

// The guard and all shells report 126 or 127 if they can't execute a program.
[[nodiscard]] inline bool is_missing_program(const process_exited& item) {
    return item.code == 126 || item.code == 127;
}

[[nodiscard]] std::string how_it_ended(const process_exited& item);
[[nodiscard]] std::string how_it_ended(const plugin_answer& item);
// `disk: no such group`: which part of a package said it.
[[nodiscard]] std::string words_of(const std::string& part, const std::string& said);

}  // namespace mainstay::node
