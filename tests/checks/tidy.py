"""clang-tidy on the changed sources (all with --all). A file that was clean is not looked at again until it, one of its
headers, its compile command or .clang-tidy changes; what was seen is remembered in the build directory."""
import concurrent.futures
import hashlib
import json
import os
import re
import subprocess

import tree

BUILD = "build/each"
ANALYZED = 1  # files in the full tests: with its analyzer, clang-tidy takes five times as long
INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)


def configure():
    """Each source has a command of its own here; the build compiles several in one go. Nothing is built."""
    return subprocess.run(["cmake", "-G", "Ninja", "-S", ".", "-B", BUILD, "-DMAINSTAY_UNITY=OFF",
                           "-DCMAKE_CXX_COMPILER=clang++-22", "-DCMAKE_C_COMPILER=clang-22", "-DMAINSTAY_WERROR=OFF"],
                          cwd=tree.ROOT, capture_output=True, text=True)


def commands():
    with open(os.path.join(tree.ROOT, BUILD, "compile_commands.json")) as f:
        return {os.path.relpath(e["file"], tree.ROOT): e for e in json.load(f)}


def dependencies(name, known=None):
    """The project files that `name` is compiled from."""
    known = known if known is not None else set()
    if name in known:
        return known
    known.add(name)
    for word in INCLUDE.findall(tree.read(name)):
        for folder in (os.path.dirname(name), "core", "core/sdk/include", "plugins", "resources", "tests/unit"):
            path = os.path.normpath(os.path.join(folder, word))
            if os.path.exists(os.path.join(tree.ROOT, path)):
                dependencies(path, known)
                break
    return known


def fingerprint(names, entry):
    digest = hashlib.sha256(entry.get("command", "").encode())
    for name in sorted(names) + [".clang-tidy"]:
        digest.update(name.encode() + b"\0" + tree.read(name).encode())
    return digest.hexdigest()


def run_tidy(name, analyze):
    fewer = [] if analyze else ["--checks=-clang-analyzer-*"]
    run = subprocess.run(["clang-tidy-22", "--quiet", *fewer, "-p", BUILD, name], cwd=tree.ROOT, capture_output=True,
                         text=True, timeout=1200)
    return None if run.returncode == 0 else f"{name}: clang-tidy\n{run.stdout.strip()[:3000]}"


def problems(everything=False):
    made = configure()
    if made.returncode != 0:
        yield f"cmake: {made.stderr.strip()[-1000:]}"
        return
    base = None if everything else tree.default_base()
    changed = tree.changed(base) if base else None
    seen = os.path.join(tree.ROOT, BUILD, "tidy")
    os.makedirs(seen, exist_ok=True)
    todo = []
    for name, entry in sorted(commands().items()):
        # A header's findings show in its own source; looking at whatever includes it takes half an hour.
        own = {name, os.path.splitext(name)[0] + ".hpp"}
        if not os.path.exists(os.path.join(tree.ROOT, name)) or (changed is not None and not changed & own):
            continue
        stamp = os.path.join(seen, fingerprint(dependencies(name), entry))
        if not os.path.exists(stamp):
            todo.append((name, stamp))
    # The full tests have to end within the hour, however many files have changed.
    most = int(os.environ.get("MAINSTAY_TIDY_MAX", len(todo)))
    if len(todo) > most:
        print(f"tidy looks at {most} of {len(todo)} changed files; ./dev check tidy looks at all", flush=True)
        # The same files for everybody who tests this state, wherever the tree lies.
        todo = sorted(todo, key=lambda item: fingerprint({item[0]}, {}))[:most]
    analyzed = todo[:ANALYZED] if "MAINSTAY_TIDY_MAX" in os.environ else todo
    if len(todo) > len(analyzed):
        print(f"its analyzer reads {len(analyzed)} of them; in ./dev check tidy it reads all", flush=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for (name, stamp), problem in zip(todo, pool.map(lambda t: run_tidy(t[0], t in analyzed), todo)):
            if problem:
                yield problem
            elif (name, stamp) in analyzed:
                with open(stamp, "w"):
                    pass
