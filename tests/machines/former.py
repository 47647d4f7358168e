#!/usr/bin/python3
"""Builds the Debian package of a former commit, to upgrade from. usage: former.py"""
import fcntl
import glob
import os
import re
import shutil
import subprocess
import sys

# The last build that was handed out. Move it on with each release.
LAST_BUILD = "8c396bdf5fcdfea902926a1106df5c5e3c631659"
ROOT = os.path.abspath(os.path.dirname(__file__) + "/../..")


def commit():
    """None in a tree without that history (a tar file, a shallow clone), or if the variable is empty."""
    wanted = os.environ.get("MAINSTAY_UPGRADE_FROM", LAST_BUILD)
    if not wanted:
        return None
    found = subprocess.run(["git", "rev-parse", "--verify", wanted + "^{commit}"], cwd=ROOT, capture_output=True,
                           text=True)
    return found.stdout.strip() if found.returncode == 0 else None


def package():
    """The path of the package, which is built once. None if the commit is not there."""
    if not (name := commit()):
        return None
    kept, tree = f"{ROOT}/build/former/{name}.deb", f"{ROOT}/build/former/tree"
    os.makedirs(os.path.dirname(kept), exist_ok=True)
    with open(tree + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if os.path.exists(kept):
            return kept
        shutil.rmtree(tree, ignore_errors=True)
        os.makedirs(tree)
        files = subprocess.check_output(["git", "archive", name], cwd=ROOT)
        subprocess.run(["tar", "-xmC", tree], input=files, check=True)
        with open(f"{tree}/cmake/debian-packages.txt") as packages:
            clang = max(re.findall(r"(?m)^clang-(\d+)$", packages.read()), key=int, default="14")
        if name == LAST_BUILD:
            # More sources in one go take less time. Another commit may not compile that way.
            with open(f"{tree}/cmake/MainstayOptions.cmake", "a") as options:
                options.write("set(CMAKE_UNITY_BUILD_BATCH_SIZE 30)\n")
            # Our own list has what it needs to build. So it does not call apt while other tests run.
            os.truncate(f"{tree}/cmake/debian-packages.txt", 0)
        # clang without optimisation compiles fastest. Its warnings are of no use in a former commit.
        subprocess.run(["./dev", "package"], cwd=tree, check=True, stdout=sys.stderr,
                       env={**os.environ, "MAINSTAY_BUILD": "build/main", "CMAKE_BUILD_TYPE": "None",
                            "CXX": f"clang++-{clang}", "CXXFLAGS": "-w"})
        os.rename(*glob.glob(f"{tree}/build/**/packages/mainstay_*.deb", recursive=True), kept)
        shutil.rmtree(tree)
    return kept


if __name__ == "__main__":
    print(package() or "this tree has no history: its own build stands in for the former one")
