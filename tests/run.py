#!/usr/bin/python3
"""Builds and runs the suites; the last line is `N passed, N failed, N skipped`.
usage: run.py [--quick | --full | --long]

A program that is missing, crashes or does not end counts as failed. Nothing is skipped by itself.
"""
import concurrent.futures
import contextlib
import fcntl
import functools
import hashlib
import os
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from runner import programs, sanitized, spare_time, tally  # noqa: E402
from runner.tally import Tally  # noqa: E402

BUILD = os.environ.get("MAINSTAY_BUILD", "build/main")
PURE_PROGRAMS = re.compile(r"(model|consensus|cluster|policy|node|scenario|transcript|sim)")
COUNTS = re.compile(r"(\d+) passed, (\d+) failed(?:, (\d+) skipped)?")
# seeds: fixed, fresh; per level
SEEDS = {"quick": (40, 10), "normal": (900, 100), "full": (100, 300), "long": (100, 1_000)}
SANITIZED_PROGRAMS = ["fuzzers", "mainstay-sim", "mainstay-sim-mutations"]
SANITIZED_SEEDS = 20
MUTATION_SEEDS = 150
TIDY_FILES = 3  # of the changed ones; each takes up to a minute
HEADERS = 30  # the changed ones first; each takes some seconds


@contextlib.contextmanager
def locked(directory):
    """Suites that run side by side may need the same build."""
    os.makedirs(os.path.join(tally.ROOT, directory), exist_ok=True)
    with open(os.path.join(tally.ROOT, directory, "build.lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def build(directory, targets=()):
    with locked(directory):
        # Configured each time: a folder that got its CMakeLists.txt since then is not noticed by ninja.
        for command in (["cmake", "-G", "Ninja", "-S", ".", "-B", directory], ["ninja", "-C", directory, *targets]):
            code, out, _ = tally.run(command, spare_time.LIMIT_S)
            if code != 0:
                return Tally(failed=1), tally.tail(out, 100)
    return Tally(passed=1), ""


def counted(command, limit_s):
    """A program of ours that ends with `N passed, N failed[, N skipped]`."""
    if not os.path.exists(os.path.join(tally.ROOT, command[0])):
        return Tally(failed=1), f"{command[0]}: missing"
    code, out, _ = tally.run(command, limit_s)
    hits = COUNTS.findall(out)
    result = Tally(*[int(n or 0) for n in hits[-1]]) if hits else Tally()
    if code is None or (code != 0 and not result.failed) or not hits:
        result += Tally(failed=1)
        return result, f"{command[0]}: {tally.how_it_ended(code, limit_s)}\n{tally.tail(out)}"
    return result, tally.tail(out, 120) if result.failed or result.skipped else ""


def simulator(build_dir, fixed, fresh, limit_s):
    # The fixed seeds are the same for everybody; the fresh ones are new numbers each time, which the program prints.
    return counted([f"{build_dir}/bin/mainstay-sim", "--seeds", str(fixed), "--fresh", str(fresh)], limit_s)


def seeds_of_this_core():
    """New numbers for every state of the code in core/, and the same ones for whoever tests that state again: a failure
    here is a failure there. Nothing where there is no repository."""
    found = subprocess.run(["git", "ls-tree", "-r", "HEAD", "core"], cwd=tally.ROOT, capture_output=True, text=True)
    if found.returncode != 0:
        return None
    code = [line for line in found.stdout.splitlines() if not line.endswith(".md")]
    return 1_000_000_000 + int(hashlib.sha256("\n".join(code).encode()).hexdigest()[:11], 16)


def long_simulator(fixed, fresh, limit_s):
    first = seeds_of_this_core()
    if first is None:
        return simulator(BUILD, fixed, fresh, limit_s)
    program = f"{BUILD}/bin/mainstay-sim"
    result, text = counted([program, "--seeds", str(fixed)], limit_s)
    print(f"    fresh seeds of this core: --from {first} --seeds {fresh}", flush=True)
    more, texts = counted([program, "--seeds", str(fresh), "--from", str(first)], limit_s)
    return result + more, "\n".join(t for t in (text, texts) if t)


def campaign():
    """As with the seeds: another administrator for each state of core/, the same one for whoever tests it again."""
    first = seeds_of_this_core()
    seed = [] if first is None else ["--seed", str(first % 1_000_000_000)]
    return counted(["tests/endtoend/campaign/run.py", "--minutes", "5", "--twice", *seed], 1200)


def pure_programs(directory):
    """Test programs of the pure code, by ninja's own list: ctest does not name what is not built yet."""
    out = subprocess.run(["ninja", "-C", directory, "-t", "targets", "all"], cwd=tally.ROOT, capture_output=True,
                         text=True).stdout
    programs_made = [line.split(":")[0] for line in out.split("\n") if "CXX_EXECUTABLE_LINKER" in line]
    return [name for name in programs_made
            if PURE_PROGRAMS.search(os.path.basename(name)) and not re.search("mutat|bench", name)]


def sanitized_build(with_unit_tests=False):
    directory = sanitized.FOR_TESTS
    with locked(directory):
        wrong = sanitized.configure(directory) or sanitized.build(
            directory, pure_programs(directory) if with_unit_tests else SANITIZED_PROGRAMS)
    return Tally(failed=1) if wrong else Tally(passed=1), wrong


def sanitized_seeds():
    if sanitized_build()[0].failed:
        return Tally(failed=1), "not built"
    return counted([f"{sanitized.FOR_TESTS}/bin/mainstay-sim", "--seeds", str(SANITIZED_SEEDS), "--from",
                    str(seeds_of_this_core() or 1)], spare_time.LIMIT_S)


def sanitized_unit_tests():
    directory, limit_s = sanitized.FOR_TESTS, spare_time.LIMIT_S
    if (built := sanitized_build(with_unit_tests=True))[0].failed:
        return built
    results, texts = zip(
        programs.suite(directory, lambda name: PURE_PROGRAMS.search(name) and name != "test_scenarios", limit_s),
        programs.run_one([f"{tally.ROOT}/{directory}/bin/test_scenarios", "~transcripts"], tally.ROOT, limit_s))
    return sum(results, Tally()), "\n".join(texts)


def mutations():
    """The program first runs all transcripts without a breakage. That is their run with sanitizers."""
    if sanitized_build()[0].failed:
        return Tally(failed=1), "not built"
    return counted([f"{sanitized.FOR_TESTS}/bin/mainstay-sim-mutations", "--first", "--seeds", str(MUTATION_SEEDS)],
                   spare_time.LIMIT_S)


def quick_checks():
    return counted(["tests/checks/run.py", "layering", "house", "names", "pages", "references", "format"], 120)


UNIT_TESTS = "unit tests and transcripts", lambda: programs.suite(BUILD)


def usual_simulator():
    return simulator(BUILD, *SEEDS["normal"], spare_time.LIMIT_S)


def checks():
    return counted(["/usr/bin/env", f"MAINSTAY_TIDY_MAX={TIDY_FILES}", f"MAINSTAY_HEADERS_MAX={HEADERS}",
                    "tests/checks/run.py"], spare_time.LIMIT_S)


def spare_suites(level):
    """These run beside the tests with real daemons. The simulator is last, because it keeps all cores busy."""
    only_long = [("the package of the last build",
                  functools.partial(succeeds, ["tests/machines/former.py"], spare_time.LIMIT_S)),
                 ("unit tests with sanitizers", sanitized_unit_tests)]
    return [("build", functools.partial(build, BUILD)),
            *(only_long if level == "long" else []),
            ("build with sanitizers", sanitized_build),
            (f"checks, with {HEADERS} headers, and clang-tidy on {TIDY_FILES} files at most", checks),
            ("transcripts with sanitizers, and every deliberate breakage is found", mutations),
            ("seeds with sanitizers", sanitized_seeds),
            ("simulator", functools.partial(long_simulator, *SEEDS[level], spare_time.LIMIT_S))]


def report(name, run, in_spare_time=False):
    """Runs a suite. Returns its tally, its last line, and what is not well."""
    begin, used = time.monotonic(), sum(os.times()[:4])
    print(f"==> {name}", flush=True)
    result, text = run()
    # Work in spare time takes as long as the other tests let it, so its processor time says more.
    cost = f", {sum(os.times()[:4]) - used:.0f} s of a processor" if in_spare_time else ""
    line = f"    {name}: {result} ({time.monotonic() - begin:.1f} s{cost})"
    print(f"{text}\n{line}" if text.strip() else line, flush=True)
    return result, line, f"==> not well: {name}\n{tally.tail(text, 40)}" if result.failed or result.skipped else ""


def succeeds(command, limit_s):
    code, out, _ = tally.run(command, limit_s)
    return (Tally(passed=1), "") if code == 0 else (Tally(failed=1), tally.tail(out))


def run_quick():
    built = report("build", lambda: build(BUILD))
    if built[0].failed:
        return [built]
    return [built, report(*UNIT_TESTS), report("simulator", lambda: simulator(BUILD, *SEEDS["quick"], 60)),
            report("checks", quick_checks)]


def run_normal():
    """The unit tests and the smoke tests mostly wait, so the simulator runs beside them."""
    built = report("build", lambda: build(BUILD))
    if built[0].failed:
        return [built]
    with spare_time.workers() as workers:
        simulated = workers.apply_async(report, ("simulator", usual_simulator))
        done = [report(*UNIT_TESTS), report("checks", quick_checks),
                report("end to end, smoke", lambda: counted(["tests/endtoend/run.py", "--smoke"], 400))]
        return [built, *done, simulated.get()]


def run_full(level):
    """The tests with real daemons mostly wait. So they begin as early as they can, and all else runs beside them."""
    # Short stacks of allocations save a third of the time. Run a failing program by hand to see the whole ones.
    os.environ.setdefault("ASAN_OPTIONS", "malloc_context_size=3:quarantine_size_mb=32")
    if level == "full":
        os.environ.setdefault("MAINSTAY_UPGRADE_FROM", "")  # no former commit: this build stands in for it
    # Beside the build, because it waits for the mirror. If it fails, the machines' suite tries again and says why.
    threading.Thread(target=tally.run, args=([sys.executable, "tests/machines/base.py"], 900)).start()
    done = [report("Debian packages", lambda: succeeds(["./dev", "package"], spare_time.LIMIT_S)),
            report("the lab's programs", lambda: build(BUILD, ["tests/endtoend/lab/programs/all"]))]
    if any(result.failed for result, _, _ in done):
        return done
    with spare_time.workers() as workers, concurrent.futures.ThreadPoolExecutor(1) as thread:
        built, *beside = [workers.apply_async(report, (*suite, True)) for suite in spare_suites(level)]
        done.append(report("end to end", lambda: counted(["tests/endtoend/run.py"], 2400)))
        campaigned = thread.submit(report, "campaign", campaign)
        done += [built.get(), report(*UNIT_TESTS)]
        if level == "long":
            beside[0].wait()  # the machines need the package of the last build
        done.append(report("Debian packages on machines that boot", lambda: counted(["tests/machines/run.py"], 2400)))
        done += [campaigned.result(), *(suite.get() for suite in beside)]
    # Not in spare time: libFuzzer takes a slow input for a hang.
    return done + [report("the fuzzers' corpus", lambda: counted(["tests/fuzz/run.py", "--replay"], 1200))]


def main(arguments):
    runs = {(): run_normal, ("--quick",): run_quick, ("--full",): lambda: run_full("full"),
            ("--long",): lambda: run_full("long")}
    if tuple(arguments) not in runs:
        print("usage: ./dev test [--quick | --full | --long]", file=sys.stderr)
        return 2
    results, lines, failures = zip(*runs[tuple(arguments)]())
    total = sum(results, Tally())
    # Once more, where nobody has to look for it.
    print("\n".join([*filter(None, failures), "==> all", *lines, str(total)]))
    return 1 if total.failed or total.skipped else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
