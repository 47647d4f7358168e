#include "dialogue.hpp"

namespace mainstay::ipmi {

namespace {

// IPMI 2.0, table 13-8. The question before the login has the format of version 1.5.
constexpr std::size_t old_head = 14;
constexpr std::size_t largest_answer = 256;  // those to our commands are far shorter
constexpr unsigned signed_bit = 0x40;
constexpr std::size_t shortest_signature = 2 + 12;

bool is_ipmi(datagram data) { return data.size() > head && data[3] == 0x07; }
bool is_version_2(datagram data) { return is_ipmi(data) && data[4] == 0x06; }
bool is_signed_command(unsigned type) { return (type & 0x3fU) == 0 && (type & signed_bit) != 0; }

// The answer to Get Channel Authentication Capabilities. One byte of padding may follow.
bool is_capabilities(datagram data) {
    constexpr std::size_t shortest = 8;
    constexpr std::size_t command_at = old_head + 5;
    if (!is_ipmi(data) || data[4] != 0) return false;
    std::size_t length = data[old_head - 1];
    return length >= shortest && data.size() >= old_head + length && data.size() <= old_head + length + 1 &&
           data[command_at] == 0x38;
}

}  // namespace

bool dialogue::may_send(datagram request) {
    if (stage_ == stage::refused) return false;
    if (!is_version_2(request)) return stage_ == stage::greeting;
    unsigned type = request[5];
    if (type == open_session || type == rakp_1 || (type == rakp_3 && welcome_)) {
        welcome_ = welcome_ && type == rakp_3;
        stage_ = stage::login;
        awaited_ = type + 1;
        return true;
    }
    // ipmitool signs, and checks signatures, only when its login has succeeded. After some timeouts it goes on without
    // a login, and would take any datagram for the answer to its command.
    stage_ = welcome_ && is_signed_command(type) ? stage::session : stage::refused;
    return has_session();
}

bool dialogue::may_receive(datagram answer) {
    if (stage_ == stage::refused || answer.size() > largest_answer) return false;
    if (stage_ == stage::greeting) return is_capabilities(answer);
    if (!is_version_2(answer)) return false;
    unsigned type = answer[5];
    std::size_t length = answer[head - 2] | (static_cast<std::size_t>(answer[head - 1]) << 8U);
    if (head + length > answer.size()) return false;
    if (stage_ == stage::session) return is_signed_command(type) && head + length + shortest_signature <= answer.size();
    return type == awaited_ && login_answered(type, answer.subspan(head, length));
}

bool dialogue::login_answered(unsigned type, datagram payload) {
    constexpr std::size_t status_at = 1;
    constexpr std::size_t guid_at = 24;  // table 13-12
    constexpr std::size_t guid_bytes = 16;
    if (payload.size() <= status_at) return false;
    if (payload[status_at] != 0) {
        stage_ = stage::refused;
        return true;  // ipmitool says why
    }
    // ipmitool would fill a short answer up with the bytes of the one before it.
    std::size_t shortest = type == open_session + 1 ? 36 : type == rakp_1 + 1 ? guid_at + guid_bytes + 16 : 8 + 12;
    if (payload.size() < shortest) return false;
    if (type == rakp_1 + 1) {
        auto guid = payload.subspan(guid_at, guid_bytes);
        welcome_ = is_welcome_({guid.begin(), guid.end()});
        if (!welcome_) return false;
    }
    awaited_.reset();
    return true;
}

}  // namespace mainstay::ipmi
