// arbitrator-server: asks a mainstay-arbitrator on a machine that both halves of a cluster can reach.
#include <mainstay/plugin.hpp>

#include <algorithm>
#include <chrono>
#include <string>

#include "arbitrator/client.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace arb = mainstay::arbitrator;

class server_arbitrator {
public:
    static constexpr sdk::about about{"arbitrator-server", "1.0", "a mainstay-arbitrator decides between two halves"};
    static constexpr auto parameters =
        std::array{sdk::param{.name = "host",
                              .scope = sdk::scope::either,
                              .required = true,
                              .help = "name or address of the arbitrator's machine; if it has several, separate them "
                                      "with blanks: all are asked"},
                   sdk::param{.name = "port",
                              .type = sdk::type::integer,
                              .fallback = "5406",
                              .minimum = 1,
                              .maximum = 65535,
                              .help = "UDP port of the arbitrator"},
                   sdk::param{.name = "key",
                              .type = sdk::type::path,
                              .scope = sdk::scope::either,
                              .fallback = "/etc/mainstay/arbitrator.key",
                              .help = "key file; the arbitrator must have the same key in /etc/mainstay-arbitrator"},
                   sdk::param{.name = "resend",
                              .type = sdk::type::duration,
                              .fallback = "200ms",
                              .minimum = 10,
                              .maximum = 60'000,
                              .help = "how long to wait for an answer before a request is sent again"},
                   sdk::param{.name = "timeout",
                              .type = sdk::type::duration,
                              .fallback = "1500ms",
                              .minimum = 50,
                              .maximum = 300'000,
                              .help = "time limit for one request; must be shorter than arbitrator_timeout"}};

    explicit server_arbitrator(const sdk::setup& setup) : timeout_(setup.params.duration("timeout")) {
        const auto* own = setup.find(setup.own_node);
        const auto& params = own != nullptr ? own->params : setup.params;
        if (!params.has("host")) throw sdk::refused("parameter host is missing for node " + setup.own_node);
        where_.hosts = params.text("host");
        where_.port = static_cast<std::uint16_t>(setup.params.integer("port"));
        where_.resend = setup.params.duration("resend");
        key_file_ = params.text("key");
        if (auto wrong = read_key(); !wrong.empty()) throw sdk::refused(wrong);
    }

    sdk::answer grant(const sdk::field_map& given) {
        auto said = ask(given, arb::question::kind::grant);
        if (!said) return said.error();
        const auto& granted = said->granted;
        return granted.granted ? sdk::answer{sdk::outcome::ok, {}} : sdk::answer{sdk::outcome::failed, granted.reason};
    }

    sdk::answer told(const sdk::field_map& given) {
        auto said = ask(given, arb::question::kind::told);
        return said ? sdk::answer{sdk::outcome::ok, arb::told_text(said->told)} : said.error();
    }

private:
    [[nodiscard]] std::string read_key() {
        auto key = mainstay::secret::read_key_file(key_file_);
        if (!key) return key.error().message;
        where_.key = *key;
        return {};
    }

    [[nodiscard]] std::expected<arb::reply, sdk::answer> ask(const sdk::field_map& given, arb::question::kind what) {
        auto request = arb::read_call(given);
        if (!request) return std::unexpected(sdk::answer{sdk::outcome::failed, request.error().message});
        // Read the key again: it may have changed, and a tie can't wait for a restart.
        if (auto wrong = read_key(); !wrong.empty()) return std::unexpected(sdk::answer{sdk::outcome::unknown, wrong});
        const auto deadline = std::chrono::steady_clock::now() + timeout_;
        // A grant is for ever. A node that can send but not receive would use it up, and no half could go on. So an
        // answer must come first. To tell version 0 changes nothing.
        if (what == arb::question::kind::grant) {
            auto greeting = *request;
            greeting.request.version = 0;
            greeting.request.half.clear();
            if (auto heard = arb::ask(where_, {arb::question::kind::told, {}, greeting}, timeout_); !heard)
                return std::unexpected(sdk::answer{sdk::outcome::unknown, heard.error().message});
        }
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
        auto said = arb::ask(where_, {what, {}, std::move(*request)}, std::max(left, std::chrono::milliseconds(1)));
        if (!said) return std::unexpected(sdk::answer{sdk::outcome::unknown, said.error().message});
        if (!said->problem.empty()) return std::unexpected(sdk::answer{sdk::outcome::failed, said->problem});
        return std::move(*said);
    }

    std::chrono::milliseconds timeout_;
    std::string key_file_;
    arb::server_place where_;
};

}  // namespace

MAINSTAY_ARBITRATOR_PLUGIN(server_arbitrator)
