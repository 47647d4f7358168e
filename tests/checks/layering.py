"""Who may include whom (the arrows point one way), and what the pure core may not touch.

Debian's headers share one folder, so linking rules cannot stop a stray #include <boost/...> in the core: this can.
"""
import re

import tree

PURE = ("base", "model", "consensus", "cluster", "policy", "node")
# folder of core/ -> folders of core/ it may include, besides itself
ALLOWED = {
    "sdk": (),
    "base": (),
    "model": ("base",),
    "consensus": ("base",),
    "cluster": ("base", "model", "consensus"),
    "policy": ("base", "model", "consensus", "cluster"),
    "node": PURE,
    "secret": ("base",),
    "machine": (),
    "arbitrator": ("base", "consensus", "secret", "machine"),
    "sim": PURE,
    "guard": ("base", "machine"),
    "units": ("base", "guard"),
    "runtime": PURE + ("guard", "units", "sdk", "secret", "machine"),
    "mainstayd": PURE + ("runtime", "guard", "sdk", "machine"),
    "hactl": ("base", "model", "runtime", "sdk", "secret", "arbitrator", "machine"),
}
PURE_INCLUDE = re.compile(
    r"#\s*include\s*[<\"](boost/|thread|mutex|shared_mutex|condition_variable|future|fstream|iostream|filesystem|"
    r"random|unordered_|sys/|netinet/|net/|linux/|unistd|fcntl|signal\.h|csignal|poll\.h|sqlite3|sodium|netlink|"
    r"time\.h|ctime)")
PURE_WORD = re.compile(
    r"\b(system_clock|steady_clock|high_resolution_clock|random_device|mt19937|std::thread|this_thread|"
    r"unordered_\w+|getenv|fopen|::rand\(|std::rand)\b")
HEAVY = re.compile(
    r"#\s*include\s*<(boost/asio|boost/beast|boost/program_options|boost/dll|nlohmann/json\.hpp|catch2/)")
QUOTED = re.compile(r"#\s*include\s*\"([^\"]+)\"")
ANGLED = re.compile(r"#\s*include\s*<(mainstay/[^>]+|core/[^>]+)>")


def core_folder(path):
    parts = path.split("/")
    return parts[1] if parts[0] == "core" and len(parts) > 2 else None


def check_core(name, number, line):
    here = core_folder(name)
    hit = QUOTED.search(line)
    if hit and "/" in hit.group(1):
        there = "sdk" if hit.group(1).startswith("mainstay/") else hit.group(1).split("/")[0]
        if there in ALLOWED and there != here and there not in ALLOWED.get(here, ()):
            allowed = ", ".join(ALLOWED.get(here, ())) or "nothing"
            yield f"{name}:{number}: core/{here} may not include core/{there} (allowed: {allowed})"
    if here in PURE:
        if PURE_INCLUDE.search(line):
            yield f"{name}:{number}: the pure core reaches outside: {line.strip()}"
        hit = PURE_WORD.search(line)
        if hit:
            yield f"{name}:{number}: the pure core may not use {hit.group(1)}: time and chance come in as arguments"
    if name.endswith((".hpp", ".h")) and HEAVY.search(line):
        yield f"{name}:{number}: a heavy header belongs in a .cpp file: {line.strip()}"


def check_plugin(name, number, line):
    hit = QUOTED.search(line)
    # What an arbitrator may say has to be written once: its plugins do nothing but its I/O.
    also = ("arbitrator/",) if name.startswith("plugins/arbitrator-") else ()
    # So have the rules for the paths, ports and sessions that root may trust, for the names of units, for exit code 2,
    # for the interface of a subnet, and the words about disks and addresses that the cluster acts on.
    also += ("guard/writers.hpp", "guard/own_path.hpp", "machine/", "base/unit_name.hpp", "units/",
             "base/broken_script.hpp", "base/disk_words.hpp", "base/address_words.hpp", "base/su_session.hpp",
             "base/halt_words.hpp", "base/ocf_agent.hpp", "base/standby_suffix.hpp", "base/routed_interface.hpp",
             "base/engines.hpp")
    if hit and "/" in hit.group(1) and not hit.group(1).startswith(("mainstay/", "common/", *also)):
        yield f"{name}:{number}: a plugin includes the SDK, plugins/common and its own folder alone, not {hit.group(1)}"


def problems():
    for name in tree.files(*tree.CODE, under=("core", "plugins", "resources")):
        for number, line in tree.code_lines(name):
            if name.startswith("core/"):
                yield from check_core(name, number, line)
            else:
                yield from check_plugin(name, number, line)
        if name.endswith("sdk/include/mainstay/plugin.h"):
            for number, line in tree.code_lines(name):
                if "#include" in line and not re.search(r"<(stddef|stdint)\.h>", line):
                    yield f"{name}:{number}: the C boundary includes <stddef.h> and <stdint.h>, nothing else"
