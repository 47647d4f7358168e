// Changes the cluster's key while the cluster runs. It writes this node's key files, and answers the request.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/links.hpp"

namespace mainstay::runtime {

// Reads `key` from /etc/mainstay, and `key.next` while a new key is being distributed. It removes a `key.next` that was
// meant to follow another key.
[[nodiscard]] result<cluster_keys> read_cluster_keys(const std::string& config_dir);

// True if the file still has the former key, because it could not be replaced. Then only `key.next` counts.
[[nodiscard]] bool is_key_file_retired(const std::string& key_file);

// The text of the key file that counts.
[[nodiscard]] std::string present_key_text(const std::string& config_dir);

// Returns a warning if `key.next` is older than any change that is still under way. Else empty.
[[nodiscard]] std::string unfinished_key_change(const std::string& config_dir);

// Returns a warning if the history says that this key was to be replaced. The change has failed then, or somebody has
// put the former key back. Else empty.
[[nodiscard]] std::string outdated_key(const std::deque<node::happened>& history, const std::string& key,
                                       wall_time now);

class key_change {
public:
    struct handlers {
        // The name of the key that this node uses from now on, or why nothing has changed.
        std::function<void(const result<std::string>&)> changed;
        // Comes only after a change. The nodes that were not seen to use the key, separated by commas; or empty.
        std::function<void(const std::string&)> followed;
    };
    using log_line = std::function<void(std::string severity, std::string text)>;
    // For the history: this node has taken that key from that node.
    using offer_handler = std::function<void(const std::string& from, const std::string& key)>;

    key_change(const std::string& config_dir, std::string key_in_use, links& to, log_line log, offer_handler tell)
        : file_(config_dir + "/key"),
          in_use_(std::move(key_in_use)),
          links_(to),
          log_(std::move(log)),
          tell_(std::move(tell)) {}

    // The name of the key that this daemon has read from the file, or has written there last.
    [[nodiscard]] const std::string& key_in_use() const { return in_use_; }

    // Gives a new key to these nodes. All other nodes are no longer heard afterwards.
    void begin(const std::vector<std::string>& nodes, handlers tell);
    // The log says that the key has changed, and without which nodes.
    void written_down(const node::string_pairs& details);
    void heard(const key_news& item);

private:
    [[nodiscard]] std::string next_file() const { return file_ + ".next"; }
    void spread(const key_spread_end& item);
    result<void> store_next(const seal_key& next) const;
    result<void> keep();
    result<void> store_key_in_use();

    std::string file_;
    std::string in_use_;
    links& links_;
    log_line log_;
    offer_handler tell_;
    std::string offered_;            // the name of the last key that was taken
    std::optional<handlers> asker_;  // until the other nodes have followed
    std::vector<std::string> nodes_;
    seal_key fresh_{};
};

}  // namespace mainstay::runtime
