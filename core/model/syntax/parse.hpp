// Turns the text of configuration files into a configuration and a list of its problems (D12). It reads no file. Syntax
// and single values are judged here. rules/ judges what must fit together (names, subnets, timing, fencing), and needs
// a configuration without errors from here.
#pragma once

#include <span>
#include <string>

#include "model/address.hpp"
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

// Does the same for files that may be Serviceguard's (serviceguard/translate.hpp).
[[nodiscard]] parse_outcome parse_translated(std::span<const named_text> files, std::span<const ip_subnet> here = {});

// Reads files that people wrote. It translates them, and adds what they imply; the canonical text says that in full.
// `here` has the addresses of this machine, with their prefixes.
[[nodiscard]] parse_outcome parse_files(std::span<const named_text> files, std::span<const ip_subnet> here = {});

// What `here` must have, at least, for files that mean this configuration.
[[nodiscard]] std::vector<ip_subnet> networks_of(const configuration& config);

}  // namespace mainstay
