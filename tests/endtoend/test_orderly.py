"""What an administrator does to a cluster that works: stops an idle node, adds a third one, changes all addresses."""
import os
import re
import shutil
import signal
import subprocess
import unittest

from cluster import Cluster, cluster_text, echo_package, program
from mainstay_case import MainstayCase


BATCH = """package_name batch
service_name batch_s
  service_cmd /bin/sleep 1005
"""


class Services(MainstayCase):
    """Stopped and started as the service manager does: SIGTERM to the guard, and later a new one."""
    def tell_to_end(self, node):
        guard = self.lab.guard(node)
        os.kill(guard, signal.SIGTERM)
        return guard

    def form_of_two(self):
        """Of three machines; the third one stays off."""
        self.form_of(["node1", "node2"])

    def form_of(self, nodes):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up(power=False)
        for node in nodes:
            self.lab.power_on(node)
        self.lab.wait("the daemons answer", lambda: all(self.lab.status(n) for n in nodes))
        self.lab.apply("node1")
        self.lab.wait_nodes({node: "running" for node in nodes})

    def stop(self, node):
        self.lab.wait_ended(f"the guard of {node}", self.tell_to_end(node))

    def start(self, node):
        with open(self.lab.path(node, "/var/log/mainstay/second.log"), "ab") as log:
            started = self.lab.spawn(node, *self.lab.boot_command(node), stdout=log, stderr=subprocess.STDOUT)
        self.addCleanup(self.lab.end, started)


class LastStopped(Services):
    """The manual's "The machine that was stopped last never comes back", and then it does."""
    def make(self):
        return Cluster(nodes=3, packages={"batch": BATCH})

    def begin(self):
        self.lab.wait_running("batch", "node1")

    def runs_on(self):
        return [n for n in self.lab.names if any("1005" in words for _, words in self.lab.processes(n, "sleep"))]

    def test_its_packages_run_once(self):
        for node in self.lab.names:
            self.stop(node)
        for node in ("node1", "node2"):
            self.lab.hactl(node, "node", "reset", "--yes")
            self.start(node)
        self.lab.wait("they answer", lambda: all(self.lab.status(n) for n in ("node1", "node2")))
        apply = ["cluster", "apply", "--certify-down", "node3", *self.lab.files("node1")]
        refused = self.lab.hactl("node1", *apply, check=False)
        self.assertIn("says that node3 is on", refused.stdout + refused.stderr)
        self.lab.power_off("node3")
        self.lab.wait("nothing comes from node3 any more, and a cluster is formed",
                      lambda: self.lab.hactl("node1", *apply, check=False).returncode == 0)
        self.lab.wait("it is on record", lambda: "node3 was certified" in str(self.lab.status("node2")["hints"]))
        self.assertIn("node node3 certified down", self.lab.hactl("node2", "history").stdout)
        self.lab.hactl("node1", "package", "enable", "batch", check=False)
        self.lab.wait("batch runs again", lambda: self.runs_on() == ["node1"])
        # Its switch ports come up late, so it starts the package before it hears the others.
        self.lab.cut("node3")
        self.lab.power_on("node3")
        self.lab.wait("batch runs twice", lambda: self.runs_on() == ["node1", "node3"])
        self.lab.mend("node3")
        self.lab.wait("node3 gives way", lambda: self.runs_on() == ["node1"])
        self.lab.power_off("node3")
        self.lab.cut("node3")
        self.lab.power_on("node3")
        self.lab.wait("node3 remembers why it waits", lambda: "made another cluster" in (
            (self.lab.status("node3") or {}).get("waiting") or ""))
        self.lab.mend("node3")
        self.lab.wait("node1 says whom it hears", lambda: any(
            "node3 is heard and belongs to another cluster" in hint for hint in self.lab.status("node1")["hints"]))
        self.assertEqual(self.runs_on(), ["node1"])
        self.stop("node3")
        self.lab.hactl("node3", "node", "reset", "--yes")
        self.start("node3")
        self.lab.wait("node3 votes", lambda: self.lab.status("node1")["quorum"]["voters"] == 3)
        self.assertEqual(self.runs_on(), ["node1"])


class ToldTwice(Services):
    """Somebody who does not like to wait sends a second SIGTERM while a package halts."""
    SCRIPT = "#!/bin/sh\n[ $1 = stop ] || exit 0\ntouch /var/began\nread word < /var/goes_on\ntouch /var/ended\n"

    def make(self):
        return Cluster(nodes=2, packages={"slow": "package_name slow\nexternal_script /etc/mainstay/slow\n"
                                                  "service_name slow_s\n  service_cmd /bin/sleep 1006\n"})

    def setUp(self):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up()
        for node in self.lab.names:
            self.lab.write(node, "/etc/mainstay/slow", self.SCRIPT, 0o755)
        self.lab.form()

    @staticmethod
    def has_heard(pid):
        with open(f"/proc/{pid}/status") as status:
            waiting = next(int(line.split()[1], 16) for line in status if line.startswith("ShdPnd"))
        return not waiting & 1 << (signal.SIGTERM - 1)

    def test_the_halt_script_comes_to_its_end(self):
        began, goes_on, ended = (self.lab.path("node1", f"/var/{name}") for name in ("began", "goes_on", "ended"))
        self.lab.wait_running("slow", "node1")
        os.mkfifo(goes_on)
        # Somebody needs room there: what comes afterwards is written all the same.
        logs = self.lab.path("node2", "/var/log/mainstay")
        shutil.rmtree(logs)
        self.tell_to_end("node1")
        self.lab.wait("its halt script runs", lambda: os.path.exists(began))
        guard = self.tell_to_end("node1")
        self.lab.wait("the guard has heard it", lambda: self.has_heard(guard))
        with open(goes_on, "w") as gate:
            gate.write("on\n")
        self.lab.wait_ended("the guard of node1", guard)
        self.assertTrue(os.path.exists(ended))
        self.lab.wait_running("slow", "node2")
        self.lab.wait("its log is there again", lambda: os.path.exists(f"{logs}/slow.log"))
        self.assertEqual(self.kinds("node2", kind="node_fenced"), [])


class NewKeyOfTen(MainstayCase):
    """Among more than eight nodes, most get no beats from each other."""
    nodes = 10
    options = {"member_timeout": "3s"}

    def test_the_last_node_changes_the_key(self):
        self.lab.hactl("node10", "cluster", "key", "new")
        self.lab.wait("the former sessions have ended", lambda: "forgets the sessions" in self.lab.run(
            "node9", "cat", "/var/log/mainstay/mainstayd.log").stdout)
        self.lab.hactl("node9", "cluster", "key", "new")
        self.lab.hactl("node8", "package", "move", "web", "node2")
        self.assertNotIn("node_lost", self.kinds("node8"))


class NewKey(Services):
    """The cluster's key changes while everything runs, and a node that was off is left with the former one."""
    def keys(self):
        return {n: open(self.lab.path(n, "/etc/mainstay/key")).read() for n in self.lab.names}

    def said(self, node, text):
        with open(self.lab.path(node, "/var/log/mainstay/mainstayd.log"), errors="replace") as log:
            return log.read().count(text)

    def two_at_once(self, other):
        """All nodes have the same key in the end. On a busy machine the first change is over before the second."""
        commands = [self.lab.spawn(node, program("hactl"), "cluster", "key", "new", stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True) for node in ("node1", other)]
        codes = [command.wait(timeout=60) for command in commands]
        self.assertLessEqual(set(codes), {0, 1}, [command.stdout.read() for command in commands])
        self.lab.wait("all have the same key", lambda: len(set(self.keys().values())) == 1)
        self.lab.wait("no key that was given up is kept", lambda: not any(
            os.path.exists(self.lab.path(node, "/etc/mainstay/key.next")) for node in self.lab.names))
        self.lab.wait_nodes({n: "running" for n in self.lab.names})

    def restart_after_confirming(self):
        """node1 has confirmed the key of node3. Its next daemon must not give that key up for another one."""
        next_key = {node: self.lab.path(node, "/etc/mainstay/key.next") for node in self.lab.names}
        former = self.keys()["node1"]
        os.mkdir(next_key["node2"])  # so node2 is slow to take the key
        first = self.lab.spawn("node3", program("hactl"), "cluster", "key", "new", stdout=subprocess.DEVNULL)
        self.lab.wait("node1 has the next key", lambda: os.path.exists(next_key["node1"]))
        joined = len(self.kinds("node3", kind="node_joined"))
        self.lab.kill("node1", "mainstayd")
        self.lab.wait("its next daemon is in", lambda: len(self.kinds("node1", kind="node_joined")) > joined)
        second = self.lab.hactl("node1", "cluster", "key", "new", check=False)
        os.rmdir(next_key["node2"])
        self.assertIn("tries to change the key too", second.stderr)
        if first.wait(timeout=60) == 0:
            self.lab.wait("all have the new key", lambda: len(set(self.keys().values()) | {former}) == 2
                          and former not in self.keys().values())

    def the_only_copy_of_the_key_is_not_replaced(self):
        self.lab.run("node3", "mount", "--bind", "/etc/mainstay/key", "/etc/mainstay/key")
        self.lab.hactl("node1", "cluster", "key", "new")
        self.assertIn("can't be written", self.lab.hactl("node3", "cluster", "key", "new", check=False).stderr)
        self.lab.run("node3", "umount", "-l", "/etc/mainstay/key")
        self.lab.hactl("node1", "cluster", "key", "new")
        self.lab.wait("all have the same key", lambda: len(set(self.keys().values())) == 1)

    def an_old_offer_blocks_nothing(self):
        self.lab.write("node2", "/etc/mainstay/key.next", "ab" * 32 + "\n", 0o600)
        self.lab.run("node2", "touch", "-d", "1 hour ago", "/etc/mainstay/key.next", "/etc/mainstay/key")
        joined = len(self.kinds("node3", kind="node_joined"))
        self.lab.kill("node2", "mainstayd")
        self.lab.wait("its next daemon is in", lambda: len(self.kinds("node3", kind="node_joined")) > joined)
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.assertIn("key was not finished", str(self.lab.status("node2")))
        self.lab.hactl("node1", "cluster", "key", "new")
        self.lab.wait("all have the same key", lambda: len(set(self.keys().values())) == 1)
        self.assertNotIn("key was not finished", str(self.lab.status("node2")))

    def key_file_that_stays(self):
        """Nobody can replace a file that is a mount point."""
        file = "/etc/mainstay/key"
        self.lab.run("node2", "mount", "--bind", file, file)
        self.lab.hactl("node1", "cluster", "key", "new")
        self.lab.wait("node2 warns", lambda: "is not the key that this daemon uses" in str(self.lab.status("node2")))
        self.lab.wait("the guard has logged it", lambda: self.said("node2", "others use the cluster's new key"))
        # Its next daemon must not begin with the former key, or it would let in who has only that.
        follows = self.said("node2", "others use the cluster's new key")
        joined = len(self.kinds("node3", kind="node_joined"))
        self.lab.kill("node2", "mainstayd")
        self.lab.wait("its next daemon is in", lambda: len(self.kinds("node3", kind="node_joined")) > joined)
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.assertEqual(self.said("node2", "others use the cluster's new key"), follows)
        self.lab.run("node2", "umount", "-l", file)
        self.lab.run("node2", "mv", file + ".next", file)
        self.lab.wait("all have the same key", lambda: len(set(self.keys().values())) == 1)
        self.assertNotIn("is not the key", str(self.lab.status("node2")))

    def test_nobody_notices(self):
        former = self.keys()["node1"]
        serves = self.prober.answered_by()
        self.lab.run("node3", "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                     "add rule ip t i udp length < 80 @th,64,8 2 drop")  # hellos
        self.assertIn("has a new key", self.lab.hactl("node1", "cluster", "key", "new").stdout)
        self.lab.wait("all have it", lambda: len(set(self.keys().values()) - {former}) == 1
                      and former not in self.keys().values())
        self.lab.run("node3", "nft", "delete table ip t")
        for node in self.lab.names:
            self.assertFalse(os.path.exists(self.lab.path(node, "/etc/mainstay/key.next")))
        self.lab.wait("it is written down", lambda: self.kinds("node2", kind="key_changed"))
        self.lab.wait("so is the offer, by the nodes that took it", lambda: self.kinds("node1", kind="key_offered"))
        idle = next(n for n in self.lab.names if n not in (serves[0], "node1"))
        self.lab.wait("only the new key counts", lambda: all(
            self.said(n, "forgets the sessions of the former key") for n in self.lab.names))
        self.lab.wait_nodes({n: "running" for n in self.lab.names})

        self.two_at_once(idle)
        self.restart_after_confirming()
        self.stop(idle)
        self.lab.wait("it has left", lambda: self.lab.node_state(idle, "node1") == "left")
        refused = self.lab.hactl("node1", "cluster", "key", "new", check=False)
        self.assertIn(f"node {idle} is not heard", refused.stderr)
        told = self.lab.hactl("node1", "cluster", "key", "new", "--without", idle).stdout
        self.assertIn(f"{idle} has not got it", told)
        self.start(idle)
        self.lab.wait("it is told what is wrong", lambda: "the key" in " ".join(self.lab.status("node1")["hints"]))
        self.stop(idle)
        self.lab.write(idle, "/etc/mainstay/key", self.keys()["node1"], 0o600)
        self.start(idle)
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.an_old_offer_blocks_nothing()
        self.the_only_copy_of_the_key_is_not_replaced()
        self.key_file_that_stays()
        self.assertEqual(self.prober.answered_by(), serves)
        self.assertEqual(self.kinds("node1", kind="node_fenced"), [])
        self.check_safety()


class NewKeyWithRareBeats(Services):
    def make(self):
        return Cluster(nodes=3, packages={"batch": BATCH})

    def setUp(self):
        self.form_of(["node1", "node2", "node3"])

    def test_the_nodes_know_each_other_when_the_former_key_ends(self):
        def in_log(node, words):
            with open(self.lab.path(node, "/var/log/mainstay/mainstayd.log")) as log:
                return log.read().count(words)
        self.lab.write("node1", "/etc/mainstay/cluster.conf",
                       re.sub("member_timeout .*", "member_timeout 300s", self.lab.text))
        self.lab.apply("node1")
        before = {node: in_log(node, "accepts a new session") for node in self.lab.names}
        self.lab.hactl("node1", "cluster", "key", "new")
        for node in self.lab.names:
            self.lab.wait(f"{node} forgets the former key", lambda: in_log(node, "forgets the sessions"))
            self.assertGreaterEqual(in_log(node, "accepts a new session"), before[node] + 2)
        # A node that has just been stopped is not missed yet. Nobody waits for its answer.
        self.stop("node3")
        self.lab.write("node1", "/etc/mainstay/cluster.conf", self.lab.text)
        self.lab.apply("node1")


class NewKeyWhileBehind(Services):
    """node4 is added, and a node that gets no large datagrams does not learn of it."""
    def make(self):
        return Cluster(nodes=4, text=cluster_text(3), packages={"batch": BATCH})

    def setUp(self):
        self.form_of(["node1", "node2", "node3"])

    def keys(self):
        return {open(self.lab.path(n, "/etc/mainstay/key")).read() for n in self.lab.names}

    def test_no_member_is_left_with_the_former_key(self):
        self.lab.wait("all vote", lambda: self.lab.status("node1")["quorum"]["voters"] == 3)
        behind = "node3" if self.leader() == "node2" else "node2"
        former = self.keys()
        self.lab.run(behind, "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                    "add rule ip t i udp length > 300 drop")
        for node in ("node1", "node4"):
            self.lab.write(node, "/etc/mainstay/cluster.conf", cluster_text(4))
        self.lab.apply("node1")
        self.lab.power_on("node4")
        self.lab.wait("node4 takes part", lambda: self.lab.node_state("node4", "node1") == "running")
        told = self.lab.hactl(behind, "cluster", "key", "new", check=False)
        self.assertEqual(self.keys(), former)
        self.assertIn("the key is the same as before", told.stderr)
        self.lab.run(behind, "nft", "delete table ip t")
        self.lab.wait("the change succeeds",
                      lambda: self.lab.hactl(behind, "cluster", "key", "new", check=False).returncode == 0)
        self.lab.wait("all four have the new key", lambda: len(self.keys()) == 1 and self.keys() != former)

        # A node that is added in the middle of a change does not get the new key. The command has to say so.
        slow = self.lab.path("node2", "/etc/mainstay/key.next")
        self.lab.wait("the last change is over", lambda: not os.path.exists(slow))
        os.mkdir(slow)
        change = self.lab.spawn("node1", program("hactl"), "cluster", "key", "new", stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True)
        self.lab.wait("node3 has the key", lambda: os.path.exists(self.lab.path("node3", "/etc/mainstay/key.next")))
        self.lab.write("node1", "/etc/mainstay/cluster.conf", cluster_text(5))
        self.lab.apply("node1")
        os.rmdir(slow)
        said = change.communicate(timeout=90)[0]
        self.assertEqual(change.returncode, 1, said)
        # On a busy machine the change may have given up before.
        self.assertRegex(said, "added or removed meanwhile|the same as before")


class OffMeanwhile(Services):
    """A machine is off while another one is added. By its own file it hears nobody, and must not take them for dead."""
    def make(self):
        return Cluster(nodes=3, text=cluster_text(2), packages={"batch": BATCH})

    def setUp(self):
        self.form_of_two()

    def test_it_is_told_to_take_the_new_file(self):
        self.stop("node1")
        for node in ("node2", "node3"):
            self.lab.write(node, "/etc/mainstay/cluster.conf", cluster_text(3))
        self.lab.apply("node2")
        self.lab.power_on("node3")
        self.lab.wait("node3 votes", lambda: "node3" in self.lab.status("node2")["quorum"]["members"])
        self.stop("node2")
        self.start("node1")
        old = "node3 has the key of this cluster, and the configuration here does not know it"
        self.lab.wait("node1 says why it waits", lambda: old in ((self.lab.status("node1") or {}).get("waiting") or ""))
        refused = self.lab.run("node1", program("hactl"), "cluster", "run", "--certify-down", "node2", check=False,
                               text="node2\n")
        self.assertIn(old, refused.stdout + refused.stderr)
        self.stop("node1")
        self.lab.write("node1", "/etc/mainstay/cluster.conf", cluster_text(3))
        self.start("node1")
        self.lab.wait("node1 takes part", lambda: self.lab.node_state("node1", "node3") == "running")


class Orderly(Services):
    """One cluster for all of it: two of three machines at first."""
    def make(self):
        return Cluster(nodes=3, text=cluster_text(2, extra="subnet 10.77.0.0/24"), packages={
            "web": lambda lab: echo_package(nodes=("node1", "node2"), shared=lab.shared)})

    def setUp(self):
        self.form_of_two()
        self.begin()

    def write_everywhere(self, text):
        for node in self.lab.names:
            self.lab.write(node, "/etc/mainstay/cluster.conf", text)

    def boots(self):
        return {n: self.lab.nodes()[n]["boots"] for n in self.lab.names}

    def stop_and_start(self, node):
        boots = self.boots()
        self.stop(node)
        self.lab.wait(f"{node} has left", lambda: "node_left" in self.kinds("node1", node=node))
        self.assertEqual(self.lab.node_state(node, "node1"), "left")
        self.assertEqual(self.boots(), boots)
        self.assertEqual(self.lab.status("node1")["alarms"], [])
        self.start(node)
        self.lab.wait_nodes({node: "running"})

    def add_node3(self):
        """With a log that is longer than what is sent at once."""
        for _ in range(40):
            for word in ("disable", "enable"):
                self.lab.hactl("node1", "package", word, "web", "--node", "node2")
        self.write_everywhere(cluster_text(3, extra="subnet 10.77.0.0/24"))
        self.lab.apply("node1")
        self.lab.power_on("node3")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.wait("node3 votes", lambda: self.lab.status("node1")["quorum"]["voters"] == 3)

    def take_node3_out_and_in(self):
        """As the manual has it: stopped, out of the files, its store is forgotten, and it comes as a new node."""
        voters = {"node1", "node2"}
        self.write_everywhere(cluster_text(2, extra="subnet 10.77.0.0/24"))
        without_it = ["cluster", "apply", *self.lab.files("node1")]
        refused = self.lab.hactl("node1", *without_it, check=False)
        self.assertIn("if that is meant: --remove node3", refused.stderr)
        without_it += ["--remove", "node3"]
        refused = self.lab.hactl("node1", *without_it, check=False)
        self.assertIn("node node3 runs: stop the service there first", refused.stderr + refused.stdout)
        self.stop("node3")
        self.lab.hactl("node1", *without_it)
        self.lab.wait("node3's vote has gone", lambda: set(self.lab.status("node1")["quorum"]["members"]) == voters)
        self.assertNotIn("node3", {n["name"] for n in self.lab.status("node1")["nodes"]})
        self.lab.hactl("node3", "node", "reset", "--yes")
        self.write_everywhere(cluster_text(3, extra="subnet 10.77.0.0/24"))
        self.lab.apply("node1")
        self.start("node3")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.wait("node3 votes again", lambda: self.lab.status("node1")["quorum"]["voters"] == 3)

    def change_addresses(self):
        former, new = ("10.77", "10.78"), ("10.87", "10.88")
        text = cluster_text(3, extra="subnet 10.77.0.0/24")
        for old, fresh in zip(former, new):
            text = text.replace(f"heartbeat_ip {old}", f"heartbeat_ip {fresh}")
        self.write_everywhere(text)
        refused = self.lab.apply("node1", check=False)
        self.assertIn("no interface of node2 has the address 10.87.0.2", refused.stderr + refused.stdout)
        for i, node in enumerate(self.lab.names, 1):
            for link, fresh in zip(self.lab.links, new):
                self.lab.run(node, "ip", "address", "add", f"{fresh}.0.{i}/24", "dev", link)
        self.one_new_link_is_dead(text)
        self.change_links(text)
        for node in self.lab.names:
            self.lab.wait(f"{node} has the new links alone", lambda node=node: set(self.lab.links) == {
                link["name"] for n in self.lab.status(node)["nodes"] for link in n["links"]})
        # Nothing rests on the old addresses any more; eth0's is the one that web's subnet needs.
        for i, node in enumerate(self.lab.names, 1):
            self.lab.run(node, "ip", "address", "del", f"10.78.0.{i}/24", "dev", "eth1")

    def one_new_link_is_dead(self, text):
        """A firewall does not know the new network of eth1. eth0 stays as it is."""
        self.lab.run("node2", "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                     "add rule ip t i ip saddr 10.88.0.0/24 drop")
        self.write_everywhere(text.replace("heartbeat_ip 10.87", "heartbeat_ip 10.77"))
        self.lab.apply("node1")
        self.lab.wait("the change is taken back", lambda: "links_taken_back" in self.kinds("node1"))
        # Nothing is lost if the former link is dead too.
        self.lab.run("node2", "nft", "add rule ip t i ip saddr 10.78.0.0/24 drop")
        self.lab.wait("eth1 is down", lambda: "link eth1 of node node2 is down" in str(self.lab.status("node1")))
        self.change_links(text.replace("heartbeat_ip 10.87", "heartbeat_ip 10.77"))
        self.lab.run("node2", "nft", "delete table ip t")

    def change_links(self, text):
        def closings():
            return sum("former ones are closed" in e["text"] for e in self.lab.history("node1"))
        before = closings()
        self.write_everywhere(text)
        self.lab.apply("node1")
        self.lab.wait("the former links are closed", lambda: closings() > before)

    def boot_without_new_addresses(self):
        """They were changed on the running cluster, and forgotten in the machines' own files."""
        for node in self.lab.names:
            self.lab.power_off(node)
        # Not earlier: a daemon that follows the last change would write the new addresses into the file again.
        self.write_everywhere(cluster_text(3, extra="subnet 10.77.0.0/24"))
        for node in self.lab.names:
            self.lab.power_on(node)
        boots = self.boots()
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.wait_running("web", "node1")
        for _ in range(40):
            for word in ("disable", "enable"):
                self.lab.hactl("node1", "package", word, "web", "--node", "node2")
        # A node that hears nobody for a moment must keep the only links that work.
        self.lab.cut("node3")
        self.lab.wait("node3 hears nobody", lambda: self.lab.status("node3")["quorum"]["present"] == 1)
        self.lab.wait("node3 is lost", lambda: self.lab.node_state("node3", "node1") == "lost")
        self.lab.mend("node3")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.assertEqual(self.boots(), boots)

    def change_timeouts(self):
        """The next beat comes by the new timeout, not by the old one: what follows would see a node lost."""
        for timeout in ("60s", "1s"):
            self.write_everywhere(cluster_text(3, extra="subnet 10.77.0.0/24", member_timeout=timeout))
            self.lab.apply("node1")

    def test_nobody_is_lost_or_shot(self):
        boots = self.boots()
        self.stop_and_start("node2")
        self.add_node3()
        self.take_node3_out_and_in()
        self.change_timeouts()
        self.change_addresses()
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        boots["node3"] += 1
        self.assertEqual(self.boots(), boots)
        for kind in ("node_lost", "fence_requested", "tie_broken"):
            self.assertNotIn(kind, self.kinds("node1"))
        self.assertEqual(self.prober.answered_by()[0], "node1")
        self.boot_without_new_addresses()
        self.check_safety()


if __name__ == "__main__":
    unittest.main(verbosity=2)
