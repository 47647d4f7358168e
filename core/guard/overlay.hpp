// Where does a directory of an overlay get its files from? It shows only the owner of its top layer, but the owner of
// any layer can put a file into it.
#pragma once

#include <string>
#include <vector>

namespace mainstay::guard {

struct overlay_place {
    std::vector<std::string> layers;  // as they were named at the mount, so a path may be relative
    std::string inside;               // the relative path of the directory in each layer
};

// There are no layers if `directory` is on another kind of file system, or on the one of "/". The layers of that one
// are outside of this system.
[[nodiscard]] overlay_place overlay_place_of(const std::string& directory);

}  // namespace mainstay::guard
