"""examples/two-node as it is: each node has a BMC (ipmi_sim) that really cuts its power."""
import subprocess
import unittest

from mainstay_case import MainstayCase
from cluster import PROGRAMS, ROOT, Cluster, echo_package, program
from lab import HERE, wait


class TwoNodesWithBmcs(MainstayCase):
    def setUp(self):
        with open(f"{ROOT}/examples/two-node/cluster.conf") as f:
            self.lab = Cluster(nodes=2, text=f.read() + "  stonith_timeout 4s\n",
                               packages={"web": lambda lab: echo_package(nodes=lab.names, shared=lab.shared)})
        self.addCleanup(self.finish)
        self.lab.up()
        for number, node in enumerate(self.lab.names, 1):
            self.lab.write(node, "/etc/mainstay/ipmi.key", "secret\n", 0o600)
            self.start_bmc(node, f"10.77.0.{10 + number}")
        self.lab.form()
        self.begin()

    def start_bmc(self, node, address):
        """It runs on the client machine, which always has power."""
        lab = self.lab
        lab.run(lab.CLIENT, "ip", "address", "add", f"{address}/24", "dev", "eth0")
        self.addCleanup(lab.end, lab.spawn(lab.CLIENT, f"{HERE}/bmc", f"/run/bmc.{node}", address, "623",
                                           f"{PROGRAMS}/power", node, stdout=subprocess.DEVNULL))
        wait("the BMC listens", lambda: f"{address}:623" in lab.run(lab.CLIENT, "ss", "-Hlun").stdout)

    def a_check_asks_the_devices_again(self):
        self.lab.wait("the BMCs answer", lambda: self.lab.status("node2")["fencing"]["state"] == "answers")
        for password, alarm in (("wrong\n", True), ("secret\n", False)):
            self.lab.write("node2", "/etc/mainstay/ipmi.key", password, 0o600)
            self.lab.hactl("node1", "cluster", "check")
            self.lab.wait("the status knows", lambda: ("password" in str(self.lab.status("node1")["alarms"])) == alarm)
            if alarm:  # The alarm of a fence that has failed goes with the repair, too.
                self.lab.hactl("node2", "node", "fence", "node1", check=False)

    def init_says_what_it_has_found(self):
        """On the client machine, which is in no cluster."""
        lab, place = self.lab, "/var/init"
        script = (f"mkdir -p {place}/bin {place}/lib/mainstay; cd {place}; ln -s {lab.plugins} lib/mainstay/plugins; "
                  f"cp {program('hactl')} {program('mainstay-plugin-host')} bin; echo wrong >password; "
                  "ip link add virbr0 up type bridge; ip link add guest up master virbr0 type veth peer name inner; "
                  "ip address add 192.168.122.1/24 dev virbr0; "
                  "bin/hactl cluster init other --yes --bmc 10.77.0.11 --bmc-user admin "
                  f"--bmc-password-file {place}/password 2>&1; ip link delete virbr0; rm -r {place}")
        said = lab.run(lab.CLIENT, "sh", "-c", script).stdout
        self.assertIn("network      eth0", said)
        self.assertNotIn("virbr0", said)
        self.assertIn(f"refuses the password of admin. Correct it in the file {place}/password.", said)
        self.assertNotIn("ipmi.key", said)

    def test_a_hung_node_loses_its_power_before_its_package_moves(self):
        self.init_says_what_it_has_found()
        self.a_check_asks_the_devices_again()
        boots = self.lab.nodes()["node1"]["boots"]
        self.lab.freeze("node1")
        self.prober.wait_answer("node2")
        self.assertIn("tie_broken", self.kinds("node2", node="node1"))
        self.lab.wait("the BMC has switched node1 off and on", lambda: self.lab.nodes()["node1"]["boots"] > boots)
        self.lab.wait_nodes({"node1": "running", "node2": "running"})
        self.lab.wait("that fence counts", lambda: self.lab.status("node2")["fencing"]["state"] == "verified")
        self.check_safety()


if __name__ == "__main__":
    unittest.main(verbosity=2)
