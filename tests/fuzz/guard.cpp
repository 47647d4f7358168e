// All that the guard reads: its socket (the daemon's end too), its record, and the files of a process in /proc.
#include "guard/brand.hpp"
#include "guard/client.hpp"
#include "guard/process_table.hpp"
#include "guard/record.hpp"
#include "input.hpp"

namespace {

using namespace mainstay;

template <class Message>
void must_read_the_same(const Message& message) {
    auto once = encode(message);
    auto again = decode<Message>(once);
    fuzz::must(again && encode(*again) == once);
}

template <class Channel>
void over_the_socket(std::string_view text) {
    auto ends = fuzz::socket_pair(SOCK_SEQPACKET);
    Channel reader(std::move(ends[0]));
    for (const auto& message : fuzz::messages_of(text)) ::send(ends[1].get(), message.data(), message.size(), 0);
    for (typename Channel::arrived got; reader.receive(got);) must_read_the_same(got.message);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    auto text = fuzz::text_of(data, size);
    over_the_socket<guard::daemon_channel>(text);
    over_the_socket<guard::client>(text);
    if (auto record = decode<guard::guard_record>(text)) must_read_the_same(*record);
    guard::process_info process;
    static_cast<void>(guard::parse_status(text, process));
    static_cast<void>(guard::parse_start(text));
    guard::read_marks(text, process);
    static_cast<void>(guard::brand_fits(guard::brand_limits(text).brand(), guard::brand_of(process.mark)));
    static_cast<void>(guard::brand_limits(text).allow(guard::brand_of(process.mark)));
    return 0;
}
