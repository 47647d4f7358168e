#include "runtime/key_change.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

namespace mainstay::runtime {

result<cluster_keys> read_cluster_keys(const std::string& config_dir) {
    auto key = secret::read_key_file(config_dir + "/key");
    if (!key) return tl::make_unexpected(key.error());
    cluster_keys out{*key, {}};
    auto next = config_dir + "/key.next";
    if (::access(next.c_str(), F_OK) != 0) return out;
    auto read = secret::read_key_file(next);
    if (!read) return tl::make_unexpected(read.error());
    out.next = *read;
    if (struct stat info{}; ::stat(next.c_str(), &info) == 0)
        out.next_age = std::chrono::seconds(std::max<std::int64_t>(::time(nullptr) - info.st_mtime - 1, 0));
    return out;
}

void key_change::begin(const std::vector<std::string>& nodes, done_handler done) {
    if (done_) return done(fail("the key is being changed already"));
    done_ = std::move(done);
    fresh_ = secret::new_key();
    links_.spread_key(fresh_, nodes);
}

void key_change::heard(const key_news& item) {
    if (const auto* offered = std::get_if<key_offered>(&item)) {
        auto kept = secret::write_key_file(next_file(), offered->key);
        if (!kept) return log_("error", "the cluster's next key is not taken: " + kept.error().message);
        if (auto name = secret::name_of(offered->key); name != offered_) {
            log_("info", offered->from + " offers a new key for the cluster");
            tell_(offered->from, offered_ = name);
        }
        links_.accept_key(offered->key);
        links_.key_taken(offered->from, offered->key);
    } else if (const auto* ended = std::get_if<key_spread_end>(&item)) {
        spread(*ended);
    } else if (std::holds_alternative<next_key_given_up>(item)) {
        ::unlink(next_file().c_str());
    } else if (auto kept = keep(); !kept) {
        if (auto key = secret::read_key_file(next_file())) in_use_ = secret::name_of(*key);
        log_("error", "others use the cluster's new key, and so does this node until it restarts: " +
                          kept.error().message + "; copy " + file_ + " from another node");
    }
}

void key_change::written_down(const node::string_pairs& details) {
    std::map<std::string, std::string> said(details.begin(), details.end());
    std::replace(said["without"].begin(), said["without"].end(), ',', ' ');
    std::istringstream names(said["without"]);
    links_.shut_out(said["key"], {std::istream_iterator<std::string>(names), {}});
}

void key_change::spread(const key_spread_end& item) {
    auto done = std::exchange(done_, {});
    if (!done) return;
    const std::string as_before = "the key is the same as before: ";
    if (!item.busy.empty())
        return done(
            fail(as_before + item.busy + " changes it as well; look at hactl history, and try again in half a minute"));
    std::string names;
    for (const auto& name : item.missing) names += (names.empty() ? "" : ", ") + name;
    if (!names.empty())
        return done(fail(as_before + "no word came from " + names + " in 15 s that it has the new one"));
    auto kept = secret::write_key_file(next_file(), fresh_);
    if (kept) kept = keep();
    if (!kept) return done(tl::make_unexpected(kept.error()));
    links_.use_next_key();  // the others hear it, and do the same
    done(secret::name_of(fresh_));
}

// The former key is forgotten with this.
result<void> key_change::keep() {
    if (::rename(next_file().c_str(), file_.c_str()) != 0)
        return fail(file_ + " can't be written: " + std::strerror(errno));
    if (auto key = secret::read_key_file(file_)) in_use_ = secret::name_of(*key);
    log_("info", "the cluster has another key");
    return {};
}

}  // namespace mainstay::runtime
