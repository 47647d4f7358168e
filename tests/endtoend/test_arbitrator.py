"""Two nodes and a third party that decides between them: a mainstay-arbitrator, or a shared disk."""
import json
import os
import re
import signal
import subprocess
import unittest

from cluster import Cluster, echo_package, program
from mainstay_case import MainstayCase
from watchers import shared_file_problems

SERVER = """tie_break arbitrator
arbitrator_name tie
  arbitrator_plugin arbitrator-server
  arbitrator_param host 10.77.0.200
"""
DISK = """tie_break arbitrator
arbitrator_name tie
  arbitrator_plugin arbitrator-disk
  arbitrator_param device {}
"""


class Tie(MainstayCase):
    nodes = 2

    def cluster(self, extra, kind=Cluster):
        def package(lab):
            return echo_package(nodes=("node1", "node2"), shared=lab.shared)
        return kind(nodes=2, packages={"web": package}, extra=extra)

    def known(self):
        """What the arbitrator keeps of the cluster."""
        raise NotImplementedError

    def taken_up(self):
        record = self.known()
        return bool(record) and record["floor"] > 0

    def survive(self):
        self.lab.wait("the voter set names the arbitrator", self.taken_up)
        self.lab.wait("cmviewcl shows it up for both nodes", lambda: len(re.findall(
            r"STATUS.*\n +(?:10.77.0.200|/\S+) +up ", self.lab.run("node2", program("cmviewcl"), "-v").stdout)) == 2)
        floor = self.known()["floor"]
        before = self.prober.answered_by()
        self.lab.power_off("node1")
        after = self.prober.wait_move(before)
        self.assertEqual(after[0], "node2")
        self.lab.wait("both are voters again", lambda: self.known()["floor"] >= floor + 2)
        self.lab.wait_nodes({"node1": "running", "node2": "running"})
        self.check_safety()

    def no_decision(self):
        """Nobody decides: node2 takes nothing, and goes on as one of two when node1 is back."""
        self.lab.power_off("node1")
        self.lab.wait("node2 has no quorum", lambda: (self.lab.status("node2") or {}).get("quorum", {}).get("have")
                      is False)
        self.assertEqual(self.lab.processes("node2", "echo_service"), [])
        asked = self.lab.hactl("node2", "package", "enable", "web", "--wait", "1s", check=False)
        self.assertIn("This node waits for: ", asked.stdout + asked.stderr)
        for words in (["explain", "web"], ["proof", "web"], ["history"]):
            self.assertRegex(self.lab.hactl("node2", *words, check=False).stdout, r"what it knew \d+ s ago")
        self.lab.power_on("node1")
        self.lab.wait_nodes({"node1": "running", "node2": "running"})
        self.lab.wait_running("web")
        self.check_safety()


class WithServer(Tie):
    def make(self):
        return self.cluster(SERVER + "on_quorum_loss halt\n")

    def setUp(self):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up()
        place = f"{self.lab.directory}/arbitrator"
        os.makedirs(f"{place}/keys", mode=0o700)
        self.lab.run("client", program("hactl"), "key", "new", f"{place}/keys/lab.key")
        with open(f"{place}/keys/lab.key") as f:
            key = f.read()
        for node in self.lab.names:
            self.lab.write(node, "/etc/mainstay/arbitrator.key", key, 0o600)
        self.server = self.lab.spawn("client", program("mainstay-arbitrator"), "--key-dir", f"{place}/keys",
                                     "--state-dir", f"{place}/state")
        self.addCleanup(self.lab.end, self.server)
        self.lab.form()
        self.begin()

    def known(self):
        run = self.lab.hactl("node2", "arbitrator", "status", "10.77.0.200", "--json", check=False)
        clusters = json.loads(run.stdout)["clusters"] if run.returncode == 0 else []
        return clusters[0] if clusters else None


class Guests(Cluster):
    """A file is the hardware clock of each node."""
    def prepare(self, name, disk):
        super().prepare(name, disk)
        self.write(name, "/var/clock", "1000000\n")
        self.write(name, "/var/mainstayd",
                   f'#!/bin/sh\nMAINSTAY_HARDWARE_CLOCK=/var/clock exec {program("mainstayd")} "$@"\n', 0o755)

    def boot_command(self, node):
        return ["/var/mainstayd" if word == program("mainstayd") else word for word in super().boot_command(node)]


class TwoGuests(WithServer):
    """Rented machines that nobody can switch off from here."""
    def make(self):
        lab = self.cluster(SERVER + "fencing none\n", Guests)
        lab.text = lab.text[:lab.text.index("stonith_name power")] + SERVER + "fencing none\n"
        return lab

    def test_a_guest_notices_that_its_hardware_clock_went_on_without_it(self):
        def has_noticed():
            return "this machine stood still" in self.lab.run("node2", "cat", "/var/log/mainstay/mainstayd.log").stdout
        self.assertFalse(has_noticed())
        with open(self.lab.path("node2", "/var/clock"), "r+") as clock:
            clock.write("1000600")
        self.lab.wait("node2 knows that it was paused", has_noticed)
        self.lab.wait_nodes({"node1": "running", "node2": "running"})

    def test_the_programs_of_one_hang_and_its_kernel_still_answers_for_the_address(self):
        self.lab.wait("the voter set names the arbitrator", self.taken_up)
        before = self.prober.answered_by()
        self.lab.freeze("node1")
        after = self.prober.wait_move(before)
        self.assertEqual(after[0], "node2")
        self.prober.wait_served(20)
        self.lab.power_off("node1")
        self.lab.power_on("node1")
        self.lab.wait_nodes({"node1": "running", "node2": "running"})
        # Both kernels answered for the address; only one server wrote.
        self.assertEqual(shared_file_problems(self.lab.shared), [])


class GuestsThatHalt(WithServer):
    def make(self):
        lab = super().make()
        lab.text = lab.text[:lab.text.index("stonith_name power")] + SERVER + "fencing none\non_quorum_loss halt\n"
        return lab

    def test_a_reset_after_a_killed_service_does_not_blame_the_halt(self):
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for program in ("mainstay-guard", "mainstayd"):
                self.lab.kill("node1", program, number)
        started = self.lab.spawn("node1", *self.lab.boot_command("node1"), stdout=subprocess.DEVNULL,
                                 stderr=subprocess.DEVNULL)
        self.addCleanup(self.lab.end, started)
        history = lambda: self.lab.hactl("node2", "history").stdout
        self.lab.wait("the history has the reset", lambda: "began to reset itself" in history())
        self.assertIn("the service started anew without a lease, and packages may still be active: web", history())


class TieByServer(WithServer):
    smoke = True

    def test_one_of_two_dies(self):
        self.survive()

    def test_a_node_without_the_key_stays_and_says_so(self):
        self.lab.wait("the voter set names the arbitrator", self.taken_up)
        os.remove(self.lab.path("node2", "/etc/mainstay/arbitrator.key"))
        self.lab.kill("node2", "mainstayd")
        self.lab.wait("it is told", lambda: "arbitrator" in str((self.lab.status("node1") or {}).get("alarms")))
        self.lab.wait_nodes({"node1": "running", "node2": "running"})
        checked = self.lab.hactl("node1", "cluster", "check", *self.lab.files("node1"), check=False)
        self.assertIn("/etc/mainstay/arbitrator.key is missing on node2", checked.stdout + checked.stderr)
        self.assertIn("arbitrator_name: an alarm stands", checked.stdout + checked.stderr)

    def test_an_arbitrator_at_a_new_address_is_no_protection_until_it_answers(self):
        def survives():
            return "survives the loss of any one of 2 nodes" in self.lab.hactl("node1", "status", check=False).stdout
        self.lab.wait("the cluster is protected", survives)
        with open(self.lab.path("node1", "/etc/mainstay/cluster.conf")) as f:
            text = f.read()
        self.lab.write("node1", "/etc/mainstay/cluster.conf", text.replace("10.77.0.200", "10.77.0.201"))
        self.lab.apply("node1")
        self.assertFalse(survives())

    def test_what_was_halted_without_a_quorum_is_not_shown_as_running(self):
        self.lab.wait("the voter set names the arbitrator", self.taken_up)
        self.lab.end(self.server)
        self.lab.power_off("node2")
        self.lab.wait("web is halted", lambda: not self.lab.processes("node1", "echo_service"))
        self.lab.wait("node1 says so", lambda: self.lab.package("web", "node1").get("state") == "halted")
        self.assertIn("its lease has ended", self.lab.package("web", "node1")["reason"])
        self.lab.power_on("node2")
        self.lab.wait_running("web")
        self.check_safety()

    def test_without_the_arbitrator_nobody_decides(self):
        self.lab.wait("the voter set names the arbitrator", self.taken_up)
        self.lab.end(self.server)
        self.no_decision()


class TieByDisk(Tie):
    def make(self):
        lab = self.cluster("")
        self.device = f"{lab.directory}/tie"
        lab.text += DISK.format(self.device)
        os.makedirs(lab.directory, exist_ok=True)
        subprocess.run([program("hactl"), "arbitrator", "format", self.device], check=True, stdout=subprocess.DEVNULL)
        return lab

    def known(self):
        run = self.lab.hactl("node2", "arbitrator", "status", self.device, "--json", check=False)
        return json.loads(run.stdout) if run.returncode == 0 else None

    def test_one_of_two_dies(self):
        self.survive()


if __name__ == "__main__":
    unittest.main(verbosity=2)
