// This node's heartbeat links: what is wrong with them here (D5), and links that are being replaced (D15).
// A lost carrier on a cable from node to node is no fault of this machine: a dead peer looks the same.
#pragma once

#include <map>
#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

class own_links {
public:
    // True if something has changed that the way to a fencing device may depend on.
    bool seen(turn& now, const links_seen& item);
    void configuration_is_new() { links_news_ = true; }
    [[nodiscard]] std::size_t count() const { return links_.size(); }
    // When the entry that replaces links was applied here; never = no change is under way that could be taken back
    // without losing a node.
    [[nodiscard]] time_point changed_at() const { return needs_new_ones_ ? never : links_changed_; }
    // D5: all heartbeat links are down for a reason on this machine. Then this node declares nobody lost and fences
    // nobody.
    [[nodiscard]] bool cut_off() const;
    [[nodiscard]] std::string reasons() const;
    [[nodiscard]] std::string has_old_configuration(const view& now) const;
    [[nodiscard]] const std::vector<std::string>& unlisted() const { return unlisted_; }
    [[nodiscard]] const std::set<std::string>& other_key() const { return other_key_; }
    // Tells the edge which links to use.
    void follow(turn& now);
    // The configurations whose links links_wanted asks for, without this node's own file.
    [[nodiscard]] std::vector<cluster_config> configurations(const view& now) const;
    // The nodes that are up and have not answered by the new links.
    [[nodiscard]] std::set<node_id> unreached(const view& now) const;
    // The nodes that have just joined or got a subnet back, and may have a dead link that no alarm tells of yet.
    [[nodiscard]] std::set<node_id> untried(const view& now) const;
    void tell_reached(turn& now);
    void tell_dead(turn& now);

    MAINSTAY_FIELDS(links_, dead_links_, unlisted_, links_told_, links_changed_, links_news_, by_file_, by_file_since_,
                    reached_since_, reached_, quiet_links_, missed_, needs_new_ones_, other_key_)

private:
    [[nodiscard]] bool misses_a_link(const view& now, node_id id) const;
    void tell_cut_off(turn& now, bool was);
    void keep_file_links(const view& now);

    std::map<std::string, std::string> links_;  // what is wrong with each here; empty = nothing
    std::set<std::string> dead_links_;          // nothing comes over them from nodes that other links reach
    std::set<std::string> quiet_links_;         // see links_seen
    std::set<std::string> missed_;
    std::set<std::string> other_key_;
    bool needs_new_ones_ = false;
    std::vector<std::string> unlisted_;  // nodes that have the key and are in no configuration here
    links_wanted links_told_;            // to the edge
    time_point links_changed_ = never;
    bool links_news_ = false;        // there is another configuration, maybe with other links
    bool by_file_ = false;           // the links of this node's own file are in use as well
    log_index by_file_since_;        // since this entry it asks whom it reaches by the others
    log_index reached_since_;        // the entry that has brought the new links
    std::set<std::string> reached_;  // the nodes that have answered by them
};

}  // namespace mainstay::node
