"""The main thread of a daemon stands still, and its heartbeat thread says that the machine lives."""
import contextlib
import ctypes
import os
import unittest

from mainstay_case import MainstayCase
from lab import wait

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_ANY_THREAD = 0x40000000


def ptrace(request, thread):
    if ctypes.CDLL(None, use_errno=True).ptrace(ctypes.c_long(request), ctypes.c_long(thread), None, None) != 0:
        raise OSError(ctypes.get_errno(), "ptrace")


def sleeps(thread):
    with open(f"/proc/{thread}/stat") as stat:
        return stat.read().rpartition(")")[2].split()[0] == "S"


@contextlib.contextmanager
def stopped(thread):
    """A signal would stop all threads of the process."""
    wait("the thread sleeps, and so holds no lock that the heartbeat thread needs", lambda: sleeps(thread))
    ptrace(PTRACE_SEIZE, thread)
    ptrace(PTRACE_INTERRUPT, thread)
    os.waitpid(thread, WAIT_FOR_ANY_THREAD)
    try:
        yield
    finally:
        try:
            ptrace(PTRACE_DETACH, thread)
        except OSError:  # it was killed, and its parent learns that only after we have
            os.waitpid(thread, WAIT_FOR_ANY_THREAD)


class DaemonStandsStill(MainstayCase):
    options = {"extra": "daemon_restart_time 120s"}

    def test_the_leader_keeps_its_power_and_its_package(self):
        leader = self.leader()
        if leader != "node1":
            self.lab.hactl("node1", "package", "move", "web", leader)
            self.prober.wait_answer(leader)
        self.lab.wait_all_vote()
        others = [name for name in self.lab.names if name != leader]
        before, boots = self.prober.answered_by(), self.lab.nodes()[leader]["boots"]
        [(daemon, _)] = self.lab.processes(leader, "mainstayd")
        with stopped(daemon):
            self.lab.wait("another node leads", lambda: self.lab.status(others[0])["leader"] in others)
            # A new leader declares a silent node lost with its first decisions.
            for verb in ("disable", "enable"):
                self.lab.hactl(others[0], "package", verb, "web", others[1])
            self.lab.wait("the node is missed", lambda: self.lab.node_state(leader, others[0]) != "running")
            self.assertEqual(self.lab.node_state(leader, others[0]), "unknown")
            self.assertEqual(self.lab.package("web", others[0])["state"], "unknown")
            self.assertIn(f"the daemon of {leader} stands still", str(self.lab.status(others[0])["alarms"]))
        self.lab.wait_nodes({name: "running" for name in self.lab.names})
        self.assertEqual(self.prober.answered_by(), before)
        self.assertEqual(self.lab.nodes()[leader]["boots"], boots)
        self.assertNotIn("node_lost", self.kinds(others[0]))
        self.check_safety()


if __name__ == "__main__":
    unittest.main()
