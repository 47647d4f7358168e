// lvm: start, stop and status of a volume group. The parameters come from vg and the keywords beside it. A tag on the
// group's disks names its owner: see README.md.
#include <mainstay/plugin.hpp>

#include <algorithm>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "base/disk_words.hpp"
#include "common/late_disk.hpp"
#include "common/processes.hpp"
#include "mapped.hpp"
#include "owner.hpp"
#include "tools.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
namespace lvm = mainstay::lvm;
using namespace std::chrono_literals;

// vgchange -a y -> /sbin/vgchange -a y, so that PATH does not decide which tools run.
std::vector<std::string> activation_of(const std::string& command) {
    std::istringstream words(command);
    std::vector<std::string> list;
    for (std::string word; words >> word;) list.push_back(word);
    if (list.empty()) throw sdk::refused("activation is empty");
    if (list.front() == "vgchange") list.front() = "/sbin/vgchange";
    if (list.front().front() != '/')
        throw sdk::refused("'" + list.front() + "' is neither vgchange nor an absolute path");
    return list;
}

class volume_group {
public:
    static constexpr sdk::about about{"lvm", "1.0", "a volume group that moves with its package"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "group", .required = true, .help = "vg: name of the volume group"},
        sdk::param{.name = "cluster",
                   .required = true,
                   .help = "name of the cluster; it is part of the tag that names the owner of the group"},
        sdk::param{.name = "activation",
                   .fallback = "vgchange -a y",
                   .help = "vgchange_cmd: the command that activates the group; the group's name is appended"},
        sdk::param{
            .name = "deactivation_retries",
            .type = sdk::type::integer,
            .fallback = "0",
            .minimum = 0,
            .maximum = 100,
            .help = "deactivation_retry_count: how often to retry deactivating a group that is in use, once a second"},
        sdk::param{
            .name = "kill_openers",
            .type = sdk::type::boolean,
            .fallback = "no",
            .help =
                "kill_processes_accessing_raw_devices: before each retry, end the processes that have a volume open"},
        sdk::param{
            .name = "timeout",
            .type = sdk::type::duration,
            .fallback = "100s",
            .minimum = 100,
            .maximum = 110'000,
            .help =
                "time limit for a whole start or stop; then the running LVM tool is killed and the action has failed"},
        sdk::param{.name = "wait_after_boot",
                   .type = sdk::type::duration,
                   .fallback = "180s",
                   .help = "until the machine has been up for so long, a start waits for disks that are not there yet, "
                           "for three quarters of timeout at most"}};

    explicit volume_group(const sdk::setup& setup)
        : params_(setup.params),
          host_(setup.host),
          group_(params_.text("group")),
          self_{params_.text("cluster"), setup.own_node},
          tools_(activation_of(params_.text("activation")), group_) {}

    sdk::answer start() {
        begin();
        auto now = group_with_late_disks();
        if (!now.trouble.empty()) return failed(now.trouble);
        if (auto wrong = unusable(now.value); !wrong.empty()) return failed(wrong);
        bool ours = lvm::owners_of(now.value.tags) == std::vector{self_};
        auto before = inactive();
        if (ours && before.trouble.empty() && before.value.empty())
            return {sdk::outcome::ok, group_ + " was active already"};
        // If somebody else activated the group here, the kernel may have it as it was before another node changed it.
        if (auto wrong = ours ? std::string() : deactivate(); !wrong.empty()) return failed(wrong);
        if (auto wrong = ours ? std::string() : take(now.value); !wrong.empty()) return failed(wrong);
        if (auto wrong = tools_.activate(); !wrong.empty()) return failed(wrong + lacks(now.value));
        auto said = tools_.said();
        auto after = inactive();
        if (!after.trouble.empty()) return failed(after.trouble);
        if (after.value.empty()) return {sdk::outcome::ok, {}};
        return failed(after.value + " of " + group_ + " is not active after `" + params_.text("activation") +
                      "`, which said: " + said + "; a volume_list in lvm.conf has to name the group or @" +
                      lvm::tag_of(self_) + lacks(now.value));
    }

    sdk::answer stop() {
        begin();
        auto now = tools_.group();
        if (auto wrong = deactivate(); !wrong.empty()) return failed(wrong);
        // LVM can't find the group, but the kernel has no volume of it active, so the stop has worked.
        if (!now.value.found) return {sdk::outcome::ok, now.trouble};
        auto owners = lvm::owners_of(now.value.tags);
        if (!std::ranges::contains(owners, self_)) return {sdk::outcome::ok, {}};
        auto wrong = tools_.tag({lvm::tag_of(self_)}, {});
        // The group is free even if the tag stays, because the next start replaces the tag.
        return {sdk::outcome::ok, wrong.empty() ? wrong : "its tag stays: " + wrong};
    }

    sdk::answer status() {
        begin();
        auto now = tools_.group();
        if (!now.trouble.empty()) return {sdk::outcome::unknown, now.trouble};
        if (!lvm::mapped_known()) return {sdk::outcome::unknown, "/sys/block can't be read"};
        auto here = lvm::mapped_volumes(group_);
        if (!now.value.found)
            return here.empty()
                       ? sdk::answer{sdk::outcome::not_running, std::string(mainstay::no_volume_group) + group_}
                       : failed(group_ + " is gone, and still active: " + lvm::usage_of(here));
        auto owners = lvm::owners_of(now.value.tags);
        bool ours = owners == std::vector{self_};
        auto rest = inactive();
        if (!rest.trouble.empty()) return {sdk::outcome::unknown, rest.trouble};
        if (!ours && here.empty()) return {sdk::outcome::not_running, group_ + " is not active here"};
        if (!ours) return failed(group_ + " is active, and " + belongs_to(owners));
        // LVM deactivates no volume that is in use. So the package may well do without this one.
        if (!rest.value.empty())
            return {here.empty() ? sdk::outcome::not_running : sdk::outcome::failed,
                    rest.value + " of " + group_ + " is not active"};
        if (auto gone = lacks(now.value); !gone.empty()) return failed(group_ + " is active" + gone);
        return {sdk::outcome::ok, {}};
    }

private:
    void begin() { tools_.work_until(lvm::tools::clock::now() + params_.duration("timeout")); }

    [[nodiscard]] lvm::told<lvm::group_report> group_with_late_disks() {
        auto now = tools_.group();
        auto is_late = [&now] { return now.trouble.empty() && (!now.value.found || !now.value.missing.empty()); };
        const auto left = kit::left_of(params_.duration("wait_after_boot"));
        if (left == 0ms || !is_late()) return now;
        host_.log(sdk::severity::warning,
                  "waits for the disks of " + group_ + ", because this machine has just booted");
        kit::wait_for_disk(std::min(left, params_.duration("timeout") * 3 / 4), [&] {
            now = tools_.group();
            return !is_late();
        });
        return now;
    }

    static sdk::answer failed(std::string text) { return {sdk::outcome::failed, std::move(text)}; }

    static std::string lacks(const lvm::group_report& now) {
        if (now.missing.empty()) return {};
        return "; " + now.missing + " of its " + now.physical + " physical volumes are missing";
    }

    static std::string belongs_to(const std::vector<lvm::owner>& owners) {
        if (owners.empty()) return "belongs to nobody";
        std::string text;
        for (const auto& item : owners)
            text += (text.empty() ? "belongs to " : " and ") + item.node + " of cluster " + item.cluster;
        return text;
    }

    [[nodiscard]] std::string unusable(const lvm::group_report& now) const {
        if (!now.found) return "there is no volume group " + group_ + " on this node, as far as it sees the disks";
        if (now.exported) return group_ + " is exported; vgimport it first";
        if (now.shared) return group_ + " is a shared group of lvmlockd, which says itself where it is active";
        for (const auto& item : lvm::owners_of(now.tags)) {
            if (item.cluster == self_.cluster) continue;
            return group_ + " " + belongs_to({item}) + "; if that is no more: vgchange --deltag " + lvm::tag_of(item) +
                   " " + group_;
        }
        return {};
    }

    // The cluster starts the group here only if no other node has it. So another node's tag is only a leftover.
    [[nodiscard]] std::string take(const lvm::group_report& now) {
        std::vector<std::string> away;
        for (const auto& item : lvm::owners_of(now.tags))
            if (item != self_) away.push_back(lvm::tag_of(item));
        auto wrong = tools_.tag(away, lvm::tag_of(self_));
        return wrong.empty() ? wrong : wrong + lacks(now);
    }

    // The names of the volumes that should be active with the group, and are not.
    [[nodiscard]] lvm::told<std::string> inactive() {
        auto all = tools_.volumes();
        lvm::told<std::string> out{{}, all.trouble};
        for (const auto& item : all.value)
            if (item.expected && !item.active) out.value += (out.value.empty() ? "" : ", ") + item.name;
        return out;
    }

    [[nodiscard]] std::string deactivate() {
        auto retries = params_.integer("deactivation_retries");
        if (!lvm::mapped_known()) return "/sys/block can't be read: what is active is unknown";
        for (std::int64_t tried = 0;; ++tried) {
            if (lvm::mapped_volumes(group_).empty()) return {};
            auto wrong = tools_.deactivate();
            auto left = lvm::mapped_volumes(group_);
            if (left.empty()) return {};
            if (wrong.empty()) wrong = group_ + " is active after it was deactivated: " + tools_.said();
            bool late = lvm::tools::clock::now() + 1s >= tools_.deadline();
            if (tried >= retries || late) return wrong + "; still active: " + lvm::usage_of(left);
            if (params_.boolean("kill_openers")) {
                kit::end_processes([&] { return lvm::openers_of(left); }, 1s);
            } else {
                std::this_thread::sleep_for(1s);
            }
        }
    }

    sdk::values params_;
    sdk::host host_;
    std::string group_;
    lvm::owner self_;
    lvm::tools tools_;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(volume_group)
