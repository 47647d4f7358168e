"""Two nodes and their BMCs: no healthy machine loses its power."""
import json
import os
import time

from case import INSTALL, MachinesCase
from page import Page

SWAP = "EDITOR='sed -i -e s/0.11/0.12/ -e t -e s/0.12/0.11/' hactl edit --yes"


class Fencing(MachinesCase):
    def test_the_network_of_nodes_and_bmcs_is_away_for_a_while(self):
        self.form_as_the_readme_says()
        # On a busy machine the fence must not run out of tries before the first port is back.
        self.on("node1", "EDITOR=\"sed -i 's/.*user admin/&\\nstonith_tries 10/'\" hactl edit --yes")
        self.until("node1", "hactl status", "any one of 2 nodes")
        self.on("node2", "touch /run/same-boot; tc qdisc add dev eth0 root pfifo limit 0")
        self.on("node1", "tc qdisc add dev eth0 root pfifo limit 0")
        self.until("node1", "grep fences /var/log/mainstay/mainstayd.log", "fences node2")
        self.until("node1", "ss -Hun dport = 623", "623")
        # As when a switch restarts: the fence is under way, and the ports come back one after the other.
        for node, later_s in (("node1", 5), ("node2", 3)):
            self.on(node, f"sleep {later_s}; tc qdisc del dev eth0 root")  # pace: the length of the outage
        self.until("node1", "grep node2 /var/log/mainstay/mainstayd.log", "fencing node2 cancelled")
        self.until("node1", "hactl status", "2/2 nodes")
        self.on("node2", "test -e /run/same-boot")
        for change, reason in (("chmod 644", "open to other users"), ("rm", "No such file")):
            self.on("node2", f"{change} /etc/mainstay/ipmi.key")
            # A check asks the devices only when the node hears another one again.
            self.until("node2", "hactl cluster check >/dev/null 2>&1; hactl status --check", reason)
            self.until("node1", "hactl status --check", reason)

    def test_the_plugin_of_the_standby_is_damaged_while_its_probes_run(self):
        self.form_as_the_readme_says()
        self.on("node1", "EDITOR=\"sed -i 's/.*user admin/&\\nstonith_probe_interval 2s/'\" hactl edit --yes")
        plugins = "/usr/lib/mainstay/plugins"
        # The second one looks like a good library until it is loaded.
        for other in ("true", f"cp {plugins}/lvm.so {plugins}/stonith-ipmi.so"):
            self.until("node1", "hactl status", "any one of 2 nodes")
            self.on("node2", f"mv {plugins}/stonith-ipmi.so /root; {other}")
            self.until("node1", "hactl status | tr -s ' \\n' ' '", "not of node node1")
            self.until("node1", "hactl status --check", "stonith-ipmi")
            self.on("node2", f"mv /root/stonith-ipmi.so {plugins}")
        self.until("node1", "hactl status --check", "MAINSTAY OK")

    def test_the_network_is_back_before_the_standby_has_its_turn(self):
        self.form_as_the_readme_says()
        self.until("node1", "hactl status", "any one of 2 nodes")
        self.on("node1", "touch /run/same-boot")
        self.on("node2", "rm -f /run/mainstay/bmc-outage*")
        for node in ("node1", "node2"):
            self.on(node, "tc qdisc add dev eth0 root pfifo limit 0")
        self.until("node2", "ls /run/mainstay", "bmc-outage")
        self.assertNotIn("fences node1", self.on("node2", "cat /var/log/mainstay/mainstayd.log"))
        self.on("node2", "tc qdisc del dev eth0 root")
        self.until("node2", "grep BMC /var/log/mainstay/mainstayd.log", "the fence waits for node1 to be heard")
        self.on("node1", "tc qdisc del dev eth0 root")
        self.until("node2", "hactl status", "2/2 nodes")
        self.on("node1", "test -e /run/same-boot")
        self.the_network_is_back_within_a_long_timeout()

    def the_network_is_back_within_a_long_timeout(self):
        self.until("node1", "hactl status", "any one of 2 nodes")
        edit = "sed -i -e /^member_timeout/d -e '/^cluster_name/a member_timeout 12s'"
        self.on("node1", f'EDITOR="{edit}" hactl edit --yes')
        self.on("node2", "touch /run/same-boot; tc qdisc add dev eth0 root pfifo limit 0")
        self.on("node1", "rm -f /run/mainstay/bmc-outage*; : >/var/log/mainstay/mainstayd.log; "
                         "tc qdisc add dev eth0 root pfifo limit 0")
        self.until("node1", "ls /run/mainstay", "bmc-outage")
        self.on("node1", "tc qdisc del dev eth0 root")
        self.assertNotIn("fences node2", self.on("node1", "cat /var/log/mainstay/mainstayd.log"))
        self.until("node1", "grep BMC /var/log/mainstay/mainstayd.log", "the fence waits for node2 to be heard")
        self.on("node2", "tc qdisc del dev eth0 root")
        self.until("node1", "hactl status", "2/2 nodes")
        self.on("node2", "test -e /run/same-boot")

    def test_a_node_that_was_fenced_last_warns_before_it_certifies(self):
        self.form_as_the_readme_says()
        self.on("node2", "systemctl disable mainstay")
        self.on("node1", "hactl node fence node2")
        self.machines.cut_power("node1")
        self.until("node2", "systemctl start mainstay; hactl status", "certify-down")
        self.until("node2", "hactl proof web", "waits until a fencing device confirms that node1 is off")
        self.until("node2", "hactl status", "eth0 hears nobody")
        said = self.refused("node2", "echo no | hactl cluster run --certify-down node1")
        self.assertIn("node1 was to switch this node off", said)

    def test_a_fence_test_with_swapped_bmcs(self):
        self.form_as_the_readme_says()
        self.on("node1", SWAP)
        self.until("node2", "grep node2.host /etc/mainstay/cluster.conf", "0.11")
        self.on("node1", "hactl node fence node2", check=False)
        self.until("node2", "hactl status | tr -s ' \\n' ' '", "node1 went down while")
        self.assertFalse(self.machines.has_power("node1"))
        self.assertNotIn('"verified"', self.on("node2", "hactl status --json", check=False))
        self.machines.boot("node1")
        self.until("node2", "hactl status | tr -s ' \\n' ' '", "fences nobody by itself")
        self.refused("node2", "hactl status --check")
        self.assertNotIn("fence", self.on("node2", "hactl simulate"))
        self.runs_on("node1")
        asked = self.refused("node1", "echo n | script -qec 'hactl node fence node2' /dev/null")
        self.assertIn("Then web on node1 would lose the power", asked)
        self.on("node2", "sed -i 's/user admin/&\\nstonith_param cipher 3/' /etc/mainstay/cluster.conf")
        self.assertIn("cipher", self.on("node2", "hactl cluster apply"))
        self.assertIn("fences nobody", self.on("node2", "hactl status --json"))
        self.on("node2", SWAP)
        self.assertNotIn("fences nobody", self.on("node2", "hactl status --json"))
        self.assertIn("were found wrong before", self.on("node2", SWAP + " 2>&1"))
        self.on("node2", SWAP)
        self.assertNotRegex(self.on("node2", "hactl status --json"), "fences nobody|were wrong")
        self.second_device_is_tested_by_its_name()

    def second_device_is_tested_by_its_name(self):
        self.until("node2", "hactl status", "2/2 nodes")
        self.assertIn("--device pdu", self.on("node1", "hactl stonith add pdu stonith-exec command=true"))
        self.assertIn("it has: bmc, pdu", self.refused("node1", "hactl node fence node2 --device pud"))
        self.on("node2", "touch /run/same-boot")
        self.assertIn("pdu: ", self.refused("node1", "hactl node fence node2 --device pdu --yes"))
        self.assertIn("may still be switched off", self.refused("node1", "hactl package move web node2"))
        self.on("node2", "test -e /run/same-boot")
        self.on("node1", "hactl node fence node2 --device bmc --yes")
        self.until("node1", "hactl status --json | tr -d ' \\n'", '"verified_with":["bmc"]')
        self.assertIn("pdu did not switch node2 off", self.on("node1", "hactl status --json"))
        self.until("node1", "hactl status", "fencing FAILS with pdu")
        self.until("node1", "hactl history", "the wait for a late fence is over")
        self.assertIn("settings of node1 were seen to switch node2 off", self.on("node1", SWAP + " 2>&1"))
        self.assertIn("fences nobody by itself", self.refused("node1", "hactl status --check"))
        self.on("node1", "hactl package move web node2")
        self.assertIn("web runs on node2, and these settings", self.refused("node1", "hactl node fence node1 --plan"))
        self.on("node1", SWAP)
        self.assertNotIn("fences nobody", self.on("node1", "hactl status --json"))
        self.on("node1", "EDITOR=\"sed -i 's/command true/command true again/'\" hactl edit --yes")
        self.assertNotIn("pdu did not switch", self.on("node1", "hactl status --json"))
        self.first_device_answers_but_may_not_switch()

    def first_device_answers_but_may_not_switch(self):
        edit = "s/command true again/command test %a = status\\nstonith_level 1/"
        self.on("node1", f"EDITOR=\"sed -i '{edit}'\" hactl edit --yes")
        self.assertIn("by bmc, after a failure of pdu", self.on("node2", "hactl node fence node1 --yes"))
        self.until("node2", "hactl status --json", "pdu did not switch node1 off")

    def test_a_dead_bmc_stays_failed_and_the_others_are_not_blamed(self):
        self.form_as_the_readme_says(count=3)
        Page("docs/manual.md", "Adding a machine").run(self.machines)
        self.until("node2", "hactl status", "any one of 3 nodes")
        self.machines.pull_cords("node1")
        self.until("node2", "hactl status", "fencing node1 failed")
        seen = set()

        def is_asked_about():
            status = json.loads(self.on("node2", "hactl status --json", check=False))
            states = tuple(node["stonith"][0]["state"] for node in status["nodes"])
            seen.add((status["fencing"]["state"], *states))
            tries = self.on("node2", "hactl history --limit 100").count("fence node1: failed")
            return tries >= 2 and states[1:] == ("ok", "ok")
        self.machines.wait(lambda: f"two fences have failed, and two BMCs work: {seen}", is_asked_about, 120)
        self.assertEqual({item[:2] for item in seen}, {("failed", "failed")})
        self.assertFalse([item for item in seen if "failed" in item[2:]])

    def test_a_halted_pair_leaves_a_machine_off(self):
        self.form_as_the_readme_says()
        self.until("node1", "hactl status", "any one of 2 nodes")
        self.on("node1", "hactl cluster halt --yes")
        self.machines.cut_power("node2")
        self.until("node1", "hactl status", "a halted cluster fences nobody")
        self.assertIn("--certify-down", self.refused("node1", "hactl status"))
        # The promise is refused while the last beats of node2 are fresh.
        self.until("node1", "echo node2 | hactl cluster run --certify-down node2", "goes on without them")
        self.on("node1", "hactl cluster run")
        self.runs_on("node1")
        self.assertFalse(self.machines.has_power("node2"))

    def test_the_standby_loses_its_way_to_the_bmcs(self):
        self.form_as_the_readme_says(networks=2)
        self.until("node2", "hactl status", "any one of 2 nodes")
        said = self.on("node2", "hactl cluster get | sed s/eth1/eth9/ >typo; hactl cluster check typo")
        said += self.on("node2", "hactl cluster get | sed s,/24,/25, >prefix; hactl cluster check prefix")
        self.assertIn("node1 has 10.77.1.1/24 on eth1, and not 10.77.1.1/25", " ".join(said.split()))
        self.assertIn("on eth1, and not on eth9", " ".join(said.split()))
        self.machines.wait("simulate counts the BMC's real time, not its timeout", lambda: 2e6 < json.loads(
            self.on("node2", "hactl simulate --fail-node node1 --json"))["packages"][0]["outage"]["known_us"] < 20e6)
        self.on("node2", "ip link set eth0 down")
        self.until("node2", "hactl status", "fencing FAILED")
        self.on("node2", "ip link set eth0 up")
        self.until("node2", "hactl status", "any one of 2 nodes")
        self.until("node2", "hactl status --check", "OK")
        self.assertIn("fencing device bmc", self.refused(
            "node2", "EDITOR='sed -i s/0.11/0.19/' hactl edit --yes >/dev/null 2>&1; hactl status --check"))
        # Under another host name the node would not come back.
        self.on("node2", "hostname other")
        self.assertIn("set-hostname node2", self.refused("node2", "hactl status --check"))
        self.assertIn("former version still runs", self.on("node2", INSTALL, check=False))
        self.on("node2", "hostname node2")
        self.assertIn("former one still runs", self.refused("node2", "hactl status --check"))
        # The node that has formed the cluster knows itself only by its name.
        self.on("node1", "hactl package halt web; hostname other; systemctl restart mainstay")
        self.until("node1", "hactl status", "no node other")
        self.on("node1", "hostname node1")
        self.until("node1", "hactl status --check", "has started as other: systemctl restart mainstay")
        self.on("node1", "systemctl restart mainstay")
        self.until("node1", "hactl status | grep ^node1", "running")
        # A node that is halted takes an upgrade too.
        self.on("node2", "hactl node halt node2")
        self.assertNotIn("former version", self.on("node2", INSTALL))
        self.on("node2", "systemctl reload mainstay")
        self.until("node1", "hactl status | grep ^node2", "halted")
        # The only voter loses its store, because node2 is halted. The next daemon has to find it.
        self.on("node1", "rm /var/lib/mainstay/*")
        self.until("node2", "hactl history", "has written it again")
        self.on("node1", "systemctl reload mainstay")
        # No new daemon could go on with a store that can't be written again.
        self.on("node1", "mount -t tmpfs -o ro none /var/lib/mainstay")
        self.until("node1", "hactl status --check", "was removed")
        self.assertIn("Do NOT reboot yet", self.refused("node1", "hactl status --check"))
        self.refused("node1", "systemctl reload mainstay")
        self.assertEqual(self.on("node2", "hactl history").count("detach node1"), 1)

    def test_a_busy_node_is_fenced_after_a_question_and_counts_as_tested_when_it_has_booted(self):
        self.form_as_the_readme_says()
        answer_no = "echo n | script -qec 'hactl node fence node1' /dev/null"
        self.assertIn("node1 runs web", self.refused("node2", answer_no))
        self.on("node1", "EDITOR='sed -i \"/^cluster_name/a fence_action off\"' hactl edit --yes")
        self.on("node1", "hactl node fence node2")
        self.assertNotIn("verified", self.on("node1", "hactl status"))
        self.machines.boot("node2")
        self.until("node1", "hactl status", "verified for 1 of 2")
        # As if the BMC had switched another machine, and node2 had run on until its lease ended.
        self.on("node1", "hactl node fence node2")
        self.machines.write("node2", "/var/lib/mainstay/last-reset", "another boot\nlease ended\n", 0o600)
        os.utime(self.machines.root("node2") + "/var/lib/mainstay/last-reset", (time.time() + 30,) * 2)
        self.machines.boot("node2")
        self.until("node1", "hactl status | tr -s ' \\n' ' '", "node node2 ran on")
        self.until("node1", "hactl status --json", "it fences nobody by itself")
        self.assertNotIn("verified", self.on("node1", "hactl status", check=False))
        self.on("node2", "systemctl stop mainstay")
        self.until("node1", "hactl status", "eth0 hears nobody")
        self.assertIn("systemctl start mainstay", self.refused("node1", "hactl node run node2"))

    def test_a_tie_does_not_let_another_device_pass_the_test(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            # It is slow, and with /run/mute it never says "off".
            self.machines.write(node, "/opt/pdu", '#!/bin/sh\n/usr/local/sbin/power "$@"; code=$?\n'
                                "[ -e /run/mute ] && exit\n[ $2 != off ] || sleep 5\nexit $code\n", 0o755)
        self.on("node1", "hactl stonith add pdu stonith-exec 'command=/opt/pdu %n %a'; touch /run/mute")
        test = "hactl node fence node2 --device pdu --yes"
        self.assertIn("verifies neither", self.refused("node1", test))
        self.until("node1", "hactl status", "2/2 nodes")
        status = self.on("node1", "hactl status --json")
        self.assertIn("verifies neither", status)
        self.assertIn("node2", json.loads(status)["fencing"]["untested"])
        self.until("node1", "hactl status", "any one of 2 nodes")
        self.assertNotIn("bmc", self.on("node1", "rm /run/mute; " + test))
        self.until("node1", "hactl status --json | tr -d ' \\n'", '"verified_with":["pdu"]')

    def test_a_verified_bmc_is_used_when_the_test_of_a_swapped_device_hits_the_wrong_node(self):
        self.form_as_the_readme_says()
        for node in self.machines.names:
            self.machines.write(node, "/opt/pdu",
                                "#!/bin/sh\nexec /usr/local/sbin/power $(echo $1 | tr 12 21) $2\n", 0o755)
        self.on("node1", "hactl stonith add pdu stonith-exec 'command=/opt/pdu %n %a'")
        self.on("node2", "hactl node fence node1 --device bmc --yes")
        self.until("node2", "hactl status", "any one of 2 nodes")
        self.on("node2", "hactl package move web node1; touch /run/same-boot")
        self.on("node1", "hactl node fence node2 --device pdu --yes", check=False)
        self.until("node2", "hactl status --json", "Fencing device pdu fences nobody")
        self.runs_on("node2")
        self.until("node2", "hactl status", "any one of 2 nodes")
        self.assertNotIn("bmc fences nobody", self.on("node2", "test -e /run/same-boot && hactl status --json"))
        self.assertIn("pdu is removed", self.on("node2", "hactl stonith remove pdu"))
        self.assertNotIn("pdu", self.on("node2", "hactl cluster get"))
        self.refused("node2", "hactl stonith remove bmc")
