"""The Debian package on machines that boot: a cluster of two, upgraded, rebooted and left without power."""
import glob
import re
import subprocess
import sys
import unittest

from machines import HERE, Machines

WEB = """package_name web
node_name node1
node_name node2
ip_subnet 10.77.0.0/24
  ip_address 10.77.0.100
resource_name nginx
  resource_plugin systemd-unit
  resource_param unit nginx
"""


class Package(unittest.TestCase):
    def setUp(self):
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.machines.up()

    def hactl(self, node, *words, check=True):
        return self.machines.run(node, "hactl", *words, check=check)

    def status(self, node):
        return self.hactl(node, "status", check=False).stdout

    def install(self, node):
        done = self.machines.run(node, "sh", "-c", "apt install --reinstall ./mainstay_*.deb", limit_s=120)
        return done.stdout + done.stderr

    def form(self):
        """As the README has it: nothing is copied by hand."""
        self.assertIn("hactl cluster init", self.install("node1"))
        made = self.hactl("node1", "cluster", "init", "booted", "--fence", "/usr/local/sbin/power %n %a").stdout
        join = re.search("hactl (cluster join .*)", made).group(1).split()
        self.install("node2")
        wrong = self.hactl("node2", *join[:-1], "0000-0000-0000-0000", check=False)
        self.assertIn("Is this the token", wrong.stderr)
        self.assertIn("node2 is a node of booted", self.hactl("node2", *join).stdout)
        for node in self.machines.names:
            self.machines.run(node, "systemctl", "disable", "--now", "nginx")
        self.machines.write("node1", "/root/web.conf", WEB)
        self.assertIn("web runs on node1", self.hactl("node1", "package", "add", "/root/web.conf").stdout)
        # In whatever order, and from any node, once its files are what is in force.
        for name in ("late", "early"):
            self.machines.write("node1", f"/root/{name}.conf", f"package_name {name}\nservice_name {name}_s\n"
                                                               "  service_cmd /bin/sleep 1000\n")
            self.hactl("node1", "package", "add", f"/root/{name}.conf")
        many = "package_name many\npackage_type multi_node\nservice_name many_s\n  service_cmd /bin/sleep 1000\n"
        self.machines.write("node2", "/root/many.conf", many)
        self.assertIn("--write", self.hactl("node2", "package", "add", "/root/many.conf", check=False).stderr)
        self.hactl("node2", "cluster", "get", "--write")
        self.hactl("node2", "package", "add", "/root/many.conf")
        # Another invitation takes the place of the first.
        again = re.search("hactl (cluster join .*)", self.hactl("node1", "cluster", "get", "--write").stdout +
                          self.hactl("node1", "cluster", "invite").stdout).group(1)
        self.assertNotEqual(again.split(), join)

    def runs_on(self, node):
        def story():
            return "\n".join(self.hactl(node, *words, check=False).stdout for words in (["status"], ["history"]))
        self.machines.wait(lambda: f"web runs on {node}\n{story()}",
                           lambda: f"web runs on {node}" in self.hactl(node, "explain", "web", check=False).stdout)

    def answers_missing(self, client):
        client.terminate()
        return client.communicate()[0].count("no answer")

    def client(self):
        asks = subprocess.Popen(["ip", "netns", "exec", self.machines.hub, sys.executable, "-B", f"{HERE}/client.py",
                                 "10.77.0.100"], stdout=subprocess.PIPE, text=True)
        self.assertEqual(asks.stdout.readline(), "asks\n")
        return asks

    def test_a_cluster_of_two(self):
        self.form()
        client = self.client()
        # Its packages run on while the files are replaced and everything of Mainstay is started anew.
        self.install("node1")
        self.assertEqual(self.answers_missing(client), 0)
        self.runs_on("node1")
        self.assertNotIn("detached", self.status("node2"))
        # An orderly reboot.
        self.machines.run("node1", "systemctl", "reboot", check=False)
        self.runs_on("node2")
        self.machines.wait("node1 is back", lambda: "2/2 nodes" in self.status("node2"))
        self.assertNotIn("fence", self.hactl("node2", "history").stdout)
        # systemd has left nginx to the cluster: nothing died there.
        self.assertNotIn("service_failed", self.hactl("node2", "history").stdout)
        # The power fails; the fencing device switches it on again.
        self.machines.cut_power("node2")
        self.runs_on("node1")
        # Taken away: nothing of it is left but what purge takes.
        self.machines.run("node1", "dpkg", "--purge", "mainstay", limit_s=120)
        for place in ("/etc/mainstay", "/var/lib/mainstay", "/usr/sbin/hactl"):
            self.assertEqual(glob.glob(self.machines.root("node1") + place), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
