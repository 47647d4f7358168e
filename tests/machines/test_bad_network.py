"""Commands that are harmless on a good network, given while a node gets no log, or is heard only through another. And
a switch that restarts."""
from case import MachinesCase
from machines import sh
from page import Page


class BadNetwork(MachinesCase):
    def form_of_three(self):
        """web runs on node3, which has joined last and so does not lead."""
        self.form_as_the_readme_says(3)
        self.on("node1", self.with_timeout("3s"))
        Page("docs/manual.md", "Adding a machine").run(self.machines)
        self.until("node3", "hactl status --check", "nodes up: 3")
        self.on("node1", "EDITOR=\"sed -i '/^node_name/d'\" hactl edit web --yes")
        self.on("node1", "hactl package move web node3")

    @staticmethod
    def with_timeout(time):
        return (f"sed -i '/^member_timeout/d; s/^cluster_name.*/&\\nmember_timeout {time}/' "
                "/etc/mainstay/cluster.conf; hactl cluster apply")

    def test_a_node_that_gets_no_log(self):
        self.form_of_three()
        self.on("node3", "ip link set eth0 mtu 400")
        self.on("node1", "EDITOR='echo priority 7 >>' hactl edit web --yes; hactl package disable web")
        with self.subTest("maintenance"):
            self.assertIn("node3 has not confirmed", self.refused("node1", "hactl package maintenance on web"))
        with self.subTest("a shorter timeout"):
            self.until("node1", "hactl status --json", "log does not arrive")
            self.assertIn("may miss the shorter timeout", self.refused("node1", self.with_timeout("2s")))

    def test_a_reload_that_never_hears_of_its_detach(self):
        self.form_of_three()
        self.on("node3", "ip link set eth0 mtu 400")
        self.on("node1", "EDITOR='echo priority 7 >>' hactl edit web --yes")
        self.refused("node3", "systemctl reload mainstay")
        # The job has had a look when one of its pauses is followed by another.
        pauses = set()
        self.machines.wait("the job looks again", lambda: pauses.update(
            self.on("node3", "pgrep -fx 'sleep 5'", check=False).split()) or len(pauses) > 1)
        self.on("node3", "ip link set eth0 mtu 1500")
        self.until("node3", "systemctl is-active attach-mainstay", "inactive")
        self.until("node1", "hactl status | grep -q detached || echo attached", "attached")

    def test_the_web_example_outlasts_its_switch_and_a_server_that_hangs_up(self):
        self.form_as_the_readme_says(networks=2)
        self.on("node1", "sed 's/interval 5/interval 1/' /usr/share/doc/mainstay/examples/web/web.conf >b.conf; "
                         "hactl package change b.conf")
        self.until("node1", "hactl history", "has passed its check")
        self.on("node1", "echo 'server { listen 80 default_server; return 444; }' >/etc/nginx/sites-enabled/default; "
                         "systemctl reload nginx")
        self.until("node1", "grep -c ' 444 ' /var/log/nginx/access.log | sed 's/^[4-9]$/often/'", "often")
        server = self.on("node1", "cat /run/nginx.pid")
        for node in self.machines.names:
            sh("ip", "-n", self.machines.hub, "link", "set", f"{node}-eth0", "down")
        self.until("node2", "hactl status --json", "clients can't reach web")
        for node in reversed(self.machines.names):
            sh("ip", "-n", self.machines.hub, "link", "set", f"{node}-eth0", "up")
            self.until(node, "hactl history --limit 4", f"is up on {node}")
        self.runs_on("node1")
        self.assertEqual(self.on("node1", "cat /run/nginx.pid"), server)

    def test_a_dead_peer_is_fenced_although_networkd_removes_the_address_of_the_direct_cable(self):
        self.form_as_the_readme_says(networks=2)
        self.machines.write("node2", "/etc/systemd/network/cable.network",
                            "[Match]\nName=eth1\n[Network]\nAddress=10.77.1.2/24\n")
        self.on("node2", "ip address flush dev eth1; systemctl start systemd-networkd")
        self.until("node2", "ip address show eth1", "10.77.1.2")
        self.on("node1", "sed -i 's/heartbeat_ip 10.77.0/stationary_ip 10.77.0/' /etc/mainstay/cluster.conf")
        self.until("node1", "hactl cluster apply && echo applied", "applied")
        self.until("node2", "ss -Hnua sport 405 | grep -q 10.77.0.2 || echo closed", "closed")
        self.machines.cut_power("node1")
        sh("ip", "-n", self.machines.hub, "link", "set", "node2-eth1", "down")
        self.runs_on("node2")
        self.assertNotIn("10.77.1.2", self.on("node2", "ip address show eth1"))

    def test_an_address_follows_its_node_into_a_bridge(self):
        self.form_as_the_readme_says(networks=2)
        self.on("node1", "hactl package move web node2; hactl package move web node1")
        server = self.on("node1", "cat /run/nginx.pid")
        self.on("node1", "ip link add br0 up type bridge; ip address del 10.77.0.1/24 dev eth0; "
                         "ip link set eth0 master br0; ip address add 10.77.0.1/24 dev br0")
        self.until("node1", "ip address show br0", "10.77.0.100")
        self.assertIn("follows this machine's own address to br0", self.on("node1", "cat /var/log/mainstay/*.log"))
        self.on("node2", "ip neighbour flush all; ping -c1 -w10 10.77.0.100; ping -c1 -w10 10.77.0.1")
        self.assertEqual(self.on("node1", "cat /run/nginx.pid"), server)

    def test_the_node_in_the_middle_is_not_taken_away(self):
        self.form_of_three()
        self.on("node3", "ip route add blackhole 10.77.0.1")
        for command in ("detach", "fence", "halt"):
            self.until("node1", f"hactl node {command} node2 --plan", "only through node2")
        self.on("node3", "systemctl reload mainstay")
        self.assertIn("only through node2", self.refused("node2", "hactl node detach node2"))
        self.on("node2", "hactl node halt node2 --yes")
        self.refused("node2", "systemctl reload mainstay")
        self.on("node3", "ip route del blackhole 10.77.0.1")
        self.until("node2", "systemctl reload mainstay && hactl node run node2 && echo reloaded", "reloaded")
        self.until("node1", "hactl node detach node2 && echo accepted", "accepted")

    def test_a_floating_address_outlasts_the_switch_of_its_clients(self):
        self.form_as_the_readme_says(networks=2)
        self.machines.write("node1", "/etc/mainstay/packages/fl.cfg",
                            "package_name fl\nresource_name r\nresource_plugin relocatable-ip\n"
                            "resource_param address 203.0.113.7\nresource_param subnet 203.0.113.7/32\n"
                            "resource_param interface eth1\nresource_check_interval 1\n")
        self.assertIn("fl.cfg is not read", self.on("node1", "hactl cluster check"))
        self.on("node1", "hactl package add /etc/mainstay/packages/fl.cfg; ip address del 203.0.113.7/32 dev eth1")
        self.until("node1", "hactl history", "203.0.113.7; has a network manager removed it?")
        for cables, state in (("down", "fl is down"), ("up", "fl runs on")):
            for node in self.machines.names:
                sh("ip", "-n", self.machines.hub, "link", "set", f"{node}-eth1", cables)
            self.until("node1", "hactl explain fl", state)
        self.assertNotIn("service_failed", self.on("node1", "hactl history"))

    def test_other_addresses_in_the_subnet_do_not_hide_a_cut_cable(self):
        self.form_as_the_readme_says(networks=2)
        self.on("node1", "ip address add 10.77.1.77/32 dev lo; ip address add 10.77.1.51/24 dev eth0 metric 900")
        self.machines.write("node1", "/root/p.conf", "package_name p\nnode_name node1\nnode_name node2\n"
                                                     "ip_subnet 10.77.1.0/24\nip_address 10.77.1.100\n")
        self.on("node1", "hactl package add p.conf")
        self.assertIn("10.77.1.100", self.on("node1", "ip address show eth1"))
        sh("ip", "-n", self.machines.hub, "link", "set", "node1-eth1", "down")
        self.runs_on("node2", "p")
