#!/usr/bin/python3
"""Units of each shape on two machines, with random acts of an administrator. The judge looks only at processes.

A round is written as SERVER,PLACE,ACT...; unit_shapes.py has these words."""
import argparse
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import random
import sys
import threading
import time

import unit_shapes as shapes
from case import MachinesCase

PACKAGE = ("package_name NAME\nnode_name node1\nnode_name node2\nresource_name r\nresource_plugin systemd-unit\n"
           "resource_param unit TOP\nresource_check_interval 1\n")


def form(case):
    case.form_as_the_readme_says()
    for node in case.machines.names:
        case.machines.write(node, "/usr/bin/docker", shapes.ENGINE, 0o755)


class Round:
    def __init__(self, case, number, words):
        self.case, self.machines, self.name = case, case.machines, f"u{number}x"
        self.kind, self.place, *self.acts = words.split(",")
        self.server = f"/bin/sleep {100_000 + number}"

    def filled(self, text):
        top = shapes.PLACES[self.place].top
        return text.replace("TOP", top).replace("NAME", self.name).replace("SERVER", self.server)

    def on(self, node, line, check=True):
        return self.case.on(node, ("" if check else "set +e; ") + self.filled(line), check)

    def copies(self, frozen_too=True):
        """The nodes that have a process of the server."""
        return {node for node in self.machines.names for pid, is_frozen in self.machines.processes(node)
                if (frozen_too or not is_frozen) and command_line(pid) == self.server}

    @contextlib.contextmanager
    def never_twice(self):
        def watch():
            while not is_over.wait(0.1):
                # One look takes time, so it may see a server before and after its move.
                if len(self.copies()) > 1 and len(self.copies()) > 1:
                    raise AssertionError("the server has run on two nodes")
        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            verdict = pool.submit(watch)
            try:
                yield
            finally:
                is_over.set()
                verdict.result()

    def status(self):
        """Returns the package's state, its node, and whether the status warns of it."""
        status = json.loads(self.on("node2", "hactl status --json", False))
        item = next(each for each in status["packages"] if each["name"] == self.name)
        return item["state"], item["node"], f"package {self.name} on " in json.dumps(status["alarms"])

    def status_is_true(self):
        state, node, warns = self.status()
        if state == "running" and shapes.PLACES[self.place].is_optional:
            return self.copies() <= {node}
        if state == "running":
            return warns or node in self.copies(frozen_too=False) or self.is_retired(node)
        return state == "failed" or (state == "halted" and not self.copies())

    def is_retired(self, node):
        """It was stopped and is no part any more, so the package consists of its other server."""
        return self.on(node, "systemctl is-active NAME_main NAME; systemctl show --value -p PartOf NAME",
                       False).split() == ["active", "inactive"]

    def serves_on(self, node):
        self.machines.wait(f"the server runs on {node} only, without a warning",
                           lambda: self.copies(frozen_too=False) == {node}
                           and self.status() == ("running", node, False))

    def write_units(self):
        for node in self.machines.names:
            for unit, text in shapes.units_of(self.kind, self.place).items():
                self.machines.write(node, self.filled(f"/usr/lib/systemd/system/{unit}"), self.filled(text))

    def add(self):
        self.write_units()
        self.machines.write("node1", "/root/p.conf", self.filled(PACKAGE))
        self.on("node1", "hactl package add p.conf")
        self.serves_on("node1")
        self.case.until("node1", f"systemctl show -p ActiveState {self.name}", "=active")
        self.case.until("node2", f"systemctl show -p DropInPaths {self.name}", "zz-mainstay-lock.conf")

    def disturb(self):
        is_harmless = True
        for act in map(shapes.ACTS.get, self.acts):
            self.on("node2" if act.on_standby else "node1", act.line, False)
            # systemd does not start a socket again while its service runs.
            ends_socket = self.place == "socket" and act is shapes.ACTS["restart-all"]
            is_harmless = is_harmless and act.is_harmless and not ends_socket
            if is_harmless:
                self.serves_on("node1")
        self.machines.wait("the status says what is so", self.status_is_true)
        if is_harmless or self.acts == ["freeze"]:
            self.on("node1", "hactl package move NAME node2")
            return self.serves_on("node2")
        self.on("node1", "hactl package move NAME node2", False)
        self.machines.wait("the status says what is so after a move", self.status_is_true)

    def repair(self):
        self.write_units()
        self.on("node1", shapes.REPAIR, False)
        self.on("node1", "hactl package halt NAME")
        self.case.assertEqual(self.copies(), set(), "halted, and alive")
        self.on("node1", "hactl package remove NAME")

    def play(self):
        try:
            with self.never_twice():
                self.add()
                self.disturb()
                self.repair()
        except AssertionError as failure:
            failure.add_note(self.on("node1", "hactl history | grep NAME; journalctl -n 15 -u 'NAME*'", False))
            raise


def command_line(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " ").strip()


def random_rounds(seed, minutes):
    dice, end = random.Random(seed), time.monotonic() + 60 * minutes
    while time.monotonic() < end:
        server, acts = dice.choice(list(shapes.SERVERS)), dice.sample(list(shapes.ACTS), dice.randint(1, 3))
        if not shapes.is_named_limit(server, acts):
            yield ",".join([server, dice.choice(list(shapes.PLACES)), *acts])


def play_all(rounds):
    """Yields for each round whether it has passed. After a failure the next round gets new machines."""
    for first in rounds:
        case = MachinesCase()
        try:
            form(case)
            for number, words in enumerate(itertools.chain([first], rounds)):
                try:
                    Round(case, number, words).play()
                except AssertionError as failure:
                    print(f"FAILED {words}: {failure}", failure.__notes__[-1], sep="\n", flush=True)
                    yield False
                    break
                print(f"ok {words}", flush=True)
                yield True
        finally:
            case.doCleanups()


def main():
    parser = argparse.ArgumentParser(prog="./dev campaign --units", description=__doc__)
    parser.add_argument("--minutes", type=float, default=5)
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 9))
    parser.add_argument("rounds", nargs="*", metavar="ROUND", help="play only these")
    given = parser.parse_args()
    results = list(play_all(iter(given.rounds or random_rounds(given.seed, given.minutes))))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
