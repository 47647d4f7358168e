// What the plugin remembers of a unit until the next boot. Each note is a file, because this process ends with the
// daemon. The files are not beside the unit's drop-ins, because `systemctl revert` removes all that is there.
#pragma once

#include <string>

namespace mainstay::systemd_unit {

class unit_note {
public:
    constexpr explicit unit_note(const char* kind) : kind_(kind) {}

    [[nodiscard]] std::string file(const std::string& unit) const;  // its directory exists, and is for root only
    [[nodiscard]] bool is_set(const std::string& unit) const;
    void add(const std::string& unit, const std::string& line) const;
    void set(const std::string& unit) const;
    void clear(const std::string& unit) const;

private:
    const char* kind_;
};

}  // namespace mainstay::systemd_unit
