// Inside of printing: a canonical text being written, line by line. Not for other folders.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "model/config.hpp"
#include "model/secrets.hpp"
#include "model/syntax/lexer.hpp"
#include "model/value.hpp"

namespace mainstay {

class page {
public:
    // `names` stand before the value, and are shown even if the value is hidden.
    void line(std::string_view keyword, std::string_view value, std::string_view names = {}) {
        constexpr std::size_t column = 28;
        text_.append(indent_, ' ').append(keyword);
        std::size_t used = indent_ + keyword.size();
        text_.append(used < column ? column - used : 1, ' ').append(names);
        text_.append(hides_ ? hidden_value : value) += '\n';
    }
    void word(std::string_view keyword, std::string_view value) {
        if (!value.empty()) line(keyword, quoted_word(value));
    }
    void whole(std::string_view keyword, std::string_view value) {
        if (!value.empty()) line(keyword, quoted_whole(value));
    }
    void time(std::string_view keyword, duration value) { line(keyword, duration_text(value)); }
    void gap() {
        if (!text_.empty()) text_ += '\n';
        indent_ = 0;
    }
    void indent(std::size_t columns) { indent_ = columns; }
    void hide_values(bool hides) { hides_ = hides; }
    std::string take() { return std::move(text_); }

    // The item that is being written, and those that it stands in. Rows find their values there.
    template <class T>
    void enter(const T& item) {
        std::get<const T*>(items_) = &item;
        if constexpr (std::is_base_of_v<plugin_instance, T>) std::get<const plugin_instance*>(items_) = &item;
        if constexpr (std::is_same_v<T, package_config>) enter(item.storage);
        if constexpr (std::is_same_v<T, service_config>) enter(item.probes);
    }
    template <class T>
    [[nodiscard]] const T& at() const {
        return *std::get<const T*>(items_);
    }
    [[nodiscard]] std::size_t size() const { return text_.size(); }

private:
    template <class... T>
    using pointers = std::tuple<const T*...>;
    pointers<cluster_config, node_config, network_interface, plugin_instance, stonith_device, arbitrator_config,
             event_source, notifier, package_config, storage_config, service_config, service_probes, dependency_config,
             generic_resource_config, filesystem_config, access_policy>
        items_;
    std::string text_;
    std::size_t indent_ = 0;
    bool hides_ = false;
};

}  // namespace mainstay
