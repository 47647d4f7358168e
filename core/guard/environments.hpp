// Reads the marks in the environments of processes. A user can make the environments of their own processes slow to
// read, or block them. That must not cost the guard much time, nor hide the marks of anybody else. So each user's
// processes are read apart, and a user whose processes were slow is left out for a while.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "guard/process_tree.hpp"
#include "guard/timely_reader.hpp"

namespace mainstay::guard {

class environments {
public:
    // Sets `mark` and `call` of the processes that it could read. Returns false if we ran out of descriptors or memory.
    [[nodiscard]] bool read(const std::string& proc, const std::vector<process_info*>& processes);

private:
    using clock = std::chrono::steady_clock;

    struct of_user {
        timely_reader reader{std::chrono::milliseconds(250)};
        clock::time_point left_out_until;
    };

    timely_reader needed_;  // for root's processes, and for those that nothing else identifies
    std::map<uid_t, of_user> users_;
};

// Takes the marks from the text of /proc/PID/environ.
void read_marks(std::string_view environment, process_info& out);

}  // namespace mainstay::guard
