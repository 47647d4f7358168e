// Turns the text of configuration files into a configuration and a list of its problems (D12). It reads no file. Syntax
// and single values are judged here. rules/ judges what must fit together (names, subnets, timing, fencing), and needs
// a configuration without errors from here.
#pragma once

#include <span>
#include <string>

#include "model/config.hpp"
#include "model/problem.hpp"

namespace mainstay {

struct named_text {
    std::string name;  // as it should stand in messages: cluster.conf, packages/web.conf
    std::string text;
    std::string unreadable = {};  // why there is no text: becomes a problem of the file
};

struct parse_outcome {
    configuration config;
    bool has_cluster = false;  // a cluster_name was found
    problems found;            // in the order of files and lines
    [[nodiscard]] bool ok() const { return !has_errors(found); }
};

// Reports all problems of all files. One file may hold the cluster and packages, or many packages.
[[nodiscard]] parse_outcome parse_configuration(std::span<const named_text> files);

// The same for files that people write. It also adds the implied values, which the cluster's own text has in full.
[[nodiscard]] parse_outcome parse_files(std::span<const named_text> files);

}  // namespace mainstay
