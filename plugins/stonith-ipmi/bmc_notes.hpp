// What this node has learned about a BMC. Probes and fences run in different processes, so the notes are files beside
// the password.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace mainstay::ipmi {

class bmc_notes {
public:
    // `place` is the address and port of one BMC.
    bmc_notes(const std::string& password_file, const std::string& place);

    // BMCs often share a password, so only the GUID of the first login shows which of them answers.
    void remember(const std::string& guid) const;
    [[nodiscard]] bool is_known() const;
    // Also true while no GUID is known yet.
    [[nodiscard]] bool fits(const std::string& guid) const;
    [[nodiscard]] std::string file() const { return file_; }

    // The BMC accepts unsigned sessions, and has given this account its level. The note stays until an administrator
    // removes it, because anybody on the way can forge a later refusal of such a session.
    void remember_unsigned(const std::string& account) const;
    [[nodiscard]] bool is_unsigned(const std::string& account) const;
    [[nodiscard]] std::string unsigned_file() const { return file() + ".unsigned"; }

    // What the name server has last said about the BMC's name.
    void remember_addresses(const std::vector<std::string>& all) const;
    [[nodiscard]] std::vector<std::string> addresses() const;

private:
    std::filesystem::path file_;
};

}  // namespace mainstay::ipmi
