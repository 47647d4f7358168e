#include "known_guids.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "common/unique_fd.hpp"
#include "guard/writers.hpp"

namespace mainstay::ipmi {

namespace {

// Returns an empty string if the GUID is not known. That never makes a fence fail.
std::string guid_in(const std::filesystem::path& file) {
    std::error_code none;
    if (!guard::other_writer(file.parent_path()).empty() || !std::filesystem::is_regular_file(file, none)) return {};
    std::ifstream in(file);
    return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

known_guids::known_guids(const std::string& password_file, const std::string& place) {
    auto name = place;
    std::replace_if(
        name.begin(), name.end(), [](char c) { return c == ' ' || c == '/'; }, '-');
    file_ = password_file + ".guids/" + name;
}

void known_guids::remember(const std::string& guid) const {
    (void)::mkdir(file_.parent_path().c_str(), 0700);
    if (!guard::other_writer(file_.parent_path()).empty()) return;
    const kit::unique_fd file(::open(file_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (file) (void)!::write(file.get(), guid.data(), guid.size());
}

bool known_guids::is_known() const { return !guid_in(file_).empty(); }

bool known_guids::fits(const std::string& guid) const {
    auto known = guid_in(file_);
    return known.empty() || known == guid;
}

}  // namespace mainstay::ipmi
