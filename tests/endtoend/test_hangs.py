"""What looks well and is not: a stopped guard, a deaf node, a log that is in the way, a file that is mended late."""
import os
import signal
import unittest

from cluster import Cluster
from mainstay_case import MainstayCase

DATA = """package_name data
node_name node1
fs_name tmpfs
  fs_directory /var/lib/misc/data
  fs_type tmpfs
  fs_mount_opt -o size=1m,mode=755
service_name data_s
  service_cmd /bin/sleep 1001
"""
APP = """package_name app
auto_run no
node_name node1
node_name node2
script_log_file /var/lib/misc/link/app.log
service_name app_s
  service_cmd while /bin/true; do /bin/date; /bin/sleep 0.2; done
"""
# To end one's supervisor is a habit of scripts in containers.
RUDE = """package_name rude
node_name node2
service_name rude_s
  service_cmd /etc/mainstay/rude
"""
NOTIFIERS = """
notifier_name stuck
  notifier_plugin notify-exec
  notifier_param command /bin/sleep 1003
  notifier_event package_running
notifier_name quick
  notifier_plugin notify-exec
  notifier_param command /bin/true
  notifier_event package_running
"""
CLOSED = ("add table inet t; add chain inet t i { type filter hook input priority 0; }; "
          "add rule inet t i udp dport 405 drop")


class Hangs(MainstayCase):
    def make(self):
        return Cluster(nodes=3, packages={"data": DATA, "app": APP, "rude": RUDE})

    def setUp(self):
        self.lab = self.make()
        self.addCleanup(self.finish)
        self.lab.up(power=False)
        good = self.lab.text + NOTIFIERS
        self.lab.write("node1", "/etc/mainstay/cluster.conf", good.replace("member_timeout", "member_timout"))
        for node in self.lab.names:
            # The second signal comes from a child of the service.
            self.lab.write(node, "/etc/mainstay/rude",
                           "#!/bin/sh\nfor signal in TERM 40 XCPU ABRT; do kill -$signal $PPID; done\n"
                           "(kill -QUIT $PPID; exec sleep 1003) &\nexec sleep 1002\n", 0o755)
            os.makedirs(self.lab.path(node, "/var/lib/misc/data"))
            os.symlink("data", self.lab.path(node, "/var/lib/misc/link"))  # the configuration does not show the way
            self.lab.power_on(node)
        self.lab.wait("the mistake is told", lambda: "member_timout" in str(self.lab.status("node1")))
        self.lab.write("node1", "/etc/mainstay/cluster.conf", good)
        self.lab.form()

    def unmount_below_a_log(self):
        """The guard writes the log of app: whoever ended it for that would end the node."""
        self.lab.wait_running("data", "node1")
        self.lab.hactl("node1", "package", "start", "app", "node1")
        self.lab.hactl("node1", "package", "enable", "app")
        self.lab.wait_running("app", "node1")
        self.lab.wait("app writes", lambda: self.lab.run("node1", "test", "-s", "/var/lib/misc/data/app.log",
                                                         check=False).returncode == 0)
        self.lab.hactl("node1", "package", "halt", "data")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.assertEqual(self.lab.package("app")["node"], "node1")

    def stopped_guard(self):
        boots = self.lab.nodes()["node1"]["boots"]
        guard = self.lab.guard("node1")
        os.kill(guard, signal.SIGSTOP)
        for pid, argv in self.lab.processes("node1", "sh"):
            if "sleep 0.2" in " ".join(argv):
                os.kill(pid, signal.SIGKILL)
        self.lab.wait_running("app", "node2")
        self.assertEqual(self.lab.nodes()["node1"]["boots"], boots)

    def deaf_node(self):
        self.lab.run("node3", "nft", CLOSED)
        self.lab.wait("node3 is named", lambda: any("node3 is heard and does not hear this node" in hint
                                                    for hint in self.lab.status("node2")["hints"]))
        self.lab.run("node3", "nft", "delete table inet t")
        self.lab.wait("it is taken back", lambda: not self.lab.status("node2")["hints"])

    def few_rights(self):
        """The daemon may read any file, bind a low port, lock memory, reset, come first, write on a full disk."""
        kept = sum(1 << right for right in (2, 10, 14, 22, 23, 24))
        [(daemon, _)] = self.lab.processes("node1", "mainstayd")
        with open(f"/proc/{daemon}/status") as status:
            rights = dict(line.rstrip("\n").split(":\t", 1) for line in status if ":\t" in line)
        self.assertEqual(int(rights["CapEff"], 16) & ~kept, 0)
        self.assertEqual(rights["NoNewPrivs"], "1")

    def room_for_a_flood(self):
        """Linux shows twice the size that was asked for."""
        self.assertIn(f",rb{2 << 20},", self.lab.run("node1", "ss", "-uanm").stdout)

    def emptied_run(self):
        self.lab.run("node2", "rm", "/run/mainstay/admin.sock")
        self.lab.wait("node2 answers again", lambda: self.lab.status("node2"))

    def script_that_ends_its_parent(self):
        self.lab.wait_process("node2", "sleep", "1002")
        self.lab.wait_running("rude", "node2")

    def notifier_that_hangs(self):
        def deliveries():
            return [entry["kind"] for entry in self.lab.history() if "notifier quick" in str(entry)]
        self.lab.wait("the other one has told of both starts", lambda: len(deliveries()) >= 2)
        self.assertEqual(set(deliveries()), {"notified"})
        self.assertFalse([entry for entry in self.lab.history() if "notifier stuck" in str(entry)])

    def test_nobody_is_lost(self):
        self.notifier_that_hangs()
        self.script_that_ends_its_parent()
        self.few_rights()
        self.room_for_a_flood()
        self.emptied_run()
        self.unmount_below_a_log()
        self.stopped_guard()
        self.deaf_node()
        self.assertNotIn("node_halted", self.kinds("node1"))


if __name__ == "__main__":
    unittest.main()
