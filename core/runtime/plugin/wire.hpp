// The protocol between daemon and mainstay-plugin-host over one stream socket: a 4-byte little
// endian length, then the byte form (base/codec.hpp) of to_host or from_host. Both ends come from
// the same build. The daemon still treats what a host sends as hostile: a plugin may have
// scribbled over the host's memory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "base/result.hpp"
#include "runtime/plugin/schema.hpp"

namespace mainstay::plugin {

using field_map = std::map<std::string, std::string>;

enum class verb { off, on, status, start, stop, prepare, notify, grant, told, count_ };
[[nodiscard]] std::string_view to_string(verb value);

// A default answer is unknown, and unknown means: not fenced, not stopped, not granted.
enum class outcome { unknown, ok, failed, not_running, on, off, off_assumed, count_ };
[[nodiscard]] std::string_view to_string(outcome value);

enum class severity { debug, info, warning, alarm, count_ };
[[nodiscard]] std::string_view to_string(severity value);

struct node_values {
    std::string name;
    field_map params;
    MAINSTAY_FIELDS(name, params)
};

// Only the instance name of a package's ip_address contains this text.
inline constexpr std::string_view address_part = "/address ";

// Everything a plugin instance is made from. `nodes` are the nodes that the instance serves; a
// heartbeat link names its peers by their place in it, own node included.
struct instance_config {
    std::string file;
    std::string instance;
    std::string own_node;
    field_map params;
    std::vector<node_values> nodes;
    MAINSTAY_FIELDS(file, instance, own_node, params, nodes)
};

struct call {
    std::uint64_t id = 0;
    plugin::verb verb = verb::status;
    std::string subject;  // stonith: the node; notifier: the event
    field_map args;       // notifier, arbitrator
    MAINSTAY_FIELDS(id, verb, subject, args)
};

struct ready {
    plugin_info info;
    MAINSTAY_FIELDS(info)
};

// The library does not load or the instance does not want its parameters; the host exits.
struct refused {
    std::string text;
    MAINSTAY_FIELDS(text)
};

struct answer {
    std::uint64_t id = 0;
    plugin::outcome outcome = outcome::unknown;
    std::string text;
    field_map extra;
    MAINSTAY_FIELDS(id, outcome, text, extra)
};

struct event {
    plugin::severity severity = severity::info;
    std::string name;
    field_map args;
    MAINSTAY_FIELDS(severity, name, args)
};

struct log_line {
    plugin::severity severity = severity::info;
    std::string text;
    MAINSTAY_FIELDS(severity, text)
};

using to_host = std::variant<instance_config, call>;
using from_host = std::variant<ready, refused, answer, event, log_line>;

inline constexpr std::size_t frame_limit = std::size_t{1} << 20;

// Length and body. Text that would not fit is cut by the sender (instance.cpp).
[[nodiscard]] bytes framed(const to_host& message);
[[nodiscard]] bytes framed(const from_host& message);

// Cuts a stream back into messages. After the first error nothing more comes out: the stream can't
// be trusted, the other end has to be given up.
template <class Message>
class frame_reader {
public:
    void feed(std::string_view data) { buffer_.append(data); }
    // The next message, nothing while it is incomplete, an error when the bytes are no message.
    [[nodiscard]] result<std::optional<Message>> next();

private:
    bytes buffer_;
    bool broken_ = false;
};

extern template class frame_reader<to_host>;
extern template class frame_reader<from_host>;

}  // namespace mainstay::plugin
