// Bytes that plugins get from cables, devices and tools, and the stream between the daemon and a plugin's host.
// The first byte chooses the reader.
#include "common/text.hpp"
#include "event-ups-nut/nut_client.hpp"
#include "filesystem/mounts.hpp"
#include "heartbeat-serial/frame.hpp"
#include "input.hpp"
#include "lvm/owner.hpp"
#include "lvm/tools.hpp"
#include "relocatable-ip/packets.hpp"
#include "runtime/plugin/describe.hpp"
#include "runtime/plugin/host_client.hpp"
#include "runtime/plugin/trial.hpp"
#include "stonith-ipmi/dialogue.hpp"

namespace {

using namespace mainstay;
using fuzz::must;

std::span<const std::uint8_t> octets(std::string_view text) {
    return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

// No noise on the cable hides the good frame behind it.
void serial_frames(std::string_view text) {
    heartbeat_serial::frame_reader reader;
    for (const auto& noise : fuzz::messages_of(text)) {
        reader.feed(octets(noise));
        while (auto frame = reader.next()) must(frame->size() <= heartbeat_serial::datagram_limit);
    }
    const auto good = "+" + std::string(text.substr(0, 100));
    reader.feed(octets(heartbeat_serial::make_frame(octets(good))));
    // The fuzzer can forge the checksum of a frame that begins in the noise. Then that frame may come out instead.
    std::string last;
    bool forged = false;
    while (auto frame = reader.next()) {
        last = *frame;
        forged = forged || (last != good && text.find(heartbeat_serial::make_frame(octets(last)).substr(0, 8)) !=
                                                std::string_view::npos);
    }
    must(last == good || forged);
}

// A call gets exactly one answer, whatever the host sends.
void host_stream(std::string_view text) {
    plugin::host_client daemon({});
    plugin::frame_reader<plugin::to_host> host;
    daemon.request({1, plugin::verb::off, "n2", {}}, never);
    for (const auto& part : fuzz::messages_of(text)) {
        daemon.feed(part);
        host.feed(part);
        while (host.next().value_or(std::nullopt)) {
        }
    }
    daemon.closed("ended");
    int answers = 0;
    while (auto said = daemon.next()) {
        answers += std::holds_alternative<plugin::answer>(*said) ? 1 : 0;
        if (const auto* ready = std::get_if<plugin::ready>(&*said)) static_cast<void>(plugin::to_schema(ready->info));
    }
    must(answers == 1);
}

void host_reports(std::string_view text) {
    static_cast<void>(plugin::decode_descriptions(text));
    static_cast<void>(plugin::decode_trials(text));
    static_cast<void>(plugin::decode_instances(text));
}

void ups_answer(std::string_view text) {
    std::string value;
    static_cast<void>(ups_nut::parse_var(text, "ups.status", value));
    const auto word = " " + std::string(text);
    must(ups_nut::parse_var("VAR ups name " + ups_nut::quoted(word), "name", value) && value == word);
}

void neighbour_packet(std::string_view text) {
    const relocatable_ip::mac own{2};
    must(relocatable_ip::arp_owner(octets(text), {AF_INET, {10}}, own) != own);
    must(relocatable_ip::advertised_owner(octets(text), {AF_INET6, {0xfd}}, own) != own);
}

void mount_table(std::string_view text) {
    const fuzz::folder proc;
    proc.write("mountinfo", text);
    static_cast<void>(filesystem::mounts_in(proc.path + "/mountinfo"));
}

void tool_output(std::string_view text) {
    static_cast<void>(lvm::rows_of(text));
    static_cast<void>(lvm::messages_of(text));
    static_cast<void>(lvm::owner_of(text));
    static_cast<void>(kit::last_line(text));
    static_cast<void>(kit::unescape(text));
    must(kit::printable(text).find('\x1b') == std::string::npos);
}

// Requests and answers in turn. Whatever they are, no command goes to a BMC whose GUID is not welcome.
void bmc_dialogue(std::string_view text) {
    bool welcomed = false;
    ipmi::dialogue talk([&welcomed](const std::string& guid) { return welcomed = guid.front() == 'w'; });
    bool answers = true;
    for (const auto& message : fuzz::messages_of(text)) {
        answers = !answers;
        bool passes = answers ? talk.may_receive(octets(message)) : talk.may_send(octets(message));
        bool is_command = message.size() > 16 && message[3] == 7 && message[4] == 6 && (message[5] & 0x3f) == 0;
        must(!passes || !is_command || welcomed);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    // New readers go to the end: the corpus holds their numbers.
    constexpr std::array readers{serial_frames,    host_stream, host_reports, ups_answer,
                                 neighbour_packet, mount_table, tool_output,  bmc_dialogue};
    if (size > 0 && data[0] < readers.size()) readers.at(data[0])(fuzz::text_of(data + 1, size - 1));
    return 0;
}
