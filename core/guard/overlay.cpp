#include "guard/overlay.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "guard/own_path.hpp"
#include "machine/mount_line.hpp"

namespace mainstay::guard {

namespace {

bool is_on_an_added_overlay(const std::string& directory) {
    struct statfs kind{};
    struct stat own{};
    struct stat root{};
    return ::statfs(directory.c_str(), &kind) == 0 && kind.f_type == OVERLAYFS_SUPER_MAGIC &&
           ::stat(directory.c_str(), &own) == 0 && S_ISDIR(own.st_mode) && ::stat("/", &root) == 0 &&
           own.st_dev != root.st_dev;
}

machine::mount_line mount_of(const std::string& directory) {
    const unique_fd file(::open(directory.c_str(), O_PATH | O_CLOEXEC));
    std::ifstream details("/proc/self/fdinfo/" + std::to_string(file.get()));
    std::string id;
    for (std::string word; details >> word;)
        if (word == "mnt_id:") details >> id;
    std::ifstream table("/proc/self/mountinfo");
    for (std::string line; std::getline(table, line);)
        if (line.starts_with(id + ' ')) return machine::read_mountinfo_line(line);
    return {};
}

// Only `lowerdir` is a list. A backslash protects the next character, except in the options that end in a plus.
void add_layers(const std::string& option, std::vector<std::string>& layers) {
    const auto name = option.substr(0, option.find('='));
    if (name != "upperdir" && name != "lowerdir" && name != "lowerdir+" && name != "datadir+") return;
    layers.emplace_back();
    for (auto at = name.size() + 1; at < option.size(); ++at) {
        const bool is_protected = option[at] == '\\' && !name.ends_with('+') && at + 1 < option.size();
        if (option[at] == ':' && name == "lowerdir")
            layers.emplace_back();
        else
            layers.back() += option[is_protected ? ++at : at];
    }
    std::erase(layers, "");
}

}  // namespace

overlay_place overlay_place_of(const std::string& directory) {
    if (!is_on_an_added_overlay(directory)) return {};
    using std::filesystem::path;
    const auto mount = mount_of(directory);
    const auto below = path(real_path(directory)).lexically_relative(machine::without_escapes(mount.directory));
    overlay_place found{{}, path(machine::without_escapes(mount.root)).relative_path() / below};
    std::istringstream options(mount.options);
    for (std::string option; std::getline(options, option, ',');)
        add_layers(machine::without_escapes(option), found.layers);
    return found;
}

}  // namespace mainstay::guard
