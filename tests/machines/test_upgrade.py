"""A cluster of a former build is upgraded node by node, while a client asks.

former.py makes that build. In a tree without history, and in `./dev test --full`, this build stands in under a lower
version number.
"""
import os
import shutil

import former
from case import INSTALL, MachinesCase
from page import Page

RENUMBER = "dpkg-deb -R mainstay_*.deb d; sed -i '/^Version/s/$/~1/' d/DEBIAN/control; dpkg-deb -Znone -b d former.deb"
CLUSTER = """cluster_name portal
node_name node1
  network_interface eth0
    heartbeat_ip 10.77.0.1/24
node_name node2
  network_interface eth0
    heartbeat_ip 10.77.0.2/24
stonith_name power
  stonith_plugin stonith-exec
  stonith_param command /usr/local/sbin/power %n %a
"""


class Upgrade(MachinesCase):
    def form_with_the_former_build(self):
        """By files, as every version can."""
        package = former.package()
        self.boot()
        key = os.urandom(32).hex()
        for node in self.machines.names:
            if package:
                shutil.copy(package, self.machines.root(node) + "/root/former.deb")
            else:
                self.on(node, RENUMBER)
            self.on(node, "systemctl disable --now nginx; apt install ./former.deb; mkdir -p /etc/mainstay/packages")
            self.machines.write(node, "/etc/mainstay/key", key, 0o600)
            self.machines.write(node, "/etc/mainstay/cluster.conf", CLUSTER)
            self.machines.write(node, "/etc/mainstay/packages/web.conf", Page("README.md").block("package_name web"))
            self.on(node, "systemctl enable --now mainstay")
        self.until("node1", "hactl status", "no cluster yet")
        self.on("node1", "hactl cluster apply")
        self.runs_on("node1")

    def what_a_user_writes_does_not_skip_the_detach(self):
        self.machines.write("node1", "/root/idle.conf",
                            "package_name idle\nauto_run no\nservice_name idle\nservice_cmd /bin/sleep 1000\n")
        self.on("node1", "hactl package add idle.conf")
        self.on("node1", "hactl package pin idle node1 --reason 'runs nothing that could be detached'")
        # apt may do much else between these two steps, so the node is attached after the first.
        self.on("node1", "dpkg --unpack mainstay_*.deb")
        self.assertNotIn("detached ", self.on("node1", "hactl status | grep ^node1"))
        self.on("node1", "dpkg --configure -a")
        self.assertNotIn("node halt", self.on("node1", "hactl history"))

    def test_no_request_is_lost_and_failover_works_afterwards(self):
        self.form_with_the_former_build()
        with self.no_outage():
            for node in ("node2", "node1"):
                self.on(node, INSTALL)
                self.until(node, "hactl status", "2/2 nodes")
            self.on("node1", "hactl cluster apply")
            self.what_a_user_writes_does_not_skip_the_detach()
        self.assertNotRegex(self.on("node1", "hactl history"), "fence|tie_broken")
        self.until("node2", "hactl status", "any one of 2 nodes")
        self.machines.cut_power("node1")
        self.runs_on("node2")

    def test_a_halted_cluster_gets_the_new_version(self):
        self.form_as_the_readme_says()
        self.on("node1", "hactl cluster halt --yes")
        for node in self.machines.names:
            self.assertNotIn("former version still runs", self.on(node, INSTALL))
            self.until(node, "hactl status --json", '"caught_up": true')
        self.on("node1", "hactl cluster run")
        self.until("node1", "hactl explain web", "web runs on")
        self.assertNotIn("fence", self.on("node1", "hactl history"))
