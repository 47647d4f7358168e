"""Cut links: the minority stops and is proven dead before anything starts elsewhere; one link of two is no failure."""
import contextlib
import re
import time
import unittest

from cluster import program
from mainstay_case import Cluster, MainstayCase, echo_package


class NetworkCase(MainstayCase):
    def set_links_down(self, node):
        """The package's subnet last: its loss, told over the other link, would move the package in peace."""
        down = [f"ip link set {link} down" for link in reversed(self.lab.links)]
        self.lab.run(node, "sh", "-c", " && ".join(down))


class DeadPort(MainstayCase):
    """The port of a node in the clients' network has a carrier, but passes nothing."""
    def make(self):
        return Cluster(nodes=3, packages={"web": lambda lab: echo_package(
            shared=lab.shared, extra="failback_policy automatic")})

    def history(self):
        return self.lab.hactl("node2", "history").stdout

    def test_no_package_fails_back_to_it(self):
        alarm = "eth0 of node node1 is down"
        self.lab.cut("node1", "eth0")
        # A node of the lab boots in a second. Without this wait, its last beat over that link would still count.
        self.lab.wait("an alarm tells of the port", lambda: alarm in self.history(), 60)
        self.lab.power_off("node1")
        self.lab.wait("node1 is back, and tells of it again", lambda: self.history().count(alarm) > 1, 90)
        self.lab.wait_running("web", "node2")
        self.assertNotIn("halt web on node2", self.history())
        self.lab.mend("node1", "eth0")
        self.lab.wait_running("web", "node1")

    def test_pings_alone_do_not_keep_a_link_well(self):
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        # A ping has 79 bytes with its headers.
        self.lab.run("node3", "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                     "add rule ip t i iifname eth1 udp dport 405 ip length != 79 drop")
        self.lab.wait("an alarm tells of the link", lambda: "eth1 of node node3 is down" in self.history(), 60)
        self.lab.run("node3", "nft", "delete table ip t")
        self.lab.wait("the alarm ends", lambda: "eth1 of node node3 works again" in self.history(), 60)

    def test_frames_from_an_unknown_address_do_not_keep_a_link_well(self):
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.run("node3", "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                     "add rule ip t i iifname eth1 udp dport 405 ip saddr set 10.77.1.99")
        self.lab.wait("an alarm tells of the link", lambda: "eth1 of node node3 is down" in self.history(), 60)


class MutePort(MainstayCase):
    def make(self):
        return Cluster(nodes=2, packages={"web": lambda lab: echo_package(
            nodes=("node1", "node2"), shared=lab.shared, extra="failback_policy automatic")})

    def test_no_package_fails_back_to_a_node_that_cannot_send(self):
        self.lab.wait_all_vote()
        self.lab.run("node1", "tc", "qdisc", "add", "dev", "eth0", "root", "pfifo", "limit", "0")
        self.lab.cut("node1", "eth0", carrier=True)
        self.lab.wait_running("web", "node2")
        forecast = self.lab.hactl("node2", "simulate", "--fail-link", "node2:eth1", check=False).stdout
        self.assertRegex(forecast, r"web +node2 +node2")
        self.lab.mend("node1", "eth0")
        self.lab.wait("an alarm tells of the link", lambda: "either end" in str(self.lab.status("node2")["alarms"]), 60)
        self.assertNotIn("halt web on node2", self.lab.hactl("node2", "history").stdout)
        self.lab.run("node1", "tc", "qdisc", "del", "dev", "eth0", "root")
        self.lab.wait_running("web", "node1")


class OwnLinksDown(NetworkCase):
    """The node that would fence first, because it runs the package, is silent by its own fault: it fences nobody."""
    nodes = 2
    # Time to ask node1 what it waits for: by the answers of the device it would be 2 s.
    options = {"extra": "tie_break proof\ntie_break_delay 20s"}

    def make(self):
        return Cluster(nodes=2, packages={"web": lambda lab: echo_package(
            nodes=("node1", "node2"), shared=lab.shared)}, **self.options)

    def test_a_link_that_only_one_node_misses(self):
        self.lab.cut("node1", "eth0", direction="from")
        alarms = lambda: str(self.lab.status("node2")["alarms"])
        self.lab.wait("node2 says that it misses it", lambda: "may be at either end" in alarms())
        self.assertRegex(alarms(), "clients may not reach package web.*hactl package move web NODE")
        self.assertIn("Nothing was changed", self.lab.hactl("node1", "node", "halt", "node1", check=False).stderr)

    def test_the_other_node_takes_over(self):
        before = self.prober.answered_by()
        boots = {n: self.lab.nodes()[n]["boots"] for n in self.lab.names}
        self.set_links_down("node1")
        self.lab.wait("node1 says what it waits for", lambda: "its own links" in (
            (self.lab.status("node1") or {}).get("waiting") or ""))
        after = self.prober.wait_move(before)
        self.assertEqual(after[0], "node2")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        boots["node1"] += 1
        self.assertEqual({n: self.lab.nodes()[n]["boots"] for n in self.lab.names}, boots)
        self.check_safety()


class SharedPort(MainstayCase):
    def said(self):
        """The warnings of node1 about its ports, and why the loss of eth1 is not survived."""
        status = self.lab.status("node1")
        faults = {item["name"]: item["why"] for item in status["protection"]["faults"]}
        return [text.split(", so ")[0] for text in status["hints"] if "over the port" in text], faults.get("eth1", "")

    def route_over_eth1(self, verb):
        for one, other in ((1, 2), (2, 1), (1, 3), (3, 1)):
            self.lab.run(f"node{one}", "ip", "route", verb, f"10.77.0.{other}/32", "via", f"10.78.0.{other}")

    def test_two_links_over_one_cable_count_as_one(self):
        warning = "this node sends to {} over the port eth1 on both heartbeat links eth1 and eth0"
        self.lab.wait("the loss of eth1 is survived", lambda: self.said() == ([], None))
        self.route_over_eth1("add")
        self.lab.wait(lambda: f"it is not: {self.said()}", lambda: self.said() == (
            [warning.format("node2, node3")], "links eth1 and eth0 share a port on node1, and perhaps on the others"))
        faults = self.lab.status("node1")["protection"]["faults"]
        self.assertEqual([(item["name"], item["survived"]) for item in faults if item["kind"] == "link"],
                         [("eth0", False), ("eth1", False)])
        self.route_over_eth1("del")
        self.lab.wait("it is survived again", lambda: self.said() == ([], None))
        # A second interface on the port, as a VLAN is.
        self.lab.run("node1", "sh", "-ec", "ip link add link eth1 name upper up type macvlan; "
                     "ip route add 10.77.0.2/32 dev upper")
        self.lab.wait("the port below it is named", lambda: self.said()[0] == [warning.format("node2")])
        self.lab.run("node1", "sh", "-ec", "ip route add default dev eth1; ip link set eth0 down")
        self.lab.wait("a link that is down is not blamed", lambda: self.said()[0] == [])


class MissedTimeout(NetworkCase):
    options = {"member_timeout": "20s", "extra": "daemon_restart_time 10s"}

    def test_a_node_that_misses_a_lower_timeout_is_judged_by_its_former_pace(self):
        self.lab.wait_all_vote()
        leader = self.leader()
        slow = [n for n in self.lab.names if n != leader][-1]
        # The fault begins with `validate`, which is the last step of the check. Else the change would be refused.
        self.lab.write(slow, "/var/drop", "#!/bin/sh\nnft 'add table ip t; add chain ip t i { type filter hook input "
                       "priority 0; }; add rule ip t i udp dport 405 ip length gt 300 drop'\n", 0o755)
        self.lab.write(leader, "/etc/mainstay/packages/drop.conf",
                       f"package_name drop\nnode_name {slow}\nexternal_script /var/drop\n")
        self.lab.write(leader, "/etc/mainstay/cluster.conf", self.lab.text.replace("timeout 20s", "timeout 1s"))
        self.lab.hactl(leader, "cluster", "apply", *self.lab.files(leader))
        self.prober.wait_served(5000)
        self.assertNotIn("node_lost", self.kinds(leader))
        self.assertRegex(self.lab.hactl(slow, "timing").stdout, "member timeout +20s")


class FormerLinksDie(NetworkCase):
    options = {"extra": "heartbeat_port 405"}

    def test_a_change_is_not_taken_back_to_links_that_are_dead(self):
        def drop(node, port):
            self.lab.run(node, "nft", f"add table ip t{port}; add chain ip t{port} i {{ type filter hook input "
                                      f"priority 0; }}; add rule ip t{port} i udp dport {port} drop")

        self.lab.wait_all_vote()
        before = self.prober.answered_by()
        drop("node3", 407)
        self.lab.write("node1", "/etc/mainstay/cluster.conf", self.lab.text.replace("port 405", "port 407"))
        self.lab.hactl("node1", "cluster", "apply", *self.lab.files("node1"))
        for node in ("node1", "node2"):
            drop(node, 405)
        self.prober.wait_served(7000)  # that takes longer than the 10 s of the leader's patience
        self.assertNotIn("links_taken_back", self.kinds("node1"))
        self.lab.run("node3", "nft", "delete table ip t407")
        self.lab.wait("the change ends", lambda: "former ones are closed" in self.lab.hactl("node1", "history").stdout)
        self.assertEqual(self.prober.answered_by(), before)


class PoorLinks(NetworkCase):
    def test_a_large_change_over_slow_links(self):
        """All pieces at once would overflow the short queue each time, and make the beats late in the deep one."""
        boots = {n: self.lab.nodes()[n]["boots"] for n in self.lab.names}
        before = self.prober.answered_by()
        for asker, shape in (("node1", "10mbit latency 50ms"), ("node2", "1mbit limit 1500000")):
            with self.everywhere(f"tc qdisc replace dev $link root tbf burst 10000 rate {shape}",
                                 "tc qdisc del dev $link root"):
                self.add_package(asker, f"from_{asker}", 100)
                self.lab.wait("all nodes have it",
                              lambda: all(self.lab.package(f"from_{asker}", n) for n in self.lab.names))
        self.assertEqual({n: self.lab.nodes()[n]["boots"] for n in self.lab.names}, boots)
        self.assertEqual(self.prober.answered_by(), before)
        for asker in ("node1", "node2"):
            self.lab.hactl("node1", "package", "remove", f"from_{asker}")

    def test_beats_pass_and_the_log_does_not(self):
        leader = self.leader()
        first, second = [n for n in self.lab.names if n != leader]
        alarms = lambda node: [item["severity"] for item in self.lab.status(node)["alarms"]
                               if "log does not arrive" in item["text"]]
        self.drop_at(first, "ip length gt 300")
        self.add_package(leader, "stalled", 20)
        self.lab.write(leader, "/var/p.conf", f"package_name sent\nnode_name {first}\nnode_name {second}\n"
                                              "service_name sent_s\nservice_cmd /bin/sleep 1000\n")
        self.assertIn(f"runs on {second}", self.lab.hactl(leader, "package", "add", "/var/p.conf").stdout)
        self.lab.wait("all say so", lambda: all(alarms(n) == ["critical"] for n in self.lab.names))
        self.assertIn("does not confirm", self.lab.hactl(leader, "package", "move", "sent", first, check=False).stderr)
        for verb in ("halt", "remove"):
            self.lab.hactl(leader, "package", verb, "sent")
        faults = self.lab.status(leader)["protection"]["faults"]
        self.assertEqual([item["name"] for item in faults if item["kind"] == "node" and item["survived"]], [])
        self.drop_at(second, "ip length gt 300")
        removal = self.lab.spawn(leader, program("hactl"), "package", "remove", "stalled")
        self.addCleanup(self.lab.end, removal)
        self.lab.wait("all say that nothing is decided", lambda: all(
            "Nothing is decided" in str(self.lab.status(n)["alarms"]) for n in self.lab.names))
        for node in (first, second):
            self.lab.run(node, "nft", "delete table ip t")
        self.lab.wait("it ends", lambda: not any(alarms(n) or self.lab.package("stalled", n) for n in self.lab.names))

    def drop_at(self, node, which):
        self.lab.run(node, "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                  f"add rule ip t i udp dport 405 {which} drop")

    def test_beats_pass_and_the_report_of_a_failure_does_not(self):
        leader = self.leader()
        owner = [n for n in self.lab.names if n != leader][-1]
        self.lab.hactl(leader, "package", "move", "web", owner)
        self.drop_at(leader, f"ip saddr & 0.0.0.255 == 0.0.0.{owner[-1]} udp length gt 125")
        self.lab.run(owner, "sh", "-c", "kill -9 $(pidof echo_service)")
        tells = lambda node: f"{owner} is heard, but its reports" in str(self.lab.status(node)["alarms"])
        self.lab.wait("all say so", lambda: all(map(tells, self.lab.names)), 60)
        self.assertNotIn("running", [self.lab.package("web", n)["state"] for n in self.lab.names])
        self.assertIsNone(self.lab.package("web", owner)["since"])  # the log has only the time of its start
        self.lab.run(leader, "nft", "delete table ip t")
        self.lab.wait_running("web", "node1")
        self.lab.wait("it ends", lambda: not any(map(tells, self.lab.names)))

    def test_a_node_sees_that_its_datagrams_do_not_arrive(self):
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.lab.cut("node3", "eth1", direction="from")
        tells = lambda: "eth1 works in one direction only" in str(self.lab.status("node3")["alarms"])
        self.lab.wait("node3 says so", tells, 60)
        all_know = lambda: "eth1 of node node3 is down" in str(self.lab.status("node1")["alarms"])
        self.lab.wait("an alarm tells the others", all_know, 60)
        self.lab.mend("node3", "eth1")
        self.lab.wait("it ends", lambda: not tells() and not all_know())
        mute = next(n for n in ("node2", "node3") if n != self.leader())
        self.lab.fault(mute, "fail")  # or a fence would end it
        self.lab.cut(mute, "all", direction="from")
        self.lab.wait("it knows that nobody hears it", lambda: "but the leader does not hear it" in str(
            self.lab.status(mute)["alarms"]))
        self.assertNotIn("is heard", self.lab.hactl(mute, "status", "--check", check=False).stdout)

    def add_package(self, node, name, kilobytes):
        text = f"package_name {name}\nauto_run no\nservice_name {name}_s\n  service_cmd /bin/sleep 1000\n"
        self.lab.write(node, "/var/p.conf", text + "".join(f"pev_V{i} {'x' * 1000}\n" for i in range(kilobytes)))
        self.lab.hactl(node, "package", "add", "/var/p.conf")

    @contextlib.contextmanager
    def everywhere(self, command, undo):
        def on_each_link(text):
            for node in self.lab.names:
                self.lab.run(node, "sh", "-ec", f"for link in {' '.join(self.lab.links)}; do {text}; done")

        on_each_link(command)
        try:
            yield
        finally:
            on_each_link(undo)


class Network(NetworkCase):
    def test_one_link_of_two_is_no_failure(self):
        before = self.prober.answered_by()
        self.lab.cut("node1", "eth1")
        self.lab.wait("node2 sees the link down", lambda: any(
            not link["up"] for n in self.lab.status("node2")["nodes"] for link in n["links"]))
        self.assertEqual(self.lab.node_state("node1", "node2"), "running")
        self.assertIn("heartbeat link eth1", self.lab.hactl("node2", "status", "--check", check=False).stdout)
        said = "heartbeat link eth1 of node node1 is down"
        alarms = lambda: " ".join(item["text"] for item in self.lab.status("node2")["alarms"])
        self.lab.wait("an alarm says so: the next fault would cut the node off", lambda: said in alarms())
        self.lab.mend("node1", "eth1")
        self.lab.wait("the alarm is over", lambda: said not in alarms())
        self.lab.wait("all links up again", lambda: all(
            link["up"] for n in self.lab.status("node2")["nodes"] for link in n["links"]))
        self.lab.run("node1", "ip", "link", "set", "eth1", "down")
        self.lab.wait("the others learn the reason", lambda: "that node said: " in alarms())
        self.assertEqual(self.prober.answered_by(), before)
        self.assertNotIn("fence_requested", self.kinds("node2"))

    def test_a_node_halt_waits_for_the_port_of_a_node_that_has_just_booted(self):
        self.lab.power_off("node2")
        self.lab.cut("node2", "eth0")
        # An answer over eth0 counts for a second and four beats. Only a machine of the lab boots in less.
        time.sleep(3)  # pace: of the fault
        self.lab.power_on("node2")
        self.lab.wait("node2 has joined again", lambda: self.kinds("node1", node="node2").count("node_joined") >= 2)
        self.lab.hactl("node1", "node", "halt", "node1")
        self.lab.wait_running("web", "node3")
        self.assertNotIn("start web on node2", self.lab.hactl("node3", "history").stdout)
        self.check_safety()

    def test_a_node_that_hears_nothing_in_the_network_of_the_clients(self):
        self.lab.cut("node1", "eth0", direction="to")
        self.lab.wait("the status names the package",
                      lambda: "clients may not reach package web" in str(self.lab.status("node2")["alarms"]))
        self.assertFalse(self.lab.status("node2")["nodes"][0]["links"][0]["up"])

    def test_a_path_that_carries_beats_and_nothing_large(self):
        """Such as a tunnel. All would look well, and nothing would be written down any more."""
        for node in self.lab.names:
            for link in self.lab.links:
                self.lab.run(node, "ip", "link", "set", link, "mtu", "700")
        large = "".join(f"pev_V{i} {'x' * 100}\n" for i in range(100))
        self.lab.write("node1", "/etc/mainstay/packages/large.conf",
                       f"package_name large\nservice_name large_s\n  service_cmd /bin/sleep 1000\n{large}")
        self.lab.apply("node1")
        self.lab.wait("all nodes have it", lambda: all(self.lab.package("large", n) for n in self.lab.names))
        self.lab.hactl("node2", "package", "enable", "large")
        self.lab.wait_running("large")
        for node in self.lab.names:
            for link in self.lab.links:
                self.lab.run(node, "ip", "link", "set", link, "mtu", "1500")

    def test_a_large_change_over_the_one_link_that_is_left_and_loses(self):
        """No copy of it arrives whole. What is decided waits behind it, the failover too."""
        def large(letter):
            return "".join(f"package_name big{k}\nauto_run no\nservice_name big{k}_s\n  service_cmd /bin/sleep 1000\n" +
                           "".join(f"pev_V{i} {letter * 1000}\n" for i in range(45)) for k in range(20))

        leader = self.leader()
        owner = next(n for n in self.lab.names if n != leader)
        if self.lab.package("web")["node"] != owner:
            self.lab.hactl(leader, "package", "move", "web", owner)
        self.prober.wait_answer(owner)
        before = self.prober.answered_by()
        for node in self.lab.names:
            self.lab.run(node, "nft", "add table ip t; add chain ip t i { type filter hook input priority 0; }; "
                                      "add rule ip t i iifname eth1 drop; "
                                      "add rule ip t i udp dport 405 numgen random mod 100 < 1 drop")
        self.lab.write(leader, "/etc/mainstay/packages/big.conf", large("a"))
        applied = self.lab.spawn(leader, program("hactl"), "cluster", "apply", *self.lab.files(leader))
        self.addCleanup(self.lab.end, applied)
        self.lab.power_off(owner)
        after = self.prober.wait_move(before)
        self.assertNotEqual(after[0], owner)
        self.lab.wait("the change is in force", lambda: self.lab.package("big7", leader))
        for node in self.lab.names:
            if node != owner:
                self.lab.run(node, "nft", "delete table ip t")
        self.lab.power_on(owner)
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.check_safety()

    def test_a_node_cut_off_is_fenced_and_its_package_moves(self):
        before = self.prober.answered_by()
        boots = self.lab.nodes()["node1"]["boots"]
        self.lab.split(["node1"], ["node2", "node3"])
        after = self.prober.wait_move(before)
        self.assertIn(after[0], ("node2", "node3"))
        self.lab.wait("node1 was switched off", lambda: self.lab.nodes()["node1"]["boots"] > boots)
        self.lab.split()
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.check_safety()

    def test_without_a_power_switch_the_cut_off_node_stops_by_its_lease(self):
        for node in self.lab.names:
            self.lab.fault(node, "fail")
        before = self.prober.answered_by()
        boots = self.lab.nodes()["node1"]["boots"]
        self.lab.split(["node1"], ["node2", "node3"])
        # No device confirms: the minority has to reset itself, and only its new boot proves that.
        self.lab.wait("node1 resets itself", lambda: self.lab.nodes()["node1"]["boots"] > boots)
        self.assertEqual(self.lab.processes("node1", "echo_service"), [])
        self.lab.split()
        after = self.prober.wait_move(before)
        self.assertGreater(after[1], before[1])
        self.lab.wait("the history says why", lambda: re.search(
            r"node node1 began to reset itself at \d.* UTC: .*lease ended", self.lab.hactl("node2", "history").stdout))
        self.lab.wait("the note is gone",
                      lambda: "last-reset" not in self.lab.run("node1", "ls", "/var/lib/mainstay").stdout)
        self.check_safety()

    def test_a_node_that_cannot_reset_itself_stops_its_services(self):
        for node in self.lab.names:
            self.lab.fault(node, "stuck")
        boots = self.lab.nodes()["node1"]["boots"]
        self.lab.split(["node1"], ["node2", "node3"])
        self.lab.wait("the service on node1 is stopped", lambda: not self.lab.processes("node1", "echo_service"))
        self.assertEqual(self.lab.package("web", "node2")["node"], "node1")   # nothing proves it: nothing moves
        for node in self.lab.names:
            self.lab.fault(node)
        self.lab.wait("node1 is switched off at last", lambda: self.lab.nodes()["node1"]["boots"] > boots)
        self.lab.wait_running("web", ["node2", "node3"])
        self.check_safety()

    def test_a_node_heard_one_way_only(self):
        before = self.prober.answered_by()
        self.lab.cut("node1", "all", direction="to")
        after = self.prober.wait_move(before)
        self.assertNotEqual(after[0], "node1")
        self.lab.mend("node1", "all", direction="to")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.check_safety()

    def test_a_node_whose_own_links_are_set_down_is_fenced_once(self):
        before = self.prober.answered_by()
        boots = {n: self.lab.nodes()[n]["boots"] for n in self.lab.names}
        self.set_links_down("node1")
        after = self.prober.wait_move(before)
        self.assertNotEqual(after[0], "node1")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        boots["node1"] += 1
        self.assertEqual({n: self.lab.nodes()[n]["boots"] for n in self.lab.names}, boots)
        self.check_safety()

    def test_nobody_has_quorum_nobody_starts_anything(self):
        self.lab.split(["node1"], ["node2"], ["node3"])
        self.lab.wait("the client is answered no more", lambda: all(
            not self.lab.processes(n, "echo_service") for n in self.lab.names))
        self.lab.split()
        self.lab.wait_running("web")
        self.lab.wait_nodes({n: "running" for n in self.lab.names})
        self.check_safety()


if __name__ == "__main__":
    unittest.main(verbosity=2)
