// A keyword of the configuration is one row: how it is read and written, from when a change of it counts, and its help.
// The rows are in keywords_*.cpp; rows.hpp has the kinds of values. The order of the rows is the order of the canonical
// text.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/feature_level.hpp"
#include "model/parts.hpp"

namespace mainstay {
class page;
struct statement;
}  // namespace mainstay

namespace mainstay::parsing {

class builder;

// Where a keyword belongs. The keyword that opens a section stands before all others of it.
enum class section {
    cluster,
    node,
    interface,
    heartbeat,
    stonith,
    arbitrator,
    event,
    notifier,
    access,
    package,
    subnet,
    resource,
    service,
    capacity,
    default_weight,
    dependency,
    weight,
    generic_resource,
    filesystem,
    package_access
};

// From when a change of a keyword counts for a package that runs (SG 3.11). `cluster apply` tells the administrator.
enum class counts {
    at_once,
    next_start,
    next_halt,
    next_cluster_start,
    when_down,  // the change is refused until the package is halted
};

struct keyword {
    using reader = void (*)(builder&, const statement&);
    using writer = void (*)(page&, const keyword&);
    using condition = bool (*)(const page&);

    section of;
    std::string_view name;  // a trailing * stands for any ending
    counts when;
    std::string_view help;
    reader read;
    writer write;  // null: another row writes this line, or it says nothing

    // The functions below set these.
    bool opens = false;
    bool repeats = false;
    bool gap = false;
    bool default_left_out = false;
    bool may_be_secret = true;
    std::uint32_t level = first_feature_level;
    std::string_view same_as = {};
    condition written_if = nullptr;
    std::optional<part_kind> part = {};

    template <class T>
    [[nodiscard]] constexpr keyword with(T keyword::* member, T value) const {
        auto copy = *this;
        copy.*member = value;
        return copy;
    }

    // The keyword begins a new section of its kind.
    [[nodiscard]] constexpr keyword opening() const { return with(&keyword::opens, true); }
    // It may stand more than once in its section.
    [[nodiscard]] constexpr keyword repeating() const { return with(&keyword::repeats, true); }
    // The canonical text has an empty line before it.
    [[nodiscard]] constexpr keyword after_gap() const { return with(&keyword::gap, true); }
    // It is written only when its value is not the default.
    [[nodiscard]] constexpr keyword unless_default() const { return with(&keyword::default_left_out, true); }
    // Users other than root may see its value. row() says so for all but free text.
    [[nodiscard]] constexpr keyword never_secret() const { return with(&keyword::may_be_secret, false); }
    // It is written only where it means something.
    [[nodiscard]] constexpr keyword only_if(condition holds) const { return with(&keyword::written_if, holds); }
    // It came after the first release, with this feature level. Older nodes can't read it, so its default is left out,
    // and another value is refused until all nodes are upgraded.
    [[nodiscard]] constexpr keyword since(std::uint32_t feature_level) const {
        return unless_default().with(&keyword::level, feature_level);
    }
    // It is another spelling of that keyword.
    [[nodiscard]] constexpr keyword also_called(std::string_view other) const {
        return with(&keyword::same_as, name).with(&keyword::name, other).with(&keyword::write, writer{});
    }
    // It names a part. It may change without a halt where such parts may come and go.
    [[nodiscard]] constexpr keyword naming(part_kind kind) const { return with(&keyword::part, std::optional(kind)); }
};

// Everything that may stand in the cluster part, and in a package.
[[nodiscard]] std::span<const keyword> cluster_keywords();
[[nodiscard]] std::span<const keyword> package_keywords();
// The rows of package_keywords() that have files of their own.
[[nodiscard]] std::span<const keyword> placement_keywords();
[[nodiscard]] std::span<const keyword> storage_keywords();
[[nodiscard]] std::span<const keyword> parts_keywords();

// Null if the table has no such keyword.
[[nodiscard]] const keyword* find_keyword(std::span<const keyword> table, std::string_view name);
// The section that `of` stands in. The cluster and a package stand in themselves.
[[nodiscard]] section parent_of(section of);
// The keyword that opens a section.
[[nodiscard]] std::string_view opener_of(section of);

}  // namespace mainstay::parsing
