// Inside of parse_configuration: the configuration so far, and the helpers with which keywords
// read their values and report what is wrong. Not for other folders.
#pragma once

#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/syntax/keyword.hpp"
#include "model/syntax/lexer.hpp"
#include "model/syntax/parse.hpp"
#include "model/value.hpp"

namespace mainstay::parsing {

// Fills in what other lines say: prefixes of addresses, subnets of interfaces.
void complete_subnets(builder& b);

class builder {
public:
    parse_outcome out;

    void error(const statement& s, std::string message, std::string expected = {}, std::string nearest = {});
    void warning(const statement& s, std::string message);
    void error_at(source_position where, std::string keyword, std::string message, std::string expected = {});

    cluster_config& cluster() { return out.config.cluster; }
    // The section read last; call only when is_open().
    node_config& node() { return cluster().nodes.back(); }
    network_interface& interface() { return node().interfaces.back(); }
    package_config& package() { return out.config.packages.back(); }
    service_config& service() { return package().services.back(); }
    dependency_config& dependency() { return package().dependencies.back(); }
    generic_resource_config& generic_resource() { return package().generic_resources.back(); }
    filesystem_config& filesystem() { return package().filesystems.back(); }
    std::vector<access_policy>& policies(section of) {
        return of == section::access ? cluster().access : package().access;
    }

    section reading = section::cluster;  // of the keyword that is being read
    plugin_instance& instance();         // of that section

    // The same by type, for rows.
    template <class T>
    T& at() {
        if constexpr (std::is_same_v<T, cluster_config>)
            return cluster();
        else if constexpr (std::is_same_v<T, node_config>)
            return node();
        else if constexpr (std::is_same_v<T, network_interface>)
            return interface();
        else if constexpr (std::is_same_v<T, package_config>)
            return package();
        else if constexpr (std::is_same_v<T, storage_config>)
            return package().storage;
        else if constexpr (std::is_same_v<T, service_config>)
            return service();
        else if constexpr (std::is_same_v<T, service_probes>)
            return service().probes;
        else if constexpr (std::is_same_v<T, dependency_config>)
            return dependency();
        else if constexpr (std::is_same_v<T, generic_resource_config>)
            return generic_resource();
        else if constexpr (std::is_same_v<T, filesystem_config>)
            return filesystem();
        else
            return static_cast<T&>(instance());
    }

    [[nodiscard]] bool is_open(section of);
    // Where the keywords of the open section are noted; null where all of them repeat.
    [[nodiscard]] keyword_lines* lines_of(section of);

    // Exactly one word.
    std::optional<std::string> word(const statement& s, std::string_view expected);
    // At least `count` words, the last one being the rest of the line.
    std::optional<std::vector<std::string>> words_and_rest(const statement& s, std::size_t count,
                                                           std::string_view expected);
    std::optional<std::string> name(const statement& s);
    // A duration within [min, max]; reports and leaves `target` alone otherwise.
    void time(const statement& s, bare_number bare, duration min, duration max, duration& target);
    // The same in seconds, or no_timeout.
    void optional_time(const statement& s, duration min, duration max, std::optional<duration>& target);
    void path(const statement& s, std::string& target);
    // A subnet of a package: as its canonical text, without a prefix when none was given; empty when wrong.
    std::string subnet_text(const statement& s);
    void count(const statement& s, std::uint32_t min, std::uint32_t max, std::uint32_t& target);
    void yes_no(const statement& s, bool& target);
    void text(const statement& s, std::string& target);
    // The place of the value among `choices`.
    std::optional<std::size_t> choice(const statement& s, std::span<const std::string_view> choices);

    // ip_subnet has no object of its own until an address follows.
    struct open_subnet {
        std::string text;
        statement from;
        bool used = false;
    };
    std::optional<open_subnet> subnet;
    void close_subnet();
    // Reports a name whose second line, with the value, is missing.
    void close_names();
    // capacity_name and weight_name: their value follows on the next line.
    struct open_name {
        std::string text;
        statement from;
    };
    std::optional<open_name> capacity_name, default_weight_name, weight_name;
};

}  // namespace mainstay::parsing
