#!/usr/bin/python3
"""Runs the end-to-end tests, each file with an end in time. usage: run.py [--smoke] [FILE or Class.test ...]

--smoke: only classes and tests marked `smoke = True`. The last line is `N passed, N failed, N skipped`.
"""
import concurrent.futures
import contextlib
import os
import re
import signal
import subprocess
import sys
import threading
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
FILE_LIMIT_S = 600
# These files take half of the time, and they mostly wait. So they run beside the others.
WAITING_FILES = {"test_devices", "test_network", "test_orderly"}
COUNTS = re.compile(r"(\d+) passed, (\d+) failed, (\d+) skipped")
sys.path[:0] = [HERE, os.path.join(HERE, "lab")]


class Result(unittest.TestResult):
    def startTest(self, test):
        super().startTest(test)
        self.begin = time.monotonic()

    def _say(self, word, test, text=""):
        took = time.monotonic() - getattr(self, "begin", time.monotonic())
        print(f"{word:6} {test.id()} ({took:.1f} s){text and chr(10)}{text}", flush=True)

    def addSuccess(self, test):
        super().addSuccess(test)
        self._say("ok", test)

    def addFailure(self, test, problem):
        super().addFailure(test, problem)
        self._say("FAILED", test, self.failures[-1][1])

    def addError(self, test, problem):
        super().addError(test, problem)
        self._say("FAILED", test, self.errors[-1][1])

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        self._say("skip", test, reason)


def cases(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from cases(item)
        else:
            yield item


def is_smoke(case):
    if isinstance(case, unittest.loader._FailedTest):
        return True
    method = getattr(case, case._testMethodName)
    return getattr(method, "smoke", getattr(type(case), "smoke", False))


def run_file(name, smoke, wanted):
    suite = unittest.TestSuite(
        case for case in cases(unittest.defaultTestLoader.loadTestsFromName(name))
        if (not smoke or is_smoke(case)) and (not wanted or any(w in case.id() for w in wanted)))
    # sorted by class already; a TestSuite runs setUpClass and tearDownClass around each class
    result = Result()
    suite.run(result)
    failed = len(result.failures) + len(result.errors)
    skipped = len(result.skipped)
    print(f"{max(0, result.testsRun - failed - skipped)} passed, {failed} failed, {skipped} skipped", flush=True)
    return 1 if failed else 0


def end_when_due(process, interrupted):
    """A file has its own session, so no Ctrl-C reaches it."""
    due = time.monotonic() + FILE_LIMIT_S
    while process.returncode is None:
        if interrupted.wait(1) or time.monotonic() > due:
            with contextlib.suppress(ProcessLookupError):
                if process.returncode is None:
                    os.killpg(process.pid, signal.SIGKILL)
            return


def outcome_of(name, options, interrupted):
    """Runs a file in a process of its own. Returns its three counts, and what it said beside the tests that passed."""
    command = [sys.executable, "-B", os.path.abspath(__file__), "--file", name, *options]
    said, last = "", ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          start_new_session=True) as process:
        threading.Thread(target=end_when_due, args=(process, interrupted)).start()
        for last in process.stdout:
            print(last, end="", flush=True)
            if not last.startswith(("ok ", "skip ")) and not COUNTS.match(last):
                said += last
    if counts := COUNTS.match(last):
        return [int(count) for count in counts.groups()], said
    return [0, 1, 0], f"{said}FAILED {name}: did not end within {FILE_LIMIT_S} s, or crashed\n"


def main(arguments):
    smoke = "--smoke" in arguments
    names = [a for a in arguments if not a.startswith("--")]
    if "--file" in arguments:
        return run_file(names[0], smoke, names[1:])
    files = [os.path.splitext(os.path.basename(n))[0] for n in names if n.endswith(".py")]
    files = files or sorted(f[:-3] for f in os.listdir(HERE) if f.startswith("test_") and f.endswith(".py"))
    options = [n for n in names if not n.endswith(".py")] + (["--smoke"] if smoke else [])
    beside, interrupted = concurrent.futures.ThreadPoolExecutor(1), threading.Event()
    try:
        waiting = [beside.submit(outcome_of, name, options, interrupted) for name in files if name in WAITING_FILES]
        outcomes = [outcome_of(name, options, interrupted) for name in files if name not in WAITING_FILES]
        counts, said = zip(*outcomes, *(file.result() for file in waiting))
    finally:
        beside.shutdown(wait=False, cancel_futures=True)
        interrupted.set()
    passed, failed, skipped = map(sum, zip(*counts))
    if failed and len(files) > 1:  # once more, where nobody has to look for it
        print("".join(said), end="")
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
