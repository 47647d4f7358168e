"""Every header compiles alone, so that including one never depends on what came before it."""
import concurrent.futures
import hashlib
import os
import subprocess

import tree


def flags():
    libs = subprocess.run(["pkg-config", "--cflags", "libnl-route-3.0", "libsodium", "sqlite3"],
                          capture_output=True, text=True).stdout.split()
    return ["-std=c++23", "-fsyntax-only", "-Wall", "-Wextra", "-Wno-missing-field-initializers", "-Icore",
            "-Icore/sdk/include", "-Iplugins", "-Itests/unit"] + libs


def compile_alone(name, options):
    language = "c" if name.endswith(".h") else "c++"
    options = [o for o in options if not (language == "c" and o.startswith("-std"))]
    # Through a source line and not as the main file: `#pragma once in main file` would be a warning.
    compiler = "g++" if language == "c++" else "gcc"
    run = subprocess.run([compiler, "-x", language, *options, f"-I{os.path.dirname(name)}", "-"],
                         input=f'#include "{name}"\n', cwd=tree.ROOT, capture_output=True, text=True, timeout=900)
    return None if run.returncode == 0 else f"{name}: does not compile alone\n{run.stderr.strip()[:1500]}"


def sample(names, most):
    """The changed ones first. The others change with each commit, so that each gets its turn."""
    base = tree.default_base()
    changed = (base and tree.changed(base)) or set()
    shuffled = sorted(names, key=lambda name: hashlib.sha256(f"{base}{name}".encode()).digest())
    return sorted(shuffled, key=lambda name: name not in changed)[:most]


def problems():
    options = flags() + ["-I."]
    names = tree.files(".hpp", ".h", under=("core", "plugins", "resources", "tests"))
    most = int(os.environ.get("MAINSTAY_HEADERS_MAX", len(names)))
    if len(names) > most:
        print(f"{most} of {len(names)} headers are compiled; ./dev check headers compiles all", flush=True)
        names = sample(names, most)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for problem in pool.map(lambda n: compile_alone(n, options), names):
            if problem:
                yield problem
