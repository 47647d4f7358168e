// Why the check doubts something that root runs. A user may choose words in the text of a doubt, such as the name of a
// file. So no decision may depend on that text.
#pragma once

#include <cstdint>

namespace mainstay {

// Nodes send it in the place of an errno, so the numbers are negative. A former build always sends 0.
enum class doubt_kind : std::int32_t {
    of_a_user = 0,  // a user may change a file now. The other kinds name no such file
    code = -1,
    unknown_setting = -2,
    later_owner = -3,
};

}  // namespace mainstay
