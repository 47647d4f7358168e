#!/usr/bin/env python3
"""Builds the libFuzzer programs with clang, and runs each for SECONDS (60) over its corpus."""
import argparse
import functools
import glob
import os
import subprocess
import sys
import tempfile

import corpus

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "tests"))
from runner import sanitized  # noqa: E402

NAMES = ["admin", "datagram", "arbitrator", "link", "plugins", "guard", "sealed", "entries", "snapshot", "sectors",
         "configuration", "convert", "units"]
# The arbitrator syncs each record. That is only fast in memory.
IN_MEMORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None


def run(build, name, arguments, limit_s):
    """Runs a program with all known inputs after its arguments. Returns its output, or None when it has failed."""
    seeds = glob.glob(f"{ROOT}/examples/*/") if name == "configuration" else [f"{build}/fuzz/seeds/{name}"]
    found = f"{build}/fuzz/found/{name}"
    os.makedirs(found, exist_ok=True)
    with tempfile.TemporaryDirectory() as kept, tempfile.TemporaryDirectory(dir=IN_MEMORY) as scratch:
        corpus.unpack(name, kept)
        folders = filter(os.path.isdir, [found, kept, corpus.FOLDER / name, *seeds])
        command = [f"{build}/bin/fuzz_{name}", "-max_len=4096", "-rss_limit_mb=3000", "-timeout=20",
                   f"-artifact_prefix={build}/fuzz/{name}-", *arguments, *folders]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                              check=False, timeout=limit_s, env={**os.environ, "TMPDIR": scratch})
    if done.returncode == 0:
        return done.stdout
    print("\n".join(done.stdout.splitlines()[-60:]))
    print(f"fuzz {name}: FAILED", flush=True)
    return None


def executed(said):
    counts = [int(line.split(":")[-1]) for line in said.splitlines() if "number_of_executed_units" in line]
    return counts[-1] if counts else 0


def fuzz(build, name, seconds):
    # With libFuzzer's entropic schedule a large program needs many seconds only to load its corpus.
    options = [f"-max_total_time={seconds}", "-entropic=0", "-print_funcs=0", "-print_final_stats=1", "-verbosity=0"]
    said = run(build, name, options, seconds + 300)
    if said is None:
        return False
    print(f"fuzz {name}: {executed(said)} inputs in {seconds} s, all well", flush=True)
    return True


def replay(build, name):
    said = run(build, name, ["-runs=0", "-print_final_stats=1"], 600)
    if said is None:
        return False
    # libFuzzer always runs two inputs of its own.
    print(f"fuzz {name}: {executed(said)} known inputs", flush=True)
    return executed(said) > 2


def keep(build, name):
    """An input stays when it reaches new code. Reaching the same code more often does not count."""
    with tempfile.TemporaryDirectory() as least, tempfile.TemporaryDirectory() as notes:
        options = ["-merge=1", "-entropic=0", "-use_counters=0", f"-merge_control_file={notes}/merge"]
        if run(build, name, [*options, least], 1800) is None:
            return False
        if not os.listdir(least):
            print(f"fuzz {name}: FAILED, no input runs to its end. The archive stays as it is")
            return False
        count = corpus.pack(name, least)
    print(f"fuzz {name}: {count} inputs kept in {corpus.archive(name).stat().st_size} bytes", flush=True)
    return True


def main():
    parser = argparse.ArgumentParser(prog="./dev fuzz", description=__doc__)
    parser.add_argument("--keep", action="store_true", help="minimise what earlier runs found into tests/fuzz/corpus")
    parser.add_argument("--replay", action="store_true", help="only run each known input once, in the tests' build")
    parser.add_argument("--built", metavar="DIR", help="build nothing, use this copy of build/fuzz")
    parser.add_argument("words", nargs="*", metavar="SECONDS|NAME", help=", ".join(NAMES))
    given = parser.parse_args()
    seconds = max(int(given.words.pop(0)), 1) if given.words and given.words[0].isdigit() else 60
    names = given.words or NAMES
    if any(name not in NAMES for name in names):
        parser.error(f"the programs are {', '.join(NAMES)}")
    directory = sanitized.FOR_TESTS if given.replay else sanitized.FOR_FUZZING
    build = given.built or os.path.join(ROOT, directory)
    wrong = "" if given.built else sanitized.build(directory, ["fuzz_seeds", *[f"fuzz_{name}" for name in names]])
    if wrong or subprocess.run([f"{build}/bin/fuzz_seeds", f"{build}/fuzz/seeds"], check=False).returncode:
        print(f"{wrong}\n0 passed, {len(names)} failed, 0 skipped")
        return 1
    action = keep if given.keep else replay if given.replay else functools.partial(fuzz, seconds=seconds)
    passed = sum(action(build, name) for name in names)
    print(f"{passed} passed, {len(names) - passed} failed, 0 skipped")
    return 0 if passed == len(names) else 1


if __name__ == "__main__":
    sys.exit(main())
