#include "runtime/plugin/trial.hpp"

namespace mainstay::plugin {

namespace {

template <class Item>
struct list_of {
    std::vector<Item> list;
    MAINSTAY_FIELDS(list)
};

template <class Item>
std::optional<std::vector<Item>> decode_list(std::string_view data) {
    auto read = decode<list_of<Item>>(data);
    if (!read) return std::nullopt;
    return std::move(read->list);
}

}  // namespace

bytes encode_instances(const std::vector<instance_config>& list) { return encode(list_of<instance_config>{list}); }
std::optional<std::vector<instance_config>> decode_instances(std::string_view data) {
    return decode_list<instance_config>(data);
}
bytes encode_trials(const std::vector<trial>& list) { return encode(list_of<trial>{list}); }
std::optional<std::vector<trial>> decode_trials(std::string_view data) { return decode_list<trial>(data); }

}  // namespace mainstay::plugin
