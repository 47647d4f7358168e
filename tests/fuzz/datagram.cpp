// Opened datagrams, fragments among them. Each is refused, or it reads the same when it is written again. A real node
// gets them all.
#include "formed_node.hpp"
#include "input.hpp"

namespace {

using namespace mainstay;

void cut_and_join(std::string_view text) {
    if (text.empty()) return;
    auto pieces = node::split(text, 16 + static_cast<unsigned char>(text.back()));
    node::reassembly joining;
    std::optional<bytes> whole;
    for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) whole = joining.add(node_id{2}, {1, 1}, *piece);
    fuzz::must(whole == text);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const auto fresh = fuzz::formed_node(3);
    fuzz::must(fresh.state().formed());
    cut_and_join(fuzz::text_of(data, size));
    std::optional<node::node> receiver;
    for (const auto& message : fuzz::messages_of(fuzz::text_of(data, size))) {
        auto opened = node::open_datagram(message);
        if (!opened) continue;
        auto once = encode(opened->message);
        auto again = decode<node::envelope>(once);
        fuzz::must(again && encode(*again) == once);
        if (!receiver) receiver.emplace(fresh);
        receiver->step(node::datagram{"eth0", message}, fuzz::first_moment);
    }
    return 0;
}
