// What cmviewcl prints. Pure.
#pragma once

#include <string>
#include <vector>

#include "hactl/serviceguard/command_line.hpp"
#include "hactl/serviceguard/view.hpp"

namespace mainstay::hactl::cm {

// The part of a view that the options ask for. It points into that view.
struct selection {
    bool verbose = false;
    bool with_status = true;  // false: -s config
    bool cluster = false;
    std::vector<const node_view*> nodes;
    std::vector<const package_view*> packages;
    // The command line names just this one, so its lines need no prefix.
    bool one_node = false;
    bool one_package = false;
};

[[nodiscard]] result<selection> selected(const cluster_view& view, const command_line& line);

// In view_lines.cpp: `-f line`.
[[nodiscard]] std::string view_lines(const cluster_view& view, const selection& shown);
// In view_table.cpp: `-f table`.
[[nodiscard]] std::string view_table(const cluster_view& view, const selection& shown);

}  // namespace mainstay::hactl::cm
