// Writes inputs to begin with: one of every kind of datagram, entry and command there is, every member filled in.
//     fuzz_seeds DIRECTORY
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "arbitrator/records.hpp"
#include "cluster/log/commands.hpp"
#include "cluster/state.hpp"
#include "guard/protocol.hpp"
#include "guard/record.hpp"
#include "input.hpp"
#include "node/peers/fragment.hpp"
#include "runtime/admin/parameters.hpp"
#include "runtime/plugin/wire.hpp"

namespace {

using namespace mainstay;

template <class T>
concept structure = codec::structure<T>;

struct filler {
    std::string name;  // of the member being filled

    void text(std::string& out) const {
        bool node = name.find("node") != std::string::npos;
        out = node ? "n2" : name == "package" ? "p1" : name == "data" ? "" : "text";
    }
    template <class T>
    void fill(T& out) {
        if constexpr (std::is_same_v<T, std::string>) {
            text(out);
        } else if constexpr (std::is_arithmetic_v<T>) {
            out = static_cast<T>(1);
        } else if constexpr (std::is_enum_v<T>) {
            out = static_cast<T>(0);
        } else if constexpr (structure<T>) {
            T::fields(out, [this](const char* member, auto& value) {
                filler inner{member};
                inner.fill(value);
            });
        } else {
            container(out);
        }
    }
    template <class T>
    void container(T& out) {
        if constexpr (requires { out.value; }) {
            fill(out.value);
        } else if constexpr (requires {
                                 out.first;
                                 out.second;
                             }) {
            fill(out.first);
            fill(out.second);
        } else if constexpr (requires { out.emplace_back(); }) {
            fill(out.emplace_back());
        } else if constexpr (requires { out.emplace().value_or(1); }) {
            fill(out.emplace());
        } else if constexpr (requires { out.has_value(); }) {
            fill(out.emplace());
        }
    }
};

std::filesystem::path folder;
int written = 0;

void write(const char* kind, const bytes& data) {
    std::filesystem::create_directories(folder / kind);
    std::ofstream(folder / kind / std::to_string(++written), std::ios::binary) << data;
}

template <class Variant, class Take>
void each_alternative(Take take) {
    [&]<std::size_t... i>(std::index_sequence<i...>) {
        (
            [&] {
                Variant value(std::in_place_index<i>);
                filler inner;
                inner.fill(std::get<i>(value));
                take(std::move(value));
            }(),
            ...);
    }(std::make_index_sequence<std::variant_size_v<Variant>>{});
}

void write_entry(const bytes& data) {
    if (data.size() < 256) write("entries", static_cast<char>(data.size()) + data);
}

template <class T>
T filled() {
    T value;
    filler{}.fill(value);
    return value;
}

bytes joined(const bytes& first, const bytes& second) { return first + bytes(fuzz::separator) + second; }

void write_for_arbitrator() {
    auto talk = encode(filled<arbitrator::kept_record>());
    auto asked = filled<arbitrator::question>();
    using kind = arbitrator::question::kind;
    for (auto what : {kind::told, kind::grant, kind::grant, kind::status}) {
        asked.what = what;
        ++asked.call.request.half.front().value;
        talk = joined(talk, encode(asked));
    }
    write("arbitrator", talk);
}

void write_for_guard() {
    each_alternative<guard::to_guard>([](const guard::to_guard& said) { write("guard", encode(said)); });
    each_alternative<guard::from_guard>([](const guard::from_guard& said) { write("guard", encode(said)); });
    write("guard", encode(filled<guard::guard_record>()));
    write("guard", "Name:\tsh\nState:\tS\nPid:\t7\nPPid:\t1\nNSpgid:\t7\nNSsid:\t7\n");
    write("guard", "7 (sh) S 1 7 7 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 4711 0");
    write("guard", "Limit\nMax file locks            4611686018427387905  4611686018427387905  locks\n");
    write("guard", bytes("MAINSTAY_PROCESS=g/p1/1") + '\0' + "MAINSTAY_CALL=1");
}

void write_for_plugins() {
    each_alternative<plugin::to_host>([](const plugin::to_host& said) { write("plugins", "\1" + framed(said)); });
    each_alternative<plugin::from_host>(
        [](const plugin::from_host& said) { write("plugins", "\1" + framed(filled<plugin::ready>()) + framed(said)); });
    write("plugins", "\3VAR ups ups.status \"OB LB\"");
    write("plugins", "\4" + bytes(16, '\0') + bytes{8, 0, 6, 4} + bytes(8, '\0') + '\12' + bytes(13, '\0'));
    write("plugins", "\4\x88" + bytes(7, '\0') + '\xfd' + bytes(23, '\0'));
    write("plugins", "\5 36 35 98:0 / /my\\040disk rw master:1 - ext4 /dev/sda ro\n");
    write("plugins", "\6  LVM2_VG_NAME='vg01' LVM2_VG_TAGS=''\n  WARNING: text\n");
    write("plugins", "\6mainstay:lab:n1");
}

void write_for_link() {
    for (char how = 0; how < 0x30; ++how) write("link", how + bytes(32, '\1'));
}

std::string example_of(const runtime::admin_parameter& parameter) {
    const std::map<std::string_view, std::string> known{
        {"package", R"("p1")"},
        {"resource", R"("lun")"},
        {"value", R"("up")"},
        {"service", R"("s1")"},
        {"to", R"("service")"},
        {"files", R"([{"name":"a","text":"cluster_name fuzz\nfencing none\nnode_name n1\n"}])"},
        {"happenings", R"([{"kind":"fail_package","package":"p1"},{"kind":"fail_node","node":"n1"}])"}};
    if (auto found = known.find(parameter.name); found != known.end()) return found->second;
    constexpr std::array by_type{R"("n1")", "true", "9223372036854775807", R"(["n1"])"};
    return by_type.at(static_cast<std::size_t>(parameter.is));
}

void write_for_admin() {
    auto request = [](std::string_view method, const std::string& params) {
        write("admin", R"({"id":1,"method":")" + std::string(method) + R"(","params":{)" + params + "}}");
    };
    for (const auto& method : runtime::all_admin_methods()) {
        std::string params;
        auto add = [&](const runtime::admin_parameter& item) {
            params += (params.empty() ? "\"" : ",\"") + std::string(item.name) + "\":" + example_of(item);
            request(method.name, params);
        };
        request(method.name, params);
        for (const auto& item : method.parameters) add(item);
        if (!method.changes) continue;
        add({"wait_ms", runtime::admin_parameter::type::number});
        add({"plan", runtime::admin_parameter::type::flag});
    }
    request("script.run_service", R"("process":"g/p1/1","service":"s1","command":"/p/serve","restarts":1)");
    request("script.add_address", R"("process":"g/p1/1","address":"10.0.0.9","subnet":"10.0.0.0")");
}

void write_fragments(const bytes& message) {
    bytes all;
    for (const auto& piece : node::split(message, message.size() / 2 + 1))
        all = joined(all, encode(node::envelope{cluster_id{77}, node_id{2}, {1, 1}, 0, piece}));
    write("datagram", all);
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    folder = argv[1];
    each_alternative<node::wire_body>([](node::wire_body body) {
        node::envelope whole{cluster_id{77}, node_id{2}, {1, 1}, 0, std::move(body)};
        auto data = encode(whole);
        write("datagram", data);
        write_fragments(data);
        node::append_send_time(data, time_point{duration{1'000'000}});
        write("datagram", data);
    });
    each_alternative<consensus::message>([](consensus::message body) {
        write("datagram", encode(node::envelope{cluster_id{77}, node_id{2}, {1, 1}, 0, std::move(body)}));
    });
    each_alternative<consensus::entry_body>(
        [](consensus::entry_body body) { write_entry(encode(consensus::entry{{1, node_id{1}}, std::move(body)})); });
    each_alternative<cluster::command_body>([](cluster::command_body body) {
        cluster::command item;
        item.actor = "root@n1";
        item.body = std::move(body);
        write_entry(encode(item));
    });
    cluster::state state;
    write("snapshot", encode(state));
    write_for_arbitrator();
    write_for_guard();
    write_for_plugins();
    write_for_link();
    write_for_admin();
    return 0;
}
