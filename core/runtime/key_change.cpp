#include "runtime/key_change.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

#include "runtime/own_files.hpp"

namespace mainstay::runtime {

namespace {

std::string with_commas(const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

// That file names the key that was in use when key.next was stored.
std::string predecessor_file(const std::string& next_file) { return next_file + ".after"; }

// That file names the key in key.next, if the cluster uses that key and the key file could not be replaced.
std::string use_file(const std::string& next_file) { return next_file + ".used"; }

void remove_next(const std::string& next_file) {
    if (::unlink(next_file.c_str()) != 0 && errno != ENOENT) return;
    ::unlink(predecessor_file(next_file).c_str());
    ::unlink(use_file(next_file).c_str());
}

// A node can miss the end of a change, and get a later key by hand. Its key.next must not be accepted then.
bool is_outdated(const std::string& next_file, const std::string& key_file, const seal_key& key) {
    if (auto named = read_text(predecessor_file(next_file)); named.unreadable.empty())
        return named.text != secret::name_of(key);
    std::error_code none;  // an earlier build has written no such file
    return std::filesystem::last_write_time(next_file, none) < std::filesystem::last_write_time(key_file, none);
}

// 0 if there is no such file.
duration age_of(const std::string& file) {
    struct stat info{};
    if (::stat(file.c_str(), &info) != 0) return {};
    return std::chrono::seconds(std::max<std::int64_t>(::time(nullptr) - info.st_mtime - 1, 0));
}

}  // namespace

bool is_key_file_retired(const std::string& key_file) {
    const auto next_file = key_file + ".next";
    const auto key = secret::read_key_file(key_file);
    const auto next = secret::read_key_file(next_file);
    return key && next && !is_outdated(next_file, key_file, *key) &&
           read_text(use_file(next_file)).text == secret::name_of(*next);
}

std::string present_key_text(const std::string& config_dir) {
    const auto file = config_dir + "/key";
    return read_text(is_key_file_retired(file) ? file + ".next" : file).text;
}

result<cluster_keys> read_cluster_keys(const std::string& config_dir) {
    auto key = secret::read_key_file(config_dir + "/key");
    if (!key) return std::unexpected(key.error());
    cluster_keys out{*key, {}};
    auto next = config_dir + "/key.next";
    if (::access(next.c_str(), F_OK) != 0) return out;
    if (is_outdated(next, config_dir + "/key", *key)) {
        remove_next(next);
        return out;
    }
    auto read = secret::read_key_file(next);
    if (!read) return std::unexpected(read.error());
    if (is_key_file_retired(config_dir + "/key")) return cluster_keys{*read, {}};
    out.next = *read;
    out.next_age = age_of(next);
    return out;
}

std::string unfinished_key_change(const std::string& config_dir) {
    if (age_of(config_dir + "/key.next") < std::chrono::seconds(30) || is_key_file_retired(config_dir + "/key"))
        return {};
    return "a change of the cluster's key was not finished on this node, so the former key may still count. When all "
           "nodes are up, run hactl cluster key new again";
}

std::string outdated_key(const std::deque<node::happened>& history, const std::string& key, wall_time now) {
    constexpr std::int64_t under_way_us = 30'000'000;
    const auto begun = std::find_if(history.begin(), history.end(), [&](const auto& item) {
        return item.event == "key_change_begun" && item.details == node::string_pairs{{"key", key}};
    });
    if (begun == history.end() || now.us - begun->when.us <= under_way_us) return {};
    if (std::any_of(begun, history.end(), [](const auto& item) { return item.event == "key_changed"; }))
        return "this node uses the former key " + key + ", which " + begun->actor +
               " has replaced. Copy /etc/mainstay/key from a node that has the new one, and restart the service here. "
               "If all nodes have the former key, run hactl cluster key new";
    return "this node still uses the key " + key + ", which " + begun->actor +
           " wanted to replace. When all nodes are up, run hactl cluster key new again";
}

void key_change::begin(const std::vector<std::string>& nodes, handlers tell) {
    if (asker_) return tell.changed(fail("the key is being changed already"));
    if (auto stored = store_key_in_use(); !stored) return tell.changed(std::unexpected(stored.error()));
    asker_ = std::move(tell);
    nodes_ = nodes;
    fresh_ = secret::new_key();
    links_.spread_key(fresh_, nodes);
}

void key_change::heard(const key_news& item) {
    if (const auto* offered = std::get_if<key_offered>(&item)) {
        auto kept = store_key_in_use();
        if (kept) kept = store_next(offered->key);
        if (!kept) return log_("error", "the cluster's next key is not taken: " + kept.error().message);
        if (auto name = secret::name_of(offered->key); name != offered_) {
            log_("info", offered->from + " offers a new key for the cluster");
            tell_(offered->from, offered_ = name);
        }
        links_.accept_key(offered->key);
        links_.key_taken(offered->from, offered->key);
    } else if (const auto* ended = std::get_if<key_spread_end>(&item)) {
        spread(*ended);
    } else if (const auto* used = std::get_if<key_use_end>(&item)) {
        if (auto asker = std::exchange(asker_, {})) asker->followed(with_commas(used->missing));
    } else if (std::holds_alternative<next_key_given_up>(item)) {
        if (store_key_in_use()) remove_next(next_file());
    } else if (auto kept = keep(); !kept) {
        if (auto key = secret::read_key_file(next_file())) in_use_ = secret::name_of(*key);
        const auto noted = write_private_file(use_file(next_file()), in_use_);
        log_("error", std::string("others use the cluster's new key, and so does this node") +
                          (noted ? "" : " until it restarts") + ": " + kept.error().message + "; copy " + file_ +
                          " from another node");
    }
}

void key_change::written_down(const node::string_pairs& details) {
    std::map<std::string, std::string> said(details.begin(), details.end());
    std::replace(said["without"].begin(), said["without"].end(), ',', ' ');
    std::istringstream names(said["without"]);
    links_.key_changed(said["key"], {std::istream_iterator<std::string>(names), {}});
}

void key_change::spread(const key_spread_end& item) {
    auto asker = std::exchange(asker_, {});
    if (!asker) return;
    auto done = asker->changed;
    const std::string as_before = "the key is the same as before: ";
    if (!item.busy.empty())
        return done(fail("this command has changed nothing, because " + item.busy +
                         " tries to change the key too. hactl history shows whether another change has succeeded. "
                         "If not, try again in half a minute"));
    if (!item.missing.empty())
        return done(fail(as_before + "no word came from " + with_commas(item.missing) +
                         " in 15 s that it has the new one. To leave a node out: --without NODE"));
    auto kept = store_next(fresh_);
    if (kept) kept = keep();
    if (!kept) return done(std::unexpected(kept.error()));
    asker_ = std::move(asker);
    links_.use_next_key(nodes_);  // the others hear it, and do the same
    done(secret::name_of(fresh_));
}

result<void> key_change::store_next(const seal_key& next) const {
    const auto file = predecessor_file(next_file());
    auto named = read_text(file).text == in_use_ ? result<void>() : write_private_file(file, in_use_);
    return named ? secret::write_key_file(next_file(), next) : named;
}

// If an earlier change could not replace the key file, key.next is the only copy of the key in use.
result<void> key_change::store_key_in_use() {
    auto next = secret::read_key_file(next_file());
    auto stored = secret::read_key_file(file_);
    bool is_only_copy = next && secret::name_of(*next) == in_use_ && (!stored || *stored != *next);
    return is_only_copy ? keep() : result<void>();
}

// The former key is forgotten with this.
result<void> key_change::keep() {
    if (::rename(next_file().c_str(), file_.c_str()) != 0)
        return fail(file_ + " can't be written: " + std::strerror(errno));
    // Else a loss of power could bring the former key back.
    if (auto kept = secret::sync_directory_of(file_); !kept) log_("error", kept.error().message);
    remove_next(next_file());
    if (auto key = secret::read_key_file(file_)) in_use_ = secret::name_of(*key);
    log_("info", "the cluster has another key");
    return {};
}

}  // namespace mainstay::runtime
