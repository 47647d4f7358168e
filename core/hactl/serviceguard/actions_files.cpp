// The commands that read or write files.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <nlohmann/json.hpp>
#include <sstream>

#include "hactl/fields.hpp"
#include "hactl/render.hpp"
#include "hactl/serviceguard/actions.hpp"
#include "hactl/serviceguard/files.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl::cm {

using json = nlohmann::json;

namespace {

constexpr mode_t private_mode = 0600;  // a configuration may hold passwords
constexpr mode_t public_mode = 0644;
constexpr mode_t script_mode = 0755;

reply<named_text> text_of_file(const std::string& path) {
    auto file = runtime::read_text(path);
    if (!file.unreadable.empty()) return refusal(path + " " + file.unreadable);
    return file;
}

// Prints the text if `path` is empty.
outcome deliver(const call& c, const result<std::string>& text, const std::string& path, mode_t mode) {
    if (!text) return refusal(text.error().message);
    if (path.empty() || path == "/dev/stdout") return c.to.out(*text), outcome();
    if (path == "/dev/null") return {};
    struct stat info{};
    if (::lstat(path.c_str(), &info) == 0 && !S_ISREG(info.st_mode))
        return refusal("Unable to write " + path + ": it is no regular file");
    auto written = runtime::replace_file(path, *text, mode);
    return written ? outcome() : refusal(written.error().message);
}

std::string output_file(const call& c) { return c.line.words.empty() ? "" : c.line.words.front(); }

// The files of -C and -P, and those that the file of -p lists.
reply<std::vector<chapter>> chapters_given(const call& c) {
    auto paths = c.line.values('C');
    for (const auto& path : c.line.values('P')) paths.push_back(path);
    auto list = c.line.has('p') ? text_of_file(c.line.value('p')) : named_text();
    if (!list) return std::unexpected(list.error());
    std::istringstream lines(list->text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line.substr(0, line.find('#')));
        for (std::string path; words >> path;) paths.push_back(path);
    }
    std::vector<chapter> out;
    for (const auto& path : paths) {
        auto file = text_of_file(path);
        if (!file) return std::unexpected(file.error());
        auto chapters = chapters_of(*file);
        bool of_cluster = c.line.has('C') && &path == &paths.front();
        auto is_cluster = [](const chapter& item) { return item.name.empty(); };
        if (chapters.empty() || std::any_of(chapters.begin(), chapters.end(), is_cluster) != of_cluster)
            return refusal(path + (of_cluster
                                       ? " is no cluster file: a line CLUSTER_NAME was expected"
                                       : " is no package file: package_name, and no CLUSTER_NAME, was expected"));
        out.insert(out.end(), chapters.begin(), chapters.end());
    }
    return out;
}

// As in Serviceguard, a node that the cluster file leaves out is removed. Packages that are not given stay.
outcome note_removed_nodes(one_change& change) {
    for (const auto& item : change.given) {
        if (!item.name.empty() || change.before.cluster.name.empty()) continue;
        auto cluster = parse_files(std::vector<named_text>{{item.file, item.text}}).config.cluster;
        if (!cluster.name.empty() && cluster.name != change.before.cluster.name)
            return refusal(item.file + " is for cluster " + cluster.name + ", but this node is in cluster " +
                           change.before.cluster.name);
        for (const auto& node : change.before.cluster.nodes)
            if (std::none_of(cluster.nodes.begin(), cluster.nodes.end(),
                             [&node](const auto& other) { return other.name == node.name; }))
                change.remove.push_back(node.name);
    }
    return {};
}

// On a node without a cluster, `before` is empty.
reply<one_change> change_given(const call& c) {
    auto chapters = chapters_given(c);
    if (!chapters) return std::unexpected(chapters.error());
    auto change = known_configuration(c);
    bool none_yet =
        !change && (change.error().code == exit_code::no_leader || change.error().code == exit_code::unreachable);
    if (none_yet && c.line.has('C')) change = one_change();
    if (!change) return change;
    change->given = std::move(*chapters);
    return note_removed_nodes(*change).transform([&change] { return std::move(*change); });
}

json request_with(const call& c, const one_change& change) {
    auto request = request_of(c.hactl, change);
    if (change.since.empty()) request.erase("since");
    return request;
}

reply<json> verified(const call& c, const one_change& change) {
    auto request = request_with(c, change);
    auto checked = ask_daemon(c.hactl, "cluster.check", request);
    if (!checked && checked.error().code == exit_code::unreachable) {
        std::vector<named_text> files;
        for (const auto& file : member(request, "files"))
            files.push_back({text_of(file, "name"), text_of(file, "text")});
        c.to.err(c.name + ": mainstayd does not answer, so only this machine is looked at\n");
        checked = check_without_daemon(c.hactl, files);
    }
    if (!checked || is_set(*checked, "ok")) return checked;
    return std::unexpected(call_error{exit_code::refused, "Verification failed, and nothing was changed",
                                      checked->dump(-1, ' ', false, json::error_handler_t::replace)});
}

void show_findings(const call& c, const json& answer) { show_changes({c.hactl.given, c.hactl.around, c.to}, answer); }

// Serviceguard's new cluster is down until cmruncl. So the packages are added only when it is halted.
outcome create_cluster(const call& c, const one_change& whole) {
    auto checked = verified(c, whole);
    if (!checked) return std::unexpected(checked.error());
    show_findings(c, *checked);
    auto bare = whole;
    std::erase_if(bare.given, [](const chapter& item) { return !item.name.empty(); });
    auto done = perform(c.hactl, "cluster.apply", request_with(c, bare));
    if (done) done = perform(c.hactl, "cluster.halt", json::object());
    auto change = done ? begin_change(c.hactl) : std::unexpected(done.error());
    if (!change) return std::unexpected(change.error());
    change->given = whole.given;
    return apply_change(c.hactl, *change).transform([&c](const json&) { c.to.line("Completed the cluster creation"); });
}

}  // namespace

outcome get_configuration(const call& c) {
    auto known = known_configuration(c);
    if (!known) return std::unexpected(known.error());
    const auto& config = known->before;
    int level = c.line.value('v', "1").front() - '0';
    auto package = c.line.value('p');
    if (c.line.has('p') && find_package(config, package) == nullptr)
        return refusal(package + " is not a configured package name");
    if (!c.line.has('P')) return deliver(c, configuration_file(config, package, level), output_file(c), private_mode);
    if (!c.line.words.empty()) return refusal("-P writes a file for each package, so it takes no output file");
    for (const auto& item : config.packages) {
        auto path = c.line.value('P') + '/' + item.name + ".conf";
        if (auto written = deliver(c, configuration_file(config, item.name, level), path, private_mode); !written)
            return written;
    }
    return {};
}

outcome check_configuration(const call& c) {
    auto checked = change_given(c).and_then([&c](const one_change& change) { return verified(c, change); });
    if (!checked) return std::unexpected(checked.error());
    show_findings(c, *checked);
    c.to.line("cmcheckconf: Verification completed with no errors found.");
    if (c.line.has('C') || c.line.has('P') || c.line.has('p'))
        c.to.line("Use the cmapplyconf command to apply the configuration.");
    return {};
}

outcome apply_configuration(const call& c) {
    auto change = change_given(c);
    if (!change) return std::unexpected(change.error());
    if (change->given.empty()) return refusal("name the files with -C, -P or -p");
    if (change->since.empty()) {
        auto status = ask_daemon(c.hactl, "status", json::object());
        if (!status) return std::unexpected(status.error());
        if (is_set(*status, "formed"))
            return refusal(
                "Nothing was changed: the configuration in force could not be read. Only root may change it");
        return create_cluster(c, *change);
    }
    if (const auto& ask = c.hactl.around.ask; ask && !c.line.has('f')) {
        auto checked = verified(c, *change);
        if (!checked) return std::unexpected(checked.error());
        show_findings(c, *checked);
        auto answer = ask("Modify the configuration ([y]/n)? ", false);
        if (!answer.empty() && !answer.starts_with('y') && !answer.starts_with('Y'))
            return refusal("Nothing was changed");
    }
    auto applied = apply_change(c.hactl, *change);
    if (!applied) return std::unexpected(applied.error());
    if (!c.hactl.around.ask || c.line.has('f')) show_findings(c, *applied);
    c.to.line("Completed the cluster update");
    return {};
}

outcome delete_configuration(const call& c) {
    if (!c.line.has('p'))
        return refusal(
            "A whole cluster is not deleted from one node. On each node: systemctl stop mainstay, then hactl node "
            "reset");
    auto change = known_configuration(c);
    if (change && change->since.empty()) change = begin_change(c.hactl);
    if (!change) return std::unexpected(change.error());
    change->remove = c.line.values('p');
    for (const auto& name : change->remove)
        if (std::erase_if(change->wanted.packages, [&name](const auto& item) { return item.name == name; }) == 0)
            return refusal(name + " is not a configured package name");
    if (!c.line.has('f')) {
        const auto& ask = c.hactl.around.ask;
        if (!ask) return refusal("There is no terminal to ask at. Use -f to delete without a question");
        if (!ask("Delete the package configuration (y/[n])? ", false).starts_with('y'))
            return refusal("Nothing was changed");
    }
    return apply_change(c.hactl, *change).transform([&c](const json&) { c.to.line("Completed the package deletion"); });
}

outcome make_package(const call& c) {
    auto begun = c.line.has('i') ? text_of_file(c.line.value('i')) : named_text();
    if (!begun) return std::unexpected(begun.error());
    return deliver(c, package_template(c.line, begun->text), output_file(c),
                   c.line.has('s')   ? script_mode
                   : c.line.has('i') ? private_mode
                                     : public_mode);
}

outcome query_cluster(const call& c) {
    auto known = known_configuration(c);
    if (!known && (c.line.has('c') || known.error().code == exit_code::denied)) return std::unexpected(known.error());
    auto status = ask_daemon(c.hactl, "status", json::object()).value_or(json());
    const discovery found{known ? known->before.cluster : cluster_config(),
                          text_of(status, "node", c.hactl.around.node.c_str()), own_networks()};
    if (!c.line.has('C') && (c.line.has('q') || c.line.has('L'))) return refusal("-q and -L are for the file of -C");
    if (!c.line.has('C')) return deliver(c, discovery_text(c.line, found), "", 0);
    return deliver(c, cluster_template(c.line, found), c.line.value('C'), private_mode).transform([&c] {
        c.to.line("Wrote " + c.line.value('C') + ". Its comments say what is left to fill in.");
    });
}

outcome evaluate(const call& c) {
    return text_of_file(c.line.words.front()).and_then([&c](const named_text& file) {
        return deliver(c, evaluated(file.name, file.text), "", 0);
    });
}

}  // namespace mainstay::hactl::cm
