// The real heartbeat thread gets frames of every kind from a node that has the key. It must go on answering.
#include "../unit/support/link_peer.hpp"
#include "input.hpp"
#include "node/peers/wire.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace mainstay;
    static test::link_peer peer(std::filesystem::read_symlink("/proc/self/exe").parent_path() / "../plugins");
    for (const auto& message : fuzz::messages_of(fuzz::text_of(data, size))) {
        if (message.empty()) continue;
        // The first byte has the kind of frame. Its upper bits add the parts that a fuzzer can't guess.
        const auto how = static_cast<unsigned char>(message.front());
        auto body = message.substr(1);
        if ((how & 0x20U) != 0) {  // an offer of a key counts only after a fresh pong
            auto pong = peer.session_of_n1();
            node::append_send_time(pong, runtime::boot_now() - std::chrono::seconds(1));
            peer.send(peer.sealed(runtime::frame_kind::pong, pong));
        }
        if ((how & 0x10U) != 0) body.insert(0, peer.session_of_n1());
        if ((how & 0x20U) != 0) body = peer.for_n1_alone(body);
        peer.send((how & 0x40U) != 0 ? body : peer.sealed(static_cast<runtime::frame_kind>(how & 0x0fU), body));
    }
    peer.pongs();
    peer.delivered();
    return 0;
}
