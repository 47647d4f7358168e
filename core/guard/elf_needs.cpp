#include "guard/elf_needs.hpp"

#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "guard/own_path.hpp"

namespace mainstay::guard {

namespace {

using elf_segment = ElfW(Phdr);
using elf_entry = ElfW(Dyn);

// Returns fewer items at the end of the file.
template <class Item>
std::vector<Item> items_at(const unique_fd& file, std::size_t offset, std::size_t count) {
    constexpr std::size_t count_max = 4096;
    std::vector<Item> items(std::min(count, count_max));
    auto got = ::pread(file.get(), items.data(), items.size() * sizeof(Item), static_cast<off_t>(offset));
    items.resize(got < 0 ? 0 : static_cast<std::size_t>(got) / sizeof(Item));
    return items;
}

std::string text_at(const unique_fd& file, std::size_t offset) {
    const auto letters = items_at<char>(file, offset, SIZE_MAX);
    return {letters.begin(), std::find(letters.begin(), letters.end(), '\0')};
}

// The entries name their table of texts by its address in memory.
std::size_t offset_of_texts(const std::vector<elf_segment>& segments, const std::vector<elf_entry>& entries) {
    for (const auto& entry : entries)
        for (const auto& each : segments)
            if (entry.d_tag == DT_STRTAB && each.p_type == PT_LOAD && entry.d_un.d_ptr - each.p_vaddr < each.p_filesz)
                return entry.d_un.d_ptr - each.p_vaddr + each.p_offset;
    return 0;
}

// For a program, $ORIGIN is where its link leads. For a library, it is where the link lies.
void add_places(const std::string& list, const std::filesystem::path& binary, std::vector<std::string>& out) {
    std::istringstream places(list);
    for (std::string place; std::getline(places, place, ':');) {
        const std::string_view mark = place.starts_with("${") ? "${ORIGIN}" : "$ORIGIN";
        if (!place.starts_with(mark)) {
            out.push_back(place);
            continue;
        }
        for (const auto& origin : {binary, std::filesystem::path(real_path(binary))})
            out.push_back(real_path(origin.parent_path()) + place.substr(mark.size()));
    }
}

}  // namespace

elf_needs elf_needs_of(const std::string& path) {
    const auto file = open_regular(path);
    const auto head = items_at<ElfW(Ehdr)>(file, 0, 1);
    if (head.empty() || std::memcmp(head[0].e_ident, ELFMAG, SELFMAG) != 0 ||
        head[0].e_phentsize != sizeof(elf_segment))
        return {};
    elf_needs out;
    const auto segments = items_at<elf_segment>(file, head[0].e_phoff, head[0].e_phnum);
    std::vector<elf_entry> entries;
    for (const auto& each : segments) {
        if (each.p_type == PT_INTERP) out.files.push_back(text_at(file, each.p_offset));
        if (each.p_type == PT_DYNAMIC)
            entries = items_at<elf_entry>(file, each.p_offset, each.p_filesz / sizeof(elf_entry));
    }
    const auto texts = offset_of_texts(segments, entries);
    for (const auto& entry : entries) {
        const auto tag = entry.d_tag;
        bool names_files =
            tag == DT_NEEDED || tag == DT_AUDIT || tag == DT_DEPAUDIT || tag == DT_FILTER || tag == DT_AUXILIARY;
        if (names_files || tag == DT_RUNPATH || tag == DT_RPATH)
            add_places(text_at(file, texts + entry.d_un.d_val), path, names_files ? out.files : out.directories);
    }
    return out;
}

}  // namespace mainstay::guard
