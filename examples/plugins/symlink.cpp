// A resource: a symbolic link that exists only on the node that runs the package. A link in /etc/cron.d, for example,
// makes the jobs of a package move with it.
#include <mainstay/plugin.hpp>

#include <filesystem>

namespace fs = std::filesystem;
namespace sdk = mainstay::sdk;

namespace {

class symbolic_link {
public:
    static constexpr sdk::about about{"symlink", "1.0", "makes a symbolic link while the package runs"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "link", .type = sdk::type::path, .required = true, .help = "the link to make"},
        sdk::param{.name = "target", .type = sdk::type::path, .required = true, .help = "where the link leads"}};

    // `hactl cluster check` makes an instance too. So a constructor may refuse, but it must change nothing.
    explicit symbolic_link(const sdk::setup& setup)
        : link_(setup.params.text("link")), target_(setup.params.text("target")) {
        if (link_ == target_) throw sdk::refused("link and target are the same path");
    }

    // `not_running` says that nothing was begun. An exception from std::filesystem makes the outcome `unknown`.
    sdk::answer start() {
        if (is_ours()) return {sdk::outcome::ok};
        if (fs::exists(fs::symlink_status(link_)))
            return {sdk::outcome::not_running, link_.string() + " exists already, and is not this link"};
        fs::create_symlink(target_, link_);
        return {sdk::outcome::ok};
    }

    // It has to succeed if there is nothing to stop.
    sdk::answer stop() {
        if (is_ours()) fs::remove(link_);
        return {sdk::outcome::ok};
    }

    // Another process may have done the start. So this looks at the machine, and remembers nothing.
    sdk::answer status() {
        if (!is_ours()) return {sdk::outcome::not_running};
        if (!fs::exists(target_)) return {sdk::outcome::failed, target_.string() + " is missing"};
        return {sdk::outcome::ok};
    }

private:
    [[nodiscard]] bool is_ours() const { return fs::is_symlink(link_) && fs::read_symlink(link_) == target_; }

    fs::path link_;
    fs::path target_;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(symbolic_link)
