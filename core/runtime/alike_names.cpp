#include "runtime/alike_names.hpp"

#include <map>

#include "guard/brand.hpp"

namespace mainstay::runtime {

problems against_alike_names(const configuration& in_force, const configuration& wanted) {
    problems found;
    std::map<std::uint64_t, std::string> names;
    for (const auto& package : wanted.packages) {
        const auto& other = names.emplace(guard::brand_of("guard/" + package.name + '/'), package.name).first->second;
        if (other == package.name) continue;
        const auto text = "by a rare chance, the names " + other + " and " + package.name +
                          " have the same hash. The halt of one package could end processes of the other: rename one";
        if (find_package(in_force, other) != nullptr && find_package(in_force, package.name) != nullptr)
            checking::add_warning(found, package.where, "package_name", text);
        else
            checking::add_error(found, package.where, "package_name", text);
    }
    return found;
}

}  // namespace mainstay::runtime
