// Words about addresses that a plugin says, and that the cluster acts on.
#pragma once

namespace mainstay {

// How the status of an address ends if another machine answers for it. Before it stands that hardware address.
inline constexpr const char* has_address_too =
    " has it too. Clients may reach that machine, and the next start would wait";

}  // namespace mainstay
