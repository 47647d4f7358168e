// The arbitrator's real service with its records. Without the key there is no answer. With it, no version is granted to
// two halves, and the next start can read the records.
#include <sodium.h>

#include <set>

#include "arbitrator/service.hpp"
#include "input.hpp"

namespace {

using namespace mainstay;
using arbitrator::direction;
using fuzz::must;

class server {
public:
    explicit server(arbitrator::records kept) : service_(std::move(kept), {{arbitrator::id_of(key_), key_}}) {}

    void from_stranger(const std::string& message) {
        must(!send(message));
        // The head of a real datagram names the key. Anybody on the network can copy it.
        must(!send(seal(key_, direction::to_server, "").substr(0, 16) + message));
    }

    void from_node(const std::string& message) {
        auto asked = decode<arbitrator::question>(message);
        if (!asked) return must(!send(seal(key_, direction::to_server, message)));
        auto& request = asked->call.request;
        // A store's name is random, so 1 stands for the one that was told last.
        if (request.store == store_id{1}) request.store = store_;
        auto answer = send(seal(key_, direction::to_server, encode(*asked))).value_or("");
        auto reply = decode<arbitrator::reply>(unseal(key_, direction::to_node, answer).value_or(""));
        if (!reply) std::abort();
        must(reply->id == asked->id && answer.size() <= arbitrator::datagram_max);
        if (reply->told.store) store_ = reply->told.store;
        if (!reply->granted.granted) return;
        const std::set<node_id> half(request.half.begin(), request.half.end());
        must(winners_.try_emplace({request.cluster, request.version}, half).first->second == half);
    }

private:
    std::optional<bytes> send(std::string_view datagram) { return service_.handle(datagram, {}).value(); }

    secret::key key_{1};
    arbitrator::service service_;
    store_id store_{1};
    std::map<std::pair<cluster_id, std::uint64_t>, std::set<node_id>> winners_;
};

std::string with_checksum(const std::string& record) {
    std::array<unsigned char, 16> sum{};
    crypto_generichash(sum.data(), sum.size(), reinterpret_cast<const unsigned char*>(record.data()), record.size(),
                       nullptr, 0);
    return record + std::string(sum.begin(), sum.end());
}

}  // namespace

// The first message is also tried as a record on the disk.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    auto messages = fuzz::messages_of(fuzz::text_of(data, size));
    if (messages.empty()) return 0;
    const fuzz::folder disk;
    disk.write("first.record", messages.front());
    static_cast<void>(arbitrator::records::open(disk.path));
    disk.write("first.record", with_checksum(messages.front()));
    auto kept = arbitrator::records::open(disk.path);
    std::filesystem::remove(disk.path + "/first.record");
    server real(kept ? *kept : arbitrator::records::open(disk.path).value());
    for (const auto& message : messages) {
        real.from_stranger(message);
        real.from_node(message);
    }
    must(arbitrator::records::open(disk.path).has_value());
    return 0;
}
