// filesystem: what start, stop and status of a file system do. Its parameters come from the fs_*
// keywords of the package.
#include <mainstay/plugin.hpp>

#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/disk_words.hpp"
#include "base/halt_words.hpp"
#include "common/late_disk.hpp"
#include "common/run_command.hpp"
#include "common/text.hpp"
#include "device_use.hpp"
#include "guard/writers.hpp"
#include "holders.hpp"
#include "machine/private_mounts.hpp"
#include "mount_point.hpp"
#include "mounts.hpp"
#include "started.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
namespace fs = mainstay::filesystem;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds never_killed = 7 * 24h;  // the package's time limit comes first
// Without this option, mount and umount wait for the lock of /run/mount/utab, which any user can hold.
constexpr const char* no_table = "-n";

class filesystem {
public:
    static constexpr sdk::about about{"filesystem", "1.0", "a file system that moves with its package"};
    static constexpr auto parameters = std::array{
        sdk::param{
            .name = "device", .required = true, .help = "fs_name: the device to mount; for nfs, the exported path"},
        sdk::param{.name = "server", .help = "fs_server: the server of an nfs file system"},
        sdk::param{
            .name = "directory", .type = sdk::type::path, .required = true, .help = "fs_directory: the mount point"},
        sdk::param{.name = "type",
                   .required = true,
                   .help = "fs_type: the type of the file system, such as ext4, xfs, nfs or tmpfs"},
        sdk::param{.name = "mount_options", .help = "fs_mount_opt: options for mount, such as -o noatime"},
        sdk::param{.name = "umount_options", .help = "fs_umount_opt: options for umount"},
        sdk::param{.name = "fsck_options", .help = "fs_fsck_opt: options for fsck, in addition to -a"},
        sdk::param{.name = "mount_retries",
                   .type = sdk::type::integer,
                   .fallback = "0",
                   .minimum = 0,
                   .maximum = 1000,
                   .help = "fs_mount_retry_count: how often to clear a busy mount point and retry the mount"},
        sdk::param{
            .name = "umount_retries",
            .type = sdk::type::integer,
            .fallback = "1",
            .minimum = 1,
            .maximum = 1000,
            .help = "fs_umount_retry_count: how often to end the processes that use the file system and retry umount"},
        sdk::param{
            .name = "timeout",
            .type = sdk::type::duration,
            .fallback = "600s",
            .minimum = 100,
            .maximum = 604'800'000,
            .help = "time limit for one mount or umount; then the command is killed and has failed, so that a silent "
                    "server does not keep the package from its other nodes. Only run_script_timeout limits an fsck"},
        sdk::param{
            .name = "wait_after_boot",
            .type = sdk::type::duration,
            .fallback = "180s",
            .help = "until the machine has been up for so long, a start waits for a disk that is not there yet"}};

    explicit filesystem(const sdk::setup& setup)
        : params_(setup.params), host_(setup.host), directory_(params_.text("directory")), type_(params_.text("type")) {
        source_ = params_.text("device");
        if (auto server = params_.text("server"); !server.empty()) source_ = server + ":" + source_;
        if (directory_.front() != '/') throw sdk::refused("directory '" + directory_ + "' is no absolute path");
        directory_ = std::filesystem::path(directory_).lexically_normal();
        while (directory_.size() > 1 && directory_.back() == '/') directory_.pop_back();
        if (directory_ == "/") throw sdk::refused("a package can't mount something on /");
    }

    // Runs fsck. All file systems of a package are prepared before the first is mounted. A source that is not visible
    // yet, such as an image inside another of them, is checked when it is mounted.
    sdk::answer prepare() {
        checked_ = false;
        std::error_code wrong;
        auto now = mounted();
        if (!now) wait_for_disk();
        if (now && !started_ && is_ours(*now) == fs::same_source::yes &&
            !fs::places_of(fs::block_device_of(source_)).empty())
            return {sdk::outcome::failed, mounted_by_others(directory_)};
        if (auto places = now || !is_local() || type_ == "btrfs" ? "" : fs::places_of(fs::block_device_of(source_));
            !places.empty())
            return {sdk::outcome::failed, mounted_by_others(places)};
        // Every tmpfs looks like ours. The halt would destroy what somebody else keeps in it.
        if (now && !started_ && type_ == "tmpfs")
            return {sdk::outcome::failed, in_the_way(*now) + " already, and not by this package"};
        if (now || (source_.front() == '/' && !std::filesystem::exists(source_, wrong))) return {sdk::outcome::ok, {}};
        if (auto text = check(); !text.empty()) return {sdk::outcome::failed, text};
        checked_ = true;
        return {sdk::outcome::ok, {}};
    }

    sdk::answer start() {
        bool checked = std::exchange(checked_, false);
        if (mainstay::machine::has_private_mounts())
            return {sdk::outcome::failed, mainstay::machine::private_mounts_text};
        if (auto now = mounted()) {
            if (is_ours(*now) == fs::same_source::yes) {
                take(now->directory);
                return {sdk::outcome::ok, source_ + " was mounted already"};
            }
            return {sdk::outcome::failed, in_the_way(*now) + " already"};
        }
        struct stat info{};
        if (::stat(directory_.c_str(), &info) != 0 || !S_ISDIR(info.st_mode))
            return {sdk::outcome::failed, directory_ + " is no directory: make it on every node of the package"};
        auto point = fs::find_mount_point(directory_);
        if (!point) return {sdk::outcome::failed, point.error().message};
        if (!point->mover.empty() && fs::has_mount_helper(type_))
            return {sdk::outcome::failed, point->mover + " could lead mount." + type_ +
                                              " elsewhere: give the directories above " + directory_ + " to root"};
        if (auto below = fs::mounted_below(point->path); !below.empty())
            return {sdk::outcome::failed, directory_ + " would hide what is mounted there: " + below};
        // Ask again after prepare(): another file system may have been mounted over the source since.
        if (auto wrong = checked ? against_source() : check(); !wrong.empty()) return {sdk::outcome::failed, wrong};
        return mount_on(*point);
    }

    sdk::answer stop() {
        auto retries = params_.integer("umount_retries");
        std::string place;     // of the mount that the start has made
        bool was_own = false;  // if true, a mount at this place may now be another package's
        for (std::int64_t tried = 0;; ++tried) {
            auto own = fs::moved_from(directory_);
            if (!own && was_own) return released(sdk::outcome::ok, {});
            was_own = own.has_value();
            if (auto made = fs::started_for(key())) place = made->directory;
            auto now = own ? own : place.empty() ? mounted() : fs::mounted_at(place);
            if (!now) return released(sdk::outcome::ok, {});
            // A different file system is mounted there. We must neither unmount it nor end the processes that use it.
            const bool is_foreign = !own && is_ours(*now) == fs::same_source::no;
            if (!own && covers_ours(*now))
                return {sdk::outcome::failed, source_ + " is still in use on this node: it is mounted on " +
                                                  directory_ + ", and " + now->source +
                                                  " covers it. Unmount that, then halt the package again"};
            if (is_foreign) return released(sdk::outcome::not_running, in_the_way(*now) + ", and stays");
            auto wrong = unmount(now->directory);
            if (wrong.empty()) {
                fs::mark_as_of_a_package(now->directory, false);
                end_writers_in_copies(*now);
                continue;  // another mount may still lie below
            }
            auto busy = fs::holders_of(now->directory);
            // Holders are found by their paths. A user who has renamed the mount has chosen its path, and may have
            // chosen one that matches the files of somebody else.
            auto in_place = own ? mounted() : now;
            if (tried >= retries || !in_place || in_place->directory != now->directory)
                return {sdk::outcome::failed,
                        "umount of " + directory_ + ": " + wrong + kept_busy_by(busy) + inside_of(now->directory)};
            end_holders([&now] { return fs::holders_of(now->directory); });
            unmount_inside(now->directory);
        }
    }

    sdk::answer status() {
        auto now = mounted();
        if (auto made = fs::started_for(key()); made && (!now || now->directory != made->directory))
            return {sdk::outcome::not_running,
                    "it is mounted on " + made->directory + " now: a link was changed, or a directory renamed"};
        if (!now) return {sdk::outcome::not_running, directory_ + " is no mount point"};
        const auto own = fs::moved_from(directory_);
        if ((!own || own->id != now->id) && is_ours(*now) != fs::same_source::yes && now->type != type_)
            return {sdk::outcome::not_running, in_the_way(*now)};
        if (own && own->directory != now->directory)
            return {sdk::outcome::not_running, "it is mounted on " + own->directory + " now: a directory was renamed"};
        if (now->read_only && !may_be_read_only())
            return {sdk::outcome::not_running,
                    directory_ + " can only be read any more: the kernel does that when the disk fails (dmesg)"};
        if (now->root.ends_with("//deleted")) return {sdk::outcome::not_running, "its source was deleted: " + source_};
        if (!own && covers_ours(*now))
            return {sdk::outcome::failed,
                    in_the_way(*now) + ", and hides the package's files. Unmount it" + mainstay::or_halt_fails};
        return status_of_disk(*now);
    }

private:
    void wait_for_disk() const {
        auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
        const auto disk = fs::device_path(source_);
        const auto left = kit::left_of(params_.duration("wait_after_boot"));
        // Without udev there are no links for UUID= and the like.
        const bool has_path = disk.starts_with("/dev/") && (disk == source_ || exists("/run/udev"));
        if (left == 0ms || !has_path || exists(disk)) return;
        host_.log(sdk::severity::warning, "waits for " + source_ + ", because this machine has just booted");
        kit::wait_for_disk(left, [&] { return exists(disk); });
    }

    [[nodiscard]] sdk::answer status_of_disk(const fs::mount_entry& mount) const {
        if (!mount.type.starts_with("ext") && mount.type != "xfs") return {sdk::outcome::ok, {}};
        // A user who may move the directory must not lead us elsewhere by a link.
        if (auto point = fs::find_mount_point(mount.directory);
            point && !may_be_read_only() && fs::has_given_up("/proc/self/fd/" + std::to_string(point->held.get())))
            return {sdk::outcome::not_running,
                    mount.directory + " takes no writes any more: the kernel does that when the disk fails (dmesg)"};
        // This is only a warning, because the disk may be back before the file system needs it.
        auto wrong = fs::fault_of_disk(mount.source);
        return {wrong.empty() ? sdk::outcome::ok : sdk::outcome::failed, wrong};
    }

    sdk::answer mount_on(const fs::mount_point& point) {
        auto retries = params_.integer("mount_retries");
        auto mount = [this](const std::string& place) {
            auto end = run("mount", params_.text("mount_options"), {no_table, "-t", type_}, {source_, place},
                           params_.duration("timeout"));
            return end.exited_with(0) ? std::string() : end.text();
        };
        for (std::int64_t tried = 0;; ++tried) {
            if (auto busy = fs::hidden_by_mount(point.path); !busy.empty()) {
                if (tried >= retries) return {sdk::outcome::failed, directory_ + " is in use" + kept_busy_by(busy)};
                end_holders([&point] { return fs::hidden_by_mount(point.path); });
                continue;
            }
            auto wrong = point.mover.empty() ? mount(point.path) : fs::mount_exactly(directory_, point, mount);
            if (wrong.empty() && point.mover.empty() && !comes_to_be_mounted(point.path))
                wrong = "it has ended well, but has mounted nothing. The options nofail and bg can do that";
            if (wrong.empty()) {
                take(point.path);
                return {sdk::outcome::ok, {}};
            }
            auto busy = fs::hidden_by_mount(point.path);
            bool again = tried < retries && !busy.empty();
            if (!again)
                return {sdk::outcome::failed,
                        "mount of " + source_ + ": " + wrong + kept_busy_by(busy) + about_space(wrong)};
        }
    }

    // The program of a FUSE file system may go into the background first.
    static bool comes_to_be_mounted(const std::string& path) {
        const auto until = std::chrono::steady_clock::now() + 3s;
        while (!fs::mounted_at(path)) {
            if (std::chrono::steady_clock::now() >= until) return false;
            std::this_thread::sleep_for(50ms);
        }
        return true;
    }

    // A user may have chosen that source. It must not come first, because the cluster acts on how an answer begins.
    [[nodiscard]] std::string in_the_way(const fs::mount_entry& other) const {
        return "the file system " + other.source + " is mounted on " + directory_;
    }

    // Packages that exclude each other may mount different disks on one directory.
    [[nodiscard]] std::string key() const { return source_ + '\n' + directory_; }

    void take(const std::string& path) {
        started_ = true;
        fs::mark_as_of_a_package(path, true);
        // Where a user may move it, mount_exactly() keeps the note.
        if (auto made = fs::mounted_at(path); made && fs::mover_of(path).empty()) fs::note_start(key(), *made);
    }

    // The kernel copies each mount into the namespaces of users, and refuses it if one of those is full.
    static std::string about_space(const std::string& error) {
        if (!error.contains("No space left on device")) return {};
        return "; a mount namespace may have reached fs.mount-max, perhaps a user's: see lsns -t mnt";
    }

    void end_holders(const std::function<std::vector<kit::process>()>& find) const {
        auto list = find();
        if (list.empty()) return;
        host_.log(sdk::severity::warning, "ends what keeps " + directory_ + " busy: " + kit::list_of(list));
        kit::end_processes(find, 1s);
    }

    // released() sees to a local disk, because the kernel tells whether that is free. No other node sees a tmpfs.
    void end_writers_in_copies(const fs::mount_entry& unmounted) const {
        if (type_ == "tmpfs" || unmounted.read_only ||
            (is_local() && !is_bind() && unmounted.source.starts_with("/dev/")))
            return;
        auto find = [&unmounted] { return fs::users_with_copies(unmounted); };
        const auto list = find();
        if (list.empty()) return;
        host_.log(sdk::severity::warning,
                  "ends what still has a copy of the mount " + directory_ + ": " + kit::list_of(list));
        kit::end_processes(find, 1s);
    }

    void unmount_inside(const std::string& directory) const {
        for (const auto& place : fs::unmount_inside(directory, is_bind()))
            host_.log(sdk::severity::warning, "has unmounted " + place + ", which kept " + directory_ + " busy");
    }

    // Returns why the unmount has failed, or an empty text.
    [[nodiscard]] std::string unmount(const std::string& path) const {
        if (!fs::has_mount_helper(type_) && !fs::mover_of(path).empty()) return fs::unmount_exactly(path);
        // Else the kernel would also unmount what lies inside of the source.
        if (is_bind() && fs::is_recursive(params_.text("umount_options")) &&
            ::mount(nullptr, path.c_str(), nullptr, MS_SLAVE | MS_REC, nullptr) != 0)
            return kit::error_text(errno);
        auto end = run("umount", params_.text("umount_options"), {no_table}, {path}, params_.duration("timeout"));
        return end.exited_with(0) ? std::string() : end.text();
    }

    // mount also takes a path that lacks its first slash. For some types the source is only a name.
    [[nodiscard]] std::string source_as_path() const {
        bool is_name = type_ == "tmpfs" || type_ == "zfs" || type_ == "virtiofs" || type_ == "9p";
        if (source_.starts_with('/') || (is_name && !is_bind())) return source_;
        std::error_code none;
        return std::filesystem::exists('/' + source_.substr(0, source_.find('/')), none) ? '/' + source_ : source_;
    }

    [[nodiscard]] bool is_bind() const { return type_ == "none" || params_.text("mount_options").contains("bind"); }

    // A user who may write an image can put a set-user-id shell into it. A user who may replace the source of a bind
    // mount, or a layer of an overlay, can point it at any directory.
    [[nodiscard]] std::string against_source() const {
        if (auto why = mainstay::guard::against_mounting(type_, source_, params_.text("mount_options")); !why.empty())
            return why;
        auto sources = fs::layers_in(type_ == "overlay" ? params_.text("mount_options") : "");
        sources.push_back(source_as_path());
        for (const auto& path : sources)
            if (auto wrong = against_path(path); !wrong.empty()) return wrong;
        return {};
    }

    [[nodiscard]] static std::string against_path(const std::string& path) {
        if (!path.starts_with('/')) return {};
        std::error_code none;
        bool folder = std::filesystem::is_directory(path, none);
        auto place = fs::find_mount_point(path);
        if (folder && !place) return place.error().message;
        // A disk usually belongs to the group `disk`. So only the way to it counts.
        bool is_disk = path.starts_with("/dev/") && std::filesystem::is_block_file(path, none);
        auto who = place ? place->mover : is_disk ? fs::mover_on_the_way(path) : mainstay::guard::other_writer(path);
        return who.empty() ? who : path + " is not mounted, because " + who + " may replace it (namei -l shows how)";
    }

    // This machine's cache does not know what another node has written since, and would overwrite it.
    [[nodiscard]] std::string mounted_by_others(const std::string& place) const {
        return std::string(mainstay::mounted_outside) + source_ + " is mounted on " + place +
               " already, and not by this package. If it ran elsewhere since, this node has old data, and an unmount "
               "would write them to the disk: take it out of /etc/fstab, then switch the node off with hactl node "
               "fence";
    }

    // Explains a failed unmount. `directory` must be spelled as the kernel lists it: resolving a path on a dead server
    // would hang.
    [[nodiscard]] static std::string inside_of(const std::string& directory) {
        auto below = fs::mounted_below(directory);
        return below.empty() ? std::string() : "; mounted inside of it: " + below;
    }

    // Makes the answer of stop() once the file system is unmounted. The stop still fails if the disk is in use.
    sdk::answer released(sdk::outcome outcome, std::string text) {
        fs::forget_mount(directory_);
        fs::forget_start(key());
        constexpr auto patience = 3s;  // the kernel may take a moment after the unmount
        auto until = std::chrono::steady_clock::now() + patience;
        auto device = is_local() ? fs::block_device_of(source_) : std::string();
        while (!device.empty() && fs::is_in_use(device) && !fs::has_other_subvolumes(device)) {
            if (std::chrono::steady_clock::now() >= until)
                return {sdk::outcome::failed, source_ + " is not mounted on " + directory_ +
                                                  " any more, and still in use on this node: " + fs::users_of(device)};
            end_holders([&device] { return fs::users_with_copies(device); });
            end_holders([&] { return fs::units_with_copies(device, directory_); });
            std::this_thread::sleep_for(50ms);
        }
        started_ = false;
        return {outcome, std::move(text)};
    }

    // True if the file system is not made for several machines at once. gfs2 and the like may be mounted elsewhere
    // here.
    [[nodiscard]] bool is_local() const { return type_ != "gfs2" && type_ != "ocfs2" && type_ != "none"; }

    // Read-only is no fault if the options ask for it, if nothing else is possible, or if this is part of another file
    // system.
    [[nodiscard]] bool may_be_read_only() const {
        if (fs::allows_read_only(params_.text("mount_options"))) return true;
        for (const char* type : {"iso9660", "squashfs", "erofs", "cramfs", "udf", "none", "overlay"})
            if (type_ == type) return true;
        return false;
    }

    [[nodiscard]] fs::same_source is_ours(const fs::mount_entry& entry) const {
        if (entry.directory == "/" || fs::is_started_for_another(key(), entry)) return fs::same_source::no;
        // The path of the source may lead elsewhere by now.
        if (auto made = fs::started_for(key()); made && made->id == entry.id) return fs::same_source::yes;
        return fs::mounted_from(source_, type_, entry, directory_);
    }

    // A mount on the source of a bind mount also appears over that bind mount. An unmount here would remove both.
    [[nodiscard]] bool covers_ours(const fs::mount_entry& top) const {
        const auto made = fs::started_for(key());
        if (!made || made->id == top.id) return false;
        return is_ours(top) == fs::same_source::no ||
               (is_bind() && (made->device != top.device || made->root != top.root));
    }

    // The kernel lists the place without symbolic links. If it lists the directory as written, don't touch the path,
    // because that would hang on a dead server.
    [[nodiscard]] std::optional<fs::mount_entry> mounted() const {
        if (auto found = fs::mounted_at(directory_)) return found;
        std::error_code wrong;
        if (auto point = fs::find_mount_point(directory_)) return fs::mounted_at(point->path);
        // The directory is missing, or behind a user's link. After any other error the state is unknown.
        (void)std::filesystem::exists(directory_, wrong);
        if (wrong && fs::mover_of(directory_).empty()) throw std::runtime_error(directory_ + ": " + wrong.message());
        return std::nullopt;
    }

    static std::string kept_busy_by(const std::vector<kit::process>& list) {
        return list.empty() ? std::string() : "; kept busy by " + kit::list_of(list);
    }

    [[nodiscard]] kit::command_end run(const std::string& program, const std::string& options,
                                       const std::vector<std::string>& before, const std::vector<std::string>& after,
                                       std::chrono::milliseconds limit) const {
        // mount, umount and fsck hand the work to a program such as mount.nfs, if there is one.
        for (const auto& type : {type_, type_.substr(0, type_.find('.'))})
            if (auto why = mainstay::guard::against_running({"/usr/bin/env", std::string(program).append(".") += type});
                !why.empty())
                return {kit::command_end::how::not_started, EPERM, why};
        std::vector<std::string> argv{"/usr/bin/env", program};
        argv.insert(argv.end(), before.begin(), before.end());
        std::istringstream words(options);
        for (std::string word; words >> word;) argv.push_back(word);
        argv.insert(argv.end(), after.begin(), after.end());
        return kit::run_command(
            {.argv = std::move(argv),
             .environment = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, {"LC_ALL", "C"}},
             .timeout = limit});
    }

    // Checks only file systems on a local device whose fsck can repair without asking.
    [[nodiscard]] std::string check() const {
        if (auto wrong = against_source(); !wrong.empty()) return wrong;
        bool wanted = type_ == "ext2" || type_ == "ext3" || type_ == "ext4" || type_ == "vfat";
        if (!wanted && params_.text("fsck_options").empty()) return {};
        auto end = run("fsck", params_.text("fsck_options"), {"-a", "-t", type_}, {source_}, never_killed);
        // 1: errors were corrected. 2 wants a reboot, 4 and more were not corrected.
        if (end.exited_with(0) || end.exited_with(1)) return {};
        return "fsck of " + source_ + ": " + end.text();
    }

    sdk::values params_;
    sdk::host host_;
    std::string directory_;
    std::string type_;
    std::string source_;
    bool checked_ = false;  // by prepare(), for the start that comes next
    bool started_ = false;  // started and not stopped since
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(filesystem)
