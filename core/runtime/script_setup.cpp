#include "runtime/script_setup.hpp"

#include <utility>

#include "base/safe_log.hpp"
#include "cluster/state.hpp"
#include "guard/script_start.hpp"
#include "model/serviceguard/translate.hpp"

namespace mainstay::runtime {
namespace {

// A script opens this path again and again, as root. Anywhere else, the script itself may mount a user's file system
// over it, with a link in the place of the log. So it writes through the guard there.
std::string log_for_scripts(const options& places, const std::string& file) {
    bool is_ours =
        file.starts_with(places.log_dir + '/') || file.starts_with(std::string(serviceguard::conf_directory) + '/');
    return is_ours && !file.contains("/../") ? file : "/dev/stderr";
}

// A script sources SG_UTILS, so another node must not choose it for a validation.
node::run_process with_own_environment(node::run_process item, const options& places) {
    std::erase_if(item.environment, [](const auto& each) { return each.first == "SG_UTILS"; });
    for (auto& each : guard::serviceguard_environment()) item.environment.push_back(std::move(each));
    item.environment.emplace_back("MAINSTAY_SOCKET", places.admin_socket());  // for hactl, cmrunserv and the others
    return item;
}

}  // namespace

std::string log_of_package(const options& places, const configuration& config, const std::string& instance,
                           const std::string& wanted) {
    if (wanted.empty()) return places.log_dir + "/" + cluster::package_of(instance) + ".log";
    // Lines also come before the mount and after the unmount. A file in the bare mount point can fail the next start.
    return file_system_with(config, wanted) != nullptr ? places.log_dir + "/" + safe_log_name(wanted) : wanted;
}

node::run_process as_part_of_package(node::run_process item, const options& places, const configuration& config) {
    item.log_file = log_of_package(places, config, item.package, item.log_file);
    // Serviceguard's scripts write to it themselves.
    for (auto& [name, value] : item.environment)
        if (name == "SG_SCRIPT_LOG_FILE") value = log_for_scripts(places, item.log_file);
    return with_own_environment(std::move(item), places);
}

node::run_process as_validation(node::run_process item, const options& places) {
    // Another node chooses the package's name, so that name must not choose the file.
    item.log_file = places.log_dir + "/validate.log";
    item.environment.emplace_back("SG_SCRIPT_LOG_FILE", item.log_file);
    item.package.clear();
    return with_own_environment(std::move(item), places);
}

}  // namespace mainstay::runtime
