#!/usr/bin/python3
"""./dev test --machines [WORD...]: the tests that have one of the words in their name, or all.
They mostly wait, so several run side by side, each on its own machines."""
import concurrent.futures
import sys
import time
import unittest

from base import base
from machines import HERE

SIDE_BY_SIDE = 3


def cases(suite):
    for item in suite:
        yield from cases(item) if isinstance(item, unittest.TestSuite) else [item]


def passes(case):
    begin = time.monotonic()
    result = case.run(unittest.TestResult())
    wrong = [text for _, text in result.failures + result.errors + result.skipped]
    verdict = f"{'FAILED' if wrong else 'ok'} {case.id()} ({time.monotonic() - begin:.0f} s)"
    print("\n".join([verdict, *wrong]), flush=True)
    return not wrong


def main(words):
    base()
    chosen = [case for case in cases(unittest.defaultTestLoader.discover(HERE))
              if not words or any(word in case.id() for word in words)]
    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        results = list(pool.map(passes, chosen))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
