// The GUID that each BMC had at the first login. BMCs often share a password, so a login alone does not show which of
// them has answered. Probes and fences run in different processes, so the GUIDs stand in files beside the password.
#pragma once

#include <filesystem>
#include <string>

namespace mainstay::ipmi {

class known_guids {
public:
    // `place` is the address and port of one BMC.
    known_guids(const std::string& password_file, const std::string& place);

    void remember(const std::string& guid) const;
    [[nodiscard]] bool is_known() const;
    // Also true while no GUID is known yet.
    [[nodiscard]] bool fits(const std::string& guid) const;
    [[nodiscard]] std::string file() const { return file_; }

private:
    std::filesystem::path file_;
};

}  // namespace mainstay::ipmi
