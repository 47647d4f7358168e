// Serves the requests of a running package script: cmrunserv, cmhaltserv, cmmodnet (SG 3.12, 4.5). A new service or
// address is put on record first, so that a restarted daemon can end it.
#pragma once

#include <map>

#include "node/packages/services.hpp"

namespace mainstay::node {

class script_requests {
public:
    // `script`: the script that is under way with the asking process, or null. True: the parts have changed, and
    // recorded() goes on once they are on disk. False: `admin` is answered, now or when the work is done.
    bool asks(situation& now, services& running, const part* script, const script_call& asked, std::uint64_t admin,
              effects& out);
    // `may_begin`: the script is still under way, and the package still starts.
    void recorded(situation& now, services& running, bool may_begin, const script_call& asked, std::uint64_t admin,
                  effects& out);
    // The script whose request this call serves; none if the call is not ours.
    [[nodiscard]] std::optional<request_id> script_of(request_id call) const;
    void answered(situation& now, bool may_begin, const plugin_answer& answer, effects& out);
    [[nodiscard]] bool is_busy() const { return !calls_.empty(); }

    MAINSTAY_FIELDS(calls_)

private:
    struct address_call {
        std::uint64_t admin = 0;
        script_call asked;
        bool probing = false;
        MAINSTAY_FIELDS(admin, asked, probing)
    };

    void call(const situation& now, held_part& held, address_call wanted, effects& out);

    std::map<request_id, address_call> calls_;
};

}  // namespace mainstay::node
