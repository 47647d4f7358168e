// A configuration as people write it: in several files, with comments, and without the values that are the default.
// These functions make such files mean a given configuration, and change as little of them as they can.
//
// A "chapter" is the text of one package, or of the cluster itself. It is named by its package; the cluster's chapter
// has the empty name.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "model/syntax/parse.hpp"

namespace mainstay {

// `hactl cluster get` begins with this comment and the id of the configuration.
inline constexpr std::string_view configuration_mark = "# configuration ";
// The id in that line, or empty. Other comments may begin with the same word.
[[nodiscard]] std::string marked_configuration(std::string_view text);

struct chapter {
    std::string name;
    std::string file;
    std::string text;  // with the comment lines directly above it
};

// Joined again they are the text of the file. Empty if it has neither cluster_name nor package_name.
[[nodiscard]] std::vector<chapter> chapters_of(const named_text& file);

// All chapters of `config`, the cluster first. Each keeps its file and its text from `files` if that text means the
// same. Otherwise it is written anew, with the comments of the lines that stay.
[[nodiscard]] std::vector<chapter> as_written(const configuration& config, std::span<const named_text> files,
                                              const std::string& config_dir);

// The chapters that were added, changed or removed.
[[nodiscard]] std::set<std::string> changed_chapters(const configuration& before, const configuration& after);

// True if applying this file would take back some of the change from `before` to `after`.
[[nodiscard]] bool lacks_change(const named_text& file, const configuration& before, const configuration& after);

struct file_change {
    std::string file;
    std::string text;        // empty: the file is removed
    bool unapplied = false;  // it held an edit that nobody had applied
};

// How `files` have to change now that `after` has replaced `before`. Chapters that are the same in both are not
// touched, because somebody may be editing them. `given` has texts that an administrator wrote for this change.
[[nodiscard]] std::vector<file_change> follow_change(std::span<const named_text> files, const configuration& before,
                                                     const configuration& after, const std::string& config_dir,
                                                     std::span<const chapter> given = {});

}  // namespace mainstay
