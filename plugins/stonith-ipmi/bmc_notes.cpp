#include "bmc_notes.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <sstream>

#include "common/unique_fd.hpp"
#include "guard/writers.hpp"

namespace mainstay::ipmi {

namespace {

// Returns an empty string if there is no such note. That never makes a fence fail.
std::string note_in(const std::filesystem::path& file) {
    std::error_code none;
    if (!guard::other_writer(file.parent_path()).empty() || !std::filesystem::is_regular_file(file, none)) return {};
    std::ifstream in(file);
    return {std::istreambuf_iterator<char>(in), {}};
}

void write_note(const std::filesystem::path& path, const std::string& text, int flags) {
    (void)::mkdir(path.parent_path().c_str(), 0700);
    if (!guard::other_writer(path.parent_path()).empty()) return;
    const kit::unique_fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600));
    if (file) (void)!::write(file.get(), text.data(), text.size());
}

}  // namespace

bmc_notes::bmc_notes(const std::string& password_file, const std::string& place) {
    auto name = place;
    std::replace_if(name.begin(), name.end(), [](char c) { return c == ' ' || c == '/'; }, '-');
    file_ = password_file + ".guids/" + name;
}

void bmc_notes::remember(const std::string& guid) const { write_note(file_, guid, O_EXCL); }

void bmc_notes::remember_unsigned(const std::string& account) const {
    write_note(unsigned_file(), account + '\n', O_APPEND);
}

bool bmc_notes::is_unsigned(const std::string& account) const {
    return ('\n' + note_in(unsigned_file())).contains('\n' + account + '\n');
}

void bmc_notes::remember_addresses(const std::vector<std::string>& all) const {
    std::string text;
    for (const auto& each : all) text.append(each) += '\n';
    if (all == addresses()) return;
    // A fence may read the note just now, and a full disk must not empty it.
    const auto next = file() + ".new-" + std::to_string(::getpid());
    write_note(next, text, O_TRUNC);
    if (note_in(next) != text || std::rename(next.c_str(), (file() + ".addresses").c_str()) != 0)
        (void)::unlink(next.c_str());
}

std::vector<std::string> bmc_notes::addresses() const {
    std::istringstream lines(note_in(file() + ".addresses"));
    return {std::istream_iterator<std::string>(lines), {}};
}

bool bmc_notes::is_known() const { return !note_in(file_).empty(); }

bool bmc_notes::fits(const std::string& guid) const {
    auto known = note_in(file_);
    return known.empty() || known == guid;
}

}  // namespace mainstay::ipmi
