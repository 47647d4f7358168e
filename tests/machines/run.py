#!/usr/bin/python3
"""./dev test --machines [WORD...]: the tests that have one of the words in their name, or all.
They mostly wait, so several run side by side, each on its own machines."""
import concurrent.futures
import re
import sys
import time
import unittest

from base import base
from machines import HERE

SIDE_BY_SIDE = 3


def cases(suite):
    for item in suite:
        yield from cases(item) if isinstance(item, unittest.TestSuite) else [item]


def in_short(failure):
    """The test's lines and the start of the error. They are repeated, because the nodes' logs follow them."""
    places = re.findall(r'^  File ".*/test_.*\n.*', failure, re.M)
    error = re.search(r"^[\w.]+(?:Error|Expired)\b.*(?:\n.*){0,8}", failure, re.M)
    return "\n".join(["In short:", *places[-3:], error[0][:1500] if error else ""])


def failure_of(case):
    """Runs a test. Returns what went wrong, or nothing."""
    begin = time.monotonic()
    result = case.run(unittest.TestResult())
    wrong = [text for _, text in result.failures + result.errors + result.skipped]
    verdict = f"{'FAILED' if wrong else 'ok'} {case.id()} ({time.monotonic() - begin:.0f} s)"
    print(verdict, flush=True)
    return "\n".join([verdict, *wrong, *map(in_short, wrong), verdict]) if wrong else ""


def main(words):
    base()
    chosen = [case for case in cases(unittest.defaultTestLoader.discover(HERE))
              if not words or any(word in case.id() for word in words)]
    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        failures = list(filter(None, pool.map(failure_of, chosen)))
    # They come last, because often only the end of a log is kept.
    print("\n".join([*failures, f"{len(chosen) - len(failures)} passed, {len(failures)} failed, 0 skipped"]))
    return 0 if chosen and not failures else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
