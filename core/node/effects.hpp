// Where the owners of a node leave what they want done. It is carried out in this order, after the turn.
#pragma once

#include <map>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "node/io.hpp"

namespace mainstay::node {

// Who gets the answer to a call of a plugin.
enum class asker : std::uint8_t {
    package,
    address_probe,
    fencer,
    device_probe,
    tie,
    arbitrators,
    certifier,
    notices,
    count_
};

class effects {
public:
    // Requests of different daemon lives never share a number: the guard may still know old ones.
    void start_life(boot_id boot) { next_ = (std::uint64_t{boot.incarnation} << 32) + 1; }

    template <class Output>
    void add(Output item) {
        if (std::is_same_v<Output, run_process> && resets_) return;  // a reset takes a moment, and nothing starts in it
        if (out_.empty()) out_.reserve(4);                           // a turn's usual few
        out_.emplace_back(std::move(item));
    }
    [[nodiscard]] request_id new_request() { return request_id{next_++}; }
    void say(std::string severity, std::string text) { add(trace{std::move(severity), std::move(text)}); }

    request_id call(asker who, std::string instance, std::string verb, string_pairs arguments, duration timeout) {
        auto request = new_request();
        askers_[request] = who;
        add(call_plugin{request, std::move(instance), std::move(verb), std::move(arguments), timeout});
        return request;
    }
    // Nothing if that call is not open.
    [[nodiscard]] std::optional<asker> take_asker(request_id answered) {
        auto found = askers_.extract(answered);
        return found.empty() ? std::nullopt : std::optional(found.mapped());
    }

    // Only the first reason counts. The guard then kills all that runs here; those exits are no failures.
    void reset_node(std::string reason) {
        if (!std::exchange(resets_, true)) add(mainstay::node::reset_node{std::move(reason)});
    }
    [[nodiscard]] bool resets_node() const { return resets_; }

    // Counts datagrams and events that came to nothing.
    void drop() { ++dropped_; }
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

    [[nodiscard]] std::vector<output> take() { return std::exchange(out_, {}); }

    MAINSTAY_FIELDS(next_, out_, askers_, resets_, dropped_)

private:
    std::uint64_t next_ = 1;
    std::vector<output> out_;
    std::map<request_id, asker> askers_;
    bool resets_ = false;
    std::uint64_t dropped_ = 0;
};

}  // namespace mainstay::node
