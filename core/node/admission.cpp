#include "node/admission.hpp"

#include <type_traits>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "cluster/plan_id.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::node {

namespace {

bool has_own_limit(const cluster::command_body& body) {
    return std::holds_alternative<cluster::configure>(body) || std::holds_alternative<cluster::found_cluster>(body) ||
           std::holds_alternative<cluster::planned>(body);
}

struct cutter {
    void operator()(const char*, auto& member) const { cut(member); }
    void cut(std::string& text) const {
        // What scripts and plugins say is shown on terminals.
        text = without_controls(std::move(text));
        cut_to_size(text);
    }
    template <class A, class B>
    void cut(std::pair<A, B>& both) const {
        cut(both.first);
        cut(both.second);
    }
    template <class T>
    void cut(std::vector<T>& list) const {
        for (auto& item : list) cut(item);
    }
    template <class T>
    void cut(T& value) const {
        if constexpr (codec::structure<T>) T::fields(value, *this);
    }
};

}  // namespace

std::string against_size(const cluster::command_body& asked) {
    auto inner = cluster::asked_of(asked);
    if (const auto* wanted = std::get_if<cluster::configure>(&inner)) return too_large(wanted->text);
    auto size = encode(asked).size();
    if (size <= limits::command_bytes) return {};
    return "this command has " + std::to_string(size) + " bytes, the limit is " +
           std::to_string(limits::command_bytes) + ": give shorter names and a shorter reason";
}

void cut_to_size(std::string& text) {
    if (text.size() <= limits::said_bytes) return;
    auto end = limits::said_bytes;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) --end;  // never half a character
    text.resize(end);
    text += " ...";
}

void cut_to_size(cluster::command_body& body) {
    if (has_own_limit(body)) return;
    std::visit([](auto& item) { std::decay_t<decltype(item)>::fields(item, cutter{}); }, body);
}

}  // namespace mainstay::node
