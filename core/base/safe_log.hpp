// Root writes no log into a directory that a user may change. Such a log goes into Mainstay's own directory.
#pragma once

#include <algorithm>
#include <string>

namespace mainstay {

// Its name there: /srv/app/app.log becomes _srv_app_app.log.
[[nodiscard]] inline std::string safe_log_name(std::string path) {
    constexpr std::size_t name_max = 240;
    std::replace(path.begin(), path.end(), '/', '_');
    return path.substr(0, name_max);
}

}  // namespace mainstay
