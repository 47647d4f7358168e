// What the converters share: the files under way, and the verdicts.
#pragma once

#include <optional>

#include "hactl/convert/convert.hpp"

namespace mainstay::hactl::convert {

inline const std::string cluster_file = "cluster.conf";
// These stand for what the files don't say. No check accepts them.
inline const std::string unknown_address = "<address/prefix>";
inline const std::string unknown_subnet = "<subnet/prefix>";

// A line of the input, or one thing on it.
struct origin {
    source_position where;
    std::string keyword;
};

class draft {
public:
    explicit draft(const old_node& node) : here(node) {}

    const old_node& here;

    // Returns a name like `wanted` that is valid, and that no earlier call has returned for this `kind`.
    [[nodiscard]] std::string new_name(const std::string& kind, std::string_view wanted);
    [[nodiscard]] static std::string file_of(const std::string& package) { return "packages/" + package + ".conf"; }

    void write(const std::string& file, const text_lines& lines);
    void note(const origin& from, fate what, std::string why, text_lines lines = {});
    void translate(const origin& from, const std::string& file, const text_lines& lines, std::string why = {});
    void pass_over(const origin& from, std::string why) { note(from, fate::not_needed, std::move(why)); }
    // Writes the reason and the advice as comments.
    void advise(const origin& from, const std::string& file, const std::string& why, const text_lines& advice);
    // Does the same, and writes a line that no check accepts.
    void refuse(const origin& from, const std::string& file, const std::string& why, const text_lines& advice = {});

    // The subnet of this machine in which the address lies.
    [[nodiscard]] std::optional<ip_subnet> subnet_here(const ip_address& address) const;
    [[nodiscard]] bool is_here(const ip_address& address) const;
    // The value of a heartbeat_ip line. It has no prefix if this machine can't tell it.
    [[nodiscard]] std::string with_prefix(const ip_address& address) const;
    // Returns the subnet as text, and makes it known to the cluster.
    [[nodiscard]] std::string use_subnet(const std::optional<ip_subnet>& subnet);

    [[nodiscard]] conversion finish() &&;

private:
    std::map<std::string, std::string> texts_;
    std::set<std::pair<std::string, std::string>> names_;
    std::set<std::string> subnets_;
    std::vector<verdict> report_;
};

[[nodiscard]] text_lines split_at(std::string_view text, std::string_view separator);
[[nodiscard]] text_lines words_in(std::string_view text);
// `list` has words with blanks between them.
[[nodiscard]] bool is_among(std::string_view word, std::string_view list);

// A line of one of Heartbeat's files, without its comment. A backslash at its end joins the next one to it.
struct heartbeat_line {
    source_position where;
    text_lines words;  // at least one
};
[[nodiscard]] std::vector<heartbeat_line> heartbeat_lines(const named_text& file);

// What ha.cf says about all packages.
struct heartbeat_cluster {
    text_lines nodes;
    bool fails_back = true;
};

void from_serviceguard(const named_text& file, draft& out);
[[nodiscard]] heartbeat_cluster from_ha_cf(const named_text& file, draft& out);
void from_authkeys(const named_text& file, draft& out);
void from_haresources(const named_text& file, const heartbeat_cluster& cluster, draft& out);
void from_keepalived(const named_text& file, draft& out);

}  // namespace mainstay::hactl::convert
