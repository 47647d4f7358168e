"""The builds with sanitizers, by clang. The tests' one compiles fast; the fuzzers' one runs fast and shows coverage."""
import os
import subprocess

from . import tally

FOR_TESTS = "build/sanitized"
FOR_FUZZING = "build/fuzz"
# Warnings are the main build's affair: here they would hide the one error.
OPTIONS = ["-DMAINSTAY_SANITIZE=ON", "-DMAINSTAY_WERROR=OFF", "-DCMAKE_CXX_FLAGS=-w", "-DCMAKE_CXX_COMPILER=clang++-22",
           "-DCMAKE_C_COMPILER=clang-22", "-DMAINSTAY_UNITY_SOURCES=0"]


def configure(directory):
    """What went wrong, or nothing."""
    return _said(["cmake", "-G", "Ninja", "-S", ".", "-B", directory, "--log-level=ERROR", *OPTIONS,
                  f"-DMAINSTAY_FUZZ={directory == FOR_FUZZING}"])


def build(directory, targets):
    """What went wrong, or nothing. Configured each time: ninja does not notice a new CMakeLists.txt."""
    return configure(directory) or _said(["ninja", "-C", directory, *targets])


def _said(command):
    done = subprocess.run(command, cwd=tally.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", check=False)
    return tally.tail(done.stdout, 100) or command[0] if done.returncode != 0 else ""
