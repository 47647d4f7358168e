// Finds the places from which a binary program or a plugin loads code.
#pragma once

#include <string>
#include <vector>

namespace mainstay::guard {

struct elf_needs {
    std::vector<std::string> files;        // its loader and its libraries; most libraries have no directory
    std::vector<std::string> directories;  // its RUNPATH, with $ORIGIN resolved
};

// Empty for anything but an ELF file of this machine's word size.
[[nodiscard]] elf_needs elf_needs_of(const std::string& path);

}  // namespace mainstay::guard
