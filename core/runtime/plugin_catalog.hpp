// Finds out which plugins are installed, what they say about themselves, and whether they accept the parameters of a
// configuration. It asks a mainstay-plugin-host, so no library is loaded into this process (D8).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "guard/unique_fd.hpp"
#include "runtime/host_questions.hpp"
#include "runtime/plugin/describe.hpp"
#include "runtime/plugin/trial.hpp"

namespace mainstay::runtime {

using plugin_list = std::vector<plugin::listed_plugin>;

// mainstay-plugin-host in the folder of the running program.
[[nodiscard]] std::string usual_plugin_host();
// PREFIX/lib/mainstay/plugins, for a program in PREFIX/sbin.
[[nodiscard]] std::string usual_plugin_dir();

struct started_host {
    pid_t pid = 0;
    guard::unique_fd socket;
};
// Starts the program with a socket as its standard input. A library may print: that goes to standard error.
[[nodiscard]] result<started_host> start_host(std::vector<std::string> words);

// These start the program and wait for it, some seconds at most. For hactl and tests; the error names the program.
[[nodiscard]] result<plugin_list> describe_plugins(const std::string& host_program, const std::string& directory);
[[nodiscard]] result<std::vector<plugin::trial>> try_plugins(const std::string& host_program,
                                                             const std::vector<plugin::instance_config>& instances);

// Does the same in the daemon, without waiting.
class plugin_catalog {
public:
    using handler = std::function<void(result<plugin_list>)>;
    using trials_handler = std::function<void(result<std::vector<plugin::trial>>)>;

    plugin_catalog(host_questions& hosts, std::string host_program, std::string directory)
        : hosts_(hosts), program_(std::move(host_program)), directory_(std::move(directory)) {}

    // `done` is always called, but later. Callers that ask while a request is under way share its answer.
    void list(handler done);
    void try_out(const std::vector<plugin::instance_config>& instances, trials_handler done);

private:
    host_questions& hosts_;
    std::string program_;
    std::string directory_;
    std::vector<handler> waiting_;
    // Each command would wait for these libraries again. For each: when it hung, and when its file was written.
    std::map<std::string, std::pair<time_point, std::filesystem::file_time_type>> have_hung_;
};

}  // namespace mainstay::runtime
