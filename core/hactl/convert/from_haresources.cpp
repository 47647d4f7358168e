// What a line of Heartbeat's haresources becomes: a package. The line has a node, then SCRIPT::ARGUMENT::... words.
#include <fmt/format.h>

#include <algorithm>

#include "hactl/convert/draft.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::convert {

namespace {

// In the order of our start.
enum class start_stage { volume_group, file_system, address, script };

struct group_member {
    std::string script;
    text_lines arguments;
    start_stage stage = start_stage::script;
};

group_member read_member(const std::string& word) {
    if (parse_address(word.substr(0, word.find('/')))) return {"IPaddr", {word}, start_stage::address};
    auto parts = split_at(word, "::");
    group_member item{parts[0], {parts.begin() + 1, parts.end()}};
    if (item.script == "LVM") item.stage = start_stage::volume_group;
    if (item.script == "Filesystem") item.stage = start_stage::file_system;
    if (is_among(item.script, "IPaddr IPaddr2 IPv6addr")) {
        item.stage = start_stage::address;
        item.arguments = {word.substr(std::min(item.script.size() + 2, word.size()))};  // IPv6 has :: of its own
    }
    return item;
}

// A group has no name. Its last script without arguments is usually the application.
std::string name_of_group(const std::vector<group_member>& members) {
    auto plain = std::find_if(members.rbegin(), members.rend(), [](const auto& m) { return m.arguments.empty(); });
    if (plain != members.rend()) return split_at(plain->script, "/").back();
    const auto& first = members.front();
    return first.stage == start_stage::address ? "ip-" + split_at(first.arguments[0], "/")[0] : first.script;
}

// ADDRESS[/PREFIX][/INTERFACE][/BROADCAST]
void convert_group_address(const origin& from, const std::string& text, const std::string& file, draft& out) {
    auto parts = split_at(text, "/");
    auto address = parse_address(parts[0]);
    if (!address) return out.refuse(from, file, "expected an address; a name is not looked up");
    auto given = parts.size() > 1 ? parse_subnet(parts[0] + '/' + parts[1]) : std::nullopt;
    bool is_one_address = given && given->prefix == (address->v6 ? 128U : 32U);
    auto subnet = given && !is_one_address ? given : out.subnet_here(*address);
    out.translate(from, file, {"ip_subnet " + out.use_subnet(subnet), "  ip_address " + parts[0]},
                  parts.size() > (given ? 2U : 1U) ? "the subnet selects the interface and the broadcast address" : "");
}

// DEVICE::DIRECTORY::TYPE[::OPTIONS]
void convert_group_mount(const origin& from, const text_lines& arguments, const std::string& file, draft& out) {
    if (arguments.size() < 3 || arguments.size() > 4 || arguments[0].starts_with('-'))
        return out.refuse(from, file, "expected the path of a device, a directory, a type, and perhaps options",
                          {"fs_name DEVICE", "  fs_directory DIRECTORY", "  fs_type TYPE"});
    text_lines lines{"fs_name " + arguments[0], "  fs_directory " + arguments[1], "  fs_type " + arguments[2]};
    if (auto colon = arguments[0].find(":/"); colon != std::string::npos && arguments[2].starts_with("nfs")) {
        lines[0] = "fs_name " + arguments[0].substr(colon + 1);
        lines.push_back("  fs_server " + arguments[0].substr(0, colon));
    }
    if (arguments.size() == 4 && !arguments[3].empty()) lines.push_back("  fs_mount_opt -o " + arguments[3]);
    out.translate(from, file, lines);
}

std::string path_of_script(const group_member& item, const old_node& here) {
    if (item.script.starts_with('/')) return item.script;
    auto own = std::string(heartbeat_scripts) + item.script;
    auto usual = std::string(init_scripts) + item.script;
    if (here.scripts.contains(own)) return own;
    return here.scripts.contains(usual) || item.arguments.empty() ? usual : own;
}

void convert_group_script(const origin& from, const group_member& item, bool before_storage, const std::string& file,
                          draft& out) {
    auto path = path_of_script(item, out.here);
    auto arguments = fmt::format("{}", fmt::join(item.arguments, " "));
    // Such a script makes the device (drbddisk does), and a resource would come too late for that.
    if (before_storage)
        return out.refuse(from, file,
                          fmt::format("it comes before storage, but resources start after storage. Write a script "
                                      "that runs `{} $1` for start and stop, and exits with 0 for validate",
                                      arguments.empty() ? path : path + ' ' + arguments),
                          {"external_pre_script /etc/mainstay/packages/SCRIPT"});
    text_lines lines{"resource_name " + out.new_name(file, split_at(item.script, "/").back()),
                     "  resource_plugin init-script", "  resource_param script " + path};
    if (!arguments.empty()) lines.push_back("  resource_param arguments " + quoted_whole(arguments));
    if (!path.starts_with(init_scripts)) lines.emplace_back("  resource_param status_by output");
    std::string why = "its status is now asked while it runs";
    if (!item.script.starts_with('/') && !out.here.scripts.contains(path))
        why += "; this machine does not have the script, so check its path";
    out.translate(from, file, lines, why);
}

void convert_group(const heartbeat_line& line, const heartbeat_cluster& cluster, draft& out) {
    const origin head{line.where, line.words[0]};
    if (line.words.size() < 2) return out.refuse(head, cluster_file, "expected a node and its resources");
    std::vector<group_member> members;
    std::transform(line.words.begin() + 1, line.words.end(), std::back_inserter(members), read_member);
    auto name = out.new_name("package", name_of_group(members));
    auto file = draft::file_of(name);
    auto nodes = cluster.nodes;
    auto is_first = [&line](const std::string& node) { return same_word(node, line.words[0]); };
    if (std::stable_partition(nodes.begin(), nodes.end(), is_first) == nodes.begin())
        nodes.insert(nodes.begin(), line.words[0]);  // the check says that there is no such node
    text_lines lines{"package_name " + name};
    for (const auto& node : nodes) lines.push_back("node_name " + node);
    if (cluster.fails_back) lines.emplace_back("failback_policy automatic");
    auto by_stage = [](const auto& a, const auto& b) { return a.stage < b.stage; };
    out.translate(head, file, lines,
                  std::is_sorted(members.begin(), members.end(), by_stage)
                      ? ""
                      : "the order of the start changes to: volume groups, file systems, addresses, scripts");
    for (auto item = members.begin(); item != members.end(); ++item) {
        const origin from{line.where, item->script};
        auto is_storage = [](const auto& later) { return later.stage < start_stage::address; };
        if (item->stage == start_stage::address) {
            convert_group_address(from, item->arguments[0], file, out);
        } else if (item->stage == start_stage::file_system) {
            convert_group_mount(from, item->arguments, file, out);
        } else if (item->stage == start_stage::script) {
            convert_group_script(from, *item, std::any_of(item, members.end(), is_storage), file, out);
        } else if (item->arguments.size() == 1) {
            out.translate(from, file, {"vg " + item->arguments[0]});
        } else {
            out.refuse(from, file, "expected the name of one volume group", {"vg NAME"});
        }
    }
}

}  // namespace

void from_haresources(const named_text& file, const heartbeat_cluster& cluster, draft& out) {
    for (const auto& line : heartbeat_lines(file)) convert_group(line, cluster, out);
}

}  // namespace mainstay::hactl::convert
