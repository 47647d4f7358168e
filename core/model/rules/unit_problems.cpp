// What is wrong with the systemd unit of a package, as the nodes have it.
#include <algorithm>
#include <sstream>

#include "model/rules/findings.hpp"

namespace mainstay::findings {

namespace {

// The halt of such a unit would stop the machine's other services, or the machine.
bool is_unit_of_the_machine(const std::string& unit) {
    constexpr std::string_view targets =
        " basic cryptsetup default emergency exit final getty graphical halt hibernate kexec local-fs local-fs-pre "
        "mainstay-resources multi-user network network-online network-pre nss-lookup nss-user-lookup paths poweroff "
        "reboot remote-fs remote-fs-pre rescue shutdown sleep slices sockets suspend swap sysinit time-set time-sync "
        "timers umount ";
    constexpr std::string_view others =
        " mainstay.service dbus.service dbus.socket systemd-journald.service systemd-reboot.service "
        "systemd-halt.service systemd-networkd.service NetworkManager.service networking.service "
        "systemd-poweroff.service systemd-kexec.service systemd-exit.service systemd-suspend.service "
        "systemd-hibernate.service emergency.service rescue.service -.mount -.slice system.slice user.slice ";
    bool is_target = unit.ends_with(".target");
    auto word = ' ' + (is_target ? unit.substr(0, unit.rfind('.')) : unit) + ' ';
    return (is_target ? targets : others).contains(word);
}

// Its name as written, or the real name behind it on some node.
bool names_unit_of_the_machine(const named_program& item, const program_looks& looks) {
    return is_unit_of_the_machine(item.path.substr(unit_prefix.size())) ||
           std::any_of(looks.begin(), looks.end(), [&item](const auto& look) {
               auto seen = look.second.seen.find(item.path);
               return seen != look.second.seen.end() && !seen->second.digest.empty() &&
                      is_unit_of_the_machine(seen->second.digest.substr(0, seen->second.digest.find(' ')));
           });
}

void judge_writers_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    constexpr std::string_view elsewhere = " Elsewhere=";
    for (const auto& node : nodes_that_say(elsewhere, item, looks)) {
        const auto& said = seen_on(looks, node, item)->digest;
        auto text = "a user may change " + said.substr(said.find(elsewhere) + elsewhere.size());
        report(found, item, false, text.append("on ").append(node) += ", and so become root when that unit starts");
    }
    auto nodes = nodes_that_say(unit_has_other_writer, item, looks);
    if (nodes.empty()) return;
    report(found, item, item.required,
           "a user may change " + item.path.substr(unit_prefix.size()) + " or a unit that starts with it on " +
               listed(nodes) +
               ", and so become root; give its files and their directories to root (systemctl cat names them)");
}

void judge_refusals_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    for (const std::string line : {"RefuseManualStart=yes", "RefuseManualStop=yes"}) {
        auto nodes = nodes_that_say(line, item, looks);
        if (nodes.empty()) continue;
        auto text = item.path.substr(unit_prefix.size()) + " has " + line + " on " + listed(nodes) +
                    ", so systemd would refuse what the package asks; switch that off with systemctl edit";
        report(found, item, item.required, std::move(text));
    }
}

void judge_unit_beside_mainstay(const named_program& item, const program_looks& looks, problems& found) {
    const auto unit = item.path.substr(unit_prefix.size());
    if (auto nodes = nodes_that_say("TiedToMainstay=yes", item, looks); !nodes.empty())
        report(found, item, item.required,
               unit + " or a part of it is tied to mainstay.service on " + listed(nodes) +
                   " (Requires=, PartOf=, Conflicts= or the like). An upgrade of Mainstay would stop the unit, or the "
                   "unit would stop the node; take that line out");
    if (auto nodes = nodes_that_say("UndoesLock=yes", item, looks); !nodes.empty())
        report(found, item, item.required,
               "a drop-in of " + unit + " or of a part of it has an empty condition on " + listed(nodes) +
                   ", which undoes Mainstay's lock; give it a name that sorts before zz-mainstay-lock.conf");
}

void judge_timer(const named_program& item, const program_looks& looks, problems& found) {
    if (item.nodes.size() < 2 || nodes_that_say("Persistent=yes", item, looks).empty()) return;
    report(found, item, false,
           item.path.substr(unit_prefix.size()) +
               " has Persistent=yes. Each node remembers only its own runs, so a job may be repeated after a move; "
               "if that does harm, switch it off with systemctl edit");
}

// Debian makes each instance of PostgreSQL on a machine a part of this unit, also one that is made for a test.
void judge_unit_of_all_instances(const named_program& item, problems& found) {
    if (!item.required || item.path.substr(unit_prefix.size()) != "postgresql.service") return;
    report(found, item, false,
           "postgresql.service stands for all instances on a node. The package would fail when any of them ends, also "
           "one that somebody makes later; name your instance, such as postgresql@15-main (pg_lsclusters lists them)");
}

// The word that the node has written behind `key`.
std::string word_behind(const std::string& key, const named_program& item, const program_looks& looks,
                        const std::string& node) {
    const auto& said = seen_on(looks, node, item)->digest;
    std::string word;
    std::istringstream(said.substr(said.find(key) + key.size())) >> word;
    return word;
}

void judge_container_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    const std::string key = " LeavesContainer=";
    const auto nodes = nodes_that_say(key, item, looks);
    if (item.nodes.size() < 2 || nodes.empty()) return;
    report(found, item, false,
           word_behind(key, item, looks, nodes.front()) + " has no ExecStop= on " + listed(nodes) +
               ". If it starts a container or a virtual machine, a halt may not end that, and it could run on two "
               "nodes at once; add an ExecStop= that ends it");
}

// systemd calls a mount inactive while a user's namespace or a renamed directory still holds its disk.
void judge_disks_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    for (const bool is_own : {true, false}) {
        const std::string key = is_own ? " OwnDisk=" : " OtherDisk=";
        const auto nodes = nodes_that_say(key, item, looks);
        if (item.nodes.size() < 2 || nodes.empty()) continue;
        auto text = word_behind(key, item, looks, nodes.front());
        text += is_own ? " mounts a disk, and nothing would check that a halt has freed it"
                       : " mounts a disk when this unit starts, and a halt does not unmount it";
        report(found, item, is_own && item.required,
               text + ". A shared disk could be mounted on two nodes; give it to the package with fs_name instead");
    }
}

void judge_late_answers(const named_program& item, const program_looks& looks, problems& found) {
    std::vector<std::string> late;
    for (const auto& node : item.new_on)
        if (auto look = looks.find(node);
            look != looks.end() && !look->second.silence.empty() && look->second.silence != not_heard)
            late.push_back(node);
    if (late.empty()) return;
    report(
        found, item, true,
        item.path.substr(unit_prefix.size()) + " may run already on " + listed(late) +
            ", which did not answer in time; try again. If that stays so, look there for a disk or a mount that hangs");
}

// `systemctl enable` of a part is easily forgotten on one node.
void judge_parts_of_unit(const named_program& item, const program_looks& looks, problems& found) {
    constexpr std::string_view part = "Part=";
    const auto unit = item.path.substr(unit_prefix.size());
    if (auto nodes = nodes_that_say("UnreadPart=yes", item, looks); !nodes.empty())
        report(found, item, false,
               "the files of " + unit + " name a part that systemd has not read on " + listed(nodes) +
                   ", so a halt may leave that part running; run there: systemctl daemon-reload");
    if (!nodes_that_say("Cut=yes", item, looks).empty()) {
        if (item.required)
            report(found, item, false,
                   unit +
                       " starts too many units to compare them all. Make sure that each node has the same ones, and "
                       "that no other package has one of them");
        return;
    }
    const auto with_unit = nodes_that_say(" ", item, looks);
    for (const auto& node : with_unit) {
        std::istringstream words(seen_on(looks, node, item)->digest);
        for (std::string word; words >> word;) {
            if (!word.starts_with(part)) continue;
            const auto with_part = nodes_that_say(' ' + word.substr(part.size()) + ' ', item, looks);
            auto others = with_unit;
            std::erase_if(others,
                          [&](const auto& name) { return std::count(with_part.begin(), with_part.end(), name) > 0; });
            if (!others.empty() && !with_part.empty())
                return report(found, item, false,
                              unit + " starts its part " + word.substr(part.size()) + " on " + listed(with_part) +
                                  ", but not on " + listed(others) + "; compare systemctl list-dependencies there");
        }
    }
}

void judge_unit_left_behind(const named_program& item, const program_looks& looks, problems& found) {
    const auto unit = item.path.substr(unit_prefix.size());
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->at_boot)
            return report(
                found, item, true,
                std::string(unit).append(" starts at boot on ").append(node) +
                    ", and after this change nobody watches it there, so it could run twice; first run there: "
                    "systemctl disable " +
                    seen->writer);
    report(
        found, item, false,
        unit + " keeps its lock on " + listed(item.nodes) +
            ", so that it does not run twice. To use it there outside of the cluster, remove the file "
            "zz-mainstay-lock.conf that systemctl cat names, and those of its parts. Then run systemctl daemon-reload");
}

bool is_active_on_one_of(const named_program& item, const std::vector<std::string>& nodes) {
    return std::find_first_of(nodes.begin(), nodes.end(), item.active_on.begin(), item.active_on.end()) != nodes.end();
}

// A package may have started this server under another name. A stop by hand would make that package fail.
std::string how_to_stop(const named_program& item, const std::vector<std::string>& nodes) {
    if (is_active_on_one_of(item, nodes))
        return "its package may have started it, so first: hactl package halt " + item.package;
    return "if no package has started it, run there: systemctl stop " + item.path.substr(unit_prefix.size());
}

void judge_unit_of_init_script(const named_program& item, const program_looks& looks, problems& found) {
    std::vector<std::string> active;
    for (const auto& node : item.new_on)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->script) active.push_back(node);
    if (active.empty()) return;
    const auto unit = item.path.substr(unit_prefix.size());
    report(found, item, true,
           "the server of this init script runs already on " + listed(active) + ", as " + unit +
               " or a part of it. So it could run on two nodes at once; " + how_to_stop(item, active));
}

}  // namespace

std::vector<std::string> nodes_that_say(std::string_view word, const named_program& item, const program_looks& looks) {
    std::vector<std::string> nodes;
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->digest.contains(word))
            nodes.push_back(node);
    return nodes;
}

void judge_unit(const named_program& item, const program_looks& looks, problems& found) {
    if (item.of_init_script) return judge_unit_of_init_script(item, looks, found);
    if (item.goes) return judge_unit_left_behind(item, looks, found);
    if (names_unit_of_the_machine(item, looks))
        return checking::add_error(found, item.where, item.keyword,
                                   item.path.substr(unit_prefix.size()) +
                                       " belongs to the machine itself, so no package may start and stop it: name the "
                                       "unit of your server");
    judge_refusals_of_unit(item, looks, found);
    judge_writers_of_unit(item, looks, found);
    judge_unit_beside_mainstay(item, looks, found);
    judge_timer(item, looks, found);
    judge_unit_of_all_instances(item, found);
    judge_disks_of_unit(item, looks, found);
    judge_container_of_unit(item, looks, found);
    judge_late_answers(item, looks, found);
    judge_parts_of_unit(item, looks, found);
    std::vector<std::string> missing;
    nodes_by_text active;   // nodes, by the part that runs; empty = the unit
    nodes_by_text enabled;  // nodes, by the unit to disable
    for (const auto& node : item.nodes) {
        const auto* answer = seen_on(looks, node, item);
        if (answer == nullptr) continue;
        const auto& seen = *answer;
        if (seen.what != program_seen::kind::good) missing.push_back(node);
        if (seen.at_boot) enabled[seen.writer].push_back(node);
        bool is_new = std::count(item.new_on.begin(), item.new_on.end(), node) > 0;
        if (seen.script && !seen.at_boot && is_new) active[seen.writer].push_back(node);
    }
    auto unit = item.path.substr(unit_prefix.size());
    if (!missing.empty()) {
        auto text =
            unit + " is missing or masked on " + listed(missing) + ", or its program is; install or unmask it there";
        report(found, item, item.alone && missing.size() == item.nodes.size(), std::move(text));
    }
    for (const auto& [part, nodes] : active) {
        auto text = part.empty() ? unit : std::string(part).append(", a part of ").append(unit).append(",");
        text.append(" runs already on ").append(listed(nodes)).append(", so it could run on two nodes at once; ");
        text += how_to_stop(item, nodes);
        checking::add_error(found, item.where, item.keyword, std::move(text));
    }
    for (const auto& [starter, nodes] : enabled) {
        // A unit of a package that is in force has its lock already.
        auto text = unit + (item.required ? " starts at boot on " : " is enabled on ") + listed(nodes);
        // With --now the command would also stop a package that the cluster runs already.
        const bool stops = item.required && !is_active_on_one_of(item, nodes);
        text.append(item.required ? ", so it" : ". Without Mainstay's lock it would start at boot, and")
            .append(" could run on two nodes at once; run there: systemctl disable ")
            .append(stops ? "--now " : "")
            .append(starter);
        if (!stops) text += ", and stop it on each node where the package does not run";
        report(found, item, item.required, std::move(text));
    }
}

}  // namespace mainstay::findings
