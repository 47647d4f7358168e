// A fencing device: each node gets its power through a relay, and a file switches that relay. Linux shows the pins of
// a board as such files, for example /sys/class/gpio/gpio17/value.
#include <mainstay/plugin.hpp>

#include <fstream>

namespace sdk = mainstay::sdk;

namespace {

class relay {
public:
    static constexpr sdk::about about{"stonith-relay", "1.0", "cuts the power of a node with a relay"};
    static constexpr auto parameters = std::array{sdk::param{.name = "file",
                                                             .type = sdk::type::path,
                                                             .scope = sdk::scope::node,
                                                             .required = true,
                                                             .help = "has 1 while the node has power, else 0"}};

    explicit relay(const sdk::setup& setup) : setup_(setup) {}

    // The packages of the node start elsewhere after the answer `off`. So it has to be read back from the device.
    sdk::answer off(std::string_view node) { return set(node, '0', sdk::outcome::off); }
    sdk::answer on(std::string_view node) { return set(node, '1', sdk::outcome::on); }

    sdk::answer status(std::string_view node) {
        const auto path = file_of(node);
        char value = 0;
        if (!(std::ifstream(path) >> value)) return {sdk::outcome::unknown, "can't read " + path};
        if (value != '0' && value != '1') return {sdk::outcome::unknown, path + " has neither 0 nor 1"};
        return {value == '1' ? sdk::outcome::on : sdk::outcome::off};
    }

private:
    // An exception from a call makes its outcome `unknown`, and the administrator sees its text.
    [[nodiscard]] std::string file_of(std::string_view node) const {
        const auto* found = setup_.find(node);
        if (found == nullptr) throw std::runtime_error("node " + std::string(node) + " has no relay");
        return std::string(found->params.text("file"));
    }

    sdk::answer set(std::string_view node, char value, sdk::outcome wanted) {
        const auto path = file_of(node);
        // This mode makes no new file, so a wrong path can't pass for a relay.
        std::fstream file(path, std::ios::in | std::ios::out);
        if (!file) return {sdk::outcome::failed, "can't open " + path};
        if (!(file << value << std::flush)) return {sdk::outcome::unknown, "can't write to " + path};
        auto seen = status(node);
        if (seen.outcome == wanted || seen.outcome == sdk::outcome::unknown) return seen;
        return {sdk::outcome::unknown, "the relay of " + path + " has not switched"};
    }

    sdk::setup setup_;
};

}  // namespace

MAINSTAY_STONITH_PLUGIN(relay)
