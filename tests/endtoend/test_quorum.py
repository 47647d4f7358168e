"""Two nodes, halves, one node after the other, total power loss: who may go on, and who has to wait."""
import contextlib
import os
import shutil
import signal
import sqlite3
import tempfile
import unittest

from cluster import end_of_journal, program
from mainstay_case import ADDRESS, PORT, AddressWatch, Cluster, MainstayCase, Prober, echo_package

TRIES = int(os.environ.get("MAINSTAY_TRIES", "20"))


class QuorumCase(MainstayCase):
    def make(self):
        names = [f"node{i + 1}" for i in range(self.nodes)]
        return Cluster(nodes=self.nodes, **self.options,
                       packages={"web": lambda lab: echo_package(nodes=names, shared=lab.shared)})

    def boots(self, name):
        return self.lab.nodes()[name]["boots"]

    def voters(self, asked=None):
        return sorted(((self.lab.status(asked) or {}).get("quorum") or {}).get("members") or [])

    def wait_voters(self, names, asked=None):
        self.lab.wait(f"the voters are {names}", lambda: self.voters(asked) == sorted(names))

    def all_back(self):
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.wait_voters(self.lab.names)


class TwoNodes(QuorumCase):
    nodes = 2
    smoke = True

    def test_the_passive_node_dies_and_the_package_never_notices(self):
        before = self.prober.answered_by()
        self.lab.power_off("node2")
        self.wait_voters(["node1"], "node1")
        self.assertEqual(self.prober.answered_by(), before)
        self.lab.power_on("node2")
        self.all_back()
        self.assertEqual(self.prober.answered_by(), before)
        self.check_safety()

    def test_the_active_node_dies(self):
        before = self.prober.answered_by()
        self.lab.power_off("node1")
        after = self.prober.wait_move(before)
        self.assertEqual(after[0], "node2")
        self.assertIn("tie_broken", self.kinds("node2"))
        history = self.lab.history("node2")
        self.assertEqual([entry for entry in history if entry["time"] < history[0]["time"] - 60_000_000], [])
        self.assertGreater(history[0]["time"], 0)
        self.all_back()     # fence_action cycle brings it back
        self.check_safety()


class BackToBack(QuorumCase):
    """A cable from card to card: when it is pulled both lose carrier, which is no reason of their own."""
    nodes = 2

    def test_pulled_cables_leave_exactly_one(self):
        boots = {n: self.boots(n) for n in self.lab.names}
        for name in self.lab.names:
            self.lab.cut(name, carrier=True)
        self.lab.wait("one of the two was switched off",
                      lambda: any(self.boots(n) > boots[n] for n in self.lab.names))
        for name in self.lab.names:
            self.lab.mend(name)
        self.all_back()
        # The one whose end is pulled first may still have handed the package on.
        self.assertEqual(sorted(self.boots(n) - boots[n] for n in self.lab.names), [0, 1])
        left = next(n for n in self.lab.names if self.boots(n) == boots[n])
        # If the package ran on the node that was left, it has stayed: no other node could start it.
        # So the test waits for new answers, not for a new start.
        self.lab.wait_running("web", left)
        self.prober.wait_served(20)
        self.assertEqual(self.prober.answered_by()[0], left)
        self.check_safety()


class TwoNodesCut(QuorumCase):
    nodes = 2

    def test_a_cut_cable_leaves_exactly_one_every_time(self):
        for round_number in range(TRIES):
            with self.subTest(round=round_number):
                owner = self.lab.package("web")["node"]
                other = next(n for n in self.lab.names if n != owner)
                before = self.prober.answered_by()
                boots = {n: self.boots(n) for n in self.lab.names}
                self.lab.split(["node1"], ["node2"])
                self.lab.wait("one of the two was switched off",
                              lambda: any(self.boots(n) > boots[n] for n in self.lab.names))
                self.lab.split()
                self.all_back()
                # The side that runs the package need not wait: it survives, and its package goes on.
                self.assertEqual(self.boots(owner), boots[owner])
                self.assertEqual(self.boots(other), boots[other] + 1)
                self.assertEqual(self.prober.answered_by(), before)
        self.check_safety()


class TwoNodesWithoutProof(MainstayCase):
    nodes = 2

    def make(self):
        shop = "package_name shop\nnode_name node1\nservice_name shop\n  service_cmd /bin/sleep 3600\n"
        shop += "dependency_name web\n  dependency_condition web = UP\n"
        return Cluster(nodes=2, packages={"web": echo_package(nodes=("node1", "node2")), "shop": shop})

    def test_a_failed_package_that_waits_for_its_dependents_is_not_shown_as_running(self):
        self.lab.wait_running("shop", "node1")
        self.lab.fault("node2", "fail")
        self.lab.fault("node1", "fail")
        self.lab.cut("node2")
        self.lab.wait("node1 has no quorum", lambda: not self.lab.status("node1")["quorum"]["have"])
        self.assertEqual(self.lab.kill("node1", "echo_service"), 1)
        self.lab.wait("web is shown as failing", lambda: self.lab.package("web", "node1")["state"] == "failing")


class TwoNodesColdStart(QuorumCase):
    nodes = 2

    def test_one_alone_waits_until_an_administrator_certifies(self):
        before = self.prober.answered_by()
        for name in self.lab.names:
            self.lab.power_off(name)
        self.lab.power_on("node2")
        self.lab.wait("node2 says for whom it waits",
                      lambda: "node1" in ((self.lab.status("node2") or {}).get("waiting") or ""))
        self.assertEqual(self.lab.power("node1"), "off")    # it does not switch anything by itself
        refused = self.lab.run("node2", f"{os.path.dirname(self.lab.plugins)}/bin/hactl", "cluster", "run",
                               "--certify-down", "node1", check=False, text="no\n")
        self.assertNotEqual(refused.returncode, 0)
        self.lab.run("node2", f"{os.path.dirname(self.lab.plugins)}/bin/hactl", "cluster", "run",
                     "--certify-down", "node1", text="node1\n", limit_s=60)
        after = self.prober.wait_move(before)
        self.assertEqual(after[0], "node2")
        self.lab.power_on("node1")
        self.all_back()
        self.check_safety()

    def test_who_went_on_and_was_certified_away_is_not_shown_as_running(self):
        self.lab.hactl("node1", "package", "move", "web", "node2")
        self.lab.cut("node1")
        self.lab.wait("node1 was switched off", lambda: self.boots("node1") > 1)
        self.wait_voters(["node2"], "node2")
        self.lab.power_off("node2")
        self.lab.mend("node1")
        self.lab.wait("node1 says for whom it waits",
                      lambda: "node2" in ((self.lab.status("node1") or {}).get("waiting") or ""))
        self.lab.run("node1", program("hactl"), "cluster", "run", "--certify-down", "node2", text="node2\n", limit_s=60)
        self.prober.wait_answer("node1")
        self.lab.power_on("node2")
        self.lab.wait("node1 says what is wrong with node2",
                      lambda: "node2 is heard and has another history" in str(self.lab.status("node1")["hints"]))
        self.assertEqual(self.lab.node_state("node2", "node1"), "waiting")
        self.assertIsNone(self.lab.status("node1")["packages"][0]["next"])
        left = self.lab.status("node2")
        self.assertIn("hactl node reset", left["waiting"])
        # Who serves must not be reset by what the one that was left behind says.
        self.assertNotIn("There: systemctl", str(left["hints"]))
        self.assertNotEqual(self.lab.node_state("node1", "node2"), "waiting")
        self.assertEqual(self.lab.processes("node2", "echo_service"), [])
        self.check_safety()

    def test_who_was_certified_away_while_it_ran_ends_what_it_runs(self):
        self.lab.split(["node1"], ["node2"])
        self.lab.wait("node2 was switched off, is back, and says for whom it waits", lambda: self.boots("node2") > 1
                      and "node1" in ((self.lab.status("node2") or {}).get("waiting") or ""))
        certify = [program("hactl"), "cluster", "run", "--certify-down", "node1"]
        refused = self.lab.run("node2", *certify, check=False, text="node1\n", limit_s=60)
        self.assertIn("says that node1 is on", refused.stdout + refused.stderr)
        self.lab.fault("node1", "fail")
        self.lab.run("node2", *certify, text="node1\n", limit_s=60)
        self.lab.wait("node2 runs it as well, as it was promised that node1 is off",
                      lambda: self.lab.processes("node2", "echo_service"))
        self.assertNotEqual(self.lab.processes("node1", "echo_service"), [])
        self.lab.split()
        self.lab.wait("node1 has ended it, and waits for an administrator",
                      lambda: not self.lab.processes("node1", "echo_service") and
                      "certified without this node" in ((self.lab.status("node1") or {}).get("waiting") or ""))
        self.assertNotEqual(self.lab.processes("node2", "echo_service"), [])

    def test_after_two_false_proofs_one_of_them_gives_way(self):
        def owners():
            return [name for name in self.lab.names if self.lab.processes(name, "echo_service")]
        for name in self.lab.names:
            self.lab.wait("its device has answered", lambda: self.lab.status(name)["fencing"]["state"] == "answers")
        for name in self.lab.names:
            self.lab.fault(name, "forge")
        self.lab.split(["node1"], ["node2"])
        self.lab.wait("both run it", lambda: len(owners()) == 2)
        self.lab.split()
        self.lab.wait("one has ended it, and says why", lambda: len(owners()) == 1 and any(
            "have run twice" in str(self.lab.status(name)) for name in self.lab.names))

    def test_both_come_back_in_any_order(self):
        before = self.prober.answered_by()
        for name in self.lab.names:
            self.lab.power_off(name)
        self.lab.power_on("node2")
        self.lab.wait("node2 is up", lambda: self.lab.status("node2"))
        self.lab.power_on("node1")
        after = self.prober.wait_move(before)
        self.assertGreater(after[1], before[1])
        self.all_back()
        self.assertEqual({n: self.boots(n) for n in self.lab.names}, {"node1": 2, "node2": 2})   # nobody was shot
        self.check_safety()


class LatePort(QuorumCase):
    nodes = 3
    options = {"extra": "on_quorum_loss halt"}

    def test_the_status_says_why_the_fence_waits(self):
        for name in self.lab.names:
            self.lab.cut(name, carrier=True)
        self.lab.wait("web has halted", lambda: not self.lab.processes("node1", "echo_service"))
        for name in ("node2", "node3"):
            self.lab.mend(name)
        self.lab.wait("the status names the port of node1", lambda: "Its switch port may be late" in " ".join(
            self.lab.hactl("node2", "status", check=False).stdout.split()))
        self.lab.mend("node1")
        self.all_back()
        self.check_safety()


class FourNodes(QuorumCase):
    nodes = 4

    def test_an_even_split_leaves_one_half(self):
        before = self.prober.answered_by()
        self.lab.split(["node1", "node2"], ["node3", "node4"])
        self.wait_voters(["node1", "node2"], "node1")
        self.assertEqual(self.prober.answered_by(), before)
        self.lab.split()
        self.all_back()
        self.assertEqual(self.prober.answered_by(), before)
        self.check_safety()


class FiveNodes(QuorumCase):
    nodes = 5
    options = {"extra": "tie_break proof\nfence_action off"}

    def test_one_after_the_other_down_to_one_and_back(self):
        left = list(self.lab.names)
        for name in ("node5", "node4", "node1", "node3"):
            self.lab.power_off(name)
            left.remove(name)
            self.wait_voters(left, left[0])
        self.lab.wait_running("web", "node2")
        for name in ("node3", "node1", "node4", "node5"):
            self.lab.power_on(name)
            left.append(name)
            self.wait_voters(left, "node2")
        self.all_back()
        self.check_safety()


class PowerLoss(QuorumCase):
    nodes = 3

    def test_everything_goes_dark_and_comes_back(self):
        before = self.prober.answered_by()
        for name in self.lab.names:
            self.lab.power_off(name)
        for name in ("node3", "node1", "node2"):
            self.lab.power_on(name)
        after = self.prober.wait_move(before)
        self.assertGreater(after[1], before[1])
        self.all_back()
        self.assertEqual({n: self.boots(n) for n in self.lab.names}, {n: 2 for n in self.lab.names})
        self.check_safety()

    def test_a_lost_store_comes_back_as_a_learner_and_votes_again(self):
        folder = self.lab.path("node3", "/var/lib/mainstay")
        os.unlink(f"{folder}/mainstay.db")
        self.lab.wait("its daemon writes it again", lambda: "store_rewritten" in self.kinds("node1"))
        self.lab.power_off("node3")
        folder = f"{self.lab.disk('node3')}/var/lib/mainstay"
        for file in os.listdir(folder):
            os.unlink(os.path.join(folder, file))
        self.lab.wait("node3 is lost", lambda: self.lab.node_state("node3", "node1") in ("lost", "fenced"))
        self.lab.power_on("node3")
        self.all_back()
        self.check_safety()

    def test_a_store_from_an_earlier_boot_does_not_pass_for_the_last_life(self):
        folder, copy = f"{self.lab.disk('node2')}/var/lib/mainstay", f"{self.lab.directory}/copy"
        self.lab.fault("node2", "fail")  # or a fence would switch it on
        self.lab.power_off("node2")
        shutil.copytree(folder, copy)
        self.lab.power_on("node2")
        self.lab.wait("node2 has booted", lambda: self.kinds("node1", node="node2").count("node_joined") == 2)
        self.all_back()
        self.lab.hactl("node1", "package", "move", "web", "node2")
        self.lab.power_off("node2")
        shutil.rmtree(folder)
        shutil.copytree(copy, folder)
        self.lab.power_on("node2")
        self.lab.wait("the others name the store", lambda: "store of an earlier" in str(self.lab.status("node1")))
        self.lab.wait("so does node2", lambda: "its store is an old copy" in str(self.lab.status("node2")))
        self.lab.fault("node2")
        self.lab.wait_running("web", ["node1", "node3"])
        self.all_back()
        self.assertNotIn("lived_on", str(self.kinds("node1")))
        self.check_safety()

    def test_a_store_that_lost_its_end_comes_back_as_a_learner_and_votes_again(self):
        former = self.store_of("node2")
        before = self.prober.answered_by()
        self.lab.kill("node2", "mainstay-guard", signal.SIGSTOP)    # it would let its daemon go on
        self.lab.kill("node2", "mainstayd", signal.SIGSTOP)
        changes = self.lab.path("node2", "/var/lib/mainstay/mainstay.db-wal")
        os.truncate(changes, end_of_journal(changes) - 10000)
        self.lab.kill("node2", "mainstayd")
        self.lab.kill("node2", "mainstay-guard", signal.SIGCONT)
        self.lab.wait("node2 votes with another store", lambda: self.store_of("node2") != former and
                      "store_damaged" in self.kinds("node1") and not (self.lab.status("node1") or {}).get("alarms"))
        self.all_back()
        self.assertEqual(self.prober.answered_by(), before)
        self.lab.power_off("node1")     # now the other two have to do without it
        self.prober.wait_move(before)
        self.all_back()
        self.check_safety()

    def test_a_node_that_was_reset_comes_back_as_a_learner_and_votes_again(self):
        refused = self.lab.hactl("node3", "node", "reset", "--yes", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("mainstay runs on this node", refused.stderr)
        self.lab.kill("node3", "mainstayd")     # its guard starts it again: it is in use all the same
        refused = self.lab.hactl("node3", "node", "reset", "--yes", check=False)
        self.assertEqual(refused.returncode, 1)
        self.all_back()
        former = self.store_of("node3")
        self.lab.power_off("node3")
        self.lab.wait("node3 is lost", lambda: self.lab.node_state("node3", "node1") in ("lost", "fenced"))
        if self.lab.power("node3") == "on":
            self.lab.power_off("node3")
        self.lab.power_on("node3", boot=False)
        mistyped = self.lab.run("node3", program("hactl"), "node", "reset", check=False, text="node1\n")
        self.assertEqual(mistyped.returncode, 1)
        self.assertEqual(self.store_of("node3"), former)
        told = self.lab.run("node3", program("hactl"), "node", "reset", text="node3\n")
        self.assertIn("a learner, until it has caught up", told.stderr)
        self.assertIsNone(self.store_of("node3"))
        self.lab.power_off("node3")
        self.lab.power_on("node3")
        self.all_back()
        self.assertNotIn(self.store_of("node3"), (former, None))
        self.check_safety()

    def store_of(self, node):
        """The name of its store, or None when it has none. Reads a copy: the node's own is locked."""
        file = self.lab.path(node, "/var/lib/mainstay/mainstay.db")
        if not os.path.exists(file):
            return None
        with tempfile.TemporaryDirectory() as folder:
            for ending in ("", "-wal"):
                if os.path.exists(file + ending):
                    shutil.copy(file + ending, f"{folder}/copy{ending}")
            with contextlib.closing(sqlite3.connect(f"{folder}/copy")) as db:
                return db.execute("SELECT value FROM meta WHERE key = ?", (b"store",)).fetchone()[0]


class LateFile(unittest.TestCase):
    def test_a_node_gets_its_cluster_file_after_its_service_has_started(self):
        with Cluster(nodes=2) as lab:
            lab.power_off("node2")
            os.unlink(f"{lab.disk('node2')}/etc/mainstay/cluster.conf")
            lab.power_on("node2")
            lab.wait("node2 misses the file", lambda: "cluster.conf" in str(lab.status("node2")))
            lab.write("node2", "/etc/mainstay/cluster.conf", lab.text)
            lab.form()


if __name__ == "__main__":
    unittest.main(verbosity=2)
