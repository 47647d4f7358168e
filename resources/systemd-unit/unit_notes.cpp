#include "unit_notes.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

namespace mainstay::systemd_unit {

std::string unit_note::file(const std::string& unit) const {
    std::string path = "/run/mainstay-notes/";
    (void)::mkdir(path.c_str(), 0700);
    (void)::mkdir(path.append(kind_).c_str(), 0700);
    path += '/' + unit;
    auto of_earlier_build = "/run/systemd/system/" + unit + ".d/mainstay-" + kind_;
    if (::access(of_earlier_build.c_str(), F_OK) == 0 && std::rename(of_earlier_build.c_str(), path.c_str()) != 0)
        return of_earlier_build;
    return path;
}

bool unit_note::is_set(const std::string& unit) const { return ::access(file(unit).c_str(), F_OK) == 0; }

void unit_note::add(const std::string& unit, const std::string& line) const {
    std::ofstream(file(unit), std::ios::app) << line << '\n';
}

void unit_note::set(const std::string& unit) const {
    if (!is_set(unit)) add(unit, "");
}

void unit_note::clear(const std::string& unit) const { (void)::unlink(file(unit).c_str()); }

}  // namespace mainstay::systemd_unit
