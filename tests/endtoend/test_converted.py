"""The files of Heartbeat and of keepalived are converted on a node, get a fencing device, and run."""
import os

from cluster import ADDRESS, Cluster
from mainstay_case import MainstayCase
from test_serviceguard_files import FENCING

HA_CF = "keepalive 200ms\ndeadtime 2\nucast eth0 10.77.0.1\nucast eth0 10.77.0.2\nauto_failback off\nnode node1 node2\n"
# As Heartbeat's scripts do, it gets its arguments first, and answers `status` with a word.
SPOOL = """#!/bin/sh
case $2 in
    start) touch /run/spool-$1 ;;
    stop) rm -f /run/spool-$1 ;;
    status) test -e /run/spool-$1 && echo running || echo stopped ;;
esac
"""
KEEPALIVED = f"""vrrp_script well {{
  script "/usr/bin/test ! -e /run/ill"
  interval 1
  fall 1
}}
vrrp_instance front {{
  state MASTER
  interface eth0
  unicast_src_ip 10.77.0.1
  unicast_peer {{ 10.77.0.2 }}
  virtual_ipaddress {{ {ADDRESS}/24 }}
  track_script {{ well }}
}}
"""


class Converted(MainstayCase):
    def setUp(self):
        self.lab = Cluster(nodes=2)
        self.addCleanup(self.finish)
        self.lab.up()

    def put(self, node, path, text):
        self.lab.run(node, "install", "-D", "/dev/stdin", path, text=text)

    def convert(self, files):
        """All that the administrator adds is the fencing device, and a name that the old files don't have."""
        for path, text in files.items():
            self.put("node1", path, text)
        self.lab.hactl("node1", "convert", *files, "--into", "/var/new", check=False)
        new = self.lab.path("node1", "/var/new")
        for name in ("cluster.conf", *(f"packages/{name}" for name in os.listdir(f"{new}/packages"))):
            with open(f"{new}/{name}") as f:
                text = f.read().replace("<node2>", "node2") + (FENCING if name == "cluster.conf" else "")
            for node in self.lab.names:
                self.lab.write(node, f"/etc/mainstay/{name}", text)
        self.lab.form()

    def runs_on(self, package, node):
        self.lab.wait_running(package, node)
        self.assertIn(f" {ADDRESS}/24 ", self.lab.run(node, "ip", "-o", "addr").stdout)

    def test_heartbeat(self):
        for node in self.lab.names:
            self.put(node, "/etc/ha.d/resource.d/spool", SPOOL)
        self.convert({"/etc/ha.d/ha.cf": HA_CF, "/etc/ha.d/haresources": f"node1 {ADDRESS} spool::news\n"})
        self.runs_on(f"ip-{ADDRESS}", "node1")
        self.lab.run("node1", "test", "-e", "/run/spool-news")
        self.lab.power_off("node1")
        self.runs_on(f"ip-{ADDRESS}", "node2")
        self.lab.run("node2", "test", "-e", "/run/spool-news")

    def test_keepalived(self):
        self.convert({"/etc/keepalived/keepalived.conf": KEEPALIVED})
        self.runs_on("front", "node1")
        self.lab.run("node1", "touch", "/run/ill")
        self.runs_on("front", "node2")
        self.assertNotIn(ADDRESS, self.lab.run("node1", "ip", "-o", "addr").stdout)
