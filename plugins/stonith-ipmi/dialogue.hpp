// Decides which datagrams may pass between ipmitool and a BMC. ipmitool trusts length fields, accepts answers that it
// has not asked for, and checks a signature only if the answer says that it has one. So we pass one answer of the right
// kind and length for each step of the login, and send no command before the BMC has named an accepted GUID.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace mainstay::ipmi {

inline constexpr std::size_t head = 16;  // bytes before the payload: IPMI 2.0, table 13-8

// Table 13-16. The answer to a step of the login has the next number.
inline constexpr unsigned open_session = 0x10;
inline constexpr unsigned rakp_1 = 0x12;
inline constexpr unsigned rakp_3 = 0x14;

using datagram = std::span<const unsigned char>;
// Gets the GUID that the BMC names in the login, signed with the password. Returning false aborts the login.
using guid_check = std::function<bool(const std::string& guid)>;

class dialogue {
public:
    explicit dialogue(guid_check is_welcome) : is_welcome_(std::move(is_welcome)) {}

    [[nodiscard]] bool may_send(datagram request);
    [[nodiscard]] bool may_receive(datagram answer);
    // Without it, nothing that ipmitool has printed comes from the BMC for sure.
    [[nodiscard]] bool has_session() const { return stage_ == stage::session; }

private:
    enum class stage { greeting, login, session, refused };
    [[nodiscard]] bool login_answered(unsigned type, datagram payload);

    guid_check is_welcome_;
    stage stage_ = stage::greeting;
    std::optional<unsigned> awaited_;  // the type of the one answer that the login waits for
    bool welcome_ = false;
};

}  // namespace mainstay::ipmi
