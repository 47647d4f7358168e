// The keywords of a package about its volume groups and file systems (SG 3.9).
#include <algorithm>
#include <array>
#include <sstream>

#include "model/syntax/rows.hpp"

namespace mainstay::parsing {

namespace {

// As LVM has it.
bool is_group_name(std::string_view name) {
    constexpr std::size_t chars_max = 127;
    bool known = std::all_of(name.begin(), name.end(), [](char c) {
        bool alnum = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
        return alnum || c == '+' || c == '_' || c == '.' || c == '-';
    });
    return known && !name.empty() && name.size() <= chars_max && name.front() != '-' && name != "." && name != "..";
}

void take_group(builder& b, const statement& s) {
    constexpr std::string_view expected = "the name of a volume group, such as vg01";
    auto name = b.word(s, expected);
    if (!name) return;
    constexpr std::string_view folder = "/dev/";
    if (name->starts_with(folder)) name->erase(0, folder.size());
    if (!is_group_name(*name))
        return b.error(s, "'" + *name + "' can't be the name of a volume group", std::string(expected));
    b.package().volume_groups.push_back({std::move(*name), s.where});
}

// What follows -a or --activate: y, ey, n, ...
std::string activation_mode(const std::vector<std::string>& given) {
    for (std::size_t i = 1; i < given.size(); ++i) {
        const auto& word = given[i];
        if (word == "-a" || word == "--activate") return i + 1 < given.size() ? given[i + 1] : std::string();
        if (word.starts_with("-a")) return word.substr(2);
        if (word.starts_with("--activate=")) return word.substr(word.find('=') + 1);
    }
    return {};
}

void read_activation(builder& b, const statement& s, std::string& activation) {
    constexpr const char* expected = "vgchange -a y, or the same with the absolute path of vgchange";
    auto command = whole_value(s.rest);
    std::vector<std::string> given;
    std::istringstream list(command);
    for (std::string word; list >> word;) given.push_back(word);
    if (given.empty()) return b.error(s, "has no value", expected);
    if (given.front() != "vgchange" && given.front().front() != '/')
        return b.error(s, "'" + given.front() + "' is neither vgchange nor an absolute path", expected);
    if (command.find_first_of("\"'\\;|&$<>`") != std::string::npos)
        return b.error(s, "it is not run by a shell, so it has no quotes and the like", expected);
    auto mode = activation_mode(given);
    if (mode == "s" || mode == "sy")
        return b.error(s, "-a s activates a volume group on several nodes at once, which is not handled", expected);
    if (mode == "r") return b.error(s, "-a r is HP-UX only; mount with fs_mount_opt -o ro", expected);
    if (mode.empty() || (mode.back() != 'y' && mode != "e"))
        return b.error(s, "it does not activate a volume group", expected);
    if (mode.front() == 'e')
        b.warning(
            s, "on Linux -a e is exclusive through lvmlockd alone, else as -a y; a tag says which node has the group");
    std::string joined;
    for (const auto& word : given) joined += (joined.empty() ? "" : " ") + word;
    activation = std::move(joined);
}

void open_filesystem(builder& b, const statement& s) {
    auto name = b.word(s, "a device, such as /dev/vg01/lvol1, or what the file system type wants");
    b.package().filesystems.push_back({.name = name.value_or(""), .where = s.where});
}

void read_server(builder& b, const statement& s, std::string& server) {
    server = b.word(s, "the name of a server").value_or("");
}
void read_type(builder& b, const statement& s, std::string& type) {
    type = b.word(s, "a file system type, such as ext4 or nfs").value_or("");
}

void write_groups(page& out, const keyword& k) {
    for (const auto& group : out.at<package_config>().volume_groups) out.word(k.name, group.name);
}

bool has_groups(const page& out) { return !out.at<package_config>().volume_groups.empty(); }
bool has_mounts(const page& out) { return !out.at<package_config>().filesystems.empty(); }

using side_by_side = number<1, 100>;

constexpr std::array storage_table{
    row<&storage_config::activation, text_by<read_activation>>(section::package, "vgchange_cmd", counts::when_down,
                                                               "the command that activates a volume group")
        .never_secret()
        .only_if(has_groups)
        .after_gap(),
    // The tries are a second apart, and a stop has time for no more than 100.
    row<&storage_config::deactivation_retries, number<0, 100>>(
        section::package, "deactivation_retry_count", counts::next_halt,
        "how often the deactivation of a group that is in use is tried again")
        .only_if(has_groups),
    row<&storage_config::kill_openers, yes_no>(section::package, "kill_processes_accessing_raw_devices",
                                               counts::next_halt,
                                               "end processes that have a volume open before each such try")
        .only_if(has_groups),
    row<&storage_config::concurrent_activation, side_by_side>(
        section::package, "concurrent_vgchange_operations", counts::next_halt,
        "how many volume groups are activated or deactivated at once")
        .only_if(has_groups)
        .unless_default(),
    keyword{section::package, "vg", counts::when_down, "an LVM volume group that is activated where the package runs",
            take_group, write_groups}
        .never_secret()
        .repeating(),

    row<&storage_config::mount_retries, number<0, 1000>>(
        section::package, "fs_mount_retry_count", counts::next_start,
        "how often the users of a busy mount point are ended and the mount is tried again")
        .only_if(has_mounts)
        .after_gap(),
    row<&storage_config::umount_retries, number<1, 1000>>(
        section::package, "fs_umount_retry_count", counts::next_halt,
        "how often the users of a busy file system are ended and the unmount is tried again")
        .only_if(has_mounts),
    row<&storage_config::concurrent_fsck, side_by_side>(section::package, "concurrent_fsck_operations",
                                                        counts::next_start, "how many file systems are checked at once")
        .only_if(has_mounts)
        .unless_default(),
    row<&storage_config::concurrent_mount, side_by_side>(section::package, "concurrent_mount_and_umount_operations",
                                                         counts::next_halt,
                                                         "how many file systems are mounted or unmounted at once")
        .only_if(has_mounts)
        .unless_default(),
    opener<filesystem_config>(section::filesystem, "fs_name", counts::when_down,
                              "begins a file system and names its device", open_filesystem),
    row<&filesystem_config::server, word_by<read_server>>(section::filesystem, "fs_server", counts::when_down,
                                                          "the server of an NFS file system"),
    row<&filesystem_config::directory, absolute_path>(section::filesystem, "fs_directory", counts::when_down,
                                                      "where the file system is mounted"),
    row<&filesystem_config::type, word_by<read_type>>(section::filesystem, "fs_type", counts::when_down,
                                                      "the type of the file system, such as ext4 or nfs"),
    row<&filesystem_config::mount_options, any_text>(section::filesystem, "fs_mount_opt", counts::when_down,
                                                     "options for mount, such as -o noatime"),
    row<&filesystem_config::umount_options, any_text>(section::filesystem, "fs_umount_opt", counts::next_halt,
                                                      "options for umount"),
    row<&filesystem_config::fsck_options, any_text>(section::filesystem, "fs_fsck_opt", counts::when_down,
                                                    "options for fsck"),
};

}  // namespace

std::span<const keyword> storage_keywords() { return storage_table; }

}  // namespace mainstay::parsing
